//! An invoice or a credit note. It has everything that is printed, and is never changed or removed.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    conversion::{ConversionRate, is_used_in},
    tax_ids::issues_eu_vat_ids,
};
use crate::{
    address::Address,
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, PersonalData, TERMS_LEVEL},
    id::{AccountId, OrderId, Uid, as_text},
    json_text::currency_text,
    money::{Currency, Money},
    payments::Refund,
    people::{AuditTopic, Permission},
    pricing::{TaxBasis, TaxCategory, TaxComponent, TaxReason},
    shop::{InvoiceTerms, ShopLanguage},
};

const BY_ORDER: u8 = 1;
const BY_TYPE: u8 = 2;
const BY_NUMBER: u8 = 3;
const BY_CANCELLED_NUMBER: u8 = 4;
const BY_MISSING_XML: u8 = 5;
const BY_MISSING_RATE: u8 = 6;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum InvoiceType {
    Invoice,
    CreditNote,
}

impl InvoiceType {
    pub const ALL: [Self; 2] = [Self::Invoice, Self::CreditNote];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Invoice => "INVOICE",
            Self::CreditNote => "CREDIT_NOTE",
        }
    }

    /// Returns the factor with which the amounts of such a document count in a sum.
    pub fn sign(self) -> i64 {
        if self == Self::Invoice { 1 } else { -1 }
    }

    pub fn list(self) -> ListKey {
        ListKey { list: BY_TYPE, value: self as u128 }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvoiceParty {
    pub name: String,
    /// The buyer's company.
    pub company: Option<String>,
    /// The address as it is printed.
    pub address_lines: Vec<String>,
    /// ISO 3166-1; empty if it is unknown.
    pub country: String,
    /// The seller's national tax number.
    pub tax_no: Option<String>,
    /// The VAT id.
    pub vat_id: Option<String>,
    /// The address in its fields, without name and telephone number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Address>,
}

impl InvoiceParty {
    pub fn is_business(&self) -> bool {
        self.company.is_some() || self.vat_id.is_some()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum InvoiceLineType {
    Item,
    Shipping,
    /// The price of free items that the buyer keeps and is no longer entitled to.
    Withheld,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvoiceLine {
    /// `WITHHELD` is the price of free items that the buyer keeps after a return.
    #[serde(rename = "type")]
    pub kind: InvoiceLineType,
    /// The position of an item in its order, from 1; otherwise 0.
    pub line_id: u32,
    pub sku_code: String,
    pub name: String,
    /// 0 for money without units.
    pub quantity: i64,
    /// The price of one unit, without tax and before discounts.
    pub unit_price_minor: i64,
    /// The discounts on the whole line, without tax.
    pub discount_minor: i64,
    pub tax_rate_ppm: u32,
    /// The tax, in minor units.
    pub tax_minor: i64,
    /// With tax and after discounts, in minor units.
    pub gross_minor: i64,
    /// The VAT category of EN 16931. Absent if the order has not recorded why it has its tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_category: Option<TaxCategory>,
    /// The rule that has decided the tax, if the order has recorded it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_reason: Option<TaxReason>,
    /// The price of one unit with tax, on a document with `gross_lines`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gross_price_minor: Option<i64>,
    /// The labels and values of the line's own fields, shortened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub fields_text: Option<String>,
}

impl InvoiceLine {
    pub fn category(&self) -> TaxCategory {
        self.tax_category.unwrap_or_else(|| TaxBasis::new(TaxReason::Unrecorded, "", self.tax_rate_ppm).category)
    }

    /// Whether only the seller knows the provision under which the line has no tax.
    pub(super) fn needs_own_note(&self) -> bool {
        let is_national = self.category() == TaxCategory::Zero || self.tax_reason == Some(TaxReason::SmallBusiness);
        is_national && self.gross_minor != 0 && self.tax_reason != Some(TaxReason::NoRate)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RateTotal {
    pub tax_rate_ppm: u32,
    /// Without tax, in minor units.
    pub net_minor: i64,
    /// The tax, in minor units.
    pub tax_minor: i64,
    /// With tax and after discounts, in minor units.
    pub gross_minor: i64,
}

impl RateTotal {
    /// Returns the sums of the lines for each of their rates, the lowest first.
    pub fn of(lines: &[InvoiceLine]) -> Vec<Self> {
        let mut rates = BTreeMap::new();
        for line in lines {
            let tax_rate_ppm = line.tax_rate_ppm;
            let total = rates.entry(tax_rate_ppm).or_insert(Self { tax_rate_ppm, ..Self::default() });
            total.net_minor += line.gross_minor - line.tax_minor;
            total.tax_minor += line.tax_minor;
            total.gross_minor += line.gross_minor;
        }
        rates.into_values().collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectedInvoice {
    /// The number of the invoice.
    pub number: String,
    /// Its date of issue.
    pub issued_on: String,
    /// Whether the credit note takes back all that was left, so that the invoice is no longer valid.
    pub is_cancelled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ReplacementReason {
    Tax,
    Order,
    Details,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvoiceReplacement {
    /// The number of the replaced invoice.
    pub number: String,
    /// `TAX`: the tax was corrected. `ORDER`: the charges have changed. `DETAILS`: staff have corrected the invoice.
    pub reason: ReplacementReason,
}

/// The texts and separators of an uploaded language, as they were when an invoice was issued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct InvoiceWording {
    /// By the English text, which is printed where it has no translation.
    pub texts: BTreeMap<String, String>,
    pub group: char,
    pub decimal: char,
    pub point_without_euro: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvoiceDetails {
    /// Whether the PDF prints its lines with tax: for a consumer who has seen such prices.
    pub gross_lines: bool,
    /// The hash of the shop's logo at the time of the invoice.
    pub logo: Option<String>,
    /// The country to which the order is shipped.
    pub delivered_to: Option<String>,
    /// The part of an invoice that was paid before it was issued, in minor units. 0 on a credit note.
    pub paid_minor: i64,
    /// The named parts of the tax, such as GST and QST.
    pub components: Vec<TaxComponent>,
    /// The wording of the seller's country at the time of the invoice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms: Option<InvoiceTerms>,
    /// Present if the buyer expects this invoice as XML, and gets only the PDF.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_xml: bool,
    /// The places abroad whose tax is charged, such as AT.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taxed_in: Vec<String>,
    /// The rate at which the tax is also stated in the national currency. A credit note has that of its invoice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange_rate: Option<ConversionRate>,
}

/// An invoice or a credit note. It never changes. The amounts of a credit note are those that it takes back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Invoice {
    #[serde(rename = "type")]
    pub kind: InvoiceType,
    /// Unique, and without gaps in its series.
    pub number: String,
    /// The date of issue, in the shop's time zone.
    pub issued_on: String,
    /// The date on which the last parcel has left, if that was before the invoice.
    pub supplied_on: Option<String>,
    /// The date on which the order was paid in full, if that was before the invoice.
    pub paid_on: Option<String>,
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// The short number of the order.
    pub order_number: String,
    /// The version of the order that this document and the earlier ones add up to.
    pub order_version: u64,
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    /// The invoice to which a credit note belongs.
    pub corrects: Option<CorrectedInvoice>,
    /// The refund that has caused a credit note.
    pub refund_id: Option<DocumentId<Refund>>,
    /// The language of the PDF: the buyer's, or else the shop's.
    pub language: ShopLanguage,
    /// As in the settings at the time of the invoice.
    pub seller: InvoiceParty,
    pub buyer: InvoiceParty,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    pub lines: Vec<InvoiceLine>,
    /// The sums for each rate of tax.
    pub rates: Vec<RateTotal>,
    /// Without tax, in minor units.
    pub net_minor: i64,
    /// The tax, in minor units.
    pub tax_minor: i64,
    /// With tax and after discounts, in minor units.
    pub gross_minor: i64,
    /// As in the settings when the invoice was issued.
    pub exemption_note: Option<String>,
    /// As in the settings when the invoice was issued.
    pub footer: Option<String>,
    /// `None` for the built-in wording of `language`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wording: Option<InvoiceWording>,
    /// Absent on invoices of release 0.8 and their credit notes, which keep their layout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<InvoiceDetails>,
    /// On an invoice that replaces another, and on the credit note that cancels the other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replacement: Option<InvoiceReplacement>,
    /// The labels and values of the order's own fields, shortened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fields_text: Option<String>,
}

impl Invoice {
    /// The consumer of the feed that issues invoices. A restore keeps its position, so that the refunds before
    /// the backup get their credit notes.
    pub const CONSUMER: &'static str = "invoicer";
    /// Maximum number of documents of one order. Its steps allow far fewer credit notes.
    pub const PER_ORDER_MAX: usize = 1_000;
    pub const WITHOUT_XML: ListKey = ListKey { list: BY_MISSING_XML, value: 0 };
    pub const WITHOUT_RATE: ListKey = ListKey { list: BY_MISSING_RATE, value: 0 };

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn with_number(number: &str) -> ListKey {
        ListKey { list: BY_NUMBER, value: Uid::hash_of(number.to_ascii_uppercase().as_bytes()).0 }
    }

    /// Returns the list with the credit note that has cancelled an invoice.
    pub fn cancelling(number: &str) -> ListKey {
        ListKey { list: BY_CANCELLED_NUMBER, value: Uid::hash_of(number.as_bytes()).0 }
    }

    pub fn has_category(&self, category: TaxCategory) -> bool {
        self.lines.iter().any(|line| line.category() == category)
    }

    pub fn terms(&self) -> Option<&InvoiceTerms> {
        self.details.as_ref()?.terms.as_ref()
    }

    pub fn national_tax(&self) -> Option<(&ConversionRate, Money)> {
        let rate = self.details.as_ref()?.exchange_rate.as_ref().filter(|_| self.tax_minor != 0)?;
        Some((rate, rate.convert(self.tax_minor)?))
    }

    fn lacks_rate(&self) -> bool {
        let is_foreign = issues_eu_vat_ids(&self.seller.country) && !is_used_in(self.currency, &self.seller.country);
        let Some(details) = &self.details else { return false };
        let has_recent = details.exchange_rate.as_ref().is_some_and(|rate| rate.is_recent_on(&self.issued_on));
        is_foreign && self.tax_minor != 0 && !has_recent
    }

    pub fn lacks_xml(&self) -> bool {
        self.details.as_ref().is_some_and(|details| details.lacks_xml)
    }

    pub fn has_gross_lines(&self) -> bool {
        self.details.as_ref().is_some_and(|details| details.gross_lines)
    }

    pub fn components(&self) -> &[TaxComponent] {
        self.details.as_ref().map(|details| details.components.as_slice()).unwrap_or_default()
    }

    /// Returns `rates`, with the amount at 0 % divided by category.
    pub fn breakdown(&self) -> Vec<(TaxCategory, RateTotal)> {
        let mut totals = Vec::new();
        for category in TaxCategory::ALL {
            let lines = Vec::from_iter(self.lines.iter().filter(|line| line.category() == category).cloned());
            totals.extend(RateTotal::of(&lines).into_iter().map(|total| (category, total)));
        }

        totals.sort_by_key(|(_, total)| total.tax_rate_ppm);
        totals
    }

    /// Returns the invoice that this credit note cancels.
    pub fn cancelled(&self) -> Option<&CorrectedInvoice> {
        self.corrects.as_ref().filter(|invoice| invoice.is_cancelled)
    }
}

impl DocumentBody for Invoice {
    const KIND: DocumentKind = DocumentKind {
        number: 85,
        name: "invoice",
        id_prefix: "inv_",
        event_prefix: "billing.invoice",
        event_verbs: &["issued", "credited", "changed"],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[
            ("wording", TERMS_LEVEL),
            ("details", TERMS_LEVEL),
            ("replacement", TERMS_LEVEL),
            ("fields_text", TERMS_LEVEL),
            ("lines/fields_text", TERMS_LEVEL),
            ("buyer/address", TERMS_LEVEL),
            ("seller/address", TERMS_LEVEL),
            ("lines/tax_category", TERMS_LEVEL),
            ("lines/tax_reason", TERMS_LEVEL),
            ("lines/gross_price_minor", TERMS_LEVEL),
        ],
        personal_data: Some(&PersonalData {
            owners: "order_id",
            texts: "buyer/name",
            emptied: "buyer/address_lines",
            nulls: "buyer/company buyer/tax_no buyer/vat_id fields_text lines/*/fields_text",
            addresses: "buyer/address",
            ..PersonalData::EMPTY
        }),
    };
    /// Responses add the buyer for the clients that may see addresses. Only the PDF needs the wording.
    const SECRETS: &'static [&'static str] = &["buyer", "wording", "fields_text", "lines/fields_text"];
    const ENCRYPTED: &'static [&'static str] = &["/buyer/vat_id"];
    type Action = NoAction;

    fn creation_verb(&self) -> &'static str {
        match self.kind {
            InvoiceType::Invoice => "issued",
            InvoiceType::CreditNote => "credited",
        }
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys =
            vec![ListKey::ALL, Self::of_order(self.order_id), self.kind.list(), Self::with_number(&self.number)];
        keys.extend(self.cancelled().map(|invoice| Self::cancelling(&invoice.number)));
        keys.extend(self.lacks_xml().then_some(Self::WITHOUT_XML));
        keys.extend(self.lacks_rate().then_some(Self::WITHOUT_RATE));
        keys
    }
}
