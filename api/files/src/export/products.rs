//! Files of products, with the columns of Agora or those of Shopify.

use std::{
    borrow::Cow,
    io::{self, Write},
};

use agora_domain::{
    Currency,
    catalogue::{CategoryStatus, ContentMeasure, Manufacturer, Product, Translation},
    fields::OwnField,
    markdown::to_exported_html,
};
use agora_tables::{TableColumn, TableFormat, TableWriter};
use serde_json::{Value, json};

use self::CellSource::{CategoryRow, EachRow, FirstRow, OptionName, OptionValue, PlainField, Policy, Safety, Variant};
use crate::{
    catalogue::{
        ImportedCategory, ImportedPolicy, ImportedProduct, ImportedSafety, ImportedVariant, UNTAXED_CLASS, Visibility,
    },
    escape::{category_levels, join_list, join_pair},
    html::{html_of, plain_text},
};

/// Number of options that Shopify knows.
const SHOPIFY_OPTIONS_MAX: usize = 3;

/// The contents of a column of Agora's file.
enum CellSource {
    /// A text that the stored product and the API have under this name. Export and import need no
    /// other code for it.
    PlainField(&'static str),
    EachRow(fn(&ImportedProduct) -> Cell<'_>),
    FirstRow(fn(&ImportedProduct) -> Cell<'_>),
    OptionName(usize),
    OptionValue(usize),
    Variant(fn(&ImportedVariant) -> Cell<'_>),
    Policy(fn(&ImportedPolicy) -> Cell<'_>),
    Safety(fn(&ImportedSafety) -> Cell<'_>),
    CategoryRow,
}

const COLUMNS: &[(TableColumn, CellSource)] = &[
    (TableColumn::code("Product id"), EachRow(|product| Cell::from(&product.external_id))),
    (TableColumn::code("Slug"), FirstRow(|product| optional(product.slug.as_deref()))),
    (TableColumn::text("Title"), FirstRow(|product| Cell::from(&product.title))),
    (TableColumn::text("Description"), FirstRow(description)),
    (TableColumn::code("Status"), FirstRow(|product| product.status.name().into())),
    (TableColumn::text("Categories"), FirstRow(|product| join(&product.categories))),
    (TableColumn::text("Tags"), FirstRow(|product| join(&product.tags))),
    (TableColumn::text("Attributes"), FirstRow(attributes)),
    (TableColumn::text("Pictures"), FirstRow(|product| join(&product.pictures))),
    (TableColumn::text("Option 1 name"), OptionName(0)),
    (TableColumn::code("Option 1 value"), OptionValue(0)),
    (TableColumn::text("Option 2 name"), OptionName(1)),
    (TableColumn::code("Option 2 value"), OptionValue(1)),
    (TableColumn::text("Option 3 name"), OptionName(2)),
    (TableColumn::code("Option 3 value"), OptionValue(2)),
    (TableColumn::text("Option 4 name"), OptionName(3)),
    (TableColumn::code("Option 4 value"), OptionValue(3)),
    (TableColumn::text("Option 5 name"), OptionName(4)),
    (TableColumn::code("Option 5 value"), OptionValue(4)),
    (TableColumn::code("SKU"), Variant(|variant| Cell::from(&variant.sku_code))),
    (TableColumn::code("Barcode"), Variant(|variant| optional(variant.barcode.as_deref()))),
    (TableColumn::number("Weight (g)"), Variant(|variant| number(variant.weight_g))),
    (TableColumn::number("Price"), Variant(|variant| variant.price.0.major().to_string().into())),
    (TableColumn::number("Compare-at price"), Variant(|variant| number(variant.compare_at.map(|tag| tag.0.major())))),
    (TableColumn::code("Currency"), Variant(|variant| variant.price.0.currency.as_str().into())),
    (TableColumn::number("Stock"), Variant(|variant| number(variant.on_hand))),
    (TableColumn::code("Counts stock"), Variant(|variant| flag(variant.is_tracked))),
    (TableColumn::code("Can backorder"), Variant(|variant| flag(variant.can_backorder))),
    (TableColumn::code("Needs shipping"), Variant(|variant| flag(variant.needs_shipping))),
    (TableColumn::code("Sellable"), Variant(|variant| flag(variant.sellable))),
    (TableColumn::text("Variant picture"), Variant(|variant| optional(variant.picture.as_deref()))),
    (TableColumn::code("Hidden"), FirstRow(|product| flag(product.hidden))),
    (TableColumn::code("Tax class"), FirstRow(|product| optional(product.tax_class.as_deref()))),
    (TableColumn::text("Hidden categories"), FirstRow(|product| join(&product.hidden_categories))),
    (TableColumn::code("External id"), PlainField("external_id")),
    (TableColumn::text("Picture descriptions"), FirstRow(picture_texts)),
    (TableColumn::text("Stock by location"), Variant(|variant| pairs(&variant.located))),
    (TableColumn::number("Limit per customer"), Policy(|policy| number(policy.purchase_cap_per_user))),
    (TableColumn::number("Backorder limit"), Policy(|policy| number(policy.backorder_cap))),
    (TableColumn::number("Presale quota"), Policy(|policy| number(policy.presale_quota))),
    (TableColumn::text("Bundle"), Policy(|policy| pairs(&policy.bundle))),
    (TableColumn::text("Safety stock"), Safety(|safety| pairs(&safety.levels))),
    (TableColumn::number("Alert threshold"), Safety(|safety| number(safety.low_threshold))),
    (TableColumn::code("Service level"), Safety(|safety| number(safety.service_level.as_ref()))),
    (TableColumn::number("Lead time (days)"), Safety(|safety| number(safety.lead_time_days))),
    (TableColumn::number("Sales window (days)"), Safety(|safety| number(safety.window_days))),
    (TableColumn::number("Safety stock limit"), Safety(|safety| number(safety.quantity_max))),
    (TableColumn::text("SKU name"), Variant(|variant| optional(variant.sku_name.as_deref()))),
    (TableColumn::text("Category schedule"), CategoryRow),
    (
        TableColumn::code("Description format"),
        FirstRow(|product| optional(product.markdown.as_ref().and(Some("MARKDOWN")))),
    ),
    (TableColumn::code("Row type"), EachRow(|product| optional(product.is_bare_sku.then_some("sku")))),
    (TableColumn::code("Compare-at kind"), Variant(|variant| optional(variant.compare_at_kind.as_deref()))),
    (TableColumn::number("Unit price total measure"), Variant(|variant| measures(variant)[0].into())),
    (TableColumn::code("Unit price total measure unit"), Variant(|variant| measures(variant)[1].into())),
    (TableColumn::number("Unit price base measure"), Variant(|variant| measures(variant)[2].into())),
    (TableColumn::code("Unit price base measure unit"), Variant(|variant| measures(variant)[3].into())),
    (TableColumn::number("Extra delivery days"), PlainField("extra_delivery_days")),
    (TableColumn::code("Withdrawal exception"), PlainField("withdrawal_exception")),
    (TableColumn::text("Safety warnings"), PlainField("safety_warnings")),
    (TableColumn::text("Manufacturer name"), PlainField("/name")),
    (TableColumn::text("Manufacturer address"), PlainField("/postal_address")),
    (TableColumn::text("Manufacturer contact"), PlainField("/electronic_address")),
    (TableColumn::code("Manufacturer country"), PlainField("/country")),
    (TableColumn::text("Responsible person"), PlainField("/responsible_person/name")),
    (TableColumn::text("Responsible person address"), PlainField("/responsible_person/postal_address")),
    (TableColumn::text("Responsible person contact"), PlainField("/responsible_person/electronic_address")),
    (TableColumn::text("SEO title"), PlainField("seo_title")),
    (TableColumn::text("SEO description"), PlainField("seo_description")),
    (TableColumn::code("Cost"), Variant(cost)),
    (TableColumn::code("Gift card"), Variant(|variant| flag(variant.is_gift_card))),
    (TableColumn::text("Category condition"), CategoryRow),
    (TableColumn::text("Product order"), CategoryRow),
    (TableColumn::text("Condition SKUs"), CategoryRow),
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
    TableColumn::number("Unit price total measure"),
    TableColumn::code("Unit price total measure unit"),
    TableColumn::number("Unit price base measure"),
    TableColumn::code("Unit price base measure unit"),
    TableColumn::text("Image alt text"),
    TableColumn::text("SEO title"),
    TableColumn::text("SEO description"),
    TableColumn::number("Cost per item"),
    TableColumn::code("Charge tax"),
    TableColumn::code("Gift card"),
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
    /// The keys of the own fields that have a column.
    keys: Vec<String>,
}

type Cell<'a> = Cow<'a, str>;

fn join<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> Cell<'static> {
    join_list(items).into()
}

fn pairs<T: ToString>(pairs: &[(String, T)]) -> Cell<'static> {
    join(pairs.iter().map(|(name, value)| join_pair(name, &value.to_string())))
}

fn optional(text: Option<&str>) -> Cell<'_> {
    text.unwrap_or_default().into()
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
        Self::with_fields(output, format, layout, Vec::new())
    }

    /// Begins a file with columns for the own fields with these `keys`. Shopify's file has none.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn with_fields(output: W, format: TableFormat, layout: ProductLayout, keys: Vec<String>) -> io::Result<Self> {
        let keys = if layout == ProductLayout::Agora { keys } else { Vec::new() };
        let own: Vec<_> = COLUMNS.iter().map(|(column, _)| *column).collect();
        let columns = if layout == ProductLayout::Agora { &own } else { SHOPIFY_COLUMNS };
        Ok(Self { table: TableWriter::with_fields(output, format, "Products", columns, &keys)?, layout, keys })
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
            let mut cells = match self.layout {
                ProductLayout::Agora => own_cells(product, variant, at == 0),
                ProductLayout::Shopify { currency } => shopify_cells(product, variant, at, currency),
            };
            for key in &self.keys {
                let text = product.field_cells.get(key).filter(|_| at == 0).or_else(|| variant?.field_cells.get(key));
                cells.push(optional(text.map(String::as_str)));
            }
            self.table.row(&cells)?;
        }
        Ok(())
    }

    /// Writes a row for a category. Shopify's file has no such rows.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write_category(&mut self, category: &ImportedCategory) -> io::Result<()> {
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
        cells[position("Product id")] = Cell::from(&category.external_id);
        cells[position("Categories")] = join([&category.path]);
        cells[position("Hidden")] = flag(category.is_hidden);
        cells[position("Category schedule")] = join(schedule);
        cells[position("Row type")] = "category".into();
        cells[position("Description")] = Cell::from(&category.description);
        cells[position("Category condition")] = optional(category.condition.as_deref());
        cells[position("Condition SKUs")] = pairs(&category.condition_skus);
        cells[position("Product order")] = join(&category.product_order);
        if let Some((address, text)) = &category.picture {
            cells[position("Pictures")] = address.into();
            cells[position("Picture descriptions")] = text.into();
        }
        cells.extend(self.keys.iter().map(|key| optional(category.field_cells.get(key).map(String::as_str))));
        self.table.row(&cells)
    }

    /// Writes a row of Agora's file with the definition of an own field.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write_field(&mut self, field: &OwnField) -> io::Result<()> {
        self.write_json("field", ("Title", &field.label), &json!(field))
    }

    /// Writes a row of Agora's file for the product with the slug `name`, or the category with that path.
    ///
    /// # Errors
    /// When the output cannot be written.
    pub fn write_translation(&mut self, name: &str, texts: &Translation) -> io::Result<()> {
        let path = join_list([name]);
        let named = if texts.category().is_some() { ("Categories", path.as_str()) } else { ("Slug", name) };
        self.write_json("translation", named, &json!(texts))
    }

    fn write_json(&mut self, kind: &str, (column, name): (&str, &str), content: &Value) -> io::Result<()> {
        let mut cells = vec![Cell::default(); COLUMNS.len() + self.keys.len()];
        cells[position(column)] = name.into();
        cells[position("Description")] = content.to_string().into();
        cells[position("Row type")] = kind.into();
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
    COLUMNS.iter().position(|(column, _)| column.name == name).expect("the file has the column")
}

fn description(product: &ImportedProduct) -> Cell<'_> {
    match &product.markdown {
        Some(markdown) => markdown.as_str().into(),
        None if product.is_plain_text => product.description.as_str().into(),
        None => plain_text(&product.description).into(),
    }
}

/// Returns the number and the unit of the content, and those of its base.
fn measures(variant: &ImportedVariant) -> [&str; 4] {
    let [content, base] = [&variant.content, &variant.content_base]
        .map(|text| text.as_deref().and_then(|text| text.split_once(' ')).unwrap_or_default());
    [content.0, content.1, base.0, base.1]
}

/// A cost names its currency if that is not the one of the price.
fn cost(variant: &ImportedVariant) -> Cell<'_> {
    match variant.cost {
        Some(cost) if cost.0.currency != variant.price.0.currency => cost.0.to_string().into(),
        cost => number(cost.map(|cost| cost.0.major())),
    }
}

fn attributes(product: &ImportedProduct) -> Cell<'_> {
    join(product.attributes.iter().map(|(name, value)| join_pair(name, value)))
}

fn picture_texts(product: &ImportedProduct) -> Cell<'_> {
    let texts = product.pictures.iter().map(|url| product.picture_texts.get(url).map_or("", String::as_str));
    if product.picture_texts.is_empty() { Cell::default() } else { join(texts) }
}

fn own_cells<'a>(product: &'a ImportedProduct, variant: Option<&'a ImportedVariant>, is_first: bool) -> Vec<Cell<'a>> {
    let first = is_first.then_some(product);
    let cell = |source: &CellSource| match source {
        PlainField(name) => Some(first?.plain_field(name).into()),
        EachRow(cell) => Some(cell(product)),
        FirstRow(cell) => first.map(cell),
        OptionName(at) => first?.options.get(*at).map(Cell::from),
        OptionValue(at) => variant?.options.get(*at).map(Cell::from),
        Variant(cell) => variant.map(cell),
        Policy(cell) => variant?.policy.as_deref().map(cell),
        Safety(cell) => variant?.safety.as_deref().map(cell),
        CategoryRow => None,
    };
    COLUMNS.iter().map(|(_, source)| cell(source).unwrap_or_default()).collect()
}

/// Returns the names of the column and of the field for each [`CellSource::PlainField`].
pub(crate) fn plain_columns() -> impl Iterator<Item = (&'static str, &'static str)> {
    COLUMNS.iter().filter_map(|(column, source)| match source {
        PlainField(field) => Some((column.name, *field)),
        _ => None,
    })
}

/// Returns [`ImportedProduct::plain_fields`] of a stored product.
pub fn plain_fields_of(product: &Product, maker: Option<&Manufacturer>) -> Vec<(&'static str, String)> {
    let content = json!(product);
    let maker = json!(maker);
    let text = |value: &Value| {
        value.as_u64().map_or_else(|| value.as_str().unwrap_or_default().to_owned(), |whole| whole.to_string())
    };
    plain_columns().map(|(_, field)| (field, text(maker.pointer(field).unwrap_or(&content[field])))).collect()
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

    // Shopify has no default for the base.
    let content = variant.and_then(|variant| variant.content.as_ref()?.parse::<ContentMeasure>().ok());
    let chosen = variant.and_then(|variant| variant.content_base.as_ref()?.parse().ok());
    for measure in [content, content.map(|content| content.base(chosen, false))] {
        let text = number(measure);
        let (quantity, unit) = text.split_once(' ').unwrap_or_default();
        cells.extend([quantity, unit].map(|part| Cell::from(part.to_owned())));
    }

    let cost =
        variant.and_then(|variant| variant.cost).filter(|cost| currency.is_none_or(|own| own == cost.0.currency));
    cells.extend([
        optional(picture.and_then(|url| product.picture_texts.get(url)).map(String::as_str)),
        optional(is_first.then(|| product.plain_field("seo_title"))),
        optional(is_first.then(|| product.plain_field("seo_description"))),
        number(cost.map(|cost| cost.0.major())),
        variant.map(|_| flag(product.tax_class.as_deref() != Some(UNTAXED_CLASS))).unwrap_or_default(),
        variant.filter(|_| is_first).map(|variant| flag(variant.is_gift_card)).unwrap_or_default(),
    ]);
    cells
}
