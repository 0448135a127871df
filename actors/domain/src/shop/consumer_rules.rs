//! The duties toward consumers that the shop fulfils. All are off until the file of a country, or the
//! merchant, turns them on. All fields are public, in `/storefront/shop`.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    check::{Check, CheckedRule},
    content::LegalRole,
    document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    form,
    time::Timestamp,
};

/// Maximum of the periods to withdraw and to send goods back, in days.
const WITHDRAWAL_DAYS_MAX: u16 = 365;
/// Maximum period in which the lowest price is sought, in days.
pub const PRIOR_PRICE_DAYS_MAX: u16 = 90;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct WithdrawalRight {
    /// Days to withdraw, counted from the day after the last delivery.
    #[schemars(range(min = 1, max = WITHDRAWAL_DAYS_MAX))]
    pub days: u16,
    /// Days to send the goods back, counted from the day after the withdrawal.
    #[schemars(range(min = 1, max = WITHDRAWAL_DAYS_MAX))]
    pub return_days: u16,
    /// Whether a full withdrawal also refunds the fee of standard shipping.
    #[serde(default)]
    pub refunds_shipping: bool,
    /// Whether a period that would end on a weekend or a holiday lasts until the next working day.
    #[serde(default)]
    pub ends_on_working_day: bool,
    /// Whether buyers confirm at the checkout that a product is excepted.
    #[serde(default)]
    pub exceptions_need_confirmation: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ConsumerRules {
    /// The right to withdraw from an order without a reason or an approval. Null if there is none.
    pub withdrawal: Option<WithdrawalRight>,
    /// The days off beside Saturday and Sunday, as dates that are separated by spaces.
    #[schemars(transform = form::example("2027-03-26 2027-03-29"))]
    pub holidays: Option<String>,
    /// A crossed-out price is the lowest one of this number of days before the reduction. With null,
    /// it is the regular price.
    #[schemars(range(min = 1, max = PRIOR_PRICE_DAYS_MAX))]
    pub prior_price_days: Option<u16>,
    /// Whether prices per unit are always per kilogram, litre or metre, and the checklist asks for them.
    pub unit_prices: bool,
    /// Whether prices have a note on tax and shipping, unless the look decides it.
    pub price_note: bool,
    /// The word for tax in the English storefront.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::line("VAT"))]
    pub tax_name: Option<String>,
    /// Whether every shipping zone needs a delivery time.
    pub delivery_times: bool,
    /// Whether goods need a manufacturer, and can have warnings.
    pub product_safety: bool,
    /// The legal pages that the checklist requires.
    pub required_pages: Vec<LegalRole>,
    /// The legal pages whose texts are sent with the confirmation of an order.
    pub confirmation_pages: Vec<LegalRole>,
    /// Whether the checklist asks for `guarantee_picture`.
    pub guarantee_notice: bool,
    /// The hash of a picture with the official notice on the legal guarantee. The checkout shows it.
    #[schemars(transform = form::example("af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"))]
    pub guarantee_picture: Option<String>,
}

impl CheckedRule for ConsumerRules {
    fn check_rules(&self, check: &mut Check) {
        check.range("/withdrawal/days", self.withdrawal.map(|right| right.days), 1, WITHDRAWAL_DAYS_MAX);
        check.range("/withdrawal/return_days", self.withdrawal.map(|right| right.return_days), 1, WITHDRAWAL_DAYS_MAX);
        check.range("/prior_price_days", self.prior_price_days, 1, PRIOR_PRICE_DAYS_MAX);

        if let Some(name) = &self.tax_name {
            check.short_line("/tax_name", name);
        }

        let is_date = |day: &str| format!("{day}T00:00:00.000Z").parse::<Timestamp>().is_ok();
        let are_dates = self.holidays.as_deref().unwrap_or_default().split_whitespace().all(is_date);
        check.require(are_dates, "/holidays", "must be dates such as 2027-12-24, separated by spaces");

        for (field, roles) in
            [("required_pages", &self.required_pages), ("confirmation_pages", &self.confirmation_pages)]
        {
            let mut seen = BTreeSet::new();
            for (row, role) in roles.iter().enumerate() {
                check.unique(format_args!("/{field}/{row}"), role.as_str(), &mut seen);
            }
        }
    }
}

impl DocumentBody for ConsumerRules {
    const KIND: DocumentKind =
        DocumentKind::settings(205, "consumer_rules", "csr_", "shop.consumer_rules", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
