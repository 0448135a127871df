//! Nodes with simulated clocks, whose histories are merged as the exchange does.

use std::time::Duration;

use agora_api_base::response::time::ShopZone;
use agora_domain::time::DAY_MS;

use crate::{
    board::{SelfObservation, ServiceBoard, ServiceState},
    budgets::{ErrorBudget, budgets, work_budget},
    history::{PROCESSES_MAX, RequestTally, ServiceHistory},
    periods::{PERIODS_MAX, PeriodSet},
    reliability::{DeploymentRates, Reliability},
    services::{
        BackgroundWork,
        ShopService::{self, Customers, Orders, Payments, Products, Search, Shop},
        is_timed,
    },
    status::{PublicStatus, ServiceOutage},
};

/// 2026-03-28, 00:00 UTC: the day before summer time begins in Europe.
const START_MS: i64 = 20_540 * DAY_MS;
const DAY_S: i64 = 86_400;

struct TestNode(&'static str, ServiceBoard);

impl TestNode {
    fn start(process: &'static str, at_s: i64) -> Self {
        let mut board = ServiceBoard::default();
        let at_ms = START_MS + at_s * 1_000;
        board.last = SelfObservation { at_ms, is_recorded: true, has_majority: true, is_healthy: true, ..board.last };
        Self(process, board)
    }

    fn run(&mut self, seconds: i64, change: fn(&mut SelfObservation)) -> &mut Self {
        let mut now =
            SelfObservation { at_ms: self.1.last.at_ms + seconds * 1_000, elapsed: Duration::ZERO, ..self.1.last };
        change(&mut now);
        self.1.observe(self.0, now);
        self
    }

    fn idle(&mut self, seconds: i64) -> &mut Self {
        self.run(seconds, |_| ())
    }

    fn read(&mut self, other: &Self) -> &mut Self {
        self.1.history.merge(serde_json::from_slice(&serde_json::to_vec(&other.1.history).unwrap()).unwrap());
        self
    }

    fn orders(&self) -> [ErrorBudget; 4] {
        budgets(&self.1, Orders, &PeriodSet::default())
    }

    /// Lets the node lose its majority for some seconds, and then serve for some.
    fn fail(&mut self, down_s: i64, up_s: i64) -> &mut Self {
        self.run(down_s, |now| now.has_majority = false).run(up_s, |now| now.has_majority = true)
    }

    fn reliability(&self) -> Reliability {
        Reliability::of(&self.1, &self.1.history.maintenance)
    }

    fn down_s(&self) -> f64 {
        self.orders()[0].bad
    }
}

fn order(now: &mut SelfObservation, good: u64, failed: u64) {
    now.answered[Orders as usize].all += good;
    let unavailable = &mut now.unavailable[Orders as usize];
    *unavailable = unavailable.plus(RequestTally { all: failed, failed, ..RequestTally::default() });
}

/// louislam/uptime-kuma#1644: a power cut left the uptime at 100 %. #2401: the monitor's own absence lowered it.
#[test]
fn time_is_an_outage_only_if_no_node_has_served() {
    let mut restarted = TestNode::start("1b", 748);
    restarted.read(TestNode::start("1a", 0).idle(100)).idle(252);
    let [availability, ..] = restarted.orders();
    assert_eq!((availability.bad, availability.budget, availability.budget_remaining), (648.0, 2_592.0, 0.75));
    assert_eq!(restarted.read(TestNode::start("2", 0).idle(700)).down_s(), 48.0);
}

/// iloire/watchmen#107: an outage that began before the window vanished when it ended.
#[test]
fn an_outage_leaves_the_window_gradually() {
    let mut node = TestNode::start("1", 0);
    node.run(1, |now| order(now, 5, 5)).run(40 * DAY_S, |now| now.has_majority = false);
    assert_eq!(node.run(DAY_S, |now| now.has_majority = true).down_s(), (29 * DAY_S) as f64);
    assert_eq!((node.idle(29 * DAY_S).down_s(), node.orders()[1].total), (0.0, 0.0));
}

/// getsentry/sentry#97078: checks were counted instead of time. louislam/uptime-kuma#688: lost uptime had no entry.
#[test]
fn a_stall_counts_with_its_length_and_is_listed() {
    let mut node = TestNode::start("1", 0);
    assert_eq!(node.idle(1).run(7, |now| now.elapsed = Duration::from_secs(7)).idle(1).down_s(), 7.0);
    let outages = ServiceOutage::latest(&node.1, &PeriodSet::default(), 0);
    assert_eq!((outages.len(), outages[0].started_at.0, outages[0].services.len()), (1, START_MS + 1_000, 6));
}

/// bluewave-labs/Checkmate#3006: one outage became many incidents. bentleypark/aiwatch#1019: an
/// incident lasted beyond the recovery.
#[test]
fn a_failure_lasts_from_its_first_outage_until_the_shop_stays_up() {
    let mut node = TestNode::start("1", 0);
    node.idle(1_000).fail(20, 30).fail(50, 1_000).fail(300, 1_000);
    assert_eq!(
        node.reliability(),
        Reliability { failures: 2, mtbf_seconds: Some(1_500.0), mttr_seconds: Some(200.0), ..Reliability::default() }
    );

    node.run(15, |now| now.has_majority = false);
    assert_eq!(
        node.reliability(),
        Reliability { failures: 3, mtbf_seconds: Some(1_000.0), mttr_seconds: Some(200.0), ..Reliability::default() }
    );
}

#[test]
fn a_failure_is_detected_by_its_first_alert_and_the_first_acknowledgement_counts() {
    let at = |seconds: i64| START_MS + seconds * 1_000;
    let (mut node, mut other) = (TestNode::start("1", 0), TestNode::start("2", 0));
    node.idle(100).fail(60, 1_000).fail(60, 1_000).fail(60, 1_000);
    node.1.history.merge_alerts(&[(at(110), Some(at(500))), (at(130), None), (at(1_190), None)].into());
    other.1.history.merge_alerts(&[(at(110), Some(at(170))), (at(1_190), Some(at(1_310)))].into());

    let found = node.read(&other).reliability();
    assert_eq!((found.failures, found.detected_failures), (3, 2));
    assert_eq!((found.mttd_seconds, found.mtta_seconds), (Some(20.0), Some(90.0)));
}

#[test]
fn a_deployment_succeeds_unless_it_is_undone_or_a_failure_follows_it() {
    let mut node = TestNode::start("1", 0);
    // The first outage is the restart, and the second one follows 0.9.2 by five minutes.
    node.idle(1_000).fail(20, 2_000).fail(60, 6_000);
    let releases =
        [(1, "0.9.0"), (1_020, "0.9.1"), (2_720, "0.9.2"), (5_000, "0.10.0"), (6_000, "0.9.2"), (7_000, "0.10.1")];
    for (at_s, version) in releases {
        node.1.history.releases.observe(1, version, START_MS + at_s * 1_000);
    }

    let rates = DeploymentRates::of(&node.1, &PeriodSet::default());
    assert_eq!(rates, DeploymentRates { count: 4, successful: Some(0.5), undone: Some(0.25) });
}

#[test]
fn the_work_of_successive_leaders_adds_up_and_counts_once() {
    let (mut first, mut second) = (TestNode::start("1", 0), TestNode::start("2", 0));
    let work = |now: &mut SelfObservation| now.work[0] = RequestTally { all: 1_000, failed: 4, ..now.work[0] };
    first.run(10, work).run(1, |now| now.work = Default::default()).run(1, work);
    second.run(10, work).read(&first).read(&first);

    let [jobs, events] = BackgroundWork::ALL.map(|work| work_budget(&second.1, work));
    assert_eq!((jobs.total, jobs.bad, jobs.budget), (2_000.0, 8.0, 10.0));
    assert_eq!((events.achieved, events.budget_remaining), (None, 1.0));
}

#[test]
fn elections_and_maintenance_are_no_failures() {
    let mut node = TestNode::start("1", 0);
    node.idle(100).fail(600, 100).fail(3, 100);
    node.1.history.maintenance.add(START_MS..START_MS + 700_000);

    assert_eq!(node.reliability(), Reliability::default());
}

/// slok/sloth#241: quiet periods weighed as much as busy ones.
#[test]
fn each_request_of_each_process_counts_once() {
    let (mut one, mut two) = (TestNode::start("1", 0), TestNode::start("2", 0));
    two.read(one.run(1, |now| order(now, 1, 1))).run(DAY_S + 1, |now| order(now, 3_000, 0));
    one.run(1, |now| order(now, 998, 0)).idle(DAY_S).read(&two).read(&two);
    assert_eq!(two.read(&one).1.history, one.1.history);
    let [_, errors, ..] = one.orders();
    assert_eq!((errors.total, errors.bad, errors.budget_remaining), (4_000.0, 1.0, 0.75));
}

/// slok/sloth#133: a service without requests had the budget NaN.
#[test]
fn a_quiet_service_has_its_whole_budget() {
    for one in TestNode::start("1", 0).orders() {
        assert_eq!((one.achieved, one.budget_remaining), (None, 1.0));
    }
}

/// louislam/uptime-kuma#3881: one failed request counted as downtime.
#[test]
fn errors_degrade_a_service_and_then_take_it_down() {
    let mut node = TestNode::start("1", 0);
    assert_eq!(node.idle(1).run(1, |now| order(now, 0, 9)).1.state(Orders), ServiceState::Operational);
    assert_eq!(node.run(1, |now| order(now, 90, 1)).1.state(Orders), ServiceState::Degraded);
    assert_eq!(node.run(1, |now| order(now, 0, 80)).1.state(Orders), ServiceState::Outage);
    assert_eq!((node.down_s(), node.1.state(Search)), (1.0, ServiceState::Operational));
    for _ in 0..45 {
        node.idle(1);
    }
    assert_eq!(node.1.state(Orders), ServiceState::Operational);
}

#[test]
fn errors_during_an_outage_do_not_prolong_it() {
    let mut node = TestNode::start("1", 0);
    node.idle(1).run(1, |now| now.has_majority = false).run(1, |now| order(now, 0, 500));
    assert_eq!(node.1.state(Search), ServiceState::Outage);
    node.run(1, |now| now.has_majority = true).idle(1);
    assert_eq!((node.down_s(), node.1.state(Orders)), (2.0, ServiceState::Operational));
}

#[test]
fn followers_show_the_leaders_trouble_with_disks_and_providers() {
    let (mut leader, mut follower) = (TestNode::start("1", 0), TestNode::start("2", 0));
    follower.read(leader.run(1, |now| (now.disks_are_full, now.provider_is_down) = (true, true))).idle(10);
    let states = [Orders, Payments, Products].map(|service| follower.1.state(service));
    assert_eq!(states, [ServiceState::Outage, ServiceState::Degraded, ServiceState::Operational]);
}

/// rajnandan1/kener#299: a planned restart lowered the uptime.
#[test]
fn maintenance_spends_no_budget_but_its_overrun_does() {
    let (mut node, mut maintenance) = (TestNode::start("1", 0), PeriodSet::default());
    node.run(10, |now| now.in_maintenance = true).run(10, |now| order(now, 0, 50));
    assert_eq!([node.1.state(Orders), node.1.state(Payments)], [ServiceState::Maintenance, ServiceState::Operational]);
    node.run(100, |now| now.has_majority = false);
    maintenance.add(START_MS..START_MS + 90_000);
    let [availability, errors, ..] = budgets(&node.1, Orders, &maintenance);
    assert_eq!((availability.bad, errors.bad), (30.0, 0.0));
}

/// fosrl/pangolin#3007: days before the installation were green.
#[test]
fn days_follow_the_shops_zone_and_begin_with_the_first_measurement() {
    let mut node = TestNode::start("1", 0);
    node.idle(22 * 3_600).run(26 * 3_600, |now| now.has_majority = false);
    let status = PublicStatus::of(&node.1, &PeriodSet::default(), &ShopZone::named(Some("Europe/Berlin")));
    let days = &status.services[0].days[26..];
    let hours: Vec<_> = days.iter().map(|day| (&day.date[5..], day.status.map(|_| day.down_seconds / 3_600))).collect();
    assert_eq!(hours, [("03-27", None), ("03-28", Some(1)), ("03-29", Some(23)), ("03-30", Some(2))]);
    assert!(status.outages[0].ended_at.is_none());
}

#[test]
fn a_clock_that_was_ahead_hides_no_later_outage() {
    let mut node = TestNode::start("1", 0);
    assert_eq!(node.idle(DAY_S).idle(60 - DAY_S).idle(60).run(90, |now| now.has_majority = false).down_s(), 90.0);
}

#[test]
fn a_start_with_a_wrong_date_deletes_nothing() {
    for wrong_s in [-400 * DAY_S, 400 * DAY_S] {
        let mut wrong = TestNode::start("1b", wrong_s);
        wrong.read(TestNode::start("1a", 0).run(60, |now| order(now, 7, 0))).run(1, |now| now.doubts_clock = true);
        assert_eq!(TestNode::start("1c", 60).read(&wrong).idle(1).orders()[1].total, 7.0);
    }
}

#[test]
fn a_node_that_restarts_all_day_leaves_a_limited_history() {
    let mut history = ServiceHistory::default();
    for at_ms in (START_MS..).step_by(10).take(2_000) {
        history.serving.add(at_ms..at_ms + 5);
        history.count(&at_ms.to_string(), at_ms, Shop, RequestTally { all: 1, ..RequestTally::default() });
    }
    history.trim(None);
    let requests = history.requests(Shop, &history.window(START_MS + DAY_MS));
    assert_eq!((history.serving.all().len(), requests.all), (PERIODS_MAX, PROCESSES_MAX as u64));
}

#[test]
fn routes_belong_to_their_services() {
    for (route, service, timed) in [
        ("/", Some(Products), true),
        ("/api/v2/search/products", Some(Search), true),
        ("/api/v2/orders/export", Some(Orders), false),
        ("/api/v2/orders/{order_no}/pay", Some(Payments), true),
        ("/api/v2/payments/{pay_no}", Some(Payments), false),
        ("/api/v2/callbacks/carriers/{carrier}", Some(Shop), true),
        ("/api/v2/me/profile", Some(Customers), true),
        ("/readyz", None, true),
        ("unmatched", None, true),
    ] {
        assert_eq!((ShopService::of_route(route), is_timed("GET", route)), (service, timed), "{route}");
    }
}
