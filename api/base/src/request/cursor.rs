//! Cursors for the pages of a list. They are opaque, belong to one list with its filters, and
//! cannot be forged.
//!
//! Bytes: version (1), hash of the list and its filters (8), sort key (16), log index of the page
//! (8), creation time in seconds (8), and in some lists a rank (8). Numbers are big-endian.
//! [`crate::request::seal`] makes the text. A cursor gives no access, so its key comes from the first
//! key of the keyring and survives every change. Release 0.7 derives it from the shop's key.

use crate::{
    keyring::{KeyUse, Keyring},
    request::seal::{self, number},
    response::problem::{ApiResult, Code, FieldError, Problem},
};

/// Lifetime of a cursor, in seconds.
pub const CURSOR_TTL_S: u64 = 24 * 3_600;
const VERSION: u8 = 1;
const BODY_BYTES: usize = 1 + 8 + 16 + 8 + 8;
const RANK_BYTES: usize = 8;

/// The key that authenticates cursors.
pub struct CursorKey {
    keyring: Keyring,
    of_shop_keys: Vec<[u8; 32]>,
    is_upgraded: Box<dyn Fn() -> bool + Send + Sync>,
    now_s: Box<dyn Fn() -> u64 + Send + Sync>,
}

/// The position after a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// Sort key of the last item on the page.
    pub after: u128,
    /// Log index of the rows that the page was read from. The next page is not read from older
    /// rows.
    pub index: u64,
}

impl CursorKey {
    /// `is_upgraded` returns false while a node of release 0.7 may receive a cursor.
    pub fn new(
        keyring: &Keyring,
        shop_keys: &[String],
        is_upgraded: impl Fn() -> bool + Send + Sync + 'static,
        now_s: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> Self {
        let of_shop_keys =
            shop_keys.iter().map(|key| blake3::derive_key("agora-api 2026 page cursors", key.as_bytes()));
        Self {
            keyring: keyring.clone(),
            of_shop_keys: of_shop_keys.collect(),
            is_upgraded: Box::new(is_upgraded),
            now_s: Box::new(now_s),
        }
    }

    fn lasting(&self) -> [u8; 32] {
        *self.keyring.keys().first.derived(KeyUse::Cursors)
    }

    /// Encodes a cursor as text. `list` identifies the list and its filters.
    pub fn seal(&self, list: &str, cursor: Cursor) -> String {
        self.seal_ranked(list, cursor, None)
    }

    /// Encodes a cursor with the `rank` of the last item, for a list in which that item can move.
    /// Release 0.7 cannot read a cursor with a rank.
    pub fn seal_ranked(&self, list: &str, cursor: Cursor, rank: Option<i64>) -> String {
        let mut bytes = Vec::with_capacity(BODY_BYTES + RANK_BYTES + 16);
        bytes.push(VERSION);
        bytes.extend_from_slice(&list_hash(list));
        bytes.extend_from_slice(&cursor.after.to_be_bytes());
        bytes.extend_from_slice(&cursor.index.to_be_bytes());
        bytes.extend_from_slice(&(self.now_s)().to_be_bytes());
        bytes.extend(rank.into_iter().flat_map(i64::to_be_bytes));
        seal::seal(&if (self.is_upgraded)() { self.lasting() } else { self.of_shop_keys[0] }, bytes)
    }

    /// Decodes the text of a cursor.
    ///
    /// # Errors
    /// 400 for a text that is not a cursor of this list, 410 for a cursor that is too old.
    pub fn open(&self, list: &str, text: &str) -> ApiResult<Cursor> {
        self.open_ranked(list, text).map(|(cursor, _)| cursor)
    }

    /// Decodes the text of a cursor, and its rank if it has one.
    ///
    /// # Errors
    /// Those of [`Self::open`].
    pub fn open_ranked(&self, list: &str, text: &str) -> ApiResult<(Cursor, Option<i64>)> {
        let body = [self.lasting()]
            .iter()
            .chain(&self.of_shop_keys)
            .find_map(|key| seal::open(key, text))
            .filter(|body| [BODY_BYTES, BODY_BYTES + RANK_BYTES].contains(&body.len()))
            .filter(|body| body[0] == VERSION && body[1..9] == list_hash(list))
            .ok_or_else(|| {
                let message = "cursor must be a next_cursor of the same list with the same filters";
                Problem::invalid(FieldError::parameter("cursor", "INVALID", message))
            })?;
        let made_s = number::<8>(&body, 33) as u64;
        if (self.now_s)().saturating_sub(made_s) > CURSOR_TTL_S {
            return Err(Problem::new(
                Code::CursorExpired,
                "the cursor is older than 24 hours: start again without one",
            ));
        }
        let rank = <[u8; RANK_BYTES]>::try_from(&body[BODY_BYTES..]).ok().map(i64::from_be_bytes);
        Ok((Cursor { after: number::<16>(&body, 9), index: number::<8>(&body, 25) as u64 }, rank))
    }
}

fn list_hash(list: &str) -> [u8; 8] {
    let hash = blake3::hash(list.as_bytes());
    let mut short = [0u8; 8];
    short.copy_from_slice(&hash.as_bytes()[..8]);
    short
}

#[cfg(test)]
mod tests {
    use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

    use super::*;

    const NOW: u64 = 1_763_600_000;

    fn key_of(shop_key: &str) -> CursorKey {
        key_at(shop_key, NOW)
    }

    fn key_at(shop_key: &str, now_s: u64) -> CursorKey {
        CursorKey::new(&Keyring::of("peer"), &[shop_key.to_owned()], || false, move || now_s)
    }

    #[test]
    fn a_cursor_reads_back() {
        let key = key_of("shop");
        for after in [0, 1, u128::MAX, 0x0123_4567_89ab_cdef_0011_2233_4455_6677] {
            let cursor = Cursor { after, index: 120_331 };
            let text = key.seal("orders", cursor);
            let later = key_at("shop", NOW + CURSOR_TTL_S);
            assert_eq!(later.open("orders", &text).map_err(|problem| problem.code), Ok(cursor));
        }
    }

    #[test]
    fn a_rank_reads_back() {
        let (key, cursor) = (key_of("shop"), Cursor { after: 7, index: 9 });
        for rank in [None, Some(i64::MIN), Some(0), Some(i64::MAX)] {
            let text = key.seal_ranked("products", cursor, rank);
            assert_eq!(key.open_ranked("products", &text).map_err(|problem| problem.code), Ok((cursor, rank)));
        }
    }

    #[test]
    fn a_changed_cursor_is_refused_whichever_bit_was_changed() {
        let key = key_of("shop");
        let text = key.seal("orders", Cursor { after: 7, index: 9 });
        let bytes = URL_SAFE_NO_PAD.decode(&text).unwrap();
        for bit in 0..bytes.len() * 8 {
            let mut changed = bytes.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            let problem = key.open("orders", &URL_SAFE_NO_PAD.encode(changed)).unwrap_err();
            assert_eq!(problem.code, Code::ValidationFailed, "bit {bit}");
        }
        for cut in 0..bytes.len() {
            assert!(key.open("orders", &URL_SAFE_NO_PAD.encode(&bytes[..cut])).is_err(), "cut at {cut}");
        }
    }

    #[test]
    fn a_cursor_of_another_list_another_shop_or_another_day_is_refused() {
        let key = key_of("shop");
        let text = key.seal("orders", Cursor { after: 7, index: 9 });
        let code = |list, key: &CursorKey, text: &str| key.open(list, text).unwrap_err().code;
        assert_eq!(code("skus", &key, &text), Code::ValidationFailed);
        assert_eq!(code("orders", &key_of("other"), &text), Code::ValidationFailed);
        assert_eq!(code("orders", &key_at("shop", NOW + CURSOR_TTL_S + 1), &text), Code::CursorExpired);
        for text in ["", "=", "%%%", "元"] {
            assert_eq!(code("orders", &key, text), Code::ValidationFailed, "{text}");
        }
    }
}
