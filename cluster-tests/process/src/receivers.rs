//! A webhook's receiver and a mail server for one cluster, and the verdicts of C14 and C15 on what
//! they have received.

use std::{
    net::Ipv4Addr,
    time::{Duration, Instant},
};

use agora_checkers::{Checked, c14_webhooks, c15_notifications};
use agora_fake_providers::{FakeMailServer, FakeReceiver, MailSecurity, ReceiverMode};
use agora_history::FeedEvent;
use agora_scenario::cluster::{Cluster, HttpRequest};
use serde_json::{Value, json};

use crate::config::Overrides;

const TYPES: [&str; 4] = ["order.order.*", "payment.attempt.*", "payment.refund.*", "inventory.stock.reserved"];
const STAFF: [&str; 2] = ["ada@example.com", "bo@example.com"];
/// Maximum time until a new cluster accepts a write.
const SUBSCRIBE_MAX: Duration = Duration::from_secs(60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Time without any arrival after which a missing message counts as lost. It outlasts a call's timeout
/// and the first pauses after failures.
const SILENCE_MAX: Duration = Duration::from_secs(45);
/// Maximum time to wait for messages, even if others keep arriving.
const WAIT_MAX: Duration = Duration::from_secs(600);
const POLL: Duration = Duration::from_millis(500);

pub struct Receivers {
    pub webhook: FakeReceiver,
    pub mail: FakeMailServer,
    /// The bodies that the webhook's receiver has accepted.
    pub bodies: Vec<String>,
    /// Texts that are replaced in the bodies, because the feed was read with the same replacements.
    pub renamed: &'static [(&'static str, &'static str)],
    /// The id of each mail's notification, and its recipient.
    pub mails: Vec<(String, String)>,
}

impl Receivers {
    /// Returns the configuration with which nodes may call them. Releases below feature level 8 reject it.
    pub fn overrides() -> Overrides {
        Overrides::none().set("webhooks", "private_networks", "allow").set("notifications", "private_networks", "allow")
    }

    /// Listens on an address of this machine.
    pub fn start(host: Ipv4Addr) -> Receivers {
        let webhook = FakeReceiver::start(host, ReceiverMode::Accepting);
        let mail = FakeMailServer::start_on(host, MailSecurity::None);
        Receivers { webhook, mail, bodies: Vec::new(), renamed: &[], mails: Vec::new() }
    }

    /// Returns the path below `/api/v2` and the body of the requests that create the webhook and the channel.
    pub fn subscriptions(&self) -> [(&'static str, Value); 2] {
        let channel = json!({
            "service": "SMTP", "name": "Mail", "scenes": [c15_notifications::SCENE],
            "staff_recipients": STAFF, "settings": self.mail.plain_settings(),
        });
        [("/webhooks", json!({"url": self.webhook.url(), "types": TYPES})), ("/notification-channels", channel)]
    }

    /// Creates the webhook and the channel in a cluster that is starting.
    ///
    /// # Errors
    /// The last response, if one of them is not created in time.
    pub async fn subscribe(&self, cluster: &dyn Cluster) -> Result<(), String> {
        for (path, body) in self.subscriptions() {
            create_first(cluster, path, &body).await?;
        }
        Ok(())
    }

    /// Takes what the servers have received, and returns whether there was something.
    pub fn collect(&mut self) -> bool {
        let before = self.bodies.len() + self.mails.len();
        for body in self.webhook.take_accepted() {
            self.bodies.push(self.renamed.iter().fold(body, |body, &(from, to)| body.replace(from, to)));
        }
        while let Ok(mail) = self.mail.mails.try_recv() {
            let id = mail.headers.get("message-id").and_then(|header| header.split(['<', '@']).nth(1));
            self.mails.push((id.unwrap_or_default().to_owned(), mail.recipient));
        }
        self.bodies.len() + self.mails.len() > before
    }

    /// Waits until the messages of a feed have arrived or no more come, and judges them.
    pub async fn judge(&mut self, feed: &[FeedEvent]) -> [Checked; 2] {
        let (began, mut last_arrival) = (Instant::now(), Instant::now());
        loop {
            tokio::time::sleep(POLL).await;
            let is_late = began.elapsed() > WAIT_MAX;
            if self.collect() && !is_late {
                last_arrival = Instant::now();
                continue;
            }
            let verdicts =
                [c14_webhooks::check(feed, &TYPES, &self.bodies), c15_notifications::check(feed, &STAFF, &self.mails)];
            if verdicts.iter().all(|one| one.findings.is_empty()) || is_late || last_arrival.elapsed() > SILENCE_MAX {
                return verdicts;
            }
        }
    }
}

/// Creates the first resource of a collection in a cluster that is starting, and returns it.
pub(crate) async fn create_first(cluster: &dyn Cluster, path: &str, body: &Value) -> Result<Value, String> {
    let until = Instant::now() + SUBSCRIBE_MAX;
    let headers = vec![
        ("authorization".to_owned(), format!("Bearer {}", cluster.keys().0)),
        ("content-type".to_owned(), "application/json".to_owned()),
        ("idempotency-key".to_owned(), format!("first-of-{}", &path[1..])),
    ];
    let path = format!("/api/v2{path}");
    let request = HttpRequest { method: http::Method::POST, path, headers, body: body.to_string().into() };
    loop {
        match cluster.send(1, request.clone(), REQUEST_TIMEOUT).await {
            Ok(response) if response.status == 201 => {
                return serde_json::from_slice(&response.body).map_err(|error| error.to_string());
            }
            other if Instant::now() > until => return Err(format!("{}: {other:?}", request.path)),
            _ => tokio::time::sleep(POLL).await,
        }
    }
}
