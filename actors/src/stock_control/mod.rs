//! The leader's background work on stock: [`alerts`], calculated [`safety`] stock, and [`checks`].
//!
//! Apply wakes the workers, so they cost nothing in a shop that does not use them. They begin again
//! in each epoch and find their work in the rows.

mod alerts;
mod checks;
mod safety;
mod worker;

use std::sync::Arc;

use self::worker::start_worker;
use crate::leader::Leader;

/// Starts the workers. They stop with the shop.
pub(crate) fn start(leader: &Arc<Leader>) {
    start_worker(leader, "stock alerts", alerts::run);
    start_worker(leader, "new safety stock", safety::calculate_new);
    start_worker(leader, "hourly safety stock", safety::recalculate);
    start_worker(leader, "stock checks", checks::run);
}
