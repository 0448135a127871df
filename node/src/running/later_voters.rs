//! The HTTP addresses of the voters that `cluster.members` lacks. Commands use them while the host's own
//! node is down.

use std::fs;

use agora_actors::Shop;
use agora_raft::Status;

use crate::config::{Address, Config};

/// One address a line. The name begins like the log's, so a restore moves the file aside.
const FILE: &str = "log.voters";
const ADDRESSES_MAX: usize = 16;

/// Returns none if this user may not read the data directory.
pub fn read(config: &Config) -> Vec<Address> {
    let text = fs::read_to_string(config.data_dir.join(FILE)).unwrap_or_default();
    text.lines().filter_map(|line| line.parse().ok()).take(ADDRESSES_MAX).collect()
}

/// Keeps the file up to date while the node runs.
pub fn watch(config: &Config, shop: &Shop) {
    let path = config.data_dir.join(FILE);
    let listed: Vec<u64> = config.members.iter().map(|member| member.id).chain([config.node_id]).collect();
    let text_of = move |status: &Status| {
        let later = status.voters().filter(|voter| !listed.contains(&voter.id));
        later.map(|voter| voter.http_addr.as_str()).collect::<Vec<_>>().join("\n")
    };

    let mut written = fs::read_to_string(&path).unwrap_or_default();
    let mut statuses = shop.cluster().status_watch();
    tokio::spawn(async move {
        while statuses.changed().await.is_ok() {
            let status = statuses.borrow().clone();
            let text = text_of(&status);
            if status.members.is_empty() || text == written {
                continue;
            }

            written.clone_from(&text);
            let path = path.clone();
            if let Ok(Err(error)) = tokio::task::spawn_blocking(move || fs::write(path, text)).await {
                tracing::warn!(%error, "the voters cannot be recorded; while this node is down, commands need --endpoints");
            }
        }
    });
}
