//! Applies new entries, and those that earlier releases have recorded.

mod entries;
mod releases;
