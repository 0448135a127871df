//! What each part of an order means for its money and goods.

use super::parts::Part;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartEffect {
    Neutral,
    /// It sets what the order contains, costs or has received.
    Sells,
    HandsOver,
    /// It returns goods or money, or may lead to that. The flow `take_back` judges the order after such a step.
    TakesBack,
}

impl Part {
    pub fn effect(&self) -> PartEffect {
        match self {
            Self::Bill(_)
            | Self::Holdings(_)
            | Self::Receipt(_)
            | Self::PartialReceipt(_)
            | Self::PaidByCard(_)
            | Self::Replaced { .. }
            | Self::Replaces(_)
            | Self::AddsTo(_)
            | Self::Addition(_)
            | Self::Manual { .. }
            | Self::Accepted { .. } => PartEffect::Sells,
            Self::Parcel(_) | Self::ShippingDetails(_) => PartEffect::HandsOver,
            Self::Refund(_)
            | Self::RefundUndone(_)
            | Self::PaidOut(_)
            | Self::Withdrawn(_)
            | Self::Reduction(_)
            | Self::Unsold(..)
            | Self::Reversal(_)
            | Self::Case(_)
            | Self::KeptDeposit(_)
            | Self::DepositForfeited
            | Self::TaxCorrection(_) => PartEffect::TakesBack,
            Self::Pictures(_)
            | Self::Address(_)
            | Self::PaymentMethod(_)
            | Self::Growth(_)
            | Self::Overtimes(_)
            | Self::StaffNote(_)
            | Self::Tags(_)
            | Self::AttemptOpened(_)
            | Self::AttemptEnded(_)
            | Self::ReceiptSource(_)
            | Self::RefundRequested(_)
            | Self::RefundRejected(_)
            | Self::Allocation(_)
            | Self::Bundles(_)
            | Self::ParcelDelivered(_)
            | Self::Postponed(_)
            | Self::InTransit(_)
            | Self::RevivalEnded
            | Self::TestPayment(_)
            | Self::PromotionTerms(_)
            | Self::Visitor(_)
            | Self::TransferGrace(_)
            | Self::Agents(_)
            | Self::Restock(_)
            | Self::FeeParts(_)
            | Self::KeptTerms(_)
            | Self::Reconfirmed
            | Self::Tax(_)
            | Self::DeliveryDays(_)
            | Self::Rates(_)
            | Self::Fields(_)
            | Self::GiftCardLines(_)
            | Self::Hold { .. }
            | Self::Shortfall(_) => PartEffect::Neutral,
        }
    }
}
