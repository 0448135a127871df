//! The schemas of rehearsals, and the limits of a request.

use agora_api_base::response::{
    descriptions::described,
    schema::{body, boolean, count, id, list, maybe_count, object, of, one_of, or_null, string, time, whole},
};
use serde_json::{Value, json};

pub const BUYERS_MAX: i64 = 50_000;
/// Maximum number of buyers at the same time. Each has a connection.
pub const AT_ONCE_MAX: i64 = 1_000;
pub const SECONDS_MAX: i64 = 600;

pub fn schemas() -> Value {
    let assumption = one_of(&["STARTED", "RESUMED", "PUBLISHED", "OPEN", "RESTOCKED"]);
    let schemas = json!({
        "NewRehearsal": body([
            ("buyers?", whole(1, BUYERS_MAX)),
            ("at_once?", whole(1, AT_ONCE_MAX)),
            ("seconds?", whole(1, SECONDS_MAX)),
            ("units?", whole(1, BUYERS_MAX)),
        ]),
        "RehearsalList": object([("data", list("Rehearsal"))]),
        "Rehearsal": object([
            ("id", id("rhs_")),
            ("flash_sale_id", id("fls_")),
            ("buyers", count()),
            ("at_once", count()),
            ("seconds", count()),
            ("units", maybe_count()),
            ("node", count()),
            ("created_at", time()),
            ("status", one_of(&["RUNNING", "FINISHED", "STOPPED", "SHOP_BUSY", "NO_ROOM", "FAILED"])),
            ("error", or_null(string())),
            ("yielded", boolean()),
            ("assumptions", json!({"type": "array", "items": assumption})),
            ("report", or_null(of("RehearsalReport"))),
        ]),
        "RehearsalReport": object([
            ("units", count()),
            ("sold", count()),
            ("paid", count()),
            ("oversold", count()),
            ("sold_out_ms", maybe_count()),
            ("duration_ms", count()),
            ("buyers_finished", count()),
            ("failures", list("RehearsalFailure")),
            ("retries", count()),
            ("revenue", of("Money")),
            ("discount", of("Money")),
            ("discounts", list("RehearsalDiscount")),
            ("latency", list("RehearsalLatency")),
            ("busiest_actor", or_null(of("RehearsalActor"))),
        ]),
        "RehearsalFailure": object([("code", string()), ("buyers", count()), ("detail", string())]),
        "RehearsalDiscount": object([("code", string()), ("orders", count()), ("amount", of("Money"))]),
        "RehearsalLatency": object([
            ("step", one_of(&["all", "cart", "queue", "checkout", "payment"])),
            ("requests", count()),
            ("p50_us", count()),
            ("p99_us", count()),
        ]),
        "RehearsalActor": object([
            ("kind", one_of(&["sku", "order", "account"])),
            ("name", string()),
            ("commands_per_minute", count()),
            ("wait_p99_us", count()),
        ]),
    });
    described(schemas, include_str!("descriptions.txt"))
}
