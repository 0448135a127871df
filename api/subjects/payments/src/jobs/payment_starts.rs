//! Counts the calls that start a payment at its provider. The statuses of payments cannot show a
//! provider's health: an outage leaves them open, and a declined card fails them.

use std::sync::atomic::{AtomicU64, Ordering};

use agora_api_base::{config::ApiConfig, parts::Part, prometheus::MetricsPage, state::ApiState};
use agora_connectors::PaymentFailure;
use agora_domain::{order::PaymentMethod, payments::PaymentReport};

const RESULTS: [&str; 2] = ["answered", "failed"];

struct PaymentStarts([[AtomicU64; RESULTS.len()]; PaymentMethod::NUMBERS]);

impl Part for PaymentStarts {
    fn new(_: &ApiConfig) -> Self {
        Self(std::array::from_fn(|_| Default::default()))
    }
}

/// A call in flight. It is counted when it is dropped, which includes errors and timeouts.
pub(super) struct PaymentStart<'a> {
    counts: &'a [AtomicU64; RESULTS.len()],
    has_failed: bool,
}

impl<'a> PaymentStart<'a> {
    pub(super) fn begin(api: &'a ApiState, provider: PaymentMethod) -> Self {
        Self { counts: &api.part::<PaymentStarts>().0[provider.number()], has_failed: true }
    }

    pub(super) fn finish(&mut self, report: &PaymentReport) {
        self.has_failed = matches!(report, PaymentReport::Failed { reason }
            if matches!(PaymentFailure::of(reason), PaymentFailure::ProviderFault | PaymentFailure::NotAccepted));
    }
}

impl Drop for PaymentStart<'_> {
    fn drop(&mut self) {
        self.counts[usize::from(self.has_failed)].fetch_add(1, Ordering::Relaxed);
    }
}

/// Returns the methods that have metrics: those that are built in, and the shop's own.
pub fn defined_methods(api: &ApiState) -> impl Iterator<Item = PaymentMethod> {
    let own = api.shop.read_local().ok().and_then(|view| view.own_methods().ok()).unwrap_or_default();
    PaymentMethod::ALL.into_iter().chain(own.into_iter().filter_map(|own| PaymentMethod::named(&own.code)))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    const NAME: &str = "agora_payment_starts_total";
    page.head(NAME, "counter", "Calls of this node that start a payment. A declined card is an answer.");
    for provider in defined_methods(api).filter(|provider| provider.lane().is_some()) {
        for (result, count) in RESULTS.iter().zip(&api.part::<PaymentStarts>().0[provider.number()]) {
            let labels = format!("dep=\"{}\",result=\"{result}\"", provider.as_str());
            page.sample(NAME, &labels, count.load(Ordering::Relaxed));
        }
    }
}
