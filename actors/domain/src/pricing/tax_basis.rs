//! Why the lines of a bill have their tax.
//!
//! Orders store these types from feature level 9: the structs must never change, and the enums are append only.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The VAT category of EN 16931: `S` taxed at any positive rate, `Z` zero rate, `E` exempt, `AE` reverse
/// charge, `K` intra-community supply, `G` export, `O` not subject to the tax.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
pub enum TaxCategory {
    #[serde(rename = "S")]
    Standard,
    #[serde(rename = "Z")]
    Zero,
    #[serde(rename = "E")]
    Exempt,
    #[serde(rename = "AE")]
    ReverseCharge,
    #[serde(rename = "K")]
    IntraCommunity,
    #[serde(rename = "G")]
    Export,
    #[serde(rename = "O")]
    OutOfScope,
}

impl TaxCategory {
    pub const ALL: [Self; 7] = [
        Self::Standard,
        Self::Zero,
        Self::Exempt,
        Self::ReverseCharge,
        Self::IntraCommunity,
        Self::Export,
        Self::OutOfScope,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Standard => "S",
            Self::Zero => "Z",
            Self::Exempt => "E",
            Self::ReverseCharge => "AE",
            Self::IntraCommunity => "K",
            Self::Export => "G",
            Self::OutOfScope => "O",
        }
    }
}

/// The rule that has decided a tax. An order that was placed without a tax policy has `UNRECORDED`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum TaxReason {
    Unrecorded,
    Domestic,
    HomeRate,
    Destination,
    Export,
    OutOfScope,
    IntraCommunity,
    ReverseCharge,
    ExemptCustomer,
    SmallBusiness,
    NotRegistered,
    NoRate,
    GiftCard,
}

impl TaxReason {
    pub const ALL: [Self; 13] = [
        Self::Unrecorded,
        Self::Domestic,
        Self::HomeRate,
        Self::Destination,
        Self::Export,
        Self::OutOfScope,
        Self::IntraCommunity,
        Self::ReverseCharge,
        Self::ExemptCustomer,
        Self::SmallBusiness,
        Self::NotRegistered,
        Self::NoRate,
        Self::GiftCard,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Unrecorded => "UNRECORDED",
            Self::Domestic => "DOMESTIC",
            Self::HomeRate => "HOME_RATE",
            Self::Destination => "DESTINATION",
            Self::Export => "EXPORT",
            Self::OutOfScope => "OUT_OF_SCOPE",
            Self::IntraCommunity => "INTRA_COMMUNITY",
            Self::ReverseCharge => "REVERSE_CHARGE",
            Self::ExemptCustomer => "EXEMPT_CUSTOMER",
            Self::SmallBusiness => "SMALL_BUSINESS",
            Self::NotRegistered => "NOT_REGISTERED",
            Self::NoRate => "NO_RATE",
            Self::GiftCard => "GIFT_CARD",
        }
    }
}

/// Something that staff should check. `COUNTRIES_DIFFER`: digital goods are billed to another country than
/// that of the address. `STANDARD_RATE_USED`: a class has no rate for the place. `UNKNOWN_POSTCODE`: the rate
/// lacks local taxes. `UNKNOWN_PLACE`: the home rate was used. `ABOVE_MAXIMUM`: the goods exceed the maximum of
/// a registration, so the buyer pays tax at the border. `TERRITORY`: only the postcode or region puts the
/// address outside the tax area. `COLLECTED`: the goods are taxed as handed over at the shop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum TaxFlag {
    CountriesDiffer,
    StandardRateUsed,
    UnknownPostcode,
    UnknownPlace,
    AboveMaximum,
    Territory,
    Collected,
}

/// One of several taxes on the same amount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxComponent {
    /// Such as GST.
    pub name: String,
    /// In parts per million.
    pub rate_ppm: u32,
    /// Its part of the tax, in minor units.
    pub tax_minor: i64,
}

/// Why an amount has its tax.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxBasis {
    /// The VAT category of EN 16931.
    pub category: TaxCategory,
    /// The rule that has decided the tax.
    pub reason: TaxReason,
    /// The country or region whose tax applies, such as AT or US-NY. Without a tax, the buyer's place.
    pub place: String,
    /// Whether it is a digital service, which tax returns list apart from goods.
    pub digital: bool,
    /// Empty unless the tax has named parts.
    pub components: Vec<TaxComponent>,
}

impl TaxBasis {
    /// Whether the shop owes the tax of the place, so that an app can give its rate.
    pub fn has_local_rate(&self) -> bool {
        matches!(self.reason, TaxReason::Domestic | TaxReason::Destination | TaxReason::NoRate)
    }

    /// Returns a basis without components, in the category that follows from the reason and the rate.
    pub fn new(reason: TaxReason, place: &str, rate_ppm: u32) -> Self {
        let category = match reason {
            TaxReason::Export => TaxCategory::Export,
            TaxReason::OutOfScope | TaxReason::NotRegistered | TaxReason::GiftCard => TaxCategory::OutOfScope,
            TaxReason::IntraCommunity => TaxCategory::IntraCommunity,
            TaxReason::ReverseCharge => TaxCategory::ReverseCharge,
            TaxReason::ExemptCustomer | TaxReason::SmallBusiness => TaxCategory::Exempt,
            _ if rate_ppm == 0 => TaxCategory::Zero,
            _ => TaxCategory::Standard,
        };
        Self { category, reason, place: place.to_owned(), digital: false, components: Vec::new() }
    }
}

/// Prices as the shop states them, before its home tax was taken out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxDeduction {
    pub rate_ppm: u32,
    pub list_price_minor: i64,
    /// The unit price, or the shipping fee.
    pub price_minor: i64,
}

/// The facts about a buyer that an order keeps through its edits. They identify no person.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxBuyer {
    /// The prefix of a verified VAT id.
    pub vat_country: Option<String>,
    /// Codes of countries and regions.
    pub exempt_in: Vec<String>,
    /// Country and region of the billing address.
    pub billed_in: Option<(String, Option<String>)>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderTax {
    /// One for each line of the bill.
    pub lines: Vec<TaxBasis>,
    /// One for each rate of the shipping fee.
    pub fee: Vec<(u32, TaxBasis)>,
    pub flags: Vec<TaxFlag>,
    /// By the position of the line.
    pub deductions: Vec<Option<TaxDeduction>>,
    pub fee_deduction: Option<TaxDeduction>,
    pub buyer: TaxBuyer,
}
