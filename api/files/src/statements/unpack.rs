//! Turns the bytes of a download into texts: providers compress their files, and Alipay uses GBK.

use std::{borrow::Cow, io::Read};

use encoding_rs::{GB18030, UTF_8};

use super::error::StatementError;
use crate::{
    encoding::{TEXT_BYTES_MAX, utf16_without_mark},
    error::FileError,
    zip::{self, Unpacked},
};

/// Returns the files of an archive, or the file itself.
pub fn files(bytes: &[u8]) -> Result<Vec<Cow<'_, [u8]>>, StatementError> {
    let broken = || StatementError::Incomplete("the archive cannot be unpacked".into());
    let mut room = TEXT_BYTES_MAX;
    let mut unpack = |content: Unpacked<'_>| {
        let mut file = Vec::new();
        let result = content.take(room + 1).read_to_end(&mut file).map_err(FileError::from);
        match (result, room.checked_sub(file.len() as u64)) {
            (Err(FileError::TooLarge { .. }), _) | (_, None) => {
                Err(StatementError::TooLarge { max: (TEXT_BYTES_MAX >> 20) as usize, what: "MiB when it is unpacked" })
            }
            (Err(_), _) => Err(broken()),
            (Ok(_), Some(left)) => {
                room = left;
                Ok(Cow::Owned(file))
            }
        }
    };
    match bytes {
        [b'P', b'K', 3, 4, ..] => {
            let parts = zip::parts(bytes).map_err(|_| broken())?;
            if parts.iter().any(|part| part.name.starts_with("xl/")) {
                return Err(StatementError::Damaged("the file is an Excel workbook".into()));
            }
            parts.iter().map(|part| unpack(part.content(bytes))).collect()
        }
        [0x1f, 0x8b, ..] => Ok(vec![unpack(zip::gunzip(bytes))?]),
        _ => Ok(vec![bytes.into()]),
    }
}

/// Decodes a file. The first line beyond ASCII decides, because a later one may contain the name of
/// a product that was cut within a character.
pub fn text(file: &[u8]) -> Cow<'_, str> {
    let first_line = file.split(|byte| matches!(byte, b'\n' | b'\r')).find(|line| !line.is_ascii()).unwrap_or_default();
    let encoding = if str::from_utf8(first_line).is_ok() { UTF_8 } else { GB18030 };
    utf16_without_mark(file).unwrap_or(encoding).decode(file).0
}
