//! `/orders/{order_no}/consent`: the texts that the buyer of an order has accepted.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    forms::NewBody,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::{
    OrderId,
    content::{ConsentMode, Page, PageLink},
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/orders/{order_no}/consent", Access::Shop, "getOrderConsent", read)
        .needs(Permission::OrdersRead)
        .about("Returns the legal pages that the buyer has accepted, as they were at the time of the order.")
}

#[derive(Serialize, JsonSchema)]
struct OrderConsent {
    /// How the buyer was asked; null if not at all.
    consent: Option<ConsentMode>,
    /// The terms and the page on returns, if they were published.
    pages: Vec<AcceptedPage>,
}

#[derive(Serialize, JsonSchema)]
struct AcceptedPage {
    /// The page may have been deleted since.
    page_id: DocumentId<Page>,
    /// Its version at the time of the order.
    page_version: u64,
    /// The content of that version, in all languages.
    #[schemars(with = "NewBody<Page>")]
    page: Option<Page>,
}

async fn read(call: Call, id: OrderId) -> ApiResult<Json<OrderConsent>> {
    let rows = call.view(Reading::One).await?;
    let order = call.own_order(rows.order(id)?).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let (consent, pages) = rows.consent_of(&order)?.unzip();

    let accepted = |PageLink { page_id, page_version, page }| AcceptedPage { page_id, page_version, page };
    let body = OrderConsent { consent, pages: pages.into_iter().flatten().map(accepted).collect() };
    Ok(Json::new(&body).read(&rows))
}
