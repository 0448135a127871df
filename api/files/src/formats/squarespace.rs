//! The product export of Squarespace. The first row of a product is also its first variant, and the
//! other variants follow it.

use super::{
    ImportKind, Properties, RowReader,
    listing::{Platform, Seen, items, priced, reader, status, variant},
};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant},
    shelf::{Shelf, Skipped, filled, list},
    table::{Cells, ColumnIndex, Columns},
};

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !columns.has_all(&["product id [non editable]", "title", "price"]) {
        return None;
    }
    let mut take = |name: &str| columns.take(&[name]);
    let platform = Squarespace {
        id: take("product id [non editable]"),
        kind: take("product type [non editable]"),
        slug: take("product url"),
        title: take("title"),
        description: take("description"),
        sku: take("sku"),
        barcode: take("gtin"),
        option_names: std::array::from_fn(|at| take(&format!("option name {}", at + 1))),
        option_values: std::array::from_fn(|at| take(&format!("option value {}", at + 1))),
        price: take("price"),
        sale_price: take("sale price"),
        on_sale: take("on sale"),
        stock: take("stock"),
        categories: take("categories"),
        tags: take("tags"),
        visible: take("visible"),
        pictures: take("hosted image urls"),
    };
    Some(reader(platform, columns))
}

struct Squarespace {
    id: Option<ColumnIndex>,
    kind: Option<ColumnIndex>,
    slug: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    option_names: [Option<ColumnIndex>; 6],
    option_values: [Option<ColumnIndex>; 6],
    price: Option<ColumnIndex>,
    sale_price: Option<ColumnIndex>,
    on_sale: Option<ColumnIndex>,
    stock: Option<ColumnIndex>,
    categories: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    visible: Option<ColumnIndex>,
    pictures: Option<ColumnIndex>,
}

impl Platform for Squarespace {
    fn properties(&self) -> Properties {
        let properties = Properties::new("squarespace_products", "Squarespace products", ImportKind::Products);
        Properties { prices: self.price.into_iter().collect(), ..properties }
    }

    fn is_head(&self, cells: &Cells<'_>) -> bool {
        !cells.are_empty(&[self.id, self.title])
    }

    fn product(
        &self,
        head: &Cells<'_>,
        rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped> {
        let path = |slugs: &str| items(slugs, '/').collect::<Vec<_>>().join(" > ");
        let mut product = ImportedProduct {
            slug: filled(head, self.slug),
            status: status(head, self.visible, shelf),
            categories: items(head.text(self.categories), ',').map(path).collect(),
            tags: list(head, self.tags),
            options: self.option_names.map(|column| shelf.text(head, column)).into(),
            pictures: head.text(self.pictures).split_whitespace().map(str::to_owned).collect(),
            ..seen.product(head, [self.id, self.title, self.description], shelf)?
        };
        let kinds = [("physical", true), ("service", false)];
        let needs_shipping = shelf.flag_or(head, self.kind, &kinds).unwrap_or(true);
        for cells in std::iter::once(head).chain(rows) {
            let Ok(price) = shelf.required_price(cells, self.price, None) else { continue };
            let is_tracked = !cells.text(self.stock).eq_ignore_ascii_case("unlimited");
            // The price of a sale that has ended stays in the file.
            let is_on_sale = shelf.flag(cells, self.on_sale) == Some(true);
            let model = ImportedVariant {
                options: self.option_values.map(|column| shelf.text(cells, column)).into(),
                is_tracked,
                on_hand: shelf.stock(cells, self.stock.filter(|_| is_tracked)),
                needs_shipping,
                barcode: shelf.barcode(cells, self.barcode),
                sale: shelf.sale(cells, self.sale_price.filter(|_| is_on_sale), ["", ""], price),
                ..priced(cells, price)
            };
            product.variants.extend(variant(cells, self.sku, &product, model, shelf));
        }
        Ok(product)
    }
}
