//! How buyers can pay, the limits for visitors, and the deadlines of orders. There is always exactly
//! one such document.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    content::ConsentMode,
    document::{
        AUDIT_LEVEL, DocumentBody, DocumentKind, GUARDS_LEVEL, NoAction, PAYMENTS_LEVEL, SELLING_LEVEL, TERMS_LEVEL,
    },
    order::{Overtimes, PaymentMethod},
    people::{AuditTopic, Permission},
    time::TimeSpan,
};

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CheckoutSettings {
    /// Those that buyers can choose, in the order in which they are offered. Default: `balance`.
    pub payment_methods: Vec<PaymentMethod>,
    /// The maximum total for cash on delivery, in minor units of the shop's currency.
    pub cash_on_delivery_max_minor: i64,
    /// Tells buyers where to send a transfer.
    pub bank_details: String,
    /// The maximum time to pay an order of a flash sale. Default: 5m.
    pub flash_order_overtime: TimeSpan,
    /// The time to pay by transfer. Default: 3d; a setup makes it 7d.
    pub bank_transfer_overtime: TimeSpan,
    /// The time from the shipment to `COMPLETED`. Default: 10d.
    pub confirm_overtime: TimeSpan,
    /// The time from `COMPLETED` to `CLOSED`. Null means 7 days, and never for plain orders.
    ///
    /// The clients of plain orders may not know the status `CLOSED`.
    pub finish_overtime: Option<TimeSpan>,
    /// Whether visitors can register and order. Default: true.
    pub public_checkout: bool,
    /// The maximums in other currencies, in minor units by their codes. In a patch, null removes
    /// one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub cash_on_delivery_max: BTreeMap<String, i64>,
    /// Whether a currency without a maximum is refused. Otherwise the shop's number applies.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cash_on_delivery_listed_only: bool,
    /// Whether cash that is confirmed between the first and the last parcel must state its
    /// `amount`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub early_cash_needs_amount: bool,
    /// The maximum total that a visitor pays by transfer, in minor units; null for no limit.
    ///
    /// It applies to orders in the shop's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub bank_transfer_max_minor: Option<i64>,
    /// The share of a SKU's units that visitors' unpaid orders hold for over an hour, in basis
    /// points; null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub unpaid_share_max_bps: Option<u32>,
    /// The units of a SKU that each network may order whatever the unpaid share, if the shop has no
    /// online payment; null means 5.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub unpaid_allowance_units: Option<u32>,
    /// The unpaid orders of all guests in one network; null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub unpaid_orders_per_network_max: Option<u32>,
    /// How often the visitors in one network can hold a SKU's whole stock without paying; null for
    /// no limit.
    ///
    /// See [`super::AbandonedHolds`]. With it, the unpaid share also limits the short holds of each
    /// network.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub abandoned_holds_max: Option<u32>,
    /// The units of one SKU in a visitor's order; null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub line_quantity_max: Option<u32>,
    /// The coupons in a visitor's order, without those for free shipping; null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub coupons_per_order_max: Option<u32>,
    /// Whether visitors cannot order SKUs with a price of 0, unless `allow_free_orders` is set.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub free_skus_blocked: bool,
    /// Whether visitors cannot order while all shipping methods are paused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub paused_shipping_blocked: bool,
    /// Whether a reset of the password without `keeps_profile` also removes the profile of an
    /// unverified customer who has paid.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unproven_profiles_removed: bool,
    /// Whether a review needs an order that is paid or delivered, and all spellings of a mailbox have
    /// one review of a product.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reviewers_limited: bool,
    /// The countries to which visitors can order, in ISO 3166-1. Without any, they can order to
    /// all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(pattern("^[A-Z]{2}$")))]
    pub countries: Vec<String>,
    /// Whether visitors accept the terms and the page on returns by a notice or by ticking a box.
    /// Default: they are not asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub consent: Option<ConsentMode>,
}

impl Default for CheckoutSettings {
    fn default() -> Self {
        Self {
            payment_methods: vec![PaymentMethod::Balance],
            cash_on_delivery_max_minor: 200_000,
            bank_details: String::new(),
            flash_order_overtime: TimeSpan { ms: 5 * MINUTE_MS },
            bank_transfer_overtime: TimeSpan { ms: 3 * DAY_MS },
            confirm_overtime: TimeSpan { ms: 10 * DAY_MS },
            finish_overtime: None,
            public_checkout: true,
            cash_on_delivery_max: BTreeMap::new(),
            cash_on_delivery_listed_only: false,
            early_cash_needs_amount: false,
            bank_transfer_max_minor: None,
            unpaid_share_max_bps: None,
            unpaid_allowance_units: None,
            unpaid_orders_per_network_max: None,
            abandoned_holds_max: None,
            line_quantity_max: None,
            coupons_per_order_max: None,
            free_skus_blocked: false,
            paused_shipping_blocked: false,
            unproven_profiles_removed: false,
            reviewers_limited: false,
            countries: Vec::new(),
            consent: None,
        }
    }
}

impl CheckoutSettings {
    /// Returns the time after which a new order expires unpaid. A flash sale comes first, so that a
    /// bank transfer cannot block its units for days.
    pub fn time_to_pay_ms(&self, normal_ms: u64, method: Option<PaymentMethod>, has_flash_sale: bool) -> u64 {
        match method {
            _ if has_flash_sale => self.flash_order_overtime.ms.min(normal_ms),
            Some(method) if method.is_like_transfer() => self.bank_transfer_overtime.ms,
            _ => normal_ms,
        }
    }

    /// Returns the times for an order that is shipped now.
    pub fn overtimes(&self) -> Overtimes {
        Overtimes {
            confirm_ms: self.confirm_overtime.ms,
            finish_ms: self.finish_overtime.map_or(7 * DAY_MS, |span| span.ms),
        }
    }
}

impl DocumentBody for CheckoutSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 21,
        name: "checkout_settings",
        id_prefix: "cko_",
        event_prefix: "shop.checkout",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: SELLING_LEVEL,
        additions: &[
            ("payment_methods=wechat", PAYMENTS_LEVEL),
            ("payment_methods=alipay", PAYMENTS_LEVEL),
            ("payment_methods=stripe", PAYMENTS_LEVEL),
            ("payment_methods=paypal", TERMS_LEVEL),
            ("payment_methods=unionpay", TERMS_LEVEL),
            ("payment_methods=app_*", TERMS_LEVEL),
            ("payment_methods=manual_*", TERMS_LEVEL),
            ("cash_on_delivery_max", AUDIT_LEVEL),
            ("cash_on_delivery_listed_only", AUDIT_LEVEL),
            ("early_cash_needs_amount", TERMS_LEVEL),
            ("bank_transfer_max_minor", AUDIT_LEVEL),
            ("unpaid_share_max_bps", AUDIT_LEVEL),
            ("unpaid_allowance_units", TERMS_LEVEL),
            ("unpaid_orders_per_network_max", AUDIT_LEVEL),
            ("abandoned_holds_max", AUDIT_LEVEL),
            ("line_quantity_max", AUDIT_LEVEL),
            ("coupons_per_order_max", AUDIT_LEVEL),
            ("free_skus_blocked", AUDIT_LEVEL),
            ("paused_shipping_blocked", AUDIT_LEVEL),
            ("unproven_profiles_removed", TERMS_LEVEL),
            ("reviewers_limited", GUARDS_LEVEL),
            ("countries", AUDIT_LEVEL),
            ("consent", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
