//! One log entry in a segment. Numbers are little-endian.
//!
//! ```text
//! crc32c u32 ‖ commit u64 ‖ index u64 ‖ entry length u32 ‖ stored length u32 ‖ flags u8 ‖ stored bytes
//! ```
//!
//! The stored bytes are an LZ4 block if they are shorter than the entry. An encrypted node encrypts
//! them after that, so a torn write is found without a key. The checksum covers the
//! record's place and everything after the checksum, so a copy of a record is invalid elsewhere.

use bytes::{Buf, BufMut, Bytes};
use serde::{Deserialize, Serialize};

use crate::{
    disk_keys::DiskKeys,
    error::{Error, Result},
};

const SUM_BYTES: usize = 4;
const HEADER_BYTES: usize = 29;
const BEGINS_WRITE: u8 = 1;
const ENCRYPTED: u8 = 2;
/// Minimum size of an entry that is compressed, in bytes.
const COMPRESSED_BYTES_MIN: usize = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SegmentPlace {
    pub(super) segment: u32,
    pub(super) offset: u32,
}

impl SegmentPlace {
    pub(super) fn after(self, bytes: usize) -> Self {
        Self { offset: self.offset + bytes as u32, ..self }
    }

    pub(super) fn damaged(self) -> Error {
        Error::corrupt(format!("segment {} has no valid entry at byte {}", self.segment, self.offset))
    }

    fn sum(self, bytes: &[u8]) -> u32 {
        let place = [self.segment, self.offset].map(u32::to_le_bytes);
        crc32c::crc32c_append(crc32c::crc32c(place.as_flattened()), bytes)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RecordHead {
    /// Records and the commits of redb share one sequence of numbers.
    pub(super) commit: u64,
    pub(super) index: u64,
    /// Whether all earlier records were synced before this one was written.
    pub(super) begins_write: bool,
}

impl RecordHead {
    /// Appends the record of an entry to `out`.
    pub(super) fn encode(self, entry: &[u8], place: SegmentPlace, keys: &DiskKeys, out: &mut Vec<u8>) {
        let compressed = (entry.len() >= COMPRESSED_BYTES_MIN).then(|| lz4_flex::block::compress(entry));
        let stored = compressed.as_deref().filter(|block| block.len() < entry.len()).unwrap_or(entry);
        let encrypted = keys.encrypt(&self.index.to_le_bytes(), stored);
        let stored = encrypted.as_deref().unwrap_or(stored);

        let start = out.len();
        out.reserve(HEADER_BYTES + stored.len());
        out.put_u32_le(0);
        out.put_u64_le(self.commit);
        out.put_u64_le(self.index);
        out.put_u32_le(entry.len() as u32);
        out.put_u32_le(stored.len() as u32);
        out.put_u8(u8::from(self.begins_write) * BEGINS_WRITE + u8::from(encrypted.is_some()) * ENCRYPTED);
        out.put_slice(stored);

        let (sum, summed) = out[start..].split_at_mut(SUM_BYTES);
        sum.copy_from_slice(&place.sum(summed).to_le_bytes());
    }
}

pub(super) struct SegmentRecord<'a> {
    pub(super) head: RecordHead,
    pub(super) entry_bytes: u32,
    is_encrypted: bool,
    stored: &'a [u8],
}

impl<'a> SegmentRecord<'a> {
    /// Returns the record with which `bytes` begin, if it is wanted and intact.
    pub(super) fn parse(bytes: &'a [u8], place: SegmentPlace, is_wanted: impl Fn(RecordHead) -> bool) -> Option<Self> {
        let (mut header, rest) = bytes.split_at_checked(HEADER_BYTES)?;
        let sum = header.get_u32_le();
        let commit = header.get_u64_le();
        let index = header.get_u64_le();
        let entry_bytes = header.get_u32_le();
        let stored = rest.get(..header.get_u32_le() as usize)?;
        let flags = header.get_u8();
        let head = RecordHead { commit, index, begins_write: flags & !ENCRYPTED == BEGINS_WRITE };

        let record = Self { head, entry_bytes, is_encrypted: flags & ENCRYPTED != 0, stored };
        (is_wanted(head) && place.sum(&bytes[SUM_BYTES..record.bytes()]) == sum).then_some(record)
    }

    pub(super) fn bytes(&self) -> usize {
        HEADER_BYTES + self.stored.len()
    }

    pub(super) fn entry(&self, keys: &DiskKeys) -> Result<Bytes> {
        let decrypted =
            self.is_encrypted.then(|| keys.decrypt(&self.head.index.to_le_bytes(), self.stored)).transpose()?;
        let stored = decrypted.as_deref().unwrap_or(self.stored);

        if stored.len() == self.entry_bytes as usize {
            return Ok(Bytes::copy_from_slice(stored));
        }
        lz4_flex::block::decompress(stored, self.entry_bytes as usize)
            .map(Bytes::from)
            .map_err(|error| Error::corrupt(format!("log entry {}: {error}", self.head.index)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLACE: SegmentPlace = SegmentPlace { segment: 5, offset: 6 };

    fn encoded(entry: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        RecordHead { commit: 3, index: 4, begins_write: true }.encode(entry, PLACE, &DiskKeys::default(), &mut bytes);
        bytes
    }

    #[test]
    fn golden_bytes_of_a_record() {
        let body = b"\x03\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\x02\0\0\0\x02\0\0\0\x01ab";
        let sum = crc32c::crc32c(&[&b"\x05\0\0\0\x06\0\0\0"[..], body].concat());
        assert_eq!(encoded(b"ab"), [&sum.to_le_bytes()[..], body].concat());
    }

    #[test]
    fn a_long_entry_is_compressed_and_valid_only_at_its_place() {
        let bytes = encoded(&[7; 5_000]);
        assert!(bytes.len() < 100, "{} bytes", bytes.len());
        assert_eq!(
            SegmentRecord::parse(&bytes, PLACE, |_| true).unwrap().entry(&DiskKeys::default()).unwrap(),
            [7; 5_000][..]
        );
        assert!(SegmentRecord::parse(&bytes, PLACE.after(1), |_| true).is_none());
    }
}
