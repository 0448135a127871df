//! The leader checks that the providers have a webhook for their active accounts. Payments work without
//! one, because the shop queries them, so nobody would notice that disputes arrive a day late.

use std::{collections::BTreeSet, time::Duration};

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    prometheus::MetricsPage,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_api_providers::registry::{active_account, payment_provider};
use agora_domain::{external_account::ExternalService, order::PaymentMethod};
use parking_lot::Mutex;
use tokio::time::{sleep, timeout};

const CHECK_INTERVAL: Duration = Duration::from_secs(15 * 60);
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// The providers whose events do not arrive.
#[derive(Default)]
struct FaultyWebhooks(Mutex<BTreeSet<PaymentMethod>>);

impl Part for FaultyWebhooks {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// The job is the node's, so that its pause continues across epochs.
pub(super) fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_node_job("webhooks of providers", move || repeat(state.clone()));
}

async fn repeat(api: ApiState) -> Result<(), String> {
    loop {
        sleep(CHECK_INTERVAL).await;
        if api.leader() == Some(api.node) {
            check_webhooks(&api).await;
        } else {
            api.part::<FaultyWebhooks>().0.lock().clear();
        }
    }
}

/// A provider that cannot be reached keeps its last result. Other alerts report outages and bad keys.
pub async fn check_webhooks(api: &ApiState) {
    for method in PaymentMethod::with_accounts() {
        let Ok(Ok(fault)) = timeout(CHECK_TIMEOUT, find_fault(api, method)).await else { continue };

        let mut faulty = api.part::<FaultyWebhooks>().0.lock();
        let Some(reason) = fault else {
            faulty.remove(&method);
            continue;
        };
        if faulty.insert(method) {
            let provider = method.as_str();
            tracing::warn!(event = "webhook_missing", provider, reason, "a provider's events do not arrive; alerting");
        }
    }
}

async fn find_fault(api: &ApiState, method: PaymentMethod) -> ApiResult<Option<String>> {
    let Some(account) = active_account(&api.shop.read_local()?, method)? else { return Ok(None) };
    let provider = payment_provider(api, &api.shop.read_local()?, method, Some(account.id))?;
    let fault = provider.webhook_fault(api.shop.wall_ms()).await;
    fault.map_err(|error| Problem::new(Code::ProviderError, error.to_string()))
}

pub(crate) fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    const NAME: &str = "agora_provider_webhook_missing";
    let faulty = api.part::<FaultyWebhooks>().0.lock();
    page.head(NAME, "gauge", "1 while the events of a provider's active account cannot reach the shop.");
    for method in PaymentMethod::with_accounts() {
        page.sample(NAME, &format!("provider=\"{}\"", method.as_str()), u8::from(faulty.contains(&method)));
    }
}
