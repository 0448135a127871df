//! Decides which tests run at the same time, so that their nodes do not starve each other.
//!
//! The test program has more threads than the machine has cores (see `build.rs`). A test waits for
//! its turn before it starts a process. [`Cluster`](crate::cluster::Cluster) takes a busy turn by
//! itself. A test that needs another kind, or has no `Cluster`, takes its turn in its first line.

use std::{
    cell::RefCell,
    sync::{Arc, Weak},
    thread,
};

use parking_lot::{Condvar, Mutex};

const SHARES_PER_CORE: usize = 2;

/// Shares of all tests that are running.
static TAKEN: Mutex<usize> = Mutex::new(0);
static RETURNED: Condvar = Condvar::new();

thread_local! {
    /// The turn of the test on this thread. Its clusters share it, because two tests that each
    /// waited for a second turn would deadlock.
    static OWN: RefCell<Weak<Turn>> = const { RefCell::new(Weak::new()) };
}

/// A test's share of the machine, until it is dropped.
pub struct Turn {
    shares: usize,
}

impl Turn {
    /// Waits for half a core, for a test that mostly waits for elections and timeouts.
    #[must_use]
    pub fn idle() -> Arc<Turn> {
        Turn::take(1)
    }

    /// Waits for a core, for a test that puts its nodes under load.
    #[must_use]
    pub fn busy() -> Arc<Turn> {
        Turn::take(SHARES_PER_CORE)
    }

    /// Waits for the whole machine, for a test whose figures other tests would change.
    #[must_use]
    pub fn alone() -> Arc<Turn> {
        Turn::take(all_shares())
    }

    /// Blocks the thread, which belongs to a test that has not begun. Smaller turns may overtake.
    fn take(shares: usize) -> Arc<Turn> {
        if let Some(turn) = OWN.with_borrow(Weak::upgrade) {
            return turn;
        }
        let all = all_shares();
        let mut taken = TAKEN.lock();
        RETURNED.wait_while(&mut taken, |taken| *taken + shares > all);
        *taken += shares;
        drop(taken);
        let turn = Arc::new(Turn { shares });
        OWN.set(Arc::downgrade(&turn));
        turn
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        *TAKEN.lock() -= self.shares;
        RETURNED.notify_all();
    }
}

fn all_shares() -> usize {
    SHARES_PER_CORE * thread::available_parallelism().map_or(1, usize::from)
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, time::Duration};

    use super::*;

    #[test]
    fn a_test_that_runs_alone_shares_its_turn_only_with_its_own_clusters() {
        let (alone, of_its_cluster) = (Turn::alone(), Turn::busy());
        let (begin, begun) = mpsc::channel();
        thread::spawn(move || begin.send(Turn::idle()));
        drop(alone);
        assert!(begun.recv_timeout(Duration::from_millis(100)).is_err(), "another test began");
        drop(of_its_cluster);
        assert!(begun.recv_timeout(Duration::from_secs(60)).is_ok(), "the turn was not returned");
    }
}
