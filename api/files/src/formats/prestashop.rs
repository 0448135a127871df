//! The two tables of products of `PrestaShop`, with column names in English: the export of its list, and
//! the layout of its own import, which export modules write. Either can be paired with the table of combinations.
//!
//! Products become drafts if their combinations or their tax may be missing. The column `Status` of the list
//! is never read: `PrestaShop` 1.7 writes 1 there for a product that is sold out, not for one that is active.

use agora_domain::{Currency, Money, money::AMOUNT_MINOR_MAX};

use super::{
    ImportKind, Properties, RowReader,
    listing::{Platform, Seen, priced, reader, variant},
    prestashop_combinations::Combinations,
    prestashop_discounts::{DECIMALS, Discount, DiscountColumns},
};
use crate::{
    amount::{parse_decimal, separate_currency, sign_fits},
    catalogue::{ImportedProduct, ImportedVariant, PriceTag, SalePrice, Visibility},
    escape::unescape_code,
    problem::ProblemCode,
    shelf::{AmountUnit, Shelf, Skipped, list},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

const GROSS: [&str; 3] = ["price (tax incl.)", "final price", "price tax included"];
const NET: [&str; 3] = ["price tax excluded", "price (tax excl.)", "base price"];

fn is_list(columns: &Columns) -> bool {
    columns.has_all(&["image", "name", "reference", "category"])
        && columns.has_any(&NET[1..])
        && columns.has_any(&GROSS)
}

/// Returns whether these are the columns of a table of products.
pub fn is_table(columns: &Columns) -> bool {
    let has_price = columns.has_any(&GROSS) || columns.has(NET[0]);
    is_list(columns) || columns.has_all(&["active (0/1)", "name", "reference #"]) && has_price
}

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    if !is_table(columns) {
        return None;
    }
    let combinations = Combinations::take(columns);
    // Impacts on prices are without tax, and no table has the rate.
    let gross = if combinations.is_some() && columns.has_any(&NET) { None } else { columns.take(&GROSS) };
    let is_complete = gross.is_some() && combinations.is_some();
    let [active, orderable, visibility] = ["active (0/1)", "available for order (0 = no, 1 = yes)", "visibility"]
        .map(|name| if is_complete { columns.take(&[name]) } else { None });
    let platform = PrestaShop {
        active,
        orderable,
        visibility,
        combinations,
        is_list: is_list(columns),
        is_gross: gross.is_some(),
        id: columns.take(&["product id", "id"]),
        picture: columns.take(&["image", "image urls (x,y,z...)"]),
        title: columns.take(&["name"]),
        description: columns.take(&["description"]),
        sku: columns.take(&["reference", "reference #"]),
        barcode: columns.take(&["ean13", "ean-13"]),
        category: columns.take(&["category", "categories (x,y,z...)"]),
        tags: columns.take(&["tags (x,y,z...)"]),
        price: gross.or_else(|| columns.take(&NET)),
        stock: columns.take(&["quantity"]),
        discounts: DiscountColumns::take(columns),
    };
    Some(reader(platform, columns))
}

struct PrestaShop {
    active: Option<ColumnIndex>,
    orderable: Option<ColumnIndex>,
    visibility: Option<ColumnIndex>,
    combinations: Option<Combinations>,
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
    discounts: DiscountColumns,
}

impl Platform for PrestaShop {
    fn properties(&self) -> Properties {
        let properties = Properties::new("prestashop_products", "PrestaShop products", ImportKind::Products);
        // Prices can be written as the language of the shop shows them.
        let impact = self.combinations.as_ref().and_then(|combinations| combinations.impact);
        Properties {
            prices: [self.price, impact, self.discounts.amount, self.discounts.percent].into_iter().flatten().collect(),
            has_points: false,
            dates: self.discounts.days.into_iter().flatten().collect(),
            rounded_decimals: DECIMALS,
            ..properties
        }
    }

    fn is_head(&self, cells: &Cells<'_>) -> bool {
        self.combinations.as_ref().is_none_or(|combinations| !combinations.has_row(cells))
    }

    fn key(&self, cells: &Cells<'_>) -> Option<ColumnIndex> {
        let combinations = self.combinations.as_ref()?;
        if !self.is_head(cells) {
            return combinations.product;
        }
        // A product without an id is imported alone.
        if cells.text(self.id).is_empty() { self.title } else { self.id }
    }

    fn product(
        &self,
        head: &Cells<'_>,
        rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped> {
        let mut product = seen.product(head, [self.id, self.title, self.description], shelf)?;
        (product.categories, product.pictures) = match self.is_list {
            true => (vec![shelf.text(head, self.category)], vec![head.text(self.picture).to_owned()]),
            false => (list(head, self.category), list(head, self.picture)),
        };
        let is_id = |name: &str| !self.is_list && name.bytes().all(|byte| byte.is_ascii_digit());
        if product.categories.iter().any(|name| is_id(name)) {
            product.categories.retain(|name| !is_id(name));
            let message = "categories that are only ids are not imported, here and in later rows: write their names";
            seen.note(&head.place(self.category), message, shelf);
        }
        product.tags = list(head, self.tags);
        if shelf.flag(head, self.active) == Some(true)
            && shelf.flag(head, self.orderable) != Some(false)
            && head.text(self.visibility) != "none"
        {
            product.status = Visibility::Active;
        }
        if self.combinations.is_none() {
            let message = "the file has no combinations, so each product becomes a draft with one variant. If some \
                           have combinations, import one ZIP file with this table and that of the combinations";
            seen.note_as(ProblemCode::MissingVariants, &head.place(self.title), message, shelf);
        }
        if self.is_gross {
            let message = "the prices with tax are used: for those without tax, assign the columns yourself";
            seen.note(&head.place(self.price), message, shelf);
        } else {
            let message = "the prices are without tax, so active products become drafts too, or buyers could pay too \
                           little. If the prices of your shop include tax, add it to prices and sale prices. Then \
                           publish the products";
            seen.note_as(ProblemCode::NetPrices, &head.place(self.price), message, shelf);
        }
        let base = FinePrice::read(head, self.price, shelf)?;
        base.note_rounding(&head.place(self.price), shelf, seen);
        let discount = self.discounts.read(head, (!self.is_gross).then_some(base.millionths), shelf, seen);
        let sale = |price: FinePrice, cells: &Cells<'_>, shelf: &mut Shelf| {
            let discount = discount.as_ref()?;
            let place = CellPlace { row: cells.record.row, line: cells.record.line, ..head.place(discount.column) };
            price.sale(discount, &place, shelf)
        };
        match &self.combinations {
            Some(combinations) if !rows.is_empty() => {
                for cells in rows {
                    let found = self.combination(combinations, cells, base, &mut product, shelf, seen);
                    let found =
                        found.map(|(found, price)| ImportedVariant { sale: sale(price, cells, shelf), ..found });
                    product.variants.extend(found.ok());
                }
            }
            _ => {
                let price = base.rounded(&head.place(self.price), shelf, seen)?;
                let (on_hand, barcode) = (shelf.stock(head, self.stock), shelf.barcode(head, self.barcode));
                let model = ImportedVariant { on_hand, barcode, sale: sale(base, head, shelf), ..priced(head, price) };
                product.variants.push(variant(head, self.sku, &product, model, shelf)?);
            }
        }
        Ok(product)
    }
}

impl PrestaShop {
    /// Returns the variant of a row, and its price before rounding.
    fn combination(
        &self,
        columns: &Combinations,
        cells: &Cells<'_>,
        base: FinePrice,
        product: &mut ImportedProduct,
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<(ImportedVariant, FinePrice), Skipped> {
        let impact = cells.place(columns.impact);
        if columns.impact.is_none() {
            seen.note(&impact, "there is no column Impact on price: combinations cost what their product does", shelf);
        }
        let sum = base.plus(&impact, shelf)?;
        if self.is_gross && sum.millionths != base.millionths {
            let message = "the impact is without tax, and the price of the product is with tax: export the products \
                           with the column Price tax excluded";
            shelf.problems.skip(&impact, ProblemCode::InvalidAmount, message);
            return Err(Skipped);
        }
        let price = sum.rounded(&impact, shelf, seen)?;
        // The list has only the cover, whose position is not known.
        let pictures: &[String] = if self.is_list { &[] } else { &product.pictures };
        let model = ImportedVariant {
            picture: columns.picture(cells, pictures, shelf),
            options: columns.options(cells, &mut product.options, shelf)?,
            on_hand: shelf.stock(cells, columns.stock),
            barcode: shelf.barcode(cells, columns.barcode),
            ..priced(cells, price)
        };
        Ok((variant(cells, columns.sku, product, model, shelf)?, sum))
    }
}

/// A price with the six decimals that `PrestaShop` keeps, so that a sum is rounded only once.
#[derive(Clone, Copy)]
struct FinePrice {
    millionths: i128,
    currency: Currency,
    /// Number of decimals of a price in the shop.
    decimals: u32,
}

impl FinePrice {
    fn zero(currency: Currency, shelf: &Shelf) -> Self {
        let decimals = if shelf.terms.unit == AmountUnit::Major { currency.exponent() } else { 0 };
        Self { millionths: 0, currency, decimals }
    }

    /// Returns the millionths in the smallest amount of the currency.
    fn step(self) -> i128 {
        10_i128.pow(DECIMALS.saturating_sub(self.decimals))
    }

    fn read(cells: &Cells<'_>, column: Option<ColumnIndex>, shelf: &mut Shelf) -> Result<Self, Skipped> {
        let text = cells.text(column);
        let written = separate_currency(text);
        let currency = written.currency.or(shelf.terms.currency).filter(|currency| sign_fits(text, *currency));
        if let (Some(currency), Ok(fine @ 0..)) = (currency, parse_decimal(written.number, shelf.terms.mark, DECIMALS))
        {
            return Ok(Self { millionths: i128::from(fine), ..Self::zero(currency, shelf) });
        }
        let PriceTag(price) = shelf.required_price(cells, column, None)?;
        let zero = Self::zero(price.currency, shelf);
        Ok(Self { millionths: i128::from(price.minor) * zero.step(), ..zero })
    }

    /// Adds the amount in a cell, which can be empty or negative.
    fn plus(self, place: &CellPlace<'_>, shelf: &mut Shelf) -> Result<Self, Skipped> {
        let text = Some(unescape_code(place.value)).filter(|text| !text.is_empty()).unwrap_or("0");
        let mark = shelf.terms.mark;
        let parse = |decimals: u32| parse_decimal(text, mark, decimals).ok().map(i128::from);
        // A large amount has no room for six decimals.
        let Some(more) = parse(DECIMALS).or_else(|| Some(parse(self.decimals)? * self.step())) else {
            let message = format!("not a number with a decimal {} and up to six decimals", mark.name());
            shelf.problems.skip(place, ProblemCode::InvalidAmount, message);
            return Err(Skipped);
        };
        Ok(Self { millionths: self.millionths + more, ..self })
    }

    /// Returns the nearest price, unless it is negative or too large.
    fn tag(self) -> Option<PriceTag> {
        let step = self.step();
        let minor = i64::try_from((self.millionths + step / 2) / step).ok()?;
        (self.millionths >= 0 && minor <= AMOUNT_MINOR_MAX).then(|| PriceTag(Money::new(minor, self.currency)))
    }

    fn sale(self, discount: &Discount, place: &CellPlace<'_>, shelf: &mut Shelf) -> Option<SalePrice> {
        let usual = self.tag().filter(|usual| usual.0.minor > 0)?;
        let reduced = Self { millionths: discount.reduce(self.millionths), ..self };
        let Some(price) = reduced.tag().filter(|price| price.0.minor > 0) else {
            let message = "nothing would remain of the price: the discount is left out";
            shelf.problems.change(place, ProblemCode::InvalidAmount, message);
            return None;
        };
        let [from, until] = discount.days.clone();
        (price < usual).then_some(SalePrice { price, from, until })
    }

    fn rounded(self, place: &CellPlace<'_>, shelf: &mut Shelf, seen: &mut Seen) -> Result<PriceTag, Skipped> {
        let Some(price) = self.tag() else {
            shelf.problems.skip(place, ProblemCode::InvalidAmount, "the price would be negative or too large");
            return Err(Skipped);
        };
        self.note_rounding(place, shelf, seen);
        Ok(price)
    }

    fn note_rounding(self, place: &CellPlace<'_>, shelf: &mut Shelf, seen: &mut Seen) {
        if self.millionths % self.step() != 0 {
            let message = "prices with more decimals than the currency has are rounded, here and in later rows";
            seen.note_as(ProblemCode::AmountTooPrecise, place, message, shelf);
        }
    }
}
