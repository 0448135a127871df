//! The data of the events of orders, SKUs, accounts, claims and quotas.

use agora_api_base::response::schema::{about, boolean, count, id, integer, list, maybe_count, object, of, string};
use serde_json::{Value, json};

pub fn array(items: Value) -> Value {
    let mut schema = json!({"type": "array"});
    schema["items"] = items;
    schema
}

/// Returns fields of another schema. Optional ones end in `?`.
pub fn fields_of(schema: &Value, names: &[&'static str]) -> Vec<(&'static str, Value)> {
    names.iter().map(|name| (*name, schema["properties"][name.trim_end_matches('?')].clone())).collect()
}

pub fn schema(aggregate: &str, event_type: &str, components: &Value) -> Value {
    let of_order = || fields_of(&components["Movement"], &["order_id", "order_no"]);
    let by = || ("by", about(string(), "The id of what counts, such as an order, without its prefix."));
    let (fields, text) = match (aggregate, event_type) {
        ("order", _) => return order(event_type, components),
        (_, "catalog.sku.created" | "catalog.sku.changed") => (
            fields_of(&components["Sku"], &["sku_code", "name", "price", "sellable"]),
            "The terms of the SKU after the change.",
        ),
        ("sku", _) => return movement(event_type, components),
        (_, "customer.account.created") => (fields_of(&components["Account"], &["name", "kind"]), "The new account."),
        (_, "wallet.balance.adjusted") => (
            vec![("amount", about(of("Money"), "Negative if the balance falls.")), ("reason", string())],
            "A change of a wallet's balance that belongs to no order.",
        ),
        ("account", _) => {
            ([of_order(), vec![("amount", of("Money"))]].concat(), "The money of a wallet that moves for an order.")
        }
        ("claim", _) => (
            vec![
                ("name", about(string(), "The realm and the code, as in `sku_code:TEA`.")),
                ("owner", about(string(), "The id of the object with the code, or an order number.")),
            ],
            "A code that only one object can have.",
        ),
        (_, "shop.quota.used") => (
            vec![by(), ("amount", count()), ("limit", about(maybe_count(), "Null if there is no limit."))],
            "A use of a limited amount, such as a budget.",
        ),
        _ => (vec![by(), ("amount", count())], "The end of a use of a limited amount."),
    };
    about(object(fields), text)
}

/// Events of SKUs without locations have only some of the fields.
fn movement(event_type: &str, components: &Value) -> Value {
    let listed = &components["Movement"];
    let figures = ["quantity?", "delta?", "reason?", "location_id?", "actor?", "from?"];
    let holders = ["order_id?", "order_no?", "reservation_id?", "transfer_id?", "aftersale_id?", "check_id?"];
    let fields = [fields_of(listed, &figures), fields_of(listed, &holders)].concat();
    let mut schema = object(fields.into_iter().chain([("movement?", listed["properties"]["type"].clone())]));
    schema["required"] = match event_type {
        "inventory.stock.received" => json!(["quantity", "reason"]),
        "inventory.stock.adjusted" => json!(["delta", "reason"]),
        "inventory.stock.transferred" | "inventory.stock.changed" => {
            json!(["movement", "quantity", "delta", "location_id", "reason"])
        }
        _ => json!(["quantity"]),
    };
    about(schema, "A movement of a SKU's stock. `stock` beside `data` has the units before and after it.")
}

fn order(event_type: &str, components: &Value) -> Value {
    let order = &components["Order"];
    let line = [("sku_id", id("sku_")), ("sku_code", string()), ("quantity", count())];
    let prices = [("unit_price", of("Money")), ("total", of("Money"))];
    let lines = ("lines", array(object(line.into_iter().chain(prices))));
    let summary = [fields_of(order, &["order_no", "user_id"]), vec![("grand_total", of("Money"))]].concat();
    let (mut fields, text) = match event_type {
        "order.order.created" => {
            let placement = vec![
                ("order_id", id("ord_")),
                lines,
                ("held", about(boolean(), "Whether the buyer's wallet holds the first payment.")),
                ("ttl_ms", about(count(), "The time to pay, in milliseconds.")),
                ("note", about(string(), "The buyer's note.")),
            ];
            ([placement, summary.clone()].concat(), "The order as it was placed.")
        }
        "order.order.edited" => (vec![lines, ("grand_total", of("Money"))], "The new lines and total of an order."),
        _ => (
            fields_of(&components["OrderStep"], &["status", "cause", "note"]),
            "A step of an order: its status afterwards, and what the step has added.",
        ),
    };
    fields.extend(order_parts(order));
    let mut schema = object(fields);
    for (name, field) in summary.into_iter().chain(fields_of(order, &["short_no"])) {
        if schema["properties"].get(name).is_none() {
            schema["properties"][name] = about(field, "As of this event. Only in pushed events, such as webhooks.");
        }
    }
    about(schema, text)
}

/// The fields that an event of an order has if its step adds such a part.
fn order_parts(order: &Value) -> Vec<(&'static str, Value)> {
    let prices = ["currency", "prices_include_tax", "shipping", "shipping_method", "totals", "payments"];
    let bill = object([fields_of(order, &prices), fields_of(order, &["promotions", "promotion_names"])].concat());
    let payment = object([("provider", of("PaymentMethod")), ("amount", of("Money")), ("partial?", boolean())]);
    let (amount, lines) = (|| ("amount_minor", integer()), || ("lines", list("LineUnits")));
    let units = array(object([("sku_id", id("sku_")), ("quantity", count())]));
    let parcel = object([("shipment_id", id("shp_")), ("location_id", string()), lines(), ("units", units)]);
    let reduction = object([amount(), lines(), ("shipped", boolean()), ("completes_payment", boolean())]);
    let mut parts = fields_of(
        order,
        &["address?", "payment_provider?", "tags?", "replaces?", "adds_to?", "additions?", "test?", "manual?"],
    );
    parts.extend([
        ("bill?", about(bill, "Absent if the total is the sum of the lines.")),
        ("payment?", about(payment, "Money that was received. `partial` if it is less than what was due.")),
        ("payment_id?", about(id("pay_"), "The attempt whose money was received, or is in transit.")),
        ("opened_payment_id?", id("pay_")),
        ("ended_payment_id?", id("pay_")),
        ("transfer_grace_ms?", about(count(), "How long a transfer may take beyond the deadline.")),
        ("reduction?", about(reduction, "What the order no longer charges for.")),
        ("kept_deposit_minor?", about(integer(), "The part of the deposit that the shop keeps.")),
        ("deposit_forfeited?", boolean()),
        ("refund?", object([("id", id("ref_")), amount(), lines()])),
        ("requested_refund_id?", id("ref_")),
        ("rejected_refund_id?", id("ref_")),
        ("undone_refund_id?", id("ref_")),
        ("paid_out_refund_id?", id("ref_")),
        ("unshipped_lines?", about(list("LineUnits"), "Units that will no longer be shipped.")),
        ("reversal_id?", id("rev_")),
        ("allocation?", about(list("ReservedUnits"), "The locations at which the units are reserved.")),
        ("shipment?", of("OrderShipment")),
        ("parcel?", parcel),
        ("delivered_shipment_id?", id("shp_")),
        ("aftersale?", order["properties"]["aftersales"]["items"].clone()),
        ("staff_note?", object([("text", string()), ("author", string())])),
    ]);
    parts
}
