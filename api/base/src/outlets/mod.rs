//! Outlets send the feed to the servers of others: webhooks, sinks and the Parquet upload.
//!
//! Each is configured by documents of one kind. The leader runs a worker for each document, begins its
//! delivery again when the document changes, and replaces a worker that has failed. Progress is in the
//! leader's memory, and is stored at intervals, so a new leader repeats the last deliveries.
//!
//! A lane does not fit, because it commits a transaction for each call.

mod access;
mod health;
mod rows;
mod runner;

use std::{collections::BTreeSet, future::pending, sync::Arc, time::Duration};

use agora_actors::{BoxFuture, ReadView};
use agora_domain::{Document, Uid, document::DocumentRequest};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

pub use self::{
    access::{OutletAccess, obstacle, seal_given_secret},
    health::{LastOutletError, OutletHealth},
    rows::{stored_cursor, submit, write_groups},
    runner::start,
};
use crate::{
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};

/// Maximum time for which a read waits for the leader's progress.
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

/// The leader's memory of all documents of one kind. `api.part::<Arc<T>>()` returns it. It must not hold
/// the shop, which holds it.
pub trait Outlet: Send + Sync + 'static {
    /// Returns the worker of a document, which continues from the rows or from what an earlier worker
    /// has left in memory. It may wait for the archive of the feed.
    fn load(&self, api: &ApiState, view: &ReadView, document: &Document) -> ApiResult<Box<dyn OutletWorker>>;

    /// Forgets all other documents. None is left when the leader's epoch ends.
    fn retain(&self, ids: &BTreeSet<Uid>);

    /// Answers a query of any node at a log time.
    fn answer(&self, query: &[u8], now_ms: i64) -> Option<Vec<u8>>;

    /// Forgets what the successor of a stopped worker must load from the rows. It is never called
    /// during [`Self::store`].
    fn discard(&self, _id: Uid) {}

    /// Learns why a worker has failed. Another one takes its place.
    fn note_failure(&self, _api: &ApiState, _id: Uid, _problem: &Problem) {}

    /// Stores the progress of all workers. After an error, all begin again from the rows.
    fn store<'a>(&'a self, _api: &'a ApiState) -> BoxFuture<'a, ApiResult<()>> {
        Box::pin(async { Ok(()) })
    }

    /// Waits until the progress must be stored before the usual time.
    fn store_wanted(&self) -> BoxFuture<'_, ()> {
        Box::pin(pending())
    }

    /// Returns the removals of some of the rows that deleted documents have left, other than cursors.
    fn orphans(&self, _view: &ReadView) -> ApiResult<Vec<DocumentRequest>> {
        Ok(Vec::new())
    }
}

pub trait OutletWorker: Send {
    /// Sends until the document has to change, and returns that change. The future is dropped when the
    /// document has a new version, which must lose nothing.
    fn deliver<'a>(&'a mut self, document: &'a Document) -> BoxFuture<'a, ApiResult<DocumentRequest>>;
}

impl<T: Outlet + Default> Part for Arc<T> {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// Returns the leader's answer to an empty query, or `None` if it does not reply.
pub async fn progress<T: DeserializeOwned>(api: &ApiState, name: &str) -> Option<T> {
    serde_json::from_slice(&api.shop.ask_leader(name, &[], Instant::now() + ASK_TIMEOUT).await.ok()?).ok()
}

/// Returns the log time, which runs only on the leader.
pub fn log_time_ms(api: &ApiState) -> i64 {
    api.shop.cluster().journal().log_time_ms()
}
