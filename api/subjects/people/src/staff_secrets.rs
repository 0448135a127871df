//! The keys of second factors and identity providers: for stored secrets, and for the state of a
//! sign-in that its client keeps between two steps.

use agora_api_base::{
    documents::json_text,
    request::seal::seal,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
    vault::KeyVault,
};
use agora_connectors::ProviderKeys;
use ring::rand::{SecureRandom, SystemRandom};
use serde::{Serialize, de::DeserializeOwned};

/// Time that a person has for the next step of signing in, in seconds.
pub const STEP_S: i64 = 15 * 60;
const FIELD: &str = "secret";

fn vault(api: &ApiState) -> KeyVault {
    KeyVault::new(&api.config.keyring)
}

pub fn encrypt(api: &ApiState, secret: &str) -> String {
    vault(api).encrypt(&ProviderKeys([(FIELD.to_owned(), secret.to_owned())].into()))
}

pub fn decrypt(api: &ApiState, text: &str) -> Option<String> {
    vault(api).decrypt(text)?.0.remove(FIELD)
}

pub fn random<const N: usize>() -> ApiResult<[u8; N]> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).map_err(|_| Problem::new(Code::Internal, "the system has no randomness"))?;
    Ok(bytes)
}

/// Returns a text that its client can read, but not change. It ends with the lineage, because a
/// restore brings back states in which it was unused.
pub fn seal_step(api: &ApiState, purpose: &str, state: &impl Serialize) -> String {
    let content = (api.shop.now_ms() + STEP_S * 1_000, api.lineage(), state);
    seal(&api.tokens.secret(purpose, 0), json_text(&content).into_bytes())
}

/// # Errors
/// 410 for an expired state, and for any other text.
pub fn open_step<T: DeserializeOwned>(api: &ApiState, purpose: &str, text: &str) -> ApiResult<T> {
    let bytes = api.tokens.open(purpose, text).unwrap_or_default();
    match serde_json::from_slice::<(i64, Option<u128>, T)>(&bytes) {
        Ok((expires_ms, lineage, state)) if api.shop.now_ms() < expires_ms && lineage == api.lineage() => Ok(state),
        _ => Err(step_expired()),
    }
}

pub fn step_expired() -> Box<Problem> {
    Problem::new(Code::LinkExpired, "this sign-in has expired, or began in another browser: begin again")
}
