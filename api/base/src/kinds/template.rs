//! A shop's own text for one scene, medium and language. It replaces the default text.
//!
//! Invariant: no template can remove the link from an e-mail, or make a link part of another address.

use std::collections::BTreeMap;

use agora_domain::{
    ErrorText,
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    messages::Medium,
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    scene::{Audience, MESSAGE_ADDITIONS, Scene},
    template_text::{LINK_VARIABLE, TemplateText, has_host, has_link_variable, scene_variables},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NotificationTemplate {
    /// Scene, medium and language. Only one template has it.
    ///
    /// See [`Self::code_of`].
    pub code: String,
    /// The occasion of the message.
    pub scene: Scene,
    /// The way in which the message reaches its recipient.
    pub medium: Medium,
    /// The language of the recipients who get this text.
    pub language: ShopLanguage,
    /// One line with `{{variables}}`. Empty for `SMS`, `WECHAT` and `ALIPAY`, and required otherwise.
    pub subject: String,
    /// Plain text with `{{variables}}`. A line whose variables are all empty is omitted. In an e-mail, `# `
    /// begins a heading. Empty for `WECHAT` and `ALIPAY`, and required otherwise.
    pub body: String,
    /// The template that Aliyun, WeChat or Alipay has approved. Required for `WECHAT` and `ALIPAY`.
    pub provider_template_id: Option<String>,
    /// A text with `{{variables}}` for each field of the provider's template.
    pub parameters: BTreeMap<String, String>,
}

impl NotificationTemplate {
    /// Maximum length of the subject, of a parameter and of the provider's id, in characters.
    pub const LINE_CHARS_MAX: usize = 200;
    /// Maximum length of the body, in characters.
    pub const BODY_CHARS_MAX: usize = 4_000;
    /// Maximum number of parameters.
    pub const PARAMETERS_MAX: usize = 20;
    /// Maximum length of the name of a parameter, in bytes.
    const NAME_BYTES_MAX: usize = 40;

    /// Returns a template without texts.
    pub fn empty(scene: Scene, medium: Medium, language: ShopLanguage) -> Self {
        Self {
            code: Self::code_of(scene, medium, language),
            scene,
            medium,
            language,
            subject: String::new(),
            body: String::new(),
            provider_template_id: None,
            parameters: BTreeMap::new(),
        }
    }

    pub fn code_of(scene: Scene, medium: Medium, language: ShopLanguage) -> String {
        format!("{}/{}/{}", scene.as_str(), medium.as_str(), language.tag())
    }

    /// Returns the media for which a scene has templates.
    pub fn media_of(scene: Scene) -> &'static [Medium] {
        match scene.audience() {
            Audience::Buyer if scene.is_only_mailed() => &[Medium::Email],
            Audience::Buyer => &[Medium::Email, Medium::Sms, Medium::Wechat, Medium::Alipay, Medium::Inbox],
            Audience::Staff => {
                &[Medium::Email, Medium::Sms, Medium::Dingtalk, Medium::Wecom, Medium::Slack, Medium::Inbox]
            }
            Audience::Mailbox => &[Medium::Email],
            Audience::Phone => &[Medium::Sms],
        }
    }

    pub fn has_subject(medium: Medium) -> bool {
        !matches!(medium, Medium::Sms | Medium::Wechat | Medium::Alipay)
    }

    pub fn has_web_address(text: &str) -> bool {
        text.contains("://") || text.to_ascii_lowercase().contains("www.")
    }

    fn check_text(&self, check: &mut Check, at: &str, text: &str, is_body: bool) {
        let chars_max = if is_body { Self::BODY_CHARS_MAX } else { Self::LINE_CHARS_MAX };
        let chars = text.chars().count();
        if chars > chars_max {
            check.wrong(
                at,
                "WRONG_LENGTH",
                ErrorText::new("must have at most {max} characters, has {count}")
                    .with("max", chars_max)
                    .with("count", chars),
            );
            return;
        }
        let is_plain = text.chars().all(|sign| !sign.is_control() || (is_body && matches!(sign, '\n' | '\t')));
        check.require(is_plain, at, if is_body { "must have no control characters" } else { "must be one line" });
        let has_address = Self::has_web_address(text);
        if self.scene.audience() == Audience::Mailbox {
            check.require(!has_address, at, "must have no web address, because it could be mistaken for the button");
        } else if self.scene.audience() == Audience::Phone {
            // A telephone also makes a link of a bare domain.
            let is_safe = !has_address && !has_host(text, char::is_alphabetic);
            check.require(is_safe, at, "must have no web address, because it could receive the code");
        }
        let mut known = scene_variables(self.scene);
        known.extend((is_body && has_link_variable(self.scene, self.medium)).then_some(LINK_VARIABLE));
        let has_button = self.medium == Medium::Email;
        let Some(parsed) = TemplateText::checked(check, at, text, &known, has_button) else { return };

        let around_link = ErrorText::new("must have a space or a line break on each side of {variable}");
        check.require(parsed.keeps_link_apart(), at, around_link.with("variable", "{{link}}"));
        if self.scene == Scene::GiftCardIssued {
            check.require(
                !parsed.has_code_in_address(),
                at,
                "must have no web address, because it could receive the code",
            );
        }
    }

    fn check_provider(&self, check: &mut Check) {
        let (at, count) = ("/provider_template_id", self.parameters.len());
        if let Some(id) = &self.provider_template_id {
            check.line(at, id, Self::LINE_CHARS_MAX);
            check.require(
                self.medium == Medium::Sms || self.medium.is_mini_program(),
                at,
                "is only for SMS, WECHAT and ALIPAY",
            );
        } else if self.medium == Medium::Alipay {
            check.wrong(at, "REQUIRED", "is required");
        } else if self.medium == Medium::Wechat || count > 0 {
            check.wrong(at, "REQUIRED", "is required for WECHAT, and with parameters");
        }
        if count > Self::PARAMETERS_MAX {
            let message = ErrorText::new("must have at most {max}, has {count}")
                .with("max", Self::PARAMETERS_MAX)
                .with("count", count);
            check.wrong("/parameters", "TOO_MANY", message);
        } else if count == 0 && self.medium == Medium::Wechat {
            check.wrong("/parameters", "REQUIRED", "must have the fields of WeChat's template, such as thing1");
        } else if count == 0 && self.medium == Medium::Alipay {
            check.wrong("/parameters", "REQUIRED", "is required");
        }
        for (name, text) in self.parameters.iter().take(Self::PARAMETERS_MAX) {
            let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
            if is_word && (1..=Self::NAME_BYTES_MAX).contains(&name.len()) {
                self.check_text(check, &format!("/parameters/{name}"), text, false);
            } else {
                let message = ErrorText::new("must have names of 1 to {max} letters, digits and _")
                    .with("max", Self::NAME_BYTES_MAX);
                check.wrong("/parameters", "INVALID", message);
            }
        }
    }
}

impl CheckedRule for NotificationTemplate {
    fn check_rules(&self, check: &mut Check) {
        let media = Self::media_of(self.scene);
        let names = media.iter().map(|medium| medium.as_str()).collect::<Vec<_>>().join(", ");
        check.require(
            media.contains(&self.medium),
            "/medium",
            ErrorText::new("must be one of {values} for this scene").with("values", names),
        );
        let texts = [
            ("/subject", &self.subject, Self::has_subject(self.medium), false),
            ("/body", &self.body, !self.medium.is_mini_program(), true),
        ];
        for (at, text, is_used, is_body) in texts {
            if is_used && text.trim().is_empty() {
                check.wrong(at, "REQUIRED", "must not be empty");
            }
            check.require(
                is_used || text.is_empty(),
                at,
                ErrorText::new("is not used by {medium}").with("medium", self.medium.as_str()),
            );
            self.check_text(check, at, text, is_body);
        }
        if matches!(self.scene, Scene::SignInCode | Scene::GiftCardIssued) {
            let has_code = |text: &String| {
                TemplateText::parse(text).is_some_and(|text| text.variables.iter().any(|(name, _)| *name == "code"))
            };
            check.require(has_code(&self.body), "/body", "must contain {{code}}");
            let is_sent = self.provider_template_id.is_none() || self.parameters.values().any(has_code);
            check.require(is_sent, "/parameters", "must contain {{code}}");
        }
        self.check_provider(check);
    }
}

impl DocumentBody for NotificationTemplate {
    const KIND: DocumentKind = DocumentKind {
        number: 56,
        name: "notification_template",
        id_prefix: "ntp_",
        event_prefix: "notifications.template",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::NotificationsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: MESSAGE_ADDITIONS,
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
