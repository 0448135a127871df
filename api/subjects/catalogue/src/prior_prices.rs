//! Tells staff why a price is crossed out or is not, and lets them dismiss a mistyped one.

use agora_actors::{GuestPricing, ListedVariant};
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint, Valid},
    kinds::{MistakenPrice, PriceHistory},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::Ranged,
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        text::Text,
        typed::Json,
    },
    shared::prior_prices::{OfferedPrice, PriorPrices},
};
use agora_domain::{
    SkuId,
    catalogue::Product,
    document::{DocumentId, DocumentRequest},
    money::AMOUNT_MINOR_MAX,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/products/{product_id}/prior-prices", Access::Shop, "getPriorPrices", read)
            .needs(Permission::CatalogRead)
            .about("Returns the lowest price that each variant had for guests before its present one."),
        Endpoint::write(Method::POST, "/api/v2/skus/{sku_id}/dismiss-prior-price", "dismissPriorPrice", dismiss)
            .needs(Permission::CatalogWrite)
            .about("Removes an earlier price that was no real offer, such as a typing error, from a SKU's history."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PriceDismissal {
    /// The amount of the `prior_price`, in minor units.
    price_minor: Ranged<i64, 0, AMOUNT_MINOR_MAX>,
}

#[derive(Serialize, JsonSchema)]
struct DismissedPrice {
    log_index: u64,
}

#[derive(Serialize, JsonSchema)]
struct ProductPriorPrices {
    /// One for each SKU. Empty in a shop without `prior_price_days`.
    variants: Vec<VariantPriorPrice>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct VariantPriorPrice {
    sku_id: Text<SkuId>,
    /// The price of one unit for a guest, after price lists and automatic promotions on items.
    price: MoneyView,
    /// The lowest price of the `prior_price_days` before `price` began. Null if there was none, or if
    /// the history does not cover these days or the latest change.
    prior_price: Option<MoneyView>,
}

async fn read(call: Call, id: DocumentId<Product>) -> ApiResult<Json<ProductPriorPrices>> {
    let rows = call.view(Reading::One).await?;
    let document = documents::find(&rows, id)?;
    let rules = call.api.shop.rules()?;
    let now_ms = call.api.shop.now_ms();
    let index = rows.index();
    let staleness = rows.staleness();

    let variants = call.api.shop.run_blocking(move || -> ApiResult<Vec<VariantPriorPrice>> {
        let Some(days) = rules.consumer.prior_price_days else { return Ok(Vec::new()) };
        let product: Product = document.read()?;
        let prior = PriorPrices::new(&rows, days, now_ms)?;
        let pricing = GuestPricing::new(rules, &rows, now_ms)?;
        let categories = pricing.categories(&rows, &product)?;

        let mut variants = Vec::new();
        for (variant, sku) in product.variants.iter().zip(rows.skus_of(&product)?) {
            let price = pricing.offer(&rows, &ListedVariant::new(variant, &sku), &categories)?.unit.price;
            let offered = OfferedPrice::new(variant, price, document.index);
            let prior_price = prior.of(&rows, offered, price.minor)?.map(MoneyView::from);
            variants.push(VariantPriorPrice { sku_id: Text(sku.id), price: price.into(), prior_price });
        }
        Ok(variants)
    });
    let variants = variants.await.map_err(Problem::storage)??;
    Ok(Json::new(&ProductPriorPrices { variants }).read_at(index, staleness))
}

async fn dismiss(call: Call, sku: SkuId, Valid(given): Valid<PriceDismissal>) -> ApiResult<Json<DismissedPrice>> {
    let mistake = MistakenPrice { sku_id: sku.to_string(), price_minor: given.price_minor };
    let written = call.write(DocumentRequest::perform::<PriceHistory>(PriceHistory::id_of(sku), &mistake)).await?;
    Ok(Json::new(&DismissedPrice { log_index: written.index }).written(&written))
}
