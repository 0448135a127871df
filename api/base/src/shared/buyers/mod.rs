//! Checks that apply only to the requests of customers and guests.

pub mod cart_access;
mod checks;
pub mod language;
