//! Whether a node is idle: its log has not moved for a while, and all members agree.
//!
//! Loops that poll pause through [`Activity::pause`]. On an idle node they all wake together, once a
//! second, and at once when the log moves again.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::world::Clock;

/// Time without activity after which a node is idle. Work that follows from an entry must be found in it.
const IDLE_AFTER: Duration = Duration::from_secs(3);
/// Interval between two wake-ups of an idle node. Work that becomes due by time alone is at most this late.
pub(crate) const IDLE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Activity {
    clock: Arc<dyn Clock>,
    /// Monotonic time of the last activity.
    last: watch::Sender<Duration>,
}

impl Activity {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Activity {
        Activity { last: watch::Sender::new(clock.monotonic()), clock }
    }

    /// Ends the pauses of an idle node, and keeps it from becoming idle for a while.
    pub(crate) fn record(&self) {
        self.last.send_replace(self.clock.monotonic());
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.clock.monotonic().saturating_sub(*self.last.borrow()) >= IDLE_AFTER
    }

    /// Waits for `busy`. An idle node waits for its next wake-up instead, unless `busy` is longer.
    pub(crate) async fn pause(&self, busy: Duration) {
        if busy > IDLE_INTERVAL {
            return sleep(busy).await;
        }

        let passed = Duration::from_nanos_u128(self.clock.monotonic().as_nanos() % IDLE_INTERVAL.as_nanos());
        self.pause_for(busy, IDLE_INTERVAL - passed).await;
    }

    /// Waits for `busy`, or on an idle node for `idle` or the next activity.
    pub(crate) async fn pause_for(&self, busy: Duration, idle: Duration) {
        let mut activity = self.last.subscribe();
        if self.is_idle() {
            let _ = timeout(idle, activity.changed()).await;
        } else {
            sleep(busy).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join;
    use tokio::time::Instant;

    use super::*;

    const BUSY: Duration = Duration::from_millis(50);

    struct PausedClock(Instant);

    impl Clock for PausedClock {
        fn wall_ms(&self) -> i64 {
            0
        }

        fn monotonic(&self) -> Duration {
            self.0.elapsed()
        }
    }

    async fn duration_ms(work: impl Future) -> u128 {
        let began = Instant::now();
        work.await;
        began.elapsed().as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_node_wakes_each_second_and_at_the_first_activity() {
        let activity = Activity::new(Arc::new(PausedClock(Instant::now())));
        assert_eq!(duration_ms(activity.pause(BUSY)).await, 50);

        sleep(IDLE_AFTER).await;
        assert_eq!(duration_ms(activity.pause(BUSY)).await, 950);
        assert_eq!(duration_ms(activity.pause(BUSY)).await, 1_000);
        assert_eq!(duration_ms(activity.pause(Duration::from_secs(5))).await, 5_000);

        let entry = async {
            sleep(Duration::from_millis(10)).await;
            activity.record();
        };
        assert_eq!(duration_ms(join(activity.pause(BUSY), entry)).await, 10);
        assert_eq!(duration_ms(activity.pause(BUSY)).await, 50);
    }
}
