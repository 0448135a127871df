//! The languages of the storefront, and which of them a shop offers.

use serde::{Deserialize, Serialize};

/// Sent between nodes: append only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShopLanguage {
    #[default]
    #[serde(rename = "en")]
    English,
    #[serde(rename = "zh-CN")]
    Chinese,
    #[serde(rename = "de")]
    German,
    #[serde(rename = "fr")]
    French,
    #[serde(rename = "es")]
    Spanish,
    #[serde(rename = "ja")]
    Japanese,
}

impl ShopLanguage {
    pub const ALL: [Self; 6] =
        [Self::English, Self::Chinese, Self::German, Self::French, Self::Spanish, Self::Japanese];
    /// The names in the API and in HTML (BCP 47), in the order of the variants.
    pub const TAGS: &[&str] = &["en", "zh-CN", "de", "fr", "es", "ja"];

    pub fn tag(self) -> &'static str {
        Self::TAGS[self as usize]
    }

    /// Returns the language of a tag in any case and with any region, such as `de-AT`.
    pub fn of_tag(tag: &str) -> Option<Self> {
        let wanted = tag.split(['-', '_']).next()?;
        Self::ALL.into_iter().find(|language| language.code().eq_ignore_ascii_case(wanted))
    }

    /// Returns the tag without its region.
    pub fn code(self) -> &'static str {
        &self.tag()[..2]
    }

    /// Returns the language of most buyers in a country (ISO 3166-1), or else English. The Chinese
    /// texts are in simplified characters, so they are the default only in China.
    pub fn of_country(country: &str) -> Self {
        match country {
            "CN" => Self::Chinese,
            "JP" => Self::Japanese,
            "AT" | "CH" | "DE" | "LI" => Self::German,
            "BF" | "BJ" | "BL" | "CD" | "CF" | "CG" | "CI" | "CM" | "DJ" | "FR" | "GA" | "GF" | "GN" | "GP" | "HT"
            | "LU" | "MC" | "MF" | "MG" | "ML" | "MQ" | "NC" | "NE" | "PF" | "PM" | "RE" | "SN" | "TD" | "TG"
            | "WF" | "YT" => Self::French,
            "AR" | "BO" | "CL" | "CO" | "CR" | "CU" | "DO" | "EC" | "ES" | "GQ" | "GT" | "HN" | "MX" | "NI" | "PA"
            | "PE" | "PR" | "PY" | "SV" | "UY" | "VE" => Self::Spanish,
            _ => Self::English,
        }
    }
}

/// The languages in which buyers can read a shop.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OfferedLanguages {
    /// The language for buyers who want none of the others.
    pub own: ShopLanguage,
    further: Vec<ShopLanguage>,
    /// The shop's country, on which the formats of a language depend.
    pub country: String,
}

impl OfferedLanguages {
    /// Without settings, a shop has the language of its country, and offers English and Chinese as
    /// release 0.7 does.
    pub fn new(own: Option<ShopLanguage>, further: Option<&[ShopLanguage]>, country: &str) -> Self {
        let own = own.unwrap_or_else(|| ShopLanguage::of_country(country));
        let further = further.unwrap_or(&[ShopLanguage::English, ShopLanguage::Chinese]);
        let further = ShopLanguage::ALL.into_iter().filter(|one| *one != own && further.contains(one)).collect();
        Self { own, further, country: country.to_owned() }
    }

    /// Returns each language once, the shop's own first.
    pub fn all(&self) -> impl Iterator<Item = ShopLanguage> {
        std::iter::once(self.own).chain(self.further.iter().copied())
    }

    pub fn are_several(&self) -> bool {
        !self.further.is_empty()
    }

    /// Returns the language of a tag, if it is offered.
    pub fn named(&self, tag: &str) -> Option<ShopLanguage> {
        ShopLanguage::of_tag(tag).filter(|named| self.all().any(|offered| offered == *named))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn languages_are_stored_as_their_tags() {
        for language in ShopLanguage::ALL {
            assert_eq!(serde_json::to_value(language).unwrap(), language.tag());
            assert_eq!(ShopLanguage::of_tag(language.tag()), Some(language));
        }
    }
}
