//! One-time passwords as in RFC 6238, with the parameters that all apps support: SHA-1, six digits
//! and 30 seconds. Also the recovery codes that stand in for them.

use agora_api_base::{access::tokens::readable_password, response::problem::ApiResult};
use agora_domain::Uid;
use data_encoding::BASE32_NOPAD;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::hmac;

use crate::staff_secrets::random;

const STEP_MS: u64 = 30_000;
const RECOVERY_CODES: usize = 10;
/// Maximum length of the shop's name in an app, in characters. A longer one makes a dense QR code.
const ISSUER_CHARS_MAX: usize = 24;

pub fn new_seed() -> ApiResult<String> {
    Ok(BASE32_NOPAD.encode(&random::<20>()?))
}

/// Returns the content of the QR code for an app.
pub fn seed_uri(seed: &str, shop: &str, email: &str) -> String {
    // A colon separates the two parts of the label, even if it is encoded.
    let shop: String = shop.chars().filter(|letter| *letter != ':').take(ISSUER_CHARS_MAX).collect();
    let [shop, email] = [shop.as_str(), email].map(|text| utf8_percent_encode(text, NON_ALPHANUMERIC));
    format!("otpauth://totp/{shop}:{email}?secret={seed}&issuer={shop}")
}

/// Removes spaces and hyphens, and reads the wide characters of Chinese keyboards.
fn plain(typed: &str) -> String {
    let narrow = |letter: char| match letter {
        '！'..='～' => char::from_u32(u32::from(letter) - 0xfee0),
        _ => Some(letter),
    };
    typed.chars().filter_map(narrow).filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase()
}

fn code_at(key: &hmac::Key, step: u64) -> String {
    let tag = hmac::sign(key, &step.to_be_bytes());
    let bytes = &tag.as_ref()[usize::from(tag.as_ref()[19] & 15)..];
    format!("{:06}", u32::from_be_bytes([bytes[0] & 127, bytes[1], bytes[2], bytes[3]]) % 1_000_000)
}

/// Returns the time step of a code. The phone's clock may be one step early or late.
pub fn step_of(seed: &str, typed: &str, now_ms: i64) -> Option<u64> {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &BASE32_NOPAD.decode(seed.as_bytes()).ok()?);
    let now = u64::try_from(now_ms).ok()? / STEP_MS;
    // Hashes are compared in constant time, and all three always.
    let typed = blake3::hash(plain(typed).as_bytes());
    (now.saturating_sub(1)..=now + 1).filter(|step| blake3::hash(code_at(&key, *step).as_bytes()) == typed).max()
}

/// Returns new recovery codes, and their hashes.
pub fn new_recovery_codes(staff: Uid) -> ApiResult<(Vec<String>, Vec<String>)> {
    let codes = (0..RECOVERY_CODES).map(|_| Ok(readable_password(&random()?))).collect::<ApiResult<Vec<_>>>()?;
    let hashes = codes.iter().map(|code| recovery_hash(staff, code)).collect();
    Ok((codes, hashes))
}

/// A code has 80 random bits, so a fast hash suffices.
pub fn recovery_hash(staff: Uid, typed: &str) -> String {
    blake3::hash(format!("recovery code {staff} {}", plain(typed)).as_bytes()).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_codes_of_rfc_6238_work_for_three_steps() {
        let seed = BASE32_NOPAD.encode(b"12345678901234567890");
        for (at_s, code) in [
            (59_i64, "287082"),
            (1_111_111_109, "081 804"),
            (1_234_567_890, "００５９２４"),
            (20_000_000_000, "353130\n"),
        ] {
            let step = Some(at_s.unsigned_abs() / 30);
            let found = [-60, -30, 0, 30, 60].map(|skew_s| step_of(&seed, code, (at_s + skew_s) * 1_000));
            assert_eq!(found, [None, step, step, step, None], "{code}");
        }
    }

    #[test]
    fn names_cannot_change_the_form_of_the_uri() {
        assert_eq!(seed_uri("AA", "T: &", "a+b@c"), "otpauth://totp/T%20%26:a%2Bb%40c?secret=AA&issuer=T%20%26");
    }
}
