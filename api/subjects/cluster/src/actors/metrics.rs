//! The metrics of the actors, by kind of entity.

use agora_actors::activity::ring::CommandResult;
use agora_api_base::{prometheus::MetricsPage, state::ApiState};
use agora_raft::HISTOGRAM_BOUNDS_US;

pub fn write(api: &ApiState, page: &mut MetricsPage) {
    let kinds = api.shop.kind_counters().map(|(kind, counters)| (format!("kind=\"{kind}\""), counters));
    page.head("agora_actor_mailbox_depth", "gauge", "Commands that wait for their decision.");
    for (kind, counters) in &kinds {
        page.sample("agora_actor_mailbox_depth", kind, counters.undecided());
    }
    page.head("agora_actor_loads_total", "counter", "Commands whose entity was not in memory.");
    for (kind, counters) in &kinds {
        page.sample("agora_actor_loads_total", kind, counters.loads.get());
    }
    page.head("agora_actor_commands_total", "counter", "Commands that entities have answered.");
    for (kind, counters) in &kinds {
        for (result, count) in CommandResult::LABELS.iter().zip(&counters.results) {
            page.sample("agora_actor_commands_total", &format!("{kind},result=\"{result}\""), count.get());
        }
    }
    page.head("agora_actor_wait_seconds", "histogram", "Time from sending a command to its decision.");
    for (kind, counters) in &kinds {
        let (counts, sum_us) = counters.wait.read();
        page.histogram("agora_actor_wait_seconds", kind, &HISTOGRAM_BOUNDS_US, &counts, sum_us);
    }
    let [(_, skus), ..] = &kinds;
    page.head("agora_hot_sku_batch_size", "summary", "Changes of one SKU that share a log entry.");
    page.sample("agora_hot_sku_batch_size_sum", "", skus.batched_events.get());
    page.sample("agora_hot_sku_batch_size_count", "", skus.batches.get());
}
