//! Finds the place in the feed at which a restored, recovered or promoted shop has begun.
//!
//! Reigns leap there, so every node finds it in its rows, also one that has joined later.

use std::ops::Bound;

use agora_storage::{Keyspace, Result, key};

use super::{ReadView, place};

impl ReadView {
    /// Returns the log index of the last entry of the feed that is from an earlier lineage or
    /// archived, or 0 if there is none.
    ///
    /// # Errors
    /// Storage errors.
    pub fn inherited_index(&self) -> Result<u64> {
        let mut low = self.archive()?.last;
        let mut high = self.index();
        while low < high {
            let middle = low.midpoint(high);
            match self.inherited_after(middle)? {
                Some(index) => low = index,
                None => high = middle,
            }
        }
        Ok(low)
    }

    /// Returns the index of the next entry of the feed, if that is from an earlier lineage.
    fn inherited_after(&self, after: u64) -> Result<Option<u64>> {
        let from = key::feed(after + 1, 0);
        let row = self.view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Unbounded, false).next();
        let Some((row_key, _)) = row.transpose()? else { return Ok(None) };

        let (index, _) = place(&row_key)?;
        let is_inherited = agora_raft::lost_seconds(self.entry_fact(index)?.reign, self.state.reign) > 0;
        Ok(is_inherited.then_some(index))
    }
}
