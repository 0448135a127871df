//! Sums the groups of a report without building its rows.
//!
//! A row has two *sides*: its goods, and its other keys. Their combinations are nearly as many as the
//! rows, but each side alone has few values, and every dimension and filter depends on one side only.
//! So the reader is asked once for the *class* of each value, and rows are summed by pairs of classes.

mod chosen;
mod goods;
mod merger;
mod ranking;
mod sorter;

pub use self::{
    chosen::ChosenGoods,
    merger::{FactCell, FactMerger},
    ranking::FactRanking,
};
use crate::row::FactRow;

/// An odd number with mixed bits, for digests.
pub const DIGEST_MIXER: u64 = 0x9e37_79b9_7f4a_7c15;

type DigestSet = std::collections::HashSet<u64, ahash::RandomState>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FactSide {
    /// `sku` and `is_shipping`.
    Goods,
    /// `order_keys` and `line_keys`.
    Keys,
}

/// The meaning of one side of a row for a reader.
#[derive(Default)]
pub struct FactClass {
    /// Equal for the values that the reader does not distinguish. Small numbers are fastest.
    /// A [`FactRanking`] ignores it.
    pub number: u32,
    /// The side's share in the digest of each group of the row. Goods have exactly one.
    pub shares: Vec<u64>,
    /// The shares in the dimensions of the excluded groups, if there are any.
    pub exclusion_shares: Vec<u64>,
}

/// Returns the class of one side of a row, or `None` to reject all rows with that value.
pub type FactClassifier<'a> = &'a mut dyn FnMut(FactSide, &FactRow) -> Option<FactClass>;

/// Returns the digest that identifies a group.
pub fn group_digest(goods_share: u64, keys_share: u64) -> u64 {
    (goods_share ^ keys_share).wrapping_mul(DIGEST_MIXER)
}

/// Most lookups in the set fail, which is faster if it is nearly empty.
fn digest_set(digests: &[u64]) -> DigestSet {
    let mut set = DigestSet::with_capacity_and_hasher(8 * digests.len(), ahash::RandomState::new());
    set.extend(digests);
    set
}
