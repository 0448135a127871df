//! The work that `agora bench live --with` adds to the orders: a webhook, reports and backups.

use std::{cell::RefCell, net::Ipv4Addr, rc::Rc, time::Duration};

use agora_client::Client;
use anyhow::{Context, ensure};
use bytes::Bytes;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::{Request, Response, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use jiff::Timestamp;
use serde_json::json;
use tokio::{
    net::TcpListener,
    task::{JoinHandle, spawn_local},
    time::{Instant, sleep},
};

use super::{micros_since, pages::create, reports::LiveWatcher, text_after};
use crate::{args::SideWork, engine::wait, ground::Ground, histogram::Histogram, response::ANSWER_BYTES_MAX};

const BACKUP_TIMEOUT: Duration = Duration::from_secs(3_600);
/// Time after the load within which a short run must have its first message.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Default)]
pub struct SideJobs {
    webhook: Option<BenchWebhook>,
    reports: Option<LiveWatcher>,
    backup: Option<JoinHandle<anyhow::Result<String>>>,
}

struct BenchWebhook {
    id: String,
    delays: Rc<RefCell<Histogram>>,
    /// Returns only if it fails.
    receiver: JoinHandle<std::io::Result<()>>,
}

impl SideJobs {
    pub async fn start(with: &[SideWork], ground: &Ground) -> anyhow::Result<SideJobs> {
        let mut jobs = SideJobs::default();
        if with.contains(&SideWork::Reports) {
            jobs.reports = Some(LiveWatcher::start(ground).await?);
        }
        if with.contains(&SideWork::Webhook) {
            let (listener, delays) = (TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?, Rc::default());
            let webhook = json!({"url": format!("http://{}/", listener.local_addr()?), "types": ["order.*"]});
            let receiver = spawn_local(receive(listener, Rc::clone(&delays), with.contains(&SideWork::Concurrency)));
            let id = create(&ground.shop()?, "webhooks", &format!("{}-webhook", ground.run), webhook).await?;
            jobs.webhook = Some(BenchWebhook { id, delays, receiver });
        }
        if with.contains(&SideWork::Backups) {
            let halfway = Duration::from_secs(ground.load.warmup.unwrap_or(0) + ground.load.seconds / 2);
            // The length of a run with a number of sessions is not known.
            let after = if ground.load.sessions.is_some() { Duration::ZERO } else { halfway };
            jobs.backup = Some(spawn_local(back_up(ground.admin(BACKUP_TIMEOUT)?.patient(), after)));
        }
        Ok(jobs)
    }

    /// Returns the lines for the report, after the load.
    pub async fn remarks(self, ground: &Ground) -> anyhow::Result<Vec<(String, String)>> {
        let mut remarks = Vec::new();
        if let Some(BenchWebhook { id, delays, receiver }) = self.webhook {
            if receiver.is_finished() {
                receiver.await?.context("cannot receive the messages of the webhook")?;
            }
            wait(Instant::now() + WEBHOOK_TIMEOUT, || delays.borrow().count() > 0).await;
            let status = ground.shop()?.get(&format!("/api/v2/webhooks/{id}/deliveries?limit=1")).await?.body;
            let (delays, lag_ms) = (delays.borrow(), &status["progress"]["lag_ms"]);
            ensure!(delays.count() > 0 && lag_ms.is_number(), "the webhook does not work: {status}");
            remarks.push(("commit to webhook".to_owned(), delays.summary()));
            remarks.push(("lag of the webhook at the end".to_owned(), format!("{lag_ms} ms")));
        }
        if let Some(reports) = self.reports {
            remarks.extend(reports.remarks().await?);
        }
        if let Some(backup) = self.backup {
            remarks.push(("backup".to_owned(), backup.await?.context("cannot back up the shop")?));
            let status = ground.admin(BACKUP_TIMEOUT)?.get("/api/v2/cluster/backup-status").await?.body;
            ensure!(status["failures"][0].is_null(), "backups fail: {}", status["failures"]);
        }
        Ok(remarks)
    }
}

/// The scheduled backup has found an empty shop, so one more is requested under load.
async fn back_up(admin: Client, after: Duration) -> anyhow::Result<String> {
    sleep(after).await;
    let start = Instant::now();
    let backup = admin.post("/api/v2/cluster/backups", "backup", &json!({})).await?.body;
    let bytes = backup["bytes"].as_f64().context("a backup without a size")?;
    Ok(format!("{:.1} MB in {:.1} s", bytes / 1e6, start.elapsed().as_secs_f64()))
}

/// Acknowledges all messages, and records the time since each event.
async fn receive(listener: TcpListener, delays: Rc<RefCell<Histogram>>, allows_more: bool) -> std::io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        let delays = Rc::clone(&delays);
        spawn_local(async move {
            let accept = service_fn(|request: Request<Incoming>| async {
                Limited::new(request.into_body(), ANSWER_BYTES_MAX).collect().await.map(|body| {
                    let body = body.to_bytes();
                    let time = text_after(&body, b"\"timestamp\":\"");
                    if let Some(delay_us) = time.and_then(|time| micros_since(time, Timestamp::now())) {
                        delays.borrow_mut().record(delay_us);
                    }

                    let mut response = Response::new(Empty::<Bytes>::new());
                    if allows_more {
                        response.headers_mut().insert("webhook-concurrency", 64.into());
                    }
                    response
                })
            });
            http1::Builder::new().serve_connection(TokioIo::new(stream), accept).await
        });
    }
}
