//! What programs need to connect their own records: external ids, metadata, and one name for the buyer.
//!
//! [`extend`] wraps the endpoints of the subjects, and [`declare`] completes their schemas, so no
//! handler parses or shows these fields.

mod annotations;
mod buyer_names;
mod fields;
mod products;
mod resources;
mod wrappers;

use serde_json::Value;

pub use self::{annotations::endpoints, products::products_with};
use crate::endpoint::Endpoint;

pub fn extend(endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
    wrappers::wrap(endpoints).into_iter().map(buyer_names::wrap).collect()
}

pub fn declare(mut schemas: Value) -> Value {
    fields::declare(&mut schemas);
    buyer_names::declare(&mut schemas);
    schemas
}
