//! Limits what readers copy from a header or a product to each of its rows, so that a small file
//! cannot need much memory.

use crate::error::FileError;

/// Maximum size of the copies of one file, in bytes.
const COPIES_BYTES_MAX: usize = 128 << 20;
/// Memory of one change of stock or price with a short code, in bytes.
pub const ENTRY_BYTES: usize = 256;
/// Memory of an empty text, in bytes.
pub const TEXT_BYTES: usize = size_of::<String>();

/// Past the limit, readers may leave out anything: the whole file is refused.
#[derive(Default)]
pub struct Copies {
    bytes: usize,
}

impl Copies {
    /// Counts bytes, and returns whether they are within the limit.
    pub fn add(&mut self, bytes: usize) -> bool {
        self.bytes = self.bytes.saturating_add(bytes);
        self.bytes <= COPIES_BYTES_MAX
    }

    /// Returns a copy of a text, or an empty one past the limit.
    pub fn of(&mut self, text: &str) -> String {
        if self.add(TEXT_BYTES + text.len().next_multiple_of(32)) { text.to_owned() } else { String::new() }
    }

    /// # Errors
    /// Past the limit.
    pub fn check(&self) -> Result<(), FileError> {
        if self.bytes > COPIES_BYTES_MAX {
            return Err(FileError::TooManyCopies { max_mib: COPIES_BYTES_MAX >> 20 });
        }
        Ok(())
    }
}
