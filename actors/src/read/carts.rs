//! Finds recent carts. They are in no list, but their timers are in the order of their last changes.

use std::ops::Bound;

use agora_apply::schema;
use agora_domain::{
    Document, Uid,
    buyers::Cart,
    document::{DocumentBody, Due},
};
use agora_storage::{Keyspace, Result};

use super::ReadView;

/// A place in the order of the carts' last changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct CartPosition(Due, Uid);

impl CartPosition {
    pub fn at(changed_ms: i64) -> Self {
        Self(Cart::timer_after_change(changed_ms), Uid(0))
    }
}

impl ReadView {
    /// Returns the carts among the next `reads_max` timers before `end`, and moves `position` past those.
    ///
    /// # Errors
    /// Storage errors.
    pub fn next_carts(
        &self,
        position: &mut CartPosition,
        end: CartPosition,
        reads_max: usize,
    ) -> Result<Vec<Document>> {
        let mut carts = Vec::new();
        if *position >= end {
            return Ok(carts);
        }

        let from = schema::due(position.0, position.1);
        let to = schema::due(end.0, end.1);
        for row in self.view.scan(Keyspace::Index, Bound::Excluded(&from), Bound::Included(&to), false).take(reads_max)
        {
            let (key, _) = row?;
            let Some(id) = schema::tail_id(&key) else { continue };
            let Some(document) = self.document_of_any_kind(Uid(id))? else { continue };
            *position = CartPosition(document.due.unwrap_or(position.0), document.id);
            if document.kind == Cart::KIND.number {
                carts.push(document);
            }
        }
        Ok(carts)
    }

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
