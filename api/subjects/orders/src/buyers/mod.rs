//! The carts of customers and guests, and their checkout.

mod cart_contents;
mod cart_freshness;
mod cart_quote;
pub mod cart_view;
pub mod carts;
pub mod checkout;
pub mod line_quote;
pub mod refused_carts;
