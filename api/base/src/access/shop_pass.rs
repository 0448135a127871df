//! Passes, with which visitors enter a shop that is not open.
//!
//! The shop's password and the staff's preview link both give a pass, which browsers keep in a cookie.
//! It is valid only while the shop has the mode and the password for which it was sealed.

use agora_domain::shop::OpeningSettings;
use http::{HeaderMap, header::COOKIE};
use serde_json::json;

use crate::{
    endpoint::{Call, Endpoint},
    request::seal::{open, seal},
    response::problem::{ApiResult, Code, Details, Problem},
    state::ApiState,
};

pub const PASS_COOKIE_START: &str = "agora_pass=";

pub fn password_hash(api: &ApiState, password: &str) -> blake3::Hash {
    api.tokens.mark(&format!("password of the shop:{password}"), 0).into()
}

/// Compares in constant time.
pub fn is_password(api: &ApiState, opening: &OpeningSettings, given: &str) -> bool {
    let stored = opening.password_hash.as_ref().and_then(|hash| blake3::Hash::from_hex(hash).ok());
    stored == Some(password_hash(api, given))
}

fn purpose(opening: &OpeningSettings) -> String {
    let hash = opening.password_hash.as_deref().unwrap_or_default();
    format!("pass:{}:{hash}", opening.mode as u8)
}

/// Returns a pass. `expires_s` is in seconds since the Unix epoch.
pub fn issue(api: &ApiState, opening: &OpeningSettings, expires_s: u64) -> String {
    seal(&api.tokens.secret(&purpose(opening), 0), expires_s.to_be_bytes().into())
}

/// Returns the seconds for which a pass is still valid, or `None` for any other text.
pub fn remaining_s(api: &ApiState, opening: &OpeningSettings, pass: &str) -> Option<u64> {
    let bytes = api.config.keyring.verify(|key| open(&key.secret(&purpose(opening), 0), pass))?;
    let expires_s = u64::from_be_bytes(bytes.try_into().ok()?);
    expires_s.checked_sub(api.shop.now_s())
}

/// Whether the shop is open, or a request has a pass.
pub fn may_enter(api: &ApiState, opening: &OpeningSettings, headers: &HeaderMap) -> bool {
    if opening.is_open() {
        return true;
    }
    // Another program on the same host may have set a cookie that is not text.
    let cookies = headers.get_all(COOKIE).into_iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let mut passes =
        cookies.filter_map(|cookie| std::str::from_utf8(cookie).ok()?.trim().strip_prefix(PASS_COOKIE_START));
    passes.next().is_some_and(|pass| remaining_s(api, opening, pass).is_some())
}

impl Call {
    /// # Errors
    /// 403 for a buyer without a pass, while the shop is not open.
    pub fn check_open(&self) -> ApiResult<()> {
        if !self.caller.is_buyer() || may_enter(&self.api, &self.api.shop.rules()?.opening, &self.headers) {
            return Ok(());
        }

        let detail = "this shop is not open: try again later, or enter its password on its page";
        Err(Problem::new(Code::Forbidden, detail).with(Details::Coded(json!({"reason": "SHOP_CLOSED"}))))
    }
}

/// Closes endpoints to buyers without a pass, while the shop is not open.
pub fn behind_gate(mut endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
    for endpoint in &mut endpoints {
        endpoint.wrap(|call, inner| async move {
            call.check_open()?;
            inner(call).await
        });
    }
    endpoints
}
