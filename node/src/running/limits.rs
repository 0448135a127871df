//! The limit of open files, and its division between client connections and everything else.
//!
//! Most systems start a program with a limit of 1,024 and let it raise that up to a hard limit.
//! Where the hard limit is low, a node accepts fewer connections: idle clients must not take the
//! files that the storage engine needs to open.

use agora_storage::rows::RowOptions;
use anyhow::bail;
use rustix::process::{Resource, getrlimit, setrlimit};

/// Files reserved for everything but client connections: rows, log, peers.
pub const OTHER_FILES: u64 = 1_024;
/// Minimum number of files with which a node works: about 30 for itself and its peers, the rest for
/// rows and a few clients.
const FILES_MIN: u64 = 64;
/// Minimum number of files reserved for everything but client connections.
const OTHER_FILES_MIN: u64 = 48;

/// Maximum numbers of open files of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenFiles {
    /// Maximum number of client connections.
    pub connections: usize,
    /// Maximum number of row files that are kept open for reading.
    pub rows: usize,
}

impl OpenFiles {
    /// Raises the limit as far as the connections need, and divides it. Logs a warning if not all
    /// of them fit.
    ///
    /// # Errors
    /// If the limit is below [`FILES_MIN`].
    pub fn reserve(connections_max: usize) -> anyhow::Result<OpenFiles> {
        let Some(limit) = raise_open_files(connections_max as u64) else {
            return Ok(OpenFiles { connections: connections_max, rows: RowOptions::default().open_files });
        };
        let Some(files) = OpenFiles::divide(limit, connections_max) else {
            bail!(
                "only {limit} open files are allowed, and a node needs at least {FILES_MIN}: raise the limit \
                 (systemd: LimitNOFILE, docker: --ulimit nofile, shell: ulimit -n)"
            );
        };
        if files.connections < connections_max {
            tracing::warn!(
                open_files = limit,
                connections = files.connections,
                configured = connections_max,
                "the limit of open files is too low for http.connections_max; accepting fewer connections (raise it with \
                 LimitNOFILE, --ulimit nofile or ulimit -n)"
            );
        }
        Ok(files)
    }

    /// Divides `limit` files. At a low limit, half of them are reserved for everything but
    /// connections. Returns `None` below [`FILES_MIN`].
    fn divide(limit: u64, connections_max: usize) -> Option<OpenFiles> {
        if limit < FILES_MIN {
            return None;
        }
        let others = (limit / 2).clamp(OTHER_FILES_MIN, OTHER_FILES);
        let connections = (limit - others).min(connections_max as u64);
        let rows = (limit - connections) as usize / 4;
        Some(OpenFiles { connections: connections as usize, rows: rows.min(RowOptions::default().open_files) })
    }
}

/// Raises the limit of open files as far as `connections_max` connections need and the system
/// allows. Returns the limit then in force, or `None` if there is no limit.
pub fn raise_open_files(connections_max: u64) -> Option<u64> {
    let needed = connections_max + OTHER_FILES;
    let mut limit = getrlimit(Resource::Nofile);
    let allowed = limit.maximum.map_or(needed, |maximum| maximum.min(needed));
    if limit.current.is_some_and(|current| current < allowed) {
        limit.current = Some(allowed);
        if let Err(error) = setrlimit(Resource::Nofile, limit) {
            tracing::warn!(%error, "cannot raise the limit of open files");
        }
    }
    getrlimit(Resource::Nofile).current
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_that_is_high_enough_is_left_alone() {
        let before = getrlimit(Resource::Nofile);
        raise_open_files(0);
        let after = getrlimit(Resource::Nofile);
        assert_eq!(after.maximum, before.maximum);
        assert!(after.current >= before.current);
    }

    #[test]
    fn a_low_limit_is_shared_between_connections_and_the_rest() {
        for (limit, connections_max, expected) in [
            (63, 12_000, None),
            (64, 12_000, Some((16, 12))),
            (256, 12_000, Some((128, 32))),
            (1_024, 12_000, Some((512, 128))),
            (4_096, 12_000, Some((3_072, 256))),
            (13_024, 12_000, Some((12_000, 256))),
            (1_024, 16, Some((16, 252))),
        ] {
            let files = OpenFiles::divide(limit, connections_max).map(|files| (files.connections, files.rows));
            assert_eq!(files, expected, "{limit} files, {connections_max} connections");
        }
    }
}
