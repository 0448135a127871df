//! Reads and writes the roster's document.

use std::time::Duration;

use agora_actors::{Consistency, JobResult, ReadView};
use agora_api_base::{
    access::identity::read,
    documents::{
        json_text,
        own_writes::{accepted, write_once},
    },
    duties::KnownRoster,
    kinds::Roster,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Command, Document,
    document::{DocumentBody, DocumentOperation, DocumentRequest, state::version_before},
};
use tokio::time::{Instant, sleep};

const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause while this node's rows cannot be read.
const READ_PAUSE: Duration = Duration::from_millis(100);

/// Returns the roster of the present lineage, and its version.
pub async fn load(api: &ApiState, consistency: Consistency) -> ApiResult<(Roster, u64)> {
    let (roster, version) = in_view(&read(api, consistency, None).await?)?;
    Ok((roster.in_lineage(api.status().lineage), version))
}

fn in_view(view: &ReadView) -> ApiResult<(Roster, u64)> {
    let id = Roster::KIND.only_id();
    let document = view.document::<Roster>(id.into())?;
    let roster = document.as_ref().map(Document::read).transpose()?.unwrap_or_default();
    Ok((roster, version_before(document.as_ref(), Roster::KIND.number, id)))
}

/// Fails if the document has changed since it had this version.
pub async fn save(api: &ApiState, roster: &Roster, version: u64) -> ApiResult<()> {
    let command = Command::Document(DocumentRequest {
        kind: Roster::KIND.number,
        id: Some(Roster::KIND.only_id()),
        if_version: Some(version),
        operation: DocumentOperation::Put(json_text(roster)),
    });
    accepted(api.shop.submit(write_once(api, command), Instant::now() + WRITE_TIMEOUT).await?).map(drop)
}

/// Keeps the roster in this node's memory.
pub async fn follow(api: ApiState) -> JobResult {
    let mut document = api.shop.watch_document(Roster::KIND.only_id());
    loop {
        let stored = api.shop.read_local().ok().and_then(|view| in_view(&view).ok());
        if let Some((roster, _)) = stored {
            api.part::<KnownRoster>().0.send_replace(roster);
            document.changed().await;
        } else {
            sleep(READ_PAUSE).await;
        }
    }
}
