//! The erasure of personal data: its requests, its settings, and its records in the audit chain.

mod erasure;
mod redaction;
mod settings;

pub use self::{
    erasure::{Erasure, ErasureStatus},
    redaction::{ArchiveRecord, RedactedEntry, Redaction},
    settings::PrivacySettings,
};
