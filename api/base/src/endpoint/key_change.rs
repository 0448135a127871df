//! Retries of a request across a change of the keyring.
//!
//! A fingerprint can depend on the key in use, through a generated password or an encrypted field.
//! If it differs from the stored one, the request is handled again with the other recent keys. Its
//! outcome is stored already, so this can only find the stored response. A fingerprint under a key
//! that never changes would let the thief of that key guess later passwords and account numbers.

use std::sync::Arc;

use agora_actors::Consistency;

use super::call::{Call, KeptBody};
use crate::{
    keyring::with_choice,
    response::{
        problem::{ApiResult, Code},
        reply::Reply,
    },
};

pub(super) async fn handle(mut call: Call) -> ApiResult<Reply> {
    let (copy, body) = (call.for_reading(), Arc::new(KeptBody::default()));
    call.extensions.insert(Arc::clone(&body));
    let (keyring, handler) = (&copy.api.config.keyring, copy.endpoint.handler());
    let (result, has_used_key) = with_choice(keyring.choice(), handler(call)).await;
    let mismatch = match result {
        Err(problem) if has_used_key && problem.code == Code::IdempotencyKeyReused => problem,
        result => return result,
    };
    if !copy.is_retry(&copy.api.shop.read(Consistency::Linearizable, None, copy.deadline).await?)? {
        return Err(agora_actors::WriteError::KeyInFlight.into());
    }
    for choice in keyring.recent_choices() {
        let again = Call { received: body.0.get().cloned(), ..copy.for_reading() };
        match with_choice(choice, handler(again)).await.0 {
            Err(problem) if problem.code == Code::IdempotencyKeyReused => {}
            result => return result,
        }
    }
    Err(mismatch)
}
