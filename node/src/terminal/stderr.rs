//! Standard error: the logs of a node, and the messages of every command.
//!
//! Lines are queued and written by a separate thread, so a full disk, a closed pipe or a reader
//! that has stopped reading neither stops nor delays the process. Lines that cannot be queued or
//! written are dropped and counted; their number is logged once lines can be written again.

use std::{
    collections::VecDeque,
    fs::File,
    io::{self, Write},
    os::fd::AsFd,
    sync::{Condvar, Mutex, MutexGuard, Once, PoisonError},
    thread,
    time::Duration,
};

use agora_api::telemetry::LOG;

/// Maximum size of the queued lines, in bytes. Further lines are dropped.
const QUEUED_BYTES_MAX: usize = 1024 * 1024;
/// Maximum time to wait until the queued lines are written.
pub const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

static QUEUE: Queue = Queue::new();

/// Queues one or more whole lines, without waiting until they are written.
pub fn push(lines: &[u8]) {
    static STARTED: Once = Once::new();
    STARTED.call_once(|| {
        // Without the thread, the queue fills up and lines are dropped; nothing else depends on it.
        let _ = thread::Builder::new().name("agora-log".to_owned()).spawn(|| QUEUE.write_to(standard_error()));
    });
    QUEUE.push(lines);
}

/// Writes a message for the user, and waits up to [`FLUSH_TIMEOUT`] until it is written.
pub fn say(message: &str) {
    push(format!("{message}\n").as_bytes());
    flush();
}

/// Waits until all queued lines are written, but no longer than [`FLUSH_TIMEOUT`].
pub fn flush() {
    QUEUE.flush(FLUSH_TIMEOUT);
}

/// Returns a separate descriptor: a thread that writes through `std::io::stderr` holds a lock that
/// a panic needs.
fn standard_error() -> Box<dyn Write> {
    match io::stderr().as_fd().try_clone_to_owned() {
        Ok(own) => Box::new(File::from(own)),
        Err(_) => Box::new(io::stderr()),
    }
}

/// Lines that wait for the writing thread.
pub struct Queue {
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    lines: VecDeque<Vec<u8>>,
    /// Size of `lines` in bytes.
    bytes: usize,
    is_writing: bool,
    /// Lines dropped since the last one that was written.
    dropped: u64,
}

impl Queue {
    pub const fn new() -> Queue {
        let state = State { lines: VecDeque::new(), bytes: 0, is_writing: false, dropped: 0 };
        Queue { state: Mutex::new(state), changed: Condvar::new() }
    }

    pub fn push(&self, line: &[u8]) {
        let mut state = self.lock();
        if state.bytes + line.len() > QUEUED_BYTES_MAX {
            state.dropped += 1;
            LOG.count_dropped(1);
            return;
        }
        state.bytes += line.len();
        state.lines.push_back(line.to_vec());
        drop(state);
        self.changed.notify_all();
    }

    /// Waits for the next line. It counts as being written until [`Queue::finish`] is called.
    pub fn next(&self) -> Vec<u8> {
        let mut state = self.lock();
        loop {
            if let Some(line) = state.lines.pop_front() {
                state.bytes -= line.len();
                state.is_writing = true;
                return line;
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Waits for a line without taking it. Returns whether there is one.
    pub fn has_line_within(&self, timeout: Duration) -> bool {
        let waited = self.changed.wait_timeout_while(self.lock(), timeout, |state| state.lines.is_empty());
        !waited.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }

    /// Marks the current line as written or dropped. Returns the number of dropped lines if it is
    /// time to report them.
    pub fn finish(&self, is_written: bool) -> Option<u64> {
        let mut state = self.lock();
        state.is_writing = false;
        state.dropped += u64::from(!is_written);
        LOG.count_dropped(u64::from(!is_written));
        // The report is also a line and needs room in the queue.
        let is_due = is_written && state.dropped > 0 && state.bytes < QUEUED_BYTES_MAX / 2;
        let dropped = is_due.then(|| std::mem::take(&mut state.dropped));
        drop(state);
        self.changed.notify_all();
        dropped
    }

    pub fn flush(&self, timeout: Duration) {
        let is_busy = |state: &mut State| state.is_writing || !state.lines.is_empty();
        drop(self.changed.wait_timeout_while(self.lock(), timeout, is_busy));
    }

    fn write_to(&self, mut out: impl Write) {
        let mut is_torn = false;
        loop {
            let written = write_line(&mut out, &self.next(), &mut is_torn);
            if let Some(lines) = self.finish(written.is_ok()) {
                tracing::warn!(lines, "standard error could not be written; log lines were dropped");
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Writes a line. `is_torn` says that the previous line was only partly written; a line break is
/// then written first.
pub fn write_line(out: &mut impl Write, line: &[u8], is_torn: &mut bool) -> io::Result<()> {
    if *is_torn {
        out.write_all(b"\n")?;
        *is_torn = false;
    }
    let mut rest = line;
    while !rest.is_empty() {
        match out.write(rest) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(count) => {
                rest = &rest[count..];
                *is_torn = !rest.is_empty();
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A disk with room for `free` bytes.
    struct Disk {
        text: Vec<u8>,
        free: usize,
    }

    impl Write for Disk {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let count = bytes.len().min(self.free);
            if count == 0 {
                return Err(io::ErrorKind::StorageFull.into());
            }
            self.text.extend_from_slice(&bytes[..count]);
            self.free -= count;
            Ok(count)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_line_after_a_torn_one_begins_anew() {
        let mut disk = Disk { text: Vec::new(), free: 8 };
        let mut is_torn = false;
        write_line(&mut disk, b"one\n", &mut is_torn).unwrap();
        assert!(write_line(&mut disk, b"two, torn\n", &mut is_torn).is_err());
        assert!(write_line(&mut disk, b"three\n", &mut is_torn).is_err());
        disk.free = 100;
        write_line(&mut disk, b"four\n", &mut is_torn).unwrap();
        assert_eq!(String::from_utf8(disk.text).unwrap(), "one\ntwo,\nfour\n");
    }

    #[test]
    fn dropped_lines_are_counted_and_reported_once() {
        let queue = Queue::new();
        queue.push(&vec![b'x'; QUEUED_BYTES_MAX]);
        queue.push(b"no room\n");
        queue.next();
        assert_eq!(queue.finish(false), None, "nothing can be reported yet");
        queue.push(b"room again\n");
        assert_eq!(queue.next(), b"room again\n");
        assert_eq!(queue.finish(true), Some(2));
        queue.push(b"more\n");
        queue.next();
        assert_eq!(queue.finish(true), None);
    }

    #[test]
    fn a_flush_waits_for_the_line_that_is_being_written_and_no_longer_than_its_timeout() {
        let queue = Queue::new();
        queue.flush(Duration::MAX);
        queue.push(b"line\n");
        queue.next();
        queue.flush(Duration::from_millis(1));
        thread::scope(|scope| {
            let flushing = scope.spawn(|| queue.flush(Duration::from_secs(60)));
            queue.finish(true);
            flushing.join().unwrap();
        });
    }
}
