//! Simulated faults of a disk in memory: failing calls, and damage to the stored data.

use std::io;

use parking_lot::Mutex;

use crate::error::Error;

/// Ways in which a disk fails. Several can be active at once, until [`crate::MemDisk::mend`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemFault {
    /// The next fsync of the log fails. Unsynced writes may be lost.
    LogSyncOnce,
    /// The next sync of the rows fails.
    RowsSyncOnce,
    /// All writes of the log fail.
    LogWrites,
    /// All commits of rows fail.
    RowWrites,
    /// The disk is full: log, rows and snapshots cannot grow.
    Full,
}

/// Kinds of calls that [`crate::MemDisk::crash_at`] can count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemCall {
    /// An fsync of log or rows.
    Fsync,
    /// A write of the log, or a commit of rows.
    Write,
    /// The renaming of a finished snapshot file.
    Rename,
}

/// Ways to damage stored data. Positions are in millionths of its length, without the padding
/// of a log segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spoil {
    /// Flips one bit.
    FlipBit {
        /// Position of the byte.
        at: u32,
        /// Number of the bit in the byte, 0 to 7.
        bit: u8,
    },
    /// Overwrites an aligned 4 KiB sector with zeros.
    ZeroSector {
        /// Position of a byte in the sector.
        at: u32,
    },
    /// Truncates the data.
    Truncate {
        /// Position of the new end.
        at: u32,
    },
}

/// Reason why a row cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokenRow {
    /// Its bytes differ from what was written.
    Rotten,
    /// The disk returns an I/O error.
    Unreadable,
}

impl BrokenRow {
    /// Returns the error of a read of this row.
    pub(crate) fn error(self) -> Error {
        match self {
            BrokenRow::Rotten => Error::corrupt("a row in memory: checksum does not match"),
            // EIO
            BrokenRow::Unreadable => Error::io("read rows in memory")(io::Error::from_raw_os_error(5)),
        }
    }
}

const ZEROED_BYTES: usize = 4_096;
const MILLION: u64 = 1_000_000;

impl Spoil {
    /// Applies the damage at a position within `used_bytes`. Returns whether the data has changed.
    pub(crate) fn apply(self, data: &mut Vec<u8>, used_bytes: usize) -> bool {
        let place = |at: u32| (used_bytes as u64 * u64::from(at) / MILLION) as usize;
        match self {
            Spoil::FlipBit { at, bit } => {
                let at = place(at);
                let Some(byte) = data.get_mut(at) else { return false };
                *byte ^= 1 << (bit % 8);
                true
            }
            Spoil::ZeroSector { at } => {
                let from = place(at) / ZEROED_BYTES * ZEROED_BYTES;
                let to = (from + ZEROED_BYTES).min(data.len());
                let part = &mut data[from..to];
                let changed = part.iter().any(|byte| *byte != 0);
                part.fill(0);
                changed
            }
            Spoil::Truncate { at } => {
                let at = place(at);
                let changed = at < data.len();
                data.truncate(at);
                changed
            }
        }
    }
}

/// Active faults of one disk.
#[derive(Default)]
pub(crate) struct Faults {
    state: Mutex<FaultState>,
}

#[derive(Default)]
struct FaultState {
    faults: Vec<MemFault>,
    countdown: Option<Countdown>,
    /// The countdown has reached zero, and all further calls fail.
    tripped: bool,
}

struct Countdown {
    call: MemCall,
    left: u64,
    tripped: Box<dyn Fn() + Send + Sync>,
}

impl Faults {
    pub(crate) fn add(&self, fault: MemFault) {
        self.state.lock().faults.push(fault);
    }

    pub(crate) fn mend(&self) {
        let mut state = self.state.lock();
        state.faults.clear();
        state.countdown = None;
    }

    pub(crate) fn crash_at(&self, call: MemCall, n: u64, tripped: Box<dyn Fn() + Send + Sync>) {
        self.state.lock().countdown = Some(Countdown { call, left: n.max(1), tripped });
    }

    /// Clears the countdown, because the process whose calls it counted has stopped.
    pub(crate) fn reset_calls(&self) {
        let mut state = self.state.lock();
        state.countdown = None;
        state.tripped = false;
    }

    /// Counts a call, and fails if the countdown has reached zero.
    pub(crate) fn call(&self, call: MemCall) -> io::Result<()> {
        let mut state = self.state.lock();
        if state.tripped {
            return Err(gone());
        }
        let Some(countdown) = state.countdown.as_mut().filter(|countdown| countdown.call == call) else {
            return Ok(());
        };
        countdown.left -= 1;
        if countdown.left > 0 {
            return Ok(());
        }
        (countdown.tripped)();
        state.tripped = true;
        Err(gone())
    }

    pub(crate) fn log_write(&self) -> io::Result<()> {
        self.call(MemCall::Write)?;
        self.unless(MemFault::LogWrites, "write error")
    }

    pub(crate) fn log_sync(&self) -> io::Result<()> {
        self.call(MemCall::Fsync)?;
        self.once(MemFault::LogSyncOnce)
    }

    pub(crate) fn row_write(&self) -> io::Result<()> {
        self.call(MemCall::Write)?;
        self.unless(MemFault::RowWrites, "write error")?;
        self.grow()
    }

    pub(crate) fn rows_sync(&self) -> io::Result<()> {
        self.call(MemCall::Fsync)?;
        self.once(MemFault::RowsSyncOnce)
    }

    /// Fails if the disk is full.
    pub(crate) fn grow(&self) -> io::Result<()> {
        if self.state.lock().faults.contains(&MemFault::Full) {
            return Err(io::Error::new(io::ErrorKind::StorageFull, "no space left on the disk in memory"));
        }
        Ok(())
    }

    fn unless(&self, fault: MemFault, what: &'static str) -> io::Result<()> {
        if self.state.lock().faults.contains(&fault) {
            return Err(io::Error::other(what));
        }
        Ok(())
    }

    fn once(&self, fault: MemFault) -> io::Result<()> {
        let mut state = self.state.lock();
        let Some(at) = state.faults.iter().position(|other| *other == fault) else { return Ok(()) };
        state.faults.remove(at);
        Err(io::Error::other("fsync failed"))
    }
}

fn gone() -> io::Error {
    io::Error::other("the process that had this disk in memory is gone")
}
