//! Calls to Alipay and its callbacks. It recognises a repeated call by the shop's number.
//!
//! For pages and apps, the shop only signs a link. Alipay learns of the payment when the buyer
//! opens that link, so until it expires, a payment that Alipay does not know can still be paid.

use std::collections::BTreeMap;

use agora_domain::{
    Currency,
    payments::{PayerAction, PaymentReport, PaymentScene, RefundReport, ReversalReport, ReversalStatus},
};
use encoding_rs::GBK;
use http::{HeaderMap, header::CONTENT_TYPE};
use jiff::civil::Date;
use reqwest::Client;
use serde_json::{Value, json, value::RawValue};

use super::{
    keys::AlipayKeys,
    messages::{AlipayFields, is_user_id},
};
use crate::{
    callback::{CLOCK_TOLERANCE_MS, CallbackRefusal, ProviderNotice},
    exchange::{Exchanged, RESPONSE_BYTES_MAX, download, send, unexpected_response},
    formats::{FORM_TYPE, absent_day_file, china_time, encode_form},
    provider::{DayFile, PaymentProvider, ProviderCall, ProviderError, ProviderPayment, ProviderRefund, ProviderUrls},
};

pub const ALIPAY_URL: &str = "https://openapi.alipay.com";
/// Maximum age of a callback. Alipay repeats one for about 25 hours.
const CALLBACK_AGE_MS_MAX: i64 = 26 * 3_600_000;
/// The end of the sub-code for an unknown payment, whose prefix varies.
const NO_TRADE: &str = "TRADE_NOT_EXIST";

pub struct Alipay {
    pub(super) keys: AlipayKeys,
    urls: ProviderUrls,
    pub(super) client: Client,
}

impl Alipay {
    pub fn new(keys: AlipayKeys, urls: ProviderUrls) -> Self {
        Self { keys, client: urls.client.get(), urls }
    }

    /// Returns a signed request as two forms: the common parameters and the content.
    fn forms(&self, method: &str, content: &[(&str, &str)], return_url: Option<&str>, now_ms: i64) -> [String; 2] {
        let time = format_time(now_ms);
        let mut common = vec![
            ("app_id", self.keys.app_id.as_str()),
            ("method", method),
            ("format", "JSON"),
            ("charset", "utf-8"),
            ("sign_type", "RSA2"),
            ("timestamp", &time),
            ("version", "1.0"),
            ("notify_url", &self.urls.notify_url),
        ];
        common.retain(|(_, value)| !value.is_empty());
        common.extend(self.keys.certificate_numbers.iter().map(|(name, number)| (*name, number.as_str())));
        common.extend(return_url.map(|url| ("return_url", url)));
        let signature = self.keys.sign(&[&common[..], content].concat());
        common.push(("sign", &signature));
        [encode_form(&common), encode_form(content)]
    }

    fn gateway(&self, query: &str) -> String {
        self.urls.of(&format!("/gateway.do?{query}"))
    }

    pub(super) async fn call(&self, method: &str, content: &Value, now_ms: i64) -> Exchanged<AlipayFields> {
        self.post(method, &[("biz_content", content.to_string().as_str())], now_ms).await
    }

    pub(super) async fn post(&self, method: &str, content: &[(&str, &str)], now_ms: i64) -> Exchanged<AlipayFields> {
        let [query, body] = self.forms(method, content, None, now_ms);
        let request = self.client.post(self.gateway(&query)).header(CONTENT_TYPE, FORM_TYPE).body(body);
        let mut response = send(request, RESPONSE_BYTES_MAX).await?;
        // The gateway's own errors can be in GBK.
        if str::from_utf8(&response.body).is_err() {
            response.body = GBK.decode(&response.body).0.into_owned().into();
        }
        let parts: BTreeMap<String, &RawValue> = response.json()?;
        let content = parts.get(&format!("{}_response", method.replace('.', "_"))).or(parts.get("error_response"));
        let content = content.ok_or_else(unexpected_response)?.get();
        // Errors that leave the result unknown need no signature, and some have none.
        let result = AlipayFields(serde_json::from_str(content).map_err(|_| unexpected_response())?).into_result()?;
        let signature: Option<String> = parts.get("sign").and_then(|sign| serde_json::from_str(sign.get()).ok());
        let is_signed =
            |text: &str| signature.as_ref().is_some_and(|sign| self.keys.alipay_key.verifies(text.as_bytes(), sign));
        // Alipay's own libraries also accept a signature of the text with unescaped slashes.
        if !is_signed(content) && !is_signed(&content.replace("\\/", "/")) {
            return Err(ProviderError::Keys("alipay_public_key does not verify the response".into()));
        }
        Ok(result)
    }

    /// An `open_id` of another app than the paying one has a field of its own.
    fn name_buyer(&self, payment: &ProviderPayment, content: &mut Value) {
        let buyer = payment.payer.openid.as_deref().unwrap_or_default();
        let field = match payment.app_id {
            _ if is_user_id(buyer) => "buyer_id",
            Some(_) => "op_buyer_open_id",
            None => "buyer_open_id",
        };

        content[field] = json!(buyer);
        content["op_app_id"] = json!(payment.app_id.as_ref().unwrap_or(&self.keys.app_id));
    }

    async fn find_payment(
        &self,
        payment: &ProviderPayment,
        now_ms: i64,
    ) -> Result<Option<PaymentReport>, ProviderError> {
        let Some(found) = self.find_trade(&payment.pay_no, now_ms).await? else { return Ok(None) };
        found.payment_report(now_ms).map(Some).ok_or_else(unexpected_response)
    }

    async fn find_trade(&self, pay_no: &str, now_ms: i64) -> Result<Option<AlipayFields>, ProviderError> {
        let found = match self.call("alipay.trade.query", &json!({"out_trade_no": pay_no}), now_ms).await? {
            Err(declined) if declined.code.ends_with(NO_TRADE) => return Ok(None),
            other => other?,
        };
        let is_requested = found.text("out_trade_no") == Some(pay_no);
        is_requested.then_some(Some(found)).ok_or_else(unexpected_response)
    }

    /// Returns `None` if Alipay has no record of the refund.
    async fn find_refund(&self, refund: &ProviderRefund, now_ms: i64) -> Result<Option<RefundReport>, ProviderError> {
        let content = json!({
            "out_trade_no": refund.payment.pay_no,
            "out_request_no": refund.refund_no,
            "query_options": ["gmt_refund_pay"],
        });
        let found = match self.call("alipay.trade.fastpay.refund.query", &content, now_ms).await? {
            Err(declined) if declined.code.ends_with(NO_TRADE) => return Ok(None),
            other => other?,
        };
        if found.text("refund_status") != Some("REFUND_SUCCESS") {
            // A record without this status does not prove that no money has moved.
            return if found.text("refund_amount").is_some() { Err(refund.unconfirmed()) } else { Ok(None) };
        }
        if found.text("out_request_no") != Some(&refund.refund_no)
            || found.amount("refund_amount") != Some(refund.amount)
        {
            return Err(unexpected_response());
        }
        Ok(Some(refunded(&found, now_ms)))
    }
}

impl PaymentProvider for Alipay {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let (method, product) = match payment.scene {
                _ if payment.amount.currency != Currency::CNY => return Ok(payment.unsupported()),
                PaymentScene::Page => ("alipay.trade.page.pay", "FAST_INSTANT_TRADE_PAY"),
                PaymentScene::H5 => ("alipay.trade.wap.pay", "QUICK_WAP_WAY"),
                PaymentScene::App => ("alipay.trade.app.pay", "QUICK_MSECURITY_PAY"),
                PaymentScene::Jsapi => ("alipay.trade.create", "JSAPI_PAY"),
                PaymentScene::Native if payment.is_order_code => ("alipay.trade.precreate", "QR_CODE_OFFLINE"),
                PaymentScene::Native => ("alipay.trade.precreate", "FACE_TO_FACE_PAYMENT"),
                _ => return Ok(payment.unsupported()),
            };
            let mut content = json!({
                "out_trade_no": payment.pay_no,
                "total_amount": payment.amount.major().to_string(),
                "subject": format!("订单 {}", payment.shown_no),
                "product_code": product,
                "time_expire": format_time(payment.deadline_ms()),
            });
            if let Some(plan) = payment.huabei {
                let seller_percent = if plan.interest_free { "100" } else { "0" };
                content["extend_params"] =
                    json!({"hb_fq_num": plan.months.to_string(), "hb_fq_seller_percent": seller_percent});
            }
            if payment.scene == PaymentScene::Jsapi {
                self.name_buyer(payment, &mut content);
            }

            let text = content.to_string();
            let link = || {
                self.forms(method, &[("biz_content", text.as_str())], payment.return_url.as_deref(), now_ms).join("&")
            };
            let action = match payment.scene {
                PaymentScene::Native | PaymentScene::Jsapi => match self.call(method, &content, now_ms).await? {
                    Ok(created) if payment.scene == PaymentScene::Jsapi => {
                        let trade_no = created.text("trade_no").ok_or_else(unexpected_response)?;
                        PayerAction::JsapiParams([("tradeNO".into(), trade_no.into())].into())
                    }
                    Ok(created) => {
                        PayerAction::Qr { code_url: created.text("qr_code").ok_or_else(unexpected_response)?.into() }
                    }
                    Err(declined) if declined.code == "ACQ.TRADE_HAS_SUCCESS" => {
                        return self.query(payment, now_ms).await;
                    }
                    Err(declined) => return Ok(declined.failed_payment()),
                },
                PaymentScene::App => PayerAction::AppParams([("order_string".into(), link())].into()),
                _ => PayerAction::Redirect { url: self.gateway(&link()) },
            };
            Ok(PaymentReport::Opened { action: Some(action), provider_ref: None })
        })
    }

    fn query<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move { Ok(self.find_payment(payment, now_ms).await?.unwrap_or(PaymentReport::StillOpen)) })
    }

    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let has_expired = now_ms > payment.deadline_ms() + CLOCK_TOLERANCE_MS;
            match self.call("alipay.trade.close", &json!({"out_trade_no": payment.pay_no}), now_ms).await? {
                Ok(_) => Ok(PaymentReport::Closed),
                Err(declined) if !declined.code.ends_with(NO_TRADE) => self.query(payment, now_ms).await,
                Err(_) if has_expired => Ok(PaymentReport::Closed),
                Err(_) => Ok(PaymentReport::StillOpen),
            }
        })
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move {
            let content = json!({
                "out_trade_no": refund.payment.pay_no,
                "out_request_no": refund.refund_no,
                "refund_amount": refund.amount.major().to_string(),
            });
            match self.call("alipay.trade.refund", &content, now_ms).await? {
                Ok(done) if done.text("out_trade_no") != Some(&refund.payment.pay_no) => Err(unexpected_response()),
                Ok(done) if done.text("fund_change") == Some("Y") => Ok(refunded(&done, now_ms)),
                // This call moved no money. Unless an earlier one did, it must be repeated.
                Ok(_) => self.query_refund(refund, now_ms).await,
                Err(declined) => {
                    Ok(self.find_refund(refund, now_ms).await?.unwrap_or_else(|| declined.refused_refund()))
                }
            }
        })
    }

    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move { self.find_refund(refund, now_ms).await?.ok_or_else(|| refund.unconfirmed()) })
    }

    fn reversals<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, Vec<ReversalReport>> {
        Box::pin(async move {
            let refunded = self.find_trade(&payment.pay_no, now_ms).await?.filter(AlipayFields::is_refunded);
            Ok(refunded.map(|_| ReversalReport::new("", ReversalStatus::Refunded, None)).into_iter().collect())
        })
    }

    fn complete_reversal<'a>(
        &'a self,
        payment: &'a ProviderPayment,
        report: ReversalReport,
        now_ms: i64,
    ) -> ProviderCall<'a, ReversalReport> {
        Box::pin(async move {
            if report.provider_ref.is_empty() {
                return Ok(report);
            }
            let content = json!({"out_trade_no": payment.pay_no, "out_request_no": report.provider_ref});
            let found = self.call("alipay.trade.fastpay.refund.query", &content, now_ms).await?.ok();
            let found = found.filter(|found| found.text("refund_status") == Some("REFUND_SUCCESS"));
            Ok(match found.and_then(|found| found.amount("refund_amount")) {
                Some(amount) => ReversalReport { status: ReversalStatus::Refunded, amount: Some(amount), ..report },
                None => report,
            })
        })
    }

    fn verify_callback(&self, _: &HeaderMap, body: &[u8], now_ms: i64) -> Result<ProviderNotice, CallbackRefusal> {
        let fields = self.keys.verify(body)?;
        let age_ms = now_ms - fields.time_ms("notify_time").ok_or(CallbackRefusal::Malformed)?;
        if !(-CLOCK_TOLERANCE_MS..=CALLBACK_AGE_MS_MAX).contains(&age_ms) {
            return Err(CallbackRefusal::Stale);
        }
        if fields.text("app_id") != Some(&self.keys.app_id) || fields.text("seller_id") != Some(&self.keys.seller_id) {
            return Err(CallbackRefusal::OtherMerchant);
        }
        if fields.text("notify_type") != Some("trade_status_sync") {
            return Ok(ProviderNotice::Ignored);
        }
        if fields.text("gmt_refund").is_some() {
            let payment = fields.text("out_trade_no").ok_or(CallbackRefusal::Malformed)?.to_owned();
            return Ok(fields
                .reversal()
                .map_or(ProviderNotice::Ignored, |report| ProviderNotice::Reversal { payment, report }));
        }
        let (pay_no, report) =
            fields.text("out_trade_no").zip(fields.payment_report(now_ms)).ok_or(CallbackRefusal::Malformed)?;
        Ok(ProviderNotice::Payment { pay_no: pay_no.to_owned(), report, app_id: None })
    }

    fn day_file(&self, date: Date, now_ms: i64) -> ProviderCall<'_, DayFile> {
        Box::pin(async move {
            // Without `secure`, the address of the file is one of plain HTTP.
            let content = json!({"bill_type": "trade", "bill_date": date.to_string(), "secure": "true"});
            let is_absent = |code: &str| code == "NO_BILL_DATA" || code.to_uppercase().ends_with("BILL_NOT_EXIST");
            let bill = match self.call("alipay.data.dataservice.bill.downloadurl.query", &content, now_ms).await? {
                Err(declined) if is_absent(&declined.code) => return Ok(absent_day_file(date, now_ms)),
                other => other?,
            };
            // The file is on another host, whose address Alipay has signed.
            let url = bill.text("bill_download_url").ok_or_else(unexpected_response)?;
            download(self.client.get(url)).await.map(DayFile::Content)
        })
    }

    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move { self.find_trade("KEYCHECK", now_ms).await.map(drop) })
    }

    fn keys_expire_ms(&self) -> Option<i64> {
        self.keys.expires_ms
    }
}

/// Alipay gives refunds no id of its own.
fn refunded(fields: &AlipayFields, now_ms: i64) -> RefundReport {
    RefundReport::Succeeded { provider_ref: None, at_ms: fields.time_ms("gmt_refund_pay").unwrap_or(now_ms) }
}

fn format_time(at_ms: i64) -> String {
    china_time(at_ms).strftime("%F %T").to_string()
}
