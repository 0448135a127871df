//! The checks for production that need the shop's data.
//!
//! They never stop a node, because only a running shop can correct its data.

use agora_actors::ReadView;
use agora_api_base::{response::problem::ApiResult, shared::settings::settings_in, state::ApiState};
use agora_domain::{
    agents::WithdrawalChannel,
    document::ListKey,
    order::PaymentMethod,
    people::{Role, Staff, StaffStatus},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const CLOCK_SKEW_MS_MAX: u64 = 500;
/// Number of the oldest members of staff among whom the first owner is searched.
const OLDEST_STAFF_MAX: usize = 1_000;

/// A check that fails. The message says what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigFinding {
    pub check: String,
    /// The key of the setting, if the check is about one.
    pub key: Option<String>,
    pub message: String,
}

/// A check that fails.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "ConfigFinding")]
pub struct ConfigFindingView {
    /// The name of the check, such as `disk_free`.
    pub check: String,
    /// `error` if the node's profile requires this check.
    #[schemars(extend("enum" = ["error", "warning"]))]
    pub level: String,
    pub message: String,
}

impl ConfigFinding {
    /// The check that every profile requires.
    pub const FILE: &str = "file";
    /// The check that no profile requires.
    pub const ADVICE: &str = "advice";
    /// No profile requires it, because any host of the private network can make it fail.
    pub const PROXY: &str = "proxy";
    pub const SHARED_IGNORED: &str = "shared_ignored";
    pub(crate) const SHARED_DIFFERS: &str = "shared_differs";
    pub(crate) const BACKUP_STORES: &str = "backup_stores";
    pub(crate) const BACKUP_LOST: &str = "backup_lost";
    pub(crate) const BACKUP_MOVE: &str = "backup_move";
    pub(crate) const BACKUP_DISK: &str = "backup_disk";
    pub(crate) const BACKUP_HISTORY: &str = "backup_history";
    pub(crate) const EXPOSED_KEY: &str = "exposed_key";
    pub(crate) const FAILOVER: &str = "failover";
    pub(crate) const RECOVERY_FILE: &str = "recovery_file";
    pub(crate) const RECOVERY_FILE_OUTDATED: &str = "recovery_file_outdated";

    pub fn new(check: &str, message: impl Into<String>) -> Self {
        Self { check: check.to_owned(), key: None, message: message.into() }
    }

    pub fn is_error(&self, is_production: bool) -> bool {
        match self.check.as_str() {
            Self::FILE
            | Self::SHARED_IGNORED
            | Self::BACKUP_STORES
            | Self::BACKUP_LOST
            | Self::RECOVERY_FILE_OUTDATED
            | Self::BACKUP_MOVE => true,
            Self::ADVICE
            | Self::SHARED_DIFFERS
            | Self::PROXY
            | Self::BACKUP_DISK
            | Self::BACKUP_HISTORY
            | Self::EXPOSED_KEY
            | Self::FAILOVER
            | Self::RECOVERY_FILE => false,
            _ => is_production,
        }
    }

    pub fn view(&self, is_production: bool) -> ConfigFindingView {
        let level = if self.is_error(is_production) { "error" } else { "warning" };
        ConfigFindingView { check: self.check.clone(), level: level.to_owned(), message: self.message.clone() }
    }

    pub fn log(&self) {
        tracing::warn!(event = "production_check_failed", check = %self.check, "{}", self.message);
    }
}

pub fn of_shop(api: &ApiState) -> Vec<ConfigFinding> {
    let read = || -> ApiResult<Vec<ConfigFinding>> { of_rows(api, &api.shop.read_local()?) };
    read().unwrap_or_else(|problem| {
        vec![ConfigFinding::new("rows", format!("the shop's settings cannot be checked now: {}", problem.detail))]
    })
}

fn of_rows(api: &ApiState, view: &ReadView) -> ApiResult<Vec<ConfigFinding>> {
    let rules = api.shop.rules()?;
    let checks = [
        (
            rules.checkout.payment_methods.contains(&PaymentMethod::Mock),
            "mock",
            "the checkout lists mock, with which buyers pay nothing: remove it from the payment methods",
        ),
        (
            rules.agents.withdrawals.channels.contains(&WithdrawalChannel::Mock),
            "mock",
            "agents' withdrawals list mock, which pays nothing: remove it from their channels",
        ),
        (
            !settings_in(view, &api.shop)?.public_url.is_some_and(|url| url.starts_with("https://")),
            "public_url",
            "the shop has no address with https://: start it with --domain, or set public_url in its settings",
        ),
        (
            has_first_password(api, view)?,
            "first_password",
            "the owner still has the password that was printed with the configuration: sign in and change it",
        ),
        (
            api.shop.cluster().clock_skew_ms().unsigned_abs() >= CLOCK_SKEW_MS_MAX,
            "clock",
            "the clock of this node differs from the others by half a second or more: run NTP on all hosts",
        ),
    ];
    let failed =
        checks.into_iter().filter(|check| check.0).map(|(_, check, message)| ConfigFinding::new(check, message));
    let of_providers = agora_api_providers::account_faults(api, view)?.into_iter();
    Ok(failed.chain(of_providers.map(|message| ConfigFinding::new("provider", message))).collect())
}

fn has_first_password(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    let Some(first) = &api.config.first_owner else { return Ok(false) };
    let mut has_owner = false;
    for document in view.documents::<Staff>(ListKey::ALL, None, OLDEST_STAFF_MAX)?.items {
        let member: Staff = document.read()?;
        if member.password_hash == first.password_hash && member.status == StaffStatus::Active {
            return Ok(true);
        }
        // Below feature level 8 the first owner has no mark, and the audit trail no creator.
        has_owner |= member.is_first_owner || member.role == Role::Owner && view.creator_of(document.id)?.is_none();
    }
    Ok(!has_owner)
}
