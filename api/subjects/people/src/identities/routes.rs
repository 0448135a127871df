//! `/auth/methods`, `/auth/sms-code`, `/auth/sms-login`, `/auth/wechat` and `/auth/alipay`.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    endpoint::{Call, Endpoint, Later, SentBody, ValidBody},
    kinds::SmsChallenge,
    request::{
        checked_body::{Checked, ValidFields, apply},
        inputs::Plain,
    },
    response::{
        problem::{ApiResult, Code},
        typed::{Accepted, Json},
    },
    shared::{
        alipay_app::alipay_app_id,
        settings::settings_in,
        wechat_apps::{OPENID_PROOF_S, openid_proof, wechat_apps},
    },
};
use agora_connectors::WechatJsConfig;
use agora_domain::{
    AUDIT_LEVEL,
    buyers::{ProvenIdentity, WechatApp, WechatAppKind},
    form,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    alipay::{ALIPAY_NAME, exchange_code, prove_alipay_user},
    owners::{ProvenUser, enter},
    sms::{known_browser_cookie, prove_phone, send_code, sms_countries},
    wechat::{WechatCode, authorize, prove_user, sign_page},
};
use crate::{
    buyers::registration::SignedInCustomerView,
    inputs::TypedLabel,
    oidc::providers::{self, SignInProvider},
    session_steps::begin_with,
};

pub const SMS_ERRORS: &[Code] = &[Code::SignInUnavailable, Code::SignInCodeInvalid, Code::Forbidden];
pub const APP_ERRORS: &[Code] = &[
    Code::SignInUnavailable,
    Code::SignInCodeInvalid,
    Code::Forbidden,
    Code::ProviderUnavailable,
    Code::ProviderError,
];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/auth/methods", Access::Public, "getSignInMethods", methods)
            .about("Returns the ways in which customers can sign in besides a password."),
        Endpoint::sign_in("/api/v2/auth/sms-code", "requestSmsCode", request_code)
            .about("Sends a code to a mobile number, whether or not it has an account.")
            .may_fail_with(&[Code::SignInUnavailable]),
        Endpoint::sign_in("/api/v2/auth/sms-login", "signInBySms", sign_in_by_sms)
            .about("Signs in a customer with the code of an SMS. An unknown number gets a new account.")
            .may_fail_with(SMS_ERRORS),
        Endpoint::sign_in("/api/v2/auth/wechat", "signInByWechat", sign_in_by_wechat)
            .about("Signs in a customer with a code of WeChat. An unknown user gets a new account.")
            .may_fail_with(APP_ERRORS),
        Endpoint::sign_in("/api/v2/auth/wechat/authorize", "authorizeAtWechat", begin_visit)
            .about("Returns the page of WeChat that leads back to the shop with a code, and sets a cookie.")
            .may_fail_with(&[Code::SignInUnavailable]),
        Endpoint::sign_in("/api/v2/auth/wechat/openid", "proveWechatOpenid", prove_openid)
            .about("Exchanges a code of WeChat for a proof with which a visitor pays. It creates no account.")
            .may_fail_with(APP_ERRORS),
        Endpoint::sign_in("/api/v2/auth/wechat/js-config", "signWechatPage", js_config)
            .about("Returns the parameters of `wx.config`, with which a page of the shop may use WeChat's JS-SDK.")
            .may_fail_with(&[Code::SignInUnavailable, Code::ProviderUnavailable]),
        Endpoint::sign_in("/api/v2/auth/alipay", "signInByAlipay", sign_in_by_alipay)
            .about("Signs in a customer with a code of Alipay's mini program. An unknown user gets a new account.")
            .may_fail_with(APP_ERRORS),
        Endpoint::sign_in("/api/v2/auth/alipay/openid", "proveAlipayOpenid", prove_alipay_openid)
            .about("Exchanges a code of Alipay for a proof with which a visitor pays. It creates no account.")
            .may_fail_with(APP_ERRORS),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SmsCodeRequest {
    /// A mobile number in one of `sms_countries`.
    phone: String,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SmsSignIn {
    /// A mobile number in one of `sms_countries`.
    phone: Plain<String>,
    /// The six digits of the latest SMS.
    code: Plain<String>,
    /// From the request for the code. It gives two more tries, which strangers cannot use up.
    challenge: Option<Plain<String>>,
    /// The name of a new account.
    name: Option<TypedLabel>,
    /// Binds a customer who has no agent yet. It never prevents the sign-in: `invitation` in the
    /// response has the result.
    invite_code: Option<Plain<String>>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WechatSignIn {
    /// From `wx.login` in a mini program, or from the address to which WeChat has returned.
    code: Plain<String>,
    /// Default: the first mini program, or in a browser the first official account.
    app_id: Option<Plain<String>>,
    /// From the address to which WeChat has returned. A mini program omits it.
    state: Option<Plain<String>>,
    /// The name of a new account.
    name: Option<TypedLabel>,
    /// Binds a customer who has no agent yet. It never prevents the sign-in: `invitation` in the
    /// response has the result.
    invite_code: Option<Plain<String>>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AlipaySignIn {
    /// From `my.getAuthCode`, with the scope `auth_base`.
    code: Plain<String>,
    /// The name of a new account.
    name: Option<TypedLabel>,
    /// Binds a customer who has no agent yet. `invitation` in the response has the result.
    invite_code: Option<Plain<String>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AlipayCode {
    /// From `my.getAuthCode`, with the scope `auth_base`.
    code: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WechatVisit {
    /// A path of the shop with its query. WeChat adds `code` and `state`.
    return_to: String,
    /// Default: the first mini program, or in a browser the first official account.
    app_id: Option<String>,
    /// Skips the user's consent. The code then reveals no unionid, which is enough for paying.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    silent: bool,
}

#[derive(Serialize, JsonSchema)]
struct SignInMethods {
    /// The countries to whose numbers codes are sent. A number without `+` belongs to the first.
    /// Empty if there is no sign-in by SMS.
    sms_countries: Vec<String>,
    /// The shop's mini programs and official accounts.
    wechat_apps: Vec<WechatApp>,
    /// The shop's mini program in Alipay, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    alipay_app_id: Option<String>,
    /// The providers at which customers sign in by OpenID Connect, if there are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    identity_providers: Vec<SignInProvider>,
}

async fn methods(call: Call) -> ApiResult<Json<SignInMethods>> {
    let view = read(&call.api, Consistency::Local, None).await?;
    let has_address = settings_in(&view, &call.api.shop)?.public_url.is_some();
    let mut apps = wechat_apps(&call.api, &view)?;
    apps.retain(|app| has_address || app.kind == WechatAppKind::MiniProgram);
    let wechat_apps = apps.into_iter().map(|app| WechatApp { app_id: app.app_id, kind: app.kind }).collect();
    let body = SignInMethods {
        sms_countries: sms_countries(&call.api, &view)?,
        wechat_apps,
        alipay_app_id: alipay_app_id(&call.api, &view)?,
        identity_providers: providers::of_customers(&view)?,
    };
    Ok(Json::new(&body).read(&view))
}

#[derive(Serialize, JsonSchema)]
struct SentSmsCode {
    /// A token to send with the code.
    challenge: String,
    /// Seconds for which the code is valid.
    expires_in: i64,
    /// Seconds until the number can get another one.
    resend_in: i64,
}

async fn request_code(mut call: Call, sent: Later<SentBody<SmsCodeRequest>>) -> ApiResult<Accepted<SentSmsCode>> {
    call.count_write()?;
    let SmsCodeRequest { phone } = sent.receive(&mut call).await?.parse()?;
    let challenge = send_code(&call, &phone).await?;
    let body = SentSmsCode {
        challenge,
        expires_in: SmsChallenge::VALID_MS / 1_000,
        resend_in: SmsChallenge::PAUSE_MS / 1_000,
    };
    Ok(Accepted::new(&body))
}

/// A code works once, so all that can reject a request comes before its use.
async fn checked_sign_in<B: ValidBody>(call: &mut Call, sent: Later<SentBody<B>>) -> ApiResult<Checked<B>> {
    call.count_write()?;
    let given = sent.receive(call).await?.valid()?;
    call.require_level(AUDIT_LEVEL)?;
    Ok(given)
}

async fn sign_in_by_sms(mut call: Call, sent: Later<SentBody<SmsSignIn>>) -> ApiResult<Json<SignedInCustomerView>> {
    let given = checked_sign_in(&mut call, sent).await?;
    let proven = prove_phone(&call, &given.phone, &given.code, given.challenge.as_deref()).await?;
    let cookie = known_browser_cookie(&call, &proven.subject);
    let user = ProvenUser { identities: vec![proven], name: given.name, verified_email: None };
    Ok(sign_in(&mut call, &user, given.invite_code).await?.cookie(cookie))
}

async fn sign_in_by_wechat(
    mut call: Call,
    sent: Later<SentBody<WechatSignIn>>,
) -> ApiResult<Json<SignedInCustomerView>> {
    let given = checked_sign_in(&mut call, sent).await?;
    let code = WechatCode { code: given.code, app_id: given.app_id, state: given.state };
    let (openid, unionid) = prove_user(&call, &code).await?;
    let identities = [openid].into_iter().chain(unionid).collect();
    sign_in(&mut call, &ProvenUser { identities, name: given.name, verified_email: None }, given.invite_code).await
}

async fn sign_in_by_alipay(
    mut call: Call,
    sent: Later<SentBody<AlipaySignIn>>,
) -> ApiResult<Json<SignedInCustomerView>> {
    let given = checked_sign_in(&mut call, sent).await?;
    let name = given.name.or_else(|| Some(ALIPAY_NAME.to_owned()));

    let identities = prove_alipay_user(&mut call, &given.code).await?;
    sign_in(&mut call, &ProvenUser { identities, name, verified_email: None }, given.invite_code).await
}

pub async fn sign_in(
    call: &mut Call,
    user: &ProvenUser,
    invite_code: Option<String>,
) -> ApiResult<Json<SignedInCustomerView>> {
    let customer = enter(call, user).await?;
    let invitation = call.accept_invitation(customer.account_id, invite_code.as_deref()).await?;
    begin_with(call, customer.account_id.0, customer, invitation).await
}

#[derive(Serialize, JsonSchema)]
struct WechatPage {
    /// Open it in WeChat's browser.
    url: String,
}

async fn begin_visit(mut call: Call, sent: Later<SentBody<WechatVisit>>) -> ApiResult<Json<WechatPage>> {
    call.count_write()?;
    let WechatVisit { return_to, app_id, silent } = sent.receive(&mut call).await?.parse()?;
    let view = read(&call.api, Consistency::Local, None).await?;
    let (url, cookie) = authorize(&call, &view, app_id.as_deref(), &return_to, silent)?;
    Ok(Json::new(&WechatPage { url }).cookie(cookie))
}

#[derive(Serialize, JsonSchema)]
struct OpenidProof {
    /// The AppID.
    app_id: String,
    /// Lets its holder pay as this user.
    openid_proof: String,
    /// Seconds for which the proof is valid.
    expires_in: i64,
}

async fn prove_openid(mut call: Call, sent: Later<SentBody<WechatCode>>) -> ApiResult<Json<OpenidProof>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?;
    let (ProvenIdentity { app_id, subject, .. }, _) = prove_user(&call, &given).await?;
    Ok(proof_reply(&call, app_id.unwrap_or_default(), &subject))
}

async fn prove_alipay_openid(mut call: Call, sent: Later<SentBody<AlipayCode>>) -> ApiResult<Json<OpenidProof>> {
    call.count_write()?;
    let AlipayCode { code } = sent.receive(&mut call).await?.parse()?;
    let (app, identities) = exchange_code(&call, &code).await?;
    Ok(proof_reply(&call, app.app_id().to_owned(), &identities[0].subject))
}

fn proof_reply(call: &Call, app_id: String, openid: &str) -> Json<OpenidProof> {
    let proof = openid_proof(&call.api, &app_id, openid);
    Json::new(&OpenidProof { app_id, openid_proof: proof, expires_in: OPENID_PROOF_S })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WechatPageToSign {
    /// The path of the page with its query, and without its fragment.
    path: String,
    /// The official account. Default: the first.
    app_id: Option<String>,
}

async fn js_config(mut call: Call, sent: Later<SentBody<WechatPageToSign>>) -> ApiResult<Json<WechatJsConfig>> {
    call.count_write()?;
    let WechatPageToSign { path, app_id } = sent.receive(&mut call).await?.parse()?;
    let config = sign_page(&call, app_id.as_deref(), &path).await?;
    Ok(Json::new(&config))
}
