//! Responses and errors.

pub mod download;
pub mod money;
pub mod page;
pub mod price;
pub mod problem;
pub mod reply;
pub mod schema;
pub mod tables;
pub mod text;
pub mod time;
pub mod typed;
pub mod warnings;
