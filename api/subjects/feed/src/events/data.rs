//! The object and the data of each event.

use std::borrow::Cow;

use agora_api_base::access::auth::Caller;
use agora_api_orders::orders::describe_order;
use agora_domain::{
    Change, DocumentEvent, Uid,
    document::{DocumentBody, DocumentRules, hide_secrets},
    pricing::Coupon,
    quota::QuotaKey,
};
use serde_json::{Value, json};

use super::{
    entities::{describe_account, describe_claim, describe_quota, describe_sku},
    types::event_type,
};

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

#[cfg(test)]
mod tests {
    use agora_domain::ClaimEvent;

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
