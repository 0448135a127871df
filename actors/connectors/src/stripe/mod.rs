//! Stripe, with PaymentIntents for the shop's own card form and Checkout for a hosted page.

mod amounts;
mod balance;
mod calls;
mod keys;
mod messages;
mod reversals;

pub use calls::{STRIPE_URL, Stripe};
pub use keys::StripeKeys;
