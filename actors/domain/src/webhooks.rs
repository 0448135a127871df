//! The brokers to which sinks send events.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct NatsTarget {
    /// Each as `host:port`.
    pub servers: Vec<String>,
    pub tls: bool,
    pub subject_prefix: String,
    pub auth: NatsAuth,
    pub username: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum NatsAuth {
    None,
    Password,
    Token,
    /// The JWT of a user that is marked as a bearer token.
    Jwt,
    /// A credentials file or a seed, whose key signs the server's challenge.
    Nkey,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct KafkaTarget {
    /// Each as `host:port`.
    pub servers: Vec<String>,
    pub tls: bool,
    pub topic: String,
    pub auth: KafkaAuth,
    pub username: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum KafkaAuth {
    None,
    Plain,
    #[serde(rename = "SCRAM-SHA-256")]
    ScramSha256,
    #[serde(rename = "SCRAM-SHA-512")]
    ScramSha512,
}

/// Divides `host:port`. An IPv6 address is written in brackets, and returned without them.
pub fn host_and_port(server: &str) -> Option<(&str, u16)> {
    let (host, port) = server.rsplit_once(':')?;
    let is_name = !host.contains([':', '[', ']']);
    let host = if is_name { host } else { host.strip_prefix('[')?.strip_suffix(']')? };
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || "-._:".contains(sign);
    let is_valid = (1..=253).contains(&host.len()) && host.chars().all(is_allowed);
    Some((host, port.parse::<u16>().ok().filter(|port| is_valid && *port > 0)?))
}
