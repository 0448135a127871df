//! An order that another shop has taken, kept as a record.
//!
//! Nothing else refers to it, and it has no actions and no due time. So it moves no stock and no
//! money, and is in no ledger or task. Reports count it in a channel of its own.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::past_order_lists::{self, PastOrderTerm};
use crate::{
    address::Address,
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, PersonalData},
    id::AccountId,
    json_text::{currency_text, optional_id},
    lengths::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    money::Currency,
    people::{AuditTopic, Permission},
    pricing::{CheckedRule, RuleCheck, RuleFault},
    time::Timestamp,
    typed::plain_code,
};

/// Maximum number of lines of a past order. The size of a document may allow fewer.
pub const PAST_LINES_MAX: usize = 1_000;
/// Maximum number of tracking numbers of a past order.
pub const PAST_PARCELS_MAX: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum PastPaymentStatus {
    Unknown,
    Unpaid,
    PartiallyPaid,
    Paid,
    PartiallyRefunded,
    Refunded,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum PastShippingStatus {
    Unknown,
    Unshipped,
    PartiallyShipped,
    Shipped,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PastLine {
    pub name: String,
    /// The code in the old shop. This shop need not have such a SKU.
    pub sku_code: Option<String>,
    pub quantity: u32,
    pub unit_price_minor: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PastParcel {
    pub carrier: String,
    pub tracking_no: String,
}

/// The amounts are those that the old shop has stated, and need not add up. An unknown text is empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PastOrder {
    /// Names the old shop, such as `shopify`.
    pub source: String,
    /// As the old shop has shown it, such as `#1001`.
    pub number: String,
    #[serde(default, with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    pub email: String,
    /// Of the buyer, who need not be in an address.
    #[serde(default)]
    pub name: String,
    #[serde(default)]
    pub phone: String,
    pub placed_at: Timestamp,
    pub paid_at: Option<Timestamp>,
    pub shipped_at: Option<Timestamp>,
    pub cancelled_at: Option<Timestamp>,
    /// Many files do not say when an order was cancelled.
    pub cancelled: bool,
    pub payment_status: PastPaymentStatus,
    pub shipping_status: PastShippingStatus,
    pub lines: Vec<PastLine>,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    pub discount_minor: i64,
    pub shipping_minor: i64,
    pub tax_minor: i64,
    pub total_minor: i64,
    pub refunded_minor: i64,
    pub coupon_codes: Vec<String>,
    pub shipping_address: Option<Address>,
    pub billing_address: Option<Address>,
    pub shipping_method: String,
    pub payment_method: String,
    /// Only for staff.
    pub payment_reference: String,
    pub parcels: Vec<PastParcel>,
    /// Only for staff.
    pub note: String,
    /// [`Self::code_of`], set by [`Self::with_code`].
    #[serde(default)]
    pub code: String,
}

impl PastOrder {
    /// Returns an order of which nothing else is known.
    pub fn new(source: &str, number: &str, placed_at: Timestamp, currency: Currency) -> Self {
        let order = Self {
            source: source.to_owned(),
            number: number.to_owned(),
            customer_id: None,
            email: String::new(),
            name: String::new(),
            phone: String::new(),
            placed_at,
            paid_at: None,
            shipped_at: None,
            cancelled_at: None,
            cancelled: false,
            payment_status: PastPaymentStatus::Unknown,
            shipping_status: PastShippingStatus::Unknown,
            lines: Vec::new(),
            currency,
            discount_minor: 0,
            shipping_minor: 0,
            tax_minor: 0,
            total_minor: 0,
            refunded_minor: 0,
            coupon_codes: Vec::new(),
            shipping_address: None,
            billing_address: None,
            shipping_method: String::new(),
            payment_method: String::new(),
            payment_reference: String::new(),
            parcels: Vec::new(),
            note: String::new(),
            code: String::new(),
        };
        order.with_code()
    }

    /// Returns the order with the code of its source and number.
    #[must_use]
    pub fn with_code(self) -> Self {
        Self { code: Self::code_of(&self.source, &self.number), ..self }
    }

    /// Returns the [`DocumentBody::code`] of an order. Case and a leading `#` make no difference.
    pub fn code_of(source: &str, number: &str) -> String {
        format!("{}\n{}", plain_code(source).to_lowercase(), past_order_lists::plain_number(number))
    }

    /// Returns the shipping address, then the billing address.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.shipping_address.iter().chain(&self.billing_address)
    }

    /// Returns what the order is found by, the most important first.
    fn terms(&self) -> Vec<PastOrderTerm> {
        let mut terms = vec![PastOrderTerm::number(&self.number), PastOrderTerm::email(&self.email)];
        let mut codes = self.parcels.iter().map(|parcel| PastOrderTerm::tracking_no(&parcel.tracking_no));
        terms.extend(codes.next());
        terms.extend([PastOrderTerm::phone(&self.phone), PastOrderTerm::unspaced_name(&self.name)]);
        terms.extend(PastOrderTerm::name(&self.name));
        for address in self.addresses() {
            terms.extend([PastOrderTerm::phone(&address.phone), PastOrderTerm::postal_code(&address.postal_code)]);
            terms.extend(PastOrderTerm::name(&address.name).chain([PastOrderTerm::unspaced_name(&address.name)]));
        }
        terms.extend(self.addresses().map(|address| PastOrderTerm::short_postal_code(&address.postal_code)));
        terms.into_iter().chain(codes).flatten().collect()
    }
}

impl CheckedRule for PastOrder {
    fn faults(&self) -> Vec<RuleFault> {
        let mut check = RuleCheck::default();
        check.line("/source", &self.source, CODE_CHARS_MAX);
        check.line("/number", &past_order_lists::plain_number(&self.number), CODE_CHARS_MAX);
        for (at, line) in check.list("/lines", &self.lines, PAST_LINES_MAX) {
            check.line(format_args!("/lines/{at}/name"), &line.name, TEXT_CHARS_MAX);
        }
        for (at, parcel) in check.list("/parcels", &self.parcels, PAST_PARCELS_MAX) {
            check.line(format_args!("/parcels/{at}/tracking_no"), &parcel.tracking_no, TEXT_CHARS_MAX);
        }
        for (at, minor) in [
            ("/discount_minor", self.discount_minor),
            ("/shipping_minor", self.shipping_minor),
            ("/tax_minor", self.tax_minor),
            ("/total_minor", self.total_minor),
            ("/refunded_minor", self.refunded_minor),
        ] {
            check.amount(at, minor, 0);
        }
        check.0
    }
}

impl DocumentBody for PastOrder {
    const KIND: DocumentKind = DocumentKind {
        number: 50,
        name: "past_order",
        id_prefix: "pso_",
        event_prefix: "buyers.past_order",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "customer_id",
            email: Some("email"),
            emptied: "email name phone note payment_reference",
            addresses: "shipping_address billing_address",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["code"];
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        past_order_lists::keys(self.placed_at, &self.code, self.customer_id, self.terms())
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
