//! Work that is due at a certain time: the expiry of unpaid orders, their later deadlines, and
//! documents that change by themselves. The leader scans their index rows in one loop, and processes
//! everything that is due exactly once. Releases of commissions have a second loop, because many of
//! them may wait for one balance.
//!
//! Only log time counts, so all leaders agree on what is due. Each expiry is an ordinary transaction
//! that the order itself decides. If a payment comes first in the log, there is nothing left to
//! expire.
//!
//! Timer rows before the *mark* have been processed, and are not scanned again in the same reign.
//! The mark never exceeds the log time of the scanned rows. The log time of later entries is never
//! earlier, and nothing is due before the entry that makes it due. So nothing is missed, however
//! long an entry is in flight. Rows that cannot be processed are remembered, see
//! [`crate::due_rows`].
//!
//! Log time leaps when a clock is corrected or after the machine was suspended. Orders placed
//! before the leap then look older than they are. [`Leaps`] compensates for this, so that each of
//! them can still be paid during its full lifetime. All other work is due at a fixed time, so it
//! follows log time as it is. The time for which all nodes were stopped is no leap, see [`Start`].
//!
//! Nothing is due while the time is in [doubt](crate::doubt).

use std::{sync::Arc, time::Duration};

use agora_raft::Status;
use futures_util::future::join3;

use crate::{
    doubt,
    due_queues::{DueQueue, DueWork},
    leader::Leader,
};

/// Minimum size of a leap, in milliseconds: the time by which log time advances more than the
/// monotonic clock between two scans. Smaller differences are normal, because log time follows the
/// clocks of the voters.
const LEAP_MS_MIN: i64 = 1_000;
/// Interval between two scans of a dormant node. Buyers may be waiting for what begins at a certain time.
const DORMANT_TICK: Duration = Duration::from_secs(1);
/// Time within which a follower applies the first entry of a leader that it reaches.
const JOIN_TIME: Duration = Duration::from_secs(2);

/// The time after a restart in which log time is still that of the entries from before the stop.
struct Start {
    is_over: bool,
    /// The term of the leader that this node follows, and the monotonic time since which it does.
    following: Option<(u64, Duration)>,
}

impl Start {
    fn observe(&mut self, status: &Status, now: Duration) {
        let follows = status.reaches_leader() && status.leader != Some(status.node);
        let since = self.following.filter(|(term, _)| *term == status.term).map_or(now, |(_, since)| since);
        self.following = follows.then_some((status.term, since));
        self.is_over |= status.reign.is_some() || follows && now >= since + JOIN_TIME;
    }
}

/// Leaps of log time, detected by comparing it with the monotonic clock. Every node detects them,
/// because a clock correction often causes a change of leader as well. A node that lagged mistakes
/// the time it missed for a leap. If it becomes the leader, orders may expire later, by one
/// lifetime at most.
#[derive(Default)]
struct Leaps {
    /// Log time, in milliseconds, and monotonic time when log time last changed.
    last: Option<(i64, Duration)>,
    /// Monotonic time until which each leap counts, and its size in milliseconds.
    found: Vec<(Duration, i64)>,
}

impl Leaps {
    /// Returns the time that decides which orders are due: log time minus all leaps that still
    /// count. A leap counts for the time that orders have when it is detected. Orders placed after
    /// it are not affected, because none of them can be due within that time, unless the time to
    /// pay was shortened meanwhile.
    fn due_ms(&mut self, log_time_ms: i64, now: Duration, order_ttl: Duration) -> i64 {
        // On a node that is not the leader, log time does not change between entries. It is 0
        // before the first entry.
        let has_moved = self.last.is_none_or(|(last_ms, _)| last_ms != log_time_ms);
        let last = if has_moved { self.last.replace((log_time_ms, now)) } else { None };
        if let Some((last_ms, then)) = last.filter(|(last_ms, _)| *last_ms > 0) {
            let passed_ms = i64::try_from(now.saturating_sub(then).as_millis()).unwrap_or(i64::MAX);
            let leap_ms = log_time_ms.saturating_sub(last_ms).saturating_sub(passed_ms);
            if leap_ms >= LEAP_MS_MIN {
                self.found.push((now + order_ttl, leap_ms));
            }
        }
        self.found.retain(|(until, _)| now < *until);
        self.found.iter().fold(log_time_ms, |due_ms, (_, leap_ms)| due_ms.saturating_sub(*leap_ms))
    }
}

/// Processes due work until the shop stops.
pub(crate) async fn run(leader: Arc<Leader>) {
    let others = [DueWork::Expiries, DueWork::Documents, DueWork::OrderSteps];
    join3(
        run_in_turn(&leader, &others),
        run_in_turn(&leader, &[DueWork::Releases]),
        run_in_turn(&leader, &[DueWork::Automations]),
    )
    .await;
}

async fn run_in_turn(leader: &Leader, works: &[DueWork]) {
    let node = leader.node.as_ref();
    let mut stopping = node.stopping();
    let mut reigns = node.journal().reign_watch();
    let tick = Duration::from_millis(node.config.timer_tick_ms.max(1));
    let mut leaps = Leaps::default();
    let is_new = node.raft.status().incarnation <= 1 && node.journal().log_time_ms() == 0;
    let mut start = Start { is_over: is_new, following: None };
    let mut queues: Vec<DueQueue> = works.iter().copied().map(DueQueue::new).collect();
    // The longest one since the start, because a new setting does not apply to existing orders.
    let mut order_ttl = Duration::ZERO;
    loop {
        order_ttl = order_ttl.max(Duration::from_millis(node.order_ttl_ms()));
        tokio::select! {
            () = node.raft.pause_up_to(tick, DORMANT_TICK) => {}
            _ = stopping.wait_for(|stop| *stop) => return,
        }
        if !start.is_over {
            start.observe(&node.raft.status(), node.now());
            leaps = Leaps::default();
        }
        let due_ms = leaps.due_ms(node.journal().log_time_ms(), node.now(), order_ttl);
        let Some(reign) = node.journal().reign().map(|reign| reign.number) else { continue };
        // While the voters' clocks disagree, log time is not reliable, so no order expires.
        if !node.journal().clock_trusted() {
            continue;
        }
        if doubt::is_time_in_doubt(node) {
            continue;
        }
        for queue in &mut queues {
            let now_ms = if queue.work == DueWork::Expiries { due_ms } else { node.journal().log_time_ms() };
            tokio::select! {
                () = queue.process(leader, reign, now_ms) => {}
                // After the end of the reign, the proposals may never be answered. The log
                // determines their outcome.
                _ = reigns.wait_for(|now| now.is_none_or(|now| now.number != reign)) => break,
                _ = stopping.wait_for(|stop| *stop) => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(900);
    const HOUR_MS: i64 = 3_600_000;

    #[test]
    fn an_order_from_before_a_leap_keeps_its_full_time() {
        let mut leaps = Leaps::default();
        let mut due_ms = |log_time_ms, seconds| leaps.due_ms(log_time_ms, Duration::from_secs(seconds), TTL);
        assert_eq!(due_ms(1, 0), 1);
        assert_eq!(due_ms(600_000, 600), 600_000);
        // A clock that was an hour slow is corrected.
        assert_eq!(due_ms(HOUR_MS + 601_000, 601), 601_000);
        assert_eq!(due_ms(HOUR_MS + 1_500_000, 1_500), 1_500_000);
        // By now, every order placed before the leap has had its full lifetime.
        assert_eq!(due_ms(HOUR_MS + 1_501_000, 1_501), HOUR_MS + 1_501_000);
    }

    #[test]
    fn a_node_that_hears_of_its_first_entry_sees_no_leap() {
        let mut leaps = Leaps::default();
        assert_eq!(leaps.due_ms(0, Duration::ZERO, TTL), 0);
        assert_eq!(leaps.due_ms(HOUR_MS, Duration::from_secs(1), TTL), HOUR_MS);
    }

    #[test]
    fn a_pause_between_two_entries_is_no_leap() {
        let mut leaps = Leaps::default();
        for (log_time_ms, seconds) in [(1_000, 1), (1_000, 30), (1_000, 60), (61_000, 61)] {
            assert_eq!(leaps.due_ms(log_time_ms, Duration::from_secs(seconds), TTL), log_time_ms);
        }
    }

    #[test]
    fn a_clock_that_is_followed_does_not_leap() {
        let mut leaps = Leaps::default();
        // Log time advances at 1.5 times the normal speed, then at half of it.
        for (log_time_ms, seconds) in [(1, 0), (1_501, 1), (2_001, 2), (2_501, 3)] {
            assert_eq!(leaps.due_ms(log_time_ms, Duration::from_secs(seconds), TTL), log_time_ms);
        }
    }
}
