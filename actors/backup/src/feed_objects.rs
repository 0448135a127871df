//! The segments of the feed's archive as objects. Like pictures, they are shared by all backups, and
//! each backup lists those that its rows name.

use std::{collections::BTreeSet, ops::RangeInclusive};

use agora_apply::archive::{FeedSegment, lists::ListPage};
use agora_storage::{RowView, codec, rows::Row};

use crate::{
    error::{ArchiveError, Result},
    live::{LiveShop, Pace},
    repository::{Manifest, Repository, feed_list_name, first_key},
    seal::BackupKey,
};

/// Maximum number of missing segments that one check returns, so that their loss fits into a log entry.
const MISSING_MAX: usize = 1_000;

/// Identifies the content of a segment under any key.
fn stem(segment: &FeedSegment) -> String {
    format!("{:020}-{}", segment.first, &blake3::Hash::from(segment.hash).to_hex()[..32])
}

fn object_name(key: &BackupKey, stem: &str) -> String {
    format!("feed/{:016x}/{stem}", key.id())
}

/// Returns `None` for the objects of a bucket's owner.
fn stem_in(name: &str) -> Option<&str> {
    let (key, stem) = name.strip_prefix("feed/")?.split_once('/')?;
    let is_hex = |text: &str, length| text.len() == length && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let (first, hash) = stem.split_once('-')?;
    (is_hex(key, 16) && is_hex(first, 20) && is_hex(hash, 32)).then_some(stem)
}

/// Includes the pages of lists, and omits the segments whose loss was accepted.
pub fn segments_in(view: &dyn RowView) -> Result<Vec<FeedSegment>> {
    let stored = FeedSegment::since(view, 0).filter(|one| !one.as_ref().is_ok_and(FeedSegment::is_lost));
    let pages = ListPage::since(view, &[]).map(|page| Ok(page?.segment));
    Ok(stored.chain(pages).collect::<agora_storage::Result<_>>()?)
}

fn lost(segment: &FeedSegment) -> ArchiveError {
    ArchiveError::Damaged(format!(
        "feed/*/{} is missing or altered: copy the folder feed from the former store or a replica, and keep its key \
         in backup.old_keys; if no copy exists, accept the loss with POST /cluster/feed-retention/check",
        stem(segment)
    ))
}

impl Repository {
    pub(crate) fn put_feed(&self, segment: &FeedSegment, content: &[u8]) -> Result<()> {
        self.put(&object_name(first_key(&self.keys)?, &stem(segment)), &lz4_flex::block::compress_prepend_size(content))
    }

    fn compressed_feed(&self, segment: &FeedSegment) -> Result<Vec<u8>> {
        let is_missing = |found: &Result<Vec<u8>>| matches!(found, Err(ArchiveError::Damaged(_)));
        let own = self.own_feed(segment);
        if !is_missing(&own) {
            return own;
        }

        // A move may have ended since the first attempt.
        let formers = self.former_stores()?;
        formers
            .iter()
            .chain([self])
            .map(|store| store.own_feed(segment))
            .find(|found| !is_missing(found))
            .unwrap_or(own)
    }

    fn own_feed(&self, segment: &FeedSegment) -> Result<Vec<u8>> {
        // The first key is tried again, because the object may have been moved to it meanwhile.
        for key in self.keys.iter().chain(self.keys.first().filter(|_| self.keys.len() > 1)) {
            match self.get(&object_name(key, &stem(segment))) {
                Ok(Some(compressed)) => return Ok(compressed),
                Ok(None) | Err(ArchiveError::Damaged(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Err(lost(segment))
    }

    pub(crate) fn feed_rows(&self, segment: &FeedSegment) -> Result<Vec<Row>> {
        let content = lz4_flex::block::decompress_size_prepended(&self.compressed_feed(segment)?);
        content.ok().and_then(|content| segment.decode(&content)).ok_or_else(|| lost(segment))
    }

    /// Passes segments to `put`, encrypted with `key`. Returns the number of lost ones: the rows are
    /// worth having without them.
    pub(crate) fn copy_feed(
        &self,
        segments: &[FeedSegment],
        key: &BackupKey,
        put: &mut dyn FnMut(&str, Vec<u8>) -> Result<()>,
    ) -> Result<u64> {
        let mut missing = 0;
        for segment in segments {
            let name = object_name(key, &stem(segment));
            match self.compressed_feed(segment) {
                Err(ArchiveError::Damaged(_)) => missing += 1,
                compressed => put(&name, key.seal(&name, &compressed?)?)?,
            }
        }
        Ok(missing)
    }

    /// Returns the segments that a backup names.
    pub(crate) fn feed_of(&self, manifest: &Manifest) -> Result<Vec<FeedSegment>> {
        if manifest.feed_segments == 0 {
            return Ok(Vec::new());
        }
        let list = self.require_list(&feed_list_name(&manifest.name), manifest.further_feed_lists)?;
        let mut segments = Vec::new();
        let mut rest = list.as_slice();
        while !rest.is_empty() {
            let (segment, after) = codec::take(rest)?;
            segments.push(segment);
            rest = after;
        }
        Ok(segments)
    }

    /// Returns the segments that are not here under a known key. It downloads none.
    pub(crate) fn absent_feed(&self, mut segments: Vec<FeedSegment>) -> Result<Vec<FeedSegment>> {
        if !segments.is_empty() {
            let names = self.names("feed")?;
            segments.retain(|one| !self.keys.iter().any(|key| names.contains(&object_name(key, &stem(one)))));
        }
        Ok(segments)
    }

    /// Checks that all segments of some rows are here, and reads one, which their index selects.
    pub(crate) fn check_feed(&self, view: &dyn RowView) -> Result<()> {
        let segments = segments_in(view)?;
        if let Some(at) = (view.applied() as usize).checked_rem(segments.len()) {
            self.feed_rows(&segments[at])?;
        }
        self.absent_feed(segments)?.first().map_or(Ok(()), |segment| Err(lost(segment)))
    }

    /// Downloads the segments with some entries, and returns the first that are missing or altered. A
    /// store that fails, another cluster's, or a key that is not configured is an error, and no loss.
    pub fn missing_feed(
        &self,
        shop: &dyn LiveShop,
        indexes: RangeInclusive<u64>,
        pace: Pace<'_>,
    ) -> Result<Vec<FeedSegment>> {
        self.require_owner(shop)?;
        if self.head()?.is_none() {
            let advice = "the leader has not written to this node's backup store: give all nodes the same one";
            return Err(ArchiveError::Refused(advice.to_owned()));
        }
        if let Some(pending) = self.moves()?.first() {
            let advice = "the former store is still being copied: wait, or if it is lost, delete";
            return Err(ArchiveError::Refused(format!("{advice} {} in the bucket", pending.name())));
        }

        // A client accepts the loss of the range from the first to the last, which must touch them all.
        let mut segments = segments_in(&*shop.rows().view()?)?;
        segments.sort_by_key(|segment| segment.first);

        let mut missing = Vec::new();
        for segment in segments.into_iter().filter(|one| one.last >= *indexes.start() && one.first <= *indexes.end()) {
            pace()?;
            match self.feed_rows(&segment) {
                Err(ArchiveError::Damaged(_)) => missing.push(segment),
                rows => drop(rows?),
            }
            if missing.len() == MISSING_MAX {
                break;
            }
        }
        let absent: BTreeSet<String> = self.absent_feed(missing.clone())?.iter().map(stem).collect();
        let objects = self.store.list("feed")?;
        if let Some(object) = objects.iter().find(|one| stem_in(&one.name).is_some_and(|stem| absent.contains(stem))) {
            return Err(ArchiveError::Refused(format!(
                "{} has another key: add that to backup.old_keys, or move its folder away if the key is lost",
                object.name
            )));
        }
        Ok(missing)
    }

    /// Deletes the segments from before `unused_before_ms` that neither the shop nor a backup names. Moves
    /// the others to the present key, because they never expire.
    pub(crate) fn prune_feed(
        &self,
        live: &[FeedSegment],
        manifests: &[&Manifest],
        unused_before_ms: i64,
        pace: Pace<'_>,
    ) -> Result<()> {
        let objects = self.store.list("feed")?;
        let old = objects.iter().filter(|object| object.written_ms < unused_before_ms);
        let mut unused: BTreeSet<&str> = old.filter_map(|object| stem_in(&object.name)).collect();
        for segment in live {
            unused.remove(stem(segment).as_str());
        }
        // Each backup lists the whole archive, and usually the shop still names all of it.
        for manifest in manifests {
            if unused.is_empty() {
                break;
            }
            pace()?;
            for segment in self.feed_of(manifest)? {
                unused.remove(stem(&segment).as_str());
            }
        }
        let mut outcome = Ok(());
        for object in &objects {
            let Some(stem) = stem_in(&object.name) else { continue };
            pace()?;
            if object.written_ms < unused_before_ms && unused.contains(stem) {
                self.store.delete(&object.name)?;
            } else if let present = object_name(first_key(&self.keys)?, stem)
                && present != object.name
                && self.keys.iter().any(|key| object_name(key, stem) == object.name)
            {
                match self.require(&object.name) {
                    Err(damage @ ArchiveError::Damaged(_)) => outcome = Err(damage),
                    content => self.put(&present, &content?).and_then(|()| self.store.delete(&object.name))?,
                }
            }
        }
        outcome
    }
}
