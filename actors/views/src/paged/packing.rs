//! The bytes of an entry in a page.
//!
//! A pass over a table unpacks every entry into the same value, so it allocates nothing. Serde would
//! allocate each text.

use agora_domain::Uid;
use agora_storage::codec;
use serde::{Serialize, de::DeserializeOwned};

/// Number of marks that an entry can have.
pub(crate) const MARKS: usize = 2;

/// An entry of a table. A change of its fields or marks needs a new `FORMAT` in `savepoint.rs`.
pub(crate) trait PackedEntry: Clone {
    /// Returns any value, to be overwritten.
    fn blank() -> Self;

    /// Passes every field to `packer`, which writes it or overwrites it.
    fn fields(&mut self, packer: &mut impl FieldPacker);

    /// Properties that are counted for each page, so that no pass is needed to find them.
    fn marks(&self) -> [bool; MARKS] {
        [false; MARKS]
    }

    /// The time of the last change. Each page keeps the latest, so that a pass can skip it.
    fn updated_ms(&self) -> i64 {
        0
    }
}

/// `Vec<u8>` appends fields, and `&[u8]` reads them. Pages have a checksum, so reading does not fail.
pub(crate) trait FieldPacker: Sized {
    fn bytes<const N: usize>(&mut self, bytes: [u8; N]) -> [u8; N];

    fn text(&mut self, text: &mut String);

    /// For types of the domain whose fields are private.
    fn coded<T: Serialize + DeserializeOwned>(&mut self, value: &mut T);

    fn id(&mut self, id: &mut Uid) {
        id.0 = u128::from_le_bytes(self.bytes(id.0.to_le_bytes()));
    }

    fn signed(&mut self, number: &mut i64) {
        *number = i64::from_le_bytes(self.bytes(number.to_le_bytes()));
    }

    fn unsigned(&mut self, number: &mut u64) {
        *number = u64::from_le_bytes(self.bytes(number.to_le_bytes()));
    }

    fn small(&mut self, number: u32) -> u32 {
        u32::from_le_bytes(self.bytes(number.to_le_bytes()))
    }

    fn flag(&mut self, flag: &mut bool) {
        *flag = self.bytes([u8::from(*flag)]) != [0];
    }

    fn optional<T: Default>(&mut self, value: &mut Option<T>, pack: impl FnOnce(&mut Self, &mut T)) {
        let mut is_some = value.is_some();
        self.flag(&mut is_some);
        if is_some { pack(self, value.get_or_insert_default()) } else { *value = None }
    }

    fn list<T>(&mut self, items: &mut Vec<T>, blank: impl Fn() -> T, pack: impl Fn(&mut Self, &mut T)) {
        let count = self.small(items.len() as u32) as usize;
        if count != items.len() {
            items.resize_with(count, blank);
        }
        for item in items {
            pack(self, item);
        }
    }
}

impl FieldPacker for Vec<u8> {
    fn bytes<const N: usize>(&mut self, bytes: [u8; N]) -> [u8; N] {
        self.extend_from_slice(&bytes);
        bytes
    }

    fn text(&mut self, text: &mut String) {
        self.small(text.len() as u32);
        self.extend_from_slice(text.as_bytes());
    }

    fn coded<T: Serialize + DeserializeOwned>(&mut self, value: &mut T) {
        codec::encode_into(value, self);
    }
}

impl FieldPacker for &[u8] {
    #[inline]
    fn bytes<const N: usize>(&mut self, _: [u8; N]) -> [u8; N] {
        let Some((bytes, rest)) = self.split_first_chunk() else { return [0; N] };
        *self = rest;
        *bytes
    }

    fn text(&mut self, text: &mut String) {
        let length = self.small(0) as usize;
        text.clear();
        text.push_str(self.split_off(..length).and_then(|bytes| str::from_utf8(bytes).ok()).unwrap_or_default());
    }

    fn coded<T: Serialize + DeserializeOwned>(&mut self, value: &mut T) {
        if let Ok((read, rest)) = codec::take(self) {
            (*value, *self) = (read, rest);
        }
    }
}
