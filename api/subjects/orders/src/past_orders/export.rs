//! Past orders as a file for spreadsheets, with one row per line item. An order without lines has one row.

use agora_api_base::{
    access::misuse::WatchedClient,
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
    },
    shared::past_orders::PastOrderFilter,
};
use agora_domain::{
    Money,
    buyers::{PastLine, PastOrder},
    time::Timestamp,
};
use agora_tables::{ADDRESS_COLUMNS, TableColumn, TableWriter, address_cells};
use serde_json::json;

/// Maximum number of orders that are read at once.
const PAGE: usize = 200;
/// Separates the values in a cell that has several.
const SEPARATOR: &str = "; ";

const ORDER_COLUMNS: &[TableColumn] = &[
    TableColumn::text("source"),
    TableColumn::text("order_no"),
    TableColumn::code("created_at"),
    TableColumn::code("paid_at"),
    TableColumn::code("shipped_at"),
    TableColumn::code("cancelled_at"),
    TableColumn::code("cancelled"),
    TableColumn::code("payment_status"),
    TableColumn::code("shipping_status"),
    TableColumn::code("customer_id"),
    TableColumn::text("customer_email"),
    TableColumn::text("customer_name"),
    TableColumn::text("customer_phone"),
    TableColumn::code("currency"),
    TableColumn::number("order_discount"),
    TableColumn::number("order_shipping"),
    TableColumn::number("order_tax"),
    TableColumn::number("order_total"),
    TableColumn::number("order_refunded"),
    TableColumn::text("coupons"),
    TableColumn::text("shipping_method"),
    TableColumn::text("payment_method"),
    TableColumn::text("payment_reference"),
    TableColumn::text("carriers"),
    TableColumn::text("tracking_numbers"),
    TableColumn::text("note"),
];
const BILLING_COLUMNS: &[TableColumn] = &[
    TableColumn::text("billing_name"),
    TableColumn::text("billing_phone"),
    TableColumn::text("billing_country"),
    TableColumn::text("billing_region"),
    TableColumn::text("billing_city"),
    TableColumn::text("billing_district"),
    TableColumn::text("billing_line1"),
    TableColumn::text("billing_line2"),
    TableColumn::text("billing_postal_code"),
];
const LINE_COLUMNS: &[TableColumn] = &[
    TableColumn::text("sku_code"),
    TableColumn::text("name"),
    TableColumn::number("quantity"),
    TableColumn::number("unit_price"),
];
/// These follow the lines, so that older columns keep their places.
const LAST_COLUMNS: &[TableColumn] =
    &[TableColumn::text("company"), TableColumn::text("billing_company"), TableColumn::code("payment_kept")];

fn amount(order: &PastOrder, minor: i64) -> String {
    Money::new(minor, order.currency).major().to_string()
}

/// Returns the cells that all rows of an order share.
fn order_cells(order: &PastOrder) -> Vec<String> {
    let time = |time: Option<Timestamp>| time.map(|time| time.to_string()).unwrap_or_default();
    let (carriers, numbers): (Vec<&str>, Vec<&str>) =
        order.parcels.iter().map(|parcel| (parcel.carrier.as_str(), parcel.tracking_no.as_str())).unzip();
    let mut cells = vec![
        order.source.clone(),
        order.number.clone(),
        order.placed_at.to_string(),
        time(order.paid_at),
        time(order.shipped_at),
        time(order.cancelled_at),
        order.cancelled.to_string(),
        json!(order.payment_status).as_str().unwrap_or_default().to_owned(),
        json!(order.shipping_status).as_str().unwrap_or_default().to_owned(),
        order.customer_id.map(|customer| customer.to_string()).unwrap_or_default(),
        order.email.clone(),
        order.name.clone(),
        order.phone.clone(),
        order.currency.to_string(),
        amount(order, order.discount_minor),
        amount(order, order.shipping_minor),
        amount(order, order.tax_minor),
        amount(order, order.total_minor),
        amount(order, order.refunded_minor),
        order.coupon_codes.join(SEPARATOR),
        order.shipping_method.clone(),
        order.payment_method.clone(),
        order.payment_reference.clone(),
        carriers.join(SEPARATOR),
        numbers.join(SEPARATOR),
        order.note.clone(),
    ];
    cells.extend(address_cells(order.shipping_address.clone().unwrap_or_default()));
    cells.extend(address_cells(order.billing_address.clone().unwrap_or_default()));
    cells
}

fn line_cells(order: &PastOrder, line: &PastLine) -> [String; 4] {
    let price = line.unit_price_minor.map(|minor| amount(order, minor));
    [line.sku_code.clone().unwrap_or_default(), line.name.clone(), line.quantity.to_string(), price.unwrap_or_default()]
}

pub async fn export(call: &Call, filter: PastOrderFilter) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let rows = call.view(Reading::Many).await?;
    let reader = WatchedClient::new(&call.api, call.caller.principal);
    download(call, rows, "past-orders", format, move |rows, output| {
        let columns = [ORDER_COLUMNS, ADDRESS_COLUMNS, BILLING_COLUMNS, LINE_COLUMNS, LAST_COLUMNS].concat();
        let mut file = TableWriter::begin(output, format, "Past orders", &columns)?;
        let mut after = None;
        loop {
            let found = filter.find(rows, after, PAGE)?;
            found.count_buyers(&reader);
            for (_, order) in &found.orders {
                let shared = order_cells(order);
                let [company, billing_company] = [&order.shipping_address, &order.billing_address]
                    .map(|address| address.as_ref().map(|address| address.company.clone()).unwrap_or_default());
                let last = [company, billing_company, order.payment_kept.to_string()];
                for at in 0..order.lines.len().max(1) {
                    let line = order.lines.get(at).map(|line| line_cells(order, line)).unwrap_or_default();
                    file.row(&shared.iter().chain(&line).chain(&last).collect::<Vec<_>>())?;
                }
            }
            after = found.next;
            if after.is_none() {
                return file.finish();
            }
        }
    })
    .await
}
