//! Which keys belong to the whole shop. All others belong to a host, and are only read from its file.
//!
//! No shared key names a path, a program or a port to listen on, so none can fail on one host only
//! after it was validated.

use super::{Key, find};

/// The beginnings of the shop's keys.
const OF_THE_SHOP: &[&str] = &[
    "acme.",
    "backup.",
    "carriers.",
    "cluster.reader_absence_ms",
    "cluster.replace_after_ms",
    "errors.",
    "http.body_bytes_max",
    "http.cdn_url",
    "http.cors_origins",
    "http.failover",
    "http.header_timeout_ms",
    "http.idle_timeout_ms",
    "http.request_timeout_ms",
    "http.stop_delay_ms",
    "limits.",
    "log.access",
    "log.level",
    "log.slow_ms",
    "media.",
    "notifications.",
    "outbound.",
    "owner.",
    "payments.",
    "raft.election_",
    "raft.entr",
    "raft.heartbeat_ms",
    "shop.",
    "storage.encrypt",
    "storage.rewrite_after_ms",
    "traces.",
    "webhooks.",
];
/// The host's keys in sections of the shop.
const EXCEPTIONS: [&str; 6] =
    ["backup.copy", "backup.dir", "outbound.ca_file", "shop.admission_max", "shop.hosts", "shop.live_entities_max"];
/// The host's keys that a join or a restore needs for a new file.
const PORTABLE: [&str; 7] =
    ["backup.dir", "http.public", "keys.admin", "keys.next_admin", "keys.next_shop", "keys.shop", "node.profile"];

/// Finds a key by its whole name, such as `log.level`.
pub fn named(key: &str) -> Option<&'static Key> {
    key.split_once('.').and_then(|(section, name)| find(section, name))
}

pub fn is_shared(key: &str) -> bool {
    OF_THE_SHOP.iter().any(|beginning| key.starts_with(beginning)) && !EXCEPTIONS.contains(&key) && named(key).is_some()
}

/// Whether a shared value wins over the file. Every file of `agora init` turns encryption off, and one
/// plain node would expose the whole shop.
pub fn is_binding(key: &str, value: &str) -> bool {
    key == "storage.encrypt" && value == "true"
}

pub fn is_portable(key: &str) -> bool {
    is_shared(key) || PORTABLE.contains(&key)
}
