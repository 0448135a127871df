//! The `options` of an account: their patch and their checks.

use std::fmt;

use agora_api_base::request::{
    check::{Check, check_whole},
    fields::Whole,
    inputs::Omittable,
};
use agora_domain::{
    ErrorText,
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    payments::{
        AccountOptions, HUABEI_MONTHS, HuabeiPlan, PaymentScene, TransferLimits, TransferScene,
        account_options::{
            APP_ID_CHARS_MAX, APPS_MAX, INFO_CONTENT_CHARS_MAX, INFO_TYPE_CHARS_MAX, INFOS_MAX, LIMIT_MINOR_MAX,
            LIMIT_MINOR_MIN, SCENE_ID_CHARS_MAX,
        },
    },
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A missing option keeps its value, and `null` restores its default. A patch that has only empty `options`
/// removes all of them except `transfer_limits`.
#[derive(Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct AccountOptionsPatch {
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    #[schemars(length(min = 1))]
    scenes: Omittable<Option<Vec<PaymentScene>>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    huabei: Omittable<Option<Vec<HuabeiPlan>>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    order_codes: Omittable<Option<bool>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    #[schemars(length(max = APPS_MAX), inner(length(min = 1, max = APP_ID_CHARS_MAX)))]
    app_ids: Omittable<Option<Vec<String>>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    #[schemars(length(max = APPS_MAX), inner(length(min = 1, max = APP_ID_CHARS_MAX)))]
    shipping_app_ids: Omittable<Option<Vec<String>>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    transfer_scene: Omittable<Option<TransferScene>>,
    #[serde(skip_serializing_if = "Omittable::is_missing")]
    transfer_limits: Omittable<Option<TransferLimits>>,
}

impl AccountOptionsPatch {
    /// Returns the options of an account that release 0.8 would have removed, because the patch omits them.
    pub(super) fn omitted(&self, options: &AccountOptions) -> Vec<&'static str> {
        let all = [
            ("scenes", self.scenes.is_missing() && options.scenes.is_some()),
            ("huabei", self.huabei.is_missing() && !options.huabei.is_empty()),
            ("order_codes", self.order_codes.is_missing() && options.order_codes),
            ("app_ids", self.app_ids.is_missing() && !options.app_ids.is_empty()),
            ("shipping_app_ids", self.shipping_app_ids.is_missing() && !options.shipping_app_ids.is_empty()),
            ("transfer_scene", self.transfer_scene.is_missing() && options.transfer_scene.is_some()),
        ];
        all.into_iter().filter_map(|(name, is_omitted)| is_omitted.then_some(name)).collect()
    }

    pub(super) fn apply(self, stored: AccountOptions) -> AccountOptions {
        AccountOptions {
            scenes: self.scenes.0.unwrap_or(stored.scenes),
            huabei: self.huabei.0.map_or(stored.huabei, Option::unwrap_or_default),
            order_codes: self.order_codes.0.map_or(stored.order_codes, Option::unwrap_or_default),
            app_ids: self.app_ids.0.map_or(stored.app_ids, Option::unwrap_or_default),
            shipping_app_ids: self.shipping_app_ids.0.map_or(stored.shipping_app_ids, Option::unwrap_or_default),
            transfer_scene: self.transfer_scene.0.unwrap_or(stored.transfer_scene),
            transfer_limits: self.transfer_limits.0.unwrap_or(stored.transfer_limits),
        }
    }
}

/// Checks the options of an account at the service with this name.
pub(super) fn check_account_options(check: &mut Check, service: &str, options: &AccountOptions) {
    let provider = PaymentMethod::provider_named(service);
    let supported = provider.map_or(&[][..], PaymentScene::of);
    if let Some(scenes) = &options.scenes
        && (!(1..=supported.len()).contains(&scenes.len()) || scenes.iter().any(|scene| !supported.contains(scene)))
    {
        let names = supported.iter().map(|scene| scene.as_str()).collect::<Vec<_>>().join(", ");
        let message = ErrorText::new("must name one or more scenes of {service}: [{names}]")
            .with("service", service)
            .with("names", names);
        check.wrong("/options/scenes", "INVALID", message);
    }
    for (field, is_given) in [("huabei", !options.huabei.is_empty()), ("order_codes", options.order_codes)] {
        if is_given && provider != Some(PaymentMethod::Alipay) {
            check.wrong(format_args!("/options/{field}"), "INVALID", "is only for alipay");
        }
    }
    // Of more plans than there are numbers of months, one is wrong or repeated.
    for (at, plan) in options.huabei.iter().enumerate().take(HUABEI_MONTHS.len() + 1) {
        check_huabei_months(check, format_args!("/options/huabei/{at}/months"), plan.months);
        if options.huabei[..at].iter().any(|earlier| earlier.months == plan.months) {
            check.wrong(format_args!("/options/huabei/{at}/months"), "INVALID", "is listed twice");
        }
        if !(0..=AMOUNT_MINOR_MAX).contains(&plan.min_minor) {
            let message = ErrorText::new("must be from {min} to {max}").with("min", 0).with("max", AMOUNT_MINOR_MAX);
            check.wrong(format_args!("/options/huabei/{at}/min_minor"), "OUT_OF_RANGE", message);
        }
    }
}

/// Checks the options that only WeChat Pay has. `own_app` is the AppID of the account's keys.
pub(super) fn check_wechat_options(check: &mut Check, service: &str, options: &AccountOptions, own_app: Option<&str>) {
    let given = [
        ("app_ids", !options.app_ids.is_empty()),
        ("shipping_app_ids", !options.shipping_app_ids.is_empty()),
        ("transfer_scene", options.transfer_scene.is_some()),
        ("transfer_limits", options.transfer_limits.is_some()),
    ];
    for (field, is_given) in given {
        if is_given && service != PaymentMethod::Wechat.as_str() {
            check.wrong(format_args!("/options/{field}"), "INVALID", "is only for wechat");
        }
    }
    let is_app_id = |id: &str| {
        (id.starts_with("wx") || id.starts_with("ww")) && id.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    check_app_ids(check, "app_ids", &options.app_ids, is_app_id, "must be an AppID, which begins with wx or ww");
    let is_linked = |id: &str| own_app == Some(id) || options.app_ids.iter().any(|linked| linked == id);
    check_app_ids(check, "shipping_app_ids", &options.shipping_app_ids, is_linked, "must be an AppID of this account");
    if let Some(scene) = &options.transfer_scene {
        check_transfer_scene(check, scene);
    }
    let Some(limits) = options.transfer_limits else { return };
    for (field, minor) in [("max_minor", limits.max_minor), ("daily_limit_minor", limits.daily_limit_minor)] {
        let given = Whole(Some(minor.into()));
        check_whole(check, format_args!("/options/transfer_limits/{field}"), given, LIMIT_MINOR_MIN, LIMIT_MINOR_MAX);
    }
}

fn check_app_ids(
    check: &mut Check,
    field: &str,
    ids: &[String],
    is_valid: impl Fn(&str) -> bool,
    message: &'static str,
) {
    if ids.len() > APPS_MAX {
        let message = ErrorText::new("must have at most {max} items").with("max", APPS_MAX);
        return check.wrong(format_args!("/options/{field}"), "TOO_MANY", message);
    }
    for (at, id) in ids.iter().enumerate() {
        if check.label(format_args!("/options/{field}/{at}"), id, APP_ID_CHARS_MAX).is_some() && !is_valid(id) {
            check.wrong(format_args!("/options/{field}/{at}"), "INVALID", message);
        }
    }
}

fn check_transfer_scene(check: &mut Check, TransferScene { scene_id, report_infos }: &TransferScene) {
    check.label(format_args!("/options/transfer_scene/scene_id"), scene_id, SCENE_ID_CHARS_MAX);
    let path = "/options/transfer_scene/report_infos";
    if report_infos.len() > INFOS_MAX {
        return check.wrong(path, "TOO_MANY", ErrorText::new("must have at most {max} items").with("max", INFOS_MAX));
    }
    for (at, detail) in report_infos.iter().enumerate() {
        check.label(format_args!("{path}/{at}/info_type"), &detail.info_type, INFO_TYPE_CHARS_MAX);
        check.label(format_args!("{path}/{at}/info_content"), &detail.info_content, INFO_CONTENT_CHARS_MAX);
    }
}

pub fn check_huabei_months(check: &mut Check, at: fmt::Arguments<'_>, months: u8) {
    if !HUABEI_MONTHS.contains(&months) {
        check.wrong(at, "INVALID", "must be 3, 6 or 12");
    }
}
