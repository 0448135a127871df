//! The contents of files that are not about goods: customers, past orders and tracking numbers.
//!
//! Every text is one line of at most `NAME_CHARS_MAX` characters, except notes. All amounts of an order
//! have one currency, and none is negative.

use std::fmt;

use agora_domain::{
    buyers::{PastParcel, PastPaymentStatus, PastShippingStatus, TaxExemption},
    reviews::ReviewStatus,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::amount::PriceTag;

/// A point in time, in JSON as in the API: `2026-11-10T16:00:00.000Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, description = "")]
pub struct Moment(pub Timestamp);

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Moment {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// An address as the file has it. Any part may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedAddress {
    pub name: String,
    /// As in the file.
    pub company: String,
    pub phone: String,
    /// ISO 3166-1 code, such as `CN`, or empty.
    pub country: String,
    /// A code such as `CA` or `US-CA`, or a name.
    pub region: String,
    pub city: String,
    pub district: String,
    /// As in the file.
    pub line1: String,
    /// As in the file.
    pub line2: String,
    pub postal_code: String,
}

/// A customer of a file, who has an e-mail address, a telephone number or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedCustomer {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// The id in the file, or else the e-mail address or the telephone number.
    pub external_id: String,
    /// In lower case. No other customer of the file has it.
    pub email: Option<String>,
    pub phone: Option<String>,
    /// May be empty.
    pub name: String,
    /// The consent to marketing by e-mail or by SMS; null if the file does not say.
    pub accepts_marketing: Option<bool>,
    /// The consent to marketing by e-mail or by SMS; null if the file does not say.
    pub accepts_sms_marketing: Option<bool>,
    pub tags: Vec<String>,
    pub note: String,
    pub created_at: Option<Moment>,
    /// The address for deliveries comes first.
    pub addresses: Vec<ImportedAddress>,
    /// The code or the name of a customer level, or empty for none. `None` if the file has no levels.
    #[serde(skip)]
    pub level: Option<String>,
    #[serde(skip)]
    pub is_disabled: bool,
    /// Whether the file says that no tax is charged, without naming a place.
    #[serde(skip)]
    pub is_tax_exempt: bool,
    #[serde(skip)]
    pub tax_exemptions: Vec<TaxExemption>,
    /// The texts in the columns of own fields, by their keys.
    #[serde(skip)]
    pub field_cells: std::collections::BTreeMap<String, String>,
}

/// How far an order had come when the file was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ImportedStatus {
    /// Not paid.
    Created,
    Paid,
    Shipped,
    Completed,
    Cancelled,
    Refunded,
}

/// An order that another shop has taken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedOrder {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// All its rows, which can be far apart.
    #[serde(skip)]
    pub rows: Vec<u64>,
    /// The shop that has taken it, if the file says so.
    pub source: Option<String>,
    /// The id in the file, or else the number.
    pub external_id: String,
    /// The number that the buyer knows, such as `#1001`. No other order of the file has it in the same source.
    pub number: String,
    pub status: ImportedStatus,
    /// As in the file, or else what follows from `status` and the dates.
    pub payment_status: PastPaymentStatus,
    /// As in the file, or else what follows from `status` and the dates.
    pub shipping_status: PastShippingStatus,
    /// Whether it was cancelled, also if it was then refunded.
    pub is_cancelled: bool,
    /// Whether the file has no word for any status, so that they are assumed.
    #[serde(skip)]
    pub is_status_assumed: bool,
    /// Whether the file has an amount for `refunded`, which can be 0.
    #[serde(skip)]
    pub is_refund_stated: bool,
    pub created_at: Moment,
    /// Null if the file has none.
    pub paid_at: Option<Moment>,
    /// Null if the file has none.
    pub shipped_at: Option<Moment>,
    /// Null if the file has none.
    pub cancelled_at: Option<Moment>,
    /// In lower case.
    pub email: Option<String>,
    pub phone: Option<String>,
    /// Name of the buyer. May be empty.
    pub name: String,
    /// Null if the file has none.
    pub shipping_address: Option<ImportedAddress>,
    /// Null if the file has none.
    pub billing_address: Option<ImportedAddress>,
    /// Empty if the file has only totals.
    pub lines: Vec<ImportedLine>,
    /// Sum of the lines, before the discount. If they have no prices, it follows from the total.
    pub subtotal: PriceTag,
    /// As in the file, for the whole order.
    pub discount: PriceTag,
    /// As in the file, for the whole order.
    pub shipping: PriceTag,
    pub tax: PriceTag,
    /// Whether `tax` is contained in the other amounts.
    pub is_tax_included: bool,
    /// What the buyer was charged. If it differs from the sum of the parts by more than rounding, the
    /// file has a problem that says so.
    pub total: PriceTag,
    /// As in the file, for the whole order.
    ///
    /// At most `total`.
    pub refunded: PriceTag,
    /// Their codes.
    pub coupons: Vec<String>,
    /// Null if the file has none.
    pub payment_method: Option<String>,
    /// Null if the file has none.
    pub payment_reference: Option<String>,
    /// Null if the file has none.
    pub shipping_method: Option<String>,
    /// The tracking numbers of all its rows.
    pub parcels: Vec<PastParcel>,
    pub note: String,
}

/// An item of a past order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedLine {
    /// Null for tips and other items without a SKU.
    pub sku_code: Option<String>,
    /// Never empty.
    pub title: String,
    /// At least 1.
    pub quantity: u32,
    /// Without one, the prices are 0.
    #[serde(skip)]
    pub has_price: bool,
    pub unit_price: PriceTag,
    /// The price of all units, before discounts.
    pub total: PriceTag,
}

/// A tracking number of an order. An order can have several.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedParcel {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// The number or the id of the order, as the file has it.
    pub order_no: String,
    pub carrier: Option<String>,
    /// Without blanks and hyphens.
    pub tracking_no: String,
}

/// A review that another shop has collected. Texts that the file lacks are empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedReview {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    #[serde(skip)]
    pub id: String,
    /// The slug of its product.
    pub handle: String,
    pub sku_code: String,
    /// The id of its product in the other shop.
    pub external_id: String,
    /// As in the file.
    pub product_title: String,
    /// The number of stars, from 1 to 5.
    pub rating: u8,
    pub title: String,
    pub text: String,
    /// The public name of its author.
    pub author_name: String,
    #[serde(skip)]
    pub email: Option<String>,
    /// As in the file.
    pub written_at: Moment,
    pub status: ReviewStatus,
    /// The reply of the shop.
    pub reply: String,
    /// The addresses of its pictures.
    pub pictures: Vec<String>,
}

impl ImportedReview {
    /// Returns the value by which people recognise its product.
    pub fn product_name(&self) -> &String {
        let names = [&self.handle, &self.sku_code, &self.product_title];
        names.into_iter().find(|name| !name.is_empty()).unwrap_or(&self.external_id)
    }
}

/// A gift card of another shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportedGiftCard {
    /// The row as a spreadsheet shows it, from 1.
    pub row: u64,
    /// The line of the text file on which the row begins, from 1.
    pub line: u64,
    /// Its code or, with `email`, what the file has instead.
    #[serde(skip)]
    pub identity: String,
    /// Its id, if another Agora has exported it.
    #[serde(skip)]
    pub exported_id: Option<String>,
    /// The last four characters of its code in the other shop.
    pub last_characters: String,
    /// The address that gets a new code, because the file lacks the old one.
    pub email: Option<String>,
    /// The money that is left.
    pub balance: PriceTag,
    /// The first instant at which it pays nothing; null for never.
    pub expires_at: Option<Moment>,
    /// A remark that buyers never see.
    pub note: String,
}
