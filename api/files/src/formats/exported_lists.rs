//! Agora's own lists of stock and prices.
//!
//! Each row has the exported value next to the one that people edit. If both are the same, the row
//! changes nothing, whatever has happened in the shop since then. Without that column, all rows count.
//! Price lists are also kept as a whole, for a shop that does not have them.

use std::collections::HashSet;

use agora_domain::{SkuId, id::PrefixedId};
use serde_json::json;

use super::{CurrencyRule, ImportKind, Properties, RowReader};
use crate::{
    catalogue::{ExportedPriceList, ImportedPrice, ImportedStock, ListedPrice, PriceAudience, PriceTerms},
    problem::ProblemCode,
    shelf::{self, Shelf, Skipped, filled},
    table::{Cells, ColumnIndex, Columns},
};

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    // People may delete some of the columns.
    let is_stock = columns.has_all(&["sku", "stock"])
        && (columns.has("exported stock") || columns.has_all(&["reserved", "available"]));
    let has_prices = columns.has_all(&["sku", "price"]) && columns.has_any(&["exported price", "price list"]);
    if !is_stock && !has_prices {
        return None;
    }
    // They are for people.
    for name in ["name", "reserved", "available"] {
        columns.take(&[name]);
    }
    Some(Box::new(ExportedList {
        is_stock,
        sku: columns.take(&["sku"]),
        value: columns.take(&[if is_stock { "stock" } else { "price" }]),
        exported: columns.take(&[if is_stock { "exported stock" } else { "exported price" }]),
        list: columns.take(&["price list"]),
        quantity: columns.take(&["minimum quantity"]),
        currency: columns.take(&["currency"]),
        terms: ["list name", "customer levels", "agent tiers", "starts at", "ends at", "list status"]
            .map(|name| columns.take(&[name])),
        sku_id: columns.take(&["sku id"]),
        seen: HashSet::new(),
    }))
}

struct ExportedList {
    is_stock: bool,
    sku: Option<ColumnIndex>,
    value: Option<ColumnIndex>,
    exported: Option<ColumnIndex>,
    list: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    /// Name, customer levels, agent tiers, start, end and status of the price list.
    terms: [Option<ColumnIndex>; 6],
    sku_id: Option<ColumnIndex>,
    /// SKU, price list and minimum quantity of the rows so far.
    seen: HashSet<(String, String, u32)>,
}

impl ExportedList {
    /// Keeps the terms of a price list from its first row. Returns whether the row has any.
    fn read_terms(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> bool {
        let ([name, levels, tiers, start, end, status], code) = (self.terms, cells.text(self.list));
        let currency = cells.text(self.currency).to_ascii_uppercase().parse::<agora_domain::Currency>().ok();
        let Some(currency) = currency.filter(|_| !code.is_empty() && !cells.text(status).is_empty()) else {
            return false;
        };
        if !shelf.catalogue.exported_lists.contains_key(code) {
            let mut list_status = cells.text(status).to_ascii_uppercase();
            // A deleted column may have limited the list to some customers, days or quantities.
            if list_status == "ACTIVE" && (self.terms.contains(&None) || self.quantity.is_none()) {
                "PAUSED".clone_into(&mut list_status);
                let message = "columns with the terms of the price list are missing: if the shop lacks the list, it is \
                               created paused. Check its terms before you activate it";
                shelf.problems.change(&cells.place(self.list), ProblemCode::ListPaused, message);
            }
            let body = json!({
                "code": code,
                "name": shelf.text(cells, name.or(self.list)),
                "currency": currency.as_str(),
                "customer_levels": shelf::list(cells, levels),
                "agent_tiers": shelf::list(cells, tiers),
                "starts_at": filled(cells, start),
                "ends_at": filled(cells, end),
                "status": list_status,
            });
            let (place, sample) =
                ((cells.record.row, cells.record.line), SkuId::parse_prefixed(cells.text(self.sku_id)).ok());
            let exported = ExportedPriceList { currency, body, place, sample, prices: Vec::new() };
            shelf.catalogue.exported_lists.insert(code.to_owned(), exported);
        }
        true
    }

    fn read_stock(&self, sku_code: String, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let exported =
            shelf.whole(cells.text(self.exported)).ok().flatten().and_then(|units| u64::try_from(units).ok());
        match shelf.new_stock(cells, self.value)?.filter(|quantity| Some(*quantity) != exported) {
            None => shelf.catalogue.unchanged += 1,
            Some(quantity) => shelf.catalogue.stock.push(ImportedStock {
                row: cells.record.row,
                line: cells.record.line,
                sku_code,
                is_code_generated: false,
                handle: None,
                options: Default::default(),
                location: None,
                quantity,
                expected_quantity: exported,
            }),
        }
        Ok(())
    }

    fn read_price(
        &self,
        sku_code: String,
        (list, min_quantity): (String, u32),
        cells: &Cells<'_>,
        shelf: &mut Shelf,
    ) -> Result<(), Skipped> {
        let currency = cells.text(self.currency).to_ascii_uppercase().parse().ok();
        let price = shelf.price_in(cells, self.value, currency)?;
        let exported = shelf.price_in(cells, self.exported, currency)?;
        match price.filter(|price| Some(*price) != exported) {
            None => {
                shelf.catalogue.unchanged += 1;
                if let Some((price, whole)) = price.zip(shelf.catalogue.exported_lists.get_mut(&list)) {
                    let (row, line, price_minor) = (cells.record.row, cells.record.line, price.0.minor);
                    let exported_sku = SkuId::parse_prefixed(cells.text(self.sku_id)).ok();
                    whole.prices.push(ListedPrice { row, line, sku_code, min_quantity, price_minor, exported_sku });
                }
            }
            Some(price) => {
                let is_own = list.is_empty();
                shelf.catalogue.prices.push(ImportedPrice {
                    row: cells.record.row,
                    line: cells.record.line,
                    sku_code,
                    price,
                    current_price: None,
                    list: (!is_own).then(|| list.clone()),
                    min_quantity,
                    terms: PriceTerms {
                        audience: if is_own { PriceAudience::Everybody } else { PriceAudience::List(list) },
                        ..PriceTerms::default()
                    },
                });
            }
        }
        Ok(())
    }
}

impl RowReader for ExportedList {
    fn properties(&self) -> Properties {
        if self.is_stock {
            return Properties::new("agora_stock", "Agora stock", ImportKind::Stock);
        }
        let mut properties = Properties::new("agora_prices", "Agora prices", ImportKind::Prices);
        properties.prices = self.value.into_iter().collect();
        if self.currency.is_some() {
            properties.currency = CurrencyRule::InFile;
        }
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        shelf.has_exact_codes = true;
        let sku_code = shelf.code(cells, self.sku);
        // A price list without prices has a row without a SKU.
        if self.read_terms(cells, shelf) && cells.are_empty(&[self.sku, self.value]) {
            return;
        }
        if sku_code.is_empty() {
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::MissingSku, "the row has no SKU");
            return;
        }
        let list = cells.text(self.list).to_owned();
        let Some(min_quantity) = shelf.min_quantity(cells, self.quantity) else { return };
        if !self.seen.insert((sku_code.clone(), list.clone(), min_quantity)) {
            let message = "an earlier row has the same SKU, and is used";
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::DuplicateSku, message);
            return;
        }
        // A problem is recorded already.
        let _ = match self.is_stock {
            true => self.read_stock(sku_code, cells, shelf),
            false => self.read_price(sku_code, (list, min_quantity), cells, shelf),
        };
    }

    fn finish(&mut self, _: &mut Shelf) {}
}
