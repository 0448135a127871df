//! Converts the addresses of a file. A part for which the shop has no field goes into the second line.

use agora_domain::{
    address::{Address, COMPANY_MARK},
    command::NAME_CHARS_MAX,
    country::Country,
    document::TERMS_LEVEL,
};
use agora_files::ImportedAddress;

/// `country` is that of an address which names none.
pub fn address(given: &ImportedAddress, country: &str, feature_level: u32) -> Address {
    let country = if given.country.is_empty() { country } else { given.country.as_str() };
    let region = region_code(country, &given.region);
    let other_region = if region.is_some() { "" } else { given.region.as_str() };

    // A leader of release 0.8 would drop the field.
    let mut company: String = given.company.replace(COMPANY_MARK, " ").chars().take(NAME_CHARS_MAX).collect();
    let in_line = if feature_level < TERMS_LEVEL { std::mem::take(&mut company) } else { String::new() };
    let parts = [in_line.as_str(), given.line2.as_str(), other_region];
    let line2 = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ");
    Address {
        name: given.name.clone(),
        phone: given.phone.clone(),
        country: country.to_owned(),
        region,
        city: given.city.clone(),
        district: given.district.clone(),
        line1: given.line1.clone(),
        line2: line2.replace(COMPANY_MARK, " ").chars().take(NAME_CHARS_MAX).collect(),
        postal_code: given.postal_code.clone(),
        company,
    }
}

/// Returns the code of ISO 3166-2 for the code or the name of a region.
fn region_code(country: &str, text: &str) -> Option<String> {
    let plain = |name: &str| name.trim_end_matches(['省', '市']).to_lowercase();
    let wanted = plain(text.strip_prefix(country).and_then(|rest| rest.strip_prefix('-')).unwrap_or(text));
    let regions = &Country::of(country).filter(|_| !wanted.is_empty())?.regions;
    let names = regions.iter().find(|names| names.iter().any(|name| plain(name) == wanted))?;
    Some(format!("{country}-{}", names.first()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_company_stays_in_the_second_line_until_the_upgrade_is_finished() {
        let given = ImportedAddress { company: "Mill".into(), line2: "Floor 3".into(), ..ImportedAddress::default() };
        for (level, expected) in [(TERMS_LEVEL - 1, ["", "Mill, Floor 3"]), (TERMS_LEVEL, ["Mill", "Floor 3"])] {
            let Address { company, line2, .. } = address(&given, "US", level);
            assert_eq!([company, line2], expected);
        }
    }

    #[test]
    fn a_region_becomes_its_code_or_stays_in_the_address() {
        let converted = |region: &str| {
            let given = ImportedAddress { region: region.into(), line2: "Mill".into(), ..ImportedAddress::default() };
            let Address { region, line2, .. } = address(&given, "US", TERMS_LEVEL);
            (region, line2)
        };
        for region in ["CA", "US-CA", "california"] {
            assert_eq!(converted(region), (Some("US-CA".to_owned()), "Mill".to_owned()));
        }
        assert_eq!(converted("Atlantis"), (None, "Mill, Atlantis".to_owned()));
        assert_eq!(converted(""), (None, "Mill".to_owned()));
    }
}
