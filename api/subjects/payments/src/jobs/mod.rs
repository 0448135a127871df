//! Work of the leader: the calls for payments and refunds, and the reconciliation.

mod mock_callbacks;
pub mod payment_and_refund_calls;
pub(crate) mod payment_starts;
mod payout_calls;
pub mod reconciliation;
