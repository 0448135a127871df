//! `/exports`: products, stock, prices, redirects, reviews, orders, customers, gift cards and printed codes as CSV, XLSX
//! or NDJSON.
//!
//! Each file shows the shop at one log index, which is in `X-Log-Index`. Only the figures of customers
//! can be newer.

mod catalogue;
mod coupons;
mod customers;
mod gift_cards;
mod redirects;
mod reviews;

use agora_api_base::{
    access::auth::Access,
    endpoint::Endpoint,
    request::parameters,
    response::schema::{about, one_of},
};
use agora_api_orders::orders::{EXPORT_PARAMETERS, export_orders, order_parameter};
use agora_domain::people::Permission;
use serde_json::Value;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/exports/products", Access::Shop, "exportProducts", catalogue::products)
            .needs(Permission::CatalogRead)
            .about("Returns all products as a file that can be imported. `format` can also be `shopify`.")
            .reads(&["format", "bom", "complete"])
            .describes(products_parameter),
        Endpoint::get("/api/v2/exports/stock", Access::Shop, "exportStock", catalogue::stock)
            .needs(Permission::StockRead)
            .about("Returns the stock of all SKUs as a file that can be edited and imported.")
            .reads(&["format", "bom", "as_of"]),
        Endpoint::get("/api/v2/exports/prices", Access::Shop, "exportPrices", catalogue::prices)
            .needs(Permission::CatalogRead)
            .about("Returns all prices, also those of price lists, as a file that can be edited and imported.")
            .reads(&["format", "bom", "complete"])
            .describes(prices_parameter),
        Endpoint::get("/api/v2/exports/redirects", Access::Shop, "exportRedirects", redirects::export)
            .needs(Permission::SettingsRead)
            .about("Returns the redirects, and former addresses of products and categories, as a file to import.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/reviews", Access::Shop, "exportReviews", reviews::export)
            .needs(Permission::CatalogRead)
            .about("Returns all reviews as a file that can be imported. E-mail addresses need `customers:read`.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/orders", Access::Shop, "exportOrderLines", export_orders)
            .needs(Permission::OrdersRead)
            .for_one_account()
            .about("Returns the orders of a list as a file with one row per line item.")
            .reads(EXPORT_PARAMETERS)
            .describes(order_parameter),
        Endpoint::get("/api/v2/exports/customers", Access::Shop, "exportCustomers", customers::export)
            .needs(Permission::CustomersRead)
            .about("Returns all customers as a file, with their contact data and the value of their orders.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/gift-cards", Access::Shop, "exportGiftCards", gift_cards::export)
            .needs(Permission::CustomersRead)
            .about("Returns all gift cards with their balances as a file that can be imported. It has no codes.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/coupons", Access::Shop, "exportCoupons", coupons::export)
            .needs(Permission::PromotionsRead)
            .about(
                "Returns the unused printed codes as a file. One that the client may not read has a mask and a note.",
            )
            .reads(&["batch", "format", "bom"])
            .describes(coupons_parameter),
    ]
}

fn coupons_parameter(name: &str) -> Option<Value> {
    (name == "batch").then(|| parameters::like("FLYER", "Selects by the code of the batch, in any case."))
}

fn prices_parameter(name: &str) -> Option<Value> {
    (name == "complete").then(|| parameters::switch("1 adds a row without a SKU for each price list without prices."))
}

fn products_parameter(name: &str) -> Option<Value> {
    if name == "complete" {
        return Some(parameters::switch("1 adds a row for each SKU without a product, and for each category."));
    }
    (name == "format").then(|| {
        parameters::with_default(
            about(one_of(&["csv", "xlsx", "ndjson", "shopify"]), "`shopify` is CSV with the columns of Shopify."),
            "csv",
        )
    })
}
