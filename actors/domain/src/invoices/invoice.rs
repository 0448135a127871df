//! An invoice or a credit note. It has everything that is printed, and is never changed or removed.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, PersonalData, TERMS_LEVEL},
    id::{AccountId, OrderId, Uid, as_text},
    json_text::currency_text,
    money::Currency,
    payments::Refund,
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};

const BY_ORDER: u8 = 1;
const BY_TYPE: u8 = 2;
const BY_NUMBER: u8 = 3;
const BY_CANCELLED_NUMBER: u8 = 4;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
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
    pub company: Option<String>,
    pub address_lines: Vec<String>,
    /// Empty if it is unknown.
    pub country: String,
    pub tax_no: Option<String>,
    pub vat_id: Option<String>,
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
    #[serde(rename = "type")]
    pub kind: InvoiceLineType,
    /// Position in the order, from 1; 0 unless it is an item.
    pub line_id: u32,
    pub sku_code: String,
    pub name: String,
    /// 0 for money without units.
    pub quantity: i64,
    /// Without tax, like the discount.
    pub unit_price_minor: i64,
    pub discount_minor: i64,
    pub tax_rate_ppm: u32,
    pub tax_minor: i64,
    pub gross_minor: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RateTotal {
    pub tax_rate_ppm: u32,
    pub net_minor: i64,
    pub tax_minor: i64,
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
    pub number: String,
    pub issued_on: String,
    /// Whether the credit note takes back all that was left, so that the invoice is no longer valid.
    pub is_cancelled: bool,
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

/// Dates are days in the shop's time zone. The amounts of a credit note are those that it takes back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Invoice {
    #[serde(rename = "type")]
    pub kind: InvoiceType,
    pub number: String,
    pub issued_on: String,
    pub supplied_on: Option<String>,
    pub paid_on: Option<String>,
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    pub order_number: String,
    /// The version of the order that this document and the earlier ones add up to.
    pub order_version: u64,
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    pub corrects: Option<CorrectedInvoice>,
    pub refund_id: Option<DocumentId<Refund>>,
    pub language: ShopLanguage,
    pub seller: InvoiceParty,
    pub buyer: InvoiceParty,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    pub lines: Vec<InvoiceLine>,
    pub rates: Vec<RateTotal>,
    pub net_minor: i64,
    pub tax_minor: i64,
    pub gross_minor: i64,
    pub exemption_note: Option<String>,
    pub footer: Option<String>,
    /// `None` for the built-in wording of `language`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wording: Option<InvoiceWording>,
}

impl Invoice {
    /// The consumer of the feed that issues invoices. A restore keeps its position, so that the refunds before
    /// the backup get their credit notes.
    pub const CONSUMER: &'static str = "invoicer";
    /// Maximum number of documents of one order. Its steps allow far fewer credit notes.
    pub const PER_ORDER_MAX: usize = 1_000;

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
        additions: &[("wording", TERMS_LEVEL)],
        personal_data: Some(&PersonalData {
            owners: "order_id",
            texts: "buyer/name",
            emptied: "buyer/address_lines",
            nulls: "buyer/company buyer/tax_no buyer/vat_id",
            ..PersonalData::EMPTY
        }),
    };
    /// Responses add the buyer for the clients that may see addresses. Only the PDF needs the wording.
    const SECRETS: &'static [&'static str] = &["buyer", "wording"];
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
        keys
    }
}
