//! Compares the spent budgets of promotions with the discounts of their orders.

use std::collections::BTreeMap;

use agora_domain::{
    Order, Uid,
    books::{BooksDifference, BooksResult, BooksRule},
    document::DocumentId,
    pricing::Promotion,
    quota::QuotaKey,
};
use agora_storage::Result;

use crate::read::ReadView;

/// The least and the most that each promotion can have spent, in minor units.
#[derive(Default)]
pub(super) struct BudgetSums(BTreeMap<Uid, (i128, i128)>);

impl BudgetSums {
    pub(super) fn add_order(&mut self, order: &Order) {
        for (promotion, least, most) in order.budget_ranges() {
            let sums = self.0.entry(promotion).or_default();
            *sums = (sums.0 + i128::from(least), sums.1 + i128::from(most));
        }
    }

    /// All orders must have been added.
    pub(super) fn check(
        &self,
        view: &ReadView,
        id: Uid,
        promotion: &Promotion,
        result: &mut BooksResult,
    ) -> Result<()> {
        let (least, most) = self.0.get(&id).copied().unwrap_or_default();
        let spent = i128::from(view.quota_used(QuotaKey::Budget(id))?);
        if !(least..=most).contains(&spent) {
            let subject = DocumentId::<Promotion>::from(id).to_string();
            let difference = BooksDifference::new(BooksRule::PromotionBudget, Some(subject), None);
            result.add(difference.with_figures(spent, spent.clamp(least, most), Some(promotion.currency)));
        }
        Ok(())
    }
}
