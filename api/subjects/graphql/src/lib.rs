//! GraphQL for reading. It defines no data: its types come from the OpenAPI document, and each field that
//! reads calls the handler of a REST endpoint.
//!
//! Reading order: [`links`], [`schema`], [`plan`] with [`limits`], [`execute`], then [`routes`] and [`socket`].
//!
//! `async-graphql` parses, validates and introspects. It does not execute: its dynamic schemas omit a field
//! that has failed, report no path for it, and change the order of root fields.

mod errors;
mod execute;
mod limits;
mod links;
mod plan;
mod routes;
mod schema;
mod socket;

use agora_api_base::subject::{Chapter, Subject};

pub use self::routes::endpoints;

/// Its [`endpoints`] need those of all other subjects.
pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::of(Vec::new) };

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[("graphql", "GraphQL", "Orders, stock, products and customers with their relations, in one request.")],
};
