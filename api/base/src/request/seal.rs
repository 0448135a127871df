//! Texts that clients store and send back, and cannot read or forge: cursors and tokens.
//!
//! A sealed text is the URL-safe base64 of some bytes and the first 16 bytes of their keyed hash.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

const MAC_BYTES: usize = 16;

/// Encodes bytes so that only the holder of the key could have made the text.
pub fn seal(key: &[u8; 32], mut bytes: Vec<u8>) -> String {
    let mac = blake3::keyed_hash(key, &bytes);
    bytes.extend_from_slice(&mac.as_bytes()[..MAC_BYTES]);
    URL_SAFE_NO_PAD.encode(bytes)
}

/// Returns the bytes of a sealed text, or `None` if it was not sealed with this key.
pub fn open(key: &[u8; 32], text: &str) -> Option<Vec<u8>> {
    let mut bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let body = bytes.len().checked_sub(MAC_BYTES)?;
    let expected = blake3::keyed_hash(key, &bytes[..body]);
    // Whole hashes are compared in constant time. Only the first half is the given one; the second
    // half is copied from the expected hash.
    let mut padded = *expected.as_bytes();
    padded[..MAC_BYTES].copy_from_slice(&bytes[body..]);
    if blake3::Hash::from_bytes(padded) != expected {
        return None;
    }
    bytes.truncate(body);
    Some(bytes)
}

/// Returns the big-endian number of `N` bytes that begins at `from`.
pub fn number<const N: usize>(bytes: &[u8], from: usize) -> u128 {
    bytes[from..from + N].iter().fold(0, |sum, byte| sum << 8 | u128::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_holder_of_the_key_can_seal() {
        let (key, other) = ([1; 32], [2; 32]);
        let text = seal(&key, vec![7, 8, 9]);
        assert_eq!(open(&key, &text), Some(vec![7, 8, 9]));
        assert_eq!(open(&other, &text), None);
        for wrong in ["", "AAAA", &text[1..], &format!("A{}", &text[1..]), &format!("{text}A"), "not base64!"] {
            assert_eq!(open(&key, wrong), None, "{wrong}");
        }
        assert_eq!(number::<2>(&[0, 1, 2], 1), 0x102);
    }
}
