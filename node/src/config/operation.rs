//! The profile, absent members, trust in the clocks, the delay of a stop, the failover, and the CDN.

use agora_api::AbsenceLimits;

pub use super::keys::operation::{PRODUCTION, PROFILES};
use super::reader::ConfigReader;

/// The variable of the environment that `agora dev` sets to 1.
pub const TRUSTS_CLOCKS: &str = "AGORA_TRUST_CLOCKS";

#[derive(Clone, Debug)]
pub struct OperationSettings {
    pub is_production: bool,
    /// Whether the shop follows its clocks over any distance, without a witness.
    pub trusts_clocks: bool,
    pub absence: AbsenceLimits,
    pub stop_delay_ms: u64,
    pub has_failover: bool,
    pub cdn: Option<String>,
}

pub fn operation(reader: &mut ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>) -> Option<OperationSettings> {
    let in_file = reader.text("node", "profile");
    let profile = env("AGORA_PROFILE").map(|text| text.trim().to_ascii_lowercase()).or_else(|| in_file.clone());
    if in_file.as_deref() == Some(PRODUCTION) && profile != in_file {
        reader.warning("AGORA_PROFILE (environment) turns off the production profile of the file: remove the variable");
    }
    if let Some(wrong) = profile.as_deref().filter(|profile| !PROFILES.contains(profile)) {
        reader.problem(
            "node.profile",
            format!("AGORA_PROFILE (environment) is {wrong:?}: give one of {}", PROFILES.join(", ")),
        );
    }
    let (stop_delay_ms, cdn) = (reader.number("http", "stop_delay_ms"), cdn(reader));
    let has_failover = reader.flag("http", "failover");
    let voter_ms = reader.number("cluster", "replace_after_ms");
    let reader_ms = reader.number("cluster", "reader_absence_ms");
    let absence = AbsenceLimits { voter_ms: voter_ms?, reader_ms: reader_ms? };
    let trusts_clocks = env(TRUSTS_CLOCKS).is_some_and(|value| value == "1");
    let is_production = profile? == PRODUCTION;
    Some(OperationSettings {
        is_production,
        trusts_clocks,
        absence,
        stop_delay_ms: stop_delay_ms?,
        has_failover: has_failover?,
        cdn,
    })
}

fn cdn(reader: &mut ConfigReader<'_>) -> Option<String> {
    let text = reader.text("http", "cdn_url")?.trim().to_ascii_lowercase();
    if text.is_empty() {
        return None;
    }
    let origin = format!("{}{}", if text.contains("://") { "" } else { "https://" }, text.trim_end_matches('/'));
    // A content security policy cannot name an IPv6 address.
    if !agora_api::is_secure_origin(&origin) || origin.contains('[') || origin.ends_with(':') {
        reader.problem(
            "http.cdn_url",
            format!("http.cdn_url is {text:?}: give https:// and a host name, without a path"),
        );
    }
    Some(origin)
}
