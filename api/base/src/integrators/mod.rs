//! What programs need to connect their own records: external ids, metadata, and one name for the buyer.
//!
//! [`extend`] wraps the endpoints of the subjects and completes their schemas, so no handler
//! parses or shows these fields.

mod annotations;
mod buyer_names;
mod fields;
mod products;
mod resources;
mod wrappers;

pub use self::{annotations::endpoints, buyer_names::BuyerField, products::products_with};
use crate::endpoint::Endpoint;

pub fn extend(endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
    wrappers::wrap(endpoints).into_iter().map(buyer_names::wrap).collect()
}
