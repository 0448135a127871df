//! Gives the variables of conditions their values, for a purchase or for a placed order.
//!
//! Rows are read only when a condition needs them, and only once.

use std::{
    cell::{Cell, OnceCell},
    sync::Arc,
};

use agora_domain::{
    AccountId, Money, Order, OrderId, SkuId,
    address::Address,
    buyers::Customer,
    country::iso_code,
    fields::{FieldEntry, FieldOwner, FieldValues, values_of},
    pricing::{Bill, canonical_place, normal_postcode, region_by_postcode},
    purchase::{Purchase, TaxedBy},
};
use agora_storage::{Error, Result};
use jiff::{Timestamp, civil::DateTime};

use super::supply::Supply;
use crate::conditions::{
    ConditionPlace, ConditionVariable, Datum, Doubt, Evaluated, Expression, GoodsFacts, VariableSource,
};

/// A purchased line, or a component of one.
pub(super) struct JudgedLine<'a> {
    pub sku: SkuId,
    /// The SKU of the bundle, if this is a component.
    pub sold_as: SkuId,
    quantity: i64,
    /// The units in one of `quantity`.
    per_bundle: u32,
    price_minor: i64,
    entries: &'a [FieldEntry],
    goods: OnceCell<Option<Arc<GoodsFacts>>>,
}

impl<'a> JudgedLine<'a> {
    fn new(sku: SkuId, quantity: u32, price_minor: i64, entries: &'a [FieldEntry]) -> Self {
        Self {
            sku,
            sold_as: sku,
            quantity: quantity.into(),
            per_bundle: 1,
            price_minor,
            entries,
            goods: OnceCell::new(),
        }
    }
}

pub(super) struct JudgedCart<'a> {
    pub lines: Vec<JudgedLine<'a>>,
    /// The other orders in its parcel, which count only in sums.
    pub packed_with: Vec<Self>,
    pub address: Option<&'a Address>,
    /// Whether a missing address or shipping method is empty, and not still to come.
    pub is_final: bool,
    total: Money,
    bill: Option<&'a Bill>,
    weight_g: OnceCell<i64>,
}

impl<'a> JudgedCart<'a> {
    pub fn of_bill(bill: &'a Bill, entries: &dyn Fn(usize) -> &'a [FieldEntry], address: Option<&'a Address>) -> Self {
        let purchased = bill.lines.iter().enumerate().filter(|(_, line)| !line.gift);
        let lines =
            purchased.map(|(at, line)| JudgedLine::new(line.sku, line.quantity, line.unit_price_minor, entries(at)));
        Self {
            lines: lines.collect(),
            address,
            packed_with: Vec::new(),
            is_final: false,
            total: bill.grand_total(),
            bill: Some(bill),
            weight_g: OnceCell::new(),
        }
    }

    pub fn of_order(order: &'a Order) -> Self {
        let lines = order.purchased().enumerate().map(|(at, (sku, quantity))| {
            JudgedLine::new(sku, quantity, order.lines[at].unit_price.minor, order.line_fields(at))
        });
        Self {
            lines: lines.collect(),
            address: order.address(),
            packed_with: Vec::new(),
            is_final: true,
            total: order.total,
            bill: order.bill(),
            weight_g: OnceCell::new(),
        }
    }

    fn parcel(&self) -> impl Iterator<Item = &Self> {
        self.packed_with.iter().chain([self])
    }

    fn discounted_minor(&self) -> i64 {
        self.bill.map_or(self.total.minor, |bill| bill.items_minor() - bill.discount_minor())
    }

    fn sum(&self, of_unit: impl Fn(&JudgedLine<'_>) -> i64) -> i64 {
        let lines = self.parcel().flat_map(|part| &part.lines);
        lines.map(|line| line.quantity.saturating_mul(of_unit(line))).fold(0, i64::saturating_add)
    }

    fn entered<'b>(&self, text: Option<Datum<'b>>) -> Evaluated<'b> {
        let empty = Datum::text("");
        text.filter(|text| *text != empty).or(self.is_final.then_some(empty)).ok_or(Doubt::Waiting)
    }
}

pub(super) struct Judge<'a> {
    pub supply: &'a Supply<'a>,
    account: Option<AccountId>,
    cart_email: Option<String>,
    /// The order that is judged, edited or added to. Only earlier ones keep its buyer from being new.
    pub placed: Option<OrderId>,
    /// The order as of whose time the customer and its own products are read.
    agreed: Option<&'a Order>,
    now_ms: i64,
    values: FieldValues,
    customer: OnceCell<Option<Box<Customer>>>,
    level: OnceCell<Option<String>>,
    is_new: OnceCell<bool>,
    clock: OnceCell<Option<DateTime>>,
    error: Cell<Option<Error>>,
}

impl<'a> Judge<'a> {
    pub fn of_purchase(supply: &'a Supply<'a>, purchase: &Purchase, now_ms: i64) -> Self {
        let agreement = supply.own.agreement.as_deref();
        Self {
            supply,
            account: purchase.account,
            cart_email: purchase.cart_email.clone(),
            placed: match purchase.taxed_by {
                Some(TaxedBy::Order(id) | TaxedBy::Repriced(id)) => Some(id),
                Some(TaxedBy::Billing(_)) | None => None,
            },
            agreed: agreement.map(|agreement| &agreement.order),
            now_ms: agreement.map_or(now_ms, |agreement| agreement.dates.order.time_ms),
            values: purchase.extras.as_ref().map(|extras| extras.fields.clone()).unwrap_or_default(),
            customer: OnceCell::new(),
            level: OnceCell::new(),
            is_new: OnceCell::new(),
            clock: OnceCell::new(),
            error: Cell::new(None),
        }
    }

    /// Sees the order's own time, but today's customer and products.
    pub fn of_order(supply: &'a Supply<'a>, order: &Order) -> Self {
        Self {
            account: Some(order.account),
            placed: Some(order.adds_to().unwrap_or(order.id)),
            values: values_of(order.order_fields()),
            ..Self::of_purchase(supply, &Purchase::default(), order.created_ms())
        }
    }

    pub fn as_agreed(supply: &'a Supply<'a>, order: &'a Order) -> Self {
        Self { agreed: Some(order), ..Self::of_order(supply, order) }
    }

    /// Returns an error if any answer was wrong because a row could not be read.
    pub fn finish(&self) -> Result<()> {
        self.error.take().map_or(Ok(()), Err)
    }

    /// Whether a condition has relied on this being the buyer's first order.
    pub fn has_found_new_buyer(&self) -> bool {
        self.is_new.get() == Some(&true)
    }

    /// Returns whether a condition is true for each line.
    pub fn selects(&self, condition: &Expression, cart: &JudgedCart<'_>) -> Vec<bool> {
        if condition.is_about_lines() {
            cart.lines.iter().map(|line| self.holds(condition, cart, line) == Ok(true)).collect()
        } else {
            let holds = cart.lines.first().is_some_and(|line| self.holds(condition, cart, line) == Ok(true));
            vec![holds; cart.lines.len()]
        }
    }

    /// Returns the first line that `counts` and stands against a purchase, and whether the condition has failed
    /// for it. The components of bundles are checked, too.
    pub fn find(
        &self,
        condition: &Expression,
        cart: &JudgedCart<'_>,
        place: ConditionPlace,
        counts: &dyn Fn(SkuId) -> bool,
    ) -> Option<(SkuId, bool)> {
        let is_of_parcel = place == ConditionPlace::ShippingMethod;
        let is_outside = |sku| {
            is_of_parcel && condition.is_about_lines() && self.read(self.supply.needs_shipping(sku)) == Some(false)
        };
        let check = |line: &JudgedLine<'_>| {
            let result = self.holds(condition, cart, line);
            let is_against = result == Ok(!is_of_parcel) || result == Err(Doubt::Failed);
            (is_against && !is_outside(line.sku) && counts(line.sold_as)).then_some((line.sold_as, result.is_err()))
        };
        if !condition.is_about_lines() {
            return check(cart.lines.first()?);
        }

        cart.lines.iter().find_map(|line| {
            check(line).or_else(|| {
                let mut components = self.supply.rules.policies.get(&line.sku)?.bundle.iter();
                components.find_map(|one| {
                    check(&JudgedLine { sku: one.sku_id, per_bundle: one.quantity, goods: OnceCell::new(), ..*line })
                })
            })
        })
    }

    fn holds(
        &self,
        condition: &Expression,
        cart: &JudgedCart<'_>,
        line: &JudgedLine<'_>,
    ) -> std::result::Result<bool, Doubt> {
        condition.evaluate(&|variable| self.value(variable, cart, line)).map(|value| value.is_true())
    }

    fn value<'b>(
        &'b self,
        variable: &ConditionVariable,
        cart: &'b JudgedCart<'_>,
        line: &'b JudgedLine<'_>,
    ) -> Evaluated<'b> {
        use Datum::{Boolean, Integer, Text};
        use VariableSource as Of;

        let ConditionVariable { key, kind, .. } = variable;
        let to = cart.address;
        Ok(match variable.source {
            Of::Subtotal => Integer(cart.sum(|line| line.price_minor)),
            Of::Units => Integer(cart.sum(|_| 1)),
            Of::Weight => {
                Integer(*cart.weight_g.get_or_init(|| cart.sum(|line| self.weight_g(line.sku).unwrap_or(0).into())))
            }
            Of::Currency => Datum::text(cart.total.currency.as_str()),
            Of::Discounted => Integer(cart.parcel().map(JudgedCart::discounted_minor).sum()),
            Of::Total => Integer(cart.parcel().map(|part| part.total.minor).sum()),
            Of::Shipping => {
                let methods = &self.supply.rules.pricing.set().shipping_methods;
                let method = cart.bill.and_then(|bill| methods.get(&bill.shipping.as_ref()?.method));
                cart.entered(method.map(|method| Datum::text(&method.code)))?
            }
            Of::Field(FieldOwner::Order) => Datum::of_field(self.values.get(key), *kind),

            Of::IsNew => Boolean(self.is_new()),
            Of::IsGuest => Boolean(self.customer().is_none()),
            Of::Email => {
                let verified = self.customer().filter(|customer| customer.email_verified);
                Datum::text(verified.and_then(|customer| customer.email.as_deref()).unwrap_or_default())
            }
            Of::Level => Datum::text(self.level.get_or_init(|| self.read_level()).as_deref().unwrap_or_default()),
            Of::CustomerTags => Datum::List(self.customer().map(|one| one.tags.as_slice()).unwrap_or_default()),
            Of::Field(FieldOwner::Customer) => {
                Datum::of_field(self.customer().and_then(|one| one.fields.get(key)), *kind)
            }

            Of::Country => cart.entered(to.map(|to| Datum::text(iso_code(&to.country))))?,
            Of::Region => cart.entered(to.and_then(region_of).map(Datum::text))?,
            Of::Postcode => cart.entered(to.map(|to| Text(normal_postcode(&to.country, &to.postal_code).into())))?,
            Of::City => cart.entered(to.map(|to| Datum::text(&to.city)))?,
            Of::Street => {
                cart.entered(to.map(|to| Text(format!("{} {}", to.line1, to.line2).trim().to_owned().into())))?
            }

            Of::Quantity => {
                Integer(cart.sum(|other| if other.sku == line.sold_as { line.per_bundle.into() } else { 0 }))
            }
            Of::Price => Integer(line.price_minor),
            Of::Field(FieldOwner::Line) => {
                Datum::of_field(line.entries.iter().find(|entry| entry.key == *key).map(|entry| &entry.value), *kind)
            }
            Of::Sku | Of::ProductTags | Of::Categories | Of::Field(_) => {
                line.goods.get_or_init(|| self.read_goods(line.sku)).as_ref().ok_or(Doubt::Waiting)?.read(variable)
            }

            Of::Date => Text(self.clock()?.date().to_string().into()),
            Of::Weekday => Integer(self.clock()?.weekday().to_monday_one_offset().into()),
            Of::Hour => Integer(self.clock()?.hour().into()),
        })
    }

    fn is_new(&self) -> bool {
        let has_ordered = || self.supply.has_ordered(self.account, self.cart_email.as_deref(), self.placed);
        *self.is_new.get_or_init(|| self.read(has_ordered()) == Some(false))
    }

    fn agreed_index(&self) -> Option<u64> {
        self.agreed.map(|order| order.terms_dates().order.index)
    }

    fn customer(&self) -> Option<&Customer> {
        let read = || {
            let account = self.account.filter(|_| self.supply.own.new_guest_email.is_none())?;
            self.read(self.supply.view.proven_customer(account, self.agreed_index()))?.map(Box::new)
        };
        self.customer.get_or_init(read).as_deref()
    }

    fn read_level(&self) -> Option<String> {
        let Supply { view, rules, .. } = self.supply;
        let account = self.customer()?.account_id;
        match self.agreed_index() {
            Some(index) => self.read(view.buyer_as_of(rules, account, index))?.level,
            None => self.read(view.customer_level(rules, account))?,
        }
    }

    fn read_goods(&self, sku: SkuId) -> Option<Arc<GoodsFacts>> {
        let was_sold = self.agreed.is_some_and(|order| order.lines.iter().any(|line| line.sku == sku));
        match self.agreed_index().filter(|_| was_sold) {
            Some(index) => self.read(self.supply.view.goods_as_of(sku, index)),
            None => Some(self.read(self.supply.item(sku))?.goods),
        }
    }

    fn weight_g(&self, sku: SkuId) -> Option<u32> {
        let sku = self.read(self.supply.sku(sku))??;
        Some(self.read(self.supply.article(&sku))?.facts.weight_g)
    }

    fn clock(&self) -> std::result::Result<DateTime, Doubt> {
        let zone = &self.supply.rules.conditions.time_zone;
        let read = || Some(Timestamp::from_millisecond(self.now_ms).ok()?.in_tz(zone).ok()?.datetime());
        self.clock.get_or_init(read).ok_or(Doubt::Failed)
    }

    fn read<T>(&self, result: Result<T>) -> Option<T> {
        result.map_err(|error| self.error.set(Some(error))).ok()
    }
}

fn region_of(address: &Address) -> Option<&str> {
    let (country, named, postcode) = address.place();
    named.or_else(|| region_by_postcode(country, None, postcode)).map(canonical_place)
}
