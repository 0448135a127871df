//! One message on one channel: the task to send it, its line in the log, or its place in an inbox.
//!
//! It names what the message is about. The text and its links are made when they are needed, because
//! the feed keeps every content for good.

use agora_domain::{
    calls::{CallAttempts, ERROR_CHARS_MAX},
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, DocumentRequest, Due, ListKey, PersonalData,
    },
    id::{AccountId, OrderId, PrefixedId, Uid},
    json_text::optional_id,
    messages::{Medium, MessageFault},
    people::{AuditTopic, Permission, Staff},
    shop::ShopLanguage,
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    channel::NotificationChannel,
    scene::{Audience, MESSAGE_ADDITIONS, Scene},
};

/// Time for which a notification is kept, in milliseconds.
const KEPT_MS: i64 = 30 * DAY_MS;

const BY_STATUS: u8 = 1;
const BY_SCENE: u8 = 2;
const BY_ORDER: u8 = 3;
const BY_CUSTOMER: u8 = 4;
const BY_INBOX: u8 = 5;
const BY_WAITING_CHANNEL: u8 = 6;
const BY_ALERT: u8 = 7;
const BY_BALANCE: u8 = 8;
const BY_HOLD: u8 = 9;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum NotificationStatus {
    Pending,
    Sent,
    /// The service has refused it for good.
    Failed,
    /// All retries have failed.
    DeadLetter,
    /// The shop has decided not to send it.
    Dropped,
}

impl NotificationStatus {
    pub const ALL: [Self; 5] = [Self::Pending, Self::Sent, Self::Failed, Self::DeadLetter, Self::Dropped];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "PENDING",
            Self::Sent => "SENT",
            Self::Failed => "FAILED",
            Self::DeadLetter => "DEAD_LETTER",
            Self::Dropped => "DROPPED",
        }
    }

    pub fn list(self) -> ListKey {
        ListKey { list: BY_STATUS, value: self as u128 }
    }
}

/// What an `ops.alert` reports. The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum OpsProblem {
    /// The call for a payment, a refund or a shipment is no longer repeated.
    DeadLetter,
    ImportFailed,
    ReconciliationFailed,
    WebhookFailing,
    WebhookDisabled,
    /// A message of a channel keeps failing.
    ChannelFailing,
    /// Only numbers that have an account still get a code for signing in today.
    SmsCodesLow,
    SmsCodesExhausted,
    SinkFailing,
    SinkDisabled,
    SalesDropped,
    BooksDiffer,
    BooksCheckFailed,
    CertificateFailing,
    ReportExportFailing,
    /// A consumer's withdrawal waits for staff.
    RevocationOpen,
    EnquiryOpen,
}

impl OpsProblem {
    /// Returns the permission of those who can look into it.
    pub fn permission(self) -> Permission {
        match self {
            Self::DeadLetter | Self::ReconciliationFailed => Permission::PaymentsRead,
            Self::BooksDiffer | Self::BooksCheckFailed => Permission::PaymentsRead,
            Self::EnquiryOpen => Permission::CustomersRead,
            Self::CertificateFailing => Permission::ClusterRead,
            Self::ImportFailed => Permission::CatalogWrite,
            Self::WebhookFailing
            | Self::WebhookDisabled
            | Self::SinkFailing
            | Self::SinkDisabled
            | Self::ReportExportFailing => Permission::WebhooksRead,
            Self::ChannelFailing | Self::SmsCodesLow | Self::SmsCodesExhausted => Permission::NotificationsRead,
            Self::SalesDropped | Self::RevocationOpen => Permission::OrdersRead,
        }
    }
}

/// The person to whom a message about an account goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Addressee {
    Customer(AccountId),
    Staff(Uid),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Notification {
    /// The occasion of the message.
    pub scene: Scene,
    /// The way in which it is delivered.
    pub medium: Medium,
    /// `FAILED` if the service has refused it, `DEAD_LETTER` if all retries have failed, `DROPPED` if the shop
    /// has decided not to send it.
    pub status: NotificationStatus,
    /// Null until it is sent, if any channel of its medium may send it.
    pub channel_id: Option<String>,
    /// The customer who receives it. Messages to staff have none.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    pub staff_id: Option<DocumentId<Staff>>,
    /// Replaces the recipient's own address.
    pub address: Option<String>,
    /// Null for the language that the recipient has when it is sent.
    pub language: Option<ShopLanguage>,
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The version of the order that the message describes.
    pub order_version: Option<u64>,
    /// Id of what else it is about, such as a refund or a stock alert.
    pub about_id: Option<String>,
    /// What a later change of that object must not alter, such as the status of a case.
    pub detail: Option<String>,
    /// The kind of problem that an alert reports.
    pub problem: Option<OpsProblem>,
    /// Id of the event that it announces.
    pub event_id: Option<String>,
    /// The message of which it is a copy.
    pub resend_of: Option<DocumentId<Notification>>,
    /// The history of the cluster in which it was created. A later one sends it only if it was not due before.
    pub lineage: String,
    /// The time of its first attempt.
    pub send_at: Timestamp,
    pub calls: CallAttempts,
    /// The service's receipt, or the reason why it was not sent.
    pub result: Option<String>,
    /// The reason why it was not sent, if the shop has a code for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<MessageFault>,
    /// No other notification may have the same, which limits how often one can be requested.
    pub code: Option<String>,
}

/// Each has no effect unless the notification is pending.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NotificationAction {
    Sent {
        channel_id: String,
        address: Option<String>,
        language: ShopLanguage,
        receipt: String,
    },
    Refused {
        reason: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fault: Option<MessageFault>,
    },
    Dropped {
        reason: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fault: Option<MessageFault>,
    },
    Failed {
        id: DocumentId<Notification>,
        error: String,
        now_ms: i64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fault: Option<MessageFault>,
    },
}

impl Notification {
    /// The lane of the e-mails that somebody waits for, so that no other e-mail delays them.
    pub const ACCOUNT_LANE: u16 = 28;
    /// The pending messages that have no call yet, because a restore has paused their channel.
    pub const HELD: ListKey = ListKey { list: BY_HOLD, value: 0 };

    /// Returns a message without recipient and subject. An inbox has it at once.
    pub fn new(scene: Scene, medium: Medium, lineage: u128, send_ms: i64) -> Self {
        let (status, calls) = match medium.lane() {
            Some(_) => (NotificationStatus::Pending, CallAttempts::at(send_ms)),
            None => (NotificationStatus::Sent, CallAttempts::default()),
        };
        Self {
            scene,
            medium,
            status,
            channel_id: None,
            customer_id: None,
            staff_id: None,
            address: None,
            language: None,
            order_id: None,
            order_version: None,
            about_id: None,
            detail: None,
            problem: None,
            event_id: None,
            resend_of: None,
            lineage: NotificationChannel::lineage_text(lineage),
            send_at: Timestamp::clamped(send_ms),
            calls,
            result: None,
            fault: None,
            code: None,
        }
    }

    /// Returns the e-mail of a scene of [`super::Audience::Mailbox`]. The caller may then set
    /// [`Self::address`], [`Self::code`], [`Self::order_id`], [`Self::detail`] and [`Self::language`].
    pub fn to_mailbox(scene: Scene, to: Addressee, lineage: u128, now_ms: i64) -> Self {
        let message = Self::new(scene, Medium::Email, lineage, now_ms);
        match to {
            Addressee::Customer(id) => Self { customer_id: Some(id), ..message },
            Addressee::Staff(id) => Self { staff_id: Some(id.into()), ..message },
        }
    }

    /// Makes this an `ops.alert` about the object with this id.
    #[must_use]
    pub fn alerting(self, problem: OpsProblem, about_id: String) -> Self {
        Self { scene: Scene::OpsAlert, problem: Some(problem), about_id: Some(about_id), ..self }
    }

    /// Returns the request that stores it.
    pub fn create(&self) -> DocumentRequest {
        DocumentRequest::create(self)
    }

    pub fn is_of_lineage(&self, lineage: u128) -> bool {
        self.lineage == NotificationChannel::lineage_text(lineage)
    }

    /// Whether it has waited for so long that it would only confuse its recipient.
    pub fn is_late(&self, now_ms: i64) -> bool {
        now_ms - self.send_at.ms() > DAY_MS
    }

    pub fn of_scene(scene: Scene) -> ListKey {
        named_list(BY_SCENE, scene.as_str())
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn of_customer(customer: AccountId) -> ListKey {
        ListKey { list: BY_CUSTOMER, value: customer.0.0 }
    }

    pub fn customer_inbox(customer: AccountId) -> ListKey {
        ListKey { list: BY_INBOX, value: customer.0.0 }
    }

    /// Returns the part of the staff's inbox that needs a permission.
    pub fn staff_inbox(permission: Permission) -> ListKey {
        named_list(BY_INBOX, permission.as_str())
    }

    /// Returns the list of the messages to staff that a channel has still to send.
    pub fn waiting_in(channel_id: &str) -> ListKey {
        named_list(BY_WAITING_CHANNEL, channel_id)
    }

    /// Returns the list of the alerts about one problem of one object.
    pub fn alerts_about(problem: OpsProblem, about_id: &str) -> ListKey {
        named_list(BY_ALERT, &format!("{}:{about_id}", problem as u8))
    }

    /// Returns the list of the messages about the commissions that have reached one balance.
    pub fn credits_to(balance_id: &str) -> ListKey {
        named_list(BY_BALANCE, balance_id)
    }

    /// Returns the permission that shows a message to staff, or `None` for any other message.
    pub fn staff_permission(&self) -> Option<Permission> {
        match self.scene {
            Scene::OrderNew | Scene::OrderChanged | Scene::AftersaleRequested | Scene::AutomationStaff => {
                Some(Permission::OrdersRead)
            }
            Scene::StockLow => Some(Permission::StockRead),
            Scene::DisputeOpened => Some(Permission::PaymentsRead),
            Scene::WithdrawalRequested => Some(Permission::WithdrawalsApprove),
            Scene::AgentApplied => Some(Permission::AgentsRead),
            _ => self.problem.map(OpsProblem::permission),
        }
    }

    fn lane(&self) -> Option<u16> {
        // Customers are invited, and gift cards imported, by the thousand.
        let is_bulk = (self.scene == Scene::Invitation && self.customer_id.is_some())
            || (self.scene == Scene::GiftCardIssued && self.order_id.is_none());
        if self.scene.audience() == Audience::Mailbox && !is_bulk && !self.scene.is_advertising() {
            Some(Self::ACCOUNT_LANE)
        } else {
            self.medium.lane()
        }
    }

    fn ended(self, status: NotificationStatus, result: &str, fault: Option<MessageFault>) -> Self {
        let result = Some(result.chars().take(ERROR_CHARS_MAX).collect());
        Self { status, result, fault, calls: CallAttempts { next_at: None, ..self.calls }, ..self }
    }
}

impl NotificationAction {
    /// Returns the request that performs it on a notification.
    pub fn on(&self, id: Uid) -> DocumentRequest {
        DocumentRequest::perform::<Notification>(id, self)
    }
}

fn named_list(list: u8, name: &str) -> ListKey {
    ListKey { list, value: Uid::hash_of(name.as_bytes()).0 }
}

impl DocumentBody for Notification {
    const KIND: DocumentKind = DocumentKind {
        number: 54,
        name: "notification",
        id_prefix: "ntf_",
        event_prefix: "notifications.notification",
        event_verbs: &["created", "sent", "delayed", "failed", "dropped", "deleted"],
        read_permission: Permission::NotificationsRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: MESSAGE_ADDITIONS,
        personal_data: Some(&PersonalData {
            owners: "customer_id staff_id",
            email: Some("address"),
            is_removed: true,
            nulls: "address detail result code calls/last_error",
            ..PersonalData::EMPTY
        }),
    };
    const IS_BOOKKEEPING: bool = true;
    /// A service's response can repeat the address.
    const SECRETS: &'static [&'static str] = &["address", "code", "detail", "calls", "result"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NotificationAction;

    fn perform(self, action: NotificationAction) -> Result<(Self, &'static str), CodedRefusal> {
        if self.status != NotificationStatus::Pending {
            return Ok((self, "sent"));
        }
        Ok(match action {
            NotificationAction::Sent { channel_id, address, language, receipt } => {
                let sent = self.ended(NotificationStatus::Sent, &receipt, None);
                (Self { channel_id: Some(channel_id), address, language: Some(language), ..sent }, "sent")
            }
            NotificationAction::Refused { reason, fault } => {
                (self.ended(NotificationStatus::Failed, &reason, fault), "failed")
            }
            NotificationAction::Dropped { reason, fault } => {
                (self.ended(NotificationStatus::Dropped, &reason, fault), "dropped")
            }
            NotificationAction::Failed { id, error, now_ms, fault } => {
                let next = Self { calls: self.calls.failed(&error, now_ms, id.uid()), fault, ..self };
                if next.calls.is_dead() {
                    (next.ended(NotificationStatus::DeadLetter, &error, fault), "failed")
                } else {
                    (next, "delayed")
                }
            }
        })
    }

    fn due(&self) -> Option<Due> {
        let call = self.lane().and_then(|lane| self.calls.due(lane));
        Some(call.unwrap_or(Due::timer(self.send_at.ms() + KEPT_MS)))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, self.status.list(), Self::of_scene(self.scene)];
        keys.extend(self.order_id.map(Self::of_order));
        keys.extend(self.customer_id.map(Self::of_customer));
        keys.extend(self.problem.zip(self.about_id.as_deref()).map(|(problem, id)| Self::alerts_about(problem, id)));
        if self.scene == Scene::CommissionCredited && self.resend_of.is_none() {
            keys.extend(self.about_id.as_deref().map(Self::credits_to));
        }
        if self.status == NotificationStatus::Pending && self.calls.next_at.is_none() {
            keys.push(Self::HELD);
        } else if self.medium == Medium::Inbox {
            keys.extend(self.customer_id.map(Self::customer_inbox));
            keys.extend(self.staff_permission().map(Self::staff_inbox));
        } else if self.status == NotificationStatus::Pending && self.staff_permission().is_some() {
            keys.extend(self.channel_id.as_deref().map(Self::waiting_in));
        }
        keys
    }

    fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use agora_domain::calls::FAILURES_MAX;

    fn pending() -> Notification {
        Notification::to_mailbox(Scene::OrderLink, Addressee::Customer(AccountId(Uid(1))), 7, 1_000)
    }

    #[test]
    fn a_message_is_retried_until_it_is_a_dead_letter_and_removed_after_30_days() {
        let mut message = pending();
        for _ in 0..FAILURES_MAX {
            assert_eq!(message.due().map(|due| due.lane), Some(Notification::ACCOUNT_LANE));
            let failed =
                NotificationAction::Failed { id: Uid(2).into(), error: "busy".into(), now_ms: 1_000, fault: None };
            message = message.perform(failed).unwrap().0;
        }
        assert_eq!(message.status, NotificationStatus::DeadLetter);
        assert_eq!(message.due(), Some(Due::timer(1_000 + 30 * DAY_MS)));
        let late = NotificationAction::Dropped { reason: "late".into(), fault: Some(MessageFault::Late) };
        assert_eq!(message.clone().perform(late).unwrap().0, message);
    }

    #[test]
    fn a_reset_waits_neither_behind_orders_nor_behind_invited_customers() {
        let lane = |scene| Notification { scene, ..pending() }.due().map(|due| due.lane);
        assert_eq!(lane(Scene::PasswordReset), Some(Notification::ACCOUNT_LANE));
        assert_eq!([Scene::OrderPaid, Scene::Invitation].map(lane), [Medium::Email.lane(); 2]);

        let imported = Notification { scene: Scene::GiftCardIssued, order_id: None, ..pending() };
        assert_eq!(imported.due().map(|due| due.lane), Medium::Email.lane());
    }

    #[test]
    fn a_message_belongs_to_one_history_and_one_day() {
        assert!(pending().is_of_lineage(7) && !pending().is_of_lineage(8));
        assert!(!pending().is_late(1_000 + DAY_MS) && pending().is_late(1_001 + DAY_MS));
    }
}
