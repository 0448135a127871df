//! Gift cards: their endpoints, and the job that gives them codes.

pub mod codes;
mod movements;
pub mod routes;
