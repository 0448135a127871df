//! `agora smoke`: lets each node test itself, and prints what that has proven.

use std::time::Duration;

use agora_client::table::{self, figures, words};
use anyhow::ensure;
use http::Method;
use serde_json::{Value, json};

use super::survey::Survey;
use crate::{
    cli::SmokeArgs,
    terminal::output::{counted, list, print, text},
};

const TEST_TIMEOUT: Duration = Duration::from_secs(90);
const SCOPE: &str = "\
A branch continues the live data in the node's memory, and is discarded with its order and its payment.
Not tested: payment providers, carriers, messages, webhooks, pages in a browser, the load balancer.\n";

pub async fn run(args: &SmokeArgs) -> anyhow::Result<()> {
    let survey = Survey::take(&args.access).await?;
    let is_wanted = |id: u64| args.node.is_none_or(|wanted| wanted == id);
    let mut results = Vec::new();
    for (id, node) in survey.nodes.iter().filter(|(id, _)| is_wanted(**id)) {
        let client = node.client(TEST_TIMEOUT)?;
        match client.send(Method::POST, "/api/v2/cluster/smoke", None, Some(&json!({}))).await {
            Ok(answer) if answer.status == 200 => results.push(answer.body),
            Ok(answer) => results.push(not_run(*id, &answer.complaint())),
            // A bug that has stopped this node would stop the others too.
            Err(error) => {
                results.push(not_run(*id, &format!("{error:#}; no further node was tested")));
                break;
            }
        }
    }
    results.extend(survey.missing.iter().filter(|(id, _)| is_wanted(**id)).map(|(id, why)| not_run(*id, why)));
    ensure!(!results.is_empty(), "--node names no member: see `agora cluster members`");
    let failed = results.iter().filter(|result| result["passed"] != true).count();
    if args.access.json {
        print(&format!("{}\n", json!({"passed": failed == 0, "nodes": results})))?;
    } else {
        print(&(steps_text(&results) + SCOPE))?;
    }
    ensure!(failed == 0, "the smoke test has failed on {}: run `agora doctor`", counted(failed as u64, "node"));
    Ok(())
}

fn not_run(node: u64, reason: &str) -> Value {
    json!({"node": node, "passed": false, "steps": [{"name": "request", "on": "live", "passed": false, "detail": reason}]})
}

fn steps_text(results: &[Value]) -> String {
    let mut rows = Vec::new();
    for result in results {
        for step in list(result, "steps") {
            let [name, place, ms, detail] = ["name", "on", "duration_ms", "detail"].map(|field| text(step, field));
            let verdict = if step["passed"] == true { "ok" } else { "FAILED" };
            rows.push(vec![format!("n{}", result["node"]), name, place, verdict.to_owned(), ms, detail]);
        }
    }
    table::render(&[words("NODE"), words("STEP"), words("ON"), words("RESULT"), figures("MS"), words("DETAIL")], &rows)
}
