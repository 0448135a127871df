//! The section `[backup]` of the configuration.

use std::{collections::BTreeSet, path::Path};

use agora_api::{BackupConfig, BackupPlace, OutboundClient, S3Settings, TargetRules};

use super::{KEY_DISTINCT_MIN, RaftSettings, StorageSettings, from_hex, media::s3, reader::ConfigReader};

pub const KEY_VARIABLE: &str = "AGORA_BACKUP_KEY";
pub const SECRET_VARIABLE: &str = "AGORA_BACKUP_S3_SECRET";
/// Maximum growth of the log between two rounds of the archive, in bytes.
const ARCHIVE_BYTES_MAX: u64 = 4 << 20;

pub fn backup(
    reader: &mut ConfigReader<'_>,
    env: &dyn Fn(&str) -> Option<String>,
    outbound: &OutboundClient,
    file: &Path,
    data_dir: Option<&str>,
    raft: Option<&RaftSettings>,
    storage: Option<&StorageSettings>,
) -> Option<BackupConfig> {
    let (store, dir) = (reader.text("backup", "store"), reader.text("backup", "dir"));
    let bucket = s3(reader, "backup", env, SECRET_VARIABLE, outbound, store.as_deref() == Some("s3"));
    let private_networks = reader.text("backup", "private_networks");
    let keys = keys(reader, env, store.as_deref().is_some_and(|store| store != "node"));
    let (keep, is_copy) = (reader.size("backup", "keep"), reader.flag("backup", "copy"));
    let archive_interval_ms = reader.number("backup", "archive_interval_ms")?;
    let folder = file.parent().unwrap_or(Path::new(""));
    let (dir, data_dir) = (dir?, folder.join(data_dir?));
    let place = match bucket? {
        Some(bucket) => {
            let choice = private_networks.filter(|choice| choice != "auto");
            let guard = choice.map(|choice| TargetRules { private_networks: choice == "allow", section: "backup" });
            BackupPlace::Bucket(Box::new(S3Settings { guard, ..bucket }))
        }
        None if store.as_deref()? == "node" => BackupPlace::Node,
        None if dir.is_empty() => {
            reader.problem("backup.dir", "backup.dir is empty: the store directory needs one that all nodes share");
            return None;
        }
        None => BackupPlace::Directory,
    };
    if !matches!(place, BackupPlace::Bucket(_)) && !reader.text("backup", "bucket")?.is_empty() {
        reader.warning("backup.bucket is not used: set backup.store to s3");
    }
    Some(BackupConfig {
        dir: Some(if dir.is_empty() { data_dir.join("snapshots") } else { folder.join(dir) }),
        place,
        keys: keys?,
        keep: keep?,
        archive_interval_ms,
        archive_bytes: ARCHIVE_BYTES_MAX.min(raft?.log_bytes_max / 8),
        data_dir,
        config_file: std::path::absolute(file).ok(),
        // Backups and drills stop well before the disk guard stops the shop.
        reserve_bytes: 2 * storage?.free_bytes_min,
        is_copy: is_copy?,
    })
}

/// Reads 64 random hex digits, also as an editor has saved them.
pub fn parse_key(text: &str) -> Option<[u8; 32]> {
    let key = from_hex(text.trim_start_matches('\u{feff}').trim())?;
    (key.iter().collect::<BTreeSet<_>>().len() >= KEY_DISTINCT_MIN).then_some(key)
}

fn keys(reader: &mut ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>, is_needed: bool) -> Option<Vec<[u8; 32]>> {
    let (from, key) = match env(KEY_VARIABLE) {
        Some(key) => (KEY_VARIABLE, Some(key)),
        None => ("backup.key", reader.text("backup", "key")),
    };
    let (old, key) = (reader.text("backup", "old_keys")?, key?);
    if key.is_empty() && old.is_empty() && !is_needed {
        return Some(Vec::new());
    }
    let old = old.split_whitespace().map(|key| ("backup.old_keys", "a key in backup.old_keys", key));
    let read = |(key_name, from, text): (&str, &str, &str)| {
        let key = parse_key(text);
        if key.is_none() {
            reader.problem(key_name, format!(
                "{from} is not 64 random hex digits: give the key of your backups, or make one with `openssl rand -hex 32`"
            ));
        }
        key
    };
    [("backup.key", from, key.as_str())].into_iter().chain(old).map(read).collect()
}
