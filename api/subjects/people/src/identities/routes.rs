//! `/auth/methods`, `/auth/sms-code`, `/auth/sms-login` and `/auth/wechat`.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    endpoint::{Call, Endpoint},
    kinds::SmsChallenge,
    request::{body::parse, check::Check},
    response::{
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{body, boolean, count, label, list, object, string},
    },
    shared::{
        settings::settings_in,
        wechat_apps::{OPENID_PROOF_S, openid_proof, wechat_apps},
    },
};
use agora_domain::{
    AUDIT_LEVEL,
    buyers::{ProvenIdentity, WechatAppKind},
    command::NAME_CHARS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    owners::enter,
    sms::{known_browser_cookie, prove_phone, send_code, sms_countries},
    wechat::{WechatCode, authorize, prove_user, sign_page},
};
use crate::session_steps::begin;

pub const SMS_ERRORS: &[Code] = &[Code::SignInUnavailable, Code::SignInCodeInvalid, Code::Forbidden];
pub const WECHAT_ERRORS: &[Code] = &[
    Code::SignInUnavailable,
    Code::SignInCodeInvalid,
    Code::Forbidden,
    Code::ProviderUnavailable,
    Code::ProviderError,
];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/auth/methods", Access::Public, "getSignInMethods", methods)
            .about("Returns the ways in which customers can sign in besides a password.")
            .gives("SignInMethods"),
        Endpoint::sign_in("/api/v2/auth/sms-code", "requestSmsCode", request_code)
            .about("Sends a code to a mobile number, whether or not it has an account.")
            .takes("SmsCodeRequest")
            .may_fail_with(&[Code::SignInUnavailable])
            .accepts("SentSmsCode"),
        Endpoint::sign_in("/api/v2/auth/sms-login", "signInBySms", sign_in_by_sms)
            .about("Signs in a customer with the code of an SMS. An unknown number gets a new account.")
            .takes("SmsSignIn")
            .may_fail_with(SMS_ERRORS)
            .gives("CustomerSignedIn"),
        Endpoint::sign_in("/api/v2/auth/wechat", "signInByWechat", sign_in_by_wechat)
            .about("Signs in a customer with a code of WeChat. An unknown user gets a new account.")
            .takes("WechatSignIn")
            .may_fail_with(WECHAT_ERRORS)
            .gives("CustomerSignedIn"),
        Endpoint::sign_in("/api/v2/auth/wechat/authorize", "authorizeAtWechat", begin_visit)
            .about("Returns the page of WeChat that leads back to the shop with a code, and sets a cookie.")
            .takes("WechatVisit")
            .may_fail_with(&[Code::SignInUnavailable])
            .gives("WechatPage"),
        Endpoint::sign_in("/api/v2/auth/wechat/openid", "proveWechatOpenid", prove_openid)
            .about("Exchanges a code of WeChat for a proof with which a visitor pays. It creates no account.")
            .takes("WechatCode")
            .may_fail_with(WECHAT_ERRORS)
            .gives("OpenidProof"),
        Endpoint::sign_in("/api/v2/auth/wechat/js-config", "signWechatPage", js_config)
            .about("Returns the parameters of `wx.config`, with which a page of the shop may use WeChat's JS-SDK.")
            .takes("WechatPageToSign")
            .may_fail_with(&[Code::SignInUnavailable, Code::ProviderUnavailable])
            .gives("WechatJsConfig"),
    ]
}

pub fn schemas() -> Value {
    let name = || ("name?", label(NAME_CHARS_MAX));
    let [code, app_id, state, invite_code] =
        ["code", "app_id?", "state?", "invite_code?"].map(|field| move || (field, string()));
    json!({
        "SignInMethods": object([
            ("sms_countries", json!({"type": "array", "items": string()})),
            ("wechat_apps", list("WechatApp")),
        ]),
        "SmsCodeRequest": body([("phone", string())]),
        "SentSmsCode": object([("challenge", string()), ("expires_in", count()), ("resend_in", count())]),
        "SmsSignIn": body([("phone", string()), code(), ("challenge?", string()), name(), invite_code()]),
        "WechatSignIn": body([code(), app_id(), state(), name(), invite_code()]),
        "WechatCode": body([code(), app_id(), state()]),
        "WechatLink": body([code(), app_id(), state(), ("current_password?", string())]),
        "WechatVisit": body([("return_to", string()), app_id(), ("silent?", boolean())]),
        "WechatPage": object([("url", string())]),
        "WechatPageToSign": body([("path", string()), app_id()]),
        "WechatJsConfig": object([("appId", string()), ("timestamp", count()), ("nonceStr", string()), ("signature", string())]),
        "OpenidProof": object([("app_id", string()), ("openid_proof", string()), ("expires_in", count())]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SmsCodeRequest {
    phone: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SmsSignIn {
    phone: String,
    code: String,
    challenge: Option<String>,
    name: Option<String>,
    invite_code: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WechatSignIn {
    code: String,
    app_id: Option<String>,
    state: Option<String>,
    name: Option<String>,
    invite_code: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WechatVisit {
    return_to: String,
    app_id: Option<String>,
    #[serde(default)]
    silent: bool,
}

async fn methods(call: Call) -> ApiResult<Reply> {
    let view = read(&call.api, Consistency::Local, None).await?;
    let has_address = settings_in(&view, &call.api.shop)?.public_url.is_some();
    let mut apps = wechat_apps(&call.api, &view)?;
    apps.retain(|app| has_address || app.kind == WechatAppKind::MiniProgram);
    let apps: Vec<Value> = apps.iter().map(|app| json!({"app_id": app.app_id, "kind": app.kind})).collect();
    let body = json!({"sms_countries": sms_countries(&call.api, &view)?, "wechat_apps": apps});
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

async fn request_code(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let SmsCodeRequest { phone } = parse(&call.body().await?)?;
    let challenge = send_code(&call, &phone).await?;
    let body = json!({
        "challenge": challenge,
        "expires_in": SmsChallenge::VALID_MS / 1_000,
        "resend_in": SmsChallenge::PAUSE_MS / 1_000,
    });
    Ok(Reply::json(Success::Accepted, &body))
}

/// A code works once, so all that can reject a request comes before its use.
fn checked_name(call: &Call, name: Option<String>) -> ApiResult<Option<String>> {
    let mut check = Check::default();
    let name = name.and_then(|name| check.label(format_args!("/name"), name.trim(), NAME_CHARS_MAX));
    let name = check.done(Some(name))?;
    call.require_level(AUDIT_LEVEL)?;
    Ok(name)
}

async fn sign_in_by_sms(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let SmsSignIn { phone, code, challenge, name, invite_code } = parse(&call.body().await?)?;
    let name = checked_name(&call, name)?;
    let proven = prove_phone(&call, &phone, &code, challenge.as_deref()).await?;
    let cookie = known_browser_cookie(&call, &proven.subject);
    Ok(sign_in(&mut call, &[proven], name, invite_code).await?.cookie(cookie))
}

async fn sign_in_by_wechat(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let WechatSignIn { code, app_id, state, name, invite_code } = parse(&call.body().await?)?;
    let name = checked_name(&call, name)?;
    let (openid, unionid) = prove_user(&call, &WechatCode { code, app_id, state }).await?;
    let proven: Vec<_> = [openid].into_iter().chain(unionid).collect();
    sign_in(&mut call, &proven, name, invite_code).await
}

async fn sign_in(
    call: &mut Call,
    proven: &[ProvenIdentity],
    name: Option<String>,
    invite_code: Option<String>,
) -> ApiResult<Reply> {
    let customer = enter(call, proven, name.as_deref()).await?;
    let invitation = call.accept_invitation(customer.account_id, invite_code.as_deref()).await?;
    let mut reply = begin(call, customer.account_id.0, customer, Success::Ok).await?;
    let Some(invitation) = invitation else { return Ok(reply) };
    let mut session: Value = serde_json::from_slice(&reply.take_body().await?).map_err(Problem::storage)?;
    session["invitation"] = json!(invitation);
    Ok(reply.with_body(session.to_string()))
}

async fn begin_visit(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let WechatVisit { return_to, app_id, silent } = parse(&call.body().await?)?;
    let view = read(&call.api, Consistency::Local, None).await?;
    let (url, cookie) = authorize(&call, &view, app_id.as_deref(), &return_to, silent)?;
    Ok(Reply::json(Success::Ok, &json!({"url": url})).cookie(cookie))
}

async fn prove_openid(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let given = parse::<WechatCode>(&call.body().await?)?;
    let (ProvenIdentity { app_id, subject, .. }, _) = prove_user(&call, &given).await?;
    let app_id = app_id.unwrap_or_default();
    let proof = openid_proof(&call.api, &app_id, &subject);
    Ok(Reply::json(Success::Ok, &json!({"app_id": app_id, "openid_proof": proof, "expires_in": OPENID_PROOF_S})))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WechatPageToSign {
    path: String,
    app_id: Option<String>,
}

async fn js_config(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let WechatPageToSign { path, app_id } = parse(&call.body().await?)?;
    let config = sign_page(&call, app_id.as_deref(), &path).await?;
    Ok(Reply::json(Success::Ok, &config))
}
