//! SMS through Aliyun's `SendSms`, signed with ACS3-HMAC-SHA256.

use std::{collections::BTreeMap, time::Duration};

use agora_domain::messages::MessageFault;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::Client;
use ring::{
    digest::{SHA256, digest},
    hmac,
};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{
    message::{OutgoingMessage, SendFailure},
    network::{MessageNetwork, service_url},
};
use crate::{
    exchange::{ProviderResponse, RESPONSE_BYTES_MAX, receive},
    formats::{china_time, upper_hex},
    keys::{KeyField, KeyReader},
};

pub const ALIYUN_SMS_URL: &str = "https://dysmsapi.aliyuncs.com";
pub const FIELDS: &[KeyField] =
    &[KeyField::public("access_key_id"), KeyField::secret("access_key_secret"), KeyField::public("sign_name")];
/// Maximum length of the value of a variable, in characters.
const VALUE_CHARS_MAX: usize = 35;
/// Maximum number of queries for the carrier's report, one a second.
const QUERIES_MAX: i64 = 7;
/// The values of `SendStatus` once the carrier has reported.
const UNDELIVERED: u64 = 2;
const DELIVERED: u64 = 3;
const ALGORITHM: &str = "ACS3-HMAC-SHA256";
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub struct AliyunSms {
    key_id: String,
    key_secret: String,
    sign_name: String,
    origin: String,
    client: Client,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AliyunReply {
    code: String,
    #[serde(default)]
    message: String,
    biz_id: Option<String>,
}

impl AliyunSms {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let (key_id, key_secret) = (reader.word("access_key_id"), reader.word("access_key_secret"));
        Some(Self {
            key_id: key_id?,
            key_secret: key_secret?,
            sign_name: reader.text("sign_name")?.to_owned(),
            origin: network.aliyun_url.clone(),
            client: network.client.get(),
        })
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let phone = message.phone()?;
        let values: BTreeMap<_, _> = message
            .parameters
            .iter()
            .map(|(name, value)| (name, fitted(value, message.exact_parameters.contains(name))))
            .collect();
        let values = json!(values).to_string();
        let parameters = [
            ("PhoneNumbers", phone.trim_start_matches('+')),
            ("SignName", self.sign_name.as_str()),
            ("TemplateCode", message.template()?),
            ("TemplateParam", values.as_str()),
        ];
        self.call("SendSms", &parameters, &message.id, now_ms).await?.json::<AliyunReply>()?.into_receipt()
    }

    /// Waits for the carrier's report, and returns whether it has come. The caller limits the time.
    pub async fn await_delivery(
        &self,
        message: &OutgoingMessage,
        receipt: &str,
        sent_ms: i64,
    ) -> Result<bool, SendFailure> {
        let phone = message.phone()?;
        let day = china_time(sent_ms).strftime("%Y%m%d").to_string();
        let parameters = [
            ("BizId", receipt.trim_start_matches("BizId ")),
            ("CurrentPage", "1"),
            ("PageSize", "1"),
            // A number of the mainland is queried without the code of its country.
            ("PhoneNumber", phone.trim_start_matches("+86").trim_start_matches('+')),
            ("SendDate", day.as_str()),
        ];

        for second in 0..QUERIES_MAX {
            let response = self.call("QuerySendDetails", &parameters, &message.id, sent_ms + second * 1_000).await;
            let reply: Value = response.ok().and_then(|response| response.json().ok()).unwrap_or_default();
            let report = &reply["SmsSendDetailDTOs"]["SmsSendDetailDTO"][0];
            match report["SendStatus"].as_u64() {
                Some(DELIVERED) => return Ok(true),
                Some(UNDELIVERED) => {
                    let code = report["ErrCode"].as_str().unwrap_or_default();
                    return Err(SendFailure::Final(
                        format!("the carrier did not deliver the message: {code:.64}").into(),
                    )
                    .because(MessageFault::NotDelivered));
                }
                // The key may have only the right to send.
                _ if reply["Code"] != "OK" => break,
                _ => sleep(Duration::from_secs(1)).await,
            }
        }
        Ok(false)
    }

    /// The signature needs parameters and headers in the order of their names.
    async fn call(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
        message_id: &str,
        now_ms: i64,
    ) -> Result<ProviderResponse, SendFailure> {
        let pairs: Vec<String> =
            parameters.iter().map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, RESERVED))).collect();
        let query = pairs.join("&");
        let url = service_url(&self.origin, &format!("/?{query}"))?;
        let time = Timestamp::from_second(now_ms / 1_000).unwrap_or(Timestamp::MAX);
        let nonce = sha256(&format!("{message_id} {query} {now_ms}"));
        let headers = [
            ("host", url.authority().to_owned()),
            ("x-acs-action", action.to_owned()),
            ("x-acs-content-sha256", sha256("")),
            ("x-acs-date", time.to_string()),
            ("x-acs-signature-nonce", nonce[..32].to_owned()),
            ("x-acs-version", "2017-05-25".to_owned()),
        ];
        let signed = authorization(&self.key_id, &self.key_secret, &query, &headers);
        let request = self
            .client
            .post(url)
            .header("authorization", signed)
            .header("accept", "application/json")
            .header("content-length", "0");
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        Ok(receive(request, RESPONSE_BYTES_MAX).await?)
    }
}

impl AliyunReply {
    fn into_receipt(self) -> Result<String, SendFailure> {
        let text = format!("Aliyun did not accept the message: {:.64}: {:.200}", self.code, self.message);
        Err(match self.code.as_str() {
            "OK" => return Ok(format!("BizId {:.64}", self.biz_id.unwrap_or_default())),
            // Aliyun's own text quotes the request.
            "SignatureDoesNotMatch" => {
                SendFailure::Outage("Aliyun reports SignatureDoesNotMatch: check access_key_secret".into())
            }
            "isv.MOBILE_NUMBER_ILLEGAL"
            | "isv.SMS_TEMPLATE_ILLEGAL"
            | "isv.TEMPLATE_MISSING_PARAMETERS"
            | "isv.INVALID_PARAMETERS"
            | "isv.INVALID_JSON_PARAM"
            | "isv.BLACK_KEY_CONTROL_LIMIT"
            | "isv.PARAM_LENGTH_LIMIT"
            | "isv.PARAM_NOT_SUPPORT_URL" => SendFailure::Final(text.into()),
            "isv.OUT_OF_SERVICE"
            | "isv.AMOUNT_NOT_ENOUGH"
            | "isv.ACCOUNT_NOT_EXISTS"
            | "isv.ACCOUNT_ABNORMAL"
            | "isv.PRODUCT_UN_SUBSCRIPT"
            | "isv.PRODUCT_UNSUBSCRIBE"
            | "isv.SMS_SIGNATURE_ILLEGAL"
            | "isv.DAY_LIMIT_CONTROL" => SendFailure::Outage(text.into()),
            code if code.starts_with("isv.") => SendFailure::Temporary(text.into()),
            _ => SendFailure::Outage(text.into()),
        })
    }
}

/// Aliyun refuses the whole message if a value is empty or too long. For an exact value, that is
/// better than delivering a part.
fn fitted(value: &str, is_exact: bool) -> String {
    match value.chars().count() {
        0 => "-".to_owned(),
        count if is_exact || count <= VALUE_CHARS_MAX => value.to_owned(),
        _ => value.chars().take(VALUE_CHARS_MAX - 1).chain(['…']).collect(),
    }
}

fn sha256(text: &str) -> String {
    upper_hex(digest(&SHA256, text.as_bytes()).as_ref()).to_ascii_lowercase()
}

/// Signs a `POST` to `/` without a body.
fn authorization(key_id: &str, key_secret: &str, query: &str, headers: &[(&str, String); 6]) -> String {
    let names = headers.each_ref().map(|(name, _)| *name).join(";");
    let lines = headers.each_ref().map(|(name, value)| format!("{name}:{value}\n")).concat();
    let request = sha256(&format!("POST\n/\n{query}\n{lines}\n{names}\n{}", sha256("")));
    let key = hmac::Key::new(hmac::HMAC_SHA256, key_secret.as_bytes());
    let signature = upper_hex(hmac::sign(&key, format!("{ALGORITHM}\n{request}").as_bytes()).as_ref());
    format!("{ALGORITHM} Credential={key_id},SignedHeaders={names},Signature={}", signature.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_that_of_the_example_in_aliyuns_documentation() {
        let headers = [
            ("host", "ecs.cn-shanghai.aliyuncs.com".to_owned()),
            ("x-acs-action", "RunInstances".to_owned()),
            ("x-acs-content-sha256", sha256("")),
            ("x-acs-date", "2023-10-26T10:22:32Z".to_owned()),
            ("x-acs-signature-nonce", "3156853299f313e23d1673dc12e1703d".to_owned()),
            ("x-acs-version", "2014-05-26".to_owned()),
        ];
        let query = "ImageId=win2019_1809_x64_dtc_zh-cn_40G_alibase_20230811.vhd&RegionId=cn-shanghai";
        let signed = authorization("YourAccessKeyId", "YourAccessKeySecret", query, &headers);
        assert!(signed.ends_with("=06563a9e1b43f5dfe96b81484da74bceab24a1d853912eee15083a6f0f3283c0"), "{signed}");
    }
}
