//! How amounts and times are written in a language and a country. The amounts follow Unicode CLDR 48,
//! as browsers do, so that the catalogue agrees with the cart.

use agora_domain::shop::ShopLanguage;

#[derive(Clone, Copy, Debug)]
pub struct LocalFormats {
    /// The language with a region, for the scripts, if the region has formats of its own.
    pub locale: Option<&'static str>,
    /// Separates thousands.
    pub group: char,
    /// Minimum number of whole digits with a separator.
    pub grouped_digits_min: u8,
    pub decimal: char,
    pub symbol: SymbolPlace,
    /// A pattern of `strftime`.
    pub time: &'static str,
}

/// The place of a currency's symbol beside the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SymbolPlace {
    Before,
    BeforeWithSpace,
    After,
}

impl LocalFormats {
    pub fn new(language: ShopLanguage, country: &str) -> Self {
        use SymbolPlace::{After, Before, BeforeWithSpace};
        let (locale, group, decimal, symbol) = match (language, country) {
            (ShopLanguage::English | ShopLanguage::Chinese | ShopLanguage::Japanese, _) => (None, ',', '.', Before),
            (ShopLanguage::German, "AT") => (Some("de-AT"), '.', ',', BeforeWithSpace),
            (ShopLanguage::German, "CH" | "LI") => (Some("de-CH"), '\'', '.', BeforeWithSpace),
            (ShopLanguage::French, "CA") => (Some("fr-CA"), '\u{a0}', ',', After),
            (ShopLanguage::French, "CH") => (Some("fr-CH"), '\u{202f}', '.', After),
            (ShopLanguage::French, _) => (None, '\u{202f}', ',', After),
            (ShopLanguage::Spanish, "AR" | "CO" | "PY" | "UY") => (Some("es-AR"), '.', ',', BeforeWithSpace),
            (ShopLanguage::Spanish, "BO" | "CL" | "EC" | "VE") => (Some("es-BO"), '.', ',', Before),
            (ShopLanguage::Spanish, "CR") => (Some("es-CR"), '\u{a0}', ',', Before),
            (ShopLanguage::Spanish, "PE") => (Some("es-PE"), ',', '.', BeforeWithSpace),
            (ShopLanguage::Spanish, "CU" | "DO" | "GT" | "HN" | "MX" | "NI" | "PA" | "PR" | "SV" | "US") => {
                (Some("es-MX"), ',', '.', Before)
            }
            (ShopLanguage::German | ShopLanguage::Spanish, _) => (None, '.', ',', After),
        };
        let time = match language {
            ShopLanguage::English | ShopLanguage::Chinese => "%Y-%m-%d %H:%M",
            ShopLanguage::German => "%d.%m.%Y, %H:%M",
            ShopLanguage::French | ShopLanguage::Spanish => "%d/%m/%Y %H:%M",
            ShopLanguage::Japanese => "%Y/%m/%d %H:%M",
        };
        let grouped_digits_min = if language == ShopLanguage::Spanish && locale.is_none() { 5 } else { 4 };
        Self { locale, group, grouped_digits_min, decimal, symbol, time }
    }
}
