//! The endpoints of customers and guests: signing in, their own data, carts and checkout.
//!
//! Other endpoints are open to them if they declare it, and [`checks`] adds the rules
//! that apply only to them. Staff manage customers through [`crate::customers`].

pub mod address_book;
mod cart_access;
mod cart_quote;
mod cart_view;
mod carts;
mod checkout;
mod checks;
mod levels;
mod profile;
mod registration;

use serde_json::Value;

use crate::{endpoint::Endpoint, schema};

pub fn endpoints() -> Vec<Endpoint> {
    [
        registration::endpoints(),
        profile::endpoints(),
        address_book::endpoints(),
        carts::endpoints(),
        checkout::endpoints(),
        levels::endpoints(),
    ]
    .concat()
}

pub fn schemas() -> Value {
    schema::merge([
        registration::schemas(),
        profile::schemas(),
        address_book::schemas(),
        carts::schemas(),
        cart_view::schemas(),
        checkout::schemas(),
        levels::schemas(),
    ])
}
