//! A flash sale: a limited number of units of one SKU at a lower price.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    promotion::{MemberPrice, Promotion, PromotionType},
    status::{RuleStatus, RuleWindow},
};
use crate::{
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, SELLING_LEVEL},
    form,
    id::{SkuId, as_text},
    json_text::currency_text,
    money::Currency,
    people::{AuditTopic, Permission},
    sku::ON_HAND_UNITS_MAX,
    time::Timestamp,
};

/// Maximum number of buyers that a queue admits per second.
const ADMISSIONS_PER_SECOND_MAX: u32 = 100_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FlashSale {
    /// The merchant's own code, unique.
    #[schemars(transform = form::code)]
    pub code: String,
    #[schemars(transform = form::name_or_code)]
    pub name: String,
    /// Cannot be changed.
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId", transform = form::fixed)]
    pub sku_id: SkuId,
    /// For one unit, in minor units.
    #[schemars(transform = form::price)]
    pub price_minor: i64,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency", transform = form::shop_currency)]
    pub currency: Currency,
    /// The units that are sold at this price.
    #[schemars(transform = form::count)]
    pub quota: u64,
    /// The maximum of these units for one customer; null for no limit.
    #[schemars(transform = form::count)]
    pub per_user_cap: Option<u64>,
    /// Inclusive; null for no start.
    pub starts_at: Option<Timestamp>,
    /// Exclusive; null for no end.
    #[schemars(transform = form::end)]
    pub ends_at: Option<Timestamp>,
    /// Whether an order needs a token of its queue.
    #[serde(default)]
    pub queue: bool,
    /// The buyers that the queue admits in a second, in the whole cluster.
    #[serde(default = "default_admissions")]
    #[schemars(range(min = 1, max = ADMISSIONS_PER_SECOND_MAX), transform = form::optional)]
    pub admissions_per_second: u32,
    /// A paused rule applies to no new order.
    #[serde(default)]
    pub status: RuleStatus,
    /// Whether a paid order that is cancelled before any shipment returns what it has used of the
    /// limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub released_on_cancel: Option<bool>,
}

fn default_admissions() -> u32 {
    100
}

impl FlashSale {
    /// Returns the promotion as which it is priced. Its limits count units, not orders.
    pub(crate) fn as_promotion(&self) -> Promotion {
        Promotion {
            name: self.name.clone(),
            status: self.status,
            prices: vec![MemberPrice { sku_id: self.sku_id, price_minor: self.price_minor }],
            starts_at: self.starts_at,
            ends_at: self.ends_at,
            uses_max: Some(self.quota),
            uses_per_customer_max: self.per_user_cap,
            released_on_cancel: self.released_on_cancel,
            ..Promotion::new(&self.code, PromotionType::MemberPrice, self.currency)
        }
    }
}

impl CheckedRule for FlashSale {
    fn check_rules(&self, check: &mut Check) {
        check.code_and_name(&self.code, &self.name);
        check.amount("/price_minor", self.price_minor, 0);
        check.range("/quota", Some(self.quota), 0, ON_HAND_UNITS_MAX);
        check.range("/per_user_cap", self.per_user_cap, 0, ON_HAND_UNITS_MAX);
        check.range("/admissions_per_second", Some(self.admissions_per_second), 1, ADMISSIONS_PER_SECOND_MAX);
        check.window("/", RuleWindow(self.starts_at, self.ends_at));
    }
}

impl DocumentBody for FlashSale {
    const KIND: DocumentKind = DocumentKind {
        number: 15,
        name: "flash_sale",
        id_prefix: "fls_",
        event_prefix: "marketing.flash_sale",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::PromotionsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[("released_on_cancel", AUDIT_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
