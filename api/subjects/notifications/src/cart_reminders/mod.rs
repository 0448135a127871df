//! The automations of `cart.abandoned`: `job` finds the carts, and `mail` checks them again when it is sent.

mod abandoned;
pub mod job;
pub mod mail;
