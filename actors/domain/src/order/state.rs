//! The stored state of an order, and access to its parts.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    parts::{Holdings, Line, Part, ShippingDetails},
    payment::PaymentMethod,
    status::{Cause, OrderStatus},
    terms_dates::{TermsDate, TermsDates},
};
use crate::{
    address::Address,
    id::{AccountId, OrderId, SkuId, Uid},
    media::PictureHash,
    money::Money,
    pricing::{Bill, DeliveryDays, FeePart, RateOrigins},
};

/// One entry in an order's history. The number of steps is the order's version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Equals the previous status if the step only adds parts.
    pub status: OrderStatus,
    /// Log time in milliseconds since the Unix epoch.
    pub at_ms: i64,
    /// Index of the log entry.
    pub index: u64,
    pub cause: Cause,
    /// Free text: a reason for cancelling, or [`ShippingDetails::text`].
    pub note: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The order number is this id without its prefix.
    pub id: OrderId,
    pub account: AccountId,
    /// The purchased lines, then the gifts. A SKU has several lines if their values or their terms differ.
    pub lines: Arc<[Line]>,
    /// The grand total of the bill; without a bill, the sum of the lines.
    pub total: Money,
    /// True if the first payment was held in the wallet when the order was placed.
    pub held: bool,
    /// Log time at which the order expires if it is unpaid, in milliseconds since the Unix epoch.
    /// Money in transit and partial receipts postpone that, see [`Self::expires_ms`].
    pub expire_ms: i64,
    /// The buyer's note.
    pub note: String,
    /// The history of the order, oldest first; never empty.
    pub steps: Vec<Step>,
    /// Each part with the number of the step that added it, counted from 1. This is the extension
    /// of the row: code that encodes an order must send it separately.
    #[serde(skip)]
    pub parts: Vec<(u32, Part)>,
}

impl Order {
    pub fn status(&self) -> OrderStatus {
        self.steps.last().map_or(OrderStatus::Created, |step| step.status)
    }

    pub fn version(&self) -> u64 {
        self.steps.len() as u64
    }

    /// Log time of the first step, in milliseconds since the Unix epoch.
    pub fn created_ms(&self) -> i64 {
        self.steps.first().map_or(0, |step| step.at_ms)
    }

    /// Returns the order as it was after its first `version` steps. Steps and parts are only ever
    /// added, and each part has the number of its step, so the result is exactly what was returned
    /// at that version.
    pub fn at_version(mut self, version: u64) -> Self {
        self.steps.truncate(usize::try_from(version).unwrap_or(usize::MAX).max(1));
        let steps = self.steps.len();
        while let Some((_, part)) = self.parts.pop_if(|(step, _)| *step as usize > steps) {
            if let Part::Replaced { lines, total } = part {
                (self.lines, self.total) = (lines, total);
            }
        }
        self
    }

    /// Returns the order as it was before each edit of its lines.
    pub fn before_edits(&self) -> impl Iterator<Item = Self> {
        let edits = self.parts.iter().filter(|(_, part)| matches!(part, Part::Replaced { .. }));
        edits.map(|(step, _)| self.clone().at_version(u64::from(*step) - 1))
    }

    /// Returns the order as it was after the log entry that placed it.
    pub fn at_placement(self) -> Self {
        let steps = self.steps.iter().take_while(|step| step.index == self.steps[0].index).count();
        self.at_version(steps as u64)
    }

    /// Returns the first step with a status.
    pub fn step_to(&self, status: OrderStatus) -> Option<&Step> {
        self.steps.iter().find(|step| step.status == status)
    }

    /// Whether any goods have left the warehouse, also if they were refunded since.
    pub fn was_shipped(&self) -> bool {
        self.was_shipped_by(u32::MAX)
    }

    /// Whether any goods had left the warehouse after a step, counted from 1.
    pub(super) fn was_shipped_by(&self, step: u32) -> bool {
        let mut steps = self.steps.iter().take(step as usize);
        steps.any(|step| matches!(step.status, OrderStatus::Shipped | OrderStatus::PartiallyShipped))
    }

    /// Returns the parts that a step added. Steps are counted from 1.
    pub fn parts_of(&self, step: usize) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(move |(added, _)| *added as usize == step).map(|(_, part)| part)
    }

    /// Returns each part with the step that added it, oldest first.
    pub fn parts_with_steps(&self) -> impl Iterator<Item = (&Step, &Part)> {
        self.parts.iter().filter_map(|(added, part)| Some((self.steps.get(added.checked_sub(1)? as usize)?, part)))
    }

    /// Returns the newest part that `select` accepts.
    pub(super) fn latest<'a, T>(&'a self, select: impl Fn(&'a Part) -> Option<T>) -> Option<T> {
        self.parts.iter().rev().find_map(|(_, part)| select(part))
    }

    /// Returns the details of the shipment in a step, counted from 1, or `None` if only the text in
    /// the step's note is known.
    pub fn shipping(&self, step: usize) -> Option<&ShippingDetails> {
        self.parts_of(step).find_map(|part| match part {
            Part::ShippingDetails(details) => Some(details),
            _ => None,
        })
    }

    /// Returns each line with the picture that its SKU had at the time of the order.
    pub fn lines_with_pictures(&self) -> impl ExactSizeIterator<Item = (&Line, Option<PictureHash>)> {
        let pictures = self.latest(|part| match part {
            Part::Pictures(pictures) => Some(pictures.as_ref()),
            // Earlier pictures are those of other lines.
            Part::Replaced { .. } => Some([].as_slice()),
            _ => None,
        });
        let pictures = pictures.unwrap_or_default();
        self.lines.iter().enumerate().map(move |(at, line)| (line, pictures.get(at).copied().flatten()))
    }

    pub fn bill(&self) -> Option<&Bill> {
        self.latest(|part| if let Part::Bill(bill) = part { Some(bill.as_ref()) } else { None })
    }

    pub fn fee_parts(&self) -> Option<&[FeePart]> {
        self.latest(|part| match part {
            Part::FeeParts(parts) => Some(Some(parts.as_slice())),
            // Earlier parts are those of another bill.
            Part::Bill(_) => Some(None),
            _ => None,
        })?
    }

    /// The promise does not hold after a move to another country.
    pub fn delivery_days(&self) -> Option<DeliveryDays> {
        let has_moved = || self.address().zip(self.bill()).is_some_and(|(to, bill)| to.country != bill.country);
        self.latest(|part| match part {
            Part::DeliveryDays(_) if has_moved() => Some(None),
            Part::DeliveryDays(days) => Some(Some(*days)),
            // Earlier days were promised for other lines.
            Part::Pictures(_) => Some(None),
            _ => None,
        })?
    }

    /// Returns the ids of the lines that sell gift cards.
    pub fn gift_card_lines(&self) -> &[u32] {
        let lines = self.latest(|part| match part {
            Part::GiftCardLines(lines) => Some(lines.as_slice()),
            Part::Pictures(_) => Some([].as_slice()),
            _ => None,
        });
        lines.unwrap_or_default()
    }

    pub fn is_gift_card(&self, line_id: u32) -> bool {
        self.gift_card_lines().contains(&line_id)
    }

    pub fn rate_origins(&self) -> Option<RateOrigins> {
        self.latest(|part| match part {
            Part::Rates(origins) => Some(Some(*origins)),
            Part::Pictures(_) => Some(None),
            _ => None,
        })?
    }

    pub(super) fn tax_correction_versions(&self) -> impl Iterator<Item = u64> {
        self.parts.iter().filter(|(_, part)| matches!(part, Part::TaxCorrection(_))).map(|(step, _)| u64::from(*step))
    }

    pub fn terms_dates(&self) -> TermsDates {
        let agreed = self.parts.iter().take_while(|(_, part)| !matches!(part, Part::TaxCorrection(_)));
        let billed = agreed.filter(|(_, part)| matches!(part, Part::Bill(_))).last();
        let number = billed.map_or(1, |(step, _)| *step as usize);
        for part in self.parts_of(number) {
            if let Part::KeptTerms(dates) = part {
                return TermsDates::clone(dates);
            }
        }

        // No order is priced by a rule that changes in its own entry.
        let step = &self.steps[number - 1];
        let date = TermsDate { index: step.index.saturating_sub(1), time_ms: step.at_ms };
        let promotions = self.bill().into_iter().flat_map(|bill| &bill.promotions);
        TermsDates {
            order: date,
            lines: self.purchased().map(|_| date).collect(),
            promotions: promotions.map(|applied| (applied.id, date)).collect(),
            shipping: date,
        }
    }

    /// Returns SKU and quantity of each line that is no gift.
    pub fn purchased(&self) -> impl Iterator<Item = (SkuId, u32)> {
        let gifts = self.bill().map_or(0, |bill| bill.lines.iter().filter(|line| line.gift).count());
        self.lines[..self.lines.len() - gifts].iter().map(|line| (line.sku, line.quantity))
    }

    /// Whether its lines can be replaced. Apply calls this, so it must keep accepting the same orders.
    pub fn is_editable(&self) -> bool {
        let is_unpaid = self.status().awaits_payment() || self.status() == OrderStatus::Confirmed;
        is_unpaid && self.received_minor().is_none() && self.reductions().next().is_none()
    }

    /// Returns the log index of the step that has opened a case.
    pub fn opening_index(&self, case: Uid) -> Option<u64> {
        let opening = self.parts_with_steps().find(|(_, part)| matches!(part, Part::Case(hold) if hold.case == case));
        opening.map(|(step, _)| step.index)
    }

    pub fn address(&self) -> Option<&Address> {
        self.latest(|part| if let Part::Address(address) = part { Some(address.as_ref()) } else { None })
    }

    /// Returns the method that was chosen or used last.
    pub fn payment_method(&self) -> Option<PaymentMethod> {
        let method = self.latest(|part| match part {
            Part::PaymentMethod(method) => Some(*method),
            Part::Receipt(receipt) => Some(receipt.method),
            _ => None,
        });
        method.or(self.held.then_some(PaymentMethod::Balance))
    }

    /// Returns what the order took when it was placed or last edited.
    pub(super) fn original_holdings(&self) -> Holdings {
        let stored = self.latest(|part| if let Part::Holdings(holdings) = part { Some(holdings) } else { None });
        stored.cloned().unwrap_or_else(|| Holdings {
            reserved: self.lines.iter().map(|line| (line.sku, line.quantity)).collect(),
            ..Holdings::default()
        })
    }

    /// Returns the growth points that the buyer received for paying the order, less the share of
    /// its refunds. Gift cards earn and lose none.
    pub fn growth(&self) -> u64 {
        let points =
            self.latest(|part| if let Part::Growth(points) = part { Some(*points) } else { None }).unwrap_or(0);
        let of_cards_minor: i64 = self.refunds().map(|refund| self.for_cards_minor(&refund.shares)).sum();
        let refunded_minor = (self.refunded_minor() - of_cards_minor).max(0);
        let lost = i128::from(points) * i128::from(refunded_minor) / i128::from(self.payable_for_goods().minor.max(1));
        points.saturating_sub(u64::try_from(lost).unwrap_or(points))
    }

    pub fn tags(&self) -> &[String] {
        self.latest(|part| if let Part::Tags(tags) = part { Some(tags.as_ref()) } else { None }).unwrap_or_default()
    }

    /// Whether the fields of the first release say everything that a buyer needs to know.
    pub fn is_plain(&self) -> bool {
        let is_plain = |part: &Part| match part {
            Part::Bill(bill) => bill.is_plain(),
            Part::Holdings(holdings) => holdings.awaited().next().is_none(),
            Part::PaymentMethod(method) => *method == PaymentMethod::Balance,
            Part::Address(_)
            | Part::Receipt(_)
            | Part::DepositForfeited
            | Part::AttemptOpened(_)
            | Part::AttemptEnded(_)
            | Part::ReceiptSource(_)
            | Part::RefundRequested(_)
            | Part::RefundRejected(_)
            | Part::Refund(_)
            | Part::RefundUndone(_)
            | Part::Unsold(..)
            | Part::GiftCardLines(_)
            | Part::PaidByCard(_)
            | Part::TaxCorrection(_)
            | Part::Tax(_)
            | Part::Fields(_)
            | Part::PaidOut(_)
            | Part::Parcel(_)
            | Part::ParcelDelivered(_)
            | Part::Reversal(_)
            | Part::InTransit(_)
            | Part::TransferGrace(_)
            | Part::RevivalEnded
            | Part::TestPayment(_)
            | Part::Withdrawn(_)
            | Part::Case(_)
            | Part::Replaces(_)
            | Part::AddsTo(_)
            | Part::Addition(_)
            | Part::Reduction(_)
            | Part::PartialReceipt(_)
            | Part::Postponed(_)
            | Part::Manual { .. }
            | Part::KeptDeposit(_) => false,
            Part::ShippingDetails(_)
            | Part::Pictures(_)
            | Part::DeliveryDays(_)
            | Part::Rates(_)
            | Part::FeeParts(_)
            | Part::PromotionTerms(_)
            | Part::Growth(_)
            | Part::KeptTerms(_)
            | Part::Reconfirmed
            | Part::Overtimes(_)
            | Part::Replaced { .. }
            | Part::StaffNote(_)
            | Part::Tags(_)
            | Part::Hold { .. }
            | Part::Shortfall(_)
            | Part::Accepted { .. }
            | Part::Visitor(_)
            | Part::Agents(_)
            | Part::Restock(_)
            | Part::Allocation(_)
            | Part::Bundles(_) => true,
        };
        !matches!(self.status(), OrderStatus::OnHold | OrderStatus::Delivered)
            && self.parts.iter().all(|(_, part)| is_plain(part))
    }
}
