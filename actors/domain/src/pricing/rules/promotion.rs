//! A promotion: a discount, with the conditions under which it is given.
//!
//! One struct has the fields of all types, so that any combination can be read and each misplaced
//! field reported by name. `promotion_check` says which type has which.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    checkout_rule::CONDITION_CHARS_MAX,
    scope::PromotionScope,
    status::{RuleStatus, RuleWindow},
};
use crate::{
    catalogue::{LIST_CUSTOMERS_MAX, LIST_PRICES_MAX},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, DocumentList, ListKey, NoAction, SELLING_LEVEL, TERMS_LEVEL},
    form,
    id::{SkuId, Uid, as_text},
    json_text::currency_text,
    money::Currency,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// 100 % in basis points.
pub const WHOLE_BPS: u32 = 10_000;

pub(super) const TIERS_MAX: usize = 20;
/// Maximum number of different gifts of one promotion.
pub(super) const GIFTS_MAX: usize = 10;

pub(super) const BATCH_KIND: u16 = 13;

/// Stored in bills by position: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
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
    /// What the items in the scope must cost at least, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub min_minor: Option<i64>,
    /// The units that the items in the scope must have at least.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::quantity)]
    pub min_quantity: Option<u32>,
    /// The discount, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub off_minor: Option<i64>,
    /// The discount in basis points: 1000 is 10 %.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = WHOLE_BPS))]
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
    /// For one unit, in minor units.
    #[schemars(transform = form::price)]
    pub price_minor: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct Gift {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    #[schemars(transform = form::quantity, transform = form::preset(1))]
    pub quantity: u32,
    /// What a refund withholds for each kept unit, in minor units. Default: its price.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::price)]
    pub value_minor: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Promotion {
    /// The merchant's own code, unique. It decides between equal priorities.
    #[schemars(transform = form::code)]
    pub code: String,
    #[schemars(transform = form::name_or_code)]
    pub name: String,
    /// Decides which other fields apply, and cannot be changed.
    #[serde(rename = "type")]
    #[schemars(transform = form::fixed)]
    pub kind: PromotionType,
    /// A paused rule applies to no new order.
    #[serde(default)]
    pub status: RuleStatus,
    // It is fixed, because the spent budget is counted in it.
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency", transform = form::shop_currency, transform = form::fixed)]
    pub currency: Currency,
    /// The items that count. Without SKUs and categories, it covers all but its exceptions.
    #[serde(default)]
    #[schemars(transform = form::preset(json!({})))]
    pub scope: PromotionScope,
    /// Inclusive; null for no start.
    pub starts_at: Option<Timestamp>,
    /// Exclusive; null for no end.
    #[schemars(transform = form::end)]
    pub ends_at: Option<Timestamp>,
    /// Codes of the buyers to whom it applies. If both lists are empty, it applies to all.
    #[serde(default)]
    #[schemars(transform = form::code, length(max = LIST_CUSTOMERS_MAX))]
    pub customer_levels: Vec<String>,
    /// Codes of the buyers to whom it applies. If both lists are empty, it applies to all.
    #[serde(default)]
    #[schemars(transform = form::code, length(max = LIST_CUSTOMERS_MAX))]
    pub agent_tiers: Vec<String>,
    /// Promotions are applied in the order of their stages. Default: that of the type.
    pub stage: Option<PromotionStage>,
    /// Within a stage, the higher one is applied first.
    #[serde(default)]
    #[schemars(range(min = i32::MIN, max = i32::MAX))]
    pub priority: i32,
    /// A line gets at most one promotion of each group.
    #[schemars(transform = form::line("seasonal"))]
    pub stack_group: Option<String>,
    /// Whether it shares no line with another promotion.
    #[serde(default)]
    pub exclusive: bool,
    /// Whether it applies only with a coupon of one of its batches.
    #[serde(default)]
    pub needs_coupon: bool,
    /// Whether its coupon is applied before automatic promotions, and so can displace them.
    #[serde(default)]
    pub goes_first: bool,
    /// The maximum of all its discounts together, in minor units; null for no limit.
    #[schemars(transform = form::price)]
    pub budget_minor: Option<i64>,
    /// The maximum number of orders; null for no limit.
    #[schemars(transform = form::count)]
    pub uses_max: Option<u64>,
    /// The maximum number of orders of one customer; null for no limit.
    #[schemars(transform = form::count)]
    pub uses_per_customer_max: Option<u64>,

    /// What the items in the scope must cost at least, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub min_minor: Option<i64>,
    /// The units that the items in the scope must have at least.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::quantity)]
    pub min_quantity: Option<u32>,
    /// The maximum discount in one order, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::price)]
    pub off_max_minor: Option<i64>,
    /// The discount in basis points: 1000 is 10 %.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = WHOLE_BPS))]
    pub off_bps: Option<u32>,
    /// The discount, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub off_minor: Option<i64>,
    /// For `FIXED`: whether `off_minor` is deducted for each unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub each: Option<bool>,
    /// For `MEMBER_PRICE`: the prices that its buyers pay.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = LIST_PRICES_MAX))]
    pub prices: Vec<MemberPrice>,
    /// For `BUY_X_GET_Y`: the X.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::quantity)]
    pub buy_quantity: Option<u32>,
    /// For `BUY_X_GET_Y`: the Y.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::quantity)]
    pub get_quantity: Option<u32>,
    /// For `BUY_X_GET_Y`: the discount on the Y in basis points. 10000 makes them free.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = WHOLE_BPS))]
    pub get_off_bps: Option<u32>,
    /// For `BUY_X_GET_Y`: the items that can be the Y. Default: those of `scope`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub get_scope: Option<PromotionScope>,
    /// For `BUY_X_GET_Y`: how often it applies in one order at most.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::count)]
    pub times_max: Option<u32>,
    /// For `THRESHOLD_OFF`, in ascending order. The highest one reached applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = TIERS_MAX))]
    pub tiers: Vec<DiscountTier>,
    /// For `THRESHOLD_OFF`: whether the only tier is deducted for each multiple of its threshold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeat: Option<bool>,
    /// For `GIFT`: they become lines of the order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = GIFTS_MAX))]
    pub gifts: Vec<Gift>,
    /// Whether buyers keep the gifts for free when they return what has earned them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gift_is_kept: Option<bool>,
    /// For `PRESALE`: the deposit for one unit, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub deposit_minor: Option<i64>,
    /// For `PRESALE`: the part of one unit's price that the deposit covers, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub worth_minor: Option<i64>,
    /// For `PRESALE`: the time in which the balance is paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance_starts_at: Option<Timestamp>,
    /// For `PRESALE`: the time in which the balance is paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::end)]
    pub balance_ends_at: Option<Timestamp>,
    /// For `PRESALE`: `FORFEIT`, the default, keeps the deposit without the balance; `FORFEIT_ALWAYS`
    /// also after it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<MissedBalance>,
    /// For `BUY_X_GET_Y`: `GET_LINES` puts the discount on the Y alone. Default: `SPREAD`, over all
    /// units.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<DiscountAllocation>,
    /// For `FREE_SHIPPING`: with `ITS_LINES`, the buyer pays the fee of the other lines. Default:
    /// `PARCEL`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub covers: Option<ShippingCoverage>,
    /// For `GIFT`: whether it is decided last, by what the coupons have left.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub minimum_after_coupons: Option<bool>,
    /// Units that cost less after earlier discounts do not count, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub unit_min_minor: Option<i64>,
    /// Whether a bundle is excepted if one of its components is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub except_components: Option<bool>,
    /// Whether a paid order that is cancelled before any shipment returns what it has used of the
    /// limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub released_on_cancel: Option<bool>,
    /// It applies only if this is true. A condition that names `line` selects the lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("customer.is_new"))]
    pub condition: Option<String>,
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
            condition: None,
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
            || self.condition.as_ref().is_some_and(|condition| condition.contains("_minor"))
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
            ("condition", TERMS_LEVEL),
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
