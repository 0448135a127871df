//! The listings that Etsy offers for download, with column names in English, French or German.
//!
//! A listing is one row, with one price and one stock for all its variations. Their SKUs are in one
//! cell, in an order that is not that of the variations.

use super::{
    CurrencyRule, ImportKind, Properties, RowReader,
    listing::{Platform, Seen, items, priced, reader, variant},
};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant, Visibility},
    html::decode_references,
    problem::ProblemCode,
    shelf::{Shelf, Skipped},
    table::{Cells, ColumnIndex, Columns},
};

const CURRENCY: &[&str] = &["currency_code", "code_devise", "währungscode"];
const MATERIALS: &[&str] = &["materials", "matériaux", "materialien"];
const TITLE: &[&str] = &["title", "titre", "titel"];
const PRICE: &[&str] = &["price", "prix", "preis"];
/// Type, name and values of a variation, with `#` for its number.
const VARIATION: [[&str; 3]; 3] = [
    ["variation # type", "type variation #", "variationstyp #"],
    ["variation # name", "nom variation #", "variationsname #"],
    ["variation # values", "valeurs variation #", "variationswert #"],
];

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if ![CURRENCY, MATERIALS, TITLE, PRICE].iter().all(|names| columns.has_any(names)) {
        return None;
    }
    let variations = ["1", "2", "3"]
        .map(|number| VARIATION.map(|names| names.iter().find_map(|name| columns.take(&[&name.replace('#', number)]))));
    let platform = Etsy {
        variations,
        id: columns.take(&["listing_id"]),
        title: columns.take(TITLE),
        description: columns.take(&["description", "beschreibung"]),
        price: columns.take(PRICE),
        currency: columns.take(CURRENCY),
        stock: columns.take(&["quantity", "quantité", "stückzahl"]),
        tags: columns.take(&["tags"]),
        materials: columns.take(MATERIALS),
        sku: columns.take(&["sku", "référence", "bestandseinheit"]),
        pictures: columns
            .take_all(|key, _| key.strip_prefix("image").or(key.strip_prefix("bild"))?.trim().parse().ok()),
    };
    Some(reader(platform, columns))
}

struct Etsy {
    variations: [[Option<ColumnIndex>; 3]; 3],
    id: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    stock: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    materials: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    pictures: Vec<(ColumnIndex, u8)>,
}

impl Platform for Etsy {
    fn properties(&self) -> Properties {
        let properties = Properties::new("etsy_listings", "Etsy listings", ImportKind::Products);
        Properties { prices: self.price.into_iter().collect(), currency: CurrencyRule::InFile, ..properties }
    }

    fn product(
        &self,
        head: &Cells<'_>,
        _rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped> {
        let mut product = seen.product(head, [self.id, self.title, self.description], shelf)?;
        let mut text = |column| decode_references(&shelf.text(head, column));
        product.title = decode_references(&product.title);
        (product.description, product.is_plain_text) = (decode_references(&product.description), true);
        // The file has only what is for sale.
        product.status = Visibility::Active;
        product.tags = items(&text(self.tags), ',').map(|tag| tag.replace('_', " ")).collect();
        product.pictures = self.pictures.iter().map(|(column, _)| head.text(Some(*column)).to_owned()).collect();
        let materials = items(&text(self.materials), ',').collect::<Vec<_>>().join(", ");
        if !materials.is_empty() {
            product.attributes.insert("Material".to_owned(), materials);
        }
        let mut choices = Vec::new();
        for [kind, name, values] in self.variations {
            let values: Vec<String> = items(&text(values), ',').map(str::to_owned).collect();
            if !values.is_empty() {
                product.options.push(text(if head.text(name).is_empty() { kind } else { name }));
                choices.push(values);
            }
        }
        let currency = shelf.currency(head, self.currency)?;
        let price = shelf.required_price(head, self.price, currency)?;
        let mut model = ImportedVariant { on_hand: shelf.stock(head, self.stock), ..priced(head, price) };
        if choices.iter().all(|values| values.len() == 1) {
            model.options = choices.concat();
            product.variants.push(variant(head, self.sku, &product, model, shelf)?);
            return Ok(product);
        }
        let message = "the file has one price for all variations, and does not say which are offered: check them";
        shelf.problems.keep(&head.place(self.price), ProblemCode::NotSupported, message);
        if head.text(self.sku).contains(',') {
            let message = "the file does not say which SKU belongs to which variation: they are left out";
            shelf.problems.change(&head.place(self.sku), ProblemCode::CodeChanged, message);
        } else {
            model.sku_code = shelf.code(head, self.sku);
        }
        seen.combine(&mut product, &choices, model, &head.place(self.stock), shelf);
        Ok(product)
    }
}
