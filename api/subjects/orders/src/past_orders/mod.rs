//! `/past-orders`: the orders that another shop has taken. Each names a person, so they need the
//! permissions for customers.

mod export;

use agora_api_base::{
    access::{
        auth::{Access, Caller},
        misuse::WatchedClient,
    },
    documents::{self, DocumentView, remove_fields},
    endpoint::{Call, Endpoint},
    forms::{Form, routes, without_faults},
    request::{cursor::Cursor, headers::Reading, parameters, query::Query},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, id},
        typed::Json,
    },
    shared::past_orders::{PastOrderFilter, shown_past_order},
};
use agora_domain::{
    AccountId, Document,
    buyers::PastOrder,
    document::{DocumentBody, DocumentId, hide_secrets},
    id::PrefixedId,
    people::Permission,
};
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};

const ALL: &str = "/api/v2/past-orders";
const ONE: &str = "/api/v2/past-orders/{past_order_id}";
/// The fields that the customer does not see.
const STAFF_FIELDS: [&str; 2] = ["note", "payment_reference"];

static FORM: Form<PastOrder> = Form::new(|order, reader| without_faults(order.with_code(), reader));

#[derive(JsonSchema)]
#[schemars(transform = |schema: &mut Schema| remove_fields(schema, &STAFF_FIELDS))]
struct MyPastOrder(#[schemars(schema_with = "DocumentView::<PastOrder>::json_schema")] ());

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, ALL, "recordPastOrder")
            .needs(Permission::CustomersWrite)
            .about("Records an order that another shop has taken. It moves no stock and no money."),
        Endpoint::get(ALL, Access::Shop, "listPastOrders", list::<DocumentView<PastOrder>>)
            .needs(Permission::CustomersRead)
            .about("Lists past orders by their original date, newest first.")
            .reads(&["limit", "cursor", "customer_id", "q"])
            .describes(parameter),
        Endpoint::get(ONE, Access::Shop, "getPastOrder", read::<DocumentView<PastOrder>>)
            .needs(Permission::CustomersRead)
            .about("Returns a past order."),
        documents::delete::<PastOrder>(ONE, "deletePastOrder")
            .needs(Permission::CustomersWrite)
            .about("Deletes a past order. Its number can then be imported again."),
        Endpoint::get("/api/v2/me/past-orders", Access::Customer, "listMyPastOrders", list::<MyPastOrder>)
            .about("Lists the customer's past orders by their original date, newest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(
            "/api/v2/me/past-orders/{past_order_id}",
            Access::Customer,
            "getMyPastOrder",
            read::<MyPastOrder>,
        )
        .about("Returns one of the customer's past orders."),
        Endpoint::get("/api/v2/exports/past-orders", Access::Shop, "exportPastOrders", async |call: Call| {
            let query = call.query()?;
            let filter = PastOrderFilter::new(call.caller, customer(&query)?, query.search_text()?.as_deref());
            export::export(&call, filter).await
        })
        .needs(Permission::CustomersRead)
        .about("Returns the past orders of a list as a file with one row per line item.")
        .reads(&["customer_id", "q", "format", "bom"])
        .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "customer_id" => about(id(AccountId::PREFIX), "Selects the orders of one account."),
        "q" => parameters::search(
            "A whole number, e-mail address, telephone number, postal code or tracking number, or words of a name.",
        ),
        _ => return None,
    })
}

fn customer(query: &Query<'_>) -> ApiResult<Option<AccountId>> {
    query.read("customer_id", "the id of an account", |text| AccountId::parse_prefixed(text).ok())
}

fn view(caller: Caller, document: &Document, order: PastOrder) -> Value {
    let mut view = json!(DocumentView::with(order, document, document.index));
    if caller.is_buyer() {
        hide_secrets(&mut view, &STAFF_FIELDS);
    }
    view
}

/// `V` describes what [`view`] shows to the callers of the endpoint.
async fn list<V>(call: Call) -> ApiResult<Json<PageView<V>>> {
    let query = call.query()?;
    let (limit, customer, text) = (query.limit()?, customer(&query)?, query.search_text()?);
    let name = format!("{} {:?} {text:?}", call.route(), customer.map(|customer| customer.to_string()));
    let cursor = call.cursor(&query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let filter = PastOrderFilter::new(call.caller, customer, text.as_deref());
    let found = filter.find(&rows, cursor.map(|cursor| cursor.after), limit)?;
    found.count_buyers(&WatchedClient::new(&call.api, call.caller.principal));
    let seal = |after| call.api.cursors.seal(&name, Cursor { after, index: rows.index() });
    let body = PageView {
        data: found.orders.into_iter().map(|(document, order)| view(call.caller, &document, order)).collect(),
        has_more: found.next.is_some(),
        next_cursor: found.next.map(seal),
        as_of_index: rows.index(),
    };
    Ok(Json::unchecked(Json::new(&body).into()).read(&rows))
}

async fn read<V>(call: Call, id: DocumentId<PastOrder>) -> ApiResult<Json<V>> {
    let rows = call.view(Reading::One).await?;
    let document = documents::find(&rows, id)?;
    let order: PastOrder = document.read()?;
    if call.caller.account.is_some_and(|own| order.customer_id != Some(own)) {
        return Err(Problem::not_found(PastOrder::KIND.name, id.to_string()));
    }
    let body = view(call.caller, &document, shown_past_order(call.caller, order));
    Ok(Json::unchecked(Json::new(&body).into()).version(document.version).read(&rows))
}
