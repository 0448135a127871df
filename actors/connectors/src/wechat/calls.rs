//! Calls to WeChat Pay and its callbacks. It recognises a repeated call by the shop's number.

use agora_domain::{
    Currency,
    agents::PayoutReport,
    payments::{PayerAction, PaymentReport, PaymentScene, Refund, RefundReport, ReversalReport, ReversalStatus},
};
use http::{
    HeaderMap, Method, StatusCode, Uri,
    header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE},
};
use jiff::civil::Date;
use reqwest::{Client, RequestBuilder};
use ring::{
    digest::{SHA1_FOR_LEGACY_USE_ONLY, digest},
    rand::{SystemRandom, generate},
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    certificates::{CERTIFICATES, DownloadedCertificates},
    keys::{SERIAL_HEADER, SIGNATURE_HEADER, WechatKeys},
    messages::{WechatBill, WechatCiphertext, WechatEvent, WechatPrepayment, WechatRefund, WechatTransaction},
    transfers::{FINAL_REFUSALS, TRANSFERS, WechatTransfer, checked_name, transfer_body},
};
use crate::{
    callback::{CallbackRefusal, ProviderNotice},
    exchange::{Declined, Exchanged, ProviderResponse, RESPONSE_BYTES_MAX, download, send, unexpected_response},
    formats::{absent_day_file, china_time, encode_form, upper_hex},
    provider::{
        DayFile, PaymentProvider, ProviderCall, ProviderError, ProviderPayment, ProviderRefund, ProviderTransfer,
        ProviderUrls,
    },
};

pub const WECHAT_URL: &str = "https://api.mch.weixin.qq.com";
const PAYMENTS: &str = "/v3/pay/transactions";
const REFUNDS: &str = "/v3/refund/domestic/refunds";

pub struct Wechat {
    keys: WechatKeys,
    urls: ProviderUrls,
    client: Client,
    downloaded: DownloadedCertificates,
}

impl Wechat {
    pub fn new(keys: WechatKeys, urls: ProviderUrls) -> Self {
        Self { keys, client: urls.client.get(), urls, downloaded: DownloadedCertificates::default() }
    }

    /// Returns a signed POST, or a GET if there is no body. `null` is an empty body, and `path` includes
    /// the query.
    fn request(&self, path: &str, body: Option<Value>, now_ms: i64) -> RequestBuilder {
        let method = if body.is_some() { Method::POST } else { Method::GET };
        let body = body.filter(|body| !body.is_null()).map(|body| body.to_string()).unwrap_or_default();
        let (time, nonce) = ((now_ms / 1000).to_string(), nonce());
        let signature = self.keys.sign(&[method.as_str(), path, &time, &nonce, &body]);
        let authorization = format!(
            "WECHATPAY2-SHA256-RSA2048 mchid=\"{}\",nonce_str=\"{nonce}\",signature=\"{signature}\",\
             timestamp=\"{time}\",serial_no=\"{}\"",
            self.keys.merchant_id, self.keys.certificate.serial
        );
        let mut request = self.client.request(method, self.urls.of(path)).header(AUTHORIZATION, authorization);
        // This selects the key with which the response is signed.
        if let Some((id, _)) = &self.keys.public_key {
            request = request.header(SERIAL_HEADER, id);
        }
        request.header(ACCEPT, "application/json").header(CONTENT_TYPE, "application/json").body(body)
    }

    async fn call(&self, path: &str, body: Option<Value>, now_ms: i64) -> Exchanged<ProviderResponse> {
        self.exchange(self.request(path, body, now_ms), now_ms).await
    }

    async fn exchange(&self, request: RequestBuilder, now_ms: i64) -> Exchanged<ProviderResponse> {
        let response = send(request, RESPONSE_BYTES_MAX).await?;
        if response.status == StatusCode::UNAUTHORIZED {
            let declined = declined(&response)?;
            return Err(ProviderError::Keys(format!(
                "WeChat Pay refuses merchant_id or merchant_certificate: {declined}"
            )));
        }
        // Not all errors are signed.
        if response.status.is_success() || response.headers.contains_key(SIGNATURE_HEADER) {
            let verify = || self.keys.verify(&response.headers, &response.body, &self.downloaded.current(), now_ms);
            let mut verified = verify();
            if verified == Err(CallbackRefusal::UnknownKey) {
                self.refresh_keys(now_ms).await?;
                verified = verify();
            }
            verified.map_err(|refusal| match refusal {
                CallbackRefusal::UnknownKey | CallbackRefusal::Signature => ProviderError::Keys(format!(
                    "public_key and platform_certificates do not verify the response: {refusal}"
                )),
                _ => ProviderError::Unavailable(format!("the response cannot be verified: {refusal}")),
            })?;
        }
        Ok(if response.status.is_success() { Ok(response) } else { Err(declined(&response)?) })
    }

    /// Returns `None` if WeChat Pay does not know the payment or refund at `path`.
    async fn find(&self, path: &str, now_ms: i64) -> Result<Option<ProviderResponse>, ProviderError> {
        match self.call(path, None, now_ms).await? {
            Ok(response) => Ok(Some(response)),
            Err(declined) => match declined.code.as_str() {
                "ORDER_NOT_EXIST" | "ORDERNOTEXIST" | "RESOURCE_NOT_EXISTS" => Ok(None),
                _ => Err(declined.into()),
            },
        }
    }

    async fn find_payment(
        &self,
        payment: &ProviderPayment,
        now_ms: i64,
    ) -> Result<Option<PaymentReport>, ProviderError> {
        let Some(found) = self.find_trade(&payment.pay_no, now_ms).await? else { return Ok(None) };
        found.report().map(Some).ok_or_else(unexpected_response)
    }

    async fn find_trade(&self, pay_no: &str, now_ms: i64) -> Result<Option<WechatTransaction>, ProviderError> {
        let path = format!("{PAYMENTS}/out-trade-no/{pay_no}?mchid={}", self.keys.merchant_id);
        let Some(response) = self.find(&path, now_ms).await? else { return Ok(None) };
        let found: WechatTransaction = response.json()?;
        let is_requested = found.out_trade_no == pay_no && found.mchid == self.keys.merchant_id;
        is_requested.then_some(Some(found)).ok_or_else(unexpected_response)
    }

    async fn find_refund(&self, refund: &ProviderRefund, now_ms: i64) -> Result<Option<RefundReport>, ProviderError> {
        let response = self.find(&format!("{REFUNDS}/{}", refund.refund_no), now_ms).await?;
        response.map(|response| refund_report(refund, &response, now_ms)).transpose()
    }

    /// Begins with a query, because WeChat Pay requires one after every error of a request.
    async fn advance_transfer(&self, transfer: &ProviderTransfer, now_ms: i64) -> Result<PayoutReport, ProviderError> {
        let app_id = transfer.payee.app_id.as_deref().unwrap_or(&self.keys.app_id);
        let report = |found: &WechatTransfer| found.report(&self.keys.merchant_id, app_id);
        match self.find_transfer(transfer, now_ms).await? {
            // Queries do not reach back without limit, so it may have been paid.
            None if transfer.is_accepted => {
                return Err(ProviderError::Refused(
                    "WeChat Pay no longer finds the transfer: check it in the merchant platform".into(),
                ));
            }
            Some(found) if found.is_overdue(now_ms) => return self.cancel_transfer(transfer, now_ms).await,
            Some(found) if !found.needs_request(transfer.has_action) => return Ok(report(&found)),
            None | Some(_) => {}
        }
        let declined = match self.request_transfer(transfer, app_id, now_ms).await {
            Ok(Ok(response)) => return Ok(report(&transfer_in(transfer, &response)?)),
            Ok(Err(declined)) => declined,
            // The query has succeeded, so this must not stop the lane's payments.
            Err(ProviderError::Unavailable(cause)) => return Err(ProviderError::Refused(cause)),
            Err(error) => return Err(error),
        };
        let is_final = FINAL_REFUSALS.contains(&declined.code.as_str());
        match self.find_transfer(transfer, now_ms).await? {
            None if is_final && !transfer.is_accepted => Ok(PayoutReport::Failed { reason: declined.to_string() }),
            // The payee can never confirm it, for example because the scene has changed since the first request.
            Some(found) if is_final && found.needs_request(transfer.has_action) => {
                self.cancel_transfer(transfer, now_ms).await
            }
            found => found.and_then(|found| found.result()).ok_or_else(|| declined.into()),
        }
    }

    async fn find_transfer(
        &self,
        transfer: &ProviderTransfer,
        now_ms: i64,
    ) -> Result<Option<WechatTransfer>, ProviderError> {
        match self.call(&format!("{TRANSFERS}/out-bill-no/{}", transfer.payout_no), None, now_ms).await? {
            Err(declined) if declined.code == "NOT_FOUND" => Ok(None),
            other => transfer_in(transfer, &other?).map(Some),
        }
    }

    async fn request_transfer(
        &self,
        transfer: &ProviderTransfer,
        app_id: &str,
        now_ms: i64,
    ) -> Exchanged<ProviderResponse> {
        let mut body = transfer_body(transfer, app_id, &self.urls.notify_url);
        let Some(name) = checked_name(transfer) else { return self.call(TRANSFERS, Some(body), now_ms).await };
        if self.keys.encryption_key(&self.downloaded.current(), now_ms).is_none() {
            self.refresh_keys(now_ms).await?;
        }
        let downloaded = self.downloaded.current();
        let unencrypted = || ProviderError::Refused("the payee's name cannot be encrypted for WeChat Pay".into());
        let (serial, key) = self.keys.encryption_key(&downloaded, now_ms).ok_or_else(unencrypted)?;
        body["user_name"] = json!(key.encrypt(name).ok_or_else(unencrypted)?);
        let mut request = self.request(TRANSFERS, Some(body), now_ms);
        // Every request names the public key already.
        if self.keys.public_key.is_none() {
            request = request.header(SERIAL_HEADER, serial);
        }
        self.exchange(request, now_ms).await
    }

    /// The payee may be faster, so only a query shows the result.
    async fn cancel_transfer(&self, transfer: &ProviderTransfer, now_ms: i64) -> Result<PayoutReport, ProviderError> {
        let path = format!("{TRANSFERS}/out-bill-no/{}/cancel", transfer.payout_no);
        let cancelled = self.call(&path, Some(Value::Null), now_ms).await?;
        match self.find_transfer(transfer, now_ms).await?.and_then(|found| found.result()) {
            Some(result) => Ok(result),
            None => cancelled.map(|_| PayoutReport::Processing { provider_ref: None }).map_err(ProviderError::from),
        }
    }

    /// Only a new payment names the app. Nobody sees its code, so it cannot be paid. Other refusals
    /// prove nothing, because a merchant need not have QR codes.
    async fn check_app(&self, now_ms: i64) -> Result<(), ProviderError> {
        let pay_no = format!("KEYCHECK{:.24}", nonce());
        let body = json!({
            "appid": self.keys.app_id, "mchid": self.keys.merchant_id, "out_trade_no": pay_no,
            "description": "密钥检查", "notify_url": self.urls.notify_url, "amount": {"total": 1, "currency": "CNY"},
        });

        match self.call(&format!("{PAYMENTS}/native"), Some(body), now_ms).await? {
            Ok(_) => {
                let path = format!("{PAYMENTS}/out-trade-no/{pay_no}/close");
                self.call(&path, Some(json!({"mchid": self.keys.merchant_id})), now_ms).await.map(drop)
            }
            Err(declined) if declined.code == "APPID_MCHID_NOT_MATCH" => {
                Err(ProviderError::Keys("app_id is not linked to this merchant at WeChat Pay".into()))
            }
            Err(_) => Ok(()),
        }
    }

    fn app_of<'a>(&'a self, payment: &'a ProviderPayment) -> &'a str {
        payment.app_id.as_deref().unwrap_or(&self.keys.app_id)
    }

    /// Returns path and body of the request that creates a payment, if WeChat Pay supports it.
    fn creation(&self, payment: &ProviderPayment) -> Option<(String, Value)> {
        let mut body = json!({
            "appid": self.app_of(payment),
            "mchid": self.keys.merchant_id,
            "description": format!("订单 {}", payment.shown_no),
            "out_trade_no": payment.pay_no,
            "time_expire": china_time(payment.deadline_ms()).strftime("%FT%T+08:00").to_string(),
            "notify_url": self.urls.notify_url,
            "amount": {"total": payment.amount.minor, "currency": "CNY"},
        });
        let product = match payment.scene {
            _ if payment.amount.currency != Currency::CNY => return None,
            PaymentScene::Native => "native",
            PaymentScene::App => "app",
            PaymentScene::Jsapi => {
                body["payer"] = json!({"openid": payment.payer.openid});
                "jsapi"
            }
            PaymentScene::H5 => {
                body["scene_info"] = json!({"payer_client_ip": payment.payer.client_ip, "h5_info": {"type": "Wap"}});
                "h5"
            }
            _ => return None,
        };
        Some((format!("{PAYMENTS}/{product}"), body))
    }

    fn action(&self, payment: &ProviderPayment, handle: String, now_ms: i64) -> PayerAction {
        let (app_id, time, nonce) = (self.app_of(payment), (now_ms / 1000).to_string(), nonce());
        let sign = |last_line: &str| self.keys.sign(&[app_id, &time, &nonce, last_line]);
        let params =
            |pairs: &[(&str, &str)]| pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
        match (payment.scene, &payment.return_url) {
            (PaymentScene::Jsapi, _) => {
                let package = format!("prepay_id={handle}");
                PayerAction::JsapiParams(params(&[
                    ("appId", app_id),
                    ("timeStamp", &time),
                    ("nonceStr", &nonce),
                    ("package", &package),
                    ("signType", "RSA"),
                    ("paySign", &sign(&package)),
                ]))
            }
            (PaymentScene::App, _) => PayerAction::AppParams(params(&[
                ("appid", app_id),
                ("partnerid", &self.keys.merchant_id),
                ("prepayid", &handle),
                ("package", "Sign=WXPay"),
                ("noncestr", &nonce),
                ("timestamp", &time),
                ("sign", &sign(&handle)),
            ])),
            (PaymentScene::H5, Some(url)) => {
                PayerAction::Redirect { url: format!("{handle}&{}", encode_form(&[("redirect_url", url)])) }
            }
            (PaymentScene::H5, None) => PayerAction::Redirect { url: handle },
            _ => PayerAction::Qr { code_url: handle },
        }
    }
}

impl PaymentProvider for Wechat {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let Some((path, body)) = self.creation(payment) else { return Ok(payment.unsupported()) };
            match self.call(&path, Some(body), now_ms).await? {
                Ok(response) => {
                    let action = self.action(payment, response.json::<WechatPrepayment>()?.handle, now_ms);
                    Ok(PaymentReport::Opened { action: Some(action), provider_ref: None })
                }
                Err(declined) => match self.query(payment, now_ms).await {
                    Ok(PaymentReport::StillOpen) | Err(ProviderError::Refused(_)) => Ok(declined.failed_payment()),
                    other => other,
                },
            }
        })
    }

    fn query<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move { Ok(self.find_payment(payment, now_ms).await?.unwrap_or(PaymentReport::StillOpen)) })
    }

    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let path = format!("{PAYMENTS}/out-trade-no/{}/close", payment.pay_no);
            match self.call(&path, Some(json!({"mchid": self.keys.merchant_id})), now_ms).await? {
                Ok(_) => Ok(PaymentReport::Closed),
                Err(_) => Ok(self.find_payment(payment, now_ms).await?.unwrap_or(PaymentReport::Closed)),
            }
        })
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move {
            let body = json!({
                "out_trade_no": refund.payment.pay_no,
                "out_refund_no": refund.refund_no,
                "notify_url": self.urls.notify_url,
                "amount": {"refund": refund.amount.minor, "total": refund.payment.amount.minor, "currency": "CNY"},
            });
            match self.call(REFUNDS, Some(body), now_ms).await? {
                Ok(response) => refund_report(refund, &response, now_ms),
                Err(declined) => {
                    Ok(self.find_refund(refund, now_ms).await?.unwrap_or_else(|| declined.refused_refund()))
                }
            }
        })
    }

    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move { self.find_refund(refund, now_ms).await?.ok_or_else(|| refund.unconfirmed()) })
    }

    /// API v3 shows that a payment has refunds, but neither their numbers nor their sum.
    fn reversals<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, Vec<ReversalReport>> {
        Box::pin(async move {
            let refunded = self.find_trade(&payment.pay_no, now_ms).await?.filter(WechatTransaction::is_refunded);
            Ok(refunded.map(|_| ReversalReport::new("", ReversalStatus::Suspected, None)).into_iter().collect())
        })
    }

    fn transfer<'a>(&'a self, transfer: &'a ProviderTransfer, now_ms: i64) -> ProviderCall<'a, PayoutReport> {
        Box::pin(async move {
            if transfer.amount.currency != Currency::CNY {
                return Ok(PayoutReport::Failed { reason: "WeChat Pay pays out only CNY".into() });
            }
            self.advance_transfer(transfer, now_ms).await
        })
    }

    fn verify_callback(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now_ms: i64,
    ) -> Result<ProviderNotice, CallbackRefusal> {
        self.keys.verify(headers, body, &self.downloaded.current(), now_ms)?;
        let event: WechatEvent = serde_json::from_slice(body)?;
        let content = self.keys.decrypt(&event.resource).ok_or(CallbackRefusal::Undecryptable)?;
        match event.event_type.split_once('.') {
            Some(("TRANSACTION", _)) => {
                let payment: WechatTransaction = serde_json::from_slice(&content)?;
                if payment.mchid != self.keys.merchant_id {
                    return Err(CallbackRefusal::OtherMerchant);
                }
                let report = payment.report().ok_or(CallbackRefusal::Malformed)?;
                let app_id = Some(payment.appid).filter(|app_id| *app_id != self.keys.app_id);
                Ok(ProviderNotice::Payment { pay_no: payment.out_trade_no, report, app_id })
            }
            Some(("REFUND", _)) => {
                let refund: WechatRefund = serde_json::from_slice(&content)?;
                if refund.mchid != self.keys.merchant_id {
                    return Err(CallbackRefusal::OtherMerchant);
                }
                if Refund::id_of(&refund.out_refund_no).is_none() {
                    let report = refund.reversal().ok_or(CallbackRefusal::Malformed)?;
                    return Ok(ProviderNotice::Reversal { payment: refund.out_trade_no, report });
                }
                let (amount, report) = (refund.amount().ok_or(CallbackRefusal::Malformed)?, refund.report(now_ms));
                Ok(ProviderNotice::Refund { refund_no: refund.out_refund_no, amount, report })
            }
            Some(("MCHTRANSFER", "BILL.FINISHED")) => {
                let transfer: WechatTransfer = serde_json::from_slice(&content)?;
                if transfer.merchant_id() != Some(&self.keys.merchant_id) {
                    return Err(CallbackRefusal::OtherMerchant);
                }
                let (amount, report) = transfer.amount().zip(transfer.result()).ok_or(CallbackRefusal::Malformed)?;
                Ok(ProviderNotice::Transfer { payout_no: transfer.out_bill_no, amount, report })
            }
            _ => Ok(ProviderNotice::Ignored),
        }
    }

    fn day_file(&self, date: Date, now_ms: i64) -> ProviderCall<'_, DayFile> {
        Box::pin(async move {
            let path = format!("/v3/bill/tradebill?bill_date={date}&bill_type=ALL");
            let bill: WechatBill = match self.call(&path, None, now_ms).await? {
                Err(declined) if declined.code == "NO_STATEMENT_EXIST" => return Ok(absent_day_file(date, now_ms)),
                Err(declined) if declined.code == "STATEMENT_CREATING" => return Ok(DayFile::NotReady),
                other => other?.json()?,
            };
            // Signed requests go to the configured origin only.
            let url: Uri = bill.download_url.parse().map_err(|_| unexpected_response())?;
            let path = url.path_and_query().ok_or_else(unexpected_response)?;
            let file = download(self.request(path.as_str(), None, now_ms)).await?;
            if !upper_hex(digest(&SHA1_FOR_LEGACY_USE_ONLY, &file).as_ref()).eq_ignore_ascii_case(&bill.hash_value) {
                return Err(ProviderError::Refused("the downloaded file does not match its signed hash".into()));
            }
            Ok(DayFile::Content(file))
        })
    }

    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move {
            self.find_trade("KEYCHECK", now_ms).await?;
            self.check_app(now_ms).await?;
            // No other response is encrypted. Merchants without platform certificates get an error.
            let Ok(Ok(response)) = self.call(CERTIFICATES, None, now_ms).await else { return Ok(()) };
            match WechatCiphertext::deserialize(&response.json::<Value>()?["data"][0]["encrypt_certificate"]) {
                Ok(encrypted) if self.keys.decrypt(&encrypted).is_none() => {
                    Err(ProviderError::Keys("api_v3_key is not the key that is set at WeChat Pay".into()))
                }
                _ => Ok(()),
            }
        })
    }

    fn refresh_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        let download = async move { send(self.request(CERTIFICATES, None, now_ms), RESPONSE_BYTES_MAX).await };
        Box::pin(self.downloaded.refresh(&self.keys, download, now_ms))
    }

    fn keys_expire_ms(&self) -> Option<i64> {
        Some(self.keys.certificate.expires_ms)
    }
}

fn declined(response: &ProviderResponse) -> Result<Declined, ProviderError> {
    let Declined { code, message } = response.json()?;
    Ok(Declined { code, message: response.with_request_id(&message) })
}

fn refund_report(
    refund: &ProviderRefund,
    response: &ProviderResponse,
    now_ms: i64,
) -> Result<RefundReport, ProviderError> {
    let found: WechatRefund = response.json()?;
    let is_requested = found.out_refund_no == refund.refund_no && found.amount() == Some(refund.amount);
    is_requested.then(|| found.report(now_ms)).ok_or_else(unexpected_response)
}

fn transfer_in(transfer: &ProviderTransfer, response: &ProviderResponse) -> Result<WechatTransfer, ProviderError> {
    Some(response.json::<WechatTransfer>()?).filter(|found| found.is_of(transfer)).ok_or_else(unexpected_response)
}

fn nonce() -> String {
    upper_hex(&generate::<[u8; 16]>(&SystemRandom::new()).expect("the system provides random bytes").expose())
}
