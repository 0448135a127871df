//! The runs that were committed between the beginnings of two flushes.
//!
//! Most reads look for an entity that no run contains, such as a product or an unused limit. A
//! filter of the entities' keys answers those reads without a search in each run.

use std::sync::Arc;

use super::{
    filter::{Filter, hashed},
    run::{Probe, Run},
};
use crate::keyspaces::Keyspace;

/// A newer run is merged into the next older one if it has at least 1/`MERGE_RATIO` of its rows.
const MERGE_RATIO: usize = 2;

#[derive(Clone, Default)]
pub(super) struct RunStack {
    /// Oldest first. Each is larger than the next.
    pub(super) runs: Vec<Arc<Run>>,
    /// Shared with the stacks that [`RunStack::with`] makes from this one.
    entities: Arc<Filter>,
}

impl RunStack {
    /// Returns this stack with a newer run. Only one thread may call this at a time.
    pub(super) fn with(&self, run: Run) -> Self {
        let keys = run.changes_of(Keyspace::Entity).map(|change| hashed(change.key()));
        // A repeated key would use up capacity of the filter.
        keys.filter(|key| !self.entities.may_hold(*key)).for_each(|key| self.entities.insert(key));

        let mut runs = Vec::from_iter(self.runs.iter().cloned().chain([Arc::new(run)]));
        while let [.., older, newer] = runs.as_slice()
            && newer.rows() * MERGE_RATIO >= older.rows()
        {
            let merged = Arc::new(Run::merge(older, newer));
            runs.truncate(runs.len() - 2);
            runs.push(merged);
        }
        Self { runs, entities: self.entities.clone() }
    }

    /// Returns the newest change to a key, like [`Run::find`].
    pub(super) fn find(&self, keyspace: Keyspace, probe: &Probe<'_>) -> Option<Option<&[u8]>> {
        if self.runs.is_empty() || keyspace == Keyspace::Entity && !self.entities.may_hold(hashed(probe.key)) {
            return None;
        }
        self.runs.iter().rev().find_map(|run| run.find(keyspace, probe))
    }
}
