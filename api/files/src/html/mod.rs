//! Descriptions that other shops keep as HTML, as plain text or as Markdown.

mod markdown;
mod plain;
mod reader;

pub use markdown::markdown_of;
pub use plain::{html_of, plain_lines, plain_text};
pub use reader::decode_references;
