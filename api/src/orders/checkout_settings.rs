//! `/config/checkout`: the payment methods of the shop, and the deadlines of orders.

use agora_domain::{
    command::TEXT_CHARS_MAX,
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    shop::{CheckoutSettings, ORDER_OVERTIME_MAX, ORDER_OVERTIME_MIN},
    time::TimeSpan,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    check::Check,
    documents::FieldChanges,
    endpoint::Endpoint,
    fields::{Whole, nullable},
    only_document,
    problem::ApiResult,
    schema::{body, boolean, count, list, object, or_null, text},
};

const PATH: &str = "/api/v2/config/checkout";
/// Maximum time until the automatic confirmation or closing: ten years, which turns it off in
/// practice.
const AFTER_SHIPMENT_MAX: TimeSpan = TimeSpan { ms: 3_650 * 24 * 60 * 60 * 1_000 };

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<CheckoutSettings>(PATH, "getCheckoutSettings")
            .about("Returns the payment methods and the deadlines of orders.")
            .gives("CheckoutSettings"),
        only_document::patch::<CheckoutSettings, _>(PATH, "changeCheckoutSettings", CheckoutPatch::into_changes)
            .about("Changes some checkout settings. `null` restores a default. With `mock`, buyers pay nothing.")
            .takes("CheckoutPatch")
            .gives("CheckoutSettings"),
    ]
}

pub fn schemas() -> Value {
    let span = |max: TimeSpan| json!({"type": "string", "description": format!("From {ORDER_OVERTIME_MIN} to {max}.")});
    let fields = [
        ("payment_methods", list("PaymentMethod")),
        ("public_checkout", boolean()),
        ("cash_on_delivery_max_minor", count()),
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
        changes.done(check)
    }
}
