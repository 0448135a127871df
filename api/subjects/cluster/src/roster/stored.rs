//! Reads and writes the roster's document.

use std::time::Duration;

use agora_actors::{Consistency, JobResult, ReadView};
use agora_api_base::{
    access::identity::read,
    documents::own_writes::{accepted, write_once},
    duties::KnownRoster,
    kinds::Roster,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::document::{DocumentBody, Stored};
use tokio::time::{Instant, sleep};

const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause while this node's rows cannot be read.
const READ_PAUSE: Duration = Duration::from_millis(100);

/// Returns the roster of the present lineage.
pub async fn load(api: &ApiState, consistency: Consistency) -> ApiResult<Stored<Roster>> {
    let stored = in_view(&read(api, consistency, None).await?)?;
    Ok(Stored { content: stored.content.in_lineage(api.status().lineage), ..stored })
}

fn in_view(view: &ReadView) -> ApiResult<Stored<Roster>> {
    Ok(view.stored_or(Roster::KIND.only_id(), Roster::default)?)
}

/// Fails if the document has changed since it was loaded.
pub async fn save(api: &ApiState, loaded: &Stored<Roster>, next: &Roster) -> ApiResult<()> {
    let command = loaded.replace_with(next).into();
    accepted(api.shop.submit(write_once(api, command), Instant::now() + WRITE_TIMEOUT).await?).map(drop)
}

/// Keeps the roster in this node's memory.
pub async fn follow(api: ApiState) -> JobResult {
    let mut document = api.shop.watch_document(Roster::KIND.only_id());
    loop {
        let stored = api.shop.read_local().ok().and_then(|view| in_view(&view).ok());
        if let Some(roster) = stored {
            api.part::<KnownRoster>().0.send_replace(roster.content);
            document.changed().await;
        } else {
            sleep(READ_PAUSE).await;
        }
    }
}
