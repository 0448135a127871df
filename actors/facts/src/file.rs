//! A file of facts. It never changes, and its name has all that is needed to decide whether to read it.

use std::{
    fs, io,
    ops::ControlFlow,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
};

use bytes::Bytes;
use parking_lot::Mutex;

use crate::{
    batch::{FactBatch, read_batches},
    calendar::RollUpSpan,
    columns::FactColumns,
    error::FactError,
    row::{FactDetail, FactSeries, FactSieve},
};

pub const SERIES: [(FactSeries, &str); 2] = [(FactSeries::Sales, "sales"), (FactSeries::Steps, "steps")];

/// The layer of the segments with past orders. They are apart from the others because their times
/// can span years.
pub const IMPORTED: usize = 0;
pub const LOGGED: usize = 1;
/// The two layers of segments, and then those of roll-ups, from fine to coarse.
pub const LAYERS: [(&str, Option<(RollUpSpan, FactDetail)>); 14] = [
    ("imported", None),
    ("logged", None),
    ("quarter-totals", Some((RollUpSpan::Quarter, FactDetail::Totals))),
    ("quarter-keys", Some((RollUpSpan::Quarter, FactDetail::Keys))),
    ("quarter-skus", Some((RollUpSpan::Quarter, FactDetail::Skus))),
    ("day-quarters", Some((RollUpSpan::DayByQuarter, FactDetail::Totals))),
    ("day-totals", Some((RollUpSpan::Day, FactDetail::Totals))),
    ("day-keys", Some((RollUpSpan::Day, FactDetail::Keys))),
    ("day-skus", Some((RollUpSpan::Day, FactDetail::Skus))),
    ("day-all", Some((RollUpSpan::Day, FactDetail::SkusAndKeys))),
    ("month-totals", Some((RollUpSpan::Month, FactDetail::Totals))),
    ("month-keys", Some((RollUpSpan::Month, FactDetail::Keys))),
    ("month-skus", Some((RollUpSpan::Month, FactDetail::Skus))),
    ("month-all", Some((RollUpSpan::Month, FactDetail::SkusAndKeys))),
];

/// Layer, series and start of a roll-up.
pub type RollUpKey = (usize, usize, i64);

/// A file has all rows of its series and layer with an index in `after + 1..=through` and a time in
/// `from_ms..to_ms`.
#[derive(Clone, Copy, Debug, Default)]
pub struct FactLabel {
    /// Position in [`SERIES`].
    pub series: usize,
    /// Position in [`LAYERS`].
    pub layer: usize,
    pub after: u64,
    pub through: u64,
    /// The highest index of a row.
    pub highest: u64,
    pub from_ms: i64,
    pub to_ms: i64,
    pub rows: u64,
    /// Of a segment: the log time at `through`.
    pub log_ms: i64,
    /// Of a segment: the number of segments with the same indexes.
    pub parts: usize,
    /// Of a roll-up: the mark of its calendar.
    pub zone: u32,
}

impl FactLabel {
    pub fn key(&self) -> RollUpKey {
        (self.layer, self.series, self.from_ms)
    }
}

pub struct FactFile {
    pub label: FactLabel,
    checksum: u32,
    /// `None` in a store without a directory.
    path: Option<PathBuf>,
    /// The content, until it is written.
    unsaved: Mutex<Option<Bytes>>,
    is_damaged: AtomicBool,
    is_replaced: AtomicBool,
}

impl FactFile {
    pub fn new(dir: Option<&Path>, label: FactLabel, bytes: Bytes) -> Self {
        let FactLabel { series, layer, after, through, highest, from_ms, to_ms, rows, log_ms, parts, zone } = label;
        let (series, layer, checksum) = (SERIES[series].1, LAYERS[layer].0, crc32c::crc32c(&bytes));
        let name = format!(
            "{series}_{layer}_{after}_{through}_{highest}_{from_ms}_{to_ms}_{rows}_{log_ms}_{parts}_{zone}_\
             {checksum}.parquet"
        );
        Self::with(label, checksum, dir.map(|dir| dir.join(name)), Some(bytes))
    }

    /// Returns `None` if the name is not that of a complete file, or if the file is empty, as a power
    /// failure leaves the newest ones. Scans would find those one by one, and each would fail.
    pub fn found(path: &Path) -> Option<Self> {
        fs::metadata(path).ok().filter(|file| file.len() > 0)?;
        let name: Vec<_> = path.file_name()?.to_str()?.strip_suffix(".parquet")?.split('_').collect();
        let [series, layer, after, through, highest, from_ms, to_ms, rows, log_ms, parts, zone, checksum] = name[..]
        else {
            return None;
        };
        let label = FactLabel {
            series: SERIES.iter().position(|known| known.1 == series)?,
            layer: LAYERS.iter().position(|known| known.0 == layer)?,
            after: after.parse().ok()?,
            through: through.parse().ok()?,
            highest: highest.parse().ok()?,
            from_ms: from_ms.parse().ok()?,
            to_ms: to_ms.parse().ok()?,
            rows: rows.parse().ok()?,
            log_ms: log_ms.parse().ok()?,
            parts: parts.parse().ok()?,
            zone: zone.parse().ok()?,
        };
        Some(Self::with(label, checksum.parse().ok()?, Some(path.to_owned()), None))
    }

    fn with(label: FactLabel, checksum: u32, path: Option<PathBuf>, bytes: Option<Bytes>) -> Self {
        Self { label, checksum, path, unsaved: Mutex::new(bytes), is_damaged: false.into(), is_replaced: false.into() }
    }

    pub fn unsaved_bytes(&self) -> usize {
        self.unsaved.lock().as_ref().map_or(0, Bytes::len)
    }

    /// Writes the file unless it is written. There is no fsync, which would delay that of the log: the
    /// checksum detects what a power failure has cut off.
    pub fn save(&self) -> io::Result<()> {
        let (Some(path), Some(bytes)) = (&self.path, self.unsaved.lock().clone()) else { return Ok(()) };
        let partial = path.with_extension("partial");
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(&partial, bytes).and_then(|()| fs::rename(&partial, path)).inspect_err(|_| {
            let _ = fs::remove_file(&partial);
        })?;
        *self.unsaved.lock() = None;
        Ok(())
    }

    /// A file that cannot be removed is removed at the next start.
    pub fn remove(&self) {
        if let Some(path) = &self.path {
            let _ = fs::remove_file(path);
        }
    }

    /// Removes the file when the last scan that may need it has finished.
    pub fn retire(&self) {
        self.is_replaced.store(true, Ordering::Relaxed);
    }

    pub fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    /// Visits the rows, or marks the file as damaged.
    pub fn read(
        &self,
        columns: FactColumns,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(&mut FactBatch) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, FactError> {
        self.bytes().and_then(|bytes| Ok(read_batches(bytes, columns, sieve, visit)?)).map_err(|error| {
            if !self.is_damaged.swap(true, Ordering::Relaxed) {
                tracing::warn!(path = ?self.path, %error, "cannot read a file of the reports; rebuilding it");
            }
            FactError::Unreadable(error.to_string())
        })
    }

    fn bytes(&self) -> io::Result<Bytes> {
        if let Some(bytes) = self.unsaved.lock().clone() {
            return Ok(bytes);
        }
        let bytes = fs::read(self.path.as_ref().ok_or(io::ErrorKind::NotFound)?)?;
        if crc32c::crc32c(&bytes) == self.checksum { Ok(bytes.into()) } else { Err(io::Error::other("wrong checksum")) }
    }
}

impl Drop for FactFile {
    fn drop(&mut self) {
        if *self.is_replaced.get_mut() {
            self.remove();
        }
    }
}
