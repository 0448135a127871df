//! PayPal, with its own page for the approval. Fields, statuses and codes are those of its OpenAPI files
//! (github.com/paypal/paypal-rest-api-specifications).

mod calls;
mod gateway;
mod messages;
mod reversals;
mod webhook;

pub use calls::Paypal;
pub use gateway::{PAYPAL_URL, PaypalKeys};
