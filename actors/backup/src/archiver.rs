//! Copies the applied log and its new pictures to the store, in rounds.
//!
//! The position is in the store, so any leader continues it, and archiving writes nothing to the log.
//! If the log was purged meanwhile, the archive continues after a gap, and the next backup is due.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use agora_actors::ReadView;
use agora_domain::{
    Change,
    document::{DocumentBody, DocumentEvent},
    media::MediaFile,
};
use agora_raft::AppliedEntry;
use blake3::Hash;

use crate::{
    error::{ArchiveError, Result},
    head::{ArchiveEnd, ArchiveHead, HEAD, foreign, superseded},
    live::{LiveShop, founded_ms},
    origin::{InheritedTail, LineageOrigin},
    promotion::PromotionNotice,
    repository::{Repository, first_key},
    segment::{LogSegment, transactions},
};

/// Size and number of entries from which a segment is complete.
const SEGMENT_BYTES: usize = 8 << 20;
const SEGMENT_ENTRIES: usize = 50_000;
/// Maximum time for which pictures delay the entries of a round.
const PICTURES_TIME_MAX: Duration = Duration::from_secs(5);
/// Maximum number of pictures that wait. Further ones are stored by the next backup.
const PENDING_MAX: usize = 20_000;
/// Maximum number of earlier lineages whose ends are remembered.
const EARLIER_MAX: usize = 100;
/// Allowance for the clocks of two clusters, in milliseconds.
const CLOCK_SLACK_MS: i64 = 10_000;

pub struct Archiver {
    interval_ms: i64,
    data_dir: PathBuf,
    /// Whether the last round has stored pictures and left others.
    pub has_more: bool,
    /// The lease in the head of another lineage, and the moment since which it is unchanged.
    watched: Option<(i64, Instant)>,
}

impl Archiver {
    pub fn new(interval_ms: u64, data_dir: PathBuf) -> Self {
        Self { interval_ms: interval_ms.cast_signed(), data_dir, has_more: false, watched: None }
    }

    /// Returns the time between the beginnings of two rounds. The other half of the interval is for
    /// the upload, a failed attempt, or a change of leader.
    pub fn period(interval: Duration) -> Duration {
        interval / 2
    }

    /// Archives everything that is applied now.
    pub fn round(&mut self, repository: &Repository, shop: &dyn LiveShop) -> Result<ArchiveHead> {
        self.has_more = false;
        let mut head = self.claim(repository, shop)?;
        let (time_ms, applied, begun) = (shop.now_ms(), shop.rows().applied(), Instant::now());
        loop {
            let entries = next_entries(shop, head.end.index)?.unwrap_or_else(|| {
                let after = head.end.index;
                tracing::warn!(event = "archive_gap", after, "the log was purged before it was archived; backing up");
                head.since = shop.rows().applied();
                head.end.index = head.since;
                Vec::new()
            });
            for entry in &entries {
                head.pending.extend(new_pictures(entry)?);
            }
            head.pending.truncate(PENDING_MAX);
            let files = store_pictures(repository, shop, &mut head.pending, begun)?;
            self.has_more = (self.has_more || !files.is_empty()) && !head.pending.is_empty();
            head.end.index = entries.last().map_or(head.end.index, |last| last.index);
            let is_done = entries.is_empty() || head.end.index >= applied;
            repository.put_segment(head.end.lineage, LogSegment { entries, files, keyring: shop.keyring() })?;
            if is_done {
                head.end.time_ms = time_ms;
            }
            let view = ReadView::of(&*shop.rows())?;
            // The head in an old copy of the store can be behind the feed. Its time is then not compared.
            head.event_ms = view.time_at(head.end.index.max(view.archived_through()?))?;
            // Later than the next round, and early enough for a successor to keep the interval too.
            head.alive_until_ms = shop.now_ms() + self.interval_ms * 3 / 4;
            repository.put_json(HEAD, &head)?;
            if is_done {
                InheritedTail::remove(&self.data_dir);
                return Ok(head);
            }
        }
    }

    /// Refuses a store that belongs to another shop, or to a cluster that this one cannot succeed.
    pub fn require_usable(&self, repository: &Repository, shop: &dyn LiveShop) -> Result<()> {
        repository.schedule()?;
        match repository.require_owner(shop) {
            Err(ArchiveError::Predecessor) => {}
            result => return result,
        }

        let origin = LineageOrigin::load(&self.data_dir).ok_or_else(superseded)?;
        let has_run_since = repository.head()?.is_some_and(|old| old.end.time_ms > origin.time_ms + CLOCK_SLACK_MS);
        if has_run_since { Err(superseded()) } else { Ok(()) }
    }

    /// Returns the head from which this cluster continues.
    fn claim(&mut self, repository: &Repository, shop: &dyn LiveShop) -> Result<ArchiveHead> {
        let stored = repository.head_of_shop(shop)?;
        let end = ArchiveEnd { lineage: shop.lineage(), index: shop.rows().applied(), time_ms: shop.now_ms() };
        let founded_ms = founded_ms(&*shop.rows())?;
        let new = ArchiveHead {
            end,
            since: end.index,
            earlier: Vec::new(),
            joins: Vec::new(),
            founded_ms,
            event_ms: None,
            alive_until_ms: 0,
            pending: Vec::new(),
        };
        match stored {
            None => Ok(new),
            Some(old) if old.end.lineage != end.lineage => self.take_over(repository, shop, old, new),
            // A cluster that was started from old copies of its disks has the lineage, but not the log.
            Some(head) if head.end.index > end.index => Err(foreign()),
            Some(head) => Ok(ArchiveHead { founded_ms, ..head }),
        }
    }

    /// Whether a head was not renewed for as long as its lease lasts, which a wrong clock can put far ahead.
    fn has_watched(&mut self, old: &ArchiveHead) -> bool {
        self.watched.take_if(|(until_ms, _)| *until_ms != old.alive_until_ms);
        let (_, since) = self.watched.get_or_insert((old.alive_until_ms, Instant::now()));
        // The other cluster may have a longer interval.
        let lease_ms = (old.alive_until_ms - old.end.time_ms).max(self.interval_ms);
        since.elapsed() >= Duration::from_millis(lease_ms.unsigned_abs())
    }

    /// Succeeds the lineage of the head `old`, once that is silent.
    fn take_over(
        &mut self,
        repository: &Repository,
        shop: &dyn LiveShop,
        old: ArchiveHead,
        mut head: ArchiveHead,
    ) -> Result<ArchiveHead> {
        let lineage = head.end.lineage;
        let origin = LineageOrigin::load(&self.data_dir);
        let origin = origin.filter(|_| !old.follows(lineage)).ok_or_else(superseded)?;
        // A shop that began beside a running one is a test, and must not take over in an outage.
        let is_successor = match origin.standby.filter(|_| origin.parent == old.end.lineage) {
            Some(standby) => {
                repository.announce(PromotionNotice { parent: origin.parent, lineage, standby, is_void: false })?
            }
            None => old.end.time_ms <= origin.time_ms + CLOCK_SLACK_MS,
        };
        if !is_successor {
            return Err(superseded());
        }
        if head.end.time_ms < old.alive_until_ms && !self.has_watched(&old) {
            return Err(ArchiveError::Predecessor);
        }
        let join = repository.join(&old, lineage, origin)?;
        head.earlier = old.ends();
        head.earlier.drain(..head.earlier.len().saturating_sub(EARLIER_MAX));
        (head.joins, head.pending) = (old.joins, old.pending);
        head.joins.retain(|join| head.earlier.iter().any(|end| end.lineage == join.lineage));
        let Some(join) = join else { return Ok(head) };
        let entries = InheritedTail::load(&self.data_dir, &shop.disk_keys(), join.until);
        if entries.iter().map(|entry| entry.index).eq(join.until + 1..=join.origin.last) {
            for entry in &entries {
                head.pending.extend(new_pictures(entry)?);
            }
            repository.put_segment(lineage, LogSegment { entries, files: Vec::new(), keyring: shop.keyring() })?;
            (head.since, head.end.index) = (join.origin.at.index, join.origin.at.index);
            head.joins.push(join);
        }
        Ok(head)
    }
}

/// Returns the entries of the next segment, or `None` if they were purged.
fn next_entries(shop: &dyn LiveShop, after: u64) -> Result<Option<Vec<AppliedEntry>>> {
    let (mut entries, mut bytes, applied) = (Vec::new(), 0, shop.rows().applied());
    while bytes < SEGMENT_BYTES && entries.len() < SEGMENT_ENTRIES && after + (entries.len() as u64) < applied {
        match shop.entries(after + entries.len() as u64)? {
            None if entries.is_empty() => return Ok(None),
            Some(more) if !more.is_empty() => {
                bytes += more.iter().map(|entry| entry.bytes.len()).sum::<usize>();
                entries.extend(more);
            }
            _ => break,
        }
    }
    Ok(Some(entries))
}

fn new_pictures(entry: &AppliedEntry) -> Result<Vec<String>> {
    let (mark, mut hashes) = (MediaFile::KIND.event_prefix.as_bytes(), Vec::new());
    // Searching for the type of the event is much cheaper than decoding every order.
    if !entry.bytes.windows(mark.len()).any(|window| window[0] == mark[0] && window == mark) {
        return Ok(hashes);
    }
    for change in transactions(entry)?.into_iter().flat_map(|transaction| transaction.changes) {
        if let Change::Document(_, event) = change
            && let DocumentEvent::Written { kind, body, .. } = *event
            && kind == MediaFile::KIND.number
        {
            let file = serde_json::from_str::<MediaFile>(&body).ok();
            hashes.extend(file.filter(|file| !file.is_removed()).map(|file| file.hash));
        }
    }
    Ok(hashes)
}

/// Stores pending pictures while there is time, and returns them. One that exists is written again,
/// because the retention goes by its time.
fn store_pictures(
    repository: &Repository,
    shop: &dyn LiveShop,
    pending: &mut Vec<String>,
    begun: Instant,
) -> Result<Vec<[u8; 32]>> {
    let mut stored = Vec::new();
    for _ in (0..pending.len()).take_while(|_| begun.elapsed() < PICTURES_TIME_MAX) {
        let Ok(hash) = Hash::from_hex(pending.remove(0)) else { continue };
        match shop.picture(hash) {
            Ok(Some(picture)) => {
                repository.put(&first_key(&repository.keys)?.file_name(&hash), &picture)?;
                stored.push(*hash.as_bytes());
            }
            Ok(None) => {}
            Err(_) => pending.push(hash.to_string()),
        }
    }
    Ok(stored)
}
