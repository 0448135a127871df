//! Why a backup was not written or restored. Each message has the cause and the next step.

use std::{fmt::Display, io};

pub type Result<T> = std::result::Result<T, ArchiveError>;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ArchiveError {
    #[error("no backup is called {0:?}: `agora backup list` shows the names")]
    Missing(String),
    /// Stored bytes are truncated, altered or lost.
    #[error("{0}")]
    Damaged(String),
    /// The request, the key or the cluster does not fit the store.
    #[error("{0}")]
    Refused(String),
    /// A restored or promoted shop waits until the previous writer counts as stopped.
    #[error(
        "another cluster of this shop has written to the backup store lately: if it has stopped, this one takes over \
         within an archive interval"
    )]
    Predecessor,
    /// The store or the node has failed, so a later attempt may succeed.
    #[error("{0}")]
    Failed(String),
}

impl ArchiveError {
    pub fn failed(error: impl Display) -> Self {
        Self::Failed(error.to_string())
    }

    pub(crate) fn damaged(what: impl Display) -> Self {
        Self::Damaged(format!("{what}: use an intact copy, another backup, or an earlier point in time"))
    }
}

impl From<io::Error> for ArchiveError {
    fn from(error: io::Error) -> Self {
        error.downcast().unwrap_or_else(Self::failed)
    }
}

impl From<agora_storage::Error> for ArchiveError {
    fn from(error: agora_storage::Error) -> Self {
        match error {
            // The snapshot's reader and writer pass on the errors of their stream.
            agora_storage::Error::Io { what, source } => {
                source.downcast().unwrap_or_else(|source| Self::Failed(format!("{what}: {source}")))
            }
            agora_storage::Error::Corrupt(what) => Self::Damaged(what),
            other => Self::failed(other),
        }
    }
}
