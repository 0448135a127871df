//! A server to which events are sent.
//!
//! Deliveries do not change this document. Their position is a [`agora_domain::feed_cursor::FeedCursor`].

use agora_domain::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, ListKey, ListLimit, RefusalCode},
    people::{AuditTopic, Permission, Permissions},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::response::text::Trace;

/// Maximum number of webhooks in a shop. The leader reads the feed for each.
pub const WEBHOOKS_MAX: usize = 50;
/// Maximum number of event types and patterns of a webhook or a sink.
pub const TYPES_MAX: usize = 50;
/// The largest whole number that JavaScript represents exactly.
pub const INDEX_MAX: i64 = (1 << 53) - 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Webhook {
    pub name: Option<String>,
    /// Where the messages are posted. Redirects are not followed.
    pub url: String,
    /// Event types, prefixes such as `order.*`, or `*`.
    pub types: Vec<String>,
    /// A person has stopped one that is `PAUSED`, and the shop one that is `DISABLED`. Both can continue where
    /// they stopped.
    pub status: WebhookStatus,
    /// Why the shop has disabled it.
    pub disabled_reason: Option<WebhookFault>,
    /// Set when nothing has succeeded for 15 minutes: the time of the first failure.
    pub failing_since: Option<Timestamp>,
    /// It receives only the events that these allow. Default: all read permissions of its creator.
    pub permissions: Vec<Permission>,
    /// The member of staff or the key that has set its address or resumed it, or `shop`. It is disabled when
    /// that client loses its permissions.
    pub managed_by: String,
    /// The history in which it may send.
    #[schemars(with = "Trace")]
    pub lineage: String,
    /// Whether `cluster.history.changed` has yet to be delivered.
    pub announces_restore: bool,
    /// Log index after which its events begin. A `PATCH` moves it past those that were handled.
    ///
    /// The cursor can be far behind them, and the next leader would find old events of new types there.
    pub start_index: u64,
    /// The replay in progress.
    pub replay: Option<WebhookReplay>,
    /// Encrypted with the secret of the nodes, like the next field.
    pub sealed_secret: String,
    pub sealed_previous_secret: Option<String>,
    /// Until when messages are also signed with the previous secret.
    pub previous_secret_expires_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum WebhookStatus {
    Active,
    /// Stopped by a person.
    Paused,
    /// Stopped by the shop.
    Disabled,
}

/// The reason why the shop disables a webhook.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum WebhookFault {
    Failing,
    /// The receiver has answered 410.
    Gone,
    Restored,
    /// The client in `managed_by` no longer has its permissions.
    AccessLost,
    SecretUnreadable,
}

/// A range of log entries, with both ends, whose events are sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookReplay {
    /// The first log index whose events are sent.
    pub from_index: u64,
    /// The last one.
    pub to_index: u64,
    /// Tells replays apart, and has no order. From 1 to 2^53 - 1.
    pub number: u64,
}

/// The fields that a request changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookChange {
    pub name: Option<String>,
    pub url: Option<String>,
    pub types: Option<Vec<String>>,
    pub status: Option<WebhookStatus>,
    /// Log index up to which the webhook has handled all events, or 0.
    pub delivered_index: u64,
    /// The client. It manages the webhook if the address changes.
    pub by: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookAction {
    Change(WebhookChange),
    RotateSecret { sealed_secret: String, previous_expires_at: Timestamp },
    Resume { lineage: String, by: String },
    StartReplay(WebhookReplay),
    FinishReplay { number: u64 },
    FinishAnnouncement,
    Fail { since: Timestamp },
    Recover,
    Disable(WebhookFault),
}

impl Webhook {
    /// The list of the webhooks that are failing or disabled.
    pub const IN_TROUBLE: ListKey = ListKey { list: 1, value: 0 };

    /// Whether a client with these permissions may read all that the webhook receives. No other one
    /// may see or change it.
    pub fn is_within(&self, granted: Permissions) -> bool {
        granted.include(Permissions::of(&self.permissions))
    }

    fn set_status(&mut self, status: WebhookStatus) {
        if status != self.status {
            (self.status, self.disabled_reason, self.failing_since) = (status, None, None);
        }
    }

    fn change(&mut self, change: WebhookChange) -> Result<(), CodedRefusal> {
        if let Some(status) = change.status {
            if self.status == WebhookStatus::Disabled {
                let details = json!({"status": self.status, "disabled_reason": self.disabled_reason});
                let detail = "the webhook is disabled: resume it";
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details));
            }
            self.set_status(status);
        }
        if let Some(url) = change.url.filter(|url| *url != self.url) {
            (self.url, self.managed_by, self.failing_since) = (url, change.by, None);
        }
        self.start_index = self.start_index.max(change.delivered_index);
        self.name = change.name.or(self.name.take());
        if let Some(types) = change.types {
            self.types = types;
        }
        Ok(())
    }
}

impl DocumentBody for Webhook {
    const KIND: DocumentKind = DocumentKind {
        number: 52,
        name: "webhook",
        id_prefix: "whk_",
        event_prefix: "shop.webhook",
        event_verbs: &[
            "created",
            "changed",
            "secret_rotated",
            "resumed",
            "replay_started",
            "replay_finished",
            "failing",
            "recovered",
            "disabled",
            "deleted",
        ],
        read_permission: Permission::WebhooksRead,
        audit_topic: AuditTopic::Access,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["sealed_secret", "sealed_previous_secret"];
    const ENCRYPTED: &'static [&'static str] = &["/sealed_secret", "/sealed_previous_secret"];
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of webhooks", WEBHOOKS_MAX));
    type Action = WebhookAction;

    fn perform(mut self, action: WebhookAction) -> Result<(Self, &'static str), CodedRefusal> {
        let verb = match action {
            WebhookAction::Change(change) => {
                self.change(change)?;
                "changed"
            }
            WebhookAction::RotateSecret { sealed_secret, previous_expires_at } => {
                self.sealed_previous_secret = Some(std::mem::replace(&mut self.sealed_secret, sealed_secret));
                self.previous_secret_expires_at = Some(previous_expires_at);
                "secret_rotated"
            }
            WebhookAction::Resume { lineage, by } => {
                self.announces_restore |= lineage != self.lineage;
                (self.lineage, self.managed_by) = (lineage, by);
                self.set_status(WebhookStatus::Active);
                "resumed"
            }
            WebhookAction::StartReplay(replay) => {
                self.replay = Some(replay);
                "replay_started"
            }
            WebhookAction::FinishReplay { number } => {
                self.replay = self.replay.filter(|replay| replay.number != number);
                "replay_finished"
            }
            WebhookAction::FinishAnnouncement => {
                self.announces_restore = false;
                "changed"
            }
            WebhookAction::Fail { since } => {
                self.failing_since = Some(since);
                "failing"
            }
            WebhookAction::Recover => {
                self.failing_since = None;
                "recovered"
            }
            WebhookAction::Disable(fault) => {
                (self.status, self.disabled_reason) = (WebhookStatus::Disabled, Some(fault));
                "disabled"
            }
        };
        Ok((self, verb))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let is_in_trouble = self.status == WebhookStatus::Disabled || self.failing_since.is_some();
        [ListKey::ALL].into_iter().chain(is_in_trouble.then_some(Self::IN_TROUBLE)).collect()
    }
}
