//! The configuration of one node: read first, then validated into a type without invalid values.
//!
//! A node can be started with any [`Config`]. All problems of a file are reported together, so that
//! they can be corrected in one go. An unknown key is a problem, and its message names the most
//! similar known key. A value that is valid but probably a mistake causes a warning. Secrets may
//! come from the environment, another file or a command.

mod acme;
pub mod backup;
pub mod keys;
mod level;
mod limits;
mod media;
pub mod moved;
pub mod operation;
pub mod previous;
pub mod private_file;
mod public;
mod reader;
pub mod recovery;
mod secrets;
mod services;
pub mod shared;
mod shop;
mod sources;
mod telemetry;
mod tls;
pub mod values;
pub mod write;

use std::{
    collections::BTreeSet,
    fmt, io,
    path::{Path, PathBuf},
};

pub use acme::AcmeSettings;
use agora_api::{BackupConfig, FirstOwner, LimitsConfig, NotificationsConfig, PublicAddress, ServiceUrls};
pub use agora_client::address::{Address, BadAddress};
use agora_domain::shop::GeneralSettings;
pub use media::MediaSettings;
use reader::ConfigReader;
use secrets::{KEY_CHARS_MIN, KEY_DISTINCT_MIN, bearer_key, check_next_keys, first_owner, from_hex, peer_secret};
pub use telemetry::{IngestAddress, LogFileSettings, TelemetrySettings};
pub use tls::{IssuerSettings, PortTls, TlsSettings};
use values::EffectiveValues;

pub const SERVICE_FOLDER: &str = "/etc/agora";
pub const SERVICE_DATA: &str = "/var/lib/agora";
pub const SERVICE_FILE: &str = "/etc/agora/node.toml";
/// Placeholder for secrets in the example files. It is rejected.
pub const PLACEHOLDER: &str = "run-agora-init-to-make-this-secret";

/// A secret that is hidden in debug output.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// A node of the cluster's first membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberConfig {
    /// Node id, from 1.
    pub id: u64,
    /// Address for connections from other nodes.
    pub peer: Address,
    /// Address for clients.
    pub http: Address,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// One JSON object per line.
    Json,
    /// Lines for people.
    Text,
}

/// A valid configuration. Times are in milliseconds, sizes in bytes.
#[derive(Clone, Debug)]
pub struct Config {
    /// The file from which it was read.
    pub path: PathBuf,
    /// This node's id, from 1.
    pub node_id: u64,
    /// Directory for everything that this node stores. It is relative to the working directory, not
    /// to the file.
    pub data_dir: PathBuf,
    /// Number of threads that process requests.
    pub worker_threads: usize,
    /// Memory budget, in bytes; 0 means the limit of the host or the control group.
    pub memory_bytes: u64,
    /// Name of the cluster.
    pub cluster: String,
    /// Identity of the cluster's history.
    pub lineage: u128,
    /// The cluster's first members. Their ids and addresses are unique.
    pub members: Vec<MemberConfig>,
    pub http: Http,
    /// Address to listen on for other nodes.
    pub peer_listen: Address,
    /// Bearer key of the shop.
    pub shop_key: Secret,
    /// Bearer key of cluster administration.
    pub admin_key: Secret,
    /// Secret with which nodes authenticate each other.
    pub peer_secret: [u8; 32],
    pub next_keys: NextKeys,
    pub tls: TlsSettings,
    pub acme: AcmeSettings,
    /// The owner who is created at the first use of the printed password.
    pub first_owner: Option<FirstOwner>,
    pub shop: ShopSettings,
    /// Number of requests that clients may send.
    pub limits: LimitsConfig,
    pub raft: RaftSettings,
    pub storage: StorageSettings,
    pub backup: BackupConfig,
    pub media: MediaSettings,
    pub webhooks_reach_private_networks: bool,
    /// Directories with fonts for papers: the configured one, then those of the system.
    pub font_dirs: Vec<PathBuf>,
    pub services: ServiceUrls,
    pub payment_calls_max: usize,
    pub notifications: NotificationsConfig,
    pub telemetry: TelemetrySettings,
    pub log_format: LogFormat,
    /// A valid filter directive for the logging library.
    pub log_level: String,
    pub operation: operation::OperationSettings,
    pub values: EffectiveValues,
    /// Whether the file itself contains a secret.
    pub has_secrets: bool,
    /// Warnings about valid values that are probably mistakes, for the log.
    pub warnings: Vec<String>,
    /// The warnings about shared values that this node ignores or has lost.
    pub shared_faults: Vec<String>,
    /// Whether `http.public` is ignored, because the shared settings lack the shop's domain.
    pub has_lost_domain: bool,
}

/// The keys that are valid beside the others during a change.
#[derive(Clone, Debug)]
pub struct NextKeys {
    pub shop: Option<Secret>,
    pub admin: Option<Secret>,
    pub peer: Option<[u8; 32]>,
}

/// Section `[http]`.
#[derive(Clone, Debug)]
pub struct Http {
    /// Address to listen on.
    pub listen: Address,
    /// Further addresses to listen on, for buyers.
    pub public: Vec<PublicAddress>,
    /// Address that other nodes and clients receive.
    pub advertise: Address,
    /// Maximum size of a request body.
    pub body_bytes_max: usize,
    /// Time after which a request is answered, even if its outcome is unknown.
    pub request_timeout_ms: u64,
    /// Time within which a connection must send the head of a request.
    pub header_timeout_ms: u64,
    /// Time after which an idle connection is closed.
    pub idle_timeout_ms: u64,
    /// Maximum number of open connections.
    pub connections_max: usize,
    /// Origins of pages that may use the API from a browser.
    pub cors_origins: Vec<String>,
}

/// Section `[shop]`.
#[derive(Clone, Debug)]
pub struct ShopSettings {
    /// Settings that apply until clients change them, except the time to pay an order.
    pub general: GeneralSettings,
    /// Time after which an unpaid order is cancelled.
    pub order_ttl_ms: u64,
    /// Maximum number of entities in the leader's memory.
    pub live_entities_max: usize,
    /// Number of actors that share the live entities of one kind.
    pub hosts: usize,
    /// Maximum number of writes that are being decided or wait for their outcome.
    pub admission_max: u64,
    /// Interval at which the leader checks for expired orders.
    pub timer_tick_ms: u64,
}

/// Section `[raft]`. Invariants: `heartbeat_ms` × 2 ≤ `election_min_ms` < `election_max_ms`, and
/// `snapshot_log_bytes` ≤ `log_bytes_max`.
#[derive(Clone, Debug)]
pub struct RaftSettings {
    /// Interval between heartbeats.
    pub heartbeat_ms: u64,
    /// Minimum of the random part of the election timeout.
    pub election_min_ms: u64,
    /// Maximum of the random part of the election timeout, the silence before it, and the leader's
    /// lease.
    pub election_max_ms: u64,
    /// Maximum number of transactions in a log entry.
    pub entry_count_max: usize,
    /// Maximum size of a log entry.
    pub entry_bytes_max: usize,
    /// Maximum number of log entries in flight.
    pub entries_in_flight_max: usize,
    /// Maximum size of the log on disk.
    pub log_bytes_max: u64,
    /// Size of the log after which the rows are made durable, so that older entries can be deleted.
    pub snapshot_log_bytes: u64,
}

/// Section `[storage]`.
#[derive(Clone, Debug)]
pub struct StorageSettings {
    /// Size of the block cache.
    pub cache_bytes: u64,
    /// Size at which a memtable is written as a sorted file, per keyspace.
    pub memtable_bytes: u64,
    /// Size of the journals above which memtables are flushed to delete them.
    pub journal_bytes_max: u64,
    pub free_bytes_min: u64,
    pub free_bytes_warning: u64,
    /// Number of facts in memory at which they are written as files.
    pub report_file_rows: usize,
    pub policy: agora_api::DiskPolicy,
}

/// All problems of a configuration file.
#[derive(Debug)]
pub struct ConfigError {
    path: PathBuf,
    problems: Vec<ConfigProblem>,
    pub values: EffectiveValues,
}

#[derive(Debug)]
pub struct ConfigProblem {
    /// The key to correct, such as `http.listen`. Empty if the problem concerns a whole file.
    key: String,
    text: String,
}

impl From<String> for ConfigProblem {
    fn from(text: String) -> Self {
        Self { key: String::new(), text }
    }
}

impl ConfigError {
    /// The problems of the file `path`, or of files that it names.
    pub fn new(path: &Path, problems: Vec<String>) -> ConfigError {
        let problems = problems.into_iter().map(ConfigProblem::from).collect();
        ConfigError { path: path.to_owned(), problems, values: EffectiveValues::default() }
    }

    fn of_key(path: &Path, key: &str, text: String) -> ConfigError {
        ConfigError {
            problems: vec![ConfigProblem { key: key.to_owned(), text }],
            ..ConfigError::new(path, Vec::new())
        }
    }

    pub fn problems(&self) -> Vec<String> {
        self.problems.iter().map(|problem| problem.text.clone()).collect()
    }

    /// Returns the key of each problem.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.problems.iter().map(|problem| problem.key.as_str())
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = if self.problems.len() == 1 { "problem" } else { "problems" };
        write!(f, "{}: {} {plural}", self.path.display(), self.problems.len())?;
        for problem in &self.problems {
            write!(f, "\n  - {}", problem.text)?;
        }
        Ok(())
    }
}

impl std::error::Error for ConfigError {}

impl Config {
    /// Reads and validates a file, with the shared values in its node's cache.
    pub fn load(path: &Path) -> Result<Config, ConfigError> {
        shared::load(path, &read_table(path)?, "")
    }

    /// Validates the text of a file with these shared values, all of which must be valid.
    pub fn parse_with(path: &Path, text: &str, values: &shared::SharedValues) -> Result<Config, ConfigError> {
        shared::strict(path, &parse_table(path, text)?, values)
    }

    /// Reads only what a command needs to reach the nodes. All other values are the defaults.
    pub fn load_access(path: &Path) -> Option<Config> {
        let mut table = read_table(path).ok()?;
        // An unknown section remains a problem: a misspelt [tls] must not send the key as plain text.
        for (section, _) in keys::SECTIONS {
            if !["cluster", "peer", "keys", "tls", "acme"].contains(section)
                && let Some(toml::Value::Table(values)) = table.get_mut(*section)
            {
                let needed = ["id", "data_dir", "listen", "advertise", "public"];
                *values =
                    std::mem::take(values).into_iter().filter(|(name, _)| needed.contains(&name.as_str())).collect();
            }
        }
        shared::load(path, &table, "acme.").ok()
    }

    /// Validates the text of a file. `env` returns the value of an environment variable, if it is
    /// set.
    pub fn parse(path: &Path, text: &str, env: &dyn Fn(&str) -> Option<String>) -> Result<Config, ConfigError> {
        Config::of_table(path, &parse_table(path, text)?, env)
    }

    fn of_table(path: &Path, table: &toml::Table, env: &dyn Fn(&str) -> Option<String>) -> Result<Config, ConfigError> {
        let mut reader = ConfigReader::new(table, path.parent().unwrap_or(Path::new("")));
        let config = validate(path, &mut reader, env);
        reader.refuse_unknown();
        let mut values = EffectiveValues::of(&reader, env);
        let problems = reader.into_problems();
        match config {
            Some(config) if problems.is_empty() => {
                values.show_derived("http.advertise", &config.http.advertise);
                values.show_derived("http.idle_timeout_ms", &config.http.idle_timeout_ms);
                Ok(Config { values, has_secrets: has_secrets(table), ..config })
            }
            _ => {
                let masked =
                    |problem: ConfigProblem| ConfigProblem { text: values.without_keys(problem.text), ..problem };
                let problems = problems.into_iter().map(masked).collect();
                Err(ConfigError { path: path.to_owned(), problems, values })
            }
        }
    }

    pub fn is_service(&self) -> bool {
        self.path == Path::new(SERVICE_FILE)
    }

    /// Returns this node's entry in `members`, or `None` for a node that joins later.
    pub fn own_member(&self) -> Option<&MemberConfig> {
        self.members.iter().find(|member| member.id == self.node_id)
    }
}

/// Returns an environment variable. Service managers and shells often pass an unset one as an empty one.
fn variable(name: &str) -> Option<String> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(|value| value.to_string_lossy().into_owned())
}

pub(crate) fn read_table(path: &Path) -> Result<toml::Table, ConfigError> {
    parse_table(path, &read(path).map_err(|problem| ConfigError::new(path, vec![problem]))?)
}

fn parse_table(path: &Path, text: &str) -> Result<toml::Table, ConfigError> {
    text.parse().map_err(|error| ConfigError::new(path, vec![not_toml(text, &error)]))
}

fn has_secrets(file: &toml::Table) -> bool {
    let reader = ConfigReader::new(file, Path::new(""));
    let is_secret =
        |key: &&keys::Key| key.section == "keys" || key.rule == keys::Rule::OptionalSecret && key.section != "owner";
    keys::all().filter(is_secret).any(|key| reader.holds_secret(key.section, key.name))
}

/// Returns the text of a file. An error says why it cannot be read and what to do.
fn read(path: &Path) -> Result<String, String> {
    let bytes = std::fs::read(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            "does not exist: `agora init` writes configuration files, and `agora restore FILE` a lost one of a shop"
                .to_owned()
        }
        io::ErrorKind::IsADirectory => "is a directory: name a file in it, such as n1.toml".to_owned(),
        io::ErrorKind::PermissionDenied => {
            "cannot be read: permission denied; the user that runs agora must own the file".to_owned()
        }
        _ => format!("cannot be read: {error}"),
    })?;
    String::from_utf8(bytes).map_err(|_| "is not UTF-8 text: save it with the encoding UTF-8".to_owned())
}

/// Describes a TOML syntax error with its line number. The line itself is not shown, unlike in the
/// parser's own message: it may contain a secret, and this message is logged.
fn not_toml(text: &str, error: &toml::de::Error) -> String {
    let start = error.span().map_or(0, |span| span.start).min(text.len());
    let line = text.as_bytes()[..start].iter().filter(|byte| **byte == b'\n').count() + 1;
    let why = match error.message().trim_end() {
        "duplicate key" => "this key or section is in the file twice".to_owned(),
        why => why.replace('\n', "; "),
    };
    let is_typeset = |letter: char| !letter.is_ascii() && letter.is_whitespace() || "“”‘’＝".contains(letter);
    let typeset = text.lines().nth(line - 1).and_then(|line| line.chars().find(|letter| is_typeset(*letter)));
    let hint = typeset.map(|letter| format!("; it has U+{:04X}: use plain spaces, quotes and =", u32::from(letter)));
    format!("is not TOML: line {line}: {why}{}", hint.unwrap_or_default())
}

/// Reads all values of the file. Returns `None` if one is missing or invalid; the reader has then
/// recorded the problem.
fn validate(path: &Path, reader: &mut ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>) -> Option<Config> {
    let node_id = reader.number("node", "id");
    let data_dir = data_dir(reader);
    let worker_threads = reader.size("node", "worker_threads");
    let memory_bytes = reader.number("node", "memory_bytes");
    let cluster = cluster_name(reader);
    let lineage = lineage(reader);
    let members = members(reader);
    let own = members.as_ref().and_then(|members| members.iter().find(|member| Some(member.id) == node_id));
    let http_listen = listen(reader, "http");
    let http_advertise = advertise(reader, http_listen.as_ref(), own.map(|own| &own.http));
    let peer_listen = listen(reader, "peer");
    if let (Some(http), Some(peer)) = (&http_listen, &peer_listen)
        && http.overlaps(peer)
    {
        reader
            .problem("http.listen", format!("http.listen is {http} and peer.listen is {peer}: give each its own port"));
    }
    let public = public::addresses(reader, [http_listen.as_ref(), peer_listen.as_ref()]);
    let has_public = public.as_ref().map(|addresses| !addresses.is_empty());
    let shop_key = bearer_key(reader, "shop", "AGORA_SHOP_KEY", env);
    let admin_key = bearer_key(reader, "admin", "AGORA_ADMIN_KEY", env);
    let [peer_secret, next_peer] = [("peer", "AGORA_PEER_SECRET"), ("next_peer", "AGORA_NEXT_PEER_SECRET")]
        .map(|(name, variable)| peer_secret(reader, name, variable, env));
    let next_keys = NextKeys {
        shop: bearer_key(reader, "next_shop", "AGORA_NEXT_SHOP_KEY", env),
        admin: bearer_key(reader, "next_admin", "AGORA_NEXT_ADMIN_KEY", env),
        peer: next_peer.filter(|next| Some(*next) != peer_secret),
    };
    check_next_keys(reader, &next_keys, [&shop_key, &admin_key], peer_secret);
    if shop_key.is_some() && shop_key == admin_key {
        reader.problem(
            "keys.shop",
            "keys.shop and keys.admin are equal: give each its own, `agora init` makes strong ones",
        );
    }
    for (name, key) in [("keys.shop", &shop_key), ("keys.admin", &admin_key)] {
        if peer_secret.is_some() && key.as_ref().and_then(|key| from_hex(key.reveal())) == peer_secret {
            reader.warning(format!(
                "{name} and keys.peer are equal, so every client that knows one can join the cluster: give each its own"
            ));
        }
    }
    let http = (|| {
        Some(Http {
            listen: http_listen?,
            public: public?,
            advertise: http_advertise?,
            body_bytes_max: reader.size("http", "body_bytes_max")?,
            request_timeout_ms: reader.number("http", "request_timeout_ms")?,
            header_timeout_ms: reader.number("http", "header_timeout_ms")?,
            idle_timeout_ms: idle_timeout_ms(reader)?,
            connections_max: reader.size("http", "connections_max")?,
            cors_origins: cors_origins(reader)?,
        })
    })();
    let folder = path.parent().unwrap_or(Path::new(""));
    let tls = tls::tls(reader, folder, http.as_ref().map(|http| http.advertise.host()));
    let acme = acme::acme(reader, tls.as_ref(), has_public);
    let first_owner = first_owner(reader);
    let shop = shop::shop(reader);
    let limits = limits::limits(reader);
    let raft = raft(reader);
    let storage = storage(reader);
    let services = services::urls(reader, folder);
    let outbound = services.as_ref().map(|services| services.client.clone()).unwrap_or_default();
    let backup = backup::backup(reader, env, &outbound, path, data_dir.as_deref(), raft.as_ref(), storage.as_ref());
    let media = media::media(reader, env, &outbound);
    let private_webhooks = reader.text("webhooks", "private_networks").map(|choice| choice == "allow");
    let font_dirs = font_dirs(reader, folder);
    let payment_calls_max = reader.size("payments", "calls_max");
    let notifications = services::notifications(reader);
    let telemetry = telemetry::telemetry(reader, folder);
    let log_format =
        reader.text("log", "format").map(|word| if word == "text" { LogFormat::Text } else { LogFormat::Json });
    let log_level = log_level(reader);
    let operation = operation::operation(reader, env);
    let data_dir = folder.join(data_dir?);
    Some(Config {
        path: path.to_owned(),
        node_id: node_id?,
        data_dir,
        worker_threads: worker_threads?,
        memory_bytes: memory_bytes?,
        cluster: cluster?,
        lineage: lineage?,
        members: members?,
        http: http?,
        peer_listen: peer_listen?,
        shop_key: shop_key?,
        admin_key: admin_key?,
        peer_secret: peer_secret?,
        next_keys,
        tls: tls?,
        acme: acme?,
        first_owner: first_owner?,
        shop: shop?,
        limits: limits?,
        raft: raft?,
        storage: storage?,
        backup: backup?,
        media: media?,
        webhooks_reach_private_networks: private_webhooks?,
        font_dirs: font_dirs?,
        services: services?,
        payment_calls_max: payment_calls_max?,
        notifications: notifications?,
        telemetry: telemetry?,
        log_format: log_format?,
        log_level: log_level?,
        operation: operation?,
        values: EffectiveValues::default(),
        has_secrets: false,
        shared_faults: Vec::new(),
        has_lost_domain: false,
        warnings: reader.take_warnings(),
    })
}

/// Returns the idle timeout. Files older than `idle_timeout_ms` set `header_timeout_ms` for both
/// purposes, so a value that was raised for a load balancer still applies.
fn idle_timeout_ms(reader: &mut ConfigReader<'_>) -> Option<u64> {
    let idle_ms = reader.number("http", "idle_timeout_ms")?;
    if reader.has("http", "idle_timeout_ms") {
        return Some(idle_ms);
    }
    Some(idle_ms.max(reader.number("http", "header_timeout_ms")?))
}

fn font_dirs(reader: &mut ConfigReader<'_>, folder: &Path) -> Option<Vec<PathBuf>> {
    let own = reader.text("papers", "font_dir")?;
    let own = (!own.is_empty()).then(|| folder.join(own));
    Some(own.into_iter().chain(["/usr/local/share/fonts", "/usr/share/fonts"].map(PathBuf::from)).collect())
}

fn cors_origins(reader: &mut ConfigReader<'_>) -> Option<Vec<String>> {
    let text = reader.text("http", "cors_origins")?;
    let origins: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
    if let Some(wrong) = origins.iter().find(|origin| !agora_api::is_origin(origin)) {
        reader.problem("http.cors_origins", format!(
            "http.cors_origins contains {wrong:?}: give scheme and host in lower case and nothing after them, such as \
             https://shop.example"
        ));
        return None;
    }
    Some(origins)
}

fn data_dir(reader: &mut ConfigReader<'_>) -> Option<String> {
    let dir = reader.text("node", "data_dir")?;
    if dir.starts_with('~') || dir.contains('$') {
        reader.warning(format!(
            "node.data_dir is {dir:?} and is taken literally: only a shell replaces `~` and `$`, so write the whole path"
        ));
    }
    Some(dir)
}

fn cluster_name(reader: &mut ConfigReader<'_>) -> Option<String> {
    let name = reader.text("cluster", "name")?;
    let good = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if name.is_empty() || name.len() > 64 || !name.chars().all(good) {
        reader.problem("cluster.name", format!("cluster.name is {name:?}: give 1 to 64 of a-z, 0-9 and '-'"));
        return None;
    }
    Some(name)
}

fn lineage(reader: &mut ConfigReader<'_>) -> Option<u128> {
    let text = reader.text("cluster", "lineage")?;
    if text == PLACEHOLDER {
        reader.problem(
            "cluster.lineage",
            "cluster.lineage is still the placeholder: run `agora init` to make a configuration of your own",
        );
        return None;
    }
    let value = if text.len() == 32 { u128::from_str_radix(&text, 16).ok().filter(|value| *value != 0) } else { None };
    if value.is_none() {
        reader.problem("cluster.lineage", "cluster.lineage is not 32 hex digits: run `agora init` to make one");
    }
    value
}

fn members(reader: &mut ConfigReader<'_>) -> Option<Vec<MemberConfig>> {
    let before = reader.problem_count();
    let mut members: Vec<MemberConfig> = Vec::new();
    let tables = reader.members()?;
    if tables.is_empty() || tables.len() > keys::MEMBERS_MAX {
        reader.problem(
            "cluster.members",
            format!("cluster.members has {} nodes: give 1 to {}", tables.len(), keys::MEMBERS_MAX),
        );
    }
    let mut ids = BTreeSet::new();
    let mut addresses = BTreeSet::new();
    for at in 0..tables.len() {
        let Some(id) = reader.member_number(at, "id") else { continue };
        let peer = reader.member_text(at, "peer").and_then(|text| address(reader, "cluster.members.peer", &text));
        let http = reader.member_text(at, "http").and_then(|text| address(reader, "cluster.members.http", &text));
        let (Some(peer), Some(http)) = (peer, http) else { continue };
        if !ids.insert(id) {
            reader.problem(
                "cluster.members",
                format!("cluster.members names node {id} twice: every node has its own id"),
            );
        }
        for address in [&peer, &http] {
            if address.is_wildcard() {
                reader.problem("cluster.members", format!(
                    "cluster.members gives {address} for node {id}, to which other nodes cannot connect: give its host name or IP address"
                ));
            }
            if !addresses.insert(address.to_string()) {
                reader.problem(
                    "cluster.members",
                    format!("cluster.members names {address} twice: every port has its own address"),
                );
            }
        }
        members.push(MemberConfig { id, peer, http });
    }
    (reader.problem_count() == before).then_some(members)
}

fn address(reader: &mut ConfigReader<'_>, key: &str, text: &str) -> Option<Address> {
    text.parse().map_err(|error: BadAddress| reader.problem(key, format!("{key} is {text:?}: {error}"))).ok()
}

/// Returns the address to listen on, from the section `http` or `peer`.
fn listen(reader: &mut ConfigReader<'_>, section: &str) -> Option<Address> {
    let text = reader.text(section, "listen")?;
    address(reader, &format!("{section}.listen"), &text)
}

/// Returns the advertised HTTP address: `http.advertise`, else the address in `cluster.members`,
/// else the one to listen on.
fn advertise(reader: &mut ConfigReader<'_>, listen: Option<&Address>, own: Option<&Address>) -> Option<Address> {
    let text = reader.text("http", "advertise")?;
    if text.is_empty() {
        let told = own.or(listen)?;
        if told.is_wildcard() {
            reader.problem("http.advertise", format!(
                "http.advertise is empty and http.listen is {told}, to which others cannot connect: give the address at which they reach this node"
            ));
            return None;
        }
        return Some(told.clone());
    }
    let told = address(reader, "http.advertise", &text)?;
    if let Some(own) = own.filter(|own| **own != told) {
        reader.problem(
            "http.advertise",
            format!("http.advertise is {told}, but cluster.members says {own}: make them equal, or leave it empty"),
        );
    }
    Some(told)
}

fn raft(reader: &mut ConfigReader<'_>) -> Option<RaftSettings> {
    let heartbeat_ms = reader.number("raft", "heartbeat_ms");
    let election_min_ms = reader.number("raft", "election_min_ms");
    let election_max_ms = reader.number("raft", "election_max_ms");
    let entry_count_max = reader.size("raft", "entry_count_max");
    let entry_bytes_max = reader.size("raft", "entry_bytes_max");
    let entries_in_flight_max = reader.size("raft", "entries_in_flight_max");
    let log_bytes_max = reader.number("raft", "log_bytes_max");
    let snapshot_log_bytes = reader.number("raft", "snapshot_log_bytes");
    let settings = RaftSettings {
        heartbeat_ms: heartbeat_ms?,
        election_min_ms: election_min_ms?,
        election_max_ms: election_max_ms?,
        entry_count_max: entry_count_max?,
        entry_bytes_max: entry_bytes_max?,
        entries_in_flight_max: entries_in_flight_max?,
        log_bytes_max: log_bytes_max?,
        snapshot_log_bytes: snapshot_log_bytes?,
    };
    if settings.election_min_ms < 2 * settings.heartbeat_ms {
        reader.problem(
            "raft.election_min_ms",
            format!(
                "raft.election_min_ms is {}: give at least twice raft.heartbeat_ms, {}",
                settings.election_min_ms,
                2 * settings.heartbeat_ms
            ),
        );
    }
    if settings.election_max_ms <= settings.election_min_ms {
        reader.problem(
            "raft.election_max_ms",
            format!(
                "raft.election_max_ms is {}: give more than raft.election_min_ms, {}",
                settings.election_max_ms, settings.election_min_ms
            ),
        );
    }
    if settings.snapshot_log_bytes > settings.log_bytes_max {
        reader.problem(
            "raft.snapshot_log_bytes",
            format!(
                "raft.snapshot_log_bytes is {}: give at most raft.log_bytes_max, {}",
                settings.snapshot_log_bytes, settings.log_bytes_max
            ),
        );
    }
    Some(settings)
}

fn storage(reader: &mut ConfigReader<'_>) -> Option<StorageSettings> {
    let cache_bytes = reader.number("storage", "cache_bytes");
    let memtable_bytes = reader.number("storage", "memtable_bytes");
    let journal_bytes_max = reader.number("storage", "journal_bytes_max");
    let free_bytes_min = reader.number("storage", "free_bytes_min");
    let free_bytes_warning = reader.number("storage", "free_bytes_warning");
    let report_file_rows = reader.size("storage", "report_file_rows");
    let encrypts = reader.flag("storage", "encrypt");
    let rewrite_after_ms = reader.number("storage", "rewrite_after_ms");
    Some(StorageSettings {
        cache_bytes: cache_bytes?,
        memtable_bytes: memtable_bytes?,
        journal_bytes_max: journal_bytes_max?,
        free_bytes_min: free_bytes_min?,
        free_bytes_warning: free_bytes_warning?,
        report_file_rows: report_file_rows?,
        policy: agora_api::DiskPolicy { encrypts: encrypts?, rewrite_after_ms: rewrite_after_ms? },
    })
}

fn log_level(reader: &mut ConfigReader<'_>) -> Option<String> {
    let text = reader.text("log", "level")?;
    match level::read(&text) {
        Ok(level) => {
            for word in level.taken_for_modules {
                reader.warning(format!("log.level: {word:?} is not a level and is taken for the name of a module"));
            }
            Some(level.filter)
        }
        Err(problem) => {
            reader.problem("log.level", format!("log.level {problem}"));
            None
        }
    }
}

#[cfg(test)]
mod tests;
