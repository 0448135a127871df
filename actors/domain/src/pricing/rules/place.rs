//! Codes of countries and regions.

/// Places that have two codes: one as a region and one as a country, or an official and a common one.
pub const SAME_PLACES: [[&str; 2]; 12] = [
    ["CN-HK", "HK"],
    ["CN-MO", "MO"],
    ["CN-TW", "TW"],
    ["FI-01", "AX"],
    ["GB", "UK"],
    ["GR", "EL"],
    ["US-AS", "AS"],
    ["US-GU", "GU"],
    ["US-MP", "MP"],
    ["US-PR", "PR"],
    ["US-UM", "UM"],
    ["US-VI", "VI"],
];

/// The assigned codes of ISO 3166-1.
const ISO_COUNTRIES: &str = "\
    AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ \
    CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO \
    FR GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE \
    JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO \
    MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW \
    PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM \
    TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW";
/// Codes in common use that ISO 3166-1 does not assign: Greece, the United Kingdom and Kosovo.
const OTHER_COUNTRIES: [&str; 3] = ["EL", "UK", "XK"];

/// Returns the codes by which a rule can name a destination, the most specific first.
pub fn place_codes<'a>(country: &'a str, region: Option<&'a str>) -> impl Iterator<Item = &'a str> {
    region.map(canonical_place).into_iter().chain(region.and_then(islands_of)).chain([country]).flat_map(|code| {
        let same = SAME_PLACES.iter().filter(move |pair| pair.contains(&code)).flatten().copied();
        [code].into_iter().chain(same.filter(move |other| *other != code))
    })
}

/// Addresses name the province, while fees and taxes for islands usually name the larger region.
fn islands_of(province: &str) -> Option<&str> {
    match province {
        "ES-GC" | "ES-TF" => Some("ES-CN"),
        "ES-PM" => Some("ES-IB"),
        "IT-AG" | "IT-CL" | "IT-CT" | "IT-EN" | "IT-ME" | "IT-PA" | "IT-RG" | "IT-SR" | "IT-TP" => Some("IT-82"),
        "IT-CA" | "IT-NU" | "IT-OR" | "IT-SS" | "IT-SU" => Some("IT-88"),
        _ => None,
    }
}

pub fn is_country(code: &str) -> bool {
    code.len() == 2 && code.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Whether a country with this code exists. [`is_country`] checks only the form.
pub fn is_known_country(code: &str) -> bool {
    OTHER_COUNTRIES.contains(&code) || ISO_COUNTRIES.split(' ').any(|known| known == code)
}

/// Returns the country of an ISO 3166-2 code, or `None` if the text is no such code.
pub fn country_of_region(code: &str) -> Option<&str> {
    let (country, rest) = canonical_place(code).split_once('-')?;
    let is_valid = match regions_of(country) {
        Some(regions) => regions.split(' ').any(|region| region == rest),
        None => (1..=3).contains(&rest.len()) && rest.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9')),
    };
    (is_valid && is_country(country)).then_some(country)
}

/// Returns all regions of a country in which taxes or fees usually depend on them, so that an
/// invented region cannot avoid these.
fn regions_of(country: &str) -> Option<&'static str> {
    match country {
        "AU" => Some("ACT JBT NSW NT QLD SA TAS VIC WA"),
        "CA" => Some("AB BC MB NB NL NS NT NU ON PE QC SK YT"),
        "CN" => Some(
            "AH BJ CQ FJ GD GS GX GZ HA HB HE HI HK HL HN JL JS JX LN MO NM NX QH SC SD SH SN SX TJ TW XJ XZ YN ZJ",
        ),
        "US" => Some(
            "AA AE AK AL AP AR AS AZ CA CO CT DC DE FL FM GA GU HI IA ID IL IN KS KY LA MA MD ME MH MI MN MO MP MS \
             MT NC ND NE NH NJ NM NV NY OH OK OR PA PR PW RI SC SD TN TX UM UT VA VI VT WA WI WV WY",
        ),
        _ => None,
    }
}

/// Returns the form in which places are compared. ISO 3166-2 has replaced the numbers of China's
/// regions by letters, and both are in use: the other form must not avoid a fee or a tax.
pub fn canonical_place(code: &str) -> &str {
    match code {
        "CN-11" => "CN-BJ",
        "CN-12" => "CN-TJ",
        "CN-13" => "CN-HE",
        "CN-14" => "CN-SX",
        "CN-15" => "CN-NM",
        "CN-21" => "CN-LN",
        "CN-22" => "CN-JL",
        "CN-23" => "CN-HL",
        "CN-31" => "CN-SH",
        "CN-32" => "CN-JS",
        "CN-33" => "CN-ZJ",
        "CN-34" => "CN-AH",
        "CN-35" => "CN-FJ",
        "CN-36" => "CN-JX",
        "CN-37" => "CN-SD",
        "CN-41" => "CN-HA",
        "CN-42" => "CN-HB",
        "CN-43" => "CN-HN",
        "CN-44" => "CN-GD",
        "CN-45" => "CN-GX",
        "CN-46" => "CN-HI",
        "CN-50" => "CN-CQ",
        "CN-51" => "CN-SC",
        "CN-52" => "CN-GZ",
        "CN-53" => "CN-YN",
        "CN-54" => "CN-XZ",
        "CN-61" => "CN-SN",
        "CN-62" => "CN-GS",
        "CN-63" => "CN-QH",
        "CN-64" => "CN-NX",
        "CN-65" => "CN-XJ",
        "CN-71" => "CN-TW",
        "CN-91" => "CN-HK",
        "CN-92" => "CN-MO",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_countries_that_exist_are_known() {
        assert_eq!(ISO_COUNTRIES.split(' ').filter(|code| is_country(code)).count(), 249);
        assert!(["AD", "CN", "ZW", "UK", "XK"].into_iter().all(is_known_country));
        assert!(!["ZZ", "XX", "EU", "de", "", "AD AE"].into_iter().any(is_known_country));
    }

    #[test]
    fn a_rule_applies_under_both_codes_of_a_place() {
        let codes = |country, region| place_codes(country, region).collect::<Vec<_>>();
        assert_eq!(codes("CN", Some("CN-91")), ["CN-HK", "HK", "CN"]);
        assert_eq!(codes("PR", None), ["PR", "US-PR"]);
        assert_eq!(codes("ES", Some("ES-TF")), ["ES-TF", "ES-CN", "ES"]);
        assert_eq!(codes("UK", None), ["UK", "GB"]);
        assert_eq!(codes("US", Some("US-NY")), ["US-NY", "US"]);
    }
}
