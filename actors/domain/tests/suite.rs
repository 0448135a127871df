//! The laws of all entities, the calculation of prices, and transcripts of decisions.

mod laws;
mod pricing;
mod transcripts;
