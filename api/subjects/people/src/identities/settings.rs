//! `/config/sign-in`: the countries and quotas of codes, and the shop's apps in WeChat and Alipay.

use std::collections::BTreeMap;

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::{Call, Endpoint},
    request::{
        check::Check,
        inputs::{List, Omittable, Ranged},
    },
    response::problem::ApiResult,
    shared::{
        alipay_app::{connect_alipay_app, encrypt_private_key},
        wechat_apps::{encrypt_app_secret, sign_in_settings},
    },
};
use agora_domain::{
    buyers::{AlipayMiniProgram, SignInSettings, WechatApp, WechatAppKind},
    country::Country,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::inputs::{TypedLabel, check_length};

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
            .about("Returns the settings for signing in by SMS, and through WeChat and Alipay."),
        only_document::patch_completed::<SignInSettings, SignInSettingsPatch>(
            PATH,
            "changeSignInSettings",
            changes,
            without_secrets,
        )
        .needs(Permission::SettingsWrite)
        .about("Changes the settings for signing in, if `If-Match` names their version."),
    ]
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct SignInSettingsPatch {
    #[schemars(inner(pattern("^[A-Z]{2}$")))]
    sms_countries: Omittable<List<String, COUNTRIES_MAX>>,
    sms_per_number_per_day: Omittable<Ranged<u32, 1, PER_NUMBER_MAX>>,
    sms_per_network_per_hour: Omittable<Ranged<u32, 1, QUOTA_MAX>>,
    sms_per_day: Omittable<Ranged<u32, 1, QUOTA_MAX>>,
    sms_abuse_limited: Omittable<bool>,
    wechat_apps: Omittable<List<WechatAppBody, { SignInSettings::APPS_MAX }>>,
    /// Null removes it.
    alipay_app: Omittable<Option<AlipayAppBody>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct AlipayAppBody {
    /// The APPID.
    app_id: String,
    /// Alipay's key for this app (支付宝公钥), or in certificate mode `alipayCertPublicKey_RSA2.crt`.
    alipay_public_key: String,
    /// The RSA2 key (应用私钥). It is stored encrypted, and never returned. Without it, the stored one remains.
    app_private_key: Option<String>,
    /// Only in certificate mode: `appCertPublicKey.crt`.
    app_certificate: Option<String>,
    /// Only in certificate mode: `alipayRootCert.crt`.
    alipay_root_certificate: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct WechatAppBody {
    /// The AppID.
    #[schemars(pattern(WechatApp::ID_PATTERN))]
    app_id: String,
    kind: WechatAppKind,
    /// Stored encrypted, and never returned. An app that is already listed keeps its secret without
    /// it.
    app_secret: Option<TypedLabel<SECRET_CHARS_MAX>>,
}

fn without_secrets(_: &Call, settings: SignInSettings) -> SignInSettings {
    SignInSettings { encrypted_keys: BTreeMap::new(), ..settings }
}

fn changes(call: &Call, given: SignInSettingsPatch) -> ApiResult<FieldChanges> {
    let (mut check, mut changes) = (Check::default(), FieldChanges::default());
    changes.read(&mut check, "", "sms_per_number_per_day", given.sms_per_number_per_day);
    changes.read(&mut check, "", "sms_per_network_per_hour", given.sms_per_network_per_hour);
    changes.read(&mut check, "", "sms_per_day", given.sms_per_day);
    changes.set("sms_abuse_limited", given.sms_abuse_limited.0);
    if let Some(countries) = given.sms_countries.0 {
        let List(countries) = check_length(&mut check, "/sms_countries", countries);
        for (row, code) in countries.iter().enumerate() {
            if Country::of(code).is_none_or(|country| country.calling_code.is_empty()) {
                let message = "must be a country with a calling code, such as CN";
                check.wrong(format_args!("/sms_countries/{row}"), "INVALID", message);
            }
        }
        changes.set("sms_countries", Some(countries));
    }

    let has_apps = given.wechat_apps.0.is_some() || given.alipay_app.0.is_some();
    // It is merged into the stored secrets, and `None` removes one.
    let mut encrypted = BTreeMap::<String, Option<String>>::new();
    if let Some(given) = given.wechat_apps.0 {
        let (apps, secrets) = read_apps(call, &mut check, given)?;
        changes.set("wechat_apps", Some(apps));
        encrypted.extend(secrets.into_iter().map(|(app_id, secret)| (app_id, Some(secret))));
    }
    if let Some(given) = given.alipay_app.0 {
        let (app, key) = given.map(|given| read_alipay_app(call, &mut check, given)).transpose()?.unzip();
        encrypted.insert(SignInSettings::ALIPAY_KEY.to_owned(), key);
        changes.set("alipay_app", Some(app));
    }
    changes.set("encrypted_keys", has_apps.then_some(encrypted));
    let changes = changes.not_empty(&mut check, "");
    Ok(check.done(changes)?)
}

/// Returns the patch of the app, and its encrypted private key.
fn read_alipay_app(call: &Call, check: &mut Check, given: AlipayAppBody) -> ApiResult<(Value, String)> {
    let stored = sign_in_settings(&call.api.shop.read_local()?)?.encrypted_keys.remove(SignInSettings::ALIPAY_KEY);
    let entered = |text: Option<String>| text.filter(|text| !text.trim().is_empty());
    let key =
        entered(given.app_private_key).map(|key| encrypt_private_key(&call.api, key)).or(stored).unwrap_or_default();
    let app = AlipayMiniProgram {
        app_id: given.app_id.trim().to_owned(),
        alipay_public_key: given.alipay_public_key.trim().to_owned(),
        app_certificate: entered(given.app_certificate),
        alipay_root_certificate: entered(given.alipay_root_certificate),
    };

    for fault in connect_alipay_app(&call.api, &app, &key).err().unwrap_or_default() {
        check.wrong(format_args!("/alipay_app/{}", fault.field), "INVALID", fault.message);
    }

    // Only null removes a stored certificate.
    let mut patch = json!(app);
    patch["app_certificate"] = json!(app.app_certificate);
    patch["alipay_root_certificate"] = json!(app.alipay_root_certificate);
    Ok((patch, key))
}

/// Returns the apps, and the encrypted secrets that the request contains.
fn read_apps(
    call: &Call,
    check: &mut Check,
    given: List<WechatAppBody, { SignInSettings::APPS_MAX }>,
) -> ApiResult<(Vec<WechatApp>, BTreeMap<String, String>)> {
    let known = sign_in_settings(&call.api.shop.read_local()?)?.wechat_apps;
    let (mut apps, mut secrets) = (Vec::<WechatApp>::new(), BTreeMap::new());
    let List(given) = check_length(check, "/wechat_apps", given);
    for (row, app) in given.into_iter().enumerate() {
        let WechatAppBody { app_id, kind, app_secret } = app;
        let is_word = (3..=32).contains(&app_id.len()) && app_id.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if !is_word || !app_id.starts_with("wx") || apps.iter().any(|other| other.app_id == app_id) {
            let message = "must begin with wx, and differ from that of every other app";
            check.wrong(format_args!("/wechat_apps/{row}/app_id"), "INVALID", message);
        }
        if let Some(secret) = app_secret {
            let secret = check.read(format_args!("/wechat_apps/{row}/app_secret"), secret);
            secrets.extend(secret.map(|secret| (app_id.clone(), encrypt_app_secret(&call.api, secret))));
        } else if known.iter().all(|other| other.app_id != app_id) {
            check.wrong(format_args!("/wechat_apps/{row}/app_secret"), "REQUIRED", "is required");
        }
        apps.push(WechatApp { app_id, kind });
    }
    Ok((apps, secrets))
}
