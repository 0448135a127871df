//! The running shop, as backups and the archive read it.

use std::sync::Arc;

use agora_actors::ReadView;
use agora_domain::{document::ListKey, id::PrefixedId, media::MediaFile};
use agora_raft::AppliedEntry;
use agora_storage::{DiskKeys, Rows};
use blake3::Hash;
use bytes::Bytes;

use crate::error::Result;

/// Called between short steps of long work. It may rest, and its error ends the work.
pub type Pace<'a> = &'a dyn Fn() -> Result<()>;

pub trait LiveShop {
    /// Returns the hashes that a drill encrypts in the keys of its rows.
    fn hash_places(&self) -> Vec<agora_storage::HashPlace> {
        Vec::new()
    }

    fn cluster(&self) -> String;

    fn lineage(&self) -> u128;

    fn now_ms(&self) -> i64;

    fn rows(&self) -> Arc<dyn Rows>;

    /// See [`agora_raft::RaftNode::applied_entries`].
    fn entries(&self, after: u64) -> Result<Option<Vec<AppliedEntry>>>;

    /// Returns `None` if no node has the picture.
    fn picture(&self, hash: Hash) -> Result<Option<Bytes>>;

    /// Returns the keys without which stored secrets and guests' links cannot be read.
    fn keyring(&self) -> Vec<u8>;

    fn disk_keys(&self) -> DiskKeys {
        DiskKeys::default()
    }
}

/// Returns the time of a shop's first event. It survives restores, and differs for a cluster that was
/// started empty with the same configuration.
pub fn founded_ms(rows: &dyn Rows) -> Result<Option<i64>> {
    let view = ReadView::of(rows)?;
    Ok(view.time_at(view.feed_oldest()?)?)
}

/// Returns the hashes of all pictures that are not deleted. Other uploaded files are rows.
pub fn pictures(rows: &dyn Rows) -> Result<Vec<Hash>> {
    let (view, mut hashes) = (ReadView::of(rows)?, Vec::new());
    for list in [ListKey::ALL, MediaFile::DELETING] {
        for id in view.document_ids::<MediaFile>(list, None, false) {
            hashes.extend(view.content::<MediaFile>(id?.uid())?.and_then(|file| Hash::from_hex(file.hash).ok()));
        }
    }
    Ok(hashes)
}
