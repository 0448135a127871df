//! Merges the files of Outcomes buckets in tiers, so that a response is written at most four times.
//!
//! A *tier* collects sorted runs of files. When it has ten, they are merged into one run of the
//! next tier. fjall's levels would instead rewrite each row about five times in every level,
//! because the keys of a bucket are random. Tiers make a lookup search more files, but few
//! responses are ever read, and the bucket's filter rules out most new keys.
//!
//! fjall has no tiers, so its own merging is turned off for such a bucket. Each tier uses two of
//! its levels: one collects the runs, and the next receives the result of their merge.

use std::sync::Arc;

use fjall::Keyspace;
use lsm_tree::{
    AbstractTree, SeqNo,
    compaction::{MoveDown, PullDown},
};

use crate::disk::free_bytes;

/// Suffix of the name of a tiered bucket.
pub(super) const TIERED_SUFFIX: &str = "-tiered";
/// The level in which each tier collects its runs. The last level, 6, keeps what it gets.
pub(super) const TIER_LEVELS: [u8; 3] = [0, 2, 4];
/// Number of runs that are merged into one.
pub(super) const TIER_RUNS: usize = 10;
/// Disk space that a merge must leave free, in bytes.
const SPARE_BYTES: u64 = 1 << 30;

pub(super) fn is_tiered(name: &[u8]) -> bool {
    name.ends_with(TIERED_SUFFIX.as_bytes())
}

/// Whether a tier is full, and the disk has room for its merge. The first tier never waits for
/// room, because it is small and its runs would halt the writer.
pub(super) fn is_due(bucket: &Keyspace, level: u8) -> bool {
    let has_room = |bytes: u64| free_bytes(bucket.path()).is_none_or(|free| free >= bytes + SPARE_BYTES);
    let files = bucket.tree.current_version();
    files.level(level.into()).is_some_and(|runs| runs.run_count() >= TIER_RUNS && (level == 0 || has_room(runs.size())))
}

/// Merges the runs of a tier into one run of the next. If a crash has come between the two steps,
/// the next merge includes the earlier result.
pub(super) fn merge(bucket: &Keyspace, level: u8, unread_seqno: SeqNo) -> lsm_tree::Result<()> {
    bucket.tree.compact(Arc::new(PullDown(level, level + 1)), unread_seqno)?;
    bucket.tree.compact(Arc::new(MoveDown(level + 1, level + 2)), unread_seqno)
}
