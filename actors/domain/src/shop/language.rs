//! The tags of languages, and which languages a shop offers. Their texts are in `api/texts`.

use std::{
    cmp::Reverse,
    fmt,
    hash::{Hash, Hasher},
};

use schemars::JsonSchema;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{EnumAccess, Error, VariantAccess, Visitor},
};

/// The languages of release 0.8. Lists and messages between nodes have their positions.
const RELEASED_TAGS: [&str; 6] = ["en", "zh-CN", "de", "fr", "es", "ja"];
/// The position of all other languages.
const LATER: u8 = 6;

/// A BCP 47 tag in its canonical case. The languages of release 0.8 sort first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("examples" = ["en"]))]
pub struct ShopLanguage {
    position: u8,
    bytes: [u8; Self::BYTES_MAX],
    length: u8,
}

impl ShopLanguage {
    /// Maximum length of a tag, as RFC 5646, 4.4.1 recommends it.
    pub const BYTES_MAX: usize = 35;
    pub const INVALID: &str = "must be a language tag such as pt-BR";

    pub const ENGLISH: Self = Self::released(0);
    pub const CHINESE: Self = Self::released(1);
    pub const GERMAN: Self = Self::released(2);
    pub const FRENCH: Self = Self::released(3);
    pub const SPANISH: Self = Self::released(4);
    pub const JAPANESE: Self = Self::released(5);
    /// Nodes below feature level 9 can read only these.
    pub const RELEASED: [Self; 6] =
        [Self::ENGLISH, Self::CHINESE, Self::GERMAN, Self::FRENCH, Self::SPANISH, Self::JAPANESE];

    const fn released(position: u8) -> Self {
        Self::new(position, RELEASED_TAGS[position as usize])
    }

    const fn new(position: u8, tag: &str) -> Self {
        let mut bytes = [0; Self::BYTES_MAX];
        bytes.split_at_mut(tag.len()).0.copy_from_slice(tag.as_bytes());
        Self { position, bytes, length: tag.len() as u8 }
    }

    /// Reads a language with optional script, region and variants, such as `sr-Latn-RS`. A bare `zh`
    /// is refused, because it is the [`Self::code`] of `zh-CN`.
    pub fn parse(tag: &str) -> Option<Self> {
        if let Some(position) = RELEASED_TAGS.iter().position(|released| *released == tag) {
            return Some(Self::RELEASED[position]);
        }

        let all = |part: &[u8], is_allowed: fn(&u8) -> bool| part.iter().all(is_allowed);
        let mut parts = tag.split('-').map(str::as_bytes).peekable();
        parts.next_if(|language| matches!(language.len(), 2 | 3) && all(language, u8::is_ascii_lowercase))?;
        parts.next_if(|script| matches!(script, [b'A'..=b'Z', b'a'..=b'z', b'a'..=b'z', b'a'..=b'z']));
        parts.next_if(|region| matches!(region, [b'A'..=b'Z', b'A'..=b'Z'] | [b'0'..=b'9', b'0'..=b'9', b'0'..=b'9']));
        let is_variant = |part: &[u8]| {
            let has_length = matches!(part.len(), 5..=8) || matches!(part, [b'0'..=b'9', _, _, _]);
            let is_once = tag.split('-').filter(|other| other.as_bytes() == part).count() == 1;
            has_length && is_once && all(part, |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9'))
        };

        (tag.len() <= Self::BYTES_MAX && tag != "zh" && parts.all(is_variant)).then(|| Self::new(LATER, tag))
    }

    pub fn tag(&self) -> &str {
        match RELEASED_TAGS.get(usize::from(self.position)) {
            Some(tag) => tag,
            None => str::from_utf8(&self.bytes[..usize::from(self.length)]).expect("a tag is ASCII"),
        }
    }

    /// Returns the tag as addresses and cookies have it.
    pub fn code(&self) -> &str {
        if self.position == Self::CHINESE.position { "zh" } else { self.tag() }
    }

    /// Returns the position in [`Self::RELEASED`].
    pub fn released_position(&self) -> Option<u8> {
        (self.position < LATER).then_some(self.position)
    }

    /// Returns the best choice for a client's tag in any case, such as `de` for `DE_at`. It has the same
    /// language, and if possible the same Chinese characters, the most common subtags and the fewest others.
    pub fn nearest(wanted: &str, choices: impl Iterator<Item = Self>) -> Option<Self> {
        let has = |tag: &str, subtag: &str| subtags(tag).any(|part| part.eq_ignore_ascii_case(subtag));
        let is_traditional = |tag: &str| {
            has(tag, "zh") && !has(tag, "Hans") && ["Hant", "TW", "HK", "MO"].iter().any(|mark| has(tag, mark))
        };
        let closeness = |choice: &Self| {
            let common = subtags(choice.tag())
                .zip(subtags(wanted))
                .filter(|(own, other)| own.eq_ignore_ascii_case(other))
                .count();
            let has_same_characters = is_traditional(choice.tag()) == is_traditional(wanted);
            (has_same_characters, common, Reverse(subtags(choice.tag()).count()), Reverse(*choice))
        };

        let language = subtags(wanted).next()?;
        let related =
            choices.filter(|choice| subtags(choice.tag()).next().is_some_and(|own| own.eq_ignore_ascii_case(language)));
        related.max_by(|left, right| closeness(left).cmp(&closeness(right)))
    }

    /// Returns the language of most buyers in a country (ISO 3166-1), or else English. The Chinese
    /// texts are in simplified characters, so they are the default only in China. Never add a language:
    /// shops that have chosen none would change theirs.
    pub fn of_country(country: &str) -> Self {
        match country {
            "CN" => Self::CHINESE,
            "JP" => Self::JAPANESE,
            "AT" | "CH" | "DE" | "LI" => Self::GERMAN,
            "BF" | "BJ" | "BL" | "CD" | "CF" | "CG" | "CI" | "CM" | "DJ" | "FR" | "GA" | "GF" | "GN" | "GP" | "HT"
            | "LU" | "MC" | "MF" | "MG" | "ML" | "MQ" | "NC" | "NE" | "PF" | "PM" | "RE" | "SN" | "TD" | "TG"
            | "WF" | "YT" => Self::FRENCH,
            "AR" | "BO" | "CL" | "CO" | "CR" | "CU" | "DO" | "EC" | "ES" | "GQ" | "GT" | "HN" | "MX" | "NI" | "PA"
            | "PE" | "PR" | "PY" | "SV" | "UY" | "VE" => Self::SPANISH,
            _ => Self::ENGLISH,
        }
    }
}

fn subtags(tag: &str) -> impl Iterator<Item = &str> {
    tag.split(['-', '_']).take(ShopLanguage::BYTES_MAX)
}

impl Default for ShopLanguage {
    fn default() -> Self {
        Self::ENGLISH
    }
}

/// Pages hash it for each of their parts, so it omits the unused bytes.
impl Hash for ShopLanguage {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.tag().hash(hasher);
    }
}

impl fmt::Debug for ShopLanguage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.tag())
    }
}

/// JSON has the tag. Between nodes it is the enum of release 0.8, with one more variant.
impl Serialize for ShopLanguage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match RELEASED_TAGS.get(usize::from(self.position)) {
            Some(tag) => serializer.serialize_unit_variant("ShopLanguage", self.position.into(), tag),
            None if serializer.is_human_readable() => serializer.serialize_str(self.tag()),
            None => serializer.serialize_newtype_variant("ShopLanguage", LATER.into(), "Later", self.tag()),
        }
    }
}

impl<'de> Deserialize<'de> for ShopLanguage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(rename = "ShopLanguage")]
        enum SentLanguage {
            En,
            Zh,
            De,
            Fr,
            Es,
            Ja,
            Later(String),
        }

        let parsed = |tag: String| Self::parse(&tag).ok_or_else(|| D::Error::custom(Self::INVALID));
        if deserializer.is_human_readable() {
            return parsed(deserializer.deserialize_enum("ShopLanguage", &RELEASED_TAGS, VariantName)?);
        }
        Ok(match SentLanguage::deserialize(deserializer)? {
            SentLanguage::En => Self::ENGLISH,
            SentLanguage::Zh => Self::CHINESE,
            SentLanguage::De => Self::GERMAN,
            SentLanguage::Fr => Self::FRENCH,
            SentLanguage::Es => Self::SPANISH,
            SentLanguage::Ja => Self::JAPANESE,
            SentLanguage::Later(tag) => parsed(tag)?,
        })
    }
}

/// Reads a tag in each form that JSON has for an enum, as release 0.8 does.
struct VariantName;

impl<'de> Visitor<'de> for VariantName {
    type Value = String;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a language tag")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<String, A::Error> {
        let (name, variant) = access.variant()?;
        variant.unit_variant()?;
        Ok(name)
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
        let further = further.unwrap_or(&[ShopLanguage::ENGLISH, ShopLanguage::CHINESE]);
        let mut further: Vec<_> = further.iter().copied().filter(|one| *one != own).collect();
        further.sort_unstable();
        further.dedup();
        Self { own, further, country: country.to_owned() }
    }

    /// Returns each language once, the shop's own first.
    pub fn all(&self) -> impl Iterator<Item = ShopLanguage> {
        std::iter::once(self.own).chain(self.further.iter().copied())
    }

    pub fn are_several(&self) -> bool {
        !self.further.is_empty()
    }

    /// Returns the offered language that is nearest to a tag.
    pub fn named(&self, tag: &str) -> Option<ShopLanguage> {
        ShopLanguage::nearest(tag, self.all())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn languages_are_stored_as_their_tags() {
        for language in ShopLanguage::RELEASED {
            assert_eq!(serde_json::to_value(language).unwrap(), language.tag());
            assert_eq!(ShopLanguage::parse(language.tag()), Some(language));
        }
    }
}
