//! A promotion: a discount, with the conditions under which it is given.
//!
//! One struct has the fields of all types, so that any combination can be read and each misplaced
//! field reported by name. `promotion_check` says which type has which.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    scope::PromotionScope,
    status::{RuleStatus, RuleWindow},
};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, DocumentList, ListKey, NoAction, SELLING_LEVEL},
    id::{SkuId, Uid, as_text},
    json_text::currency_text,
    money::Currency,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// 100 % in basis points.
pub const WHOLE_BPS: u32 = 10_000;

pub(super) const BATCH_KIND: u16 = 13;

/// Stored in bills by position: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum PromotionType {
    Presale,
    MemberPrice,
    Percent,
    Fixed,
    BuyXGetY,
    ThresholdOff,
    Gift,
    FreeShipping,
}

impl PromotionType {
    pub const NAMES: [&'static str; 8] =
        ["PRESALE", "MEMBER_PRICE", "PERCENT", "FIXED", "BUY_X_GET_Y", "THRESHOLD_OFF", "GIFT", "FREE_SHIPPING"];
}

/// The stages of a round, in order of application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum PromotionStage {
    Presale,
    Price,
    Item,
    Order,
    Gift,
    Shipping,
}

/// The fate of a deposit whose balance is not paid in time. Stored in bills by position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum MissedBalance {
    #[default]
    Forfeit,
    Refund,
    /// The deposit is also kept if the buyer cancels after paying the balance.
    ForfeitAlways,
}

/// The lines that carry the discount of [`PromotionType::BuyXGetY`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum DiscountAllocation {
    /// All lines of the promotion, bought and discounted.
    Spread,
    /// The lines of the discounted units. These units do not count towards minimums, and a refund
    /// withholds the discount that the kept units no longer earn.
    GetLines,
}

/// The part of the fee that [`PromotionType::FreeShipping`] removes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ShippingCoverage {
    Parcel,
    /// The amount that the promotion's lines add to the fee of the other lines.
    ItsLines,
}

/// A threshold and its discount. Exactly one field of each pair is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct DiscountTier {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_quantity: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub off_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub off_bps: Option<u32>,
}

impl DiscountTier {
    /// Returns the threshold, in minor units or units.
    pub(crate) fn threshold(&self) -> i64 {
        self.min_minor.or(self.min_quantity.map(i64::from)).unwrap_or(1)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct MemberPrice {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub price_minor: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct Gift {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub quantity: u32,
    /// The amount that a refund withholds for each unit; `None` for its price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value_minor: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Promotion {
    /// The merchant's own code, unique. It decides between equal priorities.
    pub code: String,
    pub name: String,
    #[serde(rename = "type")]
    pub kind: PromotionType,
    #[serde(default)]
    pub status: RuleStatus,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    #[serde(default)]
    pub scope: PromotionScope,
    pub starts_at: Option<Timestamp>,
    pub ends_at: Option<Timestamp>,
    /// With the agent tiers, the customers to whom it applies. If both are empty, it applies to all.
    #[serde(default)]
    pub customer_levels: Vec<String>,
    #[serde(default)]
    pub agent_tiers: Vec<String>,
    /// `None` for the stage of the type.
    pub stage: Option<PromotionStage>,
    /// Within a stage, a higher priority is applied first.
    #[serde(default)]
    pub priority: i32,
    /// A line receives at most one promotion of each group.
    pub stack_group: Option<String>,
    /// Whether it shares no line with any other promotion.
    #[serde(default)]
    pub exclusive: bool,
    #[serde(default)]
    pub needs_coupon: bool,
    /// Whether its coupon is applied before automatic promotions, and so can displace them.
    #[serde(default)]
    pub goes_first: bool,
    pub budget_minor: Option<i64>,
    pub uses_max: Option<u64>,
    pub uses_per_customer_max: Option<u64>,

    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_quantity: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub off_max_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub off_bps: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub off_minor: Option<i64>,
    /// Whether `off_minor` is deducted for each unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub each: Option<bool>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prices: Vec<MemberPrice>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub buy_quantity: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub get_quantity: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub get_off_bps: Option<u32>,
    /// The items that can be discounted; `None` for those of `scope`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub get_scope: Option<PromotionScope>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub times_max: Option<u32>,
    /// In ascending order of threshold and discount.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tiers: Vec<DiscountTier>,
    /// Whether the only tier is deducted for every full multiple of its threshold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeat: Option<bool>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gifts: Vec<Gift>,
    /// Whether customers keep the gifts for free when they return what earned them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gift_is_kept: Option<bool>,
    /// The deposit for one unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deposit_minor: Option<i64>,
    /// The part of one unit's price that the deposit covers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worth_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance_starts_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance_ends_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<MissedBalance>,
    /// `None` for [`DiscountAllocation::Spread`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<DiscountAllocation>,
    /// `None` for [`ShippingCoverage::Parcel`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub covers: Option<ShippingCoverage>,
    /// Whether a gift is decided after all coupons, by what they have left.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub minimum_after_coupons: Option<bool>,
    /// The least that a unit must cost to count as bought.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit_min_minor: Option<i64>,
    /// Whether the exceptions of a scope extend to the bundles that contain them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub except_components: Option<bool>,
    /// Whether a paid order that is cancelled before any shipment returns its use and its budget.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub released_on_cancel: Option<bool>,
}

impl Promotion {
    /// Returns an active promotion for all items and customers, without the fields of its type.
    pub fn new(code: &str, kind: PromotionType, currency: Currency) -> Self {
        Self {
            code: code.to_owned(),
            name: code.to_owned(),
            kind,
            status: RuleStatus::Active,
            currency,
            scope: PromotionScope::default(),
            starts_at: None,
            ends_at: None,
            customer_levels: Vec::new(),
            agent_tiers: Vec::new(),
            stage: None,
            priority: 0,
            stack_group: None,
            exclusive: false,
            needs_coupon: false,
            goes_first: false,
            budget_minor: None,
            uses_max: None,
            uses_per_customer_max: None,
            min_minor: None,
            min_quantity: None,
            off_max_minor: None,
            off_bps: None,
            off_minor: None,
            each: None,
            prices: Vec::new(),
            buy_quantity: None,
            get_quantity: None,
            get_off_bps: None,
            get_scope: None,
            times_max: None,
            tiers: Vec::new(),
            repeat: None,
            gifts: Vec::new(),
            gift_is_kept: None,
            deposit_minor: None,
            worth_minor: None,
            balance_starts_at: None,
            balance_ends_at: None,
            missed: None,
            allocation: None,
            covers: None,
            minimum_after_coupons: None,
            unit_min_minor: None,
            except_components: None,
            released_on_cancel: None,
        }
    }

    /// Fills in the defaults that depend on the type, so that responses show them.
    pub fn with_defaults(mut self) -> Self {
        self.stage = Some(self.stage());
        self.get_scope.iter_mut().chain([&mut self.scope]).for_each(|scope| scope.all = false);
        match self.kind {
            PromotionType::Presale => self.missed = Some(self.missed.unwrap_or_default()),
            PromotionType::Fixed => self.each = self.each.or(Some(false)),
            PromotionType::BuyXGetY => self.get_off_bps = self.get_off_bps.or(Some(WHOLE_BPS)),
            PromotionType::ThresholdOff => self.repeat = self.repeat.or(Some(false)),
            PromotionType::Gift => self.gift_is_kept = self.gift_is_kept.or(Some(false)),
            PromotionType::MemberPrice | PromotionType::Percent | PromotionType::FreeShipping => {}
        }
        self
    }

    /// Returns the stage in which it is applied. A stage that its type cannot have is ignored.
    pub fn stage(&self) -> PromotionStage {
        let chosen = self.stage.filter(|stage| matches!(stage, PromotionStage::Item | PromotionStage::Order));
        match self.kind {
            PromotionType::Presale => PromotionStage::Presale,
            PromotionType::MemberPrice => PromotionStage::Price,
            PromotionType::BuyXGetY => PromotionStage::Item,
            PromotionType::Percent => chosen.unwrap_or(PromotionStage::Item),
            PromotionType::Fixed if self.each == Some(true) => chosen.unwrap_or(PromotionStage::Item),
            PromotionType::Fixed | PromotionType::ThresholdOff => chosen.unwrap_or(PromotionStage::Order),
            PromotionType::Gift => PromotionStage::Gift,
            PromotionType::FreeShipping => PromotionStage::Shipping,
        }
    }

    pub(crate) fn window(&self) -> RuleWindow {
        RuleWindow(self.starts_at, self.ends_at)
    }

    /// Returns whether any field is an amount. Otherwise the promotion applies in all currencies.
    pub(crate) fn has_amounts(&self) -> bool {
        [self.budget_minor, self.min_minor, self.off_max_minor, self.off_minor, self.deposit_minor, self.unit_min_minor]
            .iter()
            .any(Option::is_some)
            || !self.prices.is_empty()
            || self.gifts.iter().any(|gift| gift.value_minor.is_some())
            || self.tiers.iter().any(|tier| tier.min_minor.or(tier.off_minor).is_some())
    }

    /// Returns whether it applies to a SKU in these categories, which include their ancestors.
    /// `None` stands for any SKU that it does not name.
    pub(crate) fn covers(&self, sku: Option<SkuId>, categories: &[Uid]) -> bool {
        match self.kind {
            PromotionType::MemberPrice => sku.and_then(|sku| self.member_price_minor(sku)).is_some(),
            PromotionType::Presale
            | PromotionType::Percent
            | PromotionType::Fixed
            | PromotionType::BuyXGetY
            | PromotionType::ThresholdOff
            | PromotionType::Gift
            | PromotionType::FreeShipping => self.scopes().any(|(_, scope)| scope.covers(sku, categories)),
        }
    }

    pub(crate) fn member_price_minor(&self, sku: SkuId) -> Option<i64> {
        self.prices.iter().find(|price| price.sku_id == sku).map(|price| price.price_minor)
    }

    /// Returns its scopes with the names of their fields.
    pub fn scopes(&self) -> impl Iterator<Item = (&'static str, &PromotionScope)> {
        [("scope", &self.scope)].into_iter().chain(self.get_scope.iter().map(|scope| ("get_scope", scope)))
    }

    /// Returns the key of the list of the coupon batches of a promotion.
    pub fn batches_of(id: Uid) -> ListKey {
        ListKey { list: 1, value: id.0 }
    }
}

impl DocumentBody for Promotion {
    const KIND: DocumentKind = DocumentKind {
        number: 12,
        name: "promotion",
        id_prefix: "pro_",
        event_prefix: "marketing.promotion",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::PromotionsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[
            ("missed=FORFEIT_ALWAYS", AUDIT_LEVEL),
            ("allocation", AUDIT_LEVEL),
            ("covers", AUDIT_LEVEL),
            ("minimum_after_coupons", AUDIT_LEVEL),
            ("unit_min_minor", AUDIT_LEVEL),
            ("except_components", AUDIT_LEVEL),
            ("released_on_cancel", AUDIT_LEVEL),
            ("gifts/value_minor", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }

    fn referrers(id: Uid) -> Vec<DocumentList> {
        vec![DocumentList { kind: BATCH_KIND, key: Self::batches_of(id) }]
    }
}
