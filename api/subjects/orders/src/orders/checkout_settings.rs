//! `/config/checkout`: the payment methods of the shop, the limits for visitors, and the deadlines of orders.

use std::collections::BTreeMap;

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        body::pointer_step,
        check::Check,
        fields::{Whole, nullable},
    },
    response::{
        problem::ApiResult,
        schema::{body, boolean, object, of, one_of, or_null, text, whole},
    },
};
use agora_domain::{
    command::{COUPONS_MAX, TEXT_CHARS_MAX},
    content::ConsentMode,
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    people::Permission,
    pricing::is_known_country,
    shop::{CheckoutSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN},
    sku::QUANTITY_UNITS_MAX,
    time::TimeSpan,
};
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/checkout";
/// Maximum time until the automatic confirmation or closing: ten years, which turns it off in
/// practice.
const AFTER_SHIPMENT_MAX: TimeSpan = TimeSpan { ms: 3_650 * 24 * 60 * 60 * 1_000 };
/// Maximum number of countries, and of currencies with a limit.
const CODES_MAX: usize = 300;
/// The limits that are numbers and can be absent, with their ranges.
const LIMITS: [(&str, i64, i64); 7] = [
    ("bank_transfer_max_minor", 0, AMOUNT_MINOR_MAX),
    ("unpaid_share_max_bps", 0, 10_000),
    ("unpaid_allowance_units", 1, QUANTITY_UNITS_MAX as i64),
    ("unpaid_orders_per_network_max", 1, 1_000_000),
    ("abandoned_holds_max", 1, 1_000_000),
    ("line_quantity_max", 1, QUANTITY_UNITS_MAX as i64),
    ("coupons_per_order_max", 1, COUPONS_MAX as i64),
];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<CheckoutSettings>(PATH, "getCheckoutSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the payment methods, the limits for visitors and the deadlines of orders.")
            .gives("CheckoutSettings"),
        only_document::patch::<CheckoutSettings, _>(PATH, "changeCheckoutSettings", CheckoutPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes some checkout settings. `null` restores a default. With `mock`, buyers pay nothing.")
            .takes("CheckoutPatch")
            .gives("CheckoutSettings"),
    ]
}

pub fn schemas() -> Value {
    let span = |max: TimeSpan| json!({"type": "string", "description": format!("From {ORDER_OVERTIME_MIN} to {max}.")});
    let fields = [
        ("payment_methods", json!({"type": "array", "items": of("PaymentMethod"), "minItems": 1, "uniqueItems": true})),
        ("public_checkout", boolean()),
        ("cash_on_delivery_max_minor", whole(0, AMOUNT_MINOR_MAX)),
        ("bank_details", text(TEXT_CHARS_MAX)),
        ("flash_order_overtime", span(ORDER_OVERTIME_MAX)),
        ("bank_transfer_overtime", span(ORDER_OVERTIME_MAX)),
        ("confirm_overtime", span(AFTER_SHIPMENT_MAX)),
        ("finish_overtime", span(AFTER_SHIPMENT_MAX)),
    ];
    let mut patch = body([]);
    for (name, schema) in &fields {
        patch["properties"][name] = or_null(schema.clone());
    }
    patch["minProperties"] = 1.into();
    let mut settings = only_document::schema(object(fields));
    settings["properties"]["finish_overtime"] = patch["properties"]["finish_overtime"].clone();
    let limits = LIMITS.map(|(name, min, max)| (name, json!({"type": "integer", "minimum": min, "maximum": max})));
    let by_currency = json!({"type": "object", "additionalProperties": or_null(whole(0, AMOUNT_MINOR_MAX)), "maxProperties": CODES_MAX});
    let country = json!({"type": "string", "pattern": "^[A-Z]{2}$"});
    let others = [
        ("cash_on_delivery_max", by_currency),
        ("cash_on_delivery_listed_only", boolean()),
        ("early_cash_needs_amount", boolean()),
        ("free_skus_blocked", boolean()),
        ("paused_shipping_blocked", boolean()),
        ("unproven_profiles_removed", boolean()),
        ("consent", one_of(ConsentMode::NAMES)),
        ("countries", json!({"type": "array", "items": country, "maxItems": CODES_MAX})),
    ];
    for (name, schema) in limits.into_iter().chain(others) {
        patch["properties"][name] = or_null(schema);
        settings["properties"][name] = patch["properties"][name].clone();
    }
    json!({"CheckoutSettings": settings, "CheckoutPatch": patch})
}

/// `Some(None)` restores the default.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CheckoutPatch {
    #[serde(default, deserialize_with = "nullable")]
    public_checkout: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    payment_methods: Option<Option<Vec<PaymentMethod>>>,
    #[serde(default, deserialize_with = "nullable")]
    cash_on_delivery_max_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    bank_details: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    flash_order_overtime: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    bank_transfer_overtime: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    confirm_overtime: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    finish_overtime: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    cash_on_delivery_max: Option<Option<BTreeMap<String, Option<Whole>>>>,
    #[serde(default, deserialize_with = "nullable")]
    cash_on_delivery_listed_only: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    early_cash_needs_amount: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    bank_transfer_max_minor: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    unpaid_share_max_bps: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    unpaid_allowance_units: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    unpaid_orders_per_network_max: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    abandoned_holds_max: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    line_quantity_max: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    coupons_per_order_max: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    free_skus_blocked: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    paused_shipping_blocked: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    unproven_profiles_removed: Option<Option<bool>>,
    #[serde(default, deserialize_with = "nullable")]
    countries: Option<Option<Vec<String>>>,
    #[serde(default, deserialize_with = "nullable")]
    consent: Option<Option<ConsentMode>>,
}

impl CheckoutPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        if let Some(Some(methods)) = &self.payment_methods {
            let distinct = PaymentMethod::ALL.iter().filter(|method| methods.contains(method)).count();
            if distinct == 0 || distinct < methods.len() {
                check.wrong(
                    format_args!("/payment_methods"),
                    "INVALID",
                    format_args!("must have at least one method, and none twice"),
                );
            }
        }
        changes.set("public_checkout", self.public_checkout);
        changes.set("payment_methods", self.payment_methods);
        let amount = |minor: Option<Whole>| {
            check.whole(format_args!("/cash_on_delivery_max_minor"), minor?, 0, AMOUNT_MINOR_MAX)
        };
        changes.set("cash_on_delivery_max_minor", self.cash_on_delivery_max_minor.map(amount));
        changes.set("bank_details", self.bank_details.map(|text| check.text(format_args!("/bank_details"), text)));
        for (name, given, max) in [
            ("flash_order_overtime", self.flash_order_overtime, ORDER_OVERTIME_MAX),
            ("bank_transfer_overtime", self.bank_transfer_overtime, ORDER_OVERTIME_MAX),
            ("confirm_overtime", self.confirm_overtime, AFTER_SHIPMENT_MAX),
            ("finish_overtime", self.finish_overtime, AFTER_SHIPMENT_MAX),
        ] {
            changes
                .set(name, given.map(|text| check.time_span(format_args!("/{name}"), &text?, ORDER_OVERTIME_MIN, max)));
        }
        let limits = [
            self.bank_transfer_max_minor,
            self.unpaid_share_max_bps,
            self.unpaid_allowance_units,
            self.unpaid_orders_per_network_max,
            self.abandoned_holds_max,
            self.line_quantity_max,
            self.coupons_per_order_max,
        ];
        for ((name, min, max), given) in LIMITS.into_iter().zip(limits) {
            changes.set(name, given.map(|limit| check.whole(format_args!("/{name}"), limit?, min, max)));
        }
        changes.set("cash_on_delivery_listed_only", self.cash_on_delivery_listed_only);
        changes.set("early_cash_needs_amount", self.early_cash_needs_amount);
        changes.set("free_skus_blocked", self.free_skus_blocked);
        changes.set("paused_shipping_blocked", self.paused_shipping_blocked);
        changes.set("unproven_profiles_removed", self.unproven_profiles_removed);
        changes.set("consent", self.consent);
        changes
            .set("cash_on_delivery_max", self.cash_on_delivery_max.map(|given| Some(cash_limits(&mut check, given?))));
        changes.set("countries", self.countries.map(|given| Some(countries(&mut check, given?))));
        changes.done(check)
    }
}

/// Returns a merge patch of the limits by currency: `null` removes one, and the others remain.
fn cash_limits(check: &mut Check, given: BTreeMap<String, Option<Whole>>) -> BTreeMap<String, Option<i64>> {
    check_count(check, "/cash_on_delivery_max", given.len());
    let checked = |(code, limit): (String, Option<Whole>)| {
        let at = format!("/cash_on_delivery_max{}", pointer_step(&code));
        let currency = check.currency(format_args!("{at}"), &code)?;
        Some((
            currency.to_string(),
            limit.and_then(|limit| check.whole(format_args!("{at}"), limit, 0, AMOUNT_MINOR_MAX)),
        ))
    };
    given.into_iter().take(CODES_MAX).filter_map(checked).collect()
}

fn countries(check: &mut Check, mut codes: Vec<String>) -> Vec<String> {
    check_count(check, "/countries", codes.len());
    for (row, _) in codes.iter().enumerate().take(CODES_MAX).filter(|(_, code)| !is_known_country(code)) {
        check.wrong(format_args!("/countries/{row}"), "INVALID", format_args!("must be a country code such as CN"));
    }
    codes.sort_unstable();
    codes.dedup();
    codes
}

fn check_count(check: &mut Check, at: &str, count: usize) {
    if count > CODES_MAX {
        let message = format_args!("has {count} items, and no list may have more than {CODES_MAX}");
        check.wrong(format_args!("{at}"), "TOO_MANY", message);
    }
}
