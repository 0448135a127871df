//! `GET /reports/tax-return`. The facts name the orders of a range, and each adds what it charges for at the end of
//! the range, less that at its beginning. So components round as on invoices, and a full refund leaves nothing.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{money::MoneyView, problem::ApiResult, typed::Json},
    shared::billing::sees_buyers,
    vault::KeyVault,
};
use agora_domain::{
    Currency, Money, Order, OrderId,
    id::PrefixedId,
    invoices::{Invoice, OrderBilling, official_vat_id},
    order::TaxedCharge,
    pricing::{TaxCategory, TaxComponent, TaxFlag, TaxReason},
};
use agora_facts::{FactDetail, FactError, FactKind, FactSeries, SalesChannel};
use schemars::JsonSchema;
use serde::Serialize;

use super::untaxed::is_checked;
use crate::{
    range::ReportRange,
    reading::{FactReading, ReportColumn, ReportHead, ReportTable, amount_text, fact_problem, read_facts},
};

/// Maximum number of orders in a range.
const RETURN_ORDERS_MAX: usize = 200_000;
/// Maximum number of listed orders with flags.
const FLAGGED_MAX: usize = 50;

#[derive(Serialize, JsonSchema)]
pub struct TaxReturnReport {
    #[serde(flatten)]
    head: ReportHead,
    /// Sales less refunds, without imported orders.
    rows: Vec<TaxReturnRow>,
    /// The first 50 orders whose tax may be wrong, without those with the tag `tax-checked`.
    flagged: Vec<TaxFlaggedOrder>,
}

#[derive(Serialize, JsonSchema)]
struct TaxFlaggedOrder {
    order_no: String,
    /// The short number.
    number: String,
    /// The order's `tax_flags` that need a check.
    flags: Vec<TaxFlag>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
struct TaxReturnKey {
    /// True for orders that were paid with test money. They belong into no return.
    test: bool,
    /// The rule that has decided the tax.
    reason: TaxReason,
    /// The country or region whose tax applies. Without a tax, the buyer's place, or empty.
    place: String,
    /// The VAT category of EN 16931.
    category: TaxCategory,
    /// In parts per million.
    rate_ppm: u32,
    /// With the reason `DESTINATION`: whether these are digital goods, which returns list as services.
    #[serde(skip_serializing_if = "Option::is_none")]
    digital: Option<bool>,
    /// With the reason `DESTINATION`: the quarter of the sale, such as `2026-Q4`.
    #[serde(skip_serializing_if = "Option::is_none")]
    sold_in: Option<String>,
    /// In the categories `K` and `AE`: the buyer's VAT id, for clients that see the buyers of invoices.
    #[serde(skip_serializing_if = "Option::is_none")]
    vat_id: Option<String>,
    /// Only files are divided by it, because US returns ask for each locality.
    #[serde(skip)]
    zip: String,
}

#[derive(Serialize, JsonSchema)]
struct TaxReturnRow {
    #[serde(flatten)]
    key: TaxReturnKey,
    /// Goods and shipping without tax.
    taxable: MoneyView,
    tax: MoneyView,
    /// The named parts of the tax, which add up to it.
    components: Vec<TaxComponent>,
}

#[derive(Default)]
struct TaxReturnSums {
    net_minor: i64,
    tax_minor: i64,
    components: Vec<TaxComponent>,
}

/// Equal rates can have different components, so their names and rates are a part of the key.
type TaxReturnGroups = BTreeMap<(Currency, TaxReturnKey, Vec<(String, u32)>), TaxReturnSums>;

pub async fn report(call: Call) -> ApiResult<Json<TaxReturnReport>> {
    let rows = call.view(Reading::Many).await?;
    let range = ReportRange::read_by(&call, &call.query()?, &rows, None)?;
    let (from_ms, to_ms) = range.bounds();
    let vault = sees_buyers(&call).then(|| KeyVault::new(&call.api.config.keyring));
    let by_zip = range.format.is_some();
    let read = move |reading: &FactReading| sum(vault.as_ref(), reading, [from_ms, to_ms], by_zip);
    let ((groups, flagged), reading) = read_facts(&call, rows, range.as_of, read).await?;
    if let Some(format) = range.format {
        return reading.file(&call, format, table(groups)).await;
    }

    let rows = groups.into_iter().map(|((currency, key, _), sums)| TaxReturnRow {
        key,
        taxable: Money::new(sums.net_minor, currency).into(),
        tax: Money::new(sums.tax_minor, currency).into(),
        components: sums.components,
    });
    Ok(reading.json(&TaxReturnReport { head: reading.head(from_ms, to_ms), rows: rows.collect(), flagged }))
}

/// Without a vault, the rows have no VAT ids.
fn sum(
    vault: Option<&KeyVault>,
    reading: &FactReading,
    edges: [i64; 2],
    by_zip: bool,
) -> ApiResult<(TaxReturnGroups, Vec<TaxFlaggedOrder>)> {
    let mut ids = BTreeSet::new();
    for series in [FactSeries::Sales, FactSeries::Steps] {
        reading.scan_all(series, &edges, FactDetail::Rows, &mut |_, row| {
            let counts = matches!(series, FactSeries::Sales) || row.kind == FactKind::Dispatched;
            ids.extend(row.order.filter(|_| counts && row.order_keys.channel != SalesChannel::Imported));
            if ids.len() > RETURN_ORDERS_MAX {
                return Err(fact_problem(FactError::TooManyRows { limit: RETURN_ORDERS_MAX as u64 }));
            }
            Ok(())
        })?;
    }

    let mut flagged = Vec::new();
    let mut groups = TaxReturnGroups::new();
    for id in ids {
        let Some(order) = reading.rows.order(OrderId(id))? else { continue };
        let flags = open_flags(&order);
        if !flags.is_empty() && flagged.len() < FLAGGED_MAX {
            let number = reading.rows.short_number(order.id)?;
            flagged.push(TaxFlaggedOrder { order_no: order.id.number(), number, flags });
        }

        let chargebacks = reading.rows.chargebacks(&order)?;
        for (sign, edge_ms) in [-1, 1].into_iter().zip(edges) {
            let version = order.steps.partition_point(|step| step.at_ms < edge_ms && step.index <= reading.as_of);
            let then = order.clone().at_version(version as u64);
            for charge in then.taxed_charges(&chargebacks).into_iter().filter(|charge| is_chargeable(&then, charge)) {
                let parts = charge.basis.components.iter().map(|one| (one.name.clone(), one.rate_ppm)).collect();
                let zip = if by_zip { zip_of(&then, &charge) } else { String::new() };
                let key =
                    (order.total.currency, TaxReturnKey { zip, ..key_of(vault, reading, &order, &charge)? }, parts);
                groups.entry(key).or_default().add(sign, &charge);
            }
        }
    }
    groups.retain(|_, sums| sums.net_minor != 0 || sums.tax_minor != 0);
    Ok((groups, flagged))
}

/// A prepayment does not make an intra-community supply chargeable: Directive 2006/112/EC, article 67.
/// The facts have no parcels of replacements and additions, so these count when they are paid.
fn is_chargeable(order: &Order, charge: &TaxedCharge) -> bool {
    let continues_another = order.replaces().is_some() || order.adds_to().is_some();
    charge.basis.category != TaxCategory::IntraCommunity || order.was_shipped() || continues_another
}

/// Downloads and collected goods are not taxed at the order's address.
fn zip_of(order: &Order, charge: &TaxedCharge) -> String {
    let is_taxed_there = charge.rate_ppm > 0 && !charge.basis.digital && !order.has_tax_flag(TaxFlag::Collected);
    match order.priced_place() {
        Some(("US", _, zip)) if is_taxed_there && charge.basis.place.starts_with("US") => format!("{zip:.5}"),
        _ => String::new(),
    }
}

fn open_flags(order: &Order) -> Vec<TaxFlag> {
    let is_settled = order.status().is_cancelled() || is_checked(order);
    let flags = order.tax().filter(|_| !is_settled).into_iter().flat_map(|tax| &tax.flags).copied();
    flags.filter(|flag| !matches!(flag, TaxFlag::Collected | TaxFlag::AboveMaximum)).collect()
}

impl TaxReturnSums {
    fn add(&mut self, sign: i64, TaxedCharge { basis, share, .. }: &TaxedCharge) {
        self.net_minor = self.net_minor.saturating_add(sign * (share.amount_minor - share.tax_minor));
        self.tax_minor = self.tax_minor.saturating_add(sign * share.tax_minor);

        let mut parts = basis.split(sign * share.tax_minor);
        for (part, sum) in parts.iter_mut().zip(&self.components) {
            part.tax_minor = part.tax_minor.saturating_add(sum.tax_minor);
        }
        self.components = parts;
    }
}

fn key_of(
    vault: Option<&KeyVault>,
    reading: &FactReading,
    order: &Order,
    charge: &TaxedCharge,
) -> ApiResult<TaxReturnKey> {
    let basis = &charge.basis;
    let is_business = matches!(basis.category, TaxCategory::IntraCommunity | TaxCategory::ReverseCharge);
    let is_eu_business = is_business && basis.place != "GB";
    let is_destination = basis.reason == TaxReason::Destination;
    let sale = order.sale_version().filter(|_| is_destination).map(|version| &order.steps[version - 1]);
    Ok(TaxReturnKey {
        test: order.is_test(),
        zip: String::new(),
        reason: basis.reason,
        place: basis.place.clone(),
        category: basis.category,
        rate_ppm: charge.rate_ppm,
        digital: is_destination.then_some(basis.digital),
        sold_in: sale.map(|step| reading.zone.written(step.at_ms, "%Y-Q%q")),
        vat_id: vault.filter(|_| is_eu_business).map_or(Ok(None), |vault| vat_id_of(vault, reading, order))?,
    })
}

/// A replacement or an addition may have no billing data of its own. After an erasure, only invoices have the id.
fn vat_id_of(vault: &KeyVault, reading: &FactReading, order: &Order) -> ApiResult<Option<String>> {
    let orders = reading.rows.order_with_originals(order.id)?;
    for id in orders.iter().flat_map(|order| [Some(order.id), order.adds_to()]).flatten() {
        let mut vat_id = reading.rows.content::<OrderBilling>(id.0)?.and_then(|billing| billing.details.vat_id);
        if vat_id.is_none()
            && let Some(latest) = reading.rows.document_ids::<Invoice>(Invoice::of_order(id), None, true).next()
        {
            vat_id = reading.rows.content::<Invoice>(latest?.uid())?.and_then(|invoice| invoice.buyer.vat_id);
        }

        vault.reveal(&mut vat_id);
        if let Some(typed) = vat_id {
            return Ok(official_vat_id(&typed).or(Some(typed)));
        }
    }
    Ok(None)
}

/// A tax with components has one row for each. Test payments are left out.
fn table(groups: TaxReturnGroups) -> ReportTable {
    let columns = vec![
        ReportColumn::text("reason", "Reason for the tax"),
        ReportColumn::text("place", "Place of tax"),
        ReportColumn::text("category", "Tax category"),
        ReportColumn::text("supply", "Type of supply"),
        ReportColumn::text("sold_in", "Quarter of the sale"),
        ReportColumn::text("vat_id", "VAT id"),
        ReportColumn::text("component", "Part of the tax"),
        ReportColumn::number("rate_percent", "Tax rate"),
        ReportColumn::CURRENCY,
        ReportColumn::number("taxable", "Sales before tax"),
        ReportColumn::number("tax", "Tax"),
        ReportColumn::text("postal_code", "Postal code"),
    ];

    let mut rows = Vec::new();
    for ((currency, key, _), sums) in groups.into_iter().filter(|((_, key, _), _)| !key.test) {
        let whole = TaxComponent { name: String::new(), rate_ppm: key.rate_ppm, tax_minor: sums.tax_minor };
        let parts = if sums.components.is_empty() { vec![whole] } else { sums.components };
        for part in parts {
            rows.push(vec![
                key.reason.as_str().to_owned(),
                key.place.clone(),
                key.category.as_str().to_owned(),
                key.digital.map_or("", |is_digital| if is_digital { "SERVICES" } else { "GOODS" }).to_owned(),
                key.sold_in.clone().unwrap_or_default(),
                key.vat_id.clone().unwrap_or_default(),
                part.name,
                (f64::from(part.rate_ppm) / 10_000.0).to_string(),
                currency.to_string(),
                amount_text(sums.net_minor, currency),
                amount_text(part.tax_minor, currency),
                key.zip.clone(),
            ]);
        }
    }
    ReportTable::new("tax-return", columns, rows)
}
