//! Maximum lengths of texts and lists that commands and documents have in common.

/// Maximum number of orders in one batch.
pub const BATCH_ORDERS_MAX: usize = 100;
/// Maximum number of characters in a name.
pub const NAME_CHARS_MAX: usize = 200;
/// Maximum number of characters in a SKU code.
pub const CODE_CHARS_MAX: usize = 64;
/// Maximum number of characters in a reason, a note, a carrier or a tracking number.
pub const TEXT_CHARS_MAX: usize = 500;
/// Maximum number of coupon codes in one order.
pub const COUPONS_MAX: usize = 20;
