//! Columns that mean the same in every format: costs, contents, texts for search engines, attributes and metafields.
//!
//! Their cells are kept by row, and are added once the format has made its products or customers.

use std::collections::{BTreeMap, HashMap};

use agora_domain::{
    Currency, Money,
    catalogue::{ATTRIBUTES_MAX, CompareAtKind, ContentMeasure, SEO_DESCRIPTION_CHARS_MAX},
    command::NAME_CHARS_MAX,
    fields::{FIELDS_MAX, FieldAccess, FieldOwner, OwnField},
};

use crate::{
    amount::{AmountError, DecimalMark, parse_decimal, separate_currency},
    assignment::PlainTable,
    catalogue::{ImportedProduct, ImportedVariant, PriceTag},
    contacts::{FieldColumns, FieldRow},
    copies::TEXT_BYTES,
    delimited::Record,
    feed_attributes::{CONDITION, feed_attribute, feed_value},
    fields::{ColumnField as Field, TableMode, currency_in},
    further_names::is_recommended_price,
    needed_fields::text_field,
    problem::ProblemCode,
    shelf::{AmountUnit, PROPERTY_CHARS_MAX, Shelf, one_line, split_list},
    table::{Cells, ColumnIndex, Columns},
};

const FIELDS: [Field; 7] = [
    Field::Cost,
    Field::CompareAt,
    Field::Content,
    Field::ContentBase,
    Field::SeoTitle,
    Field::SeoDescription,
    Field::PictureTexts,
];
/// Parts of the templates from which plug-ins of WordPress make the texts for search engines.
const PLACEHOLDERS: [&str; 7] = ["%%", "%title%", "%sep%", "%excerpt%", "#post_", "#site_", "#separator"];

/// How WooCommerce begins the name of a column of metafields, in several languages.
const META_LABELS: [&str; 9] = ["Meta", "meta", "Méta", "Metadado", "Metadados", "Pola", "元数据", "メタ", "메타"];

pub struct FurtherColumns {
    /// The position in the file of each of `columns`.
    positions: Vec<ColumnIndex>,
    columns: Columns,
    fields: FieldColumns,
    metafields: Vec<(ColumnIndex, OwnField)>,
    /// Columns of attributes, with the names of these.
    attributes: Vec<(ColumnIndex, String)>,
    rows: HashMap<u64, Record>,
}

/// Returns the fields for a column of metafields. Those of WordPress that begin with `_` are private to plug-ins.
fn metafields(name: &str, mode: TableMode) -> Vec<OwnField> {
    let of_wordpress = name.split_once([':', '：']).filter(|(start, _)| META_LABELS.contains(&start.trim()));
    let of_wordpress = of_wordpress.map(|(_, label)| label.trim());
    let of_shopify = |mark: &str| name.split_once(mark).map(|(label, _)| label);
    let (label, owners): (_, &[FieldOwner]) = match mode {
        TableMode::Customers => (of_shopify(" (customer.metafields."), &[FieldOwner::Customer]),
        TableMode::Products if of_wordpress.is_some() => (of_wordpress, &[FieldOwner::Product, FieldOwner::Variant]),
        TableMode::Products => (of_shopify(" (variant.metafields."), &[FieldOwner::Variant]),
        _ => (None, &[]),
    };
    let Some(label) = label.filter(|label| !label.starts_with('_')) else { return Vec::new() };
    owners.iter().map(|on| text_field(*on, label, name, FieldAccess::Staff)).collect()
}

/// Takes the columns of attributes, and returns them with the names of these.
fn attribute_columns(columns: &mut Columns, table: Option<&PlainTable>) -> Vec<(ColumnIndex, String)> {
    let Some(table) = table else {
        return columns.take_all(|key, _| feed_attribute(key).map(str::to_owned));
    };

    let assigned = (0..columns.len()).filter(|at| table.columns[*at].field == Field::Attribute);
    let named = |at: ColumnIndex| match feed_attribute(columns.key(at)).unwrap_or(columns.name(at)) {
        "" => (at, format!("Column {}", at + 1)),
        name => (at, one_line(name).chars().take(PROPERTY_CHARS_MAX).collect()),
    };
    assigned.map(named).collect()
}

impl FurtherColumns {
    /// Takes those that are assigned in a plain table, or else those that the format has left.
    pub fn take(columns: &mut Columns, table: Option<&PlainTable>, mode: TableMode) -> Self {
        let mut positions = Vec::new();
        let mut fields = FieldColumns(Vec::new());
        for field in FIELDS.into_iter().filter(|field| mode.imports(*field)) {
            let found = match table {
                Some(table) => table.columns.iter().position(|column| column.field == field),
                None => columns.take(field.first_names()),
            };
            fields.0.extend(found.map(|_| (positions.len(), field)));
            positions.extend(found);
        }

        let mut attributes = Vec::new();
        if mode == TableMode::Products {
            for (at, name) in attribute_columns(columns, table) {
                attributes.push((positions.len(), name));
                positions.push(at);
            }
        }

        let mut own = Vec::new();
        let mut room = if table.is_some() { 0 } else { FIELDS_MAX };
        let taken = columns.take_all(|_, name| {
            let found = Some(metafields(name, mode)).filter(|found| !found.is_empty())?;
            room = room.checked_sub(1)?;
            Some(found)
        });
        for (at, found) in taken {
            own.extend(found.into_iter().map(|field| (positions.len(), field)));
            positions.push(at);
        }

        let names: Vec<String> = positions.iter().map(|at| columns.name(*at).to_owned()).collect();
        Self { positions, columns: Columns::new(&names), fields, metafields: own, attributes, rows: HashMap::new() }
    }

    /// Returns the columns of the file that have amounts of money.
    pub fn amounts(&self) -> Vec<ColumnIndex> {
        self.fields.all(&[Field::Cost, Field::CompareAt]).into_iter().map(|at| self.positions[at]).collect()
    }

    pub fn keep(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let Record { row, line, .. } = *cells.record;
        let kept =
            Record { row, line, cells: self.positions.iter().map(|at| cells.text(Some(*at)).to_owned()).collect() };
        let names_bytes: usize = self.attributes.iter().map(|(_, name)| name.len() + TEXT_BYTES).sum();
        if !kept.is_blank() && shelf.copies.add(self.metafields.len() * TEXT_BYTES / 2 + names_bytes) {
            self.rows.insert(row, kept);
        }
    }

    /// Adds the kept cells to the products or customers of their rows.
    pub fn complete(self, shelf: &mut Shelf) {
        if self.rows.is_empty() {
            return;
        }

        let mut products = std::mem::take(&mut shelf.catalogue.products);
        for product in &mut products {
            self.complete_product(product.open(), shelf);
            product.pack();
        }
        shelf.catalogue.products = products;

        let mut customers = std::mem::take(&mut shelf.catalogue.customers);
        for customer in &mut customers {
            if let Some(mut row) = self.row(customer.row, shelf) {
                customer.field_cells.extend(self.values(&mut row, FieldOwner::Customer));
            }
        }
        shelf.catalogue.customers = customers;
    }

    fn row<'a>(&'a self, number: u64, shelf: &'a mut Shelf) -> Option<FieldRow<'a>> {
        let cells = Cells { columns: &self.columns, record: self.rows.get(&number)? };
        Some(FieldRow { cells, fields: &self.fields, shelf })
    }

    fn complete_product(&self, product: &mut ImportedProduct, shelf: &mut Shelf) {
        if let Some(mut row) = self.row(product.row, shelf) {
            read_texts(product, &mut row);
            product.field_cells.extend(self.values(&mut row, FieldOwner::Product));
        }

        for (at, name) in &self.attributes {
            self.add_attribute(product, *at, name, shelf);
        }

        // A row that has only the product has the defaults of its variants.
        let defaults = Some(product.row).filter(|row| product.variants.iter().all(|variant| variant.row != *row));
        let has_product_fields = self.metafields.iter().any(|(_, field)| field.on == FieldOwner::Product);
        for variant in &mut product.variants {
            for number in defaults.into_iter().chain([variant.row]) {
                let Some(mut row) = self.row(number, shelf) else { continue };
                read_variant(variant, &mut row);
                if number != product.row || !has_product_fields {
                    variant.field_cells.extend(self.values(&mut row, FieldOwner::Variant));
                }
            }
        }
    }

    /// Gives a product the value that its rows have in a column. An attribute is that of all its variants.
    fn add_attribute(&self, product: &mut ImportedProduct, at: ColumnIndex, name: &str, shelf: &mut Shelf) {
        let others = product.variants.iter().map(|variant| variant.row).filter(|row| *row != product.row);
        let mut found = Vec::new();
        for record in [product.row].into_iter().chain(others).filter_map(|row| self.rows.get(&row)) {
            let cells = Cells { columns: &self.columns, record };
            let value = feed_value(name, one_line(&shelf.text(&cells, Some(at))));
            found.extend((!value.is_empty()).then(|| (cells.place(Some(at)), value)));
        }

        // Without a condition, feeds call goods new.
        found.sort_by_key(|(_, value)| name == CONDITION && value == "new");
        let Some((place, value)) = found.first() else { return };
        if let Some((other, _)) = found.iter().find(|(_, other)| other != value) {
            let effect = if name == CONDITION { format!("all are {value}") } else { "it is left out".to_owned() };
            let message = format!("the variants differ, but a product has one value for all: {effect}");
            shelf.problems.change(other, ProblemCode::NotSupported, message);
            if name != CONDITION {
                return;
            }
        }

        if value.chars().count() > PROPERTY_CHARS_MAX || product.attributes.len() >= ATTRIBUTES_MAX {
            let message = format!(
                "a product has at most {ATTRIBUTES_MAX} attributes with {PROPERTY_CHARS_MAX} characters: this one is left out"
            );
            return shelf.problems.change(place, ProblemCode::TextTooLong, message);
        }

        let replaced = product.attributes.insert(name.to_owned(), value.clone());
        if let Some(replaced) = replaced.filter(|replaced| !replaced.eq_ignore_ascii_case(value)) {
            let message = format!("a product has one {name}: {replaced} from another column is left out");
            shelf.problems.change(place, ProblemCode::NotSupported, message);
        }
    }

    fn values(&self, row: &mut FieldRow<'_>, on: FieldOwner) -> BTreeMap<String, String> {
        let mut values = BTreeMap::new();
        for (at, field) in self.metafields.iter().filter(|(_, field)| field.on == on) {
            let text = row.shelf.text(&row.cells, Some(*at));
            if !text.is_empty() {
                row.shelf.need_field(field, (row.cells.record.row, row.cells.record.line));
                values.insert(field.key.clone(), text);
            }
        }
        values
    }
}

fn read_texts(product: &mut ImportedProduct, row: &mut FieldRow<'_>) {
    for (field, chars_max) in [(Field::SeoTitle, NAME_CHARS_MAX), (Field::SeoDescription, SEO_DESCRIPTION_CHARS_MAX)] {
        let text = one_line(&row.shelf.text(&row.cells, row.fields.find(field)));
        if PLACEHOLDERS.iter().any(|mark| text.contains(mark)) {
            row.change(
                field,
                ProblemCode::NotSupported,
                "it is the template of a plug-in: the product's own text is used",
            );
        } else if !text.is_empty() {
            product.plain_fields.push((field.name(), row.fit(field, &text, chars_max)));
        }
    }

    let whole = one_line(&row.shelf.text(&row.cells, row.fields.find(Field::PictureTexts)));
    let parts = split_list(&whole);
    let is_list = row.place(Field::PictureTexts).column.to_lowercase().split(' ').any(|word| word.ends_with('s'));
    let texts = if is_list && parts.len() == product.pictures.len() { parts } else { vec![whole] };
    for (picture, text) in product.pictures.iter().zip(texts).filter(|(_, text)| !text.is_empty()) {
        product.picture_texts.insert(picture.clone(), row.fit(Field::PictureTexts, &text, PROPERTY_CHARS_MAX));
    }
}

fn read_variant(variant: &mut ImportedVariant, row: &mut FieldRow<'_>) {
    let PriceTag(price) = variant.price;
    let [cost, compare_at] = [Field::Cost, Field::CompareAt].map(|field| {
        let at = row.fields.find(field)?;
        let currency = currency_in(row.cells.columns.key(at)).unwrap_or(price.currency);
        let rounded = rounded_cost(row, currency).filter(|_| field == Field::Cost);
        rounded.or_else(|| row.shelf.optional_price_in(&row.cells, Some(at), currency))
    });

    // Other programs write 0 for a cost that they do not know.
    let written = separate_currency(row.raw(Field::Cost));
    let is_free = row.shelf.has_exact_codes && parse_decimal(written.number, row.shelf.terms.mark, 0) == Ok(0);
    let zero = PriceTag(Money::new(0, written.currency.unwrap_or(price.currency)));
    variant.cost = cost.or(is_free.then_some(zero)).or(variant.cost);

    if compare_at.is_some_and(|PriceTag(other)| other.currency == price.currency && other.minor > price.minor) {
        let is_recommended = is_recommended_price(row.place(Field::CompareAt).column);
        variant.compare_at = compare_at;
        variant.compare_at_kind = is_recommended.then(|| CompareAtKind::Recommended.as_str().to_owned());
    }

    variant.content = measure(row, Field::Content).or(variant.content.take());
    if variant.content.is_some() {
        variant.content_base = measure(row, Field::ContentBase).or(variant.content_base.take());
    }
}

/// Returns a cost that has more decimals than its currency, as the average of several purchases does.
fn rounded_cost(row: &FieldRow<'_>, currency: Currency) -> Option<PriceTag> {
    let written = separate_currency(row.raw(Field::Cost));
    let currency = written.currency.unwrap_or(currency);
    let exponent = if row.shelf.terms.unit == AmountUnit::Major { currency.exponent() } else { 0 };
    let [exact, fine] = [0, 4].map(|more| parse_decimal(written.number, row.shelf.terms.mark, exponent + more));

    let minor = (fine.ok()? + 5_000) / 10_000;
    (exact == Err(AmountError::TooPrecise) && minor > 0).then(|| PriceTag(Money::new(minor, currency)))
}

fn measure(row: &mut FieldRow<'_>, field: Field) -> Option<String> {
    let text = Some(row.raw(field)).filter(|text| !text.is_empty())?;
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(0));
    let [point, comma] =
        [DecimalMark::Point, DecimalMark::Comma].map(|mark| parse_decimal(number.trim(), mark, 4).ok());
    // `1.000 g` has two meanings.
    let parts = if point == comma { point } else { point.xor(comma) };
    let text = parts.map(|parts| format!("{}.{:04} {unit}", parts / 10_000, parts % 10_000));

    let measure = text.and_then(|text| text.parse::<ContentMeasure>().ok());
    if measure.is_none() {
        row.change(
            field,
            ProblemCode::InvalidNumber,
            "write a quantity with its unit, such as 1250 g or 0.75 l: it is left out",
        );
    }
    measure.map(|measure| measure.to_string())
}
