//! Request bodies for channels, and their checks. No error quotes a secret.

use std::collections::BTreeMap;

use agora_api_base::{
    documents::json_text,
    kinds::{ChannelStatus, NotificationChannel, Scene},
    request::{
        body::pointer_step,
        check::Check,
        inputs::{FreeText, GivenEmail, Label, Omittable},
    },
    response::problem::ApiResult,
};
use agora_connectors::{MessageClient, ProviderKeys, sms_number};
use agora_domain::{
    ErrorText,
    command::NAME_CHARS_MAX,
    messages::{ChannelService, Medium},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::sending::ChannelClients;

/// Maximum length of a field of the settings.
const SETTING_CHARS_MAX: usize = 2_048;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewNotificationChannel {
    service: ChannelService,
    #[serde(default)]
    #[schemars(with = "String", extend("enum" = Medium::OF_CHANNELS))]
    medium: Omittable<Medium>,
    name: Label<NAME_CHARS_MAX>,
    #[serde(default)]
    status: Omittable<ChannelStatus>,
    #[serde(default)]
    scenes: Omittable<Vec<Scene>>,
    #[serde(default)]
    #[schemars(length(max = NotificationChannel::STAFF_RECIPIENTS_MAX))]
    staff_recipients: Omittable<Vec<String>>,
    /// The address and credentials of the service. Their names depend on `service`, and an error lists them.
    #[serde(default)]
    #[schemars(with = "SettingChanges")]
    settings: Omittable<Value>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NotificationChannelPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    status: Omittable<ChannelStatus>,
    scenes: Omittable<Vec<Scene>>,
    #[schemars(length(max = NotificationChannel::STAFF_RECIPIENTS_MAX))]
    staff_recipients: Omittable<Vec<String>>,
    /// False lets an `SMS` channel send the codes for signing in. Among staff, only an owner can lift the block.
    sign_in_blocked: Omittable<bool>,
    /// The fields that change. Null removes an optional one. A new `host`, `port`, `security`, `url` or
    /// `token_url` needs the secrets again.
    #[schemars(with = "SettingChanges")]
    settings: Omittable<Value>,
}

/// The types of settings are checked by hand, because the parser's errors would quote secrets.
type SettingChanges = BTreeMap<String, Option<FreeText<SETTING_CHARS_MAX>>>;

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ChannelTestMessage {
    /// An e-mail address, a phone number or an openid. Default: the first of `staff_recipients`. Robots need none.
    pub recipient: Omittable<String>,
    /// The template at Aliyun, WeChat or Alipay.
    pub template_id: Omittable<String>,
    /// The values of that template, by name.
    pub parameters: Omittable<BTreeMap<String, String>>,
}

impl NewNotificationChannel {
    pub fn medium(&self) -> Medium {
        self.medium.0.unwrap_or(self.service.media()[0])
    }

    /// `owner` is the address that a mail server gets as its recipient for staff by default.
    pub(super) fn check(
        self,
        clients: &ChannelClients,
        lineage: String,
        level: u32,
        owner: Option<String>,
    ) -> ApiResult<NotificationChannel> {
        let (mut check, medium, service) = (Check::default(), self.medium(), self.service);
        if !service.media().contains(&medium) {
            let message = "is not a medium of this service: omit it";
            check.wrong("/medium", "INVALID", message);
        }
        if service == ChannelService::Preview && !clients.is_preview_allowed {
            let message = "PREVIEW needs `preview` in the section [notifications] of the configuration";
            check.wrong("/service", "INVALID", message);
        }
        let reached = Scene::ALL.into_iter().filter(|scene| NotificationChannel::reaches(medium, scene.audience()));
        let reached = reached.filter(|scene| scene.level() <= level);
        let owner = owner.filter(|_| service == ChannelService::Smtp && medium == Medium::Email);
        let fields = NotificationChannelPatch {
            name: Omittable(Some(self.name)),
            status: self.status,
            scenes: Omittable(self.scenes.0.or_else(|| Some(reached.collect()))),
            staff_recipients: Omittable(self.staff_recipients.0.or(owner.map(|address| vec![address]))),
            sign_in_blocked: Omittable(None),
            settings: Omittable(self.settings.0.or_else(|| Some(json!({})))),
        };
        let empty = NotificationChannel {
            medium,
            service,
            name: String::new(),
            status: ChannelStatus::default(),
            lineage,
            scenes: Vec::new(),
            staff_recipients: Vec::new(),
            sign_in_blocked: false,
            settings: BTreeMap::new(),
            encrypted_keys: String::new(),
        };
        fields.apply(check, clients, empty)
    }
}

#[derive(Default, PartialEq, Serialize)]
struct GivenChannelFields<'a> {
    name: Option<&'a str>,
    status: Option<ChannelStatus>,
    scenes: Option<&'a [Scene]>,
    staff_recipients: Option<&'a [String]>,
    settings: Option<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sign_in_blocked: Option<bool>,
}

impl NotificationChannelPatch {
    /// Returns the text by which a retry is recognised. Its hash is stored, so its form must not change.
    pub(super) fn fingerprint(&self) -> String {
        json_text(&self.given())
    }

    fn given(&self) -> GivenChannelFields<'_> {
        GivenChannelFields {
            name: self.name.0.as_ref().map(|name| name.0.as_str()),
            status: self.status.0,
            scenes: self.scenes.0.as_deref(),
            staff_recipients: self.staff_recipients.0.as_deref(),
            settings: self.settings.0.as_ref(),
            sign_in_blocked: self.sign_in_blocked.0,
        }
    }

    pub(super) fn apply(
        self,
        mut check: Check,
        clients: &ChannelClients,
        mut channel: NotificationChannel,
    ) -> ApiResult<NotificationChannel> {
        if self.given() == GivenChannelFields::default() {
            check.wrong("", "REQUIRED", "must have at least one field");
        }
        if let Some(name) = self.name.0 {
            channel.name = check.value("/name", name);
        }
        channel.status = self.status.0.unwrap_or(channel.status);
        channel.sign_in_blocked = self.sign_in_blocked.0.unwrap_or(channel.sign_in_blocked);
        if let Some(given) = self.scenes.0 {
            channel.scenes = scenes(&mut check, channel.medium, &given);
        }
        if let Some(given) = self.staff_recipients.0 {
            channel.staff_recipients = staff_recipients(&mut check, channel.medium, &given);
        }
        if let Some(changes) = self.settings.0 {
            change_settings(&mut check, clients, &mut channel, changes);
        }
        Ok(check.done(Some(channel))?)
    }
}

/// Scenes that cannot be turned off, and invoices in a medium without attachments, are accepted and not stored.
fn scenes(check: &mut Check, medium: Medium, given: &[Scene]) -> Vec<Scene> {
    for (at, scene) in given.iter().enumerate() {
        if !NotificationChannel::reaches(medium, scene.audience()) {
            let message = ErrorText::new("{scene} cannot be sent through {medium}")
                .with("scene", scene.as_str())
                .with("medium", medium.as_str());
            check.wrong(format_args!("/scenes/{at}"), "INVALID", message);
        }
    }
    let possible = Scene::ALL.into_iter().filter(|scene| !scene.is_only_mailed() || medium == Medium::Email);
    let possible = possible.filter(|scene| *scene != Scene::VatKept && scene.switch() == *scene);
    possible.filter(|scene| !scene.audience().is_about_access() && given.contains(scene)).collect()
}

fn staff_recipients(check: &mut Check, medium: Medium, given: &[String]) -> Vec<String> {
    const MAX: usize = NotificationChannel::STAFF_RECIPIENTS_MAX;
    let mut recipients = Vec::new();
    if given.len() > MAX {
        check.wrong("/staff_recipients", "TOO_MANY", ErrorText::new("must have at most {max} items").with("max", MAX));
    } else if !given.is_empty() && !matches!(medium, Medium::Email | Medium::Sms) {
        check.wrong("/staff_recipients", "INVALID", "is only for EMAIL and SMS");
    } else {
        for (at, text) in given.iter().enumerate() {
            let checked = recipient(check, &format!("/staff_recipients/{at}"), medium, text);
            if let Some(new) = checked.filter(|one| !recipients.contains(one)) {
                recipients.push(new);
            }
        }
    }
    recipients
}

/// Checks an e-mail address or a phone number. Those of other media are passed on.
pub fn recipient(check: &mut Check, at: &str, medium: Medium, text: &str) -> Option<String> {
    match medium {
        Medium::Email => check.read(at, GivenEmail(text.trim().to_owned())),
        Medium::Sms => {
            let number = sms_number(text);
            if number.is_none() {
                check.wrong(at, "INVALID", "must be a phone number");
            }
            number
        }
        Medium::Wechat | Medium::Alipay | Medium::Dingtalk | Medium::Wecom | Medium::Slack | Medium::Inbox => {
            Some(text.to_owned())
        }
    }
}

/// Merges changes into the settings and secrets, and checks them as a whole. Stored secrets that
/// cannot be decrypted count as missing.
fn change_settings(check: &mut Check, clients: &ChannelClients, channel: &mut NotificationChannel, changes: Value) {
    let Value::Object(changes) = changes else {
        return check.wrong("/settings", "WRONG_TYPE", "must be an object");
    };
    let fields = MessageClient::fields(channel.service);
    let secrets = clients.vault.decrypt(&channel.encrypted_keys).unwrap_or_default().0;
    let mut before = channel.settings.clone();
    before.extend(secrets.clone());
    let mut keys = ProviderKeys(before.clone());
    for (field, given) in &changes {
        let at = format!("/settings{}", pointer_step(field));
        let value = match given {
            Value::String(text) => text.trim().to_owned(),
            Value::Number(number) if field == "port" || field == "connections" => number.to_string(),
            Value::Null => String::new(),
            _ => {
                check.wrong(at, "WRONG_TYPE", "must be text in quotes");
                continue;
            }
        };
        if value.chars().count() > SETTING_CHARS_MAX {
            check.wrong(
                at,
                "TOO_LONG",
                ErrorText::new("must have at most {max} characters").with("max", SETTING_CHARS_MAX),
            );
        } else if !fields.iter().any(|known| known.name == field) {
            let names = fields.iter().map(|known| known.name).collect::<Vec<_>>().join(", ");
            let message = ErrorText::new("is not one of the service's fields: {names}").with("names", names);
            check.wrong(at, "UNKNOWN_FIELD", message);
        } else if value.contains(char::is_control) {
            check.wrong(at, "INVALID", "must be a single line");
        } else if value.is_empty() {
            keys.0.remove(field);
        } else {
            keys.0.insert(field.clone(), value);
        }
    }
    if MessageClient::DESTINATION_FIELDS.into_iter().any(|field| keys.0.get(field) != before.get(field)) {
        for kept in secrets.keys().filter(|field| !changes.contains_key(*field)) {
            let message = "must be entered again, because the stored one was for another destination";
            check.wrong(format_args!("/settings/{kept}"), "REQUIRED", message);
        }
    }
    for fault in MessageClient::new(channel.service, &keys, &clients.network).err().unwrap_or_default() {
        let code = if keys.0.contains_key(&fault.field) { "INVALID" } else { "REQUIRED" };
        check.wrong(format_args!("/settings/{}", fault.field), code, fault.message);
    }
    let is_public = |name: &str| fields.iter().any(|field| field.name == name && !field.is_secret);
    let (settings, secrets) = keys.0.into_iter().partition(|(name, _)| is_public(name));
    channel.settings = settings;
    channel.encrypted_keys = clients.vault.encrypt(&ProviderKeys(secrets));
}
