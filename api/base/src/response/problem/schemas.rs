//! The schemas of problems.

use serde_json::{Value, json};

use super::codes::Code;
use crate::response::schema::{boolean, count, hex, id, list, object, of, one_of, open_object, string};

pub fn schemas() -> Value {
    json!({
        "Problem": object([
            ("type", string()),
            ("title", string()),
            ("status", count()),
            ("detail", string()),
            ("instance", string()),
            ("code", one_of(&Code::ALL.map(Code::as_str))),
            ("message", string()),
            ("details?", of("Details")),
            ("errors?", list("FieldError")),
            ("trace_id", hex(32)),
            ("log_index?", count()),
            ("applied", json!({"anyOf": [boolean(), one_of(&["unknown"])]})),
            ("retryable", boolean()),
        ]),
        "Details": open_object([
            ("shortages?", list("Shortage")),
            ("invalid_coupons?", list("InvalidCoupon")),
            ("sku_ids?", json!({"type": "array", "items": id("sku_")})),
            ("allowed_transitions?", list("OrderStatus")),
            ("expected_version?", count()),
            ("current_version?", count()),
            ("reason?", string()),
            ("reasons?", json!({"type": "array", "items": string()})),
        ]),
        "Shortage": object([
            ("sku_id", id("sku_")),
            ("requested", count()),
            ("available", count()),
            ("location_id", json!({"type": ["string", "null"]})),
        ]),
        "InvalidCoupon": object([("code", string()), ("reason", string()), ("needed?", count()), ("have?", count()), ("by?", string())]),
        "FieldError": object([
            ("pointer", string()),
            ("parameter?", string()),
            ("header?", string()),
            ("code", string()),
            ("message", string()),
            ("key", string()),
            ("values", json!({"type": "object", "additionalProperties": string()})),
        ]),
    })
}
