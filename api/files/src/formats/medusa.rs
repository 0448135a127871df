//! Medusa's product export, versions 1 and 2, and its price lists.
//!
//! Every row is a variant and repeats the fields of its product. There is a column with prices for
//! each currency and region, whose name contains the currency.

use std::collections::HashMap;

use agora_domain::Currency;

use super::{CurrencyRule, ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    catalogue::{ImportedPrice, ImportedProduct, ImportedVariant, PriceTag},
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit},
    table::{Cells, ColumnIndex, Columns},
};

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_catalogue = columns.has_all(&["product handle", "product title"]);
    let is_price_list = columns.has_all(&["product variant id", "sku"]);
    if !is_catalogue && !is_price_list {
        return None;
    }
    let is_first_version = columns.has_any(&["variant inventory quantity", "product variant id"]);
    let numbered = |columns: &mut Columns, begins: &[&str], end: &str| {
        columns.take_all(|key, _| {
            let number = begins.iter().find_map(|begin| key.strip_prefix(begin))?;
            number.strip_suffix(end)?.trim().parse::<u32>().ok()
        })
    };
    let names = numbered(columns, &["variant option ", "option "], "name");
    let values = numbered(columns, &["variant option ", "option "], "value");
    let options = names.into_iter().filter_map(|(name, number)| {
        values.iter().find(|(_, other)| *other == number).map(|(value, _)| (name, *value))
    });
    let options = options.collect();
    let pictures = columns.take_all(|key, _| {
        let is_picture = key.starts_with("product image ") || key.starts_with("image ") && key.ends_with(" url");
        is_picture.then_some(())
    });
    let prices = columns.take_all(|key, name| {
        key.strip_prefix("variant ").unwrap_or(key).strip_prefix("price ")?;
        price_column(name)
    });
    Some(Box::new(Medusa {
        is_price_list,
        is_first_version,
        id: columns.take(&["product id"]),
        handle: columns.take(&["product handle"]),
        title: columns.take(&["product title"]),
        subtitle: columns.take(&["product subtitle"]),
        description: columns.take(&["product description"]),
        status: columns.take(&["product status"]),
        material: columns.take(&["product material"]),
        tags: columns.take_all(|key, _| (key == "product tags" || key.starts_with("product tag ")).then_some(())),
        sku: columns.take(&["variant sku", "sku"]),
        barcode: columns.take(&["variant barcode", "variant ean", "variant upc"]),
        quantity: columns.take(&["variant inventory quantity"]),
        tracks: columns.take(&["variant manage inventory"]),
        backorder: columns.take(&["variant allow backorder"]),
        weight: columns.take(&["variant weight"]),
        options,
        pictures: pictures.into_iter().map(|(column, ())| column).collect(),
        prices,
        products: Vec::new(),
        by_key: HashMap::new(),
    }))
}

/// The currency of a column with prices, and the region if it is for one.
type PriceColumn = (Currency, Option<String>);

/// Reads the name of a column such as `Price USD` or `Variant Price Europe [EUR]`.
fn price_column(name: &str) -> Option<PriceColumn> {
    let (_, rest) = name.split_once("rice ")?;
    match rest.trim().strip_suffix(']').and_then(|rest| rest.rsplit_once('[')) {
        Some((region, currency)) => Some((currency.parse().ok()?, Some(region.trim().to_owned()))),
        None => Some((rest.trim().to_ascii_uppercase().parse().ok()?, None)),
    }
}

struct Medusa {
    is_price_list: bool,
    is_first_version: bool,
    id: Option<ColumnIndex>,
    handle: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    subtitle: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    status: Option<ColumnIndex>,
    material: Option<ColumnIndex>,
    tags: Vec<(ColumnIndex, ())>,
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    tracks: Option<ColumnIndex>,
    backorder: Option<ColumnIndex>,
    weight: Option<ColumnIndex>,
    /// Columns with the name and the value of each option.
    options: Vec<(ColumnIndex, ColumnIndex)>,
    pictures: Vec<ColumnIndex>,
    prices: Vec<(ColumnIndex, PriceColumn)>,
    products: Vec<ImportedProduct>,
    /// Position in `products` by id, or by handle if there is no id.
    by_key: HashMap<String, usize>,
}

impl Medusa {
    fn product(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<usize> {
        let (id, handle) = (cells.text(self.id), cells.text(self.handle));
        let key = if id.is_empty() { handle } else { id };
        if key.is_empty() {
            let message = "the row belongs to no product: it has no handle";
            shelf.problems.skip(&cells.place(self.handle), ProblemCode::OrphanRow, message);
            return None;
        }
        if let Some(at) = self.by_key.get(key) {
            return Some(*at);
        }
        let title = shelf.text(cells, self.title);
        if title.is_empty() {
            shelf.problems.skip(&cells.place(self.title), ProblemCode::MissingTitle, "the product has no title");
            return None;
        }
        let mut product = ImportedProduct {
            row: cells.record.row,
            line: cells.record.line,
            external_id: key.to_owned(),
            slug: (!handle.is_empty()).then(|| handle.to_owned()),
            title,
            description: shelf.text(cells, self.description).replace("\\n", "\n"),
            status: shelf.status(cells, self.status).unwrap_or_default(),
            options: self.options.iter().map(|(name, _)| cells.text(Some(*name)).to_owned()).collect(),
            ..ImportedProduct::default()
        };
        let texts = |columns: &[ColumnIndex]| -> Vec<String> {
            let texts = columns.iter().map(|column| cells.text(Some(*column)));
            texts.filter(|text| !text.is_empty()).map(str::to_owned).collect()
        };
        product.options.retain(|name| !name.is_empty());
        product.pictures = texts(&self.pictures);
        product.tags = texts(&self.tags.iter().map(|(column, ())| *column).collect::<Vec<_>>());
        for (name, column) in [("Subtitle", self.subtitle), ("Material", self.material)] {
            let value = cells.text(column);
            if !value.is_empty() {
                product.attributes.insert(name.to_owned(), value.to_owned());
            }
        }
        self.by_key.insert(key.to_owned(), self.products.len());
        self.products.push(product);
        Some(self.products.len() - 1)
    }

    fn variant(&mut self, at: usize, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let values = self.options.iter().map(|(_, value)| cells.text(Some(*value)).to_owned());
        let options: Vec<String> = values.filter(|value| !value.is_empty()).collect();
        let product = &self.products[at];
        let handle = product.slug.as_deref().unwrap_or(&product.external_id);
        let code = shelf.variant_code(cells, self.sku, handle, &options);
        let is_base = |(_, (currency, region)): &&(ColumnIndex, PriceColumn)| {
            region.is_none() && Some(*currency) == shelf.terms.currency
        };
        let base = self.prices.iter().find(is_base).or(self.prices.first()).cloned();
        let price = shelf.required_price(
            cells,
            base.as_ref().map(|(column, _)| *column),
            base.as_ref().map(|(_, (currency, _))| *currency),
        );
        let (sku_code, price) = (code?, price?);
        let on_hand = shelf.stock(cells, self.quantity);
        let variant = ImportedVariant {
            options,
            on_hand,
            is_tracked: shelf.flag(cells, self.tracks).unwrap_or(true),
            can_backorder: shelf.flag(cells, self.backorder).unwrap_or(false),
            barcode: shelf.barcode(cells, self.barcode),
            weight_g: shelf.weight_g(cells, self.weight, WeightUnit::GRAM),
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        };
        let others = self.prices.iter().filter(|(column, _)| Some(*column) != base.as_ref().map(|(column, _)| *column));
        for (column, terms) in others {
            add_price(*column, terms, &variant.sku_code, cells, shelf);
        }
        shelf.claim(&variant);
        self.products[at].add_variant(variant);
        Ok(())
    }
}

/// Adds a price of an existing or new SKU for one currency or region.
fn add_price(
    column: ColumnIndex,
    (currency, region): &PriceColumn,
    sku_code: &str,
    cells: &Cells<'_>,
    shelf: &mut Shelf,
) {
    if let Ok(Some(PriceTag(price))) = shelf.price_in(cells, Some(column), Some(*currency)) {
        let own = ImportedPrice::of_sku((cells.record.row, cells.record.line), sku_code, PriceTag(price));
        let price = match region {
            Some(region) => own.only_for(region),
            None if shelf.terms.currency == Some(*currency) => own,
            // It applies to all orders in this currency.
            None => ImportedPrice { list: Some(currency.to_string()), ..own },
        };
        shelf.add_price(price);
    }
}

impl RowReader for Medusa {
    fn properties(&self) -> Properties {
        let mut properties = match self.is_price_list {
            true => Properties::new("medusa_prices", "Medusa price list", ImportKind::Prices),
            false => Properties::new("medusa_products", "Medusa products", ImportKind::Products),
        };
        properties.prices = self.prices.iter().map(|(column, _)| *column).collect();
        properties.may_have_cents = self.is_first_version;
        let mut currencies: Vec<Currency> = Vec::new();
        // Prices for a currency come before those for a region.
        for is_region in [false, true] {
            for (_, (currency, region)) in &self.prices {
                if region.is_some() == is_region && !currencies.contains(currency) {
                    currencies.push(*currency);
                }
            }
        }
        properties.currency = match currencies.as_slice() {
            [] => CurrencyRule::Asked,
            [only] => CurrencyRule::Fixed(*only),
            _ => CurrencyRule::OneOf(currencies),
        };
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        if self.is_price_list {
            let sku_code = shelf.code(cells, self.sku);
            if sku_code.is_empty() {
                let message = "the row has no SKU, and ids of variants belong to the previous shop";
                shelf.problems.skip(&cells.place(self.sku), ProblemCode::MissingSku, message);
                return;
            }
            for (column, terms) in &self.prices {
                add_price(*column, terms, &sku_code, cells, shelf);
            }
        } else if let Some(at) = self.product(cells, shelf) {
            // A problem is recorded already, and the other variants are read all the same.
            let _ = self.variant(at, cells, shelf);
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        for mut product in std::mem::take(&mut self.products) {
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }
}
