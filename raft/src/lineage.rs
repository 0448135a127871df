//! A new lineage: the changes to the rows of an old cluster with which a new one continues.
//!
//! Nothing of the old cluster may be mistaken for something of the new one. Old nodes are rejected
//! by their lineage. Reigns continue above all that the old cluster can have begun, so no id and no
//! order number is issued twice. The log indexes of a restored cluster are above the old ones, too.
//! So a client that waits for an index that it has seen (`Min-Index`) does not have to wait.
//!
//! Each node of a restored cluster is restored separately. All of them derive the same lineage and
//! the same first state from the backup, the members and a [`RestoreId`], which the first one
//! generates. The id is rejected with another backup or other members.

use std::fmt;
use std::str::FromStr;

use agora_storage::codec;
use agora_storage::log::LogStore;
use agora_storage::meta::{LogPosition, StateHeader, StoredMembership};
use agora_storage::rows::Rows;
use agora_storage::snapshot::{Beginning, SnapshotHeader};
use openraft::EntryPayload;

use crate::apply::{Committed, Payload};
use crate::config::Member;
use crate::founding::founding_members;
use crate::record;
use crate::rows_cell::RowsMeta;
use crate::types::MembershipRecord;

/// Number of reigns that a cluster cannot exceed in a second: each costs a commit by a majority,
/// and in practice an election.
const REIGNS_PER_SECOND_MAX: u64 = 256;
/// Number of log entries that a cluster cannot exceed in a second: each group of them costs an
/// fsync on a majority.
const ENTRIES_PER_SECOND_MAX: u64 = 16_384;
/// Seconds added to the age of the old rows, because clocks may differ.
const CLOCK_SLACK_S: u64 = 24 * 60 * 60;
/// Age in seconds above which rows count as no older: a wrong clock must not use up all reigns.
const AGE_MAX_S: u64 = 10 * 365 * 24 * 60 * 60;
/// Bytes of the log read at once.
const READ_BYTES_MAX: usize = 1024 * 1024;

/// The id shared by the nodes of one restored cluster: 36 hex digits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RestoreId {
    /// Wall clock of the first restore, milliseconds since 1970, 48 bits.
    started_ms: u64,
    random: u64,
    /// Hash of everything that must be equal on all nodes.
    check: u32,
}

impl fmt::Display for RestoreId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:012x}{:016x}{:08x}", self.started_ms, self.random, self.check)
    }
}

impl FromStr for RestoreId {
    type Err = String;

    fn from_str(text: &str) -> Result<RestoreId, String> {
        let bad = || "not a restore id: it has 36 hex digits and is printed by the first restore".to_owned();
        if text.len() != 36 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(bad());
        }
        let number = |from: usize, to: usize| u64::from_str_radix(&text[from..to], 16).map_err(|_| bad());
        let check = u32::try_from(number(28, 36)?).map_err(|_| bad())?;
        Ok(RestoreId { started_ms: number(0, 12)?, random: number(12, 28)?, check })
    }
}

/// The first state of one node of a restored cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Restore {
    /// Equal on all nodes.
    pub id: RestoreId,
    /// The new lineage.
    pub lineage: u128,
    /// The first state of the new lineage.
    pub beginning: Beginning,
}

impl Restore {
    /// Plans the restore of the first node. `now_ms` is its wall clock.
    pub fn first(now_ms: i64, random: u64, header: &SnapshotHeader, members: &[Member]) -> Restore {
        let started_ms = now_ms.max(0).unsigned_abs() & 0xffff_ffff_ffff;
        Restore::derive(started_ms, random, header, members)
    }

    /// Plans the restore of another node of the same cluster.
    ///
    /// # Errors
    /// If the backup or the members are not those of the first node.
    pub fn another(id: RestoreId, header: &SnapshotHeader, members: &[Member]) -> Result<Restore, String> {
        let restore = Restore::derive(id.started_ms, id.random, header, members);
        if restore.id == id {
            return Ok(restore);
        }
        Err("this restore id was printed for another backup or other cluster.members: use the same backup, and the same \
             cluster.members in every configuration"
            .to_owned())
    }

    fn derive(started_ms: u64, random: u64, header: &SnapshotHeader, members: &[Member]) -> Restore {
        let members = founding_members(members);
        let common = codec::encode(&(
            (started_ms, random),
            (&header.cluster, header.lineage, header.index, header.term),
            (header.state.digest, header.state.chain_head),
            &members,
        ));
        let hash = blake3::derive_key("agora 2026 lineage of a restored cluster", &common);
        let (lineage, rest) = hash.split_at(16);
        let lineage = u128::from_be_bytes(lineage.try_into().expect("sixteen bytes")).max(1);
        let check = u32::from_be_bytes(rest[..4].try_into().expect("four bytes"));
        let age_s = age_s(header.created_ms, started_ms);
        let index = header.index + age_s * ENTRIES_PER_SECOND_MAX;
        let at = LogPosition { index, term: header.term + 1 };
        let beginning = Beginning {
            at,
            membership: StoredMembership { at: Some(at), bytes: members },
            state: later(&header.state, age_s),
        };
        Restore { id: RestoreId { started_ms, random, check }, lineage, beginning }
    }
}

/// Returns the maximum number of seconds for which the old cluster may have continued after the
/// rows were saved.
fn age_s(rows_ms: i64, now_ms: u64) -> u64 {
    (now_ms.saturating_sub(rows_ms.max(0).unsigned_abs()) / 1_000).min(AGE_MAX_S) + CLOCK_SLACK_S
}

/// Returns for how many seconds lost histories may have continued between two reigns: 0 unless the
/// cluster was restored or recovered in between.
pub fn lost_seconds(earlier_reign: u64, reign: u64) -> u64 {
    let seconds = reign.saturating_sub(earlier_reign) / REIGNS_PER_SECOND_MAX;
    if seconds < CLOCK_SLACK_S { 0 } else { seconds }
}

fn later(state: &StateHeader, age_s: u64) -> StateHeader {
    StateHeader { reign: state.reign + age_s * REIGNS_PER_SECOND_MAX, ..state.clone() }
}

/// Returns the end of a stopped node's log, including purged entries.
///
/// # Errors
/// If the log cannot be read.
pub fn log_end(log: &LogStore) -> agora_storage::Result<LogPosition> {
    let bounds = log.bounds()?;
    match (bounds.last, &bounds.last_entry, &bounds.purged) {
        (Some(index), Some(entry), _) => {
            let term = record::sealed_term(entry);
            let term = term.ok_or_else(|| agora_storage::Error::corrupt(format!("log entry {index} has no term")))?;
            Ok(LogPosition { index, term })
        }
        (_, _, Some(purged)) => codec::decode(&purged.mark),
        _ => Ok(LogPosition::default()),
    }
}

/// Calls `each` with the entries of a stopped node's log after an index, in order. `rows` contain
/// the members known at that index.
///
/// # Errors
/// If the log or the rows cannot be read, and the first error of `each`.
pub fn read_log<E: From<agora_storage::Error>>(
    log: &LogStore,
    rows: &dyn Rows,
    after: u64,
    each: &mut dyn FnMut(Committed<'_>) -> Result<(), E>,
) -> Result<(), E> {
    let mut members = members_of(rows)?;
    let mut next = after + 1;
    loop {
        let entries = log.read(next..u64::MAX, READ_BYTES_MAX)?;
        if entries.is_empty() {
            return Ok(());
        }
        for (index, bytes) in entries {
            if index != next {
                return Err(agora_storage::Error::corrupt(format!("log entry {next} is missing")).into());
            }
            next += 1;
            let entry = record::decode(index - 1, bytes)
                .map_err(|error| agora_storage::Error::corrupt(format!("log entry {index}: {error}")))?;
            let term = crate::types::term_of(&entry.log_id);
            match entry.payload {
                EntryPayload::Blank => each(Committed { index, term, payload: Payload::Blank })?,
                EntryPayload::Membership(membership) => {
                    members = MembershipRecord::new(&membership, &members.used_ids);
                    let bytes = codec::encode(&members);
                    each(Committed { index, term, payload: Payload::Membership(&bytes) })?;
                }
                EntryPayload::Normal(sealed) => {
                    let bytes = record::payload(&sealed);
                    each(Committed { index, term, payload: Payload::Entry(&bytes) })?;
                }
            }
        }
    }
}

/// Returns the ids of the voters at the time of a backup, or none if it has no readable membership.
pub fn voters_in(backup: &SnapshotHeader) -> Vec<u64> {
    let record: MembershipRecord = codec::decode(&backup.membership.bytes).unwrap_or_default();
    record.configs.into_iter().flatten().collect()
}

pub(crate) fn members_of(rows: &dyn Rows) -> agora_storage::Result<MembershipRecord> {
    let meta = RowsMeta::read(&*rows.view()?)?;
    if meta.membership.bytes.is_empty() {
        Ok(MembershipRecord::default())
    } else {
        codec::decode(&meta.membership.bytes)
    }
}

/// Returns the voters that a stopped node knows: those in its rows, or those of a later change in
/// its log. Right after a crash, the rows can be empty.
///
/// # Errors
/// If the log or the rows cannot be read.
pub fn voters_of(log: &LogStore, rows: &dyn Rows) -> agora_storage::Result<Vec<Member>> {
    let mut record = members_of(rows)?;
    read_log::<agora_storage::Error>(log, rows, rows.applied(), &mut |entry| {
        if let Payload::Membership(bytes) = entry.payload {
            record = codec::decode(bytes)?;
        }
        Ok(())
    })?;
    let is_voter = |id: &u64| record.configs.iter().any(|config| config.contains(id));
    let voters = record.nodes.iter().filter(|(id, _)| is_voter(id));
    Ok(voters
        .map(|(id, addr)| Member { id: *id, peer_addr: addr.peer_addr.clone(), http_addr: addr.http_addr.clone() })
        .collect())
}

/// Returns the first state of a cluster that consists of one survivor. The ids of all earlier
/// members stay used.
///
/// # Errors
/// If the rows cannot be read.
pub fn survivor(rows: &dyn Rows, now_ms: i64, own: &Member) -> agora_storage::Result<Beginning> {
    let meta = RowsMeta::read(&*rows.view()?)?;
    let mut record: MembershipRecord = codec::decode(&founding_members(std::slice::from_ref(own)))?;
    record.used_ids.extend(members_of(rows)?.used_ids);
    let at = LogPosition { index: meta.applied.index + 1, term: meta.applied.term + 1 };
    let age_s = age_s(meta.state.log_time_ms, now_ms.max(0).unsigned_abs());
    Ok(Beginning {
        at,
        membership: StoredMembership { at: Some(at), bytes: codec::encode(&record) },
        state: later(&meta.state, age_s),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

    fn header(index: u64) -> SnapshotHeader {
        SnapshotHeader {
            format: 2,
            cluster: "shop".into(),
            lineage: 7,
            index,
            term: 3,
            membership: StoredMembership::default(),
            state: StateHeader { reign: 5, digest: 9, ..StateHeader::default() },
            created_ms: 1_700_000_000_000,
        }
    }

    fn member(id: u64) -> Member {
        Member { id, peer_addr: format!("n{id}:7401"), http_addr: format!("n{id}:8081") }
    }

    #[test]
    fn nodes_restored_by_themselves_agree_and_others_do_not_fit() {
        let (now, members) = (1_700_000_000_000 + DAY_MS, [member(1), member(2), member(3)]);
        let first = Restore::first(now, 42, &header(100), &members);
        let id: RestoreId = first.id.to_string().parse().unwrap();
        let turned = [member(3), member(1), member(2)];
        assert_eq!(Restore::another(id, &header(100), &turned), Ok(first.clone()));
        assert!(Restore::another(id, &header(101), &members).is_err(), "another backup");
        assert!(Restore::another(id, &header(100), &members[..2]).is_err(), "other members");
        assert_ne!(Restore::first(now, 43, &header(100), &members).lineage, first.lineage);
        assert!(first.lineage != 7);
        for bad in ["", "12", &"g".repeat(36), &"ä".repeat(18)] {
            assert!(bad.parse::<RestoreId>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_restored_cluster_continues_above_everything_before_it() {
        let now = 1_700_000_000_000 + DAY_MS;
        let restore = |now, header: &SnapshotHeader| Restore::first(now, 1, header, &[member(1)]).beginning;
        let first = restore(now, &header(100));
        // The old cluster ran for a day after the backup, at a rate that no cluster reaches.
        assert!(first.state.reign > 5 + 86_400 * REIGNS_PER_SECOND_MAX);
        assert!(first.at.index > 100 + 86_400 * ENTRIES_PER_SECOND_MAX && first.at.term == 4);
        // The same backup is restored again an hour later: the new reigns are above those of the
        // first restored cluster.
        let second = restore(now + 3_600_000, &header(100));
        assert!(second.state.reign >= first.state.reign + 3_600 * REIGNS_PER_SECOND_MAX);
        // Whatever the clock shows, reigns fit into the 40 bits that an id has for them.
        for clock in [0, i64::MAX] {
            let reign = restore(clock, &header(100)).state.reign;
            assert!(reign > 5 && reign < 1 << 37, "{reign}");
        }
    }
}
