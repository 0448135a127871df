//! The note that replaces `shop.toml` when the service takes its shop over.
//!
//! It is deliberately not TOML, so that no release starts the old data or founds a shop beside it.

use std::{fs, path::Path};

pub const NOTE: &str = "this shop has moved to the service: `sudo agora service install` starts it and shows its links";

/// Keeps the former text as a comment: it may have the only key of older backups.
pub fn note_in_place_of(text: &str) -> String {
    format!("{NOTE}\n\n# {}\n", text.trim_end().replace('\n', "\n# "))
}

pub fn has_moved(file: &Path) -> bool {
    fs::read_to_string(file).is_ok_and(|text| text.starts_with(NOTE))
}
