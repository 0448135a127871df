//! Sinks as an outlet: each has one cursor, and those of all sinks are stored together.

use std::collections::BTreeSet;

use agora_actors::{BoxFuture, ReadView};
use agora_api_base::{
    kinds::Sink,
    outlets::{self, Outlet, OutletWorker},
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_connectors::OutletFault;
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId, DocumentRequest},
    feed_cursor::FeedCursor,
};

use super::{
    progress::{SERVICE, SinkBoard, SinkRun, consumer, stored_position},
    worker::SinkWorker,
};
use crate::schedule::SKIPPED_ENTRIES_MAX;

pub fn start(api: &ApiState) {
    outlets::start(api, SERVICE, &Sink::KIND, SinkBoard::of(api).clone());
}

impl Outlet for SinkBoard {
    fn load(&self, api: &ApiState, view: &ReadView, document: &Document) -> ApiResult<Box<dyn OutletWorker>> {
        let after = stored_position(view, document.id, &document.read()?)?;
        self.runs.lock().entry(document.id).or_insert_with(|| SinkRun { after, ..SinkRun::default() });
        Ok(Box::new(SinkWorker { api: api.clone(), id: document.id }))
    }

    fn retain(&self, ids: &BTreeSet<Uid>) {
        self.runs.lock().retain(|id, _| ids.contains(id));
    }

    fn note_failure(&self, api: &ApiState, id: Uid, problem: &Problem) {
        if let Some(run) = self.runs.lock().get_mut(&id) {
            run.health.note_error(OutletFault::Internal.error(problem.detail.to_string()), api.shop.now_ms());
        }
    }

    fn answer(&self, _: &[u8], _: i64) -> Option<Vec<u8>> {
        let runs = self.runs.lock().clone().into_iter().map(|(id, run)| (DocumentId::<Sink>::from(id), run));
        serde_json::to_vec(&Vec::from_iter(runs)).ok()
    }

    fn store<'a>(&'a self, api: &'a ApiState) -> BoxFuture<'a, ApiResult<()>> {
        Box::pin(async move { outlets::write_groups(api, moved_cursors(api, self)?).await })
    }

    fn store_wanted(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.store_wanted.notified())
    }
}

/// No filter selects the event of a cursor, so storing one causes no further write.
fn moved_cursors(api: &ApiState, board: &SinkBoard) -> ApiResult<Vec<Vec<DocumentRequest>>> {
    let (runs, view, mut cursors) = (board.runs.lock().clone(), api.shop.read_local()?, Vec::new());
    for (id, run) in runs {
        let Some(sink) = view.content::<Sink>(id)? else { continue };
        let stored = stored_position(&view, id, &sink)?;
        if run.delivered > stored || run.after >= stored + SKIPPED_ENTRIES_MAX {
            cursors.push(vec![FeedCursor::new(consumer(id), run.after).put(None)]);
        }
    }
    Ok(cursors)
}
