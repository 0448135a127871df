//! Kuaidi100: a subscription per parcel, signed callbacks with all its events, and queries.
//!
//! A signature contains no time. Replaying a callback is harmless, because an event counts once.

use agora_domain::{
    fulfilment::{CarrierCode, TrackingEvent, TrackingStatus},
    time::Timestamp,
};
use md5::{Digest, Md5};
use reqwest::Client;
use ring::hmac;
use serde::Deserialize;
use serde_json::json;

use super::interface::{CarrierClient, CarrierNotice, TrackedParcel};
use crate::{
    callback::CallbackRefusal,
    exchange::{Declined, post_form, unexpected_response},
    formats::{parse_china_time, upper_hex},
    keys::{KeyField, KeyReader},
    provider::{ProviderCall, ProviderError, ProviderUrls},
};

pub const KUAIDI100_URL: &str = "https://poll.kuaidi100.com";
/// The value of `resultv2` with which every event has a status code.
const WITH_STATUS_CODES: &str = "4";

pub struct Kuaidi100 {
    pub(super) client: Client,
    pub(super) urls: ProviderUrls,
    customer: String,
    pub(super) key: String,
    /// Signs callbacks. The shop chooses it, and sends it with each subscription.
    salt: String,
}

/// A parcel's history, or the code with which a request has ended.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct KuaidiResult {
    return_code: Option<String>,
    message: Option<String>,
    com: Option<String>,
    nu: Option<String>,
    state: Option<String>,
    data: Option<Vec<KuaidiScan>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct KuaidiScan {
    time: Option<String>,
    ftime: Option<String>,
    context: Option<String>,
    area_name: Option<String>,
    status_code: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct KuaidiPush {
    /// The carrier of the subscription, if Kuaidi100 has found the number at another one.
    com_old: Option<String>,
    /// The other carrier, at which Kuaidi100 has then subscribed by itself.
    com_new: Option<String>,
    /// `abort` after 3 days without a first scan, or 60 days without a change.
    status: Option<String>,
    last_result: KuaidiResult,
}

/// Returns the JSON of the reply to a callback, which is accepted or has a refusal.
pub fn kuaidi100_reply(refusal: Option<&str>) -> String {
    let code = if refusal.is_some() { "500" } else { "200" };
    json!({"result": refusal.is_none(), "returnCode": code, "message": refusal.unwrap_or("成功")}).to_string()
}

impl Kuaidi100 {
    pub const FIELDS: &[KeyField] =
        &[KeyField::public("customer"), KeyField::secret("key"), KeyField::secret("salt").optional()];

    pub fn read(reader: &mut KeyReader<'_>, urls: ProviderUrls) -> Option<Self> {
        let (customer, key) = (reader.word("customer"), reader.word("key"));
        let salt = reader.parse("salt", "expected 10 to 32 random letters and digits", |text| {
            ((10..=32).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric()))
                .then(|| text.to_owned())
        });
        let (customer, key) = (customer?, key?);
        let salt = salt.unwrap_or_else(|| upper_hex(&hmac::sign(&hmac_key(&key), b"salt").as_ref()[..16]));
        Some(Self { client: urls.client.get(), urls, customer, key, salt })
    }

    async fn history(&self, company: &str, number: &str, phone: &str) -> Result<Vec<TrackingEvent>, ProviderError> {
        let param = json!({"com": company, "num": number, "phone": phone, "resultv2": WITH_STATUS_CODES}).to_string();
        let sign = signature(&[&param, &self.key, &self.customer]);
        let form = [("customer", self.customer.as_str()), ("sign", &sign), ("param", &param)];
        let result: KuaidiResult = post_form(&self.client, self.urls.of("/poll/query.do"), &form).await?;
        match result.return_code.as_deref() {
            None if result.nu.as_ref().is_some_and(|nu| nu.eq_ignore_ascii_case(number)) => Ok(result.events()),
            // The carrier does not know the number yet.
            Some("500") => Ok(Vec::new()),
            _ => Err(result.error()),
        }
    }
}

impl CarrierClient for Kuaidi100 {
    fn subscribe<'a>(&'a self, parcel: TrackedParcel<'a>) -> ProviderCall<'a, ()> {
        Box::pin(async move {
            let param = json!({
                "company": company(parcel.carrier),
                "number": parcel.tracking_no,
                "key": self.key,
                "parameters": {
                    "callbackurl": self.urls.notify_url,
                    "salt": self.salt,
                    "phone": parcel.phone_end(),
                    "resultv2": WITH_STATUS_CODES,
                },
            });
            let form = [("schema", "json"), ("param", &param.to_string())];
            let result: KuaidiResult = post_form(&self.client, self.urls.of("/poll"), &form).await?;
            // Here, 501 means that the subscription exists already.
            if matches!(result.return_code.as_deref(), Some("200" | "501")) { Ok(()) } else { Err(result.error()) }
        })
    }

    fn query<'a>(&'a self, parcel: TrackedParcel<'a>, _now_ms: i64) -> ProviderCall<'a, Vec<TrackingEvent>> {
        Box::pin(async move {
            self.history(company(parcel.carrier), parcel.tracking_no.as_str(), &parcel.phone_end()).await
        })
    }

    fn verify_callback(&self, body: &[u8]) -> Result<CarrierNotice, CallbackRefusal> {
        let field = |name| {
            let found = form_urlencoded::parse(body).find(|(given, _)| given == name);
            found.map(|(_, value)| value).ok_or(CallbackRefusal::Missing(name))
        };
        let (sign, param) = (field("sign")?, field("param")?);
        // Comparing keyed hashes takes the same time for every wrong signature.
        let key = hmac_key(&self.salt);
        let expected = hmac::sign(&key, signature(&[&param, &self.salt]).as_bytes());
        hmac::verify(&key, sign.to_ascii_uppercase().as_bytes(), expected.as_ref())
            .or(Err(CallbackRefusal::Signature))?;
        let KuaidiPush { com_old, com_new, status, last_result } = serde_json::from_str(&param)?;
        let carrier = com_old.iter().chain(&last_result.com).find_map(|name| name.parse().ok());
        let tracking_no = last_result.nu.as_ref().and_then(|number| number.parse().ok());
        let (carrier, tracking_no) = carrier.zip(tracking_no).ok_or(CallbackRefusal::Malformed)?;
        let is_aborted = status.as_deref() == Some("abort") && com_new.is_none_or(|name| name.is_empty());
        Ok(CarrierNotice { carrier, tracking_no, events: last_result.events(), is_aborted })
    }

    fn check_keys(&self, _now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async { self.history("yuantong", "YT0000000000000", "").await.map(drop) })
    }
}

impl KuaidiResult {
    /// If the events have no codes, the parcel's state is that of the latest one.
    fn events(&self) -> Vec<TrackingEvent> {
        let time = |scan: &KuaidiScan| scan.ftime.iter().chain(&scan.time).find_map(|text| parse_china_time(text));
        let latest = self.data.iter().flatten().filter_map(time).max();
        let event = |scan: &KuaidiScan| {
            let state = self.state.as_ref().filter(|_| time(scan) == latest);
            let code = scan.status_code.iter().chain(state).find(|code| !code.is_empty()).map_or("0", String::as_str);
            let [description, place] = [&scan.context, &scan.area_name].map(|text| text.as_deref().unwrap_or_default());
            Some(TrackingEvent::new(Timestamp::from_ms(time(scan)?)?, status(code), code, description, place))
        };
        self.data.iter().flatten().filter_map(event).collect()
    }

    fn error(self) -> ProviderError {
        let Some(code) = self.return_code else { return unexpected_response() };
        let declined = Declined { code, message: self.message.unwrap_or_default() };
        match declined.code.as_str() {
            "503" | "600" | "601" => {
                ProviderError::Keys(format!("check customer, key and the balance at Kuaidi100: {declined}"))
            }
            "500" | "501" | "502" => ProviderError::Unavailable(declined.to_string()),
            "408" => {
                ProviderError::Refused(format!("the carrier has another phone number for this parcel: {declined}"))
            }
            "700" => ProviderError::Refused(format!("check the carrier, the number and public_url: {declined}")),
            _ => declined.into(),
        }
    }
}

pub(super) fn company(code: &CarrierCode) -> &str {
    code.known().map_or(code.as_str(), |carrier| carrier.kuaidi100_code)
}

pub(super) fn signature(parts: &[&str]) -> String {
    upper_hex(&Md5::digest(parts.concat()))
}

fn hmac_key(secret: &str) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())
}

fn status(code: &str) -> TrackingStatus {
    match code.parse().unwrap_or(0) {
        101 | 102 => TrackingStatus::Created,
        1 | 103 => TrackingStatus::PickedUp,
        8 | 10..=12 => TrackingStatus::Customs,
        // 501 is a parcel that waits in a locker.
        5 | 501 => TrackingStatus::OutForDelivery,
        3 | 301..=304 => TrackingStatus::Delivered,
        // 401 is a cancelled waybill.
        2 | 13 | 201..=299 | 401 => TrackingStatus::Exception,
        6 | 14 => TrackingStatus::Returning,
        4 => TrackingStatus::Returned,
        _ => TrackingStatus::InTransit,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::encode_form;

    #[test]
    fn a_signature_from_elsewhere_is_accepted_in_either_case() {
        const SIGN: &str = "11253A05CE2228C6A49D37090D2B96D1";
        let param = r#"{"status":"polling","lastResult":{"state":"0","com":"shunfeng","nu":"SF123"}}"#;
        let keys = serde_json::from_value(json!({"customer": "C", "key": "K", "salt": "XXXXXXXXXX"})).unwrap();
        let client = Kuaidi100::read(&mut KeyReader::new(&keys, Kuaidi100::FIELDS), ProviderUrls::default()).unwrap();
        let verify = |sign: &str| client.verify_callback(encode_form(&[("sign", sign), ("param", param)]).as_bytes());
        assert_eq!(verify(SIGN).unwrap().carrier.as_str(), "sf");
        assert_eq!(verify(&SIGN.to_lowercase()).unwrap().tracking_no.as_str(), "SF123");
        for wrong in ["", &SIGN[..30], &signature(&[param])] {
            assert_eq!(verify(wrong).unwrap_err(), CallbackRefusal::Signature);
        }
    }

    #[test]
    fn without_status_codes_the_latest_event_has_the_state_of_the_parcel() {
        let data = json!([{"time": "2026-01-02 08:00:00"}, {"ftime": "2026-01-03 08:00:00"}, {"time": "soon"}]);
        let events = serde_json::from_value::<KuaidiResult>(json!({"state": "3", "data": data})).unwrap().events();
        let shown: Vec<_> = events.iter().map(|event| format!("{} {:?}", event.at, event.status)).collect();
        assert_eq!(shown, ["2026-01-02T00:00:00.000Z InTransit", "2026-01-03T00:00:00.000Z Delivered"]);
    }
}
