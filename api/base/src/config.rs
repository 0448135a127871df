//! Settings of the API.

use std::{fmt, path::PathBuf, sync::Arc};

use agora_connectors::{HmrcAccess, OutboundClient};
use agora_media::{
    download::DownloadRules,
    s3::S3Settings,
    store::{MediaMemory, MediaStore},
    worker::PictureProgram,
};
use agora_raft::{Net, TcpNet};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    access::limits::LimitsConfig,
    https::{Expiry, Https, PublicAddress, PublicPort, TlsServer},
    keyring::Keyring,
};

/// The keys in a node's configuration. Each list has the key, and then its successor if there is one.
#[derive(Clone)]
pub struct ConfiguredKeys {
    pub shop: Vec<String>,
    pub admin: Vec<String>,
    pub peer: Vec<String>,
}

/// Reads the configuration again, which may block. An error contains no secret.
pub type ReadKeys = Arc<dyn Fn() -> Result<ConfiguredKeys, String> + Send + Sync>;

#[derive(Clone)]
pub struct ApiConfig {
    /// Bearer key for the endpoints of the shop.
    pub shop_key: String,
    /// Bearer key for cluster administration and metrics.
    pub admin_key: String,
    /// A second key of the shop, while clients change to it.
    pub next_shop_key: Option<String>,
    pub next_admin_key: Option<String>,
    pub keyring: Keyring,
    /// `None` if the keys of the configuration cannot change while the node runs.
    pub read_keys: Option<ReadKeys>,
    /// The owner who is created at the first use of the printed password.
    pub first_owner: Option<FirstOwner>,
    /// Origins of pages that may use the API from a browser, such as `https://shop.example`.
    pub cors_origins: Vec<String>,
    /// Maximum size of a request body, in bytes. Default: 1 MiB.
    pub body_bytes_max: usize,
    /// Maximum length of path and query, in bytes. Default: 8 KiB.
    pub uri_bytes_max: usize,
    /// Maximum time for a write, in milliseconds. If its outcome is not known by then, the response
    /// is 504. Default: 10 s.
    pub request_timeout_ms: u64,
    /// Maximum time for which a read waits for the requested freshness, in milliseconds. An
    /// election takes about a second; after a longer wait, another node is more likely to succeed.
    /// Default: 3 s.
    pub read_timeout_ms: u64,
    /// Maximum time for receiving a request body, in milliseconds. Default: 10 s.
    pub body_timeout_ms: u64,
    /// Maximum time for receiving a request's head, in milliseconds. Default: 30 s.
    pub header_timeout_ms: u64,
    /// Time after which an idle connection is closed, in milliseconds. Most load balancers keep
    /// idle connections for 60 s; a longer time here ensures that they never use a connection that
    /// is about to close. Default: 75 s.
    pub idle_timeout_ms: u64,
    /// Time after which a connection is closed if the client does not read its response, in
    /// milliseconds. Default: 30 s.
    pub write_timeout_ms: u64,
    /// Interval between the pings of a WebSocket, in milliseconds. Default: 20 s.
    pub ping_interval_ms: u64,
    /// Maximum number of open connections; further ones are closed at once. Default: 12,000.
    pub connections_max: usize,
    /// Maximum number of waiting long polls of the change feed; further ones return at once. As
    /// many requests again may wait for payments. Default: 4,096.
    pub polls_max: usize,
    /// Maximum time for requests in progress when the node stops, in milliseconds. Default: 10 s.
    pub drain_timeout_ms: u64,
    /// `None` means plain HTTP, and that other nodes speak it too.
    pub https: Option<Arc<dyn Https>>,
    /// The addresses for buyers, which require HTTPS whatever `https` is.
    pub public_addresses: Vec<PublicAddress>,
    pub public_tls: Option<Arc<dyn TlsServer>>,
    /// `None` orders no public certificate.
    pub acme: Option<AcmeConfig>,
    /// Connects to the HTTP ports of other nodes if `https` is `None`. The shop's own network may be
    /// encrypted for peers, so only the simulation uses the same one here.
    pub net: Arc<dyn Net>,
    /// The certificates whose expiry is a metric.
    pub certificates: Option<Arc<dyn Expiry>>,
    /// The values at the start. The cluster subject has the store and the keys in force.
    pub backups: BackupConfig,
    pub media: MediaConfig,
    /// The files of lists and search. `None`, the default, keeps them in memory.
    pub views: Option<agora_views::ViewHome>,
    /// Directory for the files that reports read. `None`, the default, keeps them in memory.
    pub reports_dir: Option<PathBuf>,
    /// Number of facts in memory at which they become files. Default: 100,000.
    pub report_file_rows: usize,
    pub absence: AbsenceLimits,
    /// Whether the receivers of webhooks may be on this computer or in a private network.
    pub webhooks_reach_private_networks: bool,
    /// Directories with fonts for labels and packing slips, the preferred one first. Default: none.
    pub font_dirs: Vec<PathBuf>,
    /// Whether the mock provider is refused.
    pub is_production: bool,
    /// The limits at the start. Those in force are in [`crate::state::ApiParts::limits`].
    pub limits: LimitsConfig,
    pub services: ServiceUrls,
    /// Maximum number of concurrent calls to one payment provider. Default: 32.
    pub payment_calls_max: usize,
    pub notifications: NotificationsConfig,
}

/// The times for which members may be silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbsenceLimits {
    /// Time after which a node that has joined meanwhile takes a voter's place.
    pub voter_ms: u64,
    /// Time after which a reader is removed.
    pub reader_ms: u64,
}

impl Default for AbsenceLimits {
    fn default() -> Self {
        Self { voter_ms: 300_000, reader_ms: 3_600_000 }
    }
}

impl Default for ApiConfig {
    /// Returns the defaults. The keys are empty and must be set.
    fn default() -> Self {
        Self {
            shop_key: String::new(),
            admin_key: String::new(),
            next_shop_key: None,
            next_admin_key: None,
            keyring: Keyring::of(""),
            read_keys: None,
            first_owner: None,
            cors_origins: Vec::new(),
            body_bytes_max: 1_024 * 1_024,
            uri_bytes_max: 8 * 1_024,
            request_timeout_ms: 10_000,
            read_timeout_ms: 3_000,
            body_timeout_ms: 10_000,
            header_timeout_ms: 30_000,
            idle_timeout_ms: 75_000,
            write_timeout_ms: 30_000,
            ping_interval_ms: 20_000,
            connections_max: 12_000,
            polls_max: 4_096,
            drain_timeout_ms: 10_000,
            https: None,
            public_addresses: Vec::new(),
            public_tls: None,
            acme: None,
            net: Arc::new(TcpNet),
            certificates: None,
            backups: BackupConfig::default(),
            media: MediaConfig::default(),
            views: None,
            reports_dir: None,
            report_file_rows: 100_000,
            absence: AbsenceLimits::default(),
            webhooks_reach_private_networks: false,
            font_dirs: Vec::new(),
            is_production: false,
            limits: LimitsConfig::default(),
            services: ServiceUrls::default(),
            payment_calls_max: 32,
            notifications: NotificationsConfig::default(),
        }
    }
}

/// The origins of the APIs of payment providers, carriers and message services. They are empty by
/// default, so that no test can reach a real one.
#[derive(Clone, Debug, Default)]
pub struct ServiceUrls {
    pub wechat: String,
    pub alipay: String,
    pub stripe: String,
    pub paypal: String,
    pub unionpay: String,
    pub sf: String,
    pub kuaidi100: String,
    pub aliyun_sms: String,
    pub wechat_messages: String,
    pub vies: String,
    pub hmrc: HmrcAccess,
    /// A server that the operator trusts to know the time.
    pub time_witness: String,
    pub client: OutboundClient,
}

/// The names of a certificate, and the ACME directory of its authority. It is stored with the certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CertificateTerms {
    /// The ACME directory of its authority.
    pub directory: String,
    /// The host names for which the nodes present it, in lower case and sorted.
    pub domains: Vec<String>,
}

/// The public certificate that the cluster orders, and the port of this node that presents it.
#[derive(Clone)]
pub struct AcmeConfig {
    pub terms: CertificateTerms,
    pub email: Option<String>,
    pub binding: Option<AccountBinding>,
    pub port: Arc<dyn PublicPort>,
}

/// The key that ties a new ACME account to a customer of the authority (RFC 8555, 7.3.4).
#[derive(Clone, PartialEq, Eq)]
pub struct AccountBinding {
    pub key_id: String,
    pub hmac_key: Vec<u8>,
}

impl AccountBinding {
    /// Accepts both alphabets of base64, with or without padding and line breaks.
    pub fn read(key_id: &str, hmac_key: &str) -> Option<Self> {
        let text = hmac_key.split_whitespace().collect::<String>().replace('+', "-").replace('/', "_");
        let hmac_key = URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok().filter(|key| !key.is_empty())?;
        Some(Self { key_id: key_id.trim().to_owned(), hmac_key })
    }
}

impl fmt::Debug for AccountBinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccountBinding").field("key_id", &self.key_id).finish_non_exhaustive()
    }
}

/// The channels that a node allows.
#[derive(Clone, Copy, Debug, Default)]
pub struct NotificationsConfig {
    /// Whether a mail server, gateway or robot may be on this computer or in a private network.
    pub private_networks: bool,
    /// Whether the service `PREVIEW` is allowed, which sends nothing.
    pub preview: bool,
}

/// How a node gets and keeps pictures.
#[derive(Clone)]
pub struct MediaConfig {
    pub store: Arc<dyn MediaStore>,
    /// The program that decodes pictures. `None` decodes them in this process.
    pub program: Option<PictureProgram>,
    /// From where pictures may be downloaded.
    pub downloads: DownloadRules,
}

impl Default for MediaConfig {
    fn default() -> Self {
        Self { store: Arc::new(MediaMemory::default()), program: None, downloads: DownloadRules::default() }
    }
}

/// The e-mail address of the first owner, and the hash of the password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FirstOwner {
    pub email: String,
    /// Argon2id, as a PHC string.
    pub password_hash: String,
}

/// The destination of backups, and their keys.
#[derive(Clone, PartialEq)]
pub struct BackupConfig {
    /// `None` means the disk of a simulated node.
    pub dir: Option<PathBuf>,
    pub place: BackupPlace,
    /// The first key encrypts, and all decrypt. Without any, a backup is a plain file with the rows.
    pub keys: Vec<[u8; 32]>,
    /// Number of this cluster's newest files that a node keeps when it has made another one.
    pub keep: usize,
    /// Time within which a write reaches the archive, in milliseconds.
    pub archive_interval_ms: u64,
    /// Growth of the log after which it is archived earlier, in bytes.
    pub archive_bytes: u64,
    /// The node's own directory, which has the origin of its lineage and the rows of a drill.
    pub data_dir: PathBuf,
    /// The node's configuration, which the command for a restore names.
    pub config_file: Option<PathBuf>,
    /// Free space that backups and drills leave on a disk, in bytes.
    pub reserve_bytes: u64,
    /// Whether this node is a restored copy that is only read, and runs no job.
    pub is_copy: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum BackupPlace {
    /// Single files in the directory of the node that was asked, without a schedule or an archive.
    Node,
    /// The directory, which all nodes share.
    Directory,
    Bucket(Box<S3Settings>),
}

impl Default for BackupConfig {
    fn default() -> Self {
        Self {
            dir: None,
            place: BackupPlace::Node,
            keys: Vec::new(),
            keep: 7,
            archive_interval_ms: 60_000,
            archive_bytes: u64::MAX,
            data_dir: PathBuf::new(),
            config_file: None,
            reserve_bytes: 0,
            is_copy: false,
        }
    }
}

impl std::fmt::Debug for BackupConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BackupConfig").field("dir", &self.dir).field("place", &self.place).finish_non_exhaustive()
    }
}
