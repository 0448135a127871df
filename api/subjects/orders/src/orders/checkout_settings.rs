//! `/config/checkout`: the payment methods of the shop, the limits for visitors, and the deadlines of orders.

use std::collections::BTreeMap;

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        body::pointer_step,
        check::Check,
        inputs::{FreeText, GivenSpan, Omittable, Ranged},
    },
    response::problem::ApiResult,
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
        only_document::patch::<CheckoutSettings, _>(PATH, "changeCheckoutSettings", CheckoutPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes some checkout settings. `null` restores a default. With `mock`, buyers pay nothing."),
    ]
}

/// Null restores the default.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct CheckoutPatch {
    public_checkout: Omittable<Option<bool>>,
    #[schemars(length(min = 1), extend("uniqueItems" = true))]
    payment_methods: Omittable<Option<Vec<PaymentMethod>>>,
    cash_on_delivery_max_minor: Omittable<Option<AmountLimit>>,
    bank_details: Omittable<Option<FreeText>>,
    flash_order_overtime: Omittable<Option<TimeToPay>>,
    bank_transfer_overtime: Omittable<Option<TimeToPay>>,
    confirm_overtime: Omittable<Option<TimeAfterShipment>>,
    finish_overtime: Omittable<Option<TimeAfterShipment>>,
    #[schemars(extend("maxProperties" = CODES_MAX))]
    cash_on_delivery_max: Omittable<Option<BTreeMap<String, Option<AmountLimit>>>>,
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
    #[schemars(length(max = CODES_MAX), inner(pattern("^[A-Z]{2}$")))]
    countries: Omittable<Option<Vec<String>>>,
    /// Whether visitors accept the terms and the page on returns by a notice or by ticking a box.
    /// Default: they are not asked.
    consent: Omittable<Option<ConsentMode>>,
}

impl CheckoutPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        if let Some(Some(methods)) = &self.payment_methods.0 {
            if methods.contains(&PaymentMethod::GiftCard) {
                let message = "must not have gift_card: every card with a balance is accepted";
                check.wrong("/payment_methods", "INVALID", message);
            }
            let distinct = PaymentMethod::every().filter(|method| methods.contains(method)).count();
            if distinct == 0 || distinct < methods.len() {
                check.wrong("/payment_methods", "INVALID", "must have at least one method, and none twice");
            }
        }
        changes.set("public_checkout", self.public_checkout.0);
        changes.set("payment_methods", self.payment_methods.0);
        changes.read(&mut check, "cash_on_delivery_max_minor", self.cash_on_delivery_max_minor);
        changes
            .set("bank_details", self.bank_details.0.map(|text| check.read("/bank_details", text.unwrap_or_default())));
        changes.read(&mut check, "flash_order_overtime", self.flash_order_overtime);
        changes.read(&mut check, "bank_transfer_overtime", self.bank_transfer_overtime);
        changes.read(&mut check, "confirm_overtime", self.confirm_overtime);
        changes.read(&mut check, "finish_overtime", self.finish_overtime);
        changes.read(&mut check, "bank_transfer_max_minor", self.bank_transfer_max_minor);
        changes.read(&mut check, "unpaid_share_max_bps", self.unpaid_share_max_bps);
        changes.read(&mut check, "unpaid_allowance_units", self.unpaid_allowance_units);
        changes.read(&mut check, "unpaid_orders_per_network_max", self.unpaid_orders_per_network_max);
        changes.read(&mut check, "abandoned_holds_max", self.abandoned_holds_max);
        changes.read(&mut check, "line_quantity_max", self.line_quantity_max);
        changes.read(&mut check, "coupons_per_order_max", self.coupons_per_order_max);
        changes.set("cash_on_delivery_listed_only", self.cash_on_delivery_listed_only.0);
        changes.set("early_cash_needs_amount", self.early_cash_needs_amount.0);
        changes.set("free_skus_blocked", self.free_skus_blocked.0);
        changes.set("paused_shipping_blocked", self.paused_shipping_blocked.0);
        changes.set("unproven_profiles_removed", self.unproven_profiles_removed.0);
        changes.set("consent", self.consent.0);
        changes.set(
            "cash_on_delivery_max",
            self.cash_on_delivery_max.0.map(|given| Some(cash_limits(&mut check, given?))),
        );
        changes.set("countries", self.countries.0.map(|given| Some(countries(&mut check, given?))));
        changes.done(check)
    }
}

/// Returns a merge patch of the limits by currency: `null` removes one, and the others remain.
fn cash_limits(check: &mut Check, given: BTreeMap<String, Option<AmountLimit>>) -> BTreeMap<String, Option<i64>> {
    check_count(check, "/cash_on_delivery_max", given.len());
    let checked = |(code, limit): (String, Option<AmountLimit>)| {
        let at = format!("/cash_on_delivery_max{}", pointer_step(&code));
        let currency: Currency = check.parsed(format_args!("{at}"), &code)?;
        Some((currency.to_string(), check.value(at, limit)))
    };
    given.into_iter().take(CODES_MAX).filter_map(checked).collect()
}

fn countries(check: &mut Check, mut codes: Vec<String>) -> Vec<String> {
    check_count(check, "/countries", codes.len());
    for (row, _) in codes.iter().enumerate().take(CODES_MAX).filter(|(_, code)| !is_known_country(code)) {
        check.wrong(format_args!("/countries/{row}"), "INVALID", "must be a country code such as CN");
    }
    codes.sort_unstable();
    codes.dedup();
    codes
}

fn check_count(check: &mut Check, at: &str, count: usize) {
    if count > CODES_MAX {
        let message = ErrorText::new("has {count} items, and no list may have more than {max}")
            .with("count", count)
            .with("max", CODES_MAX);
        check.wrong(at, "TOO_MANY", message);
    }
}
