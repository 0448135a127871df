//! The data of the events of SKUs, accounts, claims and quotas.

use agora_api_base::{
    components::{DeriveSchema, require},
    response::{money::MoneyView, text::Text},
    shared::account_kind::account_kind,
};
use agora_api_orders::orders::order_event_schema;
use agora_api_stock::stock::{MovementData, describe_movement};
use agora_domain::{
    AccountEvent, ClaimEvent, OrderId, QuotaEvent, SkuEvent, SkuId, SkuTerms, Uid,
    annotation::AnnotatedKind,
    claim::{self, ORDER_RECEIPTS},
    document::all_kinds,
};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::{Value, json};

/// The terms of the SKU after the change.
#[derive(Serialize, JsonSchema)]
struct SkuTermsData<'a> {
    sku_code: &'a str,
    name: &'a str,
    price: MoneyView,
    /// Whether it can be ordered.
    sellable: bool,
}

#[derive(Serialize, JsonSchema)]
struct StockReceiptData<'a> {
    quantity: u32,
    reason: &'a str,
}

#[derive(Serialize, JsonSchema)]
struct StockAdjustmentData<'a> {
    delta: i64,
    reason: &'a str,
}

#[derive(Serialize, JsonSchema)]
struct OrderUnitsData {
    order_id: Text<OrderId>,
    order_no: Text<Uid>,
    quantity: u32,
}

/// The new account.
#[derive(Serialize, JsonSchema)]
struct NewAccountData<'a> {
    name: &'a str,
    #[schemars(extend("enum" = ["customer", "house", "gift_card"]))]
    kind: &'static str,
}

/// A change of a wallet's balance that belongs to no order.
#[derive(Serialize, JsonSchema)]
struct WalletAdjustmentData<'a> {
    /// Negative if the balance falls.
    amount: MoneyView,
    reason: &'a str,
}

/// The money of a wallet that moves for an order.
#[derive(Serialize, JsonSchema)]
struct OrderMoneyData {
    order_id: Text<OrderId>,
    order_no: Text<Uid>,
    amount: MoneyView,
}

/// A code that only one object can have.
#[derive(Serialize, JsonSchema)]
struct ClaimData<'a> {
    /// The realm and the code, as in `sku_code:TEA`.
    name: &'a str,
    /// The id of the object with the code, or an order number.
    owner: String,
}

/// A use of a limited amount, such as a budget.
#[derive(Serialize, JsonSchema)]
struct QuotaUseData {
    /// The id of what counts, such as an order, without its prefix.
    by: Text<Uid>,
    amount: u64,
    /// Null if there is no limit.
    limit: Option<u64>,
}

/// The end of a use of a limited amount.
#[derive(Serialize, JsonSchema)]
struct QuotaReleaseData {
    /// The same as in the event of that use.
    by: Text<Uid>,
    amount: u64,
}

/// Returns the schema of the data of an event whose object is no document.
pub fn entity_schema(aggregate: &str, event_type: &str) -> DeriveSchema {
    match (aggregate, event_type) {
        ("order", _) => order_event_schema(event_type),
        (_, "catalog.sku.created" | "catalog.sku.changed") => SkuTermsData::json_schema,
        (_, "inventory.stock.received") => movement_or::<StockReceiptData<'_>>,
        (_, "inventory.stock.adjusted") => movement_or::<StockAdjustmentData<'_>>,
        (_, "inventory.stock.transferred" | "inventory.stock.changed") => movement,
        ("sku", _) => movement_or::<OrderUnitsData>,
        (_, "customer.account.created" | "wallet.balance.opened") => NewAccountData::json_schema,
        (_, "wallet.balance.adjusted") => WalletAdjustmentData::json_schema,
        ("account", _) => OrderMoneyData::json_schema,
        ("claim", _) => ClaimData::json_schema,
        (_, "shop.quota.used") => QuotaUseData::json_schema,
        (_, "shop.quota.released") => QuotaReleaseData::json_schema,
        _ => unreachable!("the event type {event_type} needs a schema"),
    }
}

fn movement(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = MovementData::json_schema(generator);
    // Only the list of movements can lack them.
    for name in ["quantity", "location_id", "reason"] {
        require(&mut schema, name);
    }
    schema
}

/// `T` is the data for a SKU without locations.
fn movement_or<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    let located = movement(generator);
    json_schema!({"description": located.get("description"), "anyOf": [located, T::json_schema(generator)]})
}

pub fn terms(terms: &SkuTerms) -> Value {
    json!(SkuTermsData {
        sku_code: &terms.code,
        name: &terms.name,
        price: terms.price.into(),
        sellable: terms.sellable
    })
}

pub fn describe_sku(event: &SkuEvent) -> Value {
    match event {
        SkuEvent::Created { terms: now, .. } | SkuEvent::Changed { terms: now } => terms(now),
        SkuEvent::Moved(movement) => describe_movement(movement),
        SkuEvent::Received { quantity, reason } => json!(StockReceiptData { quantity: *quantity, reason }),
        SkuEvent::Adjusted { delta, reason } => json!(StockAdjustmentData { delta: *delta, reason }),
        SkuEvent::Reserved { order, quantity }
        | SkuEvent::Released { order, quantity }
        | SkuEvent::Shipped { order, quantity } => {
            json!(OrderUnitsData { order_id: Text(*order), order_no: Text(order.0), quantity: *quantity })
        }
    }
}

pub fn describe_account(event: &AccountEvent) -> Value {
    match event {
        AccountEvent::Created { kind, name, .. } => json!(NewAccountData { name, kind: account_kind(*kind) }),
        AccountEvent::Adjusted { amount, reason } => json!(WalletAdjustmentData { amount: (*amount).into(), reason }),
        AccountEvent::Held { order, amount }
        | AccountEvent::HoldReleased { order, amount }
        | AccountEvent::Captured { order, amount }
        | AccountEvent::Paid { order, amount }
        | AccountEvent::Refunded { order, amount } => {
            json!(OrderMoneyData { order_id: Text(*order), order_no: Text(order.0), amount: (*amount).into() })
        }
    }
}

pub fn describe_claim(event: &ClaimEvent) -> Value {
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
    json!(ClaimData { name, owner })
}

pub fn describe_quota(event: &QuotaEvent) -> Value {
    match *event {
        QuotaEvent::Used { by, amount, limit } => {
            // JavaScript cannot represent the number that stands for no limit.
            json!(QuotaUseData { by: Text(by), amount, limit: (limit < u64::MAX).then_some(limit) })
        }
        QuotaEvent::Released { by, amount } => json!(QuotaReleaseData { by: Text(by), amount }),
    }
}
