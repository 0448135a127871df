//! Carries out an undo on the leader, a batch of objects at a time.
//!
//! Each plan knows the earlier writes of the undo from the feed, so the next leader repeats none. If two
//! nodes work for a moment, versions refuse the second write, and idempotency keys the second movement.

use std::{mem, sync::Arc};

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    documents::{
        json_text,
        own_writes::{accepted, write_once},
    },
    endpoint::written_document,
    pacer::Pacer,
    request::fingerprint::fingerprint,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Answer, Command, KeyRef,
    catalogue::{Category, JobUndo, UndoStatus},
    document::{DocumentBody, DocumentList},
    people::{Actor, Requester},
    stock::StockRequest,
    time::DAY_MS,
};
use futures_util::{StreamExt, stream::FuturesOrdered};
use parking_lot::Mutex;

use super::{
    footprint::{Footprint, ObjectKey},
    job::{JOB_KINDS, UNDO_DAYS, UndoneJob},
    plan::{UndoPlanner, UndoStep},
    shortfalls,
};
use crate::imports::{
    pace::Pace,
    parts::{new_part, step_key},
    writer::{ATTEMPTS_MAX, ImportWriter, StoppedImport},
};

/// Maximum number of objects between two reports.
const BATCH_OBJECTS: usize = 200;

struct UndoRun {
    writer: ImportWriter,
    job: UndoneJob,
    undo: JobUndo,
    footprint: Arc<Mutex<Footprint>>,
}

/// Settles what earlier undos have left, and completes one undo. Returns false if none is running.
///
/// # Errors
/// [`StoppedImport`]
pub async fn work_on_next(api: &ApiState) -> Result<bool, StoppedImport> {
    shortfalls::settle_some(api).await?;

    let Some(job) = next(&api.shop.read_local()?)? else { return Ok(false) };
    let Some(undo) = job.undo.clone() else { return Ok(false) };
    let writer = ImportWriter {
        api: api.clone(),
        import: job.undo_trace(),
        requester: Requester::of(undo.requested_by.parse().unwrap_or(Actor::Shop)),
        pace: Pace::default(),
        has_records: false,
        is_resumed: false,
    };

    let mut run = UndoRun { writer, job, undo, footprint: Arc::default() };
    match run.undo_all().await {
        Ok(()) => run.undo.status = UndoStatus::Completed,
        Err(StoppedImport::Failed(error)) => {
            run.undo.status = UndoStatus::Failed;
            run.undo.error = Some(error);
        }
        Err(paused) => return Err(paused),
    }
    run.report(Vec::new()).await.map(|()| true)
}

/// Returns the newest job, because it may keep objects of the older ones.
fn next(view: &ReadView) -> ApiResult<Option<UndoneJob>> {
    let mut newest = None;
    for kind in JOB_KINDS {
        let list = DocumentList { kind, key: JobUndo::RUNNING };
        newest = newest.max(view.ids_in_list(list, None, true).next().transpose()?);
    }
    let Some(id) = newest else { return Ok(None) };
    view.document_of_any_kind(id)?.map(UndoneJob::of).transpose()
}

impl UndoRun {
    async fn undo_all(&mut self) -> Result<(), StoppedImport> {
        self.plan(Vec::new()).await?;
        let sequence = self.footprint.lock().sequence();
        self.undo.total = sequence.len();

        while let Some(&(kind, _)) = sequence.get(self.undo.done) {
            let rest = sequence[self.undo.done..].iter().copied();
            let batch: Vec<ObjectKey> = rest.take(BATCH_OBJECTS).take_while(|key| key.0 == kind).collect();
            let steps = self.undo_batch(batch).await?;
            self.report(steps).await?;
        }
        Ok(())
    }

    /// An object whose command is refused is planned again, because it has probably just been changed.
    async fn undo_batch(&self, mut open: Vec<ObjectKey>) -> Result<Vec<UndoStep>, StoppedImport> {
        let mut finished = Vec::new();
        let mut attempt = 0;
        while let Some(&(kind, _)) = open.first() {
            // A category is removed after those below it.
            let at_once = if kind == Category::KIND.number { 1 } else { self.writer.pace.writes() };
            let mut planned = self.plan(open.clone()).await?.into_iter();
            let mut pending = FuturesOrdered::new();
            for key in mem::take(&mut open) {
                while pending.len() < at_once
                    && let Some(step) = planned.next()
                {
                    pending.push_back(self.write(step, attempt));
                }
                match pending.next().await.transpose()? {
                    Some(step) if step.refusal.is_some() && attempt < ATTEMPTS_MAX => open.push(key),
                    step => finished.extend(step),
                }
            }
            attempt += 1;
        }
        Ok(finished)
    }

    /// A history that cannot be read ends the undo, because imports wait for it. It can be requested again.
    async fn plan(&self, keys: Vec<ObjectKey>) -> Result<Vec<UndoStep>, StoppedImport> {
        let api = &self.writer.api;
        let view = read(api, Consistency::Linearizable, None).await?;
        let shop = api.shop.clone();
        let job = self.job.clone();
        let footprint = Arc::clone(&self.footprint);
        let actor = self.writer.requester.actor;

        let planned = api.shop.run_blocking(move || -> ApiResult<Vec<UndoStep>> {
            let mut footprint = footprint.lock();
            footprint.catch_up(&view, &job, &Pacer::new(&shop))?;
            let planner = UndoPlanner::new(&shop, &view, &footprint, actor)?;
            keys.into_iter().map(|key| planner.plan(key)).collect()
        });
        planned.await.map_err(Problem::storage)?.map_err(|problem| StoppedImport::Failed(problem.detail.into_owned()))
    }

    async fn write(&self, mut step: UndoStep, attempt: u64) -> Result<UndoStep, StoppedImport> {
        for command in mem::take(&mut step.commands) {
            let hash = if let Command::Stock(request) = &command
                && let StockRequest::Move { location, .. } = request.as_ref()
            {
                step_key(self.writer.import, &format!("{} {location}", step.id), [self.undo.round, attempt])
            } else {
                self.writer.api.new_trace()
            };

            let key = KeyRef { hash, fingerprint: fingerprint(&command) };
            let code = match self.writer.submit(key, command).await?.map(|written| written.answer) {
                Ok(Answer::Refused(rejection)) => Problem::rejected(&rejection, 0, 0, false).code,
                Ok(_) => continue,
                Err(_) => Code::Internal,
            };
            step.refusal = Some(code.as_str().to_owned());
            break;
        }
        Ok(step)
    }

    /// Stores the progress together with the conflicts of the steps, so that each is listed once.
    async fn report(&mut self, steps: Vec<UndoStep>) -> Result<(), StoppedImport> {
        let api = &self.writer.api;
        self.undo.done += steps.len();

        let mut requests = Vec::new();
        for conflict in steps.into_iter().filter_map(UndoStep::into_conflict) {
            requests.push(new_part(
                api,
                self.job.conflicts_owner(),
                self.undo.conflicts,
                json_text(&conflict),
                UNDO_DAYS * DAY_MS,
            ));
            self.undo.conflicts += 1;
        }
        requests.insert(0, self.job.report(self.undo.clone(), Some(self.job.document.version)));

        let request = write_once(api, Command::Documents(requests));
        let written = accepted(self.writer.submit(request.key, request.command).await??)?;
        self.job.document.version = written_document(&written)?.version;
        Ok(())
    }
}
