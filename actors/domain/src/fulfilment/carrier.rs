//! Carriers, and the numbers that they give to parcels. Both have one normal form, so that a number
//! is unique per carrier however it was typed.

use std::{fmt, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error_text::ErrorText;

/// Maximum number of characters in the name of a carrier.
const CARRIER_CHARS_MAX: usize = 40;
/// Maximum number of letters and digits in a tracking number. The longest in use have 34.
const TRACKING_NO_CHARS_MAX: usize = 40;
/// Distance between the code points of a full-width character and of its ASCII form.
const FULL_WIDTH_OFFSET: u32 = 0xfee0;

/// A carrier whose parcels can be tracked automatically.
pub struct KnownCarrier {
    /// Stored in shipments: never change one.
    pub code: &'static str,
    pub name: &'static str,
    pub chinese_name: &'static str,
    pub kuaidi100_code: &'static str,
}

pub const KNOWN_CARRIERS: &[KnownCarrier] = &[
    known(["sf", "SF Express", "顺丰速运", "shunfeng"]),
    known(["zto", "ZTO Express", "中通快递", "zhongtong"]),
    known(["yto", "YTO Express", "圆通速递", "yuantong"]),
    known(["sto", "STO Express", "申通快递", "shentong"]),
    known(["yunda", "Yunda Express", "韵达快递", "yunda"]),
    known(["jt", "J&T Express", "极兔速递", "jtexpress"]),
    known(["jd", "JD Logistics", "京东物流", "jd"]),
    known(["deppon", "Deppon Express", "德邦快递", "debangkuaidi"]),
    known(["china_post", "China Post", "邮政快递", "youzhengguonei"]),
    known(["ems", "EMS", "EMS", "ems"]),
    known(["dhl", "DHL", "DHL", "dhl"]),
    known(["fedex", "FedEx", "联邦快递", "fedex"]),
    known(["ups", "UPS", "UPS", "ups"]),
    known(["usps", "USPS", "USPS", "usps"]),
    known(["dpd", "DPD", "DPD", "dpd"]),
    known(["gls", "GLS", "GLS", "gls"]),
];

const fn known([code, name, chinese_name, kuaidi100_code]: [&'static str; 4]) -> KnownCarrier {
    KnownCarrier { code, name, chinese_name, kuaidi100_code }
}

/// The code of a [`KnownCarrier`], or any other name in lower case, such as `manual`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct CarrierCode(String);

impl CarrierCode {
    /// Returns the code of a parcel that no carrier has.
    pub(super) fn manual() -> Self {
        Self("manual".to_owned())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn known(&self) -> Option<&'static KnownCarrier> {
        KNOWN_CARRIERS.iter().find(|carrier| carrier.code == self.0)
    }

    /// Whether another system means this carrier by a name.
    pub fn has_name(&self, name: &str) -> bool {
        name.parse::<Self>().is_ok_and(|other| brand(&other.0) == brand(&self.0))
    }

    /// Returns the name for people.
    pub fn name(&self, in_chinese: bool) -> &str {
        self.known().map_or(&self.0, |carrier| if in_chinese { carrier.chinese_name } else { carrier.name })
    }

    /// Returns the public page of a parcel. That of Kuaidi100 serves the Chinese carriers.
    pub fn tracking_url(&self, number: &TrackingNo) -> Option<String> {
        let carrier = self.known()?;
        Some(match carrier.code {
            "dhl" => format!("https://www.dhl.com/global-en/home/tracking.html?tracking-id={number}"),
            "fedex" => format!("https://www.fedex.com/fedextrack/?trknbr={number}"),
            "ups" => format!("https://www.ups.com/track?tracknum={number}"),
            "usps" => format!("https://tools.usps.com/go/TrackConfirmAction?tLabels={number}"),
            // Their pages depend on the country.
            "dpd" | "gls" => return None,
            _ => format!("https://www.kuaidi100.com/chaxun?com={}&nu={number}", carrier.kuaidi100_code),
        })
    }
}

impl FromStr for CarrierCode {
    type Err = ErrorText;

    fn from_str(text: &str) -> Result<Self, ErrorText> {
        let text = narrow(text).collect::<String>().split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
        if !(1..=CARRIER_CHARS_MAX).contains(&text.chars().count()) || text.contains(char::is_control) {
            return Err(ErrorText::new("must name a carrier in 1 to {max} characters, such as sf, dhl or manual")
                .with("max", CARRIER_CHARS_MAX));
        }
        let given = brand(&text);
        let known = KNOWN_CARRIERS.iter().find(|carrier| {
            [carrier.name, carrier.chinese_name, carrier.kuaidi100_code].into_iter().any(|name| brand(name) == given)
        });
        Ok(Self(known.map_or(text, |carrier| carrier.code.to_owned())))
    }
}

/// Returns a name without punctuation and without its word for "express", which people vary or omit.
fn brand(name: &str) -> String {
    let name = name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    ["express", "快递", "速递", "速运", "物流"]
        .iter()
        .find_map(|word| name.strip_suffix(word))
        .unwrap_or(&name)
        .to_owned()
}

/// ASCII digits and capital letters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct TrackingNo(String);

impl TrackingNo {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name that only one shipment can claim.
    pub fn claim_name(&self, carrier: &CarrierCode) -> String {
        format!("{carrier} {self}")
    }
}

impl FromStr for TrackingNo {
    type Err = ErrorText;

    fn from_str(text: &str) -> Result<Self, ErrorText> {
        let is_separator =
            |c: char| c.is_whitespace() || matches!(c, '-' | '\u{2010}'..='\u{2015}' | '\u{2212}' | 'ー');
        let number: String = narrow(text).filter(|c| !is_separator(*c)).collect();
        if !(1..=TRACKING_NO_CHARS_MAX).contains(&number.len()) || !number.chars().all(|c| c.is_ascii_alphanumeric()) {
            return Err(ErrorText::new(
                "must be one number of 1 to {max} Latin letters and digits; spaces and hyphens are ignored",
            )
            .with("max", TRACKING_NO_CHARS_MAX));
        }
        Ok(Self(number.to_ascii_uppercase()))
    }
}

/// Turns full-width characters into ASCII, and drops the invisible ones that come with pasting.
fn narrow(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter_map(|c| match c {
        '！'..='～' => char::from_u32(u32::from(c) - FULL_WIDTH_OFFSET),
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}' => None,
        _ => Some(c),
    })
}

impl fmt::Display for CarrierCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for TrackingNo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tracking_number_has_one_form_however_it_is_typed() {
        for text in ["SF1234", " sf 12-34\n", "ＳＦ　１２－３４", "\u{feff}SF\u{a0}12–34\u{200b}"] {
            assert_eq!(text.parse::<TrackingNo>().unwrap().as_str(), "SF1234");
        }
        for text in ["", " - ", "7.73E+14", "SF1,SF2", "单号1", "١٢٣", &"1".repeat(41)] {
            assert!(text.parse::<TrackingNo>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_parcel_of_a_common_carrier_has_a_page() {
        let url = |name: &str| name.parse::<CarrierCode>().unwrap().tracking_url(&"1z 9-9".parse().unwrap());
        assert_eq!(url("UPS").unwrap(), "https://www.ups.com/track?tracknum=1Z99");
        assert_eq!(url("中通").unwrap(), "https://www.kuaidi100.com/chaxun?com=zhongtong&nu=1Z99");
        assert_eq!([url("gls"), url("own van")], [None, None]);
    }

    #[test]
    fn all_names_of_a_carrier_have_one_code() {
        let code = |text: &str| text.parse::<CarrierCode>().map(|code| code.0);
        for carrier in KNOWN_CARRIERS {
            for name in [carrier.code, carrier.name, carrier.chinese_name, carrier.kuaidi100_code] {
                assert_eq!(code(name).unwrap(), carrier.code);
            }
        }
        assert_eq!(["ＳＦ", "sf-express", "顺丰", "顺丰快递"].map(|name| code(name).unwrap()), ["sf"; 4]);
        assert_eq!(code(" Own  Van ").unwrap(), "own van");
        assert!([" ", "a\0", &"x".repeat(41)].into_iter().all(|name| code(name).is_err()));
    }
}
