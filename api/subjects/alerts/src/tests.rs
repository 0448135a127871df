//! Three boards on a simulated clock. Numbers without a project are issues of prometheus/alertmanager.

use std::sync::Arc;

use agora_api_base::kinds::AlertLevel;
use agora_domain::time::Timestamp;

use crate::{
    board::AlertBoard,
    delivery::message,
    jobs::is_used,
    notices::{AlertNews, AlertNotices},
    policy::{AlertPolicy, AlertReceiver, AlertTarget},
    promql::{Promql, read_page},
    rules::{AlertRule, RULES},
    silence::AlertSilence,
};

const GUARD: &str = "agora_disk_guard 1";
const VERIFIED: &str = "agora_chain_ok 1";
const CUT_OFF: &str = r#"agora_cluster_outage{lacks="majority"} 1"#;
const LOST: &str = r#"agora_member_lost{node="1",role="voter"} 1"#;

#[derive(Default)]
struct Nodes {
    boards: [AlertBoard; 3],
    now_ms: i64,
    /// The node that exchanges no reports.
    apart: Option<usize>,
    /// Sender and recipient of further reports that are lost.
    cuts: Vec<(usize, usize)>,
    /// The nodes whose messages fail.
    offline: Vec<usize>,
    last: Vec<AlertNews>,
}

fn policy() -> AlertPolicy {
    agora_texts::install();
    let receiver = |name: &str, level: AlertLevel, minutes: u32| {
        let target = AlertTarget::PagerDuty { url: String::new(), key: Ok(String::new()) };
        (name.to_owned(), AlertReceiver { name: String::new(), routes: vec![(level, minutes)], target })
    };
    let receivers = [receiver("chat", AlertLevel::P3, 0), receiver("boss", AlertLevel::P1, 10)].into();
    AlertPolicy { receivers, ..AlertPolicy::default() }
}

impl Nodes {
    fn start() -> Self {
        let mut nodes = Self::default();
        for at in 0..3 {
            nodes.restart(at, AlertNotices::default());
        }
        assert_eq!(nodes.run(25, [""; 3]), "");
        nodes
    }

    fn restart(&mut self, at: usize, notices: AlertNotices) {
        self.boards[at] = AlertBoard::default();
        self.boards[at].start(at as u64, notices, self.now_ms);
        self.boards[at].has_joined = true;
        self.boards[at].policy = Some(Arc::new(policy()));
    }

    fn restart_all(&mut self) {
        let stored = serde_json::to_string(self.boards[1].notices()).unwrap();
        for at in 0..3 {
            self.restart(at, serde_json::from_str(&stored).unwrap());
        }
    }

    fn follow(&mut self, policy: AlertPolicy) {
        let policy = Arc::new(policy);
        for board in &mut self.boards {
            board.policy = Some(Arc::clone(&policy));
        }
    }

    /// Returns the messages that arrive while the nodes have these metrics.
    fn run(&mut self, seconds: u32, pages: [&str; 3]) -> String {
        for (board, page) in self.boards.iter_mut().zip(pages) {
            board.set_values(read_page(page, &|_| true));
        }
        // Long times pass in larger steps.
        let (step, mut sent) = (if seconds > 100 { 4 } else { 1 }, Vec::new());
        for _ in 0..seconds / step {
            self.now_ms += 1_000 * i64::from(step);
            for at in 0..3 {
                for (id, news) in self.boards[at].tick(&[0, 1, 2], self.now_ms) {
                    let error = self.offline.contains(&at).then(|| "down".to_owned());
                    if error.is_none() {
                        let all: Vec<_> = news.iter().map(|one| format!("{:?} {}", one.kind, one.rule)).collect();
                        sent.push(format!("{at} to {id}: {}", all.join(", ")));
                    }
                    self.boards[at].finish(&id, &news, error, self.now_ms);
                    self.last = news;
                }
            }
            for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
                if self.apart != Some(from) && self.apart != Some(to) && !self.cuts.contains(&(from, to)) {
                    let report = self.boards[from].report().clone();
                    self.boards[to].receive(report);
                }
            }
        }
        sent.join("; ")
    }
}

/// #1718: each replica sent. #2447: a replica fired again after the end. prometheus #1372: no second alert.
#[test]
fn a_cluster_sends_each_beginning_and_end_once() {
    let mut nodes = Nodes::start();
    for _ in 0..2 {
        assert_eq!(nodes.run(10, [GUARD; 3]), "0 to chat: Firing WritesRefused");
        assert_eq!(nodes.run(40, [""; 3]), "0 to chat: Resolved WritesRefused");
    }
}

#[test]
fn both_sides_of_a_partition_send_and_one_resolves() {
    let mut nodes = Nodes::start();
    nodes.apart = Some(0);
    assert_eq!(nodes.run(10, [CUT_OFF, LOST, LOST]), "0 to chat: Firing NoQuorum; 1 to chat: Firing NodeLost");
    nodes.apart = None;
    assert_eq!(nodes.run(40, [""; 3]), "0 to chat: Resolved NoQuorum, Resolved NodeLost");
    assert_eq!([260_000, 300_000].map(|ms| nodes.boards[0].has_recent_outage(nodes.now_ms + ms)), [true, false]);
    assert!(message(&policy(), "", &nodes.last).text.contains("(NodeLost)\nnode=1 role=voter\n\n"));
}

#[test]
fn an_alert_is_sent_once_over_a_bridge_or_by_a_node_that_only_receives() {
    for (cuts, sender) in [([(0, 2), (2, 0)], 0), ([(0, 1), (1, 0)], 0), ([(2, 0), (2, 1)], 2)] {
        let mut nodes = Nodes::start();
        nodes.cuts = cuts.to_vec();
        nodes.run(7, [""; 3]);
        assert_eq!(nodes.run(6, ["", "", GUARD]), format!("{sender} to chat: Firing WritesRefused"), "{cuts:?}");
    }
}

/// #4108: after an outage of the receiver, every replica delivered its retry.
#[test]
fn nodes_try_a_failing_receiver_in_turn_and_one_delivers() {
    let mut nodes = Nodes::start();
    nodes.offline = vec![0, 1, 2];
    assert_eq!(nodes.run(12, [GUARD; 3]), "");
    assert_eq!(nodes.boards[2].last_error("chat", nodes.now_ms).as_deref(), Some("down"));
    nodes.offline = vec![0];
    assert_eq!(nodes.run(60, [GUARD; 3]), "1 to chat: Firing WritesRefused");
    assert_eq!(nodes.boards[2].last_error("chat", nodes.now_ms), None);
}

#[test]
fn a_paused_receiver_is_failing_before_an_alert_needs_it() {
    let (mut nodes, mut paused) = (Nodes::start(), policy());
    paused.receivers.get_mut("boss").unwrap().target =
        AlertTarget::PagerDuty { url: String::new(), key: Err("paused") };
    nodes.follow(paused);
    assert_eq!(nodes.boards[1].last_error("boss", nodes.now_ms).as_deref(), Some("paused"));
}

#[test]
fn alerts_that_end_while_their_receiver_is_down_are_sent_once_afterwards() {
    let mut nodes = Nodes::start();
    nodes.offline = vec![0, 1, 2];
    nodes.run(12, [GUARD; 3]);
    // This one begins and ends between two attempts.
    nodes.run(2, ["agora_books_differences 1"; 3]);
    nodes.run(40, [""; 3]);
    nodes.restart_all();
    nodes.offline.clear();
    assert_eq!(nodes.run(60, [""; 3]), "0 to chat: Undelivered WritesRefused, Undelivered LedgerUnbalanced");
    let text = message(&policy(), "", &nodes.last).text;
    assert!(text.contains("already resolved: [P1]") && text.contains("Since 1970-01-01T00:00:26"), "{text}");
}

/// prometheus #422 and #13957: a restart began the wait again. #1803: an incident outlived a restart.
#[test]
fn a_restart_neither_repeats_an_alert_nor_forgets_its_end() {
    let (mut nodes, pages) = (Nodes::start(), ["agora_ready 0", "", ""]);
    assert_eq!(nodes.run(59, pages), "");
    assert_eq!(nodes.run(6, pages), "0 to chat: Firing NotReady");
    for (pages, expected) in [(pages, ""), ([""; 3], "0 to chat: Resolved NotReady")] {
        nodes.restart_all();
        assert_eq!(nodes.run(70, pages), expected);
    }
}

#[test]
fn a_broken_chain_is_resolved_by_a_verification_and_not_by_a_restart() {
    let mut nodes = Nodes::start();
    nodes.run(5, ["", "agora_chain_ok 0", ""]);
    nodes.restart_all();
    assert_eq!([nodes.run(50, [""; 3]), nodes.run(30, [VERIFIED; 3])], ["", "0 to chat: Resolved ChainBroken"]);
}

#[test]
fn only_a_quick_return_without_a_stop_or_a_maintenance_is_a_crash() {
    for (stops, away_s, page, expected) in
        [(false, 2, "", true), (true, 2, "", false), (false, 12, "", false), (false, 2, "agora_alerts_quiet 1", false)]
    {
        let mut nodes = Nodes::start();
        if stops {
            nodes.boards[2].stop();
        }
        nodes.run(1, [page; 3]);
        nodes.apart = Some(2);
        nodes.run(away_s, [page; 3]);
        nodes.restart(2, AlertNotices::default());
        nodes.apart = None;
        nodes.run(1, [page; 3]);
        assert_eq!(nodes.boards[0].has_crashed(2), expected, "{stops} {away_s} {page}");
    }
}

#[test]
fn a_jump_of_the_clock_shortens_no_wait() {
    let (mut nodes, pages) = (Nodes::start(), ["agora_ready 0", "", ""]);
    nodes.run(10, pages);
    nodes.now_ms += 3_600_000;
    assert_eq!([nodes.run(45, pages), nodes.run(15, pages)], ["", "0 to chat: Firing NotReady"]);
}

/// prometheus #14085: missing data resolved an alert. #204 and prometheus #6816: every flap was sent.
#[test]
fn an_alert_outlasts_flapping_and_the_silence_of_its_node() {
    let (mut nodes, pages) = (Nodes::start(), ["", "", "agora_chain_ok 0"]);
    assert_eq!(nodes.run(5, pages), "0 to chat: Firing ChainBroken");
    assert_eq!([nodes.run(10, [VERIFIED; 3]), nodes.run(5, pages)], ["", ""]);
    nodes.apart = Some(2);
    assert_eq!(nodes.run(60, pages), "");
}

/// #226 and #3664: a silence swallowed the end, and the incident stayed open.
#[test]
fn a_silence_holds_back_its_instances_until_it_ends_but_no_end() {
    let (mut nodes, broken) = (Nodes::start(), "agora_chain_ok 0");
    let silenced = |label: &str, end_ms: i64| {
        let (rules, label) = (vec!["ChainBroken".to_owned()], Some(label.to_owned()));
        let silence = AlertSilence { rules, label, reason: String::new(), ends_at: Timestamp::clamped(end_ms) };
        AlertPolicy { silences: vec![silence], ..policy() }
    };
    nodes.follow(silenced("node=1", nodes.now_ms + 11_000));
    assert_eq!(nodes.run(10, ["", broken, ""]), "");
    assert_eq!(nodes.run(10, ["", broken, ""]), "0 to chat: Firing ChainBroken");
    nodes.follow(silenced("node=1", i64::MAX));
    assert_eq!(nodes.run(30, [VERIFIED; 3]), "0 to chat: Resolved ChainBroken");
    assert_eq!(nodes.run(5, [broken; 3]), "0 to chat: Firing ChainBroken");
    assert_eq!(nodes.last[0].lines(), ["node=0", "node=2"]);
}

/// #1005: each replica sent the reminder.
#[test]
fn an_unacknowledged_alert_is_escalated_and_repeated() {
    let mut nodes = Nodes::start();
    assert_eq!(nodes.run(590, [GUARD; 3]), "0 to chat: Firing WritesRefused");
    assert_eq!(nodes.run(30, [GUARD; 3]), "0 to boss: Firing WritesRefused");
    assert_eq!(nodes.run(310, [GUARD; 3]), "0 to chat: Firing WritesRefused");
}

/// alerta #278: an acknowledgement also hid the next occurrence.
#[test]
fn an_acknowledgement_at_any_node_stops_the_escalation_of_this_occurrence() {
    let mut nodes = Nodes::start();
    nodes.run(5, [GUARD; 3]);
    assert!(nodes.boards[2].acknowledge(AlertRule::find("WritesRefused").unwrap(), nodes.now_ms));
    assert_eq!(nodes.run(950, [GUARD; 3]), "0 to chat: Acknowledged WritesRefused");
    nodes.run(30, [""; 3]);
    assert_eq!(nodes.run(5, [GUARD; 3]), "0 to chat: Firing WritesRefused");
}

#[test]
fn expected_lesser_and_disabled_alerts_are_not_sent() {
    let mut nodes = Nodes::start();
    nodes.follow(AlertPolicy { disabled_rules: vec!["WritesRefused".to_owned()], ..policy() });
    let page = format!("agora_alerts_quiet 1\n{LOST}\n{GUARD}\nagora_disk_state 2");
    assert_eq!(nodes.run(30, [page.as_str(); 3]), "0 to chat: Firing DiskFull");
    assert_eq!(nodes.run(30, [""; 3]), "0 to chat: Resolved DiskFull");
    nodes.run(20, ["agora_disk_state 2", "agora_disk_state 1", ""]);
    assert_eq!((nodes.last[0].rule, nodes.last[0].lines().join(",").as_str()), ("DiskLow", "node=1"));
}

/// #4152: many alerts at once caused duplicates.
#[test]
fn a_thousand_alerts_are_one_short_message() {
    let mut nodes = Nodes::start();
    let page: Vec<_> = (0..1_000).map(|at| format!("agora_lane_dead_letters{{dep=\"{at}\"}} 3")).collect();
    assert_eq!(nodes.run(8, [page.join("\n").as_str(); 3]), "0 to chat: Firing DeadLetters");
    assert_eq!(nodes.last[0].lines()[..2], ["+: 980", "dep=0: 3 calls"]);
    for (rules, language) in RULES
        .chunks(10)
        .flat_map(|rules| agora_texts::install().all().iter().map(move |one| (rules, Some(one.clone()))))
    {
        let news: Vec<_> = rules.iter().map(|rule| AlertNews { rule: rule.name, ..nodes.last[0].clone() }).collect();
        let text = message(&AlertPolicy { language, ..policy() }, "Sent by node 1", &news).text;
        assert!(text.len() < 2_048 && text.contains(&rules[0].runbook_path()), "{text}");
        assert!(rules.iter().all(|rule| text.contains(rule.name)), "{text}");
    }
}

/// open-bank-oss #4396: the first increment of a new counter was missed.
#[test]
fn an_increase_counts_new_series_and_resets_but_not_the_past() {
    let mut sum = Promql::parse("sum without (a) (increase(x[10s]))");
    let mut at = |ms: i64, page: &str| sum.evaluate(&read_page(page, &|_| true), ms)[0].1;
    assert_eq!(at(0, "x 50"), 0.0);
    assert_eq!(at(1_000, "x 50\nx{a=\"1\"} 1"), 1.0);
    assert_eq!(at(2_000, "x 4\nx{a=\"1\"} 1"), 5.0);
    assert_eq!(at(11_500, "x 4\nx{a=\"1\"} 1"), 4.0);
}

#[test]
fn operators_bind_and_match_as_in_prometheus() {
    let values = read_page("x{a=\"1\"} 2\nx{a=\"2\"} -6\ny 0", &|_| true);
    for (text, expected) in [
        ("100 - 10 * x / 2 - 1", "[89.0, 129.0]"),
        ("time() - abs(x{a!=\"1\"}) > 2 * 1", "[3.0]"),
        ("x{a=~\"{b}|2\"}", "[-6.0]"),
        ("x and y", "[]"),
        ("x > 0 and on (instance) y == 0", "[2.0]"),
        ("x > 0 or x * 2 unless x >= 2", "[2.0, -12.0]"),
        ("y / y > 0 or absent < 1", "[]"),
    ] {
        let result: Vec<f64> = Promql::parse(text).evaluate(&values, 9_000).iter().map(|one| one.1).collect();
        assert_eq!(format!("{result:?}"), expected, "{text}");
    }
}

/// Returns whether a rule fires after each step of an example, with its healthy or its faulty values.
fn replay(rule: &AlertRule, minutes: i64, series: &str, is_faulty: bool) -> Vec<bool> {
    let (mut condition, mut since_ms) = (Promql::parse(rule.condition), None::<i64>);
    let mut states = Vec::new();
    for step in 0..=2 * minutes {
        let (now_ms, mut page) = (step * 30_000, String::new());
        for (name, values) in series.split("; ").map(|one| one.split_once(' ').unwrap()) {
            let (healthy, faulty) = values.split_once('>').unwrap_or((values, values));
            let value = if is_faulty { faulty } else { healthy };
            let (first, growth) = value.split_once('+').unwrap_or((value, "0"));
            page +=
                &format!("{name} {}\n", first.parse::<f64>().unwrap() + growth.parse::<f64>().unwrap() * step as f64);
        }
        let holds = !condition.evaluate(&read_page(&page, &is_used), now_ms).is_empty();
        since_ms = holds.then_some(since_ms.unwrap_or(now_ms));
        states.push(since_ms.is_some_and(|ms| now_ms.abs_diff(ms) >= rule.wait.ms));
    }
    states
}

#[test]
fn every_rule_fires_on_its_faulty_examples_and_never_on_the_healthy_ones() {
    let mut untested: Vec<&str> = RULES.iter().map(|rule| rule.name).collect();
    for line in include_str!("examples.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (head, series) = line.split_once(": ").unwrap();
        let (name, minutes) = head.split_once(' ').unwrap();
        let (rule, minutes) = (AlertRule::find(name).unwrap(), minutes.parse::<i64>().unwrap());
        assert!(!replay(rule, minutes, series, false).contains(&true), "{line}");
        assert_eq!(replay(rule, minutes, series, true).last(), Some(&true), "{line}");
        untested.retain(|other| *other != name);
    }
    assert_eq!(untested, ["Test"]);
}
