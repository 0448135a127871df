//! Makes the message about some alerts, and sends it through a channel or to PagerDuty (Events API v2).
//! It contains the steps of the runbook, because the console may be down.

use agora_api_base::{config::ApiConfig, kinds::Scene, parts::Part, state::ApiState};
use agora_api_notifications::{
    Variables,
    channels::{self, SEND_TIMEOUT},
    render,
};
use agora_connectors::{OutgoingMessage, TargetClient, TargetRules};
use agora_domain::{
    messages::{ChannelService, Medium},
    time::Timestamp,
};
use agora_language::TextArea::Alerts;
use http::header::CONTENT_TYPE;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::{
    notices::{AlertNews, LINES_MAX, NoticeKind},
    policy::{AlertPolicy, AlertTarget, lineage_text},
    rules::AlertRule,
    signals::members,
};

pub const TEST_RULE: &str = "Test";
/// Maximum size of a text, in bytes. With its subject, it fits into a message of every robot.
const TEXT_BYTES_MAX: usize = 1_700;
/// PagerDuty's names of the levels.
const SEVERITIES: [&str; 4] = ["critical", "error", "warning", "info"];

/// The client for PagerDuty and the heartbeat.
pub struct MonitorClient(pub TargetClient);

impl Part for MonitorClient {
    fn new(config: &ApiConfig) -> Self {
        let rules = TargetRules { private_networks: config.notifications.private_networks, section: "notifications" };
        Self(TargetClient::outbound(rules, &config.services.client))
    }
}

/// Sends `news`, which must not be empty, to a receiver of the policy. An error is a text for the operator.
pub async fn deliver(api: &ApiState, policy: &AlertPolicy, receiver: &str, news: &[AlertNews]) -> Result<(), String> {
    match &policy.receivers[receiver].target {
        AlertTarget::Channel(channel, address) => {
            let mut message = message(policy, &signature(api, policy), news);
            if channel.service == ChannelService::Aliyun {
                message.subject = title_for_aliyun(policy, news);
            }
            if channel.medium == Medium::Sms {
                message = as_sms(api, message);
            }
            message.recipient.clone_from(address);
            message.id = format!("alert_{:032x}", api.new_trace());
            let result = if news[0].rule == TEST_RULE {
                channels::send_test(api, channel, &message).await.map(drop)
            } else {
                channels::send(api, channel, &message).await.map(drop)
            };
            result.map_err(|failure| failure.to_string())
        }
        AlertTarget::PagerDuty { url, key } => {
            let key = key.as_deref().map_err(|reason| (*reason).to_owned())?;
            let mut events = Vec::new();
            for one in news {
                events.extend(actions(one.kind).iter().map(|action| event(api, policy, key, one, action)));
            }
            timeout(SEND_TIMEOUT, page(api, url, events)).await.map_err(|_| "PagerDuty did not respond in time")?
        }
    }
}

fn rule_of(news: &AlertNews) -> &'static AlertRule {
    AlertRule::find(news.rule).expect("news are made from the table")
}

fn headline(policy: &AlertPolicy, news: &AlertNews) -> String {
    let rule = rule_of(news);
    let alert = format!("[{:?}] {} ({})", rule.level, rule.runbook(policy.language()).title, rule.name);
    let key = match news.kind {
        NoticeKind::Firing => return alert,
        NoticeKind::Acknowledged => "Acknowledged: {alert}",
        NoticeKind::Resolved => "Resolved: {alert}",
        NoticeKind::Undelivered => "Delayed, already resolved: {alert}",
    };
    policy.language().fill(Alerts, key, &[("alert", &alert)])
}

fn details(policy: &AlertPolicy, news: &AlertNews) -> String {
    let (rule, mut lines) = (rule_of(news), news.lines());
    if lines.len() > LINES_MAX {
        lines.truncate(LINES_MAX);
        lines.push("…".to_owned());
    }
    if matches!(news.kind, NoticeKind::Acknowledged | NoticeKind::Resolved) {
        return lines.join("\n");
    }
    let runbook = rule.runbook(policy.language());
    lines.push(policy.language().fill(Alerts, "Since {time}", &[("time", &Timestamp::clamped(news.since_ms))]));
    lines.push(policy.language().fill(Alerts, "Probable cause: {cause}", &[("cause", &runbook.cause)]));
    lines.extend(runbook.steps.iter().enumerate().map(|(at, step)| format!("{}. {step}", at + 1)));
    lines.push(format!("{}{}", policy.public_url, rule.runbook_path()));
    lines.join("\n")
}

/// Names the host of each node, those that the sender does not reach, and the sender.
fn signature(api: &ApiState, policy: &AlertPolicy) -> String {
    let mut lines = Vec::new();
    for member in members(&api.status()) {
        let key = if member.is_reached() { "Node {node}: {host}" } else { "Node {node}: {host} (not reached)" };
        lines.push(policy.language().fill(Alerts, key, &[("node", &member.id), ("host", &member.peer_addr)]));
    }
    lines.push(policy.language().fill(Alerts, "Sent by node {node}", &[("node", &api.node)]));
    lines.join("\n")
}

/// Every alert has its headline, and its details as far as these fit. Firing ones come first.
pub fn message(policy: &AlertPolicy, signature: &str, news: &[AlertNews]) -> OutgoingMessage {
    let mut news = news.to_vec();
    news.sort_by_key(|one| one.kind != NoticeKind::Firing);
    let mut parts: Vec<String> = news.iter().map(|one| headline(policy, one)).collect();
    let more = if news.len() > 1 { format!(" +{}", news.len() - 1) } else { String::new() };
    parts[0] = format!("{}: {}{more}", policy.shop_name, parts[0]);
    let subject = parts[0].clone();
    parts.push(signature.to_owned());
    for (at, one) in news.iter().enumerate() {
        let details = details(policy, one);
        if !details.is_empty() && parts.iter().map(String::len).sum::<usize>() + details.len() <= TEXT_BYTES_MAX {
            parts[at] = format!("{}\n{details}", parts[at]);
        }
    }
    let (sender_name, text) = (policy.shop_name.clone(), parts.join("\n\n"));
    OutgoingMessage { sender_name, subject, text, ..OutgoingMessage::default() }
}

/// Aliyun gets only the start of a title, and its signature names the shop. The title of a test is
/// as long as any other.
fn title_for_aliyun(policy: &AlertPolicy, news: &[AlertNews]) -> String {
    let first = news.iter().find(|one| one.kind == NoticeKind::Firing).unwrap_or(&news[0]);
    let title = headline(policy, first);
    match news.len() {
        1 if first.rule == TEST_RULE => format!("{title} {}", rule_of(first).runbook(policy.language()).cause),
        1 => title,
        count => format!("(1/{count}) {title}"),
    }
}

/// An SMS has only the subject. Some services send only templates, so it also fills that of `ops.alert`.
fn as_sms(api: &ApiState, message: OutgoingMessage) -> OutgoingMessage {
    let variables = Variables { title: message.subject.clone(), ..Variables::default() };
    let fill = || {
        let (view, rules) = (api.shop.read_local().ok()?, api.shop.rules().ok()?);
        render(api, &view, Scene::OpsAlert, Medium::Sms, rules.languages.own, &variables).ok()
    };
    OutgoingMessage { text: message.subject, ..fill().unwrap_or_default().to(String::new(), String::new()) }
}

fn actions(kind: NoticeKind) -> &'static [&'static str] {
    match kind {
        NoticeKind::Firing => &["trigger"],
        NoticeKind::Acknowledged => &["acknowledge"],
        NoticeKind::Resolved => &["resolve"],
        NoticeKind::Undelivered => &["trigger", "resolve"],
    }
}

/// All nodes make the same `dedup_key`, so an alert is one incident whichever of them send.
fn event(api: &ApiState, policy: &AlertPolicy, key: &str, news: &AlertNews, action: &str) -> Value {
    let (rule, dedup_key) = (rule_of(news), format!("agora/{}/{}", lineage_text(api), news.rule));
    let mut event = json!({"routing_key": key, "event_action": action, "dedup_key": dedup_key});
    if action == "trigger" {
        event["payload"] = json!({
            "summary": format!("{}: {}", policy.shop_name, headline(policy, news)),
            "source": format!("agora node {}", api.node),
            "severity": SEVERITIES[rule.level as usize],
            "class": rule.name,
            "custom_details": {"runbook": details(policy, news), "nodes": signature(api, policy)},
        });
        if !policy.public_url.is_empty() {
            let href = format!("{}{}", policy.public_url, rule.runbook_path());
            event["links"] = json!([{"href": href, "text": "Runbook"}]);
        }
    }
    event
}

async fn page(api: &ApiState, url: &str, events: Vec<Value>) -> Result<(), String> {
    for event in events {
        let request = api.part::<MonitorClient>().0.post(url).await?;
        let sent = request.header(CONTENT_TYPE, "application/json").body(event.to_string()).send().await;
        let unreachable = "cannot reach PagerDuty: check the address, and the node's firewall";
        let response = sent.map_err(|error| TargetClient::refusal(&error).unwrap_or(unreachable.into()))?;
        match response.status().as_u16() {
            200..=299 => {}
            400 => return Err("PagerDuty rejected the event with HTTP 400: check the routing key".to_owned()),
            status => return Err(format!("PagerDuty responded with HTTP {status}")),
        }
    }
    Ok(())
}
