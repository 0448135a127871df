//! A `language.json`. Its amounts follow Unicode CLDR 48, as browsers do, so that the catalogue agrees
//! with the cart.

use std::collections::{BTreeMap, BTreeSet};

use agora_domain::shop::ShopLanguage;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A table of plurals lists the numbers below this one. Larger ones count as 100 + n mod 100.
pub const PLURAL_NUMBERS: u64 = 200;

/// A text that lacks a category uses the last one that it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum Plural {
    Zero,
    One,
    Two,
    Few,
    Many,
    Other,
}

impl Plural {
    /// In the order of the variants.
    pub const NAMES: [&str; 6] = ["zero", "one", "two", "few", "many", "other"];
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LanguageFacts {
    pub name: String,
    pub short_name: Option<String>,
    pub parent: Option<ShopLanguage>,
    pub formats: LanguageFormats,
    pub plurals: BTreeMap<Plural, BTreeSet<u64>>,
    pub offered_by_default: bool,
    pub manual: Option<String>,
    pub plain_order_button: bool,
    #[serde(skip_serializing)]
    pub point_without_euro: bool,
    #[serde(skip_serializing)]
    pub regions: Vec<RegionFormats>,
    #[serde(skip_serializing)]
    pub countries: Vec<String>,
    #[serde(skip_serializing)]
    pub country_names: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LanguageFormats {
    /// Separates thousands.
    #[schemars(extend("examples" = ["."]))]
    pub group: char,
    /// Minimum number of whole digits with a separator.
    pub grouped_digits_min: u8,
    /// Stands before the fraction.
    #[schemars(extend("examples" = [","]))]
    pub decimal: char,
    /// The place of the currency's symbol.
    pub symbol: SymbolPlace,
    /// A pattern with `%Y`, `%m`, `%d`, `%H` and `%M`.
    #[schemars(length(min = 1, max = Self::TIME_CHARS_MAX), extend("examples" = ["%d.%m.%Y, %H:%M"]))]
    pub time: String,
    /// Stands between a label and its value.
    #[schemars(length(min = 1, max = Self::SEPARATOR_CHARS_MAX), extend("examples" = [": "]))]
    pub colon: String,
    /// Stands between the items of a list.
    #[schemars(length(min = 1, max = Self::SEPARATOR_CHARS_MAX), extend("examples" = [", "]))]
    pub comma: String,
}

impl LanguageFormats {
    /// Maximum length of the pattern of times, in characters.
    pub const TIME_CHARS_MAX: usize = 60;
    /// Maximum length of `colon` and `comma`, in characters.
    pub const SEPARATOR_CHARS_MAX: usize = 4;
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RegionFormats {
    /// The tag with which scripts write amounts.
    pub locale: String,
    countries: Vec<String>,
    group: char,
    decimal: char,
    symbol: SymbolPlace,
}

/// How amounts are written in a language and a country.
#[derive(Clone, Copy, Debug)]
pub struct AmountFormat {
    /// Separates thousands.
    pub group: char,
    /// Minimum number of whole digits with a separator.
    pub grouped_digits_min: u8,
    pub decimal: char,
    pub symbol: SymbolPlace,
}

/// The place of a currency's symbol beside the number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum SymbolPlace {
    #[default]
    Before,
    BeforeWithSpace,
    After,
}

impl LanguageFacts {
    pub fn region(&self, country: &str) -> Option<&RegionFormats> {
        self.regions.iter().find(|region| region.countries.iter().any(|code| code == country))
    }

    pub fn amounts(&self, country: &str) -> AmountFormat {
        if let Some(&RegionFormats { group, decimal, symbol, .. }) = self.region(country) {
            return AmountFormat { group, grouped_digits_min: 4, decimal, symbol };
        }
        let LanguageFormats { group, grouped_digits_min, decimal, symbol, .. } = self.formats;
        AmountFormat { group, grouped_digits_min, decimal, symbol }
    }

    pub fn plural_of(&self, number: u64) -> Plural {
        let listed = if number < PLURAL_NUMBERS { number } else { 100 + number % 100 };
        let found = self.plurals.iter().find(|(_, numbers)| numbers.contains(&listed));
        found.map_or(Plural::Other, |(category, _)| *category)
    }
}
