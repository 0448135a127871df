//! The parts of a file that would keep an earlier release from starting after a rollback.

use super::values::{EffectiveValue, EffectiveValues, ValueSource};

/// The releases for which a file can be checked, oldest first.
pub const RELEASES: [&str; 3] = ["0.7", "0.8", "0.9"];
/// The sections and keys that each of the [`RELEASES`] adds to those before it.
const ADDED: [&[(&str, &str)]; RELEASES.len()] = [KNOWN_IN_0_7, NEW_IN_0_8, NEW_IN_0_9];

const KNOWN_IN_0_7: &[(&str, &str)] = &[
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

const NEW_IN_0_8: &[(&str, &str)] = &[
    ("node", "profile"),
    ("http", "stop_delay_ms cdn_url"),
    ("acme", "domains email directory eab_key_id eab_hmac_key"),
    ("keys", "next_shop next_admin next_peer"),
    ("limits", "cart_kib_per_day sockets_max sockets_per_client sockets_per_address endpoints sku_orders_per_minute"),
    ("storage", "free_bytes_min free_bytes_warning report_file_rows"),
    ("backup", "key old_keys store bucket endpoint addressing region prefix key_id secret archive_interval_ms copy"),
    ("media", "addressing"),
    ("webhooks", "private_networks"),
    ("papers", "font_dir"),
    ("payments", "calls_max"),
    ("notifications", "private_networks preview aliyun_url mini_program_url"),
    ("outbound", "proxy ca_file"),
    ("log", "access slow_ms dir file_bytes_max files_max retention_days"),
    ("traces", "url headers sample_one_in"),
    ("errors", "dsn environment"),
];

const NEW_IN_0_9: &[(&str, &str)] = &[
    ("cluster", "reader_absence_ms replace_after_ms"),
    ("http", "public"),
    ("tls", "ca_key"),
    ("limits", "proxy_protocol"),
    ("storage", "encrypt rewrite_after_ms"),
    ("backup", "credentials credentials_url private_networks"),
    ("media", "credentials credentials_url"),
    ("payments", "paypal_url unionpay_url"),
    ("outbound", "ca hmrc_client_id hmrc_client_secret hmrc_url hmrc_vat_number vies_url"),
];

/// Finds none for a release that is not among the [`RELEASES`].
pub fn problems(release: &str, table: &toml::Table, values: &EffectiveValues) -> Vec<String> {
    let Some(last) = RELEASES.iter().position(|known| *known == release) else { return Vec::new() };
    let sections = ADDED[..=last].concat();

    let mut problems = Vec::new();
    for (section, keys) in table {
        let lists = sections.iter().filter(|(known, _)| known == section);
        let known = Vec::from_iter(lists.flat_map(|(_, names)| names.split(' ')));
        if known.is_empty() {
            problems.push(format!("release {release} does not know the section [{section}]: remove it"));
            continue;
        }
        for name in keys.as_table().into_iter().flat_map(toml::Table::keys) {
            if !known.contains(&name.as_str()) {
                problems.push(format!("release {release} does not know {section}.{name}: remove it"));
            }
        }
    }

    let fetches_secrets = release != "0.7";
    let shares_settings = !["0.7", "0.8"].contains(&release);
    for EffectiveValue { key, source, .. } in &values.0 {
        if !fetches_secrets && matches!(source, ValueSource::SecretFile | ValueSource::Command) {
            problems.push(format!("release {release} cannot fetch {key}: give the secret itself"));
        }
        if !shares_settings && source.is_cache() {
            problems.push(format!("release {release} has no shared settings: write {key} in the file"));
        }
    }
    problems
}
