//! The seller, the trigger and the numbers of invoices. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{conversion::ConversionRate, tax_ids::vat_id};
use crate::{
    address::Address,
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    error_text::ErrorText,
    form,
    lengths::NAME_CHARS_MAX,
};

pub const FIRST_INVOICE_NUMBER_MAX: u64 = 999_999_999;
const PREFIX_CHARS_MAX: usize = 16;
/// Maximum size of the seller's address, the footer and the note, so that each fits on a page.
const BLOCK_CHARS_MAX: usize = 600;
const BLOCK_LINES_MAX: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum InvoiceTrigger {
    Paid,
    Shipped,
    Manual,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InvoiceSettings {
    /// Whether orders get invoices. Those that have one get their credit notes in any case.
    pub enabled: bool,
    /// When an order is invoiced automatically: once it is paid in full, once its last parcel has left, or
    /// never.
    pub issue_when: InvoiceTrigger,
    /// The seller's full legal name. Required if invoices are on.
    #[schemars(transform = form::name)]
    pub seller_name: Option<String>,
    /// The seller's address in up to 8 lines. Required if invoices are on.
    #[schemars(transform = form::example("Teestraße 1\n80331 München"))]
    pub seller_address: Option<String>,
    /// The seller's national tax number.
    #[schemars(transform = form::name)]
    pub tax_no: Option<String>,
    /// The seller's VAT id, beginning with the country.
    #[schemars(transform = form::example("DE123456789"))]
    pub vat_id: Option<String>,
    /// Up to 8 lines at the end of each document, such as the register and the bank account.
    #[schemars(transform = form::example("Amtsgericht München, HRB 12345"))]
    pub footer: Option<String>,
    /// The provision under which no tax is charged. It is printed for a small business, and for an amount at 0 %
    /// without a note of its own, such as exports have.
    #[schemars(transform = form::example("Steuerfrei nach § 19 UStG"))]
    pub exemption_note: Option<String>,
    /// The beginning of the numbers: up to 16 of `A-Z a-z 0-9 - _ /`, not ending in a digit.
    #[schemars(transform = form::example("INV-"))]
    pub invoice_prefix: String,
    /// The beginning of the numbers: up to 16 of `A-Z a-z 0-9 - _ /`, not ending in a digit.
    #[schemars(transform = form::example("CR-"))]
    pub credit_note_prefix: String,
    /// Whether the year follows the prefix, and each later year begins at 1.
    pub yearly: bool,
    /// The count with which a prefix begins that was never used.
    #[schemars(range(min = 1, max = FIRST_INVOICE_NUMBER_MAX))]
    pub first_invoice_number: u64,
    /// The count with which a prefix begins that was never used.
    #[schemars(range(min = 1, max = FIRST_INVOICE_NUMBER_MAX))]
    pub first_credit_note_number: u64,
    /// Whether the storefront asks for the title of a Chinese tax invoice.
    pub collects_fapiao: bool,
    /// The seller's street and number. With postal code and city it is the address of electronic invoices, and
    /// changing them replaces `seller_address`. If they are omitted, they stay until `seller_address` changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::name)]
    pub seller_street: Option<String>,
    /// Required with `seller_street`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::name)]
    pub seller_postal_code: Option<String>,
    /// Required with `seller_street`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::name)]
    pub seller_city: Option<String>,
    /// The rates at which invoices in other currencies also state their tax in the national one. A request
    /// without this field keeps them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exchange_rates: Option<Vec<ConversionRate>>,
}

impl Default for InvoiceSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            issue_when: InvoiceTrigger::Paid,
            seller_name: None,
            seller_address: None,
            tax_no: None,
            vat_id: None,
            footer: None,
            exemption_note: None,
            invoice_prefix: "INV-".to_owned(),
            credit_note_prefix: "CR-".to_owned(),
            yearly: true,
            first_invoice_number: 1,
            first_credit_note_number: 1,
            collects_fapiao: false,
            seller_street: None,
            seller_postal_code: None,
            seller_city: None,
            exchange_rates: None,
        }
    }
}

impl InvoiceSettings {
    fn address_parts(&self) -> [(&'static str, &Option<String>); 3] {
        [
            ("/seller_street", &self.seller_street),
            ("/seller_postal_code", &self.seller_postal_code),
            ("/seller_city", &self.seller_city),
        ]
    }

    fn has_address_parts(&self) -> bool {
        self.address_parts().iter().any(|(_, part)| part.is_some())
    }

    pub(super) fn address_fields(&self, country: &str) -> Option<Address> {
        Some(Address {
            country: country.to_owned(),
            line1: self.seller_street.clone()?,
            postal_code: self.seller_postal_code.clone()?,
            city: self.seller_city.clone()?,
            ..Address::default()
        })
    }

    /// Keeps the printed address and its parts in agreement, also for a client that knows only the former.
    pub fn align_address(&mut self, stored: Self, country: &str) {
        let has_new_parts = self.has_address_parts() && self.address_parts() != stored.address_parts();
        if has_new_parts || self.seller_address.is_none() {
            let printed = self.address_fields(country).map(|address| address.lines_seen_from(country).join("\n"));
            self.seller_address = printed.or(self.seller_address.take());
            return;
        }

        let kept = if self.seller_address == stored.seller_address { stored } else { Self::default() };
        self.seller_street = kept.seller_street;
        self.seller_postal_code = kept.seller_postal_code;
        self.seller_city = kept.seller_city;
    }
}

/// A prefix that ended in a digit could give two series the same number.
pub(super) fn is_prefix(text: &str) -> bool {
    text.bytes().all(|sign| sign.is_ascii_alphanumeric() || b"-_/".contains(&sign))
        && !text.ends_with(|sign: char| sign.is_ascii_digit())
}

impl CheckedRule for InvoiceSettings {
    fn check_rules(&self, check: &mut Check) {
        for (at, text) in [("/seller_name", &self.seller_name), ("/tax_no", &self.tax_no)] {
            if let Some(text) = text {
                check.line(at, text, NAME_CHARS_MAX);
            }
        }
        for (at, text) in [("/seller_name", &self.seller_name), ("/seller_address", &self.seller_address)] {
            if self.enabled && text.as_deref().is_none_or(|text| text.trim().is_empty()) {
                check.wrong(at, "REQUIRED", "is required to issue invoices");
            }
        }
        for (at, text) in [
            ("/seller_address", &self.seller_address),
            ("/footer", &self.footer),
            ("/exemption_note", &self.exemption_note),
        ] {
            let text = text.as_deref().unwrap_or_default();
            let fits = text.chars().count() <= BLOCK_CHARS_MAX && text.lines().count() <= BLOCK_LINES_MAX;
            check.require(
                fits,
                at,
                ErrorText::new("must fit into {lines} lines and {max} characters")
                    .with("lines", BLOCK_LINES_MAX)
                    .with("max", BLOCK_CHARS_MAX),
            );
        }
        for (at, part) in self.address_parts() {
            if let Some(text) = part {
                check.line(at, text, NAME_CHARS_MAX);
            } else if self.has_address_parts() {
                check.wrong(at, "REQUIRED", "is required");
            }
        }
        let is_vat_id = self.vat_id.as_deref().is_none_or(|id| id.len() <= NAME_CHARS_MAX && vat_id(id).is_some());
        check.require(is_vat_id, "/vat_id", "must be a VAT id with its country, such as DE123456789");
        for (at, prefix) in
            [("/invoice_prefix", &self.invoice_prefix), ("/credit_note_prefix", &self.credit_note_prefix)]
        {
            let is_valid = prefix.len() <= PREFIX_CHARS_MAX && is_prefix(prefix);
            check.require(
                is_valid,
                at,
                ErrorText::new("must be up to {max} of A-Z a-z 0-9 - _ / and not end in a digit")
                    .with("max", PREFIX_CHARS_MAX),
            );
        }
        for (row, rate) in self.exchange_rates.iter().flatten().enumerate() {
            let at = format!("/exchange_rates/{row}/starts_on");
            check.require(rate.has_valid_start(), at, "must be a day such as 2027-01-31");
        }
        let differs = self.invoice_prefix != self.credit_note_prefix;
        check.require(differs, "/credit_note_prefix", "must differ from the prefix of invoices");
    }
}

impl DocumentBody for InvoiceSettings {
    const KIND: DocumentKind = DocumentKind {
        additions: &[
            ("seller_street", TERMS_LEVEL),
            ("seller_postal_code", TERMS_LEVEL),
            ("seller_city", TERMS_LEVEL),
            ("exchange_rates", TERMS_LEVEL),
        ],
        ..DocumentKind::settings(84, "invoice_settings", "ivs_", "billing.settings", AUDIT_LEVEL)
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
