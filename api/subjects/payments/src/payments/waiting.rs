//! Long polls of a payment. A waiting request holds a permit and a timer, but no view of the rows
//! and no place among the pending writes. Only changes of its own payment wake it.

use std::time::Duration;

use agora_api_base::state::ApiState;
use agora_domain::payments::Payment;

use super::view::StoredPayment;

/// Returns the payment as soon as it `is_ready`. Returns it as it is after `wait`, when the node
/// stops, and at once if too many requests wait.
pub async fn wait_for(
    api: &ApiState,
    mut known: StoredPayment,
    wait: Duration,
    is_ready: impl Fn(&StoredPayment) -> bool,
) -> StoredPayment {
    if wait.is_zero() || is_ready(&known) {
        return known;
    }
    let Ok(_permit) = api.metrics.payment_polls.try_acquire() else { return known };
    let mut watch = api.shop.watch_document(known.document.id);
    let mut stop = api.stop.subscribe();
    let follow = async {
        loop {
            if let Some(newer) = newer(api, &known) {
                known = newer;
            }
            if is_ready(&known) {
                break;
            }
            watch.changed().await;
        }
    };
    tokio::select! {
        biased;
        _ = tokio::time::timeout(wait, follow) => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
    known
}

/// Returns a later version from this node's rows, which may be behind the leader's answer. Errors
/// are ignored, because a write that has succeeded must not be reported as failed.
fn newer(api: &ApiState, known: &StoredPayment) -> Option<StoredPayment> {
    let document = api.shop.read_local().ok()?.document::<Payment>(known.document.id.into()).ok()?;
    StoredPayment::of(document.filter(|document| document.version > known.document.version)?).ok()
}
