//! The recent answers of apps on one node, so that an order gets the fee and the tax that its quote has shown.

use std::collections::{BTreeMap, BTreeSet};

use agora_domain::{Uid, pricing::RateAnswer};
use parking_lot::Mutex;

/// Maximum number of answers. Those that expire first are dropped.
const ANSWERS_MAX: usize = 2_000;
const ANSWER_MS: i64 = 600_000;
/// Time after which a question that has failed is asked again.
const FAILURE_MS: i64 = 30_000;

#[derive(Default)]
pub struct RateCache(Mutex<CachedRates>);

#[derive(Default)]
struct CachedRates {
    answers: BTreeMap<Uid, (i64, RateAnswer)>,
    by_expiry: BTreeSet<(i64, Uid)>,
}

impl RateCache {
    pub fn get(&self, key: Uid, now_ms: i64) -> Option<RateAnswer> {
        self.0.lock().answers.get(&key).filter(|(until_ms, _)| now_ms < *until_ms).map(|(_, answer)| answer.clone())
    }

    pub fn put(&self, key: Uid, answer: RateAnswer, now_ms: i64) {
        let until_ms = now_ms + if answer == RateAnswer::Failed { FAILURE_MS } else { ANSWER_MS };
        let mut cached = self.0.lock();
        if let Some((earlier_ms, _)) = cached.answers.insert(key, (until_ms, answer)) {
            cached.by_expiry.remove(&(earlier_ms, key));
        }

        if cached.by_expiry.len() >= ANSWERS_MAX
            && let Some((_, first)) = cached.by_expiry.pop_first()
        {
            cached.answers.remove(&first);
        }
        cached.by_expiry.insert((until_ms, key));
    }
}
