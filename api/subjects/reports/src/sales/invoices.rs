//! `invoices` in the report of tax: the orders whose invoices of a range differ from their sales in it.
//!
//! Invariant: the shop's own sales = invoiced − invoiced and unpaid + paid and not invoiced.

use std::{cmp::Reverse, collections::BTreeMap};

use agora_api_base::response::{
    money::MoneyView,
    problem::ApiResult,
    schema::{boolean, count, currency, list, object, of, one_of, string},
};
use agora_domain::{
    Currency, Money, OrderId, Uid,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    invoices::{Invoice, InvoiceCounter},
    order::Share,
};
use agora_facts::{FactDetail, FactError, FactSeries, SalesChannel};
use agora_views::orders::first_id_at;
use serde_json::{Value, json};

use crate::{
    range::ReportRange,
    reading::{FactReading, fact_problem, is_too_many_rows},
};

/// Maximum number of orders, and of documents, in a range that is compared.
const COMPARED_MAX: usize = 100_000;
/// Maximum number of listed orders of one kind and currency.
const LISTED_MAX: usize = 50;

#[derive(Clone, Copy, Default)]
struct InvoicedSale {
    invoiced: Share,
    sold: Share,
}

type InvoicedSales = BTreeMap<(Currency, OrderId), InvoicedSale>;

/// The orders of one currency.
#[derive(Default)]
struct InvoiceGaps {
    invoiced: Share,
    unpaid: Vec<(OrderId, Share)>,
    uninvoiced: Vec<(OrderId, Share)>,
}

pub fn schemas() -> Value {
    let amounts = || [("total", of("Money")), ("tax", of("Money"))];
    let reason = one_of(&["UNPAID", "TEST", "NO_INVOICE", "DISPUTE", "OTHER_PERIOD"]);
    json!({
        "InvoiceComparison": object([("complete", boolean()), ("totals", list("InvoicedTotal"))]),
        "InvoicedTotal": object(amounts().into_iter().chain([
            ("currency", currency()),
            ("invoiced_unpaid", of("InvoiceGap")),
            ("paid_uninvoiced", of("InvoiceGap")),
        ])),
        "InvoiceGap": object(amounts().into_iter().chain([("count", count()), ("orders", list("InvoiceGapOrder"))])),
        "InvoiceGapOrder": object(amounts().into_iter().chain([
            ("order_no", string()),
            ("number", string()),
            ("reason", reason),
        ])),
    })
}

/// Returns `None` for a caller with a scope, and in a shop that has never used invoices.
pub fn compare(reading: &FactReading, range: &ReportRange) -> ApiResult<Option<Value>> {
    if !reading.scope.is_empty() || reading.rows.content::<InvoiceCounter>(InvoiceCounter::KIND.only_id())?.is_none() {
        return Ok(None);
    }
    let orders = match sum_orders(reading, range.bounds()) {
        Err(problem) if is_too_many_rows(&problem) => return Ok(Some(json!({"complete": false, "totals": []}))),
        other => other?,
    };

    let mut currencies = BTreeMap::<Currency, InvoiceGaps>::new();
    for ((currency, order), InvoicedSale { invoiced, sold }) in orders {
        let gaps = currencies.entry(currency).or_default();
        gaps.invoiced = plus(gaps.invoiced, invoiced, 1);
        // Credit notes and returns are negative.
        if invoiced.amount_minor.abs() > sold.amount_minor.abs() {
            gaps.unpaid.push((order, plus(invoiced, sold, -1)));
        } else if invoiced != sold {
            gaps.uninvoiced.push((order, plus(sold, invoiced, -1)));
        }
    }
    currencies.retain(|currency, _| range.currency.is_none_or(|wanted| wanted == *currency));

    let mut totals = Vec::new();
    for (currency, gaps) in currencies {
        let mut total = amounts(gaps.invoiced, currency);
        total["currency"] = currency.to_string().into();
        total["invoiced_unpaid"] = gap_view(reading, gaps.unpaid, currency)?;
        total["paid_uninvoiced"] = gap_view(reading, gaps.uninvoiced, currency)?;
        totals.push(total);
    }
    Ok(Some(json!({"complete": true, "totals": totals})))
}

fn sum_orders(reading: &FactReading, (from_ms, to_ms): (i64, i64)) -> ApiResult<InvoicedSales> {
    let too_many = || fact_problem(FactError::TooManyRows { limit: COMPARED_MAX as u64 });
    let mut orders = InvoicedSales::new();
    reading.scan_all(FactSeries::Sales, &[from_ms, to_ms], FactDetail::Rows, &mut |_, row| {
        let own = row.order.filter(|_| row.order_keys.channel != SalesChannel::Imported).map(OrderId);
        if let Some(key) = row.order_keys.currency.zip(own) {
            let sold = &mut orders.entry(key).or_default().sold;
            *sold = plus(*sold, Share { amount_minor: row.sums.total_sales(), tax_minor: row.sums.tax }, 1);
        }
        if orders.len() > COMPARED_MAX { Err(too_many()) } else { Ok(()) }
    })?;

    let last_ms = reading.as_of_ms.min(to_ms - 1);
    let before_first = Uid(first_id_at(from_ms).saturating_sub(1));
    for (read, id) in reading.rows.document_ids::<Invoice>(ListKey::ALL, Some(before_first.into()), false).enumerate() {
        let id = id?;
        if id.uid().time_ms() > last_ms {
            break;
        }
        if read >= COMPARED_MAX {
            return Err(too_many());
        }
        let Some(paper) = reading.rows.content::<Invoice>(id.uid())? else { continue };
        let invoiced = &mut orders.entry((paper.currency, paper.order_id)).or_default().invoiced;
        let share = Share { amount_minor: paper.gross_minor, tax_minor: paper.tax_minor };
        *invoiced = plus(*invoiced, share, paper.kind.sign());
    }
    Ok(orders)
}

fn gap_view(reading: &FactReading, mut orders: Vec<(OrderId, Share)>, currency: Currency) -> ApiResult<Value> {
    orders.sort_by_key(|(_, share)| Reverse(share.amount_minor.abs()));
    let mut listed = Vec::new();
    for &(order, share) in orders.iter().take(LISTED_MAX) {
        let mut view = amounts(share, currency);
        view["order_no"] = order.number().into();
        view["number"] = reading.rows.short_number(order)?.into();
        view["reason"] = reason(reading, order)?.into();
        listed.push(view);
    }

    let mut view = amounts(orders.iter().fold(Share::default(), |sum, (_, share)| plus(sum, *share, 1)), currency);
    view["count"] = orders.len().into();
    view["orders"] = listed.into();
    Ok(view)
}

fn reason(reading: &FactReading, id: OrderId) -> ApiResult<&'static str> {
    let rows = &reading.rows;
    let Some(order) = rows.order(id)?.filter(|order| order.is_paid()) else { return Ok("UNPAID") };
    if rows.latest::<Invoice>(Invoice::of_order(id))?.is_none() {
        return Ok(if order.is_test() { "TEST" } else { "NO_INVOICE" });
    }
    Ok(if rows.chargebacks(&order)?.is_empty() { "OTHER_PERIOD" } else { "DISPUTE" })
}

fn amounts(share: Share, currency: Currency) -> Value {
    let money = |minor: i64| MoneyView::from(Money::new(minor, currency));
    json!({"total": money(share.amount_minor), "tax": money(share.tax_minor)})
}

fn plus(sum: Share, other: Share, sign: i64) -> Share {
    Share {
        amount_minor: sum.amount_minor.saturating_add(sign * other.amount_minor),
        tax_minor: sum.tax_minor.saturating_add(sign * other.tax_minor),
    }
}
