//! The last number of each series. There is always exactly one such document.
//!
//! Invariant: every transaction that issues documents also writes the counter, and needs the version
//! from which they were numbered. So no number is skipped or used twice, and the issuer has seen all
//! earlier documents of the order.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    invoice::InvoiceType,
    settings::{FIRST_INVOICE_NUMBER_MAX, InvoiceSettings, is_prefix},
};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    lengths::CODE_CHARS_MAX,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct InvoiceSeries {
    /// All that precedes the count, such as `INV-2026-`.
    pub prefix: String,
    /// The last count that was used.
    pub last: u64,
}

impl InvoiceSeries {
    /// Returns the series that ends with a number such as `INV-2026-00042`.
    pub fn ending_with(number: &str) -> Option<Self> {
        let prefix = number.trim_end_matches(|sign: char| sign.is_ascii_digit());
        let last = number[prefix.len()..].parse::<u64>().ok()?;
        let is_valid = number.len() <= CODE_CHARS_MAX && is_prefix(prefix) && last < 2 * FIRST_INVOICE_NUMBER_MAX;
        is_valid.then(|| Self { prefix: prefix.to_owned(), last })
    }

    /// Whether it is the series of some year for a prefix of the settings.
    fn is_year_of(&self, start: &str) -> bool {
        let year = self.prefix.strip_prefix(start).and_then(|rest| rest.strip_suffix('-'));
        year.is_some_and(|year| year.len() == 4 && year.parse::<u16>().is_ok())
    }

    pub fn last_number(&self) -> String {
        format!("{}{:05}", self.prefix, self.last)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InvoiceCounter {
    /// All series that have a number.
    pub series: Vec<InvoiceSeries>,
    /// The history of the cluster that has counted. A restore begins another one.
    pub lineage: Option<String>,
    /// The owner who has last stated the numbers after a restore.
    pub resumed_by: Option<String>,
    /// The log index since which invoices are turned on. Orders that were due before it are only invoiced on
    /// request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled_after: Option<u64>,
}

impl InvoiceCounter {
    /// Whether a lost history may have issued numbers that this counter lacks.
    pub fn is_held(&self, lineage: u128) -> bool {
        self.lineage.as_ref().is_some_and(|own| *own != format!("{lineage:032x}"))
    }

    pub fn continue_in(&mut self, lineage: u128) {
        self.lineage = Some(format!("{lineage:032x}"));
    }

    /// Whether a series was used, or the settings can lead to it.
    pub fn knows(&self, stated: &InvoiceSeries, settings: &InvoiceSettings) -> bool {
        let leads_to =
            |start: &String| if settings.yearly { stated.is_year_of(start) } else { stated.prefix == *start };
        self.series.iter().any(|series| series.prefix == stated.prefix)
            || [&settings.invoice_prefix, &settings.credit_note_prefix].into_iter().any(leads_to)
    }

    /// Continues a series after a number, unless it has passed that.
    pub fn raise(&mut self, stated: InvoiceSeries) {
        match self.series.iter_mut().find(|series| series.prefix == stated.prefix) {
            Some(series) => series.last = series.last.max(stated.last),
            None => self.series.push(stated),
        }
    }

    /// Returns the series as it is after the next document of a day, such as `2026-11-20`.
    pub fn next(&self, settings: &InvoiceSettings, kind: InvoiceType, day: &str) -> InvoiceSeries {
        let (start, first) = match kind {
            InvoiceType::Invoice => (&settings.invoice_prefix, settings.first_invoice_number),
            InvoiceType::CreditNote => (&settings.credit_note_prefix, settings.first_credit_note_number),
        };
        let prefix = if settings.yearly { format!("{start}{day:.4}-") } else { start.clone() };
        let last = match self.series.iter().find(|series| series.prefix == prefix) {
            Some(series) => series.last + 1,
            None if settings.yearly && self.series.iter().any(|series| series.is_year_of(start)) => 1,
            None => first,
        };
        InvoiceSeries { prefix, last }
    }
}

impl DocumentBody for InvoiceCounter {
    const KIND: DocumentKind = DocumentKind {
        number: 86,
        name: "invoice_counter",
        id_prefix: "ivc_",
        event_prefix: "billing.counter",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Numbers that came again after a reset: baselbers/woocommerce-pdf-invoices#127. Gaps at the
    /// change of a day: odoo/odoo#11859.
    #[test]
    fn a_year_begins_at_1_and_no_change_of_settings_repeats_a_number() {
        let mut counter = InvoiceCounter::default();
        for (prefix, yearly, first_invoice_number, day, expected) in [
            ("INV-", true, 700, "2026-12-30", "INV-2026-00700"),
            ("INV-", true, 900, "2026-12-31", "INV-2026-00701"),
            ("INV-", true, 700, "2027-01-01", "INV-2027-00001"),
            ("R", false, 5, "2027-01-02", "R00005"),
            ("INV-2026-", false, 1, "2027-01-02", "INV-2026-00702"),
            ("INV-", true, 1, "2027-01-02", "INV-2027-00002"),
        ] {
            let invoice_prefix = prefix.to_owned();
            let settings = InvoiceSettings { invoice_prefix, yearly, first_invoice_number, ..Default::default() };
            let next = counter.next(&settings, InvoiceType::Invoice, day);
            assert_eq!(next.last_number(), expected);
            assert_eq!(InvoiceSeries::ending_with(expected).as_ref(), Some(&next));
            counter.raise(next);
        }
    }
}
