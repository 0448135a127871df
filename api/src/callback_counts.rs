//! Counts the callbacks of payment providers that this node has received.

use std::collections::BTreeMap;

use agora_domain::order::PaymentMethod;
use parking_lot::Mutex;

use crate::prometheus::MetricsPage;

/// Counts by provider and result. Both are constants of the program, which limits their number.
#[derive(Default)]
pub struct CallbackCounts(Mutex<BTreeMap<(&'static str, &'static str), u64>>);

impl CallbackCounts {
    pub fn add(&self, provider: PaymentMethod, result: &'static str) {
        *self.0.lock().entry((provider.as_str(), result)).or_default() += 1;
    }

    pub fn write(&self, page: &mut MetricsPage) {
        const NAME: &str = "agora_payment_callbacks_total";
        page.head(NAME, "counter", "Callbacks of payment providers that this node has received.");
        for ((provider, result), count) in self.0.lock().iter() {
            page.sample(NAME, &format!("provider=\"{provider}\",result=\"{result}\""), count);
        }
    }
}
