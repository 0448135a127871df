//! An invoice may have any currency, but states its tax in the national one: Directive 2006/112/EC, article 230.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    country::iso_code,
    form,
    json_text::currency_text,
    money::{Currency, Money},
    time::{DAY_MS, Timestamp},
};

const CURRENCIES: &str = include_str!("../../data/currencies.txt");
const BILLION: i64 = 1_000_000_000;
/// Allows for monthly rates that are entered late.
const RECENT_MS: i64 = 45 * DAY_MS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConversionRate {
    /// The first day on which the rate applies.
    #[schemars(transform = form::example("2027-01-01"))]
    pub starts_on: String,
    /// The currency of the invoice.
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    /// The currency in which the tax is paid.
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub tax_currency: Currency,
    /// The value of one whole unit of `currency`, in billionths of a whole unit of `tax_currency`.
    #[schemars(transform = form::whole(1, 1_000_000 * BILLION))]
    pub rate_ppb: i64,
}

impl ConversionRate {
    pub(super) fn has_valid_start(&self) -> bool {
        start_ms(&self.starts_on).is_some()
    }

    pub fn is_recent_on(&self, day: &str) -> bool {
        start_ms(day).zip(start_ms(&self.starts_on)).is_some_and(|(then, start)| then - start <= RECENT_MS)
    }

    /// Returns the rate of a day from `currency` into that of a country or region.
    pub fn find<'a>(rates: &'a [Self], currency: Currency, place: &str, day: &str) -> Option<&'a Self> {
        let converting = rates.iter().filter(|rate| rate.currency == currency && rate.tax_currency != currency);
        let national = converting.filter(|rate| is_used_in(rate.tax_currency, place));
        national.filter(|rate| rate.starts_on.as_str() <= day).max_by_key(|rate| &rate.starts_on)
    }

    /// Rounds half away from zero. Returns `None` if the result is too large.
    pub(super) fn convert(&self, minor: i64) -> Option<Money> {
        let factor = i128::from(self.rate_ppb) * 10_i128.pow(self.tax_currency.exponent());
        let divisor = i128::from(BILLION) * 10_i128.pow(self.currency.exponent());
        let exact = factor.checked_mul(minor.into())?;

        let rounded = (exact + exact.signum() * divisor / 2) / divisor;
        Some(Money::new(rounded.try_into().ok()?, self.tax_currency))
    }

    /// Returns a number such as `0.92`.
    pub fn decimal(&self) -> String {
        let text = format!("{}.{:09}", self.rate_ppb / BILLION, self.rate_ppb % BILLION);
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    }
}

fn start_ms(day: &str) -> Option<i64> {
    format!("{day}T00:00:00.000Z").parse().ok().map(Timestamp::ms)
}

/// Whether a currency is legal tender in a country, or in the country of a region.
pub(super) fn is_used_in(currency: Currency, place: &str) -> bool {
    let country = iso_code(place.get(..2).unwrap_or(place));
    let countries = CURRENCIES.lines().find_map(|line| line.strip_prefix(currency.as_str()));
    countries.is_some_and(|countries| countries.split_whitespace().any(|one| one == country))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_currency_is_national_only_where_it_is_legal_tender() {
        for (code, inside, outside) in [("EUR", "PT-30", "PL"), ("GBP", "XI", "IE"), ("USD", "EC", "CA-QC")] {
            let currency: Currency = code.parse().unwrap();
            assert!(is_used_in(currency, inside) && !is_used_in(currency, outside), "{code}");
        }
    }
}
