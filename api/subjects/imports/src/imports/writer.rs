//! Writes one step of an import after the other: a product, a change of stock, a price.

use std::time::Duration;

use agora_actors::{ReadError, ReadView, WriteError, WriteRequest, Written};
use agora_api_base::{
    documents::own_writes::write_once,
    endpoint::disk_guard::check_room,
    kinds::Import,
    request::fingerprint::fingerprint,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Answer, Command, KeyRef, Rejection, Uid,
    catalogue::ImportPart,
    document::{DocumentBody, DocumentRequest, RefusalCode, state::UnreadableBody},
    people::{Actor, Requester},
};
use agora_files::RowIssue;
use tokio::time::{Instant, sleep};

use super::{pace::Pace, parts::step_key};

/// Number of times that a step is planned again because somebody else has changed the same product.
pub const ATTEMPTS_MAX: u64 = 5;
/// Number of times that the outcome of a step is read again after another command had its key.
const REREADS_MAX: u32 = 10;
/// Maximum time for one write.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// Time after which an import pauses if the cluster does not accept a write. It continues later.
const PATIENCE: Duration = Duration::from_secs(60);
/// Pause before the next attempt while there is no leader or no majority.
const PAUSE: Duration = Duration::from_millis(100);

/// What became of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Done {
    Created,
    Changed,
    Unchanged,
}

/// What a step has to do in the shop as it is now.
pub enum StepPlan {
    Nothing,
    Write(Box<Command>, Done),
}

impl StepPlan {
    pub fn write(request: DocumentRequest, done: Done) -> Self {
        Self::Write(Box::new(request.into()), done)
    }
}

/// The plan of a step or the reason why it fails, and its warnings.
pub type RowPlan = (Result<StepPlan, RowIssue>, Vec<RowIssue>);

/// What became of a step, and the problems of its parts.
pub type StepResult = (Result<Done, RowIssue>, Vec<RowIssue>);

/// The reason why a whole import does not continue.
#[derive(Debug)]
pub enum StoppedImport {
    /// This node leads no longer, or the cluster is not available. The import continues later.
    Paused(String),
    /// It would fail again.
    Failed(String),
}

impl From<Box<Problem>> for StoppedImport {
    fn from(problem: Box<Problem>) -> Self {
        Self::Paused(problem.detail.into_owned())
    }
}

impl From<agora_storage::Error> for StoppedImport {
    fn from(error: agora_storage::Error) -> Self {
        Box::<Problem>::from(error).into()
    }
}

impl From<UnreadableBody> for StoppedImport {
    fn from(error: UnreadableBody) -> Self {
        Problem::storage(error).into()
    }
}

impl From<ReadError> for StoppedImport {
    fn from(error: ReadError) -> Self {
        Self::Paused(error.to_string())
    }
}

impl From<WriteError> for StoppedImport {
    fn from(error: WriteError) -> Self {
        Self::Paused(error.to_string())
    }
}

pub struct ImportWriter {
    pub api: ApiState,
    /// It is also the trace of all writes, by which an undo finds them.
    pub import: Uid,
    /// The sender of the file, to whom the changes of the shop are attributed.
    pub requester: Requester,
    pub pace: Pace,
    /// Whether the file has personal data.
    pub has_records: bool,
    /// Whether another node, or this one in an earlier epoch, may have done some of the next steps.
    pub is_resumed: bool,
}

impl ImportWriter {
    /// Does a step, unless that has happened before. `plan` is called again if something has changed
    /// before the write.
    ///
    /// # Errors
    /// [`StoppedImport`]. Problems of this step alone are in the result.
    pub async fn write(
        &self,
        step: &'static str,
        number: u64,
        plan: impl Fn(&ReadView) -> ApiResult<Result<StepPlan, RowIssue>>,
    ) -> Result<Result<Done, RowIssue>, StoppedImport> {
        let mut is_known = self.is_resumed;
        let (mut attempt, mut rereads) = (0, 0);
        loop {
            let hash = step_key(self.import, step, [number, attempt]);
            let (command, done) = {
                let view = self.api.shop.read_local()?;
                let before = if is_known { view.outcome(hash)? } else { None };
                if let Some((_, answer)) = before {
                    match answer {
                        Answer::Refused(rejection) if is_conflict(&rejection) && attempt < ATTEMPTS_MAX => {
                            attempt += 1;
                            continue;
                        }
                        Answer::Refused(rejection) => return Ok(Err(issue_of(&rejection))),
                        Answer::Document(document) if document.version == 1 => return Ok(Ok(Done::Created)),
                        _ => return Ok(Ok(Done::Changed)),
                    }
                }
                match plan(&view)? {
                    Ok(StepPlan::Nothing) => return Ok(Ok(Done::Unchanged)),
                    Ok(StepPlan::Write(command, done)) => (*command, done),
                    Err(issue) => return Ok(Err(issue)),
                }
            };
            let key = KeyRef { hash, fingerprint: fingerprint(&command) };
            match self.submit(key, command).await? {
                Ok(Written { answer: Answer::Refused(rejection), .. }) => {
                    if !is_conflict(&rejection) || attempt == ATTEMPTS_MAX {
                        return Ok(Err(issue_of(&rejection)));
                    }
                    attempt += 1;
                }
                Ok(_) => return Ok(Ok(done)),
                // The step was done with another command: by a leader that this node did not know of,
                // or just now by a write whose outcome was still unknown.
                Err(WriteError::KeyReused) if rereads < REREADS_MAX => {
                    if is_known {
                        sleep(PAUSE).await;
                    }
                    (is_known, rereads) = (true, rereads + 1);
                }
                Err(error) => return Ok(Err(RowIssue::of("INTERNAL", error.to_string()))),
            }
        }
    }

    /// Submits a command until it is decided. Returns an error that concerns only this command.
    ///
    /// # Errors
    /// [`StoppedImport`]
    pub async fn submit(&self, key: KeyRef, command: Command) -> Result<Result<Written, WriteError>, StoppedImport> {
        let begun = Instant::now();
        let is_progress = matches!(&command, Command::Document(request) if request.kind == Import::KIND.number);
        let requester = if is_progress { Requester::of(Actor::Timer) } else { self.requester };
        loop {
            self.check_leader()?;
            check_room(&self.api).map_err(|problem| StoppedImport::Paused(problem.detail.into_owned()))?;
            let sent = Instant::now();
            let error = match self.admit(key.hash) {
                Ok(()) => {
                    let request = WriteRequest { key, trace: self.import.0, command: command.clone(), requester };
                    match self.api.shop.submit(request, sent + WRITE_TIMEOUT).await {
                        Ok(written) => {
                            self.pace.record(sent.elapsed());
                            return Ok(Ok(written));
                        }
                        Err(error) => error,
                    }
                }
                Err(error) => error,
            };
            let pause = match error {
                WriteError::KeyReused | WriteError::Internal(_) => return Ok(Err(error)),
                WriteError::Upgrading { .. } => return Err(StoppedImport::Paused(error.to_string())),
                WriteError::Overloaded { retry_after_ms } => {
                    self.pace.back_off();
                    Duration::from_millis(retry_after_ms)
                }
                _ => PAUSE,
            };
            if begun.elapsed() > PATIENCE {
                return Err(StoppedImport::Paused(error.to_string()));
            }
            sleep(pause).await;
        }
    }

    /// Removes parts of the file, or of the list of its problems.
    ///
    /// # Errors
    /// [`StoppedImport`]
    pub async fn remove_parts(&self, ids: Vec<Uid>) -> Result<(), StoppedImport> {
        for id in ids {
            let request = write_once(&self.api, DocumentRequest::remove::<ImportPart>(id).into());
            // If the part is no longer there, another node was faster.
            let _ = self.submit(request.key, request.command).await?;
        }
        Ok(())
    }

    /// # Errors
    /// Another node leads, which continues the import.
    pub fn check_leader(&self) -> Result<(), StoppedImport> {
        match self.api.leader() {
            Some(leader) if leader != self.api.node => Err(StoppedImport::Paused("another node leads".to_owned())),
            _ => Ok(()),
        }
    }

    /// Orders have priority: an import is the first to wait when too many writes are pending.
    fn admit(&self, hash: u128) -> Result<(), WriteError> {
        self.api.shop.admit(|| hash)
    }
}

pub fn issue_of(rejection: &Rejection) -> RowIssue {
    let problem = Problem::rejected(rejection, 0, 0, false);
    RowIssue::of(problem.code.as_str(), problem.detail.into_owned())
}

/// Whether the shop has changed between the plan of a step and its decision.
pub fn is_conflict(rejection: &Rejection) -> bool {
    let codes = [RefusalCode::VersionMismatch, RefusalCode::DuplicateExternalId].map(RefusalCode::as_str);
    match rejection {
        Rejection::VersionMismatch { .. } | Rejection::CodeTaken { .. } => true,
        Rejection::Coded(refusal) => codes.contains(&refusal.code.as_str()),
        _ => false,
    }
}
