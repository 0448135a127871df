//! The leader's job: it runs a worker for each sink, and stores the cursors of all of them.

use std::time::Duration;

use agora_api_base::{kinds::Sink, response::problem::ApiResult, state::ApiState};
use agora_connectors::OutletFault;
use agora_domain::{
    Uid,
    document::{DocumentRequest, ListKey},
    feed_cursor::FeedCursor,
    id::PrefixedId,
    time::Timestamp,
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{
    progress::{self, SinkBoard, SinkRun, consumer, stored_position},
    worker,
};
use crate::{
    jobs::{LIST_INTERVAL, STORE_INTERVAL, WORKERS_MAX, remove_cursors_of_deleted, write},
    schedule::SKIPPED_ENTRIES_MAX,
};

/// Pause after a worker has failed to read or write the rows.
const RESTART_PAUSE: Duration = Duration::from_secs(5);

pub fn start(api: &ApiState) {
    progress::serve(api);
    let shared = api.clone();
    api.shop.start_job("sinks", move |_| {
        let api = shared.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

/// Empties the board when the job ends, because the next one begins from the rows.
struct SinkLease<'a>(&'a SinkBoard);

impl Drop for SinkLease<'_> {
    fn drop(&mut self) {
        self.0.runs.lock().clear();
    }
}

async fn run(api: &ApiState) -> ApiResult<()> {
    let board = api.part::<SinkBoard>();
    let _lease = SinkLease(board);
    let (mut workers, mut stored_at, mut may_have_orphans) = (JoinSet::new(), Instant::now(), true);
    loop {
        for id in add_new_sinks(api, board)? {
            workers.spawn(work(api.clone(), id));
        }
        let is_wanted = tokio::select! {
            biased;
            () = board.store_wanted.notified() => true,
            () = board.created.notified() => false,
            () = sleep(LIST_INTERVAL) => false,
        };
        if !is_wanted && stored_at.elapsed() < STORE_INTERVAL {
            continue;
        }
        while let Some(Ok(id)) = workers.try_join_next() {
            board.runs.lock().remove(&id);
            may_have_orphans = true;
        }
        let cursors = moved_cursors(api, board)?;
        if !cursors.is_empty() {
            write(api, vec![cursors]).await?;
        }
        if std::mem::take(&mut may_have_orphans) {
            remove_cursors_of_deleted::<Sink>(api).await?;
        }
        stored_at = Instant::now();
    }
}

fn add_new_sinks(api: &ApiState, board: &SinkBoard) -> ApiResult<Vec<Uid>> {
    let (view, mut added) = (api.shop.read_local()?, Vec::new());
    for id in view.document_ids::<Sink>(ListKey::ALL, None, false).take(WORKERS_MAX) {
        let id = id?.uid();
        let is_new = !board.runs.lock().contains_key(&id);
        if is_new && let Some(sink) = view.content::<Sink>(id)? {
            let after = stored_position(&view, id, &sink)?;
            board.runs.lock().insert(id, SinkRun { after, ..SinkRun::default() });
            added.push(id);
        }
    }
    Ok(added)
}

/// Returns when the sink has been deleted.
async fn work(api: ApiState, id: Uid) -> Uid {
    while let Err(problem) = worker::run(&api, id).await {
        let error = problem.detail.to_string();
        tracing::warn!(sink = consumer(id), error, "the worker of a sink failed; beginning again");
        if let Some(run) = api.part::<SinkBoard>().runs.lock().get_mut(&id) {
            run.last_error = Some((OutletFault::Internal.error(error), Timestamp::clamped(api.shop.wall_ms())));
        }
        sleep(RESTART_PAUSE).await;
    }
    id
}

/// No filter selects the event of a cursor, so storing one causes no further write.
fn moved_cursors(api: &ApiState, board: &SinkBoard) -> ApiResult<Vec<DocumentRequest>> {
    let (runs, view, mut cursors) = (board.runs.lock().clone(), api.shop.read_local()?, Vec::new());
    for (id, run) in runs {
        let Some(sink) = view.content::<Sink>(id)? else { continue };
        let stored = stored_position(&view, id, &sink)?;
        if run.delivered > stored || run.after >= stored + SKIPPED_ENTRIES_MAX {
            cursors.push(FeedCursor::new(consumer(id), run.after).put(None));
        }
    }
    Ok(cursors)
}
