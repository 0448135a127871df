//! An order that another shop has taken, kept as a record.
//!
//! Nothing else refers to it, and it has no actions and no due time. So it moves no stock and no
//! money, and is in no ledger or task. Reports count it in a channel of its own.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::past_order_lists::{self, PastOrderTerm};
use crate::{
    address::Address,
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, PersonalData, TERMS_LEVEL},
    form,
    id::AccountId,
    json_text::{currency_text, optional_id},
    lengths::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    money::Currency,
    people::{AuditTopic, Permission},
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
    #[schemars(transform = form::example("Green tea"))]
    pub name: String,
    /// The code in the old shop. This shop need not have such a SKU.
    #[schemars(transform = form::example("TEA-1"))]
    pub sku_code: Option<String>,
    #[schemars(transform = form::quantity)]
    pub quantity: u32,
    /// For one unit, before discounts.
    #[schemars(transform = form::price)]
    pub unit_price_minor: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PastParcel {
    /// As the other shop has it.
    #[schemars(default, transform = form::example("DHL"))]
    pub carrier: String,
    /// As the other shop has it.
    #[schemars(transform = form::example("JD0001"))]
    pub tracking_no: String,
}

/// The amounts are those that the old shop has stated, and need not add up. An unknown text is empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PastOrder {
    /// Names the old shop, in up to 64 characters.
    #[schemars(transform = form::example("shopify"))]
    pub source: String,
    /// The number in the old shop, of up to 64 characters. It is unique within its source, ignoring
    /// case and a leading `#`.
    #[schemars(transform = form::example("#1001"))]
    pub number: String,
    /// The account in which the order is shown.
    #[serde(default, with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    #[schemars(default, transform = form::example("ada@example.com"))]
    pub email: String,
    /// The name of the buyer, who need not be in an address.
    #[serde(default)]
    #[schemars(transform = form::example("Ada King"))]
    pub name: String,
    /// The telephone number of the buyer.
    #[serde(default)]
    #[schemars(transform = form::example("+49 30 0000003"))]
    pub phone: String,
    /// When the old shop took the order.
    pub placed_at: Timestamp,
    /// When it was paid, if that is known.
    pub paid_at: Option<Timestamp>,
    /// When it was shipped, if that is known.
    pub shipped_at: Option<Timestamp>,
    /// When it was cancelled, if that is known.
    pub cancelled_at: Option<Timestamp>,
    /// Whether the order was cancelled.
    ///
    /// Many files do not say when.
    #[schemars(default)]
    pub cancelled: bool,
    /// As in the old shop.
    #[schemars(transform = form::preset("UNKNOWN"))]
    pub payment_status: PastPaymentStatus,
    /// As in the old shop.
    #[schemars(transform = form::preset("UNKNOWN"))]
    pub shipping_status: PastShippingStatus,
    #[schemars(default)]
    pub lines: Vec<PastLine>,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    #[schemars(transform = form::shop_currency)]
    pub currency: Currency,
    /// The sum of all discounts.
    #[schemars(default, transform = form::price)]
    pub discount_minor: i64,
    /// The shipping fee.
    #[schemars(default, transform = form::price)]
    pub shipping_minor: i64,
    /// The tax that the total contains.
    #[schemars(default, transform = form::price)]
    pub tax_minor: i64,
    /// What the buyer was charged. The parts need not add up to it.
    #[schemars(transform = form::price)]
    pub total_minor: i64,
    /// What the old shop has refunded.
    #[schemars(default, transform = form::price)]
    pub refunded_minor: i64,
    /// Whether the old shop has kept the payment of a cancelled order. Otherwise such an order without
    /// `refunded_minor` counts as refunded in full. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub payment_kept: bool,
    /// The codes that were used in the old shop.
    #[schemars(default, transform = form::example("SPRING"))]
    pub coupon_codes: Vec<String>,
    /// Where the order was sent. Any part may be empty.
    #[schemars(default, schema_with = "address_schema")]
    pub shipping_address: Option<Address>,
    /// Who was charged. Any part may be empty.
    #[schemars(default, schema_with = "address_schema")]
    pub billing_address: Option<Address>,
    /// Its name in the old shop.
    #[schemars(default, transform = form::example("Standard"))]
    pub shipping_method: String,
    /// Its name in the old shop.
    #[schemars(default, transform = form::example("Credit card"))]
    pub payment_method: String,
    /// Identifies the payment at its provider. Only for staff.
    #[schemars(default, transform = form::example("c1001.1"))]
    pub payment_reference: String,
    /// Carriers and tracking numbers. They are not tracked.
    #[schemars(default)]
    pub parcels: Vec<PastParcel>,
    /// Only for staff.
    #[schemars(default, transform = form::example("Left with a neighbour"))]
    pub note: String,
    /// [`Self::code_of`], set by [`Self::with_code`].
    #[serde(default)]
    #[schemars(skip)]
    pub code: String,
}

/// The schema of an optional [`Address`] of which any part may be unknown.
fn address_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = Address::json_schema(generator);
    schema.insert("type".to_owned(), ["object", "null"].into());

    let fields = &mut schema.ensure_object()["properties"];
    for (name, example) in [
        ("name", "Ada King"),
        ("phone", "+49 30 0000003"),
        ("country", "DE"),
        ("city", "Berlin"),
        ("district", "Mitte"),
        ("line1", "Beispielweg 1"),
        ("line2", "2nd floor"),
        ("postal_code", "10115"),
    ] {
        fields[name]["default"] = "".into();
        fields[name]["examples"] = [example].into();
    }
    fields["company"]["examples"] = ["Beispiel GmbH"].into();
    fields["region"]["description"] = "ISO 3166-2 code, or a name.".into();
    fields["region"]["examples"] = ["DE-BE"].into();
    schema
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
            payment_kept: false,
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
    fn check_rules(&self, check: &mut Check) {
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
        additions: &[
            ("payment_kept", TERMS_LEVEL),
            ("shipping_address/company", TERMS_LEVEL),
            ("billing_address/company", TERMS_LEVEL),
        ],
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
