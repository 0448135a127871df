//! The JSON of rules and carts.

use agora_history::{Cart, Promotion, Rule};
use http::Method;
use serde_json::{Value, json};

use super::{list, text};

/// Returns method, path and body of the request that changes a rule, or creates one without an id.
pub(super) fn write_rule(id: Option<&str>, terms: &Rule) -> (Method, String, Option<Value>) {
    let (path, body) = match terms {
        Rule::Promotion(terms) => ("/promotions", promotion(terms)),
        Rule::Batch(batch) => (
            "/coupons/batches",
            json!({
                "code": batch.code,
                "promotion_id": batch.promotion,
                "public": true,
                "total_max": batch.total_max,
                "per_customer_max": batch.per_customer_max,
            }),
        ),
        Rule::PurchaseCap(cap) => {
            let path = format!("/skus/{}/policy", id.unwrap_or_default());
            return (Method::PUT, path, Some(json!({"purchase_cap_per_user": cap})));
        }
    };
    match id {
        Some(id) => (Method::PATCH, format!("{path}/{id}"), Some(body)),
        None => (Method::POST, path.to_owned(), Some(body)),
    }
}

fn promotion(terms: &Promotion) -> Value {
    let (kind, off) = if terms.is_percent { ("PERCENT", "off_bps") } else { ("FIXED", "off_minor") };
    json!({
        "code": terms.code,
        "type": kind,
        off: terms.off,
        "stage": "ORDER",
        "scope": {"sku_ids": terms.skus},
        "min_minor": terms.total_min,
        "needs_coupon": terms.needs_coupon,
        "status": if terms.is_paused { "PAUSED" } else { "ACTIVE" },
        "uses_max": terms.uses_max,
        "uses_per_customer_max": terms.uses_per_customer_max,
        "budget_minor": terms.budget,
    })
}

pub(super) fn read_cart(body: &Value) -> Option<Cart> {
    let line = |line: &Value| Some((text(&line["sku_id"])?, u32::try_from(line["quantity"].as_u64()?).ok()?));
    Some(Cart {
        id: text(&body["id"])?,
        account: text(&body["user_id"])?,
        is_open: body["status"] == "OPEN",
        items: list(&body["lines"], line)?.into_iter().collect(),
        coupon: text(&body["coupon_codes"][0]),
        version: body["version"].as_u64()?,
    })
}
