//! An invoice may have any currency, but states its tax in the national one: Directive 2006/112/EC, article 230.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    form,
    json_text::currency_text,
    money::{Currency, Money},
};

const BILLION: i64 = 1_000_000_000;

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
    /// Days are compared as texts, so only their form matters.
    pub(super) fn has_valid_start(&self) -> bool {
        self.starts_on.replace(|sign: char| sign.is_ascii_digit(), "9") == "9999-99-99"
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
