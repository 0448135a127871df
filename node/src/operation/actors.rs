//! `agora actors …`: the busiest SKUs, orders and accounts, and one of them in detail.

use std::{io::IsTerminal, time::Duration};

use agora_client::table::{figures, render, words};
use agora_domain::{Currency, Money};
use serde_json::Value;

use crate::{
    cli::ActorsCommand,
    import::upload::encode,
    operation::access::{self, TIMEOUT},
    terminal::{
        output::{list, print, show, text},
        stderr,
    },
};

const PATH: &str = "/api/v2/cluster/actors";
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";

pub async fn run(command: &ActorsCommand) -> anyhow::Result<()> {
    match command {
        ActorsCommand::Inspect { actor, access } => {
            show(access, &access::connect(access, TIMEOUT)?.get(&format!("{PATH}/{}", encode(actor))).await?, details)
        }
        ActorsCommand::Top { kind, limit, watch, access } => {
            let client = access::connect(access, TIMEOUT)?;
            let path = format!("{PATH}?limit={limit}&kind={}", kind.as_deref().unwrap_or_default());
            let clear = if *watch && std::io::stdout().is_terminal() { CLEAR_SCREEN } else { "" };
            let mut answer = anyhow::Ok(client.get(&path).await?);
            loop {
                let shown = match answer {
                    Ok(answer) if access.json => format!("{}\n", answer.body),
                    Ok(answer) => format!("{clear}{}", top(&answer.body)),
                    Err(error) => {
                        stderr::say(&format!("agora: {error:#}; trying again"));
                        String::new()
                    }
                };
                if print(&shown)?.is_closed() || !*watch {
                    return Ok(());
                }
                tokio::time::sleep(WATCH_INTERVAL).await;
                answer = client.get(&path).await;
            }
        }
    }
}

/// Buyers choose their names, which must not control the operator's terminal.
fn cell(object: &Value, name: &str) -> String {
    text(object, name).replace(char::is_control, "?")
}

fn milliseconds(us: &Value) -> String {
    format!("{:.2}", us.as_f64().unwrap_or(0.0) / 1e3)
}

fn decision(command: &Value) -> String {
    let parts: Vec<_> = ["command", "result", "reason"].iter().filter_map(|name| command[*name].as_str()).collect();
    parts.join(": ").to_lowercase().replace('_', " ")
}

fn top(body: &Value) -> String {
    let row = |kind: &Value| ["kind", "in_memory", "undecided", "decided"].map(|name| cell(kind, name)).to_vec();
    let kinds: Vec<_> = list(body, "kinds").iter().map(row).collect();
    let kinds = render(&[words("kind"), figures("in memory"), figures("undecided"), figures("decided")], &kinds);
    let busiest = match list(body, "data") {
        [] => "none has decided anything on this leader yet\n".to_owned(),
        actors => actor_table(actors),
    };
    format!("actors on node {}\n\n{busiest}\n{kinds}", body["leader"])
}

fn actor_table(actors: &[Value]) -> String {
    let row = |actor: &Value| {
        let mut row = vec![cell(actor, "id"), cell(&actor["state"], "name")];
        row.extend(
            ["commands_per_minute", "refusals_per_minute", "waiting", "in_flight"].map(|name| cell(actor, name)),
        );
        row.extend([milliseconds(&actor["wait_p99_us"]), decision(&actor["decisions"][0])]);
        row
    };
    let mut columns = vec![words("id"), words("name")];
    columns.extend(["per minute", "refused", "waiting", "in flight", "p99 ms"].map(figures));
    columns.push(words("last decision"));
    render(&columns, &actors.iter().map(row).collect::<Vec<_>>())
}

fn details(actor: &Value) -> String {
    let (mut out, state) = (actor_table(std::slice::from_ref(actor)), &actor["state"]);
    for name in ["on_hand", "available", "status", "timer_at"].into_iter().filter(|name| !state[*name].is_null()) {
        out += &format!("  {}: {}\n", name.replace('_', " "), cell(state, name));
    }
    for (name, money) in list(state, "balances").iter().map(|one| ("balance", one)).chain([("total", &state["total"])])
    {
        if let (Some(minor), Ok(currency)) = (money["amount"].as_i64(), text(money, "currency").parse::<Currency>()) {
            out += &format!("  {name}: {} {currency}\n", Money::new(minor, currency).major());
        }
    }
    let row = |command: &Value| {
        let caller = ["actor_name", "actor_label"].into_iter().find(|name| command[*name].is_string());
        vec![
            cell(command, "at"),
            milliseconds(&command["wait_us"]),
            decision(command),
            cell(command, caller.unwrap_or("actor")),
        ]
    };
    for (field, title) in [("queue", "waits since"), ("decisions", "decided at")] {
        let rows: Vec<_> = list(actor, field).iter().map(row).collect();
        if !rows.is_empty() {
            out +=
                &format!("\n{}", render(&[words(title), figures("wait ms"), words("command"), words("caller")], &rows));
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_control_the_terminal() {
        let state = serde_json::json!({"name": "A\x1b[2J\nB", "balances": [{"amount": 150, "currency": "CNY"}]});
        let shown = details(&serde_json::json!({"state": state}));
        assert!(shown.contains("A?[2J?B") && shown.contains("balance: 1.50 CNY"), "{shown}");
    }
}
