//! Gives sold gift cards their codes.
//!
//! The transaction of a sale or a refund has no keys, so it creates its cards without codes. The leader's job then
//! adds them.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    response::problem::ApiResult,
    shared::gift_codes::new_code,
    state::ApiState,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentRequest},
    payments::{GiftCard, GiftCardAction},
};
use tokio::time::Instant;

/// Maximum number of cards that get their codes in one transaction.
const BATCH_MAX: usize = 50;
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_steady_job("gift card codes", move |_| {
        let api = state.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState) -> ApiResult<()> {
    let mut cards = api.shop.watch_kind(GiftCard::KIND.number);
    loop {
        let mut requests = Vec::new();
        for card in api.shop.read_local()?.documents::<GiftCard>(GiftCard::WITHOUT_CODE, None, BATCH_MAX)?.items {
            requests.push(DocumentRequest::perform::<GiftCard>(card.id, &GiftCardAction::Activate(new_code(api)?)));
        }

        if requests.is_empty() {
            cards.changed().await;
        } else {
            let request = write_once(api, Command::Documents(requests));
            accepted(api.shop.submit(request, Instant::now() + WRITE_TIMEOUT).await?)?;
        }
    }
}
