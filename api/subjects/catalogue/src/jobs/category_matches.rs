//! Keeps the matched categories of products current when a condition, a price or the time changes.
//!
//! Saving a product or its prices decides its matches, so this job only finds outdated products and saves
//! them again. It stores no position: a new leader checks all products.

use std::{collections::BTreeSet, time::Duration};

use agora_actors::{
    Job, ReadView, Shop,
    conditions::{CategoryConditions, VariantPrices},
};
use agora_api_base::{
    documents::own_writes::write_once,
    endpoint::disk_guard::check_room,
    pacer::Pacer,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Change, SkuEvent, SkuId, Uid,
    catalogue::{Category, PriceList, Product, ProductFields},
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    shop::GeneralSettings,
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{SEARCH_INTERVAL, STEP_TIMEOUT};

/// Maximum number of events that one step reads, and of the products of a pass.
const STEP_ITEMS_MAX: usize = 1_000;
/// Maximum number of concurrent writes. Orders in the same log entry wait for them.
const WRITES_MAX: usize = 16;
/// Interval between two steps of a dormant node. A sale can begin by time alone.
const DORMANT_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
struct MatchSearch {
    /// Index of the last log entry that was read.
    after: u64,
    /// Time from which all products must be checked again.
    due_ms: Option<i64>,
    /// The last checked product of a pass that is in progress.
    pass: Option<DocumentId<Product>>,
    has_more_events: bool,
    /// Time of the previous step.
    time_ms: i64,
    /// The SKUs whose sale may have changed. They do not wait for a pass, because promotions can depend on them.
    repriced: BTreeSet<SkuId>,
}

pub async fn follow(api: ApiState, job: Job) -> ApiResult<()> {
    let mut running = None;
    loop {
        if !is_used(&api.shop.read_local()?) {
            running = None;
            api.shop.cluster().pause(SEARCH_INTERVAL).await;
            continue;
        }

        let shop = api.shop.clone();
        let now_ms = job.log_time_ms();
        let after = shop.read_local()?.index();
        let mut search =
            running.unwrap_or(MatchSearch { after, due_ms: Some(now_ms), time_ms: now_ms, ..MatchSearch::default() });
        let step = api.shop.run_blocking(move || search.step(&shop, now_ms).map(|outdated| (search, outdated)));
        let (search, outdated) = step.await.map_err(Problem::storage)??;
        for products in outdated.chunks(WRITES_MAX) {
            save(&api, products).await?;
        }

        let is_behind = search.has_more_events || search.pass.is_some() || !search.repriced.is_empty();
        running = Some(search);
        if is_behind {
            sleep(Duration::from_millis(1)).await;
        } else {
            api.shop.cluster().pause_up_to(SEARCH_INTERVAL, DORMANT_INTERVAL).await;
        }
    }
}

fn is_used(rows: &ReadView) -> bool {
    rows.document_ids::<Category>(Category::CONDITIONAL, None, false).next().is_some()
        || rows.document_ids::<Product>(Product::MATCHED, None, false).next().is_some()
}

impl MatchSearch {
    /// Returns the outdated ones among the changed products and the next ones of a pass.
    fn step(&mut self, shop: &Shop, now_ms: i64) -> ApiResult<Vec<Uid>> {
        let rows = shop.read_local()?;
        let rules = shop.rules()?;

        // A pass is never restarted, so it finishes although the conditions keep changing.
        let begins = self.pass.is_none() && self.due_ms.is_some_and(|due_ms| due_ms <= now_ms);
        if begins {
            // The feed can show a change before apply has reported it.
            rules.categories.forget(rows.index());
        }
        let conditions = CategoryConditions::read(&rows, &rules, now_ms)?;
        if begins {
            self.due_ms = conditions.next_ageing_ms();
        }

        let reads_prices = conditions.reads_prices();
        let elapsed = self.time_ms + 1..=now_ms;
        self.time_ms = now_ms;
        for list in rules.pricing.set().price_lists.values().filter(|_| reads_prices) {
            if [list.starts_at, list.ends_at].into_iter().flatten().any(|edge| elapsed.contains(&edge.ms())) {
                self.repriced.extend(list.prices.iter().map(|price| price.sku_id));
            }
        }

        // The rules may be older than the latest events, so the SKUs of those are left to the next step.
        let repriced = Vec::from_iter(std::iter::from_fn(|| self.repriced.pop_first()).take(STEP_ITEMS_MAX));
        let mut ids = self.changed(&rows, reads_prices, now_ms)?;
        for sku in repriced {
            ids.extend(rows.product_of(sku)?.map(PrefixedId::uid));
        }
        if begins || self.pass.is_some() {
            let next = rows.document_ids::<Product>(ListKey::ALL, self.pass, true).take(STEP_ITEMS_MAX);
            let next = next.collect::<Result<Vec<_>, _>>()?;
            self.pass = next.get(STEP_ITEMS_MAX - 1).copied();
            ids.extend(next.into_iter().map(PrefixedId::uid));
        }

        let pacer = Pacer::new(shop);
        let mut outdated = Vec::new();
        for id in ids {
            let Some(mut product) = rows.content::<Product>(id)? else { continue };
            if conditions.update(id, &mut product, &VariantPrices::default())? {
                outdated.push(id);
            }
            pacer.rest();
        }
        Ok(outdated)
    }

    /// Reads the next events, and returns their products. One that can concern all makes a pass due.
    fn changed(&mut self, rows: &ReadView, reads_prices: bool, now_ms: i64) -> ApiResult<BTreeSet<Uid>> {
        let page = rows.feed_page(self.after, STEP_ITEMS_MAX)?;
        self.after = page.items.last().map_or(rows.index(), |last| last.index);
        self.has_more_events = page.more;

        let concerns_all = |kind: u16, id: Uid, index: u64| -> ApiResult<bool> {
            if kind != Category::KIND.number {
                return Ok(reads_prices && kind == GeneralSettings::KIND.number);
            }
            let before = rows.content_as_of::<Category>(id, index - 1)?;
            let after = rows.content_as_of::<Category>(id, index)?;
            let has_moved =
                before.as_ref().zip(after.as_ref()).is_some_and(|(old, new)| old.parent_id != new.parent_id);
            Ok(has_moved || before.and_then(|old| old.condition) != after.and_then(|new| new.condition))
        };
        let mut ids = BTreeSet::new();
        for item in &page.items {
            match &item.fact.change {
                Change::Sku(sku, SkuEvent::Changed { .. }) => ids.extend(rows.product_of(*sku)?.map(PrefixedId::uid)),
                Change::Document(id, event) if event.kind() == Product::KIND.number => ids.extend([*id]),
                Change::Document(id, event) if reads_prices && event.kind() == PriceList::KIND.number => {
                    for index in [item.index - 1, item.index] {
                        let list = rows.content_as_of::<PriceList>(*id, index)?;
                        self.repriced.extend(list.iter().flat_map(|list| &list.prices).map(|price| price.sku_id));
                    }
                }
                Change::Document(id, event) if concerns_all(event.kind(), *id, item.index)? => {
                    self.due_ms = Some(now_ms)
                }
                _ => {}
            }
        }
        Ok(ids)
    }
}

/// A product that is refused, because it has reached the maximum size, does not stop the others.
async fn save(api: &ApiState, products: &[Uid]) -> ApiResult<()> {
    check_room(api)?;
    let mut writes = JoinSet::new();
    for &id in products {
        let patch = DocumentRequest::patch::<Product>(id, &ProductFields::default());
        let request = write_once(api, patch.into());
        let shop = api.shop.clone();
        writes.spawn(async move { shop.submit(request, Instant::now() + STEP_TIMEOUT).await });
    }

    while let Some(written) = writes.join_next().await {
        written.map_err(Problem::storage)??;
    }
    Ok(())
}
