//! Limits the guessing of passwords on this node, without letting a guesser keep anybody out.
//!
//! An attempt counts for the account together with its source, so a pause hits only the source of
//! the wrong passwords. Two steady limits stop guessers who change one of the two: one for each
//! network over all accounts, and one for each account over all networks from which it has not
//! signed in. A browser that has signed in before is subject to neither.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Code, Details, Problem},
};
use agora_domain::Backoff;
use parking_lot::Mutex;
use serde_json::json;
use tokio::time::Instant;

/// Time for which a browser or a network is known after it was used to sign in.
pub const KNOWN_FOR: Duration = Duration::from_secs(30 * 24 * 60 * 60);
/// Wrong passwords for one account from one source before the next attempt has to wait.
const FREE_ATTEMPTS: u32 = 5;
/// Maximum time between two attempts. People who share a network with a guesser wait that long, too.
const PAUSE_MAX: Duration = Duration::from_secs(60);
const PAUSE: Backoff<Duration> = Backoff { first: Duration::from_secs(1), max: PAUSE_MAX };
/// Time after which wrong passwords are forgotten.
const REMEMBERED: Duration = Duration::from_secs(15 * 60);
/// The limit of an account over unknown networks. One network alone never reaches it.
const STRANGERS: SteadyLimit = SteadyLimit { burst: 30, interval: Duration::from_secs(10) };
/// The limit of a network over all accounts. Its burst does not fill the queue of the hashing thread.
const NETWORK: SteadyLimit = SteadyLimit { burst: 100, interval: Duration::from_secs(1) };
/// Maximum number of counters, and of known networks.
const ENTRIES_MAX: usize = 30_000;

struct SteadyLimit {
    burst: u32,
    /// Time after which one wrong password no longer counts.
    interval: Duration,
}

/// Where a password comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PasswordSource {
    /// A browser that has signed in to the account before, with the number in its cookie.
    Browser(u128),
    Network(Option<IpAddr>),
    /// Somebody who is signed in, and changes the password.
    Session,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PasswordAttempt {
    /// Identifies the account together with its current password, whether it exists or not.
    pub account: u128,
    pub source: PasswordSource,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum AttemptCounter {
    Source(PasswordAttempt),
    Strangers(u128),
    Network(IpAddr),
}

impl AttemptCounter {
    /// Returns `None` for a counter whose pause doubles with each wrong password.
    fn steady_limit(self) -> Option<SteadyLimit> {
        match self {
            Self::Source(_) => None,
            Self::Strangers(_) => Some(STRANGERS),
            Self::Network(_) => Some(NETWORK),
        }
    }
}

#[derive(Clone, Copy)]
struct Wrong {
    count: u32,
    last: Instant,
    is_reported: bool,
}

impl Wrong {
    /// Removes the wrong passwords that no longer count.
    fn aged(self, counter: AttemptCounter, now: Instant) -> Self {
        let age = now.saturating_duration_since(self.last);
        match counter.steady_limit() {
            _ if age >= REMEMBERED => Self { count: 0, last: now, is_reported: false },
            None => self,
            Some(SteadyLimit { interval, .. }) => {
                let over = u32::try_from(age.as_millis() / interval.as_millis()).unwrap_or(u32::MAX);
                Self { count: self.count.saturating_sub(over), last: self.last + interval * over, ..self }
            }
        }
    }

    /// Returns the time until the next attempt is allowed.
    fn pause(self, counter: AttemptCounter, now: Instant) -> Duration {
        let pause = match counter.steady_limit() {
            None => self.count.checked_sub(FREE_ATTEMPTS).map(|beyond| PAUSE.nth(beyond)),
            Some(limit) => (self.count >= limit.burst).then_some(limit.interval),
        };
        pause.unwrap_or_default().min(PAUSE_MAX).saturating_sub(now.saturating_duration_since(self.last))
    }
}

#[derive(Default)]
struct AttemptTables {
    wrong: HashMap<AttemptCounter, Wrong>,
    /// The time at which an account has last signed in from a network.
    known: HashMap<PasswordAttempt, Instant>,
}

impl AttemptTables {
    fn counters(&self, attempt: PasswordAttempt, now: Instant) -> Vec<AttemptCounter> {
        let mut counters = vec![AttemptCounter::Source(attempt)];
        let is_known = self.known.get(&attempt).is_some_and(|at| now.saturating_duration_since(*at) < KNOWN_FOR);
        if let PasswordSource::Network(Some(network)) = attempt.source {
            counters.push(AttemptCounter::Network(network));
            counters.extend((!is_known).then_some(AttemptCounter::Strangers(attempt.account)));
        }
        counters
    }

    /// Discards the counters with the fewest wrong passwords, so that trying many accounts does not
    /// end a pause.
    fn make_room(&mut self, now: Instant) {
        if self.wrong.len() < ENTRIES_MAX {
            return;
        }
        for least in [1, 2, FREE_ATTEMPTS, u32::MAX] {
            self.wrong.retain(|counter, wrong| wrong.aged(*counter, now).count >= least);
            if self.wrong.len() < ENTRIES_MAX / 2 {
                return;
            }
        }
    }
}

#[derive(Default)]
pub struct WrongPasswords {
    tables: Mutex<AttemptTables>,
    wrong: AtomicU64,
    paused: AtomicU64,
}

impl WrongPasswords {
    /// Checks a password with `is_right`, unless its source has to wait. The attempt is counted
    /// first, which limits simultaneous ones, too. `person` names the account in the log.
    ///
    /// # Errors
    /// 429 with the time until the next attempt is allowed, and the errors of `is_right`.
    pub async fn check(
        &self,
        attempt: PasswordAttempt,
        (person, address): (&str, Option<IpAddr>),
        is_right: impl Future<Output = ApiResult<bool>>,
    ) -> ApiResult<bool> {
        let address = address.map(tracing::field::display);
        let counters = self.count(attempt).map_err(|(pause, is_first)| {
            self.paused.fetch_add(1, Ordering::Relaxed);
            if is_first {
                tracing::warn!(event = "passwords_paused", person, address, "too many wrong passwords; pausing");
            }
            let problem = Problem::new(Code::RateLimited, "too many wrong passwords: wait before the next attempt");
            problem.with(Details::Coded(json!({"scope": "password"}))).after(pause)
        })?;
        let is_right = is_right.await?;
        if is_right {
            self.uncount(&counters);
        } else {
            self.wrong.fetch_add(1, Ordering::Relaxed);
            tracing::info!(event = "password_wrong", person, address, "wrong password");
        }
        Ok(is_right)
    }

    /// Returns the counters of an attempt, or else its pause and whether that is the first.
    fn count(&self, attempt: PasswordAttempt) -> Result<Vec<AttemptCounter>, (Duration, bool)> {
        let (now, mut tables) = (Instant::now(), self.tables.lock());
        tables.make_room(now);
        let counters = tables.counters(attempt, now);
        for counter in &counters {
            let Some(wrong) = tables.wrong.get_mut(counter) else { continue };
            *wrong = wrong.aged(*counter, now);
            let pause = wrong.pause(*counter, now);
            if !pause.is_zero() {
                return Err((pause, !std::mem::replace(&mut wrong.is_reported, true)));
            }
        }
        for counter in &counters {
            let wrong = tables.wrong.entry(*counter).or_insert(Wrong { count: 0, last: now, is_reported: false });
            wrong.count = wrong.count.saturating_add(1);
            if counter.steady_limit().is_none() {
                wrong.last = now;
            }
        }
        Ok(counters)
    }

    /// A right password ends the pauses of its source, but not those of other guessers.
    fn uncount(&self, counters: &[AttemptCounter]) {
        let mut tables = self.tables.lock();
        for counter in counters {
            match tables.wrong.get_mut(counter) {
                Some(wrong) if counter.steady_limit().is_some() => wrong.count = wrong.count.saturating_sub(1),
                _ => drop(tables.wrong.remove(counter)),
            }
        }
    }

    /// Returns the number of wrong passwords, and that of attempts that were rejected during a pause.
    pub fn totals(&self) -> (u64, u64) {
        (self.wrong.load(Ordering::Relaxed), self.paused.load(Ordering::Relaxed))
    }

    /// Records that an account has begun or continued a session from a network.
    pub fn signed_in(&self, account: u128, network: Option<IpAddr>) {
        let known = &mut self.tables.lock().known;
        if known.len() >= ENTRIES_MAX {
            let mut times: Vec<Instant> = known.values().copied().collect();
            let median = *times.select_nth_unstable(ENTRIES_MAX / 2).1;
            known.retain(|_, at| *at > median);
        }
        known.insert(PasswordAttempt { account, source: PasswordSource::Network(network) }, Instant::now());
    }

    /// Whether the account has signed in from the network, at this node.
    pub fn knows(&self, account: u128, network: Option<IpAddr>) -> bool {
        let attempt = PasswordAttempt { account, source: PasswordSource::Network(network) };
        self.tables.lock().known.get(&attempt).is_some_and(|at| at.elapsed() < KNOWN_FOR)
    }
}

impl Part for WrongPasswords {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    const ADA: u128 = 1;

    fn network(number: u32) -> Option<IpAddr> {
        Some(Ipv4Addr::from_bits(number).into())
    }

    /// Counts a wrong password. Returns the pause, if the attempt is rejected.
    fn guess(limits: &WrongPasswords, account: u128, from: u32) -> Option<Duration> {
        let attempt = PasswordAttempt { account, source: PasswordSource::Network(network(from)) };
        limits.count(attempt).err().map(|(pause, _)| pause)
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_passwords_make_the_next_attempt_wait() {
        let limits = WrongPasswords::default();
        let attempt = |account| guess(&limits, account, 1);
        for _ in 0..FREE_ATTEMPTS {
            assert_eq!(attempt(ADA), None);
        }
        assert_eq!(attempt(ADA), Some(Duration::from_secs(1)));
        assert_eq!(attempt(2), None);
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!((attempt(ADA), attempt(ADA)), (None, Some(Duration::from_secs(2))));
        for _ in 0..20 {
            tokio::time::advance(PAUSE_MAX).await;
            assert_eq!(attempt(ADA), None);
        }
        for other in 2..2 * ENTRIES_MAX as u32 {
            assert_eq!(guess(&limits, other.into(), other), None);
            limits.signed_in(other.into(), network(other));
        }
        let sizes = |tables: &AttemptTables| (tables.wrong.len(), tables.known.len());
        let (wrong, known) = sizes(&limits.tables.lock());
        assert!(wrong < ENTRIES_MAX + 3 && known <= ENTRIES_MAX, "{wrong} {known}");
        assert_eq!(attempt(ADA), Some(PAUSE_MAX), "many other accounts do not end a pause");
        tokio::time::advance(REMEMBERED).await;
        assert_eq!((attempt(ADA), attempt(ADA)), (None, None), "old attempts are forgotten");
    }

    #[tokio::test(start_paused = true)]
    async fn one_network_never_makes_another_wait() {
        let limits = WrongPasswords::default();
        for tick in 1..=3_000 {
            guess(&limits, ADA, 0);
            tokio::time::advance(Duration::from_millis(200)).await;
            let owner = PasswordAttempt { account: ADA, source: PasswordSource::Network(network(tick)) };
            limits.uncount(&limits.count(owner).unwrap());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn guessers_that_change_the_network_or_the_account_are_limited() {
        let limits = WrongPasswords::default();
        limits.signed_in(ADA, network(0));
        let allowed = |from: u32| (from..from + 500).filter(|from| guess(&limits, ADA, *from).is_none()).count();
        assert_eq!(allowed(1_000), 30);
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(allowed(2_000), 6);
        assert_eq!(guess(&limits, ADA, 0), None, "a known network");
        assert_eq!((2..500).filter(|account| guess(&limits, *account, 7).is_none()).count(), 100);
        tokio::time::advance(KNOWN_FOR).await;
        assert_eq!((allowed(3_000), guess(&limits, ADA, 0)), (30, Some(STRANGERS.interval)));
    }
}
