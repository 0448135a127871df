//! Work of the leader: the calls for payments and refunds, the reconciliation, and the checks of webhooks.

mod mock_callbacks;
mod payment_and_refund_calls;
pub(crate) mod payment_starts;
mod payout_calls;
pub(crate) mod provider_work;
pub mod reconciliation;
pub mod webhook_checks;
