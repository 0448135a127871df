//! `/revocations`: consumers withdraw from orders, and staff decide the statements that leave a doubt.

pub mod periods;
pub mod statements;
mod views;

use std::fmt;

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read, permissions::OpenTo},
    documents::{find, json_text, sorted_page_of},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid},
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, Label, Unchecked},
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    shared::items::ITEMS_MAX,
};
use agora_domain::{
    OrderId, Uid,
    aftersales::{BUYER, OrderRevocation, RevocationDoubt, RevocationStatus},
    document::{DocumentId, ListKey},
    id::PrefixedId,
    order::LineUnits,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use self::{
    statements::{RevokedUnits, check_ordered, draft},
    views::{RevocationView, shown, write},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/revocations", "declareRevocation", statements::from_form)
            .about(
                "Takes a consumer's withdrawal without a sign-in. The response never shows whether the order exists.",
            )
            .may_fail_with(&[Code::NotReturnable]),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/revoke", "revokeOrder", statements::from_order)
            .needs(Permission::RefundsWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Withdraws from an order or some of its units. Staff record a withdrawal that came by letter.")
            .may_fail_with(&[Code::NotReturnable]),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/confirm-revocation", "confirmRevocation", confirm)
            .needs(Permission::RefundsWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about(
                "Confirms that the buyer has sent a withdrawal from the public form, which can then stop the order.",
            ),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/keep", "keepOrder", keep)
            .needs(Permission::AftersalesWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Closes an unconfirmed withdrawal from the public form, because the buyer keeps the order."),
        Endpoint::get("/api/v2/revocations", Access::Shop, "listRevocations", list)
            .needs(Permission::OrdersRead)
            .about("Lists the withdrawals of consumers, newest first.")
            .reads(&["order_no", "open", "limit", "cursor"])
            .describes(|name| (name == "open").then(|| parameters::switch("1 selects those that wait for staff."))),
        Endpoint::get("/api/v2/revocations/{order_revocation_id}", Access::Shop, "getRevocation", one)
            .needs(Permission::OrdersRead)
            .about("Returns a consumer's withdrawal."),
        Endpoint::write(Method::POST, "/api/v2/revocations/{order_revocation_id}/accept", "acceptRevocation", accept)
            .needs(Permission::RefundsWrite)
            .about("Gives an open withdrawal its effect, even if it is late or has excepted products."),
        Endpoint::write(Method::POST, "/api/v2/revocations/{order_revocation_id}/close", "closeRevocation", close)
            .needs(Permission::AftersalesWrite)
            .about("Closes an open withdrawal without a further effect."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RevocationAcceptance {
    /// The short or the whole number. Required if no order has matched.
    order_no: Option<Label<100>>,
    /// The units. Default: those that the consumer has chosen, or else the whole order.
    #[schemars(length(min = 1, max = ITEMS_MAX))]
    lines: Option<RevokedUnits>,
}

impl Unchecked for RevocationAcceptance {
    type Valid = (Option<String>, Vec<LineUnits>);

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let number = check.read(format_args!("{at}/order_no"), self.order_no)?;
        let lines = check.read(format_args!("{at}/lines"), self.lines)?;
        Some((number, lines.unwrap_or_default()))
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RevocationClosing {
    /// The reason, for other staff.
    note: Option<FreeText>,
    /// The reason, for the consumer. Without it, no e-mail is sent.
    reply: Option<FreeText<1_000>>,
}

async fn list(call: Call) -> ApiResult<Json<PageView<RevocationView>>> {
    let only_open = call.query()?.read_switch("open", "withdrawals that wait for staff")?;
    let by_status = if only_open { OrderRevocation::OPEN } else { ListKey::ALL };
    let key = call.order_in_query()?.map_or(by_status, OrderRevocation::of_order);
    sorted_page_of::<OrderRevocation, _>(&call, key, true, |_, document| {
        document.keys.contains(&by_status).then(|| shown(&call, document)).transpose()
    })
    .await
}

async fn one(call: Call, id: DocumentId<OrderRevocation>) -> ApiResult<Json<RevocationView>> {
    let view = call.view(Reading::One).await?;
    Ok(Json::new(&shown(&call, &find(&view, id)?)?).read(&view))
}

async fn accept(
    call: Call,
    id: DocumentId<OrderRevocation>,
    Valid((number, lines)): OptionalValid<RevocationAcceptance>,
) -> ApiResult<Json<RevocationView>> {
    let request = format!("accept {id} {} {}", json_text(&number), json_text(&lines));

    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let mut next: OrderRevocation = find(&view, id)?.read()?;
    let order_id = number.as_deref().map_or(Ok(next.order_id), |text| call.order_named(text))?;
    let Some(order) = order_id.map_or(Ok(None), |id| view.order(id))? else {
        let unknown = || Problem::new(Code::InvalidTransition, "no order has matched this withdrawal: send order_no");
        return Err(number.map_or_else(unknown, |number| Problem::not_found(OrderId::KIND, number)));
    };

    if !lines.is_empty() || order_id != next.order_id {
        next.lines = lines;
    }
    check_ordered(&next.lines, &order)?;
    next.needs_confirmation = false;

    let has_units = order.line_progress().iter().any(|line| line.free(false) + line.free(true) > 0);
    let is_in_vain = next.doubt == Some(RevocationDoubt::Elsewhere) && (!has_units || order.status().is_cancelled());
    if is_in_vain && !call.is_retry(&view)? {
        let detail = "nothing is left of this order: send the order_no that has the goods, or close the withdrawal";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }

    // The buyer learns only now where to send the goods.
    let OrderRevocation { until, send_by, .. } = draft(&call, &view, order_id, None)?;
    drop(view);

    let decided_by = Some(call.principal().public_name());
    let next = OrderRevocation { status: RevocationStatus::Accepted, order_id, until, send_by, decided_by, ..next };
    write(&call, &request, Some(id.uid()), &next).await
}

/// Returns the statement that waits for the buyer of the order.
async fn unconfirmed(call: &Call, order: OrderId) -> ApiResult<(Uid, OrderRevocation)> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    call.own_order(view.order(order)?).ok_or_else(|| Problem::not_found(OrderId::KIND, order.number()))?;

    // A retry gets its stored response, although the statement no longer waits.
    let list =
        if call.is_retry(&view)? { OrderRevocation::of_order(order) } else { OrderRevocation::unconfirmed_of(order) };
    let waiting = view.latest::<OrderRevocation>(list)?;
    waiting.ok_or_else(|| Problem::new(Code::InvalidTransition, "no withdrawal from this order waits"))
}

async fn confirm(call: Call, order: OrderId, _: NoBody) -> ApiResult<Json<RevocationView>> {
    let (id, mut next) = unconfirmed(&call, order).await?;
    next.confirm();
    write(&call, &format!("confirm {order}"), Some(id), &next).await
}

async fn keep(call: Call, order: OrderId, _: NoBody) -> ApiResult<Json<RevocationView>> {
    let (id, stored) = unconfirmed(&call, order).await?;
    let decided_by = Some(if call.caller.is_buyer() { BUYER.to_owned() } else { call.principal().public_name() });
    let next = OrderRevocation { status: RevocationStatus::Closed, decided_by, ..stored };
    write(&call, &format!("keep {order}"), Some(id), &next).await
}

async fn close(
    call: Call,
    id: DocumentId<OrderRevocation>,
    Valid(given): OptionalValid<RevocationClosing>,
) -> ApiResult<Json<RevocationView>> {
    let note = given.note.unwrap_or_default();
    let reply = given.reply.unwrap_or_default().trim().to_owned();
    let request = format!("close {id} {} {reply}", json_text(&note));
    let reply = Some(reply).filter(|reply| !reply.is_empty());

    let stored: OrderRevocation = find(&read(&call.api, Consistency::Linearizable, None).await?, id)?.read()?;
    let decided_by = Some(call.principal().public_name());
    let next = OrderRevocation { status: RevocationStatus::Closed, decided_by, note, reply, ..stored };
    write(&call, &request, Some(id.uid()), &next).await
}
