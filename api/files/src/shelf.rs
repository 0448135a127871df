//! Converts cells to values, and collects products and problems. All formats use it, so that the
//! same cell has the same meaning in each.

use std::collections::{BTreeMap, HashMap};

use agora_domain::{
    Currency, Money,
    catalogue::PRICE_CODE_CHARS_MAX,
    command::CODE_CHARS_MAX,
    sku::{ON_HAND_UNITS_MAX, QUANTITY_UNITS_MAX},
};
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64;

use crate::{
    amount::{AmountError, DecimalMark, narrow, parse_decimal, separate_currency, sign_fits, without_pieces},
    catalogue::{
        Catalogue, ImportedPrice, ImportedProduct, ImportedVariant, PriceTag, SalePrice, UNTAXED_CLASS, Visibility,
        yes_or_no,
    },
    copies::{Copies, ENTRY_BYTES},
    escape::{shorten, split_marked, unescape_code, unescape_text},
    markets::{MarketCurrencies, market_key},
    moments::Clock,
    price_lists::LISTED_PRICES_MAX,
    problem::{ProblemCode, Problems},
    table::{CellPlace, Cells, ColumnIndex, in_simplified},
};

/// The option that a product gets if only the codes of its variants differ.
pub const CODE_OPTION: &str = "SKU";
/// Maximum number of characters of a tag, and of the name or the value of an option or attribute.
pub const PROPERTY_CHARS_MAX: usize = 200;
/// Size in bytes up to which the handle of a product costs no more than the row of a variant.
const SHORT_HANDLE_BYTES: usize = 1_024;
/// Maximum weight of a unit: one tonne.
const WEIGHT_G_MAX: u64 = 1_000_000;

/// Whether amounts are in euros or in cents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum AmountUnit {
    #[default]
    Major,
    Minor,
}

/// The text is not the name of a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a unit: expected major (19.90 euros) or minor (1990 cents)")]
pub struct BadAmountUnit;

impl std::str::FromStr for AmountUnit {
    type Err = BadAmountUnit;

    fn from_str(text: &str) -> Result<Self, BadAmountUnit> {
        match text.trim().to_ascii_lowercase().as_str() {
            "major" => Ok(Self::Major),
            "minor" | "cents" => Ok(Self::Minor),
            _ => Err(BadAmountUnit),
        }
    }
}

/// How the numbers of a file are read.
#[derive(Clone, Copy, Debug)]
pub struct Terms {
    pub mark: DecimalMark,
    /// The currency of amounts that do not name one.
    pub currency: Option<Currency>,
    pub unit: AmountUnit,
}

/// Units of weight, in micrograms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WeightUnit(i128);

impl WeightUnit {
    pub const GRAM: Self = Self(1_000_000);

    /// Returns the unit that a name or the heading of a column contains.
    pub fn of(text: &str) -> Option<Self> {
        let words = text.split(|letter: char| !letter.is_alphanumeric());
        // Fluid ounces are a volume.
        words.take_while(|word| !matches!(*word, "fl" | "fluid")).find_map(|word| match word {
            "g" | "gram" | "grams" | "gramm" | "grammes" | "gramos" | "gr" | "grammi" | "グラム" | "克" | "г" => {
                Some(Self::GRAM)
            }
            "mg" => Some(Self(1_000)),
            "斤" | "市斤" | "jin" => Some(Self(500_000_000)),
            "kg" | "kilogram" | "kilograms" | "kilogramm" | "公斤" | "千克" | "kgs" | "kilo" | "キロ" | "кг" => {
                Some(Self(1_000_000_000))
            }
            "lb" | "lbs" | "pound" | "pounds" => Some(Self(453_592_370)),
            "oz" | "ounce" | "ounces" => Some(Self(28_349_523)),
            _ => None,
        })
    }
}

/// The row has a problem that was recorded, and is not imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Skipped;

/// Collects the contents of a file.
pub struct Shelf {
    pub terms: Terms,
    pub clock: Clock,
    pub problems: Problems,
    pub catalogue: Catalogue,
    pub copies: Copies,
    pub markets: MarketCurrencies,
    /// The name and the currency of each market that has prices, by its key.
    pub priced_markets: BTreeMap<String, (String, Currency)>,
    /// Whether the file contains codes exactly as they are, so that only apostrophes before formulas
    /// are removed.
    pub has_exact_codes: bool,
    /// Whether the product that is being read may have the codes of earlier products.
    pub may_share_codes: bool,
    /// Number of prices from [`Self::add_price`] that need a price list.
    listed_prices: usize,
    /// Codes of all variants so far, with the row of each.
    codes: HashMap<String, u64>,
    /// Hashes of the handle and of the options for which a code was returned, by the hash of the code.
    origins: HashMap<u64, [u64; 2]>,
}

impl Shelf {
    pub fn new(terms: Terms, clock: Clock) -> Self {
        Self {
            terms,
            clock,
            problems: Problems::default(),
            catalogue: Catalogue::default(),
            copies: Copies::default(),
            markets: MarketCurrencies::default(),
            priced_markets: BTreeMap::new(),
            has_exact_codes: false,
            may_share_codes: false,
            listed_prices: 0,
            codes: HashMap::new(),
            origins: HashMap::new(),
        }
    }

    /// Returns a text without the characters that an export added.
    pub fn text(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> String {
        let text = unescape_text(cells.text(column));
        if text.contains('\u{fffd}') {
            let message = "some characters cannot be read: choose another encoding, or correct the text";
            self.problems.keep(&cells.place(column), ProblemCode::TextDamaged, message);
        }
        text.to_owned()
    }

    /// Returns the yes or no of a cell, or `None` for an empty one. Another word is reported.
    pub fn flag(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<bool> {
        self.flag_or(cells, column, &[])
    }

    /// Returns the yes or no of a cell that may also have one of `words`, which are in lower case.
    pub fn flag_or(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>, words: &[(&str, bool)]) -> Option<bool> {
        let text = in_simplified(unescape_code(cells.text(column)).to_lowercase());
        let flag = words.iter().find(|(word, _)| *word == text).map(|(_, flag)| *flag).or_else(|| yes_or_no(&text));
        if flag.is_none() && !text.is_empty() {
            let message = "the word is not known: write yes or no. The cell counts as empty";
            self.problems.change(&cells.place(column), ProblemCode::UnknownWord, message);
        }
        flag
    }

    /// Returns a status, or `None` for an empty cell. An unknown word is reported and means a draft.
    pub fn status(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<Visibility> {
        let text = Some(cells.text(column)).filter(|text| !text.is_empty())?;
        Some(Visibility::of(text).unwrap_or_else(|| {
            let message = "the status is not known: write active, draft or archived. The product becomes a draft";
            self.problems.change(&cells.place(column), ProblemCode::UnknownWord, message);
            Visibility::Draft
        }))
    }

    /// Returns the currency that a cell names by code, sign or word, or `None` for an empty cell.
    ///
    /// # Errors
    /// When the cell is not understood, so that its price never gets the currency of the import.
    pub fn currency(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<Option<Currency>, Skipped> {
        let text = cells.text(column);
        if text.is_empty() {
            return Ok(None);
        }
        let code = text.to_ascii_uppercase().parse::<Currency>().ok();
        let written = separate_currency(text);
        let chosen = self.terms.currency.filter(|currency| sign_fits(text, *currency));
        let named = written.currency.or(chosen).filter(|_| written.number.is_empty());
        let Some(currency) = code.filter(|code| self.has_exact_codes || code.is_iso()).or(named) else {
            let message = "the currency is not known: write its code, such as EUR";
            self.problems.skip(&cells.place(column), ProblemCode::UnknownCurrency, message);
            return Err(Skipped);
        };
        Ok(Some(currency))
    }

    /// Returns the code of a tax class, or `None` for the standard one.
    pub fn tax_class(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<String> {
        let class = fit_text(one_line(&self.text(cells, column)).trim(), PRICE_CODE_CHARS_MAX);
        (!class.is_empty() && !class.eq_ignore_ascii_case("standard")).then_some(class)
    }

    /// Returns [`Self::tax_class`], unless the column `status` says that the goods are not taxed.
    pub fn taxed_class(
        &mut self,
        cells: &Cells<'_>,
        status: Option<ColumnIndex>,
        class: Option<ColumnIndex>,
    ) -> Option<String> {
        // With `shipping`, only the shipping is taxed.
        match self.flag_or(cells, status, &[("taxable", true), ("shipping", false), ("none", false)]) {
            Some(false) => Some(UNTAXED_CLASS.to_owned()),
            Some(true) | None => self.tax_class(cells, class),
        }
    }

    /// Reports a variant whose tax class is not that of its product, which has one for all.
    pub fn compare_tax_class(&mut self, product: &ImportedProduct, variant: &ImportedVariant, class: Option<&str>) {
        if class != product.tax_class.as_deref() {
            let place = CellPlace {
                row: variant.row,
                line: variant.line,
                column: "Tax class",
                value: class.unwrap_or_default(),
            };
            let used = product.tax_class.as_deref().unwrap_or("standard");
            let message = format!("all variants of a product have one tax class: {used} is used");
            self.problems.change(&place, ProblemCode::NotSupported, message);
        }
    }

    /// Returns a price, or `None` for an empty cell.
    ///
    /// # Errors
    /// When the cell is not a valid price.
    pub fn price(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<Option<PriceTag>, Skipped> {
        self.price_in(cells, column, None)
    }

    /// Returns a price whose currency another cell or the name of the column contains.
    ///
    /// # Errors
    /// When the cell is not a valid price.
    pub fn price_in(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        currency: Option<Currency>,
    ) -> Result<Option<PriceTag>, Skipped> {
        let place = cells.place(column);
        self.one_currency(&place, separate_currency(place.value).currency, currency)?;
        self.price_at(&place, currency)
    }

    /// Returns the currency of a price for which a file can name two.
    ///
    /// # Errors
    /// When they differ.
    pub fn one_currency(
        &mut self,
        place: &CellPlace<'_>,
        one: Option<Currency>,
        other: Option<Currency>,
    ) -> Result<Option<Currency>, Skipped> {
        if let Some((one, other)) = one.zip(other).filter(|(one, other)| one != other && !place.value.is_empty()) {
            let message = format!("the price is in both {one} and {other}: correct one of them");
            self.problems.skip(place, ProblemCode::UnknownCurrency, message);
            return Err(Skipped);
        }
        Ok(one.or(other))
    }

    /// Returns the price that is the value of `place`.
    ///
    /// # Errors
    /// When it is not a valid price.
    pub fn price_at(&mut self, place: &CellPlace<'_>, currency: Option<Currency>) -> Result<Option<PriceTag>, Skipped> {
        let text = place.value;
        if unescape_code(text).is_empty() {
            return Ok(None);
        }
        let written = separate_currency(text);
        let Some(currency) = written.currency.or(currency).or(self.terms.currency) else {
            let message = "the price has no currency: add it to the cell, or choose one for the import";
            self.problems.skip(place, ProblemCode::MissingCurrency, message);
            return Err(Skipped);
        };
        let has_other_sign = place.column.contains(['$', '¥', '￥']) && !sign_fits(place.column, currency);
        if has_other_sign || !sign_fits(text, currency) {
            let message =
                format!("the sign is not that of {currency}: write the code of the currency, or choose another one");
            self.problems.skip(place, ProblemCode::UnknownCurrency, message);
            return Err(Skipped);
        }
        let exponent = match self.terms.unit {
            AmountUnit::Major => currency.exponent(),
            AmountUnit::Minor => 0,
        };
        let mark = self.terms.mark;
        let (code, message) = match parse_decimal(written.number, mark, exponent) {
            Ok(minor) if minor >= 0 => return Ok(Some(PriceTag(Money::new(minor, currency)))),
            Ok(_) => (ProblemCode::InvalidAmount, "a price cannot be negative".to_owned()),
            Err(AmountError::Invalid) => {
                (ProblemCode::InvalidAmount, format!("not a number with a decimal {}", mark.name()))
            }
            Err(AmountError::TooPrecise) => {
                let message = match exponent {
                    0 => format!("{currency} has no decimals here"),
                    _ => format!("{currency} has {exponent} decimals: correct the price"),
                };
                (ProblemCode::AmountTooPrecise, message)
            }
            Err(AmountError::TooLarge) => (ProblemCode::InvalidAmount, "the price is too large".to_owned()),
        };
        self.problems.skip(place, code, message);
        Err(Skipped)
    }

    /// Returns the price for a market, or `None` for an empty cell.
    ///
    /// # Errors
    /// When the cell is not a valid price.
    pub fn market_price(&mut self, place: &CellPlace<'_>, market: &str) -> Result<Option<PriceTag>, Skipped> {
        if place.value.is_empty() {
            return Ok(None);
        }

        let key = market_key(market);
        let currency = self.markets.of(&key).or(self.terms.currency);
        if let Some(currency) = currency {
            self.priced_markets.entry(key).or_insert_with(|| (market.to_owned(), currency));
        }
        self.price_at(place, currency)
    }

    /// Returns the price that a variant must have.
    ///
    /// # Errors
    /// When the cell is empty or not a valid price.
    pub fn required_price(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        currency: Option<Currency>,
    ) -> Result<PriceTag, Skipped> {
        self.price_in(cells, column, currency)?.ok_or_else(|| {
            self.problems.skip(&cells.place(column), ProblemCode::MissingPrice, "the variant has no price");
            Skipped
        })
    }

    /// Returns a price that may be left out. An invalid one is reported and dropped.
    pub fn optional_price(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<PriceTag> {
        let currency = separate_currency(cells.text(column)).currency.or(self.terms.currency)?;
        self.optional_price_in(cells, column, currency)
    }

    /// Like [`Self::optional_price`], with the currency of a cell that names none.
    pub fn optional_price_in(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        currency: Currency,
    ) -> Option<PriceTag> {
        let text = cells.text(column);
        let written = separate_currency(text);
        let currency = written.currency.unwrap_or(currency);
        let exponent = if self.terms.unit == AmountUnit::Major { currency.exponent() } else { 0 };
        match parse_decimal(written.number, self.terms.mark, exponent) {
            Ok(minor) if minor > 0 => Some(PriceTag(Money::new(minor, currency))),
            Ok(_) => None,
            Err(_) if text.is_empty() => None,
            Err(_) => {
                self.problems.change(&cells.place(column), ProblemCode::InvalidAmount, "not a price: it is left out");
                None
            }
        }
    }

    /// Returns a sale price that is lower than `usual`, with the first and the last day of the sale.
    pub fn sale(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        dates: [&str; 2],
        usual: PriceTag,
    ) -> Option<SalePrice> {
        let price = self.optional_price(cells, column).filter(|sale| sale.0.minor < usual.0.minor)?;
        let [from, until] = self.sale_days(&cells.place(column), dates)?;
        Some(SalePrice { price, from, until })
    }

    /// Returns the first and the last day of the sale whose price is at `place`.
    /// Without a readable end the sale would never stop, so it is then reported and left out.
    pub fn sale_days(&mut self, place: &CellPlace<'_>, dates: [&str; 2]) -> Option<[Option<String>; 2]> {
        let days = dates.map(|text| self.clock.day(text));
        let is_unclear = dates.iter().zip(&days).any(|(text, day)| !text.is_empty() && day.is_none());
        let [from, until] = days;
        let is_never = from.as_ref().zip(until.as_ref()).is_some_and(|(from, until)| from > until);
        if is_unclear || is_never {
            let place = CellPlace { value: &dates.join(" / "), ..*place };
            let message = match is_never {
                true => "the sale ends before it begins: its price is left out",
                false => "write the days of the sale as 2026-12-31: its price is left out",
            };
            self.problems.change(&place, ProblemCode::InvalidDate, message);
            return None;
        }
        Some([from, until])
    }

    /// Returns the number of units from which on a price is valid: 1 for an empty cell, and `None` after
    /// a problem.
    pub fn min_quantity(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<u32> {
        let quantity = self.whole(cells.text(column)).map(|quantity| u32::try_from(quantity.unwrap_or(1)));
        match quantity {
            Ok(Ok(quantity)) if (1..=QUANTITY_UNITS_MAX).contains(&quantity) => Some(quantity),
            _ => {
                let message = format!("not a whole number from 1 to {QUANTITY_UNITS_MAX}: the price is left out");
                self.problems.skip(&cells.place(column), ProblemCode::InvalidNumber, message);
                None
            }
        }
    }

    /// Adds one of the many prices that a row can have.
    pub fn add_price(&mut self, price: ImportedPrice) {
        self.listed_prices += usize::from(price.list.is_some());
        let bytes = match &price.list {
            // One too many stays, so that the limit is reported.
            Some(_) if self.listed_prices > LISTED_PRICES_MAX + 1 => return,
            Some(name) => 2 * name.len(),
            None => 0,
        };
        self.copies.add(ENTRY_BYTES + bytes);
        self.catalogue.prices.push(price);
    }

    /// Limits the number of prices that need a price list.
    pub fn limit_listed_prices(&mut self) {
        let mut room = LISTED_PRICES_MAX;
        let mut first = None;
        let mut keep = |row: u64, line: u64| {
            if room == 0 {
                first.get_or_insert((row, line));
                return false;
            }
            room -= 1;
            true
        };
        for product in &mut self.catalogue.products {
            for (at, variant) in product.unpack().variants.iter().enumerate() {
                if variant.sale.is_some() && !keep(variant.row, variant.line) {
                    product.open().variants[at].sale = None;
                }
            }
            product.pack();
        }
        self.catalogue.prices.retain(|price| price.list.is_none() || keep(price.row, price.line));
        if let Some((row, line)) = first {
            let message = format!(
                "a file has at most {LISTED_PRICES_MAX} prices for sales, markets and quantities: the others are left out"
            );
            let place = CellPlace { row, line, column: "", value: "" };
            self.problems.change(&place, ProblemCode::TooManyPrices, message);
        }
    }

    /// Returns a whole number, which may be `5,0` or `5 pcs`. `None` means that the cell is empty.
    ///
    /// # Errors
    /// When the cell is not a whole number. The problem is not recorded.
    pub fn whole(&self, text: &str) -> Result<Option<i64>, Skipped> {
        let text = without_pieces(unescape_code(text));
        if text.is_empty() {
            return Ok(None);
        }
        let other = if self.terms.mark == DecimalMark::Point { DecimalMark::Comma } else { DecimalMark::Point };
        let number = match parse_decimal(text, self.terms.mark, 0) {
            Err(AmountError::Invalid) => parse_decimal(text, other, 0),
            number => number,
        };
        number.map(Some).map_err(|_| Skipped)
    }

    /// Returns the stock of a new variant: negative stock becomes 0.
    pub fn stock(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<u64> {
        let number = self.whole(cells.text(column));
        match number.map(|number| number.map(u64::try_from)) {
            Ok(None) => None,
            Ok(Some(Ok(units))) if units <= u64::from(QUANTITY_UNITS_MAX) => Some(units),
            Ok(Some(Err(_))) => {
                let message = "stock cannot be negative: it is set to 0";
                self.problems.change(&cells.place(column), ProblemCode::NegativeStock, message);
                Some(0)
            }
            Ok(Some(Ok(_))) | Err(Skipped) => {
                let message = format!("not a whole number of up to {QUANTITY_UNITS_MAX} units: the stock is left out");
                self.problems.change(&cells.place(column), ProblemCode::InvalidNumber, message);
                None
            }
        }
    }

    /// Returns the new stock of an existing SKU. `None` means no change.
    ///
    /// # Errors
    /// When the cell is not a possible stock.
    pub fn new_stock(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<Option<u64>, Skipped> {
        let (code, message) = match self.whole(cells.text(column)) {
            Ok(None) => return Ok(None),
            Ok(Some(_)) if unescape_code(cells.text(column)).starts_with(['+', '＋']) => {
                (ProblemCode::InvalidNumber, "a plus may mean more units: write the whole new stock without it")
            }
            Ok(Some(units)) if units < 0 => (ProblemCode::NegativeStock, "stock cannot be negative: it stays as it is"),
            Ok(Some(units)) if units.unsigned_abs() <= ON_HAND_UNITS_MAX => return Ok(Some(units.unsigned_abs())),
            Ok(Some(_)) | Err(Skipped) => (ProblemCode::InvalidNumber, "not a whole number of units"),
        };
        self.problems.skip(&cells.place(column), code, message);
        Err(Skipped)
    }

    fn code_text<'a>(&self, cells: &Cells<'a>, column: Option<ColumnIndex>) -> &'a str {
        let text = cells.text(column);
        if self.has_exact_codes { unescape_text(text) } else { unescape_code(text) }
    }

    /// Returns a barcode. One that a spreadsheet has turned into a rounded number is lost.
    pub fn barcode(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<String> {
        let text = self.code_text(cells, column);
        if is_rounded(text) {
            let message = "a spreadsheet has rounded the barcode, and its digits are lost: it is left empty";
            self.problems.change(&cells.place(column), ProblemCode::BarcodeDamaged, message);
            return None;
        }
        let mut barcode = one_line(&narrow(text));
        if !self.has_exact_codes {
            // Programs that took the column for numbers add a decimal.
            let digits = barcode.strip_suffix(".0").filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()));
            barcode.truncate(if is_placeholder(&barcode) { 0 } else { digits.unwrap_or(&barcode).len() });
        }
        if barcode.chars().count() > CODE_CHARS_MAX {
            let message = format!("a barcode has at most {CODE_CHARS_MAX} characters: it is left empty");
            self.problems.change(&cells.place(column), ProblemCode::TextTooLong, message);
            return None;
        }
        (!barcode.is_empty()).then_some(barcode)
    }

    /// Returns a weight in whole grams. Zero means that the weight is unknown. `unit` is that of the
    /// column, for cells that name none.
    pub fn weight_g(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>, unit: WeightUnit) -> Option<u64> {
        self.weight_in(cells, column, Some(unit))
    }

    /// Like [`Self::weight_g`]. Without `unit`, the cell has to name one.
    pub fn weight_in(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        unit: Option<WeightUnit>,
    ) -> Option<u64> {
        let text = unescape_code(cells.text(column));
        if text.is_empty() {
            return None;
        }
        let number =
            text.trim_end_matches(|letter: char| letter.is_alphabetic() || letter.is_whitespace() || letter == '.');
        let unit = match text[number.len()..].trim_matches('.').trim() {
            "" => unit,
            written => WeightUnit::of(&written.to_lowercase()),
        };
        // Six decimals are enough for a gram in every unit.
        let mark = if self.terms.mark == DecimalMark::Point { '.' } else { ',' };
        let end = number.find(mark).map_or(number.len(), |at| number.len().min(at + 7));
        let is_plain = number.get(end..).is_some_and(|rest| rest.bytes().all(|byte| byte.is_ascii_digit()));
        let millionths = parse_decimal(if is_plain { &number[..end] } else { number }, self.terms.mark, 6).ok();
        let grams = millionths.filter(|millionths| *millionths >= 0).zip(unit).and_then(|(millionths, unit)| {
            u64::try_from((i128::from(millionths) * unit.0 + 500_000_000_000) / 1_000_000_000_000).ok()
        });
        let grams = grams.filter(|grams| *grams <= WEIGHT_G_MAX);
        if grams.is_none() {
            let message = "not a weight of up to 1000 kg, in g, kg, lb or oz: it is left out";
            self.problems.change(&cells.place(column), ProblemCode::InvalidNumber, message);
        }
        grams.filter(|grams| *grams > 0)
    }

    /// Returns the code of a SKU, or an empty text.
    pub fn code(&mut self, cells: &Cells<'_>, column: Option<ColumnIndex>) -> String {
        let text = self.code_text(cells, column);
        let code = fit_code(&one_line(text));
        if code != text {
            let message = format!("a code is one line of at most {CODE_CHARS_MAX} characters: {code} is used");
            self.problems.change(&cells.place(column), ProblemCode::CodeChanged, message);
        } else if is_rounded(text) {
            let message = "looks like a number that a spreadsheet has rounded: check the code";
            self.problems.keep(&cells.place(column), ProblemCode::CodeDamaged, message);
        }
        code
    }

    /// Returns the code of a variant, or one that is made from `handle` and options. Variants of one
    /// product that share a code, and those whose made codes are alike, get an ending of their own.
    ///
    /// # Errors
    /// When an earlier row is the same variant, or another product has the given code and may not share it.
    pub fn variant_code(
        &mut self,
        cells: &Cells<'_>,
        column: Option<ColumnIndex>,
        handle: &str,
        options: &[String],
    ) -> Result<String, Skipped> {
        if !self.copies.add(handle.len().saturating_sub(SHORT_HANDLE_BYTES)) {
            return Err(Skipped);
        }
        let given = self.code(cells, column);
        let mut code = if given.is_empty() { generated_code(handle, options) } else { given.clone() };
        if code.is_empty() {
            self.problems.skip(&cells.place(column), ProblemCode::MissingSku, "the row has no SKU");
            return Err(Skipped);
        }
        let hash = |text: &str| xxh3_64(text.as_bytes());
        let origin = origin_of(handle, options);
        self.catalogue.may_share_codes |= self.may_share_codes;
        let earlier = self.origins.get(&hash(&code)).filter(|_| !self.is_free(&code));
        let may_share = given.is_empty() || self.may_share_codes;
        let is_shared = earlier.is_some_and(|earlier| *earlier != origin && (may_share || earlier[0] == origin[0]));
        if is_shared {
            code = with_ending(&code, handle, options);
        }
        if let Some(first) = self.codes.get(&code) {
            let message = match given.as_str() {
                "" => format!("row {first} is the same variant of the same product"),
                _ => format!("row {first} has the same SKU already"),
            };
            self.problems.skip(&cells.place(column), ProblemCode::DuplicateSku, message);
            return Err(Skipped);
        }
        if given.is_empty() {
            let message = format!("the variant has no SKU: {code} is used");
            self.problems.change(&cells.place(column), ProblemCode::MissingSku, message);
        } else if let Some(first) = self.codes.get(&given) {
            let message = format!("row {first} has the same SKU: {code} is used");
            self.problems.change(&cells.place(column), ProblemCode::DuplicateSku, message);
        }
        self.origins.insert(hash(&code), origin);
        Ok(code)
    }

    /// Returns a code for one of several variants that a row with `code` stands for.
    pub fn derived_code(&self, code: &str, values: &[String]) -> String {
        let values = values.join(" ");
        let plain = fit_code(&format!("{code}-{}", slug(&values)));
        if self.is_free(&plain) {
            plain
        } else {
            fit_code(&format!("{plain}-{:06x}", xxh3_64(values.as_bytes()) >> 40))
        }
    }

    /// Returns whether no variant has this code yet.
    pub fn is_free(&self, sku_code: &str) -> bool {
        !self.codes.contains_key(sku_code)
    }

    /// Reserves the code of a variant that is imported.
    pub fn claim(&mut self, variant: &ImportedVariant) {
        self.codes.insert(variant.sku_code.clone(), variant.row);
    }
}

fn origin_of(handle: &str, options: &[String]) -> [u64; 2] {
    [xxh3_64(handle.as_bytes()), xxh3_64(options.join("\n").as_bytes())]
}

/// Returns the code that a variant gets if an earlier one has `code`.
pub fn with_ending(code: &str, handle: &str, options: &[String]) -> String {
    let [product, variant] = origin_of(handle, options);
    fit_code(&format!("{code}-{:06x}", (product.rotate_left(1) ^ variant) >> 40))
}

/// Returns whether a cell for a code says that there is none.
pub fn is_placeholder(text: &str) -> bool {
    let words = "0|-|--|–|—|/|n/a|na|none|nan|tbd|pending|unknown|keine|folgt|offen|aucun|ninguno|nessuno|无|暂无|なし";
    words.split('|').any(|word| word.eq_ignore_ascii_case(text))
}

/// Returns whether a spreadsheet has changed a long number to a form such as `9.52E+12`.
pub fn is_rounded(text: &str) -> bool {
    let Some((number, power)) = text.split_once(['E', 'e']) else { return false };
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_number = number.split_once(['.', ',']).map_or(digits(number), |(whole, rest)| digits(whole) && digits(rest));
    is_number && power.strip_prefix('+').is_some_and(digits)
}

/// Replaces line breaks and other control characters by blanks.
pub fn one_line(text: &str) -> String {
    if !text.contains(char::is_control) {
        return text.to_owned();
    }
    text.split(|letter: char| letter.is_control() || letter == ' ')
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Shortens a code that is too long. Its end becomes a hash, so that different codes stay different.
fn fit_code(code: &str) -> String {
    fit_text(code, CODE_CHARS_MAX)
}

pub fn fit_text(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        return text.to_owned();
    }
    let start: String = text.chars().take(chars_max - 17).collect();
    format!("{start}-{:016x}", xxh3_64(text.as_bytes()))
}

/// Returns the code of a variant that has none. It is the same for every import of the same variant.
pub fn generated_code(handle: &str, options: &[String]) -> String {
    let parts = std::iter::once(handle).chain(options.iter().map(String::as_str));
    let parts = parts.map(slug).filter(|part| !part.is_empty());
    fit_code(&parts.collect::<Vec<_>>().join("-"))
}

/// Returns a text in lower case, with `-` between its words.
pub fn slug(text: &str) -> String {
    let text = text.to_lowercase();
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-")
}

/// Divides a list at commas. A comma inside a value is written as `\,`.
pub fn split_list(text: &str) -> Vec<String> {
    let mut items = split_marked(text, ',');
    items.retain(|item| !item.is_empty());
    items
}

/// Returns the items of a cell that contains a list.
pub fn list(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Vec<String> {
    split_list(unescape_text(cells.text(column)))
}

/// Returns the text of a cell, or `None` for an empty one.
pub fn filled(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<String> {
    Some(cells.text(column)).filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Returns the beginning that all titles of a product's variants have in common.
pub fn common_title(first: &str, second: &str) -> String {
    let same = first.char_indices().zip(second.chars()).take_while(|((_, a), b)| a == b).last();
    let end = same.map_or(0, |((at, letter), _)| at + letter.len_utf8());
    let is_cut = |text: &str| text[end..].starts_with(char::is_alphanumeric);
    let mut title = &first[..end];
    if is_cut(first) || is_cut(second) {
        title = title.trim_end_matches(char::is_alphanumeric);
    }
    let title = title.trim_end_matches(|letter: char| letter.is_whitespace() || ",-–—|/(:;".contains(letter));
    if title.is_empty() { shorten(first, 200) } else { title.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_of_variants_without_one_are_stable_and_short() {
        let options = ["Blue & white".to_owned(), "S".to_owned()];
        assert_eq!(generated_code("linen-shirt", &options), "linen-shirt-blue-white-s");
        assert_eq!(generated_code("龙井", &[]), "龙井");
        let long = generated_code(&"x".repeat(90), &options);
        assert_eq!(long.chars().count(), CODE_CHARS_MAX);
        assert_ne!(long, generated_code(&"x".repeat(91), &options));
    }

    #[test]
    fn rounded_numbers_are_recognised() {
        for text in ["9.52123E+12", "9,52E+12", "4E+12"] {
            assert!(is_rounded(text), "{text}");
        }
        for text in ["9521234000013", "LS-E+1", "E+12", "12E", "1E4", ""] {
            assert!(!is_rounded(text), "{text}");
        }
    }

    #[test]
    fn lists_and_titles_are_divided_at_the_right_place() {
        assert_eq!(split_list(r"Blau\, hell, Weiß,,"), ["Blau, hell", "Weiß"]);
        assert_eq!(common_title("Tee & Co., S", "Tee & Co., M"), "Tee & Co.");
        assert_eq!(common_title("Tee Small", "Tee Smart"), "Tee");
        assert_eq!(common_title("Red", "Blue"), "Red");
        assert_eq!(common_title("Cup", "Cup"), "Cup");
    }
}
