//! The `options` of an account: their checks and schemas.

use std::fmt;

use agora_api_base::{
    request::check::Check,
    response::schema::{body, boolean, list, of, whole},
};
use agora_domain::{
    money::AMOUNT_MINOR_MAX,
    order::PaymentMethod,
    payments::{AccountOptions, HUABEI_MONTHS, PaymentScene},
};
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let scenes = json!({"type": "array", "items": of("PaymentScene"), "minItems": 1});
    json!({
        "AccountOptions": body([("scenes?", scenes), ("huabei?", list("HuabeiPlan")), ("order_codes?", boolean())]),
        "HuabeiPlan": body([("months", of("HuabeiMonths")), ("interest_free?", boolean()), ("min_minor?", whole(0, AMOUNT_MINOR_MAX))]),
    })
}

/// Checks the options of an account at the service with this name.
pub(super) fn check_account_options(check: &mut Check, service: &str, options: &AccountOptions) {
    let provider = PaymentMethod::provider_named(service);
    let supported = provider.map_or(&[][..], PaymentScene::of);
    if let Some(scenes) = &options.scenes
        && (!(1..=supported.len()).contains(&scenes.len()) || scenes.iter().any(|scene| !supported.contains(scene)))
    {
        let names = supported.iter().map(|scene| scene.as_str()).collect::<Vec<_>>().join(", ");
        let message = format_args!("must name one or more scenes of {service}: [{names}]");
        check.wrong(format_args!("/options/scenes"), "INVALID", message);
    }
    for (field, is_given) in [("huabei", !options.huabei.is_empty()), ("order_codes", options.order_codes)] {
        if is_given && provider != Some(PaymentMethod::Alipay) {
            check.wrong(format_args!("/options/{field}"), "INVALID", format_args!("is only for alipay"));
        }
    }
    // Of more plans than there are numbers of months, one is wrong or repeated.
    for (at, plan) in options.huabei.iter().enumerate().take(HUABEI_MONTHS.len() + 1) {
        check_huabei_months(check, format_args!("/options/huabei/{at}/months"), plan.months);
        if options.huabei[..at].iter().any(|earlier| earlier.months == plan.months) {
            check.wrong(format_args!("/options/huabei/{at}/months"), "INVALID", format_args!("is listed twice"));
        }
        if !(0..=AMOUNT_MINOR_MAX).contains(&plan.min_minor) {
            let message = format_args!("must be from 0 to {AMOUNT_MINOR_MAX}");
            check.wrong(format_args!("/options/huabei/{at}/min_minor"), "OUT_OF_RANGE", message);
        }
    }
}

pub fn check_huabei_months(check: &mut Check, at: fmt::Arguments<'_>, months: u8) {
    if !HUABEI_MONTHS.contains(&months) {
        check.wrong(at, "INVALID", format_args!("must be 3, 6 or 12"));
    }
}
