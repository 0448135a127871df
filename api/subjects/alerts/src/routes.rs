//! `/cluster/alerts` and `/cluster/alert-rules`. The node that receives a request answers it, also without a majority.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{
        body::{Nothing, parse_or_empty},
        parameters,
    },
    response::{
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{boolean, count, list, merge, object, one_of, or_null, string, time},
        time::Time,
    },
};
use agora_domain::{people::Permission, shop::ShopLanguage};
use agora_language::Languages;
use http::{Method, header::ACCEPT_LANGUAGE};
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::{
    board::board_of,
    delivery::{TEST_RULE, deliver},
    jobs::{refresh_policy, send_report},
    notices::{AlertNews, NoticeKind},
    policy::AlertPolicy,
    rules::{AlertRule, LEVELS, RULES},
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
            .about("Returns the active alerts, the most urgent first, with their receivers and those that have ended.")
            .gives("AlertOverview"),
        Endpoint::act(Method::POST, "/api/v2/cluster/alerts/{rule}/acknowledge", "acknowledgeAlert", acknowledge)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Stops the reminders and the escalation of an active alert, until it gets a new instance.")
            .describes(|name| (name == "rule").then(|| parameters::like("NodeLost", "The name of the alert's rule.")))
            .may_take("Nothing")
            .gives("AlertOverview"),
        Endpoint::act(Method::POST, "/api/v2/cluster/alerts/test", "sendTestAlert", test)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Sends a test alert from this node to every receiver, and returns the result for each.")
            .may_take("Nothing")
            .gives("AlertTest"),
        Endpoint::get("/api/v2/cluster/alert-rules", Access::Admin, "listAlertRules", rules)
            .needs(Permission::ClusterRead)
            .about("Lists all rules with their runbooks, in the language of `Accept-Language`, or else in English.")
            .gives("AlertRuleList"),
    ]
}

pub fn schemas() -> Value {
    let texts = || json!({"type": "array", "items": string()});
    let with_runbook = |more: Vec<(&'static str, Value)>| {
        let names = [("rule", string()), ("level", one_of(LEVELS)), ("title", string())];
        let runbook = [("cause", string()), ("advice", texts()), ("runbook_url", string())];
        object(names.into_iter().chain(runbook).chain(more))
    };
    let state = vec![("instances", texts()), ("since", time()), ("acknowledged", boolean()), ("silenced", boolean())];
    json!({
        "ActiveAlert": with_runbook(state),
        "AlertRule": with_runbook(vec![("condition", string()), ("for", string()), ("manual", or_null(string()))]),
        "AlertRuleList": object([("data", list("AlertRule"))]),
        "EndedAlert": object([("rule", string()), ("since", time()), ("ended_at", time())]),
        "AlertReceiver": object([("id", string()), ("name", string()), ("last_error", or_null(string()))]),
        "AlertOverview": object([
            ("node", count()),
            ("data", list("ActiveAlert")),
            ("ended", list("EndedAlert")),
            ("receivers", list("AlertReceiver")),
        ]),
        "AlertTest": object([("receivers", list("AlertReceiver"))]),
    })
}

fn rule_view(call: &Call, policy: &AlertPolicy, rule: &AlertRule, more: Value) -> Value {
    // Commands name no language, and are in English.
    let english = Languages::built_in().get(ShopLanguage::ENGLISH);
    let runbook = rule.runbook(if call.headers.contains_key(ACCEPT_LANGUAGE) { &call.language } else { english });
    let own = json!({
        "rule": rule.name, "level": rule.level, "title": runbook.title, "cause": runbook.cause,
        "advice": runbook.steps, "runbook_url": format!("{}{}", policy.public_url, rule.runbook_path()),
    });
    merge([own, more])
}

fn receiver_view(policy: &AlertPolicy, id: &str, error: Option<String>) -> Value {
    json!({"id": id, "name": policy.receivers[id].name, "last_error": error})
}

async fn show(call: Call) -> ApiResult<Reply> {
    Ok(Reply::json(Success::Ok, &overview(&call)))
}

fn overview(call: &Call) -> Value {
    let (policy, now_ms) = (refresh_policy(&call.api), call.api.shop.wall_ms());
    let (board, mut data) = (board_of(&call.api), Vec::new());
    for rule in RULES.iter() {
        let Some(alert) = board.alert(rule) else { continue };
        let state = json!({
            "instances": alert.lines(), "since": Time(alert.since_ms),
            "acknowledged": alert.kind == NoticeKind::Acknowledged, "silenced": board.audible(rule, now_ms).is_none(),
        });
        data.push(rule_view(call, &policy, rule, state));
    }
    let ended = board.history.iter().map(|one| json!({"rule": one.0, "since": Time(one.1), "ended_at": Time(one.2)}));
    let receivers = policy.receivers.keys().map(|id| receiver_view(&policy, id, board.last_error(id, now_ms)));
    let (ended, receivers): (Vec<Value>, Vec<Value>) = (ended.collect(), receivers.collect());
    json!({"node": call.api.node, "data": data, "ended": ended, "receivers": receivers})
}

async fn rules(call: Call) -> ApiResult<Reply> {
    let (policy, mut data) = (refresh_policy(&call.api), Vec::new());
    for rule in RULES.iter() {
        let more = json!({"condition": rule.condition, "for": rule.wait.to_string(), "manual": rule.manual});
        data.push(rule_view(&call, &policy, rule, more));
    }
    Ok(Reply::json(Success::Ok, &json!({"data": data})))
}

async fn acknowledge(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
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

async fn test(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let (policy, since_ms) = (refresh_policy(&call.api), call.api.shop.wall_ms());
    let (mut sending, mut receivers) = (Vec::new(), Vec::<Value>::new());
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
    Ok(Reply::json(Success::Ok, &json!({"receivers": receivers})))
}
