//! `/config/sign-in`: the countries and quotas of codes, and the shop's WeChat apps.

use std::collections::BTreeMap;

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::{Call, Endpoint},
    request::{
        check::Check,
        fields::{Whole, present},
    },
    response::{
        problem::ApiResult,
        schema::{body, boolean, label, list_of, object, of, one_of, whole},
    },
    shared::wechat_apps::{encrypt_app_secret, sign_in_settings},
};
use agora_domain::{
    buyers::{SignInSettings, WechatApp, WechatAppKind},
    country::Country,
    people::Permission,
};
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/sign-in";
/// Maximum number of countries, which is that of all.
const COUNTRIES_MAX: usize = 250;
/// Maximum of the quota of a number. Its challenge lists the times of as many codes.
const PER_NUMBER_MAX: i64 = 100;
/// Maximum of the other quotas.
const QUOTA_MAX: i64 = 1_000_000;
/// Maximum length of an app's secret, in characters.
const SECRET_CHARS_MAX: usize = 128;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read_completed::<SignInSettings>(PATH, "getSignInSettings", without_secrets)
            .needs(Permission::SettingsRead)
            .about("Returns the settings for signing in by SMS and through WeChat.")
            .gives("SignInSettings"),
        only_document::patch_completed::<SignInSettings, SignInSettingsPatch>(
            PATH,
            "changeSignInSettings",
            changes,
            without_secrets,
        )
        .needs(Permission::SettingsWrite)
        .about("Changes the settings for signing in, if `If-Match` names their version.")
        .takes("SignInSettingsPatch")
        .gives("SignInSettings"),
    ]
}

pub fn schemas() -> Value {
    let countries = || list_of(json!({"type": "string", "pattern": "^[A-Z]{2}$"}), 0, COUNTRIES_MAX);
    let app_id = || ("app_id", json!({"type": "string", "pattern": "^wx[0-9A-Za-z]{1,30}$"}));
    let kind = || ("kind", one_of(&["MINI_PROGRAM", "OFFICIAL_ACCOUNT"]));
    let new_app = body([app_id(), kind(), ("app_secret?", label(SECRET_CHARS_MAX))]);
    json!({
        "WechatApp": object([app_id(), kind()]),
        "SignInSettings": only_document::schema(object([
            ("sms_countries", countries()),
            ("sms_per_number_per_day", whole(1, PER_NUMBER_MAX)),
            ("sms_per_network_per_hour", whole(1, QUOTA_MAX)),
            ("sms_per_day", whole(1, QUOTA_MAX)),
            ("sms_abuse_limited?", boolean()),
            ("wechat_apps", list_of(of("WechatApp"), 0, SignInSettings::APPS_MAX)),
        ])),
        "SignInSettingsPatch": body([
            ("sms_countries?", countries()),
            ("sms_per_number_per_day?", whole(1, PER_NUMBER_MAX)),
            ("sms_per_network_per_hour?", whole(1, QUOTA_MAX)),
            ("sms_per_day?", whole(1, QUOTA_MAX)),
            ("sms_abuse_limited?", boolean()),
            ("wechat_apps?", list_of(new_app, 0, SignInSettings::APPS_MAX)),
        ]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SignInSettingsPatch {
    #[serde(default, deserialize_with = "present")]
    sms_countries: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    sms_per_number_per_day: Option<Whole>,
    #[serde(default, deserialize_with = "present")]
    sms_per_network_per_hour: Option<Whole>,
    #[serde(default, deserialize_with = "present")]
    sms_per_day: Option<Whole>,
    #[serde(default, deserialize_with = "present")]
    sms_abuse_limited: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    wechat_apps: Option<Vec<WechatAppBody>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WechatAppBody {
    app_id: String,
    kind: WechatAppKind,
    app_secret: Option<String>,
}

fn without_secrets(_: &Call, settings: SignInSettings) -> SignInSettings {
    SignInSettings { encrypted_keys: BTreeMap::new(), ..settings }
}

fn changes(call: &Call, given: SignInSettingsPatch) -> ApiResult<FieldChanges> {
    let (mut check, mut changes) = (Check::default(), FieldChanges::default());
    for (name, quota, max) in [
        ("sms_per_number_per_day", given.sms_per_number_per_day, PER_NUMBER_MAX),
        ("sms_per_network_per_hour", given.sms_per_network_per_hour, QUOTA_MAX),
        ("sms_per_day", given.sms_per_day, QUOTA_MAX),
    ] {
        changes.set(name, quota.map(|quota| check.whole(format_args!("/{name}"), quota, 1, max)));
    }
    changes.set("sms_abuse_limited", given.sms_abuse_limited);
    if let Some(countries) = given.sms_countries {
        check_length(&mut check, "/sms_countries", countries.len(), COUNTRIES_MAX);
        for (row, code) in countries.iter().enumerate().take(COUNTRIES_MAX) {
            if Country::of(code).is_none_or(|country| country.calling_code.is_empty()) {
                let message = format_args!("must be a country with a calling code, such as CN");
                check.wrong(format_args!("/sms_countries/{row}"), "INVALID", message);
            }
        }
        changes.set("sms_countries", Some(countries));
    }
    if let Some(given) = given.wechat_apps {
        let (apps, secrets) = read_apps(call, &mut check, given)?;
        changes.set("wechat_apps", Some(apps));
        changes.set("encrypted_keys", Some(secrets));
    }
    changes.done(check)
}

fn check_length(check: &mut Check, at: &str, length: usize, max: usize) {
    if length > max {
        check.wrong(format_args!("{at}"), "TOO_MANY", format_args!("must have at most {max} items"));
    }
}

/// Returns the apps, and the encrypted secrets that the request contains.
fn read_apps(
    call: &Call,
    check: &mut Check,
    given: Vec<WechatAppBody>,
) -> ApiResult<(Vec<WechatApp>, BTreeMap<String, String>)> {
    let known = sign_in_settings(&call.api.shop.read_local()?)?.wechat_apps;
    let (mut apps, mut secrets) = (Vec::<WechatApp>::new(), BTreeMap::new());
    check_length(check, "/wechat_apps", given.len(), SignInSettings::APPS_MAX);
    for (row, app) in given.into_iter().enumerate().take(SignInSettings::APPS_MAX) {
        let WechatAppBody { app_id, kind, app_secret } = app;
        let is_word = (3..=32).contains(&app_id.len()) && app_id.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if !is_word || !app_id.starts_with("wx") || apps.iter().any(|other| other.app_id == app_id) {
            let message = format_args!("must begin with wx, and differ from that of every other app");
            check.wrong(format_args!("/wechat_apps/{row}/app_id"), "INVALID", message);
        }
        if let Some(secret) = app_secret {
            let secret = check.label(format_args!("/wechat_apps/{row}/app_secret"), secret.trim(), SECRET_CHARS_MAX);
            secrets.extend(secret.map(|secret| (app_id.clone(), encrypt_app_secret(&call.api, secret))));
        } else if known.iter().all(|other| other.app_id != app_id) {
            check.wrong(format_args!("/wechat_apps/{row}/app_secret"), "REQUIRED", format_args!("is required"));
        }
        apps.push(WechatApp { app_id, kind });
    }
    Ok((apps, secrets))
}
