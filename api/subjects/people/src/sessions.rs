//! `/sessions`: where staff have signed in.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, person::has_console_moved},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    request::{headers::Reading, query::Query},
    response::{
        problem::ApiResult,
        schema::{about, id},
        typed::Json,
    },
};
use agora_domain::{
    Document,
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
    people::{Permission, Session, SessionDocument, SessionEnd, SessionStatus, Staff},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

const PATH: &str = "/api/v2/sessions";
const ONE: &str = "/api/v2/sessions/{session_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        documents::list_as::<Session, _>(PATH, "listSessions", selected, SessionView::read)
            .needs(Permission::StaffRead)
            .about("Lists the sessions of all staff, or of one member, oldest first.")
            .reads(&["staff_id", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get(ONE, Access::Shop, "getSession", read).needs(Permission::StaffRead).about("Returns a session."),
        documents::delete::<Session>(ONE, "deleteSession")
            .needs(Permission::StaffWrite)
            .about("Ends a session, if `If-Match` names its version. Use `*` for any version."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "staff_id").then(|| about(id(Staff::KIND.id_prefix), "Selects the sessions of one member of staff."))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Session")]
struct SessionView {
    #[serde(flatten)]
    document: DocumentView<Session>,
    /// Why it is `REVOKED`. `COPY_USED`: an old copy of its cookie was used.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = SessionEnd::ALL.map(SessionEnd::as_str)))]
    ended_by: Option<&'static str>,
}

impl SessionView {
    fn read(view: &ReadView, document: &Document) -> ApiResult<Self> {
        let session: Session = document.read()?;
        let staff = view.document(session.staff_id)?;
        let staff: Option<Staff> = staff.map(|staff| staff.read()).transpose()?;
        let end = staff.and_then(|staff| session.end(&staff));
        let have_all_ended = has_console_moved(view, document)? || view.time_returns()?.is_postdated(document);
        let end = end.or(have_all_ended.then_some(SessionEnd::AllEnded));
        let status = if end.is_some() { SessionStatus::Revoked } else { session.status };
        Ok(Self {
            document: DocumentView::with(Session { status, ..session }, document, document.index),
            ended_by: end.map(SessionEnd::as_str),
        })
    }
}

/// The response depends on the member of staff, too, so it is never `304 Not Modified`.
async fn read(call: Call, id: DocumentId<Session>) -> ApiResult<Json<SessionView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let reply = Json::new(&SessionView::read(&view, &document)?).version(document.version);
    Ok(reply.read(&view))
}

/// The list that `staff_id` selects.
fn selected(query: &Query<'_>) -> ApiResult<ListKey> {
    let staff =
        query.read("staff_id", "the id of a member of staff", |text| DocumentId::<Staff>::parse_prefixed(text).ok())?;
    Ok(staff.map_or(ListKey::ALL, |staff| Session::of(staff.uid())))
}
