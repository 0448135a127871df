//! Consent to offers by e-mail. The shop collects and proves it; another program sends the newsletter.

mod export;
pub mod sign_up;
mod subscribers;
pub mod unsubscribe;

use agora_api_base::endpoint::Endpoint;

pub fn endpoints() -> Vec<Endpoint> {
    [sign_up::endpoints(), unsubscribe::endpoints(), subscribers::endpoints(), export::endpoints()].concat()
}
