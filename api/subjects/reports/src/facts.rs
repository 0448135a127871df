//! The node's store of facts.

use std::sync::OnceLock;

use agora_api_base::{config::ApiConfig, parts::Part, state::ApiState};
use agora_facts::{FactLimits, FactStore};

struct NodeFacts(OnceLock<FactStore>);

impl Part for NodeFacts {
    fn new(_: &ApiConfig) -> Self {
        Self(OnceLock::new())
    }
}

pub(crate) fn fact_store(api: &ApiState) -> &FactStore {
    let limits = FactLimits { segment_rows: api.config.report_file_rows, ..FactLimits::default() };
    api.part::<NodeFacts>().0.get_or_init(|| FactStore::new(api.shop.clone(), api.config.reports_dir.clone(), limits))
}

/// A node that has served reports before keeps its facts current from its start.
pub(crate) fn start(api: &ApiState) {
    fact_store(api);
}
