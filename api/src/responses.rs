//! The responses that commands read, also from nodes of earlier and later releases.
//!
//! All but the stored `BooksCheck` ignore unknown fields, and have choices as text. A field that is
//! added needs a default.
//! Some handlers send theirs through `json!`, which keeps the sorted fields that `--json` prints.

pub use agora_api_alerts::{AlertOverview, AlertTest, ReceiverView};
pub use agora_api_base::kinds::{BooksCheck, BooksStatus, ImportStatus};
pub use agora_api_base::response::{money::MoneyView, page::PageView};
pub use agora_api_cluster::{
    ActorActivity, ActorCommand, BusyActors, CheckpointView, ClusterStatus, HexText, KeyringView, ListedWindows,
    MaintenanceNotices, MemberAddress, MemberList, MemberView, UpgradeView,
    audit_chain::AuditChainCheck,
    backups::{
        BackupCheck, BackupDrill, BackupList, BackupStatus, BackupView, RestorePlan, SnapshotList, SnapshotView,
    },
    configuration::{ConfigReload, ConfigValue, NodeConfiguration},
    reachability::Reachability,
    standby::StandbyPromotion,
    time::{PostdatedList, ShopTime, TimeReturnPlan, TimeState},
    variant_name,
};
pub use agora_api_feed::event_schemas::EventTypesView;
pub use agora_api_pricing::rehearsals::report::{RehearsalLatency, RehearsalReport};

pub use crate::paused_work::{PausedWorkList, PausedWorkView};
pub use crate::smoke::{SmokeStep, SmokeTest};
