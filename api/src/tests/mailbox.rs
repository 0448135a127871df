//! A mail server on loopback, and the channel that sends to it.

use std::time::Duration;

pub use agora_fake_providers::Mail;
use agora_fake_providers::{FakeMailServer, MailSecurity};
use serde_json::{Value, json};

use super::{Bench, post};
use crate::{ApiConfig, NotificationsConfig};

/// Receives the scenes for staff.
pub const STAFF_ADDRESS: &str = "staff@example.com";

pub struct Mailbox {
    pub server: FakeMailServer,
}

impl Mailbox {
    pub fn start() -> Self {
        Self { server: FakeMailServer::start(MailSecurity::None) }
    }

    /// Returns the configuration of a node that may reach it.
    pub fn config() -> ApiConfig {
        let notifications = NotificationsConfig { private_networks: true, preview: true };
        // A registration waits for a thread of low priority, which a busy machine hardly runs.
        ApiConfig { request_timeout_ms: 120_000, notifications, ..ApiConfig::default() }
    }

    /// Returns the body that creates its channel, for all scenes.
    pub fn channel(&self) -> Value {
        let settings = json!({
            "host": "127.0.0.1", "port": self.server.port.to_string(), "security": "NONE",
            "username": "shop", "password": FakeMailServer::PASSWORD, "from_address": "shop@example.com",
        });
        json!({"service": "SMTP", "name": "Mail", "staff_recipients": [STAFF_ADDRESS], "settings": settings})
    }

    /// Creates its channel, and returns it.
    pub async fn connect(&self, bench: &Bench) -> Value {
        bench.write(post("/api/v2/notification-channels", self.channel())).await.expect(201)
    }

    /// Waits for a mail. The clock of the test must not be paused.
    pub async fn next_mail(&mut self) -> Mail {
        let received = tokio::time::timeout(Duration::from_secs(30), self.server.mails.recv()).await;
        received.expect("no mail has arrived").expect("the server runs")
    }
}
