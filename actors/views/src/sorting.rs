//! Pages of a table that is sorted by any of its fields.

/// A page of a sorted table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SortedPage {
    pub ids: Vec<u128>,
    /// True if more rows follow.
    pub more: bool,
    /// Number of matching rows on all pages.
    pub count: usize,
}

/// Sorts rows by key, then by id, and returns the page after the row `after`.
pub fn sorted_page<K: Ord>(
    rows: impl Iterator<Item = (K, u128)>,
    descending: bool,
    after: Option<(K, u128)>,
    limit: usize,
) -> SortedPage {
    let order = |a: &(K, u128), b: &(K, u128)| if descending { b.cmp(a) } else { a.cmp(b) };
    let mut count = 0_usize;
    let mut rest: Vec<(K, u128)> = rows
        .inspect(|_| count = count.saturating_add(1))
        .filter(|row| after.as_ref().is_none_or(|after| order(row, after).is_gt()))
        .collect();
    let more = rest.len() > limit;
    if more {
        // Only the rows of the page have to be sorted.
        rest.select_nth_unstable_by(limit, order);
        rest.truncate(limit);
    }
    rest.sort_unstable_by(order);
    SortedPage { ids: rest.into_iter().map(|(_, id)| id).collect(), more, count }
}

/// Makes a [`sorted_page`] of any number of rows, and keeps only a few pages of them in memory.
pub(crate) struct PageCollector<K> {
    descending: bool,
    after: Option<(K, u128)>,
    limit: usize,
    count: usize,
    kept: Vec<(K, u128)>,
    /// A row that is known to be beyond the page.
    beyond: Option<(K, u128)>,
}

impl<K: Ord + Clone> PageCollector<K> {
    pub fn new(descending: bool, after: Option<(K, u128)>, limit: usize) -> Self {
        Self { descending, after, limit, count: 0, kept: Vec::new(), beyond: None }
    }

    pub fn offer(&mut self, row: &(K, u128)) {
        let order = |a: &(K, u128), b: &(K, u128)| if self.descending { b.cmp(a) } else { a.cmp(b) };
        self.count = self.count.saturating_add(1);
        if self.beyond.as_ref().is_none_or(|beyond| order(row, beyond).is_lt())
            && self.after.as_ref().is_none_or(|after| order(row, after).is_gt())
        {
            self.kept.push(row.clone());
            if self.kept.len() / 4 > self.limit {
                self.beyond = Some(self.kept.select_nth_unstable_by(self.limit, order).1.clone());
                self.kept.truncate(self.limit + 1);
            }
        }
    }

    pub fn finish(self) -> SortedPage {
        SortedPage { count: self.count, ..sorted_page(self.kept.into_iter(), self.descending, None, self.limit) }
    }
}

/// Returns the row after which the page begins that ends with the row `last`; `None` if that is the first page.
pub fn row_before_page<K: Ord>(
    rows: impl Iterator<Item = (K, u128)>,
    descending: bool,
    last: (K, u128),
    limit: usize,
) -> Option<u128> {
    sorted_page(rows, !descending, Some(last), limit).ids.get(limit.checked_sub(1)?).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_collected_page_equals_one_of_all_rows() {
        let rows = || (0..500_u128).map(|id| (id * 7_919 % 61, id));
        for (descending, after, limit) in [(false, None, 3), (true, Some((30, 9)), 7), (false, Some((60, 0)), 20)] {
            let mut collector = PageCollector::new(descending, after, limit);
            rows().for_each(|row| collector.offer(&row));
            assert!(collector.kept.len() < 4 * (limit + 1));
            assert_eq!(collector.finish(), sorted_page(rows(), descending, after, limit));
        }
    }

    #[test]
    fn pages_follow_each_other_without_gaps_in_both_directions() {
        let rows = [(3, 1), (1, 2), (2, 3), (2, 4), (3, 5), (0, 6)];
        for descending in [false, true] {
            let (mut seen, mut after) = (Vec::<u128>::new(), None);
            loop {
                let page = sorted_page(rows.into_iter(), descending, after, 2);
                assert_eq!(page.count, 6);
                seen.extend(&page.ids);
                after = page.ids.last().and_then(|last| rows.into_iter().find(|(_, id)| id == last));
                if !page.more {
                    break;
                }
            }
            let expected = if descending { [5, 1, 4, 3, 2, 6] } else { [6, 2, 3, 4, 1, 5] };
            assert_eq!(seen, expected);
        }
    }
}
