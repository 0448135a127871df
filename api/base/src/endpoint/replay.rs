//! A decided key keeps its answer, even while this node refuses new requests of its kind.

use std::time::Duration;

use agora_actors::{Consistency, ReadError, WriteError};
use agora_raft::BoxFuture;
use tokio::time::Instant;

use crate::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};

/// Returns the refusal, unless an outcome is stored under one of the request's keys.
pub(super) fn admit(api: &ApiState, key_hashes: Vec<u128>, refusal: Box<Problem>) -> BoxFuture<'_, ApiResult<()>> {
    Box::pin(async move {
        // A client repeats after a 429, and the limit exists to spare the leader.
        let consistency =
            if refusal.code == Code::RateLimited { Consistency::Local } else { Consistency::Linearizable };
        if is_decided(api, key_hashes, consistency).await? { Ok(()) } else { Err(refusal) }
    })
}

/// Whether an outcome is stored under one of the keys. Without a quorum this is unknown, and the error
/// is that of any other write.
pub(super) async fn is_decided(api: &ApiState, key_hashes: Vec<u128>, consistency: Consistency) -> ApiResult<bool> {
    let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
    let view = match api.shop.read(consistency, None, deadline).await {
        // The read has waited for an election as long as a write does.
        Err(ReadError::NoLeader | ReadError::NoQuorum) => return Err(WriteError::NoQuorum.into()),
        view => view?,
    };
    for hash in key_hashes {
        if view.outcome(hash)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}
