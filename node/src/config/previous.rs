//! The parts of a file that would keep the previous release from starting after a rollback.

use super::values::{EffectiveValue, EffectiveValues, ValueSource};

pub const RELEASE: &str = "0.7";

/// The sections of [`RELEASE`], each with its keys.
const KNOWN: [(&str, &str); 16] = [
    ("node", "id data_dir worker_threads"),
    ("cluster", "name lineage members"),
    (
        "http",
        "listen advertise body_bytes_max request_timeout_ms header_timeout_ms idle_timeout_ms connections_max \
         cors_origins",
    ),
    ("peer", "listen"),
    ("tls", "http_certificate http_key http_plain http_name ca peer_certificate peer_key peer_plain"),
    ("keys", "shop admin peer"),
    ("owner", "email password_hash"),
    ("shop", "name currency time_zone rounding order_ttl_ms live_entities_max hosts admission_max timer_tick_ms"),
    (
        "limits",
        "shop_key_per_minute key_per_minute staff_per_minute address_per_minute buyer_writes_per_minute \
         coupon_guesses_per_minute new_accounts_per_hour clients_max proxies",
    ),
    (
        "raft",
        "heartbeat_ms election_min_ms election_max_ms entry_count_max entry_bytes_max entries_in_flight_max \
         log_bytes_max snapshot_log_bytes",
    ),
    ("storage", "cache_bytes memtable_bytes journal_bytes_max"),
    ("backup", "dir keep"),
    ("media", "store bucket endpoint region prefix key_id secret ports private_networks"),
    ("payments", "wechat_url alipay_url stripe_url"),
    ("carriers", "sf_url kuaidi100_url"),
    ("log", "format level"),
];

pub fn problems(table: &toml::Table, values: &EffectiveValues) -> Vec<String> {
    let mut problems = Vec::new();
    for (section, keys) in table {
        let Some((_, known)) = KNOWN.iter().find(|(known, _)| known == section) else {
            problems.push(format!("release {RELEASE} does not know the section [{section}]: remove it"));
            continue;
        };
        for name in keys.as_table().into_iter().flat_map(toml::Table::keys) {
            if !known.split(' ').any(|known| known == name) {
                problems.push(format!("release {RELEASE} does not know {section}.{name}: remove it"));
            }
        }
    }
    for EffectiveValue { key, source, .. } in &values.0 {
        if matches!(source, ValueSource::SecretFile | ValueSource::Command) {
            problems.push(format!("release {RELEASE} cannot fetch {key}: give the secret itself"));
        }
    }
    problems
}
