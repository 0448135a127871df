//! Writes an address for a label or a waybill.

use crate::{
    address::Address,
    country::{Country, iso_code},
    pricing::canonical_place,
};

/// The layout for a territory that only the shop's rules know.
const OTHER_LAYOUT: &str = "%1\n%2\n%D\n%Z %C %S";

impl Address {
    /// Returns the company and the place as they are written on a parcel within its country.
    pub fn lines(&self) -> Vec<String> {
        // Couriers in China read the largest area first, in any script.
        self.lines_in(self.country != "CN" && self.is_latin())
    }

    /// Returns the place as it is written on a parcel to or from the country `other`, which is empty
    /// if it is unknown.
    pub fn lines_seen_from(&self, other: &str) -> Vec<String> {
        if iso_code(other) == iso_code(&self.country) || (other.is_empty() && self.country == "CN") {
            return self.lines();
        }
        let mut lines = self.lines_in(self.is_latin());
        let name = Country::of(&self.country).map_or(&self.country, |country| &country.name);
        lines.extend((!name.is_empty()).then(|| name.clone()));
        lines
    }

    fn is_latin(&self) -> bool {
        let mut letters = self.city.chars().chain(self.line1.chars()).filter(|sign| sign.is_alphabetic());
        letters.all(|letter| matches!(letter, '\0'..='\u{2ff}' | '\u{1e00}'..='\u{1eff}'))
    }

    fn lines_in(&self, is_latin: bool) -> Vec<String> {
        let layout = Country::of(&self.country).map_or(OTHER_LAYOUT, |country| {
            country.latin_layout.as_deref().filter(|_| is_latin).unwrap_or(&country.layout)
        });
        // The layouts of city states contain the city.
        let has_city = self.city.len() > 2 && layout.contains(&self.city.to_uppercase());
        let value = |letter: &str| match letter {
            "1" => self.line1.as_str(),
            "2" => self.line2.as_str(),
            "D" => self.district.as_str(),
            "C" if !has_city => self.city.as_str(),
            "S" => self.region.as_deref().map_or("", |code| region_name(code, is_latin)),
            "Z" => self.postal_code.as_str(),
            _ => "",
        };
        let fill = |line: &str| {
            let mut parts = line.split('%');
            let (mut text, mut separator) = (parts.next().unwrap_or_default().to_owned(), "");
            for (letter, after) in parts.filter_map(|part| part.split_at_checked(1)) {
                if !value(letter).is_empty() {
                    text.extend([separator, value(letter)]);
                    separator = after;
                }
            }
            text.split_whitespace().collect::<Vec<_>>().join(" ")
        };
        std::iter::once(self.company.clone()).chain(layout.lines().map(fill)).filter(|line| !line.is_empty()).collect()
    }

    /// Returns the official name of the region, if it is in China.
    pub fn chinese_province(&self) -> Option<String> {
        let code = self.region.as_deref().map(canonical_place)?;
        let suffix = match code.strip_prefix("CN-")? {
            "BJ" | "CQ" | "SH" | "TJ" => "市",
            "NM" | "XZ" => "自治区",
            "GX" => "壮族自治区",
            "NX" => "回族自治区",
            "XJ" => "维吾尔自治区",
            "HK" | "MO" => "特别行政区",
            _ => "省",
        };
        Some(format!("{}{suffix}", region_name(code, false)))
    }
}

fn region_name(code: &str, is_latin: bool) -> &str {
    let code = canonical_place(code);
    let (of, letters) = code.split_once('-').unwrap_or_default();
    let regions = Country::of(of).filter(|country| !country.abbreviates).into_iter().flat_map(|one| &one.regions);
    let mut named = regions.filter_map(|region| region.split_first());
    let found = named.find(|(own, _)| canonical_place(&format!("{of}-{own}")) == code);
    found.and_then(|(_, names)| if is_latin { names.first() } else { names.last() }).map_or(letters, String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_the_order_of_its_country_and_names_it_only_abroad() {
        for (place, from, written) in [
            (["DE", "", "Berlin", "Weg 1", "10115"], "DE", "Weg 1|10115 Berlin"),
            (["DE", "DE-BE", "Berlin", "Weg 1", "10115"], "DE", "Weg 1|10115 Berlin BE"),
            (["US", "US-NY", "Albany", "1 Elm St", "12207"], "DE", "1 Elm St|Albany, NY 12207|UNITED STATES"),
            (["UK", "", "London", "1 Elm St", "EC1Y 8SY"], "GB", "1 Elm St|London|EC1Y 8SY"),
            (["JP", "JP-13", "世田谷区", "若林1-1", "154-0023"], "JP", "154-0023|東京都 世田谷区|若林1-1"),
            (["JP", "JP-13", "Setagaya", "1-1 Wakabayashi", ""], "US", "1-1 Wakabayashi|Setagaya, Tokyo|JAPAN"),
            (["CN", "CN-ZJ", "杭州", "西湖路 1", "310000"], "DE", "310000|浙江 杭州|西湖路 1|CHINA"),
            (["SG", "", "Singapore", "1 Elm St", "546080"], "SG", "1 Elm St|SINGAPORE 546080"),
            (["IC", "", "Las Palmas", "Calle 1", "35001"], "DE", "Calle 1|35001 Las Palmas|IC"),
        ] {
            let [country, region, city, line1, postal_code] = place.map(str::to_owned);
            let region = Some(region).filter(|code| !code.is_empty());
            let address = Address { country, region, city, line1, postal_code, ..Address::default() };
            assert_eq!(address.lines_seen_from(from).join("|"), written);
        }
    }
}
