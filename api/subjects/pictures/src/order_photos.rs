//! The only pictures that buyers can upload: photos for the cases and reviews of an order.
//!
//! The shop keeps a smaller copy and not the original, whose metadata may say where the buyer lives.

use std::time::Duration;

use agora_actors::{BoxFuture, Consistency};
use agora_api_base::{
    access::identity::read,
    endpoint::Call,
    request::parameters::required,
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, order_no},
        typed::Created,
    },
    slots::WorkSlots,
};
use agora_domain::{
    KeyRef, OrderId,
    document::CodedRefusal,
    media::{MediaFile, PictureHash},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::{
    intake::{receive, smaller_copy, store},
    photo_links::PhotoLinks,
};

/// Received photos that may wait for the decoder. A slow upload holds no permit.
const UPLOADS: WorkSlots = WorkSlots::new(16);
/// Held from counting an order's photos until the new one is stored.
const STORING: WorkSlots = WorkSlots::new(1);

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CasePhoto")]
pub struct OrderPhoto {
    /// For `evidence` of a case or an appeal, or `pictures` of a review.
    #[schemars(with = "PictureHash")]
    hash: String,
    /// The link to the photo, with its token.
    url: String,
}

pub fn parameter(name: &str) -> Option<Value> {
    (name == "order_no").then(|| required(about(order_no(), "The order that the photo is for.")))
}

/// # Errors
/// 400 if the query names no order.
pub fn order_of(call: &Call) -> ApiResult<OrderId> {
    let missing = || FieldError::parameter("order_no", "REQUIRED", "order_no must be the number of the photo's order");
    call.order_in_query()?.ok_or_else(|| Problem::invalid(missing()))
}

/// Stores the body as a photo of an order that has fewer than `count_max`. The caller checks the access.
pub fn upload(mut call: Call, order: OrderId, count_max: usize) -> BoxFuture<'static, ApiResult<Created<OrderPhoto>>> {
    Box::pin(async move {
        let original = receive(&mut call).await?;
        let _permit = UPLOADS.try_take(&call.api).ok_or_else(|| {
            Problem::new(Code::Overloaded, "too many photos are being uploaded: repeat the request")
                .after(Duration::from_secs(2))
        })?;
        let photo = smaller_copy(&call.api, original).await?;
        let hash = blake3::hash(&photo).to_hex().to_string();

        let _turn = STORING.take(&call.api).await;
        check_room(&call, order, &hash, count_max).await?;
        // The hash makes the request idempotent. Under a reused key, the bytes would be stored without a
        // file that counts towards the limit.
        let key = |command: &_| Ok(KeyRef { hash: call.api.new_trace(), ..call.key(command)? });
        let stored = store(&call.api, photo, String::new(), Some(order), call.trace, call.requester(), key).await?;

        let body = OrderPhoto { url: PhotoLinks::of(&call.api).link(&hash, None), hash };
        Ok(Created::new(&body).written_at(stored.index, stored.is_replayed))
    })
}

/// Rejects a photo before its bytes are stored. The write decides [`MediaFile::PER_ORDER_MAX`].
async fn check_room(call: &Call, order: OrderId, hash: &str, count_max: usize) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let photos = view.documents::<MediaFile>(MediaFile::of_order(order), None, count_max)?;
    if photos.items.len() < count_max || view.document_by_code::<MediaFile>(hash)?.is_some() {
        return Ok(());
    }
    Err(Box::new(Problem::from(&CodedRefusal::limit("the photos of the order", count_max))))
}
