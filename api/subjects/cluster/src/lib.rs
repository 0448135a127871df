//! The endpoints for operators: members, backups, upgrades and health.

mod acme;
mod actors;
mod addresses;
pub mod audit_chain;
mod backup_bucket;
pub mod backups;
mod cluster;
pub mod configuration;
pub mod failover;
pub mod health;
pub mod invitations;
mod keys;
mod maintenance;
mod member_metrics;
mod recovery_file;
mod refusals;
pub mod roster;
pub mod shared_settings;
pub mod standby;
pub mod telemetry;
pub mod time;
mod upgrade;
mod wire;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::document::DocumentRules;

pub use self::{
    acme::{challenge_router, probe, reachability},
    actors::view::{ActorActivity, ActorCommand, BusyActors},
    addresses::MemberAddress,
    cluster::{CheckpointView, ClusterStatus, MemberList, MemberView},
    keys::{DiskPolicy, KeyringView, guessable_hashes, set_disk_policy, set_exposed_keys, start_disk_rewrites},
    maintenance::{ListedWindows, MaintenanceNotices},
    upgrade::UpgradeView,
    wire::{HexText, variant_name},
};

pub const SUBJECT: Subject = Subject { kinds: KINDS, chapter: CHAPTER, start, write_metrics, ..Subject::of(endpoints) };

static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<backups::feed_retention::kind::FeedRetention>(),
    DocumentRules::of::<acme::certificate::PublicCertificate>(),
    DocumentRules::of::<invitations::NodeInvitation>(),
    DocumentRules::of::<shared_settings::SharedSettings>(),
];

const CHAPTER: Chapter = Chapter {
    title: "Operation",
    tags: &[
        ("cluster", "Cluster", "Members, leadership, backups and upgrades."),
        ("node", "Health and metrics", "The state of the node that responds, for load balancers and monitoring."),
    ],
};

fn start(api: &ApiState) {
    backups::start(api);
    keys::start(api);
    acme::start(api);
    audit_chain::start(api);
    roster::start(api);
    time::start(api);
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    member_metrics::write(api, page);
    backups::write_metrics(api, page);
    backups::feed_retention::write_metrics(api, page);
    telemetry::write_metrics(page);
    keys::write_metrics(api, page);
    maintenance::write_metrics(api, page);
    acme::write_metrics(api, page);
    actors::metrics::write(api, page);
    audit_chain::write_metrics(api, page);
    time::write_metrics(api, page);
}

fn endpoints() -> Vec<Endpoint> {
    [
        cluster::endpoints(),
        addresses::endpoints(),
        invitations::endpoints(),
        acme::endpoints(),
        reachability::endpoints(),
        actors::endpoints(),
        audit_chain::endpoints(),
        backups::endpoints(),
        backup_bucket::endpoints(),
        backups::feed_retention::endpoints(),
        recovery_file::endpoints(),
        upgrade::endpoints(),
        telemetry::endpoints(),
        keys::endpoints(),
        maintenance::endpoints(),
        standby::endpoints(),
        time::endpoints(),
        health::endpoints(),
    ]
    .concat()
}
