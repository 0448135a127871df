//! Reader for the row store's journals, which runs before fjall opens them.
//!
//! fjall writes every batch to a journal file `<n>.jnl`, and syncs it later. After a power failure,
//! the newest file may have a torn tail, a page of zeros in the middle, or flipped bits. fjall
//! opens some of these files without an error, although their last batches are missing, and refuses
//! others entirely. Therefore the journals are read here first, in order, and cut at the first
//! invalid batch: its file is truncated there, and all later files are removed. Batches that are
//! lost this way should not have been synced; the caller checks this, because it knows the synced
//! index.
//!
//! The format is that of fjall 3.1.14, with little-endian numbers: a sequence of batches, followed
//! by zeros, because files are allocated in advance.
//!
//! ```text
//! start   01 ‖ items u32 ‖ sequence number u64
//! item    02 ‖ type u8 ‖ compression u8 ‖ keyspace u64 ‖ key length u16 ‖ value length u32
//!         ‖ stored length u32 ‖ key ‖ value
//! clear   04 ‖ keyspace u64                                                  (counts as an item)
//! end     03 ‖ xxh3 over all items u64 ‖ "FJL" 03
//! ```
//!
//! The batch of every commit contains a marker row. It gives the applied index at which the journal
//! ends. It also contains the previous version, which reveals missing batches.
//!
//! The checksum does not cover the start of a batch. A wrong number of items makes the batch
//! unparsable. A wrong sequence number is detected because sequence numbers must increase, and only
//! by small steps. (It could reorder batches, or make fjall skip a batch as already contained in
//! its sorted files.)

use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufReader, Read},
    path::{Path, PathBuf},
};

use xxhash_rust::xxh3::Xxh3;

use crate::{
    dir_sync::sync_dir,
    error::{Error, Result},
    row_format::{MARKER, MARKER_BYTES, Marker, parse_marker},
};

/// Maximum difference between the sequence numbers of two consecutive batches. Flushes and
/// compactions in between use only a few numbers.
const SEQUENCE_LEAP_MAX: u64 = 1_000_000;

const TRAILER: [u8; 4] = [b'F', b'J', b'L', 3];

/// Contents of the journals after the cut.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Journals {
    /// Sequence number and marker of the first batch that has a marker.
    pub(crate) first: Option<(u64, Marker)>,
    /// Version of the last batch that has a marker. A version is the applied index plus one.
    pub(crate) last_version: Option<u64>,
    /// Version before `last_version`. `has_moved` says whether the last batch changed
    /// `last_version`.
    version_before: Option<u64>,
    has_moved: bool,
    /// Number of batches.
    pub(crate) batches: u64,
    /// Describes what was removed and why; `None` if the journals were intact.
    pub(crate) cut: Option<String>,
}

impl Journals {
    fn take(&mut self, batch: &JournalBatch) {
        self.batches += 1;
        self.has_moved = batch.marker.is_some();
        if let Some(marker) = batch.marker {
            self.first.get_or_insert((batch.sequence, marker));
            self.version_before = self.last_version.replace(marker.version);
        }
    }

    /// Removes the last batch from the result. Must not be called twice in a row.
    fn forget_last(&mut self) {
        self.batches -= 1;
        if !std::mem::take(&mut self.has_moved) {
            return;
        }
        self.last_version = self.version_before.take();
        if self.last_version.is_none() {
            self.first = None;
        }
    }
}

/// Reads the journals of a row store and cuts them at the first invalid batch.
pub(crate) fn cut(dir: &Path) -> Result<Journals> {
    let mut found = Journals::default();
    let files = journal_files(dir)?;
    let mut previous: Option<u64> = None;
    for (position, (number, path)) in files.iter().enumerate() {
        if previous.is_some_and(|previous| previous + 1 != *number) {
            found.cut = Some(format!("journal {} is missing", previous.unwrap_or_default() + 1));
            remove_from(dir, &files[position..])?;
            break;
        }
        previous = Some(*number);
        let end = read_file(path, &mut found)?;
        let bytes = fs::metadata(path).map_err(Error::io(format!("read the size of {}", path.display())))?.len();
        if end.good_bytes < bytes {
            // Truncated even if only zeros follow, so that fjall appends directly after the last
            // batch.
            let file =
                OpenOptions::new().write(true).open(path).map_err(Error::io(format!("open {}", path.display())))?;
            file.set_len(end.good_bytes)
                .and_then(|()| file.sync_all())
                .map_err(Error::io(format!("cut {}", path.display())))?;
        }
        if let Some(reason) = end.damage {
            found.cut = Some(format!("journal {} cut at byte {} of {bytes}: {reason}", path.display(), end.good_bytes));
            remove_from(dir, &files[position + 1..])?;
            break;
        }
    }
    Ok(found)
}

/// Returns the journal files with their numbers, oldest first.
pub(crate) fn journal_files(dir: &Path) -> Result<Vec<(u64, PathBuf)>> {
    let context = || format!("list {}", dir.display());
    let mut files = Vec::new();
    for item in fs::read_dir(dir).map_err(Error::io(context()))? {
        let path = item.map_err(Error::io(context()))?.path();
        let number = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".jnl")?.parse().ok());
        if let Some(number) = number {
            files.push((number, path));
        }
    }
    files.sort_unstable();
    Ok(files)
}

fn remove_from(dir: &Path, files: &[(u64, PathBuf)]) -> Result<()> {
    // Newest first, so that a crash in between leaves no gap in the numbers.
    for (_, path) in files.iter().rev() {
        fs::remove_file(path).map_err(Error::io(format!("remove {}", path.display())))?;
    }
    if files.is_empty() {
        return Ok(());
    }
    sync_dir(dir)
}

/// End of the valid part of a file, and a description of the damage after it. Zeros are not damage.
struct FileEnd {
    good_bytes: u64,
    damage: Option<String>,
}

fn read_file(path: &Path, found: &mut Journals) -> Result<FileEnd> {
    let file = File::open(path).map_err(Error::io(format!("open {}", path.display())))?;
    let mut reader = BatchReader::new(file);
    let mut end = FileEnd { good_bytes: 0, damage: None };
    // End of the batch before the last one, and its sequence number.
    let mut before: Option<(u64, Option<u64>)> = None;
    let mut last_sequence = None;
    loop {
        let batch = match reader.batch() {
            Ok(Some(batch)) => batch,
            Ok(None) => return Ok(end),
            Err(BatchEnd::Damage(damage)) => {
                end.damage = Some(damage);
                return Ok(end);
            }
            Err(BatchEnd::Io(source)) => {
                return Err(Error::Io { what: format!("read {}", path.display()), source });
            }
        };
        end.damage = out_of_step(found, &batch);
        if let (None, Some(last)) = (&end.damage, last_sequence) {
            if batch.sequence > last + SEQUENCE_LEAP_MAX {
                end.damage = Some(format!("sequence number {} after {last}", batch.sequence));
            } else if batch.sequence <= last {
                end.damage = Some(format!("sequence number {} after {last}", batch.sequence));
                // If this batch fits after the one before the last, the last one has the wrong
                // number.
                if let Some((bytes, sequence)) = before
                    && sequence.is_none_or(|sequence| batch.sequence > sequence)
                {
                    end.good_bytes = bytes;
                    found.forget_last();
                }
            }
        }
        if end.damage.is_some() {
            return Ok(end);
        }
        before = Some((end.good_bytes, last_sequence));
        last_sequence = Some(batch.sequence);
        end.good_bytes = reader.position;
        found.take(&batch);
    }
}

/// Returns the end of each batch in a journal file, and its version, for tests that damage the
/// file.
#[cfg(test)]
pub(crate) fn batch_ends(path: &Path) -> Vec<(u64, Option<u64>)> {
    let mut reader =
        BatchReader { input: BufReader::new(File::open(path).unwrap()), position: 0, scratch: vec![0; 64 * 1024] };
    let mut ends = Vec::new();
    while let Ok(Some(batch)) = reader.batch() {
        ends.push((reader.position, batch.marker.map(|marker| marker.version)));
    }
    ends
}

/// Returns an error message if a valid batch does not directly follow the previous one.
fn out_of_step(found: &Journals, batch: &JournalBatch) -> Option<String> {
    let (Some(last), Some(marker)) = (found.last_version, batch.marker) else {
        return None;
    };
    if marker.previous == last && (marker.version > last || last == 0) {
        return None;
    }
    let index = |version: u64| version.saturating_sub(1);
    Some(format!(
        "batch for index {} that follows {} after the one for index {}",
        index(marker.version),
        index(marker.previous),
        index(last)
    ))
}

struct JournalBatch {
    sequence: u64,
    marker: Option<Marker>,
}

/// Reason why a batch could not be read.
enum BatchEnd {
    Damage(String),
    Io(io::Error),
}

struct BatchReader {
    input: BufReader<File>,
    position: u64,
    scratch: Vec<u8>,
}

impl BatchReader {
    fn new(file: File) -> BatchReader {
        BatchReader { input: BufReader::with_capacity(256 * 1024, file), position: 0, scratch: vec![0; 64 * 1024] }
    }

    /// Reads the next batch. Returns `None` at the end of the file, or if only zeros follow.
    fn batch(&mut self) -> Result<Option<JournalBatch>, BatchEnd> {
        let mut tag = [0u8];
        if !self.fill_or_end(&mut tag)? {
            return Ok(None);
        }
        if tag[0] == 0 {
            return self.only_zeroes_follow().map(|()| None);
        }
        if tag[0] != 1 {
            return Err(damage(format!("byte {} where a batch begins", tag[0])));
        }
        let mut start = [0u8; 12];
        self.fill(&mut start)?;
        let items = u32::from_le_bytes(start[..4].try_into().expect("four bytes"));
        let sequence = u64::from_le_bytes(start[4..].try_into().expect("eight bytes"));
        let mut sum = Xxh3::new();
        let mut markers: Option<Marker> = None;
        for _ in 0..items {
            if let Some(marker) = self.item(&mut sum)? {
                if markers.is_some_and(|other| other != marker) {
                    return Err(damage("markers of one batch disagree".into()));
                }
                markers = Some(marker);
            }
        }
        let mut end = [0u8; 13];
        self.fill(&mut end)?;
        if end[0] != 3 {
            return Err(damage(format!("byte {} where a batch ends", end[0])));
        }
        if end[1..9] != sum.digest().to_le_bytes() {
            return Err(damage("checksum does not match".into()));
        }
        if end[9..] != TRAILER {
            return Err(damage("batch without its trailer".into()));
        }
        Ok(Some(JournalBatch { sequence, marker: markers }))
    }

    /// Reads one item, and returns the marker if the item is one.
    fn item(&mut self, sum: &mut Xxh3) -> Result<Option<Marker>, BatchEnd> {
        let mut tag = [0u8];
        self.fill(&mut tag)?;
        match tag[0] {
            2 => {}
            4 => {
                let mut keyspace = [0u8; 8];
                self.fill(&mut keyspace)?;
                sum.update(&tag);
                sum.update(&keyspace);
                return Ok(None);
            }
            other => return Err(damage(format!("byte {other} where an item begins"))),
        }
        let mut head = [0u8; 20];
        self.fill(&mut head)?;
        sum.update(&tag);
        sum.update(&head);
        let key_bytes = usize::from(u16::from_le_bytes([head[10], head[11]]));
        let stored_bytes = u32::from_le_bytes(head[16..20].try_into().expect("four bytes"));
        if key_bytes == MARKER.len() && stored_bytes as usize == MARKER_BYTES {
            let mut row = [0u8; MARKER_BYTES + 1];
            self.fill(&mut row)?;
            sum.update(&row);
            return Ok(row.strip_prefix(MARKER).and_then(parse_marker));
        }
        self.skip(key_bytes as u64 + u64::from(stored_bytes), sum)?;
        Ok(None)
    }

    fn skip(&mut self, mut bytes: u64, sum: &mut Xxh3) -> Result<(), BatchEnd> {
        let mut scratch = std::mem::take(&mut self.scratch);
        while bytes > 0 {
            let take = bytes.min(scratch.len() as u64) as usize;
            self.fill(&mut scratch[..take])?;
            sum.update(&scratch[..take]);
            bytes -= take as u64;
        }
        self.scratch = scratch;
        Ok(())
    }

    fn only_zeroes_follow(&mut self) -> Result<(), BatchEnd> {
        loop {
            let read = self.input.read(&mut self.scratch).map_err(BatchEnd::Io)?;
            if read == 0 {
                return Ok(());
            }
            // One comparison of memory is many times faster than a loop, and a new journal has 64 MiB of zeroes.
            if self.scratch[..read].chunks(4_096).any(|page| *page != [0; 4_096][..page.len()]) {
                return Err(damage("zeroes where a batch begins, and more after them".into()));
            }
        }
    }

    fn fill(&mut self, out: &mut [u8]) -> Result<(), BatchEnd> {
        match self.input.read_exact(out) {
            Ok(()) => {
                self.position += out.len() as u64;
                Ok(())
            }
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Err(damage("file ends within a batch".into()))
            }
            Err(error) => Err(BatchEnd::Io(error)),
        }
    }

    fn fill_or_end(&mut self, out: &mut [u8; 1]) -> Result<bool, BatchEnd> {
        match self.input.read(out).map_err(BatchEnd::Io)? {
            0 => Ok(false),
            _ => {
                self.position += 1;
                Ok(true)
            }
        }
    }
}

fn damage(what: String) -> BatchEnd {
    BatchEnd::Damage(what)
}
