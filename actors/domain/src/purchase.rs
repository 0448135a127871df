//! What a buyer wants to order. A quote and an order begin with the same request.
//!
//! Only a manual order contains prices. These types are sent between nodes and
//! are part of idempotency fingerprints, so their fields must never change.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    address::Address,
    annotation::AnnotationChange,
    document::{AUDIT_LEVEL, CodedRefusal, FULFILMENT_LEVEL, RefusalCode, SELLING_LEVEL, TERMS_LEVEL},
    fields::{FieldValues, values_of},
    id::{AccountId, OrderId, SkuId, Uid},
    invoices::BillingDetails,
    money::{Currency, Money},
    order::{Order, PaymentMethod},
    pricing::ManualTerms,
    rejection::Rejection,
    sku::QUANTITY_UNITS_MAX,
};

/// Maximum number of flash sales whose queues one order has passed.
pub const QUEUE_PASSES_MAX: usize = 10;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Destination {
    Address(Box<Address>),
    /// Id of an address in the buyer's address book.
    Saved(String),
}

/// The content of a queue token whose seal the API has verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuePass {
    pub flash_sale: Uid,
    pub account: AccountId,
    /// Log time from which the buyer is admitted, in milliseconds since the Unix epoch.
    pub from_ms: i64,
    /// First log time at which the buyer is no longer admitted.
    pub until_ms: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Purchase {
    /// `None` only in a quote for an unknown buyer.
    pub account: Option<AccountId>,
    /// SKUs and quantities. A SKU that is listed twice becomes one line, unless the items have values.
    pub items: Vec<(SkuId, u32)>,
    pub coupon_codes: Vec<String>,
    pub destination: Option<Destination>,
    pub shipping_method: Option<Uid>,
    /// `None` for the currency of the SKUs' own prices.
    pub currency: Option<Currency>,
    /// The total that the buyer has seen. With any other total, the order is rejected.
    pub expected_total: Option<Money>,
    pub payment_method: Option<PaymentMethod>,
    pub queue_passes: Vec<QueuePass>,
    pub note: String,
    /// No part of the encoded purchase: [`PurchaseRequest::PlaceManual`] carries it.
    #[serde(skip)]
    pub manual: Option<Arc<ManualTerms>>,
    /// No part of the encoded purchase: [`crate::Command::Billed`] carries the billing data of an order.
    #[serde(skip)]
    pub taxed_by: Option<TaxedBy>,
    /// No part of the encoded purchase: [`crate::Command::Extended`] carries them.
    #[serde(skip)]
    pub extras: Option<Arc<PurchaseExtras>>,
}

/// The values of a purchase's own fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PurchaseExtras {
    /// The values of the order's own fields.
    pub fields: FieldValues,
    /// Empty, or the values of each item. In an edit, `None` keeps those that its SKU has.
    pub items: Vec<Option<FieldValues>>,
}

impl PurchaseExtras {
    /// Returns `None` without any values.
    pub fn of(fields: FieldValues, mut items: Vec<Option<FieldValues>>) -> Option<Arc<Self>> {
        if items.iter().all(Option::is_none) {
            items.clear();
        }
        let has_values = !fields.is_empty() || !items.is_empty();
        has_values.then(|| Arc::new(Self { fields, items }))
    }

    /// Completes the extras of an addition to an order.
    pub fn for_addition(given: Option<&Arc<Self>>, order: &Order) -> Self {
        Self { fields: values_of(order.order_fields()), ..given.map(|given| Self::clone(given)).unwrap_or_default() }
    }

    /// Completes the extras of an edit, so that a client that knows no own fields keeps their values.
    ///
    /// # Errors
    /// An item names no values, and the order has its SKU with different ones.
    pub fn for_edit(given: Option<&Arc<Self>>, order: &Order, items: &[(SkuId, u32)]) -> Result<Self, CodedRefusal> {
        let mut extras = Self::for_addition(given, order);
        if order.fields().is_none() {
            return Ok(extras);
        }

        extras.items.resize(items.len(), None);
        for (values, (sku, _)) in extras.items.iter_mut().zip(items).filter(|(values, _)| values.is_none()) {
            let mut sold = order.lines_of(*sku).map(|(id, _)| values_of(order.line_fields(id as usize - 1)));
            *values = sold.next();
            if sold.any(|other| values.as_ref() != Some(&other)) {
                let detail = format!("{sku} is in several lines with different values: send the fields of each item");
                let details = json!({"reason": "AMBIGUOUS", "sku_id": sku.to_string()});
                return Err(CodedRefusal::new(RefusalCode::FieldInvalid, detail, &details));
            }
        }
        Ok(extras)
    }
}

/// The source of the buyer's billing address and VAT id.
#[derive(Clone, Debug, PartialEq)]
pub enum TaxedBy {
    /// Its VAT id is encrypted.
    Billing(Arc<BillingDetails>),
    /// The buyer counts as when this order was priced.
    Order(OrderId),
    /// The present billing data of this order, with its own check of the VAT id.
    Repriced(OrderId),
}

impl From<BillingDetails> for TaxedBy {
    fn from(details: BillingDetails) -> Self {
        Self::Billing(Arc::new(details))
    }
}

impl Purchase {
    /// Returns the values of the item at a position.
    pub fn values_at(&self, position: usize) -> &FieldValues {
        static NONE: FieldValues = FieldValues::new();
        self.extras.as_ref().and_then(|extras| extras.items.get(position)?.as_ref()).unwrap_or(&NONE)
    }

    /// Returns the flash sales to which the buyer is admitted at a time.
    pub fn admitted(&self, now_ms: i64) -> Vec<Uid> {
        let is_valid =
            |pass: &&QueuePass| Some(pass.account) == self.account && (pass.from_ms..pass.until_ms).contains(&now_ms);
        self.queue_passes.iter().filter(is_valid).map(|pass| pass.flash_sale).collect()
    }

    pub(crate) fn required_level(&self) -> u32 {
        self.payment_method.map_or(SELLING_LEVEL, PaymentMethod::required_level)
    }
}

/// Returns the total quantity of each SKU, in the order in which the SKUs first appear.
///
/// # Errors
/// A quantity exceeds [`QUANTITY_UNITS_MAX`].
pub fn summed_items(items: &[(SkuId, u32)]) -> Result<Vec<(SkuId, u32)>, Rejection> {
    let mut lines: Vec<(SkuId, u32)> = Vec::with_capacity(items.len());
    for &(sku, quantity) in items {
        match lines.iter_mut().find(|(known, _)| *known == sku) {
            Some((_, sum)) => *sum = sum.saturating_add(quantity),
            None => lines.push((sku, quantity)),
        }
    }
    match lines.iter().find(|(_, sum)| *sum > QUANTITY_UNITS_MAX) {
        Some((sku, _)) => Err(Rejection::too_many_units(*sku)),
        None => Ok(lines),
    }
}

/// New contents for an unpaid order. `None` keeps what the order has.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OrderEdit {
    pub order: OrderId,
    /// All purchased items, without gifts.
    pub items: Vec<(SkuId, u32)>,
    pub coupon_codes: Option<Vec<String>>,
    pub destination: Option<Destination>,
    pub shipping_method: Option<Uid>,
    pub expected_total: Option<Money>,
}

/// Further items for an order that waits for its shipment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OrderAddition {
    pub order: OrderId,
    pub items: Vec<(SkuId, u32)>,
    /// The total of the addition alone.
    pub expected_total: Option<Money>,
}

/// An agent whom a request names for one order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NamedAgent {
    /// Is level 1, unless the buyer has an agent.
    Seller(Uid),
    /// Is the buyer, and receives the goods into its stock. The agent must be active.
    Restock(Uid),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PurchaseRequest {
    Place(Box<Purchase>),
    /// Places several orders independently of each other.
    PlaceMany(Vec<Purchase>),
    /// Keeps the terms of the order. Before feature level 9, it acts like [`Self::Reprice`].
    Edit(Box<OrderEdit>),
    /// Places an order that takes over the units of a reservation.
    PlaceReserved {
        reservation: Uid,
        purchase: Box<Purchase>,
    },
    /// Like [`Self::PlaceMany`]. Each order gets the annotation at its position.
    PlaceAnnotated {
        purchases: Vec<Purchase>,
        annotations: Vec<AnnotationChange>,
    },
    /// Like [`Self::Place`] or, with a reservation, like [`Self::PlaceReserved`].
    PlaceWithAgent {
        purchase: Box<Purchase>,
        agent: NamedAgent,
        reservation: Option<Uid>,
    },
    /// Like [`Self::PlaceAnnotated`], also without annotations. Each order has the
    /// [`NamedAgent::Seller`] at its position.
    PlaceManyWithAgents {
        purchases: Vec<Purchase>,
        sellers: Vec<Option<Uid>>,
        annotations: Vec<AnnotationChange>,
    },
    /// Places an order on terms that staff have agreed with the buyer.
    PlaceManual {
        purchase: Box<Purchase>,
        terms: Arc<ManualTerms>,
        seller: Option<Uid>,
    },
    /// Edits an order, and prices all of it by the current rules.
    Reprice(Box<OrderEdit>),
    Add(Box<OrderAddition>),
}

impl PurchaseRequest {
    /// Returns the request for a restock. The purchase must be for the agent's account.
    pub fn restock(agent: Uid, purchase: Purchase) -> Self {
        Self::PlaceWithAgent { purchase: Box::new(purchase), agent: NamedAgent::Restock(agent), reservation: None }
    }

    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Place(purchase) => purchase.required_level(),
            Self::PlaceMany(purchases) => purchases.iter().map(Purchase::required_level).fold(SELLING_LEVEL, u32::max),
            Self::Edit(_) => SELLING_LEVEL,
            Self::Reprice(_) | Self::Add(_) => TERMS_LEVEL,
            Self::PlaceReserved { purchase, .. } => purchase.required_level().max(FULFILMENT_LEVEL),
            Self::PlaceAnnotated { purchases, .. } | Self::PlaceManyWithAgents { purchases, .. } => {
                purchases.iter().map(Purchase::required_level).fold(AUDIT_LEVEL, u32::max)
            }
            Self::PlaceWithAgent { purchase, .. } | Self::PlaceManual { purchase, .. } => {
                purchase.required_level().max(AUDIT_LEVEL)
            }
        }
    }
}
