//! Lets a job on a blocking thread leave most of the time to the orders, while there are any.

use std::{
    cell::Cell,
    thread::sleep,
    time::{Duration, Instant},
};

use agora_actors::Shop;

/// Time for which long work runs between two rests.
const SLICE: Duration = Duration::from_millis(2);
/// Length of a rest as a multiple of the work before it, and its maximum.
const REST_FACTOR: u32 = 3;
const REST_MAX: Duration = Duration::from_millis(50);
/// Time without a write after which long work no longer rests.
const IDLE: Duration = Duration::from_millis(200);

pub struct Pacer {
    shop: Shop,
    rested: Cell<Instant>,
    applied: Cell<u64>,
    /// When the applied index was last seen to change.
    written: Cell<Option<Instant>>,
}

impl Pacer {
    pub fn new(shop: &Shop) -> Self {
        Self {
            shop: shop.clone(),
            rested: Cell::new(Instant::now()),
            applied: Cell::new(shop.cluster().applied_index()),
            written: Cell::new(None),
        }
    }

    pub fn is_due(&self) -> bool {
        self.rested.get().elapsed() >= SLICE
    }

    /// Blocks the thread if a rest is due and the shop is being written to.
    pub fn rest(&self) {
        if !self.is_due() {
            return;
        }

        let applied = self.shop.cluster().applied_index();
        if self.applied.replace(applied) != applied {
            self.written.set(Some(Instant::now()));
        }
        if self.written.get().is_some_and(|at| at.elapsed() < IDLE) {
            sleep(REST_MAX.min(self.rested.get().elapsed() * REST_FACTOR));
        }
        self.restart();
    }

    /// Begins a slice of work, so that a pause before it does not count as work.
    pub fn restart(&self) {
        self.rested.set(Instant::now());
    }
}
