//! Labels and packing slips as PDF: `fonts`, `sheets` (text, lines and barcodes on pages), `layouts`.

mod fonts;
mod layouts;
mod sheets;

pub use layouts::{PackedLine, ParcelPapers, PrintedPapers, labels, packing_slips};
