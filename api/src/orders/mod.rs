//! `/orders`: placing and reading orders, and changing their status.

pub mod bodies;
mod export;
mod list;
pub mod place;
pub mod replies;
mod views;

use agora_actors::ReadView;
use agora_domain::{Answer, Command, Order, OrderId, id::PrefixedId};
use http::Method;
use serde_json::Value;

use crate::{
    auth::{Access, key_hash},
    body::{Nothing, parse, parse_or_empty},
    endpoint::{Call, Endpoint},
    headers::{self, Reading},
    problem::{ApiResult, Problem, Success},
    reply::Reply,
    schema::merge,
};

use bodies::{Cancellation, Payment, Shipment};
use list::{LIST_PARAMETERS, expands_customer, list};
use replies::{ORDERS, order_of, show_written};
use views::{OrderView, last_index};

pub use export::{EXPORT_PARAMETERS, export_orders};
pub use views::{ShipmentView, cause};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(ORDERS, Access::Shop, "listOrders", list)
            .about("Lists orders, by default the newest first.")
            .reads(LIST_PARAMETERS)
            .gives("OrderPage"),
        Endpoint::get("/api/v2/orders/export", Access::Shop, "exportOrders", export_orders)
            .about("The older name of `GET /exports/orders`.")
            .reads(EXPORT_PARAMETERS),
        Endpoint::get("/api/v2/orders/{order_no}", Access::Shop, "getOrder", read)
            .about("Returns an order by its number or id.")
            .reads(&["expand"])
            .gives("Order"),
        Endpoint::get("/api/v2/orders/by-idempotency-key/{key}", Access::Shop, "getOrderByKey", by_key)
            .about("Returns the order that was placed under an idempotency key, or the rejection of the request.")
            .gives("Order"),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/cancel", "cancelOrder", cancel)
            .about("Cancels an order and releases its stock and money. Repeating this has no further effect.")
            .may_take("Cancellation")
            .gives("Order"),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/pay", "payOrder", pay)
            .about("Pays an order from the buyer's wallet.")
            .takes("Payment")
            .gives("Order"),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/ship", "shipOrder", ship)
            .about("Marks a paid order as shipped.")
            .may_take("Shipment")
            .gives("Order"),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/confirm-receipt", "confirmReceipt", confirm)
            .about("Confirms that a shipped order has arrived, and completes it.")
            .may_take("Nothing")
            .gives("Order"),
    ]
}

pub fn schemas() -> Value {
    merge([bodies::schemas(), views::schemas()])
}

async fn move_on(call: &Call, order: OrderId, command: Command) -> ApiResult<Reply> {
    call.check_order(order).await?;
    let written = call.write(command).await?;
    show_written(call, Success::Ok, &written)
}

async fn cancel(mut call: Call) -> ApiResult<Reply> {
    let order = order_of(&call)?;
    let body = call.body().await?;
    move_on(&call, order, parse_or_empty::<Cancellation>(&body)?.into_command(order)?).await
}

async fn pay(mut call: Call) -> ApiResult<Reply> {
    let order = order_of(&call)?;
    let body = call.body().await?;
    move_on(&call, order, parse::<Payment>(&body)?.into_command(order)?).await
}

async fn ship(mut call: Call) -> ApiResult<Reply> {
    let order = order_of(&call)?;
    let body = call.body().await?;
    move_on(&call, order, parse_or_empty::<Shipment>(&body)?.into_command(order)?).await
}

async fn confirm(mut call: Call) -> ApiResult<Reply> {
    let order = order_of(&call)?;
    let body = call.body().await?;
    let Nothing {} = parse_or_empty(&body)?;
    move_on(&call, order, Command::ConfirmReceipt { order }).await
}

/// `rows` contain the customer, if the response is to include their name.
fn show(call: &Call, order: &Order, rows: Option<&ReadView>) -> ApiResult<Reply> {
    if headers::has_already(&call.headers, order.version()) {
        return Ok(Reply::not_modified(order.version()));
    }
    let mut body = OrderView::new(order, false, last_index(order), call.language);
    if let Some(rows) = rows {
        body.add_customer(order, rows)?;
    }
    Ok(Reply::json(Success::Ok, &body).version(order.version()))
}

async fn read(call: Call) -> ApiResult<Reply> {
    let id = order_of(&call)?;
    let has_customer = expands_customer(&call, &call.query()?)?;
    let view = call.view(Reading::One).await?;
    let order = view.order(id).map_err(Problem::storage)?;
    let order = call.own_order(order).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let rows = Some(&view).filter(|_| has_customer);
    Ok(show(&call, &order, rows)?.read(view.index(), view.staleness()))
}

async fn by_key(call: Call) -> ApiResult<Reply> {
    let hash = key_hash(call.principal(), Method::POST.as_str(), ORDERS, call.param("key"));
    let view = call.view(Reading::One).await?;
    let shown = || call.param("key").chars().take(80).collect::<String>();
    let unknown = || {
        let mut problem = Problem::not_found("order under the key", shown());
        // A missing outcome does not mean that there will be none: the request may be in flight.
        problem.detail =
            "no outcome is stored under this idempotency key: the request has not been decided yet, did not place a \
             single order, or was decided more than 24 hours ago; to find out, repeat it with the same key"
                .into();
        problem
    };
    let (row, answer) = view.outcome(hash).map_err(Problem::storage)?.ok_or_else(unknown)?;
    match answer {
        Answer::Order { order, .. } => {
            let now = view.order(order.id).map_err(Problem::storage)?.unwrap_or(*order);
            let now = call.own_order(Some(now)).ok_or_else(unknown)?;
            Ok(show(&call, &now, None)?.read(view.index(), view.staleness()))
        }
        Answer::Refused(rejection) => Err(Problem::rejected(&rejection, row.index, row.trace, true)),
        _ => Err(unknown()),
    }
}
