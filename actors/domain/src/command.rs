//! Write requests: one typed command for each.
//!
//! A node that receives a request sends it to the leader as a command. The API has already checked
//! its form (lengths, signs, counts); the entities decide whether it can be granted.

use std::{borrow::Cow, sync::Arc};

use serde::{Deserialize, Serialize};

pub use crate::lengths::{BATCH_ORDERS_MAX, CODE_CHARS_MAX, COUPONS_MAX, NAME_CHARS_MAX, TEXT_CHARS_MAX};
use crate::{
    account::AccountKind,
    aftersales::AftersaleRequest,
    agents::{AgentStockRequest, TeamRequest},
    annotation::AnnotationChange,
    buyers::BuyerRequest,
    coupon_request::CouponRequest,
    document::{AUDIT_LEVEL, DocumentRequest, TERMS_LEVEL, kinds::required_level},
    fulfilment::ShipmentRequest,
    id::{AccountId, OrderId, SkuId, Uid},
    invoices::BillingDetails,
    money::Money,
    order::{OrderAction, PaymentMethod, Provider, ShippingDetails},
    payments::{PaymentCommand, ReconciliationRequest, RefundRequest, ReversalRequest},
    purchase::{Purchase, PurchaseExtras, PurchaseRequest},
    rule_request::RuleRequest,
    stock::{ReservationRequest, StockRequest, TransferCommand},
};

/// Feature level from which the carrier, tracking number and note of a shipment are stored as
/// separate fields.
const SHIPPING_DETAILS_LEVEL: u32 = 2;

/// A request to place one order, with the fields of the first release. See [`Purchase`] for all.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlaceOrder {
    /// The buyer's account.
    pub account: AccountId,
    /// SKUs and quantities, 1 to [`crate::order::LINES_MAX`] lines. The quantities of a SKU that is
    /// listed twice are added before they are checked.
    pub items: Vec<(SkuId, u32)>,
    pub coupon_codes: Vec<String>,
    /// Hold the total in the wallet immediately, so that the payment cannot fail for lack of money.
    pub hold_balance: bool,
    pub note: String,
}

impl From<PlaceOrder> for Purchase {
    fn from(PlaceOrder { account, items, coupon_codes, hold_balance, note }: PlaceOrder) -> Self {
        let payment_method = hold_balance.then_some(PaymentMethod::Balance);
        Self { account: Some(account), items, coupon_codes, payment_method, note, ..Self::default() }
    }
}

impl TryFrom<Purchase> for PlaceOrder {
    /// The unchanged purchase, if it uses a field that the first release did not have.
    type Error = Box<Purchase>;

    fn try_from(purchase: Purchase) -> Result<Self, Box<Purchase>> {
        match purchase {
            Purchase {
                account: Some(account),
                items,
                coupon_codes,
                destination: None,
                shipping_method: None,
                currency: None,
                expected_total: None,
                payment_method: method @ (None | Some(PaymentMethod::Balance)),
                queue_passes,
                note,
                manual: None,
                taxed_by: None,
                extras: None,
            } if queue_passes.is_empty() => {
                Ok(Self { account, items, coupon_codes, hold_balance: method.is_some(), note })
            }
            other => Err(Box::new(other)),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Creates a SKU without stock.
    CreateSku {
        /// Must be unique.
        code: String,
        /// Shown to buyers.
        name: String,
        /// Price per unit, not negative.
        price: Money,
        /// Whether the SKU can be ordered immediately.
        sellable: bool,
    },
    /// Changes the price, name or availability of a SKU. `None` leaves a field unchanged.
    ChangeSku {
        sku: SkuId,
        /// Version of the terms from the `If-Match` header.
        expected_version: u64,
        price: Option<Money>,
        name: Option<String>,
        /// Whether the SKU can be ordered.
        sellable: Option<bool>,
    },
    /// Corrects the number of units on hand.
    AdjustStock {
        sku: SkuId,
        /// Units to add or, if negative, to subtract; not zero.
        delta: i64,
        reason: String,
    },
    /// Adds delivered units to the stock.
    ReceiveStock {
        /// SKUs and quantities.
        lines: Vec<(SkuId, u32)>,
        reason: String,
    },
    CreateAccount {
        name: String,
        kind: AccountKind,
    },
    /// Adds money to a wallet or, if negative, withdraws it.
    AdjustWallet {
        account: AccountId,
        /// Must not be zero.
        amount: Money,
        reason: String,
    },
    PlaceOrder(PlaceOrder),
    /// Places several orders independently of each other. A rejected one reserves nothing.
    PlaceOrders(Vec<PlaceOrder>),
    /// Cancels an order and releases its stock and money.
    CancelOrder {
        order: OrderId,
        reason: String,
    },
    PayOrder {
        order: OrderId,
        provider: Provider,
    },
    /// Marks an order as shipped.
    ShipOrder {
        order: OrderId,
        /// Free text, including the carrier and tracking number if there are any.
        note: String,
    },
    /// Marks an order as received by the customer.
    ConfirmReceipt {
        order: OrderId,
    },
    /// Cancels an unpaid order whose time to pay has expired. Only the leader's timer sends this
    /// command.
    ExpireOrder {
        order: OrderId,
    },
    /// Marks an order as shipped, with a carrier or tracking number. Created by [`Command::ship`].
    ShipOrderWith {
        order: OrderId,
        details: ShippingDetails,
    },
    /// Creates, changes or removes a document.
    Document(DocumentRequest),
    /// Places or edits orders. Created by [`Command::place`] and [`Command::place_many`].
    Purchase(PurchaseRequest),
    Coupon(CouponRequest),
    Rule(RuleRequest),
    OrderAction {
        order: OrderId,
        action: OrderAction,
    },
    Buyer(BuyerRequest),
    Payment(PaymentCommand),
    Refund(RefundRequest),
    Reconciliation(ReconciliationRequest),
    Stock(Box<StockRequest>),
    Reservation(ReservationRequest),
    Transfer(TransferCommand),
    Shipment(Box<ShipmentRequest>),
    Aftersale(Box<AftersaleRequest>),
    /// Changes a SKU like [`Self::ChangeSku`], and whether visitors can order it without a product.
    ListSku {
        sku: SkuId,
        expected_version: u64,
        price: Option<Money>,
        name: Option<String>,
        sellable: Option<bool>,
        listed: bool,
    },
    Reversal(Box<ReversalRequest>),
    /// Changes different documents, all or none. It is only for kinds without a flow of their own.
    Documents(Vec<DocumentRequest>),
    /// Changes the external id or the metadata of an object.
    Annotate {
        object: Uid,
        change: Box<AnnotationChange>,
    },
    /// Decides `command`, and annotates the object with which it answers, all or none.
    Annotated {
        command: Box<Self>,
        change: Box<AnnotationChange>,
    },
    Team(Box<TeamRequest>),
    AgentStock(Box<AgentStockRequest>),
    /// Decides `command`, and stores billing data for the order that it places, all or none.
    Billed {
        command: Box<Self>,
        details: Box<BillingDetails>,
    },
    /// Decides `command` with the extras of each of its purchases. Created by [`Command::extended`].
    Extended {
        command: Box<Self>,
        extras: Vec<Arc<PurchaseExtras>>,
    },
    /// Decides `command` with the answers of apps. No other command contains it.
    Rated {
        command: Box<Self>,
        answers: crate::pricing::RateAnswers,
    },
    /// Discards a SKU that has no product and no orders.
    DiscardSku(SkuId),
    /// Gives a SKU another code. Its former codes still lead to it.
    RecodeSku {
        sku: SkuId,
        code: String,
    },
}

impl From<DocumentRequest> for Command {
    fn from(request: DocumentRequest) -> Self {
        Self::Document(request)
    }
}

impl Command {
    /// Adds the extras of its purchases, if any has some. Billing data and annotations are added afterwards.
    #[must_use]
    pub fn extended(self, extras: &[Option<Arc<PurchaseExtras>>]) -> Self {
        if extras.iter().all(Option::is_none) {
            return self;
        }
        Self::Extended {
            command: Box::new(self),
            extras: extras.iter().cloned().map(Option::unwrap_or_default).collect(),
        }
    }

    pub fn extras(&self) -> &[Arc<PurchaseExtras>] {
        if let Self::Annotated { command, .. } | Self::Billed { command, .. } = self {
            return command.extras();
        }
        if let Self::Extended { extras, .. } = self { extras } else { &[] }
    }

    /// Returns the billing data of the order that it places.
    pub fn billing(&self) -> Option<&BillingDetails> {
        let inner = if let Self::Annotated { command, .. } = self { &**command } else { self };
        if let Self::Billed { details, .. } = inner { Some(&**details) } else { None }
    }

    /// False for the commands that never price goods for an address.
    pub fn may_need_rates(&self) -> bool {
        match self {
            Self::Annotated { command, .. } | Self::Billed { command, .. } | Self::Extended { command, .. } => {
                command.may_need_rates()
            }
            other => matches!(other, Self::Purchase(_) | Self::Buyer(_) | Self::OrderAction { .. }),
        }
    }

    /// Creates the oldest command that can place this order, so that its fingerprint is the same in
    /// every release.
    pub fn place(purchase: Purchase) -> Self {
        purchase.try_into().map_or_else(|purchase| Self::Purchase(PurchaseRequest::Place(purchase)), Self::PlaceOrder)
    }

    /// Creates the oldest command that can place all these orders.
    pub fn place_many(purchases: Vec<Purchase>) -> Self {
        let orders: Result<Vec<PlaceOrder>, _> = purchases.iter().cloned().map(PlaceOrder::try_from).collect();
        orders.map_or(Self::Purchase(PurchaseRequest::PlaceMany(purchases)), Self::PlaceOrders)
    }

    /// Creates the command that ships an order. With only a note, it is the command of release 0.1.
    pub fn ship(order: OrderId, details: ShippingDetails) -> Self {
        if details.is_note_only() {
            Self::ShipOrder { order, note: details.note }
        } else {
            Self::ShipOrderWith { order, details }
        }
    }

    /// Returns the feature level that a cluster must have to decide the command. Until then, the
    /// client has to wait for the end of the upgrade.
    pub fn required_level(&self) -> u32 {
        match self {
            Self::Document(request) => required_level(request),
            Self::Purchase(request) => request.required_level(),
            Self::Coupon(request) => request.required_level(),
            Self::Rule(request) => request.required_level(),
            Self::OrderAction { action, .. } => action.required_level(),
            Self::Buyer(request) => request.required_level(),
            Self::Payment(command) => command.required_level(),
            Self::Refund(request) => request.required_level(),
            Self::Reconciliation(request) => request.required_level(),
            Self::Stock(request) => request.required_level(),
            Self::Reservation(request) => request.required_level(),
            Self::Transfer(command) => command.required_level(),
            Self::Shipment(request) => request.required_level(),
            Self::Aftersale(request) => request.required_level(),
            Self::Reversal(request) => request.required_level(),
            Self::Documents(requests) => requests.iter().map(required_level).fold(AUDIT_LEVEL, u32::max),
            Self::ListSku { .. } | Self::Annotate { .. } | Self::Team(_) | Self::AgentStock(_) => AUDIT_LEVEL,
            Self::Annotated { command, .. } | Self::Billed { command, .. } => command.required_level().max(AUDIT_LEVEL),
            Self::DiscardSku(_) | Self::RecodeSku { .. } => TERMS_LEVEL,
            Self::Rated { .. } => crate::document::TERMS_LEVEL,
            Self::Extended { command, .. } => command.required_level().max(TERMS_LEVEL),
            // These can be decided at the first level, see [`Self::at_level`].
            Self::CreateSku { .. }
            | Self::ChangeSku { .. }
            | Self::AdjustStock { .. }
            | Self::ReceiveStock { .. }
            | Self::CreateAccount { .. }
            | Self::AdjustWallet { .. }
            | Self::PlaceOrder(_)
            | Self::PlaceOrders(_)
            | Self::CancelOrder { .. }
            | Self::PayOrder { .. }
            | Self::ShipOrder { .. }
            | Self::ConfirmReceipt { .. }
            | Self::ExpireOrder { .. }
            | Self::ShipOrderWith { .. } => 1,
        }
    }

    /// Returns the command in a form that a cluster at feature level `level()` can decide and
    /// store. `level` is called only for commands that are newer than the first release.
    pub fn at_level(&self, level: impl Fn() -> u32) -> Cow<'_, Self> {
        match self {
            Self::ShipOrderWith { order, details } if level() < SHIPPING_DETAILS_LEVEL => {
                Cow::Owned(Self::ShipOrder { order: *order, note: details.text() })
            }
            Self::CreateSku { .. }
            | Self::ChangeSku { .. }
            | Self::AdjustStock { .. }
            | Self::ReceiveStock { .. }
            | Self::CreateAccount { .. }
            | Self::AdjustWallet { .. }
            | Self::PlaceOrder(_)
            | Self::PlaceOrders(_)
            | Self::CancelOrder { .. }
            | Self::PayOrder { .. }
            | Self::ShipOrder { .. }
            | Self::ConfirmReceipt { .. }
            | Self::ExpireOrder { .. }
            | Self::ShipOrderWith { .. }
            | Self::Document(_)
            | Self::Purchase(_)
            | Self::Coupon(_)
            | Self::Rule(_)
            | Self::OrderAction { .. }
            | Self::Buyer(_)
            | Self::Payment(_)
            | Self::Refund(_)
            | Self::Reconciliation(_)
            | Self::Stock(_)
            | Self::Reservation(_)
            | Self::Transfer(_)
            | Self::AgentStock(_)
            | Self::Shipment(_)
            | Self::Aftersale(_)
            | Self::ListSku { .. }
            | Self::DiscardSku(_)
            | Self::RecodeSku { .. }
            | Self::Reversal(_)
            | Self::Documents(_)
            | Self::Team(_)
            | Self::Billed { .. }
            | Self::Extended { .. }
            | Self::Rated { .. }
            | Self::Annotate { .. }
            | Self::Annotated { .. } => Cow::Borrowed(self),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shipment_is_stored_as_one_text_until_all_nodes_know_its_fields() {
        let order = OrderId(Uid(1));
        let details = |carrier: &str, note: &str| ShippingDetails {
            carrier: carrier.into(),
            tracking_no: String::new(),
            note: note.into(),
        };
        let by_carrier = Command::ship(order, details("SF", "fragile"));
        assert_eq!(*by_carrier.at_level(|| 2), by_carrier);
        assert_eq!(*by_carrier.at_level(|| 1), Command::ShipOrder { order, note: "SF fragile".into() });
        let by_hand = Command::ship(order, details("", "by hand"));
        assert_eq!(by_hand, Command::ShipOrder { order, note: "by hand".into() });
        assert_eq!(*by_hand.at_level(|| 2), by_hand);
    }
}
