//! Documents whose checks and schemas are made from one table of fields.
//!
//! Reading order: [`form`] (the fields), [`reader`] (from a body to a document), [`write`], then
//! [`routes`] and [`replace`] (the endpoints).

pub mod form;
pub mod reader;
pub mod replace;
pub mod routes;
pub mod write;
