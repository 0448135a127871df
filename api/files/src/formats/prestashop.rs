//! The export of the list of products in `PrestaShop`, with column names in English.
//!
//! It has no combinations and no descriptions. Its column `Status` is not read: `PrestaShop` 1.7 writes
//! 1 there for a product that is sold out, not for one that is active.

use super::{
    ImportKind, Properties, RowReader,
    listing::{Platform, Seen, priced, reader, variant},
};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant},
    shelf::{Shelf, Skipped},
    table::{Cells, ColumnIndex, Columns},
};

const PRICE: &[&str] = &["price (tax incl.)", "final price"];

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_known = columns.has_all(&["image", "name", "reference", "category"])
        && columns.has_any(&["price (tax excl.)", "base price"])
        && columns.has_any(PRICE);
    if !is_known {
        return None;
    }
    let platform = PrestaShop {
        id: columns.take(&["product id", "id"]),
        picture: columns.take(&["image"]),
        title: columns.take(&["name"]),
        sku: columns.take(&["reference"]),
        category: columns.take(&["category"]),
        price: columns.take(PRICE),
        stock: columns.take(&["quantity"]),
    };
    Some(reader(platform, columns))
}

struct PrestaShop {
    id: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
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
        let mut product = ImportedProduct {
            categories: vec![shelf.text(head, self.category)],
            pictures: vec![head.text(self.picture).to_owned()],
            ..seen.product(head, [self.id, self.title, None], shelf)?
        };
        let message = "the file has no combinations, and does not say what is active: all products become drafts";
        seen.note(&head.place(self.title), message, shelf);
        let message = "the prices with tax are used: for those without tax, assign the columns yourself";
        seen.note(&head.place(self.price), message, shelf);
        let price = shelf.required_price(head, self.price, None)?;
        let model = ImportedVariant { on_hand: shelf.stock(head, self.stock), ..priced(head, price) };
        product.variants.push(variant(head, self.sku, &product, model, shelf)?);
        Ok(product)
    }
}
