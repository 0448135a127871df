//! The endpoints that list rules and return their counters.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{page::PageView, problem::ApiResult, typed::Json},
};
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId, ListKey},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

const STATUSES: &[&str] = &["ACTIVE", "PAUSED"];

/// The parameters of a list whose rules cannot be paused.
pub const WITHOUT_STATUS: &[&str] = &["limit", "cursor"];

/// Returns the counters of a rule. They are not part of the rule itself, because they change without
/// a new version.
type ReadUsage<T, U> = fn(&ReadView, Uid, &T) -> ApiResult<U>;

/// A rule has one schema alone and in lists, so the endpoint that reads it declares this field.
#[derive(Serialize, JsonSchema)]
pub struct ListedUsage<U> {
    /// The counters. Only in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    usage: Option<U>,
}

#[derive(Serialize)]
#[serde(bound = "U: Serialize")]
struct ListedRule<T: DocumentBody, U> {
    #[serde(flatten)]
    rule: DocumentView<T>,
    #[serde(flatten)]
    counters: ListedUsage<U>,
}

/// `GET …`: lists rules, oldest first, with their counters if they have some.
pub fn list<T: DocumentBody, U: Serialize + 'static>(
    path: &'static str,
    operation: &'static str,
    usage: Option<ReadUsage<T, U>>,
) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let statuses = wanted_statuses(&call, STATUSES)?;
        let show = |rows: &ReadView, document: &Document| {
            let rule: T = document.read()?;
            let usage = usage.map(|usage| usage(rows, document.id, &rule)).transpose()?;
            let rule = DocumentView::with(rule, document, document.index);
            let item = json!(ListedRule { rule, counters: ListedUsage { usage } });
            Ok(has_status(&item, &statuses).then_some(item))
        };
        let page = documents::page_of::<T, _>(&call, ListKey::ALL, show).await?;
        Ok(Json::<PageView<DocumentView<T>>>::unchecked(page.into()))
    })
    .reads(&["limit", "cursor", "status_in"])
    .describes(|name| (name == "status_in").then(|| parameters::statuses(STATUSES)))
}

/// Returns the parameter `status_in`.
///
/// # Errors
/// 400 for a status that is not one of `known`.
pub fn wanted_statuses(call: &Call, known: &[&'static str]) -> ApiResult<Vec<&'static str>> {
    call.query()?.read_choices("status_in", known, |status| status)
}

/// Whether an item of a list has one of the wanted statuses. If there are none, all are wanted.
pub fn has_status(item: &Value, wanted: &[&str]) -> bool {
    wanted.is_empty() || wanted.iter().any(|status| item["status"] == *status)
}

/// `GET …/{…_id}/usage`: returns the counters of a rule.
pub fn usage<T: DocumentBody, U: Serialize + JsonSchema + 'static>(
    path: &'static str,
    operation: &'static str,
    usage: ReadUsage<T, U>,
) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call, id: DocumentId<T>| async move {
        let rows = call.view(Reading::One).await?;
        let document = documents::find(&rows, id)?;
        let body = usage(&rows, document.id, &document.read()?)?;
        Ok(Json::new(&body).read(&rows))
    })
}
