//! The two tables of products of `PrestaShop`, with column names in English: the export of its list, and
//! the layout of its own import, which export modules write.
//!
//! Neither has combinations, so all products become drafts. The column `Status` of the list could not be
//! read anyway: `PrestaShop` 1.7 writes 1 there for a product that is sold out, not for one that is active.

use super::{
    ImportKind, Properties, RowReader,
    listing::{Platform, Seen, priced, reader, variant},
};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant},
    problem::ProblemCode,
    shelf::{Shelf, Skipped, list},
    table::{Cells, ColumnIndex, Columns},
};

const GROSS: [&str; 3] = ["price (tax incl.)", "final price", "price tax included"];
const NET: &str = "price tax excluded";

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_list = columns.has_all(&["image", "name", "reference", "category"])
        && columns.has_any(&["price (tax excl.)", "base price"])
        && columns.has_any(&GROSS);
    let is_import =
        columns.has_all(&["active (0/1)", "name", "reference #"]) && (columns.has_any(&GROSS) || columns.has(NET));
    if !is_list && !is_import {
        return None;
    }
    let gross = columns.take(&GROSS);
    let platform = PrestaShop {
        is_list,
        is_gross: gross.is_some(),
        id: columns.take(&["product id", "id"]),
        picture: columns.take(&["image", "image urls (x,y,z...)"]),
        title: columns.take(&["name"]),
        description: columns.take(&["description"]),
        sku: columns.take(&["reference", "reference #"]),
        barcode: columns.take(&["ean13", "ean-13"]),
        category: columns.take(&["category", "categories (x,y,z...)"]),
        tags: columns.take(&["tags (x,y,z...)"]),
        price: gross.or_else(|| columns.take(&[NET])),
        stock: columns.take(&["quantity"]),
    };
    Some(reader(platform, columns))
}

struct PrestaShop {
    /// Whether it is the export of the list, which has one category and one picture.
    is_list: bool,
    is_gross: bool,
    id: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    category: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    stock: Option<ColumnIndex>,
}

impl Platform for PrestaShop {
    fn properties(&self) -> Properties {
        let properties = Properties::new("prestashop_products", "PrestaShop products", ImportKind::Products);
        // Prices can be written as the language of the shop shows them.
        Properties { prices: self.price.into_iter().collect(), has_points: false, ..properties }
    }

    fn product(
        &self,
        head: &Cells<'_>,
        _rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped> {
        let mut product = seen.product(head, [self.id, self.title, self.description], shelf)?;
        (product.categories, product.pictures) = match self.is_list {
            true => (vec![shelf.text(head, self.category)], vec![head.text(self.picture).to_owned()]),
            false => (list(head, self.category), list(head, self.picture)),
        };
        product.tags = list(head, self.tags);
        let message = "the file has no combinations, so each product becomes a draft with one variant. Remove products \
                       with combinations from it, and import them as a table of your own: one row for each combination, \
                       with the name, options, SKU, full price and stock";
        seen.note_as(ProblemCode::MissingVariants, &head.place(self.title), message, shelf);
        let message = match self.is_gross {
            true => "the prices with tax are used: for those without tax, assign the columns yourself",
            false => "the prices are without tax: check that those of the shop are too",
        };
        seen.note(&head.place(self.price), message, shelf);
        let price = shelf.required_price(head, self.price, None)?;
        let (on_hand, barcode) = (shelf.stock(head, self.stock), shelf.barcode(head, self.barcode));
        let model = ImportedVariant { on_hand, barcode, ..priced(head, price) };
        product.variants.push(variant(head, self.sku, &product, model, shelf)?);
        Ok(product)
    }
}
