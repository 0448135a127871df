//! Orders as a file for spreadsheets, with one row per line item.

use std::{collections::BTreeMap, io};

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Caller, code_masks::CodeMasks, misuse::WatchedClient},
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
        time::ShopZone,
    },
    shared::{order_status::payment_and_refund_status, settings::settings_in},
};
use agora_domain::{
    Money, Order,
    annotation::{AnnotatedKind, Annotation},
    buyers::Customer,
    fields::FieldOwner,
    fulfilment::Shipment,
    order::{Line, Part},
    people::Permission,
    pricing::{Bill, BillLine},
};
use agora_tables::{ADDRESS_COLUMNS, TableColumn, TableWriter, address_cells};
use agora_views::{OrderQuery, orders::OrderEntry};

use super::{
    hidden_codes::codes_of,
    list::{Selection, with_selection},
    views::sees_staff_fields,
};

/// Query parameters of the export: those of the list that select and sort orders, and the format.
pub const EXPORT_PARAMETERS: &[&str] = &with_selection::<20>(&["format", "bom", "details", "refunds", "reductions"]);
/// Maximum number of orders that are read at once.
const PAGE: usize = 200;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("order_no"),
    TableColumn::code("created_at"),
    TableColumn::code("status"),
    TableColumn::code("customer_id"),
    TableColumn::text("customer"),
    TableColumn::code("sku_code"),
    TableColumn::text("name"),
    TableColumn::number("quantity"),
    TableColumn::number("unit_price"),
    TableColumn::number("line_total"),
    TableColumn::number("order_total"),
    TableColumn::code("currency"),
    TableColumn::text("note"),
];
/// What `details=1` adds before the address, for accounting and shipping labels.
const DETAIL_COLUMNS: &[TableColumn] = &[
    TableColumn::number("line_discount"),
    TableColumn::number("line_tax"),
    TableColumn::number("line_payable"),
    TableColumn::number("order_shipping"),
    TableColumn::number("order_tax"),
    TableColumn::code("payment_status"),
    TableColumn::code("payment_provider"),
];
/// What `refunds=1` adds after the details.
const REFUND_COLUMNS: &[TableColumn] = &[
    TableColumn::number("refunded_quantity"),
    TableColumn::number("line_refunded"),
    TableColumn::number("line_refunded_tax"),
    TableColumn::number("order_refunded"),
];
/// What `reductions=1` adds after the refunds.
const REDUCTION_COLUMNS: &[TableColumn] = &[
    TableColumn::number("removed_quantity"),
    TableColumn::number("line_reduced"),
    TableColumn::number("line_reduced_tax"),
    TableColumn::number("order_reduced"),
];

/// Further details. They follow whichever columns a file has, because programs read those by position.
const LAST_COLUMNS: &[TableColumn] = &[
    TableColumn::number("line_tax_percent"),
    TableColumn::text("customer_email"),
    TableColumn::code("customer_phone"),
    TableColumn::text("shipping_method"),
    TableColumn::code("paid_at"),
    TableColumn::code("coupons"),
    TableColumn::text("order_tax_by_rate"),
    TableColumn::text("carriers"),
    TableColumn::code("tracking_numbers"),
    TableColumn::text("external_id"),
    TableColumn::code("short_no"),
    TableColumn::text("company"),
];
/// Separates the values in a cell that has several.
const SEPARATOR: &str = "; ";

/// Returns the cells of the [`DETAIL_COLUMNS`] and of the address for the line at position `at`.
fn details(caller: Caller, order: &Order, at: usize, line: &Line) -> Vec<String> {
    let money = |minor| Money::new(minor, order.total.currency).major().to_string();
    let (bill, address) = (order.bill(), caller.shown_order_address(order.address().cloned().unwrap_or_default()));
    let billed = bill.and_then(|bill| bill.lines.get(at));
    let mut cells = vec![
        money(billed.map_or(0, BillLine::discount_minor)),
        money(billed.map_or(0, |billed| billed.tax_minor)),
        money(billed.map_or(line.total.minor, |billed| billed.payable_minor)),
        money(bill.map_or(0, Bill::shipping_minor)),
        money(bill.map_or(0, Bill::tax_minor)),
        payment_and_refund_status(order).0.to_owned(),
        order
            .payment_method()
            .or(order.receipts().last().map(|(_, paid)| paid.method))
            .map_or("", |method| method.as_str())
            .to_owned(),
    ];
    cells.extend(address_cells(address));
    cells
}

/// Returns the cells of the [`REFUND_COLUMNS`].
fn refunds(order: &Order, line_id: u32) -> [String; REFUND_COLUMNS.len()] {
    let money = |minor| Money::new(minor, order.total.currency).major().to_string();
    let lines = || order.refunds().flat_map(|refund| &refund.shares.lines).filter(|line| line.line_id == line_id);
    [
        order.refunded_quantity(line_id).to_string(),
        money(lines().map(|line| line.share.amount_minor).sum()),
        money(lines().map(|line| line.share.tax_minor).sum()),
        money(order.refunded_minor()),
    ]
}

/// Returns the cells of the [`REDUCTION_COLUMNS`].
fn reductions(order: &Order, line_id: u32) -> [String; REDUCTION_COLUMNS.len()] {
    let money = |minor| Money::new(minor, order.total.currency).major().to_string();
    let lines = || order.reductions().flat_map(|less| &less.shares.lines).filter(|line| line.line_id == line_id);
    [
        order.removed_quantity(line_id).to_string(),
        money(lines().map(|line| line.share.amount_minor).sum()),
        money(lines().map(|line| line.share.tax_minor).sum()),
        money(order.total.minor - order.payable().minor),
    ]
}

/// Returns a rate in parts per million as a percentage, such as `8.875`.
fn percent(ppm: u32) -> String {
    format!("{}.{:04}", ppm / 10_000, ppm % 10_000).trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Returns the tax of lines and shipping for each rate, such as `7%: 0.70; 19%: 3.80`.
fn tax_by_rate(bill: &Bill) -> String {
    let lines = bill.lines.iter().map(|line| (line.tax_rate_ppm, line.tax_minor));
    let shipping = bill.shipping.as_ref().map(|shipping| (shipping.tax_rate_ppm, shipping.tax_minor));
    let mut sums = BTreeMap::<u32, i64>::new();
    for (rate, minor) in lines.chain(shipping).filter(|(rate, _)| *rate > 0) {
        *sums.entry(rate).or_default() += minor;
    }
    let text = |(rate, minor)| format!("{}%: {}", percent(rate), Money::new(minor, bill.currency).major());
    sums.into_iter().map(text).collect::<Vec<_>>().join(SEPARATOR)
}

/// Returns the carrier and the number of each parcel.
fn tracking(rows: &ReadView, order: &Order) -> ApiResult<Vec<(String, String)>> {
    let mut parcels = Vec::new();
    // The number of a shipment can be corrected, so the order's step may have an old one.
    for parcel in order.parcels() {
        let Some(Shipment { tracking, .. }) = rows.content::<Shipment>(parcel.shipment)? else { continue };
        let number = tracking.tracking_no.map(|number| number.to_string());
        parcels.push((tracking.carrier.to_string(), number.unwrap_or_default()));
    }
    let has_no_shipment = |step: &usize| !order.parts_of(*step).any(|part| matches!(part, Part::Parcel(_)));
    let others = (1..=order.steps.len()).filter(has_no_shipment).filter_map(|step| order.shipping(step));
    parcels.extend(others.map(|details| (details.carrier.clone(), details.tracking_no.clone())));
    Ok(parcels)
}

/// Returns the cells of the [`LAST_COLUMNS`] that all lines share: all but the first.
fn last_cells(
    rows: &ReadView,
    caller: Caller,
    masks: Option<&CodeMasks>,
    zone: &ShopZone,
    order: &Order,
) -> ApiResult<[String; LAST_COLUMNS.len() - 1]> {
    let has_contact = caller.permissions.has(Permission::CustomersRead);
    let customer = if has_contact { rows.content::<Customer>(order.account.0)? } else { None };
    let customer = customer.unwrap_or_else(|| Customer::of_account(order.account));
    let mut coupons = Vec::new();
    for code in codes_of(order) {
        let mask = masks.map_or(Ok(None), |masks| masks.of_typed(&code))?;
        coupons.push(mask.unwrap_or(code));
    }
    let paid = order.receipts().last().filter(|_| order.is_paid());
    let (carriers, numbers): (Vec<_>, Vec<_>) = tracking(rows, order)?.into_iter().unzip();
    let annotation = rows.content::<Annotation>(AnnotatedKind::Order.annotation_id(order.id.0))?;
    Ok([
        caller.shown_email(customer.email.unwrap_or_default()),
        caller.shown_phone(customer.phone),
        order.bill().and_then(|bill| bill.shipping.as_ref()).map(|shipping| shipping.name.clone()).unwrap_or_default(),
        paid.map(|(step, _)| zone.local_text(step.at_ms)).unwrap_or_default(),
        coupons.join(SEPARATOR),
        order.bill().map(tax_by_rate).unwrap_or_default(),
        carriers.join(SEPARATOR),
        numbers.join(SEPARATOR),
        annotation.filter(|_| caller.account.is_none()).and_then(|found| found.external_id).unwrap_or_default(),
        rows.short_number(order.id)?,
        caller.shown_order_address(order.address().cloned().unwrap_or_default()).company,
    ])
}

/// `GET /exports/orders`, and `GET /orders/export`, its older name.
pub async fn export_orders(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let format = table_format(&query)?;
    let has_reductions = query.read_switch("reductions", "removed units and amounts")?;
    let has_refunds = query.read_switch("refunds", "refunded units and amounts")? || has_reductions;
    let has_details = query.read_switch("details", "discounts, taxes and addresses")? || has_refunds;
    let rows = call.view(Reading::Many).await?;
    let settings = settings_in(&rows, &call.api.shop)?;
    let zone = ShopZone::named(settings.time_zone.as_deref());
    let has_names = call.may(Permission::CustomersRead);
    let Selection { mut query, text, newest_first, .. } = Selection::read(&query, &settings, call.caller)?;
    if let Some(text) = text {
        let sees_contacts = call.caller.sees_contacts;
        query.text =
            Some(call.tables(rows.index(), move |tables| tables.order_text(&text, has_names, sees_contacts)).await?.0);
    }
    let sees_all = sees_staff_fields(call.caller);
    let fields = rows.own_fields()?.0.into_values().filter(|field| has_details && (sees_all || field.is_public()));
    let fields = fields.filter(|field| matches!(field.on, FieldOwner::Order | FieldOwner::Line));
    let keys = Vec::from_iter(fields.map(|field| field.key.clone()));
    let (caller, masks) = (call.caller, call.code_masks()?);
    let reader = WatchedClient::new(&call.api, call.caller.principal);
    download(&call, rows, "orders", format, move |rows, output| {
        let mut columns = COLUMNS.to_vec();
        for (is_wanted, further) in [
            (has_details, DETAIL_COLUMNS),
            (has_details, ADDRESS_COLUMNS),
            (has_refunds, REFUND_COLUMNS),
            (has_reductions, REDUCTION_COLUMNS),
            (has_details, LAST_COLUMNS),
        ] {
            if is_wanted {
                columns.extend(further);
            }
        }
        let mut file = TableWriter::with_fields(output, format, "Orders", &columns, &keys)?;
        let mut after = None;
        loop {
            let OrderQuery { ids, .. } = query.clone().after(after, newest_first);
            let matches = |order: &_| query.matches(&OrderEntry::from(order));
            let (page, last) = rows.find_orders(ids, newest_first, PAGE, matches).map_err(io::Error::other)?;
            for order in &page.items {
                reader.count_buyer(order.account.0);
                let customer = if has_names { rows.listed_buyer_name(order).map_err(io::Error::other)? } else { None };
                let shared = has_details.then(|| last_cells(rows, caller, masks.as_ref(), &zone, order)).transpose()?;
                let note = masks.as_ref().map_or(Ok(None), |masks| masks.of_text(&order.note))?;
                for (at, line) in order.lines.iter().enumerate() {
                    let mut cells = vec![
                        order.id.number(),
                        zone.local_text(order.created_ms()),
                        order.status().as_str().to_owned(),
                        order.account.to_string(),
                        customer.clone().unwrap_or_default(),
                        line.code.clone(),
                        line.name.clone(),
                        line.quantity.to_string(),
                        line.unit_price.major().to_string(),
                        line.total.major().to_string(),
                        order.total.major().to_string(),
                        order.total.currency.to_string(),
                        note.as_ref().unwrap_or(&order.note).clone(),
                    ];
                    if has_details {
                        cells.extend(details(caller, order, at, line));
                    }
                    if has_refunds {
                        cells.extend(refunds(order, at as u32 + 1));
                    }
                    if has_reductions {
                        cells.extend(reductions(order, at as u32 + 1));
                    }
                    if let Some(shared) = &shared {
                        let billed = order.bill().and_then(|bill| bill.lines.get(at));
                        cells.push(percent(billed.map_or(0, |billed| billed.tax_rate_ppm)));
                        cells.extend_from_slice(shared);
                    }
                    let entries = caller.shown_entries(&[order.order_fields(), order.line_fields(at)].concat());
                    let find = |key: &String| entries.iter().find(|one| one.key == *key && (sees_all || one.is_public));
                    cells.extend(keys.iter().map(|key| find(key).map(|one| one.value.to_string()).unwrap_or_default()));
                    file.row(&cells)?;
                }
            }
            after = last;
            if !page.more {
                return file.finish();
            }
        }
    })
    .await
}
