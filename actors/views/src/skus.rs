//! All SKUs with their terms and their stock.

use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use agora_actors::FeedItem;
use agora_domain::{Entity, Sku, SkuEvent, SkuId, SkuTerms, sku::SkuLocations};

use crate::{
    sorting::{SortedPage, sorted_page},
    text::{folded, has_code_part},
};

/// A SKU is low in stock when at most this many units are available.
pub const LOW_STOCK_UNITS: u64 = 5;
/// Maximum number of SKUs in the table. Later ones are left out, which limits the table to about 500
/// MB.
const SKUS_MAX: usize = 1_000_000;

/// A SKU with the fields that lists show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkuEntry {
    pub terms: Arc<SkuTerms>,
    /// Includes reserved units.
    pub on_hand_units: u64,
    pub reserved_units: u64,
    stock_version: u64,
    /// `None` until the first event that names a location.
    pub by_location: Option<Box<SkuLocations>>,
    /// Version of the terms.
    pub version: u64,
    /// Log time of the last change to the terms.
    pub updated_ms: i64,
    /// Code and name in the form in which they are searched.
    search_text: Box<str>,
}

impl SkuEntry {
    fn new(terms: Arc<SkuTerms>, time_ms: i64) -> Self {
        let search_text = search_text(&terms);
        Self {
            terms,
            on_hand_units: 0,
            reserved_units: 0,
            stock_version: 0,
            by_location: None,
            version: 1,
            updated_ms: time_ms,
            search_text,
        }
    }

    pub fn available_units(&self) -> u64 {
        self.by_location
            .as_deref()
            .map_or(self.on_hand_units.saturating_sub(self.reserved_units), SkuLocations::available)
    }

    pub fn locations(&self) -> Cow<'_, SkuLocations> {
        match &self.by_location {
            Some(locations) => Cow::Borrowed(locations),
            None => Cow::Owned(SkuLocations::at_default(self.on_hand_units, self.reserved_units, self.stock_version)),
        }
    }

    /// Whether the code or the name contains a text, which must be [`folded`].
    pub fn contains(&self, text: &str) -> bool {
        self.search_text.contains(text) || has_code_part(self.code(), text)
    }

    /// Whether the code contains a text, which must be [`folded`].
    pub fn code_contains(&self, text: &str) -> bool {
        self.code().contains(text) || has_code_part(self.code(), text)
    }

    /// Returns the code, [`folded`].
    pub fn code(&self) -> &str {
        self.search_text.split_once('\n').unwrap_or_default().0
    }

    /// The number decides for [`SkuSorting::Available`], the text for the others.
    fn sort_key(&self, sorting: SkuSorting) -> (u64, &str) {
        let (code, name) = self.search_text.split_once('\n').unwrap_or_default();
        match sorting {
            SkuSorting::Name => (0, name),
            SkuSorting::Code => (0, code),
            SkuSorting::Available => (self.available_units(), ""),
        }
    }
}

fn search_text(terms: &SkuTerms) -> Box<str> {
    // No text contains a line break, so none is found across code and name.
    format!("{}\n{}", folded(&terms.code), folded(&terms.name)).into()
}

/// The field by which SKUs are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SkuSorting {
    Name,
    Code,
    Available,
}

/// All SKUs by id.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct SkuTable {
    skus: BTreeMap<SkuId, SkuEntry>,
}

impl SkuTable {
    pub(crate) fn load(&mut self, sku: &Sku) {
        let mut entry = SkuEntry::new(Arc::clone(&sku.terms), sku.updated_ms);
        (entry.on_hand_units, entry.reserved_units) = (sku.on_hand_units, sku.reserved_units);
        (entry.version, entry.stock_version) = (sku.version, sku.stock_version);
        entry.by_location = sku.extension().cloned().map(Box::new);
        self.insert(sku.id, entry);
    }

    fn insert(&mut self, id: SkuId, entry: SkuEntry) {
        if self.skus.len() < SKUS_MAX {
            self.skus.insert(id, entry);
        }
    }

    pub(crate) fn fold(&mut self, id: SkuId, event: &SkuEvent, item: &FeedItem) {
        if let SkuEvent::Created { terms, .. } = event {
            self.insert(id, SkuEntry::new(Arc::clone(terms), item.time_ms));
        }
        let Some(entry) = self.skus.get_mut(&id) else { return };
        if let SkuEvent::Changed { terms } = event {
            entry.search_text = search_text(terms);
            entry.terms = Arc::clone(terms);
            entry.version = entry.version.saturating_add(1);
            entry.updated_ms = item.time_ms;
        }
        if matches!(event, SkuEvent::Moved(_)) && entry.by_location.is_none() {
            entry.by_location = Some(Box::new(entry.locations().into_owned()));
        }
        if let Some(locations) = &mut entry.by_location
            && let Some(movement) = event.movement()
        {
            locations.apply(&movement);
        }
        if let Some(stock) = &item.fact.stock {
            entry.stock_version += 1;
            (entry.on_hand_units, entry.reserved_units) = (stock.on_hand_post, stock.reserved_post);
        }
    }

    pub fn get(&self, id: SkuId) -> Option<&SkuEntry> {
        self.skus.get(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = (SkuId, &SkuEntry)> {
        self.skus.iter().map(|(id, entry)| (*id, entry))
    }

    /// Returns a page of the SKUs that match, after the SKU `after`.
    pub fn page(
        &self,
        matches: impl Fn(SkuId, &SkuEntry) -> bool,
        (sorting, descending): (SkuSorting, bool),
        after: Option<SkuId>,
        limit: usize,
    ) -> SortedPage {
        let after = after.and_then(|id| self.get(id).map(|entry| (entry.sort_key(sorting), id.0.0)));
        let rows = self.iter().filter(|(id, entry)| matches(*id, entry));
        let rows = rows.map(|(id, entry)| (entry.sort_key(sorting), id.0.0));
        sorted_page(rows, descending, after, limit)
    }
}
