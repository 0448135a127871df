//! Reads and checks the parts of a request: headers, query and body.

pub mod as_of;
pub mod as_sent;
pub mod body;
pub mod check;
pub mod checked_body;
pub mod cursor;
mod derives;
pub mod fields;
pub mod fingerprint;
pub mod headers;
pub mod inputs;
pub mod language;
pub mod parameters;
pub mod query;
pub mod seal;
