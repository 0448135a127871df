//! The request body of `POST /payments`.

use std::net::IpAddr;

use agora_api_base::{
    request::check::Check,
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, label, money, of, one_of, order_no, string, text},
    },
};
use agora_api_providers::options::{APP_ID_CHARS_MAX, check_huabei_months};
use agora_domain::{
    OrderId,
    order::{Instalment, PaymentMethod},
    payments::{AttemptChoices, HUABEI_MONTHS, NewPayment, Payer, PaymentScene},
};
use http::HeaderMap;
use reqwest::Url;
use serde::Deserialize;
use serde_json::{Value, json};

use super::payer_address::payer_address;

/// WeChat's limit for an openid.
const OPENID_CHARS_MAX: usize = 128;
/// Maximum length of a return URL after percent encoding.
const URL_CHARS_MAX: usize = 1_000;
const PROOF_CHARS_MAX: usize = 1_000;

pub fn schemas() -> Value {
    json!({
        "PaymentScene": one_of(&PaymentScene::ALL.map(PaymentScene::as_str)),
        "NewPayment": body([
            ("order_no", order_no()),
            ("provider", of("PaymentMethod")),
            ("scene?", of("PaymentScene")),
            ("payer?", body([("openid?", label(OPENID_CHARS_MAX)), ("client_ip?", string())])),
            ("return_url?", text(URL_CHARS_MAX)),
            ("expected_total?", money(0)),
            ("kind?", of("Instalment")),
            ("huabei_months?", of("HuabeiMonths")),
            ("renew?", boolean()),
            ("app_id?", label(APP_ID_CHARS_MAX)),
            ("openid_proof?", label(PROOF_CHARS_MAX)),
        ]),
        "HuabeiMonths": {"type": "integer", "enum": HUABEI_MONTHS},
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewPaymentBody<'a> {
    order_no: String,
    provider: Option<String>,
    scene: Option<PaymentScene>,
    payer: Option<Payer>,
    return_url: Option<String>,
    #[serde(borrow)]
    expected_total: Option<Amount<'a>>,
    kind: Option<Instalment>,
    huabei_months: Option<u8>,
    renew: Option<bool>,
    app_id: Option<String>,
    openid_proof: Option<String>,
}

impl NewPaymentBody<'_> {
    /// Also returns the proof of an openid.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn read(
        self,
        default_provider: Option<PaymentMethod>,
    ) -> ApiResult<(NewPayment, AttemptChoices, Option<String>)> {
        let mut check = Check::default();
        let order =
            self.order_no.parse().map(OrderId).ok().or_else(|| check.id(format_args!("/order_no"), &self.order_no));
        let provider = self.provider.as_deref().or(default_provider.map(PaymentMethod::as_str));
        let provider = check.payment_method(format_args!("/provider"), provider.unwrap_or_default());
        let payer = self.payer.unwrap_or_default();
        check_payer(&mut check, &payer);
        for (field, value, chars_max) in
            [("app_id", &self.app_id, APP_ID_CHARS_MAX), ("openid_proof", &self.openid_proof, PROOF_CHARS_MAX)]
        {
            let Some(value) = value else { continue };
            check.label(format_args!("/{field}"), value, chars_max);
            if provider.is_some_and(|provider| provider != PaymentMethod::Wechat) {
                check.wrong(format_args!("/{field}"), "INVALID", format_args!("is only for wechat"));
            }
        }
        let has_openid = payer.openid.is_some() || self.openid_proof.is_some();
        let scene = provider.map(|provider| check_scene(&mut check, provider, self.scene, has_openid));
        let return_url = self.return_url.and_then(|url| check_return_url(&mut check, &url));
        let expected_total = check.expected_total("", self.expected_total);
        let choices = AttemptChoices {
            huabei_months: self.huabei_months,
            renew: self.renew.unwrap_or_default(),
            app_id: self.app_id,
        };
        if let Some(months) = choices.huabei_months {
            check_huabei_months(&mut check, format_args!("/huabei_months"), months);
            if provider.is_some_and(|provider| provider != PaymentMethod::Alipay) {
                check.wrong(format_args!("/huabei_months"), "INVALID", format_args!("is only for alipay"));
            }
        }
        let ((order, provider), scene) = check.done(order.zip(provider).zip(scene))?;
        let request = NewPayment { order, provider, scene, payer, return_url, expected_total, instalment: self.kind };
        Ok((request, choices, self.openid_proof))
    }
}

/// Adds the address of a buyer who sends the request, where the provider requires it.
///
/// # Errors
/// 400 if a field is missing that the provider requires for the scene.
pub fn complete(mut request: NewPayment, buyer: Option<IpAddr>, headers: &HeaderMap) -> ApiResult<NewPayment> {
    let (at, is_given) = match (request.provider, request.scene) {
        (PaymentMethod::Wechat, PaymentScene::Jsapi) => ("/payer/openid", request.payer.openid.is_some()),
        (PaymentMethod::Wechat, PaymentScene::H5) => {
            request.payer.client_ip =
                request.payer.client_ip.or_else(|| Some(payer_address(buyer?, headers).to_string()));
            ("/payer/client_ip", request.payer.client_ip.is_some())
        }
        (PaymentMethod::Stripe, PaymentScene::Page) => ("/return_url", request.return_url.is_some()),
        _ => return Ok(request),
    };
    let mut check = Check::default();
    if !is_given {
        let (scene, provider) = (request.scene.as_str(), request.provider.as_str());
        let other_ways = if request.scene == PaymentScene::Jsapi {
            ": send it, or the openid_proof of POST /auth/wechat/openid, or sign the customer in with WeChat"
        } else {
            ""
        };
        let message = format_args!("is required for the scene {scene} of {provider}{other_ways}");
        check.wrong(format_args!("{at}"), "REQUIRED", message);
    }
    check.done(Some(request))
}

fn check_payer(check: &mut Check, payer: &Payer) {
    if let Some(openid) = &payer.openid {
        check.label(format_args!("/payer/openid"), openid, OPENID_CHARS_MAX);
    }
    if payer.client_ip.as_ref().is_some_and(|address| address.parse::<IpAddr>().is_err()) {
        check.wrong(format_args!("/payer/client_ip"), "INVALID", format_args!("must be an IPv4 or IPv6 address"));
    }
}

fn check_scene(
    check: &mut Check,
    provider: PaymentMethod,
    given: Option<PaymentScene>,
    has_openid: bool,
) -> PaymentScene {
    let supported = PaymentScene::of(provider);
    let is_in_wechat = provider == PaymentMethod::Wechat && has_openid;
    let scene = given.unwrap_or(if is_in_wechat { PaymentScene::Jsapi } else { supported[0] });
    if !supported.contains(&scene) {
        let names = supported.iter().map(|scene| scene.as_str()).collect::<Vec<_>>().join(", ");
        check.wrong(
            format_args!("/scene"),
            "INVALID",
            format_args!("must be one of {names} for {}", provider.as_str()),
        );
    }
    scene
}

fn check_return_url(check: &mut Check, text: &str) -> Option<String> {
    let is_valid = |url: &Url| matches!(url.scheme(), "http" | "https") && url.as_str().len() <= URL_CHARS_MAX;
    let url = Url::parse(text).ok().filter(is_valid);
    if url.is_none() {
        let message = format_args!("must be an http or https URL of at most {URL_CHARS_MAX} characters");
        check.wrong(format_args!("/return_url"), "INVALID", message);
    }
    url.map(String::from)
}
