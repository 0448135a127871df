//! Checks that apply only to the requests of customers and guests.

pub mod cart_access;
mod checks;
mod consent;
pub mod invite_codes;
pub mod language;
pub mod mail_consent;
mod names;
