//! The schemas of orders in responses.

use agora_api_base::{
    request::as_of,
    response::{
        page,
        schema::{boolean, count, id, list, object, of, one_of, string, time},
    },
    shared::{
        actor_view::with_actor,
        bill_views::{bill_fields, bill_line_fields},
    },
};
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let array = |items: Value| json!({"type": "array", "items": items});
    let deadlines = ["pay_by?", "transfer_until?", "balance_from?", "balance_until?", "confirm_at?", "close_at?"];
    let receipt = object([
        ("provider", of("PaymentMethod")),
        ("amount", of("Money")),
        ("time", time()),
        ("payment_id?", id("pay_")),
        ("late?", boolean()),
    ]);
    let refund = object([("id", id("ref_")), ("amount", of("Money")), ("paid_out", boolean()), ("time", time())]);
    let reduction = object([
        ("amount", of("Money")),
        ("tax", of("Money")),
        ("shipping", of("Money")),
        ("withheld", of("Money")),
        ("lines", list("LineUnits")),
        ("shipped", boolean()),
        ("time", time()),
    ]);
    let parcel = object([("id", id("shp_")), ("lines", list("LineUnits")), ("delivered", boolean()), ("time", time())]);
    let case = object([("id", id("afs_")), ("open", boolean()), ("shipped", boolean()), ("lines", list("LineUnits"))]);
    let mut schemas = json!({
        "Order": object([
            ("id", id("ord_")),
            ("order_no", id("")),
            ("short_no?", string()),
            ("user_id", id("acc_")),
            ("email?", json!({"type": "string", "description": "The buyer's present address, when staff or a program read the order. Masked like other contact data."})),
            // Present if it was requested with `expand=customer`.
            ("customer?", of("OrderCustomer")),
            ("status", of("OrderStatus")),
            ("status_text", string()),
            ("payment_status", one_of(&["UNPAID", "PARTIALLY_PAID", "PAID", "REFUNDED"])),
            ("fulfilment_status", one_of(&["UNFULFILLED", "PARTIALLY_SHIPPED", "SHIPPED", "DELIVERED"])),
            ("refund_status", one_of(&["NONE", "PARTIAL", "PENDING", "FULL"])),
            ("allowed_transitions", list("OrderStatus")),
            ("payment_provider?", of("PaymentMethod")),
            ("expire_time", time()),
            ("totals", object([
                ("items", of("Money")),
                ("discount?", of("Money")),
                ("shipping?", of("Money")),
                ("tax?", of("Money")),
                ("grand_total", of("Money")),
            ])),
            ("lines", list("OrderLine")),
            ("note", string()),
            ("manual?", object([("waived_minor", count())])),
            ("carrier?", string()),
            ("address?", of("Address")),
            ("amount_due?", of("Money")),
            ("due_for_shipped?", of("Money")),
            ("open_payment_ids?", array(id("pay_"))),
            ("payment_in_transit?", boolean()),
            ("test?", boolean()),
            ("reversal_ids?", array(id("rev_"))),
            ("disputed?", boolean()),
            ("receipts?", array(receipt)),
            ("reductions?", array(reduction)),
            ("reduced?", of("Money")),
            ("refunds?", array(refund)),
            ("refunded?", of("Money")),
            ("requested_refund_id?", id("ref_")),
            ("refund_due?", of("Money")),
            ("deposit_refundable?", boolean()),
            ("deposit_kept_on_cancel?", of("Money")),
            ("awaited_stock?", array(object([("sku_id", id("sku_")), ("quantity", count())]))),
            ("shipments?", array(parcel)),
            ("aftersales?", array(case)),
            ("replaces?", object([("order_no", id("")), ("aftersale_id", id("afs_"))])),
            ("adds_to?", id("")),
            ("additions?", array(id(""))),
            ("deadlines?", object(deadlines.map(|name| (name, time())))),
            ("staff_notes?", array(object([("text", string()), ("author", string()), ("time", time())]))),
            ("tags?", array(string())),
            ("agents?", array(object([("level", count()), ("agent_id", id("agt_")), ("name", string()), ("rate_bps", count())]))),
            ("restock_agent_id?", id("agt_")),
            ("history", list("OrderStep")),
            ("no_change?", boolean()),
            ("version", count()),
            ("log_index", count()),
            ("created_at", time()),
            ("updated_at", time()),
        ]),
        "OrderLine": object([
            ("sku_id", id("sku_")),
            ("sku_code", string()),
            ("name", string()),
            ("quantity", count()),
            ("refunded_quantity?", count()),
            ("removed_quantity?", count()),
            ("shipped_quantity?", count()),
            ("unshipped_quantity?", count()),
            ("unit_price", of("Money")),
            ("total", of("Money")),
            ("agent_price?", of("Money")),
            // As it was at the time of the order, like everything else of a line.
            ("picture", json!({"type": ["string", "null"]})),
        ]),
        "LineUnits": object([("line_id", count()), ("quantity", count())]),
        "OrderStep": with_actor(object([
            ("status", of("OrderStatus")),
            ("time", time()),
            ("log_index", count()),
            ("cause", one_of(&["REQUEST", "EXPIRED"])),
            ("change?", one_of(&["LINES", "ADDRESS", "PAYMENT", "REFUND", "SHIPMENT", "REDUCTION"])),
            ("note?", string()),
            // Present if a carrier or a tracking number was given. `note` above then contains all
            // three in one text.
            ("shipment?", of("OrderShipment")),
        ])),
        "OrderShipment": object([("carrier?", string()), ("tracking_no?", string()), ("note?", string())]),
        "OrderCustomer": object([("id", id("acc_")), ("name", string())]),
        "OrderPage": page::counted_schema("Order"),
        "OrderResult": object([("status", count()), ("order?", of("Order")), ("problem?", of("Problem"))]),
        "OrderResults": object([("results", list("OrderResult")), ("log_index", count())]),
    });
    schemas["Order"] = as_of::with_fields(schemas["Order"].take());
    // The fields of a bill are optional, because a plain order has none.
    for (schema, fields) in [("Order", bill_fields()), ("OrderLine", bill_line_fields())] {
        for (name, field) in fields {
            let known = &mut schemas[schema]["properties"][name.trim_end_matches('?')];
            if known.is_null() {
                *known = field;
            }
        }
    }
    schemas
}
