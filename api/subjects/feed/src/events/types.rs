//! The types of events, such as `order.order.paid`.

use std::borrow::Cow;

use agora_api_orders::orders::{order_event_type, order_event_types};
use agora_api_stock::stock::movement_event_type;
use agora_domain::{
    AccountEvent, AccountKind, Change, ClaimEvent, DocumentEvent, QuotaEvent, SkuEvent,
    claim::{self, SKU_CODES},
    document::all_kinds,
};

/// The version of the format of `data`. New optional fields do not raise it.
pub const DATA_VERSION: u32 = 1;

/// Selects the event of an order for each of its payments. Most have the type in [`aliases`]. The
/// documents of payments would not do, because a wallet, a transfer or cash need none.
pub const PAYMENTS_ALIAS: &str = "payment.confirmed";

const ALIASES: [(&str, &str); 2] =
    [("inventory.deducted", "inventory.stock.deducted"), (PAYMENTS_ALIAS, "order.order.paid")];

/// The types of all aggregates except orders and documents.
const TYPES: [(&str, &[&str]); 4] = [
    (
        "sku",
        &[
            "catalog.sku.created",
            "catalog.sku.changed",
            "inventory.stock.received",
            "inventory.stock.adjusted",
            "inventory.stock.reserved",
            "inventory.stock.released",
            "inventory.stock.deducted",
            "inventory.stock.transferred",
            "inventory.stock.changed",
        ],
    ),
    (
        "account",
        &[
            "customer.account.created",
            "wallet.balance.opened",
            "wallet.balance.adjusted",
            "wallet.balance.held",
            "wallet.balance.released",
            "wallet.balance.captured",
            "wallet.balance.paid",
            "wallet.balance.refunded",
        ],
    ),
    ("claim", &["catalog.sku_code.taken", "shop.code.taken", "shop.code.released"]),
    ("quota", &["shop.quota.used", "shop.quota.released"]),
];

#[derive(Clone, Debug)]
pub struct KnownEventType {
    pub name: Cow<'static, str>,
    /// The kind of the objects that have such events.
    pub aggregate: &'static str,
    /// Whether `*` omits this type.
    pub is_bookkeeping: bool,
}

pub fn aggregates() -> Vec<&'static str> {
    ["sku", "order", "account", "claim", "quota"].into_iter().chain(all_kinds().map(|rules| rules.kind.name)).collect()
}

pub fn all_types() -> impl Iterator<Item = KnownEventType> {
    let fixed = TYPES.into_iter().flat_map(|(aggregate, names)| names.iter().map(move |name| (*name, aggregate)));
    let fixed = order_event_types().map(|name| (name, "order")).chain(fixed);
    let fixed = fixed.map(|(name, aggregate)| KnownEventType {
        name: name.into(),
        aggregate,
        is_bookkeeping: matches!(aggregate, "claim" | "quota"),
    });
    let of_documents = all_kinds().flat_map(|rules| {
        rules.kind.event_types().map(move |name| KnownEventType {
            name: name.into(),
            aggregate: rules.kind.name,
            is_bookkeeping: rules.is_bookkeeping,
        })
    });
    fixed.chain(of_documents)
}

/// Returns the other names that filters accept, each with its type. `order.paid` is `order.order.paid`.
pub fn aliases() -> impl Iterator<Item = (&'static str, &'static str)> {
    order_event_types().filter_map(|full| Some((full.strip_prefix("order.")?, full))).chain(ALIASES)
}

/// Returns the type that an alias stands for, and any other name unchanged.
pub fn without_alias(name: &str) -> &str {
    aliases().find(|(alias, _)| *alias == name).map_or(name, |(_, full)| full)
}

/// Returns the type of an event without building its data.
pub fn event_type(change: &Change) -> Cow<'static, str> {
    Cow::Borrowed(match change {
        Change::Sku(_, event) => match event {
            SkuEvent::Created { .. } => "catalog.sku.created",
            SkuEvent::Changed { .. } => "catalog.sku.changed",
            SkuEvent::Moved(movement) => movement_event_type(movement),
            SkuEvent::Received { .. } => "inventory.stock.received",
            SkuEvent::Adjusted { .. } => "inventory.stock.adjusted",
            SkuEvent::Reserved { .. } => "inventory.stock.reserved",
            SkuEvent::Released { .. } => "inventory.stock.released",
            SkuEvent::Shipped { .. } => "inventory.stock.deducted",
        },
        Change::Order(_, event) => order_event_type(event),
        Change::Account(_, event) => match event {
            AccountEvent::Created { kind: AccountKind::GiftCard, .. } => "wallet.balance.opened",
            AccountEvent::Created { .. } => "customer.account.created",
            AccountEvent::Adjusted { .. } => "wallet.balance.adjusted",
            AccountEvent::Held { .. } => "wallet.balance.held",
            AccountEvent::HoldReleased { .. } => "wallet.balance.released",
            AccountEvent::Captured { .. } => "wallet.balance.captured",
            AccountEvent::Paid { .. } => "wallet.balance.paid",
            AccountEvent::Refunded { .. } => "wallet.balance.refunded",
        },
        Change::Claim(_, event) => match event {
            ClaimEvent::Taken { name, .. } if claim::parts(name).0 == SKU_CODES => "catalog.sku_code.taken",
            ClaimEvent::Taken { .. } => "shop.code.taken",
            ClaimEvent::Released { .. } => "shop.code.released",
        },
        Change::Quota(_, QuotaEvent::Used { .. }) => "shop.quota.used",
        Change::Quota(_, QuotaEvent::Released { .. }) => "shop.quota.released",
        Change::Document(_, event) => {
            let (DocumentEvent::Written { event_type, .. } | DocumentEvent::Removed { event_type, .. }) =
                event.as_ref();
            return Cow::Owned(event_type.clone());
        }
    })
}
