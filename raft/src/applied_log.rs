//! Reads the applied part of a running node's log, for its archive.
//!
//! Nothing is kept for the reader: a store that fails must not let the log fill the disk.

use agora_storage::{Error, Result};
use bytes::Bytes;
use openraft::EntryPayload;

use crate::apply::Apply;
use crate::core::Core;
use crate::node::RaftNode;
use crate::record;
use crate::types::term_of;

#[derive(Clone, Debug)]
pub struct AppliedEntry {
    pub index: u64,
    pub term: u64,
    /// The digest of the state after the entry, if the node still remembers it.
    pub digest: Option<u128>,
    /// In the format of `agora_storage::entry`. Empty for a blank entry and for a membership.
    pub bytes: Bytes,
}

impl<A: Apply> RaftNode<A> {
    /// Returns about a megabyte of the applied entries after an index, or `None` if the next one was
    /// purged. It blocks.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub fn applied_entries(&self, after: u64) -> Result<Option<Vec<AppliedEntry>>> {
        read(self.core(), after)
    }
}

fn read(core: &Core, after: u64) -> Result<Option<Vec<AppliedEntry>>> {
    let applied = core.apply.with_progress(|progress| progress.applied.index);
    let records = core.log.stored(after + 1..applied + 1)?;
    if after < applied && records.first().is_none_or(|(index, _)| *index != after + 1) {
        return Ok(None);
    }
    let mut entries = Vec::with_capacity(records.len());
    for (index, bytes) in records {
        let entry =
            record::decode(index - 1, bytes).map_err(|error| Error::corrupt(format!("log entry {index}: {error}")))?;
        let bytes = match &entry.payload {
            EntryPayload::Normal(sealed) => record::payload(sealed),
            EntryPayload::Blank | EntryPayload::Membership(_) => Bytes::new(),
        };
        let digest = core.apply.with_progress(|progress| {
            progress.digests.get(usize::try_from(progress.applied.index.checked_sub(index)?).ok()?).copied()
        });
        entries.push(AppliedEntry { index, term: term_of(&entry.log_id), digest, bytes });
    }
    Ok(Some(entries))
}
