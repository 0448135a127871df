//! Writes that a node makes by itself, without a request of a client.

use agora_actors::{WriteRequest, Written};
use agora_domain::{
    Answer, Command, KeyRef,
    people::{Actor, Requester},
};

use crate::{
    request::fingerprint::fingerprint,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};

/// Returns a write that was not rejected.
///
/// # Errors
/// The rejection.
pub fn accepted(written: Written) -> ApiResult<Written> {
    match &written.answer {
        Answer::Refused(rejection) => Err(Problem::rejected(rejection, written.index, written.trace, written.replayed)),
        _ => Ok(written),
    }
}

/// A command for which it does not matter whether it is repeated.
pub fn write_once(api: &ApiState, command: Command) -> WriteRequest {
    let key = KeyRef { hash: api.new_trace(), fingerprint: fingerprint(&command) };
    WriteRequest { key, trace: api.new_trace(), command, requester: Requester::of(Actor::Timer) }
}
