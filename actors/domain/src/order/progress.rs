//! How far an order has come: the money it has received, its possible transitions and its next
//! deadline. All of it follows from the steps and parts.

use super::{
    parts::{Overtimes, Part},
    payment::{Instalment, OpenAttempt, PaymentMethod, PaymentReceipt},
    state::{Order, Step},
    status::{Cause, OrderStatus},
};
use crate::{
    document::Due,
    money::Money,
    pricing::{BillPresale, MissedBalance},
};

/// Maximum time after the deadline of a balance for which an order waits for the result of an open
/// payment, in milliseconds. A late report must not cost a buyer who paid in time the deposit.
const BALANCE_GRACE_MS: i64 = 24 * 60 * 60 * 1_000;

impl Order {
    pub fn presale(&self) -> Option<&BillPresale> {
        self.bill()?.presale.as_ref()
    }

    /// Returns the deposit of a presale, unless it is the whole total.
    pub(super) fn deposit(&self) -> Option<Money> {
        let minor = self.presale()?.deposit_minor;
        (minor < self.total.minor).then(|| Money::new(minor, self.total.currency))
    }

    /// Whether a presale has received all of its deposit, of which gift cards can pay parts.
    pub(super) fn has_deposit(&self) -> bool {
        let has_whole_receipt = || self.parts.iter().any(|(_, part)| matches!(part, Part::Receipt(_)));
        self.presale().is_some() && (has_whole_receipt() || self.is_paid())
    }

    /// Returns the number of the receipts that have paid the deposit. They are the first ones.
    pub(super) fn deposit_receipts(&self) -> usize {
        let earlier = self.parts.iter().take_while(|(_, part)| !matches!(part, Part::Receipt(_)));
        1 + earlier.filter(|(_, part)| matches!(part, Part::PartialReceipt(_))).count()
    }

    /// Whether a deposit is paid back if the balance is never paid.
    pub fn is_deposit_refundable(&self) -> bool {
        self.presale().is_none_or(|presale| presale.missed == MissedBalance::Refund)
    }

    pub fn is_deposit_forfeited(&self) -> bool {
        self.parts.iter().any(|(_, part)| matches!(part, Part::DepositForfeited | Part::KeptDeposit(_)))
    }

    /// Returns the money that a cancellation keeps although the order is paid in full.
    pub fn deposit_to_keep(&self) -> Option<Money> {
        let presale = self.presale().filter(|presale| presale.missed == MissedBalance::ForfeitAlways)?;
        let minor = presale.deposit_minor.min(self.refundable_minor()).min(self.refundable().left().minor);
        let applies = minor > 0 && self.is_paid() && !self.was_shipped() && self.units_left() > 0;
        applies.then(|| Money::new(minor, self.total.currency))
    }

    /// Returns the payments with their steps, oldest first, also if they were refunded.
    pub fn receipts(&self) -> impl Iterator<Item = (&Step, PaymentReceipt)> {
        let receipt = |(step, part): (_, &Part)| {
            if let Part::Receipt(paid) | Part::PartialReceipt(paid) = part { Some((step, *paid)) } else { None }
        };
        let mut stored = self.parts_with_steps().filter_map(receipt).peekable();
        let by_wallet = self.step_to(OrderStatus::Paid).filter(|_| stored.peek().is_none());
        stored
            .chain(by_wallet.map(|step| (step, PaymentReceipt { method: PaymentMethod::Balance, amount: self.total })))
    }

    /// Returns the sum of the payments; `None` if there is none, not even one of 0.
    pub fn received_minor(&self) -> Option<i64> {
        self.receipts().map(|(_, receipt)| receipt.amount.minor).reduce(i64::saturating_add)
    }

    /// Whether all that the order charges for was paid, also if it was refunded later.
    pub fn is_paid(&self) -> bool {
        self.received_minor().is_some_and(|received| received == self.payable().minor)
    }

    /// Whether a presale's deposit, or at least half of what the order charges for, was paid.
    pub(super) fn is_substantially_paid(&self) -> bool {
        self.received_minor().is_some_and(|paid| self.has_deposit() || paid >= self.payable().minor - paid)
    }

    /// Whether promotions stay used after a cancellation, so that buying and cancelling cannot bypass their limits.
    /// An order that ends with a partial receipt has not bought anything.
    pub fn has_used_limits(&self) -> bool {
        self.is_paid() || self.has_deposit()
    }

    /// Returns the amount of the next payment; `None` if the order is paid or cancelled.
    pub fn amount_due(&self) -> Option<Money> {
        if self.status().is_cancelled() || self.is_paid() {
            return None;
        }

        let owed = self.deposit().filter(|_| !self.has_deposit()).unwrap_or_else(|| self.payable());
        Some(Money::new(owed.minor - self.received_minor().unwrap_or(0), owed.currency))
    }

    /// Returns which payment of a presale is the next one.
    pub fn instalment_due(&self) -> Option<Instalment> {
        let next = if self.has_deposit() { Instalment::Balance } else { Instalment::Deposit };
        self.deposit().map(|_| next)
    }

    /// Returns the deadline for the next payment. Cash on delivery has none.
    pub fn pay_until_ms(&self) -> Option<i64> {
        match self.status() {
            OrderStatus::AwaitingBalance => Some(self.presale()?.balance_until_ms),
            status => status.awaits_payment().then(|| self.expires_ms()),
        }
    }

    /// Returns the order as it was before it expired, if a late payment can still revive it.
    pub fn before_expiry(&self) -> Option<Self> {
        let steps = self.steps.iter().position(|step| step.status == OrderStatus::Cancelled)?;
        let is_revivable = self.steps[steps].cause == Cause::Expired
            && self.received_minor().is_none()
            && !self.has_part(&Part::RevivalEnded);
        is_revivable.then(|| self.clone().at_version(steps as u64))
    }

    /// Returns the money that the buyer's wallet holds for the order now.
    pub fn held_amount(&self) -> Option<Money> {
        self.amount_due().filter(|_| self.held && self.status().awaits_payment() && self.received_minor().is_none())
    }

    /// Returns the money that staff have to pay back after a cancellation without a refund document.
    pub fn manual_refund(&self) -> Option<Money> {
        let manual = self.receipts().filter(|(_, receipt)| receipt.method.is_manual());
        let minor: i64 = manual.map(|(_, receipt)| receipt.amount.minor).sum();
        (minor > 0 && !self.needs_refund_document()).then(|| Money::new(minor, self.total.currency))
    }

    /// Returns the status after a cancellation that returns all payments.
    pub(super) fn status_after_refund(&self) -> OrderStatus {
        if self.manual_refund().is_some() { OrderStatus::Refunding } else { OrderStatus::Cancelled }
    }

    /// Returns the status that the order has while it waits for its shipment.
    pub(super) fn shippable_status(&self) -> OrderStatus {
        match (self.was_shipped(), self.is_paid()) {
            (true, _) => OrderStatus::PartiallyShipped,
            (false, true) => OrderStatus::Paid,
            (false, false) => OrderStatus::Confirmed,
        }
    }

    /// Returns the statuses that can follow the current one. `Cancelled` also stands for a
    /// cancellation that passes through `Refunding`. Opening a payment, a late payment, a parcel
    /// and a refund after the shipment are not listed, because they are no requests to the order.
    pub fn transitions(&self) -> &'static [OrderStatus] {
        use OrderStatus::{
            AwaitingBalance, Cancelled, Closed, Completed, Confirmed, Created, Delivered, DepositPaid, OnHold, Paid,
            PartiallyShipped, Paying, Refunded, Refunding, Shipped,
        };
        match (self.status(), self.is_paid()) {
            (Created | Paying, _) if self.deposit().is_some() => &[DepositPaid, AwaitingBalance, Cancelled],
            (Created | Paying, _) => &[Paid, Confirmed, Cancelled],
            (DepositPaid, _) => &[AwaitingBalance, Cancelled],
            (OnHold, _) if self.was_shipped() => &[PartiallyShipped],
            (PartiallyShipped, true) => &[Shipped, OnHold],
            (PartiallyShipped, false) => &[Shipped, OnHold, Closed],
            (AwaitingBalance, _) | (OnHold, true) => &[Paid, Cancelled],
            (OnHold, false) => &[Confirmed, Cancelled],
            (Confirmed, _) => &[Paid, Shipped, OnHold, Cancelled],
            (Paid, _) if self.has_nothing_to_ship() => &[Closed, OnHold, Cancelled],
            (Paid, _) => &[Shipped, OnHold, Cancelled],
            (Shipped, true) => &[Delivered, Completed],
            (Delivered, true) => &[Completed],
            // Cash on delivery may never arrive.
            (Shipped, false) => &[Delivered, Completed, Closed],
            (Delivered, false) => &[Completed, Closed],
            (Completed, _) => &[Closed],
            (Refunding, _) if self.was_shipped() => &[Refunded],
            (Refunding, _) => &[Cancelled],
            (Closed, _) if !self.was_shipped() => &[Cancelled],
            (Closed | Cancelled | Refunded, _) => &[],
        }
    }

    /// Returns the transitions that clients are shown. A plain order keeps those of the first
    /// release, because older clients know no others.
    pub fn allowed_transitions(&self) -> &'static [OrderStatus] {
        if self.is_plain() { self.status().next() } else { self.transitions() }
    }

    pub(super) fn can_become(&self, to: OrderStatus) -> bool {
        use OrderStatus::{Cancelled, Confirmed, Created, Paid, PartiallyShipped, Paying, Refunded, Refunding};
        match (self.status(), to) {
            (Created, Paying) | (Paying, Created) | (Paid | Confirmed, PartiallyShipped) => true,
            // Apply has always accepted this, also without units.
            (Paid, OrderStatus::Shipped) => true,
            (from, Refunding | Refunded) if self.was_shipped() && !from.is_cancelled() => self.is_paid(),
            (_, Refunding) => self.transitions().contains(&Cancelled),
            _ => self.transitions().contains(&to),
        }
    }

    /// Returns the time at which the order takes its next step without a request. The expiry of an
    /// order that awaits its first payment has an index of its own.
    pub fn due(&self) -> Option<Due> {
        // An unpaid order stays open, so that staff notice the missing cash.
        let overtimes = || self.overtimes().filter(|_| self.is_paid());
        let after = |step: &Step, ms| step.at_ms.checked_add_unsigned(ms)?.checked_add(self.paused_ms(step.at_ms)?);
        let at_ms = match self.status() {
            OrderStatus::DepositPaid => self.presale()?.balance_from_ms,
            OrderStatus::AwaitingBalance => {
                let until_ms = self.presale()?.balance_until_ms.saturating_add(self.balance_grace_ms());
                until_ms.max(self.transit_until_ms().unwrap_or(0))
            }
            OrderStatus::Shipped | OrderStatus::Delivered => {
                let confirm_ms = overtimes()?.confirm_ms;
                match (self.postponement(), self.step_to(OrderStatus::Delivered)) {
                    (None, _) => after(self.step_to(OrderStatus::Shipped)?, confirm_ms)?,
                    (Some((step, _)), Some(delivered)) if step.status == OrderStatus::Shipped => {
                        after(delivered, confirm_ms)?
                    }
                    (Some((step, pause_ms)), _) => after(step, pause_ms)?,
                }
            }
            OrderStatus::Completed => after(self.step_to(OrderStatus::Completed)?, overtimes()?.finish_ms)?,
            _ => return None,
        };
        // The timer does not scan backwards, so nothing may be due before the entry that says so.
        Some(Due { lane: Due::ORDERS, at_ms: at_ms.max(self.steps.last()?.at_ms) })
    }

    /// Returns for how long after the deadline of its balance the order waits for a payment.
    fn balance_grace_ms(&self) -> i64 {
        let of_transfer = self.latest(|part| if let Part::TransferGrace(ms) = part { Some(*ms) } else { None });
        let grace_ms = |open: &OpenAttempt| match open.method {
            method if method.is_like_transfer() => of_transfer?.try_into().ok(),
            method => method.lane().map(|_| BALANCE_GRACE_MS),
        };
        self.open_attempts().iter().filter_map(grace_ms).chain(self.unannounced_grace_ms()).max().unwrap_or(0)
    }

    /// Returns the grace that directly follows the step which has made the balance due. It needs no open
    /// payment. The grace of a payment comes later, after the step that opens it.
    fn unannounced_grace_ms(&self) -> Option<i64> {
        let (_, opening) =
            self.steps.iter().zip(1_usize..).find(|(step, _)| step.status == OrderStatus::AwaitingBalance)?;
        let grace_ms = |part: &Part| if let Part::TransferGrace(ms) = part { Some(*ms) } else { None };
        self.parts_of(opening + 1).find_map(grace_ms)?.try_into().ok()
    }

    /// Returns the times that were in force when the order was shipped.
    pub fn overtimes(&self) -> Option<Overtimes> {
        self.latest(|part| if let Part::Overtimes(times) = part { Some(*times) } else { None })
    }

    /// Returns the last step that has postponed the completion, and its pause in milliseconds.
    fn postponement(&self) -> Option<(&Step, u64)> {
        let pause = |(step, part): (_, &Part)| if let Part::Postponed(ms) = part { Some((step, *ms)) } else { None };
        self.parts_with_steps().filter_map(pause).last()
    }

    /// Returns for how long after a time the order has had open cases; `None` while it has one.
    fn paused_ms(&self, since_ms: i64) -> Option<i64> {
        let (mut open, mut counted_ms, mut paused_ms) = (Vec::new(), since_ms, 0);
        for (step, part) in self.parts_with_steps() {
            let Part::Case(hold) = part else { continue };
            let at_ms = step.at_ms.max(counted_ms);
            if !open.is_empty() {
                paused_ms += at_ms - counted_ms;
            }
            counted_ms = at_ms;
            open.retain(|case| *case != hold.case);
            open.extend(hold.is_open.then_some(hold.case));
        }
        open.is_empty().then_some(paused_ms)
    }
}
