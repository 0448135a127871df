//! Short histories that are known to be wrong, and the checker other than C1 that must reject each.
//! Each test also checks the same history without the error, which must pass, so that nothing is
//! rejected for another reason.

use std::collections::BTreeMap;

use agora_checkers::{
    Checked, all,
    c10_recovery::Pace,
    c11_coverage::{coverage, judge, merge},
};
use agora_history::{
    Answer, Call, Fault, FeedEvent, Level, Micros, NodeFinals, Op, Reply, Role, RunData, Stock, StockMove, Target,
};
use serde_json::{Value, json};

const MS: Micros = 1_000;

fn check(name: &str, data: &RunData) -> Checked {
    all().into_iter().map(|check| check(data)).find(|checked| checked.checker == name).expect("a known checker")
}

#[track_caller]
fn rejected(name: &str, data: &RunData, because: &str) {
    let findings = check(name, data).findings;
    assert!(findings.iter().any(|finding| finding.what.contains(because)), "{because:?} is not in {findings:#?}");
}

#[track_caller]
fn passes(name: &str, data: &RunData) {
    let checked = check(name, data);
    assert_eq!((checked.findings, checked.undecided), (vec![], 0));
}

/// A history under construction.
#[derive(Default)]
struct History {
    data: RunData,
}

impl History {
    /// Adds a call with the times of its request and response in milliseconds.
    fn call(&mut self, client: u32, from: u64, until: u64, request: Op, reply: Reply) -> &mut Call {
        let op = self.data.calls.len() as u64 + 1;
        let write = request.is_write();
        self.data.calls.push(Call {
            op,
            attempt: 0,
            client,
            node: 1,
            invoked: from * MS,
            returned: until * MS,
            key: write.then(|| format!("key-{op}")),
            trace: format!("{op:032x}"),
            level: (!write).then_some(Level::Linearizable),
            min_index: None,
            request,
            reply,
            index: None,
            staleness_ms: None,
            leader: None,
            replayed: false,
            body_hash: None,
            api_key: None,
        });
        self.data.calls.last_mut().expect("just written")
    }

    fn yes(&mut self, client: u32, from: u64, until: u64, request: Op, answer: Answer) -> &mut Call {
        self.call(client, from, until, request, Reply::Yes { status: 200, answer })
    }

    fn unknown(&mut self, client: u32, from: u64, until: u64, request: Op) -> &mut Call {
        self.call(client, from, until, request, Reply::Unknown { status: None, why: "no response".into() })
    }

    /// Adds an event to the feed of every node. `op` is the call that caused it.
    fn event(
        &mut self,
        op: u64,
        (index, sub): (u64, u32),
        kind: &str,
        (what, id, version): (&str, &str, u64),
        data: Value,
    ) {
        let event = FeedEvent {
            index,
            sub,
            kind: kind.into(),
            aggregate: what.into(),
            aggregate_id: id.into(),
            aggregate_version: version,
            time: "2026-01-01T00:00:00.000Z".into(),
            data,
            stock: None,
            trace_id: format!("{op:032x}"),
            actor: None,
            prev_hash: String::new(),
        };
        self.data.feeds.entry(1).or_default().push(event);
    }

    /// Adds the stock of a new SKU, version by version: on hand and reserved, the first one at
    /// index 11.
    fn stock_events(&mut self, sku: &str, levels: &[(u64, u64)]) {
        let terms = json!({"sku_code": "A", "name": "A", "price": money(100), "sellable": true});
        self.event(0, (10, 1), "catalog.sku.created", ("sku", sku, 1), terms);
        let mut before = (0, 0);
        for (at, level) in levels.iter().enumerate() {
            let place = (11 + at as u64, 1);
            let version = at as u64 + 2;
            let delta = json!({"delta": level.0 as i64 - before.0 as i64, "reason": ""});
            self.event(0, place, "inventory.stock.adjusted", ("sku", sku, version), delta);
            let event = self.data.feeds.get_mut(&1).and_then(|feed| feed.last_mut()).expect("just added");
            event.stock = Some(StockMove {
                on_hand_pre: before.0,
                on_hand_post: level.0,
                reserved_pre: before.1,
                reserved_post: level.1,
            });
            before = *level;
        }
    }
}

fn money(amount: i64) -> Value {
    json!({"amount": amount, "currency": "CNY"})
}

fn stock(sku: &str, on_hand: u64, reserved: u64, version: u64) -> Stock {
    Stock { sku: sku.into(), on_hand, reserved, available: on_hand - reserved, version }
}

fn stocks(levels: &[Stock]) -> Answer {
    Answer::Stocks(levels.to_vec())
}

fn receive(lines: &[(&str, u32)]) -> Op {
    Op::Receive { lines: lines.iter().map(|(sku, quantity)| ((*sku).into(), *quantity)).collect() }
}

fn read_stock(sku: &str) -> Op {
    Op::ReadStock { sku: sku.into() }
}

/// Returns a history with ten units of `a`, received at 10 ms.
fn ten() -> History {
    let mut history = History::default();
    history.yes(1, 0, 10, receive(&[("a", 10)]), stocks(&[stock("a", 10, 0, 1)]));
    history
}

#[test]
fn a_cycle_of_two_receipts_is_rejected() {
    let with = |second_of_b: u64| {
        let mut history = History::default();
        let both = receive(&[("a", 1), ("b", 1)]);
        let first_of_b = 3 - second_of_b;
        let shown = |a, b| stocks(&[stock("a", a, 0, a), stock("b", b, 0, b)]);
        history.yes(1, 0, 50, both.clone(), shown(1, first_of_b));
        history.yes(2, 0, 50, both, shown(2, second_of_b));
        history.data
    };
    rejected("C3", &with(1), "a cycle: operation");
    passes("C3", &with(2));
}

#[test]
fn a_cycle_of_reads_and_orders_is_rejected() {
    // A buyer reads the first SKU in its state before both orders, and then the second one in its
    // state after them. That is possible. In the other order, no order of the transactions explains
    // the reads.
    let with = |first: &str, then: &str| {
        let mut history = History::default();
        history.yes(1, 0, 10, receive(&[("a", 5), ("b", 5)]), stocks(&[stock("a", 5, 0, 1), stock("b", 5, 0, 1)]));
        history.yes(2, 20, 90, receive(&[("a", 5), ("b", 5)]), stocks(&[stock("a", 10, 0, 2), stock("b", 10, 0, 2)]));
        let shown = |sku: &str| if sku == "a" { stock("a", 5, 0, 1) } else { stock("b", 10, 0, 2) };
        history.yes(3, 30, 40, read_stock(first), stocks(&[shown(first)]));
        history.yes(3, 50, 60, read_stock(then), stocks(&[shown(then)]));
        history.data
    };
    rejected("C3", &with("b", "a"), "returned before the request of");
    passes("C3", &with("a", "b"));
}

#[test]
fn a_version_written_twice_is_rejected() {
    let with = |version| {
        let mut history = ten();
        history.yes(2, 20, 40, receive(&[("a", 5)]), stocks(&[stock("a", 15, 0, 2)]));
        history.yes(3, 20, 40, receive(&[("a", 5)]), stocks(&[stock("a", 15 + 5 * (version - 2), 0, version)]));
        history.data
    };
    rejected("C3", &with(2), "version 2");
    passes("C3", &with(3));
}

/// Returns a history of a SKU with versions 0 to 2 at indexes 10 to 12.
fn versioned_stock() -> History {
    let mut history = History::default();
    history.stock_events("a", &[(10, 0), (12, 0)]);
    history
}

fn read_at(history: &mut History, from: u64, level: Level, shown: Stock, index: u64) -> &mut Call {
    let call = history.yes(3, from, from + 10, read_stock("a"), stocks(&[shown]));
    (call.level, call.index) = (Some(level), Some(index));
    call
}

#[test]
fn a_version_that_was_never_written_is_rejected() {
    let with = |version| {
        let mut history = versioned_stock();
        read_at(&mut history, 20, Level::Linearizable, stock("a", 12, 0, version), 12);
        history.data
    };
    rejected("C3", &with(3), "which was never written");
    passes("C3", &with(2));
}

#[test]
fn a_session_that_goes_back_is_rejected() {
    let with = |level, second: Stock, index| {
        let mut history = versioned_stock();
        read_at(&mut history, 20, Level::Local, stock("a", 12, 0, 2), 12);
        read_at(&mut history, 40, level, second, index);
        history.data
    };
    let old = stock("a", 10, 0, 1);
    rejected("C8", &with(Level::Linearizable, old.clone(), 11), "version 1 of stock of a after version 2");
    rejected("C8", &with(Level::Leader, old.clone(), 11), "version 1 of stock of a after version 2");
    // Local reads have no other guarantee.
    passes("C8", &with(Level::Local, old.clone(), 11));
    passes("C8", &with(Level::Linearizable, stock("a", 12, 0, 2), 12));
    let mut faulty = with(Level::Leader, old, 11);
    faulty.faults.push(fault("N4", 0, Some(1), Role::Leader, 1));
    faulty.finals.first_write_after_heal = Some(1);
    passes("C8", &faulty);
}

#[test]
fn a_client_that_misses_its_own_write_is_rejected() {
    let with = |level, second: Stock, index| {
        let mut history = versioned_stock();
        history.yes(3, 20, 30, Op::AdjustStock { sku: "a".into(), delta: 2 }, stocks(&[stock("a", 12, 0, 2)]));
        read_at(&mut history, 40, level, second, index);
        history.data
    };
    rejected("C8", &with(Level::Linearizable, stock("a", 10, 0, 1), 11), "version 1 of stock of a after version 2");
    passes("C8", &with(Level::Linearizable, stock("a", 12, 0, 2), 12));
}

#[test]
fn a_read_below_its_minimum_index_is_rejected() {
    let with = |least| {
        let mut history = versioned_stock();
        read_at(&mut history, 20, Level::Local, stock("a", 10, 0, 1), 11).min_index = Some(least);
        history.data
    };
    rejected("C8", &with(12), "requested at least index 12");
    passes("C8", &with(11));
}

#[test]
fn a_bounded_read_that_is_too_old_is_rejected() {
    let with = |from| {
        let mut history = versioned_stock();
        history.yes(2, 20, 30, Op::AdjustStock { sku: "a".into(), delta: 2 }, stocks(&[stock("a", 12, 0, 2)]));
        read_at(&mut history, from, Level::Bounded, stock("a", 10, 0, 1), 11);
        history.data
    };
    rejected("C8", &with(3_000), "a bounded read shows version 1");
    passes("C8", &with(1_500));
}

fn fault(nemesis: &str, from: u64, until: Option<u64>, role: Role, in_flight: u64) -> Fault {
    Fault {
        nemesis: nemesis.into(),
        kind: "kill".into(),
        from: from * MS,
        until: until.map(|until| until * MS),
        targets: vec![Target { node: 1, role }],
        hits: std::collections::BTreeMap::new(),
        in_flight,
        detail: String::new(),
    }
}

/// The leader is killed after one second. A write requested at that time takes `took` ms.
fn killed(took: u64) -> RunData {
    let mut history = ten();
    history.yes(1, 990, 1_010, receive(&[("a", 5)]), stocks(&[stock("a", 15, 0, 2)]));
    history.unknown(1, 1_005, 1_200, receive(&[("a", 5)]));
    history.yes(2, 1_005, 1_000 + took, receive(&[("a", 5)]), stocks(&[stock("a", 20, 0, 3)]));
    history.data.run.nodes = vec![1, 2, 3];
    history.data.faults.push(fault("N5", 1_000, Some(1_400), Role::Leader, 4));
    history.data.finals.first_write_after_heal = Some(took * MS);
    history.data
}

#[test]
fn a_silence_may_last_until_the_end() {
    let mut dead = killed(1_200);
    // All calls after the kill now have no response.
    let kill = dead.faults[0].from;
    for call in dead.calls.iter_mut().filter(|call| call.returned > kill) {
        call.reply = Reply::Unknown { status: None, why: "no response".to_owned() };
        call.returned = kill + 9_000_000;
    }
    rejected("C10", &dead, "limit 5000 ms");
}

#[test]
fn a_slow_recovery_is_rejected() {
    rejected("C10", &killed(5_100), "N5 kill at 1.000 s: no write was decided for 5090 ms, limit 5000 ms");
    passes("C10", &killed(4_900));
    let figures = check("C10", &killed(1_800)).figures;
    assert_eq!(figures["silence N5 kill p99_ms"], 1_790.0);
    assert_eq!(figures["no write answered max_ms"], 1_790.0);
    // Time after the beginning of the next fault belongs to that one.
    let mut next = killed(5_100);
    next.faults.push(fault("N1", 2_000, Some(6_000), Role::Leader, 4));
    passes("C10", &next);
    assert_eq!(check("C10", &next).figures["silence N5 kill p99_ms"], 990.0);
    // Kills of a follower or of all nodes are not limited.
    let mut other = killed(5_100);
    other.faults[0].targets[0].role = Role::Follower;
    passes("C10", &other);
    let mut all = killed(5_100);
    all.faults[0].targets.push(Target { node: 2, role: Role::Follower });
    passes("C10", &all);
}

/// Returns the pace after `count` kills, `slow` of which were followed by a long silence.
fn kills(count: usize, slow: usize) -> Pace {
    let mut pace = Pace::default();
    for number in 0..count {
        pace.merge(Pace::of(&killed(if number < slow { 1_600 } else { 900 })));
    }
    pace
}

#[test]
fn slow_recovery_after_many_kills_is_rejected() {
    let slow = |count, slow| kills(count, slow).too_slow();
    assert_eq!(slow(30, 0), Vec::<String>::new());
    assert_eq!(slow(30, 1), Vec::<String>::new(), "one of few does not decide");
    assert!(slow(30, 2)[0].contains("no write was decided for 1590 ms (p99 of 30), limit 1500 ms"));
    assert_eq!(slow(100, 1), Vec::<String>::new());
    assert_eq!(slow(100, 2).len(), 1);
    // Too few kills are not judged.
    assert_eq!(slow(19, 6), Vec::<String>::new());
}

/// Writes at the second node every millisecond: two seconds without a fault, then two in which the
/// third node is slow.
fn beside(fault_of: (&str, &str, Role), calm_ms: u64, slow_ms: u64, node: u64) -> RunData {
    let mut history = ten();
    for at in 0..4_000 {
        let took = if at < 2_000 { calm_ms } else { slow_ms };
        let call = history.unknown(1, at, at + took, receive(&[("a", 5)]));
        call.node = node;
    }
    let (nemesis, kind, role) = fault_of;
    let mut fault = fault(nemesis, 2_000, Some(4_000), role, 3);
    (fault.kind, fault.targets) = (kind.to_owned(), vec![Target { node: 3, role }]);
    history.data.run.nodes = vec![1, 2, 3];
    history.data.faults.push(fault);
    history.data
}

#[test]
fn a_slow_follower_may_not_slow_down_others() {
    let slow = |fault, calm, slow, node| Pace::of(&beside(fault, calm, slow, node)).too_slow();
    let hung = ("N8", "disk hung", Role::Follower);
    let paused = ("N4", "a follower paused for 1.0 election timeouts", Role::Follower);
    let findings = slow(hung, 80, 200, 2);
    assert!(
        findings.len() == 1 && findings[0].contains("took 192 ms (p99), limit 160 ms; 80 ms without"),
        "{findings:?}"
    );
    assert_eq!(slow(paused, 10, 110, 2).len(), 1);
    // The maximum factor, and the floor.
    assert_eq!(slow(hung, 80, 160, 2), Vec::<String>::new());
    assert_eq!(slow(hung, 2, 90, 2), Vec::<String>::new());
    // Clients of the node itself have to wait, a paused leader must be replaced first, and a full
    // disk is not slow.
    assert_eq!(slow(hung, 10, 500, 3), Vec::<String>::new());
    let led = ("N4", "the leader paused", Role::Leader);
    assert_eq!(slow(led, 10, 500, 2), Vec::<String>::new());
    assert_eq!(Pace::of(&beside(led, 10, 500, 2)).leader_cost_ms(), Some((10, 480)));
    assert_eq!(Pace::of(&beside(hung, 10, 500, 2)).leader_cost_ms(), None);
    let mut twice = Pace::of(&beside(led, 10, 500, 2));
    twice.merge(twice.clone());
    assert_eq!(
        twice.beside_leader.values().sum::<u64>(),
        2 * Pace::of(&beside(led, 10, 500, 2)).beside_leader.values().sum::<u64>()
    );
    assert_eq!(slow(("N8", "disk full", Role::Follower), 10, 500, 2), Vec::<String>::new());
}

#[test]
fn a_cluster_without_writes_after_healing_is_rejected() {
    let mut data = killed(300);
    data.finals.first_write_after_heal = None;
    rejected("C10", &data, "no write succeeded after healing");
}

fn covered(settings: &[(&str, &str)], faults: &[(&str, Role, u64)]) -> RunData {
    let mut data = RunData::default();
    data.run.settings = settings.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    data.faults = faults.iter().map(|(name, role, busy)| fault(name, 0, Some(1), *role, *busy)).collect();
    data.finals.nodes.insert(1, NodeFinals::default());
    data
}

#[test]
fn a_run_without_relevant_faults_is_rejected() {
    let declared = &[("nemeses", "N1, N5")][..];
    let one = &[("N1", Role::Leader, 3), ("N1", Role::Follower, 2)][..];
    let both = [one, &[("N5", Role::Leader, 3), ("N5", Role::Follower, 2)]].concat();
    passes("C11", &covered(declared, &both));
    rejected("C11", &covered(declared, one), "vacuous: N5 never came");
    for (second, because) in [
        (&[("N5", Role::Leader, 3)][..], "N5 never hit a follower"),
        (&[("N5", Role::Follower, 3), ("N5", Role::Neither, 3)], "N5 never hit the leader"),
        (&[("N5", Role::Leader, 0), ("N5", Role::Follower, 3)], "N5 hit the leader only without requests"),
        (&[("N5", Role::Leader, 1), ("N5", Role::Follower, 0)], "N5 hit followers only without requests"),
    ] {
        let faults = [one, second].concat();
        rejected("C11", &covered(declared, &faults), because);
        passes("C11", &covered(&[declared[0], ("coverage", "off")], &faults));
    }
}

#[test]
fn many_runs_are_judged_together() {
    let declared = &[("nemeses", "N5"), ("coverage", "off")][..];
    let led = coverage(&covered(declared, &[("N5", Role::Leader, 3)]));
    let followed = coverage(&covered(declared, &[("N5", Role::Follower, 3)]));
    assert_eq!(judge(&merge([&led, &followed]), true).findings, vec![]);
    assert_eq!(judge(&merge([&led, &led]), true).findings.len(), 1);
    let kinds: BTreeMap<_, _> = merge([&led, &followed]).kinds;
    assert_eq!(kinds["N5 kill"].rounds, 2);
}
