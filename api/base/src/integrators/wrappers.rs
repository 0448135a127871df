//! Gives external ids and metadata to the endpoints that create, change, read and list a resource.

use std::sync::Arc;

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    AUDIT_LEVEL, Uid,
    annotation::{AnnotatedKind, Annotation, AnnotationChange},
    document::ListKey,
};
use http::{Method, header::IF_NONE_MATCH};
use serde_json::{Value, json};

use super::{
    annotations::object_of,
    fields,
    resources::{AnnotatedResource, RESOURCES},
};
use crate::{
    access::identity,
    endpoint::{Call, Endpoint, Handler},
    request::{body::fields_if_any, check::Check, headers::Reading},
    response::{
        page::{CountView, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, FieldError, Problem, Success, WasApplied},
        reply::Reply,
    },
};

/// The parameters of lists that select nothing.
const PAGE_PARAMETERS: [&str; 6] = ["external_id", "limit", "cursor", "count", "sort", "expand"];

pub fn wrap(mut endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
    for resource in &RESOURCES {
        let one = endpoints.iter().find(|endpoint| endpoint.operation == resource.read.0).map(Endpoint::handler);
        let one = one.expect("every annotated resource can be read");
        for endpoint in &mut endpoints {
            let gives = endpoint.gives.map(|(schema, _)| schema).filter(|_| endpoint.method == Method::GET);
            if endpoint.takes == Some(resource.creation.0) {
                endpoint.wrap(move |call, next| create(call, next, resource.kind));
            } else if gives == Some(resource.schema) {
                endpoint.wrap(move |call, next| read(call, next, resource.kind));
            } else if gives == Some(resource.page_schema) {
                let (one, names) = (Arc::clone(&one), endpoint.query);
                endpoint.wrap(move |call, next| list(call, next, Arc::clone(&one), resource, names));
            } else if resource.patch.is_some() && endpoint.takes == resource.patch {
                endpoint.wrap(move |call, next| patch(call, next, resource));
            }
        }
    }
    endpoints
}

/// Buyers and other clients of one account neither see nor write annotations.
fn is_of_shop(call: &Call) -> bool {
    call.caller.account.is_none()
}

fn forbidden() -> Box<Problem> {
    Problem::new(Code::Forbidden, "only the shop's staff and programs can use external_id and metadata")
}

/// Removes the two fields from the body, except a product's external id, which is its own field.
async fn take_change(call: &mut Call, kind: AnnotatedKind) -> ApiResult<Option<AnnotationChange>> {
    let Some(mut given) = fields_if_any(call.peek_body().await?, &["\"external_id\"", "\"metadata\""]) else {
        return Ok(None);
    };
    let is_product = kind == AnnotatedKind::Product;
    let (external_id, metadata) =
        (if is_product { None } else { given.remove("external_id") }, given.remove("metadata"));
    let mut change = None;
    if external_id.is_some() || metadata.is_some() {
        if !is_of_shop(call) {
            return Err(forbidden());
        }
        let mut check = Check::default();
        let read = fields::read(&mut check, kind, external_id, metadata);
        change = Some(check.done(Some(read))?);
        call.replace_body(json!(given).to_string());
    }
    if is_product && let Some(id) = unique_product_id(call, given.get("external_id"), change.is_some())? {
        change.get_or_insert_with(|| AnnotationChange::none(kind)).external_id = Some(id);
    }
    Ok(change)
}

async fn create(mut call: Call, next: Handler, kind: AnnotatedKind) -> ApiResult<Reply> {
    let Some(mut change) = take_change(&mut call, kind).await? else { return next(call).await };
    change.clears_metadata = false;
    change.external_id.take_if(|id| id.is_empty());
    change.metadata.retain(|_, value| !value.is_empty());
    if change == AnnotationChange::none(kind) {
        return next(call).await;
    }
    // The response is made from the request, so that a retry gets the same.
    let annotation = Annotation::empty(kind, Uid(0)).changed(&change).map_err(|refusal| Problem::from(&refusal))?;
    call.annotation = Some(Box::new(change));
    let reply = next(call).await?;
    with_fields(reply, &annotation).await
}

async fn patch(mut call: Call, next: Handler, resource: &'static AnnotatedResource) -> ApiResult<Reply> {
    let (api, kind) = (call.api.clone(), resource.kind);
    let change = take_change(&mut call, kind).await?;
    let is_shown = is_of_shop(&call)
        && (change.as_ref().is_some_and(AnnotationChange::is_stored) || has_annotations(&api.shop.read_local()?));
    let object = object_of(&call, resource).ok().filter(|_| is_shown);
    call.annotation = change.map(Box::new);
    let reply = next(call).await?;
    let Some((object, index)) = object.zip(reply.log_index()) else { return Ok(reply) };
    let rows = identity::read(&api, Consistency::Local, Some(index)).await;
    // The change was applied, so an error must not claim otherwise.
    let annotation = rows
        .and_then(|rows| Ok(rows.annotation_as_of(kind, object, index)?))
        .map_err(|problem| Box::new(Problem { applied: WasApplied::Unknown, ..*problem }))?;
    let Some(annotation) = annotation else { return Ok(reply) };
    with_fields(reply, &annotation).await
}

async fn with_fields(mut reply: Reply, annotation: &Annotation) -> ApiResult<Reply> {
    let mut body = json_of(&mut reply).await?;
    fields::show(&mut body, annotation);
    Ok(reply.with_body(body.to_string()))
}

/// Returns the external id of a product if it must be unique. Release 0.7 accepts a duplicate, so its
/// requests are only rejected in a shop that was set up.
fn unique_product_id(call: &Call, given: Option<&Value>, has_metadata: bool) -> ApiResult<Option<String>> {
    let is_unique = has_metadata || (call.require_level(AUDIT_LEVEL).is_ok() && call.api.shop.rules()?.is_set_up);
    Ok(given.and_then(Value::as_str).filter(|_| is_unique).map(str::to_owned))
}

/// Reads one resource or a page, and adds the annotations.
async fn read(mut call: Call, next: Handler, kind: AnnotatedKind) -> ApiResult<Reply> {
    if !is_of_shop(&call) {
        return next(call).await;
    }
    let api = call.api.clone();
    // An annotation changes without a new version of its object.
    if call.headers.contains_key(IF_NONE_MATCH) && has_annotations(&api.shop.read_local()?) {
        call.headers.remove(IF_NONE_MATCH);
    }
    let mut reply = next(call).await?;
    if !reply.is_json() || !has_annotations(&api.shop.read_local()?) {
        return Ok(reply);
    }
    let mut body = json_of(&mut reply).await?;
    let rows = api.shop.read_local()?;
    let items = if let Some(page) = body.get_mut("data").and_then(Value::as_array_mut) {
        page.iter_mut().try_for_each(|item| annotate(&rows, kind, item))
    } else {
        annotate(&rows, kind, &mut body)
    };
    items.map(|()| reply.with_body(body.to_string()))
}

fn has_annotations(rows: &ReadView) -> bool {
    rows.document_ids::<Annotation>(ListKey::ALL, None, false).next().is_some()
}

fn annotate(rows: &ReadView, kind: AnnotatedKind, item: &mut Value) -> ApiResult<()> {
    let object = item["id"].as_str().and_then(|id| id.strip_prefix(kind.id_prefix())?.parse::<Uid>().ok());
    if let Some(object) = object
        && let Some(annotation) = rows.content::<Annotation>(kind.annotation_id(object))?
    {
        fields::show(item, &annotation);
    }
    Ok(())
}

/// With `external_id`, the page has what `one` returns. `names` are the parameters of the list.
async fn list(
    mut call: Call,
    next: Handler,
    one: Handler,
    resource: &'static AnnotatedResource,
    names: &'static [&'static str],
) -> ApiResult<Reply> {
    let kind = resource.kind;
    // An empty id finds nothing: a program that lacks an id must not get other objects.
    let wanted = call.query()?.get("external_id").map(str::to_owned);
    let Some(wanted) = wanted else { return read(call, next, kind).await };
    if !is_of_shop(&call) {
        return Err(forbidden());
    }
    let is_counted = {
        let query = call.query()?;
        if let Some(other) = names.iter().find(|name| !PAGE_PARAMETERS.contains(*name) && query.given(name).is_some()) {
            let message = format!("external_id selects at most one {}: leave out {other}", kind.as_str());
            return Err(Problem::invalid(FieldError::parameter(*other, "INVALID", message)));
        }
        query.limit()?;
        is_counted(&query)?
    };
    let (found, index, staleness) = {
        let rows = call.view(Reading::One).await?;
        (rows.by_external_id(kind, &wanted)?, rows.index(), rows.staleness())
    };
    let mut data = Vec::new();
    if let Some(object) = found {
        call.set_param(resource.read.1, kind.id_text(object));
        call.headers.remove(IF_NONE_MATCH);
        let mut reply = read(call, one, kind).await?;
        data.push(json_of(&mut reply).await?);
    }
    let count = is_counted.then_some(CountView { value: data.len() as u64, exact: true });
    let page = PageView { data, has_more: false, next_cursor: None, as_of_index: index };
    Ok(Reply::json(Success::Ok, &CountedPageView { page, count }).read(index, staleness))
}

async fn json_of(reply: &mut Reply) -> ApiResult<Value> {
    serde_json::from_slice(&reply.take_body().await?).map_err(Problem::storage)
}
