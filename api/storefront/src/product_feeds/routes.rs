//! `/product-feeds` in the API: the feeds, and the products that lack data for one.

use agora_api_base::{
    access::auth::Access,
    documents::{self, path_id},
    endpoint::{Call, Endpoint},
    forms::{Form, routes, without_faults},
    long_work::WorkTurn,
    request::headers::Reading,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{document::ListKey, id::PrefixedId, people::Permission};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    items::{FeedSource, IncompleteProduct},
    kind::ProductFeed,
};
use crate::rows::ProductId;

const ALL: &str = "/api/v2/product-feeds";
const ONE: &str = "/api/v2/product-feeds/{product_feed_id}";
/// Number of a feed's parts that one request checks.
const CHECKED_PARTS: usize = 10;
static FORM: Form<ProductFeed> = Form::new(without_faults);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, ALL, "createProductFeed")
            .needs(Permission::CatalogWrite)
            .about("Publishes the catalogue for Google or Meta, at `/product-feeds/{id}.xml` of the storefront."),
        documents::list::<ProductFeed>(ALL, "listProductFeeds", |_| Ok(ListKey::ALL))
            .needs(Permission::CatalogRead)
            .about("Lists the product feeds, oldest first."),
        documents::read::<ProductFeed>(ONE, "getProductFeed")
            .needs(Permission::CatalogRead)
            .about("Returns the settings of a product feed."),
        routes::patch(&FORM, ONE, "changeProductFeed")
            .needs(Permission::CatalogWrite)
            .about("Changes a product feed. Its address stays the same."),
        documents::delete::<ProductFeed>(ONE, "deleteProductFeed")
            .needs(Permission::CatalogWrite)
            .about("Deletes a product feed. Its address stops working."),
        Endpoint::get("/api/v2/product-feeds/{product_feed_id}/gaps", Access::Shop, "listProductFeedGaps", gaps)
            .needs(Permission::CatalogRead)
            .about("Lists the products that lack data for a feed, among the next 2,000 variants. A page can be empty.")
            .reads(&["cursor"]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ProductFeedGaps {
    data: Vec<IncompleteProduct>,
    /// The number of this page's variants that the feed has.
    items: usize,
    next_cursor: Option<ProductId>,
}

async fn gaps(call: Call) -> ApiResult<Json<ProductFeedGaps>> {
    let cursor =
        call.query()?.read_given("cursor", "the next_cursor of a page", |text| ProductId::parse_prefixed(text).ok())?;
    let view = call.view(Reading::One).await?;
    let feed: ProductFeed = documents::find(&view, path_id::<ProductFeed>(&call)?)?.read()?;
    let source = FeedSource { api: call.api.clone(), feed, origin: String::new() };

    let page = WorkTurn::wait(&call.api, None).await?.run(move || gaps_after(&source, cursor)).await??;
    Ok(Json::new(&page).read(&view))
}

fn gaps_after(source: &FeedSource, cursor: Option<ProductId>) -> ApiResult<ProductFeedGaps> {
    let mut page = ProductFeedGaps { data: Vec::new(), items: 0, next_cursor: cursor };
    for _ in 0..CHECKED_PARTS {
        let part = source.part(source.api.shop.read_local()?, page.next_cursor)?;
        page.data.extend(part.incomplete);
        page.items += part.items;
        page.next_cursor = part.next;
        if part.next.is_none() {
            break;
        }
    }
    Ok(page)
}
