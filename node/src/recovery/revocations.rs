//! Chooses the revocations and erasures that a restore repeats, equally on all hosts, and prints them.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use agora_api::open_library;
use agora_backup::{Revocation, RevocationKind, Revocations};
use agora_domain::time::Timestamp;
use agora_raft::{Member, Restore};
use agora_storage::snapshot::SnapshotHeader;
use anyhow::{Context, ensure};

use crate::{cli::RestoreArgs, config::Config, setup::init, terminal::output::counted};

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
const PARTIAL: &str = "the archive after this point was not read completely, or there is none: check keys, staff and \
                       erasures by hand\n";

/// Returns the revocations after a point, and marks those that the operator skips.
pub fn chosen(args: &RestoreArgs, config: &Config, point: &SnapshotHeader) -> anyhow::Result<Revocations> {
    let skipped = &args.exceptions.skip_revocations;
    let mut revocations = Revocations::default();
    if skipped.iter().any(|id| id == "all") {
        return Ok(revocations);
    }

    let mut reported = Instant::now();
    let mut progress = |time_ms| {
        if reported.elapsed() >= PROGRESS_INTERVAL {
            reported = Instant::now();
            eprintln!("searching the archive for revocations: at {}", Timestamp::clamped(time_ms));
        }
    };
    let advice = "cannot read the later revocations: try again, or add --skip-revocations all";
    match open_library(&config.backup).store() {
        Ok(store) => revocations = Revocations::after(store, point, &mut progress).context(advice)?,
        Err(_) => revocations.is_partial = true,
    }

    // Skipping what a stolen key has done must not skip the deletion of that key.
    let names = |one: &Revocation, id: &str| id.strip_prefix("of:").map_or(one.by == id, |id| one.object_id == id);
    for id in skipped {
        ensure!(
            revocations.list.iter().any(|one| names(one, id)),
            "--skip-revocations has {id:?}, which no revocation names: give an actor from the preview, `of:` and \
             the id of an object, or `all`"
        );
    }
    for one in &mut revocations.list {
        one.is_skipped = skipped.iter().any(|id| names(one, id));
    }
    Ok(revocations)
}

/// Plans the restore of this node. Its id also depends on the revocations, so nodes with other rows
/// cannot form a cluster. Those that were archived after the first host's restore are dropped.
pub fn agree(
    args: &RestoreArgs,
    point: &SnapshotHeader,
    members: &[Member],
    now_ms: i64,
    revocations: &mut Revocations,
) -> anyhow::Result<Restore> {
    let marked = |mark: u128| {
        let mut header = point.clone();
        header.state.digest ^= mark;
        header
    };
    let Some(id) = args.restore_id else {
        let header = marked(revocations.marks().last().unwrap_or_default());
        return Ok(Restore::first(now_ms, u64::from_str_radix(&init::random_hex(8)?, 16)?, &header, members));
    };

    let fitting = |(count, mark)| Some((count, Restore::another(id, &marked(mark), members).ok()?));
    let (count, restore) = revocations.marks().enumerate().find_map(fitting).context(
        "this restore id was printed for another backup or other cluster.members, or for other revocations: use the \
         same backup and --skip-revocations, and the same cluster.members and reachable store in every configuration, \
         or begin again on the first host",
    )?;
    revocations.list.truncate(count);
    Ok(restore)
}

pub fn preview_text(revocations: &Revocations) -> String {
    let count = revocations.repeated().count();
    if count == 0 {
        return String::new();
    }

    let mut lines: Vec<String> = revocations.repeated().filter_map(line).collect();
    let unlisted = count - lines.len();
    if unlisted > 0 {
        lines.push(format!("  and {unlisted} more, which --json lists: sign-outs, and customers' own passwords\n"));
    }
    format!(
        "repeats    {} of access, personal data or gift cards; nobody gains rights, and the last owner keeps access\n{}\
         if any of this is the damage, add --skip-revocations ACTOR, of:OBJECT or all\n",
        counted(count as u64, "later change"),
        lines.concat(),
    )
}

/// Returns `None` for the frequent changes that would hide the others.
fn line(revocation: &Revocation) -> Option<String> {
    let Revocation { kind, object_id, by, at, .. } = revocation;
    let staff = revocation.staff();
    let what = match kind {
        RevocationKind::SignedOut => return None,
        RevocationKind::PasswordChanged if staff.is_none() && by == object_id => return None,
        RevocationKind::PasswordChanged => "given a new password",
        RevocationKind::KeyDeleted | RevocationKind::IdentityRemoved | RevocationKind::ConnectionDeleted => "deleted",
        RevocationKind::Disabled => "disabled",
        RevocationKind::AccessChanged => "changed",
        RevocationKind::Erased => "erased",
        RevocationKind::BalanceChanged => "used or corrected",
        RevocationKind::CardCreated => "created",
    };
    let name = staff.map(|staff| format!(" ({}, {})", staff.email, staff.role.as_str())).unwrap_or_default();
    Some(format!("  {at}  {object_id}{name} {what} by {by}\n"))
}

pub fn result_text(revocations: &Revocations, results: &BTreeMap<String, String>) -> String {
    let title = if results.is_empty() { "" } else { "repeated from the archive:\n" };
    let lines: Vec<String> = results.iter().map(|(id, result)| format!("  {id}  {result}\n")).collect();
    [title, &lines.concat(), if revocations.is_partial { PARTIAL } else { "" }].concat()
}
