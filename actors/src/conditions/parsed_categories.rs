//! The parsed conditions of categories, kept until a category or an own field changes.

use std::sync::Arc;

use agora_domain::{
    catalogue::{CONDITIONAL_CATEGORIES_MAX, Category},
    document::DocumentId,
    id::PrefixedId,
};
use agora_storage::Result;
use parking_lot::Mutex;

use super::{
    compiled::parse_stored,
    expression::Expression,
    variables::{ConditionPlace, stored_variables},
};
use crate::ReadView;

pub(super) type ConditionList = Arc<Vec<(DocumentId<Category>, Expression)>>;

#[derive(Default)]
pub struct ParsedCategories(Mutex<KeptConditions>);

#[derive(Default)]
struct KeptConditions {
    /// Log index of the last change. Conditions from older rows are not kept.
    changed_index: u64,
    all: Option<ConditionList>,
}

impl ParsedCategories {
    /// Notes that the log entry `index` may have changed a condition.
    pub fn forget(&self, index: u64) {
        let mut kept = self.0.lock();
        kept.changed_index = kept.changed_index.max(index);
        kept.all = None;
    }

    /// Parses without the lock, because apply takes it.
    pub(super) fn get(&self, rows: &ReadView) -> Result<ConditionList> {
        if let Some(all) = &self.0.lock().all {
            return Ok(Arc::clone(all));
        }

        let variables = stored_variables(&rows.own_fields()?);
        let mut all = Vec::new();
        for id in rows.document_ids::<Category>(Category::CONDITIONAL, None, false).take(CONDITIONAL_CATEGORIES_MAX) {
            let id = id?;
            let Some(source) = rows.content::<Category>(id.uid())?.and_then(|one| one.condition) else { continue };
            all.push((id, parse_stored(&source, ConditionPlace::Category, &variables)));
        }

        let all = Arc::new(all);
        let mut kept = self.0.lock();
        if rows.index() >= kept.changed_index {
            kept.all = Some(Arc::clone(&all));
        }
        Ok(all)
    }
}
