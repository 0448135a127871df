//! The codes with which customers prove telephone numbers. Each node derives them, and none stores them.

use agora_actors::ReadView;
use agora_domain::{Document, Uid};

use crate::{
    keyring::RingKey,
    kinds::{Notification, SmsChallenge},
    request::seal::number,
    response::problem::ApiResult,
    state::ApiState,
};

/// The hash has a key, because anybody can try all numbers.
pub fn number_hash(api: &ApiState, phone: &str) -> String {
    Uid::hash_of(&api.tokens.mark(&format!("sms number:{phone}"), 0)).to_string()
}

/// # Errors
/// Storage errors.
pub fn challenge_of(api: &ApiState, view: &ReadView, phone: &str) -> ApiResult<Option<(Document, SmsChallenge)>> {
    let Some(document) = view.document_by_code::<SmsChallenge>(&number_hash(api, phone))? else { return Ok(None) };
    let challenge: SmsChallenge = document.read()?;
    Ok(Some((document, challenge)))
}

/// Returns six digits. They depend on the lineage, because a restore brings back used challenges.
pub fn sms_code(api: &ApiState, key: &RingKey, challenge: &SmsChallenge) -> Option<String> {
    let secret = key.secret(&format!("sms code:{}", challenge.nonce), api.lineage()?);
    Some(format!("{:06}", number::<16>(&secret, 0) % 1_000_000))
}

/// Returns the token that only the client which has requested a code receives.
pub fn challenge_token(key: &RingKey, nonce: &str) -> String {
    Uid::hash_of(&key.secret(&format!("sms challenge:{nonce}"), 0)).to_string()
}

/// Returns the code of a message of the scene `auth.code`, or `None` if it no longer works.
///
/// # Errors
/// Storage errors.
pub fn code_in(api: &ApiState, view: &ReadView, message: &Notification) -> ApiResult<Option<String>> {
    let found = challenge_of(api, view, message.address.as_deref().unwrap_or_default())?;
    let is_current =
        |one: &SmsChallenge| message.detail.as_ref() == Some(&one.nonce) && one.is_open(api.shop.now_ms(), true);
    Ok(found
        .map(|(_, challenge)| challenge)
        .filter(is_current)
        .and_then(|challenge| sms_code(api, api.config.keyring.keys().in_use(), &challenge)))
}
