//! Reads the rules that priced an order from the audit trail, so that the order need not store them.

use std::{collections::BTreeMap, ops::Bound, sync::Arc};

use agora_apply::audit::AuditList;
use agora_domain::{Order, Uid, document::DocumentBody, id::PrefixedId, pricing::RuleSet};
use agora_storage::{Keyspace, Result};

use super::ReadView;

impl ReadView {
    /// Returns the promotions, price lists and shipping fees of an order's bill as they were then, and no
    /// other rules. A bill names a list only by its code, so one that was deleted or got another is missing.
    pub(crate) fn rules_at_sale(&self, order: &Order, present: &RuleSet) -> Result<RuleSet> {
        let mut then = RuleSet::new(present.currency, present.rounding);
        let Some((bill, index)) = order.bill().zip(order.billing_index()) else { return Ok(then) };
        // No order is priced by a rule that changes in its own entry.
        let index = index.saturating_sub(1);
        for applied in bill.promotions.iter().filter(|applied| !applied.is_flash_sale) {
            then.promotions.extend(self.rule_as_of(applied.id, index, &present.promotions)?);
        }
        for (id, list) in &present.price_lists {
            if bill.lines.iter().any(|line| line.price_list.as_ref() == Some(&list.code)) {
                then.price_lists.extend(self.rule_as_of(*id, index, &present.price_lists)?);
            }
        }
        let Some(shipping) = &bill.shipping else { return Ok(then) };
        if let Some((id, method)) = self.rule_as_of(shipping.method, index, &present.shipping_methods)? {
            let template = self.rule_as_of(method.template_id.uid(), index, &present.shipping_templates)?;
            then.shipping_templates.extend(template);
            then.shipping_methods.insert(id, method);
        }
        Ok(then)
    }

    /// Parses a rule only if it has changed after the entry `index`.
    fn rule_as_of<T: DocumentBody>(
        &self,
        id: Uid,
        index: u64,
        present: &BTreeMap<Uid, Arc<T>>,
    ) -> Result<Option<(Uid, Arc<T>)>> {
        let list = AuditList::Object(id);
        let (from, to) = (list.key(index + 1, 0), list.key(u64::MAX, 0));
        let mut later = self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false);
        let has_changed = later.next().transpose()?.is_some();
        let rule =
            if has_changed { self.content_as_of::<T>(id, index)?.map(Arc::new) } else { present.get(&id).cloned() };
        Ok(rule.map(|rule| (id, rule)))
    }
}
