//! The HTTP client with which commands call the nodes, and the tables in which they print results.

pub mod address;
mod client;
pub mod http_port;
pub mod table;

pub use client::{Answer, Client, ResponseChunks};
