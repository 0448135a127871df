//! Turns the bytes of a download into texts: providers compress their files, and Alipay uses GBK.

use std::{borrow::Cow, io::Read};

use encoding_rs::{GB18030, UTF_8};

use super::error::StatementError;
use crate::{
    encoding::{TEXT_BYTES_MAX, utf16_without_mark},
    zip::{self, PartContent},
};

/// Returns the files of an archive, or the file itself.
pub fn files(bytes: &[u8]) -> Result<Vec<Cow<'_, [u8]>>, StatementError> {
    let broken = || StatementError::Incomplete("the archive cannot be unpacked".into());
    let mut room = TEXT_BYTES_MAX;
    let mut unpack = |content: PartContent<'_>, checksum: u32| {
        let mut file = Vec::new();
        content.take(room + 1).read_to_end(&mut file).map_err(|_| broken())?;
        let too_large =
            StatementError::TooLarge { max: (TEXT_BYTES_MAX >> 20) as usize, what: "MiB when it is unpacked" };
        room = room.checked_sub(file.len() as u64).ok_or(too_large)?;
        if crc32fast::hash(&file) == checksum { Ok(Cow::Owned(file)) } else { Err(broken()) }
    };
    match bytes {
        [b'P', b'K', 3, 4, ..] => {
            let parts = zip::parts(bytes).map_err(|_| broken())?;
            if parts.iter().any(|part| part.name.starts_with("xl/")) {
                return Err(StatementError::Damaged("the file is an Excel workbook".into()));
            }
            parts.iter().map(|part| unpack(part.content(bytes), part.checksum)).collect()
        }
        [0x1f, 0x8b, ..] => {
            let (deflated, checksum) = gzip_member(bytes).ok_or_else(broken)?;
            Ok(vec![unpack(PartContent::new(deflated, true), checksum)?])
        }
        _ => Ok(vec![bytes.into()]),
    }
}

/// Returns the compressed data and the checksum of a gzip file (RFC 1952).
fn gzip_member(bytes: &[u8]) -> Option<(&[u8], u32)> {
    let (flags, mut rest) = (*bytes.get(3)?, bytes.get(10..)?);
    let [has_checksum, has_extra, has_name, has_comment] = [2, 4, 8, 16].map(|flag| flags & flag != 0);
    if has_extra {
        rest = rest.get(2 + usize::from(u16::from_le_bytes(*rest.first_chunk()?))..)?;
    }
    for _ in 0..u8::from(has_name) + u8::from(has_comment) {
        rest = &rest[rest.iter().position(|byte| *byte == 0)? + 1..];
    }
    let (deflated, trailer) = rest.get(if has_checksum { 2 } else { 0 }..)?.split_last_chunk::<8>()?;
    Some((deflated, u32::from_le_bytes(*trailer.first_chunk()?)))
}

/// Decodes a file. The first line beyond ASCII decides, because a later one may contain the name of
/// a product that was cut within a character.
pub fn text(file: &[u8]) -> Cow<'_, str> {
    let first_line = file.split(|byte| matches!(byte, b'\n' | b'\r')).find(|line| !line.is_ascii()).unwrap_or_default();
    let encoding = if str::from_utf8(first_line).is_ok() { UTF_8 } else { GB18030 };
    utf16_without_mark(file).unwrap_or(encoding).decode(file).0
}
