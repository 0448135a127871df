//! Reading cases. To buyers, the cases of others do not exist.

use std::sync::Arc;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Principal,
    documents::{find, merged_page_of},
    endpoint::Call,
    request::headers::{self, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    Document, Order, OrderId,
    aftersales::{Aftersale, CaseStatus, CaseType, RefundTerms},
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
    people::Permission,
};

use super::views::CaseView;

pub fn own_case(call: &Call, view: &ReadView, id: DocumentId<Aftersale>) -> ApiResult<(Aftersale, Document)> {
    let document = find(view, id)?;
    let case: Aftersale = document.read()?;
    if !call.may_use_order(case.order_id, case.customer_id) {
        return Err(Problem::not_found(Aftersale::KIND.name, id.to_string()));
    }
    Ok((case, document))
}

/// Returns an order that the caller may use, followed by those that it replaces.
pub fn own_orders(call: &Call, view: &ReadView, id: OrderId) -> ApiResult<Vec<Arc<Order>>> {
    let orders = view.order_with_originals(id)?;
    let is_own = orders.first().is_some_and(|order| call.may_use_order(id, order.account));
    if is_own { Ok(orders) } else { Err(Problem::not_found(OrderId::KIND, id.number())) }
}

pub async fn one(call: Call, id: DocumentId<Aftersale>) -> ApiResult<Json<CaseView>> {
    let view = call.view(Reading::One).await?;
    let (mut case, document) = own_case(&call, &view, id)?;
    let stored = case.clone();
    bring_up_to_date(&call, &view, &mut case, &document)?;
    // The version does not cover the amounts and flags that are not stored yet.
    let reply = if case == stored && headers::has_already(&call.headers, document.version) {
        Json::not_modified(document.version)
    } else {
        Json::new(&show(&call, &view, case, &document)?).version(document.version)
    };
    Ok(reply.read(&view))
}

pub async fn list(call: Call) -> ApiResult<Json<PageView<CaseView>>> {
    let query = call.query()?;
    let statuses = query.read_choices("status_in", &CaseStatus::ALL, CaseStatus::as_str)?;
    let types = query.read_choices("type_in", &CaseType::ALL, CaseType::as_str)?;
    // The filter would reveal the flags to a buyer.
    let only_flagged = query.read_switch("flagged", "flagged cases")? && call.caller.account.is_none();
    let only_overdue = query.read_switch("overdue", "cases whose parcel is late")?;
    let only_unpaid = query.read_switch("unpaid", "exchanges that wait for their surcharge")?;
    let only_due = query.read_switch("due", "withdrawals whose refund is due")?;
    let newest_first = query.read_sorting([("-created_at", true), ("created_at", false)])?;
    let keys = match (call.order_in_query()?, call.principal(), call.caller.account) {
        (Some(order), ..) | (None, Principal::GuestOrder(order), _) => vec![Aftersale::of_order(order)],
        (.., Some(customer)) => {
            [customer].into_iter().chain(call.caller.guests.accounts()).map(Aftersale::of_customer).collect()
        }
        _ if only_overdue => vec![Aftersale::with_status(CaseStatus::InTransit)],
        _ if only_due => {
            CaseStatus::ALL.into_iter().filter(|one| one.is_unsettled()).map(Aftersale::with_status).collect()
        }
        _ if only_unpaid => vec![Aftersale::with_status(CaseStatus::Inspected)],
        _ if statuses.is_empty() => vec![ListKey::ALL],
        _ => statuses.iter().copied().map(Aftersale::with_status).collect(),
    };
    merged_page_of::<Aftersale, _>(&call, &keys, newest_first, |view, document| {
        let mut case: Aftersale = document.read()?;
        bring_up_to_date(&call, view, &mut case, document)?;
        let is_selected = call.may_use_order(case.order_id, case.customer_id)
            && (statuses.is_empty() || statuses.contains(&case.status))
            && (types.is_empty() || types.contains(&case.kind))
            && !(only_flagged && case.flags.is_empty())
            && (!only_overdue || case.is_overdue(&view.aftersale_settings()?, call.api.shop.now_ms()))
            && (!only_due || case.is_refund_due(call.api.shop.now_ms()))
            && (!only_unpaid || view.awaits_surcharge(&case)?);
        is_selected.then(|| show(&call, view, case, document)).transpose()
    })
    .await
}

/// Gives an open case the amounts and flags that its next step will store.
fn bring_up_to_date(call: &Call, view: &ReadView, case: &mut Aftersale, document: &Document) -> ApiResult<()> {
    if case.is_unsettled() {
        let (mut priced, orders) = (case.clone(), view.order_with_originals(case.order_id)?);
        view.restore_lower_prices(document.id, &mut priced, &orders, &*call.api.shop.rules()?)?;
        view.join_revocation(document.id, &mut priced)?;
        // A case that its orders can no longer pay must stay readable, so that staff can reject it.
        if priced.price(document.id, RefundTerms::default(), &orders).is_ok() {
            *case = priced;
        }
    }
    if call.caller.account.is_none() {
        let rules = call.api.shop.rules()?;
        view.add_present_flags(document.id, case, &rules)?;
    }
    Ok(())
}

fn show(call: &Call, view: &ReadView, mut case: Aftersale, document: &Document) -> ApiResult<CaseView> {
    // The shop may have entered its address only after the approval.
    if case.status == CaseStatus::AwaitingReturn && case.return_address.is_empty() {
        case.return_address = view.return_address(&*call.api.shop.rules()?)?;
    }

    let mut paid_out = None;
    if call.caller.account.is_none() && case.may_take_back() {
        let orders = view.order_with_originals(case.order_id)?;
        paid_out = view.paid_out_commission(document.id, &case, &orders, call.api.shop.rules()?.pricing.set())?;
    }

    let mut kept_benefit = None;
    if call.caller.account.is_none() {
        kept_benefit = view.kept_benefit(document.id, &case, &*call.api.shop.rules()?)?;
    }

    let order = view.order(case.order_id)?;
    let is_personalised = |id: &u32| order.as_ref().is_some_and(|order| order.is_personalised(*id));
    let personalised_line_ids = Vec::from_iter(case.lines.iter().map(|line| line.line_id).filter(is_personalised));

    let expected_by = case.expected_by(&view.aftersale_settings()?);
    let mut shown = CaseView::new(call, view, &approval_rules(call, view)?, case, document, document.index)?;
    shown.expected_by = expected_by;
    shown.kept_benefit = kept_benefit.map(Into::into);
    shown.personalised_line_ids = personalised_line_ids;
    shown.commission_paid_out = paid_out.map(|commission| commission.amount.into());
    shown.commission_unrecoverable = paid_out.map(|commission| commission.unrecoverable.into());
    if call.may(Permission::CustomersRead) {
        shown.customer_name = order.map_or(Ok(None), |order| view.listed_buyer_name(&order))?;
    }
    Ok(shown)
}
