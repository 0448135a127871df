//! `/api-docs`: the reference for developers, and the OpenAPI document that it shows. Neither contains
//! data of the shop, so every node serves them without a key, also without a leader.

mod buyers;
mod document;
mod page;

pub use self::{
    document::{complete, endpoints},
    page::router,
};
