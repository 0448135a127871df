//! What imports and bulk changes have in common for an undo.

use agora_api_base::{
    kinds::{Import, ImportAction},
    response::problem::{ApiResult, Code, Details, Problem},
};
use agora_domain::{
    Document, Uid,
    catalogue::{BulkAction, BulkChange, BulkStatus, JobUndo, UndoStatus},
    document::{DocumentBody, DocumentRequest},
    time::DAY_MS,
};
use serde_json::json;

/// Time for which a job can be undone, in days. It limits the part of the feed that is read.
pub const UNDO_DAYS: i64 = 30;
pub const JOB_KINDS: [u16; 2] = [Import::KIND.number, BulkChange::KIND.number];

#[derive(Clone)]
pub struct UndoneJob {
    pub document: Document,
    pub undo: Option<JobUndo>,
    is_open: bool,
}

impl UndoneJob {
    pub fn of(document: Document) -> ApiResult<Self> {
        if document.kind == Import::KIND.number {
            let Import { undo, status, .. } = document.read()?;
            return Ok(Self { document, undo, is_open: status.is_open() });
        }
        let BulkChange { undo, status, .. } = document.read()?;
        Ok(Self { document, undo, is_open: status == BulkStatus::Running })
    }

    pub fn round(&self) -> u64 {
        self.undo.as_ref().map_or(0, |undo| undo.round)
    }

    /// Returns the trace of the writes of all rounds.
    pub fn undo_trace(&self) -> Uid {
        undo_trace_of(self.document.id)
    }

    /// Returns the owner of the parts with the conflicts of the latest round.
    pub fn conflicts_owner(&self) -> Uid {
        Uid::hash_of(format!("undo:{}:{}", self.document.id, self.round()).as_bytes())
    }

    pub fn check_can_begin(&self, now_ms: i64) -> ApiResult<()> {
        match &self.undo {
            _ if self.is_open => Err(impossible("RUNNING", "it is still running: cancel it, or wait for its end")),
            Some(JobUndo { status: UndoStatus::Running, .. }) => {
                Err(impossible("UNDOING", "it is being undone already"))
            }
            Some(JobUndo { status: UndoStatus::Completed, conflicts: 0, .. }) => {
                Err(impossible("UNDONE", "it was undone already"))
            }
            _ if now_ms - self.document.created_ms > UNDO_DAYS * DAY_MS => {
                Err(impossible("TOO_OLD", "it is too old to be undone: import a corrected file instead"))
            }
            _ => Ok(()),
        }
    }

    /// Returns the request that stores the progress.
    pub fn report(&self, undo: JobUndo, if_version: Option<u64>) -> DocumentRequest {
        let Document { kind, id, .. } = self.document;
        let request = if kind == Import::KIND.number {
            DocumentRequest::perform::<Import>(id, &ImportAction::Undo(undo))
        } else {
            DocumentRequest::perform::<BulkChange>(id, &BulkAction::Undo(undo))
        };
        request.if_version(if_version)
    }
}

pub fn undo_trace_of(job: Uid) -> Uid {
    Uid::hash_of(format!("undo:{job}").as_bytes())
}

pub fn impossible(reason: &str, detail: &'static str) -> Box<Problem> {
    Problem::new(Code::InvalidTransition, detail).with(Details::Coded(json!({"reason": reason})))
}
