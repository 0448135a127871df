//! Measures the time from a stock alert to its message, with a chat robot that this program plays.

use std::{net::Ipv4Addr, time::Duration};

use anyhow::Context;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::{Request, Response, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use jiff::Timestamp;
use serde_json::json;
use tokio::{
    net::TcpListener,
    time::{sleep, timeout},
};

use super::micros_since;
use crate::{
    goods::{Setup, set_up},
    ground::Ground,
    histogram::Histogram,
};

const ALERTS: usize = 10;
const ALERT_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum age of a list that a follower returns.
const LIST_STALENESS: Duration = Duration::from_secs(2);

/// Turns alerts on, adds a channel, and makes SKUs run low, one after the other. The nodes must be on
/// this machine, and allowed to call it.
pub async fn measure(ground: &Ground) -> anyhow::Result<Histogram> {
    let (shop, run) = (ground.shop()?, format!("{}-low", ground.run));
    let setup =
        Setup { skus: ALERTS, units: 2, units_hot: 2, accounts: 1, wallets: false, orders: 0, run: run.clone() };
    let goods = set_up(&ground.cluster.endpoints, &ground.cluster.shop_key, &setup).await?;
    shop.patch("/api/v2/config/stock-alerts", &run, "*", &json!({"low_threshold": 1})).await?.success()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let settings = json!({"url": format!("http://{}/services/bench", listener.local_addr()?)});
    let channel = json!({"service": "SLACK", "name": "Benchmark", "scenes": ["stock.low"], "settings": settings});
    shop.post("/api/v2/notification-channels", &format!("{run}-channel"), &channel).await?;
    let mut delays = Histogram::default();
    for number in 0..ALERTS {
        let sku = goods.skus.get(number);
        let order = json!({"user_id": goods.accounts.get(0), "items": [{"sku_id": sku, "quantity": 1}]});
        let key = format!("{run}-order-{number}");
        let (arrived, _) = tokio::try_join!(receive(&listener), shop.post("/api/v2/orders", &key, &order))?;
        let path = format!("/api/v2/stock/alerts?sku_id={sku}");
        let mut alerts = shop.get(&path).await?;
        if alerts.body["data"][0].is_null() {
            sleep(LIST_STALENESS).await;
            alerts = shop.get(&path).await?;
        }
        let delay_us = alerts.body["data"][0]["created_at"].as_str().and_then(|time| micros_since(time, arrived));
        delays.record(delay_us.context("another SKU has caused an alert: give more --stock")?);
    }
    Ok(delays)
}

/// Accepts one message as Slack does, and returns when it had arrived.
async fn receive(listener: &TcpListener) -> anyhow::Result<Timestamp> {
    let (stream, _) = timeout(ALERT_TIMEOUT, listener.accept()).await.context("no alert has reached its channel")??;
    let accept = service_fn(|request: Request<Incoming>| async {
        request.into_body().collect().await.map(|_| Response::new(Full::new(Bytes::from_static(b"ok"))))
    });
    let connection = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), accept);
    timeout(ALERT_TIMEOUT, connection).await??;
    Ok(Timestamp::now())
}
