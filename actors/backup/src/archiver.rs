//! Copies the applied log and its new pictures to the store, in rounds.
//!
//! The position is in the store, so any leader continues it, and archiving writes nothing to the log.
//! If the log was purged meanwhile, the archive continues after a gap, and the next backup is due.

use std::time::{Duration, Instant};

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
    head::{ArchiveEnd, ArchiveHead, HEAD, foreign, predecessor},
    live::{LiveShop, founded_ms},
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

pub struct Archiver {
    interval_ms: i64,
    /// The end that another lineage had when this node first saw it.
    rival: Option<ArchiveEnd>,
    /// Whether the last round has stored pictures and left others.
    pub has_more: bool,
}

impl Archiver {
    pub fn new(interval_ms: u64) -> Self {
        Self { interval_ms: interval_ms.cast_signed(), rival: None, has_more: false }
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
            head.event_ms = ReadView::of(&*shop.rows())?.time_at(head.end.index)?;
            head.alive_until_ms = shop.now_ms() + self.interval_ms * 3 / 2;
            repository.put_json(HEAD, &head)?;
            if is_done {
                return Ok(head);
            }
        }
    }

    /// Returns the head from which this cluster continues.
    fn claim(&mut self, repository: &Repository, shop: &dyn LiveShop) -> Result<ArchiveHead> {
        let stored = repository.head_of_shop(shop)?;
        let end = ArchiveEnd { lineage: shop.lineage(), index: shop.rows().applied(), time_ms: shop.now_ms() };
        let founded_ms = founded_ms(&*shop.rows())?;
        let mut earlier = match stored {
            None => Vec::new(),
            // A cluster that was started from old copies of its disks has the lineage, but not the log.
            Some(head) if head.end.lineage == end.lineage && head.end.index > end.index => return Err(foreign()),
            Some(head) if head.end.lineage == end.lineage => {
                self.rival = None;
                return Ok(ArchiveHead { founded_ms, ..head });
            }
            // A test copy must not take over when the real shop has an outage.
            Some(head) if *self.rival.get_or_insert(head.end) != head.end => {
                let advice = "another cluster of this shop writes to the backup store: give this one its own \
                              backup.prefix or backup.dir, or stop the other and restart these nodes one by one";
                return Err(ArchiveError::Refused(advice.to_owned()));
            }
            Some(head) if end.time_ms < head.alive_until_ms => return Err(predecessor()),
            Some(head) => head.ends(),
        };
        earlier.retain(|other| other.lineage != end.lineage);
        earlier.drain(..earlier.len().saturating_sub(EARLIER_MAX));
        Ok(ArchiveHead {
            end,
            since: end.index,
            earlier,
            founded_ms,
            event_ms: None,
            alive_until_ms: 0,
            pending: Vec::new(),
        })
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
