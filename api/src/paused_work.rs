//! `/paused-work`: lists what a restore has paused in all subjects, and resumes it.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid},
    paused::{PausedWork, Resumption},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{List, Plain},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command,
    people::{Permission, Role},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of ids in a request. It exceeds all channels, webhooks and sinks of a shop.
const IDS_MAX: usize = 200;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/paused-work", Access::Shop, "getPausedWork", read)
            .needs(Permission::SettingsRead)
            .about("Returns the work that a restore, a recovery or a promotion has paused."),
        Endpoint::act(Method::POST, "/api/v2/paused-work/resume", "resumePausedWork", resume)
            .needs(Permission::StaffWrite)
            .requires(Access::Shop)
            .about("Resumes the paused work that needs no review, in one transaction. Only for owners.")
            .may_fail_with(&[Code::InvalidTransition]),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PausedWorkList {
    /// The work that is still paused.
    pub paused: Vec<PausedWorkView>,
    /// The work that this request has resumed.
    pub resumed: Vec<PausedWorkView>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "PausedWork")]
pub struct PausedWorkView {
    /// The id of its document.
    pub id: String,
    /// `notification_channel`, `webhook`, `sink`, `report_export`, `alert_routing`, `invoice_counter`,
    /// `automation` or `payout_guard`. Later releases may add others.
    pub kind: String,
    /// Null unless the client is an owner.
    pub name: Option<String>,
    /// The steps that an owner must take to resume it. Null if `/paused-work/resume` resumes it.
    pub review: Option<String>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WorkResumption {
    /// The work to resume. Default: all that needs no review.
    ids: Option<List<Plain<String>, IDS_MAX>>,
}

fn is_owner(call: &Call) -> bool {
    call.caller.permissions.include(Role::Owner.permissions())
}

fn show(call: &Call, work: &PausedWork) -> PausedWorkView {
    let review = match work.resumption {
        Resumption::Write(_) => None,
        Resumption::Review(advice) => Some(advice.to_owned()),
    };
    let name = is_owner(call).then(|| work.name.clone());
    PausedWorkView { id: work.id.clone(), kind: work.kind.to_owned(), name, review }
}

async fn read(call: Call) -> ApiResult<Json<PausedWorkList>> {
    let view = call.view(Reading::One).await?;
    let paused = call.api.paused_work(&view)?.iter().map(|work| show(&call, work)).collect();

    let list = PausedWorkList { paused, resumed: Vec::new() };
    Ok(Json::new(&list).read(&view))
}

fn check_resumable(all: &[PausedWork], id: &str) -> ApiResult<()> {
    let detail = match all.iter().find(|work| work.id == id).map(|work| &work.resumption) {
        Some(Resumption::Write(_)) => return Ok(()),
        Some(Resumption::Review(advice)) => format!("{id} needs a review: {advice}"),
        None => format!("{id:.64} is not paused: read the list again"),
    };
    Err(Problem::new(Code::InvalidTransition, detail))
}

async fn resume(call: Call, Valid(given): Valid<WorkResumption>) -> ApiResult<Json<PausedWorkList>> {
    if !is_owner(&call) {
        return Err(Problem::new(Code::Forbidden, "only an owner can resume work after a restore"));
    }

    let all = call.api.paused_work(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    for id in given.ids.iter().flatten() {
        check_resumable(&all, id)?;
    }

    let mut list = PausedWorkList::default();
    let mut requests = Vec::new();
    for work in all {
        let shown = show(&call, &work);
        let is_chosen = given.ids.as_ref().is_none_or(|ids| ids.contains(&work.id));
        match work.resumption {
            Resumption::Write(request) if is_chosen => {
                requests.push(request);
                list.resumed.push(shown);
            }
            Resumption::Write(_) | Resumption::Review(_) => list.paused.push(shown),
        }
    }

    let reply = Json::new(&list);
    if requests.is_empty() {
        return Ok(reply);
    }
    let written = call.write_once(Command::Documents(requests)).await?;
    Ok(reply.written(&written))
}
