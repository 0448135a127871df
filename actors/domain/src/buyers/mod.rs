//! The people who buy: customers and guests, their levels, sessions and carts.

mod cart;
mod customer;
mod levels;
mod request;
mod session;

pub use self::{
    cart::{Cart, CartAction, CartArea, CartChoice, CartLine, CartStatus, SeenPrice},
    customer::{ADDRESSES_MAX, Customer, CustomerAction, CustomerStatus, PasswordReset, Registration, SavedAddress},
    levels::{CustomerLevel, CustomerLevels, LEVELS_MAX},
    request::BuyerRequest,
    session::CustomerSession,
};
