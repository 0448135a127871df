//! Reads and writes the progress of outlets.

use std::time::Duration;

use agora_actors::{BoxFuture, ReadView, Written};
use agora_domain::{Command, document::DocumentRequest, feed_cursor::FeedCursor};
use tokio::time::Instant;

use crate::{
    documents::own_writes::{accepted, write_once},
    response::problem::ApiResult,
    state::ApiState,
};

/// Maximum number of groups of documents in a transaction. That many full parked deliveries have 3 MB.
const GROUPS_MAX: usize = 100;
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

pub fn stored_cursor(view: &ReadView, consumer: &str) -> ApiResult<Option<u64>> {
    Ok(view.content::<FeedCursor>(FeedCursor::id_of(consumer))?.map(|cursor| cursor.after))
}

/// A rejection is no error.
pub fn submit(api: &ApiState, command: Command) -> BoxFuture<'_, ApiResult<Written>> {
    Box::pin(async move { Ok(api.shop.submit(write_once(api, command), Instant::now() + WRITE_TIMEOUT).await?) })
}

/// Writes groups of documents in their order, in as few transactions as possible. None is divided.
pub async fn write_groups(api: &ApiState, groups: Vec<Vec<DocumentRequest>>) -> ApiResult<()> {
    for groups in groups.chunks(GROUPS_MAX) {
        accepted(submit(api, Command::Documents(groups.concat())).await?)?;
    }
    Ok(())
}
