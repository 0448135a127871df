//! A sender or a recipient in the form that SF Express expects.

use agora_domain::address::Address;
use serde_json::{Value, json};

/// The last characters of the official names of cities and prefectures.
const CITY_ENDINGS: [&str; 4] = ["市", "自治州", "地区", "盟"];

pub fn contact(kind: u8, address: &Address) -> Value {
    let province = address.chinese_province().unwrap_or_default();
    // SF Express recognises only official names. Without them, it finds the place in the whole text.
    let is_official = !province.is_empty() && CITY_ENDINGS.iter().any(|ending| address.city.ends_with(ending));
    let (county, text) = match is_official {
        true => (address.district.as_str(), format!("{} {}", address.line1, address.line2)),
        false => ("", place_text(address)),
    };
    let contact = json!({
        "contactType": kind,
        "contact": address.name,
        "tel": domestic_phone(&address.phone),
        "country": "CN",
        "province": province,
        "city": address.city,
        "county": county,
        "address": text.trim(),
    });
    with_company(contact, address)
}

/// Returns the place in one line, without the postal code and the company.
pub fn place_text(address: &Address) -> String {
    Address { postal_code: String::new(), company: String::new(), ..address.clone() }.lines().join(" ")
}

pub fn with_company(mut contact: Value, address: &Address) -> Value {
    if !address.company.is_empty() {
        contact["company"] = address.company.as_str().into();
    }
    contact
}

/// Returns a number as it is dialled within China. A hyphen stays where it may precede an extension.
pub fn domestic_phone(typed: &str) -> String {
    let narrow = |letter: char| match letter {
        '！'..='～' => char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter),
        _ => letter,
    };
    let number: String = typed.chars().map(narrow).filter(|c| c.is_ascii_digit() || matches!(c, '+' | '-')).collect();
    let abroad = ["+86", "0086"].into_iter().find_map(|prefix| number.strip_prefix(prefix));
    let rest = abroad.unwrap_or(&number).trim_matches(['+', '-']);
    let digits = rest.replace('-', "");
    let is_mobile = |digits: &str| digits.len() == 11 && digits.starts_with('1');
    if let Some(mobile) =
        [Some(digits.as_str()), digits.strip_prefix("86")].into_iter().flatten().find(|d| is_mobile(d))
    {
        return mobile.to_owned();
    }
    // The international form of a landline omits the 0 before its area code.
    let has_area_code = !["0", "400", "800"].iter().any(|start| rest.starts_with(start))
        && !rest.split('-').next().is_some_and(is_mobile);
    if abroad.is_some() && has_area_code { format!("0{rest}") } else { rest.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    // gabrielbull/php-ups-api#233
    #[test]
    fn the_second_line_is_in_the_address_and_the_company_beside_it() {
        let [country, line1, line2, company] = ["CN", "西湖路 1", "3 楼", "茶叶公司"].map(str::to_owned);
        let sent = contact(2, &Address { country, line1, line2, company, ..Address::default() });
        assert_eq!(sent["address"], "西湖路 1 3 楼");
        assert_eq!(sent["company"], "茶叶公司");
    }

    #[test]
    fn phone_numbers_lose_the_country_code_and_keep_their_extension() {
        for (typed, sent) in [
            ("+86 138 0000 1234", "13800001234"),
            ("0086-138-0000-1234", "13800001234"),
            ("8613800001234", "13800001234"),
            ("（＋８６）１３８００００１２３４", "13800001234"),
            ("+86 13800001234-5678", "13800001234-5678"),
            ("+86 10 8888 6666", "01088886666"),
            ("(0571) 8888-6666", "05718888-6666"),
        ] {
            assert_eq!(domestic_phone(typed), sent);
        }
    }

    #[test]
    fn an_official_place_is_not_repeated_in_the_address() {
        let (country, region) = ("CN".to_owned(), Some("CN-45".to_owned()));
        let [city, district, line1] = ["南宁市", "青秀区", "民族大道 1 号"].map(str::to_owned);
        let sent = contact(2, &Address { country, region, city, district, line1, ..Address::default() });
        let place = ["province", "city", "county", "address"].map(|field| sent[field].as_str().unwrap());
        assert_eq!(place, ["广西壮族自治区", "南宁市", "青秀区", "民族大道 1 号"]);
    }
}
