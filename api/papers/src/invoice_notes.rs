//! The words that the PDF and the XML of an invoice share.

use std::sync::Arc;

use agora_domain::{
    invoices::{Invoice, InvoiceLine, InvoiceLineType, ReplacementReason},
    pricing::{TaxCategory, TaxReason},
};
use agora_language::{Language, Languages, TextArea::Papers};

pub fn language_of(invoice: &Invoice) -> Arc<Language> {
    match &invoice.wording {
        Some(wording) => Arc::new(Language::of_wording(invoice.language, wording.clone())),
        None => Arc::clone(Languages::built_in().get(invoice.language)),
    }
}

/// Returns a rate such as `8.875`.
pub fn percent(ppm: u32) -> String {
    let text = format!("{}.{:04}", ppm / 10_000, ppm % 10_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

pub fn line_name(line: &InvoiceLine, language: &Language) -> String {
    match line.kind {
        InvoiceLineType::Item => {
            line.fields_text.as_ref().map_or_else(|| line.name.clone(), |text| format!("{} ({text})", line.name))
        }
        InvoiceLineType::Shipping => format!("{}: {}", language.text(Papers, "Shipping"), line.name),
        InvoiceLineType::Withheld => language.text(Papers, "Free items that were kept").to_owned(),
    }
}

pub fn replacement_note(invoice: &Invoice, language: &Language) -> Option<String> {
    let replaced = invoice.replacement.as_ref()?;
    let key = match replaced.reason {
        ReplacementReason::Tax => "Invoice {number} is replaced because its tax was corrected.",
        ReplacementReason::Order => "Invoice {number} is replaced because the order has changed.",
        ReplacementReason::Details => "Invoice {number} is replaced to correct its details.",
    };
    Some(language.fill(Papers, key, &[("number", &replaced.number)]))
}

/// Returns why a document replaces another, whose tax it has if that is not the seller's, and the order's own fields.
pub fn remarks(invoice: &Invoice, language: &Language) -> Vec<String> {
    let places = invoice.details.as_ref().map(|details| details.taxed_in.join(", ")).unwrap_or_default();
    let taxed_in =
        (!places.is_empty()).then(|| language.fill(Papers, "Place of tax: {places}", &[("places", &places)]));
    replacement_note(invoice, language).into_iter().chain(taxed_in).chain(invoice.fields_text.clone()).collect()
}

/// Returns why the lines of a category have no tax: Directive 2006/112/EC, article 226 (11) and (11a).
pub fn exemption(invoice: &Invoice, category: TaxCategory, language: &Language) -> Option<String> {
    let lines = || invoice.lines.iter().filter(|line| line.category() == category);
    let reasons = TaxReason::ALL.into_iter().filter(|reason| lines().any(|line| line.tax_reason == Some(*reason)));

    let notes = Vec::from_iter(reasons.filter_map(|reason| note(invoice, reason, language)));
    (!notes.is_empty()).then(|| notes.join("; "))
}

fn note(invoice: &Invoice, reason: TaxReason, language: &Language) -> Option<String> {
    let is_british = invoice.buyer.vat_id.as_deref().is_some_and(|id| id.starts_with("GB"));
    let key = match reason {
        TaxReason::ReverseCharge if is_british => "Reverse charge: customer to account for VAT to HMRC",
        TaxReason::Export => "Tax-exempt export",
        TaxReason::OutOfScope => "Not taxable in the seller's country",
        TaxReason::IntraCommunity => "Tax-exempt intra-Community supply (Article 138 of Directive 2006/112/EC)",
        TaxReason::ReverseCharge => "Reverse charge (Article 196 of Directive 2006/112/EC)",
        TaxReason::ExemptCustomer => "The buyer is exempt from tax",
        TaxReason::SmallBusiness => "The tax exemption for small businesses applies",
        TaxReason::GiftCard => "Multi-purpose voucher: tax is charged when it is redeemed",
        TaxReason::NotRegistered => "The seller collects no tax at this destination",
        TaxReason::Unrecorded
        | TaxReason::Domestic
        | TaxReason::HomeRate
        | TaxReason::Destination
        | TaxReason::NoRate => {
            return None;
        }
    };
    let national = invoice.terms().and_then(|terms| terms.words.get(key));
    let text = language.text(Papers, national.map_or(key, String::as_str));

    let cites = reason == TaxReason::SmallBusiness && invoice.exemption_note.is_none();
    let provision = invoice.terms().and_then(|terms| terms.small_business_provision.as_deref()).filter(|_| cites);
    Some(provision.map_or_else(|| text.to_owned(), |provision| format!("{text} ({provision})")))
}
