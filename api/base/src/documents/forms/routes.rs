//! The endpoints and schemas that the kinds of rules have in common.

use agora_actors::ReadView;
use agora_domain::{
    Command, Document, Uid,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
};
use http::Method;
use serde_json::{Value, json};

use super::{
    form::{STATUSES, SchemaPurpose, form_schema},
    reader::Form,
    write::RuleWrite,
};
use crate::{
    access::auth::Access,
    documents::{self, DocumentView, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    request::{headers::Reading, parameters},
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::of,
    },
};

/// Returns the counters of a rule. They are not part of the rule itself, because they change without
/// a new version.
type ReadUsage<T> = fn(&ReadView, Uid, &T) -> ApiResult<Value>;

/// Returns the schemas `{name}`, `New{name}`, `{name}Patch`, `{name}Page` and `{name}Usage`.
pub fn schemas<T: DocumentBody>(form: &Form<T>, name: &str, usage: Option<Value>) -> Value {
    let fields = (form.fields)();
    let mut all = json!({
        name: documents::schema::<T>(form_schema(&fields, SchemaPurpose::Response)),
        format!("New{name}"): form_schema(&fields, SchemaPurpose::New),
        format!("{name}Patch"): form_schema(&fields, SchemaPurpose::Patch),
        format!("{name}Page"): page::schema(name),
    });
    if let Some(usage) = usage {
        let usage_name = format!("{name}Usage");
        all[name]["properties"]["usage"] = of(&usage_name);
        all[usage_name] = usage;
    }
    all
}

/// `POST …`: creates a rule.
pub fn create<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    create_by(form, path, operation, |_, content| {
        let operation = DocumentOperation::Create(content);
        Command::Document(DocumentRequest { kind: T::KIND.number, id: None, if_version: None, operation })
    })
}

/// `POST …`: creates a rule with a command of its own, which receives the content as JSON.
pub fn create_by<T: DocumentBody>(
    form: &'static Form<T>,
    path: &'static str,
    operation: &'static str,
    command: fn(&Call, String) -> Command,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |mut call: Call| async move {
        let write = RuleWrite::receive(&mut call, None).await?;
        let written = write.submit(&call, |write| Ok(command(&call, json_text(&write.content(form)?)))).await?;
        let document = written_document(&written)?;
        let location = format!("{path}/{}", DocumentId::<T>::from(document.id));
        Ok(show_written::<T>(&written, document, Success::Created)?.at(location))
    })
}

/// `PATCH …/{…_id}`: changes some fields, and checks the rule that results.
pub fn patch<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    Endpoint::write(Method::PATCH, path, operation, move |mut call: Call| async move {
        let id = path_id::<T>(&call)?.uid();
        let write = RuleWrite::receive(&mut call, Some(id)).await?;
        let written = write.submit(&call, |write| write.patch(form).map(Command::Document)).await?;
        show_written::<T>(&written, written_document(&written)?, Success::Ok)
    })
    .versioned()
}

/// `GET …`: lists rules, oldest first.
pub fn list<T: DocumentBody>(
    form: &Form<T>,
    path: &'static str,
    operation: &'static str,
    usage: Option<ReadUsage<T>>,
) -> Endpoint {
    let endpoint = Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let statuses = wanted_statuses(&call, STATUSES)?;
        let show = |rows: &ReadView, document: &Document| {
            let rule: T = document.read()?;
            let usage = usage.map(|usage| usage(rows, document.id, &rule)).transpose()?;
            let mut item = json!(DocumentView::with(rule, document, document.index));
            if let Some(usage) = usage {
                item["usage"] = usage;
            }
            Ok(has_status(&item, &statuses).then_some(item))
        };
        documents::page::<T, _>(&call, ListKey::ALL, show).await
    });
    let can_pause = (form.fields)().iter().any(|field| field.name == "status");
    let endpoint = endpoint.describes(|name| (name == "status_in").then(|| parameters::statuses(STATUSES)));
    endpoint.reads(if can_pause { &["limit", "cursor", "status_in"] } else { &["limit", "cursor"] })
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
pub fn usage<T: DocumentBody>(path: &'static str, operation: &'static str, usage: ReadUsage<T>) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let id = path_id::<T>(&call)?;
        let rows = call.view(Reading::One).await?;
        let document = documents::find(&rows, id)?;
        let body = usage(&rows, document.id, &document.read()?)?;
        Ok(Reply::json(Success::Ok, &body).read(rows.index(), rows.staleness()))
    })
}
