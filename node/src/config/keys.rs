//! All keys of a configuration file in one table: meaning, unit, default and bounds.
//!
//! The reader takes defaults and bounds from the table and rejects every other key. The writer
//! takes the comment of each key from it. A test compares the file in `deploy` with it. So every
//! key has a comment, and the default in a comment is always the one in force.

pub mod operation;
mod scope;
mod stores;
mod telemetry;

use agora_actors::hosts::HOSTS_MAX;
use agora_domain::shop::{ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN};

use agora_api::{
    ALIPAY_URL, ALIYUN_SMS_URL, HMRC_URL, KUAIDI100_URL, PAYPAL_URL, SF_URL, STRIPE_URL, UNIONPAY_URL, VIES_URL,
    WECHAT_MESSAGES_URL, WECHAT_URL,
};

pub use self::scope::{is_binding, is_portable, is_shared, named};

/// The type and the bounds of a key's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A whole number from `min` to `max`.
    Number { default: u64, min: u64, max: u64 },
    /// One of the words in `allowed`.
    Choice { default: &'static str, allowed: &'static [&'static str] },
    /// `true`, or by default `false`.
    Flag,
    /// Text that may be absent.
    Text { default: &'static str },
    /// A required number, from 1 to `max`, without a sensible default.
    NumberGiven { max: u64 },
    /// Text that must be present.
    TextGiven,
    /// Text that must be present and is never shown.
    Secret,
    /// Text that may be empty and is never shown.
    OptionalSecret,
}

/// A key of a configuration file.
#[derive(Clone, Copy, Debug)]
pub struct Key {
    /// Section that contains the key: `raft` for `[raft]`.
    pub section: &'static str,
    pub name: &'static str,
    pub rule: Rule,
    /// Unit of a number, such as `ms` or `bytes`, or empty.
    pub unit: &'static str,
    /// Description in one or two sentences, for comments and error messages.
    pub about: &'static str,
}

/// Maximum number of members in a configuration.
pub const MEMBERS_MAX: usize = 9;
pub const NODE_ID_MAX: u64 = 65_535;

const KIB: u64 = 1024;
pub const MIB: u64 = 1024 * KIB;
pub const GIB: u64 = 1024 * MIB;
pub const HOUR_MS: u64 = 3_600_000;
/// Largest limit of requests per minute.
pub const REQUESTS_MAX: u64 = 1_000_000_000;

/// The sections in the order of a file, each with the comment above it.
pub const SECTIONS: &[(&str, &str)] = &[
    ("node", "This process."),
    ("cluster", "The cluster this node belongs to: the same in the files of all nodes."),
    (
        "cluster.members",
        "The nodes the cluster begins with, the same list in all files. A node that is not in it joins later.",
    ),
    ("http", "What clients talk to."),
    ("peer", "What the other nodes talk to. Keep this port inside your network."),
    (
        "tls",
        "Certificates in PEM files, relative to this one; `agora init --tls` makes them. Without a certificate, a port \
         does not use TLS. Changed files are read within seconds.",
    ),
    ("acme", "A public certificate that the cluster orders and renews. The same in the files of all nodes."),
    (
        "keys",
        "Secrets. `agora init` makes strong ones; this file should be readable by the service alone. Every secret in \
         this file can also be { file = \"path\" } or { command = [\"program\", \"argument\"] }.",
    ),
    ("owner", "Who can sign in to the console of a new shop. The same in the files of all nodes."),
    (
        "shop",
        "The shop itself. name, currency, time_zone, rounding and order_ttl_ms apply until `PATCH /api/v2/settings` \
         changes them. They should be the same in the files of all nodes.",
    ),
    (
        "limits",
        "Requests that one client may send to this node in a minute; beyond it the answer is 429 RATE_LIMITED. 0 means \
         no limit.",
    ),
    ("raft", "Agreement. The defaults suit nodes in one region."),
    ("storage", "Rows on disk."),
    ("backup", "Backups and the archive of the log, the same in all files. `agora backup schedule` sets their times."),
    (
        "media",
        "Pictures. With the store s3, all nodes share a bucket; bucket, endpoint, region, prefix and key are the same \
         in all files.",
    ),
    ("webhooks", "The servers to which events are sent, the same in all files."),
    ("papers", "Labels and packing slips."),
    ("payments", "Calls to the payment providers, the same in all files. Their keys are entered in the console."),
    ("carriers", "Addresses of the tracking services, the same in all files. Their keys are entered in the console."),
    ("notifications", "E-mail, SMS and chat messages, the same in all files. The channels are entered in the console."),
    ("outbound", "How this node reaches payment providers, tracking and message services, webhooks and buckets."),
    ("log", "What the process writes to standard error, or to files."),
    ("traces", "Traces of sampled requests, for OpenTelemetry. The same in all files."),
    ("errors", "Reports of errors and panics, for Sentry or a compatible tracker."),
];

pub const fn number(
    section: &'static str,
    name: &'static str,
    default: u64,
    min: u64,
    max: u64,
    unit: &'static str,
    about: &'static str,
) -> Key {
    Key { section, name, rule: Rule::Number { default, min, max }, unit, about }
}

pub const fn key(section: &'static str, name: &'static str, rule: Rule, about: &'static str) -> Key {
    Key { section, name, rule, unit: "", about }
}

/// Whether a port with a certificate accepts connections without TLS.
const PLAIN: Rule = Rule::Choice { default: "refuse", allowed: &["refuse", "accept"] };

/// The keys of this file, and those of its modules.
const TABLES: &[&[Key]] = &[KEYS, stores::KEYS, operation::KEYS, telemetry::KEYS];

/// Returns all keys. Those of one section are in the order of a file.
pub fn all() -> impl Iterator<Item = &'static Key> + Clone {
    TABLES.iter().copied().flatten()
}

const KEYS: &[Key] = &[
    key(
        "node",
        "id",
        Rule::NumberGiven { max: NODE_ID_MAX },
        "Number of this node. Never used again in the life of a cluster, not even after the node was removed.",
    ),
    key("node", "data_dir", Rule::TextGiven, "Directory for everything this node keeps. Relative to this file."),
    number(
        "node",
        "worker_threads",
        2,
        1,
        256,
        "threads",
        "Threads that answer requests. Log, apply and agreement have threads of their own.",
    ),
    number(
        "node",
        "memory_bytes",
        0,
        0,
        64 * 1024 * GIB,
        "bytes",
        "Memory that this node should stay within; 0 means all that the host or its control group allows. Below 1 GB, \
         the default sizes of caches and queues shrink with it.",
    ),
    key(
        "cluster",
        "name",
        Rule::TextGiven,
        "Name of the cluster, a-z, 0-9 and '-'. Nodes of another name are refused.",
    ),
    key(
        "cluster",
        "lineage",
        Rule::Secret,
        "Identity of the cluster's history, 32 hex digits, drawn once. Nodes of another lineage are refused.",
    ),
    key("cluster.members", "id", Rule::NumberGiven { max: NODE_ID_MAX }, "Number of the node."),
    key("cluster.members", "peer", Rule::TextGiven, "host:port at which the other nodes reach it."),
    key("cluster.members", "http", Rule::TextGiven, "host:port at which clients reach it."),
    key("http", "listen", Rule::TextGiven, "host:port to listen on."),
    key(
        "http",
        "public",
        Rule::Text { default: "" },
        "Further addresses to listen on, for buyers, such as http://*:80 https://*:443. They redirect plain HTTP, and \
         need acme.domains or tls.http_certificate.",
    ),
    key(
        "http",
        "advertise",
        Rule::Text { default: "" },
        "host:port told to others. Empty: as in cluster.members, else as listen.",
    ),
    number("http", "body_bytes_max", MIB, KIB, 64 * MIB, "bytes", "Largest request body."),
    number(
        "http",
        "request_timeout_ms",
        10_000,
        100,
        HOUR_MS,
        "ms",
        "Time after which a request is answered, if need be with 'outcome unknown'.",
    ),
    number(
        "http",
        "header_timeout_ms",
        30_000,
        100,
        HOUR_MS,
        "ms",
        "Time a connection has to send the head of a request.",
    ),
    number(
        "http",
        "idle_timeout_ms",
        75_000,
        100,
        HOUR_MS,
        "ms",
        "Time a connection may stay idle between two requests. Longer than a load balancer in front keeps it, which is \
         60 s for most.",
    ),
    number(
        "http",
        "connections_max",
        12_000,
        16,
        1_000_000,
        "connections",
        "Connections open at once; beyond it new ones are closed. Fewer where the system allows too few open files.",
    ),
    key(
        "http",
        "cors_origins",
        Rule::Text { default: "" },
        "Sites whose pages may use the API from a browser, separated by spaces, such as https://shop.example.",
    ),
    key("peer", "listen", Rule::TextGiven, "host:port to listen on."),
    key(
        "tls",
        "http_certificate",
        Rule::Text { default: "" },
        "Certificate for clients, followed by those of intermediate CAs.",
    ),
    key("tls", "http_key", Rule::Text { default: "" }, "Private key of http_certificate."),
    key(
        "tls",
        "http_plain",
        PLAIN,
        "Whether clients may also speak plain HTTP, for example until all of them use https://.",
    ),
    key(
        "tls",
        "http_name",
        Rule::Text { default: "" },
        "Host name in http_certificate, if it does not contain the hosts in cluster.members. Nodes and commands expect \
         it in the certificate of each node.",
    ),
    key(
        "tls",
        "ca",
        Rule::Text { default: "" },
        "CA of the nodes. It signs peer_certificate and nothing outside this cluster. Nodes and commands also accept \
         it for https://, besides the CAs of the system.",
    ),
    key(
        "tls",
        "ca_key",
        Rule::Text { default: "" },
        "Private key of the CA of the nodes. With it, this node can invite hosts, and issues its own certificate for \
         each port that has none. Programs on this host may still speak plain HTTP to such a port.",
    ),
    key("tls", "peer_certificate", Rule::Text { default: "" }, "Certificate for connections between nodes."),
    key("tls", "peer_key", Rule::Text { default: "" }, "Private key of peer_certificate."),
    key(
        "tls",
        "peer_plain",
        PLAIN,
        "Whether nodes may also connect without TLS: only until all nodes have a certificate.",
    ),
    key(
        "acme",
        "domains",
        Rule::Text { default: "" },
        "Host names of the shop, separated by commas. Their ports 80 and 443 must lead to http.public or \
         http.listen. By giving any, you accept the terms of the authority.",
    ),
    key("acme", "email", Rule::Text { default: "" }, "Contact address for a new account at the authority."),
    key(
        "acme",
        "directory",
        Rule::Text { default: "https://acme-v02.api.letsencrypt.org/directory" },
        "ACME directory of the authority, which is called as [outbound] says.",
    ),
    key(
        "acme",
        "eab_key_id",
        Rule::Text { default: "" },
        "Key id for external account binding, if the authority requires it.",
    ),
    key("acme", "eab_hmac_key", Rule::OptionalSecret, "The HMAC key with that id, in base64."),
    key(
        "keys",
        "shop",
        Rule::Secret,
        "Bearer key for the shop's API. At least 32 characters. Environment: AGORA_SHOP_KEY.",
    ),
    key(
        "keys",
        "admin",
        Rule::Secret,
        "Bearer key for cluster administration and metrics. At least 32 characters. Environment: AGORA_ADMIN_KEY.",
    ),
    key(
        "keys",
        "peer",
        Rule::Secret,
        "What nodes prove to each other, 64 hex digits, the same in all files. Environment: AGORA_PEER_SECRET.",
    ),
    key("keys", "next_shop", Rule::OptionalSecret, "A second shop key. Environment: AGORA_NEXT_SHOP_KEY."),
    key("keys", "next_admin", Rule::OptionalSecret, "A second admin key. Environment: AGORA_NEXT_ADMIN_KEY."),
    key("keys", "next_peer", Rule::OptionalSecret, "For `agora keys install`. Environment: AGORA_NEXT_PEER_SECRET."),
    key(
        "owner",
        "email",
        Rule::Text { default: "" },
        "E-mail address of the first owner. It is only used until that owner signs in.",
    ),
    key(
        "owner",
        "password_hash",
        Rule::OptionalSecret,
        "Hash of the first owner's password, as `agora init` writes it.",
    ),
    key("shop", "name", Rule::Text { default: "Agora" }, "Name of the shop, as customers see it."),
    key("shop", "currency", Rule::Text { default: "CNY" }, "Currency of the shop, three capital letters."),
    key("shop", "time_zone", Rule::Text { default: "Asia/Shanghai" }, "Time zone of the shop, an IANA name."),
    key(
        "shop",
        "rounding",
        Rule::Choice { default: "HALF_EVEN", allowed: &["HALF_EVEN", "HALF_UP", "HALF_DOWN"] },
        "How amounts between two minor units are rounded.",
    ),
    number(
        "shop",
        "order_ttl_ms",
        900_000,
        ORDER_OVERTIME_MIN.ms,
        ORDER_OVERTIME_MAX.ms,
        "ms",
        "Time an unpaid order holds its stock before it is cancelled.",
    ),
    number(
        "shop",
        "live_entities_max",
        100_000,
        100,
        50_000_000,
        "entities",
        "SKUs, orders and accounts held in the leader's memory at once; the rest is loaded when asked for.",
    ),
    number("shop", "hosts", 2, 1, HOSTS_MAX as u64, "actors", "Actors that share the live entities of one kind."),
    number(
        "shop",
        "admission_max",
        4_096,
        1,
        1_000_000,
        "requests",
        "Writes being decided or waiting for their outcome at once, at most; fewer while they take long. Beyond it the \
         answer is 503 OVERLOADED. Carts, checkouts and payments are counted apart, up to twice as many.",
    ),
    number(
        "shop",
        "timer_tick_ms",
        200,
        10,
        3_600_000,
        "ms",
        "How often the leader looks for orders whose time ran out.",
    ),
    number(
        "limits",
        "shop_key_per_minute",
        0,
        0,
        REQUESTS_MAX,
        "requests",
        "For all programs that use keys.shop. Counting takes a lock, so 0 is best for many orders.",
    ),
    number("limits", "key_per_minute", 600_000, 0, REQUESTS_MAX, "requests", "For each key of a program."),
    number(
        "limits",
        "staff_per_minute",
        12_000,
        0,
        REQUESTS_MAX,
        "requests",
        "For each member of staff and each customer.",
    ),
    number(
        "limits",
        "address_per_minute",
        60_000,
        0,
        REQUESTS_MAX,
        "requests",
        "For each address without a valid key: pages of the shop, signing in, wrong keys. Lower it only when proxies is \
         right, because all visitors behind an unknown proxy share its limit.",
    ),
    number(
        "limits",
        "buyer_writes_per_minute",
        600,
        0,
        REQUESTS_MAX,
        "requests",
        "Writes, quotes and reads of carts of each customer, and of all guests at one address.",
    ),
    number(
        "limits",
        "coupon_guesses_per_minute",
        10,
        0,
        REQUESTS_MAX,
        "codes",
        "Unknown coupon codes from each customer and from each address, and as many invite codes.",
    ),
    number(
        "limits",
        "new_accounts_per_hour",
        120,
        0,
        REQUESTS_MAX,
        "accounts",
        "Registrations and new guests from each address.",
    ),
    number(
        "limits",
        "cart_kib_per_day",
        20_000,
        0,
        REQUESTS_MAX,
        "KiB",
        "Carts that each customer and each address may write in a shop that is set up. Each change counts in full.",
    ),
    number(
        "limits",
        "sockets_max",
        8_000,
        1,
        1_000_000,
        "sockets",
        "WebSockets and event streams that are open at once.",
    ),
    number(
        "limits",
        "sockets_per_client",
        100,
        0,
        1_000_000,
        "sockets",
        "WebSockets and event streams of each person, guest and key of a program.",
    ),
    number(
        "limits",
        "sockets_per_address",
        1_000,
        0,
        1_000_000,
        "sockets",
        "WebSockets of the buyers at each address.",
    ),
    number(
        "limits",
        "clients_max",
        100_000,
        100,
        10_000_000,
        "clients",
        "Clients whose requests are counted. Beyond it those that were silent longest are forgotten.",
    ),
    key(
        "limits",
        "proxies",
        Rule::Text { default: "" },
        "Proxies in front of this node, separated by spaces, such as 10.0.0.5 or 10.0.0.0/8. Only their X-Forwarded-For is \
         trusted.",
    ),
    key(
        "limits",
        "proxy_protocol",
        Rule::Text { default: "" },
        "Balancers that pass TCP through, written like proxies. They must send the PROXY protocol to http.public or, \
         without that, to http.listen.",
    ),
    number("raft", "heartbeat_ms", 100, 10, 60_000, "ms", "Interval of heartbeats."),
    number(
        "raft",
        "election_min_ms",
        300,
        20,
        120_000,
        "ms",
        "Shortest random part of the election timeout. At least twice the heartbeat.",
    ),
    number(
        "raft",
        "election_max_ms",
        500,
        30,
        240_000,
        "ms",
        "Longest random part, the silence before it, and the leader's lease. Above election_min_ms.",
    ),
    number("raft", "entry_count_max", 4_096, 1, 65_536, "transactions", "Transactions one log entry may hold."),
    number("raft", "entry_bytes_max", MIB, KIB, 8 * MIB, "bytes", "Size of one log entry."),
    number(
        "raft",
        "entries_in_flight_max",
        2,
        1,
        64,
        "entries",
        "Log entries on their way at once. More make smaller groups.",
    ),
    number("raft", "log_bytes_max", 256 * MIB, MIB, 64 * GIB, "bytes", "Log kept on disk."),
    number(
        "raft",
        "snapshot_log_bytes",
        64 * MIB,
        64 * KIB,
        64 * GIB,
        "bytes",
        "Log after which the rows are made durable, so that the log before may go. At most log_bytes_max.",
    ),
    number(
        "storage",
        "cache_bytes",
        64 * MIB,
        MIB,
        1024 * GIB,
        "bytes",
        "Blocks of rows kept in memory. Single rows take a quarter more.",
    ),
    number(
        "storage",
        "memtable_bytes",
        16 * MIB,
        MIB,
        4 * GIB,
        "bytes",
        "Rows gathered in memory before they are written as a sorted file, per keyspace. Applied rows first wait in \
         one buffer of four times this size, at most 64 MiB.",
    ),
    number(
        "storage",
        "journal_bytes_max",
        256 * MIB,
        64 * MIB,
        64 * GIB,
        "bytes",
        "Journals kept before memtables are written out because of them.",
    ),
    number(
        "storage",
        "free_bytes_min",
        256 * MIB,
        0,
        1024 * GIB,
        "bytes",
        "Free space below which this node's disk counts as full. Without a majority that has room, new writes get \
         507. 0 turns this off.",
    ),
    number(
        "storage",
        "free_bytes_warning",
        2 * GIB,
        0,
        1024 * GIB,
        "bytes",
        "Free space below which the log, the metrics and the console warn. At least twice free_bytes_min is used.",
    ),
    number(
        "storage",
        "report_file_rows",
        100_000,
        100,
        1_000_000,
        "rows",
        "Rows of the reports gathered in memory before they are written as files. Fewer make more files, and slower \
         reports.",
    ),
    key("storage", "encrypt", Rule::Flag, "Encrypts this node's files under keys.peer. It cannot be undone."),
    number(
        "storage",
        "rewrite_after_ms",
        6 * 24 * HOUR_MS,
        0,
        365 * 24 * HOUR_MS,
        "ms",
        "Maximum time from an erasure until a node rewrites its files without that data. 0 means never.",
    ),
    key(
        "webhooks",
        "private_networks",
        Rule::Choice { default: "refuse", allowed: &["refuse", "allow"] },
        "Whether receivers may be on this host or in a private network. If so, everybody who may create webhooks can \
         make the node send requests to servers there, and read their responses.",
    ),
    key(
        "papers",
        "font_dir",
        Rule::Text { default: "" },
        "Directory with fonts that are preferred to those of the system. Relative to this file.",
    ),
    key("payments", "wechat_url", Rule::Text { default: WECHAT_URL }, "Address of WeChat Pay."),
    key("payments", "alipay_url", Rule::Text { default: ALIPAY_URL }, "Address of Alipay or its sandbox."),
    key("payments", "stripe_url", Rule::Text { default: STRIPE_URL }, "Address of Stripe."),
    key("payments", "paypal_url", Rule::Text { default: PAYPAL_URL }, "Address of PayPal."),
    key("payments", "unionpay_url", Rule::Text { default: UNIONPAY_URL }, "Address of UnionPay."),
    number(
        "payments",
        "calls_max",
        32,
        1,
        512,
        "calls",
        "Concurrent calls to one provider. At 300 ms per call, 32 are about 100 a second. Raise it if your providers \
         allow more.",
    ),
    key("carriers", "sf_url", Rule::Text { default: SF_URL }, "Address of SF Express or its sandbox."),
    key("carriers", "kuaidi100_url", Rule::Text { default: KUAIDI100_URL }, "Address of Kuaidi100."),
    key(
        "notifications",
        "private_networks",
        Rule::Choice { default: "refuse", allowed: &["refuse", "allow"] },
        "Whether a mail server, SMS gateway or robot may be on this host or in a private network. If so, everybody \
         who may change channels can make the node send requests to servers there.",
    ),
    key(
        "notifications",
        "preview",
        Rule::Flag,
        "Whether channels may use the service PREVIEW, which sends nothing. Only for trying things out.",
    ),
    key("notifications", "aliyun_url", Rule::Text { default: ALIYUN_SMS_URL }, "Address of Aliyun's SMS service."),
    key(
        "notifications",
        "mini_program_url",
        Rule::Text { default: WECHAT_MESSAGES_URL },
        "Address of WeChat's API for messages and sign-in.",
    ),
    key("outbound", "proxy", Rule::OptionalSecret, "An HTTP proxy, such as http://user:password@proxy.internal:3128."),
    key(
        "outbound",
        "ca_file",
        Rule::Text { default: "" },
        "PEM file with CAs that are trusted besides the built-in public ones, relative to this file.",
    ),
    key("outbound", "ca", Rule::Text { default: "" }, "Further such CAs as PEM text, which all nodes can share."),
    key(
        "outbound",
        "time_witness",
        Rule::Text { default: "" },
        "A web server with a right clock. After a long stop or a jump of the clock, the shop asks it for the time, \
         beside its bucket, ACME authority and payment providers.",
    ),
    key("outbound", "vies_url", Rule::Text { default: VIES_URL }, "Address of VIES, which checks VAT ids, or mock."),
    key("outbound", "hmrc_url", Rule::Text { default: HMRC_URL }, "Address of HMRC's API."),
    key(
        "outbound",
        "hmrc_client_id",
        Rule::Text { default: "" },
        "Your application at HMRC, with which the shop checks British VAT numbers.",
    ),
    key("outbound", "hmrc_client_secret", Rule::OptionalSecret, "The secret of that application."),
    key(
        "outbound",
        "hmrc_vat_number",
        Rule::Text { default: "" },
        "Your own British VAT number. With it, HMRC gives a receipt for each check.",
    ),
    key(
        "log",
        "format",
        Rule::Choice { default: "json", allowed: &["json", "text"] },
        "One object per line, or lines for people.",
    ),
    key(
        "log",
        "level",
        Rule::Text { default: "info,openraft=error" },
        "error, warn, info, debug, trace or off, and per module: info,agora_raft=debug.",
    ),
];

pub fn find(section: &str, name: &str) -> Option<&'static Key> {
    all().find(|key| key.section == section && key.name == name)
}

pub fn names(section: &str) -> impl Iterator<Item = &'static str> + Clone {
    let section = section.to_owned();
    all().filter(move |key| key.section == section).map(|key| key.name)
}

/// Section, name and value of a key that does not have its default.
pub type Setting = (&'static str, &'static str, toml::Value);

/// Parses `section.key=value` from a command line. Bounds are checked when the file is read.
///
/// # Errors
/// A message that says what is wrong and what to write instead.
pub fn setting(text: &str) -> Result<Setting, String> {
    let wrong = || format!("{text:?} is not a setting: give section.key=value, as in raft.entries_in_flight_max=4");
    let (path, value) = text.split_once('=').ok_or_else(wrong)?;
    let (section, name) = path.trim().rsplit_once('.').ok_or_else(wrong)?;
    let key = find(section, name);
    let key = key.ok_or_else(|| format!("{section}.{name} is not a key of a configuration file"))?;
    let value = value.trim();
    match key.rule {
        Rule::Number { .. } => value
            .parse::<i64>()
            .map(|number| (key.section, key.name, number.into()))
            .map_err(|_| format!("{section}.{name} is {value:?}: give a whole number of {}", key.unit)),
        Rule::Flag => value
            .parse::<bool>()
            .map(|is_on| (key.section, key.name, is_on.into()))
            .map_err(|_| format!("{section}.{name} is {value:?}: give true or false")),
        Rule::Choice { .. } | Rule::Text { .. } => Ok((key.section, key.name, value.into())),
        Rule::OptionalSecret if section == "owner" => Ok((key.section, key.name, value.into())),
        Rule::NumberGiven { .. } | Rule::TextGiven | Rule::Secret | Rule::OptionalSecret => {
            Err(format!("{section}.{name} cannot be changed with --set"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_read_as_its_key_wants_it() {
        assert_eq!(setting("raft.entries_in_flight_max=4"), Ok(("raft", "entries_in_flight_max", 4.into())));
        assert_eq!(setting("notifications.preview=true"), Ok(("notifications", "preview", true.into())));
        assert_eq!(setting("log.level = debug"), Ok(("log", "level", "debug".into())));
        for wrong in
            ["raft.entries_in_flight_max", "raft=4", "raft.entries=4", "raft.entries_in_flight_max=x", "node.id=4"]
        {
            assert!(setting(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn every_key_is_complete_and_unique() {
        for (at, key) in all().enumerate() {
            assert!(
                SECTIONS.iter().any(|(section, _)| *section == key.section),
                "{}.{}: no such section",
                key.section,
                key.name
            );
            assert!(key.about.ends_with('.'), "{}.{}: the comment is no sentence", key.section, key.name);
            assert!(!all().take(at).any(|other| other.section == key.section && other.name == key.name));
            if let Rule::Number { default, min, max } = key.rule {
                assert!(min <= default && default <= max, "{}.{}: default outside its bounds", key.section, key.name);
                assert!(!key.unit.is_empty(), "{}.{}: a number without a unit", key.section, key.name);
            }
        }
    }
}
