//! The HTTP API of the shop: `/api/v2`, JSON bodies, errors as `application/problem+json`. Staff sign
//! in, and programs have keys. The console and the storefront are served beside it.
//!
//! This crate only assembles: [`resources`] lists the subjects, each of which is a crate in
//! `subjects/`, and [`serve`] accepts the connections. `base/` has what all subjects use. The smoke test
//! is here, because it uses several subjects.
//!
//! **Invariants.** A response reports success (2xx), a definite rejection or error (4xx, and 5xx
//! with `applied: false`), or that the outcome is unknown. Only health probes, signing in, new carts,
//! signed callbacks, ACME challenges, pictures, the reference, the files of the console and the pages of the storefront
//! work without a key. Every buffer, every wait and the number of connections are bounded. Deliberately
//! absent: any state that a node would have to share with another.

mod http2;
mod lanes;
mod metrics;
mod openapi;
mod parameters;
mod paused_work;
mod proxy;
mod resources;
pub mod responses;
mod scheme;
mod serve;
mod smoke;
mod stream;
#[cfg(test)]
mod tests;
mod unread;

pub use agora_api_alerts::{announce_stop, start_alerts};
pub use agora_api_base::{
    access::{
        limits::{AddressRange, LimitsConfig},
        tokens::readable_password,
    },
    access_log::RequestSampling,
    config::{
        AccountBinding, AcmeConfig, ApiConfig, BackupConfig, BackupPlace, CertificateTerms, ConfiguredKeys, FirstOwner,
        MediaConfig, NotificationsConfig, ReadKeys, ServiceUrls,
    },
    cors::{is_origin, is_secure_origin},
    https::{EncryptedStream, Expiry, HANDSHAKE, Https, PublicAddress, PublicPort, TlsServer},
    keyring::{KeyUse, Keyring},
    kinds::Import,
    prometheus,
    recovery::{NodeRecovery, RecoveryFile},
    response::time::time_zone_name,
    state::ApiState,
    vault::KeyVault,
};
pub use agora_api_base::{config::AbsenceLimits, duties::TRIAL_ID_MIN};
pub use agora_api_cluster::backups::{archive_before_stop, is_backing_up, open_library, set_backups};
pub use agora_api_cluster::configuration::{ConfigFile, ConfigFinding, ReloadOutcome, attach_config};
pub use agora_api_cluster::failover::set_failover;
pub use agora_api_cluster::health::withdraw_readiness;
pub use agora_api_cluster::invitations;
pub use agora_api_cluster::roster::await_removal;
pub use agora_api_cluster::shared_settings::{self, SharedChanges, SharedValues};
pub use agora_api_cluster::standby::watch_promotion;
pub use agora_api_cluster::telemetry;
pub use agora_api_cluster::{DiskPolicy, guessable_hashes, set_disk_policy, set_exposed_keys, start_disk_rewrites};
pub use agora_api_cluster::{probe, reachability::public_origin};
pub use agora_api_people::{
    new_shop::{first_owner_token, prepare_new_shop},
    passwords::{hash_password, is_password_hash},
};
pub use agora_api_pricing::rehearsals::{Rehearsal, RehearsalBoard, RehearsalRequest, RehearsalStatus};
pub use agora_api_storefront::cdn::set_cdn;
pub use agora_connectors::{
    ALIPAY_URL, ALIYUN_SMS_URL, HMRC_URL, HmrcAccess, KUAIDI100_URL, OutboundClient, PAYPAL_URL, SF_URL, STRIPE_URL,
    TargetRules, UNIONPAY_URL, VIES_MOCK, VIES_URL, WECHAT_MESSAGES_URL, WECHAT_URL,
};
pub use agora_media::{
    download::DownloadRules,
    library::MediaLibrary,
    s3::{RoleSource, S3Addressing, S3Role, S3Settings, S3Store},
    store::{MediaDirectory, MediaStore},
    worker::{PictureProgram, decode_picture},
};
pub use metrics::process::{free_memory_bytes, memory_limit, resident_bytes};
pub use resources::{document as openapi_document, invented_event, limitable_endpoints, router, set_kinds, start};
pub use serve::{HttpListeners, serve};
pub use smoke::invented_deliveries;
