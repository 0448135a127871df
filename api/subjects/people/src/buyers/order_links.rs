//! `/auth/order-link`: buyers who have lost the link of an order get it by e-mail. Staff send
//! the link to pay one.

use agora_actors::{Consistency, OrderFilter, ReadView};
use agora_api_base::{
    access::{
        identity::read,
        mail_links::{ALL_ORDERS, LinkPurpose, holder_of},
        order_tokens::order_token,
    },
    endpoint::{Call, Endpoint, Later, NoBody, SentBody},
    kinds::{Notification, Scene},
    request::{
        body::Nothing,
        checked_body::{ValidFields, apply},
        inputs::{BuyerEmail, GivenOrder, Plain},
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        time::Time,
        typed::{Accepted, Json},
    },
};
use agora_domain::{
    AccountId, Order, OrderId,
    buyers::{Customer, CustomerStatus, Registration},
    form,
    id::PrefixedId,
    people::Permission,
    shop::bare_number,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::email_address::MailLink;
use crate::mails::{Mails, accepted_mail};

/// Maximum number of a buyer's newest orders that are listed, or searched for a short number.
const ORDERS_MAX: usize = 100;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/order-link", "requestOrderLink", send_link)
            .about("Sends the link of an order, or of all orders of a guest, to the address that has placed it.")
            .may_fail_with(&[Code::MailUnavailable]),
        Endpoint::sign_in("/api/v2/auth/order-link/confirm", "openOrderLink", list)
            .about("Lists the orders of the guest who was sent this link, with their tokens.")
            .may_fail_with(&[Code::LinkExpired]),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/payment-link/send", "sendPaymentLink", send_to_pay)
            .needs(Permission::OrdersWrite)
            .about("Sends the buyer an e-mail with the order, and the link with which to pay it in any browser.")
            .may_fail_with(&[Code::MailUnavailable, Code::InvalidTransition]),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderLinkRequest {
    /// The response is the same whether or not the shop knows it.
    email: BuyerEmail,
    /// The whole number or its short form. Without it, the link leads to a guest's newest orders.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    order_no: Plain<String>,
}

#[derive(Serialize, JsonSchema)]
struct GuestOrders {
    /// The newest 100 orders, the newest first.
    data: Vec<GuestOrderView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct GuestOrderView {
    #[schemars(with = "GivenOrder")]
    order_no: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// The bearer token for this order.
    order_token: String,
    /// The names of its lines.
    titles: Vec<String>,
    /// The total at which it was placed.
    grand_total: MoneyView,
    created_at: Time,
}

fn newest_orders(view: &ReadView, account: AccountId, limit: usize) -> ApiResult<Vec<Order>> {
    Ok(view.orders(OrderFilter { account: Some(account), status: None }, None, true, limit)?.0.items)
}

/// Returns the order with a number or, for an empty one, the newest two.
fn find(view: &ReadView, account: AccountId, number: &str) -> ApiResult<Vec<OrderId>> {
    let orders = match OrderId::parse_number_or_id(number) {
        Ok(id) => view.order(id)?.into_iter().filter(|order| order.account == account).collect(),
        Err(_) if number.is_empty() => newest_orders(view, account, 2)?,
        Err(_) => {
            let (mut orders, numbering) = (newest_orders(view, account, ORDERS_MAX)?, view.order_numbering()?);
            orders.retain(|order| numbering.names(number, order.id));
            orders
        }
    };
    Ok(orders.iter().map(|order| order.id).collect())
}

/// Returns the e-mail with a link to the order with a number or, for an empty one, to all orders.
pub fn link_to_orders(
    mails: &Mails,
    view: &ReadView,
    customer: &Customer,
    number: &str,
) -> ApiResult<Option<Notification>> {
    let orders = find(view, customer.account_id, number)?;
    let Some(order) = orders.first().filter(|_| customer.status == CustomerStatus::Active) else { return Ok(None) };

    let detail = (customer.is_guest() && orders.len() > 1).then(|| ALL_ORDERS.to_owned());
    Ok(Some(Notification { order_id: Some(*order), detail, ..mails.to_customer(Scene::OrderLink, customer) }))
}

async fn send_link(mut call: Call, sent: Later<SentBody<OrderLinkRequest>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.valid()?;
    let number = bare_number(&given.order_no);
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let mails = Mails::new(&call.api, &view)?;
    for registration in [Registration::Guest, Registration::Registered] {
        let Some(document) = view.document_by_code::<Customer>(&registration.code(&given.email))? else { continue };
        let customer: Customer = document.read()?;
        let Some(mail) = link_to_orders(&mails, &view, &customer, &number)? else { continue };
        let only_order = mail.order_id.filter(|_| mail.detail.is_none());
        let subject = only_order.map_or_else(|| customer.account_id.to_string(), |order| order.to_string());
        mails.send_later(mails.limited(&view, mail, &subject)?);
        break;
    }
    Ok(accepted_mail())
}

async fn send_to_pay(call: Call, id: OrderId, _: NoBody) -> ApiResult<Accepted<Nothing>> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let order = view.order(id)?.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let refused = |detail: &'static str| Problem::new(Code::InvalidTransition, detail);
    if order.pay_until_ms().is_none() && !call.is_retry(&view)? {
        return Err(refused("the order waits for no payment"));
    }
    let customer = view.content::<Customer>(order.account.0)?;
    let customer = customer.filter(|customer| customer.email.is_some() && customer.status == CustomerStatus::Active);
    let detail = "the buyer has no e-mail address or is disabled: change the customer";
    let customer = customer.ok_or_else(|| refused(detail).because("NO_ADDRESS"))?;
    let mail = Mails::new(&call.api, &view)?.to_customer(Scene::PaymentLink, &customer);
    let request = Notification { order_id: Some(id), ..mail }.create();
    let written = call.write_under(call.key_of_content(id.to_string().as_bytes())?, request).await?;
    Ok(accepted_mail().written(&written))
}

async fn list(mut call: Call, sent: Later<SentBody<MailLink>>) -> ApiResult<Json<GuestOrders>> {
    call.count_write()?;
    let MailLink { token } = sent.receive(&mut call).await?.parse()?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (_, guest) = holder_of::<Customer>(&call.api, &view, LinkPurpose::GuestOrders, &token)?;
    let show = |order: &Order| {
        Ok(GuestOrderView {
            order_no: order.id.number(),
            short_no: call.api.shop.short_no(order.id),
            order_token: order_token(&call.api, &view, order.id)?,
            titles: order.lines.iter().map(|line| line.name.clone()).collect(),
            grand_total: order.total.into(),
            created_at: Time(order.id.0.time_ms()),
        })
    };
    let data = newest_orders(&view, guest.account_id, ORDERS_MAX)?.iter().map(show).collect::<ApiResult<Vec<_>>>()?;
    Ok(Json::new(&GuestOrders { data }).read(&view))
}
