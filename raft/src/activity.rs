//! Whether a node is idle: its log has not moved for a while, and all members agree.
//!
//! Loops that poll pause through [`Activity::pause`]. On an idle node they all wake together, once a
//! second, and at once when the log moves again. A node that stays idle becomes dormant, and its jobs
//! wake more rarely still.

use std::sync::Arc;
use std::thread::{self, Thread};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::world::Clock;

/// Time without activity after which a node is idle. Work that follows from an entry must be found in it.
const IDLE_AFTER: Duration = Duration::from_secs(3);
/// Interval between two wake-ups of an idle node. Work that becomes due by time alone is this late, until it is dormant.
pub(crate) const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// Time without activity after which a node is dormant.
const DORMANT_AFTER: Duration = Duration::from_secs(15);
/// Interval between two wake-ups of the jobs of a dormant node.
pub(crate) const DORMANT_INTERVAL: Duration = Duration::from_secs(6);

pub(crate) struct Activity {
    clock: Arc<dyn Clock>,
    /// Monotonic time of the last activity.
    last: watch::Sender<Duration>,
    /// The threads that the next activity unparks, each once.
    parked: Mutex<Vec<Thread>>,
}

impl Activity {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Activity {
        Activity { last: watch::Sender::new(clock.monotonic()), clock, parked: Mutex::default() }
    }

    /// Ends the pauses of an idle node, and keeps it from becoming idle for a while.
    pub(crate) fn record(&self) {
        self.last.send_replace(self.clock.monotonic());
        self.parked.lock().drain(..).for_each(|thread| thread.unpark());
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.quiet_time() >= IDLE_AFTER
    }

    pub(crate) fn is_dormant(&self) -> bool {
        self.quiet_time() >= DORMANT_AFTER
    }

    fn quiet_time(&self) -> Duration {
        self.clock.monotonic().saturating_sub(*self.last.borrow())
    }

    /// Returns the time until the clock shows a multiple of `interval`, at which other loops wake too.
    fn until_multiple(&self, interval: Duration) -> Duration {
        interval - Duration::from_nanos_u128(self.clock.monotonic().as_nanos() % interval.as_nanos())
    }

    /// Waits for `busy`. An idle node waits for its next wake-up instead, unless `busy` is longer.
    pub(crate) async fn pause(&self, busy: Duration) {
        if busy > IDLE_INTERVAL {
            return sleep(busy).await;
        }

        self.pause_for(busy, self.until_multiple(IDLE_INTERVAL)).await;
    }

    /// Like [`Self::pause`], but a dormant node waits for up to `dormant`.
    pub(crate) async fn pause_up_to(&self, busy: Duration, dormant: Duration) {
        if self.is_dormant() && busy < dormant {
            self.pause_for(busy, self.until_multiple(dormant)).await;
        } else {
            self.pause(busy).await;
        }
    }

    /// Returns the time for which this thread should park. The next activity unparks that of a dormant node.
    pub(crate) fn parking_time(&self, busy: Duration) -> Duration {
        // With the lock, no activity comes between the check and the entry.
        let mut parked = self.parked.lock();
        if !self.is_dormant() {
            return busy;
        }

        let own = thread::current();
        if parked.iter().all(|other| other.id() != own.id()) {
            parked.push(own);
        }
        busy.max(DORMANT_INTERVAL)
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

    #[tokio::test(start_paused = true)]
    async fn the_jobs_of_a_dormant_node_wake_rarely_and_at_the_first_activity() {
        let activity = Activity::new(Arc::new(PausedClock(Instant::now())));
        let pause = || activity.pause_up_to(BUSY, DORMANT_INTERVAL);
        sleep(IDLE_AFTER).await;
        assert_eq!((duration_ms(pause()).await, activity.parking_time(BUSY)), (1_000, BUSY));

        sleep(DORMANT_AFTER).await;
        assert_eq!([duration_ms(pause()).await, duration_ms(pause()).await], [5_000, 6_000]);
        assert_eq!([(); 2].map(|()| activity.parking_time(BUSY)), [DORMANT_INTERVAL; 2]);
        assert_eq!(activity.parked.lock().len(), 1);

        assert_eq!(duration_ms(join(pause(), async { activity.record() })).await, 0);
        // Without the wake-up, this would not return.
        thread::park();
        assert_eq!((duration_ms(pause()).await, activity.parking_time(BUSY)), (50, BUSY));
    }
}
