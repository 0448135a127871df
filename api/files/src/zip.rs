//! Unpacks ZIP archives and gzip files while they are read, within a limit.

use std::{
    io::{self, Cursor, Read},
    ops::Range,
};

use ::zip::{CompressionMethod, ZipArchive};
use flate2::{Crc, bufread::DeflateDecoder, read::MultiGzDecoder};

use crate::{encoding::TEXT_BYTES_MAX, error::FileError};

/// Maximum size of an archive, in bytes.
const ARCHIVE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Maximum number of files in an archive.
const PARTS_MAX: u64 = 65_535;

/// A file of an archive.
pub struct ArchivePart {
    pub name: String,
    /// Size after decompression, in bytes. A content of another size is an error.
    pub size: u64,
    checksum: u32,
    is_compressed: bool,
    range: Range<usize>,
}

impl ArchivePart {
    pub fn content<'a>(&self, archive: &'a [u8]) -> Unpacked<'a> {
        let packed = &archive[self.range.clone()];
        let source: Box<dyn Read> =
            if self.is_compressed { Box::new(DeflateDecoder::new(packed)) } else { Box::new(packed) };
        Unpacked { source, room: self.size, checksum: Some((Crc::new(), self.checksum)) }
    }
}

/// A ZIP archive in memory.
pub struct Archive {
    pub bytes: Vec<u8>,
    pub parts: Vec<ArchivePart>,
}

impl Archive {
    pub fn read(source: impl Read) -> Result<Self, FileError> {
        let mut bytes = Vec::new();
        source.take(ARCHIVE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > ARCHIVE_BYTES_MAX {
            return Err(FileError::TooLarge { max_mib: ARCHIVE_BYTES_MAX >> 20 });
        }
        Ok(Self { parts: parts(&bytes)?, bytes })
    }

    pub fn find(&self, name: &str) -> Option<&ArchivePart> {
        self.parts.iter().find(|part| part.name.eq_ignore_ascii_case(name))
    }
}

/// Returns whether the directory has, or claims, too many files: `zip` reserves memory for all.
fn has_too_many_parts(bytes: &[u8]) -> bool {
    let mut entries = 0;
    let is_too_many = |count: &[u8; 8]| (PARTS_MAX + 1..=bytes.len() as u64).contains(&u64::from_le_bytes(*count));
    (0..bytes.len()).any(|at| match &bytes[at..] {
        [b'P', b'K', 1, 2, ..] => {
            entries += 1;
            entries > PARTS_MAX
        }
        // The end of a ZIP64 directory, with the numbers of files on this disk and on all.
        end @ [b'P', b'K', 6, 6, ..] => end.get(24..40).is_some_and(|both| both.as_chunks().0.iter().any(is_too_many)),
        _ => false,
    })
}

/// Lists the files of an archive, without folders.
pub fn parts(bytes: &[u8]) -> Result<Vec<ArchivePart>, FileError> {
    if has_too_many_parts(bytes) {
        return Err(FileError::TooMany { max: PARTS_MAX, what: "files" });
    }
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| FileError::BadArchive)?;
    // `zip` keeps only one of the files that have the same name.
    let directory = bytes.get(archive.central_directory_start() as usize..).unwrap_or_default();
    if directory.windows(4).filter(|mark| mark == b"PK\x01\x02").count() > archive.len() {
        return Err(FileError::BadArchive);
    }
    let mut parts = Vec::new();
    for index in 0..archive.len() {
        let file = archive.by_index_raw(index).map_err(|_| FileError::BadArchive)?;
        if file.encrypted() {
            return Err(FileError::OtherType { found: "protected with a password", hint: "save it without one" });
        }
        let is_compressed = file.compression() == CompressionMethod::DEFLATE;
        if !is_compressed && file.compression() != CompressionMethod::STORE {
            let found = "a ZIP archive with an unusual compression";
            return Err(FileError::OtherType { found, hint: "unpack it first" });
        }
        let start = file.data_start().ok_or(FileError::BadArchive)?;
        let end = start.checked_add(file.compressed_size()).filter(|end| *end <= bytes.len() as u64);
        let range = start as usize..end.ok_or(FileError::BadArchive)? as usize;
        // Some programs for Windows write its separator.
        let name = String::from_utf8_lossy(file.name_raw()).replace('\\', "/").trim_start_matches('/').to_owned();
        if !file.is_dir() {
            parts.push(ArchivePart { name, size: file.size(), checksum: file.crc32(), is_compressed, range });
        }
    }
    Ok(parts)
}

/// Returns the content of a gzip file.
pub fn gunzip<'a>(packed: impl Read + 'a) -> Unpacked<'a> {
    Unpacked { source: Box::new(MultiGzDecoder::new(packed)), room: TEXT_BYTES_MAX, checksum: None }
}

/// A content that is decompressed while it is read.
pub struct Unpacked<'a> {
    source: Box<dyn Read + 'a>,
    /// Number of bytes that may follow.
    room: u64,
    /// The checksum so far, and the one in the directory of a ZIP archive.
    checksum: Option<(Crc, u32)>,
}

impl Read for Unpacked<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let damaged = || io::Error::other(FileError::BadArchive);
        let length = self.source.read(buffer).map_err(|_| damaged())?;
        let room = self.room.checked_sub(length as u64);
        if let Some((checksum, expected)) = &mut self.checksum {
            checksum.update(&buffer[..length]);
            if room.is_none() || length == 0 && !buffer.is_empty() && checksum.sum() != *expected {
                return Err(damaged());
            }
        }
        self.room = room.ok_or_else(|| io::Error::other(FileError::TooLarge { max_mib: TEXT_BYTES_MAX >> 20 }))?;
        Ok(length)
    }
}
