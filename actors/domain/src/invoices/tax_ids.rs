//! The formats of tax numbers. They are not looked up in a register.

use crate::typed::plain_code;

/// The numbers of digits that follow the prefixes of the EU's VAT ids, as VIES lists them.
const VAT_DIGITS: &[(&str, usize, usize)] = &[
    ("ATU", 8, 8),
    ("BE", 10, 10),
    ("BG", 9, 10),
    ("CZ", 8, 10),
    ("DE", 9, 9),
    ("DK", 8, 8),
    ("EE", 9, 9),
    ("EL", 9, 9),
    ("FI", 8, 8),
    ("HR", 11, 11),
    ("HU", 8, 8),
    ("IT", 11, 11),
    ("LT", 9, 12),
    ("LU", 8, 8),
    ("LV", 11, 11),
    ("MT", 8, 8),
    ("PL", 10, 10),
    ("PT", 9, 9),
    ("RO", 2, 10),
    ("SE", 12, 12),
    ("SI", 8, 8),
    ("SK", 10, 10),
];
/// The numbers of characters that follow the prefixes of the ids that also have letters.
const VAT_CHARACTERS: &[(&str, usize, usize)] =
    &[("CY", 9, 9), ("ES", 9, 9), ("FR", 11, 11), ("IE", 8, 9), ("NL", 12, 12), ("XI", 5, 12)];
/// The characters of a unified social credit code, in the order of their values (GB 32100-2015).
const CREDIT_CODE_SIGNS: &str = "0123456789ABCDEFGHJKLMNPQRTUWXY";

/// Returns capital letters and digits without the separators that people type.
fn compact(typed: &str) -> Option<String> {
    let text = plain_code(typed).replace([' ', '.', '-'], "").to_ascii_uppercase();
    text.bytes().all(|sign| sign.is_ascii_alphanumeric()).then_some(text)
}

/// Returns a VAT id as it is printed, if it has the format of the country with which it begins.
pub fn vat_id(typed: &str) -> Option<String> {
    let id = compact(typed)?;
    let rest_in = |formats: &[(&str, usize, usize)]| {
        let &(prefix, min, max) = formats.iter().find(|(prefix, ..)| id.starts_with(&prefix[..2]))?;
        Some(id.strip_prefix(prefix).filter(|rest| (min..=max).contains(&rest.len())))
    };
    let is_valid = match (rest_in(VAT_DIGITS), rest_in(VAT_CHARACTERS)) {
        (Some(rest), _) => rest.is_some_and(|rest| rest.bytes().all(|sign| sign.is_ascii_digit())),
        (None, Some(rest)) => rest.is_some(),
        (None, None) => (6..=20).contains(&id.len()) && id.starts_with(|sign: char| sign.is_ascii_alphabetic()),
    };
    (is_valid && id.contains(|sign: char| sign.is_ascii_digit())).then_some(id)
}

/// Returns a VAT id as registers have it, where Greece is `EL`. Commands keep the typed prefix.
pub fn official_vat_id(typed: &str) -> Option<String> {
    let id = vat_id(typed)?;
    id.strip_prefix("GR").and_then(|number| vat_id(&format!("EL{number}"))).or(Some(id))
}

pub fn issues_eu_vat_ids(country: &str) -> bool {
    country == "GR" || VAT_DIGITS.iter().chain(VAT_CHARACTERS).any(|(prefix, ..)| prefix[..2] == *country)
}

/// Whether nine digits, or twelve of a branch, have the check digits of the old or the new series.
/// Government departments and health authorities have none.
pub fn is_british_vat_number(number: &str) -> bool {
    if let [b'G', b'D', serial @ ..] | [b'H', b'A', serial @ ..] = number.as_bytes() {
        return serial.len() == 3 && serial.iter().all(u8::is_ascii_digit);
    }

    let digits: Vec<u32> = number.chars().filter_map(|sign| sign.to_digit(10)).collect();
    let sum: u32 = digits.iter().zip([8, 7, 6, 5, 4, 3, 2, 10, 1]).map(|(digit, weight)| digit * weight).sum();
    digits.len() == number.len() && [9, 12].contains(&digits.len()) && sum > 0 && [0, 42].contains(&(sum % 97))
}

/// Returns a 税号: a credit code with the right check character, or an older number of 15 or 20
/// characters, which has none.
pub fn chinese_tax_no(typed: &str) -> Option<String> {
    let number = compact(typed)?;
    if number.len() != 18 {
        return [15, 20].contains(&number.len()).then_some(number);
    }
    let (mut sum, mut weight) = (0_usize, 1_usize);
    for sign in number[..17].chars() {
        sum += CREDIT_CODE_SIGNS.find(sign)? * weight;
        weight = weight * 3 % 31;
    }
    (sum + CREDIT_CODE_SIGNS.find(&number[17..])?).is_multiple_of(31).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tax_ids_are_read_as_people_type_them_and_mistakes_are_found() {
        assert_eq!(vat_id(" de 123.456-789").as_deref(), Some("DE123456789"));
        assert_eq!(vat_id("gr 123456789").as_deref(), Some("GR123456789"));
        assert_eq!(official_vat_id("gr 123456789").as_deref(), Some("EL123456789"));
        for id in ["ATU12345678", "NL123456789B01", "FRXX123456789", "CHE-123.456.789 MWST", "T1234567890123"] {
            assert!(vat_id(id).is_some(), "{id}");
        }
        for id in ["", "DE12345678", "DE12345678X", "AT12345678", "123456789", "NL123456789", "<b>12345", "税号"] {
            assert_eq!(vat_id(id), None, "{id}");
        }
        assert_eq!(chinese_tax_no("９1350100 m000100y43").as_deref(), Some("91350100M000100Y43"));
        for number in ["91350100M000100Y44", "91350100MO00100Y43", "91350100M000100Y4"] {
            assert_eq!(chinese_tax_no(number), None, "{number}");
        }
    }
}
