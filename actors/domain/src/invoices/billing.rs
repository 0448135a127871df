//! The buyer's data for the invoice of one order, and the 发票 that staff have issued for it.
//!
//! The document has the id of its order. An order without an invoice rarely has one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::invoicing::invoice_refusal;
use crate::{
    address::Address,
    command::NAME_CHARS_MAX,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, DocumentRequest, ListKey, NoAction, PersonalData,
    },
    form,
    id::{OrderId, as_text},
    order::Order,
    people::{AuditTopic, Permission},
    pricing::TaxCategory,
};

const BY_FAPIAO_STATUS: u8 = 1;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum FapiaoKind {
    /// 普通发票
    #[default]
    Ordinary,
    /// 增值税专用发票
    Special,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum FapiaoHolder {
    Person,
    Company,
}

/// 发票抬头: to whom a Chinese tax invoice is issued.
///
/// Sent between nodes: no field may be skipped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FapiaoTitle {
    /// `ORDINARY` (普通发票, the default) or `SPECIAL` (增值税专用发票), which only a company gets.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    pub kind: FapiaoKind,
    /// Whether the title is a person's or a company's.
    pub holder: FapiaoHolder,
    #[schemars(length(max = NAME_CHARS_MAX))]
    pub title: String,
    /// 税号, required for a company: a credit code with its check character, or an older number of 15 or 20
    /// characters.
    pub tax_no: Option<String>,
    /// Required for a special invoice.
    #[schemars(length(max = NAME_CHARS_MAX))]
    pub registered_address: Option<String>,
    /// Required for a special invoice.
    #[schemars(length(max = NAME_CHARS_MAX))]
    pub registered_phone: Option<String>,
    /// Required for a special invoice.
    #[schemars(length(max = NAME_CHARS_MAX))]
    pub bank_name: Option<String>,
    /// Required for a special invoice.
    #[schemars(length(max = NAME_CHARS_MAX))]
    pub bank_account: Option<String>,
    pub email: Option<String>,
}

/// Sent between nodes: no field may be skipped.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct BillingDetails {
    /// The billing address, with a street, and a name unless there is a company. Default: the address of the
    /// order.
    pub address: Option<Address>,
    /// The buyer's company.
    pub company: Option<String>,
    /// The buyer's VAT id. Only the one with which an order is placed can change its tax.
    pub vat_id: Option<String>,
    /// Requests a Chinese tax invoice.
    pub fapiao: Option<FapiaoTitle>,
}

impl BillingDetails {
    /// Returns the fields that commands and documents have only encrypted.
    pub fn numbers(&mut self) -> impl Iterator<Item = &mut Option<String>> {
        let of_title = self.fapiao.iter_mut().flat_map(|title| [&mut title.tax_no, &mut title.bank_account]);
        of_title.chain([&mut self.vat_id])
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderBilling {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    pub details: BillingDetails,
    /// The number that the tax system has given to the fapiao; null while there is none.
    pub fapiao_no: Option<String>,
    /// What the order charged for when the number was recorded. If `order.gross_minor` differs, the fapiao must
    /// be corrected.
    pub fapiao_gross_minor: Option<i64>,
}

impl OrderBilling {
    pub fn new(order_id: OrderId, details: BillingDetails) -> Self {
        Self { order_id, details, fapiao_no: None, fapiao_gross_minor: None }
    }

    /// `keeps_invoice` is true if the order has a valid invoice that is not corrected with this change.
    ///
    /// # Errors
    /// `INVALID_TRANSITION` if data on that invoice or on an issued fapiao would change.
    pub fn set_details(&mut self, details: BillingDetails, keeps_invoice: bool) -> Result<(), CodedRefusal> {
        let printed = |details: &BillingDetails| BillingDetails { fapiao: None, ..details.clone() };
        if keeps_invoice && printed(&details) != printed(&self.details) {
            return Err(invoice_refusal("INVOICED", "the invoice is issued: the shop must correct it"));
        }
        if details.fapiao != self.details.fapiao && self.fapiao_no.is_some() {
            let detail = "the fapiao is issued: the shop must reverse it and remove its number first";
            return Err(invoice_refusal("FAPIAO_ISSUED", detail));
        }
        self.details = details;
        Ok(())
    }

    /// # Errors
    /// `INVALID_TRANSITION` if `details` lack the VAT id because of which the order has no tax.
    pub fn check_keeps_vat_id(&self, order: &Order, details: &BillingDetails) -> Result<(), CodedRefusal> {
        let is_untaxed =
            order.has_line_in(TaxCategory::IntraCommunity) || order.has_line_in(TaxCategory::ReverseCharge);
        if is_untaxed && self.details.vat_id.is_some() && details.vat_id != self.details.vat_id {
            return Err(invoice_refusal(
                "VAT_ID_USED",
                "the order has no tax because of its VAT id, so that must stay",
            ));
        }
        Ok(())
    }

    /// # Errors
    /// `INVALID_TRANSITION` if no fapiao was requested.
    pub fn record_fapiao(&mut self, number: Option<String>, gross_minor: i64) -> Result<(), CodedRefusal> {
        if self.details.fapiao.is_none() {
            return Err(invoice_refusal("NO_FAPIAO", "the order has no fapiao title: add it to its billing data"));
        }
        self.fapiao_gross_minor = number.is_some().then_some(gross_minor);
        self.fapiao_no = number;
        Ok(())
    }

    /// Returns the list of the requests for a 发票 that have a number, or that wait for one.
    pub fn fapiao_requests(are_issued: bool) -> ListKey {
        ListKey { list: BY_FAPIAO_STATUS, value: are_issued.into() }
    }

    /// Returns the request that replaces a version, which is 0 if the order has no such document.
    pub fn put(&self, version: u64) -> DocumentRequest {
        DocumentRequest::put(self.order_id.0, self).if_version(version)
    }
}

impl DocumentBody for OrderBilling {
    const KIND: DocumentKind = DocumentKind {
        number: 87,
        name: "order_billing",
        id_prefix: "obi_",
        event_prefix: "billing.details",
        event_verbs: &["created", "changed"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "order_id", emptied: "details", ..PersonalData::EMPTY }),
    };
    /// Responses add them for the clients that may see addresses.
    const SECRETS: &'static [&'static str] = &["details"];
    const ENCRYPTED: &'static [&'static str] =
        &["/details/vat_id", "/details/fapiao/tax_no", "/details/fapiao/bank_account"];
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        let requests = self.details.fapiao.as_ref().map(|_| Self::fapiao_requests(self.fapiao_no.is_some()));
        let has_numbers = self.details.vat_id.is_some() || requests.is_some();
        requests.into_iter().chain(has_numbers.then_some(ListKey::ALL)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::Uid;

    #[test]
    fn data_on_an_issued_invoice_or_fapiao_cannot_change() {
        let mut billing = OrderBilling::new(OrderId(Uid(1)), BillingDetails::default());
        assert!(billing.record_fapiao(Some("1".into()), 100).unwrap_err().details.contains("NO_FAPIAO"));

        let titled: BillingDetails = serde_json::from_str(r#"{"fapiao":{"holder":"PERSON","title":"Ada"}}"#).unwrap();
        billing.set_details(titled.clone(), true).unwrap();
        billing.record_fapiao(Some("1".into()), 100).unwrap();
        assert!(billing.set_details(BillingDetails::default(), false).unwrap_err().details.contains("FAPIAO_ISSUED"));

        let of_company = BillingDetails { company: Some("Tea Ltd".into()), ..titled };
        assert!(billing.set_details(of_company.clone(), true).unwrap_err().details.contains("INVOICED"));
        billing.set_details(of_company, false).unwrap();
    }
}
