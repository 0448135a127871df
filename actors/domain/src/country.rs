//! The formats of addresses and telephone numbers in each country.
//!
//! The data is that of Google's libaddressinput and libphonenumber, with regions from CLDR. The pages load
//! the same file, so that a form requests what the API requires.

use std::{collections::BTreeMap, sync::LazyLock};

use serde::Deserialize;

const DATA: &str = include_str!("../data/countries.json");
/// Maximum number of digits of a telephone number: 15 by E.164, and an extension.
const PHONE_DIGITS_MAX: usize = 20;
/// Minimum number of digits of a telephone number about whose country nothing is known.
const PHONE_DIGITS_MIN: usize = 4;

static COUNTRIES: LazyLock<BTreeMap<String, Country>> =
    LazyLock::new(|| serde_json::from_str(DATA).map(|file: CountryFile| file.countries).unwrap_or_default());

#[derive(Deserialize)]
struct CountryFile {
    countries: BTreeMap<String, Country>,
}

/// Fields have letters: `1` and `2` for the lines of the street, `D` for the district, `C` for the
/// city, `S` for the region and `Z` for the postal code. Only the pages read `region_kind`, which
/// says what the country calls its regions, unless they are provinces, and `postal_kind`, which
/// says what it calls its postal codes.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Country {
    /// The English name for parcels from abroad, in capital letters.
    pub name: String,
    /// Those of `D`, `S` and `Z` that the post uses.
    pub fields: String,
    /// Those of `C`, `S` and `Z` that the post needs.
    pub required: String,
    /// The lines of an address, with `%` before the letter of each field.
    pub layout: String,
    /// The layout for Latin letters, if it differs.
    pub latin_layout: Option<String>,
    /// Postal codes without separators: `9` is a digit, `A` a letter and `X` either.
    postal_shapes: Vec<String>,
    pub postal_example: String,
    pub calling_code: String,
    /// Digits of the shortest number, without the calling code.
    phone_digits_min: usize,
    /// Whether the post writes the code of a region instead of its name.
    pub abbreviates: bool,
    /// The code without the country, the name in Latin letters, and the local name if it differs.
    pub regions: Vec<Vec<String>>,
}

impl Country {
    pub fn of(code: &str) -> Option<&'static Self> {
        COUNTRIES.get(iso_code(code))
    }

    /// Whether a postal code has the right form, with or without separators and the country's letters.
    /// Its digits are not compared with a list, which would lack the newest codes.
    pub fn allows_postal_code(&self, text: &str) -> bool {
        let signs = |text: &str| text.chars().filter(|sign| sign.is_alphanumeric()).collect::<String>();
        let has_shape = |code: String| self.postal_shapes.iter().any(|shape| fits(shape, &code));
        let prefix_end = text.bytes().take(3).take_while(u8::is_ascii_alphabetic).count();
        let own_prefix: String = self.postal_example.chars().take_while(char::is_ascii_alphabetic).collect();
        self.postal_shapes.is_empty()
            || has_shape(signs(text))
            || has_shape(signs(&text[prefix_end..]))
            || (own_prefix.len() == 2 && has_shape(own_prefix + &signs(text)))
    }
}

/// Returns the code of ISO 3166-1 for a country that has another common one.
pub fn iso_code(code: &str) -> &str {
    match code {
        "EL" => "GR",
        "UK" => "GB",
        other => other,
    }
}

fn fits(shape: &str, code: &str) -> bool {
    let is_kind = |(kind, sign): (u8, u8)| match kind {
        b'9' => sign.is_ascii_digit(),
        b'A' => sign.is_ascii_alphabetic(),
        _ => sign.is_ascii_alphanumeric(),
    };
    shape.len() == code.len() && shape.bytes().zip(code.bytes()).all(is_kind)
}

/// Whether a telephone number can exist. One without a calling code belongs to `country`.
pub fn is_possible_phone(text: &str, country: &str) -> bool {
    let Some(start) = text.find(|sign: char| sign.is_ascii_digit()) else { return false };
    // A letter begins an extension or a remark.
    let digits: String =
        text[start..].chars().take_while(|sign| !sign.is_alphabetic()).filter(char::is_ascii_digit).collect();
    let fits_in = |country: &Country, national: &str| {
        // The data allows 7 digits in China, for services. Mobile numbers have 11, and marketplaces
        // add an extension.
        let is_chinese_mobile = country.calling_code == "86" && matches!(national.as_bytes(), [b'1', b'3'..=b'9', ..]);
        match is_chinese_mobile {
            true => national.len() == 11 || national.len() >= 14,
            false => national.len() >= country.phone_digits_min.max(PHONE_DIGITS_MIN),
        }
    };
    let is_long_enough = if text[..start].contains('+') {
        let mut called = COUNTRIES.values().filter(|one| !one.calling_code.is_empty());
        called.any(|one| digits.strip_prefix(one.calling_code.as_str()).is_some_and(|rest| fits_in(one, rest)))
    } else {
        Country::of(country).map_or(digits.len() >= PHONE_DIGITS_MIN, |one| fits_in(one, &digits))
    };
    is_long_enough && digits.len() <= PHONE_DIGITS_MAX && digits.bytes().any(|digit| digit != b'0')
}

/// Returns a mobile number in the form of E.164, so that all its spellings are equal. One without `+`
/// or `00` belongs to `home`.
pub fn mobile_number(text: &str, home: &str) -> Option<String> {
    let plain = text.replace([' ', '-', '.', '(', ')'], "");
    let (calling_code, national) = match plain.strip_prefix('+').or_else(|| plain.strip_prefix("00")) {
        Some(digits) => {
            let mut codes = COUNTRIES.values().map(|one| one.calling_code.as_str()).filter(|code| !code.is_empty());
            codes.find_map(|code| Some((code, digits.strip_prefix(code)?)))?
        }
        None => (Country::of(home)?.calling_code.as_str(), plain.as_str()),
    };
    // Removes the digit that is only dialled within the country.
    let national = match (calling_code, national.as_bytes()) {
        ("1", [b'1', ..]) => &national[1..],
        ("7", [b'8', rest @ ..]) if rest.len() == 10 => &national[1..],
        // In Côte d'Ivoire, Benin and the Congo it is part of the number.
        ("225" | "229" | "242", _) => national,
        _ => national.trim_start_matches('0'),
    };
    let number = format!("+{calling_code}{national}");
    let is_mobile = calling_code != "86" || (national.len() == 11 && national.starts_with('1'));
    let is_plain = national.bytes().all(|byte| byte.is_ascii_digit()) && number.len() <= "+".len() + 15;
    (is_mobile && is_plain && is_possible_phone(&number, home)).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_spellings_of_a_mobile_number_are_equal() {
        for (home, number, spellings) in [
            ("CN", "+8613800138000", ["138 0013 8000", "+86 138-0013-8000", "008613800138000"]),
            ("DE", "+491711234567", ["0171 1234567", "+49 (0)171 1234567", "0049 171 1234567"]),
            ("US", "+14155550123", ["(415) 555-0123", "1 415 555 0123", "+1.415.555.0123"]),
        ] {
            assert!(spellings.iter().all(|text| mobile_number(text, home).as_deref() == Some(number)), "{number}");
        }
        for wrong in ["", "+", "1380013800", "8613800138000", "13800138000,13900139000", "010 12345678", "电话"] {
            assert_eq!(mobile_number(wrong, "CN"), None, "{wrong}");
        }
    }

    #[test]
    fn every_country_allows_its_own_example() {
        assert_eq!(COUNTRIES.len(), 250);
        for (code, country) in &*COUNTRIES {
            assert!(country.allows_postal_code(&country.postal_example), "{code}");
            assert!(!country.required.contains('S') || !country.regions.is_empty(), "{code}");
        }
    }

    #[test]
    fn a_postal_code_is_allowed_in_every_spelling() {
        let allows = |(country, code): (&str, &str)| Country::of(country).unwrap().allows_postal_code(code);
        for case in [
            ("US", "22162-1010"),
            ("UK", "ec1y8sy"),
            ("GB", "BFPO 61"),
            ("DE", "D-10115"),
            ("PL", "00950"),
            ("LV", "1073"),
            ("NL", "1234 ab"),
            ("JP", "〒154-0023"),
            ("HK", "000000"),
            // woocommerce/woocommerce#29212, #19745, #23834 and #67459, woocommerce/woocommerce-blocks#8987
            ("AT", "A-6020"),
            ("DE", "DE-10115"),
            ("LT", "LT-10309"),
            ("LT", "10309"),
            ("IE", "D6W Y271"),
            ("IE", "d02x285"),
            ("NL", "3852GC"),
            ("LV", "LV-1050"),
            ("AL", "1001"),
            ("AF", "1001"),
            // Cimpress-MCP/postal-codes-js#60, saleor/saleor#4714
            ("LU", "L-4545"),
            ("US", "90001"),
        ] {
            assert!(allows(case), "{case:?}");
        }
        for case in
            [("US", "Albany"), ("DE", "1011"), ("DE", "101155"), ("GB", "12345"), ("NL", "1234"), ("LV", "ZZZZ")]
        {
            assert!(!allows(case), "{case:?}");
        }
    }

    /// btcpayserver/btcpayserver#5401, woocommerce/woocommerce#7859 and #19745
    #[test]
    fn region_and_postal_code_are_required_only_where_the_post_needs_them() {
        for (code, required) in [("US", "CSZ"), ("GB", "CZ"), ("IE", "C"), ("BE", "CZ"), ("SG", "Z")] {
            assert_eq!(Country::of(code).unwrap().required, required, "{code}");
        }
        assert!(!Country::of("HK").unwrap().required.contains('Z'));
    }

    #[test]
    fn a_telephone_number_needs_the_digits_of_its_country() {
        for (number, country) in [
            ("138 0000 1234", "CN"),
            ("13800001234-5678", "CN"),
            ("(0571) 8888-6666", "CN"),
            ("(+49) 30 123456", "CN"),
            ("030/123456", "DE"),
            ("212.555.0100 ext. 12", "US"),
            ("+683 4002", "US"),
        ] {
            assert!(is_possible_phone(number, country), "{number}");
        }
        for number in ["none", "x", "1390013", "+86 1390013", "139001380001", "+1 555 0100", "00000000000"] {
            assert!(!is_possible_phone(number, "CN"), "{number}");
        }
    }
}
