//! Turns a backup and its segments into rows and pictures again.

use std::{
    collections::HashSet,
    fs::File,
    io::{self, BufReader, Read},
    path::PathBuf,
    sync::Arc,
};

use agora_apply::{FEATURE_LEVEL, Machine};
use agora_storage::{
    LogPosition, Rows, StateHeader,
    open::check_feature_level,
    snapshot::{Beginning, SnapshotHeader, install_snapshot, verify_snapshot},
};
use blake3::Hash;

use crate::{
    error::{ArchiveError, Result},
    full::PartReader,
    live::{Pace, pictures},
    origin::LineageOrigin,
    plan::{JoinedSegments, RestorePoint},
    renumbered::RenumberedRows,
    repository::Repository,
    segment::SegmentName,
};

pub enum BackupSource {
    /// A snapshot without pictures and encryption, as a node without a key writes it.
    Plain(PathBuf, Box<SnapshotHeader>),
    Point(Box<RestorePoint>),
}

pub struct ReplayedState {
    /// Number of rows in the backup.
    pub rows: u64,
    pub state: StateHeader,
    /// The pictures that the backup and its segments have stored.
    stored: HashSet<Hash>,
}

impl ReplayedState {
    /// Applies the entries of some segments up to the index `until`.
    fn apply(
        &mut self,
        repository: &Repository,
        segments: &[SegmentName],
        until: u64,
        rows: &dyn Rows,
        pace: Pace<'_>,
    ) -> Result<()> {
        let mut machine = Machine::open(rows).map_err(ArchiveError::failed)?;
        for name in segments {
            let segment = repository.segment(name)?;
            self.stored.extend(segment.files.into_iter().map(Hash::from_bytes));
            let wanted = rows.applied() + 1..=until;
            for entry in segment.entries.iter().filter(|entry| wanted.contains(&entry.index)) {
                pace()?;
                let at = LogPosition { index: entry.index, term: entry.term };
                let result = match entry.bytes.is_empty() {
                    true => machine.apply_blank(rows, at),
                    false => machine.apply_for(rows, at, &entry.bytes, |_| false),
                };
                self.state = result.map_err(ArchiveError::failed)?.state;
                entry.digest.map_or(Ok(()), |recorded| self.compare(entry.index, recorded))?;
            }
        }
        if rows.applied() != until {
            return Err(ArchiveError::damaged(format_args!("the archive ends at index {}", rows.applied())));
        }
        Ok(())
    }

    fn compare(&self, index: u64, recorded: u128) -> Result<()> {
        let digest = self.state.digest;
        if digest != recorded {
            let what = format!("entry {index} gives the digest {digest:032x}, {recorded:032x} was recorded");
            return Err(ArchiveError::damaged(what));
        }
        Ok(())
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FileCounts {
    pub intact: u64,
    /// Stored once, but deleted or altered since.
    pub damaged: u64,
    pub never_stored: u64,
}

pub(crate) fn paced(pace: Pace<'_>) -> agora_storage::Result<()> {
    pace().map_err(io::Error::other).map_err(agora_storage::Error::io("restore"))
}

impl BackupSource {
    pub fn header(&self) -> &SnapshotHeader {
        match self {
            Self::Plain(_, header) => header,
            Self::Point(point) => &point.header,
        }
    }

    pub fn point(&self) -> Option<&RestorePoint> {
        match self {
            Self::Plain(..) => None,
            Self::Point(point) => Some(point),
        }
    }

    /// See [`crate::LiveShop::keyring`].
    pub fn keyring(&self) -> Option<&[u8]> {
        self.point().map(|point| point.keyring.as_slice())
    }

    fn stream(&self) -> Result<Box<dyn Read + '_>> {
        Ok(match self {
            Self::Plain(path, _) => Box::new(BufReader::new(File::open(path)?)),
            Self::Point(point) => Box::new(PartReader::new(&point.repository, &point.backup)),
        })
    }

    /// Reads all rows and pictures of the backup without storing them. Returns the number of rows.
    pub fn verify(&self, pace: Pace<'_>) -> Result<u64> {
        let (_, stats) = verify_snapshot(&mut self.stream()?, &mut |_| paced(pace))?;
        if let Self::Point(point) = self {
            for (_, name) in point.repository.files_of(&point.backup)? {
                pace()?;
                point.repository.require(&name)?;
            }
            for segment in point.repository.feed_of(&point.backup)? {
                pace()?;
                point.repository.feed_rows(&segment)?;
            }
        }
        Ok(stats.rows)
    }

    /// Fills empty rows, and compares their digest with each recorded one on the way.
    pub fn replay(&self, rows: Arc<dyn Rows>, pace: Pace<'_>) -> Result<ReplayedState> {
        check_feature_level("the backup", self.header().state.feature_level, FEATURE_LEVEL)?;
        // Indexes leap at the beginning of a restored lineage.
        let leap = |origin: &LineageOrigin| origin.at.index - 1 - origin.last;
        let offset = self.point().map_or(0, |point| point.joined.iter().map(|one| leap(&one.join.origin)).sum());
        let (mut rows, mut count) = (RenumberedRows { rows, offset }, 0);
        let header = install_snapshot(&mut self.stream()?, &rows, &mut |stats| {
            count = stats.rows;
            paced(pace)
        })?;
        let mut replayed = ReplayedState { rows: count, state: header.state, stored: HashSet::new() };
        let Self::Point(point) = self else { return Ok(replayed) };
        replayed.stored.extend(point.repository.files_of(&point.backup)?.into_iter().map(|(hash, _)| hash));
        for JoinedSegments { join, parent, tail } in &point.joined {
            replayed.apply(&point.repository, parent, join.until, &rows, pace)?;
            replayed.apply(&point.repository, tail, join.origin.last, &rows, pace)?;
            replayed.compare(join.origin.last, join.origin.digest)?;
            replayed.state.reign = join.origin.reign;
            rows.offset -= leap(&join.origin);
            let (membership, state) = (header.membership.clone(), replayed.state.clone());
            Beginning { at: join.origin.at, membership, state }.commit(&rows)?;
        }
        replayed.apply(&point.repository, &point.segments, point.header.index, &rows, pace)?;
        Ok(replayed)
    }

    /// Passes each picture that the replayed rows name to `each`, after checking its hash.
    pub fn pictures(
        &self,
        rows: &dyn Rows,
        replayed: &ReplayedState,
        each: &mut dyn FnMut(&Hash, Vec<u8>) -> Result<()>,
    ) -> Result<FileCounts> {
        let mut counts = FileCounts::default();
        for hash in pictures(rows)? {
            match self.point().map_or(Ok(None), |point| point.repository.file(&hash))? {
                Some(picture) => {
                    each(&hash, picture)?;
                    counts.intact += 1;
                }
                None if replayed.stored.contains(&hash) => counts.damaged += 1,
                None => counts.never_stored += 1,
            }
        }
        Ok(counts)
    }
}
