//! The price and the availability with which products are listed.
//!
//! They are calculated when a request needs them, and kept until something changes that they depend
//! on. The follower only marks them as outdated, so neither an order nor a new rule gives it work.

use std::{collections::BTreeSet, fmt};

use agora_actors::{GuestPricing, ListedVariant, ReadView, shown_prices};
use agora_domain::{Money, Uid, catalogue::UNLIMITED_UNITS};
use agora_storage::Result;
use parking_lot::Mutex;

/// What a guest can order of a product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProductListing {
    /// The lowest of [`shown_prices`].
    pub price: Option<Money>,
    /// Units that can be ordered of all variants. One without a limit counts with its stock.
    pub units: u64,
    /// Whether a variant can be ordered without a limit.
    pub is_unlimited: bool,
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

    pub(crate) fn outdate(&mut self) {
        self.0.get_mut().1 = 0;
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
    /// The row at which the last refresh of all listings was interrupted.
    pub(crate) next_row: u32,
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
        variants: impl Iterator<Item = ListedVariant>,
        categories: &[Uid],
    ) -> Result<()> {
        let Some(pricing) = &self.pricing else { return Ok(()) };
        let (mut listing, mut for_sale) = (ProductListing::default(), Vec::new());
        for variant in variants.filter(|variant| variant.is_for_sale) {
            let offer = pricing.offer(rows, &variant, categories)?;
            if !offer.is_for_sale {
                continue;
            }
            let is_unlimited = offer.units >= UNLIMITED_UNITS;
            listing.is_unlimited |= is_unlimited;
            listing.units = listing.units.saturating_add(if is_unlimited { variant.stock_units } else { offer.units });
            for_sale.push((offer.unit.price, offer.units));
            if offer.unit.depends_on_budget {
                self.dearest_minor = self.dearest_minor.max(offer.unit.before_promotions_minor);
            }
            self.dependents.extend(pricing.sources(&variant).into_iter().map(|source| (source, row)));
        }
        listing.price = shown_prices(&for_sale, Some(pricing.currency())).first().copied();
        cell.set(listing, self.generation);
        Ok(())
    }
}
