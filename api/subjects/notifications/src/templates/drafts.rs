//! A template in a request: its checks, and its preview with sample values.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{NotificationTemplate, Scene},
    request::{check::Check, inputs::FreeText},
    response::problem::{ApiResult, FieldError, Problem},
    state::ApiState,
};
use agora_domain::{ErrorText, check::CheckedRule, messages::Medium, shop::ShopLanguage};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    rendering::{RenderedMessage, render_template, template_in_use},
    samples::sample,
    wechat,
    wording::{SendingShop, Wording, one_line},
};

/// A preview or a test without any of the optional fields shows the template in use.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TemplateDraft {
    scene: Scene,
    pub medium: Medium,
    pub language: ShopLanguage,
    #[schemars(length(max = NotificationTemplate::LINE_CHARS_MAX))]
    subject: Option<String>,
    #[schemars(length(max = NotificationTemplate::BODY_CHARS_MAX))]
    body: Option<String>,
    #[schemars(length(max = NotificationTemplate::LINE_CHARS_MAX))]
    provider_template_id: Option<String>,
    #[schemars(with = "Option<BTreeMap<String, FreeText<{ NotificationTemplate::LINE_CHARS_MAX }>>>")]
    #[schemars(extend("maxProperties" = NotificationTemplate::PARAMETERS_MAX))]
    parameters: Option<BTreeMap<String, String>>,
}

impl TemplateDraft {
    /// # Errors
    /// 400 if the shop does not have the language.
    pub fn check_language(&self, at: &str, api: &ApiState) -> ApiResult<()> {
        let mut check = Check::default();
        check.language(format_args!("{at}/language"), "WRONG_TYPE", self.language.tag(), &api.storable_languages());
        Ok(check.done(Some(()))?)
    }

    /// `at` is the pointer to the draft in its request.
    ///
    /// # Errors
    /// 400 with all faults of the draft.
    pub fn checked(self, at: &str, shop: &SendingShop) -> ApiResult<NotificationTemplate> {
        let template = NotificationTemplate {
            subject: self.subject.unwrap_or_default(),
            body: self.body.unwrap_or_default().replace("\r\n", "\n"),
            provider_template_id: self.provider_template_id,
            parameters: self.parameters.unwrap_or_default(),
            ..NotificationTemplate::empty(self.scene, self.medium, self.language)
        };
        let mut check = Check { faults: template.faults() };
        if !check.has_errors() && template.medium == Medium::Wechat {
            let facts = sample(template.scene, template.language, shop);
            let wording = Wording { shop, medium: template.medium, language: template.language, facts: &facts };
            for (field, text) in &template.parameters {
                let value = one_line(&wording.filled(text));
                if let Some(rule) = wechat::unmet_rule(field, &value) {
                    let message = ErrorText::new("must have {rule} for WeChat; with sample values it is \"{value}\"")
                        .with("rule", rule)
                        .with("value", &value);
                    check.wrong(format_args!("/parameters/{field}"), "INVALID", message);
                }
            }
        }
        if !check.has_errors() {
            return Ok(template);
        }
        let faults = check.faults.into_iter();
        let errors = faults.map(|fault| FieldError::body(format!("{at}{}", fault.pointer), fault.code, fault.message));
        Err(Problem::invalid_all(errors.collect()))
    }

    /// Renders the draft with sample values. Without any text, it stands for the template in use.
    ///
    /// # Errors
    /// Those of [`Self::checked`].
    pub fn preview(self, at: &str, api: &ApiState, view: &ReadView) -> ApiResult<RenderedMessage> {
        self.check_language(at, api)?;
        let shop = previewing_shop(api, view)?;
        let has_text = self.subject.is_some() || self.body.is_some();
        let is_given = has_text || self.provider_template_id.is_some() || self.parameters.is_some();
        let in_use = if is_given || !NotificationTemplate::media_of(self.scene).contains(&self.medium) {
            None
        } else {
            template_in_use(api, view, self.scene, self.medium, self.language)?
        };
        let template = match in_use {
            Some(template) => template,
            None => self.checked(at, &shop)?,
        };
        Ok(render_template(&template, &shop, &sample(template.scene, template.language, &shop)))
    }
}

/// Returns the shop with an invented address if it has none, so that previews show their links.
pub(super) fn previewing_shop(api: &ApiState, view: &ReadView) -> ApiResult<SendingShop> {
    let mut shop = SendingShop::read(api, view)?;
    shop.public_url.get_or_insert_with(|| "https://shop.example".to_owned());
    Ok(shop)
}
