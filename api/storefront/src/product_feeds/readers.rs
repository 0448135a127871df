//! Shares the places of downloads. Anybody can fetch a feed, so neither slow clients nor one network may keep
//! a service out.

use std::{
    net::IpAddr,
    sync::{
        Arc, Mutex, PoisonError, Weak,
        atomic::{AtomicI64, Ordering},
    },
};

use agora_api_base::{config::ApiConfig, parts::Part, state::ApiState};

/// Maximum number of feeds that are made at the same time. Each has one part in memory.
const READERS_MAX: usize = 16;
/// Time for one part after which a client counts as slow, in milliseconds.
const SLOW_MS: i64 = 5_000;

/// A download has the only weak reference to its reader, which ends when another one takes the place.
struct FeedReaders(Mutex<Vec<Arc<FeedClient>>>);

impl Part for FeedReaders {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

pub struct FeedClient {
    pub network: Option<IpAddr>,
    /// When it last requested a part.
    pub active_ms: AtomicI64,
}

/// Takes a free place, or else that of a slow client or of a network that has more than its share.
pub fn admit(api: &ApiState, network: Option<IpAddr>) -> Option<Weak<FeedClient>> {
    let now_ms = api.shop.now_ms();
    let mut readers = api.part::<FeedReaders>().0.lock().unwrap_or_else(PoisonError::into_inner);
    readers.retain(|reader| Arc::weak_count(reader) > 0);

    if readers.len() >= READERS_MAX {
        let places_of = |network: Option<IpAddr>| readers.iter().filter(|reader| reader.network == network).count();
        let idle_ms = |at: &usize| now_ms - readers[*at].active_ms.load(Ordering::Relaxed);
        let must_yield = |at: &usize| idle_ms(at) > SLOW_MS || places_of(readers[*at].network) > places_of(network) + 1;
        let slowest = (0..readers.len()).filter(must_yield).max_by_key(idle_ms)?;
        readers.swap_remove(slowest);
    }

    readers.push(Arc::new(FeedClient { network, active_ms: AtomicI64::new(now_ms) }));
    readers.last().map(Arc::downgrade)
}
