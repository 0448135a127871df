//! Magento 2: products, and its lists of stock and prices.
//!
//! Every SKU has a row of its own. A configurable product names the SKUs of its variants, whose rows
//! can be anywhere in the file. Rows with a store view contain only what differs in that view.

use std::collections::HashMap;

use agora_domain::{Currency, Money};

use super::{ImportKind, Properties, RowReader, grouped::complete_options};
use crate::{
    catalogue::{
        ImportedPrice, ImportedProduct, ImportedStock, ImportedVariant, PriceTag, PriceTerms, UNTAXED_CLASS,
        Visibility, yes_or_no,
    },
    escape::shorten,
    needed_fields::BuyerInput,
    problem::{ProblemCode, VALUE_CHARS_SHOWN},
    shelf::{Shelf, Skipped, split_list},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

/// Maximum number of characters that a warning repeats of the tier prices of a SKU.
const TIERS_CHARS_SHOWN: usize = 500;

/// What a file of Magento contains.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Products,
    Stock,
    Prices,
}

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !columns.has("sku") {
        return None;
    }
    let kind = if columns.has("product_type") {
        Content::Products
    } else if columns.has("source_code") {
        Content::Stock
    } else if columns.has_any(&["store_view_code", "tier_price"]) {
        Content::Prices
    } else {
        return None;
    };
    Some(Box::new(Magento {
        kind,
        sku: columns.take(&["sku"]),
        view: columns.take(&["store_view_code"]),
        source: columns.take(&["source_code"]),
        type_: columns.take(&["product_type"]),
        categories: columns.take(&["categories"]),
        name: columns.take(&["name"]),
        description: columns.take(&["description"]),
        short_description: columns.take(&["short_description"]),
        weight: columns.take(&["weight"]),
        online: columns.take(&["product_online"]),
        visibility: columns.take(&["visibility"]),
        price: columns.take(&["price", "tier_price"]),
        special_price: columns.take(&["special_price"]),
        special_dates: [columns.take(&["special_price_from_date"]), columns.take(&["special_price_to_date"])],
        slug: columns.take(&["url_key"]),
        attributes: columns.take(&["additional_attributes"]),
        quantity: columns.take(&["qty", "quantity"]),
        tracks: columns.take(&["manage_stock"]),
        backorders: columns.take(&["allow_backorders"]),
        follows_settings: [columns.take(&["use_config_manage_stock"]), columns.take(&["use_config_backorders"])],
        in_stock: columns.take(&["is_in_stock"]),
        tax_class: columns.take(&["tax_class_name"]),
        variations: columns.take(&["configurable_variations"]),
        labels: columns.take(&["configurable_variation_labels"]),
        pictures: [columns.take(&["base_image"]), columns.take(&["additional_images"])],
        tier: [columns.take(&["tier_price_customer_group"]), columns.take(&["tier_price_qty"])],
        tier_type: columns.take(&["tier_price_value_type"]),
        packed_tiers: columns.peek(&["tier_prices"]),
        inputs: columns.take(&["custom_options"]),
        base_prices: HashMap::new(),
        products: Vec::new(),
        parents: HashMap::new(),
    }))
}

struct Magento {
    kind: Content,
    sku: Option<ColumnIndex>,
    view: Option<ColumnIndex>,
    source: Option<ColumnIndex>,
    type_: Option<ColumnIndex>,
    categories: Option<ColumnIndex>,
    name: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    short_description: Option<ColumnIndex>,
    weight: Option<ColumnIndex>,
    online: Option<ColumnIndex>,
    visibility: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    special_price: Option<ColumnIndex>,
    special_dates: [Option<ColumnIndex>; 2],
    slug: Option<ColumnIndex>,
    attributes: Option<ColumnIndex>,
    quantity: Option<ColumnIndex>,
    tracks: Option<ColumnIndex>,
    backorders: Option<ColumnIndex>,
    /// Whether the settings of the shop count instead of `tracks`, and of `backorders`.
    follows_settings: [Option<ColumnIndex>; 2],
    in_stock: Option<ColumnIndex>,
    tax_class: Option<ColumnIndex>,
    variations: Option<ColumnIndex>,
    labels: Option<ColumnIndex>,
    pictures: [Option<ColumnIndex>; 2],
    tier: [Option<ColumnIndex>; 2],
    tier_type: Option<ColumnIndex>,
    packed_tiers: Option<ColumnIndex>,
    inputs: Option<ColumnIndex>,
    /// Price and special price of each SKU outside the store views.
    base_prices: HashMap<String, [Option<PriceTag>; 2]>,
    products: Vec<ImportedProduct>,
    /// The configurable product of each variant, by SKU, with the variant's options.
    parents: HashMap<String, (usize, Vec<String>)>,
}

/// Divides `name=value,name=value`. A comma inside a value is not followed by a name and `=`.
fn pairs(text: &str) -> Vec<(String, String)> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    for part in text.split(',') {
        let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_- ".contains(c));
        match part.split_once('=') {
            Some((name, value)) if is_name(name) => pairs.push((name.trim().to_owned(), value.to_owned())),
            _ => {
                if let Some((_, value)) = pairs.last_mut() {
                    value.push(',');
                    value.push_str(part);
                }
            }
        }
    }
    for (_, value) in &mut pairs {
        let text = value.trim();
        *value = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text).to_owned();
    }
    pairs
}

/// Reads custom options such as `name=Note,type=field,required=1`. Each choice of a list is an entry of its own.
fn read_inputs(product: &mut ImportedProduct, place: &CellPlace<'_>, shelf: &mut Shelf) {
    let entries: Vec<HashMap<String, String>> =
        place.value.split_terminator('|').map(|entry| pairs(entry).into_iter().collect()).collect();
    for option in entries.chunk_by(|one, next| one.get("name") == next.get("name")) {
        let text = |name: &str| option[0].get(name).map_or("", String::as_str);
        let all = |name: &'static str| option.iter().filter_map(move |entry| entry.get(name));
        let place = CellPlace { value: text("name"), ..*place };
        let is_required = text("required").starts_with('1');
        let is_choice = matches!(text("type"), "drop_down" | "radio");
        let has_price = all("price").any(|price| price.contains(|digit: char| ('1'..='9').contains(&digit)));
        if has_price || !is_choice && !matches!(text("type"), "field" | "area") {
            shelf.leave_out_input(product, is_required, &place);
            continue;
        }

        let input = BuyerInput {
            label: text("name").to_owned(),
            is_required,
            chars_max: text("max_characters").parse().ok(),
            choices: all("option_title").filter(|_| is_choice).cloned().collect(),
        };
        shelf.add_input(product, input, &place);
    }
}

/// Returns whether a tier price is for all customers.
fn is_every_group(group: &str) -> bool {
    group.is_empty() || group.eq_ignore_ascii_case("all groups")
}

impl Magento {
    /// Reads the row of a configurable product, which names the SKUs of its variants.
    fn configurable(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let at = self.products.len();
        let mut product = self.product(cells, shelf);
        let labels = pairs(cells.text(self.labels));
        for variation in cells.text(self.variations).split('|') {
            let fields = pairs(variation);
            let Some((_, sku)) = fields.iter().find(|(name, _)| name == "sku") else { continue };
            let options = fields.iter().filter(|(name, _)| name != "sku");
            if product.options.is_empty() {
                let label = |(name, _): &(String, String)| {
                    let known = labels.iter().find(|(key, _)| key == name);
                    shelf.copies.of(known.map_or(name, |(_, label)| label))
                };
                product.options = options.clone().map(label).collect();
            }
            self.parents.insert(sku.clone(), (at, options.map(|(_, value)| value.clone()).collect()));
        }
        self.products.push(product);
    }

    fn is_online(&self, cells: &Cells<'_>) -> bool {
        let online = cells.text(self.online);
        !online.starts_with('2') && yes_or_no(online) != Some(false)
    }

    fn product(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> ImportedProduct {
        let description = match cells.text(self.description) {
            "" => self.short_description,
            _ => self.description,
        };
        let is_listed = !cells.text(self.visibility).to_lowercase().starts_with("not visible");
        let tax_class = shelf.tax_class(cells, self.tax_class).filter(|class| class != "Taxable Goods");
        let categories = split_list(cells.text(self.categories));
        // The first level is the root, which customers never see.
        let path = |category: &String| Some(category.split_once('/')?.1.replace('/', " > "));
        let mut product = ImportedProduct {
            row: cells.record.row,
            line: cells.record.line,
            external_id: cells.text(self.sku).to_owned(),
            slug: Some(cells.text(self.slug).to_owned()).filter(|slug| !slug.is_empty()),
            title: shelf.text(cells, self.name),
            description: shelf.text(cells, description),
            status: if is_listed && self.is_online(cells) { Visibility::Active } else { Visibility::Draft },
            tax_class: tax_class.map(|class| if class == "None" { UNTAXED_CLASS.to_owned() } else { class }),
            categories: categories.iter().filter_map(path).collect(),
            attributes: pairs(cells.text(self.attributes)).into_iter().filter(|(_, value)| !value.is_empty()).collect(),
            pictures: self.pictures.iter().flat_map(|column| split_list(cells.text(*column))).collect(),
            ..ImportedProduct::default()
        };
        product.pictures.dedup();
        read_inputs(&mut product, &cells.place(self.inputs), shelf);
        let weight = cells.text(self.weight);
        if !weight.is_empty() {
            // The file does not say whether it is in kilograms or in pounds.
            product.attributes.insert("Weight".to_owned(), weight.to_owned());
        }
        product
    }

    fn variant(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let code = shelf.variant_code(cells, self.sku, "", &[]);
        let price = shelf.required_price(cells, self.price, None);
        let (sku_code, price) = (code?, price?);
        let dates = self.special_dates.map(|column| cells.text(column));
        let sale = shelf.sale(cells, self.special_price, dates, price);
        self.base_prices.insert(sku_code.clone(), [Some(price), sale.as_ref().map(|sale| sale.price)]);
        let on_hand = shelf.stock(cells, self.quantity);
        // The file does not contain the settings. By default Magento counts stock and has no backorders.
        let [counts_by_default, refuses_by_default] =
            self.follows_settings.map(|column| shelf.flag(cells, column) == Some(true));
        let is_tracked = counts_by_default || shelf.flag(cells, self.tracks) != Some(false);
        let is_in_stock = !is_tracked || shelf.flag(cells, self.in_stock) != Some(false);
        let variant = ImportedVariant {
            on_hand,
            is_tracked,
            can_backorder: is_in_stock
                && !refuses_by_default
                && shelf.flag_or(cells, self.backorders, &[("2", true)]) == Some(true),
            needs_shipping: !matches!(cells.text(self.type_), "virtual" | "downloadable"),
            sellable: self.is_online(cells) && (is_in_stock || on_hand.unwrap_or(0) == 0),
            is_gift_card: cells.text(self.type_) == "giftcard",
            sale,
            ..ImportedVariant::new((cells.record.row, cells.record.line), sku_code, price)
        };
        shelf.claim(&variant);
        let mut product = self.product(cells, shelf);
        if product.title.is_empty() {
            product.title.clone_from(&variant.sku_code);
        }
        product.add_variant(variant);
        self.products.push(product);
        Ok(())
    }

    fn price_row(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let sku_code = shelf.code(cells, self.sku);
        if cells.text(self.tier_type).eq_ignore_ascii_case("discount") {
            let message = "a discount in percent is not a price: it is left out";
            shelf.problems.leave_out(&cells.place(self.price), ProblemCode::NotSupported, message);
            return;
        }
        let [group, quantity] = self.tier.map(|column| cells.text(column));
        let view = cells.text(self.view);
        let Some(min_quantity) = shelf.min_quantity(cells, self.tier[1]) else { return };
        let Ok(price) = shelf.price(cells, self.price) else { return };
        let place = (cells.record.row, cells.record.line);
        let listed = |price| {
            let own = ImportedPrice::of_sku(place, &sku_code, price);
            match (view, quantity) {
                ("", "") => own,
                (view, "") => own.only_for(view),
                (_, quantity) => {
                    let list = Some(format!("{group}, from {quantity} units"));
                    let own = if is_every_group(group) { own } else { own.only_for(group) };
                    ImportedPrice { list, min_quantity, ..own }
                }
            }
        };
        // The special price of a store view can be lower than the price of all views.
        let dates = self.special_dates.map(|column| cells.text(column));
        let usual = price.unwrap_or(PriceTag(Money::new(i64::MAX, Currency::CNY)));
        let sale = shelf.sale(cells, self.special_price, dates, usual);
        let prices = [price, sale.as_ref().map(|sale| sale.price)];
        if let Some(sale) = sale {
            let special = listed(sale.price);
            let list = special.list.clone().or(Some("special_price".to_owned()));
            let terms = PriceTerms { from: sale.from, until: sale.until, is_sale: true, ..special.terms.clone() };
            shelf.catalogue.prices.push(ImportedPrice { list, terms, ..special });
        }
        shelf.catalogue.prices.extend(price.map(listed));
        if quantity.is_empty() && view.is_empty() {
            self.base_prices.insert(sku_code, prices);
        } else if quantity.is_empty() {
            self.compare_view(cells, &sku_code, prices, shelf);
        }
    }

    /// Warns if the price or the special price of a store view is not that of an earlier row for all views.
    fn compare_view(&self, cells: &Cells<'_>, sku_code: &str, prices: [Option<PriceTag>; 2], shelf: &mut Shelf) {
        let base = self.base_prices.get(sku_code).copied().unwrap_or_default();
        let differences: Vec<String> = ["price", "special price"]
            .into_iter()
            .zip(prices.into_iter().zip(base))
            .filter(|(_, (own, base))| own != base)
            .filter_map(|(name, (own, _))| own.map(|PriceTag(own)| format!("the {name} {own}")))
            .collect();
        if !differences.is_empty() {
            let place = cells.place(self.view);
            let message = format!(
                "{sku_code} has {} in the store view {}. Only customers of the level with that name get this: to \
                 charge it to everybody, write it in the row without a store view",
                differences.join(" and "),
                shorten(place.value, VALUE_CHARS_SHOWN),
            );
            shelf.problems.keep(&place, ProblemCode::StoreViewPrice, message);
        }
    }

    fn report_packed_tiers(&self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let place = cells.place(self.packed_tiers);
        if !place.value.is_empty() {
            let message = format!(
                "the tier prices of {} are left out: import Magento's export Advanced Pricing, or add them to a \
                 price list. They are {}",
                shorten(cells.text(self.sku), VALUE_CHARS_SHOWN),
                shorten(place.value, TIERS_CHARS_SHOWN).replace(',', ", ").replace('|', "; "),
            );
            shelf.problems.change(&place, ProblemCode::TierPrices, message);
        }
    }

    fn stock_row(&self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let sku_code = shelf.code(cells, self.sku);
        match shelf.new_stock(cells, self.quantity) {
            Ok(Some(quantity)) => shelf.catalogue.stock.push(ImportedStock {
                row: cells.record.row,
                line: cells.record.line,
                sku_code,
                is_code_generated: false,
                handle: None,
                options: Default::default(),
                location: Some(cells.text(self.source).to_owned()).filter(|source| !source.is_empty()),
                quantity,
                expected_quantity: None,
            }),
            Ok(None) => shelf.catalogue.unchanged += 1,
            // The problem is recorded.
            Err(Skipped) => {}
        }
    }
}

impl RowReader for Magento {
    fn properties(&self) -> Properties {
        let mut properties = match self.kind {
            Content::Products => Properties::new("magento_products", "Magento products", ImportKind::Products),
            Content::Stock => Properties::new("magento_stock", "Magento stock", ImportKind::Stock),
            Content::Prices => Properties::new("magento_prices", "Magento prices", ImportKind::Prices),
        };
        properties.prices = self.price.into_iter().collect();
        properties.dates = self.special_dates.into_iter().flatten().collect();
        properties
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        if cells.text(self.sku).is_empty() {
            shelf.problems.skip(&cells.place(self.sku), ProblemCode::MissingSku, "the row has no SKU");
            return;
        }
        self.report_packed_tiers(cells, shelf);
        match (self.kind, cells.text(self.type_)) {
            (Content::Stock, _) => self.stock_row(cells, shelf),
            (Content::Prices, _) => self.price_row(cells, shelf),
            (Content::Products, _) if !cells.text(self.view).is_empty() => self.price_row(cells, shelf),
            (Content::Products, "configurable") => self.configurable(cells, shelf),
            (Content::Products, other @ ("grouped" | "bundle")) => {
                let message = format!("Agora has no {other} products: it is left out, its parts are imported");
                shelf.problems.leave_out(&cells.place(self.type_), ProblemCode::NotSupported, message);
            }
            (Content::Products, _) => {
                // A problem is recorded already.
                let _ = self.variant(cells, shelf);
            }
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        let mut products: Vec<Option<ImportedProduct>> =
            std::mem::take(&mut self.products).into_iter().map(Some).collect();
        for at in 0..products.len() {
            let sku = products[at].as_ref().and_then(|product| product.variants.first()).map(|one| &one.sku_code);
            let Some((parent, options)) = sku.and_then(|sku| self.parents.remove(sku)) else { continue };
            let Some(mut single) = products[at].take() else { continue };
            let Some(variant) = single.variants.pop() else { continue };
            if let Some(product) = &mut products[parent] {
                // Magento taxes the variant, whatever its product has.
                if product.variants.is_empty() {
                    product.tax_class.clone_from(&single.tax_class);
                }
                shelf.compare_tax_class(product, &variant, single.tax_class.as_deref());
                product.variants.push(ImportedVariant {
                    options,
                    picture: single.pictures.into_iter().next(),
                    ..variant
                });
            }
        }
        for (sku, (parent, _)) in std::mem::take(&mut self.parents) {
            if let Some(product) = &products[parent] {
                let place =
                    CellPlace { row: product.row, line: product.line, column: "configurable_variations", value: &sku };
                let message = "the variant has no valid row of its own";
                shelf.problems.change(&place, ProblemCode::UnknownSku, message);
            }
        }
        for mut product in products.into_iter().flatten() {
            // The draft status already stops sales. A sellable variant lets publishing start them.
            if product.options.is_empty() && product.status == Visibility::Draft {
                product.variants.iter_mut().for_each(|variant| variant.sellable = true);
            }
            complete_options(&mut product, shelf);
            shelf.add(product);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_may_contain_commas_and_quotation_marks() {
        let expected = [("color", "Black"), ("size", "55 cm"), ("use", "Gym,Travel")];
        let expected = expected.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(pairs(r#"color="Black",size=55 cm,use=Gym,Travel"#), expected);
        assert_eq!(pairs(""), []);
    }
}
