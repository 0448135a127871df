//! The erasure of personal data: its requests, and its records in the audit chain.

mod erasure;
mod redaction;

pub use self::{
    erasure::{Erasure, ErasureStatus},
    redaction::{ArchiveRecord, RedactedEntry, Redaction},
};
