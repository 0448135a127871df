//! A broker or a bucket to which events are sent in batches.
//!
//! Deliveries do not change this document. Their position is a [`agora_domain::feed_cursor::FeedCursor`].

use agora_domain::{
    ErrorText,
    bucket::{BucketTarget, check_word},
    check::{Check, CheckedRule},
    command::NAME_CHARS_MAX,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, ListKey, ListLimit},
    form,
    people::{AuditTopic, Permission},
    time::Timestamp,
    webhooks::{KafkaAuth, KafkaTarget, NatsAuth, NatsTarget, SERVERS_MAX, host_and_port},
};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::webhook::{INDEX_MAX, TYPES_MAX, WebhookFault, WebhookStatus};
use crate::response::text::Trace;

/// Exactly one of `nats`, `kafka` and `s3` is present. The fields after `from_index` are set by the shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct Sink {
    #[schemars(transform = form::name)]
    pub name: String,
    /// Event types, prefixes such as `order.*`, or `*`.
    #[schemars(length(min = 1, max = TYPES_MAX), transform = form::preset(["*"]), transform = form::example("order.*"))]
    pub types: Vec<String>,
    /// A person has stopped one that is `PAUSED`, and the shop one that is `DISABLED`. Both can continue where
    /// they stopped.
    #[schemars(schema_with = "status_schema", transform = form::preset("ACTIVE"))]
    pub status: WebhookStatus,
    /// A stream of NATS JetStream. A sink has exactly one of `nats`, `kafka` and `s3`.
    pub nats: Option<NatsTarget>,
    /// A topic of Kafka.
    pub kafka: Option<KafkaTarget>,
    /// A bucket with the interface of Amazon S3, which receives files of NDJSON.
    pub s3: Option<BucketTarget>,
    /// Minimum interval between the files of a bucket, unless they are full. Brokers ignore it.
    #[schemars(range(min = 1, max = 3_600), transform = form::preset(60))]
    pub batch_seconds: u64,
    /// The password, token, credentials or key. It is never returned, and needed again for other servers.
    ///
    /// It is stored encrypted with the secret of the nodes.
    #[schemars(transform = form::example("the password"))]
    pub secret: Option<String>,
    /// It receives only the events that these allow. Default: all read permissions of its creator.
    #[serde(default)]
    #[schemars(transform = form::fixed, transform = form::optional)]
    pub permissions: Vec<Permission>,
    /// The first log index whose events are sent; 1 for the whole history. Default: the next one.
    #[serde(default)]
    #[schemars(range(min = 1, max = INDEX_MAX), transform = form::fixed, transform = form::optional)]
    pub from_index: u64,
    /// The member of staff or the key that has set its target or resumed it, or `shop`. It is disabled when
    /// that client loses its permissions.
    #[serde(default)]
    #[schemars(skip_deserializing)]
    pub managed_by: String,
    /// The history in which it may send.
    #[serde(default)]
    #[schemars(skip_deserializing, with = "Trace")]
    pub lineage: String,
    /// Whether `cluster.history.changed` has yet to be delivered.
    #[serde(default)]
    #[schemars(skip_deserializing)]
    pub announces_restore: bool,
    /// Why the shop has disabled it. An outage is never a reason.
    #[schemars(skip_deserializing, transform = form::choice(&["RESTORED", "ACCESS_LOST", "SECRET_UNREADABLE"]))]
    pub disabled_reason: Option<WebhookFault>,
    /// Set when nothing has succeeded for 15 minutes: the time of the first failure.
    #[schemars(skip_deserializing)]
    pub failing_since: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SinkAction {
    Resume { lineage: String, by: String },
    FinishAnnouncement,
    Fail { since: Timestamp },
    Recover,
    Disable(WebhookFault),
}

impl Sink {
    /// Maximum number of sinks in a shop. The leader reads the feed for each.
    pub const SINKS_MAX: usize = 20;

    /// Whether the secret goes to the same servers in the same way.
    pub fn has_servers_of(&self, other: &Self) -> bool {
        let servers = |sink: &Self| {
            (
                sink.nats.as_ref().map(|nats| (nats.servers.clone(), nats.tls, nats.auth)),
                sink.kafka.as_ref().map(|kafka| (kafka.servers.clone(), kafka.tls, kafka.auth)),
                sink.s3.as_ref().map(|s3| s3.endpoint.clone()),
            )
        };
        servers(self) == servers(other)
    }

    /// Returns `self` with the fields that the shop has set in `before`. The client `by` manages the sink
    /// if it has changed the target.
    pub fn following(self, before: Self, by: String) -> Self {
        let is_moved = (&self.nats, &self.kafka, &self.s3) != (&before.nats, &before.kafka, &before.s3);
        Self {
            managed_by: if is_moved { by } else { before.managed_by },
            failing_since: before.failing_since.filter(|_| self.status == before.status),
            lineage: before.lineage,
            announces_restore: before.announces_restore,
            disabled_reason: before.disabled_reason,
            ..self
        }
    }
}

/// A client cannot disable a sink.
fn status_schema(generator: &mut SchemaGenerator) -> Schema {
    if generator.contract().is_serialize() {
        return WebhookStatus::json_schema(generator);
    }
    json_schema!({"type": "string", "enum": [WebhookStatus::Active, WebhookStatus::Paused]})
}

fn check_broker(check: &mut Check, at: &str, servers: &[String], username: Option<&str>, needs_username: bool) {
    if !(1..=SERVERS_MAX).contains(&servers.len()) {
        let message = ErrorText::new("must have 1 to {max} items").with("max", SERVERS_MAX);
        check.wrong(format_args!("{at}/servers"), "WRONG_LENGTH", message);
    }
    for (row, server) in servers.iter().enumerate() {
        let message = "must be a host and a port, such as broker.example.com:9092";
        check.require(host_and_port(server).is_some(), format_args!("{at}/servers/{row}"), message);
    }
    match username {
        Some(username) => check.line(format_args!("{at}/username"), username, NAME_CHARS_MAX),
        None if needs_username => check.wrong(format_args!("{at}/username"), "REQUIRED", "is required"),
        None => {}
    }
}

impl CheckedRule for Sink {
    fn check_rules(&self, check: &mut Check) {
        check.line("/name", &self.name, NAME_CHARS_MAX);
        let targets = [self.nats.is_some(), self.kafka.is_some(), self.s3.is_some()];
        let has_one = targets.into_iter().filter(|is_given| *is_given).count() == 1;
        check.require(has_one, "", "must have exactly one of nats, kafka and s3");
        let mut needs_secret = self.s3.is_some();
        if let Some(nats) = &self.nats {
            check_broker(check, "/nats", &nats.servers, nats.username.as_deref(), nats.auth == NatsAuth::Password);
            // An empty token is invalid, and `$` begins the subjects of the server itself.
            for token in nats.subject_prefix.splitn(4, '.') {
                check_word(check, "/nats/subject_prefix", token, "-_");
            }
            needs_secret |= nats.auth != NatsAuth::None;
        }
        if let Some(kafka) = &self.kafka {
            let signs_in = kafka.auth != KafkaAuth::None;
            check_broker(check, "/kafka", &kafka.servers, kafka.username.as_deref(), signs_in);
            check_word(check, "/kafka/topic", &kafka.topic, "-._");
            needs_secret |= signs_in;
        }
        if let Some(s3) = &self.s3 {
            s3.check("/s3", check);
        }
        if needs_secret && self.secret.is_none() {
            check.wrong("/secret", "REQUIRED", "is required");
        }
    }
}

impl DocumentBody for Sink {
    const KIND: DocumentKind = DocumentKind {
        number: 93,
        name: "sink",
        id_prefix: "snk_",
        event_prefix: "shop.sink",
        event_verbs: &["created", "changed", "resumed", "failing", "recovered", "disabled", "deleted"],
        read_permission: Permission::WebhooksRead,
        audit_topic: AuditTopic::Access,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["secret"];
    const ENCRYPTED: &'static [&'static str] = &["/secret"];
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of sinks", Self::SINKS_MAX));
    type Action = SinkAction;

    fn perform(mut self, action: SinkAction) -> Result<(Self, &'static str), CodedRefusal> {
        let verb = match action {
            SinkAction::Resume { lineage, by } => {
                self.announces_restore |= lineage != self.lineage;
                (self.lineage, self.managed_by) = (lineage, by);
                self.failing_since = self.failing_since.filter(|_| self.status == WebhookStatus::Active);
                (self.status, self.disabled_reason) = (WebhookStatus::Active, None);
                "resumed"
            }
            SinkAction::FinishAnnouncement => {
                self.announces_restore = false;
                "changed"
            }
            SinkAction::Fail { since } => {
                self.failing_since = Some(since);
                "failing"
            }
            SinkAction::Recover => {
                self.failing_since = None;
                "recovered"
            }
            SinkAction::Disable(fault) => {
                (self.status, self.disabled_reason) = (WebhookStatus::Disabled, Some(fault));
                "disabled"
            }
        };
        Ok((self, verb))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL]
    }
}
