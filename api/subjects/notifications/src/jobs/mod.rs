//! The leader's work: `notifier` follows the feed, `occasions` says what an event announces,
//! `delivery` to whom, and the lanes of `sender` send the result. `held` releases it after a restore.

mod buyer_changes;
mod delivery;
mod held;
mod notifier;
mod occasions;
mod sender;
mod unpaid_orders;

use agora_api_base::state::ApiState;

pub use self::{notifier::feed_positions, unpaid_orders::write_metrics};

use crate::{cart_reminders, restock};

pub fn start(api: &ApiState) {
    sender::start(api);
    let state = api.clone();
    api.shop.start_job("cart_reminders", move |_| {
        let api = state.clone();
        async move { cart_reminders::job::run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
    let state = api.clone();
    api.shop.start_steady_job("notifier", move |_| {
        let api = state.clone();
        async move { notifier::run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
    let state = api.clone();
    api.shop.start_steady_job("restock", move |_| {
        let api = state.clone();
        async move { restock::job::run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}
