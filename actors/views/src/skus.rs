//! All SKUs with their terms and their stock.

use std::{borrow::Cow, collections::BTreeSet};

use agora_actors::FeedItem;
use agora_domain::{Currency, Entity, Money, Sku, SkuEvent, SkuId, SkuTerms, Uid, sku::SkuLocations};

use crate::{
    paged::{ALL_IDS, FieldPacker, MARKS, PackedEntry, PagedTable, TableShape},
    sorting::{PageCollector, SortedPage},
    text::{folded, has_code_part},
};

/// A SKU is low in stock when at most this many units are available.
pub const LOW_STOCK_UNITS: u64 = 5;
/// The storefront reads SKUs one by one, so about 400,000 stay in memory.
const SHAPE: TableShape = TableShape { name: "skus", memory_bytes_max: 64 << 20, is_personal: false };
/// Positions in [`PackedEntry::marks`].
const FEW_UNITS: usize = 0;
const UNKNOWN_CURRENCY: usize = 1;

/// A SKU with the fields that lists show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkuEntry {
    pub terms: SkuTerms,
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
    search_text: String,
}

impl SkuEntry {
    fn new(terms: SkuTerms, time_ms: i64) -> Self {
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

    fn fold(&mut self, event: &SkuEvent, item: &FeedItem) {
        if let SkuEvent::Changed { terms } = event {
            self.search_text = search_text(terms);
            self.terms = SkuTerms::clone(terms);
            self.version = self.version.saturating_add(1);
            self.updated_ms = item.time_ms;
        }
        if matches!(event, SkuEvent::Moved(_)) && self.by_location.is_none() {
            self.by_location = Some(Box::new(self.locations().into_owned()));
        }
        if let Some(locations) = &mut self.by_location
            && let Some(movement) = event.movement()
        {
            locations.apply(&movement);
        }
        if let Some(stock) = &item.fact.stock {
            self.stock_version += 1;
            (self.on_hand_units, self.reserved_units) = (stock.on_hand_post, stock.reserved_post);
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

impl PackedEntry for SkuEntry {
    fn blank() -> Self {
        let price = Money::new(0, Currency::CNY);
        Self::new(SkuTerms { code: String::new(), name: String::new(), price, sellable: false }, 0)
    }

    fn fields(&mut self, packer: &mut impl FieldPacker) {
        let Self { terms, on_hand_units, reserved_units, stock_version, by_location, version, updated_ms, search_text } =
            self;
        let SkuTerms { code, name, price, sellable } = terms;
        for text in [code, name, search_text] {
            packer.text(text);
        }
        for number in [on_hand_units, reserved_units, stock_version, version] {
            packer.unsigned(number);
        }
        packer.coded(price);
        packer.flag(sellable);
        packer.signed(updated_ms);
        packer.optional(by_location, |packer, locations| packer.coded(&mut **locations));
    }

    fn marks(&self) -> [bool; MARKS] {
        [self.available_units() <= LOW_STOCK_UNITS, self.terms.sellable && !self.terms.price.currency.is_iso()]
    }
}

fn search_text(terms: &SkuTerms) -> String {
    // No text contains a line break, so none is found across code and name.
    [folded(&terms.code), folded(&terms.name)].join("\n")
}

/// The field by which SKUs are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SkuSorting {
    Name,
    Code,
    Available,
}

/// The SKUs that a list has to read.
pub enum SkuScope {
    All,
    /// Those with at most [`LOW_STOCK_UNITS`].
    FewUnits,
    Ids(BTreeSet<SkuId>),
}

/// All SKUs by id.
#[derive(Debug, PartialEq, Eq)]
pub struct SkuTable {
    pub(crate) skus: PagedTable<SkuEntry>,
}

impl Default for SkuTable {
    fn default() -> Self {
        Self { skus: PagedTable::new(SHAPE) }
    }
}

impl SkuTable {
    pub(crate) fn load(&mut self, sku: &Sku) {
        if sku.terms.is_discarded() {
            return;
        }
        let mut entry = SkuEntry::new(SkuTerms::clone(&sku.terms), sku.updated_ms);
        (entry.on_hand_units, entry.reserved_units) = (sku.on_hand_units, sku.reserved_units);
        (entry.version, entry.stock_version) = (sku.version, sku.stock_version);
        entry.by_location = sku.extension().cloned().map(Box::new);
        self.skus.insert(sku.id.0.0, entry);
    }

    /// Applies an event, and returns the available units before and after it.
    pub(crate) fn fold(&mut self, id: SkuId, event: &SkuEvent, item: &FeedItem) -> [u64; 2] {
        if let SkuEvent::Created { terms, .. } = event {
            self.skus.insert(id.0.0, SkuEntry::new(SkuTerms::clone(terms), item.time_ms));
        }
        if matches!(event, SkuEvent::Changed { terms } if terms.is_discarded()) {
            self.skus.remove(id.0.0);
        }
        let units = self.skus.change(id.0.0, |entry| {
            let before = entry.available_units();
            entry.fold(event, item);
            [before, entry.available_units()]
        });
        units.unwrap_or_default()
    }

    pub fn get(&self, id: SkuId) -> Option<SkuEntry> {
        self.skus.get(id.0.0)
    }

    /// Returns the results of `select` that are not `None`, oldest SKU first.
    pub fn select<R>(&self, mut select: impl FnMut(SkuId, &SkuEntry) -> Option<R>) -> impl Iterator<Item = R> {
        self.skus.pass(ALL_IDS).select(move |id, entry| select(SkuId(Uid(id)), entry))
    }

    /// Returns the number of SKUs with at most [`LOW_STOCK_UNITS`].
    pub(crate) fn count_with_few_units(&self) -> usize {
        self.skus.count_marked(FEW_UNITS)
    }

    /// Returns the sellable SKUs whose currency is not in ISO 4217.
    pub fn with_unknown_currency(&self) -> impl Iterator<Item = (SkuId, SkuEntry)> {
        self.skus.pass(ALL_IDS).marked(UNKNOWN_CURRENCY).select(|id, entry| Some((SkuId(Uid(id)), entry.clone())))
    }

    /// Returns a page of the SKUs in `scope` that match, after the SKU `after`.
    pub fn page(
        &self,
        scope: SkuScope,
        matches: &dyn Fn(SkuId, &SkuEntry) -> bool,
        (sorting, descending): (SkuSorting, bool),
        after: Option<SkuId>,
        limit: usize,
    ) -> SortedPage {
        let owned = |(number, text): (u64, &str)| (number, text.to_owned());
        let after = after.and_then(|id| self.get(id).map(|entry| (owned(entry.sort_key(sorting)), id.0.0)));
        let (mut page, mut row) = (PageCollector::new(descending, after, limit), ((0, String::new()), 0));
        let passes = match scope {
            SkuScope::All => vec![self.skus.pass(ALL_IDS)],
            SkuScope::FewUnits => vec![self.skus.pass(ALL_IDS).marked(FEW_UNITS)],
            SkuScope::Ids(ids) => ids.iter().map(|id| self.skus.pass(id.0.0..id.0.0.saturating_add(1))).collect(),
        };
        for mut pass in passes {
            while let Some((id, entry)) = pass.advance() {
                if matches(SkuId(Uid(id)), entry) {
                    let (number, text) = entry.sort_key(sorting);
                    (row.0.0, row.1) = (number, id);
                    text.clone_into(&mut row.0.1);
                    page.offer(&row);
                }
            }
        }
        page.finish()
    }
}
