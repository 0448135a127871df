//! Tables that people write themselves. `assignment` decides what their columns mean.
//!
//! A table either contains products, or changes the stock and the prices of existing SKUs. There an
//! empty cell changes nothing.

use std::collections::{HashMap, HashSet, hash_map::Entry};

use agora_domain::Currency;
use xxhash_rust::xxh3::xxh3_64;

use super::{CurrencyRule, ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    amount::{sign_fits, without_pieces},
    catalogue::{ImportedPrice, ImportedProduct, ImportedStock, ImportedVariant, PriceTag, SalePrice},
    copies::ENTRY_BYTES,
    fields::{ColumnField, TableMode, currency_in, title_stem},
    html::decode_references,
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit, generated_code, split_list},
    stock_columns::stock_location,
    table::{Cells, ColumnIndex, Columns, is_total},
};

/// Name of the format for programs.
pub const NAME: &str = "spreadsheet";
const STOCK_STATUSES: [(&str, bool); 7] = [
    ("instock", true),
    ("in stock", true),
    ("有货", true),
    ("outofstock", false),
    ("out of stock", false),
    ("onbackorder", false),
    ("缺货", false),
];
const DITTO_MARKS: [&str; 6] = ["〃", "同上", "ditto", "dito", "dto.", "idem"];

/// Accepts a header with enough usual names for products or for changes.
pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let named = (0..columns.len()).filter_map(|at| ColumnField::named(columns.key(at)));
    let fields: Vec<ColumnField> = named.map(|(field, _)| field).collect();
    let modes = [TableMode::Products, TableMode::Changes];
    modes.into_iter().any(|mode| mode.is_possible(|field| fields.contains(&field))).then(|| unassigned(columns))
}

/// Returns the reader of a table whose columns have no fields yet.
pub fn unassigned(columns: &Columns) -> Box<dyn RowReader> {
    reader(columns, &[], TableMode::Products, false)
}

/// Returns the reader of a table with one of `fields` for each column. `has_bare_stock` is whether
/// some stock is written without any mark.
pub fn reader(columns: &Columns, fields: &[ColumnField], mode: TableMode, has_bare_stock: bool) -> Box<dyn RowReader> {
    let find = |wanted: ColumnField| fields.iter().position(|field| *field == wanted);
    let options = fields.iter().enumerate().filter(|(_, field)| **field == ColumnField::Option);
    let price = find(ColumnField::Price);
    let stock: Vec<ColumnIndex> = (0..fields.len()).filter(|at| fields[*at] == ColumnField::Stock).collect();
    let located = |at: &ColumnIndex| {
        let named = stock_location(columns.name(*at)).filter(|(_, is_certain)| *is_certain || stock.len() > 1);
        (*at, named.map(|(location, _)| location.to_owned()))
    };
    Box::new(Spreadsheet {
        is_catalogue: mode == TableMode::Products,
        has_bare_stock,
        sku: find(ColumnField::Sku),
        title: find(ColumnField::Title),
        stock: stock.iter().map(located).collect(),
        price,
        price_currency: price.and_then(|at| currency_in(columns.key(at))),
        sale_price: find(ColumnField::SalePrice),
        sale_days: [ColumnField::SaleFrom, ColumnField::SaleUntil].map(find),
        currency: find(ColumnField::Currency),
        barcode: find(ColumnField::Barcode),
        description: find(ColumnField::Description),
        weight: fields.iter().enumerate().find_map(|(at, field)| Some((at, field.weight_unit()?))),
        weight_unit: find(ColumnField::WeightUnit),
        categories: find(ColumnField::Categories),
        tags: find(ColumnField::Tags),
        status: find(ColumnField::Status),
        counts_stock: find(ColumnField::CountsStock),
        in_stock: find(ColumnField::InStock),
        backorders: find(ColumnField::Backorders),
        taxable: find(ColumnField::Taxable),
        tax_class: find(ColumnField::TaxClass),
        location: find(ColumnField::Location),
        pictures: find(ColumnField::Pictures),
        product: find(ColumnField::Product),
        options: options.map(|(at, _)| (at, columns.name(at).to_owned())).collect(),
        products: Vec::new(),
        by_key: HashMap::new(),
        seen: HashSet::new(),
        by_variant: HashMap::new(),
        new_prices: HashMap::new(),
    })
}

struct Spreadsheet {
    is_catalogue: bool,
    has_bare_stock: bool,
    sku: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    /// Columns of stock, each with the location in its name.
    stock: Vec<(ColumnIndex, Option<String>)>,
    price: Option<ColumnIndex>,
    /// The currency in the name of the column.
    price_currency: Option<Currency>,
    sale_price: Option<ColumnIndex>,
    sale_days: [Option<ColumnIndex>; 2],
    currency: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    weight: Option<(ColumnIndex, WeightUnit)>,
    weight_unit: Option<ColumnIndex>,
    categories: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    status: Option<ColumnIndex>,
    counts_stock: Option<ColumnIndex>,
    in_stock: Option<ColumnIndex>,
    backorders: Option<ColumnIndex>,
    taxable: Option<ColumnIndex>,
    tax_class: Option<ColumnIndex>,
    location: Option<ColumnIndex>,
    pictures: Option<ColumnIndex>,
    product: Option<ColumnIndex>,
    options: Vec<(ColumnIndex, String)>,
    products: Vec<ImportedProduct>,
    /// Position in `products` by the column `product`, or by title.
    by_key: HashMap<String, usize>,
    /// SKUs and locations of the rows so far.
    seen: HashSet<(String, String)>,
    /// Positions of product and variant, and the hash of the title in its row, by [`Self::variant_key`].
    by_variant: HashMap<String, (usize, usize, u64)>,
    /// The first new price of each SKU, with its row. A SKU has one price at all locations.
    new_prices: HashMap<String, (u64, PriceTag)>,
}

impl Spreadsheet {
    /// Returns the columns of stock, each with its location in this row.
    fn locations<'a>(&'a self, cells: &Cells<'a>) -> impl Iterator<Item = (Option<ColumnIndex>, &'a str)> + use<'a> {
        let of_row = cells.text(self.location);
        self.stock.iter().map(move |(column, named)| (Some(*column), named.as_deref().unwrap_or(of_row)))
    }

    /// Returns the currency that a cell or the name of the column gives to the price of a row.
    fn named_currency(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<Option<Currency>, Skipped> {
        let of_row = shelf.currency(cells, self.currency)?;
        shelf.one_currency(&cells.place(self.price), of_row, self.price_currency)
    }

    fn sale(&self, cells: &Cells<'_>, usual: PriceTag, shelf: &mut Shelf) -> Option<SalePrice> {
        let currency = currency_in(cells.columns.key(self.sale_price?)).unwrap_or(usual.0.currency);
        let price = shelf.optional_price_in(cells, self.sale_price, currency).filter(|price| *price != usual)?;
        let place = cells.place(self.sale_price);
        let is_same_currency = price.0.currency == usual.0.currency && sign_fits(place.value, usual.0.currency);
        if !is_same_currency || price.0.minor > usual.0.minor {
            let message = "the sale price is above the price, or in another currency: it is left out";
            shelf.problems.change(&place, ProblemCode::InvalidSalePrice, message);
            return None;
        }
        let [from, until] = shelf.sale_days(&place, self.sale_days.map(|column| cells.text(column)))?;
        Some(SalePrice { price, from, until })
    }

    fn weight_g(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<u64> {
        let (column, unit) = self.weight?;
        let unit = self.weight_unit.map_or(Some(unit), |at| WeightUnit::of(&cells.text(Some(at)).to_lowercase()));
        shelf.weight_in(cells, Some(column), unit)
    }

    fn opening_stock(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Vec<(String, u64)> {
        let units = |(column, location): (_, &str)| {
            let units = shelf.stock(cells, column)?;
            Some((if units == 0 || location.is_empty() { String::new() } else { shelf.copies.of(location) }, units))
        };
        self.locations(cells).filter_map(units).collect()
    }

    /// Returns what the rows of one variant share, in a table with a row for each location.
    fn variant_key(&self, cells: &Cells<'_>) -> Option<String> {
        self.location?;
        let names = if cells.text(self.sku).is_empty() { [self.product, self.title] } else { [self.sku, None] };
        let options = self.options.iter().map(|(column, _)| Some(*column));
        Some(names.into_iter().chain(options).map(|column| cells.text(column)).collect::<Vec<_>>().join("\n"))
    }

    /// Adds the stock of a row to the variant of an earlier one at another location, if there is one.
    fn read_further_location(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> bool {
        let Some(key) = self.variant_key(cells) else { return false };
        let earlier = self.by_variant.get(&key).copied();
        let is_new_location = self.seen.insert((key, cells.text(self.location).to_owned()));
        let Some((product, at, title_hash)) = earlier.filter(|_| is_new_location) else { return false };
        let ImportedVariant { row, price: first_price, .. } = self.products[product].variants[at];
        let title = shelf.text(cells, self.title);
        if !title.is_empty() && xxh3_64(title.as_bytes()) != title_hash && title != self.products[product].title {
            let message = format!("row {row} has the same SKU with another name");
            shelf.problems.skip(&cells.place(self.title), ProblemCode::DuplicateSku, message);
            return true;
        }
        let Ok(currency) = self.named_currency(cells, shelf) else { return true };
        let Ok(price) = shelf.price_in(cells, self.price, currency.or(Some(first_price.0.currency))) else {
            return true;
        };
        if price.is_some_and(|price| price != first_price) {
            let message = format!("row {row} has another price of the same SKU, which is used");
            shelf.problems.change(&cells.place(self.price), ProblemCode::DuplicateSku, message);
        }
        for (location, units) in self.opening_stock(cells, shelf) {
            self.products[product].variants[at].add_stock(&location, units);
        }
        true
    }

    /// Returns the text from which a missing SKU is made. Goods with one name can differ in their barcodes.
    fn handle(&mut self, title: &str, options: &[String], cells: &Cells<'_>, shelf: &Shelf) -> String {
        let barcode = cells.text(self.barcode);
        let is_new = cells.text(self.sku).is_empty()
            && !barcode.is_empty()
            && self.seen.insert((title.to_owned(), barcode.to_owned()));
        let is_namesake = is_new && !shelf.is_free(&generated_code(title, options));
        if is_namesake { format!("{title} {barcode}") } else { title.to_owned() }
    }

    fn read_availability(&self, variant: &mut ImportedVariant, cells: &Cells<'_>, shelf: &mut Shelf) {
        let is_counted = shelf.flag(cells, self.counts_stock);
        let is_in_stock = shelf.flag_or(cells, self.in_stock, &STOCK_STATUSES);
        let allows_backorders = shelf.flag_or(cells, self.backorders, &[("notify", true)]) == Some(true);
        variant.can_backorder =
            cells.text(self.in_stock) == "onbackorder" || allows_backorders && is_counted != Some(false);

        if is_counted == Some(false) {
            variant.is_tracked = is_in_stock != Some(true) && !cells.text(self.in_stock).is_empty();
            variant.on_hand = variant.on_hand.filter(|_| !variant.is_tracked);
            variant.located.clear();
        } else if is_counted.is_none() && is_in_stock == Some(true) {
            // Without a column of stock, one with an unknown name could limit it.
            variant.is_tracked =
                self.stock.is_empty() || self.stock.iter().any(|(at, _)| !cells.text(Some(*at)).is_empty());
        }
    }

    fn read_product(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        if self.read_further_location(cells, shelf) {
            return Ok(());
        }
        let mut title = shelf.text(cells, self.title);
        // Many programs write the name only in the first row of a product.
        if let Some(at) = self.by_key.get(cells.text(self.product)).filter(|_| title.is_empty()) {
            title.clone_from(&self.products[*at].title);
        }
        if title.is_empty() {
            shelf.problems.skip(&cells.place(self.title), ProblemCode::MissingTitle, "the product has no name");
            return Err(Skipped);
        }
        let options =
            self.options.iter().map(|(column, _)| shelf.copies.of(cells.text(Some(*column)))).collect::<Vec<_>>();
        let handle = self.handle(&title, &options, cells, shelf);
        let code = shelf.variant_code(cells, self.sku, &handle, &options);
        let currency = self.named_currency(cells, shelf)?;
        let price = shelf.required_price(cells, self.price, currency);
        let (sku_code, price) = (code?, price?);
        let stock = self.opening_stock(cells, shelf);
        let mut variant = ImportedVariant {
            options,
            barcode: shelf.barcode(cells, self.barcode),
            weight_g: self.weight_g(cells, shelf),
            sale: self.sale(cells, price, shelf),
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        };
        for (location, units) in stock {
            variant.add_stock(&location, units);
        }
        self.read_availability(&mut variant, cells, shelf);
        let tax_class = shelf.taxed_class(cells, self.taxable, self.tax_class);
        shelf.claim(&variant);
        let (variant_key, title_hash) = (self.variant_key(cells), xxh3_64(title.as_bytes()));
        let has_variants = self.product.is_some() || variant.options.iter().any(|value| !value.is_empty());
        let key = match cells.text(self.product) {
            "" if has_variants => title.clone(),
            "" => variant.sku_code.clone(),
            key => key.to_owned(),
        };
        if let Some(at) = self.by_key.get(&key).filter(|_| has_variants) {
            let product = &mut self.products[*at];
            let stem = |title: &str, of: &ImportedVariant| title_stem(title, of.options.iter().map(String::as_str));
            if title != product.title
                && shelf.copies.add(product.title.len())
                && stem(&title, &variant) != stem(&product.title, &product.variants[0])
            {
                let message = format!("the row is a variant of the product in row {}, whose name is used", product.row);
                shelf.problems.change(&cells.place(self.title), ProblemCode::DuplicateHandle, message);
            }
            self.by_variant.extend(variant_key.map(|key| (key, (*at, product.variants.len(), title_hash))));
            if !cells.are_empty(&[self.taxable, self.tax_class]) && cells.text(self.tax_class) != "parent" {
                shelf.compare_tax_class(product, &variant, tax_class.as_deref());
            }
            product.variants.push(variant);
            return Ok(());
        }
        self.by_variant.extend(variant_key.map(|key| (key, (self.products.len(), 0, title_hash))));
        self.by_key.insert(key.clone(), self.products.len());
        self.products.push(ImportedProduct {
            row: variant.row,
            line: variant.line,
            external_id: key,
            slug: None,
            tax_class,
            title,
            description: shelf.text(cells, self.description),
            status: shelf.status(cells, self.status).unwrap_or_default(),
            categories: split_list(&decode_references(cells.text(self.categories)).replace('，', ",")),
            tags: split_list(&cells.text(self.tags).replace(['，', '、'], ",")),
            options: self.options.iter().map(|(_, name)| shelf.copies.of(name)).collect(),
            pictures: split_list(cells.text(self.pictures)),
            variants: vec![variant],
            ..ImportedProduct::default()
        });
        Ok(())
    }

    /// Reports a stock such as `2.000` that counts as 2, although others have no decimals.
    fn check_stock(&self, cells: &Cells<'_>, column: Option<ColumnIndex>, shelf: &mut Shelf) {
        let text = without_pieces(cells.text(column));
        let Some(whole) = text.strip_suffix(".000").or_else(|| text.strip_suffix(",000")) else { return };
        let Ok(units) = whole.parse::<i64>() else { return };
        if self.has_bare_stock && (1..1_000).contains(&units) && shelf.whole(text) == Ok(Some(units)) {
            let message = format!("with a decimal {} this is {units}, not {units}000", shelf.terms.mark.name());
            shelf.problems.keep(&cells.place(column), ProblemCode::InvalidNumber, message);
        }
    }

    fn read_change(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let sku_code = shelf.code(cells, self.sku);
        if sku_code.is_empty() {
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::MissingSku, "the row has no SKU");
            return;
        }
        if !self.seen.insert((sku_code.clone(), cells.text(self.location).to_owned())) {
            let message = "an earlier row has the same SKU, and is used";
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::DuplicateSku, message);
            return;
        }
        let (row, line) = (cells.record.row, cells.record.line);
        let mut has_stock = false;
        for (column, location) in self.locations(cells) {
            let quantity = shelf.new_stock(cells, column);
            has_stock |= quantity != Ok(None);
            if self.stock.len() > 1 && matches!(quantity, Ok(Some(_))) {
                shelf.copies.add(ENTRY_BYTES + sku_code.len());
            }
            shelf.catalogue.stock.extend(quantity.ok().flatten().map(|quantity| ImportedStock {
                row,
                line,
                sku_code: sku_code.clone(),
                is_code_generated: false,
                handle: None,
                options: Default::default(),
                location: (!location.is_empty()).then(|| shelf.copies.of(location)),
                quantity,
                expected_quantity: None,
            }));
        }
        let currency = self.named_currency(cells, shelf);
        let mut price = currency.and_then(|currency| shelf.price_in(cells, self.price, currency));
        if let Ok(Some(new)) = price {
            match self.new_prices.entry(sku_code.clone()) {
                Entry::Vacant(place) => {
                    place.insert((row, new));
                    if new.0.minor == 0 {
                        let message = "the SKU becomes free of charge: leave the cell empty to keep its price";
                        shelf.problems.keep(&cells.place(self.price), ProblemCode::ZeroPrice, message);
                    }
                    shelf.catalogue.prices.push(ImportedPrice::of_sku((row, line), &sku_code, new));
                }
                Entry::Occupied(known) => {
                    let (first, used) = known.get();
                    if *used != new {
                        let message = format!("row {first} has another price of the same SKU, which is used");
                        shelf.problems.change(&cells.place(self.price), ProblemCode::DuplicateSku, message);
                    }
                    price = Ok(None);
                }
            }
        }
        if !has_stock && price == Ok(None) {
            shelf.catalogue.unchanged += 1;
        }
    }
}

impl RowReader for Spreadsheet {
    fn properties(&self) -> Properties {
        let kind = match (self.is_catalogue, self.stock.first()) {
            (true, _) => ImportKind::Products,
            (false, Some(_)) => ImportKind::Stock,
            (false, None) => ImportKind::Prices,
        };
        let mut properties = Properties::new(NAME, "Spreadsheet", kind);
        properties.prices = self.price.into_iter().chain(self.sale_price.filter(|_| self.is_catalogue)).collect();
        properties.has_points = false;
        properties.dates = self.sale_days.into_iter().flatten().collect();
        if self.currency.is_some() {
            properties.currency = CurrencyRule::InFile;
        } else if let Some(currency) = self.price_currency {
            properties.currency = CurrencyRule::Fixed(currency);
        }
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let words = [self.sku, self.title].map(|column| cells.text(column));
        if words.iter().any(|word| is_total(word)) && words.contains(&"") {
            let message = "the row adds up the others: it is left out";
            shelf.problems.leave_out(&cells.place(self.sku.or(self.title)), ProblemCode::NotSupported, message);
            return;
        }
        let of_products = [self.title, self.product, self.categories, self.description].into_iter().flatten();
        let of_products = of_products.chain(self.options.iter().map(|(at, _)| *at)).filter(|_| self.is_catalogue);
        let mut texts = [self.sku, self.location].into_iter().flatten().chain(of_products).map(Some);
        if let Some(column) = texts.find(|column| DITTO_MARKS.contains(&cells.text(*column))) {
            let message = "the cell refers to the row above: write its value";
            shelf.problems.skip(&cells.place(column), ProblemCode::DittoMark, message);
            return;
        }
        for (column, _) in &self.stock {
            self.check_stock(cells, Some(*column), shelf);
        }
        if self.is_catalogue {
            // A problem is recorded already.
            let _ = self.read_product(cells, shelf);
        } else {
            self.read_change(cells, shelf);
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        for mut product in std::mem::take(&mut self.products) {
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }
}
