//! A file with wrong prices, which the demo imports and takes back.

use std::time::Duration;

use agora_client::Client;
use anyhow::{Context, ensure};
use bytes::Bytes;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

/// They are drafts, so that nobody can order them in between.
const GOODS: &str = "\
Handle,Title,Status,Variant SKU,Variant Price
silver-kettle,Silver kettle,draft,SIL-1,1.29
rosewood-table,Rosewood table,draft,ROS-1,4.80
";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Time limit of the import, with the earlier ones, and of its undo.
const WAIT_MAX: Duration = Duration::from_secs(120);

pub async fn create(client: &Client) -> anyhow::Result<()> {
    let path = format!("/api/v2/imports?name=wrong-prices.csv&currency={}", super::CURRENCY);
    let started = client.upload(&path, "demo-wrong-prices", "text/csv", Bytes::from_static(GOODS.as_bytes())).await?;
    let import = format!("/api/v2/imports/{}", started.id()?);
    timeout(WAIT_MAX, completion(client, &import, "/status")).await.context("an import does not end")??;

    client.post(&format!("{import}/undo"), "demo-undo", &json!({})).await?;
    timeout(WAIT_MAX, completion(client, &import, "/undo/status")).await.context("an undo does not end")?
}

async fn completion(client: &Client, import: &str, status_at: &str) -> anyhow::Result<()> {
    loop {
        let body = client.get(import).await?.body;
        let status = body.pointer(status_at).and_then(Value::as_str);
        ensure!(status != Some("FAILED"), "an import or its undo has failed: {body}");
        if status == Some("COMPLETED") {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}
