//! The object and the data of each event.

use std::borrow::Cow;

use agora_api_base::{access::auth::Caller, shared::account_kind::account_kind};
use agora_api_orders::orders::describe_order;
use agora_api_stock::stock::describe_movement;
use agora_domain::{
    AccountEvent, Change, ClaimEvent, DocumentEvent, Money, OrderId, QuotaEvent, SkuEvent, SkuId, SkuTerms, Uid,
    annotation::AnnotatedKind,
    claim::{self, ORDER_RECEIPTS},
    document::{DocumentBody, DocumentRules, all_kinds, hide_secrets},
    pricing::Coupon,
    quota::QuotaKey,
};
use serde_json::{Value, json};

use super::types::event_type;

/// An event in the terms of the API.
pub struct EventDescription {
    pub kind: Cow<'static, str>,
    pub aggregate: &'static str,
    pub aggregate_id: String,
    pub data: Value,
}

/// Describes an event. If it is not readable, only its type and its object remain.
pub fn describe(change: &Change, caller: Caller, is_readable: bool) -> EventDescription {
    let mut event = describe_whole(change, caller);
    if !is_readable {
        event.data = json!({});
        // The id of a claim is the hash of its code, and the code of a coupon follows from its id.
        if ["claim", Coupon::KIND.name].contains(&event.aggregate) {
            event.aggregate_id.clear();
        }
    }
    if matches!(change, Change::Quota(id, _) if QuotaKey::reveals_address(*id)) {
        event.aggregate_id.clear();
    }
    event
}

fn describe_whole(change: &Change, caller: Caller) -> EventDescription {
    let (aggregate, aggregate_id, data) = match change {
        Change::Sku(id, event) => ("sku", id.to_string(), describe_sku(event)),
        Change::Order(id, event) => ("order", id.to_string(), describe_order(event, caller)),
        Change::Account(id, event) => ("account", id.to_string(), describe_account(event)),
        Change::Claim(id, event) => ("claim", id.to_string(), describe_claim(event)),
        Change::Quota(id, event) => ("quota", id.to_string(), describe_quota(event)),
        Change::Document(id, event) => describe_document(*id, event),
    };
    EventDescription { kind: event_type(change), aggregate, aggregate_id, data }
}

/// Returns the aggregate, its id and the data. The data is the complete content of the document, or
/// empty if it was deleted.
fn describe_document(id: Uid, event: &DocumentEvent) -> (&'static str, String, Value) {
    // Without the rules of a kind, which only a later release knows, nothing is known to be public.
    let Some(rules) = DocumentRules::find(event.kind()) else { return ("document", id.to_string(), json!({})) };
    let mut data = match event {
        // The leader has written it as JSON.
        DocumentEvent::Written { body, .. } => serde_json::from_str(body).unwrap_or_default(),
        DocumentEvent::Removed { .. } => json!({}),
    };
    hide_secrets(&mut data, rules.secrets);
    (rules.kind.name, rules.id_text(id), data)
}

fn describe_claim(event: &ClaimEvent) -> Value {
    let (ClaimEvent::Taken { name, owner } | ClaimEvent::Released { name, owner }) = event;
    let (realm, _) = claim::parts(name);
    // A realm is named after the kind of its owners, such as `location_code` or `product_sku`.
    let owners = realm.rsplit_once('_').map(|(owners, _)| owners);
    let rules = all_kinds().find(|rules| owners == Some(rules.kind.name));
    let owner = match (AnnotatedKind::ALL.into_iter().find(|kind| kind.realm() == realm), rules) {
        (Some(annotated), _) => annotated.id_text(*owner),
        (None, Some(rules)) => rules.id_text(*owner),
        (None, None) if realm == ORDER_RECEIPTS => OrderId(*owner).number(),
        (None, None) => SkuId(*owner).to_string(),
    };
    json!({"name": name, "owner": owner})
}

fn describe_quota(event: &QuotaEvent) -> Value {
    match event {
        QuotaEvent::Used { by, amount, limit } => {
            // JavaScript cannot represent the number that stands for no limit.
            let limit = (*limit < u64::MAX).then_some(limit);
            json!({"by": by.to_string(), "amount": amount, "limit": limit})
        }
        QuotaEvent::Released { by, amount } => json!({"by": by.to_string(), "amount": amount}),
    }
}

fn money(money: &Money) -> Value {
    json!({"amount": money.minor, "currency": money.currency.as_str()})
}

pub fn terms(terms: &SkuTerms) -> Value {
    json!({
        "sku_code": terms.code,
        "name": terms.name,
        "price": money(&terms.price),
        "sellable": terms.sellable,
    })
}

fn of_order(order: OrderId, name: &str, value: &Value) -> Value {
    json!({"order_id": order.to_string(), "order_no": order.number(), name: value})
}

fn describe_sku(event: &SkuEvent) -> Value {
    match event {
        SkuEvent::Created { terms: now, .. } | SkuEvent::Changed { terms: now } => terms(now),
        SkuEvent::Moved(movement) => describe_movement(movement),
        SkuEvent::Received { quantity, reason } => json!({"quantity": quantity, "reason": reason}),
        SkuEvent::Adjusted { delta, reason } => json!({"delta": delta, "reason": reason}),
        SkuEvent::Reserved { order, quantity }
        | SkuEvent::Released { order, quantity }
        | SkuEvent::Shipped { order, quantity } => of_order(*order, "quantity", &json!(quantity)),
    }
}

fn describe_account(event: &AccountEvent) -> Value {
    match event {
        AccountEvent::Created { kind, name, .. } => json!({"name": name, "kind": account_kind(*kind)}),
        AccountEvent::Adjusted { amount, reason } => json!({"amount": money(amount), "reason": reason}),
        AccountEvent::Held { order, amount }
        | AccountEvent::HoldReleased { order, amount }
        | AccountEvent::Captured { order, amount }
        | AccountEvent::Paid { order, amount }
        | AccountEvent::Refunded { order, amount } => of_order(*order, "amount", &money(amount)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_taken_code_names_its_sku_as_every_other_answer_does() {
        let taken = ClaimEvent::Taken { name: "sku_code:T-1".to_owned(), owner: Uid(5) };
        let told = describe_whole(&Change::Claim(agora_domain::ClaimId(Uid(7)), taken), Caller::ANYONE);
        assert_eq!(told.kind, "catalog.sku_code.taken");
        assert_eq!(told.data, json!({"name": "sku_code:T-1", "owner": "sku_00000000000000000000000005"}));
    }

    #[test]
    fn a_code_of_a_document_names_the_document() {
        let released = ClaimEvent::Released { name: "location_code:WH-1".to_owned(), owner: Uid(5) };
        let told = describe_whole(&Change::Claim(agora_domain::ClaimId(Uid(7)), released), Caller::ANYONE);
        assert_eq!(told.kind, "shop.code.released");
        assert_eq!(told.data, json!({"name": "location_code:WH-1", "owner": "loc_00000000000000000000000005"}));
    }
}
