//! Finds recent carts. They are in no list, but their timers are in the order of their last changes.

use std::ops::Bound;

use agora_apply::schema;
use agora_domain::{Document, Uid, buyers::Cart};
use agora_storage::{Keyspace, Result};

use super::ReadView;

impl ReadView {
    /// Returns the carts with lines that were last changed between two times, the latest first. Reads at
    /// most `reads_max` timers, among which are those of other documents.
    ///
    /// # Errors
    /// Storage errors.
    pub fn carts_changed_between(&self, from_ms: i64, to_ms: i64, reads_max: usize) -> Result<Vec<Document>> {
        let from = schema::due(Cart::timer_after_change(from_ms), Uid(0));
        let to = schema::due(Cart::timer_after_change(to_ms), Uid(u128::MAX));

        let mut carts = Vec::new();
        for row in self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), true).take(reads_max) {
            let (key, _) = row?;
            let Some(id) = schema::tail_id(&key) else { continue };
            carts.extend(self.document::<Cart>(Uid(id).into())?);
        }
        Ok(carts)
    }
}
