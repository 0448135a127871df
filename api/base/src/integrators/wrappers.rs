//! Gives external ids and metadata to the endpoints that create, change, read and list a resource.

use std::sync::Arc;

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    AUDIT_LEVEL, ErrorText, Uid,
    annotation::{AnnotatedKind, Annotation, AnnotationChange},
    command::BATCH_ORDERS_MAX,
    document::ListKey,
};
use http::{Method, header::IF_NONE_MATCH};
use serde_json::{Value, json};

use super::{
    annotations::object_of,
    fields::{self, AnnotationPatch, ShownAnnotation},
    products::products_with,
    resources::{AnnotatedResource, RESOURCES},
};
use crate::{
    access::identity,
    endpoint::{Call, Endpoint, Handler},
    request::{as_of, body::fields_if_any, check::Check, cursor::Cursor, headers::Reading},
    response::{
        page::{CountView, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, FieldError, Problem, Success},
        reply::Reply,
    },
    state::ApiState,
};

const QUOTED_FIELDS: [&str; 2] = ["\"external_id\"", "\"metadata\""];
/// The parameters of lists that select nothing.
const PAGE_PARAMETERS: [&str; 6] = ["external_id", "limit", "cursor", "count", "sort", "expand"];

pub fn wrap(mut endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
    for resource in &RESOURCES {
        let reading = endpoints.iter().find(|endpoint| endpoint.operation == resource.read.0);
        let reading = reading.expect("every annotated resource can be read").clone();
        let one = reading.handler();

        for endpoint in &mut endpoints {
            let gives = endpoint.response_name().filter(|_| endpoint.method == Method::GET);
            if endpoint.request_name() == Some(resource.creation) {
                *endpoint = endpoint.clone().body_also::<AnnotationPatch>().returns_also::<ShownAnnotation>();
                endpoint.wrap(move |call, next| create(call, next, resource.kind));
            } else if endpoint.request_name() == Some("NewOrders") && resource.kind == AnnotatedKind::Order {
                endpoint.wrap(create_orders);
            } else if Some(endpoint.operation) == resource.plain_patch {
                endpoint.response.clone_from(&reading.response);
                let one = Arc::clone(&one);
                endpoint.wrap(move |call, next| plain_patch(call, next, Arc::clone(&one), resource));
            } else if gives == Some(resource.schema) {
                *endpoint = endpoint.clone().returns_also::<ShownAnnotation>();
                endpoint.wrap(move |call, next| read(call, next, resource));
            } else if gives == Some(resource.page_schema) {
                let (one, names) = (Arc::clone(&one), endpoint.query);
                endpoint.wrap(move |call, next| list(call, next, Arc::clone(&one), resource, names));
            } else if resource.patch.is_some() && endpoint.request_name() == resource.patch {
                *endpoint = endpoint.clone().body_also::<AnnotationPatch>();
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
    let Some(mut given) = fields_if_any(call.peek_body().await?, &QUOTED_FIELDS) else {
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
        let read = fields::read(&mut check, "", kind, external_id, metadata);
        change = Some(check.done(Some(read))?);
        call.replace_body(json!(given).to_string());
    }
    if is_product && let Some(id) = unique_product_id(call, given.get("external_id"), change.is_some())? {
        change.get_or_insert_with(|| AnnotationChange::none(kind)).external_id = Some(id);
    }
    Ok(change)
}

async fn create(mut call: Call, next: Handler, kind: AnnotatedKind) -> ApiResult<Reply> {
    let Some(change) = take_change(&mut call, kind).await?.map(without_removals) else { return next(call).await };
    if change == AnnotationChange::none(kind) {
        return next(call).await;
    }
    let annotation = of_new_object(&change)?;
    call.annotation = Some(Box::new(change));
    let reply = next(call).await?;
    with_fields(reply, &annotation).await
}

async fn create_orders(mut call: Call, next: Handler) -> ApiResult<Reply> {
    let Some(mut given) = fields_if_any(call.peek_body().await?, &QUOTED_FIELDS) else { return next(call).await };
    let (mut check, mut changes) = (Check::default(), Vec::new());
    for (row, order) in given.get_mut("orders").and_then(Value::as_array_mut).into_iter().flatten().enumerate() {
        let mut take = |name: &str| order.as_object_mut().and_then(|order| order.remove(name));
        let (external_id, metadata) = (take("external_id"), take("metadata"));
        if (external_id.is_some() || metadata.is_some()) && !is_of_shop(&call) {
            return Err(forbidden());
        }
        let change = fields::read(&mut check, &format!("/orders/{row}"), AnnotatedKind::Order, external_id, metadata);
        // The handler rejects a longer batch.
        changes.extend((row < BATCH_ORDERS_MAX).then(|| without_removals(change)));
    }
    let changes = check.done(Some(changes))?;
    call.replace_body(Value::Object(given).to_string());
    if !changes.iter().any(AnnotationChange::is_stored) {
        return next(call).await;
    }
    let annotations = changes.iter().map(of_new_object).collect::<ApiResult<Vec<_>>>()?;
    call.batch_annotations = changes;
    let mut reply = next(call).await?;
    let mut body = json_of(&mut reply).await?;
    for (result, annotation) in body["results"].as_array_mut().into_iter().flatten().zip(&annotations) {
        if let Some(order) = result.get_mut("order") {
            fields::show(order, annotation);
        }
    }
    Ok(reply.with_body(body.to_string()))
}

fn without_removals(mut change: AnnotationChange) -> AnnotationChange {
    change.clears_metadata = false;
    change.external_id.take_if(|id| id.is_empty());
    change.metadata.retain(|_, value| !value.is_empty());
    change
}

/// The response to a creation is made from the request, so that a retry gets the same.
fn of_new_object(change: &AnnotationChange) -> ApiResult<Annotation> {
    Ok(Annotation::empty(change.kind, Uid(0)).changed(change).map_err(|refusal| Problem::from(&refusal))?)
}

/// `next` changes the annotation. The response has what `one` then returns.
async fn plain_patch(
    call: Call,
    next: Handler,
    one: Handler,
    resource: &'static AnnotatedResource,
) -> ApiResult<Reply> {
    let mut reading = call.for_reading();
    // Headers such as `If-None-Match` and `Consistency` do not apply to a write.
    reading.headers.clear();
    let written = next(call).await?;
    let mut shown = read(reading, one, resource).await.map_err(Problem::after_write)?;
    Ok(written.with_body(shown.take_body().await?))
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
    let annotation =
        identity::read(&api, Consistency::Local, Some(index)).await?.annotation_as_of(kind, object, index)?;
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

/// Reads one resource or a page, and adds the annotations, unless it shows the past.
async fn read(call: Call, next: Handler, resource: &'static AnnotatedResource) -> ApiResult<Reply> {
    if !is_of_shop(&call) || as_of::is_given(&call)? {
        return next(call).await;
    }
    let api = call.api.clone();
    let again = call.headers.contains_key(IF_NONE_MATCH).then(|| Box::new(call.for_reading()));
    let reply = next(call).await?;
    let again = again.filter(|_| reply.is_not_modified());
    match again {
        Some(again) => Box::pin(revalidate(*again, next, resource, reply)).await,
        None => with_annotations(&api, resource.kind, reply).await,
    }
}

/// The handler has found the object unchanged, but its annotation has a version of its own.
async fn revalidate(
    mut call: Call,
    next: Handler,
    resource: &'static AnnotatedResource,
    unchanged: Reply,
) -> ApiResult<Reply> {
    let (api, kind) = (call.api.clone(), resource.kind);
    if let Ok(object) = object_of(&call, resource) {
        let stored = api.shop.read_local()?.document::<Annotation>(kind.annotation_id(object).into())?;
        let unchanged = unchanged.annotated(stored.map_or(0, |document| document.version));
        if unchanged.is_known(&call.headers) {
            return Ok(unchanged);
        }
    }
    let headers = call.headers.clone();
    call.headers.remove(IF_NONE_MATCH);
    let reply = next(call).await?;
    let reply = with_annotations(&api, kind, reply).await?;
    Ok(if reply.is_known(&headers) { reply.into_not_modified() } else { reply })
}

async fn with_annotations(api: &ApiState, kind: AnnotatedKind, mut reply: Reply) -> ApiResult<Reply> {
    if !reply.is_json() || !has_annotations(&api.shop.read_local()?) {
        return Ok(reply);
    }
    let mut body = json_of(&mut reply).await?;
    let rows = api.shop.read_local()?;
    if let Some(page) = body.get_mut("data").and_then(Value::as_array_mut) {
        for item in page {
            annotate(&rows, kind, item)?;
        }
    } else {
        reply = reply.annotated(annotate(&rows, kind, &mut body)?);
    }
    Ok(reply.with_body(body.to_string()))
}

fn has_annotations(rows: &ReadView) -> bool {
    rows.document_ids::<Annotation>(ListKey::ALL, None, false).next().is_some()
}

/// Returns the version of the annotation, or 0 if there is none.
fn annotate(rows: &ReadView, kind: AnnotatedKind, item: &mut Value) -> ApiResult<u64> {
    let object = item["id"].as_str().and_then(|id| id.strip_prefix(kind.id_prefix())?.parse::<Uid>().ok());
    let Some(object) = object else { return Ok(0) };
    let Some(document) = rows.document::<Annotation>(kind.annotation_id(object).into())? else { return Ok(0) };
    let annotation: Annotation = document.read()?;
    fields::show(item, &annotation);
    Ok(document.version)
}

/// With `external_id`, the page has what `one` returns. `names` are the parameters of the list.
async fn list(
    call: Call,
    next: Handler,
    one: Handler,
    resource: &'static AnnotatedResource,
    names: &'static [&'static str],
) -> ApiResult<Reply> {
    let kind = resource.kind;
    // An empty id finds nothing: a program that lacks an id must not get other objects.
    let wanted = call.query()?.get("external_id").map(str::to_owned);
    let Some(wanted) = wanted else { return read(call, next, resource).await };
    if !is_of_shop(&call) {
        return Err(forbidden());
    }

    let query = call.query()?;
    if let Some(other) = names.iter().find(|name| !PAGE_PARAMETERS.contains(*name) && query.given(name).is_some()) {
        // Only the handler of orders can select by external id itself.
        if kind == AnnotatedKind::Order {
            return read(call, next, resource).await;
        }
        let message = ErrorText::new("external_id allows no other filter: leave out {other}").with("other", other);
        return Err(Problem::invalid(FieldError::parameter(*other, "INVALID", message)));
    }

    let list_name = format!("{} with external_id {wanted}", kind.as_str());
    let limit = query.limit()?;
    let cursor = call.cursor(&query, &list_name)?;
    let is_counted = is_counted(&query)?;
    let (owner, index, staleness) = {
        let rows = call.view_from(Reading::One, cursor.map_or(0, |cursor| cursor.index)).await?;
        (rows.by_external_id(kind, &wanted)?, rows.index(), rows.staleness())
    };
    let mut found: Vec<Uid> = if kind == AnnotatedKind::Product {
        products_with(&call, index, &wanted).await?
    } else {
        owner.into_iter().collect()
    };
    let count = is_counted.then_some(CountView { value: found.len() as u64, exact: true });
    found.retain(|object| cursor.is_none_or(|cursor| object.0 > cursor.after));
    let has_more = found.len() > limit;
    found.truncate(limit);
    let last = found.last().filter(|_| has_more);
    let next_cursor = last.map(|last| call.api.cursors.seal(&list_name, Cursor { after: last.0, index }));
    let mut data = Vec::new();
    for object in found {
        let mut reading = call.for_reading();
        reading.set_param(resource.read.1, kind.id_text(object));
        reading.headers.remove(IF_NONE_MATCH);
        let mut reply = read(reading, Arc::clone(&one), resource).await?;
        data.push(json_of(&mut reply).await?);
    }
    let page = PageView { data, has_more, next_cursor, as_of_index: index };
    Ok(Reply::json(Success::Ok, &CountedPageView { page, count }).read(index, staleness))
}

async fn json_of(reply: &mut Reply) -> ApiResult<Value> {
    serde_json::from_slice(&reply.take_body().await?).map_err(Problem::storage)
}
