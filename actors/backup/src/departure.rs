//! Whether a store and its keys still lead to the shop's latest state.
//!
//! A store that the shop has left looks like that of a shop that has stopped. So the shop leaves a
//! notice there, which counts until the head is renewed.

use serde::{Deserialize, Serialize};

use crate::{
    error::{ArchiveError, Result},
    head::HEAD,
    repository::{Repository, manifest_name},
    seal::unseal,
};

const LEFT: &str = "state/left";
/// Allowance for the clocks of the nodes, and for a leader that changes its store a moment later.
const SLACK_MS: i64 = 2_000;

#[derive(Serialize, Deserialize)]
pub struct StoreDeparture {
    pub time_ms: i64,
    /// Names the next store, for people.
    pub destination: String,
}

impl Repository {
    /// Writes nothing to a store of another lineage: a restored copy does not speak for the shop.
    pub fn record_departure(&self, lineage: u128, departure: &StoreDeparture) -> Result<()> {
        let is_own = self.head()?.is_some_and(|head| head.end.lineage == lineage);
        if is_own { self.put_json(LEFT, departure) } else { Ok(()) }
    }

    pub fn departure(&self) -> Result<Option<StoreDeparture>> {
        let written_ms = self.head()?.map(|head| head.end.time_ms);
        match self.state::<StoreDeparture>(LEFT) {
            // The shop has returned, and changed its key since.
            Err(ArchiveError::Refused(_)) => Ok(None),
            notice => Ok(notice?.filter(|notice| written_ms <= Some(notice.time_ms + SLACK_MS))),
        }
    }

    /// Returns the key with which the shop has last written, or `None` if it is not among these.
    pub fn latest_key(&self) -> Result<Option<[u8; 32]>> {
        let newest = self.backups()?.pop().map(|newest| manifest_name(&newest.backup.name));
        for name in [HEAD].into_iter().chain(newest.as_deref()) {
            if let Some(object) = self.store.get(name)? {
                let is_other = |key| matches!(unseal(&[key], name, object.clone()), Err(ArchiveError::Refused(_)));
                return Ok(self.keys.iter().find(|key| !is_other(**key)).map(|key| key.0));
            }
        }
        Err(ArchiveError::Refused("it has no backup".to_owned()))
    }
}
