//! The brokers to which sinks send events.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::form;

/// Maximum number of servers of one broker.
pub const SERVERS_MAX: usize = 10;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct NatsTarget {
    /// Each as `host:port`. They are tried in this order.
    #[schemars(length(min = 1, max = SERVERS_MAX), transform = form::example("localhost:4222"))]
    pub servers: Vec<String>,
    /// Whether connections must be encrypted.
    #[schemars(transform = form::preset(true))]
    pub tls: bool,
    /// An event has the subject `{subject_prefix}.{type}`. A stream must store these subjects.
    #[schemars(transform = form::preset("agora"), transform = form::example("agora"))]
    pub subject_prefix: String,
    /// How the shop signs in, with the sink's `secret`.
    #[schemars(transform = form::preset("NONE"))]
    pub auth: NatsAuth,
    /// The user to whom a password belongs.
    #[schemars(transform = form::example("shop"))]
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
    /// Each as `host:port`. They are tried in this order.
    #[schemars(length(min = 1, max = SERVERS_MAX), transform = form::example("localhost:9092"))]
    pub servers: Vec<String>,
    /// Whether connections must be encrypted.
    #[schemars(transform = form::preset(true))]
    pub tls: bool,
    /// It receives all events.
    #[schemars(transform = form::preset("agora"), transform = form::example("agora-events"))]
    pub topic: String,
    /// How the shop signs in, with the sink's `secret`.
    #[schemars(transform = form::preset("NONE"))]
    pub auth: KafkaAuth,
    /// The user to whom a password belongs.
    #[schemars(transform = form::example("shop"))]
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
