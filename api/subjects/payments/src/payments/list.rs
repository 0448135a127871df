//! `GET /payments`: the attempts, newest first.

use agora_api_base::{
    documents::sorted_page_of,
    endpoint::Call,
    request::headers::Reading,
    response::{
        page::PageView,
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
};
use agora_domain::{
    ErrorText, OrderId, Uid,
    document::ListKey,
    order::PaymentMethod,
    payments::{AttemptStatus, Payment},
};

use super::view::{AttemptView, StoredPayment, parse_pay_no};
use crate::period::Period;

/// The filters of a request.
pub struct PaymentSelection {
    /// The shortest list that has all selected attempts.
    pub key: ListKey,
    pub period: Period,
    statuses: Vec<AttemptStatus>,
    provider: Option<PaymentMethod>,
    /// The result of [`search`].
    found: Option<(OrderId, Option<Uid>)>,
}

impl PaymentSelection {
    pub async fn read(call: &Call) -> ApiResult<Self> {
        let query = call.query()?;
        let order = call.order_in_query()?;
        let statuses = query.read_choices("status_in", &AttemptStatus::ALL, AttemptStatus::as_str)?;
        let provider = query.read_given(
            "provider",
            ErrorText::new("one of {choices}").with("choices", PaymentMethod::choices()),
            PaymentMethod::named,
        )?;
        match order {
            Some(order) => call.check_order(order).await?,
            None if call.caller.account.is_some() => {
                let message = "order_no is required: you can list only the payments of one of your orders";
                return Err(Problem::invalid(FieldError::parameter("order_no", "REQUIRED", message)));
            }
            None => {}
        }
        let found = match query.search_text()? {
            Some(text) => Some(search(call, text.trim()).await?),
            None => None,
        };
        let key = match (order.or(found.map(|(order, _)| order)), statuses.as_slice()) {
            (Some(order), _) => Payment::of_order(order),
            (None, [status]) => Payment::with_status(*status),
            (None, _) => ListKey::ALL,
        };
        Ok(Self { key, period: Period::of(call)?, statuses, provider, found })
    }

    pub fn has(&self, StoredPayment { document, payment }: &StoredPayment) -> bool {
        (self.statuses.is_empty() || self.statuses.contains(&payment.status))
            && self.provider.is_none_or(|provider| provider == payment.provider)
            && self
                .found
                .is_none_or(|(order, only)| order == payment.order_id && only.is_none_or(|id| id == document.id))
            && self.period.times.contains(&document.created_ms)
    }
}

pub async fn list(call: Call) -> ApiResult<Json<PageView<AttemptView>>> {
    let selection = PaymentSelection::read(&call).await?;
    sorted_page_of::<Payment, _>(&call, selection.key, true, |_, document| {
        let stored = StoredPayment::of(document.clone())?;
        Ok(selection.has(&stored).then(|| stored.seen_by(call.caller)))
    })
    .await
}

/// Returns the order that a number or transaction id belongs to, and the payment if it names one.
/// Any other text gives an order that does not exist.
async fn search(call: &Call, text: &str) -> ApiResult<(OrderId, Option<Uid>)> {
    let view = call.view(Reading::Many).await?;
    let by_transaction = view.document_by_code::<Payment>(text)?;
    let id = by_transaction.map(|document| document.id).or(parse_pay_no(text).ok());
    Ok(match id.map_or(Ok(None), |id| StoredPayment::find(&view, id))? {
        Some(stored) => (stored.payment.order_id, id),
        None => {
            let order = OrderId::parse_number_or_id(text).ok().or(view.orders_numbered(text)?.pop());
            (order.unwrap_or(OrderId(Uid(0))), None)
        }
    })
}
