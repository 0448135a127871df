//! All products, with the index that searches them, and the stock of their variants.

mod facets;
mod file;
mod lists;
mod properties;

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
    sync::Arc,
};

use agora_actors::{GuestPricing, ListedVariant, ReadView};
use agora_domain::{
    SkuId, Uid,
    catalogue::{Category, CategoryStatus, Handling, Product, ProductGap, ProductStatus},
    document::{DocumentId, state::parse_body},
    id::PrefixedId,
    markdown::to_plain,
};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

pub use self::properties::{FILTERS_MAX, NumberRange, PropertyCount};
use self::{
    facets::count,
    file::{ChangeBurst, SavedProducts},
    lists::{KeptLists, ListSource, SortedList},
    properties::{FieldText, ProductProperty, PropertyTally, field_texts, properties_of},
};
use crate::{
    id_hash::{IdMap, IdSet},
    listings::{ListingCache, ListingCell, ProductListing, StateStamp},
    phrase::{Closeness, SearchPhrase, WORD_SHARE},
    skus::{LOW_STOCK_UNITS, SkuTable},
    sorting::{PageCollector, SortedPage, row_before_page, sorted_page},
    spelling::code_forms,
    text::{compact, folded, pieces, plain_spellings},
    translations::TranslatedNames,
    word_index::{IN_DESCRIPTION, IN_LABEL, IN_TITLE, TermBatch, WordIndex},
};

/// Maximum number of products in the table. Later ones are left out, which limits the table to about
/// 2 GB.
const PRODUCTS_MAX: usize = 1_000_000;

/// A SKU of a product.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariantEntry {
    pub sku: SkuId,
    pub options: Vec<String>,
    /// Folded and without separators.
    barcode: Option<Box<str>>,
    /// Hash of the picture that shows this variant.
    pub picture: Option<String>,
    pub handling: Handling,
    /// Whether it has a weight of its own above 0 g.
    pub has_weight: bool,
}

impl VariantEntry {
    fn listed(&self, skus: &SkuTable) -> Option<ListedVariant> {
        let sku = skus.get(self.sku)?;
        Some(ListedVariant {
            sku: self.sku,
            own_price: sku.terms.price,
            is_for_sale: sku.terms.sellable,
            handling: self.handling,
            stock_units: sku.available_units(),
            has_locations: sku.by_location.as_deref().is_some_and(|locations| locations.iter().len() > 1),
        })
    }
}

/// A product with the fields that lists show.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProductEntry {
    pub id: Uid,
    pub title: String,
    pub slug: String,
    external_id: Option<Box<str>>,
    /// Customers see active products only.
    pub status: ProductStatus,
    pub category_ids: Vec<Uid>,
    pub tags: Vec<String>,
    /// Names and values. A map would take 500 bytes for the first one.
    attributes: Vec<(String, String)>,
    /// The names of the options.
    options: Vec<String>,
    properties: Box<[ProductProperty]>,
    field_texts: Box<[FieldText]>,
    pub variants: Vec<VariantEntry>,
    pub tax_class: Option<String>,
    /// Hash of the first picture.
    pub picture: Option<String>,
    /// The available stock of all variants, whether or not it can be ordered.
    #[serde(skip)]
    pub available_units: u64,
    #[serde(skip)]
    listing: ListingCell,
    pub hidden: bool,
    lacks_manufacturer: bool,
    lacks_content: bool,
    /// Index of the log entry that last changed the product.
    pub index: u64,
    /// Length of the title in words or Chinese characters.
    title_pieces: u8,
    /// The title and the tags in the form in which they are sorted and searched, one a line.
    search_text: Box<str>,
}

impl ProductEntry {
    fn new(id: Uid, product: Product, index: u64) -> Self {
        let field_texts = field_texts(&product);
        let properties = properties_of(&product, &field_texts);
        let category_ids = product.all_categories().iter().map(|category| category.uid()).collect();
        let lacks_manufacturer = ProductGap::Manufacturer.is_in(&product);
        let lacks_content = ProductGap::Content.is_in(&product);
        let variants = product.variants.into_iter().map(|variant| VariantEntry {
            sku: variant.sku_id,
            handling: variant.handling(),
            has_weight: variant.weight_g > Some(0),
            options: fitted(variant.options),
            barcode: variant.barcode.as_deref().map(|barcode| compact(barcode).into()),
            picture: variant.picture,
        });
        let title_pieces = u8::try_from(pieces(&folded(&product.title)).len()).unwrap_or(u8::MAX);
        let texts = [&product.title].into_iter().chain(&product.tags).map(|text| folded(text));
        Self {
            id,
            index,
            // No text contains a line break, so none is found across two of them.
            search_text: texts.collect::<Vec<_>>().join("\n").into(),
            title: product.title,
            slug: product.slug,
            external_id: product.external_id.map(String::into_boxed_str),
            status: product.status,
            category_ids,
            tags: fitted(product.tags),
            attributes: fitted(product.attributes.into_iter().collect()),
            options: fitted(product.options),
            properties,
            field_texts,
            variants: fitted(variants.collect()),
            tax_class: product.tax_class,
            picture: product.media.into_iter().next().map(|picture| picture.hash),
            available_units: 0,
            listing: ListingCell::default(),
            hidden: product.hidden,
            lacks_manufacturer,
            lacks_content,
            title_pieces,
        }
    }

    /// Returns the id as the API writes it.
    pub fn id_text(&self) -> String {
        DocumentId::<Product>::from(self.id).to_string()
    }

    /// Returns the listing as [`ProductTable::refresh_listings`] has last calculated it.
    pub fn listing(&self) -> ProductListing {
        self.listing.get()
    }

    fn plain_slugs(&self) -> impl Iterator<Item = (String, Uid)> {
        let spellings = plain_spellings(&self.slug);
        let joined = has_sign_in_word(&self.title).then(|| spellings.each_ref().map(|plain| letters_of(plain)));
        let all = spellings.into_iter().chain(joined.into_iter().flatten());
        all.filter(|plain| *plain != self.slug).map(|plain| (plain, self.id))
    }

    fn external_key(&self) -> Option<(Uid, Uid)> {
        self.external_id.as_ref().map(|external_id| (Uid::hash_of(external_id.as_bytes()), self.id))
    }

    /// Sets the stock from the variants.
    fn add_up(&mut self, skus: &SkuTable) {
        let entries = self.variants.iter().filter_map(|variant| skus.get(variant.sku));
        self.available_units = entries.fold(0_u64, |sum, sku| sum.saturating_add(sku.available_units()));
    }

    fn lacks(&self, gap: ProductGap) -> bool {
        match gap {
            ProductGap::Manufacturer => self.lacks_manufacturer,
            ProductGap::Content => self.lacks_content,
        }
    }

    fn is_low(&self) -> bool {
        self.available_units <= LOW_STOCK_UNITS && self.variants.iter().all(|variant| !variant.handling.is_uncounted)
    }

    /// Returns the number by which the product is sorted by price. Products without a price come last.
    fn price_key(&self, descending: bool) -> i64 {
        self.listing().price.map_or(if descending { i64::MIN } else { i64::MAX }, |price| price.minor)
    }

    /// The number decides, then the text, then the age. Empty texts would be far slower to compare than none.
    fn sort_key(&self, score: u32, (sorting, descending): (ProductSorting, bool)) -> (i64, Option<&str>) {
        match sorting {
            ProductSorting::Relevance => (score.into(), None),
            ProductSorting::Price => (self.price_key(descending), None),
            ProductSorting::Created => (0, None),
            ProductSorting::LastChanged => (i64::try_from(self.index).unwrap_or(i64::MAX), None),
            ProductSorting::Title => (0, self.search_text.split('\n').next()),
        }
    }

    /// Of products with equal points, the one with the shortest title is the closest.
    fn score(&self, points: &[u8]) -> u32 {
        (points.iter().copied().map(u32::from).sum::<u32>() << 8) | u32::from(u8::MAX - self.title_pieces)
    }
}

/// Whether a word has a sign such as an apostrophe, which is a hyphen in our slugs and dropped by other shops.
fn has_sign_in_word(title: &str) -> bool {
    // Unicode counts this apostrophe as a letter.
    let is_sign = |c: char| !c.is_alphanumeric() || c == 'ʼ';
    title.split(|c: char| c.is_whitespace() || c == '-').any(|word| word.trim_matches(is_sign).contains(is_sign))
}

fn letters_of(slug: &str) -> String {
    slug.chars().filter(|c| c.is_alphanumeric() && *c != 'ʼ').collect()
}

/// A parsed list has room for at least four items, and most have one.
fn fitted<T>(mut items: Vec<T>) -> Vec<T> {
    items.shrink_to_fit();
    items
}

/// Adds all texts except the description.
fn add_to_index(index: &mut WordIndex, row: u32, product: &Product, skus: &SkuTable) {
    index.add_text(row, &product.title, IN_TITLE);
    let options = product.variants.iter().flat_map(|variant| &variant.options);
    for label in product.tags.iter().chain(product.attributes.values()).chain(options) {
        index.add_text(row, label, IN_LABEL);
    }
    for variant in &product.variants {
        for code in skus.get(variant.sku_id).map(|sku| sku.terms.code).iter().chain(&variant.barcode) {
            index.add_code(row, code);
        }
    }
}

/// Selects products that customers can see. All conditions must be met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProductQuery {
    /// Empty for all.
    pub text: String,
    /// Includes the products of all categories below it.
    pub category: Option<Uid>,
    pub price_minor: RangeInclusive<i64>,
    /// Whether a variant must be available.
    pub is_available: bool,
}

impl ProductQuery {
    /// Whether a search compares the listings of all products.
    pub fn needs_listings(&self, sorting: ProductSorting) -> bool {
        sorting == ProductSorting::Price || self.is_available || self.price_minor != (i64::MIN..=i64::MAX)
    }
}

/// The conditions that a list of the storefront adds to a [`ProductQuery`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListScope {
    /// Includes the products of the visible categories below it.
    pub category: Option<Uid>,
    /// Values of [`PropertyCount::filter`]. One variant must have one of those of each property.
    pub filters: Vec<String>,
    /// The keys of the own fields that count as properties.
    pub fields: Vec<String>,
    /// Whether [`ProductMatches::properties`] and [`ProductMatches::previous`] are wanted.
    pub is_browsed: bool,
    /// The most relevant products of a list without a text, in their order.
    pub first: Vec<Uid>,
}

/// Selects products, also those that customers cannot see. All conditions must be met.
#[derive(Clone, Debug, Default)]
pub struct ProductFilter {
    /// Empty for all.
    pub statuses: Vec<ProductStatus>,
    /// Includes the products of all categories below it.
    pub category: Option<DocumentId<Category>>,
    pub sku: Option<SkuId>,
    /// A part of the title, of a tag or of a SKU code, or a barcode. If no product has that, words as
    /// in the search. Must be [`folded`].
    pub text: Option<String>,
    /// Whether only a few units may be available.
    pub is_low: bool,
    pub lacks: Option<ProductGap>,
}

/// The field by which products are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProductSorting {
    /// By how well the product matches the text, then by age.
    Relevance,
    Price,
    Created,
    LastChanged,
    Title,
}

/// A property by which found products are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Facet {
    Category,
    Tag,
    /// One facet for each attribute.
    Attributes,
}

/// How many of the found products have each value of a property, the most frequent first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FacetCounts {
    pub facet: Facet,
    /// Name of the attribute.
    pub attribute: Option<String>,
    pub values: Vec<(String, u64)>,
}

pub struct ProductMatches {
    pub page: SortedPage,
    pub facets: Vec<FacetCounts>,
    /// The last product if more follow, and its key in a list by price or relevance.
    pub next: Option<(Uid, Option<i64>)>,
    /// The product after which the previous page begins, unless that is the first.
    pub previous: Option<(Uid, Option<i64>)>,
    /// The values of options and attributes, by property.
    pub properties: Vec<Vec<PropertyCount>>,
    pub closeness: Closeness,
}

/// All products by id, and the tree of categories.
#[derive(Debug, Default)]
pub struct ProductTable {
    /// A removed product leaves an entry that is not active.
    products: Vec<ProductEntry>,
    /// Place of each product in `products`, which is also its row in the index.
    rows: BTreeMap<Uid, u32>,
    /// The product of each SKU.
    rows_by_sku: BTreeMap<SkuId, u32>,
    /// The [`plain_spellings`] of the slugs of active products, where they differ from the slug. For a title with a sign
    /// in a word, also their letters alone.
    plain_slugs: BTreeSet<(String, Uid)>,
    /// The hash of each external id, with a product that has it.
    external_ids: BTreeSet<(Uid, Uid)>,
    /// The category above each category.
    parents: BTreeMap<Uid, Option<Uid>>,
    index: WordIndex,
    /// The row of each category in `category_index`. It stays reserved when the category is deleted.
    category_rows: BTreeMap<Uid, u32>,
    category_index: WordIndex,
    /// The categories that are hidden, and so are not found by their translations either.
    hidden_categories: BTreeSet<Uid>,
    pub(crate) translations: TranslatedNames,
    listings: Mutex<ListingCache>,
    lists: Mutex<KeptLists>,
    /// `None` if the table has no file, or an outdated one.
    pub(crate) saved: Mutex<Option<SavedProducts>>,
    burst: Mutex<Option<ChangeBurst>>,
    /// Changes with each product, category and translation.
    pub stamp: StateStamp,
}

impl PartialEq for ProductTable {
    /// The numbers of rows depend on the order in which products were added.
    fn eq(&self, other: &Self) -> bool {
        self.parents == other.parents
            && self.rows.keys().map(|id| self.get(*id)).eq(other.rows.keys().map(|id| other.get(*id)))
    }
}

impl Eq for ProductTable {}

impl ProductTable {
    /// Adds or replaces a product. `body` is the content of its document, `index` that of the log
    /// entry which wrote it.
    pub(crate) fn write(&mut self, id: Uid, body: &str, index: u64, skus: &SkuTable) {
        if let Some((row, description)) = self.write_undescribed(id, body, index, skus) {
            self.index.add_text(row, &description, IN_DESCRIPTION);
        }
    }

    /// Like [`Self::write`], but returns the row and the description instead of indexing it.
    pub(crate) fn write_undescribed(
        &mut self,
        id: Uid,
        body: &str,
        index: u64,
        skus: &SkuTable,
    ) -> Option<(u32, String)> {
        let mut product = match parse_body::<Product>(id, body) {
            Ok(product) => product,
            Err(error) => {
                tracing::warn!(%error, "cannot read a product; it will not be found");
                return None;
            }
        };
        self.remove(id);
        let row = match self.rows.get(&id) {
            Some(row) => *row,
            None if self.products.len() < PRODUCTS_MAX => u32::try_from(self.products.len()).unwrap_or(u32::MAX),
            None => return None,
        };
        add_to_index(&mut self.index, row, &product, skus);
        let description = std::mem::take(&mut product.description);
        let description = if product.description_format.is_plain() { description } else { to_plain(&description) };
        let mut entry = ProductEntry::new(id, product, index);
        entry.add_up(skus);
        self.rows_by_sku.extend(entry.variants.iter().map(|variant| (variant.sku, row)));
        self.rows.insert(id, row);
        self.external_ids.extend(entry.external_key());
        if entry.status == ProductStatus::Active {
            self.plain_slugs.extend(entry.plain_slugs());
        }
        // Bundles depend on the handling and the categories of their components.
        entry.variants.iter().for_each(|variant| self.outdate_dependents(variant.sku.0));
        match self.products.get_mut(row as usize) {
            Some(known) => *known = entry,
            None => self.products.push(entry),
        }
        self.outdate(row);
        Some((row, description))
    }

    /// Adds the descriptions of products that were written once, by [`Self::write_undescribed`].
    pub(crate) fn add_descriptions(&mut self, descriptions: TermBatch) {
        self.index.add_batch(descriptions);
    }

    /// Removes a product from the index. Its row stays reserved for it.
    fn remove(&mut self, id: Uid) {
        let Some((row, entry)) = self.rows.get(&id).and_then(|row| Some((*row, self.products.get_mut(*row as usize)?)))
        else {
            return;
        };
        self.index.clear(row);
        for key in entry.plain_slugs() {
            self.plain_slugs.remove(&key);
        }
        if let Some(key) = entry.external_key() {
            self.external_ids.remove(&key);
        }
        entry.status = ProductStatus::Archived;
        let skus: Vec<SkuId> = entry.variants.iter().map(|variant| variant.sku).collect();
        for sku in skus {
            // A start reads changed products in any order, so another one may have the SKU already.
            if self.rows_by_sku.get(&sku) == Some(&row) {
                self.rows_by_sku.remove(&sku);
            }
            self.outdate_dependents(sku.0);
        }
    }

    /// Deletes a product.
    pub(crate) fn delete(&mut self, id: Uid) {
        self.remove(id);
        self.rows.remove(&id);
    }

    pub(crate) fn write_category(&mut self, id: Uid, body: &str) {
        if let Ok(category) = parse_body::<Category>(id, body) {
            let parent = category.parent_id.map(|parent| parent.uid());
            if self.parents.insert(id, parent).is_some_and(|before| before != parent) {
                self.listings.get_mut().outdate_all();
            }
            let next = u32::try_from(self.category_rows.len()).unwrap_or(u32::MAX);
            let row = *self.category_rows.entry(id).or_insert(next);
            self.category_index.clear(row);
            if category.status == CategoryStatus::Active {
                self.category_index.add_text(row, &category.name, IN_LABEL);
                self.hidden_categories.remove(&id);
            } else {
                self.hidden_categories.insert(id);
            }
        }
    }

    pub(crate) fn delete_category(&mut self, id: Uid) {
        self.parents.remove(&id);
        self.hidden_categories.remove(&id);
        self.listings.get_mut().outdate_all();
        if let Some(row) = self.category_rows.get(&id) {
            self.category_index.clear(*row);
        }
    }

    /// Updates the product that a SKU belongs to, after its terms changed.
    pub(crate) fn change_terms(&mut self, sku: SkuId, skus: &SkuTable) {
        let Some(&row) = self.rows_by_sku.get(&sku) else { return };
        let Some(entry) = self.products.get_mut(row as usize) else { return };
        entry.add_up(skus);
        self.outdate(row);
    }

    /// Updates the product that a SKU belongs to, after the SKU's available units changed.
    pub(crate) fn change_stock(&mut self, sku: SkuId, before: u64, after: u64) {
        if let Some(&row) = self.rows_by_sku.get(&sku)
            && let Some(entry) = self.products.get_mut(row as usize)
        {
            entry.available_units = entry.available_units.saturating_sub(before).saturating_add(after);
            self.outdate(row);
        }
        self.outdate_dependents(sku.0);
    }

    fn outdate(&mut self, row: u32) {
        if let Some(entry) = self.products.get_mut(row as usize) {
            self.listings.get_mut().outdate(row, &mut entry.listing);
        }
    }

    /// Marks the listings that depend on a SKU of another product, or on a quota.
    pub(crate) fn outdate_dependents(&mut self, source: Uid) {
        for row in Vec::from_iter(self.listings.get_mut().dependents(source)) {
            self.outdate(row);
        }
    }

    /// Calculates the outdated listings of some products. The `rows` must not be older than the table,
    /// which would miss the changes in between.
    ///
    /// # Errors
    /// Storage errors.
    pub fn refresh_listings(
        &self,
        ids: &[u128],
        skus: &SkuTable,
        rows: &ReadView,
        pricing: GuestPricing,
    ) -> agora_storage::Result<()> {
        let mut cache = self.listings.lock();
        cache.follow(pricing);
        for row in ids.iter().filter_map(|id| self.rows.get(&Uid(*id))) {
            self.refresh_row(&mut cache, *row, skus, rows)?;
        }
        Ok(())
    }

    /// Calculates the outdated listings of all active products, like [`Self::refresh_listings`]. Returns
    /// false if it has stopped after `variants_max` variants; the next call continues there.
    ///
    /// # Errors
    /// Storage errors.
    pub fn refresh_all_listings(
        &self,
        variants_max: usize,
        skus: &SkuTable,
        rows: &ReadView,
        pricing: GuestPricing,
    ) -> agora_storage::Result<bool> {
        let mut cache = self.listings.lock();
        cache.follow(pricing);
        let end = u32::try_from(self.products.len()).unwrap_or(u32::MAX);
        let mut variants = 0_usize;
        while let Some(row) = cache.outdated.get_or_insert_with(|| (0..end).collect()).first().copied() {
            if variants >= variants_max {
                return Ok(false);
            }
            if self.products.get(row as usize).is_some_and(|product| product.status == ProductStatus::Active) {
                variants = variants.saturating_add(self.refresh_row(&mut cache, row, skus, rows)?);
            }
            cache.outdated.as_mut().map(BTreeSet::pop_first);
        }
        Ok(true)
    }

    /// Returns the number of variants that had to be calculated.
    fn refresh_row(
        &self,
        cache: &mut ListingCache,
        row: u32,
        skus: &SkuTable,
        rows: &ReadView,
    ) -> agora_storage::Result<usize> {
        let outdated = self.products.get(row as usize).filter(|product| !cache.is_valid(&product.listing));
        let Some(product) = outdated else { return Ok(0) };
        let categories: Vec<Uid> = product.category_ids.iter().flat_map(|id| self.with_ancestors(*id)).collect();
        let variants = product.variants.iter().enumerate().filter_map(|(at, one)| Some((at, one.listed(skus)?)));
        cache.calculate(rows, (row, &product.listing), variants, &categories)?;
        Ok(product.variants.len())
    }

    pub fn get(&self, id: Uid) -> Option<&ProductEntry> {
        self.rows.get(&id).and_then(|row| self.products.get(*row as usize))
    }

    /// Returns the products of every status that have an external id, oldest first.
    pub fn with_external_id(&self, external_id: &str) -> impl Iterator<Item = Uid> + use<'_> {
        let hash = Uid::hash_of(external_id.as_bytes());
        self.external_ids.range((hash, Uid(0))..=(hash, Uid(u128::MAX))).map(|(_, id)| *id)
    }

    /// Returns the oldest active product whose slug is `plain` without its accents, or without the signs in its words.
    pub fn with_plain_slug(&self, plain: &str) -> Option<&ProductEntry> {
        [plain.to_owned(), letters_of(plain)].into_iter().find_map(|wanted| {
            let (found, id) = self.plain_slugs.range((wanted.clone(), Uid(0))..).next()?;
            self.get(*id).filter(|_| *found == wanted)
        })
    }

    /// Returns all products, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &ProductEntry> {
        self.rows.values().filter_map(|row| self.products.get(*row as usize))
    }

    /// Returns the product that a SKU belongs to, and the SKU as its variant.
    pub fn of_sku(&self, sku: SkuId) -> Option<(&ProductEntry, &VariantEntry)> {
        let product = self.products.get(*self.rows_by_sku.get(&sku)? as usize)?;
        Some((product, product.variants.iter().find(|variant| variant.sku == sku)?))
    }

    /// Returns the SKUs that have a barcode.
    pub fn skus_with_barcode(&self, barcode: &str) -> BTreeSet<SkuId> {
        let forms = code_forms(&compact(barcode));
        let is_wanted = |known: &str| !known.is_empty() && forms.iter().any(|form| form == known);
        let variants = self.iter().flat_map(|product| &product.variants);
        let found = variants.filter(|variant| variant.barcode.as_deref().is_some_and(is_wanted));
        found.map(|variant| variant.sku).collect()
    }

    /// Returns [`WordIndex::points`] of all products, with those of their categories and the categories
    /// above these.
    fn points(&self, phrase: &SearchPhrase, forgives: bool) -> Vec<u8> {
        let mut points = self.index.points(phrase, forgives, self.products.len());
        let mut of_names = self.category_index.points(phrase, forgives, self.category_rows.len());
        self.translations.find(phrase, forgives, |object, found| {
            let (all, row) = match self.rows.get(&object) {
                Some(row) => (&mut points, Some(row)),
                None => (&mut of_names, self.category_rows.get(&object)),
            };
            let row = row.filter(|_| !self.hidden_categories.contains(&object));
            if let Some(own) = row.and_then(|row| all.get_mut(*row as usize * phrase.piece_count..)) {
                own.iter_mut().zip(found).for_each(|(own, found)| *own = (*own).max(*found));
            }
        });
        let of_name = |id: Uid| of_names.chunks_exact(phrase.piece_count).nth(*self.category_rows.get(&id)? as usize);
        let mut of_categories: IdMap<Uid, Vec<&[u8]>> = IdMap::default();
        for id in self.parents.keys() {
            for found in self.with_ancestors(*id).filter_map(of_name).filter(|found| found.iter().any(|one| *one > 0)) {
                of_categories.entry(*id).or_default().push(found);
            }
        }
        if !of_categories.is_empty() {
            for (product, own) in self.products.iter().zip(points.chunks_exact_mut(phrase.piece_count)) {
                for found in product.category_ids.iter().filter_map(|id| of_categories.get(id)).flatten() {
                    own.iter_mut().zip(found.iter()).for_each(|(own, found)| *own = (*own).max(*found));
                }
            }
        }
        points
    }

    /// Returns the score of each product; 0 unless it has points for all pieces.
    fn scores(&self, phrase: &SearchPhrase, points: &[u8]) -> Vec<u32> {
        let rows = self.products.iter().zip(points.chunks_exact(phrase.piece_count));
        rows.map(|(product, points)| if points.contains(&0) { 0 } else { product.score(points) }).collect()
    }

    /// Returns the products that match a text exactly, with their scores.
    fn matching(&self, text: &str) -> impl Iterator<Item = (&ProductEntry, u32)> {
        let scores = SearchPhrase::parse(text).map(|phrase| self.scores(&phrase, &self.points(&phrase, false)));
        self.products.iter().zip(scores.unwrap_or_default()).filter(|(_, score)| *score > 0)
    }

    /// Returns the score of each product in the first try that finds a wanted one.
    fn closest(&self, text: &str, is_wanted: impl Fn(&ProductEntry) -> bool) -> (Vec<u32>, Closeness) {
        let Some(phrase) = SearchPhrase::parse(text) else {
            return (vec![u32::from(text.trim().is_empty()); self.products.len()], Closeness::Exact);
        };
        let mut points = Vec::new();
        for closeness in [Closeness::Exact, Closeness::Corrected] {
            points = self.points(&phrase, closeness == Closeness::Corrected);
            let scores = self.scores(&phrase, &points);
            if self.products.iter().zip(&scores).any(|(product, score)| *score > 0 && is_wanted(product)) {
                return (scores, closeness);
            }
        }
        let rows = || self.products.iter().zip(points.chunks_exact(phrase.piece_count));
        let most = rows().fold(0, |most, (product, points)| {
            let share = phrase.share(points);
            if share > most && is_wanted(product) { share } else { most }
        });
        if most < WORD_SHARE {
            return (Vec::new(), Closeness::Exact);
        }

        let scores =
            rows().map(|(product, points)| if phrase.share(points) == most { product.score(points) } else { 0 });
        (scores.collect(), Closeness::Partial)
    }

    /// Returns up to `limit` products whose texts match, also those that customers cannot see, the
    /// best first.
    pub fn find(&self, text: &str, limit: usize) -> impl Iterator<Item = &ProductEntry> {
        let page = sorted_page(self.matching(text).map(|(product, score)| (score, product.id.0)), true, None, limit);
        page.ids.into_iter().filter_map(move |id| self.get(Uid(id)))
    }

    /// Returns a category and all categories above it.
    fn with_ancestors(&self, category: Uid) -> impl Iterator<Item = Uid> {
        let above = std::iter::successors(Some(category), move |id| self.parents.get(id).copied().flatten());
        // The limit is only reached if the tree is damaged.
        above.take(agora_domain::document::state::TREE_LEVELS_MAX)
    }

    /// Returns the products that [`ProductFilter::text`] selects.
    fn with_text(&self, text: &str, skus: &SkuTable) -> IdSet<Uid> {
        let coded = skus.select(|id, sku| sku.code_contains(text).then_some(id));
        let scanned = coded.chain(self.skus_with_barcode(text)).filter_map(|sku| Some(self.of_sku(sku)?.0));
        let found = self.iter().filter(|product| product.search_text.contains(text)).chain(scanned);
        let found: IdSet<Uid> = found.map(|product| product.id).collect();
        if found.is_empty() { self.matching(text).map(|(product, _)| product.id).collect() } else { found }
    }

    /// Returns a category and all categories below it.
    fn with_descendants(&self, category: Uid) -> BTreeSet<Uid> {
        let is_below = |id: &Uid| self.with_ancestors(*id).any(|id| id == category);
        self.parents.keys().copied().filter(is_below).chain([category]).collect()
    }

    /// Returns a category and those below it that no hidden one separates from it.
    fn with_visible_descendants(&self, category: Uid) -> IdSet<Uid> {
        let is_visible = |id: &Uid| !self.hidden_categories.contains(id);
        let is_below = |id: &Uid| self.with_ancestors(*id).take_while(is_visible).any(|id| id == category);
        self.parents.keys().copied().filter(is_below).chain([category]).collect()
    }

    /// Returns a page of the selected products after the product `after`.
    pub fn page(
        &self,
        filter: &ProductFilter,
        (sorting, descending): (ProductSorting, bool),
        after: Option<Uid>,
        limit: usize,
        skus: &SkuTable,
    ) -> SortedPage {
        let categories = filter.category.map(|category| self.with_descendants(category.uid()));
        let with_text = filter.text.as_deref().map(|text| self.with_text(text, skus));
        let of_sku = filter.sku.map(|sku| self.of_sku(sku).map(|(product, _)| product.id));
        let matches = |product: &ProductEntry| {
            (filter.statuses.is_empty() || filter.statuses.contains(&product.status))
                && of_sku.is_none_or(|id| id == Some(product.id))
                && (!filter.is_low || product.is_low())
                && filter.lacks.is_none_or(|gap| product.lacks(gap))
                && categories.as_ref().is_none_or(|wanted| product.category_ids.iter().any(|id| wanted.contains(id)))
                && with_text.as_ref().is_none_or(|found| found.contains(&product.id))
        };
        // Deleted products are in `products` as well.
        let rows = self.rows.keys().filter_map(|id| self.get(*id)).filter(|product| matches(product));
        let sorting = (sorting, descending);
        // A product that is not in the table only has a place in the list by age.
        let key = |id: Uid| self.get(id).map_or((0, None), |product| product.sort_key(0, sorting));
        let after = after.map(|id| (key(id), id.0));
        sorted_page(rows.map(|product| (product.sort_key(0, sorting), product.id.0)), descending, after, limit)
    }

    /// Returns a page of products after the product `after`, the counts of `facets` over all pages,
    /// and how closely the products match the text. If the query [needs them](ProductQuery::needs_listings),
    /// all listings must have been refreshed. `after` is [`ProductMatches::next`] of the previous page.
    pub fn search(
        &self,
        query: &ProductQuery,
        sorting: (ProductSorting, bool),
        after: Option<(Uid, Option<i64>)>,
        limit: usize,
        facets: &[Facet],
    ) -> (SortedPage, Vec<FacetCounts>, Closeness) {
        let found = self.search_within(None, query, sorting, after, limit, facets);
        (found.page, found.facets, found.closeness)
    }

    /// Like [`Self::search`], but only among the products `within` a list of the storefront.
    pub fn search_within(
        &self,
        within: Option<&ListScope>,
        query: &ProductQuery,
        sorting: (ProductSorting, bool),
        after: Option<(Uid, Option<i64>)>,
        limit: usize,
        facets: &[Facet],
    ) -> ProductMatches {
        let is_browsed = within.is_some_and(|scope| scope.is_browsed);
        if let Some(scope) = within.filter(|_| is_browsed && facets.is_empty()) {
            let place = match (sorting.0, after) {
                (ProductSorting::Created | ProductSorting::Price | ProductSorting::Relevance, None) => Some(None),
                (ProductSorting::Created, Some((id, key))) => Some(Some((key.unwrap_or(0), id.0))),
                (ProductSorting::Price | ProductSorting::Relevance, Some((id, Some(key)))) => Some(Some((key, id.0))),
                _ => None,
            };
            if let Some(after) = place {
                return self.list(scope, query, sorting).page(sorting, after, limit);
            }
        }
        let Selection { found, scores, closeness, tally } = self.select(within, query);
        let (field, descending) = sorting;
        let present_key = |id: Uid| {
            let row = *self.rows.get(&id)? as usize;
            Some(self.products.get(row)?.sort_key(scores.get(row).copied().unwrap_or(0), sorting))
        };
        // The last product of the previous page may have changed, or be deleted.
        let after = after.and_then(|(id, key)| {
            let key = key.or((field == ProductSorting::Created).then_some(0));
            Some((key.map(|key| (key, None)).or_else(|| present_key(id))?, id.0))
        });
        let rows = || found.iter().map(|(product, score)| (product.sort_key(*score, sorting), product.id.0));
        let mut collector = PageCollector::new(descending, after, limit);
        // Most lists begin with the newest of equal products, so older ones are passed over at once.
        rows().rev().for_each(|row| collector.offer(&row));
        let page = collector.finish();
        let has_key = matches!(field, ProductSorting::Price | ProductSorting::Relevance);
        let place = |id: u128| (Uid(id), present_key(Uid(id)).filter(|_| has_key).map(|(key, _)| key));
        let next = page.ids.last().copied().filter(|_| page.more).map(place);
        let previous = after.filter(|_| is_browsed).and_then(|last| row_before_page(rows(), descending, last, limit));
        let facets = facets.iter().flat_map(|facet| count(*facet, &found)).collect();
        ProductMatches { page, facets, next, previous: previous.map(place), properties: tally.finish(), closeness }
    }

    /// Returns all pages of a list that is sorted by a number.
    fn list(&self, scope: &ListScope, query: &ProductQuery, sorting: (ProductSorting, bool)) -> Arc<SortedList> {
        // Read first: a listing that changes during the selection then outdates the list.
        let listings = query.needs_listings(sorting.0).then(|| self.listings.lock().stamp);
        let source = ListSource { scope: scope.clone(), query: query.clone(), sorting, products: self.stamp, listings };
        if let Some(list) = self.lists.lock().get(&source) {
            return list;
        }
        let Selection { found, closeness, tally, .. } = self.select(Some(scope), query);
        let mut rows = Vec::from_iter(found.iter().map(|(one, score)| (one.sort_key(*score, sorting).0, one.id.0)));
        rows.sort_unstable();
        if sorting.1 {
            rows.reverse();
        }
        let list = Arc::new(SortedList { rows, properties: tally.finish(), closeness });
        self.lists.lock().keep(source, Arc::clone(&list));
        list
    }

    fn select(&self, within: Option<&ListScope>, query: &ProductQuery) -> Selection<'_> {
        let categories = query.category.map(|category| self.with_descendants(category));
        let visible = within.and_then(|scope| scope.category).map(|id| self.with_visible_descendants(id));
        let is_browsed = within.is_some_and(|scope| scope.is_browsed);
        let filters = within.map(|scope| scope.filters.as_slice()).unwrap_or_default();
        let fields = within.map(|scope| scope.fields.as_slice()).unwrap_or_default();
        let mut tally = PropertyTally::new(filters, fields, query.is_available, is_browsed);
        let matches = |product: &ProductEntry| {
            product.status == ProductStatus::Active
                && !product.hidden
                && visible.as_ref().is_none_or(|wanted| product.category_ids.iter().any(|id| wanted.contains(id)))
                && (!query.is_available || product.listing().is_available())
                && (query.price_minor == (i64::MIN..=i64::MAX)
                    || product.listing().price.is_some_and(|price| query.price_minor.contains(&price.minor)))
                && categories.as_ref().is_none_or(|wanted| product.category_ids.iter().any(|id| wanted.contains(id)))
        };
        let (mut scores, closeness) = self.closest(&query.text, matches);
        for (points, id) in (1_u32..).zip(within.iter().flat_map(|scope| scope.first.iter().rev())) {
            if let Some(score) = self.rows.get(id).and_then(|row| scores.get_mut(*row as usize)) {
                *score = score.saturating_add(points);
            }
        }
        let found: Vec<(&ProductEntry, u32)> = self
            .products
            .iter()
            .zip(scores.iter().copied())
            .filter(|&(product, score)| score > 0 && matches(product) && tally.admit(product))
            .collect();
        Selection { found, scores, closeness, tally }
    }
}

/// The products of a search with their scores, and the score of every row.
struct Selection<'a> {
    found: Vec<(&'a ProductEntry, u32)>,
    scores: Vec<u32>,
    closeness: Closeness,
    tally: PropertyTally<'a>,
}

#[cfg(test)]
mod tests;
