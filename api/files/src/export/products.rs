//! Files of products, with the columns of Agora or those of Shopify.

use std::{
    borrow::Cow,
    io::{self, Write},
};

use agora_domain::{Currency, catalogue::CategoryStatus, markdown::to_exported_html};
use agora_tables::{TableColumn, TableFormat, TableWriter};

use crate::{
    catalogue::{ImportedCategory, ImportedProduct, ImportedVariant, Visibility},
    escape::{category_levels, join_list, join_pair},
    html::{html_of, plain_text},
};

/// Number of options for which Agora's file has columns.
const OPTIONS_MAX: usize = 5;
/// Number of options that Shopify knows.
const SHOPIFY_OPTIONS_MAX: usize = 3;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("Product id"),
    TableColumn::code("Slug"),
    TableColumn::text("Title"),
    TableColumn::text("Description"),
    TableColumn::code("Status"),
    TableColumn::text("Categories"),
    TableColumn::text("Tags"),
    TableColumn::text("Attributes"),
    TableColumn::text("Pictures"),
    TableColumn::text("Option 1 name"),
    TableColumn::code("Option 1 value"),
    TableColumn::text("Option 2 name"),
    TableColumn::code("Option 2 value"),
    TableColumn::text("Option 3 name"),
    TableColumn::code("Option 3 value"),
    TableColumn::text("Option 4 name"),
    TableColumn::code("Option 4 value"),
    TableColumn::text("Option 5 name"),
    TableColumn::code("Option 5 value"),
    TableColumn::code("SKU"),
    TableColumn::code("Barcode"),
    TableColumn::number("Weight (g)"),
    TableColumn::number("Price"),
    TableColumn::number("Compare-at price"),
    TableColumn::code("Currency"),
    TableColumn::number("Stock"),
    TableColumn::code("Counts stock"),
    TableColumn::code("Can backorder"),
    TableColumn::code("Needs shipping"),
    TableColumn::code("Sellable"),
    TableColumn::text("Variant picture"),
    TableColumn::code("Hidden"),
    TableColumn::code("Tax class"),
    TableColumn::text("Hidden categories"),
    TableColumn::code("External id"),
    TableColumn::text("Picture descriptions"),
    TableColumn::text("Stock by location"),
    TableColumn::number("Limit per customer"),
    TableColumn::number("Backorder limit"),
    TableColumn::number("Presale quota"),
    TableColumn::text("Bundle"),
    TableColumn::text("Safety stock"),
    TableColumn::number("Alert threshold"),
    TableColumn::code("Service level"),
    TableColumn::number("Lead time (days)"),
    TableColumn::number("Sales window (days)"),
    TableColumn::number("Safety stock limit"),
    TableColumn::text("SKU name"),
    TableColumn::text("Category schedule"),
    TableColumn::code("Description format"),
    TableColumn::code("Row type"),
];

const SHOPIFY_COLUMNS: &[TableColumn] = &[
    TableColumn::text("Title"),
    TableColumn::code("URL handle"),
    TableColumn::text("Description"),
    TableColumn::text("Vendor"),
    TableColumn::text("Type"),
    TableColumn::text("Tags"),
    TableColumn::code("Published on online store"),
    TableColumn::code("Status"),
    TableColumn::text("Option1 name"),
    TableColumn::code("Option1 value"),
    TableColumn::text("Option2 name"),
    TableColumn::code("Option2 value"),
    TableColumn::text("Option3 name"),
    TableColumn::code("Option3 value"),
    TableColumn::code("SKU"),
    TableColumn::code("Barcode"),
    TableColumn::number("Price"),
    TableColumn::number("Compare-at price"),
    TableColumn::code("Inventory tracker"),
    TableColumn::number("Inventory quantity"),
    TableColumn::code("Continue selling when out of stock"),
    TableColumn::number("Weight value (grams)"),
    TableColumn::code("Weight unit for display"),
    TableColumn::code("Requires shipping"),
    TableColumn::code("Fulfillment service"),
    TableColumn::text("Product image URL"),
    TableColumn::number("Image position"),
    TableColumn::text("Variant image URL"),
];

/// The names and the meaning of the columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProductLayout {
    Agora,
    Shopify {
        /// The file does not name the currency of its prices. Prices in another one are left out.
        currency: Option<Currency>,
    },
}

/// Writes products, one after the other.
pub struct ProductFile<W: Write> {
    table: TableWriter<W>,
    layout: ProductLayout,
}

type Cell<'a> = Cow<'a, str>;

fn join<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> Cell<'static> {
    join_list(items).into()
}

fn pairs<T: ToString>(pairs: &[(String, T)]) -> Cell<'static> {
    join(pairs.iter().map(|(name, value)| join_pair(name, &value.to_string())))
}

fn flag(is_set: bool) -> Cell<'static> {
    if is_set { "TRUE" } else { "FALSE" }.into()
}

fn number(number: Option<impl ToString>) -> Cell<'static> {
    number.map(|number| number.to_string()).unwrap_or_default().into()
}

impl<W: Write> ProductFile<W> {
    /// Begins a file with the names of its columns.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn begin(output: W, format: TableFormat, layout: ProductLayout) -> io::Result<Self> {
        let columns = if layout == ProductLayout::Agora { COLUMNS } else { SHOPIFY_COLUMNS };
        Ok(Self { table: TableWriter::begin(output, format, "Products", columns)?, layout })
    }

    /// Writes a row for each variant of a product. The fields of the product are on the first row. A
    /// product without variants has one row.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write(&mut self, product: &ImportedProduct) -> io::Result<()> {
        let pictures = match self.layout {
            ProductLayout::Agora => 0,
            ProductLayout::Shopify { .. } => product.pictures.len(),
        };
        for at in 0..product.variants.len().max(pictures).max(1) {
            let variant = product.variants.get(at);
            let cells = match self.layout {
                ProductLayout::Agora => own_cells(product, variant, at == 0),
                ProductLayout::Shopify { currency } => shopify_cells(product, variant, at, currency),
            };
            self.table.row(&cells)?;
        }
        Ok(())
    }

    /// Writes a row for a category. Shopify's file has no such rows.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write_category(&mut self, id: &str, category: &ImportedCategory) -> io::Result<()> {
        if self.layout != ProductLayout::Agora {
            return Ok(());
        }
        let schedule = category.schedule.iter().map(|change| {
            let status = match change.status {
                CategoryStatus::Active => "ACTIVE",
                CategoryStatus::Hidden => "HIDDEN",
            };
            join_pair(&change.at.to_string(), status)
        });
        let mut cells = vec![Cell::default(); COLUMNS.len()];
        cells[position("Product id")] = id.into();
        cells[position("Categories")] = join([&category.path]);
        cells[position("Hidden")] = flag(category.is_hidden);
        cells[position("Category schedule")] = join(schedule);
        cells[position("Row type")] = "category".into();
        self.table.row(&cells)
    }

    /// Completes the file.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn finish(self) -> io::Result<()> {
        self.table.finish()
    }
}

/// Returns the position of one of the [`COLUMNS`].
fn position(name: &str) -> usize {
    COLUMNS.iter().position(|column| column.name == name).expect("the file has the column")
}

fn description(product: &ImportedProduct) -> Cell<'_> {
    match &product.markdown {
        Some(markdown) => markdown.as_str().into(),
        None if product.is_plain_text => product.description.as_str().into(),
        None => plain_text(&product.description).into(),
    }
}

fn own_cells<'a>(product: &'a ImportedProduct, variant: Option<&'a ImportedVariant>, is_first: bool) -> Vec<Cell<'a>> {
    let mut cells: Vec<Cell<'a>> = vec![product.external_id.as_str().into()];
    if is_first {
        cells.extend([
            product.slug.as_deref().unwrap_or_default().into(),
            product.title.as_str().into(),
            description(product),
            product.status.name().into(),
            join(&product.categories),
            join(&product.tags),
            join(product.attributes.iter().map(|(name, value)| join_pair(name, value))),
            join(&product.pictures),
        ]);
    } else {
        cells.resize(9, Cell::default());
    }
    for option in 0..OPTIONS_MAX {
        cells.push(product.options.get(option).filter(|_| is_first).map_or("", String::as_str).into());
        cells.push(variant.and_then(|variant| variant.options.get(option)).map_or("", String::as_str).into());
    }
    if let Some(variant) = variant {
        let price = variant.price.0;
        cells.extend([
            variant.sku_code.as_str().into(),
            variant.barcode.as_deref().unwrap_or_default().into(),
            number(variant.weight_g),
            price.major().to_string().into(),
            number(variant.compare_at.map(|compare| compare.0.major())),
            price.currency.to_string().into(),
            number(variant.on_hand),
            flag(variant.is_tracked),
            flag(variant.can_backorder),
            flag(variant.needs_shipping),
            flag(variant.sellable),
            variant.picture.as_deref().unwrap_or_default().into(),
        ]);
    }
    cells.resize(position("Hidden"), Cell::default());
    if is_first {
        let texts = product.pictures.iter().map(|url| product.picture_texts.get(url).map_or("", String::as_str));
        cells.extend([
            flag(product.hidden),
            product.tax_class.as_deref().unwrap_or_default().into(),
            join(&product.hidden_categories),
            product.other_id.as_deref().unwrap_or(&product.external_id).into(),
            if product.picture_texts.is_empty() { Cell::default() } else { join(texts) },
        ]);
    }
    cells.resize(position("Stock by location"), Cell::default());
    cells.extend(variant.map(|variant| pairs(&variant.located)));
    if let Some(policy) = variant.and_then(|variant| variant.policy.as_deref()) {
        cells.extend([policy.purchase_cap_per_user, policy.backorder_cap, policy.presale_quota].map(number));
        cells.push(pairs(&policy.bundle));
    }
    cells.resize(position("Safety stock"), Cell::default());
    if let Some(safety) = variant.and_then(|variant| variant.safety.as_deref()) {
        cells.extend([pairs(&safety.levels), number(safety.low_threshold), number(safety.service_level.as_ref())]);
        cells.extend([safety.lead_time_days, safety.window_days, safety.quantity_max].map(number));
    }
    cells.resize(position("SKU name"), Cell::default());
    cells.push(variant.and_then(|variant| variant.sku_name.as_deref()).unwrap_or_default().into());
    cells.resize(position("Description format"), Cell::default());
    cells.push(if is_first && product.markdown.is_some() { "MARKDOWN" } else { "" }.into());
    cells.push(if product.is_bare_sku { "sku" } else { "" }.into());
    cells
}

/// Returns the options that Shopify can hold: the last one contains all further ones.
fn few_options(options: &[String]) -> Vec<Cell<'_>> {
    let mut few: Vec<Cell<'_>> = options.iter().take(SHOPIFY_OPTIONS_MAX).map(|text| text.as_str().into()).collect();
    if let (Some(last), true) = (few.last_mut(), options.len() > SHOPIFY_OPTIONS_MAX) {
        *last = options[SHOPIFY_OPTIONS_MAX - 1..].join(" / ").into();
    }
    few
}

fn shopify_cells<'a>(
    product: &'a ImportedProduct,
    variant: Option<&'a ImportedVariant>,
    at: usize,
    currency: Option<Currency>,
) -> Vec<Cell<'a>> {
    let is_first = at == 0;
    let attribute = |names: &[&str]| names.iter().find_map(|name| product.attributes.get(*name)).map(String::as_str);
    let handle = product.slug.as_deref().unwrap_or(&product.external_id);
    let mut cells: Vec<Cell<'a>> = if is_first {
        let category = product.categories.first().and_then(|path| category_levels(path).pop());
        vec![
            product.title.as_str().into(),
            handle.into(),
            product.markdown.as_deref().map_or_else(|| html_of(&description(product)), to_exported_html).into(),
            attribute(&["Vendor", "Brand"]).unwrap_or_default().into(),
            attribute(&["Type"]).map(str::to_owned).or(category).unwrap_or_default().into(),
            join(&product.tags),
            flag(product.status == Visibility::Active),
            match product.status {
                Visibility::Active if product.hidden => "Unlisted",
                Visibility::Active => "Active",
                Visibility::Draft => "Draft",
                Visibility::Archived => "Archived",
            }
            .into(),
        ]
    } else {
        vec!["".into(), handle.into(), "".into(), "".into(), "".into(), "".into(), "".into(), "".into()]
    };
    let (mut names, mut values) = (few_options(&product.options), Vec::new());
    if let Some(variant) = variant {
        values = few_options(&variant.options);
        if product.options.is_empty() {
            (names, values) = (vec!["Title".into()], vec!["Default Title".into()]);
        }
    }
    for option in 0..SHOPIFY_OPTIONS_MAX {
        cells.push(names.get(option).filter(|_| is_first).cloned().unwrap_or_default());
        cells.push(values.get(option).cloned().unwrap_or_default());
    }
    match variant {
        None => cells.resize(cells.len() + 11, Cell::default()),
        Some(variant) => {
            let known = |price: agora_domain::Money| {
                currency.is_none_or(|currency| currency == price.currency).then(|| price.major())
            };
            cells.extend([
                variant.sku_code.as_str().into(),
                variant.barcode.as_deref().unwrap_or_default().into(),
                number(known(variant.price.0)),
                number(variant.compare_at.and_then(|compare| known(compare.0))),
                if variant.is_tracked { "shopify" } else { "" }.into(),
                number(variant.on_hand),
                if variant.can_backorder { "CONTINUE" } else { "DENY" }.into(),
                number(variant.weight_g),
                "g".into(),
                flag(variant.needs_shipping),
                "manual".into(),
            ]);
        }
    }
    let picture = product.pictures.get(at);
    cells.push(picture.map_or("", String::as_str).into());
    cells.push(number(picture.map(|_| at + 1)));
    cells.push(variant.and_then(|variant| variant.picture.as_deref()).unwrap_or_default().into());
    cells
}
