//! Checks the values of a purchase's own fields, and finds their surcharges and fees.
//!
//! A wrong value is left out and reported, so that a cart is still priced after a field has changed.
//! Rejections are stored, so they never quote a value.

use std::collections::BTreeMap;

use agora_domain::{
    Currency, Rejection, Sku, SkuId, SkuTerms,
    check::Check,
    document::{CodedRefusal, RefusalCode},
    fields::{FieldAccess, FieldEntry, FieldOwner, FieldValues, OwnField, check_entered_size, surcharge_of, values_of},
    money::AMOUNT_MINOR_MAX,
    order::LINES_MAX,
    pricing::Article,
    purchase::{Purchase, TaxedBy, summed_items},
};
use agora_storage::Result;
use serde_json::json;

use super::{
    QuoteOptions,
    supply::{QuoteError, Supply},
};
use crate::{read::ReadView, rules::ShopRules};

/// Maximum number of characters of an unknown key that a rejection repeats.
const KEY_SHOWN_CHARS_MAX: usize = 40;

pub(crate) struct ValueFault {
    reason: &'static str,
    key: String,
    message: String,
}

impl ValueFault {
    fn new(reason: &'static str, key: &str, message: &str) -> Self {
        Self { reason, key: key.chars().take(KEY_SHOWN_CHARS_MAX).collect(), message: message.to_owned() }
    }

    pub(crate) fn not_offered(key: &str) -> Self {
        Self::new("NOT_OFFERED", key, "is not offered: order without it")
    }

    pub(crate) fn no_price(key: &str, currency: Currency) -> Self {
        Self::new("NO_PRICE", key, &format!("has no price in {currency}"))
    }

    pub(crate) fn refusal(self, item: Option<(usize, SkuId)>) -> CodedRefusal {
        let Self { reason, key, message } = self;
        let mut details = json!({"reason": reason, "key": key});
        let mut owner = "the order".to_owned();
        if let Some((position, sku)) = item {
            owner = sku.to_string();
            details["sku_id"] = json!(owner);
            details["item"] = json!(position);
        }
        CodedRefusal::new(RefusalCode::FieldInvalid, format!("the field {key} of {owner} {message}"), &details)
    }
}

/// The values of one line, or of the order.
struct Entered<'a> {
    asked: Vec<&'a OwnField>,
    entries: Vec<FieldEntry>,
    fault: Option<ValueFault>,
}

impl<'a> Entered<'a> {
    fn read(asked: Vec<&'a OwnField>, values: &FieldValues) -> Self {
        let mut check = Check::default();
        let mut entries = Vec::with_capacity(values.len());
        for field in &asked {
            let value =
                values.get(&field.key).and_then(|value| field.rule().read(&mut check, &field.key, &json!(value)));
            entries.extend(value.map(|value| FieldEntry::new(field, value)));
        }

        let unknown = values.keys().find(|key| asked.iter().all(|field| field.key != **key));
        let unknown = unknown.map(|key| ValueFault::not_offered(key));
        let invalid = check.faults.first().map(|fault| {
            ValueFault::new("VALUE", fault.pointer.split('/').next().unwrap_or_default(), &fault.message.to_string())
        });
        Self { asked, entries, fault: unknown.or(invalid) }
    }
}

fn missing(asked: &[&OwnField], entries: &[FieldEntry]) -> Option<ValueFault> {
    let field = asked.iter().find(|field| field.required && entries.iter().all(|entry| entry.key != field.key))?;
    Some(ValueFault::new("REQUIRED", &field.key, "is required"))
}

impl ShopRules {
    /// Returns the fields that a client may fill in, whatever their conditions.
    pub fn open_fields(&self, on: FieldOwner, for_visitor: bool) -> Vec<&OwnField> {
        let mut fields = self.fields.of(on);
        fields.retain(|field| !for_visitor || field.access == FieldAccess::Buyer);
        fields
    }

    /// Returns the fields of the order that a checkout asks for.
    pub fn asked_at_checkout(&self, unasked_keys: &[String]) -> Vec<&OwnField> {
        let mut fields = self.open_fields(FieldOwner::Order, true);
        fields.retain(|field| !unasked_keys.contains(&field.key));
        fields
    }

    /// Only an order checks this, because a buyer fills these fields in after the cart.
    pub(crate) fn refusal_at_checkout(&self, unasked_keys: &[String], entries: &[FieldEntry]) -> Option<CodedRefusal> {
        let unasked = entries.iter().find(|entry| unasked_keys.contains(&entry.key));
        let fault = unasked.map(|entry| ValueFault::not_offered(&entry.key));
        fault.or_else(|| missing(&self.asked_at_checkout(unasked_keys), entries)).map(|fault| fault.refusal(None))
    }
}

impl ReadView {
    /// Returns the keys of the fields that a line of a SKU has, and those of the `values` that are valid.
    ///
    /// # Errors
    /// Storage errors.
    pub fn line_entries(
        &self,
        rules: &ShopRules,
        sku: &Sku,
        values: &FieldValues,
        for_visitor: bool,
    ) -> Result<(Vec<String>, Vec<FieldEntry>)> {
        let open = rules.open_fields(FieldOwner::Line, for_visitor);
        let currency = sku.terms.price.currency;
        let line =
            Supply::of_view(self, rules, |supply| read_line(supply, &open, &supply.article(sku)?, values, currency))?;
        Ok((line.asked.iter().map(|field| field.key.clone()).collect(), line.entries))
    }

    /// Returns the items of a purchase, followed by the fees that their values need.
    pub(crate) fn items_with_fees(&self, rules: &ShopRules, purchase: &Purchase) -> Result<Vec<(SkuId, u32)>> {
        let mut entered = Vec::new();
        for (at, &(id, units)) in purchase.items.iter().enumerate() {
            let values = purchase.values_at(at);
            let line = self.sku(id)?.map(|sku| self.line_entries(rules, &sku, values, false)).transpose()?;
            entered.push((id, units, line.unwrap_or_default().1));
        }

        let lines = Vec::from_iter(entered.iter().map(|(id, units, entries)| (*id, *units, entries.as_slice())));
        let fees = missing_fees(rules, &lines).into_iter().filter(|(_, units)| *units > 0);
        Ok(purchase.items.iter().copied().chain(fees).collect())
    }
}

fn read_line<'a>(
    supply: &Supply<'_>,
    open: &[&'a OwnField],
    article: &Article,
    values: &FieldValues,
    currency: Currency,
) -> Result<Entered<'a>> {
    let rules = supply.rules;
    let goods = supply.item(article.sku)?.goods;
    // A surcharge would give a price to a SKU that is only given away.
    let is_gift = rules.checkout.is_only_gift(rules.pricing.set(), article.own_price.minor);
    let applies = |field: &&OwnField| (!is_gift || field.surcharge.is_empty()) && rules.conditions.asks(field, &goods);
    let mut asked = Vec::new();
    for field in open.iter().copied().filter(applies) {
        let fee = field.fee_sku_id.map(|id| supply.sku(id)).transpose()?;
        let can_be_sold = |terms: &SkuTerms| terms.sellable && terms.price.currency == article.own_price.currency;
        if fee.is_none_or(|sku| sku.is_some_and(|sku| can_be_sold(&sku.terms))) {
            asked.push(field);
        }
    }
    let mut line = Entered::read(asked, values);

    let mut valid = None;
    for field in line.asked.iter().filter(|field| !field.surcharge.is_empty()) {
        let Some(at) = line.entries.iter().position(|entry| entry.key == field.key) else { continue };
        let valid = valid.get_or_insert_with(|| values_of(&line.entries));
        let room_minor = AMOUNT_MINOR_MAX - surcharge_of(&line.entries);
        match rules.conditions.surcharge(field, currency, &goods, valid).filter(|minor| *minor <= room_minor) {
            Some(minor) => line.entries[at].surcharge_minor = minor,
            None => line.fault = Some(ValueFault::no_price(&field.key, currency)),
        }
    }
    Ok(line)
}

/// Returns the values of an item as an edited order has them, if it has all their units already.
fn agreed(supply: &Supply<'_>, purchase: &Purchase, position: usize) -> Option<Vec<FieldEntry>> {
    let order = &supply.own.agreement.as_ref()?.order;
    let sku = purchase.items[position].0;
    let values = purchase.values_at(position);
    let entries_of = |line_id: u32| order.line_fields(line_id as usize - 1);

    let sold = Vec::from_iter(order.lines_of(sku).filter(|(id, _)| values_of(entries_of(*id)) == *values));
    let same =
        purchase.items.iter().enumerate().filter(|(at, item)| item.0 == sku && purchase.values_at(*at) == values);
    let wanted: u32 = same.map(|(_, item)| item.1).sum();
    let is_sold = wanted <= sold.iter().map(|(_, units)| units).sum::<u32>();
    sold.first().filter(|_| is_sold).map(|(id, _)| entries_of(*id).to_vec())
}

/// Returns the units of each fee that the values of some lines need, beyond those among the lines.
pub(super) fn missing_fees(rules: &ShopRules, lines: &[(SkuId, u32, &[FieldEntry])]) -> BTreeMap<SkuId, u32> {
    let mut missing = BTreeMap::<SkuId, u32>::new();
    for &(_, units, entries) in lines {
        for fee in rules.fields.fees(entries) {
            *missing.entry(fee).or_default() += units;
        }
    }

    for (sku, units, _) in lines {
        missing.entry(*sku).and_modify(|due| *due = due.saturating_sub(*units));
    }
    missing
}

/// Appends the lines of the fees that are missing. An edit adds none that its order has lacked before.
fn add_fees(supply: &Supply<'_>, lines: &mut Vec<(Article, u32)>) -> std::result::Result<(), QuoteError> {
    if lines.iter().all(|(article, _)| article.entries.is_empty()) {
        return Ok(());
    }

    let wanted = lines.iter().map(|(article, units)| (article.sku, *units, article.entries.as_slice()));
    let mut missing = missing_fees(supply.rules, &Vec::from_iter(wanted));
    if let Some(agreement) = &supply.own.agreement {
        let order = &agreement.order;
        let sold = order.purchased().enumerate().map(|(at, (sku, units))| (sku, units, order.line_fields(at)));
        for (fee, lacked) in missing_fees(supply.rules, &Vec::from_iter(sold)) {
            missing.entry(fee).and_modify(|due| *due = due.saturating_sub(lacked));
        }
    }

    // Buyers need not be able to order a fee by itself.
    let fees = summed_items(&Vec::from_iter(missing.into_iter().filter(|(_, units)| *units > 0)))?;
    lines.extend(supply.articles(&fees, false)?);
    if lines.len() > LINES_MAX {
        return Err(Rejection::from(CodedRefusal::limit("the lines of the order", LINES_MAX)).into());
    }
    Ok(())
}

#[derive(Default)]
pub(super) struct CheckedValues {
    pub(super) of_order: Vec<FieldEntry>,
    pub(super) refusals: Vec<CodedRefusal>,
}

/// Divides `lines`, which has each SKU once, by the values of the items, and appends their fees.
pub(super) fn enter(
    supply: &Supply<'_>,
    purchase: &Purchase,
    lines: &mut Vec<(Article, u32)>,
    currency: Currency,
    options: &QuoteOptions,
    is_restock: bool,
) -> std::result::Result<CheckedValues, QuoteError> {
    let mut checked = CheckedValues::default();
    if purchase.extras.is_none() && supply.rules.fields.is_empty() {
        return Ok(checked);
    }

    let QuoteOptions { now_ms, for_visitor, .. } = *options;
    let untimely = |asked: &[&OwnField], entries: &[FieldEntry]| {
        if !for_visitor {
            return None;
        }
        entries.iter().find_map(|entry| {
            let field = asked.iter().find(|field| field.key == entry.key)?;
            Some(ValueFault::new("VALUE", &field.key, &supply.rules.day_fault(field, &entry.value, now_ms)?))
        })
    };

    let mut is_split = false;
    if let Some(extras) = &purchase.extras {
        let of_items = extras.items.iter().flatten().flat_map(FieldValues::values);
        check_entered_size(&mut of_items.chain(extras.fields.values())).map_err(Rejection::from)?;
        is_split = !extras.items.is_empty();

        // An edit and an addition have the values of their order only for conditions.
        if !matches!(purchase.taxed_by, Some(TaxedBy::Order(_) | TaxedBy::Repriced(_))) {
            let order = Entered::read(supply.rules.open_fields(FieldOwner::Order, for_visitor), &extras.fields);
            let fault = order.fault.or_else(|| untimely(&order.asked, &order.entries));
            checked.refusals.extend(fault.map(|fault| fault.refusal(None)));
            checked.of_order = order.entries;
        }
    }
    if is_split {
        let of_item =
            |&(sku, units): &(SkuId, u32)| Some((lines.iter().find(|line| line.0.sku == sku)?.0.clone(), units));
        *lines = purchase.items.iter().filter_map(of_item).collect();
    }

    let open = supply.rules.open_fields(FieldOwner::Line, for_visitor);
    let may_miss = for_visitor && !is_restock && open.iter().any(|field| field.required);
    for (position, (article, _)) in lines.iter_mut().enumerate() {
        let values = purchase.values_at(position);
        if values.is_empty() && !may_miss {
            continue;
        }
        if let Some(entries) = agreed(supply, purchase, position) {
            article.entries = entries;
            continue;
        }

        let Entered { asked, entries, fault } = read_line(supply, &open, article, values, currency)?;
        let fault = fault.or_else(|| untimely(&asked, &entries));
        let fault = fault.or_else(|| missing(&asked, &entries).filter(|_| may_miss));
        checked.refusals.extend(fault.map(|fault| fault.refusal(Some((position, article.sku)))));
        article.entries = entries;
    }

    add_fees(supply, lines)?;
    Ok(checked)
}
