//! `agora alerts …`.

use agora_api::responses::{AlertOverview, AlertTest, ReceiverView};
use anyhow::ensure;
use serde_json::json;

use crate::{
    cli::AlertsCommand,
    operation::access::{TIMEOUT, connect},
    terminal::output::{show, typed},
};

const ALERTS: &str = "/api/v2/cluster/alerts";

pub async fn run(command: &AlertsCommand) -> anyhow::Result<()> {
    match command {
        AlertsCommand::List(access) => show(access, &connect(access, TIMEOUT)?.get(ALERTS).await?, overview),
        AlertsCommand::Acknowledge { rule, access } => {
            let is_name = !rule.is_empty() && rule.bytes().all(|byte| byte.is_ascii_alphabetic());
            ensure!(is_name, "{rule:?} is no alert: give a name from `agora alerts list`, such as NodeLost");
            let path = format!("{ALERTS}/{rule}/acknowledge");
            show(access, &connect(access, TIMEOUT)?.post(&path, "alerts", &json!({})).await?, overview)
        }
        AlertsCommand::Test(access) => {
            let client = connect(access, TIMEOUT)?.patient();
            let answer = client.post(&format!("{ALERTS}/test"), "alerts", &json!({})).await?;
            let is_paused = typed::<AlertOverview>(&client.get(ALERTS).await?.body)?.has_paused_channel();
            show(access, &answer, |test: &AlertTest| receivers(&test.receivers, "sent", is_paused))?;
            let all = typed::<AlertTest>(&answer.body)?.receivers;
            ensure!(!all.is_empty() && all.iter().all(|one| one.last_error.is_none()), "the test has failed");
            Ok(())
        }
    }
}

fn overview(answer: &AlertOverview) -> String {
    let mut out = String::new();
    for alert in &answer.data {
        let runbook = &alert.runbook;
        out += &format!("{} {}: {}\n  since {}", runbook.level, runbook.rule, runbook.title, alert.since);
        if alert.acknowledged {
            out += ", acknowledged";
        }
        if alert.silenced {
            out += ", silenced";
        }
        for instance in &alert.instances {
            out += &format!("\n  {instance}");
        }
        out += &format!("\n  probable cause: {}\n", runbook.cause);
        for (at, step) in runbook.advice.iter().enumerate() {
            out += &format!("  {}. {step}\n", at + 1);
        }
    }
    if out.is_empty() {
        out += "no alert is active\n";
    }
    format!("{out}{}", receivers(&answer.receivers, "no error", answer.has_paused_channel()))
}

fn receivers(all: &[ReceiverView], success: &str, is_paused: bool) -> String {
    let line =
        |one: &ReceiverView| format!("receiver {}: {}\n", one.name, one.last_error.as_deref().unwrap_or(success));
    let pause = "a channel is paused after a restore: see `agora resume --list`\n";
    match all {
        all if is_paused => all.iter().map(line).collect::<String>() + pause,
        [] => "nobody receives alerts: add a notification channel or PagerDuty in the console\n".to_owned(),
        all => all.iter().map(line).collect(),
    }
}
