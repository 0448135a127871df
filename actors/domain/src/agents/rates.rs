//! The rates of commissions, and how agents buy for themselves.
//!
//! Invariant: the rates of one order add up to at most the cap.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    error_text::ErrorText,
    form,
    lengths::NAME_CHARS_MAX,
    people::{AuditTopic, Permission},
    pricing::{TierUse, WHOLE_BPS},
};

/// Maximum number of agents above a buyer who earn with an order.
pub const COMMISSION_LEVELS_MAX: usize = 3;
/// Maximum number of tiers with a rate of their own at one level.
pub const TIER_RATES_MAX: usize = 100;
/// Maximum time for which a commission is frozen, in days.
pub const FREEZE_DAYS_MAX: u32 = 3_650;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CommissionLevel {
    /// Its position in the list, from 1.
    #[schemars(range(min = 1, max = COMMISSION_LEVELS_MAX))]
    pub level: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::name)]
    pub name: Option<String>,
    /// The part of each line's paid amount, in hundredths of a per cent.
    #[schemars(range(min = 0, max = WHOLE_BPS))]
    pub rate_bps: u32,
    /// Rates that replace `rate_bps`, by the code of the agent's tier.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::whole(0, WHOLE_BPS.into()), extend("maxProperties" = TIER_RATES_MAX))]
    pub tier_rates: BTreeMap<String, u32>,
}

/// How agents get the prices of their tiers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum SelfPurchase {
    AgentPrice,
    /// They pay what other buyers pay, and earn the difference.
    Credit,
}

/// An order keeps the rates with which it was placed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CommissionSettings {
    /// The agents above the buyer who earn, the nearest first.
    #[schemars(length(min = 1, max = COMMISSION_LEVELS_MAX), transform = form::mandatory)]
    pub levels: Vec<CommissionLevel>,
    /// Maximum sum of the rates of one order. It lowers those of the farthest levels.
    #[schemars(range(min = 0, max = WHOLE_BPS))]
    pub cap_bps: u32,
    /// Whether the tax that prices include earns no commission.
    pub without_tax: bool,
    /// With `AGENT_PRICE`, agents pay the prices of their tier. With `CREDIT`, they earn the difference
    /// instead.
    pub self_purchase: SelfPurchase,
    /// Days from the completion of a paid order to the release of its commissions.
    #[schemars(range(min = 0, max = FREEZE_DAYS_MAX))]
    pub freeze_days: u32,
}

impl Default for CommissionSettings {
    fn default() -> Self {
        let level = |level, name: &str, rate_bps| CommissionLevel {
            level,
            name: Some(name.to_owned()),
            rate_bps,
            tier_rates: BTreeMap::new(),
        };
        Self {
            levels: vec![level(1, "direct", 1_000), level(2, "indirect", 500)],
            cap_bps: WHOLE_BPS,
            without_tax: false,
            self_purchase: SelfPurchase::AgentPrice,
            freeze_days: 7,
        }
    }
}

impl CommissionSettings {
    /// Returns the rates of the agents above a buyer, the nearest first. Each agent is given as
    /// whether it is active, and its tier.
    pub fn rates<'a>(&self, chain: impl IntoIterator<Item = (bool, Option<&'a str>)>) -> Vec<u32> {
        let mut left_bps = self.cap_bps;
        let rate = |(level, (is_active, tier)): (&CommissionLevel, (bool, Option<&str>))| {
            let of_tier = tier.and_then(|tier| level.tier_rates.get(tier).copied());
            let rate_bps = if is_active { of_tier.unwrap_or(level.rate_bps).min(left_bps) } else { 0 };
            left_bps -= rate_bps;
            rate_bps
        };
        self.levels.iter().zip(chain).map(rate).collect()
    }

    /// Returns what the buyer's tier does in an order that is no restock.
    pub fn tier_use(&self) -> TierUse {
        match self.self_purchase {
            SelfPurchase::AgentPrice => TierUse::Prices,
            SelfPurchase::Credit => TierUse::Credit,
        }
    }
}

impl CheckedRule for CommissionSettings {
    fn check_rules(&self, check: &mut Check) {
        if self.levels.is_empty() {
            check.wrong(
                "/levels",
                "WRONG_LENGTH",
                ErrorText::new("must have 1 to {max} levels, has 0").with("max", COMMISSION_LEVELS_MAX),
            );
        }
        for (at, level) in check.list("/levels", &self.levels, COMMISSION_LEVELS_MAX) {
            let is_in_order = level.level as usize == at + 1;
            check.require(is_in_order, format_args!("/levels/{at}/level"), "must be the position in the list, from 1");
            if let Some(name) = &level.name {
                check.line(format_args!("/levels/{at}/name"), name, NAME_CHARS_MAX);
            }
            check.range(format_args!("/levels/{at}/rate_bps"), Some(level.rate_bps), 0, WHOLE_BPS);
            let (tiers, at) = (Vec::from_iter(&level.tier_rates), format!("/levels/{at}/tier_rates"));
            for (_, &(tier, rate_bps)) in check.list(&at, &tiers, TIER_RATES_MAX) {
                check.code(&at, tier);
                check.range(&at, Some(*rate_bps), 0, WHOLE_BPS);
            }
        }
        check.range("/cap_bps", Some(self.cap_bps), 0, WHOLE_BPS);
        check.range("/freeze_days", Some(self.freeze_days), 0, FREEZE_DAYS_MAX);
    }
}

impl DocumentBody for CommissionSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 62,
        name: "commission_settings",
        id_prefix: "cmr_",
        event_prefix: "agent.commission_settings",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
