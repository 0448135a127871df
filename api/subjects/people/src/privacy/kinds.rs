//! Which kinds of documents have personal data of buyers, and in which fields. Every kind must be in
//! one of the two lists.

use agora_domain::{buyers::Customer, document::DocumentRules};
use serde_json::Value;

/// Lists of fields are separated by spaces. In a path, `*` stands for every item of a list.
pub struct PersonalKind {
    pub name: &'static str,
    /// The fields with the id of the account, the order or the document to which it belongs.
    pub owners: &'static str,
    /// The field with the e-mail address by which one without an owner is found.
    pub email: Option<&'static str>,
    /// Whether an erasure also removes the document.
    pub is_removed: bool,
    /// Texts that show that they were erased.
    texts: &'static str,
    /// Texts, lists and objects that become empty.
    emptied: &'static str,
    nulls: &'static str,
    /// They keep country and region, by which tax is reported.
    addresses: &'static str,
}

const fn kind(name: &'static str, owners: &'static str) -> PersonalKind {
    PersonalKind { name, owners, email: None, is_removed: false, texts: "", emptied: "", nulls: "", addresses: "" }
}

const PERSONAL: &[PersonalKind] = &[
    PersonalKind {
        texts: "name",
        emptied: "phone addresses tags note",
        nulls: "email new_email code password_hash imported/number",
        ..kind("customer", "account_id")
    },
    PersonalKind { is_removed: true, emptied: "subject code", ..kind("identity", "customer_id") },
    PersonalKind { is_removed: true, emptied: "state/client", ..kind("customer_session", "account_id") },
    PersonalKind { is_removed: true, texts: "text", ..kind("customer_note", "customer_id") },
    PersonalKind { email: Some("email"), nulls: "email", ..kind("cart", "user_id order_no") },
    PersonalKind {
        email: Some("email"),
        emptied: "email name phone note payment_reference",
        addresses: "shipping_address billing_address",
        ..kind("past_order", "customer_id")
    },
    PersonalKind {
        email: Some("address"),
        is_removed: true,
        nulls: "address detail result code calls/last_error",
        ..kind("notification", "customer_id staff_id")
    },
    PersonalKind { email: Some("email"), is_removed: true, emptied: "email code", ..kind("restock_request", "") },
    PersonalKind { emptied: "consents", nulls: "openid", ..kind("message_recipient", "") },
    PersonalKind { emptied: "metadata", ..kind("annotation", "object_id") },
    PersonalKind {
        texts: "failure_reason calls/last_error",
        nulls: "payer/openid payer/client_ip return_url action",
        ..kind("payment", "order_id")
    },
    PersonalKind { texts: "reason rejection payouts/*/failure calls/last_error", ..kind("refund", "order_id") },
    PersonalKind { texts: "review/note", ..kind("reversal", "order_id") },
    PersonalKind { texts: "resolution/note", ..kind("difference", "order_no") },
    PersonalKind { texts: "reason rejection", ..kind("wallet_credit", "account_id") },
    PersonalKind { texts: "revoke_reason", ..kind("coupon", "customer_id") },
    PersonalKind {
        texts: "note tracking/calls/last_error",
        emptied: "tracking/events/*/description tracking/events/*/place tracking/routing_code",
        ..kind("shipment", "order_id")
    },
    PersonalKind { texts: "calls/last_error", ..kind("shipping_report", "order_id") },
    PersonalKind { texts: "reason history/*/note", emptied: "evidence", ..kind("aftersale", "order_id") },
    PersonalKind { emptied: "name", ..kind("file", "order_id") },
    PersonalKind {
        texts: "buyer/name",
        emptied: "buyer/address_lines",
        nulls: "buyer/company buyer/tax_no buyer/vat_id",
        ..kind("invoice", "order_id")
    },
    PersonalKind { emptied: "details", ..kind("order_billing", "order_id") },
    PersonalKind { texts: "name application reason", ..kind("agent", "customer_id") },
    PersonalKind { texts: "review/note", ..kind("commission", "order_id agent_id") },
    PersonalKind { texts: "reason", ..kind("balance_entry", "agent_id") },
    PersonalKind { texts: "reason rejection", ..kind("balance_adjustment", "agent_id") },
    PersonalKind { texts: "reason", ..kind("agent_movement", "agent_id") },
    PersonalKind { texts: "note", addresses: "recipient", ..kind("agent_delivery", "agent_id") },
    PersonalKind {
        texts: "reason reference calls/last_error",
        emptied: "action",
        nulls: "account previous_account encrypted_account",
        ..kind("withdrawal", "agent_id")
    },
    // A compressed file can name anybody, so every part loses its data once it is removed.
    PersonalKind { emptied: "data", ..kind("import_part", "") },
];

impl PersonalKind {
    pub fn find(number: u16) -> Option<(&'static Self, &'static DocumentRules)> {
        let rules = DocumentRules::find(number)?;
        Some((PERSONAL.iter().find(|kind| kind.name == rules.kind.name)?, rules))
    }

    pub fn redact(&self, content: &mut Value) {
        change(content, self.texts, erase_text);
        change(content, self.emptied, empty);
        change(content, self.nulls, |value| *value = Value::Null);
        change(content, self.addresses, |address| {
            change(address, "name phone city district line1 line2 postal_code", empty);
        });
        // Staff type the reference of a payout by hand. That of a provider is needed to reconcile.
        for payout in content.get_mut("payouts").and_then(Value::as_array_mut).into_iter().flatten() {
            if payout["by_hand"] == true || payout["payment_id"].is_null() {
                change(payout, "provider_ref", erase_text);
            }
        }
        // Other systems often know a customer by the e-mail address.
        if self.name == "annotation" && content["object"] == "customer" {
            content["external_id"] = Value::Null;
        }
    }
}

fn erase_text(value: &mut Value) {
    if value.as_str().is_some_and(|text| !text.is_empty()) {
        *value = Customer::ERASED_NAME.into();
    }
}

fn empty(value: &mut Value) {
    match value {
        Value::String(text) => text.clear(),
        Value::Array(items) => items.clear(),
        Value::Object(fields) => fields.clear(),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn change(content: &mut Value, paths: &str, edit: fn(&mut Value)) {
    for path in paths.split_whitespace() {
        let (outer, inner) = path.split_once("/*/").unwrap_or((path, ""));
        match content.pointer_mut(&format!("/{outer}")) {
            Some(Value::Array(items)) if !inner.is_empty() => {
                for item in items {
                    change(item, inner, edit);
                }
            }
            Some(value) => edit(value),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::document::KINDS;

    use super::*;

    /// Kinds that have at most the id of a buyer, or a keyed hash.
    const IMPERSONAL: &str = "\
        alert_routing alert_silence \
        aftersale_settings agent_balance agent_settings agent_stock alert_settings api_key backup_change books_check \
        bulk_change carrier_account category checkout_settings commission_settings coupon_batch customer_levels \
        erasure export feed_cursor flash_sale identity_provider import invoice_counter invoice_settings keyring \
        feed_retention location maintenance_plan \
        notification_channel notification_template opening_settings order_numbering page page_link \
        parked_delivery payout_guard price_list privacy_settings product promotion provider_account \
        public_certificate queue_place reconciliation redaction redirect refund_settings report_export \
        reservation root_files safety_policy sales_drop second_factor session settings shipping_method shipping_template \
        shop_look shop_words sign_in_settings sink sku_cost sku_policy sms_challenge sms_count staff \
        staff_settings stock_alert stock_check stock_settings tax_settings trade_settings transfer translation \
        visit_count visit_settings webhook";

    #[test]
    fn every_kind_declares_whether_it_has_personal_data() {
        let is_impersonal = |name: &str| IMPERSONAL.split_whitespace().any(|known| known == name);
        let kinds = KINDS.iter().map(|rules| rules.kind);
        let unclear = kinds.filter(|kind| PersonalKind::find(kind.number).is_some() == is_impersonal(kind.name));
        assert_eq!(unclear.map(|kind| kind.name).collect::<Vec<_>>(), [""; 0], "add each to PERSONAL or to IMPERSONAL");
    }

    #[test]
    fn every_stored_content_has_the_declared_fields_and_is_readable_without_them() {
        let source = include_str!("../../../../../actors/domain/tests/transcripts/contents.rs");
        let stored = source.lines().filter_map(|line| line.get(line.find('{')?..=line.rfind('}')?));
        for kind in PERSONAL {
            let rules = KINDS.iter().find(|rules| rules.kind.name == kind.name).expect(kind.name);
            let own = stored.clone().filter(|text| rules.stored_form(text).is_ok());
            let contents: Vec<Value> = own.map(|text| serde_json::from_str(text).unwrap()).collect();
            let lists =
                [kind.owners, kind.email.unwrap_or_default(), kind.texts, kind.emptied, kind.nulls, kind.addresses];
            for path in lists.into_iter().flat_map(str::split_whitespace) {
                let pointer = format!("/{}", path.replace('*', "0").trim_end_matches("/last_error"));
                assert!(contents.iter().any(|content| content.pointer(&pointer).is_some()), "{} {path}", kind.name);
            }
            for mut content in contents {
                kind.redact(&mut content);
                rules.stored_form(&content.to_string()).expect(kind.name);
            }
        }
    }
}
