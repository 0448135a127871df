//! `agora webhooks`: sends a shop's events to a developer's server.
//!
//! `listen` reads the event stream and signs on this machine. So it creates no webhook, and leaves
//! nothing in the shop if it is killed.

mod follower;
mod forwarder;

use std::time::Duration;

use agora_api::responses::EventTypesView;
use agora_client::Client;
use anyhow::{Context, ensure};
use http::Method;
use serde_json::{Value, json};

use self::{follower::EventFollower, forwarder::Forwarder};
use crate::{
    cli::{ClusterAccess, ListenArgs, TestEventArgs, WebhooksCommand},
    operation::access::{self, KeyOf},
    terminal::{output, signals::Signals},
};

/// Deadline of a test in which the shop waits for the receiver.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs `agora webhooks`.
pub async fn run(command: &WebhooksCommand) -> anyhow::Result<()> {
    match command {
        WebhooksCommand::Listen(args) => {
            let mut signals = Signals::receive()?;
            tokio::select! {
                _ = signals.stop() => Ok(()),
                ended = listen(args) => ended,
            }
        }
        WebhooksCommand::Test(args) => test(args).await,
    }
}

/// Returns a client and its key.
fn connect(access: &ClusterAccess, key: Option<&str>, deadline: Duration) -> anyhow::Result<(Client, String)> {
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(access, key, KeyOf::Shop, &env)?;
    Ok((Client::new(endpoints, Some(&key), deadline)?, key))
}

async fn listen(args: &ListenArgs) -> anyhow::Result<()> {
    let (client, key) = connect(&args.access, args.shop_key.as_deref(), access::TIMEOUT)?;
    let forwarder = Forwarder::new(&args.forward, &key)?;
    let types = args.types.join(",");
    let filter = format!("types={types}&readable_only=true");
    let mut follower = EventFollower::open(&client, &filter, None).await?;
    let (url, secret) = (&forwarder.url, &forwarder.secret_text);
    let mut out = output::print(&if args.access.json {
        format!("{}\n", json!({"forward": url, "types": args.types, "secret": secret}))
    } else {
        format!("Forwarding {types} to {url}; Ctrl-C stops.\nSigning secret: {secret}\n")
    })?;
    let mut previous_id = Value::Null;
    while !out.is_closed() {
        for mut event in follower.next_entry().await? {
            event["previous_id"] = std::mem::replace(&mut previous_id, event["id"].clone());
            out = output::print(&line(&forwarder.send(&event).await, args.access.json))?;
        }
    }
    Ok(())
}

async fn test(args: &TestEventArgs) -> anyhow::Result<()> {
    let (client, key) = connect(&args.access, args.shop_key.as_deref(), WEBHOOK_TIMEOUT)?;
    let attempt = if let Some(url) = &args.forward {
        Forwarder::new(url, &key)?.send(&test_event(&client, &args.event_type).await?).await
    } else {
        let path = format!("/api/v2/webhooks/{}/test", args.webhook.as_deref().unwrap_or_default());
        let body = json!({"type": args.event_type});
        client.patient().send(Method::POST, &path, None, Some(&body)).await?.success()?.body
    };
    output::print(&line(&attempt, args.access.json))?;
    ensure!(attempt["error"].is_null(), "the test event was not accepted: {}", output::text(&attempt, "error"));
    Ok(())
}

/// Returns a copy of the latest event of a type as a test, or else an invented one.
async fn test_event(client: &Client, name: &str) -> anyhow::Result<Value> {
    let types: EventTypesView = output::typed(&client.get("/api/v2/schemas/events").await?.body)?;
    let named = types.data.iter().find(|known| known.kind == name || known.aliases.iter().any(|alias| alias == name));
    let event_type = named.map(|known| known.kind.as_str()).with_context(|| {
        format!("{name} is not the full name of an event type, nor an alias: see /api/v2/schemas/events")
    })?;

    let latest = client.get(&format!("/api/v2/events?type={event_type}&limit=1")).await?.body;
    let index = latest["data"][0]["index"].as_u64();
    let filter = format!("types={event_type}");
    // Only the stream has the fields that are added to pushed events.
    let mut follower = EventFollower::open(client, &filter, index.map(|index| index.saturating_sub(1))).await?;
    let mut event = if index.is_some() {
        follower.next_entry().await?.pop().context("the node has sent no event")?
    } else {
        let now = jiff::Timestamp::now();
        let mut event = agora_api::invented_event(event_type, now.as_millisecond())
            .with_context(|| format!("the shop has no event {event_type}, and this release cannot invent one"))?;
        event["timestamp"] = format!("{now:.3}").into();
        event["lineage"] = follower.lineage.as_str().into();
        event
    };
    let mut random = [0; 16];
    getrandom::fill(&mut random).map_err(|error| anyhow::anyhow!("cannot make an id: {error}"))?;
    event["id"] = format!("test_{:032x}", u128::from_be_bytes(random)).into();
    event["previous_id"] = Value::Null;
    event["test"] = true.into();
    Ok(event)
}

/// Formats an attempt of the shop or of a [`Forwarder`].
fn line(attempt: &Value, is_json: bool) -> String {
    if is_json {
        return format!("{attempt}\n");
    }
    let [at, event_type, id, ms] = ["at", "type", "event_id", "duration_ms"].map(|name| output::text(attempt, name));
    let status = output::text(&attempt["response"], "status");
    let error = attempt["error"].as_str().filter(|error| *error != format!("status {status}"));
    let error = error.map(|error| format!("  {error}")).unwrap_or_default();
    format!("{at}  {status:>3}  {event_type}  {id}  {ms} ms{error}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_status_or_the_reason_why_there_is_none() {
        let check = |response: Value, error: Option<&str>, expected: &str| {
            let attempt = json!({
                "at": "now", "type": "a.b", "event_id": "evt_7_1", "duration_ms": 3,
                "response": response, "error": error,
            });
            assert_eq!(line(&attempt, false), expected);
        };
        check(json!({"status": 204}), None, "now  204  a.b  evt_7_1  3 ms\n");
        check(json!({"status": 500}), Some("status 500"), "now  500  a.b  evt_7_1  3 ms\n");
        check(Value::Null, Some("Connection refused"), "now    -  a.b  evt_7_1  3 ms  Connection refused\n");
    }
}
