//! `/agents/{id}/restocks`: the orders with which an agent buys stock. Their steps are those of `/orders`.

use agora_actors::{OrderFilter, QuoteOptions};
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, JsonBody, Later, odd_answer},
    request::{
        check::Check,
        cursor::Cursor,
        headers::Reading,
        inputs::{FreeText, GivenCurrency, GivenId, GivenPaymentMethod, Label, List},
    },
    response::{
        money::GivenMoney,
        page::{CountedPageView, PageView},
        problem::{ApiResult, Problem},
        schema::{about, one_of},
        typed::{Created, Json},
    },
    shared::{
        bill_views::QuoteView,
        items::{GivenItems, NO_FIELDS},
        postal_address::AddressBody,
        purchase_body::PurchaseBody,
    },
};
use agora_api_orders::orders::{
    OrderView,
    replies::{ORDERS, shown},
};
use agora_domain::{
    Answer, Command, OrderId, OrderStatus, Rejection, Uid,
    command::CODE_CHARS_MAX,
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
    pricing::ShippingMethod,
    purchase::{Purchase, PurchaseRequest, QUEUE_PASSES_MAX},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::owner::{agent_to_change, agent_to_read};

const PATH: &str = "/api/v2/agents/{agent_id}/restocks";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/agents/{agent_id}/restocks/quote", "getAgentRestockQuote", quote)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .requires(Access::Shop)
            .about("Returns what a restock would cost at the prices of the agent's tier."),
        Endpoint::write(Method::POST, PATH, "placeAgentRestock", place)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .about("Places an order of the agent's account. Its completion adds its units to the agent's stock."),
        Endpoint::get(PATH, Access::Shop, "listAgentRestocks", list)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .about("Lists an agent's restocks and the orders that replace their goods, newest first.")
            .reads(&["status", "limit", "cursor"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status").then(|| about(one_of(&OrderStatus::ALL.map(OrderStatus::as_str)), "Selects by status."))
}

/// An order of the agent's account, at the prices of the agent's tier. It takes no coupons.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewAgentRestock")]
struct AgentRestockBody {
    /// The SKUs that the agent buys.
    items: GivenItems,
    /// Where the goods are sent.
    address: Option<Box<AddressBody>>,
    address_id: Option<Label<CODE_CHARS_MAX>>,
    shipping_method_id: Option<GivenId<DocumentId<ShippingMethod>>>,
    currency: Option<GivenCurrency>,
    expected_total: Option<GivenMoney>,
    payment_provider: Option<GivenPaymentMethod>,
    queue_tokens: Option<List<String, QUEUE_PASSES_MAX>>,
    note: Option<FreeText>,
}

/// Returns the purchase in the body, without its account.
fn requested_purchase(call: &Call, given: AgentRestockBody) -> ApiResult<Purchase> {
    let given: PurchaseBody<'_> = PurchaseBody {
        items: given.items.0,
        address: given.address,
        address_id: given.address_id.map(|id| id.0),
        shipping_method_id: given.shipping_method_id.map(|id| id.0),
        currency: given.currency.map(|code| code.0),
        expected_total: given.expected_total,
        payment_provider: given.payment_provider.map(|method| method.0),
        queue_tokens: given.queue_tokens.map(|tokens| tokens.0),
        note: given.note.map(|note| note.0),
        ..PurchaseBody::default()
    };
    let mut check = Check::default();
    let purchase = call.purchase(&mut check, "", given);
    check.require(purchase.as_ref().is_none_or(|purchase| purchase.extras.is_none()), "/items", NO_FIELDS);
    Ok(check.done(purchase)?)
}

async fn quote(mut call: Call, body: Later<JsonBody<AgentRestockBody>>) -> ApiResult<Json<QuoteView<'static>>> {
    call.check_open()?;
    let JsonBody(given) = body.receive(&mut call).await?;
    let mut purchase = requested_purchase(&call, given)?;
    let (_, agent) = agent_to_read(&call).await?;
    let rejected = |rejection: Rejection| Box::new(Problem::from(&rejection));
    purchase.account = Some(agent.customer_id);
    let options =
        QuoteOptions { now_ms: call.api.shop.now_ms(), simulation: None, for_visitor: call.caller.is_buyer() };
    call.fetch_rates(&purchase, true).await;
    let view = call.view(Reading::One).await?;
    let pricing = call.price_basket(purchase.items.len(), move |call| {
        let mut quote = call.api.shop.quote_restocks(&view, &[purchase], &options)?.swap_remove(0).map_err(rejected)?;
        call.translate_quote(&view, &mut quote)?;
        Ok(Json::new(&QuoteView::of(&quote, view.index())).read(&view))
    });
    pricing.await
}

async fn place(call: Call, JsonBody(given): JsonBody<AgentRestockBody>) -> ApiResult<Created<OrderView<'static>>> {
    let mut purchase = requested_purchase(&call, given)?;
    let (id, agent) = agent_to_change(&call).await?;
    purchase.account = Some(agent.customer_id);
    call.check_purchase(&purchase).await?;
    let written = call.write(Command::Purchase(PurchaseRequest::restock(id.uid(), purchase))).await?;
    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    Ok(shown(&call, &written)?.at(format!("{ORDERS}/{}", order.id.0)))
}

async fn list(call: Call) -> ApiResult<Json<CountedPageView<OrderView<'static>>>> {
    let query = call.query()?;
    let (limit, status) = (query.limit()?, query.read_choice("status", &OrderStatus::ALL, OrderStatus::as_str)?);
    let name = format!("restocks {} {status:?}", call.param("agent_id"));
    let cursor = call.cursor(&query, &name)?;
    let (_, agent) = agent_to_read(&call).await?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let filter = OrderFilter { account: Some(agent.customer_id), status };
    let (mut page, last) = view.restocks(filter, cursor.map(|cursor| OrderId(Uid(cursor.after))), limit)?;
    call.translate_orders(&view, &mut page.items)?;
    let next = last.filter(|_| page.more).map(|last| Cursor { after: last.0.0, index: view.index() });
    let orders = page
        .items
        .iter()
        .map(|order| OrderView::for_buyer(order, &call.language).numbered(&call.api.shop).seen_by(order, call.caller));
    let body = PageView {
        data: orders.collect(),
        has_more: page.more,
        next_cursor: next.map(|next| call.api.cursors.seal(&name, next)),
        as_of_index: view.index(),
    };
    Ok(Json::new(&CountedPageView { page: body, count: None }).read(&view))
}
