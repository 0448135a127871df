//! The feature level of new entries.

use agora_storage::entry::{EntryHeader, EntryKind};

/// Decides the feature level of the next entry.
///
/// Invariant: the level rises only with a fence, so one level applies to everything that is decided
/// in a reign.
#[derive(Debug)]
pub(super) struct Level {
    /// Highest level that this program supports.
    supported: u32,
    /// Highest level among the entries applied here; 0 before the first one.
    applied: u32,
    /// Level that the next fence raises the cluster to; 0 unless an operator is finishing an
    /// upgrade.
    raise_to: u32,
    /// Term of the last log record applied here, whatever it contains.
    last_term: u64,
}

impl Level {
    /// Creates the state of a node that has not applied anything yet.
    pub(super) fn new(supported: u32) -> Level {
        Level { supported, applied: 0, raise_to: 0, last_term: 0 }
    }

    /// Records the level of an applied log record; membership changes and blank records have no
    /// header.
    pub(super) fn on_applied(&mut self, term: u64, header: Option<&EntryHeader>) {
        self.last_term = term;
        self.applied = self.applied.max(header.map_or(0, |header| header.feature_level));
    }

    /// Records the level of rows that were opened or installed.
    pub(super) fn on_reset(&mut self, level: u32) {
        self.applied = self.applied.max(level);
    }

    /// Makes the next fence raise the level; `None` withdraws the request.
    pub(super) fn raise(&mut self, to: Option<u32>) {
        self.raise_to = to.unwrap_or(0).min(self.supported);
    }

    /// Returns the level in force. A log without entries begins at the newest level.
    pub(super) fn in_force(&self) -> u32 {
        if self.applied == 0 { self.supported } else { self.applied }
    }

    /// Returns the level that decisions may rely on: before the first entry, that of the first
    /// release.
    pub(super) fn for_decisions(&self) -> u32 {
        self.applied.max(1)
    }

    pub(super) fn has_applied_entry(&self) -> bool {
        self.applied > 0
    }

    /// Whether the level in force is known to the leader of this term. Without applied entries the
    /// log may still contain some.
    pub(super) fn is_known(&self, term: u64) -> bool {
        self.has_applied_entry() || self.has_applied_all_before(term)
    }

    /// A leader's first record in its term is blank, so once that is applied, every earlier record is, too.
    pub(super) fn has_applied_all_before(&self, term: u64) -> bool {
        self.last_term == term
    }

    /// Returns the level of the next entry.
    pub(super) fn next(&self, kind: EntryKind) -> u32 {
        match kind {
            EntryKind::Fence | EntryKind::Return => self.in_force().max(self.raise_to),
            EntryKind::Transactions | EntryKind::Checkpoint => self.in_force(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(kind: EntryKind, feature_level: u32) -> EntryHeader {
        EntryHeader { kind, reign: 0, term: 1, node: 1, sequence: 1, log_time_ms: 1, feature_level, count: 0 }
    }

    #[test]
    fn a_new_cluster_begins_at_the_newest_level_once_its_log_is_known_to_be_empty() {
        let mut level = Level::new(3);
        assert!(!level.is_known(1));
        level.on_applied(1, None);
        assert!(level.is_known(1) && !level.is_known(2));
        assert_eq!((level.in_force(), level.next(EntryKind::Fence)), (3, 3));
    }

    #[test]
    fn a_newer_program_continues_at_the_level_of_the_log() {
        let mut level = Level::new(3);
        level.on_reset(1);
        assert!(level.is_known(9));
        assert_eq!((level.in_force(), level.next(EntryKind::Fence)), (1, 1));
        // Applying the log again from its beginning gives the same level.
        let mut level = Level::new(3);
        level.on_applied(1, Some(&header(EntryKind::Fence, 2)));
        level.on_applied(1, Some(&header(EntryKind::Transactions, 1)));
        assert_eq!(level.next(EntryKind::Transactions), 2, "the level never falls");
    }

    #[test]
    fn only_a_fence_raises_the_level() {
        let mut level = Level::new(3);
        level.on_reset(1);
        level.raise(Some(9));
        assert_eq!((level.next(EntryKind::Checkpoint), level.next(EntryKind::Transactions)), (1, 1));
        assert_eq!((level.next(EntryKind::Fence), level.in_force()), (3, 1));
        level.raise(None);
        assert_eq!(level.next(EntryKind::Fence), 1, "a raise that was withdrawn has no effect");
    }
}
