//! The price and the availability with which products are listed.
//!
//! They are calculated when a request needs them, and kept until something changes that they depend
//! on. The follower only marks them as outdated, so neither an order nor a new rule gives it work.

use std::{
    array,
    collections::BTreeSet,
    fmt,
    sync::atomic::{AtomicU64, Ordering},
};

use agora_actors::{GuestPricing, ListedVariant, ReadView, shown_prices};
use agora_domain::{
    Money, Uid,
    catalogue::{UNLIMITED_UNITS, VARIANTS_MAX},
};
use agora_storage::Result;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// Identifies a state of something, so that what was made from it can be kept. Each new one differs from
/// all others in this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StateStamp(pub u64);

impl Default for StateStamp {
    fn default() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }
}

/// Positions among the variants of a product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VariantSet([u64; VARIANTS_MAX.div_ceil(64)]);

impl VariantSet {
    pub(crate) const ALL: Self = Self([u64::MAX; VARIANTS_MAX.div_ceil(64)]);

    pub(crate) fn of(position: usize) -> Self {
        Self(array::from_fn(|word| u64::from(word == position / 64) << (position % 64)))
    }

    pub(crate) fn and(self, other: Self) -> Self {
        Self(array::from_fn(|word| self.0[word] & other.0[word]))
    }

    pub(crate) fn or(self, other: Self) -> Self {
        Self(array::from_fn(|word| self.0[word] | other.0[word]))
    }

    pub(crate) fn without(self, other: Self) -> Self {
        self.and(Self(other.0.map(|word| !word)))
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }
}

/// What a guest can order of a product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProductListing {
    /// The lowest of [`shown_prices`].
    pub price: Option<Money>,
    /// Units that can be ordered of all variants. One without a limit counts with its stock.
    pub units: u64,
    /// Whether a variant can be ordered without a limit.
    pub is_unlimited: bool,
    /// The variants that can be ordered.
    pub(crate) available: VariantSet,
    /// Changes with each calculation, and so with all that the product's prices and stock depend on.
    pub stamp: StateStamp,
}

impl ProductListing {
    pub fn is_available(self) -> bool {
        self.units > 0 || self.is_unlimited
    }
}

/// The last listing of a product, and the [`ListingCache::generation`] in which it is valid; 0 for none.
#[derive(Debug, Default)]
pub(crate) struct ListingCell(Mutex<(ProductListing, u64)>);

impl ListingCell {
    pub(crate) fn get(&self) -> ProductListing {
        self.0.lock().0
    }

    pub(crate) fn set(&self, listing: ProductListing, generation: u64) {
        *self.0.lock() = (listing, generation);
    }
}

impl Clone for ListingCell {
    fn clone(&self) -> Self {
        Self(Mutex::new(*self.0.lock()))
    }
}

impl PartialEq for ListingCell {
    /// Its content depends on the requests that a node has answered.
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for ListingCell {}

/// What the valid listings were calculated from.
#[derive(Default)]
pub(crate) struct ListingCache {
    /// `None` if no listing is valid.
    pricing: Option<GuestPricing>,
    /// Grows whenever all listings become outdated.
    generation: u64,
    /// The highest price before promotions among this generation's variants that depend on a budget.
    dearest_minor: i64,
    /// The rows whose listings may be outdated; `None` for all.
    pub(crate) outdated: Option<BTreeSet<u32>>,
    /// Changes with each price, and with the variants that are available.
    pub(crate) stamp: StateStamp,
    /// Each of [`GuestPricing::sources`], with the row of the product that depends on it.
    dependents: BTreeSet<(Uid, u32)>,
}

impl fmt::Debug for ListingCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ListingCache").field("generation", &self.generation).finish_non_exhaustive()
    }
}

impl ListingCache {
    /// Outdates all listings, unless `pricing` gives the same prices as the last one.
    pub(crate) fn follow(&mut self, pricing: GuestPricing) {
        if !self.pricing.as_ref().is_some_and(|last| pricing.agrees_with(last, self.dearest_minor)) {
            *self = Self { generation: self.generation.saturating_add(1), ..Self::default() };
        }
        self.pricing = Some(pricing);
    }

    pub(crate) fn outdate(&mut self, row: u32, cell: &mut ListingCell) {
        cell.0.get_mut().1 = 0;
        if let Some(outdated) = &mut self.outdated {
            outdated.insert(row);
        }
    }

    pub(crate) fn outdate_all(&mut self) {
        self.pricing = None;
    }

    pub(crate) fn is_valid(&self, cell: &ListingCell) -> bool {
        cell.0.lock().1 == self.generation
    }

    /// Returns the rows of the products that depend on a SKU or a quota.
    pub(crate) fn dependents(&self, source: Uid) -> impl Iterator<Item = u32> {
        self.dependents.range((source, 0)..=(source, u32::MAX)).map(|(_, row)| *row)
    }

    /// Calculates the listing of the product in a row.
    pub(crate) fn calculate(
        &mut self,
        rows: &ReadView,
        (row, cell): (u32, &ListingCell),
        variants: impl Iterator<Item = (usize, ListedVariant)>,
        categories: &[Uid],
    ) -> Result<()> {
        let Some(pricing) = &self.pricing else { return Ok(()) };
        let (mut listing, mut for_sale) = (ProductListing::default(), Vec::new());
        for (position, variant) in variants.filter(|(_, variant)| variant.is_for_sale) {
            let offer = pricing.offer(rows, &variant, categories)?;
            if !offer.is_for_sale {
                continue;
            }
            let is_unlimited = offer.units >= UNLIMITED_UNITS;
            listing.is_unlimited |= is_unlimited;
            listing.units = listing.units.saturating_add(if is_unlimited { variant.stock_units } else { offer.units });
            if offer.units > 0 {
                listing.available = listing.available.or(VariantSet::of(position));
            }
            for_sale.push((offer.unit.price, offer.units));
            if offer.unit.depends_on_budget {
                self.dearest_minor = self.dearest_minor.max(offer.unit.before_promotions_minor);
            }
            self.dependents.extend(pricing.sources(&variant).into_iter().map(|source| (source, row)));
        }
        listing.price = shown_prices(&for_sale, Some(pricing.currency())).first().copied();
        let before = cell.get();
        if (before.price, before.available, before.is_available())
            != (listing.price, listing.available, listing.is_available())
        {
            self.stamp = StateStamp::default();
        }
        cell.set(listing, self.generation);
        Ok(())
    }
}
