//! Reading refunds. Buyers see only the granted refunds of their own orders.

use agora_api_base::{
    documents::sorted_page_of,
    endpoint::Call,
    request::headers::{self, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    Document, ErrorText,
    calls::CallAttempts,
    document::{DocumentBody, DocumentId, ListKey},
    order::PaymentMethod,
    payments::{Refund, RefundStatus},
};

use super::views::RefundView;
use crate::period::Period;

pub async fn one(call: Call, id: DocumentId<Refund>) -> ApiResult<Json<RefundView>> {
    let missing = || Problem::not_found(Refund::KIND.name, id.to_string());
    let view = call.view(Reading::One).await?;
    let document = view.document(id)?.ok_or_else(missing)?;
    let refund = visible(&call, document.read()?).ok_or_else(missing)?;
    let reply = if headers::has_already(&call.headers, document.version) {
        Json::not_modified(document.version)
    } else {
        let shown = RefundView::new(&call, &view, &approval_rules(&call, &view)?, refund, &document, document.index)?;
        Json::new(&shown).version(document.version)
    };
    Ok(reply.read(&view))
}

/// The filters of a request.
pub struct RefundSelection {
    /// The shortest list that has all selected refunds.
    pub key: ListKey,
    pub period: Period,
    statuses: Vec<RefundStatus>,
    provider: Option<PaymentMethod>,
    only_to_pay: bool,
}

impl RefundSelection {
    pub fn read(call: &Call) -> ApiResult<Self> {
        let query = call.query()?;
        let order = call.order_in_query()?;
        let statuses = query.read_choices("status_in", &RefundStatus::ALL, RefundStatus::as_str)?;
        let provider = query.read_given(
            "provider",
            ErrorText::new("one of {choices}").with("choices", PaymentMethod::choices()),
            PaymentMethod::named,
        )?;
        let only_to_pay = query.read_switch("to_pay", "refunds that staff have to pay")?;
        let key = match (order, statuses.as_slice()) {
            (Some(order), _) => Refund::of_order(order),
            (None, _) if call.caller.account.is_some() => {
                let message = "order_no must be the number of one of your orders";
                return Err(Problem::invalid(FieldError::parameter("order_no", "REQUIRED", message)));
            }
            (None, _) if only_to_pay => Refund::with_status(RefundStatus::Approved),
            (None, [status]) => Refund::with_status(*status),
            (None, _) => ListKey::ALL,
        };
        Ok(Self { key, period: Period::of(call)?, statuses, provider, only_to_pay })
    }

    pub fn has(&self, document: &Document, refund: &Refund) -> bool {
        (self.statuses.is_empty() || self.statuses.contains(&refund.status))
            && self.provider.is_none_or(|provider| refund.payouts.iter().any(|payout| payout.provider == provider))
            && (!self.only_to_pay || refund.awaits_payout_by_hand())
            && self.period.times.contains(&document.created_ms)
    }
}

pub async fn list(call: Call) -> ApiResult<Json<PageView<RefundView>>> {
    let selection = RefundSelection::read(&call)?;
    sorted_page_of::<Refund, _>(&call, selection.key, true, |view, document| {
        let refund = visible(&call, document.read()?).filter(|refund| selection.has(document, refund));
        let show =
            |refund| RefundView::new(&call, view, &approval_rules(&call, view)?, refund, document, document.index);
        refund.map(show).transpose()
    })
    .await
}

/// Returns as much of a refund as the caller may see. A provider's error can reveal the state of the
/// shop's account, such as a lack of funds.
fn visible(call: &Call, mut refund: Refund) -> Option<Refund> {
    if call.caller.account.is_none() {
        return Some(refund);
    }
    if !refund.status.is_granted() || !call.may_use_order(refund.order_id, refund.customer_id) {
        return None;
    }
    for payout in &mut refund.payouts {
        payout.failure = None;
    }
    Some(Refund { requested_by: None, reviewed_by: None, needs_check: false, calls: CallAttempts::default(), ..refund })
}
