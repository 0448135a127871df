//! The schemas of the customers, past orders and tracking numbers in a preview.

use agora_api_base::response::schema::{boolean, count, list, object, of, one_of, or_null, string, time};
use serde_json::{Value, json};

/// Returns the schema of a record with these fields of its own.
fn record<const N: usize>(fields: [(&str, Value); N]) -> Value {
    let outcome = one_of(&["CREATED", "CHANGED", "UNCHANGED", "FAILED"]);
    object([("row", count()), ("line", count()), ("outcome", outcome)].into_iter().chain(fields))
}

pub fn schemas() -> Value {
    let strings = || json!({"type": "array", "items": string()});
    let parts = ["name", "company", "phone", "country", "region", "city", "district", "line1", "line2", "postal_code"];
    json!({
        "ImportedAddress": object(parts.map(|name| (name, string()))),
        "ImportedCustomer": record([
            ("external_id", string()),
            ("email", or_null(string())),
            ("phone", or_null(string())),
            ("name", string()),
            ("accepts_marketing", or_null(boolean())),
            ("accepts_sms_marketing", or_null(boolean())),
            ("tags", strings()),
            ("note", string()),
            ("created_at", or_null(time())),
            ("addresses", list("ImportedAddress")),
        ]),
        "ImportedOrder": record([
            ("external_id", string()),
            ("source", or_null(string())),
            ("number", string()),
            ("status", one_of(&["CREATED", "PAID", "SHIPPED", "COMPLETED", "CANCELLED", "REFUNDED"])),
            ("payment_status", one_of(&["UNKNOWN", "UNPAID", "PARTIALLY_PAID", "PAID", "PARTIALLY_REFUNDED", "REFUNDED"])),
            ("shipping_status", one_of(&["UNKNOWN", "UNSHIPPED", "PARTIALLY_SHIPPED", "SHIPPED"])),
            ("is_cancelled", boolean()),
            ("created_at", time()),
            ("paid_at", or_null(time())),
            ("shipped_at", or_null(time())),
            ("cancelled_at", or_null(time())),
            ("email", or_null(string())),
            ("phone", or_null(string())),
            ("name", string()),
            ("shipping_address", or_null(of("ImportedAddress"))),
            ("billing_address", or_null(of("ImportedAddress"))),
            ("lines", list("ImportedLine")),
            ("subtotal", of("Money")),
            ("discount", of("Money")),
            ("shipping", of("Money")),
            ("tax", of("Money")),
            ("is_tax_included", boolean()),
            ("total", of("Money")),
            ("refunded", of("Money")),
            ("coupons", strings()),
            ("payment_method", or_null(string())),
            ("payment_reference", or_null(string())),
            ("shipping_method", or_null(string())),
            ("parcels", json!({"type": "array", "items": object([("carrier", string()), ("tracking_no", string())])})),
            ("note", string()),
        ]),
        "ImportedLine": object([
            ("sku_code", or_null(string())),
            ("title", string()),
            ("quantity", count()),
            ("unit_price", of("Money")),
            ("total", of("Money")),
        ]),
        "ImportedTotal": object([("orders", count()), ("total", of("Money")), ("refunded", of("Money"))]),
        "ImportedParcel": record([("order_no", string()), ("carrier", or_null(string())), ("tracking_no", string())]),
    })
}
