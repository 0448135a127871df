//! Delivers the callbacks of the mock provider to this node, without a network.
//!
//! They wait in memory, so a restart loses them. The payment's next query then finds its result, as
//! with a real provider.

use std::time::Duration;

use agora_api_base::state::ApiState;
use agora_connectors::MockCallback;
use agora_domain::order::PaymentMethod;
use parking_lot::Mutex;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use crate::payments::{ReceivedCallback, receive_callback};

/// Maximum number of payments with pending callbacks. Those of further payments are dropped.
const PENDING_MAX: usize = 20_000;
/// Pause before each delivery of a callback that the shop could not process, in milliseconds.
const RETRY_PAUSES_MS: [u64; 5] = [100, 500, 2_000, 5_000, 15_000];

/// Dropping it cancels all deliveries.
#[derive(Default)]
pub struct MockCallbacks(Mutex<JoinSet<()>>);

impl MockCallbacks {
    /// Delivers the callbacks of one payment, each at its time. A lost one ends the sequence, because
    /// a late failure must not arrive without the success before it. Copies arrive in pairs, so that they race.
    pub fn schedule(&self, api: &ApiState, callbacks: Vec<MockCallback>, now_ms: i64) {
        let mut pending = self.0.lock();
        while pending.try_join_next().is_some() {}
        if pending.len() >= PENDING_MAX {
            return;
        }
        let (api, now) = (api.clone(), Instant::now());
        pending.spawn(async move {
            let mut callbacks = callbacks.into_iter().peekable();
            while let Some(callback) = callbacks.next() {
                sleep_until(now + Duration::from_millis((callback.at_ms - now_ms).try_into().unwrap_or(0))).await;
                // Boxed, so that a waiting task stays small.
                let first = Box::pin(deliver(&api, &callback));
                let copy = callbacks.next_if(|next| next.body == callback.body);
                let is_delivered = match copy {
                    Some(copy) => tokio::join!(first, Box::pin(deliver(&api, &copy))).0,
                    None => first.await,
                };
                if !is_delivered {
                    return;
                }
            }
        });
    }
}

/// Returns false if the shop has neither accepted nor rejected the callback.
async fn deliver(api: &ApiState, MockCallback { at_ms, headers, body }: &MockCallback) -> bool {
    // The mock signs with log time, which may differ from the clock of this node.
    let callback =
        ReceivedCallback { provider: PaymentMethod::Mock, account: None, headers, body, now_ms: *at_ms, trace: 0 };
    let mut pauses_ms = RETRY_PAUSES_MS.into_iter();
    while receive_callback(api, &callback).await.is_err_and(|problem| problem.code.status().is_server_error()) {
        let Some(pause_ms) = pauses_ms.next() else { return false };
        sleep(Duration::from_millis(pause_ms)).await;
    }
    true
}
