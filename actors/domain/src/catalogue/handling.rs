//! Goods that are not simply taken from the stock and shipped.
//!
//! The handling only decides what a new order takes. Every later step uses the order's holdings,
//! which contain no uncounted goods. So it can change while orders are open, without a lock.

use serde::{Deserialize, Serialize};

/// Stands for the units of a supply without a limit. Sums of it do not overflow.
pub const UNLIMITED_UNITS: u64 = 1_000_000_000_000;

/// How a SKU is stocked and delivered. The default is that of a SKU without a product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Handling {
    pub is_uncounted: bool,
    pub needs_no_shipping: bool,
    /// `Some(false)` if backorders were allowed earlier, so that orders may still wait.
    pub can_backorder: Option<bool>,
    pub is_gift_card: bool,
}

impl Handling {
    /// Whether a new order is possible at any level of the stock, unless a policy limits backorders.
    pub fn is_always_available(self) -> bool {
        self.is_uncounted || self.can_backorder == Some(true)
    }

    /// Returns the maximum number of units that orders wait for. `cap` is that of the SKU's policy.
    pub fn backorders_max(self, cap: Option<u64>) -> u64 {
        cap.unwrap_or(if self.can_backorder == Some(true) { UNLIMITED_UNITS } else { 0 })
    }
}
