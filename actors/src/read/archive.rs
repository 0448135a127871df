//! Queries about the archive of the feed. Only the views of a [`crate::Shop`] reach its store; those
//! of decisions do not.

use std::{ops::RangeInclusive, sync::Arc};

use agora_apply::{
    archive::{ArchiveState, FeedSegment, ListSweep, SegmentStore, kept, lists, losses, unavailable},
    schema::{AUDIT, MOVEMENTS},
    trim_plan::{TrimLimits, plan_trim},
};
use agora_domain::{Command, SkuId, stock::StockSums};
use agora_storage::Result;

use super::{FeedItem, PAGE_MAX, ReadView};

impl ReadView {
    pub fn with_archive(mut self, store: Option<Arc<dyn SegmentStore>>) -> Self {
        self.view.store = store;
        self
    }

    /// # Errors
    /// Storage errors.
    pub fn archive(&self) -> Result<&ArchiveState> {
        self.view.archive()
    }

    /// Returns the log index up to which all entries have left the node's rows, or 0.
    ///
    /// # Errors
    /// Storage errors.
    pub fn archived_through(&self) -> Result<u64> {
        Ok(self.archive()?.last)
    }

    /// Returns the segment with the first entry after an index, if that is archived.
    ///
    /// # Errors
    /// Storage errors.
    pub fn segment_after(&self, index: u64) -> Result<Option<FeedSegment>> {
        FeedSegment::since(self.view.local(), index.saturating_add(1)).next().transpose()
    }

    /// Like [`Self::feed`], but returns all the rest of a segment, so that it is rewritten only once.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed_to_rewrite(&self, mut after: u64, limit: usize) -> Result<Vec<FeedItem>> {
        while let Some(segment) = self.segment_after(after)? {
            let items = self.feed_between(after, segment.last)?;
            if !items.is_empty() {
                return Ok(items);
            }
            after = segment.last;
        }
        self.feed(after, limit)
    }

    /// # Errors
    /// Those of [`plan_trim`].
    pub fn plan_trim(&self, limits: TrimLimits) -> Result<Option<Command>> {
        let store = self.view.store.as_deref().ok_or_else(|| unavailable("set backup.store"))?;
        plan_trim(self.view.local(), store, limits)
    }

    /// # Errors
    /// Those of [`ListSweep::step`].
    pub fn plan_sweep(&self, sweep: &mut ListSweep) -> Result<Option<Command>> {
        let store = self.view.store.as_deref().ok_or_else(|| unavailable("set backup.store"))?;
        sweep.step(self.view.local(), store)
    }

    /// # Errors
    /// Those of [`losses::plan`].
    pub fn plan_loss(&self, segments: &[FeedSegment]) -> Result<Command> {
        let store = self.view.store.as_deref().ok_or_else(|| unavailable("set backup.store"))?;
        losses::plan(self.view.local(), store, segments)
    }

    /// Returns the first run of lost entries that ends after an index. The feed skips them.
    ///
    /// # Errors
    /// Storage errors.
    pub fn gap_after(&self, index: u64) -> Result<Option<RangeInclusive<u64>>> {
        let Some(FeedSegment { first, mut last, .. }) = self.lost_since(index.saturating_add(1))? else {
            return Ok(None);
        };
        for next in FeedSegment::since(self.view.local(), last + 1) {
            match next? {
                next if next.is_lost() => last = next.last,
                _ => break,
            }
        }
        Ok(Some(first..=last))
    }

    /// Returns all runs of lost entries, oldest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn gaps(&self) -> Result<Vec<RangeInclusive<u64>>> {
        let mut gaps: Vec<RangeInclusive<u64>> = Vec::new();
        while let Some(gap) = self.gap_after(gaps.last().map_or(0, |gap| *gap.end()))? {
            gaps.push(gap);
        }
        Ok(gaps)
    }

    /// Returns the log index up to which lists may lack rows, if the loss of a page was accepted.
    ///
    /// # Errors
    /// Storage errors.
    pub fn lists_lost_through(&self) -> Result<Option<u64>> {
        let local = self.view.local();
        Ok(lists::lost_through(local, AUDIT)?.max(lists::lost_through(local, MOVEMENTS)?))
    }

    /// Whether any of these entries is lost. A range from 0 means the whole history, with its lists.
    ///
    /// # Errors
    /// Storage errors.
    pub fn has_lost(&self, indexes: RangeInclusive<u64>) -> Result<bool> {
        if *indexes.start() == 0 && self.lists_lost_through()?.is_some() {
            return Ok(true);
        }
        Ok(self.lost_since(*indexes.start())?.is_some_and(|segment| segment.first <= *indexes.end()))
    }

    pub(super) fn require_entries(&self, indexes: RangeInclusive<u64>) -> Result<()> {
        if self.has_lost(indexes)? {
            Err(unavailable("this read needs events that are permanently lost"))
        } else {
            Ok(())
        }
    }

    /// Whether the lists of [`AUDIT`] or [`MOVEMENTS`] may lack rows from a log index on.
    pub(super) fn has_lost_rows(&self, lists: u8, index: u64) -> Result<bool> {
        let is_archived = index.max(1) <= self.archived_through()?;
        Ok(is_archived && lists::lost_through(self.view.local(), lists)? >= Some(index))
    }

    pub(super) fn require_movements(&self, first_index: u64) -> Result<()> {
        if self.has_lost_rows(MOVEMENTS, first_index)? {
            return Err(unavailable("this read needs an index of movements that is permanently lost"));
        }
        Ok(())
    }

    fn lost_since(&self, index: u64) -> Result<Option<FeedSegment>> {
        if index > self.archived_through()? {
            return Ok(None);
        }
        losses::since(self.view.local(), index).next().transpose()
    }

    pub(crate) fn archived_stock(&self, after: Option<SkuId>) -> Result<Vec<(SkuId, StockSums)>> {
        kept::stock_sums(self.view.local(), after, PAGE_MAX)
    }

    /// Returns the bounds of [`Self::index_at`] that the catalogue gives, at most a segment apart if the
    /// time is archived.
    pub(crate) fn indexes_around(&self, time_ms: i64) -> Result<(u64, u64)> {
        let archive = self.archive()?;
        let returns = self.time_returns()?;
        if archive.last == 0 || time_ms >= returns.entry_ms(archive.last, archive.last_ms) {
            return Ok((archive.last, self.index()));
        }
        if time_ms < returns.entry_ms(archive.first, archive.first_ms) {
            return Ok((archive.first - 1, archive.first - 1));
        }
        let (mut low, mut high, mut last) = (0, archive.last, archive.last);
        while low < high
            && let Some(segment) = self.segment_after(low.midpoint(high))?
        {
            if returns.entry_ms(segment.last, segment.last_ms) <= time_ms {
                low = segment.last;
            } else {
                (high, last) = (low.midpoint(high), segment.last);
            }
        }
        Ok((self.segment_after(low)?.map_or(low, |segment| segment.first - 1), last))
    }
}
