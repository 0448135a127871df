//! `/orders`: placing and reading orders, and changing their status.

mod agent_views;
mod bodies;
mod checkout_settings;
mod event_data;
mod events;
mod export;
mod gift_cards;
mod goods_views;
pub(crate) mod hidden_codes;
mod history;
pub mod list;
mod manual;
mod own_fields;
pub mod place;
mod progress_views;
mod removals;
pub mod replies;
mod staff_bodies;
mod steps;
mod tax_corrections;
mod views;

use agora_actors::{ReadView, read::ShopPast};
use agora_api_base::{
    access::{
        auth::{Access, Principal, key_hash},
        misuse::WatchedClient,
        permissions::OpenTo,
    },
    endpoint::{Call, Endpoint},
    request::{
        as_of::not_yet,
        headers::{self, Reading},
        parameters,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{about, filled_text, id, of, one_of},
        typed::Json,
    },
    shared::buyers::language::buyer_language,
};
use agora_domain::{AccountId, Answer, Order, OrderId, OrderStatus, id::PrefixedId, people::Permission};
use http::Method;
use serde_json::{Value, json};

use list::{LIST_PARAMETERS, PollPosition, expands_customer, list};
use replies::ORDERS;
use views::sees_remarks;

pub use event_data::describe_order;
pub use events::{order_event_schema, order_event_type, order_event_types};
pub use export::{EXPORT_PARAMETERS, export_orders};
pub use views::OrderView;

pub fn endpoints() -> Vec<Endpoint> {
    let reads = [
        Endpoint::get(ORDERS, Access::Shop, "listOrders", list)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Lists orders, by default the newest first.")
            .reads(LIST_PARAMETERS)
            .describes(order_parameter)
            .packed()
            .returns_also::<PollPosition>(),
        Endpoint::get("/api/v2/me/orders", Access::Customer, "listMyOrders", list)
            .about("Lists the customer's orders, by default the newest first.")
            .reads(LIST_PARAMETERS)
            .describes(order_parameter)
            .returns_also::<PollPosition>(),
        Endpoint::get("/api/v2/orders/export", Access::Shop, "exportOrders", export_orders)
            .needs(Permission::OrdersRead)
            .for_one_account()
            .about("The older name of `GET /exports/orders`.")
            .replaced_by("GET /api/v2/exports/orders")
            .reads(EXPORT_PARAMETERS)
            .describes(order_parameter),
        Endpoint::get("/api/v2/orders/{order_no}", Access::Shop, "getOrder", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Returns an order by its number or id.")
            .reads(&["expand", "actors", "as_of"])
            .shows_past(read_past)
            .describes(order_parameter),
        Endpoint::get("/api/v2/orders/by-idempotency-key/{key}", Access::Shop, "getOrderByKey", by_key)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Returns the order that was placed under an idempotency key, or the rejection of the request.")
            .describes(order_parameter),
    ];
    reads
        .into_iter()
        .chain(steps::endpoints())
        .chain(gift_cards::endpoints())
        .chain([removals::endpoint(), own_fields::endpoint()])
        .chain(tax_corrections::endpoints())
        .chain(manual::endpoints())
        .chain(checkout_settings::endpoints())
        .collect()
}

pub fn order_parameter(name: &str) -> Option<Value> {
    Some(match name {
        "customer_id" | "user_id" => about(id(AccountId::PREFIX), "Selects the orders of one account."),
        "status" => about(of("OrderStatus"), "Selects by status."),
        "status_in" => parameters::statuses(&OrderStatus::ALL.map(OrderStatus::as_str)),
        "q" => parameters::search(
            "The beginning, the end or the short form of an order number; a part of a customer's or recipient's name, a \
             SKU code or a SKU name; or a whole telephone number, postal code, tracking number or payment number.",
        ),
        "external_id" => parameters::like("SO-1042", "Selects by the exact external id. Not for buyers."),
        "updated_gte" => parameters::like("2026-11-20", "Selects by `updated_at`, from this time or date on."),
        "tag" => parameters::like("vip", "Selects by one of the `tags`. Not for buyers."),
        "uncollected" => parameters::switch("1 selects shipped orders that wait for their cash."),
        "total_gte" => parameters::amount("Minimum total, in minor units."),
        "total_lte" => parameters::amount("Maximum total, in minor units."),
        "sort" => parameters::sorting(&["-created_at", "created_at"]),
        "expand" => about(one_of(&["customer"]), "Adds `customer`, if the client has `customers:read`."),
        "actors" => parameters::switch("1 adds the actors to `history`, which staff always get."),
        "details" => parameters::switch("1 adds columns for discounts, taxes, shipping, payment and contact data."),
        "refunds" => parameters::switch("1 adds the columns of `details`, and refunded units, amounts and taxes."),
        "reductions" => parameters::switch("1 adds the columns of `refunds`, and removed units and amounts."),
        "key" => about(filled_text(headers::KEY_CHARS_MAX), "The `Idempotency-Key` of the `POST /orders`."),
        _ => return None,
    })
}

/// The optional parts of an order in a response.
#[derive(Clone, Copy, Default)]
struct OrderExtras {
    has_customer: bool,
    has_actors: bool,
}

fn show(call: &Call, order: &Order, rows: &ReadView, extras: OrderExtras) -> ApiResult<Json<OrderView<'static>>> {
    let translated = call.translated_order(rows, order)?;
    let order = translated.as_ref().unwrap_or(order);
    let instructions = payment_instructions(call, order, rows)?;
    // The customer's name, translations and instructions change without a new version of the order.
    let is_versioned = !extras.has_customer && translated.is_none() && instructions.is_none();
    if is_versioned && headers::has_already(&call.headers, order.version()) {
        return Ok(Json::not_modified(order.version()));
    }
    WatchedClient::new(&call.api, call.caller.principal).count_buyer_of_old_order(order);
    let mut body = described(call, order, rows, extras)?;
    body.add_email(order, rows, call.caller)?;
    body.payment_instructions = instructions;
    body.add_carrier(order, &*call.api.shop.rules()?, call.caller);
    Ok(Json::new(&body).version(order.version()))
}

fn payment_instructions(call: &Call, order: &Order, rows: &ReadView) -> ApiResult<Option<String>> {
    let awaited = order.payment_method().filter(|method| method.is_like_transfer() && order.amount_due().is_some());
    let Some(own) = awaited.map_or(Ok(None), |method| rows.own_method(method))? else { return Ok(None) };

    let language = buyer_language(call)?;
    Ok(Some(own.shown_in(language.as_ref().map_or("", |language| language.tag())).instructions))
}

fn described<'a>(call: &'a Call, order: &'a Order, rows: &ReadView, extras: OrderExtras) -> ApiResult<OrderView<'a>> {
    let mut body = OrderView::for_buyer(order, &call.language).numbered(&call.api.shop).seen_by(order, call.caller);
    body.add_agents(order, rows, call.caller)?;
    if extras.has_customer {
        body.add_customer(order, rows)?;
    }
    if extras.has_actors {
        body.add_actors(rows, call.caller)?;
    }
    Ok(body)
}

fn requested_extras(call: &Call) -> ApiResult<OrderExtras> {
    let query = call.query()?;
    let has_customer = expands_customer(call, &query)?;
    let is_asked = query.read_switch("actors", "the actors of the steps")?;
    if is_asked && !sees_remarks(call.caller) {
        return Err(Problem::new(Code::Forbidden, "only the shop's staff can see who changed an order"));
    }
    let has_actors = is_asked || matches!(call.principal(), Principal::Staff(_)) && sees_remarks(call.caller);
    Ok(OrderExtras { has_customer, has_actors })
}

async fn read(call: Call, id: OrderId) -> ApiResult<Json<OrderView<'static>>> {
    let extras = requested_extras(&call)?;
    let view = call.view(Reading::One).await?;
    let order = view.order(id)?;
    let order = call.own_order(order).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    Ok(show(&call, &order, &view, extras)?.read(&view))
}

/// Omits the e-mail address and the carrier, because the order does not contain them.
fn read_past(call: &Call, past: &mut ShopPast<'_>) -> ApiResult<Value> {
    let (id, extras, rows) = (call.order_in_path()?, requested_extras(call)?, past.rows());
    let order = call.own_order(rows.order(id)?).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let order = past.order(order).ok_or_else(|| not_yet(OrderId::KIND, id.number(), past))?;
    Ok(json!(described(call, &order, rows, extras)?))
}

async fn by_key(call: Call) -> ApiResult<Json<OrderView<'static>>> {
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
    let (row, answer) = view.outcome(hash)?.ok_or_else(unknown)?;
    match answer {
        Answer::Order { order, .. } => {
            let now = view.order(order.id)?.unwrap_or(*order);
            let now = call.own_order(Some(now)).ok_or_else(unknown)?;
            Ok(show(&call, &now, &view, OrderExtras::default())?.read(&view))
        }
        Answer::Refused(rejection) => Err(Problem::rejected(&rejection, row.index, row.trace, true)),
        _ => Err(unknown()),
    }
}
