//! The product export of Wix Stores. In the old catalogue (`handleId`) a variant has a surcharge and
//! the discount of its product. In the new one (`handle`) it has its own price, and each picture has
//! a row. A product without rows for variants is sold in every combination of its choices.

use agora_domain::Money;

use super::{
    ImportKind, Properties, RowReader,
    listing::{Platform, Seen, items, lasting, priced, reader, status, variant},
};
use crate::{
    amount::parse_decimal,
    catalogue::{ImportedProduct, ImportedVariant, PriceTag, Visibility},
    escape::unescape_code,
    html::{html_of, markdown_of, plain_text},
    needed_fields::BuyerInput,
    problem::ProblemCode,
    shelf::{AmountUnit, Shelf, Skipped},
    table::{Cells, ColumnIndex, Columns},
};

/// The address of the pictures that the file names by their id.
const MEDIA: &str = "https://static.wixstatic.com/media/";

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !columns.has_all(&["fieldtype", "name", "price"]) || !columns.has_any(&["handleid", "handle"]) {
        return None;
    }
    let mut numbered = |names: [&[&str]; 3]| -> Vec<_> {
        let mut take = |names: &[&str], at: u8| names.iter().find_map(|name| columns.take(&[&format!("{name}{at}")]));
        (1..=6).map(|at| names.map(|names| take(names, at))).collect()
    };
    let platform = Wix {
        options: numbered([
            &["productoptionname"],
            &["productoptiontype"],
            &["productoptiondescription", "productoptionchoices"],
        ]),
        sections: numbered([&["additionalinfotitle"], &["additionalinfodescription"], &[]]),
        inputs: input_columns(columns),
        handle: columns.take(&["handleid", "handle"]),
        kind: columns.take(&["fieldtype"]),
        title: columns.take(&["name"]),
        description: columns.take(&["description", "plaindescription"]),
        pictures: columns.take(&["productimageurl", "media"]),
        categories: columns.take(&["collection", "categoryslugs"]),
        brand: columns.take(&["brand"]),
        visible: columns.take(&["visible"]),
        sku: columns.take(&["sku"]),
        barcode: columns.take(&["barcode"]),
        price: columns.take(&["price"]),
        surcharge: columns.take(&["surcharge"]),
        compare_at: columns.take(&["strikethroughprice"]),
        discount_mode: columns.take(&["discountmode"]),
        discount: columns.take(&["discountvalue"]),
        stock: columns.take(&["inventory"]),
        preorder: columns.take(&["preorderenabled"]),
    };
    Some(reader(platform, columns))
}

fn input_columns(columns: &mut Columns) -> Vec<[Option<ColumnIndex>; 5]> {
    let mut inputs = Vec::new();
    for (kind, name, count) in [("customtext", "field", 2), ("modifier", "name", 10)] {
        for number in 1..=count {
            let parts = [name, "charlimit", "mandatory", "type", "description"];
            inputs.push(parts.map(|part| columns.take(&[&format!("{kind}{part}{number}")])));
        }
    }
    inputs
}

struct Wix {
    /// Name, type and choices of each option.
    options: Vec<[Option<ColumnIndex>; 3]>,
    /// Title and text of further parts of the description.
    sections: Vec<[Option<ColumnIndex>; 3]>,
    /// Name, limit, obligation, type and choices of what buyers enter besides the variant.
    inputs: Vec<[Option<ColumnIndex>; 5]>,
    handle: Option<ColumnIndex>,
    kind: Option<ColumnIndex>,
    title: Option<ColumnIndex>,
    description: Option<ColumnIndex>,
    pictures: Option<ColumnIndex>,
    categories: Option<ColumnIndex>,
    brand: Option<ColumnIndex>,
    visible: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    barcode: Option<ColumnIndex>,
    price: Option<ColumnIndex>,
    surcharge: Option<ColumnIndex>,
    compare_at: Option<ColumnIndex>,
    discount_mode: Option<ColumnIndex>,
    discount: Option<ColumnIndex>,
    stock: Option<ColumnIndex>,
    preorder: Option<ColumnIndex>,
}

impl Wix {
    /// Returns the choices of a row for each option of its product, with colours by their names.
    fn choices(&self, head: &Cells<'_>, cells: &Cells<'_>, shelf: &mut Shelf) -> Vec<Vec<String>> {
        let named = self.options.iter().filter(|[name, ..]| !head.text(*name).is_empty());
        named.map(|[_, kind, choices]| choice_names(head.text(*kind), &shelf.text(cells, *choices))).collect()
    }

    /// Returns the price with the surcharge of a row, which can be negative.
    fn price(&self, head: &Cells<'_>, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<PriceTag, Skipped> {
        let source = if cells.text(self.price).is_empty() { head } else { cells };
        let PriceTag(base) = shelf.required_price(source, self.price, None)?;
        let surcharge = number(cells.text(self.surcharge), decimals(base, shelf), shelf);
        let Some(minor) = surcharge.and_then(|more| base.minor.checked_add(more)).filter(|minor| *minor >= 0) else {
            let message = "not an amount that can be added to the price of the product";
            shelf.problems.skip(&cells.place(self.surcharge), ProblemCode::InvalidAmount, message);
            return Err(Skipped);
        };
        Ok(PriceTag(Money::new(minor, base.currency)))
    }

    /// Returns a price less the discount of its product, if that has one.
    fn reduced(&self, head: &Cells<'_>, PriceTag(price): PriceTag, shelf: &mut Shelf) -> Option<PriceTag> {
        let text = head.text(self.discount);
        let less = match head.text(self.discount_mode).to_lowercase().as_str() {
            "amount" => number(text, decimals(price, shelf), shelf),
            "percent" => number(text, 4, shelf).and_then(|millionths| {
                i64::try_from((i128::from(price.minor) * i128::from(millionths) + 499_999) / 1_000_000).ok()
            }),
            _ => number(text, 4, shelf).filter(|discount| *discount == 0),
        };
        let less = less.filter(|less| (0..=price.minor).contains(less));
        if less.is_none() {
            let message = "not a PERCENT or AMOUNT that can be taken from the price: the discount is left out";
            shelf.problems.change(&head.place(self.discount), ProblemCode::InvalidAmount, message);
        }
        less.filter(|less| *less > 0).map(|less| PriceTag(Money::new(price.minor - less, price.currency)))
    }

    fn model(&self, head: &Cells<'_>, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<ImportedVariant, Skipped> {
        let price = self.price(head, cells, shelf)?;
        let source = if cells.text(self.stock).is_empty() && !head.text(self.stock).contains(char::is_numeric) {
            head
        } else {
            cells
        };
        let (is_tracked, on_hand) = match source.text(self.stock).to_lowercase().replace('_', "").as_str() {
            "instock" => (false, None),
            "outofstock" => (true, Some(0)),
            _ => (true, shelf.stock(source, self.stock)),
        };
        Ok(ImportedVariant {
            is_tracked,
            on_hand,
            can_backorder: shelf.flag(cells, self.preorder).unwrap_or(false),
            barcode: shelf.barcode(cells, self.barcode),
            compare_at: shelf.optional_price(cells, self.compare_at).filter(|compare| *compare > price),
            sale: self.reduced(head, price, shelf).map(lasting),
            ..priced(cells, price)
        })
    }

    /// Reads the fields that do not depend on the variants.
    fn head(&self, head: &Cells<'_>, shelf: &mut Shelf, seen: &mut Seen) -> Result<ImportedProduct, Skipped> {
        let mut product = seen.product(head, [self.handle, self.title, self.description], shelf)?;
        let is_unsaid = self.visible.is_some() && head.text(self.visible).is_empty();
        product.status = if is_unsaid { Visibility::Active } else { status(head, self.visible, shelf) };
        product.categories = items(&shelf.text(head, self.categories), ';').map(str::to_owned).collect();
        product.options = self.options.iter().map(|[name, ..]| shelf.text(head, *name)).collect();
        product.options.retain(|name| !name.is_empty());
        let mut parts = vec![plain_text(&product.description)];
        let mut sections = vec![(String::new(), product.description.clone())];
        for [title, text, _] in self.sections.iter().filter(|[_, text, _]| !head.text(*text).is_empty()) {
            let (title, text) = (shelf.text(head, *title), shelf.text(head, *text));
            parts.extend([title.clone(), plain_text(&text)]);
            sections.push((title, text));
        }
        if sections.iter().any(|(_, text)| markdown_of(text, false).is_some()) {
            let html = sections.iter().map(|(title, text)| format!("<h2>{}</h2>{text}", html_of(title)));
            product.markdown = markdown_of(&html.collect::<String>(), false);
        }
        parts.retain(|part| !part.is_empty());
        (product.description, product.is_plain_text) = (parts.join("\n\n"), true);
        if !head.text(self.brand).is_empty() {
            product.attributes.insert("Brand".to_owned(), shelf.text(head, self.brand));
        }
        for &[name, limit, mandatory, kind, choices] in
            self.inputs.iter().filter(|[name, ..]| !head.text(*name).is_empty())
        {
            let has_choices = head.text(kind).ends_with("CHOICES");
            let input = BuyerInput {
                label: shelf.text(head, name),
                is_required: shelf.flag(head, mandatory).unwrap_or(has_choices),
                chars_max: shelf.whole(head.text(limit)).ok().flatten(),
                choices: if has_choices {
                    choice_names(head.text(kind), &shelf.text(head, choices))
                } else {
                    Vec::new()
                },
            };
            shelf.add_input(&mut product, input, &head.place(name));
        }
        Ok(product)
    }
}

fn choice_names(kind: &str, text: &str) -> Vec<String> {
    let is_colour = matches!(kind, "COLOR" | "SWATCH_CHOICES");
    let name =
        |choice: &str| choice.split_once(':').filter(|_| is_colour).map_or(choice, |(_, name)| name.trim()).to_owned();
    items(text, ';').map(name).collect()
}

fn decimals(price: Money, shelf: &Shelf) -> u32 {
    if shelf.terms.unit == AmountUnit::Major { price.currency.exponent() } else { 0 }
}

/// Returns a number in units of its last decimal, with 0 for an empty cell.
fn number(text: &str, decimals: u32, shelf: &Shelf) -> Option<i64> {
    match unescape_code(text) {
        "" => Some(0),
        text => parse_decimal(text, shelf.terms.mark, decimals).ok(),
    }
}

impl Platform for Wix {
    fn properties(&self) -> Properties {
        let properties = Properties::new("wix_products", "Wix products", ImportKind::Products);
        Properties { prices: self.price.into_iter().collect(), ..properties }
    }

    fn is_head(&self, cells: &Cells<'_>) -> bool {
        cells.text(self.kind).eq_ignore_ascii_case("product")
    }

    fn key(&self, _cells: &Cells<'_>) -> Option<ColumnIndex> {
        self.handle
    }

    fn product(
        &self,
        head: &Cells<'_>,
        rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped> {
        let mut product = self.head(head, shelf, seen)?;
        let pictures = std::iter::once(head).chain(rows).flat_map(|cells| items(cells.text(self.pictures), ';'));
        product.pictures = pictures.map(|id| [if id.contains("://") { "" } else { MEDIA }, id].concat()).collect();
        let mut has_variants = false;
        for cells in rows.iter().filter(|cells| !cells.text(self.kind).eq_ignore_ascii_case("media")) {
            if !cells.text(self.kind).eq_ignore_ascii_case("variant") {
                let message = "the row is no product, variant or media";
                shelf.problems.skip(&cells.place(self.kind), ProblemCode::UnknownWord, message);
                continue;
            }
            has_variants = true;
            let Ok(mut model) = self.model(head, cells, shelf) else { continue };
            model.options = self.choices(head, cells, shelf).iter().map(|choice| choice.join(";")).collect();
            model.sellable = shelf.flag(cells, self.visible).unwrap_or(true);
            product.variants.extend(variant(cells, self.sku, &product, model, shelf));
        }
        if has_variants {
            return Ok(product);
        }
        let mut model = self.model(head, head, shelf)?;
        let mut choices = self.choices(head, head, shelf);
        choices.iter_mut().for_each(|values| values.resize(values.len().max(1), String::new()));
        if choices.iter().all(|values| values.len() == 1) {
            model.options = choices.concat();
            product.variants.push(variant(head, self.sku, &product, model, shelf)?);
        } else {
            model.sku_code = shelf.code(head, self.sku);
            seen.combine(&mut product, &choices, model, &head.place(self.stock), shelf);
        }
        Ok(product)
    }
}
