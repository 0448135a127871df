//! `/cluster/status-updates`: staff's words on the status page.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    forms::{Form, routes, without_faults},
    kinds::StatusUpdate,
    response::{page::PageView, problem::ApiResult, time::Time, typed::Json},
};
use agora_domain::{document::ListKey, id::PrefixedId, people::Permission};
use schemars::JsonSchema;
use serde::Serialize;

const ALL: &str = "/api/v2/cluster/status-updates";
const ONE: &str = "/api/v2/cluster/status-updates/{status_update_id}";
/// Maximum number of updates that the public sees.
const SHOWN_MAX: usize = 20;

static FORM: Form<StatusUpdate> = Form::new(without_faults);

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let writes = [
        routes::create(&FORM, ALL, "createStatusUpdate")
            .about("Publishes an update on the status page, and sends it to the channels that have `ops.alert`."),
        routes::patch(&FORM, ONE, "changeStatusUpdate")
            .about("Corrects an update, if `If-Match` names its version. It is not sent again."),
        documents::delete::<StatusUpdate>(ONE, "deleteStatusUpdate").about("Removes an update from the status page."),
    ];
    let reads = [
        Endpoint::get(ALL, Access::Admin, "listStatusUpdates", list)
            .reads(&["limit", "cursor"])
            .about("Lists the updates of the status page, newest first."),
        documents::read::<StatusUpdate>(ONE, "getStatusUpdate").about("Returns an update of the status page."),
    ];

    let writes = writes.map(|write| write.needs(Permission::ClusterWrite).or_needs(&[Permission::SettingsWrite]));
    let reads = reads.map(|read| read.needs(Permission::ClusterRead));
    writes.into_iter().chain(reads).map(|endpoint| endpoint.requires(Access::Admin)).collect()
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<StatusUpdate>>>> {
    documents::sorted_page_of::<StatusUpdate, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::new(document, document.index).map(Some)
    })
    .await
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct PublishedUpdate {
    /// The time at which staff have first written it.
    pub published_at: Time,
    #[serde(flatten)]
    pub update: StatusUpdate,
}

/// Returns the updates since a time, newest first. One that says that a disruption continues stays until the next.
pub(crate) fn published(rows: &ReadView, since_ms: i64) -> ApiResult<Vec<PublishedUpdate>> {
    let mut shown = Vec::new();
    for id in rows.document_ids::<StatusUpdate>(ListKey::ALL, None, true).take(SHOWN_MAX) {
        let id = id?.uid();
        let Some(update) = rows.content::<StatusUpdate>(id)? else { continue };
        let published_ms = rows.time_returns()?.id_ms(id);
        let is_current = shown.is_empty() && update.is_ongoing;
        if published_ms < since_ms && !is_current {
            break;
        }
        shown.push(PublishedUpdate { published_at: Time(published_ms), update });
    }
    Ok(shown)
}
