//! The changes of one record of the audit trail: for each event, the fields that differ.

use std::borrow::Cow;

use agora_actors::{
    ReadView,
    read::{AuditEvent, AuditRecord, EarlierState},
};
use agora_api_base::{
    access::readers::may_read,
    endpoint::Call,
    response::{money::MoneyView, problem::ApiResult},
};
use agora_api_orders::orders::OrderView;
use agora_domain::{
    AccountId, Change, ClaimEvent, DocumentEvent, Money, Order, SkuEvent, SkuId,
    aftersales::Aftersale,
    agents::{Agent, BalanceAdjustment, Commission, Withdrawal},
    catalogue::UNLISTED_SKUS,
    claim,
    document::{DocumentBody, DocumentId, DocumentRules, hide_secrets},
    id::PrefixedId,
    payments::Refund,
    people::Permission,
    stock::SkuPolicy,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::{
    amounts::{AuditAmountView, amounts_of, unpriced_units_of},
    offers::{AuditOfferView, offers_of},
};
use crate::events::{describe, terms};

/// The fields that name a document, the best one first.
const NAMES: [&str; 5] = ["title", "name", "file_name", "email", "code"];
/// The fields of an order that only repeat others, or that every step changes.
const DERIVED: &[&str] =
    &["history", "version", "log_index", "updated_at", "status_text", "allowed_transitions", "deadlines"];

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AuditChange")]
pub struct AuditChangeView {
    /// Such as `order.order.paid`.
    #[serde(rename = "type")]
    kind: Cow<'static, str>,
    /// The kind of the object that has changed.
    aggregate: &'static str,
    /// The id of that object.
    aggregate_id: String,
    /// False if the client may not read the object. The change then has no values.
    readable: bool,
    #[serde(flatten)]
    values: ChangedValues,
}

#[derive(Default, Serialize, JsonSchema)]
struct ChangedValues {
    /// The title, name, code or number of the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// The fields that differ; null for a new object.
    #[schemars(with = "Option<Map<String, Value>>")]
    before: Value,
    /// The fields that differ; null for a deleted object.
    #[schemars(with = "Option<Map<String, Value>>")]
    after: Value,
    /// The names of the secret fields that have changed. Their values are never shown.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    secrets: Vec<&'static str>,
    /// For orders, stock and wallets: the data of the event.
    #[serde(skip_serializing_if = "Value::is_null")]
    #[schemars(with = "Map<String, Value>")]
    data: Value,
    /// The money at stake, where the fields do not show it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    amounts: Vec<AuditAmountView>,
    /// The units priced 0 that an order takes from stock, that a bundle contains, or that count as 0 in the
    /// `amounts` of stock. Absent without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    unpriced_units: Option<u64>,
    /// The promotions, flash sales and price lists that the change concerns, or that a customer's new level gives.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    offers: Vec<AuditOfferView>,
}

/// Describes the events of a transaction, except those of claims and quotas, which follow from the
/// others.
///
/// # Errors
/// 500 when a row cannot be read.
pub fn changes_of(call: &Call, rows: &ReadView, record: &AuditRecord) -> ApiResult<Vec<AuditChangeView>> {
    let (rules, mut changes) = (call.api.shop.rules()?, Vec::new());
    for one in record.events.iter().filter(|one| !matches!(one.event.change, Change::Claim(..) | Change::Quota(..))) {
        let readable = may_read(call.caller, &one.event.change);
        let event = describe(&one.event.change, call.caller, readable);
        let mut values = ChangedValues::default();
        if readable {
            values = whole_values(call, rows, one, event.data)?;
            if let Change::Sku(id, SkuEvent::Changed { .. }) = one.event.change
                && let Some(is_listed) = new_listing(record, id)
            {
                (values.before["listed"], values.after["listed"]) = (json!(!is_listed), json!(is_listed));
            }
            keep_differences(&mut values.before, &mut values.after);
            values.amounts = amounts_of(rows, &rules, record, one)?;
            values.unpriced_units = Some(unpriced_units_of(rows, record, one)?).filter(|units| *units > 0);
            values.offers = offers_of(call, rows, record.index, one)?;
        }
        let (kind, aggregate, aggregate_id) = (event.kind, event.aggregate, event.aggregate_id);
        changes.push(AuditChangeView { kind, aggregate, aggregate_id, readable, values });
    }
    Ok(changes)
}

/// Returns whether a SKU is listed after a transaction that changes this. A claim marks those that
/// are not.
fn new_listing(record: &AuditRecord, sku: SkuId) -> Option<bool> {
    record.events.iter().find_map(|one| {
        let Change::Claim(_, event) = &one.event.change else { return None };
        let (ClaimEvent::Taken { name, owner } | ClaimEvent::Released { name, owner }) = event;
        let is_mark = *owner == sku.0 && claim::parts(name).0 == UNLISTED_SKUS;
        is_mark.then_some(matches!(event, ClaimEvent::Released { .. }))
    })
}

/// Returns the state before and after an event, with the fields that stay the same.
fn whole_values(
    call: &Call,
    rows: &ReadView,
    AuditEvent { event, before }: &AuditEvent,
    data: Value,
) -> agora_storage::Result<ChangedValues> {
    let account_name = |id| -> agora_storage::Result<_> { Ok(rows.account(id)?.map(|account| account.name)) };
    let sku_name = |id| -> agora_storage::Result<_> {
        Ok(rows.sku(id)?.map(|sku| format!("{} {}", sku.terms.code, sku.terms.name)))
    };
    let rest = ChangedValues::default();
    Ok(match &event.change {
        Change::Sku(_, SkuEvent::Created { terms: now, .. } | SkuEvent::Changed { terms: now }) => {
            let before = if let EarlierState::Terms(old) = before { terms(old) } else { Value::Null };
            ChangedValues { name: Some(format!("{} {}", now.code, now.name)), before, after: data, ..rest }
        }
        Change::Sku(id, _) => {
            let name = sku_name(*id)?;
            let figures = |on_hand, reserved| json!({"on_hand": on_hand, "reserved": reserved});
            let before = json!(event.stock.map(|stock| figures(stock.on_hand_pre, stock.reserved_pre)));
            let after = json!(event.stock.map(|stock| figures(stock.on_hand_post, stock.reserved_post)));
            ChangedValues { name, before, after, data, ..rest }
        }
        Change::Account(id, change) => {
            let (before, after) = match (before, change.balance_change()) {
                (EarlierState::Balance(minor), Some(amount)) => {
                    let balance = |minor| json!({"balance": MoneyView::from(Money::new(minor, amount.currency))});
                    (balance(*minor), balance(minor.saturating_add(amount.minor)))
                }
                _ if event.version == 1 => (Value::Null, json!({})),
                _ => (json!({}), json!({})),
            };
            ChangedValues { name: account_name(*id)?, before, after, data, ..rest }
        }
        Change::Order(id, _) => {
            let order = rows.order(*id)?;
            let at = |version| order.clone().filter(|_| version > 0).map(|order| order_fields(call, order, version));
            let (before, after) = (json!(at(event.version - 1)), json!(at(event.version)));
            ChangedValues { name: Some(id.number()), before, after, data, ..rest }
        }
        Change::Document(id, change) => {
            let mut values = document_values(change, before);
            // A policy has the id of its SKU, and a customer that of its account.
            if change.kind() == SkuPolicy::KIND.number {
                values.name = sku_name(SkuId(*id))?;
            } else if let Some(agent) = payee(change.kind(), &values.after) {
                values.name = rows.content::<Agent>(agent.uid())?.map(|agent| agent.name);
            } else if values.name.is_none() && call.may(Permission::CustomersRead) {
                values.name = account_name(AccountId(*id))?;
            }
            values
        }
        Change::Claim(..) | Change::Quota(..) => rest,
    })
}

/// Returns the agent to whom a document brings money.
fn payee(kind: u16, content: &Value) -> Option<DocumentId<Agent>> {
    let is_money = [Commission::KIND.number, Withdrawal::KIND.number, BalanceAdjustment::KIND.number].contains(&kind);
    DocumentId::parse_prefixed(content["agent_id"].as_str().filter(|_| is_money)?).ok()
}

fn order_fields(call: &Call, order: Order, version: u64) -> Value {
    let order = order.at_version(version);
    let mut fields = json!(OrderView::for_buyer(&order, &call.language).seen_by(&order, call.caller));
    hide_secrets(&mut fields, DERIVED);
    fields
}

fn document_values(event: &DocumentEvent, before: &EarlierState) -> ChangedValues {
    let Some(rules) = DocumentRules::find(event.kind()) else { return ChangedValues::default() };
    // The leader has written both as JSON.
    let parse = |body: &str| serde_json::from_str::<Value>(body).unwrap_or_default();
    let mut before = if let EarlierState::Content(body) = before { parse(body) } else { rules.initial() };
    let mut after = if let DocumentEvent::Written { body, .. } = event { parse(body) } else { Value::Null };
    let is_changed = |name: &&str| before.is_object() && after.is_object() && before[*name] != after[*name];
    let secrets = rules.secrets.iter().copied().filter(is_changed).collect();
    hide_secrets(&mut before, rules.secrets);
    hide_secrets(&mut after, rules.secrets);
    let content = if after.is_null() { &before } else { &after };
    let name = NAMES.iter().find_map(|field| content[*field].as_str().filter(|name| !name.is_empty()));
    let is_of_order = [Aftersale::KIND.number, Refund::KIND.number].contains(&event.kind());
    let name = name.or_else(|| content["order_id"].as_str().filter(|_| is_of_order)?.strip_prefix("ord_"));
    ChangedValues { name: name.map(str::to_owned), before, after, secrets, ..ChangedValues::default() }
}

/// Removes the fields that two objects have in common, except the currency of their amounts.
fn keep_differences(before: &mut Value, after: &mut Value) {
    let (Value::Object(before), Value::Object(after)) = (before, after) else { return };
    before.retain(|name, value| {
        let is_same = name != "currency" && after.get(name) == Some(value);
        if is_same {
            after.remove(name);
        }
        !is_same
    });
}
