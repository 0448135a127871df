//! One node's view of the alerts of the cluster, and the decision what it sends. It has no I/O and no clock.
//!
//! An alert is a rule with all its firing instances. Nothing is queued: a message is due while an alert
//! differs from the receiver's last notice. Among the nodes that hear each other, one sends to a receiver:
//! the one whose last failure is oldest, then the lowest id. So a node that is cut off sends by itself, and
//! one that cannot reach the service is replaced. Nodes that reach only a third one hear each other through it.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use agora_api_base::{config::ApiConfig, kinds::AlertLevel, parts::Part, service_record::AlertTimes, state::ApiState};
use agora_domain::time::MINUTE_MS;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::{
    notices::{AlertNews, AlertNotices, NoticeKind, OPERATOR},
    policy::{AlertPolicy, AlertReceiver, AlertTarget},
    promql::{MetricValues, Promql},
    rules::{AlertRule, RULES},
};

/// The metric that holds back the alerts that are expected during a maintenance.
pub const QUIET: &str = "agora_alerts_quiet";
/// Time after which a node's report no longer counts.
const FRESH_MS: u64 = 5_000;
/// Maximum age of a report that is relayed. It is lower, so that a relay does not keep a dead node alive.
const RELAY_MS: u64 = 3_000;
/// Time that a starting node waits for the reports of the others before it sends.
const WARM_UP_MS: u64 = 4_000;
/// Time for which a message must be due. Related alerts arrive meanwhile, and the nodes agree on the sender.
const GROUP_WAIT_MS: u64 = 1_900;
/// Time for which an instance outlasts its condition, so that a flapping one is one alert.
pub const KEEP_MS: u64 = 20_000;
/// Minimum interval between messages about further instances of an alert.
const GROWTH_PAUSE_MS: u64 = 60_000;
/// Interval between the reminders of an unacknowledged alert, by level.
const REMINDER_MINUTES: [i64; 4] = [15, 2 * 60, 24 * 60, 7 * 24 * 60];
/// The pause after a failure grows by this time, at most `RETRY_STEPS_MAX` times.
const RETRY_STEP_MS: u64 = 5_000;
const RETRY_STEPS_MAX: u64 = 12;
/// Time for which a node may stay away after an orderly stop.
const RESTART_MS: u64 = 5 * 60_000;
/// Maximum absence of a node that counts as a crash, with two ticks of a dormant one. After a longer one, it was
/// reported as lost.
const CRASH_MS: u64 = 11_000;
/// Time for which a crash is reported, so that repeated ones are one alert.
const CRASH_KEEP_MS: u64 = 15 * 60_000;
/// Time that the rules about shares of requests cover.
const SHARE_MS: u64 = 5 * 60_000;
/// Time for which the notices of an ended alert are kept, for nodes that have missed them.
const NOTICE_MS: u64 = 24 * 3_600_000;
/// Maximum number of instances that a node reports for a rule. One more stands for the others.
const FINDINGS_MAX: usize = 20;
/// Maximum number of instances of an alert.
const INSTANCES_MAX: usize = 100;
/// Maximum number of alerts in one message.
const NEWS_MAX: usize = 10;
/// Maximum number of ended alerts that a node remembers.
const HISTORY_MAX: usize = 100;

pub struct SharedBoard(pub Arc<Mutex<AlertBoard>>);

impl Part for SharedBoard {
    fn new(_: &ApiConfig) -> Self {
        Self(Arc::default())
    }
}

pub fn board_of(api: &ApiState) -> MutexGuard<'_, AlertBoard> {
    api.part::<SharedBoard>().0.lock()
}

/// Each node sends one to the others at each tick. Nodes of other releases read it, so only add fields.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AlertReport {
    node: u64,
    started_ms: i64,
    is_stopping: bool,
    findings: Vec<AlertFinding>,
    /// The receivers to which the node is ready to send.
    attempts: BTreeMap<String, SendAttempts>,
    notices: AlertNotices,
    /// The nodes whose reports it receives directly.
    hears: Vec<u64>,
    /// Those of their reports that one of them lacks.
    relayed: Vec<AlertReport>,
}

#[derive(Clone, Serialize, Deserialize)]
struct AlertFinding {
    rule: String,
    instance: String,
    value: String,
    since_ms: i64,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
struct SendAttempts {
    /// The position of this node's last failure among those of all nodes; 0 after a success.
    failure: u64,
    error: Option<String>,
    #[serde(skip)]
    due_since_ms: Option<i64>,
    #[serde(skip)]
    is_in_flight: bool,
}

struct ActiveAlert {
    since_ms: i64,
    instances: BTreeMap<String, AlertInstance>,
}

struct AlertInstance {
    value: String,
    seen_ms: i64,
    seen_by: u64,
}

#[derive(Default)]
pub struct AlertBoard {
    pub policy: Option<Arc<AlertPolicy>>,
    values: MetricValues,
    /// Whether the last tick has had the same values. Then only the rules that were met are evaluated again.
    knows_results: bool,
    pub started_ms: i64,
    /// Whether this node has reached a leader since its start.
    pub has_joined: bool,
    /// Rule, beginning and end of each ended alert, newest first.
    pub history: VecDeque<(&'static str, i64, i64)>,
    /// The last time at which this node had no leader, no majority or no steady clock.
    cut_off_ms: i64,
    ticked_ms: i64,
    own: AlertReport,
    /// The last report of each other member, with the time of the tick before its arrival.
    others: BTreeMap<u64, (i64, AlertReport)>,
    /// The time of the last crash of each other member.
    crashes: BTreeMap<u64, i64>,
    /// For each rule its condition, and since when each instance meets it.
    conditions: Vec<(Promql, BTreeMap<String, i64>)>,
    active: BTreeMap<&'static str, ActiveAlert>,
}

impl AlertBoard {
    pub fn start(&mut self, node: u64, notices: AlertNotices, now_ms: i64) {
        self.own = AlertReport { node, started_ms: now_ms, notices, ..AlertReport::default() };
        self.conditions = RULES.iter().map(|rule| (Promql::parse(rule.condition), BTreeMap::new())).collect();
        (self.started_ms, self.cut_off_ms, self.ticked_ms) = (now_ms, now_ms, now_ms);
    }

    pub fn set_values(&mut self, values: MetricValues) {
        self.values = values;
        self.knows_results = false;
    }

    pub fn update_values(&mut self, some: MetricValues) {
        self.knows_results &= some.is_empty();
        self.values.extend(some);
    }

    pub fn has_values(&self) -> bool {
        !self.values.is_empty()
    }

    pub fn meets_a_rule(&self) -> bool {
        self.conditions.iter().any(|(_, pending)| !pending.is_empty())
    }

    pub fn stop(&mut self) {
        self.own.is_stopping = true;
        self.own.attempts.clear();
    }

    pub fn report(&self) -> &AlertReport {
        &self.own
    }

    pub fn notices(&self) -> &AlertNotices {
        &self.own.notices
    }

    pub fn receive(&mut self, mut report: AlertReport) {
        self.own.notices.merge(std::mem::take(&mut report.notices));
        let (node, started_ms) = (report.node, report.started_ms);
        if let Some((at_ms, last)) = self.others.insert(node, (self.ticked_ms, report))
            && last.started_ms != started_ms
            && !last.is_stopping
            && self.ticked_ms.abs_diff(at_ms) < CRASH_MS
            && !self.is_set(QUIET)
        {
            self.crashes.insert(node, self.ticked_ms);
        }
    }

    pub fn is_active(&self, rule: &str) -> bool {
        self.active.contains_key(rule)
    }

    /// Whether the shares of errors and slow requests still include a time without a majority.
    pub fn has_recent_outage(&self, now_ms: i64) -> bool {
        self.is_active("NoQuorum")
            || self.history.iter().any(|(rule, _, end_ms)| *rule == "NoQuorum" && now_ms.abs_diff(*end_ms) < SHARE_MS)
    }

    pub fn has_crashed(&self, node: u64) -> bool {
        self.crashes.contains_key(&node)
    }

    pub fn is_restarting(&self, node: u64, now_ms: i64) -> bool {
        self.others.get(&node).is_some_and(|(at_ms, last)| last.is_stopping && now_ms.abs_diff(*at_ms) < RESTART_MS)
    }

    fn received(&self, age_ms: u64, now_ms: i64) -> Vec<&AlertReport> {
        self.others.values().filter(|(at_ms, _)| now_ms.abs_diff(*at_ms) < age_ms).map(|(_, report)| report).collect()
    }

    fn reports(&self, now_ms: i64) -> Vec<&AlertReport> {
        let mut all = self.received(FRESH_MS, now_ms);
        let relayed: Vec<&AlertReport> = all.iter().copied().flat_map(|report| report.relayed.iter()).collect();
        all.push(&self.own);
        for report in relayed {
            if all.iter().all(|known| known.node != report.node) {
                all.push(report);
            }
        }
        all
    }

    fn relay(&mut self, now_ms: i64) {
        let (fresh, mut relayed) = (self.received(FRESH_MS, now_ms), Vec::new());
        for report in self.received(RELAY_MS, now_ms) {
            if fresh.iter().any(|other| other.node != report.node && !other.hears.contains(&report.node)) {
                relayed.push(AlertReport { relayed: Vec::new(), ..report.clone() });
            }
        }
        let hears: Vec<u64> = fresh.iter().map(|report| report.node).collect();
        (self.own.hears, self.own.relayed) = (hears, relayed);
    }

    /// Evaluates the rules, and returns the messages to send, by receiver. Call [`Self::finish`] for each.
    pub fn tick(&mut self, members: &[u64], now_ms: i64) -> Vec<(String, Vec<AlertNews>)> {
        let step_ms = now_ms - std::mem::replace(&mut self.ticked_ms, now_ms);
        // After a jump of the clock or a pause of the process, nothing was observed in between.
        if step_ms.unsigned_abs() > FRESH_MS {
            self.cut_off_ms = now_ms;
            for first_ms in self.conditions.iter_mut().flat_map(|(_, pending)| pending.values_mut()) {
                *first_ms += step_ms;
            }
        }
        self.others.retain(|node, _| members.contains(node));
        self.crashes.retain(|_, at_ms| now_ms.abs_diff(*at_ms) < CRASH_KEEP_MS);
        self.relay(now_ms);
        self.evaluate(now_ms);
        self.knows_results = true;
        self.gather(now_ms);
        self.expire(members, now_ms);
        let is_ready = now_ms.abs_diff(self.started_ms) >= WARM_UP_MS && !self.own.is_stopping;
        let Some(policy) = self.policy.clone().filter(|_| is_ready) else { return Vec::new() };
        self.own.attempts.retain(|id, _| policy.receivers.contains_key(id));
        for (rule, notices) in &mut self.own.notices.0 {
            let is_active = self.active.contains_key(rule.as_str());
            notices.retain(|id, notice| {
                let awaits_end = notice.is_open() && policy.receivers.contains_key(id);
                is_active || awaits_end || now_ms.abs_diff(notice.at_ms) < NOTICE_MS
            });
        }
        let mut messages = Vec::new();
        for (id, receiver) in &policy.receivers {
            let is_sender = self.is_sender(id, now_ms);
            let due = RULES.iter().filter(|_| is_sender).filter_map(|rule| self.due(rule, id, receiver, now_ms));
            let mut news: Vec<AlertNews> = due.collect();
            let attempts = self.own.attempts.entry(id.clone()).or_default();
            let pause_ms = GROUP_WAIT_MS + RETRY_STEP_MS * attempts.failure.min(RETRY_STEPS_MAX);
            if attempts.is_in_flight || attempts.failure > 0 {
                self.own.notices.record_undelivered(id, &news, now_ms);
            }
            news.truncate(NEWS_MAX);
            if attempts.is_in_flight {
                continue;
            }
            if news.is_empty() {
                attempts.due_since_ms = None;
                // An earlier failure must not delay the next alert.
                if is_sender {
                    attempts.failure = 0;
                }
            } else if now_ms.abs_diff(*attempts.due_since_ms.get_or_insert(now_ms)) >= pause_ms {
                attempts.is_in_flight = true;
                messages.push((id.clone(), news));
            }
        }
        messages
    }

    fn evaluate(&mut self, now_ms: i64) {
        self.own.findings.clear();
        // An alert that was sent continues at once after a restart or on a new leader.
        let is_starting = self.lacks_data(now_ms);
        for (rule, (condition, pending)) in RULES.iter().zip(&mut self.conditions) {
            if self.knows_results && pending.is_empty() {
                continue;
            }

            let (before, mut found) = (std::mem::take(pending), Vec::new());
            let mut series = condition.evaluate(&self.values, now_ms);
            if rule.outlasts_restart
                && self.own.notices.open_since(rule.name, &format!("node={}", self.own.node)).is_some()
                && condition.selectors().iter().all(|(name, _)| !self.values.contains_key(*name))
            {
                series.push((Arc::default(), 0.0));
            }
            if self.policy.as_ref().is_some_and(|policy| policy.disabled_rules.iter().any(|name| name == rule.name)) {
                continue;
            }
            for (mut labels, value) in series {
                if rule.is_per_node {
                    Arc::make_mut(&mut labels).insert("node".to_owned(), self.own.node.to_string());
                }
                let instance =
                    labels.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ");
                let first_ms = before.get(&instance).copied().unwrap_or(now_ms);
                pending.insert(instance.clone(), first_ms);
                let active = self.active.get(rule.name).filter(|alert| alert.instances.contains_key(&instance));
                let sent_ms = self.own.notices.open_since(rule.name, &instance).filter(|_| is_starting);
                let new_ms = (now_ms.abs_diff(first_ms) >= rule.wait.ms).then_some(now_ms);
                if let Some(since_ms) = sent_ms.or(active.map(|alert| alert.since_ms)).or(new_ms) {
                    let value =
                        rule.unit.map(|unit| format!("{} {unit}", (value * 10.0).round() / 10.0)).unwrap_or_default();
                    found.push(AlertFinding { rule: rule.name.to_owned(), instance, value, since_ms });
                }
            }
            if found.len() > FINDINGS_MAX + 1 {
                found[FINDINGS_MAX].value = (found.len() - FINDINGS_MAX).to_string();
                found[FINDINGS_MAX].instance = "+".to_owned();
                found.truncate(FINDINGS_MAX + 1);
            }
            self.own.findings.append(&mut found);
        }
    }

    fn gather(&mut self, now_ms: i64) {
        let all: Vec<_> = self.reports(now_ms).iter().map(|report| (report.node, report.findings.clone())).collect();
        for (seen_by, findings) in all {
            for AlertFinding { rule, instance, value, since_ms } in findings {
                let Some(rule) = AlertRule::find(&rule) else { continue };
                let alert = self.active.entry(rule.name).or_insert_with(|| {
                    tracing::info!(event = "alert_fired", rule = rule.name, "an alert has begun");
                    ActiveAlert { since_ms, instances: BTreeMap::new() }
                });
                alert.since_ms = alert.since_ms.min(since_ms);
                if alert.instances.len() < INSTANCES_MAX || alert.instances.contains_key(&instance) {
                    alert.instances.insert(instance, AlertInstance { value, seen_ms: now_ms, seen_by });
                }
            }
        }
    }

    /// Missing data ends no alert: neither those of a silent member, nor any while this node is cut off.
    fn expire(&mut self, members: &[u64], now_ms: i64) {
        if self.is_set("agora_cluster_outage") || !self.has_joined {
            self.cut_off_ms = now_ms;
        }
        if self.lacks_data(now_ms) {
            return;
        }
        let heard: Vec<u64> = self.reports(now_ms).iter().map(|report| report.node).collect();
        for rule in RULES.iter() {
            let Some(alert) = self.active.get_mut(rule.name) else { continue };
            alert.instances.retain(|_, one| {
                if rule.is_per_node && members.contains(&one.seen_by) && !heard.contains(&one.seen_by) {
                    one.seen_ms = now_ms;
                }
                now_ms.abs_diff(one.seen_ms) < KEEP_MS
            });
            if alert.instances.is_empty() {
                tracing::info!(event = "alert_resolved", rule = rule.name, "an alert has ended");
                self.history.push_front((rule.name, alert.since_ms, now_ms));
                self.history.truncate(HISTORY_MAX);
                self.active.remove(rule.name);
            }
        }
    }

    /// After a start or an outage, the nodes need a moment to find their instances again.
    fn lacks_data(&self, now_ms: i64) -> bool {
        now_ms.abs_diff(self.cut_off_ms) < KEEP_MS
    }

    fn is_set(&self, metric: &str) -> bool {
        self.values.get(metric).is_some_and(|series| series.iter().any(|(_, value)| *value > 0.0))
    }

    /// Returns an active alert with all its instances. An instance that is new ends an acknowledgement.
    pub fn alert(&self, rule: &AlertRule) -> Option<AlertNews> {
        let ActiveAlert { since_ms, instances } = self.active.get(rule.name)?;
        let acknowledgement = self.own.notices.get(rule.name, OPERATOR).filter(|notice| notice.since_ms >= *since_ms);
        let is_acknowledged = acknowledgement.is_some_and(|notice| instances.keys().all(|one| notice.names(one)));
        Some(AlertNews {
            rule: rule.name,
            kind: if is_acknowledged { NoticeKind::Acknowledged } else { NoticeKind::Firing },
            since_ms: *since_ms,
            instances: instances.iter().map(|(labels, one)| (labels.clone(), one.value.clone())).collect(),
        })
    }

    pub fn urgent_times(&self) -> AlertTimes {
        let urgent = RULES.iter().filter(|rule| rule.level <= AlertLevel::P2).filter_map(|rule| self.alert(rule));
        let times = urgent.map(|news| {
            let notice = self.own.notices.get(news.rule, OPERATOR).filter(|_| news.kind == NoticeKind::Acknowledged);
            (news.since_ms, notice.map(|notice| notice.at_ms))
        });
        // Alerts can begin together, and one acknowledgement shows that somebody is at work.
        let mut all = AlertTimes::new();
        for (since_ms, acknowledged_ms) in times {
            let known = all.entry(since_ms).or_default();
            *known = known.or(acknowledged_ms);
        }
        all
    }

    /// Returns an alert without its silenced instances, unless nothing is to be said about it.
    pub fn audible(&self, rule: &AlertRule, now_ms: i64) -> Option<AlertNews> {
        let mut news = self.alert(rule)?;
        for silence in self.policy.iter().flat_map(|policy| &policy.silences) {
            news.instances.retain(|instance, _| !silence.covers(rule.name, instance, now_ms));
        }
        if let Some(urgent) = rule.yields_to.and_then(AlertRule::find)
            && let Some(alert) = self.active.get(urgent.name)
        {
            let own = &self.active[rule.name].instances;
            news.instances.retain(|labels, _| {
                urgent.is_per_node && alert.instances.values().all(|one| one.seen_by != own[labels].seen_by)
            });
        }
        let is_expected = rule.is_expected_in_maintenance && self.is_set(QUIET);
        (!is_expected && !news.instances.is_empty()).then_some(news)
    }

    fn due(&self, rule: &AlertRule, id: &str, receiver: &AlertReceiver, now_ms: i64) -> Option<AlertNews> {
        let open = self.own.notices.get(rule.name, id).filter(|notice| notice.is_open());
        let Some(alert) = self.active.get(rule.name) else {
            // An end is sent during a silence too, or PagerDuty would keep its incident.
            let last = open.filter(|_| !self.lacks_data(now_ms))?;
            let kind = if last.kind == NoticeKind::Undelivered { last.kind } else { NoticeKind::Resolved };
            let instances = last.first_labels.iter().map(|labels| (labels.clone(), String::new())).collect();
            return Some(AlertNews { rule: rule.name, kind, since_ms: last.since_ms, instances });
        };
        if let Some(news) = self.alert(rule).filter(|news| news.kind == NoticeKind::Acknowledged) {
            return (open?.kind == NoticeKind::Firing).then_some(news);
        }
        let news = self.audible(rule, now_ms)?;
        let is_due = match open.filter(|last| last.kind != NoticeKind::Undelivered) {
            Some(last) => {
                let age_ms = now_ms.abs_diff(last.at_ms);
                let has_grown = last.since_ms < news.since_ms || news.instances.keys().any(|one| !last.names(one));
                let reminder_ms = (REMINDER_MINUTES[rule.level as usize] * MINUTE_MS).unsigned_abs();
                age_ms >= if has_grown { GROWTH_PAUSE_MS } else { reminder_ms }
            }
            None => {
                let minutes = (now_ms - news.since_ms).max(0) / MINUTE_MS;
                receiver.routes.iter().any(|(level, delay)| rule.level <= *level && minutes >= i64::from(*delay))
            }
        };
        // An alert that merely outlasts its condition is not announced, for example after a maintenance.
        let is_current = alert.instances.values().any(|one| one.seen_ms == now_ms);
        (is_due && is_current).then_some(news)
    }

    /// A node that nobody hears cannot leave its findings to another one.
    fn is_sender(&self, receiver: &str, now_ms: i64) -> bool {
        let reports = self.reports(now_ms);
        let able = reports.iter().filter_map(|one| Some((one.attempts.get(receiver)?.failure, one.node)));
        able.min().is_some_and(|(_, node)| node == self.own.node)
            || reports.iter().all(|one| !one.hears.contains(&self.own.node))
    }

    /// Returns the reason if a receiver cannot be used, or no node's last message has reached it.
    pub fn last_error(&self, receiver: &str, now_ms: i64) -> Option<String> {
        if let AlertTarget::PagerDuty { key: Err(reason), .. } = &self.policy.as_ref()?.receivers.get(receiver)?.target
        {
            return Some((*reason).to_owned());
        }
        let able = self.reports(now_ms).into_iter().filter_map(|one| one.attempts.get(receiver));
        able.map(|attempts| attempts.error.clone()).min().flatten()
    }

    /// Records the result of a message, or of a test if there are no `news`.
    pub fn finish(&mut self, receiver: &str, news: &[AlertNews], error: Option<String>, now_ms: i64) {
        let all = self.reports(now_ms).into_iter().filter_map(|one| one.attempts.get(receiver));
        let failure = if error.is_some() { all.map(|attempts| attempts.failure).max().unwrap_or(0) + 1 } else { 0 };
        if error.is_some() {
            self.own.notices.record_undelivered(receiver, news, now_ms);
        } else {
            for one in news {
                let kind = if one.kind == NoticeKind::Undelivered { NoticeKind::Resolved } else { one.kind };
                self.own.notices.record(receiver, &AlertNews { kind, ..one.clone() }, now_ms);
            }
        }
        let Some(attempts) = self.own.attempts.get_mut(receiver) else { return };
        if error.is_some() && attempts.error.is_none() {
            tracing::warn!(event = "alert_not_sent", receiver, "cannot send an alert; the nodes try it in turn");
        }
        if !news.is_empty() {
            *attempts = SendAttempts { failure, ..SendAttempts::default() };
        }
        attempts.error = error;
    }

    /// Returns false if the rule has no active alert.
    pub fn acknowledge(&mut self, rule: &AlertRule, now_ms: i64) -> bool {
        let Some(news) = self.alert(rule) else { return false };
        self.own.notices.record(OPERATOR, &AlertNews { kind: NoticeKind::Acknowledged, ..news }, now_ms);
        true
    }
}
