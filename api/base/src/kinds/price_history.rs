//! The prices at which guests were offered each SKU, as far as a prior price can depend on them.
//!
//! SKUs that were created together share a document, so a sale on a whole catalogue needs few writes.

use std::collections::BTreeMap;

use agora_domain::{
    SkuId, Uid,
    document::{CodedRefusal, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    people::{AuditTopic, Permission},
    shop::PRIOR_PRICE_DAYS_MAX,
    time::DAY_MS,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The bits of an id that have its epoch and its sequence number, without the last six. At most 64
/// ids agree in them.
const GROUP_BITS: u128 = (1 << 80) - 64;
/// Maximum number of earlier prices of a SKU.
const EARLIER_MAX: usize = 48;
/// Maximum age of a price that continues when a mistake which has interrupted it is dismissed, in days.
const RESUMED_DAYS_MAX: u16 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct EarlierPrice {
    /// In minor units.
    price_minor: i64,
    /// Unix time at which it ended, in milliseconds, plus the later pauses of the SKU.
    until_ms: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SkuHistory {
    /// The latest price for a guest, in minor units.
    pub price_minor: i64,
    /// Unix time at which it began, in milliseconds.
    pub since_ms: i64,
    /// The earlier prices, each with its last end, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier: Vec<EarlierPrice>,
    /// Unix time since which the SKU is not offered, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    paused_at_ms: Option<i64>,
    /// The length of the finished pauses at the latest price, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pauses_ms: Option<i64>,
}

impl SkuHistory {
    /// Returns the start of the period of `days` before the latest price.
    pub fn period_start_ms(&self, days: u16) -> i64 {
        self.since_ms - i64::from(days) * DAY_MS
    }

    /// Returns the lowest price of the `days` before the latest one. `None` if it has never changed.
    pub fn prior_minor(&self, days: u16) -> Option<i64> {
        self.earlier.iter().filter(|one| one.until_ms > self.period_start_ms(days)).map(|one| one.price_minor).min()
    }

    /// Returns false if there is no such earlier price.
    fn dismiss(&mut self, price_minor: i64) -> bool {
        let Some(at) = self.earlier.iter().position(|one| one.price_minor == price_minor) else { return false };
        self.earlier.remove(at);

        if let [.., before, interrupted] = self.earlier[..]
            && interrupted.price_minor == self.price_minor
            && before.until_ms > self.period_start_ms(RESUMED_DAYS_MAX)
        {
            self.since_ms = before.until_ms;
            self.earlier.pop();
        }
        true
    }

    /// Lets what has happened after a time count at that time.
    fn end_at(&mut self, time_ms: i64) {
        let ends = self.earlier.iter_mut().map(|one| &mut one.until_ms);
        for own_ms in ends.chain([&mut self.since_ms]).chain(&mut self.paused_at_ms) {
            *own_ms = time_ms.min(*own_ms);
        }
    }

    pub(crate) fn offer(&mut self, price_minor: i64, time_ms: i64) {
        if let Some(paused_at_ms) = self.paused_at_ms.take() {
            *self.pauses_ms.get_or_insert(0) += time_ms - paused_at_ms;
        }
        if price_minor == self.price_minor {
            return;
        }

        // Lower prices do not age while nobody can buy at the higher one.
        let pauses_ms = self.pauses_ms.take().unwrap_or(0);
        for one in &mut self.earlier {
            one.until_ms += pauses_ms;
        }

        let ended = EarlierPrice { price_minor: self.price_minor, until_ms: time_ms };
        self.price_minor = price_minor;
        self.since_ms = time_ms;

        let oldest_ms = self.period_start_ms(PRIOR_PRICE_DAYS_MAX + RESUMED_DAYS_MAX);
        self.earlier.retain(|one| one.until_ms > oldest_ms && one.price_minor != ended.price_minor);
        self.earlier.push(ended);

        // A price before a lower one matters only if that is dismissed.
        if self.earlier.len() > EARLIER_MAX
            && let Some(at) = self.earlier.windows(2).position(|pair| pair[0].price_minor > pair[1].price_minor)
        {
            self.earlier.remove(at);
        }

        // The lower price absorbs the shortest period, so a saving is never overstated.
        let length_ms = |at: &usize| self.earlier[*at].until_ms - self.earlier[*at - 1].until_ms;
        if self.earlier.len() > EARLIER_MAX
            && let Some(at) = (1..self.earlier.len()).min_by_key(length_ms)
        {
            let absorbed = self.earlier.remove(at);
            self.earlier[at - 1].until_ms = absorbed.until_ms;
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceHistory {
    /// Log index of the last entry before the latest change.
    after: u64,
    /// Unix time of the latest change, in milliseconds.
    time_ms: i64,
    /// The prices by the id of their SKU.
    pub skus: BTreeMap<String, SkuHistory>,
}

impl PriceHistory {
    pub fn id_of(sku: SkuId) -> Uid {
        Uid::hash_of(format!("price_history:{}", sku.0.0 & GROUP_BITS).as_bytes())
    }

    /// Records the price that a SKU has after a log entry and at a time, or that it is not offered.
    /// Returns whether that is a change. A new leader repeats earlier observations, which have no effect.
    pub fn record(&mut self, sku: SkuId, price_minor: Option<i64>, after: u64, time_ms: i64) -> bool {
        if (after, time_ms) < (self.after, self.time_ms) {
            return false;
        }

        let is_postdated = time_ms < self.time_ms;
        if is_postdated {
            self.skus.values_mut().for_each(|history| history.end_at(time_ms));
        }

        let key = sku.to_string();
        match (self.skus.get_mut(&key), price_minor) {
            (Some(known), Some(minor)) if known.price_minor != minor || known.paused_at_ms.is_some() => {
                known.offer(minor, time_ms)
            }
            (Some(known), None) if known.paused_at_ms.is_none() => known.paused_at_ms = Some(time_ms),
            (None, Some(price_minor)) => {
                self.skus.insert(key, SkuHistory { price_minor, since_ms: time_ms, ..SkuHistory::default() });
            }
            _ if is_postdated => {}
            _ => return false,
        }
        self.after = after;
        self.time_ms = time_ms;
        true
    }
}

/// The statement of staff that an earlier price was no real offer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MistakenPrice {
    pub sku_id: String,
    pub price_minor: i64,
}

impl DocumentBody for PriceHistory {
    const KIND: DocumentKind = DocumentKind {
        number: 236,
        name: "price_history",
        id_prefix: "phi_",
        event_prefix: "catalog.price_history",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const BYTES_MAX: usize = 256 * 1024;
    const IS_BOOKKEEPING: bool = true;
    type Action = MistakenPrice;

    fn perform(mut self, mistake: MistakenPrice) -> Result<(Self, &'static str), CodedRefusal> {
        let is_known = self.skus.get_mut(&mistake.sku_id).is_some_and(|history| history.dismiss(mistake.price_minor));
        if !is_known {
            return Err(CodedRefusal::not_found("prior_price", &mistake.price_minor.to_string()));
        }
        Ok((self, "changed"))
    }
}

/// The point up to which all prices are recorded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceCursor {
    /// Unix time from which no price is missing, in milliseconds.
    pub began_ms: i64,
    /// Log index of the last entry that was handled.
    pub after: u64,
    /// Unix time up to which prices are recorded, in milliseconds.
    pub time_ms: i64,
    /// Unix time at which the next rule begins or ends, in milliseconds.
    pub boundary_ms: Option<i64>,
    /// The used amount of each quota that is about to end a promotion, by the id of the quota.
    pub scarce: BTreeMap<String, u64>,
    /// The highest price that a promotion with a budget has covered, in minor units.
    pub dearest_minor: i64,
}

impl DocumentBody for PriceCursor {
    const KIND: DocumentKind = DocumentKind {
        number: 237,
        name: "price_cursor",
        id_prefix: "pcu_",
        event_prefix: "catalog.price_cursor",
        ..PriceHistory::KIND
    };
    const BYTES_MAX: usize = PriceHistory::BYTES_MAX;
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;
}

impl PriceCursor {
    pub fn id() -> Uid {
        Uid::hash_of(b"price_cursor")
    }
}
