//! Tries a store before a shop depends on it.

use crate::{
    error::{ArchiveError, Result},
    repository::Repository,
    store::BackupStore,
};

const FOLDER: &str = "trial";

/// The request that a store has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrialStep {
    Put,
    Get,
    List,
    Delete,
}

type TrialResult = std::result::Result<(), (TrialStep, ArchiveError)>;

impl Repository {
    /// Writes, reads, lists and deletes an object that no backup needs.
    pub fn try_requests(&self, now_ms: i64) -> TrialResult {
        let name = format!("{FOLDER}/{now_ms}");
        self.store.put(&name, name.clone().into_bytes()).map_err(|error| (TrialStep::Put, error))?;

        let found = find(&*self.store, &name);
        let deleted = self.store.delete(&name).map_err(|error| (TrialStep::Delete, error));
        found.and(deleted)
    }
}

fn find(store: &dyn BackupStore, name: &str) -> TrialResult {
    let require = |step, is_found: Result<bool>| match is_found {
        Ok(true) => Ok(()),
        Ok(false) => {
            Err((step, ArchiveError::failed("the backup store does not return an object that it has accepted")))
        }
        Err(error) => Err((step, error)),
    };

    require(TrialStep::Get, store.get(name).map(|read| read.as_deref() == Some(name.as_bytes())))?;
    require(TrialStep::List, store.list(FOLDER).map(|listed| listed.iter().any(|one| one.name == name)))
}
