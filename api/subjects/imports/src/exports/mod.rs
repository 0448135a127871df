//! `/exports`: products, stock, prices, orders and customers as CSV or XLSX.
//!
//! Each file shows the shop at one log index, which is in `X-Log-Index`. Only the figures of customers
//! can be newer.

mod catalogue;
mod customers;

use agora_api_base::{access::auth::Access, endpoint::Endpoint};
use agora_api_orders::orders::{EXPORT_PARAMETERS, export_orders};
use agora_domain::people::Permission;
use serde_json::{Value, json};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/exports/products", Access::Shop, "exportProducts", catalogue::products)
            .needs(Permission::CatalogRead)
            .about("Returns all products as a file that can be imported. `format` can also be `shopify`.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/stock", Access::Shop, "exportStock", catalogue::stock)
            .needs(Permission::StockRead)
            .about("Returns the stock of all SKUs as a file that can be edited and imported.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/prices", Access::Shop, "exportPrices", catalogue::prices)
            .needs(Permission::CatalogRead)
            .about("Returns all prices, also those of price lists, as a file that can be edited and imported.")
            .reads(&["format", "bom"]),
        Endpoint::get("/api/v2/exports/orders", Access::Shop, "exportOrderLines", export_orders)
            .needs(Permission::OrdersRead)
            .for_one_account()
            .about("Returns the orders of a list as a file with one row per line item.")
            .reads(EXPORT_PARAMETERS),
        Endpoint::get("/api/v2/exports/customers", Access::Shop, "exportCustomers", customers::export)
            .needs(Permission::CustomersRead)
            .about("Returns all customers as a file, with the number and the value of their orders.")
            .reads(&["format", "bom"]),
    ]
}

pub fn schemas() -> Value {
    json!({})
}
