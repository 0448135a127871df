//! The statuses of an order, and why they change.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of an order. The numbers are part of the row format: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[repr(u8)]
#[schemars(description = "", rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(extend("enum" = Self::ALL.map(Self::as_str)))]
pub enum OrderStatus {
    /// Stock is reserved; the order is not paid yet.
    Created = 1,
    /// Paid, but not shipped yet.
    Paid = 2,
    Shipped = 3,
    /// Received by the customer.
    Completed = 4,
    /// Cancelled or expired. Stock and money have been released or refunded.
    Cancelled = 5,
    /// To be shipped, and paid in cash on delivery.
    Confirmed = 6,
    /// The deposit of a presale is paid; the balance cannot be paid yet.
    DepositPaid = 7,
    AwaitingBalance = 8,
    /// The shipment is blocked.
    OnHold = 9,
    /// The carrier has delivered the order; the customer has not confirmed that yet.
    Delivered = 10,
    /// The time for complaints is over.
    Closed = 11,
    /// Cancelled or refunded in full, but not all money has reached the buyer yet.
    Refunding = 12,
    /// Like `Created`, with a payment that is open at a provider.
    Paying = 13,
    /// Shipped, and then refunded in full.
    Refunded = 14,
    /// Some units are in parcels, and others wait for theirs.
    PartiallyShipped = 15,
}

impl OrderStatus {
    /// All statuses, in the order in which they can be reached.
    pub const ALL: [Self; 15] = [
        Self::Created,
        Self::Paying,
        Self::Confirmed,
        Self::DepositPaid,
        Self::AwaitingBalance,
        Self::Paid,
        Self::OnHold,
        Self::PartiallyShipped,
        Self::Shipped,
        Self::Delivered,
        Self::Completed,
        Self::Closed,
        Self::Refunding,
        Self::Refunded,
        Self::Cancelled,
    ];
    /// The statuses in which goods can be shipped.
    pub const TO_SHIP: [Self; 3] = [Self::Paid, Self::Confirmed, Self::PartiallyShipped];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "CREATED",
            Self::Paid => "PAID",
            Self::Shipped => "SHIPPED",
            Self::Completed => "COMPLETED",
            Self::Cancelled => "CANCELLED",
            Self::Confirmed => "CONFIRMED",
            Self::DepositPaid => "DEPOSIT_PAID",
            Self::AwaitingBalance => "AWAITING_BALANCE",
            Self::OnHold => "ON_HOLD",
            Self::Delivered => "DELIVERED",
            Self::Closed => "CLOSED",
            Self::Refunding => "REFUNDING",
            Self::Paying => "PAYING",
            Self::Refunded => "REFUNDED",
            Self::PartiallyShipped => "PARTIALLY_SHIPPED",
        }
    }

    /// Whether the order waits for its first payment, and expires without it.
    pub fn awaits_payment(self) -> bool {
        matches!(self, Self::Created | Self::Paying)
    }

    /// Whether goods can be shipped, or could be without a hold.
    pub fn is_ready(self) -> bool {
        self == Self::OnHold || Self::TO_SHIP.contains(&self)
    }

    /// Whether all goods have left the warehouse, and the sale is still in effect.
    pub fn is_shipped(self) -> bool {
        matches!(self, Self::Shipped | Self::Delivered | Self::Completed | Self::Closed)
    }

    /// Whether a cancellation or a full refund has undone the sale. The order holds no stock.
    pub fn is_cancelled(self) -> bool {
        matches!(self, Self::Refunding | Self::Refunded | Self::Cancelled)
    }

    /// Whether units are reserved or awaited.
    pub fn holds_stock(self) -> bool {
        !self.is_shipped() && !self.is_cancelled()
    }

    /// Returns the statuses that may follow this one in the first release. Every release checks
    /// `OrderEvent::Moved` against this table, so it must never change.
    pub fn next(self) -> &'static [Self] {
        match self {
            Self::Created => &[Self::Paid, Self::Cancelled],
            Self::Paid => &[Self::Shipped, Self::Cancelled],
            Self::Shipped => &[Self::Completed],
            _ => &[],
        }
    }
}

/// The reason for a change of status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    Request,
    /// A deadline passed, such as the time to pay.
    Expired,
}
