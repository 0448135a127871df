//! Admission of the writes that lead from a cart to a paid order.
//!
//! A purchase needs several writes, and rejecting a late one wastes the earlier ones. So they bypass
//! the gates of [`crate::admission`], and the load is limited where a purchase begins: while they stay
//! slow, a node rejects new carts. Their latency includes the leader's queues, so every node notices
//! an overload of the leader.

use std::{sync::Arc, time::Duration};

use agora_domain::{
    Command,
    buyers::{BuyerRequest, Cart},
    document::{DocumentBody, DocumentOperation},
    json_reader::from_json,
    payments::PaymentCommand,
};
use agora_raft::Clock;
use parking_lot::Mutex;

/// Mean latency above which an overload begins.
const SLOW: Duration = Duration::from_millis(500);
/// Mean latency below which an overload ends, once the crowd has left too.
const QUICK: Duration = Duration::from_millis(200);
/// Maximum length of an overload that rejects nothing, as at the start of a flash sale.
const BURST_MAX: Duration = Duration::from_secs(2);
/// Number of pending writes below which a node accepts new carts, however slow they are.
const CROWD: u64 = 400;
/// Approximate number of writes over which the latency is averaged.
const MEAN_WRITES: u32 = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PurchaseStage {
    NewCart,
    Begun,
}

impl PurchaseStage {
    /// Returns `None` for a write that is no step of a purchase with a cart or a payment.
    pub(crate) fn of(command: &Command) -> Option<Self> {
        match command {
            Command::Rated { command, .. }
            | Command::Annotated { command, .. }
            | Command::Billed { command, .. }
            | Command::Extended { command, .. } => Self::of(command),
            Command::Document(request) if request.kind == Cart::KIND.number => {
                Some(if creates_fresh_cart(&request.operation) { Self::NewCart } else { Self::Begun })
            }
            Command::Buyer(
                BuyerRequest::SetCartLine { .. }
                | BuyerRequest::MergeCarts { .. }
                | BuyerRequest::Register { password_hash: None, .. }
                | BuyerRequest::CheckOut { .. }
                | BuyerRequest::CheckOutAsNewGuest { .. },
            )
            | Command::Payment(
                PaymentCommand::Start(_) | PaymentCommand::StartWith(..) | PaymentCommand::Report { .. },
            ) => Some(Self::Begun),
            _ => None,
        }
    }
}

/// An account's own cart may continue a purchase: a guest who signs in during the checkout needs one.
fn creates_fresh_cart(operation: &DocumentOperation) -> bool {
    let DocumentOperation::Create(content) = operation else { return false };
    from_json::<Cart>(content).is_ok_and(|cart| cart.account().is_none() || cart.separate)
}

#[derive(Default)]
struct PurchaseLoad {
    pending: u64,
    mean: Duration,
    last_end: Duration,
    slow_since: Option<Duration>,
}

impl PurchaseLoad {
    fn begin(&mut self, now: Duration) {
        let was_idle = self.pending == 0 && now.saturating_sub(self.last_end) > SLOW;
        if was_idle {
            *self = Self::default();
        }
        self.pending += 1;
    }

    fn end(&mut self, now: Duration, took: Duration) {
        self.pending -= 1;
        self.last_end = now;
        self.mean = (self.mean * (MEAN_WRITES - 1) + took) / MEAN_WRITES;

        if self.mean > SLOW {
            self.slow_since.get_or_insert(now);
        } else if self.mean < QUICK && self.pending < CROWD / 2 {
            self.slow_since = None;
        }
    }

    fn is_overloaded(&self) -> bool {
        self.pending >= CROWD && self.slow_since.is_some_and(|since| self.last_end >= since + BURST_MAX)
    }

    fn admits(&self, stage: PurchaseStage, admission_max: u64) -> bool {
        self.has_room(stage, admission_max) && (stage == PurchaseStage::Begun || !self.is_overloaded())
    }

    /// Half of the room is reserved for purchases that have begun.
    fn has_room(&self, stage: PurchaseStage, admission_max: u64) -> bool {
        self.pending < if stage == PurchaseStage::Begun { 2 * admission_max } else { admission_max }
    }
}

/// Counts the pending writes of purchases, and measures their latency.
pub(crate) struct PurchaseGate {
    clock: Arc<dyn Clock>,
    admission_max: u64,
    load: Mutex<PurchaseLoad>,
}

impl PurchaseGate {
    pub(crate) fn new(clock: &Arc<dyn Clock>, admission_max: u64) -> Self {
        Self { clock: Arc::clone(clock), admission_max, load: Mutex::default() }
    }

    pub(crate) fn pending(&self) -> u64 {
        self.load.lock().pending
    }

    /// Whether a node begins to work on a request of its own client.
    pub(crate) fn admits(&self, stage: PurchaseStage) -> bool {
        self.load.lock().admits(stage, self.admission_max)
    }

    /// Admits a write if there is room. One that may have been sent before counts as begun.
    pub(crate) fn enter(&self, stage: PurchaseStage, retry: bool) -> Option<PurchasePlace<'_>> {
        let has_room = self.load.lock().has_room(if retry { PurchaseStage::Begun } else { stage }, self.admission_max);
        has_room.then(|| self.count())
    }

    /// Counts a write without checking for room.
    pub(crate) fn count(&self) -> PurchasePlace<'_> {
        let since = self.clock.monotonic();
        self.load.lock().begin(since);
        PurchasePlace { gate: self, since }
    }
}

/// A pending write. Its gate counts it until this value is dropped.
pub(crate) struct PurchasePlace<'a> {
    gate: &'a PurchaseGate,
    since: Duration,
}

impl Drop for PurchasePlace<'_> {
    fn drop(&mut self) {
        let now = self.gate.clock.monotonic();
        self.gate.load.lock().end(now, now.saturating_sub(self.since));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use agora_domain::{AccountId, Uid, document::DocumentRequest, time::Timestamp};

    use super::*;

    const WRITES: u32 = 5;

    /// Simulates 30 s of a shop that completes 2 writes a millisecond, which are 12,000 purchases.
    /// Returns the numbers of completed purchases and of rejected carts.
    fn serve(arrivals_at_ms: impl Fn(u64) -> u64) -> (u32, u32) {
        let mut load = PurchaseLoad::default();
        let mut queue = VecDeque::new();
        let mut completed = 0;
        let mut rejected = 0;
        for ms in 0..30_000 {
            let now = Duration::from_millis(ms);
            for _ in 0..arrivals_at_ms(ms) {
                if !load.admits(PurchaseStage::NewCart, 4_096) {
                    rejected += 1;
                } else {
                    load.begin(now);
                    queue.push_back((now, 1));
                }
            }

            for _ in 0..2 {
                let Some((since, step)) = queue.pop_front() else { break };
                load.end(now, now.saturating_sub(since));
                if step == WRITES {
                    completed += 1;
                } else {
                    assert!(load.admits(PurchaseStage::Begun, 4_096));
                    load.begin(now);
                    queue.push_back((now, step + 1));
                }
            }
        }
        assert!(load.pending < 4 * CROWD, "{} writes remain", load.pending);
        (completed, rejected)
    }

    #[test]
    fn only_the_cart_of_a_guest_begins_a_purchase() {
        for (account, stage) in [(None, PurchaseStage::NewCart), (Some(AccountId(Uid(1))), PurchaseStage::Begun)] {
            let cart = Cart::new(account, Timestamp::clamped(0));
            assert_eq!(PurchaseStage::of(&DocumentRequest::create(&cart).into()), Some(stage));
        }
    }

    #[test]
    fn a_lasting_overload_costs_new_carts_and_no_throughput() {
        for per_ms in [1, 10] {
            let (completed, rejected) = serve(|_| per_ms);
            assert!(completed > 11_000 && rejected > 0, "{completed} completed, {rejected} rejected");
        }
    }

    #[test]
    fn writes_that_never_end_stop_new_carts_first_and_then_all_steps() {
        let mut load = PurchaseLoad::default();
        for pending in 0..=32 {
            assert_eq!(load.admits(PurchaseStage::NewCart, 16), pending < 16);
            assert_eq!(load.admits(PurchaseStage::Begun, 16), pending < 32);
            load.begin(Duration::ZERO);
        }
    }

    #[test]
    fn the_bursts_of_two_flash_sales_are_admitted_in_full() {
        assert_eq!(serve(|ms| if ms % 15_000 < 2_000 { 2 } else { 0 }), (8_000, 0));
    }
}
