//! `agora alerts …`.

use anyhow::ensure;
use serde_json::{Value, json};

use crate::{
    cli::AlertsCommand,
    operation::access::{TIMEOUT, connect},
    terminal::output::{list, show, text},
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
            show(access, &answer, |result| receivers(result, "sent"))?;
            let all = list(&answer.body, "receivers");
            ensure!(!all.is_empty() && all.iter().all(|one| one["last_error"].is_null()), "the test has failed");
            Ok(())
        }
    }
}

fn overview(answer: &Value) -> String {
    let mut out = String::new();
    for alert in list(answer, "data") {
        let [level, rule, title, since, cause] =
            ["level", "rule", "title", "since", "cause"].map(|name| text(alert, name));
        out += &format!("{level} {rule}: {title}\n  since {since}");
        for state in ["acknowledged", "silenced"].into_iter().filter(|state| alert[*state] == true) {
            out += &format!(", {state}");
        }
        for instance in list(alert, "instances").iter().filter_map(Value::as_str) {
            out += &format!("\n  {instance}");
        }
        out += &format!("\n  probable cause: {cause}\n");
        for (at, step) in list(alert, "advice").iter().filter_map(Value::as_str).enumerate() {
            out += &format!("  {}. {step}\n", at + 1);
        }
    }
    if out.is_empty() {
        out += "no alert is active\n";
    }
    format!("{out}{}", receivers(answer, "no error"))
}

fn receivers(answer: &Value, success: &str) -> String {
    let line =
        |one: &Value| format!("receiver {}: {}\n", text(one, "name"), one["last_error"].as_str().unwrap_or(success));
    match list(answer, "receivers") {
        [] => "nobody receives alerts: add a notification channel or PagerDuty in the console\n".to_owned(),
        all => all.iter().map(line).collect(),
    }
}
