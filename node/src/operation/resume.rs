//! `agora resume`: shows what a restore has paused, and resumes it with the shop's key.

use agora_api::responses::{PausedWorkList, PausedWorkView};
use agora_client::{
    Client,
    table::{self, words},
};
use anyhow::ensure;
use http::Method;
use serde_json::json;

use crate::{
    cli::ResumeArgs,
    operation::access::{self, KeyOf},
    terminal::output::{or_dash, show},
};

/// The last lines of each command that begins a lineage.
pub const HINT: &str = "\
messages, alerts, webhooks, sinks, invoices and payouts are paused, so that a copy contacts nobody
if this is the real shop, run `agora resume` once it has started\n";

pub async fn run(args: &ResumeArgs) -> anyhow::Result<()> {
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env)?;
    let client = Client::new(endpoints, Some(&key), access::TIMEOUT)?.while_starting();

    let answer = if args.list {
        client.send(Method::GET, "/api/v2/paused-work", None, None).await?
    } else {
        let body = if args.ids.is_empty() { json!({}) } else { json!({"ids": args.ids}) };
        client.send(Method::POST, "/api/v2/paused-work/resume", None, Some(&body)).await?
    };
    ensure!(answer.status != 404, "the node runs a release before 0.9: upgrade it, or resume each item in the console");
    show(&args.access, &answer.success()?, list_text)
}

/// Returns the sentence with which other commands name the kinds of paused work, if there are any.
pub fn pause_text(kinds: &[String]) -> Option<String> {
    (!kinds.is_empty()).then(|| format!("paused after a restore: {}", kinds.join(", ").replace('_', " ")))
}

fn list_text(list: &PausedWorkList) -> String {
    let row = |state: &str, work: &PausedWorkView| {
        vec![state.to_owned(), work.kind.replace('_', " "), or_dash(work.name.as_ref()), work.id.clone()]
    };
    let resumed = list.resumed.iter().map(|work| row("resumed", work));
    let rows: Vec<_> = resumed.chain(list.paused.iter().map(|work| row("PAUSED", work))).collect();
    if rows.is_empty() {
        return "nothing is paused\n".to_owned();
    }

    let mut text = table::render(&[words("STATE"), words("KIND"), words("NAME"), words("ID")], &rows);
    if list.paused.iter().any(|work| work.review.is_none()) {
        text.push_str("if this is the real shop and not a copy, run `agora resume`\n");
    }
    for work in &list.paused {
        text.extend(work.review.as_ref().map(|review| format!("{}: {review}\n", or_dash(work.name.as_ref()))));
    }
    text
}
