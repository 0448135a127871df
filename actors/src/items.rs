//! What orders need to know about the product of a SKU, in the leader's memory.
//!
//! An order keeps the picture of each line, and its price can depend on categories, weight and tax
//! class. Reading the product would cost more than all the rest of the decision. So the item of each
//! SKU is found once, and again after its product or a category has changed. Orders do not wait for
//! such a change: it counts for those that are decided after it was applied.
//!
//! Invariant: what is in memory was read after the last change of the product was applied.

use std::{
    borrow::Borrow,
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use agora_domain::{
    Change, SkuId, Uid,
    catalogue::{Category, Handling, Product},
    document::DocumentBody,
    media::PictureHash,
    order::{Line, LinePictures},
    pricing::ArticleFacts,
};
use agora_storage::{Result, rows::Rows};
use parking_lot::RwLock;

use crate::{conditions::GoodsFacts, read::ReadView};

/// Maximum number of SKUs in memory. When there are more, all are removed.
const SKUS_MAX: usize = 100_000;

#[derive(Clone, Default)]
pub(crate) struct SkuItem {
    pub(crate) picture: Option<PictureHash>,
    pub(crate) facts: Arc<ArticleFacts>,
    pub(crate) goods: Arc<GoodsFacts>,
    pub(crate) extra_delivery_days: u16,
    /// The time of [`Product::next_matches`], and the item with these categories.
    pub(crate) next: Option<(i64, Arc<SkuItem>)>,
}

impl SkuItem {
    pub(crate) fn at(self, time_ms: i64) -> Self {
        match &self.next {
            Some((from_ms, next)) if *from_ms <= time_ms => Self::clone(next),
            _ => self,
        }
    }
}

#[derive(Default)]
pub(crate) struct SkuItems {
    known: RwLock<KnownItems>,
    has_met_handling: AtomicBool,
}

#[derive(Default)]
struct KnownItems {
    /// Nodes that do not lead learn nothing about changes, so each reign begins with an empty memory.
    reign: u64,
    /// Number of changes of the catalogue. What was read before the last one must not be remembered.
    changes: u64,
    items: HashMap<SkuId, SkuItem>,
    /// The SKUs in `items`, by their product; `None` for those without one.
    by_product: HashMap<Option<Uid>, Vec<SkuId>>,
}

impl SkuItems {
    /// Whether any item that was ever loaded has another handling than the default.
    pub(crate) fn has_met_handling(&self) -> bool {
        self.has_met_handling.load(Ordering::Acquire)
    }

    /// Returns the picture of each line, or `None` if no line has one.
    pub(crate) fn pictures(&self, reign: u64, lines: &[Line], rows: &dyn Rows) -> Result<Option<LinePictures>> {
        if let Some(known) = self.known.read().pictures(reign, lines) {
            return Ok(known);
        }
        let mut pictures = Vec::with_capacity(lines.len());
        for line in lines {
            pictures.push(self.get(reign, line.sku, || ReadView::of(rows))?.picture);
        }
        Ok(pictures.iter().any(Option::is_some).then(|| pictures.into()))
    }

    /// Returns the item of a SKU. If it is not in memory, `open` must return the current rows.
    pub(crate) fn get<V: Borrow<ReadView>>(
        &self,
        reign: u64,
        sku: SkuId,
        open: impl FnOnce() -> Result<V>,
    ) -> Result<SkuItem> {
        let changes = {
            let mut known = self.known.write();
            if reign > known.reign {
                *known = KnownItems { reign, ..KnownItems::default() };
            }
            if let Some(item) = known.items.get(&sku).filter(|_| reign == known.reign) {
                return Ok(item.clone());
            }
            known.changes
        };
        let view = open()?;
        let product = view.borrow().product_with(sku)?;
        let found = match &product {
            Some((id, product)) => read_items(view.borrow(), *id, product)?,
            None => vec![(sku, SkuItem { goods: GoodsFacts::without_product(sku), ..SkuItem::default() })],
        };
        if found.iter().any(|(_, item)| item.facts.handling != Handling::default()) {
            self.has_met_handling.store(true, Ordering::Release);
        }
        let item = found.iter().find(|(id, _)| *id == sku).map(|(_, item)| item.clone());
        let mut known = self.known.write();
        if (known.reign, known.changes) == (reign, changes) {
            known.remember(product.map(|(id, _)| id), found);
        }
        Ok(item.unwrap_or_default())
    }

    /// Forgets what a change of the catalogue may have changed. Called when it is in the rows.
    pub(crate) fn applied(&self, changes: &[Change]) {
        for change in changes {
            match change {
                Change::Document(id, event) if event.kind() == Product::KIND.number => self.known.write().forget(*id),
                Change::Document(_, event) if event.kind() == Category::KIND.number => self.known.write().forget_all(),
                _ => {}
            }
        }
    }
}

impl KnownItems {
    /// Returns `None` if the item of a line is not known.
    fn pictures(&self, reign: u64, lines: &[Line]) -> Option<Option<LinePictures>> {
        if reign != self.reign {
            return None;
        }
        let mut has_pictures = false;
        for line in lines {
            has_pictures |= self.items.get(&line.sku)?.picture.is_some();
        }
        let picture = |line: &Line| self.items.get(&line.sku)?.picture;
        Some(has_pictures.then(|| lines.iter().map(picture).collect()))
    }

    fn remember(&mut self, product: Option<Uid>, found: Vec<(SkuId, SkuItem)>) {
        if self.items.len() + found.len() > SKUS_MAX {
            self.forget_all();
        }
        for (sku, item) in found {
            if self.items.insert(sku, item).is_none() {
                self.by_product.entry(product).or_default().push(sku);
            }
        }
    }

    fn forget(&mut self, product: Uid) {
        self.changes += 1;
        // A SKU without a product may have got this one.
        for product in [Some(product), None] {
            for sku in self.by_product.remove(&product).unwrap_or_default() {
                self.items.remove(&sku);
            }
        }
    }

    fn forget_all(&mut self) {
        self.changes += 1;
        self.items.clear();
        self.by_product.clear();
    }
}

fn read_items(view: &ReadView, id: Uid, product: &Product) -> Result<Vec<(SkuId, SkuItem)>> {
    let mut items = items_of(product, &view.categories_of(id, product)?);
    let Some(from_ms) = product.next_matches.as_ref().map(|next| next.at.ms()) else { return Ok(items) };

    let later = items_of(product, &view.with_ancestors(&product.categories_at(from_ms))?);
    for ((_, item), (_, next)) in items.iter_mut().zip(later) {
        item.next = Some((from_ms, Arc::new(next)));
    }
    Ok(items)
}

/// Returns the items of all SKUs of a product.
fn items_of(product: &Product, categories: &[Uid]) -> Vec<(SkuId, SkuItem)> {
    let goods = GoodsFacts::of_variants(product, categories.to_vec());
    let items = product.variants.iter().zip(goods).map(|(variant, goods)| {
        let picture = product.picture_of(variant).and_then(PictureHash::parse);
        let weight_g = variant.weight_g.filter(|_| variant.needs_shipping()).unwrap_or(0);
        let facts = ArticleFacts {
            categories: categories.to_vec(),
            weight_g,
            tax_class: product.tax_class.clone(),
            components: Vec::new(),
            handling: variant.handling(),
        };
        let extra_delivery_days = product.extra_delivery_days.filter(|_| variant.needs_shipping()).unwrap_or(0);
        (variant.sku_id, SkuItem { picture, facts: Arc::new(facts), goods, extra_delivery_days, next: None })
    });
    items.collect()
}
