//! Errors of the storage layer. Their messages tell an operator what to do.
//!
//! This crate never retries. If `commit` or `write` returns an error, the caller must stop the
//! node, because the state in memory and on disk may differ. The exceptions are documented at these
//! functions.

use std::io;

/// Result with this crate's [`enum@Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Error numbers with which Linux reports that a disk or its file system cannot return stored data:
/// EIO, ENODATA, EBADMSG, EILSEQ, EUCLEAN, EREMOTEIO.
const UNREADABLE: [i32; 6] = [5, 61, 74, 84, 117, 121];

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Invalid bytes: a wrong checksum, a wrong length, trailing bytes or an impossible value.
    #[error("damaged bytes: {0}")]
    Corrupt(String),
    /// The data was written by a later release.
    #[error(
        "{what} has format {found}, this release reads up to {known}: start the release that wrote it, or a later one"
    )]
    NewerFormat {
        /// Name of the data.
        what: &'static str,
        /// Format found on disk.
        found: u32,
        /// Newest format this release reads.
        known: u32,
    },
    /// The rows have a higher feature level than this release supports, so it could misread them.
    #[error(
        "{what} has feature level {found}, this release supports up to {known}: start the release that wrote it, or a later one; a finished upgrade cannot be undone"
    )]
    NewerLevel {
        /// Name of the data.
        what: &'static str,
        /// Feature level found.
        found: u32,
        /// Highest feature level this release supports.
        known: u32,
    },
    /// The data was written by a release so old that this one can no longer read it.
    #[error(
        "{what} has format {found}, this release reads from {oldest} on: start a release in between first, it rewrites the format"
    )]
    TooOld {
        /// Name of the data.
        what: &'static str,
        /// Format found on disk.
        found: u32,
        /// Oldest format this release reads.
        oldest: u32,
    },
    /// A value exceeds its maximum size.
    #[error("{what} too large: {bytes} bytes, at most {bytes_max}")]
    TooLarge {
        /// Name of the value.
        what: &'static str,
        /// Size of the value, in bytes.
        bytes: u64,
        /// Maximum size, in bytes.
        bytes_max: u64,
    },
    /// An operation in the wrong order, such as a batch with the wrong index. This is a bug in the
    /// caller; nothing was written.
    #[error("out of order: {0}")]
    OutOfOrder(String),
    /// An operating system call failed.
    #[error("{what}: {source}")]
    Io {
        /// The failed operation, with its path.
        what: String,
        /// Error returned by the operating system.
        source: io::Error,
    },
    /// A storage library failed for a reason that is neither damage nor I/O.
    #[error("{engine}: {what}")]
    Engine {
        /// Name of the library: `redb`, `fjall` or `lz4`.
        engine: &'static str,
        /// Error message of the library.
        what: String,
    },
    /// Another process, or another part of this one, has opened the directory.
    #[error("{what} is in use by another process: stop it first, two processes must never share a data directory")]
    Locked {
        /// The directory or file in use.
        what: String,
    },
    /// The requested data does not exist.
    #[error("{0}")]
    Missing(String),
    /// The directory belongs to another cluster or node, or needs another key.
    #[error("{0}")]
    Foreign(String),
    /// The log is lost or damaged, so this node must never vote under its id again.
    #[error(
        "{0}; this node may have promised what it no longer knows, so it must not come back under its id: remove it from the cluster, move its data directory aside, and add it again with a new id"
    )]
    LogLost(String),
    /// The store was closed or has failed, and accepts no more operations.
    #[error("{0} is closed")]
    Closed(&'static str),
}

impl Error {
    /// Returns a function that wraps an I/O error. `what` describes the failed operation.
    pub fn io(what: impl Into<String>) -> impl FnOnce(io::Error) -> Error {
        let what = what.into();
        move |source| Error::Io { what, source }
    }

    /// Returns the reason if this error of a read means that the rows are damaged: their bytes
    /// differ from what was written, or the disk cannot read them. A lack of resources, such as
    /// memory or open files, is no damage.
    pub fn damage(&self) -> Option<String> {
        match self {
            Error::Corrupt(what) => Some(what.clone()),
            Error::Io { what, source } if source.raw_os_error().is_some_and(|code| UNREADABLE.contains(&code)) => {
                Some(format!("{what}: {source}"))
            }
            _ => None,
        }
    }

    /// Returns an [`Error::Corrupt`] with a message.
    pub fn corrupt(what: impl Into<String>) -> Error {
        Error::Corrupt(what.into())
    }
}
