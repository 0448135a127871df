//! Descriptions that other shops keep as HTML, as plain text or as Markdown.

mod markdown;
mod plain;

pub use markdown::markdown_of;
pub use plain::{decode_references, html_of, plain_lines, plain_text};
