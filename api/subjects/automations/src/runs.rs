//! `/automation-runs`: what has run for which order, and the decisions of staff about failures.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint, Later, NoBody},
    request::{headers::Reading, parameters},
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::{about, id},
        typed::Json,
    },
};
use agora_domain::{
    automations::{Automation, AutomationRun, AutomationRunAction},
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use crate::form::check_within;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/automation-runs", Access::Shop, "listAutomationRuns", list)
            .needs(Permission::OrdersRead)
            .about("Lists the runs of automations, newest first.")
            .reads(&["order_no", "automation_id", "failed", "limit", "cursor"])
            .describes(|name| match name {
                "failed" => Some(parameters::switch("1 selects those that wait for staff.")),
                "automation_id" => Some(about(id(DocumentId::<Automation>::PREFIX), "Selects by automation.")),
                _ => None,
            }),
        documents::read::<AutomationRun>("/api/v2/automation-runs/{automation_run_id}", "getAutomationRun")
            .needs(Permission::OrdersRead)
            .about("Returns a run of an automation."),
        Endpoint::write(Method::POST, "/api/v2/automation-runs/{automation_run_id}/retry", "retryAutomationRun", retry)
            .needs(Permission::OrdersWrite)
            .about("Continues a failed run at its next step. The client also needs the automation's permissions.")
            .may_fail_with(&[Code::InvalidTransition]),
        Endpoint::write(Method::POST, "/api/v2/automation-runs/{automation_run_id}/stop", "stopAutomationRun", stop)
            .needs(Permission::OrdersWrite)
            .about("Ends a waiting or failed run. Its earlier steps remain in effect."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ListedAutomationRun {
    #[serde(flatten)]
    run: DocumentView<AutomationRun>,
    order_no: String,
    short_no: String,
}

/// Returns the lists that must all contain a run, the shortest first.
fn lists_in_query(call: &Call) -> ApiResult<Vec<ListKey>> {
    let query = call.query()?;
    let parse = |text: &str| DocumentId::<Automation>::parse_prefixed(text).ok();
    let lists = [
        call.order_in_query()?.map(AutomationRun::of_order),
        query.read_switch("failed", "runs that wait for staff")?.then_some(AutomationRun::FAILED),
        query.read_given("automation_id", "an id such as aut_01…", parse)?.map(AutomationRun::of_automation),
        Some(ListKey::ALL),
    ];
    Ok(lists.into_iter().flatten().collect())
}

async fn list(call: Call) -> ApiResult<Json<PageView<ListedAutomationRun>>> {
    let lists = lists_in_query(&call)?;
    documents::sorted_page_of::<AutomationRun, _>(&call, lists[0], true, |view, document| {
        if !lists.iter().all(|key| document.keys.contains(key)) {
            return Ok(None);
        }

        let run: AutomationRun = document.read()?;
        Ok(Some(ListedAutomationRun {
            order_no: run.order_id.number(),
            short_no: view.short_number(run.order_id)?,
            run: DocumentView::with(run, document, document.index),
        }))
    })
    .await
}

async fn retry(mut call: Call, body: Later<NoBody>) -> ApiResult<Json<DocumentView<AutomationRun>>> {
    let view = call.view(Reading::One).await?;
    let id = path_id::<AutomationRun>(&call)?;
    let run: AutomationRun = documents::find(&view, id)?.read()?;
    if let Some(automation) = view.content::<Automation>(run.automation_id.uid())? {
        check_within(&call, &automation)?;
    }
    drop(view);

    body.receive(&mut call).await?;
    perform(&call, id, AutomationRunAction::Retry).await
}

async fn stop(call: Call, id: DocumentId<AutomationRun>, _: NoBody) -> ApiResult<Json<DocumentView<AutomationRun>>> {
    perform(&call, id, AutomationRunAction::Stop).await
}

async fn perform(
    call: &Call,
    id: DocumentId<AutomationRun>,
    action: AutomationRunAction,
) -> ApiResult<Json<DocumentView<AutomationRun>>> {
    documents::shown(&call.write(DocumentRequest::perform::<AutomationRun>(id.uid(), &action)).await?)
}
