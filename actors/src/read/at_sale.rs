//! Reads the rules that priced an order from the audit trail, so that the order need not store them.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
    sync::Arc,
};

use agora_apply::{
    archive::kept,
    audit::{AuditList, Before},
    schema,
};
use agora_domain::{
    Money, Order, SkuId, Uid,
    address::Address,
    catalogue::{Category, Product},
    document::DocumentBody,
    id::PrefixedId,
    order::TermsDate,
    pricing::{Agreement, PricingRules, RuleSet},
};
use agora_storage::{Keyspace, Result};

use super::{ReadView, SCAN_MAX};
use crate::{quote::Supply, rules::ShopRules};

/// Maximum number of changes of a SKU that are read to find an earlier price.
const SKU_CHANGES_MAX: usize = 1_000;

impl ReadView {
    /// Returns the promotions, price lists and shipping fees of an order's bill as they were then, and no
    /// other rules. A bill names a list only by its code, so one that got another is missing.
    pub fn rules_at_sale(&self, order: &Order, present: &RuleSet) -> Result<RuleSet> {
        let mut then = RuleSet::new(present.currency, present.rounding);
        let Some(bill) = order.bill() else { return Ok(then) };
        let dates = order.terms_dates();
        for (applied, (id, date)) in bill.promotions.iter().zip(&dates.promotions) {
            if applied.is_flash_sale {
                then.flash_sales.extend(self.rule_as_of(*id, date.index, &present.flash_sales)?);
            } else {
                then.promotions.extend(self.rule_as_of(*id, date.index, &present.promotions)?);
            }
        }
        for (id, list) in &present.price_lists {
            if let Some(at) = bill.lines.iter().position(|line| line.price_list.as_ref() == Some(&list.code)) {
                let date = dates.lines.get(at).unwrap_or(&dates.order);
                then.price_lists.extend(self.rule_as_of(*id, date.index, &present.price_lists)?);
            }
        }
        let Some(shipping) = &bill.shipping else { return Ok(then) };
        let index = dates.shipping.index;
        if let Some((id, method)) = self.rule_as_of(shipping.method, index, &present.shipping_methods)? {
            let template = self.rule_as_of(method.template_id.uid(), index, &present.shipping_templates)?;
            then.shipping_templates.extend(template);
            then.shipping_methods.insert(id, method);
        }
        Ok(then)
    }

    /// Returns an order with all the rules that an edit needs to keep its terms.
    pub(crate) fn agreement(&self, order: Order, present: &ShopRules, now_ms: i64) -> Result<Agreement> {
        let own = self.rules_at_sale(&order, present.pricing.set())?;
        // The order's own offers may have been deleted.
        let mut known = present.pricing.set().clone();
        known.promotions = own.promotions.into_iter().chain(known.promotions).collect();
        known.flash_sales = own.flash_sales.into_iter().chain(known.flash_sales).collect();
        known.shipping_methods = own.shipping_methods;
        known.shipping_templates = own.shipping_templates;

        let dates = order.terms_dates();
        let mut rules = BTreeMap::new();
        let mut buyers = BTreeMap::new();
        for index in dates.all().map(|date| date.index).collect::<BTreeSet<_>>() {
            rules.insert(index, PricingRules::new(self.offers_as_of(index, &known)?));
            buyers.insert(index, self.buyer_as_of(present, order.account, index)?);
        }

        let mut goods = Supply::of_view(self, present, |supply| supply.sold_articles(order.purchased()))?;
        for ((article, _), date) in goods.iter_mut().zip(&dates.lines) {
            let facts = Arc::make_mut(&mut article.facts);
            facts.categories = self.categories_as_of(article.sku, date.index)?;
            for (sku, categories) in &mut facts.components {
                *categories = self.categories_as_of(*sku, date.index)?;
            }
        }

        let tax_facts = self.agreed_tax_facts(present.pricing.set(), &order, order.address().map(Address::place))?;
        let today = TermsDate { index: self.index(), time_ms: now_ms };
        Ok(Agreement { order, goods, dates, rules, buyers, tax_facts, today })
    }

    /// Returns the categories that the product of a SKU had after an entry, and all above them.
    pub(super) fn categories_as_of(&self, sku: SkuId, index: u64) -> Result<Vec<Uid>> {
        let product = self.product_of(sku)?.map_or(Ok(None), |id| self.known_as_of::<Product>(id.uid(), index))?;
        let Some(product) = product else { return Ok(Vec::new()) };
        let time_ms = if product.next_matches.is_some() { self.time_at(index)? } else { None };

        let mut all = Vec::new();
        for category in product.categories_at(time_ms.unwrap_or(0)) {
            let mut next = Some(category.uid());
            while let Some(id) = next.filter(|id| !all.contains(id)) {
                all.push(id);
                next = self.known_as_of::<Category>(id, index)?.and_then(|one| one.parent_id).map(PrefixedId::uid);
            }
        }
        Ok(all)
    }

    /// Returns some rules with their price lists, promotions and flash sales as they were after an entry.
    pub(super) fn offers_as_of(&self, index: u64, present: &RuleSet) -> Result<RuleSet> {
        Ok(RuleSet {
            price_lists: self.all_as_of(index, &present.price_lists)?,
            promotions: self.all_as_of(index, &present.promotions)?,
            flash_sales: self.all_as_of(index, &present.flash_sales)?,
            ..present.clone()
        })
    }

    /// Returns the settings under which an order was placed, or `None` if they are the present ones.
    pub(crate) fn earlier_settings<T: DocumentBody + Default>(&self, order: &Order) -> Result<Option<T>> {
        let id = T::KIND.only_id();
        let index = order.steps[0].index;
        let is_newer = self.document_of_kind(T::KIND.number, id)?.is_some_and(|stored| stored.index > index);
        if !is_newer || !self.has_earlier_version(id, index)? {
            return Ok(None);
        }
        Ok(Some(self.content_as_of::<T>(id, index)?.unwrap_or_default()))
    }

    /// Returns a document as it was after an entry. The present one stands in for a version that only the
    /// archive of the feed has.
    pub(crate) fn known_as_of<T: DocumentBody>(&self, id: Uid, index: u64) -> Result<Option<T>> {
        if self.has_earlier_version(id, index)? { self.kept_content_as_of(id, index) } else { self.content(id) }
    }

    pub(super) fn all_as_of<T: DocumentBody>(
        &self,
        index: u64,
        present: &BTreeMap<Uid, Arc<T>>,
    ) -> Result<BTreeMap<Uid, Arc<T>>> {
        present.keys().filter_map(|id| self.rule_as_of(*id, index, present).transpose()).collect()
    }

    /// Parses a rule only if it has changed after the entry `index`.
    fn rule_as_of<T: DocumentBody>(
        &self,
        id: Uid,
        index: u64,
        present: &BTreeMap<Uid, Arc<T>>,
    ) -> Result<Option<(Uid, Arc<T>)>> {
        let has_changed = self.has_earlier_version(id, index)?;
        let rule =
            if has_changed { self.content_as_of::<T>(id, index)?.map(Arc::new) } else { present.get(&id).cloned() };
        Ok(rule.map(|rule| (id, rule)))
    }

    /// Whether a document has changed after the entry `index`, and the rows tell what it was before.
    /// Release 0.8 has archived flash sales and the settings of cases without keeping them.
    fn has_earlier_version(&self, id: Uid, index: u64) -> Result<bool> {
        let list = AuditList::Object(id);
        let from = list.key(index + 1, 0);
        let to = list.key(u64::MAX, 0);
        let later = self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false).take(SCAN_MAX);
        let mut later = later.map(|row| -> Result<Before> { schema::decode(&row?.1) });
        // The list of a customer also has the changes of the wallet.
        let next = later.find(|before| !matches!(before, Ok(Before::Balance(_))));
        let Some(before) = next.transpose()? else { return Ok(false) };
        let Before::WrittenAt(written) = before else { return Ok(true) };
        Ok(written > self.archived_through()? || kept::content(&self.view, id, written)?.is_some())
    }

    /// Returns the price that a SKU had after the entry `index`, or the present one if the audit trail
    /// shows no later change.
    ///
    /// # Errors
    /// Storage errors.
    pub fn price_as_of(&self, sku: SkuId, index: u64) -> Result<Option<Money>> {
        let list = AuditList::Object(sku.0);
        let from = list.key(index + 1, 0);
        let to = list.key(u64::MAX, 0);
        let later = self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false);
        for row in later.take(SKU_CHANGES_MAX) {
            if let Before::Terms(terms) = schema::decode::<Before>(&row?.1)? {
                return Ok(Some(terms.price));
            }
        }
        Ok(self.sku(sku)?.map(|stored| stored.terms.price))
    }
}
