//! Notices a service that responds, but refuses every call.
//!
//! Refusals never open the breaker: a visitor can cause them, and must not delay the calls of others.

use std::{collections::BTreeSet, time::Duration};

use agora_domain::Uid;

/// Number of parties whose consecutive refusals are an outage.
const PARTIES: usize = 3;
/// Time after the last refusal for which a lane without further calls reports the outage.
const REPORTED_FOR: Duration = Duration::from_secs(60 * 60);

/// The refusals since the service last accepted a call.
#[derive(Default)]
pub(super) struct RefusalStreak {
    parties: BTreeSet<Uid>,
    latest: Duration,
}

impl RefusalStreak {
    pub(super) fn add(&mut self, party: Uid, now: Duration) {
        if self.parties.len() < PARTIES {
            self.parties.insert(party);
        }
        self.latest = now;
    }

    pub(super) fn is_outage(&self, now: Duration) -> bool {
        self.parties.len() == PARTIES && now < self.latest + REPORTED_FOR
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_for_three_parties_are_an_outage_however_far_apart() {
        let mut streak = RefusalStreak::default();
        for party in [1, 1, 2, 1] {
            streak.add(Uid(party), Duration::ZERO);
        }
        assert!(!streak.is_outage(Duration::ZERO));

        streak.add(Uid(3), 9 * REPORTED_FOR);
        assert!(streak.is_outage(9 * REPORTED_FOR));
        assert!(!streak.is_outage(10 * REPORTED_FOR));
    }
}
