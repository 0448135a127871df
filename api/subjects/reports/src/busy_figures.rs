//! Keeps the live figures of a busy period for a time that grows with its orders, so that a page which
//! polls them costs the same share of a processor all day.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_domain::Currency;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Number of orders for which figures are kept one second.
const ORDERS_PER_SECOND: u64 = 50_000;

/// The name of a span, its beginning and the currency.
type LivePeriod = (&'static str, Option<i64>, Currency);

struct KeptFigures<T> {
    period: LivePeriod,
    figures: Arc<T>,
    index: u64,
    until: Instant,
}

/// The latest figures of each span.
pub struct BusyFigures<T>(Mutex<BTreeMap<&'static str, KeptFigures<T>>>);

impl<T> BusyFigures<T> {
    pub fn empty() -> Self {
        Self(Mutex::default())
    }

    /// Returns the figures with their log index, unless they are too old.
    pub fn get(&self, period: LivePeriod, min_index: u64, now: Instant) -> Option<(Arc<T>, u64)> {
        let all = self.0.lock();
        let kept =
            all.get(period.0).filter(|kept| kept.period == period && now < kept.until && kept.index >= min_index)?;
        Some((Arc::clone(&kept.figures), kept.index))
    }

    pub fn keep(&self, period: LivePeriod, (figures, index): (T, u64), orders: u64) -> (Arc<T>, u64) {
        let (figures, seconds) = (Arc::new(figures), orders / ORDERS_PER_SECOND);
        if seconds > 0 {
            let until = Instant::now() + Duration::from_secs(seconds);
            self.0.lock().insert(period.0, KeptFigures { period, figures: Arc::clone(&figures), index, until });
        }
        (figures, index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_busy_figures_are_kept_and_not_for_a_later_index() {
        let (all, before) = (BusyFigures::empty(), Instant::now());
        let [hour, day, next_day] =
            [("hour", 0), ("day", 0), ("day", 1)].map(|(span, from)| (span, Some(from), Currency::CNY));
        all.keep(hour, ('a', 7), 49_999);
        let kept = all.keep(day, ('b', 7), 1_000_000);
        assert_eq!(all.get(hour, 0, before), None);
        assert_eq!(all.get(day, 7, before + Duration::from_secs(19)), Some(kept));
        assert_eq!(all.get(next_day, 0, before), None);
        assert_eq!(all.get(day, 8, before), None);
        assert_eq!(all.get(day, 0, Instant::now() + Duration::from_secs(20)), None);
    }
}
