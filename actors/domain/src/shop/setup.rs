//! Setting up a shop: its place in the world, and the protections.
//!
//! A protection is a safer default that rejects or changes what earlier releases accepted. It is off
//! while its field has the initial value. A shop that was set up before its feature level is offered
//! it once.

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{
    checkout::CheckoutSettings,
    first_rules::{FlatFee, HomeTax, ManualPayment},
    language::ShopLanguage,
    opening::OpeningMode,
};
use crate::{
    aftersales::AftersaleSettings,
    agents::AgentSettings,
    buyers::SignInSettings,
    document::{DocumentBody, DocumentKind, TERMS_LEVEL},
    form,
    money::{AMOUNT_MINOR_MAX, Currency},
    payment_method::PaymentMethod,
    payments::RefundSettings,
    pricing::TradeSettings,
    stock::StockSettings,
};

/// Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Setup", description = "")]
pub struct ShopSetup {
    /// The name of the shop, as customers see it. Without it, the name stays.
    #[schemars(transform = form::name)]
    pub name: Option<String>,
    /// ISO 3166-1. It decides tax and shipping of orders without an address.
    #[schemars(example = &"DE")]
    pub country: String,
    /// The shop's currency, in ISO 4217.
    pub currency: Currency,
    #[schemars(transform = form::time_zone)]
    pub time_zone: String,
    /// Language of the storefront for browsers that name none which it offers. Default: that of the
    /// shop's country, or English.
    #[schemars(transform = form::language)]
    pub language: Option<ShopLanguage>,
    /// The HTTPS origin with which the links in messages begin, such as `https://shop.example`. It has
    /// no default.
    #[schemars(example = &"https://shop.example")]
    pub public_url: Option<String>,
    /// The rate of the standard class at home. Rates of other places stay.
    pub tax: Option<HomeTax>,
    /// One fee for the shop's country. A repeated setup changes the same shipping method.
    #[schemars(transform = without_regions)]
    pub shipping: Option<FlatFee>,
    /// A method that needs no contract. It is added to those that the shop offers.
    pub payment: Option<ManualPayment>,
    /// Opens or closes the shop. Without it, the shop stays as it is.
    #[schemars(transform = form::choice(&["OPEN", "COMING_SOON"]))]
    pub opening: Option<OpeningMode>,
}

fn without_regions(fee: &mut Schema) {
    if let Some(Value::Object(fields)) = fee.get_mut("properties") {
        fields.remove("regions");
    }
}

/// The limits whose defaults depend on the currency, in hundredths of a yuan, a euro or a dollar.
const DEFAULT_LIMITS: [(&str, i64); 7] = [
    ("cash_on_delivery_max_minor", 200_000),
    ("bank_transfer_max_minor", 2_000_000),
    ("approval_above_minor", 50_000),
    ("waived_daily_limit_minor", 200_000),
    ("refunds_daily_limit_minor", 500_000),
    ("support_limit_minor", 50_000),
    ("support_daily_limit_minor", 200_000),
];

/// Currencies with small units, by the power of ten of the units that have roughly the worth of a yuan,
/// a euro or a dollar. These are no exchange rates: they only give a default a usable size.
const SMALL_UNITS: [(u32, &str); 6] = [
    (1, "AFN BWP CUP CZK DOP EGP ERN GHS GMD HNL LSL MAD MDL MKD MRU MUR MVR MXN MZN NAD NIO NOK PHP SBD SCR SEK SLE"),
    (1, "SRD SVC SZL THB TJS TRY TWD UAH UYU ZAR ZMW ZWG"),
    (2, "ALL AMD BDT BTN CRC CVE DJF DZD ETB GYD HTG HUF INR ISK JMD JPY KES KGS KMF KZT LKR LRD NPR PKR RSD RUB SDG"),
    (2, "VED VES VUV XAF XOF XPF YER"),
    (3, "AOA ARS BIF CDF CLP COP IQD KHR KPW KRW MGA MMK MNT MWK NGN PYG RWF SOS SSP TZS UGX"),
    (4, "GNF IDR IRR LAK LBP SYP UZS VND"),
];

/// Returns a default limit in the minor units of a currency.
fn default_in(currency: Currency, hundredths: i64) -> i64 {
    let small = SMALL_UNITS.iter().find(|(_, codes)| codes.split(' ').any(|code| code == currency.as_str()));
    hundredths / 100 * 10_i64.pow(small.map_or(0, |(power, _)| *power) + currency.exponent())
}

/// The value that setting up gives to a protection.
#[derive(Clone, Copy, Debug)]
pub enum ProtectionValue {
    Flag(bool),
    Number(i64),
    Text(&'static str),
    /// A multiple of another field of the same document, or of its default if it is 0.
    Times(i64, &'static str),
    /// A value with its feature level, for a field that is older than its protection.
    Since(u32, &'static ProtectionValue),
}

impl ProtectionValue {
    fn on(self, content: &Value, initial: &Value) -> Value {
        match self {
            Self::Flag(flag) => flag.into(),
            Self::Number(number) => number.into(),
            Self::Text(text) => text.into(),
            Self::Since(_, value) => value.on(content, initial),
            Self::Times(factor, field) => {
                let base = content[field].as_i64().filter(|base| *base > 0).or(initial[field].as_i64());
                base.unwrap_or(0).saturating_mul(factor).min(AMOUNT_MINOR_MAX).into()
            }
        }
    }

    /// Returns the value of a protection that is off.
    fn off(self) -> Value {
        match self {
            Self::Flag(flag) => (!flag).into(),
            Self::Since(_, value) => value.off(),
            _ => Value::Null,
        }
    }
}

/// A document of settings, and its protections by the names of their fields.
pub struct ProtectedSettings {
    pub kind: DocumentKind,
    /// Returns the content before the first change.
    pub initial: fn() -> Value,
    pub protections: &'static [(&'static str, ProtectionValue)],
}

impl ProtectedSettings {
    const fn of<T: DocumentBody>(protections: &'static [(&'static str, ProtectionValue)]) -> Self {
        Self { kind: T::KIND, initial: || json!(T::initial()), protections }
    }

    /// Returns the protections that exist at a feature level.
    fn at_level(&self, level: u32) -> impl Iterator<Item = (&'static str, ProtectionValue)> {
        self.protections.iter().copied().filter(move |(field, value)| self.level_of(field, *value) <= level)
    }

    fn level_of(&self, field: &str, value: ProtectionValue) -> u32 {
        if let Since(level, _) = value {
            return level;
        }
        let addition = self.kind.additions.iter().find(|(name, _)| *name == field);
        addition.map_or(self.kind.level, |(_, level)| *level)
    }

    /// Returns the patch that turns on the protections of a feature level which are off. The others
    /// keep their values.
    pub fn turned_on(&self, content: &Value, level: u32) -> Map<String, Value> {
        let initial = (self.initial)();
        let is_off = |field: &str| content.get(field).is_none_or(|value| *value == initial[field]);
        let off = self.at_level(level).filter(|(field, _)| is_off(field));
        off.map(|(field, value)| (field.to_owned(), value.on(content, &initial))).collect()
    }

    /// Returns the patch of a setup. `earlier` is the currency of a shop that was set up before.
    ///
    /// Besides turning the protections on, it converts the limits that have their defaults, and removes
    /// the payment method that collects no money.
    pub fn set_up(
        &self,
        content: &Value,
        earlier: Option<Currency>,
        currency: Currency,
        level: u32,
    ) -> Map<String, Value> {
        let mut patch = self.turned_on(content, level);
        for (field, hundredths) in DEFAULT_LIMITS {
            let default = earlier.map_or(hundredths, |earlier| default_in(earlier, hundredths));
            let is_default = match patch.get(field) {
                Some(new) => *new == default || *new == hundredths,
                None => content[field] == default,
            };
            if is_default {
                patch.insert(field.to_owned(), default_in(currency, hundredths).into());
            }
        }
        if let Some(methods) = content["payment_methods"].as_array() {
            let real: Vec<&Value> = methods.iter().filter(|method| **method != PaymentMethod::Mock.as_str()).collect();
            let offered = if real.is_empty() { (self.initial)()["payment_methods"].take() } else { json!(real) };
            patch.insert("payment_methods".to_owned(), offered);
        }
        patch
    }
}

use ProtectionValue::{Flag, Number, Since, Text, Times};

/// All protections. No two have the same name.
pub static PROTECTED: &[ProtectedSettings] = &[
    ProtectedSettings::of::<CheckoutSettings>(&[
        ("unpaid_share_max_bps", Number(5_000)),
        ("unpaid_allowance_units", Number(20)),
        ("unpaid_orders_per_network_max", Number(10)),
        ("abandoned_holds_max", Number(3)),
        ("line_quantity_max", Number(100)),
        ("bank_transfer_max_minor", Times(10, "cash_on_delivery_max_minor")),
        ("bank_transfer_overtime", Since(TERMS_LEVEL, &Text("7d"))),
        ("cash_on_delivery_listed_only", Flag(true)),
        ("early_cash_needs_amount", Flag(true)),
        ("coupons_per_order_max", Number(1)),
        ("free_skus_blocked", Flag(true)),
        ("paused_shipping_blocked", Flag(true)),
        ("unproven_profiles_removed", Flag(true)),
        ("reviewers_limited", Flag(true)),
    ]),
    ProtectedSettings::of::<TradeSettings>(&[("full_discounts", Flag(true)), ("release_claimed_coupons", Flag(true))]),
    ProtectedSettings::of::<StockSettings>(&[
        ("opening_stock_needs_permission", Flag(true)),
        ("requests_need_confirmation", Flag(true)),
    ]),
    ProtectedSettings::of::<RefundSettings>(&[
        ("four_eyes", Flag(true)),
        ("approval_above_minor", Since(TERMS_LEVEL, &Number(50_000))),
        ("waived_daily_limit_minor", Number(200_000)),
        ("refunds_daily_limit_minor", Number(500_000)),
        ("test_money_blocked", Flag(true)),
        ("wechat_payouts_limited", Flag(true)),
        ("card_sales_limited", Flag(true)),
    ]),
    ProtectedSettings::of::<AgentSettings>(&[
        ("release_after_returns", Flag(true)),
        ("debts_set_off", Flag(true)),
        ("new_payees_confirmed", Flag(true)),
        ("unpaid_restocks_max_bps", Number(5_000)),
    ]),
    ProtectedSettings::of::<AftersaleSettings>(&[
        ("auto_approve_shipped", Flag(false)),
        ("return_window", Text("14d")),
        ("support_daily_limit_minor", Times(4, "support_limit_minor")),
        ("private_photos", Flag(true)),
        ("shortfalls_held", Flag(true)),
    ]),
    ProtectedSettings::of::<SignInSettings>(&[("sms_abuse_limited", Flag(true))]),
];

/// Returns the names of the protections that exist at a feature level.
pub fn protection_names(level: u32) -> Vec<&'static str> {
    PROTECTED.iter().flat_map(|settings| settings.at_level(level)).map(|(name, _)| name).collect()
}

/// Adds the protections that are off to the content of a document, for responses.
pub fn show_protections(kind: DocumentKind, content: &mut Value) {
    let protections = PROTECTED.iter().filter(|settings| settings.kind == kind).flat_map(|one| one.protections);
    for (field, value) in protections {
        if content.get(field).is_none() {
            content[field] = value.off();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::document::AUDIT_LEVEL;

    #[test]
    fn default_limits_are_those_of_the_settings_and_small_units_are_currencies() {
        for (field, hundredths) in DEFAULT_LIMITS {
            let value = |settings: &ProtectedSettings| {
                let initial = (settings.initial)();
                settings.turned_on(&initial, u32::MAX).get(field).or(initial.get(field)).and_then(Value::as_i64)
            };
            assert_eq!(PROTECTED.iter().find_map(value), Some(hundredths), "{field}");
        }
        let mut codes = BTreeSet::new();
        for code in SMALL_UNITS.iter().flat_map(|(_, codes)| codes.split(' ')) {
            assert!(code.parse().is_ok_and(Currency::is_iso) && codes.insert(code), "{code}");
        }
    }

    #[test]
    fn every_protection_has_its_own_name_is_off_at_first_and_waits_for_the_upgrade() {
        let mut names = BTreeSet::new();
        for settings in PROTECTED {
            assert_eq!(settings.turned_on(&(settings.initial)(), u32::MAX).len(), settings.protections.len());
            for (field, _) in settings.protections {
                assert!(names.insert(field), "{field} is there twice");
            }
        }
        assert_eq!(protection_names(AUDIT_LEVEL - 1), [""; 0], "a protection has no feature level");
        assert_eq!(protection_names(AUDIT_LEVEL).len(), 18, "a new protection of an older field needs `Since`");
    }
}
