//! `/cluster/alerts` and `/cluster/alert-rules`. The node that receives a request answers it, also without a majority.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody},
    kinds::AlertLevel,
    request::parameters,
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::{
    people::Permission,
    shop::ShopLanguage,
    time::{TimeSpan, Timestamp},
};
use agora_language::Languages;
use http::{Method, header::ACCEPT_LANGUAGE};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::{
    board::board_of,
    delivery::{TEST_RULE, deliver},
    jobs::{refresh_policy, send_report},
    notices::{AlertNews, NoticeKind},
    policy::AlertPolicy,
    rules::{AlertRule, RULES},
};

/// Maximum time for a test alert.
const TEST_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum time for passing an acknowledgement on before it is answered.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// Owners manage alerts too: with `staff:write` they could appoint a cluster administrator.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/alerts", Access::Admin, "getAlerts", show)
            .needs(Permission::ClusterRead)
            .about("Returns the active alerts, the most urgent first, with their receivers and those that have ended."),
        Endpoint::act(Method::POST, "/api/v2/cluster/alerts/{rule}/acknowledge", "acknowledgeAlert", acknowledge)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Stops the reminders and the escalation of an active alert, until it gets a new instance.")
            .describes(|name| (name == "rule").then(|| parameters::like("NodeLost", "The name of the alert's rule."))),
        Endpoint::act(Method::POST, "/api/v2/cluster/alerts/test", "sendTestAlert", test)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Sends a test alert from this node to every receiver, and returns the result for each."),
        Endpoint::get("/api/v2/cluster/alert-rules", Access::Admin, "listAlertRules", rules)
            .needs(Permission::ClusterRead)
            .about("Lists all rules with their runbooks, in the language of `Accept-Language`, or else in English."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AlertOverview {
    /// The node that responds. It also has the alerts of the nodes that it reaches.
    pub node: u64,
    pub data: Vec<ActiveAlertView>,
    /// The last 100 alerts that have ended since this node started, newest first.
    pub ended: Vec<EndedAlert>,
    /// Each address, group chat and PagerDuty. Without any, alerts reach nobody.
    pub receivers: Vec<ReceiverView>,
    /// The kinds in `/paused-work`. The receivers of a paused `notification_channel` are not listed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub paused: Vec<String>,
}

impl AlertOverview {
    pub fn has_paused_channel(&self) -> bool {
        self.paused.iter().any(|kind| kind == "notification_channel")
    }
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RunbookView {
    /// The name of the rule, also in Prometheus.
    pub rule: String,
    /// Respond to `P1` within 5 minutes, to `P2` within 15, to `P3` within an hour, and to `P4` on
    /// the next working day.
    #[schemars(with = "AlertLevel")]
    pub level: String,
    pub title: String,
    /// The probable cause.
    pub cause: String,
    /// The steps of the runbook.
    pub advice: Vec<String>,
    /// The runbook in the console. Only a path if the shop has no `public_url`.
    pub runbook_url: String,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ActiveAlert")]
pub struct ActiveAlertView {
    #[serde(flatten)]
    pub runbook: RunbookView,
    /// What is affected, as labels with the measured value, such as `node=2: 93.5 %`.
    pub instances: Vec<String>,
    /// The time at which the alert began.
    pub since: Timestamp,
    /// Whether somebody works on it, so that it is neither repeated nor escalated.
    pub acknowledged: bool,
    /// Whether a silence, a maintenance or a more urgent alert holds its messages back.
    pub silenced: bool,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct EndedAlert {
    /// The name of the rule, also in Prometheus.
    pub rule: String,
    /// The time at which the alert began.
    pub since: Timestamp,
    /// The time at which it ended.
    pub ended_at: Timestamp,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "AlertReceiver")]
pub struct ReceiverView {
    pub id: String,
    pub name: String,
    /// Why the last message was not accepted; null if it was, or if there was none.
    pub last_error: Option<String>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AlertTest {
    /// Each address, group chat and PagerDuty. Without any, alerts reach nobody.
    pub receivers: Vec<ReceiverView>,
}

#[derive(Serialize, JsonSchema)]
struct AlertRuleList {
    data: Vec<AlertRuleView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AlertRule")]
struct AlertRuleView {
    #[serde(flatten)]
    runbook: RunbookView,
    /// In PromQL.
    condition: &'static str,
    /// The time for which the condition must hold.
    r#for: TimeSpan,
    /// The page that says more, relative to `deploy/docs`.
    manual: Option<&'static str>,
}

fn runbook_view(call: &Call, policy: &AlertPolicy, rule: &AlertRule) -> RunbookView {
    // Commands name no language, and are in English.
    let english = Languages::built_in().get(ShopLanguage::ENGLISH);
    let runbook = rule.runbook(if call.headers.contains_key(ACCEPT_LANGUAGE) { &call.language } else { english });
    RunbookView {
        rule: rule.name.to_owned(),
        level: rule.level.as_str().to_owned(),
        title: runbook.title.to_owned(),
        cause: runbook.cause.to_owned(),
        advice: runbook.steps.into_iter().map(str::to_owned).collect(),
        runbook_url: format!("{}{}", policy.public_url, rule.runbook_path()),
    }
}

fn receiver_view(policy: &AlertPolicy, id: &str, last_error: Option<String>) -> ReceiverView {
    ReceiverView { id: id.to_owned(), name: policy.receivers[id].name.clone(), last_error }
}

async fn show(call: Call) -> ApiResult<Json<AlertOverview>> {
    Ok(Json::sorted(&overview(&call)))
}

fn overview(call: &Call) -> AlertOverview {
    // Alerts are also shown while the rows cannot be read.
    let paused = paused_kinds(call).unwrap_or_default();
    let (policy, now_ms) = (refresh_policy(&call.api), call.api.shop.wall_ms());
    let (board, mut data) = (board_of(&call.api), Vec::new());
    for rule in RULES.iter() {
        let Some(alert) = board.alert(rule) else { continue };
        data.push(ActiveAlertView {
            runbook: runbook_view(call, &policy, rule),
            instances: alert.lines(),
            since: Timestamp::clamped(alert.since_ms),
            acknowledged: alert.kind == NoticeKind::Acknowledged,
            silenced: board.audible(rule, now_ms).is_none(),
        });
    }

    let ended = board.history.iter().map(|&(rule, since_ms, ended_ms)| EndedAlert {
        rule: rule.to_owned(),
        since: Timestamp::clamped(since_ms),
        ended_at: Timestamp::clamped(ended_ms),
    });
    let receivers = policy.receivers.keys().map(|id| receiver_view(&policy, id, board.last_error(id, now_ms)));
    AlertOverview { node: call.api.node, data, ended: ended.collect(), receivers: receivers.collect(), paused }
}

fn paused_kinds(call: &Call) -> ApiResult<Vec<String>> {
    let all = call.api.paused_work(&call.api.shop.read_local()?)?;
    let mut kinds: Vec<_> = all.iter().map(|work| work.kind.to_owned()).collect();
    kinds.dedup();
    Ok(kinds)
}

async fn rules(call: Call) -> ApiResult<Json<AlertRuleList>> {
    let (policy, mut data) = (refresh_policy(&call.api), Vec::new());
    for rule in RULES.iter() {
        let runbook = runbook_view(&call, &policy, rule);
        data.push(AlertRuleView { runbook, condition: rule.condition, r#for: rule.wait, manual: rule.manual });
    }
    Ok(Json::new(&AlertRuleList { data }))
}

async fn acknowledge(call: Call, _: NoBody) -> ApiResult<Json<AlertOverview>> {
    let (name, now_ms) = (call.param("rule").to_owned(), call.api.shop.wall_ms());
    if !AlertRule::find(&name).is_some_and(|rule| board_of(&call.api).acknowledge(rule, now_ms)) {
        return Err(Problem::not_found("alert", name));
    }
    let actor = call.requester().actor;
    tracing::info!(event = "alert_acknowledged", rule = name.as_str(), ?actor, "an alert was acknowledged");
    for report in send_report(&call.api, REPORT_TIMEOUT) {
        let _ = report.await;
    }
    show(call).await
}

async fn test(call: Call, _: NoBody) -> ApiResult<Json<AlertTest>> {
    let (policy, since_ms) = (refresh_policy(&call.api), call.api.shop.wall_ms());
    let mut sending = Vec::new();
    let mut receivers = Vec::new();
    for id in policy.receivers.keys() {
        let (api, policy, id) = (call.api.clone(), Arc::clone(&policy), id.clone());
        sending.push(tokio::spawn(async move {
            let news = [AlertNews { rule: TEST_RULE, kind: NoticeKind::Firing, since_ms, instances: BTreeMap::new() }];
            let error = match timeout(TEST_TIMEOUT, deliver(&api, &policy, &id, &news)).await {
                Ok(result) => result.err(),
                Err(_) => Some(format!("the service did not respond within {TEST_TIMEOUT:?}")),
            };
            board_of(&api).finish(&id, &[], error.clone(), api.shop.wall_ms());
            receiver_view(&policy, &id, error)
        }));
    }
    for task in sending {
        let view = task.await.ok();
        receivers.extend(view);
    }
    Ok(Json::sorted(&AlertTest { receivers }))
}
