//! The files of a ZIP archive that is in memory. Errors are worded for workbooks.

use std::io::{self, Read};

use miniz_oxide::{
    DataFormat, MZError, MZFlush, MZStatus,
    inflate::stream::{InflateState, inflate},
};

use crate::error::FileError;

/// Maximum size of one file of the archive after decompression, in bytes.
const PART_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// Maximum number of files in the archive.
const PARTS_MAX: usize = 4_096;

/// A file of the archive.
pub struct ArchivePart {
    pub name: String,
    /// CRC-32 of the content.
    pub checksum: u32,
    is_compressed: bool,
    range: std::ops::Range<usize>,
}

impl ArchivePart {
    pub fn content<'a>(&self, archive: &'a [u8]) -> PartContent<'a> {
        PartContent::new(&archive[self.range.clone()], self.is_compressed)
    }
}

pub fn damaged() -> FileError {
    FileError::BadWorkbook("it is incomplete: save it again")
}

fn number(bytes: &[u8], at: usize, length: usize) -> Result<usize, FileError> {
    let digits = bytes.get(at..at + length).ok_or_else(damaged)?;
    Ok(digits.iter().rev().fold(0, |number, digit| number << 8 | usize::from(*digit)))
}

/// Reads the central directory at the end of a ZIP archive.
pub fn parts(bytes: &[u8]) -> Result<Vec<ArchivePart>, FileError> {
    let start = bytes.len().saturating_sub(65_557);
    let end = bytes[start..].windows(4).rposition(|window| window == b"PK\x05\x06").ok_or_else(damaged)? + start;
    let (count, mut at) = (number(bytes, end + 10, 2)?, number(bytes, end + 16, 4)?);
    let mut parts = Vec::new();
    for _ in 0..count.min(PARTS_MAX) {
        if bytes.get(at..at + 4) != Some(b"PK\x01\x02") {
            return Err(damaged());
        }
        let flags = number(bytes, at + 8, 2)?;
        if flags & 1 != 0 {
            return Err(FileError::BadWorkbook("it is protected with a password: save it without one"));
        }
        let method = number(bytes, at + 10, 2)?;
        let compressed = number(bytes, at + 20, 4)?;
        let [name, extra, comment] = [28, 30, 32].map(|offset| number(bytes, at + offset, 2));
        let (name, extra, comment) = (name?, extra?, comment?);
        let header = number(bytes, at + 42, 4)?;
        let data = header + 30 + number(bytes, header + 26, 2)? + number(bytes, header + 28, 2)?;
        let text = bytes.get(at + 46..at + 46 + name).ok_or_else(damaged)?;
        if bytes.len() < data + compressed {
            return Err(damaged());
        }
        if method == 0 || method == 8 {
            let name = String::from_utf8_lossy(text).trim_start_matches('/').to_owned();
            let checksum = number(bytes, at + 16, 4)? as u32;
            parts.push(ArchivePart { name, checksum, is_compressed: method == 8, range: data..data + compressed });
        }
        at += 46 + name + extra + comment;
    }
    Ok(parts)
}

/// The content of a part, decompressed while it is read.
pub struct PartContent<'a> {
    input: &'a [u8],
    state: Option<Box<InflateState>>,
    read_bytes: u64,
}

impl<'a> PartContent<'a> {
    pub fn new(input: &'a [u8], is_compressed: bool) -> Self {
        Self { input, state: is_compressed.then(|| InflateState::new_boxed(DataFormat::Raw)), read_bytes: 0 }
    }
}

impl Read for PartContent<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = match &mut self.state {
            None => self.input.read(buffer)?,
            Some(state) => {
                let result = inflate(state, self.input, buffer, MZFlush::None);
                self.input = &self.input[result.bytes_consumed..];
                match result.status {
                    Ok(MZStatus::Ok | MZStatus::StreamEnd) | Err(MZError::Buf) => result.bytes_written,
                    _ => return Err(io::Error::other(damaged())),
                }
            }
        };
        self.read_bytes += length as u64;
        if self.read_bytes > PART_BYTES_MAX {
            return Err(io::Error::other(FileError::TooLarge { max_mib: PART_BYTES_MAX >> 20 }));
        }
        Ok(length)
    }
}
