//! Writes the external id and the metadata of an object, alone or in the transaction that creates it.

use agora_domain::{
    Change, Document, DocumentCommand, Entity, Kind, OrderId, Rejection, Uid,
    annotation::{AnnotatedKind, Annotation, AnnotationChange},
    catalogue::Product,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentRequest, RefusalCode},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::{failed, refused},
        documents::{release_name, take_name, write_also},
    },
    ids::claim_id,
};

/// The API has checked that the object exists, and such objects are never removed.
pub(super) async fn request(checkout: &Checkout<'_>, object: Uid, change: &AnnotationChange) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Document(change.kind.annotation_id(object)), 0);
    write(checkout, object, change, &mut decided).await?;
    Ok(decided)
}

/// Annotates the object with which a transaction answers.
pub(super) async fn add(
    checkout: &Checkout<'_>,
    change: &AnnotationChange,
    mut decided: Decided,
) -> FlowResult<Decided> {
    let object = match &decided.outcome {
        Outcome::Order(id) => id.0,
        Outcome::Sku(id) => id.0,
        Outcome::Document(id) => *id,
        Outcome::Refused(_) => return Ok(decided),
        other => return Err(failed(format!("{other:?} cannot be annotated"))),
    };
    if let (AnnotatedKind::Product, Some(name)) = (change.kind, &change.external_id) {
        check_product_has(checkout, object, name, &decided)?;
    }
    if change.is_stored() {
        write(checkout, object, change, &mut decided).await?;
    }
    Ok(decided)
}

/// Refuses an order of a batch before it takes anything, if [`add_in_batch`] would be refused.
pub(super) fn check_in_batch<'a>(
    checkout: &Checkout<'_>,
    change: &AnnotationChange,
    earlier: impl Iterator<Item = (&'a AnnotationChange, &'a Result<OrderId, Rejection>)>,
) -> FlowResult<()> {
    let (kind, id) = (change.kind, Uid(0));
    let annotation = Annotation::empty(kind, id).changed(change).map_err(|refusal| Halt::Refuse(refusal.into(), 0))?;
    let command = DocumentCommand::Request {
        id,
        now_ms: checkout.now_ms,
        request: DocumentRequest::put(id, &annotation).if_version(0),
    };
    Document::decide(None, &command).map_err(|refusal| refused(refusal, 0))?;
    let Some(name) = &annotation.external_id else { return Ok(()) };
    let mut same = earlier.filter(|(other, _)| other.external_id == change.external_id);
    let in_batch = same.find_map(|(_, placed)| placed.as_ref().ok().map(|order| order.0));
    let view = checkout.view()?;
    match in_batch.or(view.by_external_id(kind, name)?) {
        Some(owner) => Err(Halt::Refuse(duplicate(kind, name, owner), view.index())),
        None => Ok(()),
    }
}

/// If another request has taken the external id since [`check_in_batch`], the batch begins again.
pub(super) async fn add_in_batch(
    checkout: &Checkout<'_>,
    order: OrderId,
    change: &AnnotationChange,
    decided: &mut Decided,
) -> FlowResult<()> {
    match (write(checkout, order.0, change, decided).await, &change.external_id) {
        (Err(Halt::Refuse(..)), Some(name)) => Err(Halt::NotNow(Kind::Claim, claim_id(&change.kind.realm(), name).0.0)),
        (written, _) => written,
    }
}

async fn write(
    checkout: &Checkout<'_>,
    object: Uid,
    change: &AnnotationChange,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (kind, id) = (change.kind, change.kind.annotation_id(object));
    let stored = checkout.view()?.document::<Annotation>(id.into())?;
    let before: Annotation = match &stored {
        Some(document) => document.read()?,
        None => Annotation::empty(kind, object),
    };
    let after =
        before.clone().changed(change).map_err(|refusal| Halt::Refuse(refusal.into(), checkout.rows.applied()))?;
    if stored.is_some() && after == before {
        return Ok(());
    }
    let request = DocumentRequest::put(id, &after).if_version(stored.map_or(0, |document| document.version));
    match write_also(checkout, id, &request, decided).await {
        // Another request has changed it since it was read. The next round merges with that change.
        Err(Halt::Refuse(Rejection::Coded(refusal), _)) if refusal.code == RefusalCode::VersionMismatch.as_str() => {
            return Err(Halt::NotNow(Kind::Document, id.0));
        }
        written => written?,
    }
    if before.external_id != after.external_id {
        let realm = kind.realm();
        if let Some(name) = &before.external_id {
            release_name(checkout, &realm, name, object, decided).await?;
        }
        if let Some(name) = &after.external_id {
            take_name(checkout, &realm, name, object, |owner| duplicate(kind, name, owner), decided).await?;
        }
    }
    Ok(())
}

/// Lets a product be found by its external id, unless another one is. Imports and programs of release
/// 0.7 may give several products the same.
pub(super) async fn index_product(
    checkout: &Checkout<'_>,
    id: Uid,
    before: Option<&Product>,
    after: &Product,
    decided: &mut Decided,
) -> FlowResult<()> {
    if checkout.journal.feature_level() < AUDIT_LEVEL {
        return Ok(());
    }
    let (kind, realm) = (AnnotatedKind::Product, AnnotatedKind::Product.realm());
    let old = before.and_then(|before| before.external_id.as_deref());
    if let Some(old) = old.filter(|old| after.external_id.as_deref() != Some(*old))
        && product_with(checkout, old)? == Some(id)
    {
        release_name(checkout, &realm, old, id, decided).await?;
    }
    let Some(name) = &after.external_id else { return Ok(()) };
    if product_with(checkout, name)?.is_some() {
        return Ok(());
    }
    match take_name(checkout, &realm, name, id, |owner| duplicate(kind, name, owner), decided).await {
        Err(Halt::Refuse(..)) => Ok(()),
        taken => taken,
    }
}

/// Refuses an external id that [`index_product`] has left to another product.
fn check_product_has(checkout: &Checkout<'_>, id: Uid, name: &str, decided: &Decided) -> FlowResult<()> {
    let claim = claim_id(&AnnotatedKind::Product.realm(), name);
    let is_taken_now = |change: &Change| matches!(change, Change::Claim(changed, _) if *changed == claim);
    if name.is_empty() || decided.changes.iter().any(is_taken_now) {
        return Ok(());
    }
    match product_with(checkout, name)? {
        Some(owner) if owner == id => Ok(()),
        Some(owner) => Err(Halt::Refuse(duplicate(AnnotatedKind::Product, name, owner), checkout.rows.applied())),
        None => Err(Halt::NotNow(Kind::Claim, claim.0.0)),
    }
}

fn product_with(checkout: &Checkout<'_>, name: &str) -> FlowResult<Option<Uid>> {
    Ok(checkout.view()?.by_external_id(AnnotatedKind::Product, name)?)
}

fn duplicate(kind: AnnotatedKind, name: &str, owner: Uid) -> Rejection {
    let owner = kind.id_text(owner);
    let detail = format!("external_id {name} is already used by {owner}");
    CodedRefusal::new(RefusalCode::DuplicateExternalId, detail, &json!({"code": name, "existing_id": owner})).into()
}
