//! Consent to offers by e-mail. The shop collects and proves it; another program sends the newsletter.

mod export;
pub mod sign_up;
mod subscribers;
pub mod unsubscribe;

use agora_actors::ReadView;
use agora_api_base::{endpoint::Endpoint, response::problem::ApiResult, shared::buyers::mail_consent::MailConsent};

pub fn endpoints() -> Vec<Endpoint> {
    [sign_up::endpoints(), unsubscribe::endpoints(), subscribers::endpoints(), export::endpoints()].concat()
}

pub fn has_declined(view: &ReadView, email: &str) -> ApiResult<bool> {
    Ok(MailConsent::of(view, email)?.is_declined())
}
