//! Views for a buyer's changes of a cart that need no read barrier.
//!
//! The leader performs each change on the current cart. So an old view suffices before the write, unless
//! the change depends on it or is rejected. The response is priced at the write's index, which follows
//! everything that was acknowledged before the request. Only a new cart with an [`accepted_age`] can get
//! older prices.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, WriteError, Written};
use agora_api_base::{
    access::identity::read,
    endpoint::Call,
    request::headers::{Freshness, Reading, freshness},
    response::problem::ApiResult,
    shared::buyers::cart_access::StoredCart,
};

/// Maximum age of the view before a write. A node that lags more would hardly reach the write's index.
const RECENT_MAX: Duration = Duration::from_secs(1);
/// Maximum age of the prices in a write with `Consistency: bounded`.
const BOUNDED_MAX: Duration = Duration::from_millis(100);

/// Returns the age of prices that the client accepts. An invalid header is ignored, as in other writes.
pub fn accepted_age(call: &Call) -> Option<Duration> {
    let Freshness { consistency, min_index } = freshness(&call.headers, Reading::One).ok()?;
    let Consistency::Bounded { max_staleness } = consistency else { return None };
    let has_index = call.api.shop.cluster().applied_index() >= min_index.unwrap_or(0);
    has_index.then_some(max_staleness.min(BOUNDED_MAX))
}

/// Returns `None` for staff and programs, and if such a view needs a barrier.
pub async fn recent_view(call: &Call, max_staleness: Duration) -> Option<ReadView> {
    if !call.caller.is_buyer() || call.api.shop.read_local().ok()?.staleness()? > max_staleness {
        return None;
    }
    read(&call.api, Consistency::Bounded { max_staleness }, None).await.ok()
}

/// Returns the cart in the path, if a [`recent_view`] has it.
pub async fn recent_cart(call: &Call) -> Option<(StoredCart, ReadView)> {
    let view = recent_view(call, RECENT_MAX).await?;
    Some((StoredCart::in_view(call, &view).ok()?, view))
}

/// Returns the view for the response to a write.
///
/// # Errors
/// 504 if this node cannot catch up. A retry under the same key gets the response.
pub async fn view_after(call: &Call, written: &Written) -> ApiResult<ReadView> {
    let shop = &call.api.shop;
    let view = if written.replayed {
        read(&call.api, Consistency::Linearizable, None).await.ok()
    } else {
        let applied = shop.cluster().wait_applied(written.index, call.deadline).await;
        applied.ok().and_then(|()| shop.read_local().ok())
    };
    Ok(view.ok_or(WriteError::Unknown)?)
}
