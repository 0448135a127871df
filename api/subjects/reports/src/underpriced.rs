//! Finds the orders that wait for their shipment, and were placed while a SKU's own price or its sale
//! price was far too low.
//!
//! Such a price is no discount, so no limit and no report notices it. Nothing is stored: the task ends
//! when the order is shipped, held or cancelled.

use std::collections::{BTreeMap, btree_map::Entry};

use agora_actors::{OrderFilter, ReadView, read::PAGE_MAX};
use agora_domain::{Money, Order, OrderId, OrderStatus, SkuId, catalogue::VariantSale, time::DAY_MS};
use agora_storage::Result;

/// Maximum number of pages that are read of each status. They have the oldest orders, which are shipped next.
const PAGES_MAX: usize = 10;
/// A price is suspect if the present one is more than this multiple of it, and if that of a day ago is
/// more than the second. A sale that still lasts may halve a price.
const FACTORS: [i64; 2] = [2, 5];
/// A sale price is suspect if the SKU's own price was more than this multiple of it. A clearance may take 95% off.
const SALE_FACTOR: i64 = 20;

#[derive(Clone, Debug)]
pub struct UnderpricedLine {
    pub order: OrderId,
    pub name: String,
    pub price: Money,
    pub usual_price: Money,
}

/// The prices of SKUs now, and at an earlier log index.
struct UsualPrices<'a> {
    view: &'a ReadView,
    earlier_index: u64,
    known: BTreeMap<SkuId, [Option<Money>; 2]>,
}

impl UsualPrices<'_> {
    fn first_suspect(&mut self, order: &Order) -> Result<Option<UnderpricedLine>> {
        for (at, line) in order.lines.iter().enumerate() {
            let usual = match self.known.entry(line.sku) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(unknown) => *unknown.insert([
                    self.view.sku(line.sku)?.map(|sku| sku.terms.price),
                    self.view.price_as_of(line.sku, self.earlier_index)?,
                ]),
            };

            let billed = order.bill().map(|bill| &bill.lines[at]);
            if billed.is_some_and(|billed| billed.gift) {
                continue;
            }

            let stated_minor = order.field_surcharge_minor(at as u32 + 1);
            let added_minor =
                order.tax_deduction(at).map_or(stated_minor, |deduction| deduction.net_minor(stated_minor));
            let price = Money::new(order.list_price_minor(at as u32 + 1) - added_minor, order.total.currency);
            let far_above = |(usual, factor): (Option<Money>, i64)| {
                usual.filter(|usual| {
                    usual.currency == price.currency && usual.minor > price.minor.saturating_mul(factor)
                })
            };
            if let Some(usual_price) = usual.into_iter().zip(FACTORS).find_map(far_above) {
                return Ok(Some(UnderpricedLine { order: order.id, name: line.name.clone(), price, usual_price }));
            }

            let on_sale = billed.filter(|billed| billed.price_list.as_deref().is_some_and(VariantSale::is_stored_in));
            if let Some(sale_minor) = on_sale.map(|billed| billed.unit_price_minor - added_minor)
                && price.minor > sale_minor.saturating_mul(SALE_FACTOR)
            {
                let sale = Money::new(sale_minor, price.currency);
                return Ok(Some(UnderpricedLine {
                    order: order.id,
                    name: line.name.clone(),
                    price: sale,
                    usual_price: price,
                }));
            }
        }
        Ok(None)
    }
}

/// Returns the first suspect line of each order.
pub fn underpriced_orders(rows: &ReadView, now_ms: i64) -> Result<Vec<UnderpricedLine>> {
    // Tasks must stay readable while the archive of the feed is not.
    let earlier_index = rows.index_at(now_ms - DAY_MS).or_else(|_| rows.archived_through())?;
    let mut prices = UsualPrices { view: rows, earlier_index, known: BTreeMap::new() };

    let mut found = Vec::new();
    for status in OrderStatus::TO_SHIP {
        let mut after = None;
        for _ in 0..PAGES_MAX {
            let (page, last) =
                rows.orders(OrderFilter { account: None, status: Some(status) }, after, false, PAGE_MAX)?;
            // The prices of a replacement are only surcharges.
            for order in page.items.iter().filter(|order| order.replaces().is_none()) {
                found.extend(prices.first_suspect(order)?);
            }
            if !page.more {
                break;
            }
            after = last;
        }
    }
    Ok(found)
}
