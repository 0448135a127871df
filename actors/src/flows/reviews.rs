//! Every change of a review, together with the rating of its product.

use agora_domain::{
    Document, Order, OrderId,
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest, RefusalCode},
    id::PrefixedId,
    media::MediaFile,
    reviews::{ProductRating, Review, ReviewStatus},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::{again_if_refused, failed},
        documents::{self, write_also, written},
        rule_checks::refuse,
    },
    read::ReadView,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let DocumentOperation::Create(body) = &request.operation else { return change(checkout, request).await };
    let review = Review::parse(body).map_err(|error| failed(error.to_string()))?;
    let Some(order) = review.order_id else { return change(checkout, request).await };

    let request = of_buyer(checkout, order, review)?;
    match (change(checkout, &request).await, request.id) {
        (Err(halt), Some(earlier)) => Err(again_if_refused(halt, earlier)),
        (result, _) => result,
    }
}

async fn change(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (old, mut decided) = match request.id {
        Some(_) => {
            let (old, decided) = documents::begin::<Review>(checkout, request).await?;
            (Some(old), decided)
        }
        None => (None, documents::request(checkout, request).await?),
    };
    let new = written::<Review>(&decided)?.map(|(_, review)| review);
    let changed = new.as_ref().or(old.as_ref()).filter(|_| !decided.changes.is_empty());
    let Some(product) = changed.map(|review| review.product_id) else { return Ok(decided) };

    let id = ProductRating::id_of(product);
    let stored = checkout.view()?.stored_or(id, || ProductRating::new(product))?;
    let after = stored.after(old.as_ref(), new.as_ref());
    if after != stored.content {
        write_also(checkout, id, &stored.replace_with(&after), &mut decided)
            .await
            .map_err(|halt| again_if_refused(halt, id))?;
    }
    Ok(decided)
}

/// Checks the purchase. Returns the request that creates the review, or replaces the one of the same order.
fn of_buyer(checkout: &Checkout<'_>, id: OrderId, mut review: Review) -> FlowResult<DocumentRequest> {
    let view = checkout.view()?;
    let order =
        view.order(id)?.ok_or_else(|| refuse(checkout, CodedRefusal::not_found(OrderId::KIND, &id.number())))?;
    if let Some(refusal) = obstacle(&view, &order, &review, checkout.now_ms)? {
        return Err(refuse(checkout, refusal));
    }

    let stored = view.review_by_buyer(&order, review.product_id)?;
    if let Some(earlier) = content::<Review>(stored.as_ref())? {
        // Anybody can order under a guest's address, and must not replace that guest's review.
        if earlier.order_id != review.order_id {
            return Err(refuse(checkout, not_reviewable("this product was already reviewed with another order")));
        }
        review.reply = earlier.reply;
        review.rejection_reason = earlier.rejection_reason;
    }

    let staff_have_reacted = review.rejection_reason.is_some() || !review.reply.is_empty();
    let needs_approval = view.review_settings()?.needs_approval || staff_have_reacted;
    review.status = if needs_approval { ReviewStatus::Pending } else { ReviewStatus::Published };
    review.customer_id = Some(order.account);
    review.code = Review::code_of(order.account, review.product_id);

    Ok(match stored {
        Some(earlier) => DocumentRequest::put(earlier.id, &review).if_version(earlier.version),
        None => DocumentRequest::create(&review),
    })
}

fn obstacle(view: &ReadView, order: &Order, review: &Review, now_ms: i64) -> FlowResult<Option<CodedRefusal>> {
    if !view.review_settings()?.is_open(order, now_ms) {
        return Ok(Some(not_reviewable("the time for a review of this order is over, or the shop takes no reviews")));
    }
    if !view.reviewable_products(order)?.contains(&review.product_id) {
        return Ok(Some(not_reviewable("only a product that was shipped with this order can be reviewed")));
    }

    let buyer = view.content::<Customer>(order.account.0)?;
    if buyer.as_ref().is_some_and(|buyer| buyer.erased_at.is_some()) {
        return Ok(Some(not_reviewable("the buyer of this order was erased")));
    }

    // A published review makes its photos public. A photo belongs to the first order for which it was uploaded.
    let is_guest = buyer.is_some_and(|buyer| buyer.is_guest());
    let is_own = |first: Order| first.id == order.id || (first.account == order.account && !is_guest);
    for hash in &review.pictures {
        let file = content::<MediaFile>(view.document_by_code::<MediaFile>(hash)?.as_ref())?;
        let first_order = file.filter(|file| !file.is_removed()).and_then(|file| file.order_id);
        let first_order = first_order.map_or(Ok(None), |id| view.order(id))?;
        if !first_order.is_some_and(is_own) {
            return Ok(Some(CodedRefusal::not_found("picture", hash)));
        }
    }
    Ok(None)
}

fn not_reviewable(detail: &str) -> CodedRefusal {
    CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))
}

fn content<T: DocumentBody>(document: Option<&Document>) -> FlowResult<Option<T>> {
    Ok(document.map(Document::read).transpose()?)
}
