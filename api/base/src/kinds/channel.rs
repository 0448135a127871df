//! The merchant's account at a service that delivers messages, and the scenes that it carries.
//!
//! Invariant: a medium that reaches buyers has at most one active channel.

use std::collections::BTreeMap;

use agora_domain::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, GUARDS_LEVEL, ListLimit, TERMS_LEVEL},
    messages::{ChannelService, Medium},
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::scene::{Audience, Scene};
use crate::response::text::Trace;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NotificationChannel {
    /// How messages reach their recipient. It follows from `service`, except that `PREVIEW` can also be for `SMS`.
    #[schemars(with = "String", extend("enum" = Medium::OF_CHANNELS))]
    pub medium: Medium,
    /// Who delivers the messages. `WEBHOOK` is your own gateway for SMS, and `PREVIEW` sends nothing.
    pub service: ChannelService,
    pub name: String,
    pub status: ChannelStatus,
    /// The history of the shop in which it was created or last resumed.
    #[schemars(with = "Trace")]
    pub lineage: String,
    /// The scenes for buyers and staff that it sends. A new channel has all that its medium reaches. E-mail
    /// always sends those about access to accounts and orders.
    ///
    /// Use [`Self::carries`], which also knows those.
    pub scenes: Vec<Scene>,
    /// For `EMAIL` and `SMS`, the addresses or phone numbers that get the scenes for staff. A new `SMTP`
    /// channel has the first owner by default.
    pub staff_recipients: Vec<String>,
    /// Whether an `SMS` channel sends no codes for signing in, because staff other than an owner have
    /// set it up or changed it. An owner sets it to false. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sign_in_blocked: bool,
    /// The fields of the service that are not secret, such as `host`.
    pub settings: BTreeMap<String, String>,
    /// The secret fields, encrypted with a key that only the nodes' configuration has.
    pub encrypted_keys: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ChannelStatus {
    #[default]
    Active,
    Disabled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChannelAction {
    /// Lets the channel send in the history of a restored shop.
    Resume { lineage: String },
}

impl NotificationChannel {
    /// Maximum number of channels of a shop.
    pub const CHANNELS_MAX: usize = 50;
    pub const STAFF_RECIPIENTS_MAX: usize = 20;

    pub fn lineage_text(lineage: u128) -> String {
        format!("{lineage:032x}")
    }

    /// Whether a channel of this medium can deliver to an audience.
    pub fn reaches(medium: Medium, audience: Audience) -> bool {
        match medium {
            Medium::Email => audience != Audience::Phone,
            Medium::Sms => audience != Audience::Mailbox,
            Medium::Wechat | Medium::Alipay => audience == Audience::Buyer,
            Medium::Dingtalk | Medium::Wecom | Medium::Slack => audience == Audience::Staff,
            Medium::Inbox => false,
        }
    }

    /// Whether it sends the messages of a scene. Those about access cannot be turned off, and neither can the
    /// e-mail that takes back a promised refund of VAT.
    pub fn carries(&self, scene: Scene) -> bool {
        let scene = scene.switch();
        let audience = scene.audience();
        let is_required = audience.is_about_access() || (scene == Scene::VatKept && self.medium == Medium::Email);
        let is_blocked = scene == Scene::SignInCode && self.sign_in_blocked;
        Self::reaches(self.medium, audience) && !is_blocked && (is_required || self.scenes.contains(&scene))
    }

    /// Whether it is active in this history. A restored copy of a shop has another one.
    pub fn may_send(&self, lineage: u128) -> bool {
        self.status == ChannelStatus::Active && self.lineage == Self::lineage_text(lineage)
    }
}

impl DocumentBody for NotificationChannel {
    const KIND: DocumentKind = DocumentKind {
        number: 55,
        name: "notification_channel",
        id_prefix: "nch_",
        event_prefix: "notifications.channel",
        event_verbs: &["created", "changed", "resumed", "deleted"],
        read_permission: Permission::NotificationsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[
            ("medium=ALIPAY", TERMS_LEVEL),
            ("settings/connections", TERMS_LEVEL),
            ("settings/token_url", TERMS_LEVEL),
            ("scenes=aftersale.requested", TERMS_LEVEL),
            ("scenes=invoice.issued", TERMS_LEVEL),
            ("scenes=order.vat_kept", TERMS_LEVEL),
            ("scenes=review.request", TERMS_LEVEL),
            ("scenes=automation.buyer", TERMS_LEVEL),
            ("scenes=automation.staff", TERMS_LEVEL),
            ("sign_in_blocked", GUARDS_LEVEL),
        ],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["encrypted_keys"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_keys"];
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of channels", Self::CHANNELS_MAX));
    type Action = ChannelAction;

    fn perform(self, action: ChannelAction) -> Result<(Self, &'static str), CodedRefusal> {
        let ChannelAction::Resume { lineage } = action;
        Ok((Self { lineage, ..self }, "resumed"))
    }

    /// An active channel that reaches buyers claims the name of its medium.
    fn code(&self) -> Option<&str> {
        (self.status == ChannelStatus::Active && Self::reaches(self.medium, Audience::Buyer))
            .then(|| self.medium.as_str())
    }
}
