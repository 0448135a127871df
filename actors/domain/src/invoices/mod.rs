//! Invoices and credit notes, and what buyers want on them.
//!
//! Reading order: `invoice` (the document), `charges` (its lines), `counter` (its number), and
//! `invoicing` (which documents an order needs).

mod billing;
mod charges;
mod conversion;
mod counter;
mod invoice;
mod invoicing;
mod settings;
mod tax_ids;

pub use billing::{BillingDetails, FapiaoHolder, FapiaoKind, FapiaoTitle, OrderBilling};
pub use charges::RatedCharge;
pub use conversion::ConversionRate;
pub use counter::{InvoiceCounter, InvoiceSeries};
pub use invoice::{
    CorrectedInvoice, Invoice, InvoiceDetails, InvoiceLine, InvoiceLineType, InvoiceParty, InvoiceReplacement,
    InvoiceType, InvoiceWording, RateTotal, ReplacementReason,
};
pub use invoicing::{OrderInvoicing, invoice_refusal, valid_invoice};
pub use settings::{FIRST_INVOICE_NUMBER_MAX, InvoiceSettings, InvoiceTrigger};
pub use tax_ids::{chinese_tax_no, is_british_vat_number, issues_eu_vat_ids, official_vat_id, vat_id};
