//! Gives the variables of conditions their values, for a purchase or for a placed order.
//!
//! Rows are read only when a condition needs them, and only once.

use std::{
    cell::{Cell, OnceCell},
    sync::Arc,
};

use agora_domain::{
    AccountId, Money, Order, OrderId, OrderStatus, SkuId, Uid,
    address::Address,
    buyers::Customer,
    country::iso_code,
    fields::{FieldEntry, FieldOwner, FieldValues, values_of},
    order::PaymentMethod,
    pricing::{
        Bill, BillLine, KeptLine, canonical_place, normal_postcode, overseas_code, place_codes, region_by_postcode,
    },
    purchase::{Purchase, TaxedBy},
    shop::ShopLanguage,
};
use agora_storage::{Error, Result};
use jiff::{Timestamp, civil::DateTime};

use super::supply::Supply;
use crate::conditions::{
    ConditionPlace, ConditionVariable, Datum, Doubt, Evaluated, Expression, GoodsFacts, VariableGroup, VariableSource,
};

/// A purchased line or a gift, or a component of one.
pub(super) struct JudgedLine<'a> {
    pub sku: SkuId,
    /// The SKU of the bundle, if this is a component.
    pub sold_as: SkuId,
    quantity: i64,
    /// The units in one of `quantity`.
    per_bundle: u32,
    price_minor: i64,
    is_gift: bool,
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
            is_gift: false,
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
    /// The shipping method.
    pub method: Option<Uid>,
    /// Whether a missing address or shipping method is empty, and not still to come.
    pub is_final: bool,
    total: Money,
    bill: Option<&'a Bill>,
    /// The price after discounts of the kept goods, if these are not all of the bill.
    kept_minor: Option<i64>,
    order: Option<&'a Order>,
    weight_g: OnceCell<i64>,
    /// The value and the number of its gift cards.
    gift_cards: OnceCell<(i64, i64)>,
    promotion_codes: OnceCell<Vec<String>>,
}

impl<'a> JudgedCart<'a> {
    pub fn of_bill(bill: &'a Bill, entries: &dyn Fn(usize) -> &'a [FieldEntry], address: Option<&'a Address>) -> Self {
        let purchased = bill.lines.iter().enumerate().filter(|(_, line)| !line.gift);
        let lines =
            purchased.map(|(at, line)| JudgedLine::new(line.sku, line.quantity, line.unit_price_minor, entries(at)));
        Self {
            lines: lines.collect(),
            address,
            method: method_of(Some(bill)),
            packed_with: Vec::new(),
            is_final: false,
            total: bill.grand_total(),
            bill: Some(bill),
            kept_minor: None,
            order: None,
            weight_g: OnceCell::new(),
            gift_cards: OnceCell::new(),
            promotion_codes: OnceCell::new(),
        }
    }

    pub fn of_order(order: &'a Order) -> Self {
        let lines = order.purchased().enumerate().map(|(at, (sku, quantity))| {
            JudgedLine::new(sku, quantity, order.lines[at].unit_price.minor, order.line_fields(at))
        });
        Self {
            lines: lines.collect(),
            address: order.address(),
            method: method_of(order.bill()),
            packed_with: Vec::new(),
            is_final: true,
            total: order.total,
            bill: order.bill(),
            kept_minor: None,
            order: Some(order),
            weight_g: OnceCell::new(),
            gift_cards: OnceCell::new(),
            promotion_codes: OnceCell::new(),
        }
    }

    /// The state of the order, such as its status, is unknown. So it neither meets nor misses a condition.
    pub fn of_kept(order: &'a Order, kept: &[KeptLine]) -> Self {
        let bill = order.bill();
        let mut cart = Self { lines: Vec::new(), order: None, ..Self::of_order(order) };
        let mut discounted_minor = 0;
        cart.total.minor = bill.and_then(|bill| bill.shipping.as_ref()).map_or(0, |fee| fee.payable_minor);

        for line in kept.iter().filter(|line| !line.is_gift(order)) {
            let sold = &order.lines[line.at()];
            let billed = bill.map(|bill| &bill.lines[line.at()]);
            discounted_minor += line.share_of(order, sold.total.minor - billed.map_or(0, BillLine::discount_minor));
            cart.total.minor += line.share_of(order, billed.map_or(sold.total.minor, |billed| billed.payable_minor));

            let price_minor = line.at_own_price(order, sold.unit_price.minor);
            cart.lines.push(JudgedLine::new(sold.sku, line.quantity, price_minor, order.line_fields(line.at())));
        }
        Self { kept_minor: Some(discounted_minor), ..cart }
    }

    fn parcel(&self) -> impl Iterator<Item = &Self> {
        self.packed_with.iter().chain([self])
    }

    fn bills(&self) -> impl Iterator<Item = &Bill> {
        self.parcel().filter_map(|part| part.bill)
    }

    fn promotion_codes(&self) -> &[String] {
        self.promotion_codes
            .get_or_init(|| self.bills().flat_map(|bill| &bill.promotions).map(|one| one.code.clone()).collect())
    }

    fn discounted_minor(&self) -> i64 {
        let billed = || self.bill.map_or(self.total.minor, |bill| bill.items_minor() - bill.discount_minor());
        self.kept_minor.unwrap_or_else(billed)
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

    /// The order may not be applied yet. If its account is not either, the same transaction creates a guest.
    pub fn of_order_at(supply: &'a Supply<'a>, order: &Order, now_ms: i64) -> Result<Self> {
        let account = supply.view.account(order.account)?.map(|_| order.account);
        Ok(Self { account, now_ms, ..Self::of_order(supply, order) })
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
        let holds = |line: &JudgedLine<'_>| self.holds(condition, cart, line, true) == Ok(true);
        if condition.is_about_lines() {
            cart.lines.iter().map(holds).collect()
        } else {
            vec![cart.lines.first().is_some_and(holds); cart.lines.len()]
        }
    }

    /// Whether a condition is certainly false for every line.
    pub fn misses(&self, condition: &Expression, cart: &JudgedCart<'_>) -> bool {
        cart.lines.iter().all(|line| self.holds(condition, cart, line, true) == Ok(false))
    }

    /// Whether a rule or the shipping method excludes these goods. A buyer cannot decline a gift, so it is
    /// left out, and the order is not rejected.
    pub fn bars_gift(&self, sku: SkuId, cart: &JudgedCart<'_>) -> bool {
        let rules = self.supply.rules;
        let gift = [JudgedLine { is_gift: true, ..JudgedLine::new(sku, 1, 0, &[]) }];
        let bars = |condition: &Expression, place: ConditionPlace| {
            condition.reads(&[VariableGroup::Goods])
                && self.find_among(&gift, condition, cart, place, &|_| true).is_some()
        };

        let by_rule = rules.conditions.rules.iter().any(|(rule, condition)| {
            // Such a rule says that the goods are not sold, as is usual for gifts.
            let names_only_goods = condition.variables.iter().all(|one| one.group == VariableGroup::Goods);
            rule.payment_methods.is_empty() && !names_only_goods && bars(condition, ConditionPlace::CheckoutRule)
        });
        let of_method = cart.method.and_then(|id| rules.pricing.set().shipping_methods.get(&id)?.condition.as_ref());
        by_rule || of_method.is_some_and(|source| bars(&rules.conditions.get(source), ConditionPlace::ShippingMethod))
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
        self.find_among(&cart.lines, condition, cart, place, counts)
    }

    fn find_among(
        &self,
        lines: &[JudgedLine<'_>],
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
            let result = self.holds(condition, cart, line, is_of_parcel);
            let is_against = result == Ok(!is_of_parcel) || result == Err(Doubt::Failed);
            (is_against && !is_outside(line.sku) && counts(line.sold_as)).then_some((line.sold_as, result.is_err()))
        };
        if !condition.is_about_lines() {
            return check(lines.first()?);
        }

        lines.iter().find_map(|line| {
            check(line).or_else(|| {
                let mut components = self.supply.rules.policies.get(&line.sku)?.bundle.iter();
                components.find_map(|one| {
                    check(&JudgedLine { sku: one.sku_id, per_bundle: one.quantity, goods: OnceCell::new(), ..*line })
                })
            })
        })
    }

    /// A guest's orders are not read, because the result would disclose them to anybody who enters the e-mail
    /// address. So a guest gets the `favourable` result only if both a new and a returning buyer get it.
    fn holds(
        &self,
        condition: &Expression,
        cart: &JudgedCart<'_>,
        line: &JudgedLine<'_>,
        favourable: bool,
    ) -> std::result::Result<bool, Doubt> {
        let assuming = |is_guest_new: bool| {
            condition
                .evaluate(&|variable| self.value(variable, cart, line, is_guest_new, favourable))
                .map(|value| value.is_true())
        };

        let as_new = assuming(true);
        let is_open = as_new == Ok(favourable) && condition.names(VariableSource::IsNew) && self.customer().is_none();
        if is_open { assuming(false) } else { as_new }
    }

    fn value<'b>(
        &'b self,
        variable: &ConditionVariable,
        cart: &'b JudgedCart<'_>,
        line: &'b JudgedLine<'_>,
        is_guest_new: bool,
        is_benefit: bool,
    ) -> Evaluated<'b> {
        use Datum::{Boolean, Integer, Text};
        use VariableSource as Of;

        if line.is_gift && !variable.is_known_for_gifts() {
            return Err(Doubt::Waiting);
        }

        let ConditionVariable { key, kind, .. } = variable;
        let to = cart.address;
        let order = cart.order.ok_or(Doubt::Waiting);
        // Gift cards earn a benefit when they are spent.
        let uncounted = || if is_benefit { self.gift_cards_in(cart) } else { (0, 0) };
        Ok(match variable.source {
            Of::Subtotal => Integer(cart.sum(|line| line.price_minor) - uncounted().0),
            Of::Units => Integer(cart.sum(|_| 1) - uncounted().1),
            Of::Weight => {
                Integer(*cart.weight_g.get_or_init(|| cart.sum(|line| self.weight_g(line.sku).unwrap_or(0).into())))
            }
            Of::Currency => Datum::text(cart.total.currency.as_str()),
            Of::Discounted => Integer(cart.parcel().map(JudgedCart::discounted_minor).sum::<i64>() - uncounted().0),
            Of::Total => Integer(cart.parcel().map(|part| part.total.minor).sum::<i64>() - uncounted().0),
            Of::Shipping => {
                let methods = &self.supply.rules.pricing.set().shipping_methods;
                let method = cart.method.and_then(|id| methods.get(&id));
                cart.entered(method.map(|method| Datum::text(&method.code)))?
            }
            Of::ShippingFee => Integer(cart.bills().flat_map(|bill| &bill.shipping).map(|fee| fee.payable_minor).sum()),
            Of::Tax => Integer(cart.bills().map(Bill::tax_minor).sum()),
            Of::Promotions => Datum::List(cart.promotion_codes()),
            Of::IsPresale => Boolean(cart.bills().any(|bill| bill.presale.is_some())),
            Of::Field(FieldOwner::Order) => Datum::of_field(self.values.get(key), *kind),

            Of::IsNew => Boolean(self.customer().map_or(is_guest_new, |customer| self.is_new(customer))),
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

            Of::Country | Of::Region => cart.entered(to.and_then(|to| place_code(variable, to)).map(Datum::text))?,
            Of::Postcode => cart.entered(to.map(|to| Text(normal_postcode(&to.country, &to.postal_code).into())))?,
            Of::City => cart.entered(to.map(|to| Datum::text(&to.city)))?,
            Of::District => cart.entered(to.map(|to| Datum::text(&to.district)))?,
            Of::Recipient => cart.entered(to.map(|to| Datum::text(&to.name)))?,
            Of::Company => cart.entered(to.map(|to| Datum::text(&to.company)))?,
            Of::Phone => cart.entered(to.map(|to| Datum::text(&to.phone)))?,
            Of::Street => cart.entered(
                to.map(|to| Text(format!("{} {} {}", to.line1, to.line2, to.company).trim().to_owned().into())),
            )?,

            Of::Quantity => {
                Integer(cart.sum(|other| if other.sku == line.sold_as { line.per_bundle.into() } else { 0 }))
            }
            Of::Price => Integer(line.price_minor),
            Of::IsGiftCard => Boolean(self.is_gift_card(line)),
            Of::Field(FieldOwner::Line) => {
                Datum::of_field(line.entries.iter().find(|entry| entry.key == *key).map(|entry| &entry.value), *kind)
            }
            Of::Sku | Of::ProductTags | Of::Categories | Of::Field(_) => {
                line.goods.get_or_init(|| self.read_goods(line.sku)).as_ref().ok_or(Doubt::Waiting)?.read(variable)
            }
            Of::Title | Of::Properties | Of::Age | Of::OwnPrice | Of::IsReduced => return Err(Doubt::Failed),

            Of::Status => Datum::text(order?.status().as_str()),
            Of::IsPaid => Boolean(order?.is_paid()),
            Of::AwaitsShipment => Boolean(OrderStatus::TO_SHIP.contains(&order?.status())),
            Of::Payment => Datum::text(order?.payment_method().map_or("", |method| method.as_str())),
            Of::OrderTags => Datum::List(order?.tags()),
            Of::Note => Datum::text(&order?.note),
            Of::OrderEmail => Text(self.email_of(order?).unwrap_or_default().into()),
            Of::Language => Text(self.language_of(order?).tag().to_owned().into()),
            Of::IsByBuyer => Boolean(order?.is_of_visitor()),
            Of::IsManual => Boolean(order?.manual_terms().is_some()),
            Of::IsAddition => Boolean(order?.adds_to().is_some()),
            Of::IsReplacement => Boolean(order?.replaces().is_some()),
            Of::IsRestock => Boolean(order?.restock_of().is_some()),
            Of::HasAgent => Boolean(order?.agents().is_some_and(|all| !all.levels.is_empty() || all.credit.is_some())),
            Of::IsTest => Boolean(order?.is_test()),
            Of::IsDisputed => Boolean(order?.blocking_reversal().is_some()),
            Of::IsBackordered => Boolean(order?.status().holds_stock() && order?.holdings().awaited().next().is_some()),
            Of::WasShipped => Boolean(order?.was_shipped()),
            Of::HasOpenCase => Boolean(order?.cases().iter().any(|case| case.is_open)),
            Of::PaidByCards => {
                let of_cards = order?.receipts().filter(|(_, paid)| paid.method == PaymentMethod::GiftCard);
                Integer(of_cards.map(|(_, paid)| paid.amount.minor).sum())
            }
            Of::Refunded => Integer(order?.refunded_minor()),
            Of::BillingCountry => {
                let billed_in = order?.tax().and_then(|tax| tax.buyer.billed_in.as_ref());
                Datum::text(billed_in.map_or("", |(country, _)| iso_code(country)))
            }
            Of::HasVatId => Boolean(order?.tax().is_some_and(|tax| tax.buyer.vat_country.is_some())),

            Of::Date => Text(self.clock()?.date().to_string().into()),
            Of::Weekday => Integer(self.clock()?.weekday().to_monday_one_offset().into()),
            Of::Hour => Integer(self.clock()?.hour().into()),
        })
    }

    fn email_of(&self, order: &Order) -> Option<String> {
        match &self.supply.own.buyer {
            Some(buyer) => buyer.email.clone(),
            None => self.read(self.supply.view.content::<Customer>(order.account.0))??.email,
        }
    }

    fn language_of(&self, order: &Order) -> ShopLanguage {
        let chosen = match &self.supply.own.buyer {
            Some(buyer) => buyer.language,
            None => self.read(self.supply.view.buyer_language(order)).flatten(),
        };
        chosen.unwrap_or(self.supply.rules.languages.own)
    }

    fn is_gift_card(&self, line: &JudgedLine<'_>) -> bool {
        self.read(self.supply.handling(line.sku)).is_some_and(|handling| handling.is_gift_card)
    }

    fn gift_cards_in(&self, cart: &JudgedCart<'_>) -> (i64, i64) {
        let cards = |line: &JudgedLine<'_>| i64::from(self.is_gift_card(line));
        *cart.gift_cards.get_or_init(|| (cart.sum(|line| cards(line) * line.price_minor), cart.sum(cards)))
    }

    fn is_new(&self, customer: &Customer) -> bool {
        *self.is_new.get_or_init(|| self.read(self.supply.has_ordered(customer, self.placed)) == Some(false))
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

    pub fn read<T>(&self, result: Result<T>) -> Option<T> {
        result.map_err(|error| self.error.set(Some(error))).ok()
    }
}

pub(super) fn method_of(bill: Option<&Bill>) -> Option<Uid> {
    Some(bill?.shipping.as_ref()?.method)
}

/// Returns the country or the region. Of the codes of one place, it prefers those that the condition names.
pub(super) fn place_code<'a>(variable: &ConditionVariable, address: &'a Address) -> Option<&'a str> {
    let (country, named, postcode) = address.place();
    let region = region_by_postcode(country, named, postcode).or(named).map(canonical_place);
    let usual = if variable.source == VariableSource::Country { Some(iso_code(country)) } else { region };
    let overseas: Option<&'a str> = overseas_code(country, postcode);
    overseas
        .into_iter()
        .chain(place_codes(country, region))
        .find(|code| variable.places.iter().any(|one| one == code))
        .or(usual)
}
