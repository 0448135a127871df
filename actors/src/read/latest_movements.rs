//! Queries for stock movements, newest first.

use std::ops::{Bound, RangeInclusive};

use agora_apply::{
    archive::RowScan,
    schema::{self, Moves},
};
use agora_domain::{Change, Kind, Sku, SkuId};
use agora_storage::{Keyspace, Result, key};

use super::{Movement, PAGE_MAX, ReadView, RowPage, SCAN_MAX, place};

impl ReadView {
    /// Returns a page of stock movements of one SKU or of all, newest first, and the cursor for the
    /// next page: the position of the last event scanned. `before` is the cursor of the previous
    /// page. If the list includes all SKUs, a page may have fewer items than requested although
    /// `more` is set.
    ///
    /// # Errors
    /// Storage errors.
    #[allow(clippy::type_complexity)]
    pub fn latest_movements(
        &self,
        sku: Option<SkuId>,
        before: Option<(u64, u32)>,
        limit: usize,
    ) -> Result<(RowPage<Movement>, Option<(u64, u32)>)> {
        let limit = limit.clamp(1, PAGE_MAX);
        match sku {
            Some(sku) => self.latest_of_sku(sku, 0, before, limit),
            None => self.latest_of_all(before, limit),
        }
    }

    /// Like [`Self::latest_movements`], but reads only the entries after the log index `after`.
    ///
    /// # Errors
    /// Storage errors.
    #[allow(clippy::type_complexity)]
    pub fn latest_of_sku(
        &self,
        sku: SkuId,
        after: u64,
        before: Option<(u64, u32)>,
        limit: usize,
    ) -> Result<(RowPage<Movement>, Option<(u64, u32)>)> {
        // The key of a row is the position of its first movement.
        let end = before.unwrap_or((u64::MAX, u32::MAX));
        let rows = self.movement_rows(sku, after.saturating_add(1), (0, 0)..=end, true)?;
        let latest = self.row::<Sku>(Kind::Sku, sku.0.0)?.map(|(_, moves)| Ok(moves));
        let (mut items, mut last) = (Vec::new(), None);
        for moves in latest.into_iter().chain(rows.map(|row| schema::decode::<Moves>(&row?.1))) {
            let places: Vec<(u64, u32)> = moves?.places().collect();
            for (index, sub) in places.into_iter().rev().filter(|place| before.is_none_or(|before| *place < before)) {
                if index <= after || items.len() == limit {
                    return Ok((RowPage { items, more: index > after }, last));
                }
                if self.has_lost(index..=index)? {
                    continue;
                }
                last = Some((index, sub));
                let time_ms = self.entry_fact(index)?.time_ms;
                items.push(Movement { index, sub, time_ms, fact: self.fact(index, sub)? });
            }
        }
        Ok((RowPage { items, more: false }, last))
    }

    /// Scans the rows of a SKU's movements that begin at some places. It may omit those that end before
    /// the log index `oldest`, so recent movements need no store.
    pub(super) fn movement_rows(
        &self,
        sku: SkuId,
        oldest: u64,
        places: RangeInclusive<(u64, u32)>,
        reverse: bool,
    ) -> Result<RowScan<'_>> {
        let from = schema::movement(sku, places.start().0, places.start().1);
        let to = schema::movement(sku, places.end().0, places.end().1);
        if oldest > self.archived_through()? {
            return Ok(self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), reverse));
        }
        self.view.scan_list(&from, &to, reverse)
    }

    #[allow(clippy::type_complexity)]
    fn latest_of_all(
        &self,
        before: Option<(u64, u32)>,
        limit: usize,
    ) -> Result<(RowPage<Movement>, Option<(u64, u32)>)> {
        let end = before.map(|(index, sub)| key::feed(index, sub));
        let to = end.as_ref().map_or(Bound::Unbounded, |end| Bound::Excluded(end.as_slice()));
        let (mut items, mut last, mut seen) = (Vec::new(), None, 0);
        for row in self.view.scan(Keyspace::Feed, Bound::Unbounded, to, true) {
            let (row_key, value) = row?;
            let (index, sub) = place(&row_key)?;
            if sub == 0 {
                continue;
            }
            for (sub, fact) in schema::decode_facts(&value, sub)?.into_iter().rev() {
                if before.is_some_and(|before| (index, sub) >= before) {
                    continue;
                }
                seen += 1;
                if items.len() == limit || seen > SCAN_MAX {
                    return Ok((RowPage { items, more: true }, last));
                }
                last = Some((index, sub));
                if matches!(fact.change, Change::Sku(..)) && fact.stock.is_some() {
                    items.push(Movement { index, sub, time_ms: self.entry_fact(index)?.time_ms, fact });
                }
            }
        }
        Ok((RowPage { items, more: false }, last))
    }
}
