//! The origins of a refund: a request, a cancellation, a surplus payment and a reversal.

use serde_json::json;

use super::{
    payment::Payment,
    refund::{Refund, RefundCause, RefundStatus, RefundedLine, RefundedShipping},
    refund_payout::Payout,
    refund_request::{NewRefund, RefundDestination},
    reversal::ReversalKind,
    reversal_booking::ReversalBooking,
};
use crate::{
    buyers::Customer,
    calls::CallAttempts,
    document::{CodedRefusal, RefusalCode},
    id::{AccountId, OrderId, Uid},
    json_text::money_object,
    money::Money,
    order::{LineShare, LineUnits, Order, OrderRefund, PaymentMethod, RefundOrder, RefundShares, Refundable},
};

impl NewRefund {
    /// Returns the command with which the order decides the refund `id`.
    pub fn for_order(&self, id: Uid) -> RefundOrder {
        RefundOrder {
            id,
            scope: self.scope.clone(),
            to: self.to.method(),
            restock: self.restock,
            reason: self.reason.clone(),
            hold: None,
        }
    }
}

impl Refund {
    /// Returns the refund that an order has `planned` for a request, before its approval.
    ///
    /// # Errors
    /// The amount is not the expected one, or the buyer has no access to a wallet.
    pub fn requested(
        request: &NewRefund,
        order: &Order,
        planned: &OrderRefund,
        buyer: Option<&Customer>,
    ) -> Result<Self, CodedRefusal> {
        let NewRefund { scope, to, restock, reason, expected_amount, by, .. } = request.clone();
        if to == RefundDestination::Wallet && buyer.is_some_and(Customer::is_guest) {
            let detail = "the buyer is a guest and cannot use a wallet: refund to ORIGINAL";
            let details = json!({"provider": PaymentMethod::Balance});
            return Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details));
        }
        if to == RefundDestination::GiftCard && buyer.is_some_and(|buyer| buyer.erased_at.is_some()) {
            let detail = "the buyer is erased, so nobody would get the code of a gift card: refund to ORIGINAL";
            let details = json!({"provider": PaymentMethod::GiftCard});
            return Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details));
        }
        let refund = Self::planned(RefundCause::Request, order, planned);
        Self::check_expected(expected_amount, refund.amount)?;
        let gifts_kept = gifts_kept(order, planned, restock);
        Ok(Self { reason, restock, to, gifts_kept, requested_by: Some(by), scope: Some(scope), ..refund })
    }

    /// # Errors
    /// A refund has another amount than its requester has seen.
    pub fn check_expected(expected: Option<Money>, amount: Money) -> Result<(), CodedRefusal> {
        let Some(expected) = expected.filter(|expected| *expected != amount) else { return Ok(()) };
        let detail = format!("the refund has changed: expected {expected}, now {amount}; check it again");
        let [expected, amount] = [expected, amount].map(money_object::value);
        let details = json!({"expected_amount": expected, "amount": amount});
        Err(CodedRefusal::new(RefusalCode::PriceChanged, detail, &details))
    }

    /// Returns the command with which the order carries out the refund `id`; `None` after the review.
    pub fn for_order(&self, id: Uid) -> Option<RefundOrder> {
        let scope = self.scope.clone()?;
        let to = self.to.method();
        Some(RefundOrder { id, scope, to, restock: self.restock, reason: self.reason.clone(), hold: None })
    }

    /// Returns the refund of a cancelled order. It needs no approval, because nothing was shipped.
    pub fn of_cancellation(
        order: &Order,
        planned: &OrderRefund,
        reason: &str,
        coupons_returned: Vec<String>,
        now_ms: i64,
    ) -> Self {
        let mut refund = Self { reason: reason.to_owned(), ..Self::planned(RefundCause::Cancellation, order, planned) };
        refund.grant(coupons_returned, now_ms);
        refund
    }

    /// Returns the refund `id` of a whole payment that its order could not take.
    pub fn surplus(id: Uid, payment_id: Uid, payment: &Payment, now_ms: i64) -> Self {
        let amount = payment.amount();
        let mut refund =
            Self::new(RefundCause::Surplus, payment.order_id, payment.customer_id, amount, &RefundShares::default());
        let payout = Payout::new(id, 0, payment.provider, Some(payment_id), amount);
        refund.payouts.push(Payout { rounding_minor: payment.rounding_minor, ..payout });
        refund.grant(Vec::new(), now_ms);
        refund
    }

    /// Returns the refund `id` of money that was set off against a reversal which is undone now.
    pub fn of_undone_reversal(id: Uid, payment_id: Uid, payment: &Payment, amount_minor: i64, now_ms: i64) -> Self {
        let owed = Payment { amount_minor, rounding_minor: 0, ..payment.clone() };
        let mut refund = Self::surplus(id, payment_id, &owed, now_ms);
        // Order and payment have counted this money with the payout that it was set off in.
        refund.payouts[0].bounced = true;
        refund
    }

    /// Returns the refund that a provider has paid without a request of the shop.
    pub fn of_reversal(
        order: &Order,
        planned: &OrderRefund,
        ReversalBooking { reversal, rounding_minor, .. }: &ReversalBooking,
        coupons_returned: Vec<String>,
        now_ms: i64,
    ) -> Self {
        let cause = if reversal.kind == ReversalKind::Refund { RefundCause::External } else { RefundCause::Chargeback };
        let mut refund = Self::planned(cause, order, planned);
        for payout in &mut refund.payouts {
            payout.rounding_minor = *rounding_minor;
            payout.settle(&reversal.provider_ref, now_ms);
        }
        refund.grant(coupons_returned, now_ms);
        refund
    }

    /// `order` may have recorded the refund already.
    fn planned(cause: RefundCause, order: &Order, planned: &OrderRefund) -> Self {
        let refunds = order.refunds().take_while(|earlier| earlier.id != planned.id).chain([planned]);
        let left = Refundable::after(order, refunds.map(|refund| &refund.shares)).left();
        let payouts = planned.payouts.iter().enumerate();
        let payouts = payouts.map(|(at, part)| Payout::new(planned.id, at, part.method, part.payment, part.amount));
        let amount = Money::new(planned.shares.amount_minor(), left.currency);
        Self { left, payouts: payouts.collect(), ..Self::new(cause, order.id, order.account, amount, &planned.shares) }
    }

    fn new(
        cause: RefundCause,
        order_id: OrderId,
        customer_id: AccountId,
        amount: Money,
        shares: &RefundShares,
    ) -> Self {
        let money = |minor| Money::new(minor, amount.currency);
        let line = |&LineShare { line_id, quantity, share }| RefundedLine {
            line_id,
            quantity,
            amount: money(share.amount_minor),
            tax: money(share.tax_minor),
        };
        let shipping = shares.shipping;
        Self {
            order_id,
            customer_id,
            cause,
            status: RefundStatus::Requested,
            amount,
            tax: money(shares.tax_minor()),
            lines: shares.lines.iter().map(line).collect(),
            shipping: RefundedShipping { amount: money(shipping.amount_minor), tax: money(shipping.tax_minor) },
            withheld: money(shares.withheld_minor),
            left: money(0),
            coupons_returned: Vec::new(),
            reason: String::new(),
            restock: false,
            to: RefundDestination::Original,
            requested_by: None,
            reviewed_by: None,
            rejection: None,
            scope: None,
            payouts: Vec::new(),
            calls: CallAttempts::default(),
            void_successes: Vec::new(),
            needs_check: false,
            aftersale_id: None,
            gifts_kept: Vec::new(),
        }
    }
}

/// Returns the shipped gifts that stay with the buyer if a refund returns the last of the money.
/// `order` may have recorded the refund already.
fn gifts_kept(order: &Order, planned: &OrderRefund, restock: bool) -> Vec<LineUnits> {
    let is_recorded = order.refunds().any(|refund| refund.id == planned.id);
    let is_last = if is_recorded { order.status().is_cancelled() } else { order.is_ended_by(planned) };
    let Some(bill) = order.bill().filter(|_| is_last && order.was_shipped()) else { return Vec::new() };
    let recorded_at =
        order.parts.iter().find(|(_, part)| part.as_refund().is_some_and(|refund| refund.id == planned.id));
    let before = order.clone().at_version(recorded_at.map_or(order.version(), |(step, _)| u64::from(*step) - 1));
    let (progress, refunded) = (before.line_progress(), planned.lines());
    let conditional = bill.promotions.iter().filter(|promotion| promotion.keep.is_some());
    let gifts = conditional.flat_map(|promotion| &promotion.gift_line_ids).map(|&line_id| {
        let returned = refunded.iter().find(|line| restock && line.line_id == line_id).map_or(0, |line| line.quantity);
        LineUnits { line_id, quantity: progress[line_id as usize - 1].free(true).saturating_sub(returned) }
    });
    gifts.filter(|gift| gift.quantity > 0).collect()
}
