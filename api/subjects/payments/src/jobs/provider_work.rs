//! Starts the lane and the comparisons of each provider. Those of an app start when the leader finds its method.

use std::{collections::BTreeSet, sync::Arc};

use agora_api_base::state::ApiState;
use agora_domain::{document::DocumentBody, order::PaymentMethod, payments::OwnPaymentMethod};
use parking_lot::Mutex;

use super::{payment_and_refund_calls::start_lane, reconciliation, webhook_checks};

pub fn start(api: &ApiState) {
    PaymentMethod::providers().for_each(|method| start_provider(api, method));
    reconciliation::start_days(api);
    webhook_checks::start(api);

    let state = api.clone();
    let started = Arc::new(Mutex::new(BTreeSet::new()));
    api.shop.start_steady_job("lanes of apps", move |_| start_apps(state.clone(), Arc::clone(&started)));
}

async fn start_apps(api: ApiState, started: Arc<Mutex<BTreeSet<PaymentMethod>>>) -> Result<(), String> {
    let mut methods = api.shop.watch_kind(OwnPaymentMethod::KIND.number);
    loop {
        let defined = api.shop.read_local().map_err(|error| error.to_string())?.own_methods();
        for own in defined.map_err(|error| error.to_string())? {
            let is_new_app = |method: &PaymentMethod| method.is_app() && started.lock().insert(*method);
            if let Some(method) = PaymentMethod::named(&own.code).filter(is_new_app) {
                start_provider(&api, method);
            }
        }
        methods.changed().await;
    }
}

fn start_provider(api: &ApiState, method: PaymentMethod) {
    start_lane(api, method);
    reconciliation::start_comparing(api, method);
}
