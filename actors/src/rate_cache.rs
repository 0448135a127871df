//! The recent answers of apps, so that an order gets the fee and the tax that its quote has shown.
//!
//! An app may answer one question differently each time, and quote and order may reach different nodes. So the first
//! answer that the leader receives counts for all. Each node keeps a copy, and offers it to the next leader. A failure
//! stays on its node, because another one may reach the app.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use agora_domain::{Uid, pricing::RateAnswer};
use agora_storage::codec;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{forward::query, leader_services::LeaderServices, node::ShopNode};

const SERVICE: &str = "rates";
/// Time after which a node continues without the leader's answer.
const LEADER_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of answers. Those that expire first are dropped.
const ANSWERS_MAX: usize = 2_000;
const ANSWER_MS: i64 = 600_000;
/// Time after which a question that has failed is asked again.
const FAILURE_MS: i64 = 30_000;
/// Time for which quotes still read an expired answer. It may expire while a request waits for another one.
const GRACE_MS: i64 = 30_000;

/// An answer with the time at which it expires.
type KeptRate = (i64, RateAnswer);

#[derive(Default)]
pub struct RateCache(Mutex<CachedRates>);

#[derive(Default)]
struct CachedRates {
    answers: BTreeMap<Uid, KeptRate>,
    by_expiry: BTreeSet<(i64, Uid)>,
}

impl CachedRates {
    fn get(&self, key: Uid, now_ms: i64) -> Option<KeptRate> {
        self.answers.get(&key).filter(|(until_ms, _)| now_ms < *until_ms).cloned()
    }

    fn put(&mut self, key: Uid, (until_ms, answer): KeptRate) {
        if let Some((earlier_ms, _)) = self.answers.insert(key, (until_ms, answer)) {
            self.by_expiry.remove(&(earlier_ms, key));
        }

        if self.by_expiry.len() >= ANSWERS_MAX
            && let Some((_, first)) = self.by_expiry.pop_first()
        {
            self.answers.remove(&first);
        }
        self.by_expiry.insert((until_ms, key));
    }

    /// Returns the answer that counts: the known one, unless it is a failure and the offered one is not.
    fn offer(&mut self, key: Uid, offered: Option<KeptRate>, now_ms: i64) -> Option<KeptRate> {
        let known =
            self.get(key, now_ms).filter(|known| is_success(known) || !offered.as_ref().is_some_and(is_success));
        known.or_else(|| offered.inspect(|kept| self.put(key, kept.clone())))
    }
}

fn is_success((_, answer): &KeptRate) -> bool {
    *answer != RateAnswer::Failed
}

fn with_expiry(answer: RateAnswer, now_ms: i64) -> KeptRate {
    (now_ms + if answer == RateAnswer::Failed { FAILURE_MS } else { ANSWER_MS }, answer)
}

impl RateCache {
    /// Returns an empty cache, from which the node answers the others.
    pub(crate) fn serve(node: &ShopNode) -> Arc<Self> {
        let cache = Arc::new(Self::default());
        let served = Arc::clone(&cache);
        let journal = node.journal().clone();
        let service = move |request: &[u8], _: i64| {
            let (key, offered): (Uid, Option<KeptRate>) = codec::decode(request).ok()?;
            let kept = served.0.lock().offer(key, offered, journal.now_ms()).filter(is_success)?;
            Some(codec::encode(&kept))
        };
        node.services.add(SERVICE, Arc::new(service));
        cache
    }

    pub(crate) fn get(&self, key: Uid, now_ms: i64) -> Option<RateAnswer> {
        self.0.lock().get(key, now_ms - GRACE_MS).map(|(_, answer)| answer)
    }

    /// Replaces the answer on this node only.
    pub fn put(&self, key: Uid, answer: RateAnswer, now_ms: i64) {
        self.0.lock().put(key, with_expiry(answer, now_ms));
    }

    pub(crate) async fn agree(&self, node: &ShopNode, key: Uid, received: Option<RateAnswer>) -> Option<RateAnswer> {
        let now_ms = node.journal().now_ms();
        let mut kept = self.0.lock().offer(key, received.map(|answer| with_expiry(answer, now_ms)), now_ms);

        if let Some(leader) = node.raft.leader().filter(|leader| *leader != node.id) {
            let message = LeaderServices::message(SERVICE, &codec::encode(&(key, kept.clone().filter(is_success))));
            let reply = query(node, leader, message, Instant::now() + LEADER_TIMEOUT).await;
            if let Some(agreed) = reply.and_then(|reply| codec::decode::<KeptRate>(&reply).ok()) {
                self.0.lock().put(key, agreed.clone());
                kept = Some(agreed);
            }
        }
        kept.map(|(_, answer)| answer)
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::pricing::ServiceRates;

    use super::*;

    #[test]
    fn the_first_success_counts_until_it_expires() {
        let mut cached = CachedRates::default();
        let until = |until_ms: i64| Some((until_ms, RateAnswer::Shipping(ServiceRates { rates: Vec::new() })));
        let failure = || Some((5, RateAnswer::Failed));

        cached.offer(Uid(1), failure(), 0);
        assert_eq!(cached.offer(Uid(1), None, 0), failure());
        assert_eq!(cached.offer(Uid(1), until(10), 0), until(10));
        assert_eq!(cached.offer(Uid(1), failure(), 1), until(10));
        assert_eq!(cached.offer(Uid(1), until(19), 9), until(10));
        assert_eq!(cached.offer(Uid(1), None, 10), None);
        assert_eq!(cached.offer(Uid(1), until(20), 10), until(20));
        assert_eq!(cached.by_expiry.len(), 1);
    }
}
