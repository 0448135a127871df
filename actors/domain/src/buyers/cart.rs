//! A cart: the SKUs and coupon codes that a buyer has chosen. It reserves nothing and promises no
//! price.
//!
//! Invariants: an account has at most one open cart that is not separate, and a cart that was merged
//! or checked out never changes again, so its contents are ordered at most once.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    address::Address,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, ListKey, PersonalData, RefusalCode,
        SELLING_LEVEL, TERMS_LEVEL,
    },
    fields::{FieldValues, check_entered_size},
    id::{AccountId, PrefixedId, SkuId, Uid, as_text},
    json_text::currency_text,
    lengths::COUPONS_MAX,
    money::{Currency, Money},
    order::LINES_MAX,
    people::{AuditTopic, Permission},
    pricing::ShippingMethod,
    sku::QUANTITY_UNITS_MAX,
    time::Timestamp,
};

/// Time after its last change at which an empty cart is removed, in milliseconds: one day.
const EMPTY_CART_MS: i64 = 24 * 60 * 60 * 1_000;
/// Time after its last change at which any other cart is removed, in milliseconds.
const CART_MS: i64 = 30 * EMPTY_CART_MS;

const BY_SEPARATE_ACCOUNT: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum CartStatus {
    Open,
    Merged,
    CheckedOut,
}

/// The price of one unit when the buyer last set the quantity. It is used only for warnings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SeenPrice {
    amount_minor: i64,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    currency: Currency,
}

impl From<Money> for SeenPrice {
    fn from(price: Money) -> Self {
        Self { amount_minor: price.minor, currency: price.currency }
    }
}

impl From<SeenPrice> for Money {
    fn from(price: SeenPrice) -> Self {
        Self::new(price.amount_minor, price.currency)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CartLine {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub quantity: u32,
    pub seen_price: SeenPrice,
    /// The values of own fields.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
}

impl CartLine {
    /// Begins the id of a line with values.
    pub const ID_PREFIX: &'static str = "lin_";

    pub fn new(sku_id: SkuId, quantity: u32, seen_price: SeenPrice) -> Self {
        Self { sku_id, quantity, seen_price, fields: FieldValues::new() }
    }

    /// The id follows from SKU and values, so it survives a merge, and a stale tab never hits another line.
    pub fn id(&self) -> String {
        let sku = self.sku_id.to_string();
        if self.fields.is_empty() {
            return sku;
        }
        format!("{}{}", Self::ID_PREFIX, Uid::hash_of(json!([sku, self.fields]).to_string().as_bytes()))
    }

    fn is_like(&self, other: &Self) -> bool {
        self.sku_id == other.sku_id && self.fields == other.fields
    }
}

/// The part of an address that determines tax and shipping fee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline, description = "")]
pub struct CartArea {
    /// ISO 3166-1, such as CN.
    pub country: String,
    /// ISO 3166-2, such as CN-33.
    pub region: Option<String>,
    /// Kept only if the shop's tax or fees can depend on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postal_code: Option<String>,
    /// Kept only if an app gives fees or tax rates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub city: Option<String>,
    /// Kept only if an app gives fees or tax rates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line1: Option<String>,
}

impl From<Address> for CartArea {
    fn from(Address { country, region, postal_code, city, line1, .. }: Address) -> Self {
        let [postal_code, city, line1] = [postal_code, city, line1].map(|text| (!text.is_empty()).then_some(text));
        Self { country, region, postal_code, city, line1 }
    }
}

impl From<CartArea> for Address {
    fn from(CartArea { country, region, postal_code, city, line1 }: CartArea) -> Self {
        let [postal_code, city, line1] = [postal_code, city, line1].map(Option::unwrap_or_default);
        Self { country, region, postal_code, city, line1, ..Self::default() }
    }
}

/// The billing data by which a cart shows its tax. The order has that of the checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CartBilling {
    /// The place of the billing address.
    pub address: Option<CartArea>,
    /// Encrypted.
    pub vat_id: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Cart {
    /// The buyer's account; null for a guest.
    ///
    /// It is text, because it is the code of an open cart.
    #[schemars(with = "Option<AccountId>")]
    user_id: Option<String>,
    pub status: CartStatus,
    /// Whether it serves one purchase, beside the account's own cart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub separate: bool,
    /// In the order in which they were added; no SKU twice with the same values.
    pub lines: Vec<CartLine>,
    pub coupon_codes: Vec<String>,
    /// Its country and region decide tax and shipping fee.
    pub destination: Option<CartArea>,
    /// The method may have been deleted since.
    pub shipping_method_id: Option<DocumentId<ShippingMethod>>,
    /// The e-mail address of a guest.
    pub email: Option<String>,
    /// The code of the agent who has invited the buyer. It may have become invalid since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invite_code: Option<String>,
    /// Kept only in a shop with a tax policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<CartBilling>,
    /// The SKUs whose exception from the right of withdrawal the buyer has confirmed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub confirmed_exceptions: Vec<String>,
    /// The values of the order's own fields.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    /// The order that its checkout has placed.
    #[schemars(with = "Option<crate::Uid>")]
    pub order_no: Option<String>,
    /// When it is deleted, unless it changes before.
    pub expires_at: Timestamp,
}

/// A new value for one field of a cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CartChoice {
    CouponCodes(Vec<String>),
    Destination(Option<CartArea>),
    ShippingMethod(Option<DocumentId<ShippingMethod>>),
    Email(Option<String>),
    /// Only a shop with agents may send it, because release 0.7 cannot read it.
    InviteCode(Option<String>),
    /// Only a shop with a tax policy may send it, because release 0.8 cannot read it.
    Billing(Option<CartBilling>),
    /// Needs feature level 9.
    ConfirmedExceptions(Vec<String>),
    /// Removes the values with these keys, and sets the others. Needs feature level 9.
    Fields(Vec<String>, FieldValues),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CartAction {
    SetLine {
        #[serde(with = "as_text")]
        sku_id: SkuId,
        /// 0 removes the line.
        quantity: u32,
        /// `None` if the SKU is not for sale.
        price: Option<SeenPrice>,
    },
    /// See [`Cart::replace_line`]. Needs feature level 9.
    ReplaceLine {
        old_id: Option<String>,
        new: Option<CartLine>,
    },
    Choose(Vec<CartChoice>),
    /// Adds the contents of a guest's cart.
    Absorb(Box<Cart>),
    /// Closes the cart, because another one absorbs it.
    MarkMerged,
    CheckOut {
        order_no: String,
    },
}

impl Cart {
    pub fn new(account: Option<AccountId>, now: Timestamp) -> Self {
        let cart = Self {
            user_id: account.map(|account| account.to_string()),
            status: CartStatus::Open,
            separate: false,
            lines: Vec::new(),
            coupon_codes: Vec::new(),
            destination: None,
            shipping_method_id: None,
            email: None,
            invite_code: None,
            billing: None,
            confirmed_exceptions: Vec::new(),
            fields: FieldValues::new(),
            order_no: None,
            expires_at: now,
        };
        cart.changed_at(now.ms())
    }

    /// Returns the timer of a cart with lines that was last changed at this time.
    pub fn timer_after_change(changed_ms: i64) -> Due {
        Due::timer(changed_ms.saturating_add(CART_MS))
    }

    pub fn separate_of(account: AccountId) -> ListKey {
        ListKey { list: BY_SEPARATE_ACCOUNT, value: account.0.0 }
    }

    pub fn awaits_checkout(&self) -> bool {
        self.status == CartStatus::Open && !self.lines.is_empty()
    }

    /// Returns a guest's cart with the same lines and codes.
    #[must_use]
    pub fn without_buyer(self) -> Self {
        let empty = Self::new(None, self.expires_at);
        Self { lines: self.lines, coupon_codes: self.coupon_codes, invite_code: self.invite_code, ..empty }
    }

    pub fn account(&self) -> Option<AccountId> {
        AccountId::parse_prefixed(self.user_id.as_deref()?).ok()
    }

    /// Checks that the cart can be ordered. `is_as_seen` is whether it has the version that the buyer
    /// has seen.
    ///
    /// # Errors
    /// `QUOTE_STALE` with the reason.
    pub fn check_orderable(&self, is_as_seen: bool) -> Result<(), CodedRefusal> {
        self.check_open()?;
        if !is_as_seen {
            return Err(self.stale("CHANGED", "the cart has changed: review it and check out again"));
        }
        if self.lines.is_empty() { Err(self.stale("EMPTY", "the cart is empty: add an item first")) } else { Ok(()) }
    }

    fn check_open(&self) -> Result<(), CodedRefusal> {
        match self.status {
            CartStatus::Open => Ok(()),
            CartStatus::Merged => Err(self.stale("MERGED", "the cart was merged at sign-in: use the customer's cart")),
            CartStatus::CheckedOut => Err(self.stale("CHECKED_OUT", "the cart was already ordered: create a new one")),
        }
    }

    fn stale(&self, reason: &str, detail: &str) -> CodedRefusal {
        CodedRefusal::new(RefusalCode::QuoteStale, detail, &json!({"reason": reason, "order_no": self.order_no}))
    }

    /// Sets the expiry, which depends on whether the cart has lines to which the buyer can return.
    #[must_use]
    pub fn changed_at(self, now_ms: i64) -> Self {
        let is_short_lived = self.lines.is_empty() || (self.separate && self.status == CartStatus::Open);
        let lifetime_ms = if is_short_lived { EMPTY_CART_MS } else { CART_MS };
        Self { expires_at: Timestamp::from_ms(now_ms.saturating_add(lifetime_ms)).unwrap_or(self.expires_at), ..self }
    }

    /// Removes a line, and puts another in its place. The units of that one join a line with the same SKU and values.
    pub fn replace_line(&mut self, old_id: Option<&str>, new: Option<CartLine>) {
        let place = old_id.and_then(|id| self.lines.iter().position(|line| line.id() == id));
        if let Some(place) = place {
            self.lines.remove(place);
        }

        let Some(new) = new else { return };
        match self.lines.iter_mut().find(|known| known.is_like(&new)) {
            Some(known) => {
                *known = CartLine { quantity: (known.quantity + new.quantity).min(QUANTITY_UNITS_MAX), ..new }
            }
            None => self.lines.insert(place.unwrap_or(self.lines.len()), new),
        }
    }

    /// # Errors
    /// It has too many lines or values.
    pub fn check_size(&self) -> Result<(), CodedRefusal> {
        if self.lines.len() > LINES_MAX {
            return Err(CodedRefusal::limit("the number of lines in the cart", LINES_MAX));
        }
        check_entered_size(&mut self.lines.iter().flat_map(|line| line.fields.values()).chain(self.fields.values()))
    }

    /// Adds a line, or replaces the one with the same SKU and values.
    pub fn set_line(&mut self, line: CartLine) {
        match self.lines.iter_mut().find(|known| known.is_like(&line)) {
            Some(known) => *known = line,
            None => self.lines.push(line),
        }
    }

    pub fn choose(&mut self, choice: CartChoice) {
        match choice {
            CartChoice::CouponCodes(codes) => self.coupon_codes = codes,
            CartChoice::Destination(area) => self.destination = area,
            CartChoice::ShippingMethod(id) => self.shipping_method_id = id,
            CartChoice::Email(email) => self.email = email,
            CartChoice::InviteCode(code) => self.invite_code = code,
            CartChoice::Billing(billing) => self.billing = billing,
            CartChoice::ConfirmedExceptions(skus) => self.confirmed_exceptions = skus,
            CartChoice::Fields(removed, values) => {
                self.fields.retain(|key, _| !removed.contains(key));
                self.fields.extend(values);
            }
        }
    }

    /// Goods that return to the cart are another purchase, so their exception must be confirmed again.
    fn end_waivers_of_removed(&mut self, earlier: &[CartLine]) {
        let has = |lines: &[CartLine], sku: &String| lines.iter().any(|line| line.sku_id.to_string() == *sku);
        self.confirmed_exceptions.retain(|sku| has(&self.lines, sku) || !has(earlier, sku));
    }

    /// Quantities are not added: somebody who chose one teapot on each of two devices wants one.
    fn absorb(&mut self, guest: Self) {
        for line in guest.lines {
            if !self.lines.iter().any(|known| known.is_like(&line) && known.quantity > line.quantity) {
                self.set_line(line);
            }
        }
        self.coupon_codes.retain(|code| !guest.coupon_codes.contains(code));
        self.coupon_codes.splice(..0, guest.coupon_codes);
        self.coupon_codes.truncate(COUPONS_MAX);
        self.destination = guest.destination.or(self.destination.take());
        self.shipping_method_id = guest.shipping_method_id.or(self.shipping_method_id);
        self.fields.extend(guest.fields);
        self.billing = guest.billing.or(self.billing.take());
        self.invite_code = guest.invite_code.or(self.invite_code.take());
    }
}

impl DocumentBody for Cart {
    const KIND: DocumentKind = DocumentKind {
        number: 24,
        name: "cart",
        id_prefix: "crt_",
        event_prefix: "buyers.cart",
        event_verbs: &["created", "changed", "merged", "checked_out", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: SELLING_LEVEL,
        additions: &[
            ("invite_code", AUDIT_LEVEL),
            ("separate", TERMS_LEVEL),
            ("billing", TERMS_LEVEL),
            ("confirmed_exceptions", TERMS_LEVEL),
            ("fields", TERMS_LEVEL),
            ("lines/fields", TERMS_LEVEL),
            ("destination/postal_code", TERMS_LEVEL),
            ("destination/city", TERMS_LEVEL),
            ("destination/line1", TERMS_LEVEL),
        ],
        personal_data: Some(&PersonalData {
            owners: "user_id order_no",
            email: Some("email"),
            emptied: "fields lines/*/fields",
            nulls: "email billing destination/postal_code destination/city destination/line1",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["billing"];
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    /// The action and its time, in milliseconds since the Unix epoch.
    type Action = (CartAction, i64);

    fn perform(mut self, (action, now_ms): Self::Action) -> Result<(Self, &'static str), CodedRefusal> {
        self.check_open()?;
        let before = self.clone();
        match action {
            CartAction::SetLine { sku_id, quantity: 0, .. } => {
                self.lines.retain(|line| line.sku_id != sku_id || !line.fields.is_empty())
            }
            CartAction::SetLine { sku_id, quantity, price: Some(seen_price) } => {
                self.set_line(CartLine::new(sku_id, quantity, seen_price));
            }
            CartAction::SetLine { sku_id, price: None, .. } => {
                let (detail, details) =
                    (format!("SKU {sku_id} is not for sale"), json!({"sku_ids": [sku_id.to_string()]}));
                return Err(CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &details));
            }
            CartAction::ReplaceLine { old_id, new } => self.replace_line(old_id.as_deref(), new),
            CartAction::Choose(choices) => choices.into_iter().for_each(|choice| self.choose(choice)),
            CartAction::Absorb(guest) => self.absorb(*guest),
            CartAction::MarkMerged => {
                return Ok((
                    Self { status: CartStatus::Merged, lines: Vec::new(), fields: FieldValues::new(), ..self }
                        .changed_at(now_ms),
                    "merged",
                ));
            }
            CartAction::CheckOut { order_no } => {
                let closed = Self { status: CartStatus::CheckedOut, order_no: Some(order_no), ..self };
                return Ok((closed.changed_at(now_ms), "checked_out"));
            }
        }
        self.end_waivers_of_removed(&before.lines);
        self.check_size()?;
        // A repeated request keeps the version, so it does not disturb a checkout in another tab.
        Ok((if self == before { self } else { self.changed_at(now_ms) }, "changed"))
    }

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::from_iter(self.account().filter(|_| self.separate).map(Self::separate_of))
    }

    fn code(&self) -> Option<&str> {
        self.user_id.as_deref().filter(|_| self.status == CartStatus::Open && !self.separate)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(cart: Cart, sku: u128, quantity: u32, now_ms: i64) -> Result<Cart, CodedRefusal> {
        let price = Some(SeenPrice::from(Money::new(100, Currency::CNY)));
        Ok(cart.perform((CartAction::SetLine { sku_id: SkuId(Uid(sku)), quantity, price }, now_ms))?.0)
    }

    #[test]
    fn a_waiver_ends_when_its_goods_leave_the_cart() {
        let skus = |numbers: &[u128]| Vec::from_iter(numbers.iter().map(|number| SkuId(Uid(*number)).to_string()));
        let confirmed = Cart { confirmed_exceptions: skus(&[1, 2, 3]), ..cart([(1, 1), (2, 1)]) };
        let changed = set(set(confirmed, 1, 0, 0).unwrap(), 2, 5, 0).unwrap();
        assert_eq!(set(changed, 1, 1, 0).unwrap().confirmed_exceptions, skus(&[2, 3]));
    }

    fn cart(lines: impl IntoIterator<Item = (u128, u32)>) -> Cart {
        let empty = Cart::new(None, Timestamp::from_s(0));
        lines.into_iter().fold(empty, |cart, (sku, quantity)| set(cart, sku, quantity, 0).unwrap())
    }

    #[test]
    fn only_a_change_postpones_the_expiry() {
        for (quantity, due_ms) in [(2, CART_MS), (3, CART_MS + 7), (0, EMPTY_CART_MS + 7)] {
            assert_eq!(set(cart([(1, 2)]), 1, quantity, 7).unwrap().due(), Some(Due::timer(due_ms)));
        }
    }

    #[test]
    fn a_full_cart_takes_no_further_line() {
        let full = cart((0..LINES_MAX as u128).map(|sku| (sku, 1)));
        assert!(set(full.clone(), 0, 2, 0).is_ok());
        assert_eq!(set(full.clone(), 999, 1, 0).unwrap_err().code, "LIMIT_EXCEEDED");
        let merged = full.perform((CartAction::Absorb(Box::new(cart([(999, 1)]))), 0));
        assert_eq!(merged.unwrap_err().code, "LIMIT_EXCEEDED");
    }
}
