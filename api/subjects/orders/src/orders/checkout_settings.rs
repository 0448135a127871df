//! `/config/checkout`: the payment methods of the shop, the limits for visitors, and the deadlines of orders.

use std::{collections::BTreeMap, fmt};

use agora_api_base::{
    documents::only_document,
    endpoint::Endpoint,
    request::{
        body::pointer_step,
        checked_body::{Check, Patch, Unchecked, apply},
        inputs::{FreeText, GivenSpan, Omittable, Plain, Ranged},
    },
};
use agora_domain::{
    Currency, ErrorText,
    command::COUPONS_MAX,
    content::ConsentMode,
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    people::Permission,
    pricing::is_known_country,
    shop::{CheckoutSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN},
    sku::QUANTITY_UNITS_MAX,
    time::TimeSpan,
};
use schemars::JsonSchema;
use serde::Deserialize;

const PATH: &str = "/api/v2/config/checkout";
/// Maximum time until the automatic confirmation or closing: ten years, which turns it off in
/// practice.
const AFTER_SHIPMENT_MAX: TimeSpan = TimeSpan { ms: 3_650 * 24 * 60 * 60 * 1_000 };
/// Maximum number of countries, and of currencies with a limit.
const CODES_MAX: usize = 300;

pub type TimeToPay = GivenSpan<{ ORDER_OVERTIME_MIN.ms }, { ORDER_OVERTIME_MAX.ms }>;
type TimeAfterShipment = GivenSpan<{ ORDER_OVERTIME_MIN.ms }, { AFTER_SHIPMENT_MAX.ms }>;
type AmountLimit = Ranged<i64, 0, AMOUNT_MINOR_MAX>;
type UnitLimit = Ranged<u32, 1, { QUANTITY_UNITS_MAX as i64 }>;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<CheckoutSettings>(PATH, "getCheckoutSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the payment methods, the limits for visitors and the deadlines of orders."),
        only_document::patch::<CheckoutSettings, CheckoutPatch>(PATH, "changeCheckoutSettings")
            .needs(Permission::SettingsWrite)
            .about("Changes some checkout settings. `null` restores a default. With `mock`, buyers pay nothing."),
    ]
}

/// Null restores the default.
#[apply(Patch)]
#[errors_first(
    payment_methods,
    cash_on_delivery_max_minor,
    bank_details,
    flash_order_overtime,
    bank_transfer_overtime,
    confirm_overtime,
    finish_overtime,
    bank_transfer_max_minor,
    unpaid_share_max_bps,
    unpaid_allowance_units,
    unpaid_orders_per_network_max,
    abandoned_holds_max,
    line_quantity_max,
    coupons_per_order_max
)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct CheckoutPatch {
    public_checkout: Omittable<Option<bool>>,
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    payment_methods: Omittable<Option<OfferedMethods>>,
    cash_on_delivery_max_minor: Omittable<Option<AmountLimit>>,
    bank_details: Omittable<BankDetails>,
    flash_order_overtime: Omittable<Option<TimeToPay>>,
    bank_transfer_overtime: Omittable<Option<TimeToPay>>,
    confirm_overtime: Omittable<Option<TimeAfterShipment>>,
    finish_overtime: Omittable<Option<TimeAfterShipment>>,
    #[schemars(extend("maxProperties" = CODES_MAX))]
    cash_on_delivery_max: Omittable<Option<CashLimits>>,
    cash_on_delivery_listed_only: Omittable<Option<bool>>,
    early_cash_needs_amount: Omittable<Option<bool>>,
    bank_transfer_max_minor: Omittable<Option<AmountLimit>>,
    unpaid_share_max_bps: Omittable<Option<Ranged<u32, 0, 10_000>>>,
    unpaid_allowance_units: Omittable<Option<UnitLimit>>,
    unpaid_orders_per_network_max: Omittable<Option<Ranged<u32, 1, 1_000_000>>>,
    abandoned_holds_max: Omittable<Option<Ranged<u32, 1, 1_000_000>>>,
    line_quantity_max: Omittable<Option<UnitLimit>>,
    coupons_per_order_max: Omittable<Option<Ranged<u32, 1, { COUPONS_MAX as i64 }>>>,
    free_skus_blocked: Omittable<Option<bool>>,
    paused_shipping_blocked: Omittable<Option<bool>>,
    unproven_profiles_removed: Omittable<Option<bool>>,
    reviewers_limited: Omittable<Option<bool>>,
    #[schemars(length(max = CODES_MAX), inner(pattern("^[A-Z]{2}$")))]
    countries: Omittable<Option<CountryCodes>>,
    /// Whether visitors accept the terms and the page on returns by a notice or by ticking a box.
    /// Default: they are not asked.
    consent: Omittable<Option<Plain<ConsentMode>>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct OfferedMethods(Vec<PaymentMethod>);

impl Unchecked for OfferedMethods {
    type Valid = Vec<PaymentMethod>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<PaymentMethod>> {
        let methods = self.0;
        if methods.contains(&PaymentMethod::GiftCard) {
            check.wrong(at, "INVALID", "must not have gift_card: every card with a balance is accepted");
        }
        let distinct = PaymentMethod::every().filter(|method| methods.contains(method)).count();
        if distinct == 0 || distinct < methods.len() {
            check.wrong(at, "INVALID", "must have at least one method, and none twice");
        }
        Some(methods)
    }
}

/// Null becomes an empty text.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct BankDetails(Option<FreeText>);

impl Unchecked for BankDetails {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        self.0.unwrap_or_default().check(check, at)
    }
}

/// A merge patch of the limits by currency: `null` removes one, and the others remain.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct CashLimits(BTreeMap<String, Option<AmountLimit>>);

impl Unchecked for CashLimits {
    type Valid = BTreeMap<String, Option<i64>>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        check_count(check, at, self.0.len());
        let checked = |(code, limit): (String, Option<AmountLimit>)| {
            let at = format!("{at}{}", pointer_step(&code));
            let currency: Currency = check.parsed(format_args!("{at}"), &code)?;
            Some((currency.to_string(), check.value(at, limit)))
        };
        Some(self.0.into_iter().take(CODES_MAX).filter_map(checked).collect())
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct CountryCodes(Vec<String>);

impl Unchecked for CountryCodes {
    type Valid = Vec<String>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<String>> {
        let mut codes = self.0;
        check_count(check, at, codes.len());
        for (row, _) in codes.iter().enumerate().take(CODES_MAX).filter(|(_, code)| !is_known_country(code)) {
            check.wrong(format_args!("{at}/{row}"), "INVALID", "must be a country code such as CN");
        }
        codes.sort_unstable();
        codes.dedup();
        Some(codes)
    }
}

fn check_count(check: &mut Check, at: fmt::Arguments<'_>, count: usize) {
    if count > CODES_MAX {
        let message = ErrorText::new("has {count} items, and no list may have more than {max}")
            .with("count", count)
            .with("max", CODES_MAX);
        check.wrong(at, "TOO_MANY", message);
    }
}
