//! The data of the events of documents: their stored content without its secrets.
//!
//! A field has the schema that it has in the response of its kind, which is named after the kind.
//! Fields that only responses have are left out. A kind needs an arm in [`stored_fields`] only for a
//! field that its response lacks, gives another form, or always has although it is not always stored.

use agora_api_base::response::schema::{
    about, boolean, count, currency, id, integer, object, of, or_null, string, time,
};
use agora_domain::document::DocumentRules;
use serde_json::{Map, Value, json};

use super::entities::{array, fields_of};

/// Fields that responses add to a content whose own fields are unknown, because it has a flattened one.
const NOT_STORED: [&str; 8] =
    ["id", "version", "log_index", "created_at", "updated_at", "warnings", "can_close", "provisional"];

pub fn schema(rules: &DocumentRules, event_type: &str, components: &Value) -> Value {
    let noun = rules.kind.name.replace('_', " ");
    if event_type == rules.kind.event_type("deleted") {
        return about(object([]), &format!("The {noun} was deleted, so the event has no data."));
    }
    let response = &components[response_name(rules.kind.name)];
    let required = response["required"].as_array();
    let stored = stored_fields(rules.kind.name, components);
    let names: Vec<&str> = if let Some(names) = rules.field_names() {
        names.to_vec()
    } else {
        let names = response["properties"].as_object().into_iter().flat_map(Map::keys);
        names.map(String::as_str).filter(|name| !NOT_STORED.contains(name)).collect()
    };
    let field = |name: &str| {
        if let Some((own, schema)) = stored.iter().find(|(own, _)| own.trim_end_matches('?') == name) {
            return ((*own).to_owned(), schema.clone());
        }
        let is_required = required.is_some_and(|names| names.iter().any(|one| one == name));
        let schema = response["properties"].get(name).cloned().unwrap_or_else(|| json!({}));
        (if is_required { name.to_owned() } else { format!("{name}?") }, schema)
    };
    let added = (rules.kind.name == "commission").then_some("order_no");
    let fields: Vec<_> =
        names.into_iter().filter(|name| !rules.secrets.contains(name)).chain(added).map(field).collect();
    let schema = object(fields.iter().map(|(name, schema)| (name.as_str(), schema.clone())));
    about(schema, &format!("The {noun} after the change."))
}

fn response_name(kind: &str) -> String {
    match kind {
        // The usual names belong to older request bodies.
        "payment" => "PaymentAttempt".to_owned(),
        "shipment" => "Parcel".to_owned(),
        "transfer" => "StockTransfer".to_owned(),
        _ => kind.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect(),
    }
}

/// Returns the fields of a kind that differ from those of its response. Optional ones end in `?`.
fn stored_fields(kind: &str, components: &Value) -> Vec<(&'static str, Value)> {
    let response = &components[response_name(kind)];
    let nullable = |name: &'static str| (name, or_null(response["properties"][name].clone()));
    match kind {
        "settings" => fields_of(response, &["name?", "currency?", "time_zone?", "rounding?", "normal_order_overtime?"]),
        "customer" => vec![
            ("account_id", id("acc_")),
            nullable("registration"),
            nullable("email"),
            nullable("name"),
            nullable("level"),
            ("invited_at?", time()),
            ("language?", string()),
            ("addresses", array(object([("id", string()), ("address", of("Address"))]))),
        ],
        "cart" => {
            let price = object([("amount_minor", integer()), ("currency", currency())]);
            let price = about(price, "The unit price that the buyer has seen.");
            vec![("lines", array(object([("sku_id", id("sku_")), ("quantity", count()), ("seen_price", price)])))]
        }
        "payment" => payment_fields(response),
        "agent_settings" => fields_of(response, &["release_after_returns?", "debts_set_off?", "new_payees_confirmed?"]),
        "agent_balance" => vec![
            ("available_minor", about(count(), "Released money that no withdrawal has taken.")),
            ("withdrawing_minor", about(count(), "Withdrawals that are requested and not yet paid.")),
            ("owed_minor", about(count(), "Reversed commissions that the balance could not cover.")),
            ("day", about(or_null(string()), "The latest day of the shop with a withdrawal.")),
            ("day_minor", about(count(), "The sum of the withdrawals of that day.")),
            ("from_wallet_minor?", about(count(), "The sum of the debts that were taken from the agent's wallet.")),
            ("booked_at", about(time(), "The time of the latest entry.")),
        ],
        "shipment" => {
            let shared = ["carrier", "tracking_no", "status", "events", "service", "lacks_callbacks?"];
            let calls = &components["PaymentAttempt"]["properties"]["calls"];
            let waybill = object([("tracking_no", about(string(), "Its number.")), ("calls", calls.clone())]);
            let own = [
                ("routing_code", about(string(), "The carrier's code for sorting the parcel; may be empty or `-`.")),
                ("is_subscribed", about(boolean(), "Whether the service has agreed to send callbacks.")),
                ("calls", calls.clone()),
                ("replaced_waybill?", about(waybill, "An unused waybill, and the attempts to cancel it.")),
            ];
            vec![("tracking", object(fields_of(&components["Tracking"], &shared).into_iter().chain(own)))]
        }
        "notification" => vec![
            nullable("language"),
            ("order_id", or_null(id("ord_"))),
            ("order_version", about(or_null(count()), "The version of the order that the message describes.")),
            ("problem", about(or_null(string()), "The kind of problem that an alert reports.")),
            ("lineage", about(string(), "The history of the cluster in which the message was created.")),
        ],
        // No endpoint returns these kinds.
        "message_recipient" => {
            let consents = json!({"type": "object", "additionalProperties": count()});
            vec![
                ("read_index", about(count(), "Log index up to which the inbox has been read.")),
                ("consents", about(consents, "The number of accepted messages, by WeChat's template id.")),
            ]
        }
        "restock_request" => vec![
            ("sku_id", id("sku_")),
            ("language", about(string(), "The language of the e-mail.")),
            ("status", about(string(), "`UNCONFIRMED`, `WAITING`, `NOTIFIED` or `WITHDRAWN`.")),
            ("expires_at", time()),
            ("ended_at", about(or_null(time()), "When its e-mail was created, or it was withdrawn.")),
        ],
        "shipping_report" => vec![
            ("order_id", id("ord_")),
            ("payment_id", id("pay_")),
            ("app_id", about(string(), "The mini program in which the order was paid.")),
            ("revision", about(count(), "Counts the changes of the order's parcels.")),
            ("revised_at", about(time(), "When they last changed.")),
            ("calls", components["PaymentAttempt"]["properties"]["calls"].clone()),
        ],
        "page_link" => vec![
            ("page_id", id("pag_")),
            ("page_version", about(count(), "The version of the page that has written the link.")),
            ("page", about(or_null(of("NewPage")), "The page without its bodies, if it is published here.")),
        ],
        "redaction" => {
            let entry = object([
                ("index", about(count(), "The log index of the entry.")),
                ("head", about(string(), "The head of the audit chain after the original entry.")),
                ("hash", about(string(), "The head that its new rows give instead.")),
            ]);
            let archive = object([
                ("through_index", about(count(), "The log index of the last archived entry.")),
                (
                    "rewritten",
                    about(or_null(array(count())), "The first and the last archived entry that has lost data."),
                ),
                ("hash", about(string(), "The hash of the archive's state.")),
            ]);
            vec![
                ("archive", about(or_null(archive), "Null unless entries were archived, or rewritten in the archive.")),
                ("entries", about(array(entry), "The earlier entries that have lost personal data.")),
                ("order_ids", about(array(id("ord_")), "The orders that have lost personal data.")),
            ]
        }
        "customer_session" => vec![("account_id", id("acc_"))],
        "sms_challenge" => vec![
            ("sent_at", about(time(), "When the latest code was requested.")),
            ("tries", about(count(), "The number of tries of that code.")),
            ("is_used", about(boolean(), "Whether the right code was entered.")),
        ],
        "second_factor" => vec![
            ("staff_id", id("stf_")),
            ("failures", about(count(), "The number of wrong codes since the last right one.")),
        ],
        "sms_count" => vec![
            ("day_ms", about(integer(), "The beginning of the shop's day, in Unix milliseconds.")),
            ("sent", about(count(), "The number of codes for signing in on that day.")),
        ],
        "import_part" => vec![("number", count()), ("expires_at", time())],
        "visit_count" => vec![
            ("starts_at", about(time(), "The beginning of the quarter of an hour.")),
            ("page_views", about(count(), "The page views that one node has counted in it.")),
            ("sketch", about(string(), "The registers from which visitors are estimated, in base64.")),
        ],
        "queue_place" => vec![
            ("flash_sale", about(string(), "The code of the sale.")),
            ("customer_id", id("acc_")),
            ("admitted_at", time()),
            ("expires_at", time()),
        ],
        "export" => vec![("file_name", string()), ("filters", about(string(), "The query of the request."))],
        "backup_change" => vec![
            ("deleted_backups", about(array(string()), "The names of the backups that the request has deleted.")),
            ("schedule_changes", about(array(string()), "Each changed field of the schedule, with both values.")),
            ("restored_state_at", about(or_null(time()), "The time to which the shop was restored.")),
        ],
        "feed_cursor" => vec![
            ("consumer", about(string(), "Such as `notifier`, or the id of a webhook or a sink.")),
            ("after", about(count(), "Log index of the last entry that was handled.")),
            ("events?", about(count(), "Number of events of the next entry that were handled too.")),
            ("mail_until_ms?", about(count(), "Unix time up to which events cause e-mails to buyers.")),
        ],
        _ => Vec::new(),
    }
}

fn payment_fields(response: &Value) -> Vec<(&'static str, Value)> {
    let optional = ["provider_account_id?", "transaction_id?", "paid_at?", "failure_reason?", "late?", "surplus?"];
    let mut fields = fields_of(response, &optional);
    fields.extend([
        ("order_id", id("ord_")),
        ("amount_minor", about(integer(), "In minor units of `currency`.")),
        ("currency", currency()),
        ("instalment?", of("Instalment")),
        ("provider_ref?", about(string(), "The provider's id of the attempt.")),
        ("refunded_minor", about(integer(), "The part of the amount that was refunded.")),
        ("reversal_ids?", array(id("rev_"))),
        ("rounding_minor?", about(integer(), "The part of the amount that the provider cannot collect.")),
        ("excess_minor?", about(integer(), "What reversals have returned, and no refund accounts for yet.")),
    ]);
    fields
}
