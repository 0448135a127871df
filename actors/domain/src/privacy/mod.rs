//! The erasure of personal data: its requests, its obstacles, and its records in the audit chain.

mod erasure;
mod open_business;
mod redaction;

pub use self::{
    erasure::{Erasure, ErasureStatus},
    open_business::{OpenBusiness, disputable_until_ms},
    redaction::{ArchiveRecord, RedactedEntry, Redaction},
};
