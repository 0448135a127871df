//! Reads the tables from which lists, reports and search are answered.
//!
//! They follow the change feed (see `agora-views`). A response contains the log index of the tables
//! it was made from.

use std::time::Duration;

use agora_actors::{BoxFuture, ReadError, spawn_blocking};
use agora_views::{ShopTables, ViewExtent};

use crate::{
    endpoint::Call,
    request::headers::{self, Reading},
    response::problem::{ApiResult, Code, Problem},
    slots::{SlotPermit, WorkSlots},
    state::ApiState,
};

/// Maximum time that a request waits for the first tables.
const BUILD_PATIENCE: Duration = Duration::from_secs(2);
/// Maximum time that a search for products waits for the first catalogue. A buyer's browser does not
/// repeat the request.
const CATALOGUE_PATIENCE: Duration = Duration::from_secs(20);
/// Maximum time that a request waits for recent changes. Under load the tables lag behind, and then
/// an older list is better than a late one.
const CATCH_UP_PATIENCE: Duration = Duration::from_millis(300);
/// Maximum time that a request waits for the index given as `Min-Index`.
const MIN_INDEX_PATIENCE: Duration = Duration::from_secs(1);
/// Time after which a client may retry while the tables are being built.
const SOON: Duration = Duration::from_secs(1);

/// Reads of the tables that run at the same time. Each of them needs a processor.
const READERS: WorkSlots = WorkSlots::new(2);
/// Reads of the catalogue, which must not wait behind the long passes of staff.
const CATALOGUE_READERS: WorkSlots = WorkSlots::new(2);

/// Waits until the tables contain everything up to `index`, unless that takes too long. Returns the
/// index that they have reached, or 0 if they are still being built.
pub async fn catch_up(api: &ApiState, extent: ViewExtent, index: u64, min_index: u64) -> u64 {
    let patience = if min_index > 0 { MIN_INDEX_PATIENCE } else { CATCH_UP_PATIENCE };
    let build_patience = match extent {
        ViewExtent::Catalogue => CATALOGUE_PATIENCE,
        ViewExtent::Whole => BUILD_PATIENCE,
    };
    // A partial view does not advance, so waiting would only delay the response.
    let index = if extent == ViewExtent::Catalogue && api.tables.is_partial() { 0 } else { index };
    match api.tables.reach_in(extent, index.max(min_index), patience).await {
        0 => api.tables.reach_in(extent, min_index, build_patience).await,
        reached => reached,
    }
}

impl Call {
    /// Calls `read` with the tables, and returns its result with their log index. The tables contain
    /// everything up to the request's `Min-Index` and, unless the node is busy, up to `index`. `read`
    /// runs on a thread for long work, because it may take tens of milliseconds.
    ///
    /// # Errors
    /// 503 while the tables are being built, and if they do not reach `Min-Index` in time.
    pub async fn tables<R: Send + 'static>(
        &self,
        index: u64,
        read: impl FnOnce(&ShopTables) -> R + Send + 'static,
    ) -> ApiResult<(R, u64)> {
        self.tables_in(ViewExtent::Whole, index, read).await
    }

    /// Reads like [`Self::tables`], but waits only for the part that `read` uses.
    ///
    /// # Errors
    /// 503 while this part is being built, and if it does not reach `Min-Index` in time.
    pub async fn tables_in<R: Send + 'static>(
        &self,
        extent: ViewExtent,
        index: u64,
        read: impl FnOnce(&ShopTables) -> R + Send + 'static,
    ) -> ApiResult<(R, u64)> {
        let permit = self.wait_for_tables(extent, index).await?;
        let api = self.api.clone();
        let result = spawn_blocking(move || {
            let _permit = permit;
            api.tables.read_in(extent, |tables, index| (read(tables), index))
        });
        let result = result.await;
        let result = result.map_err(|error| Problem::new(Code::Internal, format!("a report failed: {error}")))?;
        result.ok_or_else(|| {
            let detail = "this node is still preparing its lists and reports: repeat the request";
            Problem::new(Code::Syncing, detail).after(SOON)
        })
    }

    fn wait_for_tables(&self, extent: ViewExtent, index: u64) -> BoxFuture<'_, ApiResult<SlotPermit>> {
        Box::pin(async move {
            let min_index = headers::freshness(&self.headers, Reading::Many)?.min_index.unwrap_or(0);
            let reached = catch_up(&self.api, extent, index, min_index).await;
            if reached > 0 && reached < min_index {
                return Err(ReadError::MinIndexNotReached { applied: reached }.into());
            }

            let readers = if extent == ViewExtent::Catalogue { CATALOGUE_READERS } else { READERS };
            Ok(readers.take(&self.api).await)
        })
    }
}
