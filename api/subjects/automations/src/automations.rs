//! `/automations`. The client that saves one answers for it from then on.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, SentBody},
    forms::{NewBody, PatchBody, RuleWrite},
    request::headers::Expected,
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        text::Trace,
        typed::{Created, Json},
    },
};
use agora_domain::{
    Command,
    automations::Automation,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use crate::{
    form::{FORM, PATCH_FORM, check_within},
    obstacles::{AutomationObstacle, obstacle_of},
};

const AUTOMATIONS: &str = "/api/v2/automations";
const AUTOMATION: &str = "/api/v2/automations/{automation_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, AUTOMATIONS, "createAutomation", create)
            .needs(Permission::OrdersWrite)
            .about("Creates an automation for later events. The client also needs the permission of each step."),
        Endpoint::get(AUTOMATIONS, Access::Shop, "listAutomations", list)
            .needs(Permission::OrdersRead)
            .about("Lists automations, oldest first, each with what keeps it from working.")
            .reads(&["limit", "cursor"]),
        documents::read::<Automation>(AUTOMATION, "getAutomation")
            .needs(Permission::OrdersRead)
            .about("Returns an automation."),
        Endpoint::write(Method::PATCH, AUTOMATION, "changeAutomation", change).needs(Permission::OrdersWrite).about(
            "Changes an automation. Unless it only pauses it, the client needs its permissions and takes it over.",
        ),
        documents::delete::<Automation>(AUTOMATION, "deleteAutomation")
            .needs(Permission::OrdersWrite)
            .about("Deletes an automation. Its runs take no further step, and its holds remain."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ListedAutomation {
    #[serde(flatten)]
    automation: DocumentView<Automation>,
    /// The reason why an active automation cannot do all its work.
    obstacle: Option<AutomationObstacle>,
}

async fn list(call: Call) -> ApiResult<Json<PageView<ListedAutomation>>> {
    documents::page_of::<Automation, _>(&call, ListKey::ALL, |view, document| {
        let content: Automation = document.read()?;
        let obstacle = obstacle_of(&call.api, view, &content)?;
        Ok(Some(ListedAutomation { automation: DocumentView::with(content, document, document.index), obstacle }))
    })
    .await
}

/// Returns the content with the client as its manager.
fn managed(call: &Call, automation: Automation) -> ApiResult<Automation> {
    check_within(call, &automation)?;
    let lineage = Trace(call.api.lineage().unwrap_or_default()).to_string();
    Ok(Automation { managed_by: call.principal().public_name(), lineage, ..automation })
}

async fn create(call: Call, sent: SentBody<NewBody<Automation>>) -> ApiResult<Created<DocumentView<Automation>>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let command = |write: &RuleWrite| Ok(DocumentRequest::create(&managed(&call, write.content(&FORM)?)?).into());
    documents::created(&write.submit(&call, command).await?, AUTOMATIONS)
}

async fn change(
    call: Call,
    id: DocumentId<Automation>,
    expected: Expected,
    sent: SentBody<PatchBody<Automation>>,
) -> ApiResult<Json<DocumentView<Automation>>> {
    let write = RuleWrite::changing(&call, id.uid(), expected, &sent).await?;
    let command = |write: &RuleWrite| {
        // Anybody who can change orders must be able to stop an automation that does harm.
        if write.given == json!({"status": "PAUSED"}) {
            let pause = DocumentOperation::Patch(write.given.to_string());
            return write.request::<Automation>(pause).map(Command::Document);
        }

        let request = write.patch(&PATCH_FORM)?;
        let DocumentOperation::Put(content) = &request.operation else { return Ok(request.into()) };
        write.replace_with(&managed(&call, Automation::parse(content).map_err(Problem::storage)?)?)
    };

    documents::shown(&write.submit(&call, command).await?)
}
