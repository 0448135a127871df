//! The progress of taking back an import or a bulk change. It is a part of that job's document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::document::ListKey;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum UndoStatus {
    Running,
    Completed,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JobUndo {
    pub status: UndoStatus,
    /// The id of a member of staff or of a key, or `shop`.
    pub requested_by: String,
    /// The number of times that it was requested. Each round tries what the last one has left.
    pub round: u64,
    /// The number of objects that were tried.
    pub done: usize,
    /// The number of objects that the job has written. It is 0 until they are counted.
    pub total: usize,
    /// The number of objects that keep something of the job.
    pub conflicts: u64,
    /// Why it has `FAILED` as a whole.
    pub error: Option<String>,
}

impl JobUndo {
    /// The list of the jobs that are being undone.
    pub const RUNNING: ListKey = ListKey { list: 8, value: 0 };

    /// Keeps a stored state that is further, because two requests can start the same round.
    pub fn or_further(&self, stored: Option<Self>) -> Self {
        stored.filter(|stored| (stored.round, stored.done) > (self.round, self.done)).unwrap_or_else(|| self.clone())
    }

    pub fn list_key(&self) -> Option<ListKey> {
        (self.status == UndoStatus::Running).then_some(Self::RUNNING)
    }

    pub fn verb(&self) -> &'static str {
        if self.status == UndoStatus::Completed { "undone" } else { "progressed" }
    }
}
