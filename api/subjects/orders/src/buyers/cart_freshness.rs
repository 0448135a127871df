//! Views for a buyer's changes of a cart that need no read barrier.
//!
//! The leader performs each change on the current cart. So an old view suffices before the write, unless
//! the change depends on it or is rejected. The response is priced at the write's index, which follows
//! everything that was acknowledged before the request.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{access::identity::read, endpoint::Call, shared::buyers::cart_access::StoredCart};

/// Maximum age of the view before a write. A node that lags more would hardly reach the write's index.
pub const RECENT_MAX: Duration = Duration::from_secs(1);

/// Returns `None` for staff and programs, and if such a view needs a barrier.
pub async fn recent_view(call: &Call, max_staleness: Duration) -> Option<ReadView> {
    if !call.caller.is_buyer() || call.api.shop.read_local().ok()?.staleness()? > max_staleness {
        return None;
    }
    read(&call.api, Consistency::Bounded { max_staleness }, None).await.ok()
}

/// Returns the cart in the path, if a [`recent_view`] has it.
pub async fn recent_cart(call: &Call, max_staleness: Duration) -> Option<(StoredCart, ReadView)> {
    let view = recent_view(call, max_staleness).await?;
    Some((StoredCart::in_view(call, &view).ok()?, view))
}

/// Returns the view for the response to a write. That has succeeded, so a node that cannot catch up
/// responds with the rows that it has.
pub async fn view_after(call: &Call, before: ReadView, written: &Written) -> ReadView {
    if written.replayed {
        return read(&call.api, Consistency::Linearizable, None).await.unwrap_or(before);
    }

    let _ = call.api.shop.cluster().wait_applied(written.index, call.deadline).await;
    call.api.shop.read_local().unwrap_or(before)
}
