//! The request body of `POST /payments`.

use std::net::IpAddr;

use agora_api_base::{
    request::{
        check::Check,
        inputs::{GivenOrder, Label},
    },
    response::{money::GivenMoney, problem::ApiResult},
};
use agora_api_providers::options::check_huabei_months;
use agora_domain::{
    ErrorText, OrderId,
    order::{Instalment, PaymentMethod},
    payments::{
        AttemptChoices, NewPayment, Payer, PaymentScene,
        account_options::{APP_ID_CHARS_MAX, HuabeiMonths},
    },
};
use http::HeaderMap;
use reqwest::Url;
use schemars::JsonSchema;
use serde::Deserialize;

use super::payer_address::payer_address;

/// Maximum length of a return URL after percent encoding.
const URL_CHARS_MAX: usize = 1_000;
const PROOF_CHARS_MAX: usize = 1_000;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewPayment")]
pub struct NewPaymentBody {
    #[schemars(with = "GivenOrder")]
    order_no: String,
    #[schemars(with = "PaymentMethod")]
    provider: Option<String>,
    /// How the buyer pays. Default: the first of the provider, such as `NATIVE` for WeChat Pay.
    scene: Option<PaymentScene>,
    /// What WeChat Pay or Alipay needs to know about the buyer.
    payer: Option<Payer>,
    /// Where the provider sends the buyer afterwards. Required for Stripe's `PAGE`.
    #[schemars(length(max = URL_CHARS_MAX))]
    return_url: Option<String>,
    expected_total: Option<GivenMoney>,
    /// For a presale: the instalment, so that a repeated deposit does not pay the balance.
    kind: Option<Instalment>,
    /// Chooses one of the account's instalment plans at Alipay.
    huabei_months: Option<HuabeiMonths>,
    /// Begins a new attempt although an equal one is open.
    renew: Option<bool>,
    /// The app in which the buyer pays with WeChat Pay or Alipay. Default: that of a found openid, or that of
    /// the account's keys.
    app_id: Option<Label<APP_ID_CHARS_MAX>>,
    /// From `POST /auth/wechat/openid` or `/auth/alipay/openid`, for a buyer who has not signed in there.
    openid_proof: Option<Label<PROOF_CHARS_MAX>>,
}

impl NewPaymentBody {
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
        let has_openid = payer.openid.is_some() || self.openid_proof.is_some();
        let is_in_alipay = provider == Some(PaymentMethod::Alipay) && self.scene == Some(PaymentScene::Jsapi);
        let has_apps = is_in_alipay || provider.is_none_or(|provider| provider == PaymentMethod::Wechat);
        let app_id = check_app_field(&mut check, "/app_id", self.app_id, has_apps);
        let openid_proof = check_app_field(&mut check, "/openid_proof", self.openid_proof, has_apps);
        let scene = provider.map(|provider| check_scene(&mut check, provider, self.scene, has_openid));
        let return_url = self.return_url.and_then(|url| check_return_url(&mut check, &url));
        let expected_total = check.value("/expected_total", self.expected_total);
        let choices = AttemptChoices {
            huabei_months: self.huabei_months.map(|months| months.0),
            renew: self.renew.unwrap_or_default(),
            app_id,
        };
        if let Some(months) = choices.huabei_months {
            check_huabei_months(&mut check, format_args!("/huabei_months"), months);
            if provider.is_some_and(|provider| provider != PaymentMethod::Alipay) {
                check.wrong("/huabei_months", "INVALID", "is only for alipay");
            }
        }
        let ((order, provider), scene) = check.done(order.zip(provider).zip(scene))?;
        let request = NewPayment { order, provider, scene, payer, return_url, expected_total, instalment: self.kind };
        Ok((request, choices, openid_proof))
    }
}

/// Adds the address of a buyer who sends the request, where the provider requires it.
///
/// # Errors
/// 400 if a field is missing that the provider requires for the scene.
pub fn complete(mut request: NewPayment, buyer: Option<IpAddr>, headers: &HeaderMap) -> ApiResult<NewPayment> {
    let (at, is_given) = match (request.provider, request.scene) {
        (PaymentMethod::Wechat | PaymentMethod::Alipay, PaymentScene::Jsapi) => {
            ("/payer/openid", request.payer.openid.is_some())
        }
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
        let other_ways = if request.provider == PaymentMethod::Alipay {
            ": send it, or the openid_proof of POST /auth/alipay/openid, or sign the customer in with Alipay"
        } else if request.scene == PaymentScene::Jsapi {
            ": send it, or the openid_proof of POST /auth/wechat/openid, or sign the customer in with WeChat"
        } else {
            ""
        };
        let message = ErrorText::new("is required for the scene {scene} of {provider}")
            .with("scene", scene)
            .with("provider", format_args!("{provider}{other_ways}"));
        check.wrong(at, "REQUIRED", message);
    }
    Ok(check.done(Some(request))?)
}

fn check_app_field<const MAX: usize>(
    check: &mut Check,
    at: &str,
    given: Option<Label<MAX>>,
    has_apps: bool,
) -> Option<String> {
    let value = check.read(at, given?);
    if !has_apps {
        check.wrong(at, "INVALID", "is only for wechat, and JSAPI of alipay");
    }
    value
}

fn check_payer(check: &mut Check, payer: &Payer) {
    if let Some(openid) = &payer.openid {
        check.label(format_args!("/payer/openid"), openid, Payer::OPENID_CHARS_MAX);
    }
    if payer.client_ip.as_ref().is_some_and(|address| address.parse::<IpAddr>().is_err()) {
        check.wrong("/payer/client_ip", "INVALID", "must be an IPv4 or IPv6 address");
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
        let message = ErrorText::new("must be one of {names} for {provider}")
            .with("names", names)
            .with("provider", provider.as_str());
        check.wrong("/scene", "INVALID", message);
    }
    scene
}

fn check_return_url(check: &mut Check, text: &str) -> Option<String> {
    let is_valid = |url: &Url| matches!(url.scheme(), "http" | "https") && url.as_str().len() <= URL_CHARS_MAX;
    let url = Url::parse(text).ok().filter(is_valid);
    if url.is_none() {
        let message =
            ErrorText::new("must be an http or https URL of at most {max} characters").with("max", URL_CHARS_MAX);
        check.wrong("/return_url", "INVALID", message);
    }
    url.map(String::from)
}
