//! The product feed for Google Merchant, as a table or as XML. Every entry is a variant, and entries
//! with the same `item_group_id` are one product.
//!
//! The feed has no stock: what is available is not counted, and the rest has no units.

use std::collections::HashMap;

use super::{CurrencyRule, ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant, Visibility},
    html::decode_references,
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit, common_title, filled, split_list},
    table::{Cells, ColumnIndex, Columns},
};

/// The fields of an entry, in the order in which the XML reader returns them.
pub const FIELDS: [&str; 27] = [
    "id",
    "title",
    "description",
    "link",
    "item_group_id",
    "image_link",
    "additional_image_link",
    "price",
    "sale_price",
    "sale_price_effective_date",
    "gtin",
    "brand",
    "product_type",
    "shipping_weight",
    "size",
    "color",
    "material",
    "pattern",
    "availability",
    "cost_of_goods_sold",
    "unit_pricing_measure",
    "unit_pricing_base_measure",
    "condition",
    "mpn",
    "gender",
    "age_group",
    "google_product_category",
];

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_known = columns.has_all(&["id", "title", "price"])
        && columns.has_any(&["image_link", "image link", "availability", "item_group_id", "item group id"]);
    if !is_known {
        return None;
    }
    let mut take = |name: &str| columns.take(&[name, &name.replace('_', " ")]);
    Some(Box::new(MerchantFeed {
        id: take("id"),
        title: take("title"),
        description: take("description"),
        group: take("item_group_id"),
        picture: take("image_link"),
        more_pictures: take("additional_image_link"),
        price: take("price"),
        sale_price: take("sale_price"),
        sale_dates: take("sale_price_effective_date"),
        availability: take("availability"),
        barcode: take("gtin"),
        brand: take("brand"),
        category: take("product_type"),
        weight: take("shipping_weight"),
        options: ["size", "color", "material", "pattern"]
            .into_iter()
            .filter_map(|name| take(name).map(|column| (column, name)))
            .collect(),
        products: Vec::new(),
        by_group: HashMap::new(),
    }))
}

struct MerchantFeed {
    id: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    group: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    more_pictures: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    sale_price: Option<ColumnIndex>,
    sale_dates: Option<ColumnIndex>,
    availability: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    brand: Option<ColumnIndex>,
    category: Option<ColumnIndex>,
    weight: Option<ColumnIndex>,
    options: Vec<(ColumnIndex, &'static str)>,
    products: Vec<Grouped>,
    /// Position in `products` by group.
    by_group: HashMap<String, usize>,
}

/// A product and the options of its variants, each with name and value.
struct Grouped {
    product: ImportedProduct,
    options: Vec<Vec<(&'static str, String)>>,
}

impl MerchantFeed {
    fn variant(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<ImportedVariant, Skipped> {
        if cells.text(self.id).is_empty() {
            shelf.problems.skip(&cells.place(self.id), ProblemCode::MissingSku, "the entry has no id");
            return Err(Skipped);
        }
        let code = shelf.variant_code(cells, self.id, "", &[]);
        let price = shelf.required_price(cells, self.price, None);
        let (sku_code, price) = (code?, price?);
        let dates = cells.text(self.sale_dates);
        let (from, until) = dates.split_once('/').unwrap_or((dates, ""));
        let sale = shelf.sale(cells, self.sale_price, [from, until], price);
        let availability = cells.text(self.availability).to_lowercase().replace(' ', "_");
        let is_tracked = availability != "in_stock";
        let can_backorder = matches!(availability.as_str(), "preorder" | "backorder");
        if is_tracked && !can_backorder && !matches!(availability.as_str(), "" | "out_of_stock") {
            let message = "the availability is not known: the variant is sold out";
            shelf.problems.change(&cells.place(self.availability), ProblemCode::UnknownWord, message);
        }
        Ok(ImportedVariant {
            is_tracked,
            can_backorder,
            picture: filled(cells, self.picture).filter(|_| !cells.text(self.group).is_empty()),
            barcode: shelf.barcode(cells, self.barcode),
            weight_g: shelf.weight_g(cells, self.weight, WeightUnit::GRAM),
            sale,
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        })
    }
}

impl RowReader for MerchantFeed {
    fn properties(&self) -> Properties {
        let mut properties = Properties::new("merchant_feed", "Google Merchant feed", ImportKind::Products);
        properties.prices = self.price.into_iter().collect();
        properties.currency = CurrencyRule::InFile;
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let Ok(variant) = self.variant(cells, shelf) else { return };
        // Some programs escape the texts of a feed twice.
        let title = decode_references(&shelf.text(cells, self.title));
        let group = cells.text(self.group);
        let key = if group.is_empty() { format!("id {}", variant.sku_code) } else { format!("group {group}") };
        let options = self.options.iter().map(|(column, name)| (*name, cells.text(Some(*column)).to_owned()));
        let options: Vec<_> = options.filter(|(_, value)| !value.is_empty()).collect();
        shelf.claim(&variant);
        if let Some(at) = self.by_group.get(&key) {
            let known = &mut self.products[*at];
            known.product.title = common_title(&known.product.title, &title);
            known.product.variants.push(variant);
            known.options.push(options);
            return;
        }
        let mut pictures = vec![cells.text(self.picture).to_owned()];
        pictures.extend(split_list(cells.text(self.more_pictures)));
        pictures.retain(|picture| !picture.is_empty());
        let external_id = if group.is_empty() { variant.sku_code.clone() } else { group.to_owned() };
        let mut product = ImportedProduct {
            row: variant.row,
            line: variant.line,
            title: if title.is_empty() { external_id.clone() } else { title },
            external_id,
            description: shelf.text(cells, self.description),
            // A feed contains only what the shop sells.
            status: Visibility::Active,
            categories: Some(cells.text(self.category).to_owned())
                .filter(|path| !path.is_empty())
                .into_iter()
                .collect(),
            pictures,
            variants: vec![variant],
            ..ImportedProduct::default()
        };
        let brand = cells.text(self.brand);
        if !brand.is_empty() {
            product.attributes.insert("Brand".to_owned(), brand.to_owned());
        }
        if group.is_empty() {
            product.attributes.extend(options.into_iter().map(|(name, value)| (name.to_owned(), value)));
            self.products.push(Grouped { product, options: vec![Vec::new()] });
        } else {
            self.products.push(Grouped { product, options: vec![options] });
        }
        self.by_group.insert(key, self.products.len() - 1);
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        for Grouped { mut product, options } in std::mem::take(&mut self.products) {
            for name in self.options.iter().map(|(_, name)| *name) {
                if options.iter().flatten().any(|(used, _)| *used == name) {
                    product.options.push(name.to_owned());
                }
            }
            for (variant, options) in product.variants.iter_mut().zip(options) {
                variant.options = product
                    .options
                    .iter()
                    .map(|name| {
                        let value = options.iter().find(|(used, _)| used == name).map(|(_, value)| value.clone());
                        value.unwrap_or_default()
                    })
                    .collect();
            }
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }
}
