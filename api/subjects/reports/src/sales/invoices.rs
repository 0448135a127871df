//! `invoices` in the report of tax: the orders whose invoices of a range differ from their sales in it.
//!
//! Invariant: the shop's own sales = invoiced − invoiced and unpaid + paid and not invoiced.

use std::{cmp::Reverse, collections::BTreeMap};

use agora_api_base::response::{money::MoneyView, problem::ApiResult, text::Text};
use agora_domain::{
    Currency, Money, OrderId, Uid,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    invoices::{Invoice, InvoiceCounter},
    order::Share,
};
use agora_facts::{FactDetail, FactError, FactSeries, SalesChannel};
use agora_views::orders::first_id_at;
use schemars::JsonSchema;
use serde::Serialize;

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

/// The invoices of the range beside all of the shop's own sales in it.
/// Of the filters, only `currency` applies.
#[derive(Serialize, JsonSchema)]
pub struct InvoiceComparison {
    /// False, with no totals, if the range has more than 100,000 orders or documents.
    complete: bool,
    /// The invoices less the credit notes, in each currency.
    totals: Vec<InvoicedTotal>,
}

#[derive(Serialize, JsonSchema)]
struct InvoicedTotal {
    #[serde(flatten)]
    amounts: InvoicedAmounts,
    currency: Text<Currency>,
    /// What was invoiced in the range and is no sale of it.
    invoiced_unpaid: InvoiceGap,
    /// The sales of the range that were not invoiced in it.
    paid_uninvoiced: InvoiceGap,
}

#[derive(Serialize, JsonSchema)]
struct InvoiceGap {
    #[serde(flatten)]
    amounts: InvoicedAmounts,
    /// The number of orders.
    count: usize,
    /// The 50 with the largest amounts.
    orders: Vec<InvoiceGapOrder>,
}

#[derive(Serialize, JsonSchema)]
struct InvoiceGapOrder {
    #[serde(flatten)]
    amounts: InvoicedAmounts,
    order_no: String,
    /// The short number.
    number: String,
    /// The order's present state. `OTHER_PERIOD` means that it is paid and invoiced, but not both
    /// in this range.
    reason: InvoiceGapReason,
}

#[derive(Serialize, JsonSchema)]
struct InvoicedAmounts {
    /// With tax.
    total: MoneyView,
    tax: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
enum InvoiceGapReason {
    Unpaid,
    Test,
    NoInvoice,
    Dispute,
    OtherPeriod,
}

/// Returns `None` for a caller with a scope, and in a shop that has never used invoices.
pub fn compare(reading: &FactReading, range: &ReportRange) -> ApiResult<Option<InvoiceComparison>> {
    if !reading.scope.is_empty() || reading.rows.content::<InvoiceCounter>(InvoiceCounter::KIND.only_id())?.is_none() {
        return Ok(None);
    }
    let orders = match sum_orders(reading, range.bounds()) {
        Err(problem) if is_too_many_rows(&problem) => {
            return Ok(Some(InvoiceComparison { complete: false, totals: Vec::new() }));
        }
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
        totals.push(InvoicedTotal {
            amounts: amounts(gaps.invoiced, currency),
            currency: Text(currency),
            invoiced_unpaid: gap_view(reading, gaps.unpaid, currency)?,
            paid_uninvoiced: gap_view(reading, gaps.uninvoiced, currency)?,
        });
    }
    Ok(Some(InvoiceComparison { complete: true, totals }))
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
        if reading.rows.time_returns()?.id_ms(id.uid()) > last_ms {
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

fn gap_view(reading: &FactReading, mut orders: Vec<(OrderId, Share)>, currency: Currency) -> ApiResult<InvoiceGap> {
    orders.sort_by_key(|(_, share)| Reverse(share.amount_minor.abs()));
    let mut listed = Vec::new();
    for &(order, share) in orders.iter().take(LISTED_MAX) {
        listed.push(InvoiceGapOrder {
            amounts: amounts(share, currency),
            order_no: order.number(),
            number: reading.rows.short_number(order)?,
            reason: reason(reading, order)?,
        });
    }

    let sum = orders.iter().fold(Share::default(), |sum, (_, share)| plus(sum, *share, 1));
    Ok(InvoiceGap { amounts: amounts(sum, currency), count: orders.len(), orders: listed })
}

fn reason(reading: &FactReading, id: OrderId) -> ApiResult<InvoiceGapReason> {
    let rows = &reading.rows;
    let Some(order) = rows.order(id)?.filter(|order| order.is_paid()) else { return Ok(InvoiceGapReason::Unpaid) };
    if rows.latest::<Invoice>(Invoice::of_order(id))?.is_none() {
        return Ok(if order.is_test() { InvoiceGapReason::Test } else { InvoiceGapReason::NoInvoice });
    }
    Ok(if rows.chargebacks(&order)?.is_empty() { InvoiceGapReason::OtherPeriod } else { InvoiceGapReason::Dispute })
}

fn amounts(share: Share, currency: Currency) -> InvoicedAmounts {
    let money = |minor: i64| MoneyView::from(Money::new(minor, currency));
    InvoicedAmounts { total: money(share.amount_minor), tax: money(share.tax_minor) }
}

fn plus(sum: Share, other: Share, sign: i64) -> Share {
    Share {
        amount_minor: sum.amount_minor.saturating_add(sign * other.amount_minor),
        tax_minor: sum.tax_minor.saturating_add(sign * other.tax_minor),
    }
}
