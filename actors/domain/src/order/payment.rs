//! How orders are paid and paid back. An order names the documents of payments and refunds by id.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    goods::{CaseHold, LineUnits},
    refund_shares::{RefundScope, RefundShares},
};
pub use crate::payment_method::PaymentMethod;
use crate::{
    id::{SkuId, Uid},
    money::Money,
};

/// The payment methods of the first release, as its commands name them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Provider {
    /// The buyer's wallet.
    Balance,
}

/// One of the two payments of a presale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Instalment {
    Deposit,
    Balance,
}

/// A request to pay the amount that is due. With a manual method, it confirms that the money has
/// arrived, so only staff may send it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentRequest {
    pub method: PaymentMethod,
    /// The order's total as the client has seen it. An edit may have changed it since.
    pub expected_total: Option<Money>,
    /// Prevents a repeated request for the deposit from paying the balance.
    pub instalment: Option<Instalment>,
    /// Free text, such as the number of a bank statement.
    pub reference: String,
}

impl From<PaymentMethod> for PaymentRequest {
    fn from(method: PaymentMethod) -> Self {
        Self { method, expected_total: None, instalment: None, reference: String::new() }
    }
}

/// Money that an order has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentReceipt {
    pub method: PaymentMethod,
    pub amount: Money,
}

/// A payment whose money the order waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenAttempt {
    pub payment: Uid,
    pub method: PaymentMethod,
}

/// Money that a provider has collected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CapturedPayment {
    pub payment: Uid,
    pub method: PaymentMethod,
    pub amount: Money,
    /// The instalment that was due when the payment began. A deposit can equal the balance.
    pub instalment: Option<Instalment>,
    /// Whether it was made with test keys.
    pub is_test: bool,
}

/// A gift card that can pay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfferedCard {
    pub id: Uid,
    pub last_characters: String,
    /// Above 0.
    pub balance: Money,
    /// Whether it was bought with test money.
    pub is_test: bool,
}

/// The state of a reversal, as far as it concerns the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReversalMark {
    pub reversal: Uid,
    pub payment: Uid,
    pub blocks_refunds: bool,
}

/// The payment that a receipt came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptSource {
    /// Position among the order's receipts, from 0.
    pub receipt: u32,
    pub payment: Uid,
    /// Whether the order had expired when the money arrived.
    pub late: bool,
}

/// A request to refund an order or a part of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefundOrder {
    /// Id of the refund.
    pub id: Uid,
    pub scope: RefundScope,
    /// The wallet or a new gift card; `None` for the original payments.
    pub to: Option<PaymentMethod>,
    /// Whether shipped units return to the stock. Units that were not shipped always do.
    pub restock: bool,
    pub reason: String,
    /// For the refund of a case: the hold of that case once the refund has taken effect.
    pub hold: Option<CaseHold>,
}

/// A refund that is in effect, even if its money has not reached the buyer yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderRefund {
    pub id: Uid,
    pub shares: RefundShares,
    /// The latest payment comes first. A refund of 0 has none.
    pub payouts: Vec<OrderPayout>,
    /// Stock that is released or, once any goods are shipped, restocked. Empty if the refund cancels
    /// the order, which releases everything.
    pub units: Vec<(SkuId, u32)>,
}

impl OrderRefund {
    pub fn amount_minor(&self) -> i64 {
        self.shares.amount_minor()
    }

    /// Returns the lines of which units are refunded, and not only money.
    pub fn lines(&self) -> Vec<LineUnits> {
        self.shares.units()
    }
}

/// The part of a refund that is taken from one receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderPayout {
    /// Position among the order's receipts, from 0.
    pub receipt: u32,
    /// The payment that the receipt came from.
    pub payment: Option<Uid>,
    /// The way to the buyer: that of the receipt, the wallet, or a new gift card.
    pub method: PaymentMethod,
    pub amount: Money,
}

impl OrderPayout {
    /// Whether the step of the refund pays it, because neither a provider nor staff have to act.
    pub fn is_immediate(&self) -> bool {
        matches!(
            (self.method, self.payment),
            (PaymentMethod::Balance | PaymentMethod::GiftCard, _) | (PaymentMethod::Mock, None)
        )
    }

    /// Whether the shop can keep it for a debt of the buyer. A gift card always gets its money.
    pub fn can_pay_debt(&self) -> bool {
        self.method == PaymentMethod::Balance || !self.is_immediate()
    }
}

/// The confirmation that a payout has reached the buyer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaidOut {
    pub refund: Uid,
    /// Position among the refund's payouts, from 0.
    pub payout: u32,
    /// Differs from the payout's method if that has failed.
    pub by: PaymentMethod,
}
