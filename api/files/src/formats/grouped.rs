//! Product files whose rows are variants, with the fields of the product on its first row: Shopify's
//! product export, with the column names of all its generations, and Agora's own export.
//!
//! Rows with the same handle are one product. They can be anywhere in the file, because users sort
//! their tables. A row can also contain nothing but one more picture.

use std::collections::{BTreeMap, HashMap};

use agora_domain::catalogue::{CompareAtKind, ContentMeasure};

use super::{CurrencyRule, ImportKind, Properties, RowReader, own_columns::OwnColumns};
use crate::{
    amount::parse_decimal,
    catalogue::{CompactProduct, ImportedPrice, ImportedProduct, ImportedVariant, UNTAXED_CLASS, Visibility},
    copies::TEXT_BYTES,
    escape::{category_path, split_pair},
    problem::ProblemCode,
    shelf::{Shelf, Skipped, WeightUnit, filled, list, one_line},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

/// Maximum number of options of a product in these files.
const OPTIONS_MAX: usize = 5;
/// Names of the column with the price that is crossed out.
const COMPARE_AT: &[&str] = &["variant compare at price", "compare-at price", "compare at price"];

/// Recognises a product export of Shopify.
pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_known = columns.has_any(&["handle", "url handle"])
        && columns.has("title")
        && columns.has_any(&["variant price", "price", "variant sku", "option1 name", "option1 value"]);
    is_known.then(|| Box::new(Grouped::new(columns, false)) as Box<dyn RowReader>)
}

/// Recognises an export of Agora.
pub fn recognise_own(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_known = columns.has_all(&["product id", "title", "sku", "price", "currency", "option 1 value"]);
    is_known.then(|| Box::new(Grouped::new(columns, true)) as Box<dyn RowReader>)
}

struct Grouped {
    is_own: bool,
    handle: Option<ColumnIndex>,
    slug: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    tags: Option<ColumnIndex>,
    categories: Option<ColumnIndex>,
    attribute_list: Option<ColumnIndex>,
    /// Columns that become attributes of the product, with the names of these.
    attributes: Vec<(ColumnIndex, String)>,
    published: Option<ColumnIndex>,
    status: Option<ColumnIndex>,
    gift_card: Option<ColumnIndex>,
    option_names: [Option<ColumnIndex>; OPTIONS_MAX],
    option_values: [Option<ColumnIndex>; OPTIONS_MAX],
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    /// Columns with prices for one market, and its name.
    market_prices: Vec<(ColumnIndex, String)>,
    compare_at: Option<ColumnIndex>,
    compare_at_kind: Option<ColumnIndex>,
    /// The number and the unit of the content, and those of its base.
    measures: [[Option<ColumnIndex>; 2]; 2],
    weight: Option<ColumnIndex>,
    tracker: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    policy: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    variant_picture: Option<ColumnIndex>,
    picture_text: Option<ColumnIndex>,
    counts_stock: Option<ColumnIndex>,
    needs_shipping: Option<ColumnIndex>,
    sellable: Option<ColumnIndex>,
    taxable: Option<ColumnIndex>,
    tax_class: Option<ColumnIndex>,
    hidden: Option<ColumnIndex>,
    hidden_categories: Option<ColumnIndex>,
    own: OwnColumns,
    products: Vec<Group>,
    /// Position in `products` by handle.
    by_handle: HashMap<String, usize>,
}

/// A product whose rows are still being read.
struct Group {
    /// Packed once, when the next one begins. Packing it after each scattered row would take quadratic time.
    product: CompactProduct,
    /// Whether the row with the fields of the product was read.
    has_head: bool,
    /// Whether a row had a variant, which may have been invalid.
    has_variants: bool,
    /// Its rows that have no valid variant.
    other_rows: Vec<u64>,
}

impl Grouped {
    fn new(columns: &mut Columns, is_own: bool) -> Self {
        let option = |columns: &mut Columns, what: &str| {
            [1, 2, 3, 4, 5]
                .map(|number| columns.take(&[&format!("option{number} {what}"), &format!("option {number} {what}")]))
        };
        let mut taken = Self {
            is_own,
            handle: columns.take(&["product id", "url handle", "handle"]),
            slug: columns.take(&["slug"]),
            title: columns.take(&["title"]),
            description: columns.take(&["body (html)", "description"]),
            tags: columns.take(&["tags"]),
            categories: columns.take(&["categories"]),
            attribute_list: columns.take(&["attributes"]),
            attributes: Vec::new(),
            published: columns.take(&["published", "published on online store"]),
            status: columns.take(&["status"]),
            gift_card: columns.take(&["gift card"]),
            option_names: option(columns, "name"),
            option_values: option(columns, "value"),
            sku: columns.take(&["variant sku", "sku"]),
            barcode: columns.take(&["variant barcode", "barcode"]),
            price: columns.take(&["variant price", "price"]),
            currency: columns.take(&["currency"]),
            market_prices: columns.take_all(|_, name| name.strip_prefix("Price / ").map(str::to_owned)),
            compare_at: columns.take(COMPARE_AT),
            compare_at_kind: columns.take(&["compare-at kind"]),
            measures: ["total", "base"]
                .map(|part| ["", " unit"].map(|end| columns.take(&[&format!("unit price {part} measure{end}")]))),
            weight: columns.take(&["variant grams", "weight value (grams)", "weight (g)"]),
            tracker: columns.take(&["variant inventory tracker", "inventory tracker"]),
            quantity: columns.take(&["variant inventory qty", "inventory quantity", "stock"]),
            policy: columns.take(&["variant inventory policy", "continue selling when out of stock", "can backorder"]),
            picture: columns.take(&["image src", "product image url", "pictures"]),
            variant_picture: columns.take(&["variant image", "variant image url", "variant picture"]),
            picture_text: columns.take(&["image alt text"]),
            counts_stock: columns.take(&["counts stock"]),
            needs_shipping: columns.take(&["variant requires shipping", "requires shipping", "needs shipping"]),
            sellable: columns.take(&["sellable"]),
            taxable: columns.take(&["variant taxable", "charge tax"]),
            tax_class: columns.take(&["tax class"]),
            hidden: columns.take(&["hidden"]),
            hidden_categories: columns.take(&["hidden categories"]),
            own: if is_own { OwnColumns::take(columns) } else { OwnColumns::default() },
            products: Vec::new(),
            by_handle: HashMap::new(),
        };
        taken.attributes = columns.take_all(|key, name| match key {
            "vendor" | "type" | "product category" => Some(name.to_owned()),
            _ => name.split_once(" (product.metafields.").map(|(name, _)| name.to_owned()),
        });
        taken
    }

    /// Returns the product of a row, or `None` if the row contradicts an earlier one.
    fn group(&mut self, handle: &str, cells: &Cells<'_>, shelf: &mut Shelf) -> Option<usize> {
        let title = shelf.text(cells, self.title);
        let at = *self.by_handle.entry(handle.to_owned()).or_insert_with(|| {
            let (row, line) = (cells.record.row, cells.record.line);
            let product = ImportedProduct { row, line, external_id: handle.to_owned(), ..ImportedProduct::default() };
            if let Some(previous) = self.products.last_mut() {
                previous.product.pack();
            }
            self.products.push(Group {
                product: CompactProduct::new(product),
                has_head: false,
                has_variants: false,
                other_rows: Vec::new(),
            });
            self.products.len() - 1
        });
        let group = &mut self.products[at];
        if title.is_empty() || group.has_head && group.product.open().title == title {
            return Some(at);
        }
        if group.has_head {
            let message = format!("row {} is a product with the same handle", group.product.open().row);
            shelf.problems.skip(&cells.place(self.handle), ProblemCode::DuplicateHandle, message);
            return None;
        }
        self.read_head(at, title, cells, shelf);
        Some(at)
    }

    /// Reads the fields that are only on the first row of a product.
    fn read_head(&mut self, at: usize, title: String, cells: &Cells<'_>, shelf: &mut Shelf) {
        let group = &mut self.products[at];
        group.has_head = true;
        let product = group.product.open();
        product.title = title;
        product.row = cells.record.row;
        product.line = cells.record.line;
        product.slug = match cells.text(self.slug) {
            "" if self.is_own => None,
            "" => Some(product.external_id.clone()),
            slug => Some(slug.to_owned()),
        };
        product.description = shelf.text(cells, self.description);
        product.is_plain_text = self.is_own;
        product.tags = list(cells, self.tags);
        product.categories = list(cells, self.categories);
        product.hidden_categories = list(cells, self.hidden_categories);
        let is_published = shelf.flag(cells, self.published);
        let is_unlisted = cells.text(self.status).eq_ignore_ascii_case("unlisted");
        let status = if is_unlisted { Some(Visibility::Active) } else { shelf.status(cells, self.status) };
        product.status =
            status.unwrap_or(if is_published == Some(true) { Visibility::Active } else { Visibility::Draft });
        // An active product that is not in the online store is sold through other channels.
        let is_elsewhere = product.status == Visibility::Active && is_published == Some(false);
        product.hidden = shelf.flag(cells, self.hidden).unwrap_or(is_unlisted || is_elsewhere);

        if self.tax_class.is_some() {
            product.tax_class = shelf.tax_class(cells, self.tax_class);
        }
        for (column, name) in &self.attributes {
            let value = shelf.text(cells, Some(*column));
            if !value.is_empty() {
                // Metafields of two namespaces can have one name.
                let known = product.attributes.entry(shelf.copies.of(name)).or_default();
                if *known != value {
                    known.push_str(if known.is_empty() { "" } else { "; " });
                    known.push_str(&value);
                }
            }
        }
        let pairs = list(cells, self.attribute_list);
        let pairs = pairs.iter().filter_map(|pair| split_pair(pair));
        product.attributes.extend(pairs.map(|(name, value)| (name, value.to_owned())));
        self.own.read_head(product, list(cells, self.picture), cells, shelf);
        let names = self.option_names.map(|column| shelf.text(cells, column));
        let is_default = !self.is_own && names[0] == "Title" && cells.text(self.option_values[0]) == "Default Title";
        product.options = names.into_iter().take_while(|name| !name.is_empty() && !is_default).collect();
        product.options.shrink_to_fit();
    }

    fn read_variant(&mut self, at: usize, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let values = self.option_values.map(|column| shelf.text(cells, column));
        let count = values.iter().rposition(|value| !value.is_empty()).map_or(0, |last| last + 1);
        let mut options: Vec<String> = values.into_iter().take(count).collect();
        if !self.is_own && options == ["Default Title"] {
            options.clear();
        }
        let product = self.products[at].product.open();
        let handle = product.slug.as_deref().unwrap_or(&product.external_id);
        let code = shelf.variant_code(cells, self.sku, handle, &options);
        let currency = shelf.currency(cells, self.currency)?;
        let price = shelf.required_price(cells, self.price, currency);
        let (sku_code, price) = (code?, price?);
        let compare_at =
            shelf.optional_price_in(cells, self.compare_at, price.0.currency).filter(|compare| *compare > price);
        let [content, content_base] = self.measures.map(|columns| measure(columns, cells, shelf));
        let on_hand = shelf.stock(cells, self.quantity);
        let is_tracked = self.is_own || self.tracker.is_none() || !cells.text(self.tracker).is_empty();
        let mut variant = ImportedVariant {
            options,
            on_hand,
            is_tracked: shelf.flag(cells, self.counts_stock).unwrap_or(is_tracked),
            can_backorder: shelf.flag_or(cells, self.policy, &[("continue", true), ("deny", false)]).unwrap_or(false),
            needs_shipping: shelf.flag(cells, self.needs_shipping).unwrap_or(true),
            sellable: shelf.flag(cells, self.sellable).unwrap_or(true),
            picture: filled(cells, self.variant_picture),
            is_gift_card: shelf.flag(cells, self.gift_card).unwrap_or(false),
            barcode: shelf.barcode(cells, self.barcode),
            weight_g: shelf.weight_g(cells, self.weight, WeightUnit::GRAM),
            compare_at,
            compare_at_kind: CompareAtKind::named(cells.text(self.compare_at_kind))
                .map(|kind| kind.as_str().to_owned()),
            content,
            content_base,
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        };
        // Other programs write 0 for a weight that they do not know.
        if self.is_own && cells.text(self.weight) == "0" {
            variant.weight_g = Some(0);
        }
        self.own.read_variant(&mut variant, cells, shelf);
        for (column, market) in &self.market_prices {
            if let Some(price) = shelf.market_price(&cells.place(Some(*column)), market)? {
                let own = ImportedPrice::of_sku((variant.row, variant.line), &variant.sku_code, price);
                shelf.add_price(own.only_for(market));
            }
        }
        shelf.claim(&variant);
        let product = self.products[at].product.open();
        if let Some(is_taxed) = shelf.flag(cells, self.taxable) {
            let class = (!is_taxed).then_some(UNTAXED_CLASS);
            if product.variants.is_empty() {
                product.tax_class = class.map(str::to_owned);
            }
            shelf.compare_tax_class(product, &variant, class);
        }
        product.add_variant(variant);
        Ok(())
    }
}

impl RowReader for Grouped {
    fn properties(&self) -> Properties {
        let mut properties = match self.is_own {
            true => Properties::new("agora_products", "Agora products", ImportKind::Products),
            false => Properties::new("shopify_products", "Shopify products", ImportKind::Products),
        };
        properties.prices = self.price.into_iter().collect();
        if self.currency.is_some() {
            properties.currency = CurrencyRule::InFile;
        }
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        shelf.has_exact_codes = self.is_own;
        shelf.may_share_codes = !self.is_own;
        if self.own.read_field(cells, self.description, shelf)
            || self.own.read_translation(cells, [self.slug, self.categories, self.description], shelf)
        {
            return;
        }
        if self.own.is_category(cells) {
            let is_hidden = shelf.flag(cells, self.hidden).unwrap_or(false);
            for path in list(cells, self.categories) {
                self.own.read_category(path, [self.handle, self.description, self.picture], is_hidden, cells, shelf);
            }
            return;
        }
        let handle = cells.text(self.handle).to_owned();
        if handle.is_empty() {
            let message = "the row belongs to no product: it has no handle";
            shelf.problems.skip(&cells.place(self.handle), ProblemCode::OrphanRow, message);
            return;
        }
        let Some(at) = self.group(&handle, cells, shelf) else { return };
        let is_variant = !cells.are_empty(&[self.sku, self.price, self.option_values[0]]);
        self.products[at].has_variants |= is_variant;
        let has_failed = is_variant && self.read_variant(at, cells, shelf).is_err();
        self.products[at].other_rows.extend((has_failed || !is_variant).then_some(cells.record.row));
        if has_failed {
            return;
        }

        let text = shelf.text(cells, self.picture_text);
        let pictures = match self.is_own {
            true => list(cells, self.picture),
            false => vec![cells.text(self.picture).to_owned()],
        };
        let product = self.products[at].product.open();
        for picture in pictures {
            if !picture.is_empty() && !product.pictures.contains(&picture) {
                product.picture_texts.extend((!text.is_empty()).then(|| (picture.clone(), text.clone())));
                product.pictures.push(picture);
            }
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        self.by_handle = HashMap::new();
        shelf.catalogue.products.reserve_exact(self.products.len());
        for Group { product, has_head, has_variants, other_rows } in std::mem::take(&mut self.products) {
            let mut product = product.unpack();
            if other_rows.iter().any(|row| shelf.problems.failed_rows.contains(row)) {
                shelf.problems.related_rows.extend(other_rows.into_iter().chain([product.row]));
            }
            if !has_head {
                let place = CellPlace { row: product.row, line: product.line, column: "Title", value: "" };
                let message = format!("no row of {} has a title: its first row is missing", product.external_id);
                shelf.problems.skip(&place, ProblemCode::OrphanRow, message);
                continue;
            }
            if shelf.problems.failed_rows.contains(&product.row) {
                for variant in product.variants.iter().filter(|variant| variant.row != product.row) {
                    let place =
                        CellPlace { row: variant.row, line: variant.line, column: "SKU", value: &variant.sku_code };
                    let message = format!("row {} has the fields of its product, and a problem", product.row);
                    shelf.problems.skip(&place, ProblemCode::OrphanRow, message);
                }
                continue;
            }
            if self.is_own && !has_variants && !product.is_bare_sku {
                shelf.add_any(product);
                continue;
            }
            product.is_bare_sku &= product.variants.len() == 1;
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
        if self.tracker.is_some() && !self.is_own {
            report_missing_stock(shelf);
        }
        let has_attributes = !self.attributes.is_empty() || self.attribute_list.is_some();
        if !self.is_own && has_attributes {
            sort_into_types(shelf);
        }
    }
}

/// A shop with several locations has its quantities only in the export of its inventory.
fn report_missing_stock(shelf: &mut Shelf) {
    let mut found = shelf.catalogue.variants().filter(|variant| variant.is_tracked && variant.on_hand.is_none());
    let Some(first) = found.next() else { return };
    let place = CellPlace { row: first.row, line: first.line, column: "Variant Inventory Qty", value: "" };
    let message = format!(
        "the file lacks the quantities of tracked variants ({}): they are sold out until you import Shopify's inventory file",
        found.count() + 1
    );
    shelf.problems.keep(&place, ProblemCode::MissingStock, message);
}

/// Returns a quantity with its unit, such as `250 g`. An invalid one is reported and dropped.
fn measure([number, unit]: [Option<ColumnIndex>; 2], cells: &Cells<'_>, shelf: &mut Shelf) -> Option<String> {
    let quantity = parse_decimal(cells.text(number), shelf.terms.mark, 4).ok();
    if cells.text(number).is_empty() || quantity == Some(0) {
        return None;
    }

    let text = quantity.map(|parts| format!("{}.{:04} {}", parts / 10_000, parts % 10_000, cells.text(unit)));
    let measure = text.and_then(|text| text.parse::<ContentMeasure>().ok());
    if measure.is_none() {
        let message = "write a number, and a unit such as g or ml in the next column: the measure is left out";
        shelf.problems.change(&cells.place(number), ProblemCode::InvalidNumber, message);
    }
    measure.map(|measure| measure.to_string())
}

/// Gives the products of a file without categories those of their types, because Shopify does not export
/// its collections. Without any type, its standard categories are used.
fn sort_into_types(shelf: &mut Shelf) {
    let catalogue = &mut shelf.catalogue;
    for column in ["Type", "Product category"] {
        if catalogue.products().any(|product| !product.categories.is_empty()) {
            return;
        }
        for compact in &mut catalogue.products {
            let product = compact.open();
            let values = product.attributes.iter().filter(|(name, _)| name.eq_ignore_ascii_case(column));
            let values = values.map(|(_, value)| one_line(value)).filter(|value| value != "Uncategorized");
            let path = |value: String| if column == "Type" { category_path(&[value]) } else { value };
            product.categories = values.take(1).map(path).collect();
            compact.pack();
        }
        if let Some(first) = catalogue.products().find(|product| !product.categories.is_empty()) {
            let place = CellPlace { row: first.row, line: first.line, column, value: &first.categories[0] };
            let message = "the file has no collections: each product gets the category in this column";
            shelf.problems.keep(&place, ProblemCode::TypeAsCategory, message);
        }
    }
}

/// Gives every variant one value for each option of its product, which may be empty. An option
/// without any value is removed.
pub fn complete_options(product: &mut ImportedProduct, shelf: &mut Shelf) {
    let most = product.variants.iter().map(|variant| variant.options.len()).max().unwrap_or(0);
    while product.options.len() < most {
        product.options.push(format!("Option {}", product.options.len() + 1));
    }
    let missing: usize = product.variants.iter().map(|variant| product.options.len() - variant.options.len()).sum();
    if !shelf.copies.add(missing * TEXT_BYTES) {
        product.variants.clear();
        return;
    }
    let has_value = |at: usize| {
        product.variants.iter().any(|variant| variant.options.get(at).is_some_and(|value| !value.is_empty()))
    };
    let is_used: Vec<bool> = (0..product.options.len()).map(has_value).collect();
    let select = |values: &mut Vec<String>| {
        values.resize(is_used.len(), String::new());
        let mut used = is_used.iter();
        values.retain(|_| used.next() == Some(&true));
    };
    select(&mut product.options);
    product.variants.iter_mut().for_each(|variant| select(&mut variant.options));
}

/// Returns the value of each option by its name.
pub fn by_name(names: &[String], values: &[String]) -> BTreeMap<String, String> {
    names.iter().cloned().zip(values.iter().cloned()).collect()
}
