//! `agora actors …`: the busiest SKUs, orders and accounts, and one of them in detail.

use std::{io::IsTerminal, time::Duration};

use agora_api::responses::{ActorActivity, ActorCommand, BusyActors};
use agora_client::table::{figures, grouped, render, words};
use agora_domain::{Currency, Money};

use crate::{
    cli::ActorsCommand,
    import::upload::encode,
    operation::access::{self, TIMEOUT},
    terminal::{
        output::{or_dash, print, show, typed},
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
                    Ok(answer) => format!("{clear}{}", top(&typed(&answer.body)?)),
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
fn cell(name: Option<&String>) -> String {
    or_dash(name).replace(char::is_control, "?")
}

fn milliseconds(us: u64) -> String {
    format!("{:.2}", us as f64 / 1e3)
}

fn decision(command: &ActorCommand) -> String {
    let parts = [&command.command].into_iter().chain(&command.result).chain(&command.reason);
    Vec::from_iter(parts.cloned()).join(": ").to_lowercase().replace('_', " ")
}

fn top(body: &BusyActors) -> String {
    let kinds = Vec::from_iter(body.kinds.iter().map(|one| {
        vec![one.kind.clone(), grouped(one.in_memory), grouped(one.undecided as u64), grouped(one.decided)]
    }));
    let kinds = render(&[words("kind"), figures("in memory"), figures("undecided"), figures("decided")], &kinds);
    let busiest = match body.data.as_slice() {
        [] => "none has decided anything on this leader yet\n".to_owned(),
        actors => actor_table(actors),
    };
    format!("actors on node {}\n\n{busiest}\n{kinds}", body.leader)
}

fn actor_table(actors: &[ActorActivity]) -> String {
    let row = |actor: &ActorActivity| {
        let name = actor.state.as_ref().and_then(|state| state.name.as_ref()?.as_ref());
        let counts =
            [actor.commands_per_minute, actor.refusals_per_minute, actor.waiting as u64, actor.in_flight as u64];

        let mut row = vec![actor.id.clone(), cell(name)];
        row.extend(counts.map(grouped));
        row.extend([milliseconds(actor.wait_p99_us), actor.decisions.first().map(decision).unwrap_or_default()]);
        row
    };
    let mut columns = vec![words("id"), words("name")];
    columns.extend(["per minute", "refused", "waiting", "in flight", "p99 ms"].map(figures));
    columns.push(words("last decision"));
    render(&columns, &actors.iter().map(row).collect::<Vec<_>>())
}

fn details(actor: &ActorActivity) -> String {
    let mut out = actor_table(std::slice::from_ref(actor));
    if let Some(state) = &actor.state {
        out.extend(state.on_hand.map(|units| format!("  on hand: {}\n", grouped(units))));
        out.extend(state.available.map(|units| format!("  available: {}\n", grouped(units))));
        out.extend(state.status.as_ref().map(|status| format!("  status: {status}\n")));
        out.extend(state.timer_at.flatten().map(|time| format!("  timer at: {time}\n")));

        let balances = state.balances.iter().flatten().map(|one| ("balance", one));
        for (name, money) in balances.chain(state.total.iter().map(|one| ("total", one))) {
            if let Ok(currency) = money.currency.parse::<Currency>() {
                out += &format!("  {name}: {} {currency}\n", Money::new(money.amount, currency).major());
            }
        }
    }

    let row = |command: &ActorCommand| {
        let caller = [&command.actor_name, &command.actor_label, &command.actor].into_iter().flatten().next();
        vec![command.at.to_string(), milliseconds(command.wait_us), decision(command), cell(caller)]
    };
    for (commands, title) in [(&actor.queue, "waits since"), (&actor.decisions, "decided at")] {
        let rows: Vec<_> = commands.iter().map(row).collect();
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
        let shown = details(&typed(&serde_json::json!({"state": state})).unwrap());
        assert!(shown.contains("A?[2J?B") && shown.contains("balance: 1.50 CNY"), "{shown}");
    }
}
