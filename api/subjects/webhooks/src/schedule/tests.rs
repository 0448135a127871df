//! The schedule against receivers that are functions, on a clock that the tests move.

use super::*;

/// Ids that are multiples of 100 have no jitter.
const A: Uid = Uid(100);
const B: Uid = Uid(200);
const C: Uid = Uid(300);

fn id(index: u64) -> EventId {
    EventId { index, sub: 1 }
}

fn failed() -> SendResult {
    SendResult::Failed("status 500".to_owned())
}

fn rejecting(bad: u64) -> impl Fn(u64) -> SendResult {
    move |index| if index == bad { failed() } else { SendResult::Accepted }
}

struct ScheduleRun {
    schedule: DeliverySchedule,
    now: i64,
    head: u64,
}

impl ScheduleRun {
    fn new() -> Self {
        Self::after(0, None)
    }

    fn after(head: u64, last: Option<EventId>) -> Self {
        Self { schedule: DeliverySchedule::new(Uid(1), EventSource::new(head, u64::MAX, last), None), now: 0, head }
    }

    /// Adds one entry for each object.
    fn add(&mut self, objects: impl IntoIterator<Item = Uid>) {
        for object in objects {
            self.head += 1;
            self.schedule.read(LIVE, self.head, vec![(object, id(self.head), self.now)]);
        }
    }

    fn start_all(&mut self) -> Vec<(Uid, WaitingEvent)> {
        std::iter::from_fn(|| self.schedule.start_call(self.now)).collect()
    }

    /// Makes all calls up to a time, and returns the second and the event of each.
    fn until(&mut self, end: i64, receiver: impl Fn(u64) -> SendResult) -> Vec<(i64, u64)> {
        let mut calls = Vec::new();
        loop {
            while let Some((object, event)) = self.schedule.start_call(self.now) {
                calls.push((self.now / SECOND, event.id.index));
                self.schedule.finish_call(object, receiver(event.id.index), self.now);
            }
            let Some(at) = self.schedule.wake_at(self.now).filter(|at| *at <= end) else { break };
            self.now = at;
        }
        self.now = end;
        calls
    }

    /// Returns a run in which event 1 of `A` is parked, 2 is delivered and 3 waits behind 1.
    fn with_parked() -> (Self, ScheduleChanges) {
        let mut run = Self::new();
        run.add([A, B, A]);
        assert_eq!(run.until(3 * SECOND, rejecting(1)), [(0, 1), (0, 2), (1, 1), (3, 1)]);
        let changes = run.schedule.take_changes();
        (run, changes)
    }
}

fn many(count: u128) -> impl Iterator<Item = Uid> {
    (1..=count).map(|number| Uid(number * 100))
}

#[test]
fn one_event_of_an_object_is_in_flight_and_the_oldest_open_one_holds_the_cursor() {
    let mut run = ScheduleRun::new();
    run.add([A, B, A]);
    let started = run.start_all();
    let second = WaitingEvent { id: id(2), previous_id: Some(id(1)) };
    assert_eq!(started, [(A, WaitingEvent { id: id(1), previous_id: None }), (B, second)]);
    run.schedule.finish_call(B, SendResult::Accepted, 0);
    assert_eq!(run.schedule.take_changes(), ScheduleChanges::default());
    run.schedule.finish_call(A, SendResult::Accepted, 0);
    assert_eq!(run.schedule.take_changes().marks, [(LIVE, SourceMark { after: 2, previous: 2 })]);
    assert_eq!(run.start_all()[0].1.id, id(3));
}

#[test]
fn skipped_entries_are_stored_only_after_ten_thousand() {
    let mut run = ScheduleRun::new();
    run.schedule.read(LIVE, 9_999, Vec::new());
    assert_eq!(run.schedule.take_changes(), ScheduleChanges::default());
    run.schedule.read(LIVE, 10_000, Vec::new());
    assert_eq!(run.schedule.take_changes().marks.len(), 1);
    run.schedule.read(LIVE, 10_001, Vec::new());
    assert_eq!(run.schedule.take_changes(), ScheduleChanges::default());
}

#[test]
fn a_parked_event_counts_as_handled_only_when_it_is_stored() {
    let (mut run, _) = ScheduleRun::with_parked();
    assert_eq!(run.schedule.progress(run.now).delivered_index, 0);
    run.schedule.note_stored();
    assert_eq!(run.schedule.progress(run.now).delivered_index, 3);
}

/// webhookdb #237: one error stopped all other deliveries.
#[test]
fn a_rejected_event_is_parked_with_its_successors_and_the_cursor_passes_them() {
    let (mut run, changes) = ScheduleRun::with_parked();
    let (stored, parked) = changes.deliveries[0].clone();
    let events: Vec<_> = parked.unwrap().events.iter().map(|event| event.id.index).collect();
    assert_eq!((events, changes.marks), (vec![1, 3], vec![(LIVE, SourceMark { after: 3, previous: 3 })]));
    run.add([C]);
    assert_eq!(run.until(MINUTE, |_| SendResult::Accepted), [(3, 4), (8, 1), (8, 3)]);
    assert_eq!(run.schedule.take_changes().deliveries, [(stored, None)]);
}

#[test]
fn a_parked_event_dies_after_twelve_retries_and_its_successor_is_sent() {
    let (mut run, _) = ScheduleRun::with_parked();
    let calls = run.until(100 * HOUR, rejecting(1));
    let end = 3 + RETRY_PAUSES.iter().sum::<i64>() / SECOND;
    assert_eq!((calls.len(), &calls[11..]), (13, &[(end, 1), (end, 3)][..]));
    let changes = run.schedule.take_changes();
    let dead = changes.deliveries[0].1.as_ref().unwrap();
    assert_eq!((dead.status, dead.attempts, dead.events.len()), (ParkedStatus::Dead, 15, 1));
    assert_eq!((&changes.deliveries[1].1, run.schedule.health(run.now)), (&None, ReceiverHealth::Fine));
}

#[test]
fn a_new_leader_sends_parked_events_first_and_once() {
    let (_, changes) = ScheduleRun::with_parked();
    let (stored, parked) = changes.deliveries[0].clone();
    let mut run = ScheduleRun::after(2, Some(id(2)));
    run.schedule.load_parked(stored, A, parked.unwrap());
    run.add([A, A]);
    assert_eq!(run.until(MINUTE, |_| SendResult::Accepted), [(8, 1), (8, 3), (8, 4)]);
}

#[test]
fn a_redelivery_releases_the_events_behind_it() {
    let (mut run, changes) = ScheduleRun::with_parked();
    run.schedule.redelivered(changes.deliveries[0].0, id(1));
    assert_eq!(run.until(HOUR, |_| SendResult::Accepted), [(3, 3)]);
}

/// woocommerce #8876: five failures disabled a webhook. saleor #14298: a dead receiver got every event.
#[test]
fn a_receiver_that_is_down_is_probed_in_turns_and_disabled_only_after_three_days() {
    let mut run = ScheduleRun::new();
    run.add(many(100));
    let calls = run.until(14 * MINUTE, |_| failed());
    assert_eq!(calls[5..], [(5, 6), (15, 7), (35, 8), (75, 9), (155, 10), (315, 11), (615, 12)]);
    assert_eq!(run.schedule.health(run.now), ReceiverHealth::Fine);
    run.until(71 * HOUR, |_| failed());
    assert_eq!(run.schedule.health(run.now), ReceiverHealth::Failing { since: 0 });
    assert_eq!(run.schedule.take_changes(), ScheduleChanges::default());
    assert_eq!(run.schedule.health(72 * HOUR), ReceiverHealth::Lost(WebhookFault::Failing));
    assert_eq!(run.until(72 * HOUR, |_| SendResult::Accepted).len(), 100);
    assert_eq!(run.schedule.health(run.now), ReceiverHealth::Fine);
}

#[test]
fn one_rejected_event_in_a_quiet_shop_does_not_delay_the_next_object() {
    let mut run = ScheduleRun::new();
    run.add([A]);
    run.until(HOUR, rejecting(1));
    run.add([B]);
    assert_eq!(run.until(HOUR, rejecting(1)), [(3_600, 2), (3_600, 1)]);
    assert_eq!((run.schedule.progress(run.now).parked, run.schedule.health(run.now)), (1, ReceiverHealth::Fine));
}

#[test]
fn a_late_response_from_the_old_address_says_nothing_about_the_new_one() {
    let mut run = ScheduleRun::new();
    run.add(many(4));
    let results = [SendResult::Gone, SendResult::Throttled(Some(HOUR)), failed(), SendResult::Accepted];
    let started = run.start_all();
    run.schedule.retry_now();
    for ((object, _), result) in started.into_iter().zip(results) {
        run.schedule.finish_call(object, result, 0);
    }
    assert_eq!((run.schedule.health(0), run.start_all().len()), (ReceiverHealth::Fine, 3));
    run.schedule.finish_call(A, SendResult::Gone, 0);
    assert_eq!(run.schedule.health(0), ReceiverHealth::Lost(WebhookFault::Gone));
}

/// lubelog #1279: messages were dropped on 429.
#[test]
fn too_many_requests_pause_and_halve_the_calls() {
    let mut run = ScheduleRun::new();
    run.add(many(40));
    let started = run.start_all();
    assert_eq!(started.len(), 16);
    for (object, _) in started {
        run.schedule.finish_call(object, SendResult::Throttled(Some(MINUTE)), 0);
    }
    assert_eq!((run.start_all().len(), run.schedule.wake_at(0)), (0, Some(MINUTE)));
    run.now = MINUTE;
    assert_eq!(run.start_all().len(), 8);
}

/// rmyndharis/OpenWA#511: the response time capped the rate. nickna/Conduit#187: bursts can overwhelm a receiver.
#[test]
fn calls_exceed_sixteen_only_while_the_receiver_allows_it() {
    let mut run = ScheduleRun::new();
    for (allowed, expected) in [(None, 16), (Some(40), 40), (Some(9_999), 64), (None, 16), (Some(0), 16)] {
        run.schedule.allow_calls(allowed);
        run.add(many(1_000));
        run.until(0, |_| SendResult::Accepted);

        run.add(many(100));
        let started = run.start_all();
        assert_eq!(started.len(), expected);
        for (object, _) in started {
            run.schedule.finish_call(object, SendResult::Accepted, 0);
        }
    }
}

/// get-convex/workos-authkit#75: later events moved the cursor past an open one. getsentry/sentry#110215: one
/// failure stopped the others. surya-koritala/loomfeed#54: calls had no limit.
#[test]
fn a_limit_that_falls_below_the_calls_in_flight_loses_and_repeats_nothing() {
    let mut run = ScheduleRun::new();
    run.schedule.allow_calls(Some(64));
    run.add(many(1_000));
    run.until(0, |_| SendResult::Accepted);
    run.schedule.take_changes();

    run.add(many(65));
    let mut started = run.start_all();
    assert_eq!(started.len(), 64);
    run.schedule.allow_calls(None);
    while started.len() >= 16 {
        assert_eq!(run.start_all(), []);
        run.schedule.finish_call(started.pop().unwrap().0, SendResult::Accepted, 0);
    }
    for (object, event) in started {
        run.schedule.finish_call(object, rejecting(1_001)(event.id.index), 0);
    }
    assert_eq!(run.schedule.take_changes().marks, []);

    assert_eq!(run.until(MINUTE, |_| SendResult::Accepted), [(0, 1_065), (1, 1_001)]);
    assert_eq!(run.schedule.take_changes().marks[0].1.after, 1_065);
}

#[test]
fn a_full_window_behind_a_parked_event_stops_the_reading_and_counts_as_failing() {
    let (mut run, _) = ScheduleRun::with_parked();
    run.add([A; 1_500]);
    let changes = run.schedule.take_changes();
    assert_eq!(changes.deliveries[0].1.as_ref().unwrap().events.len(), PARKED_EVENTS_MAX);
    assert!(run.schedule.wanted().is_empty());
    assert_eq!(run.schedule.health(run.now), ReceiverHealth::Fine);
    assert_eq!(run.schedule.health(HOUR), ReceiverHealth::Failing { since: run.now });
}

#[test]
fn a_replay_ends_at_its_last_index_and_leaves_the_cursor_alone() {
    let mut run = ScheduleRun::after(9, None);
    run.schedule.start_replay(9, EventSource::new(1, 3, None));
    run.schedule.read(9, 9, (2..=4).map(|index| (A, id(index), 0)).collect());
    assert_eq!(run.schedule.take_changes(), ScheduleChanges::default());
    assert_eq!(run.until(0, |_| SendResult::Accepted), [(0, 2), (0, 3)]);
    assert_eq!(run.schedule.take_changes(), ScheduleChanges { finished_replay: Some(9), ..Default::default() });
}

#[test]
fn a_new_replay_drops_the_waiting_events_of_the_previous_one() {
    let mut run = ScheduleRun::after(9, None);
    run.schedule.start_replay(8, EventSource::new(0, 4, None));
    run.schedule.read(8, 4, vec![(A, id(1), 0), (A, id(2), 0), (B, id(3), 0), (C, id(4), 0)]);
    run.add([C]);
    assert_eq!(run.schedule.start_call(0).unwrap().0, A);
    run.schedule.start_replay(9, EventSource::new(4, 5, None));
    run.schedule.read(9, 5, vec![(B, id(5), 0)]);
    run.schedule.finish_call(A, SendResult::Accepted, 0);
    assert_eq!(run.until(0, |_| SendResult::Accepted), [(0, 10), (0, 5)]);
    assert_eq!(run.schedule.take_changes().finished_replay, Some(9));
}

#[test]
fn a_restore_is_announced_first_and_cannot_block_the_events() {
    let mut run = ScheduleRun::new();
    run.add([A]);
    run.schedule.announce_restore();
    assert_eq!(run.until(3 * SECOND, rejecting(0)), [(0, 0), (1, 0), (3, 0), (3, 1)]);
}

#[test]
fn a_hundred_thousand_events_arrive_in_order_despite_an_outage_and_two_new_leaders() {
    const EVENTS: u64 = 100_000;
    let object = |index: u64| Uid(u128::from(index % 701 + 1));
    let (mut run, mut mark, mut writes) = (ScheduleRun::new(), SourceMark { after: 0, previous: 0 }, 0);
    let (mut stored, mut arrived) = (BTreeMap::<Uid, ParkedDelivery>::new(), BTreeSet::new());
    // Each call takes one step of 10 ms.
    for step in 1..30_000 {
        run.now = step * 10;
        for (_, after) in run.schedule.wanted() {
            let to = (after + READ_EVENTS_MAX as u64).min(EVENTS);
            run.schedule.read(LIVE, to, (after + 1..=to).map(|index| (object(index), id(index), 0)).collect());
        }
        for (of, event) in run.start_all() {
            let index = event.id.index;
            let is_accepted = !(2_000..4_000).contains(&step) && (index != 9 || step > 5_000);
            assert_eq!(event.previous_id, (index > 1).then(|| id(index - 1)));
            if is_accepted {
                assert!(index <= 701 || arrived.contains(&(index - 701)), "{index} is too early");
                arrived.insert(index);
            }
            run.schedule.finish_call(of, if is_accepted { SendResult::Accepted } else { failed() }, run.now);
        }
        if step % 500 == 0 {
            let changes = run.schedule.take_changes();
            writes += usize::from(changes != ScheduleChanges::default());
            mark = changes.marks.first().map_or(mark, |(_, mark)| *mark);
            for (id, delivery) in changes.deliveries {
                stored.remove(&id);
                stored.extend(delivery.map(|delivery| (id, delivery)));
            }
        }
        if step == 1_250 || step == 7_499 {
            run = ScheduleRun::after(mark.after, Some(id(mark.previous)));
            for (id, delivery) in &stored {
                run.schedule.load_parked(*id, object(delivery.events[0].id.index), delivery.clone());
            }
        }
    }
    assert_eq!((arrived.len() as u64, mark.after, stored.len()), (EVENTS, EVENTS, 0));
    assert!(writes < 50, "{writes}");
}
