//! The endpoints of customers: signing in, and their own data. Staff manage them through
//! [`crate::customers`].

pub mod address_book;
pub mod email_address;
mod levels;
mod order_links;
pub mod profile;
pub mod registration;

use agora_api_base::endpoint::Endpoint;

pub use self::order_links::link_to_orders;

pub fn endpoints() -> Vec<Endpoint> {
    [
        registration::endpoints(),
        profile::endpoints(),
        address_book::endpoints(),
        levels::endpoints(),
        email_address::endpoints(),
        order_links::endpoints(),
    ]
    .concat()
}
