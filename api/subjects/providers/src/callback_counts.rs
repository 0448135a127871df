//! Counts and logs the callbacks that this node has received.

use std::collections::BTreeMap;

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    prometheus::MetricsPage,
    response::{
        problem::{ApiResult, Code},
        text::Trace,
    },
    state::ApiState,
};
use parking_lot::Mutex;

use crate::callback_steps::CallbackFailure;

/// The metric of one family of callbacks.
pub struct CallbackMetric {
    pub name: &'static str,
    pub help: &'static str,
}

/// Counts by metric, provider and result. All are constants of the program, which limits their number.
#[derive(Default)]
struct CallbackCounts(Mutex<BTreeMap<[&'static str; 3], u64>>);

impl Part for CallbackCounts {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl CallbackMetric {
    /// Counts and logs the result of a callback.
    pub fn finish(
        &self,
        api: &ApiState,
        provider: &'static str,
        result: Result<&'static str, CallbackFailure>,
        trace: u128,
    ) -> ApiResult<()> {
        let (Ok(label) | Err(CallbackFailure { label, .. })) = result;
        *api.part::<CallbackCounts>().0.lock().entry([self.name, provider, label]).or_default() += 1;
        let Err(CallbackFailure { problem, .. }) = result else { return Ok(()) };
        let (trace_id, detail) = (Trace(trace), &problem.detail);
        // Anybody can cause most other failures, and could fill the log with them.
        if problem.code == Code::Internal {
            tracing::error!(%trace_id, provider, %detail, "callback failed");
        } else {
            tracing::debug!(%trace_id, provider, %detail, "callback rejected");
        }
        Err(problem)
    }

    pub fn write(&self, api: &ApiState, page: &mut MetricsPage) {
        page.head(self.name, "counter", self.help);
        for ([name, provider, result], count) in api.part::<CallbackCounts>().0.lock().iter() {
            if *name == self.name {
                page.sample(name, &format!("provider=\"{provider}\",result=\"{result}\""), count);
            }
        }
    }
}
