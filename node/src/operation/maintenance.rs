//! `agora maintenance …`: begins, plans and ends maintenance windows.

use agora_api::responses::ListedWindows;
use agora_client::table::{self, words};
use agora_domain::shop::MaintenanceWindow;
use anyhow::{Context, bail, ensure};
use http::Method;
use serde_json::{Value, json};

use crate::{
    cli::{MaintenanceCommand, WindowArgs},
    import::upload::encode,
    operation::access::{TIMEOUT, connect},
    terminal::output::{show, typed},
};

const PATH: &str = "/api/v2/cluster/maintenance";

fn active_names(plan: &ListedWindows) -> Vec<String> {
    let active = plan.windows.iter().filter(|window| window.is_active(plan.as_of_time.ms()));
    active.map(|window| window.name.clone()).collect()
}

fn plan_text(plan: &ListedWindows) -> String {
    let now_ms = plan.as_of_time.ms();
    let row = |window: &MaintenanceWindow| {
        let waiting = if window.is_over(now_ms) { "over" } else { "planned" };
        let state = if window.is_active(now_ms) { "ACTIVE" } else { waiting };
        let end = format!("{}{}", window.ends_at, if window.until_ended { ", by hand" } else { "" });
        vec![window.name.clone(), state.to_owned(), window.starts_at.to_string(), end, window.reason.clone()]
    };
    let rows: Vec<_> = plan.windows.iter().map(row).collect();
    let summary = if active_names(plan).is_empty() {
        "no maintenance is active\n"
    } else {
        "MAINTENANCE: new orders are refused; end it with `agora maintenance end`\n"
    };
    table::render(&["NAME", "STATE", "START", "END", "REASON"].map(words), &rows) + summary
}

pub async fn run(command: &MaintenanceCommand) -> anyhow::Result<()> {
    let (MaintenanceCommand::Start(WindowArgs { access, .. })
    | MaintenanceCommand::End { access, .. }
    | MaintenanceCommand::List(access)) = command;
    let client = connect(access, TIMEOUT)?;
    let mut answer = client.get(PATH).await?;
    let mut active = active_names(&typed(&answer.body)?);
    match command {
        MaintenanceCommand::Start(args) => {
            let by_start = args.at.unwrap_or_else(jiff::Timestamp::now).strftime("%Y%m%d-%H%M%S").to_string();
            let name = args.name.clone().or(active.pop().filter(|_| args.at.is_none())).unwrap_or(by_start);
            answer = client.send(Method::PUT, &path_of(&name)?, None, Some(&body_of(args)?)).await?;
            if let Some(field) = answer.body["errors"][0]["pointer"].as_str() {
                bail!("{}: {}", field.trim_start_matches('/'), answer.complaint());
            }
            answer = answer.success()?;
        }
        MaintenanceCommand::End { name, .. } => {
            for name in name.clone().map_or(active, |name| vec![name]) {
                answer = client.send(Method::DELETE, &path_of(&name)?, None, None).await?.success()?;
            }
        }
        MaintenanceCommand::List(_) => {}
    }
    show(access, &answer, plan_text)
}

fn path_of(name: &str) -> anyhow::Result<String> {
    ensure!(!name.is_empty(), "the name is empty: see `agora maintenance list`");
    Ok(format!("{PATH}/{}", encode(name)))
}

fn body_of(args: &WindowArgs) -> anyhow::Result<Value> {
    let starts_at = args.at.map(|at| at.to_string());
    let mut body = json!({"reason": args.reason, "starts_at": starts_at, "duration": args.duration, "until_ended": args.until_ended});
    for given in &args.translation {
        let (language, text) = given.split_once('=').context("--translation needs a language, as in de=TEXT")?;
        body["translations"][language] = text.into();
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_of_a_later_release_is_read() {
        let now = "2026-12-17T22:00:00.000Z";
        let window = json!({
            "name": "disks", "reason": "", "translations": {}, "starts_at": now, "ends_at": now, "until_ended": true,
            "region": "east",
        });
        assert_eq!(active_names(&typed(&json!({"windows": [window], "as_of_time": now})).unwrap()), ["disks"]);
    }
}
