//! `/aftersales/photos`: the only pictures that buyers can upload.
//!
//! The shop keeps a smaller copy and not the original, whose metadata may say where the buyer lives.

use std::time::Duration;

use agora_actors::Consistency;
use agora_api_base::{
    access::identity::read,
    endpoint::Call,
    request::headers::idempotency_key,
    response::{
        problem::{ApiResult, Code, FieldError, Problem, Success},
        reply::Reply,
    },
    slots::WorkSlots,
};
use agora_api_pictures::{
    intake::{receive, smaller_copy, store},
    photo_links::PhotoLinks,
};
use agora_domain::{
    FULFILMENT_LEVEL, KeyRef, OrderId,
    document::CodedRefusal,
    media::{MediaFile, PictureHash},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::reads::own_orders;

/// Received photos that may wait for the decoder. A slow upload holds no permit.
const UPLOADS: WorkSlots = WorkSlots::new(16);
/// Held from counting an order's photos until the new one is stored.
const STORING: WorkSlots = WorkSlots::new(1);

#[derive(Serialize, JsonSchema)]
pub struct CasePhoto {
    /// For `evidence` of a case or an appeal.
    #[schemars(with = "PictureHash")]
    hash: String,
    /// The link to the photo, with its token.
    url: String,
}

pub async fn upload(mut call: Call) -> ApiResult<Reply> {
    let missing = || FieldError::parameter("order_no", "REQUIRED", "order_no must be the number of the photo's order");
    let order = call.order_in_query()?.ok_or_else(|| Problem::invalid(missing()))?;
    check_order(&call, order).await?;
    let original = receive(&mut call).await?;
    let _permit = UPLOADS.try_take(&call.api).ok_or_else(|| {
        Problem::new(Code::Overloaded, "too many photos are being uploaded: repeat the request")
            .after(Duration::from_secs(2))
    })?;
    let photo = smaller_copy(&call.api, original).await?;
    let hash = blake3::hash(&photo).to_hex().to_string();
    let _turn = STORING.take(&call.api).await;
    check_room(&call, order, &hash).await?;
    // The hash makes the request idempotent. Under a reused key, the bytes would be stored without a
    // file that counts towards the limit.
    let key = |command: &_| Ok(KeyRef { hash: call.api.new_trace(), ..call.key(command)? });
    let stored = store(&call.api, photo, String::new(), Some(order), call.trace, call.requester(), key).await?;
    let body = CasePhoto { url: PhotoLinks::of(&call.api).link(&hash, None), hash };
    Ok(Reply::json(Success::Created, &body).written(stored.index, stored.is_replayed))
}

/// Checks that the order can have a case. An appeal may come after the deadline.
async fn check_order(call: &Call, order: OrderId) -> ApiResult<()> {
    idempotency_key(&call.headers)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    call.require_level(FULFILMENT_LEVEL)?;
    let (orders, rules) = (own_orders(call, &view, order)?, call.api.shop.rules()?);
    let window = view.return_window(&orders, &rules.checkout, call.api.shop.wall_ms())?;
    let ignores_deadline = !call.caller.is_buyer() || !orders[0].cases().is_empty();
    window.check(ignores_deadline).map_err(|refusal| Box::new(Problem::from(&refusal)))
}

/// Rejects a photo before its bytes are stored. The write decides the limit.
async fn check_room(call: &Call, order: OrderId, hash: &str) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let photos = view.documents::<MediaFile>(MediaFile::of_order(order), None, MediaFile::PER_ORDER_MAX)?;
    if photos.items.len() < MediaFile::PER_ORDER_MAX || view.document_by_code::<MediaFile>(hash)?.is_some() {
        return Ok(());
    }
    Err(Box::new(Problem::from(&CodedRefusal::limit("the photos of the order", MediaFile::PER_ORDER_MAX))))
}
