//! Questions to apps about shipping fees and tax rates, and their answers.
//!
//! Invariant: an answer counts only for the question with its hash. Questions and answers are sent between
//! nodes, and orders store [`RateOrigins`], so the structs must never change and the enums are append only.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    rules::tax::WHOLE_PPM,
    tax_basis::{TaxBasis, TaxComponent, TaxReason},
};
use crate::{address::Address, id::Uid};

/// Maximum number of services in an answer.
const SERVICES_MAX: usize = 100;
/// Maximum fee of a service, in minor units. No markup makes it overflow.
const FEE_MINOR_MAX: i64 = 1_000_000_000_000;
const COMPONENTS_MAX: usize = 10;
/// Maximum length of the name of a service or of a component.
const NAME_BYTES_MAX: usize = 100;

/// The delivery address, without its recipient. Unknown parts are empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RatedPlace {
    /// ISO 3166-1.
    pub country: String,
    /// ISO 3166-2, such as US-NY.
    pub region: Option<String>,
    /// As the buyer has typed it.
    pub postal_code: String,
    /// The town.
    pub city: String,
    /// Street and number.
    pub line1: String,
}

impl RatedPlace {
    /// Returns `None` without a postcode and a street, because few services could answer.
    pub fn of(address: &Address) -> Option<Self> {
        (!address.postal_code.is_empty() || !address.line1.is_empty()).then(|| Self::of_any(address))
    }

    pub fn of_any(address: &Address) -> Self {
        let Address { country, region, postal_code, city, line1, .. } = address.clone();
        Self { country, region, postal_code, city, line1 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RatedLine {
    /// The merchant's code of the SKU.
    pub sku_code: String,
    /// The number of units.
    pub quantity: u32,
    /// The weight of all units, in grams.
    pub weight_g: u64,
    /// The code of the class in `/config/tax`.
    pub tax_class: String,
    /// The price of all units after discounts, in minor units. Null in a question about shipping.
    pub total_minor: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RatedGoods {
    /// That of the order, in ISO 4217.
    pub currency: String,
    /// The buyer's place.
    pub to: RatedPlace,
    /// The goods that are shipped, or those on which the shop owes tax there.
    pub lines: Vec<RatedLine>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateQuestion {
    pub app: Uid,
    /// Otherwise it is about shipping.
    pub is_about_tax: bool,
    pub goods: RatedGoods,
}

impl RateQuestion {
    pub fn key(&self) -> Uid {
        let text = serde_json::to_string(&(self.app.to_string(), self.is_about_tax, &self.goods));
        Uid::hash_of(text.expect("a question has no map").as_bytes())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServiceRate {
    /// The code by which shipping methods name it.
    pub service: String,
    /// In minor units.
    pub fee_minor: i64,
    /// It must be that of the question.
    pub currency: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServiceRates {
    /// The services that deliver these goods there. A method whose service is missing is not offered.
    pub rates: Vec<ServiceRate>,
}

impl ServiceRates {
    /// Returns why this is no answer about the goods.
    pub fn fault(&self, goods: &RatedGoods) -> Option<String> {
        if self.rates.len() > SERVICES_MAX || self.rates.iter().any(|rate| rate.service.len() > NAME_BYTES_MAX) {
            return Some(format!("expected up to {SERVICES_MAX} services with codes of up to {NAME_BYTES_MAX} bytes"));
        }

        let is_wrong =
            |rate: &&ServiceRate| rate.currency != goods.currency || !(0..=FEE_MINOR_MAX).contains(&rate.fee_minor);
        let wrong = self.rates.iter().find(is_wrong)?;
        Some(format!("expected a fee of 0 to {FEE_MINOR_MAX} in {} for {}", goods.currency, wrong.service))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AppTaxPart {
    /// Such as State.
    pub name: String,
    /// In parts per million.
    pub rate_ppm: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AppTaxRate {
    /// In parts per million: 88750 is 8.875 %.
    pub rate_ppm: u32,
    /// Up to ten named parts that add up to the rate. Invoices and reports show them.
    #[serde(default)]
    pub components: Vec<AppTaxPart>,
}

impl AppTaxRate {
    fn is_valid(&self) -> bool {
        let sum: u64 = self.components.iter().map(|one| u64::from(one.rate_ppm)).sum();
        let is_name = |name: &str| (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control);
        self.rate_ppm <= WHOLE_PPM
            && self.components.len() <= COMPONENTS_MAX
            && (self.components.is_empty() || sum == u64::from(self.rate_ppm))
            && self.components.iter().all(|one| is_name(&one.name))
    }

    /// Returns this rate with the place and the reason that the policy of a shop in `home` has decided.
    pub fn instead_of(&self, decided: &TaxBasis, home: &str) -> (u32, TaxBasis) {
        let reason = match decided.reason {
            TaxReason::NoRate if decided.place.starts_with(home) => TaxReason::Domestic,
            TaxReason::NoRate => TaxReason::Destination,
            reason => reason,
        };
        let mut basis = TaxBasis { digital: decided.digital, ..TaxBasis::new(reason, &decided.place, self.rate_ppm) };
        for part in self.components.iter().filter(|part| part.rate_ppm > 0) {
            basis.components.push(TaxComponent { name: part.name.clone(), rate_ppm: part.rate_ppm, tax_minor: 0 });
        }
        (self.rate_ppm, basis)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AppTaxRates {
    /// One for each line of the question, in its order.
    pub lines: Vec<AppTaxRate>,
    /// The rate of a shipping fee. Without it, the fee is taxed as its template says.
    pub shipping: Option<AppTaxRate>,
}

impl AppTaxRates {
    /// Returns why this is no answer about the goods.
    pub fn fault(&self, goods: &RatedGoods) -> Option<String> {
        if self.lines.len() != goods.lines.len() {
            return Some(format!("expected {} lines, received {}", goods.lines.len(), self.lines.len()));
        }

        let are_valid = self.lines.iter().chain(&self.shipping).all(AppTaxRate::is_valid);
        (!are_valid).then(|| format!("expected rates of up to {WHOLE_PPM} that are the sums of their named components"))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RateAnswer {
    Failed,
    Shipping(ServiceRates),
    Tax(AppTaxRates),
}

/// By [`RateQuestion::key`].
pub type RateAnswers = BTreeMap<Uid, RateAnswer>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum RateOrigin {
    App,
    Fallback,
}

/// `FALLBACK` stands for the shop's own tables: the app has failed, or the address was incomplete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RateOrigins {
    /// The source of the shipping fee. Null if no app is in charge of it.
    pub shipping: Option<RateOrigin>,
    /// The source of the tax rates. Null if no app is in charge of them.
    pub tax: Option<RateOrigin>,
}

/// The rates that replace those of the shop's tables.
#[derive(Clone, Debug, Default)]
pub struct GivenTax {
    /// By the position of the line.
    pub lines: BTreeMap<usize, (u32, TaxBasis)>,
    pub fee: Option<(u32, TaxBasis)>,
}
