//! The dimensions of facts, and the selection of rows by them: filters, scopes and drilled cells.

use std::{
    hash::{Hash, Hasher},
    sync::Arc,
};

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Currency, SkuId, Uid,
    catalogue::Product,
    id::PrefixedId,
    people::ReportScope,
    pricing::{TaxBasis, place_codes},
};
use agora_facts::{
    FactColumns, FactDetail, FactRow, OrderKeys, SalesChannel,
    groups::{DIGEST_MIXER, FactSide},
};
use agora_views::id_hash::IdMap;
use serde::{Deserialize, Serialize};

use super::known_places::{KnownPlaces, SkuPlace};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReportDimension {
    Category,
    Product,
    Sku,
    Promotion,
    CouponBatch,
    Agent,
    Provider,
    Region,
    Channel,
    CustomerType,
    TaxRate,
    TaxStatus,
    TaxPlace,
    TaxCategory,
    TaxReason,
}

impl ReportDimension {
    /// Returns whether the rows of one order can be in different groups.
    pub fn divides_orders(self) -> bool {
        matches!(self, Self::Category | Self::Product | Self::Sku | Self::Promotion | Self::TaxRate | Self::TaxStatus)
            || matches!(self, Self::TaxPlace | Self::TaxCategory | Self::TaxReason)
    }

    /// Returns whether one row can be in several groups.
    pub fn overlaps(self) -> bool {
        matches!(self, Self::Promotion | Self::CouponBatch)
    }

    /// Returns whether [`RowSelection::admits`] decides about it.
    pub(super) fn is_sifted(self) -> bool {
        matches!(self, Self::Region | Self::Agent)
    }

    pub(super) fn side(self) -> FactSide {
        if matches!(self, Self::Category | Self::Product | Self::Sku) { FactSide::Goods } else { FactSide::Keys }
    }

    /// Returns the columns on which its keys depend.
    pub(super) fn columns(self) -> FactColumns {
        match self {
            Self::Category | Self::Product | Self::Sku => FactColumns::GOODS,
            Self::Promotion => FactColumns::PROMOTIONS,
            Self::CouponBatch => FactColumns::COUPON_BATCHES,
            Self::Agent => FactColumns::AGENT,
            Self::Provider => FactColumns::PROVIDER,
            Self::Region => FactColumns::REGION,
            Self::Channel => FactColumns::CHANNEL,
            Self::CustomerType => FactColumns::BUYER,
            Self::TaxRate | Self::TaxStatus => FactColumns::TAX_RATE,
            Self::TaxPlace | Self::TaxCategory | Self::TaxReason => FactColumns::TAX_BASIS,
        }
    }
}

/// A value of a dimension.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum GroupKey {
    Id(Uid),
    /// A provider, a region, or the place, category or reason of a tax.
    Code(Arc<str>),
    /// A tax rate in ppm, the number of a channel, or 1 for returning buyers and taxed rows and 0 for others.
    Number(u32),
    /// The row has no value, such as a SKU without a product.
    #[default]
    Missing,
    /// The category, product and SKU of shipping, and its promotion if it has none.
    Shipping,
}

impl GroupKey {
    fn digest(&self) -> u64 {
        let mix = |digest: u64, part: u64| (digest.rotate_left(23) ^ part).wrapping_mul(DIGEST_MIXER);
        match self {
            Self::Id(id) => mix(mix(1, (id.0 >> 64) as u64), id.0 as u64),
            Self::Code(code) => code.bytes().map(u64::from).fold(2, mix),
            Self::Number(number) => mix(mix(3, 0), u64::from(*number)),
            Self::Missing => 4,
            Self::Shipping => 5,
        }
    }

    /// Returns a hash of a group's keys that is the same on all nodes, and shorter in a token.
    pub fn digest_of(keys: &[Self]) -> u64 {
        keys.iter().fold(0, |digest, key| (digest.rotate_left(29) ^ key.digest()).wrapping_mul(DIGEST_MIXER))
    }

    /// Returns the share of the goods in a group of `dimensions`.
    pub fn goods_share(dimensions: &[ReportDimension], keys: &[Self; 2]) -> u64 {
        let is_goods = |at: usize| dimensions.get(at).is_some_and(|it| it.side() == FactSide::Goods);
        Self::share_of(FactSide::Goods, &[0, 1].map(|at| if is_goods(at) { keys[at].clone() } else { Self::Missing }))
    }

    /// Returns the share of one side, from which `group_digest` calculates [`Self::digest_of`]. The keys
    /// of the other side must be missing.
    pub(super) fn share_of(side: FactSide, keys: &[Self; 2]) -> u64 {
        let unmixed = |keys: &[Self; 2]| Self::digest_of(&keys[..1]).rotate_left(29) ^ keys[1].digest();
        match side {
            FactSide::Keys => unmixed(keys),
            // In each dimension, one of the two sides has added a missing key. This cancels them.
            FactSide::Goods => unmixed(keys) ^ unmixed(&[Self::Missing, Self::Missing]),
        }
    }
}

impl Hash for GroupKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.digest().rotate_left(32));
    }
}

/// Conditions that a row must all meet. The default selects every row.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RowSelection {
    /// Rows without a currency pass.
    pub currency: Option<Currency>,
    pub without_mock: bool,
    /// The row has one of the keys. A category includes those below it, and a country its regions.
    pub within: Vec<(ReportDimension, Vec<GroupKey>)>,
    /// The row has exactly this key.
    pub exactly: Vec<(ReportDimension, GroupKey)>,
    /// The row is in a group of these dimensions whose [`GroupKey::digest_of`] is not in the sorted list.
    pub rest: Option<(Vec<ReportDimension>, Vec<u64>)>,
    /// Only sales from this shop's stock: no past orders and no uncounted goods. Bundles are split.
    pub is_from_stock: bool,
}

impl RowSelection {
    pub fn of_scope(scope: &ReportScope) -> Self {
        let ids = |ids: &[Uid]| ids.iter().copied().map(GroupKey::Id).collect::<Vec<_>>();
        let regions = scope.regions.iter().map(|region| GroupKey::Code(region.as_str().into())).collect();
        let mut within = vec![
            (ReportDimension::Category, ids(&scope.category_ids)),
            (ReportDimension::Region, regions),
            (ReportDimension::Agent, ids(&scope.agent_ids)),
        ];
        within.retain(|(_, keys)| !keys.is_empty());
        Self { within, ..Self::default() }
    }

    /// Returns the selection with one more key.
    pub fn with(mut self, dimension: ReportDimension, key: GroupKey) -> Self {
        self.exactly.push((dimension, key));
        self
    }

    pub(super) fn and(&self, scope: &Self) -> Self {
        let mut both = self.clone();
        both.within.extend_from_slice(&scope.within);
        both
    }

    /// Returns whether a region and an agent meet the conditions `within` and `exactly` on them.
    pub(super) fn admits(&self, region: Option<&Arc<str>>, agent: Option<Uid>) -> bool {
        let has = |dimension: ReportDimension, keys: &[GroupKey]| match dimension {
            ReportDimension::Region => keys.contains(&region.cloned().map(GroupKey::Code).unwrap_or_default()),
            ReportDimension::Agent => keys.contains(&agent.map(GroupKey::Id).unwrap_or_default()),
            _ => true,
        };
        let lies_in = |keys: &[GroupKey]| {
            let Some(region) = region.map(|region| &**region) else { return false };
            let country = region.split_once('-').map(|(country, _)| country);
            place_codes(country.unwrap_or(region), country.map(|_| region))
                .any(|place| keys.iter().any(|key| matches!(key, GroupKey::Code(code) if **code == *place)))
        };
        self.exactly.iter().all(|it| has(it.0, std::slice::from_ref(&it.1)))
            && self.within.iter().all(|it| has(it.0, &it.1) || (it.0 == ReportDimension::Region && lies_in(&it.1)))
    }

    /// Returns whether no dimension is restricted.
    pub fn is_empty(&self) -> bool {
        self.dimensions().next().is_none()
    }

    pub fn dimensions(&self) -> impl Iterator<Item = ReportDimension> {
        let (within, exactly) = (self.within.iter().map(|it| it.0), self.exactly.iter().map(|it| it.0));
        let all = within.chain(exactly).chain(self.rest.iter().flat_map(|rest| rest.0.iter().copied()));
        all.chain(self.is_from_stock.then_some(ReportDimension::Sku))
    }
}

/// Finds the present product of SKUs, and its categories.
pub struct SkuPlaces<'a> {
    rows: &'a ReadView,
    known: KnownPlaces,
    /// Each category with those above it.
    paths: IdMap<Uid, Vec<Uid>>,
    /// The categories of the filter, and those of the scope.
    selected: Vec<Vec<GroupKey>>,
}

impl<'a> SkuPlaces<'a> {
    /// Returns the product and the category of a SKU.
    pub fn place(&mut self, sku: SkuId) -> ApiResult<SkuPlace> {
        if let Some(place) = self.known.get(sku) {
            return Ok(place);
        }
        let id = self.rows.product_of(sku)?.or(self.rows.former_product_of(sku)?).map(PrefixedId::uid);
        let product = id.map_or(Ok(None), |id| self.rows.content::<Product>(id))?;
        let categories = product.as_ref().map(Product::all_categories).unwrap_or_default();
        let category = categories.first().map(|first| first.uid());
        let others = categories.get(1..).filter(|ids| !ids.is_empty());
        let other_categories = others.map(|ids| ids.iter().map(|id| id.uid()).collect());
        let mut place = SkuPlace {
            product: id.filter(|_| product.is_some()),
            category,
            other_categories,
            is_variant: false,
            counts_stock: true,
        };
        for variant in product.iter().flat_map(|product| &product.variants) {
            let sibling = SkuPlace { is_variant: true, counts_stock: variant.counts_stock(), ..place.clone() };
            self.known.add(variant.sku_id, sibling.clone());
            if variant.sku_id == sku {
                place = sibling;
            }
        }
        self.known.add(sku, place.clone());
        Ok(place)
    }

    /// Returns the one category for which a SKU counts, so that groups add up: its product's first among the
    /// selected ones. The scope goes before the filter.
    pub fn category(&mut self, sku: SkuId) -> ApiResult<Option<Uid>> {
        let place = self.place(sku)?;
        let Some(others) = place.other_categories.filter(|_| !self.selected.is_empty()) else {
            return Ok(place.category);
        };

        for skipped in 0..self.selected.len() {
            for &category in place.category.iter().chain(others.iter()) {
                let path = path_of(&mut self.paths, self.rows, category)?;
                if self.selected[skipped..].iter().all(|keys| lies_below(path, keys)) {
                    return Ok(Some(category));
                }
            }
        }
        Ok(place.category)
    }

    /// Returns whether any category of a SKU is one of `keys`, or below one.
    fn is_within(&mut self, sku: SkuId, keys: &[GroupKey]) -> ApiResult<bool> {
        let place = self.place(sku)?;
        for &category in place.category.iter().chain(place.other_categories.as_deref().unwrap_or_default()) {
            if lies_below(path_of(&mut self.paths, self.rows, category)?, keys) {
                return Ok(true);
            }
        }
        Ok(place.category.is_none() && keys.contains(&GroupKey::Missing))
    }

    fn is_from_stock(&mut self, row: &FactRow) -> ApiResult<bool> {
        let Some(sku) = row.sku.filter(|_| row.order_keys.channel != SalesChannel::Imported) else { return Ok(false) };
        Ok(self.place(sku)?.counts_stock)
    }

    /// Returns the number of a row's keys in a dimension, which is at least 1.
    fn count(dimension: ReportDimension, row: &FactRow) -> usize {
        match dimension {
            ReportDimension::Promotion => row.line_keys.promotions.len().max(1),
            ReportDimension::CouponBatch => row.line_keys.coupon_batches.len().max(1),
            _ => 1,
        }
    }

    fn key(&mut self, dimension: ReportDimension, row: &FactRow, at: usize) -> ApiResult<GroupKey> {
        use ReportDimension::{Category, Product, Sku};
        let (order, line) = (&row.order_keys, &row.line_keys);
        let key = match (dimension, row.sku) {
            (Category | Product | Sku, None) => line.is_shipping.then_some(GroupKey::Shipping),
            (Category, Some(sku)) => self.category(sku)?.map(GroupKey::Id),
            (Product, Some(sku)) => self.place(sku)?.product.map(GroupKey::Id),
            (Sku, Some(sku)) => Some(GroupKey::Id(sku.0)),
            (ReportDimension::Promotion, _) if line.is_shipping && line.promotions.is_empty() => {
                Some(GroupKey::Shipping)
            }
            (ReportDimension::Promotion, _) => line.promotions.get(at).copied().map(GroupKey::Id),
            (ReportDimension::CouponBatch, _) => line.coupon_batches.get(at).copied().map(GroupKey::Id),
            (ReportDimension::Agent, _) => order.agent.map(GroupKey::Id),
            (ReportDimension::Provider, _) => order.provider.clone().map(GroupKey::Code),
            (ReportDimension::Region, _) => order.region.clone().map(GroupKey::Code),
            (ReportDimension::Channel, _) => Some(GroupKey::Number(order.channel as u32)),
            (ReportDimension::CustomerType, _) if order.is_unknown_buyer => None,
            (ReportDimension::CustomerType, _) => Some(GroupKey::Number(order.is_returning.into())),
            (ReportDimension::TaxRate, _) => line.tax_ppm.map(GroupKey::Number),
            (ReportDimension::TaxStatus, _) => line.tax_ppm.map(|ppm| GroupKey::Number(u32::from(ppm > 0))),
            (ReportDimension::TaxPlace, _) => line.tax_place.clone().map(GroupKey::Code),
            (ReportDimension::TaxCategory, _) => {
                let basis = line.tax_reason.zip(line.tax_ppm).map(|(reason, ppm)| TaxBasis::new(reason, "", ppm));
                basis.map(|basis| GroupKey::Code(basis.category.as_str().into()))
            }
            (ReportDimension::TaxReason, _) => line.tax_reason.map(|reason| GroupKey::Code(reason.as_str().into())),
        };
        Ok(key.unwrap_or_default())
    }

    /// Replaces the content of `groups` with the keys of each group of a row, in up to two dimensions.
    pub fn groups(
        &mut self,
        dimensions: &[ReportDimension],
        row: &FactRow,
        groups: &mut Vec<[GroupKey; 2]>,
    ) -> ApiResult<()> {
        groups.clear();
        self.add_groups([0, 1].map(|at| dimensions.get(at).copied()), row, groups)
    }

    fn add_groups(
        &mut self,
        dimensions: [Option<ReportDimension>; 2],
        row: &FactRow,
        groups: &mut Vec<[GroupKey; 2]>,
    ) -> ApiResult<()> {
        let count = |at: usize| dimensions[at].map_or(1, |dimension| Self::count(dimension, row));
        for first in 0..count(0) {
            for second in 0..count(1) {
                let mut keys = [GroupKey::Missing, GroupKey::Missing];
                for ((key, dimension), at) in keys.iter_mut().zip(dimensions).zip([first, second]) {
                    if let Some(dimension) = dimension {
                        *key = self.key(dimension, row, at)?;
                    }
                }
                groups.push(keys);
            }
        }
        Ok(())
    }

    /// Returns the groups of a row with the keys of one side only. Its goods are in one group.
    pub(super) fn side_groups(
        &mut self,
        side: FactSide,
        dimensions: &[ReportDimension],
        row: &FactRow,
    ) -> ApiResult<Vec<[GroupKey; 2]>> {
        let own = [0, 1].map(|at| dimensions.get(at).copied().filter(|dimension| dimension.side() == side));
        let mut groups = Vec::with_capacity(1);
        self.add_groups(own, row, &mut groups)?;
        Ok(groups)
    }

    fn has(&mut self, row: &FactRow, dimension: ReportDimension, keys: &[GroupKey], is_exact: bool) -> ApiResult<bool> {
        if let Some(sku) = row.sku.filter(|_| dimension == ReportDimension::Category && !is_exact) {
            return self.is_within(sku, keys);
        }
        for at in 0..Self::count(dimension, row) {
            if keys.contains(&self.key(dimension, row, at)?) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn path_of<'a>(paths: &'a mut IdMap<Uid, Vec<Uid>>, rows: &ReadView, category: Uid) -> ApiResult<&'a [Uid]> {
    let path = paths.entry(category).or_default();
    if path.is_empty() {
        *path = rows.with_ancestors(&[category.into()])?;
    }
    Ok(path.as_slice())
}

fn lies_below(path: &[Uid], keys: &[GroupKey]) -> bool {
    path.iter().any(|above| keys.contains(&GroupKey::Id(*above)))
}

/// Applies a selection to rows.
pub struct RowFilter<'a> {
    pub places: SkuPlaces<'a>,
    pub(super) selection: RowSelection,
    groups: Vec<[GroupKey; 2]>,
    /// The last region and agent, and whether they were admitted. Neighbouring rows often share them.
    tested: Option<(Option<Arc<str>>, Option<Uid>, bool)>,
}

impl<'a> RowFilter<'a> {
    pub(super) fn new(rows: &'a ReadView, known: KnownPlaces, selection: RowSelection) -> Self {
        let of_categories = selection.within.iter().filter(|(dimension, _)| *dimension == ReportDimension::Category);
        let selected = of_categories.map(|(_, keys)| keys.clone()).collect();
        let places = SkuPlaces { rows, known, paths: IdMap::default(), selected };
        Self { places, selection, groups: Vec::new(), tested: None }
    }

    /// Returns whether the filter can accept only some rows of an order.
    pub fn divides_orders(&self) -> bool {
        self.selection.dimensions().any(ReportDimension::divides_orders)
    }

    /// Returns the least detail that serves this filter and a reader who needs `needed`. A reader
    /// who needs `Totals` may use the provider and `is_returning`.
    pub fn detail(&self, needed: FactDetail) -> FactDetail {
        match needed {
            FactDetail::Totals => self.detail_with(&[ReportDimension::Provider]),
            FactDetail::Keys => self.detail_with(&[ReportDimension::Region]),
            FactDetail::Skus => self.detail_with(&[ReportDimension::Sku]),
            FactDetail::SkusAndKeys | FactDetail::Rows => needed,
        }
    }

    /// Returns the least detail that serves this filter and a grouping by `dimensions`.
    pub fn detail_with(&self, dimensions: &[ReportDimension]) -> FactDetail {
        use ReportDimension::{Category, Channel, CustomerType, Product, Provider, Sku};
        let all = || self.selection.dimensions().chain(dimensions.iter().copied());
        if all().all(|it| matches!(it, Channel | Provider | CustomerType)) {
            FactDetail::Totals
        } else if all().all(|it| matches!(it, Channel | Category | Product | Sku)) {
            FactDetail::Skus
        } else if all().any(|it| matches!(it, Category | Product | Sku)) {
            FactDetail::SkusAndKeys
        } else {
            FactDetail::Keys
        }
    }

    pub fn accepts(&mut self, row: &FactRow) -> ApiResult<bool> {
        let is_accepted = self.accepts_side(FactSide::Keys, row)?
            && self.accepts_side(FactSide::Goods, row)?
            && (!self.selection.is_from_stock || self.places.is_from_stock(row)?);
        if !is_accepted {
            return Ok(false);
        }

        let Some((dimensions, listed)) = &self.selection.rest else { return Ok(true) };
        self.places.groups(dimensions, row, &mut self.groups)?;
        Ok(self.groups.iter().any(|keys| listed.binary_search(&GroupKey::digest_of(keys)).is_err()))
    }

    /// Tests the conditions on one side. `rest` and `is_from_stock` depend on both, and are not among them.
    pub(super) fn accepts_side(&mut self, side: FactSide, row: &FactRow) -> ApiResult<bool> {
        if side == FactSide::Keys && !self.accepts_order(&row.order_keys) {
            return Ok(false);
        }

        let is_tested = |dimension: ReportDimension| dimension.side() == side && !dimension.is_sifted();
        for (dimension, key) in self.selection.exactly.iter().filter(|it| is_tested(it.0)) {
            if !self.places.has(row, *dimension, std::slice::from_ref(key), true)? {
                return Ok(false);
            }
        }
        for (dimension, keys) in self.selection.within.iter().filter(|it| is_tested(it.0)) {
            if !self.places.has(row, *dimension, keys, false)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Tests the currency, the mock, the region and the agent.
    fn accepts_order(&mut self, keys: &OrderKeys) -> bool {
        let selection = &self.selection;
        let is_other = selection.currency.zip(keys.currency).is_some_and(|(wanted, own)| wanted != own);
        if is_other || (selection.without_mock && keys.provider.as_deref() == Some("mock")) {
            return false;
        }
        if self.tested.as_ref().is_none_or(|last| last.0 != keys.region || last.1 != keys.agent) {
            self.tested = Some((keys.region.clone(), keys.agent, selection.admits(keys.region.as_ref(), keys.agent)));
        }
        matches!(self.tested, Some((.., true)))
    }
}
