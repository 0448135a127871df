//! The checks that a store has the shop's latest state, and that this shop no longer runs.

use std::{
    thread::sleep,
    time::{Duration, Instant},
};

use agora_api::RecoveryFile;
use agora_backup::{ArchiveHead, Repository};
use agora_domain::time::HOUR_MS;
use anyhow::{Context, anyhow, bail, ensure};

use crate::{
    cli::RestoreFileArgs,
    config::Config,
    on_one_thread,
    recovery::restore::{now_ms, say, time_text},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum time by which this host's clock may be behind the store's last write, in milliseconds.
const CLOCK_LAG_MS_MAX: i64 = 10_000;
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
const STILL_RUNS: &str = "two shops would sell the same stock, so stop all its nodes and repeat the command; to \
                          add this host to it instead, run `agora cluster invite` there";

/// Returns the key with which the shop has last written.
pub fn require_current(args: &RestoreFileArgs, file: &RecoveryFile, store: &Repository) -> anyhow::Result<[u8; 32]> {
    let advice = if file.has_bucket() {
        "if its credentials were replaced, add `--set backup.key_id=ID --set backup.secret=-`"
    } else {
        "mount it, or name a copy of it with `--set backup.dir=DIR`"
    };
    let key = store.latest_key().map_err(|error| anyhow!("cannot use {}: {error}\n{advice}", file.place()))?;
    let key = key.context(
        "this recovery file is outdated, because the shop has changed the key of its backups: use the newer file, or \
         give that key with `--set backup.key=-`",
    )?;

    if let Some(left) = store.departure()?.filter(|_| !args.ignore_newer_store) {
        bail!(
            "this recovery file is outdated, because at {} the shop changed to {}: use the newer file, or name that \
             store with --set; if it is lost, --ignore-newer-store restores the shop without all later orders",
            time_text(left.time_ms),
            left.destination
        );
    }
    Ok(key)
}

/// A shop that could no longer reach its store has left no notice there.
pub fn require_recent(end_ms: i64) -> anyhow::Result<()> {
    ensure!(
        now_ms()? - end_ms < HOUR_MS,
        "nothing was changed, because these backups end at {}: if the shop has stopped then, repeat the command with \
         --yes; if it has sold later, look for a newer recovery file first",
        time_text(end_ms)
    );
    Ok(())
}

/// Waits until a running shop would have renewed the head.
pub fn wait_for_silence(store: &Repository, head: Option<&ArchiveHead>) -> anyhow::Result<()> {
    let Some(head) = head else { return Ok(()) };
    if head.end.time_ms > now_ms()? + CLOCK_LAG_MS_MAX {
        let time = time_text(head.end.time_ms);
        say(&format!("warning: the shop has last written at {time}, so its clock or that of this host is wrong\n"));
    }

    let left_ms = head.alive_until_ms - now_ms()?.max(head.end.time_ms);
    let wait = Duration::from_millis(left_ms.try_into().unwrap_or(0));
    if wait >= POLL_INTERVAL {
        say(&format!("waiting {} s to be sure that the old shop has stopped\n", wait.as_secs()));
    }

    let begun = Instant::now();
    while let Some(left) = wait.checked_sub(begun.elapsed()) {
        sleep(left.min(POLL_INTERVAL));
        require_unchanged(store, Some(head))?;
    }
    Ok(())
}

pub fn require_unchanged(store: &Repository, head: Option<&ArchiveHead>) -> anyhow::Result<()> {
    ensure!(store.head()?.as_ref() == head, "the old shop still runs, and writes backups: {STILL_RUNS}");
    Ok(())
}

/// A shop whose backups fail is silent in the store, but still sells under its domain.
pub fn require_offline(config: &Config) -> anyhow::Result<()> {
    let Some(domain) = config.acme.terms.domains.first() else { return Ok(()) };
    on_one_thread(async {
        let request = config.services.client.get().get(format!("https://{domain}/readyz")).timeout(PROBE_TIMEOUT);
        let response = request.send().await;
        let sells = response.is_ok_and(|got| got.status().is_success() && got.headers().contains_key("x-node"));
        ensure!(!sells, "the old shop still runs at {domain}: {STILL_RUNS}; if it is another, add --ignore-running");
        Ok(())
    })
}

/// A store that can only be read must not prevent a restore.
pub fn leave_notice(store: &Repository, head: Option<&ArchiveHead>, now_ms: i64) {
    if let Some(Err(error)) = head.map(|head| store.record_replacement(head.end.lineage, now_ms)) {
        say(&format!("warning: former hosts will not stop by themselves, because the store took no notice: {error}\n"));
    }
}
