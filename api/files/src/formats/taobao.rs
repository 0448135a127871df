//! Taobao's data pack (淘宝助理): one row for each product, with all its variants in one cell.
//!
//! The first lines are a version, the English names of the columns and the Chinese ones.

use std::collections::BTreeMap;

use agora_domain::{Currency, Money};

use super::{CurrencyRule, ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    amount::parse_decimal,
    catalogue::{ImportedProduct, ImportedVariant, PriceTag, Visibility},
    escape::unescape_code,
    problem::ProblemCode,
    shelf::{Shelf, Skipped, generated_code},
    table::{Cells, ColumnIndex, Columns},
};

/// Properties whose meaning is the same in all categories. The names of all others are in Taobao's
/// own tables.
const PROPERTIES: [(&str, &str); 2] = [("1627207", "颜色"), ("20509", "尺码")];

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !columns.has_all(&["title", "price", "num"]) || !columns.has_any(&["skuprops", "outer_id"]) {
        return None;
    }
    Some(Box::new(Taobao {
        title: columns.take(&["title"]),
        price: columns.take(&["price"]),
        quantity: columns.take(&["num"]),
        code: columns.take(&["outer_id"]),
        barcode: columns.take(&["barcode"]),
        description: columns.take(&["description"]),
        picture: columns.take(&["picture"]),
        variants: columns.take(&["skuprops"]),
        aliases: columns.take(&["propalias"]),
        id: columns.take(&["num_id"]),
        is_first: true,
    }))
}

struct Taobao {
    title: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    code: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    variants: Option<ColumnIndex>,
    aliases: Option<ColumnIndex>,
    id: Option<ColumnIndex>,
    /// Whether no row was read yet: the first one can contain the Chinese names of the columns.
    is_first: bool,
}

/// A variant inside the cell `skuProps`.
struct Packed<'a> {
    price: &'a str,
    quantity: &'a str,
    code: &'a str,
    /// Pairs of a property and its value.
    properties: Vec<(&'a str, &'a str)>,
}

/// Divides `price:stock:outer_id:pid:vid;pid:vid;`, repeated for each variant.
fn unpack(cell: &str) -> Vec<Packed<'_>> {
    let mut variants: Vec<Packed<'_>> = Vec::new();
    for part in cell.split(';').filter(|part| !part.is_empty()) {
        let fields: Vec<&str> = part.split(':').collect();
        match (fields.as_slice(), variants.last_mut()) {
            ([price, quantity, code, property, value, ..], _) => {
                variants.push(Packed { price, quantity, code, properties: vec![(property, value)] });
            }
            ([property, value], Some(variant)) => variant.properties.push((property, value)),
            _ => {}
        }
    }
    variants
}

impl Taobao {
    fn variants(&self, product: &mut ImportedProduct, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let packed = unpack(cells.text(self.variants));
        if packed.is_empty() {
            let code = shelf.variant_code(cells, self.code, &product.title, &[]);
            let price = shelf.required_price(cells, self.price, None);
            let (sku_code, price) = (code?, price?);
            let on_hand = shelf.stock(cells, self.quantity);
            let mut variant = variant_of(cells, sku_code, price, on_hand);
            variant.barcode = shelf.barcode(cells, self.barcode);
            shelf.claim(&variant);
            product.variants.push(variant);
            return Ok(());
        }
        let aliases: BTreeMap<String, &str> = cells
            .text(self.aliases)
            .split(';')
            .filter_map(|alias| alias.rsplit_once(':').map(|(key, text)| (key.to_owned(), text)))
            .collect();
        for Packed { price, quantity, code, properties } in packed {
            let options: Vec<String> = properties
                .iter()
                .map(|(property, value)| shelf.copies.of(aliases.get(&format!("{property}:{value}")).unwrap_or(value)))
                .collect();
            if product.options.is_empty() {
                let name = |property: &str| {
                    let known = PROPERTIES.iter().find(|(id, _)| *id == property);
                    known.map_or_else(|| property.to_owned(), |(_, name)| (*name).to_owned())
                };
                product.options = properties.iter().map(|(property, _)| name(property)).collect();
            }
            let code = unescape_code(code);
            let sku_code = if code.is_empty() {
                generated_code(&shelf.copies.of(&product.title), &options)
            } else {
                code.to_owned()
            };
            let place = cells.place(self.variants);
            let Ok(minor) = parse_decimal(price, shelf.terms.mark, Currency::CNY.exponent()) else {
                let message = format!("{price} is not a price: correct the variant {sku_code}");
                shelf.problems.skip(&place, ProblemCode::InvalidAmount, message);
                continue;
            };
            if !shelf.is_free(&sku_code) {
                let message = format!("the SKU {sku_code} is used twice");
                shelf.problems.skip(&place, ProblemCode::DuplicateSku, message);
                continue;
            }
            if code.is_empty() {
                shelf.problems.change(
                    &place,
                    ProblemCode::MissingSku,
                    format!("the variant has no SKU: {sku_code} is used"),
                );
            }
            let on_hand = shelf.whole(quantity).ok().flatten().map(|units| u64::try_from(units).unwrap_or(0));
            let mut variant = variant_of(cells, sku_code, PriceTag(Money::new(minor, Currency::CNY)), on_hand);
            variant.options = options;
            shelf.claim(&variant);
            product.variants.push(variant);
        }
        Ok(())
    }
}

fn variant_of(cells: &Cells<'_>, sku_code: String, price: PriceTag, on_hand: Option<u64>) -> ImportedVariant {
    ImportedVariant { on_hand, ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price) }
}

impl RowReader for Taobao {
    fn properties(&self) -> Properties {
        let mut properties = Properties::new("taobao_products", "Taobao data pack", ImportKind::Products);
        properties.prices = self.price.into_iter().collect();
        properties.currency = CurrencyRule::Fixed(Currency::CNY);
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let is_heading = !cells.text(self.price).contains(|letter: char| letter.is_ascii_digit());
        if std::mem::take(&mut self.is_first) && is_heading {
            return;
        }
        let title = shelf.text(cells, self.title);
        if title.is_empty() {
            shelf.problems.skip(&cells.place(self.title), ProblemCode::MissingTitle, "the product has no title");
            return;
        }
        let ids = [self.id, self.code].map(|column| unescape_code(cells.text(column)));
        let external_id = ids.into_iter().find(|id| !id.is_empty()).unwrap_or(&title).to_owned();
        // `md5:1:0:|https://…;` for each picture.
        let pictures = cells.text(self.picture).split(';').filter_map(|picture| picture.split_once('|'));
        let mut product = ImportedProduct {
            row: cells.record.row,
            line: cells.record.line,
            external_id,
            title,
            description: shelf.text(cells, self.description),
            // The meaning of the column `approve_status` is not documented, so nothing is published.
            status: Visibility::Draft,
            pictures: pictures.map(|(_, url)| url.to_owned()).filter(|url| !url.is_empty()).collect(),
            ..ImportedProduct::default()
        };
        if self.variants(&mut product, cells, shelf).is_ok() {
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }

    fn finish(&mut self, _: &mut Shelf) {}
}
