//! Replays the feed, and finds each price at which guests were offered a SKU.
//!
//! SKUs, products and rules are read as they were at each entry, so a replay that is late misses no
//! price. Only the limits of promotions, bundles and the settings are read as they are now. A flash
//! sale therefore counts until the replay finds it sold out, which can only lower a prior price.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use agora_actors::{
    FeedItem, ReadView, ShopRules,
    read::{PastError, ShopPast},
};
use agora_api_base::{
    kinds::{PriceCursor, PriceHistory},
    pacer::Pacer,
    response::problem::ApiResult,
    shared::prior_prices::PRICE_RULE_KINDS,
};
use agora_domain::{
    Change, DocumentEvent, SkuEvent, SkuId, Uid,
    catalogue::{Category, PriceList, Product},
    document::{DocumentBody, DocumentList, ListKey},
    id::PrefixedId,
    pricing::{Article, ArticleFacts, Availability, FlashSale, Promotion, TradeSettings},
    quota::QuotaKey,
    shop::GeneralSettings,
    stock::SkuPolicy,
    time::DAY_MS,
};

use super::guest_rules::{AffectedSkus, GuestRules, content_if};

const EVENTS_PER_READ: usize = 1_000;
/// Number of observed prices from which a step ends, so that they are stored.
const OBSERVED_MAX: usize = 50_000;
/// Number of events after which the position is stored even without a new price.
const SKIPPED_MAX: usize = 50_000;

/// The price of a SKU after a log entry and at a time.
pub struct ObservedPrice {
    pub history: Uid,
    pub sku: SkuId,
    /// `None` if the SKU is not offered.
    pub price_minor: Option<i64>,
    pub after: u64,
    pub time_ms: i64,
}

pub struct PriceReplay {
    pub cursor: PriceCursor,
    /// The prices that are not stored yet, oldest first.
    pub observed: Vec<ObservedPrice>,
    /// Whether readers or the next leader need the cursor.
    pub must_store: bool,
    rules: GuestRules,
    skipped: usize,
    pacer: Pacer,
}

impl PriceReplay {
    /// Continues at the stored cursor. The first replay begins twice the period ago, so that sales which
    /// are already running get their prior prices too.
    pub fn resume(rows: &ReadView, present: &ShopRules, days: u16, now_ms: i64, pacer: Pacer) -> ApiResult<Self> {
        let stored = match rows.content::<PriceCursor>(PriceCursor::id())? {
            Some(cursor) if rows.gap_after(cursor.after)?.is_none() => Some(cursor),
            _ => None,
        };
        let mut after = match &stored {
            Some(cursor) => cursor.after,
            None => rows.index_at(now_ms - 2 * i64::from(days) * DAY_MS)?.max(rows.archived_through()?),
        };

        // Rules that were deleted since are known only from their events.
        let mut rule_ids = BTreeSet::new();
        let mut events = rows.feed(after, EVENTS_PER_READ)?;
        while let Some(last) = events.last().map(|item| item.index) {
            for item in &events {
                if let Change::Document(id, event) = &item.fact.change {
                    rule_ids.extend(PRICE_RULE_KINDS.contains(&event.kind()).then_some((event.kind(), *id)));
                }
                // The state before an event of release 0.7 is not recorded.
                if stored.is_none() && item.fact.origin.is_none() {
                    after = item.index;
                }
            }
            events = rows.feed(last, EVENTS_PER_READ)?;
        }

        let rules = rules_after(rows, present, rule_ids, after)?;
        let is_first = stored.is_none();
        let cursor = match stored {
            Some(cursor) => cursor,
            None => {
                let began_ms = rows.time_at(after)?.unwrap_or(0);
                PriceCursor { began_ms, after, time_ms: began_ms, ..PriceCursor::default() }
            }
        };
        let mut replay = Self { cursor, observed: Vec::new(), must_store: false, rules, skipped: 0, pacer };
        if is_first {
            replay.observe(rows, present, AffectedSkus { is_all: true, ..AffectedSkus::default() })?;
        }
        Ok(replay)
    }

    /// Handles the next events. Returns whether it has reached `now_ms`, which was read before `rows`.
    pub fn step(&mut self, rows: &ReadView, present: &ShopRules, now_ms: i64) -> ApiResult<bool> {
        self.pacer.restart();
        let page = rows.feed_page(self.cursor.after, EVENTS_PER_READ)?;
        for entry in page.items.chunk_by(|a, b| a.index == b.index) {
            if self.pass_return(rows, present, entry[0].index)? || !self.pass_time(rows, present, entry[0].time_ms)? {
                return Ok(false);
            }
            self.cursor.after = entry[0].index;

            let mut affected = AffectedSkus::default();
            let mut is_relevant = false;
            for item in entry {
                is_relevant |= self.apply(rows, present, item, &mut affected)?;
            }
            self.skipped += entry.len();
            if is_relevant || self.skipped >= SKIPPED_MAX {
                self.observe(rows, present, affected)?;
            }
        }

        if page.more || self.pass_return(rows, present, rows.index())? || !self.pass_time(rows, present, now_ms)? {
            return Ok(false);
        }
        self.follow_limits(rows, present)?;
        Ok(true)
    }

    /// Goes back with the shop's time, if that has returned up to a log entry. Returns whether it has.
    fn pass_return(&mut self, rows: &ReadView, present: &ShopRules, index: u64) -> ApiResult<bool> {
        let passed = self.cursor.after + 1..=index;
        let Some(found) = rows.time_returns()?.0.iter().find(|one| passed.contains(&one.index)) else {
            return Ok(false);
        };
        self.cursor.after = found.index;
        self.cursor.time_ms = found.to_ms;
        self.cursor.began_ms = self.cursor.began_ms.min(found.to_ms);
        self.observe(rows, present, AffectedSkus { is_all: true, ..AffectedSkus::default() })?;
        Ok(true)
    }

    /// Lets rules begin and end up to a time. Returns false if prices must be stored first.
    fn pass_time(&mut self, rows: &ReadView, present: &ShopRules, until_ms: i64) -> ApiResult<bool> {
        while self.observed.len() < OBSERVED_MAX {
            let Some(boundary_ms) = self.cursor.boundary_ms.filter(|next_ms| *next_ms <= until_ms) else {
                self.cursor.time_ms = self.cursor.time_ms.max(until_ms);
                return Ok(true);
            };

            let mut affected = AffectedSkus::default();
            for (_, id) in self.rules.boundaries().filter(|(time_ms, _)| *time_ms == boundary_ms) {
                self.rules.add_covered(id, &mut affected);
            }
            self.cursor.time_ms = boundary_ms;
            self.observe(rows, present, affected)?;
        }
        Ok(false)
    }

    /// Returns whether an event is of a sort that can change prices.
    fn apply(
        &mut self,
        rows: &ReadView,
        present: &ShopRules,
        item: &FeedItem,
        affected: &mut AffectedSkus,
    ) -> ApiResult<bool> {
        if let Change::Sku(id, SkuEvent::Created { .. } | SkuEvent::Changed { .. }) = &item.fact.change {
            affected.named.insert(*id);
            return Ok(true);
        }
        let Change::Document(id, event) = &item.fact.change else { return Ok(false) };
        let kind = event.kind();
        let body = if let DocumentEvent::Written { body, .. } = event.as_ref() { Some(&**body) } else { None };

        if let Some(product) = content_if::<Product>(kind, body)? {
            affected.named.extend(product.variants.iter().map(|variant| variant.sku_id));
        } else if let Some(category) = content_if::<Category>(kind, body)? {
            let before = rows.content_as_of::<Category>(*id, item.index - 1)?;
            let has_moved = before.is_some_and(|before| before.parent_id != category.parent_id);
            affected.is_all |= has_moved && self.rules.offers.has_promotions();
        } else if kind == SkuPolicy::KIND.number {
            affected.named.insert(SkuId(*id));
        } else if kind == PriceList::KIND.number {
            self.rules.put_list(*id, content_if(kind, body)?, affected);
        } else if [Promotion::KIND.number, FlashSale::KIND.number].contains(&kind) {
            self.rules.add_covered(*id, affected);
            self.rules.put_offer(*id, content_if(kind, body)?, content_if(kind, body)?);
            self.rules.add_covered(*id, affected);
            self.rules.index_offers(present.pricing.set());
        } else if [TradeSettings::KIND.number, GeneralSettings::KIND.number].contains(&kind) {
            self.rules.index_offers(present.pricing.set());
            affected.is_all |= self.rules.offers.has_promotions();
        } else {
            return Ok(PRICE_RULE_KINDS.contains(&kind));
        }
        Ok(true)
    }

    /// Observes the promotions that have run out, or that cancelled orders have revived.
    fn follow_limits(&mut self, rows: &ReadView, present: &ShopRules) -> ApiResult<()> {
        let mut scarce = BTreeMap::new();
        let mut affected = AffectedSkus::default();
        for (quota, limit) in self.rules.offers.limits(self.cursor.time_ms) {
            let (QuotaKey::Uses(rule) | QuotaKey::Budget(rule)) = quota else { continue };
            let needed = if quota == QuotaKey::Budget(rule) { self.cursor.dearest_minor.unsigned_abs() } else { 1 };
            let used = Some(rows.quota_used(quota)?).filter(|used| limit.saturating_sub(*used) < needed);
            if used.unwrap_or(0) != self.used(quota) {
                self.rules.add_covered(rule, &mut affected);
            }
            scarce.extend(used.map(|used| (quota.id().to_string(), used)));
        }

        if scarce != self.cursor.scarce {
            self.cursor.scarce = scarce;
            self.observe(rows, present, affected)?;
        }
        Ok(())
    }

    /// Notes the prices that SKUs have at the cursor.
    fn observe(&mut self, rows: &ReadView, present: &ShopRules, mut affected: AffectedSkus) -> ApiResult<()> {
        let times = self.rules.boundaries().map(|(time_ms, _)| time_ms);
        self.cursor.boundary_ms = times.filter(|time_ms| *time_ms > self.cursor.time_ms).min();
        self.must_store = true;
        self.skipped = 0;

        let mut past = rows.past(self.cursor.after)?;
        if affected.is_all {
            for id in rows.document_ids::<Product>(ListKey::ALL, None, false) {
                self.observe_product(&mut past, present, id?.uid(), &mut affected)?;
            }
        }

        // Only promotions depend on the product of a SKU, and on the components of a bundle.
        let has_promotions = self.rules.offers.has_promotions();
        for (bundle, policy) in present.policies.iter().filter(|_| has_promotions) {
            if policy.bundle.iter().any(|part| affected.named.contains(&part.sku_id)) {
                affected.named.insert(*bundle);
            }
        }
        while let Some(&sku) = affected.named.first() {
            if has_promotions {
                for id in [rows.product_of(sku)?, rows.former_product_of(sku)?].into_iter().flatten() {
                    self.observe_product(&mut past, present, id.uid(), &mut affected)?;
                }
            }
            if affected.named.remove(&sku) {
                self.observe_sku(&mut past, present, sku, ArticleFacts::default())?;
            }
        }
        Ok(())
    }

    /// Observes the affected variants of a product, and removes them from `affected`.
    fn observe_product(
        &mut self,
        past: &mut ShopPast<'_>,
        present: &ShopRules,
        id: Uid,
        affected: &mut AffectedSkus,
    ) -> ApiResult<()> {
        let Some(product) = content_then::<Product>(past, id)? else { return Ok(()) };
        let mut categories = Vec::new();
        for own in &product.categories_at(self.cursor.time_ms) {
            let mut next = Some(own.uid());
            while let Some(id) = next.filter(|id| !categories.contains(id)) {
                categories.push(id);
                next = content_then::<Category>(past, id)?.and_then(|one| one.parent_id).map(PrefixedId::uid);
            }
        }

        for variant in &product.variants {
            if affected.named.remove(&variant.sku_id) || affected.is_all {
                let handling = variant.handling();
                let facts = ArticleFacts { categories: categories.clone(), handling, ..ArticleFacts::default() };
                self.observe_sku(past, present, variant.sku_id, facts)?;
            }
        }
        Ok(())
    }

    /// A SKU that is not for sale, or that has no price yet, is not offered.
    fn observe_sku(
        &mut self,
        past: &mut ShopPast<'_>,
        present: &ShopRules,
        sku: SkuId,
        mut facts: ArticleFacts,
    ) -> ApiResult<()> {
        self.pacer.rest();
        let Some(stored) = past.rows().sku(sku)? else { return Ok(()) };
        let then = match past.terms(&stored) {
            // The limit of work is meant for one request, not for a whole catalogue.
            Err(PastError::TooFar) => {
                *past = past.rows().past(past.index())?;
                past.terms(&stored)?
            }
            result => result?,
        };

        let PriceCursor { after, time_ms, .. } = self.cursor;
        let unoffered = ObservedPrice { history: PriceHistory::id_of(sku), sku, price_minor: None, after, time_ms };
        let Some(then) = then.filter(|then| then.terms.sellable && then.terms.price.minor > 0) else {
            self.observed.push(unoffered);
            return Ok(());
        };
        if present.policies.get(&sku).is_some_and(|policy| !policy.bundle.is_empty())
            && let Some(bundle) = past.rows().stored_article(sku)?
        {
            facts.components.clone_from(&bundle.facts.components);
        }

        let facts = Arc::new(facts);
        let listed = self.rules.list_price(sku, then.terms.price, time_ms);
        let unit = self.rules.offers.price((sku, listed), &facts.categories, || Arc::clone(&facts), &*self, time_ms);
        if unit.depends_on_budget {
            self.cursor.dearest_minor = self.cursor.dearest_minor.max(listed.minor);
        }

        self.observed.push(ObservedPrice { price_minor: Some(unit.price.minor), ..unoffered });
        Ok(())
    }
}

impl Availability for PriceReplay {
    fn used(&self, quota: QuotaKey) -> u64 {
        self.cursor.scarce.get(&quota.id().to_string()).copied().unwrap_or(0)
    }

    /// Gifts are decided after the price of a unit.
    fn gift(&self, _: SkuId, _: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        None
    }
}

/// Returns the rules after a log entry. `ids` has the kind and the id of those that have changed since.
fn rules_after(
    rows: &ReadView,
    present: &ShopRules,
    mut ids: BTreeSet<(u16, Uid)>,
    after: u64,
) -> ApiResult<GuestRules> {
    for kind in [PriceList::KIND.number, Promotion::KIND.number, FlashSale::KIND.number] {
        for id in rows.ids_in_list(DocumentList { kind, key: ListKey::ALL }, None, false) {
            ids.insert((kind, id?));
        }
    }

    let mut rules = GuestRules::new(present.pricing.set());
    for (kind, id) in ids {
        if kind == PriceList::KIND.number {
            rules.put_list(id, rows.content_as_of(id, after)?, &mut AffectedSkus::default());
        } else if kind == Promotion::KIND.number {
            rules.put_offer(id, rows.content_as_of(id, after)?, None);
        } else if kind == FlashSale::KIND.number {
            rules.put_offer(id, None, rows.content_as_of(id, after)?);
        }
    }
    rules.index_offers(present.pricing.set());
    Ok(rules)
}

/// Searches the audit trail only for a document that has changed since.
fn content_then<T: DocumentBody>(past: &ShopPast<'_>, id: Uid) -> ApiResult<Option<T>> {
    match past.rows().document_of_kind(T::KIND.number, id)? {
        Some(unchanged) if unchanged.index <= past.index() => Ok(Some(unchanged.read()?)),
        _ => Ok(past.rows().content_as_of(id, past.index())?),
    }
}
