//! `…/annotation`: reads and changes the external id and the metadata of an object.

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    AccountId, Command, ErrorText, OrderId, SkuId, Uid,
    annotation::{AnnotatedKind, Annotation, AnnotationChange},
    catalogue::Product,
    document::{CodedRefusal, DocumentRequest, RefusalCode},
    fulfilment::Shipment,
    payments::Refund,
};
use http::{Method, header::IF_MATCH};
use serde_json::json;

use super::{
    fields::{self, AnnotationPatch},
    resources::{AnnotatedResource, RESOURCES},
};
use crate::{
    access::{auth::Access, identity},
    endpoint::{Call, Endpoint, SentBody},
    request::{
        check::Check,
        headers::{self, Expected, Reading},
        inputs::Omittable,
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
};

pub fn endpoints() -> Vec<Endpoint> {
    let of_resource = |resource: &'static AnnotatedResource| {
        let (path, reading, changing) = resource.annotation;
        let patch = |path: &'static str, operation: &'static str| {
            Endpoint::write(Method::PATCH, path, operation, move |call: Call, sent: SentBody<AnnotationPatch>| {
                change(call, sent, resource)
            })
            .needs(resource.write_permission)
            .about("Changes its external id, or some keys of its metadata.")
            .may_fail_with(&[Code::VersionMismatch])
        };
        let get = Endpoint::get(path, Access::Shop, reading, move |call: Call| read(call, resource))
            .needs(resource.kind.read_permission())
            .about("Returns its external id and its metadata.");
        // Its wrapper responds with the resource, and declares that.
        let plain = resource.plain_patch.map(|name| patch(path.trim_end_matches("/annotation"), name));
        [get, patch(path, changing)].into_iter().chain(plain)
    };
    RESOURCES.iter().flat_map(of_resource).collect()
}

async fn read(call: Call, resource: &'static AnnotatedResource) -> ApiResult<Json<Annotation>> {
    let object = object_of(&call, resource)?;
    let rows = call.view(Reading::One).await?;
    Ok(Json::new(&find(&rows, resource.kind, object)?).read(&rows))
}

async fn change(
    call: Call,
    sent: SentBody<AnnotationPatch>,
    resource: &'static AnnotatedResource,
) -> ApiResult<Json<Annotation>> {
    let (kind, object) = (resource.kind, object_of(&call, resource)?);
    let AnnotationPatch { external_id: Omittable(external_id), metadata: Omittable(metadata) } = sent.parse()?;
    let mut check = Check::default();
    if external_id.is_none() && metadata.is_none() {
        check.wrong(format_args!(""), "REQUIRED", "must have at least one field");
    }
    let change = fields::read(&mut check, "", kind, external_id, metadata);
    let change = check.done(Some(change))?;
    let before = identity::read(&call.api, Consistency::Linearizable, None).await?;
    find(&before, kind, object)?;
    if call.headers.contains_key(IF_MATCH) && !call.is_retry(&before)? {
        check_version(&before, kind, object, &headers::if_match(&call.headers)?)?;
    }
    drop(before);
    let written = call.write(command(object, change)).await?;
    let rows = identity::read(&call.api, Consistency::Local, Some(written.index)).await;
    let annotation = rows.and_then(|rows| find(&rows, kind, object)).map_err(Problem::after_write)?;
    Ok(Json::new(&annotation).written(&written))
}

/// The change leaves the object's version alone, so it commutes with one that follows this check.
fn check_version(rows: &ReadView, kind: AnnotatedKind, object: Uid, expected: &Expected) -> ApiResult<()> {
    if *expected == Expected::Any {
        return Ok(());
    }
    let current = match kind {
        AnnotatedKind::Order => rows.order(OrderId(object))?.map_or(0, |order| order.version()),
        AnnotatedKind::Shipment => rows.document::<Shipment>(object.into())?.map_or(0, |document| document.version),
        AnnotatedKind::Refund => rows.document::<Refund>(object.into())?.map_or(0, |document| document.version),
        AnnotatedKind::Customer | AnnotatedKind::Product | AnnotatedKind::Sku => {
            let message = ErrorText::new("to compare a version, send these fields in the PATCH of the {kind}")
                .with("kind", kind.as_str());
            return Err(Problem::invalid(FieldError::header("If-Match", "INVALID", message)));
        }
    };
    let expected = expected.choose(current);
    if expected == current {
        return Ok(());
    }
    let detail = format!("expected version {expected}, current version {current}: read the resource again");
    let details = json!({"expected_version": expected, "current_version": current});
    Err(Box::new(Problem::from(&CodedRefusal::new(RefusalCode::VersionMismatch, detail, &details))))
}

fn command(object: Uid, change: AnnotationChange) -> Command {
    let change = Box::new(change);
    if change.kind != AnnotatedKind::Product || change.external_id.is_none() {
        return Command::Annotate { object, change };
    }
    let request = DocumentRequest::patch::<Product>(object, &json!({"external_id": change.external_id}));
    Command::Annotated { command: Box::new(Command::Document(request)), change }
}

pub fn object_of(call: &Call, resource: &AnnotatedResource) -> ApiResult<Uid> {
    let (kind, text) = (resource.kind, call.param(resource.read.1));
    let bare = text.strip_prefix(kind.id_prefix()).or((kind == AnnotatedKind::Order).then_some(text));
    let object = bare.and_then(|bare| bare.parse::<Uid>().ok());
    object.ok_or_else(|| Problem::not_found(kind.as_str(), text.chars().take(80).collect::<String>()))
}

/// Returns the annotation of an object that exists.
fn find(rows: &ReadView, kind: AnnotatedKind, object: Uid) -> ApiResult<Annotation> {
    let stored = rows.content::<Annotation>(kind.annotation_id(object))?;
    let mut annotation = stored.unwrap_or_else(|| Annotation::empty(kind, object));
    let exists = match kind {
        AnnotatedKind::Order => rows.order(OrderId(object))?.is_some(),
        AnnotatedKind::Customer => rows.account(AccountId(object))?.is_some(),
        AnnotatedKind::Product => {
            let product = rows.content::<Product>(object)?;
            annotation.external_id = product.as_ref().and_then(|product| product.external_id.clone());
            product.is_some()
        }
        AnnotatedKind::Sku => rows.sku(SkuId(object))?.is_some(),
        AnnotatedKind::Shipment => rows.document::<Shipment>(object.into())?.is_some(),
        AnnotatedKind::Refund => rows.document::<Refund>(object.into())?.is_some(),
    };
    if exists { Ok(annotation) } else { Err(Problem::not_found(kind.as_str(), annotation.object_id)) }
}
