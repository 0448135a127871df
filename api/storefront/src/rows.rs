//! What pages show, read from this node's rows. Only this file knows how products are stored.
//!
//! Customers see products that are active and categories that are neither hidden nor below a hidden
//! one. A product stays visible when all its categories are hidden.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use agora_actors::{Consistency, GuestPricing, ListedVariant, ReadView, shown_prices};
use agora_api_base::{
    access::mail_links::announces_stock,
    response::problem::{ApiResult, Problem},
    shared::{redirects::redirect_target, settings::settings_in, wechat_apps::sign_in_settings},
    state::ApiState,
};
use agora_api_providers::registry::{active_account, is_connected};
use agora_domain::{
    AccountId, Currency, Document, Money, SELLING_LEVEL, SkuId, Uid,
    buyers::WechatAppKind,
    catalogue::{
        Category, CategoryStatus, Handling, Manufacturer, Product, ProductPicture, ProductStatus, Translation, slug_of,
    },
    document::{DocumentBody, DocumentId, state::TREE_LEVELS_MAX},
    fields::FieldValues,
    id::PrefixedId,
    invoices::InvoiceSettings,
    order::PaymentMethod,
    payments::{AccountOptions, PaymentScene, ProviderAccount},
    reviews::{ProductRating, ReviewSettings},
    shop::{GeneralSettings, ShopLanguage, TranslatedNames},
};
use agora_views::ViewExtent;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{
    look::ShownLook,
    memory::{ITEM_BYTES, MemoryKey, PartVersion, remembered},
    offers::{PriceBasis, ShownOffer, ShownOffers},
    visit::encoded,
};

pub type CategoryId = DocumentId<Category>;
pub type ProductId = DocumentId<Product>;

/// Maximum age of the rows that a page is made from.
const ROWS_AGE_MAX: Duration = Duration::from_secs(3);
/// Number of products on one page.
pub const TILES_MAX: usize = 24;
/// Maximum number of categories that are shown directly below another one, or at the top.
const SIBLINGS_MAX: usize = 100;
/// Maximum number of categories that are read to find the visible ones among them.
const SIBLINGS_READ_MAX: usize = 1_000;
/// Maximum number of categories whose products are shown together.
const SUBTREE_MAX: usize = 200;
/// Maximum number of hidden products that a list skips. Further ones make its pages shorter.
const HIDDEN_MAX: usize = 50_000;

/// One consistent view of the catalogue.
pub struct StoreRows {
    pub api: ApiState,
    rows: ReadView,
    /// The version of all products, categories and translations, unless the index is older than the rows.
    version: Option<PartVersion>,
    /// The buyer's language, if anything is translated into it.
    translated: Option<ShopLanguage>,
    /// The buyer's language.
    pub language: ShopLanguage,
    pub settings: GeneralSettings,
    pub review_settings: ReviewSettings,
    pub offers: ShownOffers,
    /// Without this, the storefront is only a catalogue.
    pub takes_orders: bool,
    pub look: Option<Arc<ShownLook>>,
}

/// A category that customers can see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CategoryLink {
    pub id: CategoryId,
    pub name: String,
    /// The name that is not translated, so that the path is the same in all languages.
    pub own_name: String,
    /// Markdown.
    pub description: String,
    pub picture: Option<ProductPicture>,
    /// Includes the values that only staff may see.
    pub fields: FieldValues,
}

impl CategoryLink {
    fn new(id: CategoryId, category: Category, translation: Option<Translation>) -> Self {
        let Translation { name, description, .. } = translation.unwrap_or_default();
        Self {
            id,
            name: name.unwrap_or_else(|| category.name.clone()),
            own_name: category.name,
            description: description.unwrap_or(category.description),
            picture: category.picture,
            fields: category.fields,
        }
    }

    /// Returns the path of the category. It begins with the name for people and ends with the id, by
    /// which the category is found even after it was renamed.
    pub fn path(&self) -> String {
        let slug = slug_of(&self.own_name);
        let hyphen = if slug.is_empty() { "" } else { "-" };
        format!("/c/{}{hyphen}{}", encoded(&slug), self.id.uid())
    }

    /// Returns the id at the end of a path, or an id as the API writes it.
    pub fn id_in(path: &str) -> Option<CategoryId> {
        let end = path.rsplit('-').next().unwrap_or_default();
        end.parse::<Uid>().map(CategoryId::from).or_else(|_| CategoryId::parse_prefixed(end)).ok()
    }
}

/// A product in a list.
#[derive(Clone, Debug)]
pub struct ProductTile {
    pub id: ProductId,
    pub title: String,
    pub slug: String,
    pub path: String,
    pub picture: Option<ProductPicture>,
    /// The lowest of [`ShownProduct::prices`].
    pub price: Option<Money>,
    /// The offer of the variant with this price.
    pub offer: ShownOffer,
    pub basis: Option<PriceBasis>,
    pub has_several_prices: bool,
    pub is_gift_card: bool,
    /// Units of all variants that are for sale.
    pub available_units: u64,
    pub availability: ShownAvailability,
    pub rating: Option<ProductRating>,
    /// Includes those that only staff may see.
    pub fields: FieldValues,
}

/// How soon a buyer can have something, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum ShownAvailability {
    InStock,
    Backorder,
    Presale,
    SoldOut,
    NotForSale,
}

/// A product with its variants.
pub struct ShownProduct {
    pub id: ProductId,
    pub content: Product,
    pub variants: Vec<ShownVariant>,
    /// Lists do not read it.
    pub manufacturer: Option<Manufacturer>,
}

/// A SKU of a product. It has one value for each option of the product.
pub struct ShownVariant {
    pub sku_id: SkuId,
    pub options: Vec<String>,
    /// Hash of the picture that shows this variant.
    pub picture: Option<String>,
    /// Price of one unit for the buyer.
    pub price: Money,
    pub offer: ShownOffer,
    /// `None` if the SKU is not for sale.
    pub basis: Option<PriceBasis>,
    /// 0 if the SKU is not for sale.
    pub available_units: u64,
    /// Whether an order would have to wait for stock.
    pub is_awaited: bool,
    pub is_presale: bool,
    pub is_for_sale: bool,
    pub handling: Handling,
}

impl ShownVariant {
    /// Returns the value of an option of the product, given by its position.
    pub fn value(&self, option: usize) -> &str {
        self.options.get(option).map_or("", String::as_str)
    }

    pub fn availability(&self) -> ShownAvailability {
        if !self.is_for_sale {
            ShownAvailability::NotForSale
        } else if self.available_units == 0 {
            ShownAvailability::SoldOut
        } else if self.is_presale {
            ShownAvailability::Presale
        } else if self.is_awaited {
            ShownAvailability::Backorder
        } else {
            ShownAvailability::InStock
        }
    }
}

/// The hidden products, newest first. They are read once, and only as far as a page needs them.
struct HiddenIds<'a> {
    read: Vec<Uid>,
    unread: Box<dyn Iterator<Item = ApiResult<Uid>> + 'a>,
}

impl<'a> HiddenIds<'a> {
    fn new(ids: impl Iterator<Item = ApiResult<Uid>> + 'a) -> Self {
        Self { read: Vec::new(), unread: Box::new(ids.fuse()) }
    }

    fn contains(&mut self, id: Uid) -> ApiResult<bool> {
        while self.read.last().is_none_or(|last| *last > id) {
            let Some(next) = self.unread.next() else { break };
            self.read.push(next?);
        }
        Ok(self.read.binary_search_by(|other| id.cmp(other)).is_ok())
    }
}

fn bytes_of(links: &[CategoryLink]) -> usize {
    links.iter().map(|link| ITEM_BYTES + link.description.len()).sum()
}

/// Returns the path of a product.
pub fn product_path(slug: &str) -> String {
    format!("/p/{}", encoded(slug))
}

/// Returns the rows of `read`. A standby that has lost the first region returns its own instead:
/// nothing can be ordered there, so an old price harms nobody.
pub async fn or_standby_rows(api: &ApiState, read: impl Future<Output = ApiResult<ReadView>>) -> ApiResult<ReadView> {
    if !api.is_lone_standby() {
        let view = read.await;
        if view.is_ok() || !api.is_lone_standby() {
            return view;
        }
    }
    Ok(api.shop.read_local()?)
}

impl StoreRows {
    /// # Errors
    /// 503 if this voter cannot reach the others, so that its rows may be old.
    pub async fn recent_view(api: &ApiState) -> ApiResult<ReadView> {
        let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
        let consistency = Consistency::Bounded { max_staleness: ROWS_AGE_MAX };
        or_standby_rows(api, async { Ok(api.shop.read(consistency, None, deadline).await?) }).await
    }

    /// Blocks, because the first call after a change of the rules indexes all price lists. Prices are
    /// those of the `customer`, or of guests.
    pub fn new(api: &ApiState, rows: ReadView, customer: Option<AccountId>) -> ApiResult<Self> {
        let settings = settings_in(&rows, &api.shop)?;
        let offers = ShownOffers::new(&api.shop, &rows, customer)?;
        let takes_orders =
            offers.rules.checkout.public_checkout && api.shop.cluster().journal().feature_level() >= SELLING_LEVEL;
        let look = ShownLook::read(api, &rows)?;
        let version = api.tables.read_in(ViewExtent::Catalogue, |tables, index| {
            let version = PartVersion { stamps: [tables.products.stamp.0, 0], is_of_rows: index == rows.index() };
            (index >= rows.index()).then_some(version)
        });
        let (api, version) = (api.clone(), version.flatten());
        Ok(Self {
            api,
            review_settings: rows.review_settings()?,
            rows,
            version,
            translated: None,
            language: ShopLanguage::ENGLISH,
            settings,
            offers,
            takes_orders,
            look,
        })
    }

    /// Returns `None` if the shop or the product has no reviews.
    pub fn rating(&self, product: ProductId) -> ApiResult<Option<ProductRating>> {
        Ok(if self.review_settings.enabled { self.rows.rating_of(product)? } else { None })
    }

    pub fn announces_stock(&self) -> ApiResult<bool> {
        announces_stock(&self.api, &self.rows)
    }

    /// Whether the index of products is at least as recent as the rows.
    pub fn is_indexed(&self) -> bool {
        self.version.is_some()
    }

    /// See [`remembered`]. The part must depend only on products, categories and translations.
    fn kept<T: Clone + Send + Sync + 'static>(
        &self,
        key: MemoryKey,
        make: impl FnOnce() -> ApiResult<(T, usize)>,
    ) -> ApiResult<T> {
        remembered(&self.api, (key, self.translated), self.version, make)
    }

    /// Shows products and categories in a language, as far as they are translated.
    pub fn in_language(self, language: ShopLanguage) -> ApiResult<Self> {
        let translated = self.rows.has_translations(language)?.then_some(language);
        Ok(Self { translated, language, ..self })
    }

    pub fn translation(&self, object: Uid) -> ApiResult<Option<Translation>> {
        Ok(self.translated.map_or(Ok(None), |language| self.rows.translation(object, language))?)
    }

    pub fn names(&self) -> &TranslatedNames {
        self.offers.rules.names_in(self.language)
    }

    pub fn view(&self) -> &ReadView {
        &self.rows
    }

    /// Returns the log index of the rows.
    pub fn index(&self) -> u64 {
        self.rows.index()
    }

    /// Returns the names of the methods with which a buyer can pay on the page of an order.
    pub fn instant_payment_methods(&self) -> ApiResult<Vec<&'static str>> {
        let mut names = Vec::new();
        for &method in &self.offers.rules.checkout.payment_methods {
            if (method == PaymentMethod::Balance || method.lane().is_some())
                && is_connected(&self.api, &self.rows, method)?
            {
                names.push(method.as_str());
            }
        }
        Ok(names)
    }

    /// Returns the prefixes from which scripts make the short number of any order, if there are any.
    pub fn order_prefixes(&self) -> ApiResult<Option<String>> {
        Ok(Some(self.rows.order_numbering()?.prefixes.join(" ")).filter(|all| !all.is_empty()))
    }

    /// Returns which of `invoice` and `fapiao` buyers are asked about; `None` if invoices were never set up.
    pub fn billing_offer(&self) -> ApiResult<Option<String>> {
        let settings = self.rows.content::<InvoiceSettings>(InvoiceSettings::KIND.only_id())?;
        Ok(settings.map(|settings| {
            let words = [settings.enabled.then_some("invoice"), settings.collects_fapiao.then_some("fapiao")];
            Vec::from_iter(words.into_iter().flatten()).join(" ")
        }))
    }

    /// Returns the options of the active accounts that concern buyers, and the texts of own methods, by method.
    pub fn payment_options(&self, language: ShopLanguage) -> ApiResult<Value> {
        let mut options = json!({});
        for own in self.rows.own_methods()? {
            let shown = own.shown_in(language.tag());
            let is_offered = self.offers.rules.checkout.payment_methods.iter().any(|one| one.as_str() == shown.code);
            let instructions = if is_offered { shown.instructions.as_str() } else { "" };
            options[&shown.code] = json!({"label": shown.label, "instructions": instructions, "offered": is_offered});
        }
        for method in PaymentMethod::ALL.into_iter().filter(|method| method.needs_account()) {
            let Some(document) = active_account(&self.rows, method)? else { continue };
            let account: ProviderAccount = document.read()?;
            let mut scenes = account.options.scenes.clone();
            // A page learns the buyer's openid only from an official account.
            if method == PaymentMethod::Wechat {
                let apps = sign_in_settings(&self.rows)?.wechat_apps;
                let official = apps.iter().find(|app| app.kind == WechatAppKind::OfficialAccount);
                if !official.is_some_and(|app| account.app_ids().any(|linked| linked == app.app_id)) {
                    let scenes = scenes.get_or_insert_with(|| PaymentScene::of(method).to_vec());
                    scenes.retain(|scene| *scene != PaymentScene::Jsapi);
                }
            }
            options[method.as_str()] =
                json!(AccountOptions { scenes, huabei: account.options.huabei, ..AccountOptions::default() });
        }
        Ok(options)
    }

    pub fn redirect_target(&self, from: &str) -> ApiResult<Option<String>> {
        redirect_target(&self.rows, from)
    }

    fn category(&self, id: CategoryId) -> ApiResult<Option<Category>> {
        let document = self.rows.document(id)?;
        document.map(|document| document.read()).transpose().map_err(Problem::storage)
    }

    /// Returns a category and those above it, the topmost first. `None` if customers cannot see it.
    pub fn category_path(&self, id: CategoryId) -> ApiResult<Option<Vec<CategoryLink>>> {
        self.kept(MemoryKey::CategoryPath(id.uid()), || {
            let path = self.read_category_path(id)?;
            let bytes = path.as_deref().map_or(0, bytes_of);
            Ok((path, bytes))
        })
    }

    fn read_category_path(&self, id: CategoryId) -> ApiResult<Option<Vec<CategoryLink>>> {
        let (mut path, mut next) = (Vec::new(), Some(id));
        while let Some(id) = next {
            let category = self.category(id)?.filter(|category| category.status == CategoryStatus::Active);
            let Some(category) = category.filter(|_| path.len() < TREE_LEVELS_MAX) else { return Ok(None) };
            next = category.parent_id;
            path.push(CategoryLink::new(id, category, self.translation(id.uid())?));
        }
        path.reverse();
        Ok(Some(path))
    }

    /// Returns the [path](Self::category_path) of a product's first visible category; empty without one.
    pub fn breadcrumbs(&self, product: &Product) -> ApiResult<Vec<CategoryLink>> {
        for id in &product.all_categories() {
            if let Some(path) = self.category_path(*id)? {
                return Ok(path);
            }
        }
        Ok(Vec::new())
    }

    /// Returns the visible categories directly below another one, or at the top.
    pub fn categories_below(&self, parent: Option<CategoryId>) -> ApiResult<Vec<CategoryLink>> {
        self.kept(MemoryKey::CategoriesBelow(parent.map(PrefixedId::uid)), || {
            let links = self.read_categories_below(parent)?;
            let bytes = bytes_of(&links);
            Ok((links, bytes))
        })
    }

    fn read_categories_below(&self, parent: Option<CategoryId>) -> ApiResult<Vec<CategoryLink>> {
        let ids = self.rows.document_ids::<Category>(Category::below(parent), None, false);
        let mut links = Vec::new();
        for id in ids.take(SIBLINGS_READ_MAX) {
            let id = id?;
            if links.len() == SIBLINGS_MAX {
                break;
            }
            let category = self.category(id)?.filter(|category| category.status == CategoryStatus::Active);
            if let Some(category) = category {
                links.push(CategoryLink::new(id, category, self.translation(id.uid())?));
            }
        }
        Ok(links)
    }

    /// Returns a category and the visible ones below it.
    fn subtree(&self, root: CategoryId) -> ApiResult<Vec<CategoryId>> {
        let (mut all, mut at) = (vec![root], 0);
        while at < all.len() && all.len() < SUBTREE_MAX {
            all.extend(self.categories_below(Some(all[at]))?.iter().map(|link| link.id));
            at += 1;
        }
        Ok(all)
    }

    /// Returns [`Category::product_order`], which may name products that have left the category.
    pub fn product_order(&self, category: Option<CategoryId>) -> ApiResult<Vec<Uid>> {
        let Some(id) = category else { return Ok(Vec::new()) };
        self.kept(MemoryKey::ProductOrder(id.uid()), || {
            let named = self.category(id)?.map(|category| category.product_order).unwrap_or_default();
            let ids = Vec::from_iter(named.into_iter().map(PrefixedId::uid));
            let bytes = size_of_val(ids.as_slice());
            Ok((ids, bytes))
        })
    }

    /// Returns the newest products, or those in a category and below it, after the product `after`;
    /// and whether there are more. Those of the category's own order come first.
    pub fn newest(
        &self,
        category: Option<CategoryId>,
        after: Option<ProductId>,
        limit: usize,
    ) -> ApiResult<(Vec<ProductTile>, bool)> {
        let read = || self.newest_ids(category, after, limit + 1);
        let ids = if after.is_some() {
            read()?
        } else {
            self.kept(MemoryKey::Newest(category.map(PrefixedId::uid), limit), || Ok((read()?, ITEM_BYTES)))?
        };
        let has_more = ids.len() > limit;
        Ok((self.tiles(ids.into_iter().take(limit))?, has_more))
    }

    fn newest_ids(&self, category: Option<CategoryId>, after: Option<ProductId>, limit: usize) -> ApiResult<Vec<Uid>> {
        let lists: Vec<Option<CategoryId>> = match category {
            Some(category) => self.subtree(category)?.into_iter().map(Some).collect(),
            None => vec![None],
        };
        let order = self.product_order(category)?;
        let passed = after.map_or(Some(0), |last| order.iter().position(|id| *id == last.uid()).map(|at| at + 1));

        let mut first = Vec::new();
        for &id in &order[passed.unwrap_or(order.len())..] {
            let Some(product) = self.rows.content::<Product>(id)? else { continue };
            let is_member = product.all_categories().into_iter().any(|own| lists.contains(&Some(own)));
            first.extend((is_member && product.status == ProductStatus::Active && !product.hidden).then_some(id));
            if first.len() == limit {
                return Ok(first);
            }
        }

        let after = after.filter(|_| passed.is_none());
        let mut hidden = self.hidden_ids(after);
        let mut others = BTreeSet::new();
        for category in lists {
            let ids = self.listed_ids(category, after, limit + order.len(), &mut hidden)?;
            others.extend(ids.into_iter().map(PrefixedId::uid).filter(|id| !order.contains(id)));
            while others.len() > limit {
                others.pop_first();
            }
        }
        Ok(first.into_iter().chain(others.into_iter().rev()).take(limit).collect())
    }

    fn hidden_ids(&self, after: Option<ProductId>) -> HiddenIds<'_> {
        let ids = self.rows.document_ids::<Product>(Product::HIDDEN, after, true).take(HIDDEN_MAX);
        HiddenIds::new(ids.map(|id| -> ApiResult<Uid> { Ok(id?.uid()) }))
    }

    /// Returns the ids of active products that are not hidden, newest first.
    fn listed_ids(
        &self,
        category: Option<CategoryId>,
        after: Option<ProductId>,
        limit: usize,
        hidden: &mut HiddenIds<'_>,
    ) -> ApiResult<Vec<ProductId>> {
        let mut ids = Vec::new();
        let key = Product::listed(Some(ProductStatus::Active), category);
        for id in self.rows.document_ids::<Product>(key, after, true) {
            let id = id?;
            if ids.len() == limit {
                break;
            }
            if !hidden.contains(id.uid())? {
                ids.push(id);
            }
        }
        Ok(ids)
    }

    /// Returns the products with these ids, without those that are hidden or not active any more.
    pub fn tiles(&self, ids: impl Iterator<Item = Uid>) -> ApiResult<Vec<ProductTile>> {
        let ids: Vec<u128> = ids.map(|id| id.0).collect();
        let (listings, mut tiles) = (self.listing_versions(&ids)?, Vec::new());
        for id in ids.into_iter().map(Uid) {
            let mut version = listings.get(&id).copied();
            if let (Some(version), Some(language)) = (&mut version, self.translated) {
                let translation = self.rows.document::<Translation>(Translation::id_of(id, language).into())?;
                version.stamps[1] = translation.map_or(0, |document| document.index);
            }
            let key = (MemoryKey::Tile(id), self.translated);
            let Some(mut tile) = remembered(&self.api, key, version, || Ok((self.tile(id)?, 0)))? else { continue };
            if let Some((basis, price)) = tile.basis.zip(tile.price) {
                self.offers.compare(&self.rows, &basis, price, &mut tile.offer)?;
            }
            tile.rating = self.rating(tile.id)?;
            tiles.push(tile);
        }
        Ok(tiles)
    }

    /// Returns the versions of products with their prices and stock, which the index knows without reading
    /// their SKUs. It has only the prices of guests, under the present rules.
    fn listing_versions(&self, ids: &[u128]) -> ApiResult<BTreeMap<Uid, PartVersion>> {
        let rules = &self.offers.rules;
        if !self.is_indexed() || self.offers.customer.is_some() || !Arc::ptr_eq(rules, &self.api.shop.rules()?) {
            return Ok(BTreeMap::new());
        }
        let read = self.api.tables.read_in(ViewExtent::Catalogue, |tables, index| -> ApiResult<BTreeMap<_, _>> {
            let present = self.api.shop.read_local()?;
            let pricing = GuestPricing::new(Arc::clone(rules), &present, self.api.shop.now_ms())?;
            tables.products.refresh_listings(ids, &tables.skus, &present, pricing)?;
            let products = ids.iter().filter_map(|id| tables.products.get(Uid(*id)));
            let stamps = Vec::from_iter(products.map(|one| (one.id, [one.listing().stamp.0, 0])));
            // Since this page was begun, a sale may have ended, or another page has refreshed the listings.
            let latest = GuestPricing::new(self.api.shop.rules()?, &self.rows, self.api.shop.now_ms())?;
            let is_of_rows = [index, self.api.shop.read_local()?.index()] == [self.index(); 2]
                && latest.agrees_with(&self.offers.pricing, 0);
            Ok(stamps.into_iter().map(|(id, stamps)| (id, PartVersion { stamps, is_of_rows })).collect())
        });
        Ok(read.transpose()?.unwrap_or_default())
    }

    fn tile(&self, id: Uid) -> ApiResult<Option<ProductTile>> {
        let document = self.rows.document::<Product>(id.into())?;
        let product = document.map(|document| self.shown(&document)).transpose()?.flatten();
        let Some(product) = product.filter(|product| !product.content.hidden) else { return Ok(None) };
        let prices = product.prices(self.settings.currency);
        let cheapest = product.variants.iter().filter(|one| one.is_for_sale && Some(&one.price) == prices.first());
        let cheapest = cheapest.min_by_key(|variant| variant.available_units == 0);
        let basis = cheapest.and_then(|variant| variant.basis);
        let offer = match cheapest {
            Some(variant) => self.explained(variant)?,
            None => ShownOffer::default(),
        };
        Ok(Some(ProductTile::new(product, &prices, offer, basis)))
    }

    /// Returns the price on the tile of each active product. `None` if they have more than
    /// `variants_max` variants.
    pub fn tile_prices(&self, ids: &[u128], variants_max: usize) -> ApiResult<Option<BTreeMap<u128, Option<Money>>>> {
        let (mut prices, mut variants) = (BTreeMap::new(), 0);
        for &id in ids {
            let document = self.rows.document::<Product>(Uid(id).into())?;
            let Some(product) = document.map(|document| self.shown(&document)).transpose()?.flatten() else { continue };
            variants += product.variants.len();
            if variants > variants_max {
                return Ok(None);
            }
            prices.insert(id, product.prices(self.settings.currency).first().copied());
        }
        Ok(Some(prices))
    }

    /// Returns an active product by the name or the id in its address, or by a name that it once had.
    /// Its variants are not [explained](Self::explain) yet.
    pub fn product(&self, name: &str) -> ApiResult<Option<ShownProduct>> {
        let document = match ProductId::parse_prefixed(name) {
            Ok(id) => self.rows.document::<Product>(id),
            Err(_) => self.rows.document_by_code::<Product>(name),
        };
        let mut document = document?;
        if document.is_none()
            && let Some(id) = self.rows.product_by_old_slug(name)?
        {
            document = self.rows.document::<Product>(id)?;
        }
        let product = document.map(|document| self.shown(&document)).transpose()?.flatten();
        let Some(mut product) = product else { return Ok(None) };
        if let Some(id) = product.content.manufacturer_id {
            product.manufacturer = self.rows.content(id.uid())?;
        }

        // As in an order, a bundle takes as long as its slowest component.
        let policies = product.variants.iter().filter_map(|variant| self.offers.rules.policies.get(&variant.sku_id));
        for part in policies.flat_map(|policy| &policy.bundle) {
            let days = self.rows.product_with(part.sku_id)?.and_then(|(_, other)| other.extra_delivery_days);
            product.content.extra_delivery_days = product.content.extra_delivery_days.max(days);
        }
        Ok(Some(product))
    }

    /// Adds the reasons for the prices of some variants. Each costs a quote.
    pub fn explain(&self, product: &mut ShownProduct, is_wanted: impl Fn(SkuId) -> bool) -> ApiResult<()> {
        for variant in product.variants.iter_mut().filter(|one| one.is_for_sale && is_wanted(one.sku_id)) {
            variant.offer = self.explained(variant)?;
            for name in variant.offer.included.iter_mut().chain(&mut variant.offer.further) {
                self.names().translate(name);
            }
            if let Some(basis) = &variant.basis {
                self.offers.compare(&self.rows, basis, variant.price, &mut variant.offer)?;
            }
        }
        Ok(())
    }

    /// Returns an active product in the buyer's language, without reading its variants.
    pub fn content(&self, id: ProductId) -> ApiResult<Option<Product>> {
        let product = self.rows.content::<Product>(id.uid())?;
        let Some(mut product) = product.filter(|one| one.status == ProductStatus::Active) else { return Ok(None) };
        if let Some(translation) = self.translation(id.uid())? {
            translation.apply(&mut product);
        }
        Ok(Some(product))
    }

    fn explained(&self, variant: &ShownVariant) -> ApiResult<ShownOffer> {
        Ok(self.offers.explain(&self.rows, variant.sku_id, variant.price)?.unwrap_or_default())
    }

    /// Returns an active product, still without the reasons for its prices.
    fn shown(&self, document: &Document) -> ApiResult<Option<ShownProduct>> {
        let mut content: Product = document.read()?;
        if content.status != ProductStatus::Active {
            return Ok(None);
        }
        if let Some(translation) = self.translation(document.id)? {
            translation.apply(&mut content);
        }
        let categories = self.offers.pricing.categories(&self.rows, &content)?;
        let mut variants = Vec::with_capacity(content.variants.len());
        for variant in &content.variants {
            let Some(sku) = self.rows.sku(variant.sku_id)? else { continue };
            let offer = self.offers.pricing.offer(&self.rows, &ListedVariant::new(variant, &sku), &categories)?;
            let own = if offer.is_for_sale { self.offers.own_price(&self.rows, sku.id)? } else { None };
            let (price, is_presale) = own.unwrap_or((offer.unit.price, offer.unit.is_presale));
            variants.push(ShownVariant {
                sku_id: sku.id,
                options: variant.options.clone(),
                picture: variant.picture.clone(),
                price,
                offer: ShownOffer::default(),
                basis: offer
                    .is_for_sale
                    .then(|| self.offers.basis(variant, sku.terms.price, offer.unit.price, document.index)),
                available_units: offer.units,
                is_awaited: offer.is_awaited,
                is_presale,
                is_for_sale: offer.is_for_sale,
                handling: variant.handling(),
            });
        }
        Ok(Some(ShownProduct { id: document.id.into(), content, variants, manufacturer: None }))
    }

    /// Returns the ids of listed products after the product `after`, newest first.
    pub fn product_ids(&self, after: Option<ProductId>, limit: usize) -> ApiResult<Vec<ProductId>> {
        self.listed_ids(None, after, limit, &mut self.hidden_ids(after))
    }

    /// Returns the title and the path of an active product, without reading its variants.
    pub fn product_link(&self, id: ProductId) -> ApiResult<Option<(String, String)>> {
        self.kept(MemoryKey::ProductLink(id.uid()), || {
            Ok((self.content(id)?.map(|product| (product.title, product_path(&product.slug))), 0))
        })
    }

    /// Returns the path of a product, and the time of its last change in milliseconds since the Unix
    /// epoch.
    pub fn product_address(&self, id: ProductId) -> ApiResult<Option<(String, i64)>> {
        let Some(document) = self.rows.document(id)? else { return Ok(None) };
        let product: Product = document.read()?;
        Ok((!product.hidden).then(|| (product_path(&product.slug), document.updated_ms)))
    }
}

impl ShownProduct {
    /// See [`shown_prices`].
    pub fn prices(&self, of_shop: Option<Currency>) -> Vec<Money> {
        let for_sale = self.variants.iter().filter(|variant| variant.is_for_sale);
        shown_prices(&for_sale.map(|variant| (variant.price, variant.available_units)).collect::<Vec<_>>(), of_shop)
    }

    /// Returns the best availability of a variant.
    pub fn availability(&self) -> ShownAvailability {
        self.variants.iter().map(ShownVariant::availability).min().unwrap_or(ShownAvailability::NotForSale)
    }

    /// Returns the variant that is shown first: an available one, preferably in a flash sale.
    pub fn default_variant(&self) -> Option<&ShownVariant> {
        let available = || self.variants.iter().filter(|variant| variant.available_units > 0);
        let in_flash_sale = available().find(|variant| variant.offer.flash_sale.is_some());
        in_flash_sale.or_else(|| available().next()).or(self.variants.first())
    }

    /// Returns the available units of all variants.
    pub fn available_units(&self) -> u64 {
        self.variants.iter().fold(0, |sum, variant| variant.available_units.saturating_add(sum))
    }
}

impl ProductTile {
    fn new(product: ShownProduct, prices: &[Money], offer: ShownOffer, basis: Option<PriceBasis>) -> Self {
        Self {
            id: product.id,
            path: product_path(&product.content.slug),
            price: prices.first().copied(),
            offer,
            basis,
            has_several_prices: prices.first() != prices.last(),
            is_gift_card: product.variants.iter().all(|variant| variant.handling.is_gift_card),
            available_units: product.available_units(),
            availability: product.availability(),
            rating: None,
            picture: product.content.media.into_iter().next(),
            title: product.content.title,
            slug: product.content.slug,
            fields: product.content.fields,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hidden_products_are_read_once_and_only_as_far_as_needed() {
        let id = |number: u8| Uid(number.into());
        let mut hidden = HiddenIds::new([8, 6, 4, 2].into_iter().map(id).map(Ok));
        for (number, is_hidden, read) in [(9, false, 1), (6, true, 2), (8, true, 2), (5, false, 3), (1, false, 4)] {
            assert_eq!((hidden.contains(id(number)).ok(), hidden.read.len()), (Some(is_hidden), read), "{number}");
        }
    }

    #[test]
    fn a_category_is_found_by_the_end_of_its_path_whatever_its_name_is() {
        let id = CategoryId::from(Uid::new(1_763_600_000_000, 7, 42));
        for (name, start) in [("Green tea", "/c/green-tea-"), ("茶", "/c/%E8%8C%B6-"), ("🍵", "/c/")] {
            let path = CategoryLink::new(id, Category::new(name.to_owned(), None), None).path();
            assert_eq!(path, format!("{start}{}", id.uid()));
            assert_eq!(CategoryLink::id_in(path.trim_start_matches("/c/")), Some(id));
        }
        assert_eq!(CategoryLink::id_in(&id.to_string()), Some(id));
        for bad in ["", "tea", "green-tea", "prd_01m7vzb9ad0000000100000005"] {
            assert_eq!(CategoryLink::id_in(bad), None, "{bad}");
        }
    }
}
