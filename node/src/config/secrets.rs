//! The sections `[keys]` and `[owner]`.

use std::collections::BTreeSet;

use agora_api::FirstOwner;

use super::{NextKeys, PLACEHOLDER, Secret, reader::ConfigReader};

/// Minimum length of a bearer key, in characters.
pub const KEY_CHARS_MIN: usize = 32;
/// Maximum length of a bearer key, in characters.
const KEY_CHARS_MAX: usize = 512;
/// Minimum number of different characters in a bearer key: `aaaa…` is long, but no secret.
pub const KEY_DISTINCT_MIN: usize = 10;

/// Returns a bearer key from the environment or the file.
pub fn bearer_key(
    reader: &mut ConfigReader<'_>,
    name: &str,
    variable: &str,
    env: &dyn Fn(&str) -> Option<String>,
) -> Option<Secret> {
    let (from, text) = secret(reader, name, variable, env)?;
    if let Some(weakness) = weakness(&text) {
        reader.problem(
            format_args!("keys.{name}"),
            format!("{from} {weakness}: run `{}` to make a strong one", generator_of(name)),
        );
        return None;
    }
    Some(Secret(text))
}

/// Records a problem for a new key that is also a key of another kind.
pub fn check_next_keys(
    reader: &mut ConfigReader<'_>,
    next: &NextKeys,
    [shop, admin]: [&Option<Secret>; 2],
    peer: Option<[u8; 32]>,
) {
    let bytes = |key: &Option<Secret>| {
        key.as_ref().map(|key| from_hex(&key.0).map_or_else(|| key.0.clone().into_bytes(), Vec::from))
    };
    let kinds = [
        ("shop", [shop, &next.shop].map(bytes)),
        ("admin", [admin, &next.admin].map(bytes)),
        ("peer", [peer, next.peer].map(|key| key.map(Vec::from))),
    ];
    for (name, [_, new]) in &kinds {
        if new.is_some() && kinds.iter().any(|(other, keys)| other != name && keys.contains(new)) {
            reader.problem(
                format_args!("keys.next_{name}"),
                format!("keys.next_{name} is also a key of another kind: run `agora keys generate` for each"),
            );
        }
    }
}

/// Returns the source of a secret, for messages, and the secret. An optional one may be absent.
fn secret(
    reader: &mut ConfigReader<'_>,
    name: &str,
    variable: &str,
    env: &dyn Fn(&str) -> Option<String>,
) -> Option<(String, String)> {
    match env(variable) {
        Some(text) => {
            reader.skip("keys", name);
            Some((format!("{variable} (environment)"), text))
        }
        None => reader.text("keys", name).filter(|text| !text.is_empty()).map(|text| (format!("keys.{name}"), text)),
    }
}

fn generator_of(name: &str) -> &'static str {
    if name.starts_with("next_") { "agora keys generate" } else { "agora init" }
}

/// Returns the reason why a bearer key is too weak or invalid.
fn weakness(text: &str) -> Option<String> {
    if text == PLACEHOLDER {
        return Some("is still the placeholder".to_owned());
    }
    let chars = text.chars().count();
    if !(KEY_CHARS_MIN..=KEY_CHARS_MAX).contains(&chars) {
        return Some(format!("has {chars} characters, {KEY_CHARS_MIN} to {KEY_CHARS_MAX} are needed"));
    }
    if !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Some("has a character that cannot stand in a header (printable ASCII without spaces can)".to_owned());
    }
    let distinct = text.bytes().collect::<BTreeSet<_>>().len();
    (distinct < KEY_DISTINCT_MIN).then(|| format!("has {distinct} different characters, {KEY_DISTINCT_MIN} are needed"))
}

pub fn peer_secret(
    reader: &mut ConfigReader<'_>,
    name: &str,
    variable: &str,
    env: &dyn Fn(&str) -> Option<String>,
) -> Option<[u8; 32]> {
    let (from, text) = secret(reader, name, variable, env)?;
    if text == PLACEHOLDER {
        reader.problem(
            format_args!("keys.{name}"),
            format!("{from} is still the placeholder: run `agora init` to make a strong one"),
        );
        return None;
    }
    let bytes = from_hex(&text).filter(|bytes| bytes.iter().collect::<BTreeSet<_>>().len() >= KEY_DISTINCT_MIN);
    if bytes.is_none() {
        reader.problem(
            format_args!("keys.{name}"),
            format!("{from} is not 64 random hex digits: run `{}` to make a strong one", generator_of(name)),
        );
    }
    bytes
}

/// Returns the section `[owner]`, which may be empty.
pub fn first_owner(reader: &mut ConfigReader<'_>) -> Option<Option<FirstOwner>> {
    let email = reader.text("owner", "email")?;
    let password_hash = reader.text("owner", "password_hash")?;
    if email.is_empty() && password_hash.is_empty() {
        return Some(None);
    }
    if !email.contains('@') {
        reader.problem(
            "owner.email",
            format!("owner.email is {email:?}: give an e-mail address, or leave the whole section empty"),
        );
        return None;
    }
    if !agora_api::is_password_hash(&password_hash) {
        reader.problem(
            "owner.password_hash",
            "owner.password_hash is not a hash that `agora init` has written: give one, not the password",
        );
        return None;
    }
    Some(Some(FirstOwner { email, password_hash }))
}

/// Parses 64 hex digits as 32 bytes.
pub fn from_hex(text: &str) -> Option<[u8; 32]> {
    if text.len() != 64 || !text.is_ascii() {
        return None;
    }
    let mut bytes = [0_u8; 32];
    for (at, byte) in bytes.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&text[2 * at..2 * at + 2], 16).ok()?;
    }
    Some(bytes)
}
