//! Counts the callbacks that this node has received.

use std::collections::BTreeMap;

use agora_api_base::prometheus::MetricsPage;
use parking_lot::Mutex;

/// Counts by provider and result. Both are constants of the program, which limits their number.
#[derive(Default)]
pub struct CallbackCounts(Mutex<BTreeMap<(&'static str, &'static str), u64>>);

impl CallbackCounts {
    pub fn add(&self, provider: &'static str, result: &'static str) {
        *self.0.lock().entry((provider, result)).or_default() += 1;
    }

    pub fn write(&self, page: &mut MetricsPage, name: &str, help: &str) {
        page.head(name, "counter", help);
        for ((provider, result), count) in self.0.lock().iter() {
            page.sample(name, &format!("provider=\"{provider}\",result=\"{result}\""), count);
        }
    }
}
