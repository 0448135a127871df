//! Runs long work on the rows in short steps, each on a new view and with at most one write.

use std::time::Duration;

use agora_actors::{ReadView, WriteRequest};
use agora_domain::{
    Command, KeyRef,
    people::{Actor, Requester},
};
use tokio::time::Instant;

use crate::{
    documents::own_writes::accepted,
    response::problem::{ApiResult, Problem},
    slots::WorkSlots,
    state::ApiState,
};

/// Number of events that are read at a time. One may have a hundred kilobytes.
pub const EVENTS_AT_ONCE: usize = 200;
/// Pause after a step, which leaves the processor to orders.
const REST: Duration = Duration::from_millis(3);

/// The write of a step, and whether the work is done with it.
pub type StepResult = ApiResult<(Option<Command>, bool)>;

/// Lets one step run at a time. A rewrite is refused if another one has followed its view, so the
/// frequent trims of the feed would otherwise never let an erasure finish.
const STEP_TURN: WorkSlots = WorkSlots::new(1);

/// Repeats a step until it is done. Returns the state, and whether anything was written.
///
/// # Errors
/// Those of the step and of its write.
pub async fn run<S: Send + 'static>(
    api: &ApiState,
    state: S,
    step: fn(&mut S, &ReadView) -> StepResult,
) -> ApiResult<(S, bool)> {
    run_as(api, Requester::of(Actor::Timer), state, step).await
}

/// Like [`run`], with another author in the audit trail.
///
/// # Errors
/// Those of the step and of its write.
pub async fn run_as<S: Send + 'static>(
    api: &ApiState,
    requester: Requester,
    mut state: S,
    step: fn(&mut S, &ReadView) -> StepResult,
) -> ApiResult<(S, bool)> {
    let mut has_written = false;
    loop {
        let turn = STEP_TURN.take(api).await;
        let view = api.shop.read_local()?;
        let work = api.shop.run_blocking(move || step(&mut state, &view).map(|result| (state, result)));
        let (returned, (command, is_done)) = work.await.map_err(Problem::storage)??;
        state = returned;
        if let Some(command) = command {
            let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
            // A key that is used once needs no fingerprint, and a rewrite has no JSON to make one from.
            let key = KeyRef { hash: api.new_trace(), fingerprint: 0 };
            let request = WriteRequest { key, trace: api.new_trace(), command, requester };
            accepted(api.shop.submit(request, deadline).await?)?;
            has_written = true;
        }
        drop(turn);
        if is_done {
            return Ok((state, has_written));
        }
        tokio::time::sleep(REST).await;
    }
}
