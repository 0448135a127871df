//! What pages show, read from this node's rows. Only this file knows how products are stored.
//!
//! Customers see products that are active and categories that are neither hidden nor below a hidden
//! one. A product stays visible when all its categories are hidden.

use std::{collections::BTreeSet, time::Duration};

use agora_actors::{Consistency, ListedVariant, ReadView, shown_prices};
use agora_api_base::{
    access::mail_links::announces_stock,
    response::problem::{ApiResult, Problem},
    shared::{redirects::redirect_target, settings::settings_in},
    state::ApiState,
};
use agora_api_providers::registry::{active_account, is_connected};
use agora_domain::{
    Currency, Document, Money, SELLING_LEVEL, SkuId, Uid,
    catalogue::{Category, CategoryStatus, Handling, Product, ProductPicture, ProductStatus, slug_of},
    document::{DocumentId, state::TREE_LEVELS_MAX},
    id::PrefixedId,
    order::PaymentMethod,
    payments::ProviderAccount,
    shop::GeneralSettings,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{
    offers::{GuestOffer, GuestOffers},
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
    rows: ReadView,
    pub settings: GeneralSettings,
    pub offers: GuestOffers,
    /// Without this, the storefront is only a catalogue.
    pub takes_orders: bool,
    pub announces_stock: bool,
}

/// A category that customers can see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CategoryLink {
    pub id: CategoryId,
    pub name: String,
}

impl CategoryLink {
    /// Returns the path of the category. It begins with the name for people and ends with the id, by
    /// which the category is found even after it was renamed.
    pub fn path(&self) -> String {
        let slug = slug_of(&self.name);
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
    pub path: String,
    pub picture: Option<ProductPicture>,
    /// The lowest of [`ShownProduct::prices`].
    pub price: Option<Money>,
    /// The offer of the variant with this price.
    pub offer: GuestOffer,
    pub has_several_prices: bool,
    /// Units of all variants that are for sale.
    pub available_units: u64,
}

/// A product with its variants.
pub struct ShownProduct {
    pub id: ProductId,
    pub content: Product,
    pub variants: Vec<ShownVariant>,
}

/// A SKU of a product. It has one value for each option of the product.
pub struct ShownVariant {
    pub sku_id: SkuId,
    pub options: Vec<String>,
    /// Hash of the picture that shows this variant.
    pub picture: Option<String>,
    /// Price of one unit for a guest.
    pub price: Money,
    pub offer: GuestOffer,
    /// 0 if the SKU is not for sale.
    pub available_units: u64,
    /// Whether an order would have to wait for stock.
    pub is_awaited: bool,
    pub is_for_sale: bool,
    pub handling: Handling,
}

impl ShownVariant {
    /// Returns the value of an option of the product, given by its position.
    pub fn value(&self, option: usize) -> &str {
        self.options.get(option).map_or("", String::as_str)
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

/// Returns the path of a product.
pub fn product_path(slug: &str) -> String {
    format!("/p/{}", encoded(slug))
}

impl StoreRows {
    /// # Errors
    /// 503 if this node cannot reach the others, so that its rows may be old.
    pub async fn recent_view(api: &ApiState) -> ApiResult<ReadView> {
        let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
        let consistency = Consistency::Bounded { max_staleness: ROWS_AGE_MAX };
        Ok(api.shop.read(consistency, None, deadline).await?)
    }

    /// Blocks, because the first call after a change of the rules indexes all price lists.
    pub fn new(api: &ApiState, rows: ReadView) -> ApiResult<Self> {
        let settings = settings_in(&rows, &api.shop)?;
        let offers = GuestOffers::new(&api.shop, &rows)?;
        let takes_orders =
            offers.rules.checkout.public_checkout && api.shop.cluster().journal().feature_level() >= SELLING_LEVEL;
        let announces_stock = announces_stock(api, &rows)?;
        Ok(Self { rows, settings, offers, takes_orders, announces_stock })
    }

    /// Returns the names of the methods with which a buyer can pay on the page of an order.
    pub fn instant_payment_methods(&self) -> ApiResult<Vec<&'static str>> {
        let mut names = Vec::new();
        for &method in &self.offers.rules.checkout.payment_methods {
            if (method == PaymentMethod::Balance || method.lane().is_some()) && is_connected(&self.rows, method)? {
                names.push(method.as_str());
            }
        }
        Ok(names)
    }

    /// Returns the options of the active accounts, by provider.
    pub fn payment_options(&self) -> ApiResult<Value> {
        let mut options = json!({});
        for method in PaymentMethod::ALL.into_iter().filter(|method| method.needs_account()) {
            let Some(document) = active_account(&self.rows, method)? else { continue };
            options[method.as_str()] = json!(document.read::<ProviderAccount>()?.options);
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
        let (mut path, mut next) = (Vec::new(), Some(id));
        while let Some(id) = next {
            let category = self.category(id)?.filter(|category| category.status == CategoryStatus::Active);
            let Some(category) = category.filter(|_| path.len() < TREE_LEVELS_MAX) else { return Ok(None) };
            path.push(CategoryLink { id, name: category.name });
            next = category.parent_id;
        }
        path.reverse();
        Ok(Some(path))
    }

    /// Returns the visible categories directly below another one, or at the top.
    pub fn categories_below(&self, parent: Option<CategoryId>) -> ApiResult<Vec<CategoryLink>> {
        let ids = self.rows.document_ids::<Category>(Category::below(parent), None, false);
        let mut links = Vec::new();
        for id in ids.take(SIBLINGS_READ_MAX) {
            let id = id?;
            if links.len() == SIBLINGS_MAX {
                break;
            }
            let category = self.category(id)?.filter(|category| category.status == CategoryStatus::Active);
            links.extend(category.map(|category| CategoryLink { id, name: category.name }));
        }
        Ok(links)
    }

    /// Returns a category and the visible ones below it.
    pub fn subtree(&self, root: CategoryId) -> ApiResult<Vec<CategoryId>> {
        let (mut all, mut at) = (vec![root], 0);
        while at < all.len() && all.len() < SUBTREE_MAX {
            all.extend(self.categories_below(Some(all[at]))?.iter().map(|link| link.id));
            at += 1;
        }
        Ok(all)
    }

    /// Returns the newest products, or those in a category and below it, after the product `after`;
    /// and whether there are more.
    pub fn newest(
        &self,
        category: Option<CategoryId>,
        after: Option<ProductId>,
        limit: usize,
    ) -> ApiResult<(Vec<ProductTile>, bool)> {
        let lists = match category {
            Some(category) => self.subtree(category)?.into_iter().map(Some).collect(),
            None => vec![None],
        };
        let (mut ids, mut hidden) = (BTreeSet::new(), self.hidden_ids(after));
        for category in lists {
            ids.extend(self.listed_ids(category, after, limit + 1, &mut hidden)?.into_iter().map(PrefixedId::uid));
            while ids.len() > limit + 1 {
                ids.pop_first();
            }
        }
        let has_more = ids.len() > limit;
        Ok((self.tiles(ids.into_iter().rev().take(limit))?, has_more))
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
        let mut tiles = Vec::new();
        for id in ids {
            let document = self.rows.document::<Product>(id.into())?;
            let product = document.map(|document| self.shown(&document)).transpose()?.flatten();
            let Some(product) = product.filter(|product| !product.content.hidden) else { continue };
            let prices = product.prices(self.settings.currency);
            let cheapest = product.variants.iter().filter(|one| one.is_for_sale && Some(&one.price) == prices.first());
            let offer = match cheapest.min_by_key(|variant| variant.available_units == 0) {
                Some(variant) => self.explained(variant)?,
                None => GuestOffer::default(),
            };
            tiles.push(ProductTile::new(product, &prices, offer));
        }
        Ok(tiles)
    }

    /// Returns an active product by the name or the id in its address, or by a name that it once had.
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
        let mut product = document.map(|document| self.shown(&document)).transpose()?.flatten();
        for variant in product.iter_mut().flat_map(|product| &mut product.variants).filter(|one| one.is_for_sale) {
            variant.offer = self.explained(variant)?;
        }
        Ok(product)
    }

    fn explained(&self, variant: &ShownVariant) -> ApiResult<GuestOffer> {
        Ok(self.offers.explain(&self.rows, variant.sku_id, variant.price)?.unwrap_or_default())
    }

    /// Returns an active product, still without the reasons for its prices.
    fn shown(&self, document: &Document) -> ApiResult<Option<ShownProduct>> {
        let content: Product = document.read()?;
        if content.status != ProductStatus::Active {
            return Ok(None);
        }
        let categories = self.offers.pricing.categories(&self.rows, &content)?;
        let mut variants = Vec::with_capacity(content.variants.len());
        for variant in &content.variants {
            let Some(sku) = self.rows.sku(variant.sku_id)? else { continue };
            let offer = self.offers.pricing.offer(&self.rows, &ListedVariant::new(variant, &sku), &categories)?;
            variants.push(ShownVariant {
                sku_id: sku.id,
                options: variant.options.clone(),
                picture: variant.picture.clone(),
                price: offer.unit.price,
                offer: GuestOffer::default(),
                available_units: offer.units,
                is_awaited: offer.is_awaited,
                is_for_sale: offer.is_for_sale,
                handling: variant.handling(),
            });
        }
        Ok(Some(ShownProduct { id: document.id.into(), content, variants }))
    }

    /// Returns the ids of listed products after the product `after`, newest first.
    pub fn product_ids(&self, after: Option<ProductId>, limit: usize) -> ApiResult<Vec<ProductId>> {
        self.listed_ids(None, after, limit, &mut self.hidden_ids(after))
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

    /// Returns the available units of all variants.
    pub fn available_units(&self) -> u64 {
        self.variants.iter().fold(0, |sum, variant| variant.available_units.saturating_add(sum))
    }
}

impl ProductTile {
    fn new(product: ShownProduct, prices: &[Money], offer: GuestOffer) -> Self {
        Self {
            id: product.id,
            path: product_path(&product.content.slug),
            price: prices.first().copied(),
            offer,
            has_several_prices: prices.first() != prices.last(),
            available_units: product.available_units(),
            picture: product.content.media.into_iter().next(),
            title: product.content.title,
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
            let path = CategoryLink { id, name: name.to_owned() }.path();
            assert_eq!(path, format!("{start}{}", id.uid()));
            assert_eq!(CategoryLink::id_in(path.trim_start_matches("/c/")), Some(id));
        }
        assert_eq!(CategoryLink::id_in(&id.to_string()), Some(id));
        for bad in ["", "tea", "green-tea", "prd_01m7vzb9ad0000000100000005"] {
            assert_eq!(CategoryLink::id_in(bad), None, "{bad}");
        }
    }
}
