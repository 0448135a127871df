//! Validates an ID token, as in section 3.1.3.7 of OIDC Core.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use ring::signature::{ECDSA_P256_SHA256_FIXED, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents, UnparsedPublicKey};
use serde_json::Value;

/// Tolerated difference between the clocks of the node and the provider, in seconds.
const CLOCK_SKEW_S: i64 = 60;
/// Maximum number of keys with which a signature is checked.
const KEYS_MAX: usize = 20;
const SUBJECT_BYTES_MAX: usize = 255;

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()
}

/// Returns the claims of a token that a key of the set `keys` has signed.
pub fn signed_claims(token: &str, keys: &Value) -> Option<Value> {
    let (signed, signature) = token.rsplit_once('.')?;
    let (header, claims) = signed.split_once('.')?;
    let header: Value = serde_json::from_slice(&decode(header)?).ok()?;
    let (algorithm, signature) = (header["alg"].as_str().filter(|_| header["crit"].is_null())?, decode(signature)?);
    let is_named = |key: &&Value| key["use"] != "enc" && (header["kid"].is_null() || key["kid"] == header["kid"]);
    let mut named = keys["keys"].as_array()?.iter().filter(is_named).take(KEYS_MAX);
    named.find_map(|key| verify(algorithm, key, signed.as_bytes(), &signature))?;
    serde_json::from_slice(&decode(claims)?).ok()
}

fn verify(algorithm: &str, key: &Value, message: &[u8], signature: &[u8]) -> Option<()> {
    let part = |name: &str| decode(key[name].as_str()?);
    match (algorithm, key["kty"].as_str()?) {
        ("RS256", "RSA") => {
            // Some libraries write a sign byte before the modulus.
            let n: Vec<u8> = part("n")?.into_iter().skip_while(|byte| *byte == 0).collect();
            RsaPublicKeyComponents { n, e: part("e")? }.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature).ok()
        }
        ("ES256", "EC") => {
            let point = [vec![4], part("x")?, part("y")?].concat();
            UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point).verify(message, signature).ok()
        }
        _ => None,
    }
}

/// Returns the user's id at the provider, if the claims are meant for this sign-in.
pub fn subject(claims: &Value, issuer: &str, client_id: &str, nonce: &str, now_s: i64) -> Result<String, String> {
    let audiences = claims["aud"].as_array().map_or(std::slice::from_ref(&claims["aud"]), Vec::as_slice);
    let is_for_client = audiences.iter().any(|one| one == client_id)
        && if claims["azp"].is_null() { audiences.len() == 1 } else { claims["azp"] == client_id };
    let is_current = claims["exp"].as_i64().is_some_and(|end| now_s - CLOCK_SKEW_S < end)
        && claims["nbf"].as_i64().is_none_or(|start| start <= now_s + CLOCK_SKEW_S);
    let subject = claims["sub"].as_str().unwrap_or_default();
    let checks = [
        (claims["iss"] == issuer, "is from another issuer"),
        (is_for_client, "is for another client"),
        (claims["nonce"] == nonce, "is for another sign-in"),
        (is_current, "is not valid now: check the clocks"),
        ((1..=SUBJECT_BYTES_MAX).contains(&subject.len()), "names no user"),
    ];
    let fault = checks.iter().find(|(holds, _)| !holds);
    fault.map_or_else(|| Ok(subject.to_owned()), |(_, fault)| Err(format!("the ID token {fault}")))
}
