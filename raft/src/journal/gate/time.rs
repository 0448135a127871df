//! The gate's dealings with time: the stamps of entries, and the comparison with the voters' clocks.

use tokio::sync::watch;

use super::{GateState, ReignGate};
use crate::clock::Span;
use crate::journal::clock_gap::{ClockGap, GAP_LEVEL, GapState, JUMP_MS_MIN, TimeEvidence};

impl<O: Send + 'static> ReignGate<O> {
    /// Returns the current log time on a leader, and the log time of the last entry on other nodes.
    pub(crate) fn log_time_ms(&self) -> i64 {
        let state = self.state.lock();
        if state.reign.is_none() && state.fence.is_none() {
            return state.last_time_ms;
        }
        self.time_now(&state)
    }

    /// Returns log time minus this node's wall clock, in milliseconds; `None` unless this node
    /// leads a reign.
    pub(crate) fn clock_difference_ms(&self) -> Option<i64> {
        let state = self.state.lock();
        state.reign.map(|_| self.difference_ms(&state))
    }

    fn difference_ms(&self, state: &GateState<O>) -> i64 {
        self.time_now(state).saturating_sub(self.clock.wall_ms())
    }

    fn time_now(&self, state: &GateState<O>) -> i64 {
        state.log_time.at_ms(self.clock.monotonic()).max(state.last_time_ms)
    }

    /// Returns the log time of a new entry: the current one, but later than that of the last entry.
    /// If entries are proposed at more than a thousand per second, several share a millisecond, so
    /// that log time does not run away from the clocks.
    pub(super) fn stamp(&self, state: &mut GateState<O>) -> i64 {
        let now = state.log_time.at_ms(self.clock.monotonic());
        let next = state.last_time_ms + 1;
        if next - now <= self.settings.clock_skew_max_ms / 2 {
            state.last_time_ms = now.max(next);
        }
        state.last_time_ms
    }

    /// Steers log time towards the voters' clocks. If it is too far behind them, the reign ends,
    /// and the next one begins at their time.
    pub(super) fn follow_clocks(&self, state: &mut GateState<O>) {
        let skew_max_ms = self.settings.clock_skew_max_ms;
        let time = self.target(state);
        let now = self.clock.monotonic();
        state.log_time.steer(now, time);
        if state.reign.is_none() {
            return;
        }
        // A gap has its own messages.
        if self.gap.borrow().is_none() {
            self.log_difference(state);
        }
        if state.log_time.behind_ms(now) > skew_max_ms {
            self.end_reign_locked(state, "log time is behind the voters' clocks");
        }
    }

    /// Logs when log time begins to differ too much from the wall clock, and when they agree again.
    /// To agree, they must be within half the limit, so that a difference close to the limit is
    /// logged only once.
    fn log_difference(&self, state: &mut GateState<O>) {
        let difference_ms = self.difference_ms(state);
        let tolerated_ms = self.settings.clock_skew_max_ms / if state.differs { 2 } else { 1 };
        let differs = difference_ms.abs() > tolerated_ms;
        if differs && !state.differs {
            tracing::warn!(
                difference_ms,
                "log time differs from the wall clock of this node; correcting it as far as the voters' clocks agree"
            );
        } else if state.differs && !differs {
            tracing::info!(difference_ms, "log time agrees with the wall clock of this node again");
        }
        state.differs = differs;
    }

    /// Advances log time after an entry of another leader was applied. It continues from the
    /// entry's time, but on a leader it never goes back.
    pub(super) fn pass_time(&self, state: &mut GateState<O>, entry_time_ms: i64) {
        let now = self.clock.monotonic();
        state.last_time_ms = state.last_time_ms.max(entry_time_ms);
        if state.leading.is_some() {
            state.log_time.pass(now, entry_time_ms);
        } else {
            state.log_time.follow(now, entry_time_ms);
        }
        self.publish_time(state);
    }

    /// Makes log time continue from a time that may be earlier.
    pub(super) fn set_time(&self, state: &mut GateState<O>, entry_time_ms: i64) {
        state.last_time_ms = entry_time_ms;
        state.log_time.follow(self.clock.monotonic(), entry_time_ms);
        self.publish_time(state);
        if self.gap.borrow().is_some() {
            self.target(state);
        }
    }

    /// See [`crate::Journal::return_time`].
    pub(crate) fn return_time(&self, to_ms: i64) {
        let mut state = self.state.lock();
        let is_intended = self.return_ms(&state).is_some_and(|right_ms| (right_ms - to_ms).abs() < JUMP_MS_MIN);
        if is_intended && state.reign.is_some() {
            state.wants_return = true;
            self.end_reign_locked(&mut state, "log time returns");
            self.work.notify_one();
        }
    }

    /// Returns the time of the next fence, if that is a return.
    pub(super) fn take_return(&self, state: &mut GateState<O>) -> Option<i64> {
        std::mem::take(&mut state.wants_return).then(|| self.return_ms(state))?
    }

    fn return_ms(&self, state: &GateState<O>) -> Option<i64> {
        state.gap.gap(self.monotonic_ms())?.return_ms()
    }

    /// Whether log time stays where it is when the clocks are far from it.
    pub(crate) fn holds_time(&self) -> bool {
        self.holds(&self.state.lock())
    }

    fn holds(&self, state: &GateState<O>) -> bool {
        !self.settings.trusts_clocks && finds_gaps(state)
    }

    /// Looks for a gap on any node. A leader also does so before each entry.
    pub(crate) fn compare_time(&self) {
        self.target(&mut self.state.lock());
    }

    /// Returns the time towards which log time is steered; `None` without the clocks of a majority.
    fn target(&self, state: &mut GateState<O>) -> Option<Span> {
        let comparison = self.pulse.compare_clocks(&*self.clock, self.settings.node);
        let clocks = comparison.time(self.settings.clock_skew_max_ms)?;
        let (now_ms, log_ms) = self.publish_time(state);
        if !finds_gaps(state) {
            return Some(clocks);
        }

        let target = state.gap.target(now_ms, log_ms, clocks, self.settings.trusts_clocks);
        let gap = state.gap.gap(now_ms);
        self.origins.set_witness(&state.gap);
        let gap_state = gap.map(|gap| gap.state);
        let has_changed = self.gap.send_if_modified(|known| std::mem::replace(known, gap_state) != gap_state);
        // A follower has a gap whenever it catches up.
        if has_changed && state.leading.is_some() {
            log_gap(gap);
        }
        Some(target)
    }

    /// Makes log time known to requests. Returns the monotonic time and log time, in milliseconds.
    fn publish_time(&self, state: &GateState<O>) -> (i64, i64) {
        let now_ms = self.monotonic_ms();
        let log_ms = self.time_now(state);
        if state.last_time_ms > 0 {
            self.origins.set_log(log_ms - now_ms, self.holds(state));
        }
        (now_ms, log_ms)
    }

    fn monotonic_ms(&self) -> i64 {
        self.pulse.now_ms().cast_signed()
    }

    /// Whether a fence must wait for a witness, or for the entries of earlier terms: it would undo a
    /// return among them.
    pub(super) fn awaits_time(&self, state: &GateState<O>, term: u64) -> bool {
        let may_have_returned = self.gap.borrow().is_some() && !state.level.has_applied_all_before(term);
        may_have_returned || state.gap.awaits_witness(self.monotonic_ms())
    }

    pub(crate) fn clock_gap(&self) -> Option<ClockGap> {
        self.state.lock().gap.gap(self.monotonic_ms())
    }

    pub(crate) fn gap_watch(&self) -> watch::Receiver<Option<GapState>> {
        self.gap.subscribe()
    }

    pub(crate) fn weigh(&self, clock_ms: i64, evidence: TimeEvidence) {
        let mut state = self.state.lock();
        state.gap.weigh(self.monotonic_ms(), clock_ms, evidence);
        self.target(&mut state);
        drop(state);
        self.work.notify_one();
    }

    pub(crate) fn now_ms(&self) -> i64 {
        self.origins.shop_ms(self.monotonic_ms(), self.clock.wall_ms())
    }

    pub(crate) fn outside_ms(&self) -> i64 {
        self.origins.outside_ms(self.monotonic_ms(), self.clock.wall_ms())
    }
}

fn finds_gaps<O>(state: &GateState<O>) -> bool {
    state.last_time_ms > 0 && state.level.for_decisions() >= GAP_LEVEL
}

fn log_gap(gap: Option<ClockGap>) {
    let Some(gap) = gap else { return tracing::info!("log time agrees with the clocks again") };
    let clock_ahead_ms = gap.clock_ms - gap.log_ms;
    match gap.state {
        GapState::Held => {
            tracing::warn!(clock_ahead_ms, "the clocks are far from log time; seeking a witness before following them");
        }
        GapState::Closing | GapState::Accepted => tracing::info!(clock_ahead_ms, "log time is wrong; correcting it"),
        GapState::Overruled => tracing::error!(clock_ahead_ms, "a witness contradicts the clocks; repair NTP"),
    }
}
