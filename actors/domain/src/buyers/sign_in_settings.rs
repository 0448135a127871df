//! The ways in which customers sign in without a password.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum WechatAppKind {
    MiniProgram,
    /// Identifies the visitors of the shop's pages in WeChat's browser.
    OfficialAccount,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WechatApp {
    pub app_id: String,
    pub kind: WechatAppKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInSettings {
    /// The countries to whose numbers codes are sent. Without any, nobody signs in by SMS.
    pub sms_countries: Vec<String>,
    pub sms_per_number_per_day: u32,
    pub sms_per_network_per_hour: u32,
    pub sms_per_day: u32,
    /// Whether strangers get only a part of a number's codes, see `SmsChallenge::share_of`.
    /// It also limits the SMS about unpaid orders.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sms_abuse_limited: bool,
    pub wechat_apps: Vec<WechatApp>,
    /// By app id. They are apart from the list, so that a patch can replace it and keep them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub encrypted_keys: BTreeMap<String, String>,
}

impl SignInSettings {
    /// Maximum number of WeChat apps.
    pub const APPS_MAX: usize = 10;
}

impl Default for SignInSettings {
    fn default() -> Self {
        Self {
            sms_countries: Vec::new(),
            sms_per_number_per_day: 10,
            sms_per_network_per_hour: 30,
            sms_per_day: 1_000,
            sms_abuse_limited: false,
            wechat_apps: Vec::new(),
            encrypted_keys: BTreeMap::new(),
        }
    }
}

impl DocumentBody for SignInSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 73,
        name: "sign_in_settings",
        id_prefix: "sis_",
        event_prefix: "buyers.sign_in_settings",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[("sms_abuse_limited", TERMS_LEVEL)],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["encrypted_keys"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_keys"];
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
