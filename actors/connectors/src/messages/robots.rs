//! Robots that post to a group chat of staff: DingTalk, WeCom and Slack.
//!
//! A message contains what buyers have typed, so it is sent as plain text that mentions nobody.

use base64::{Engine, engine::general_purpose::STANDARD};
use parking_lot::Mutex;
use reqwest::Url;
use ring::hmac;
use serde_json::json;

use super::{
    message::{OutgoingMessage, SendFailure},
    network::{CodedReply, MessageNetwork, post_to, send_json},
};
use crate::{
    exchange::ProviderResponse,
    keys::{KeyField, KeyReader},
    targets::TargetClient,
};

pub const FIELDS: &[KeyField] = &[KeyField::secret("url")];
pub const SIGNED_FIELDS: &[KeyField] = &[KeyField::secret("url"), KeyField::secret("secret").optional()];
/// Maximum number of messages a minute at DingTalk and WeCom. One more blocks a robot of DingTalk
/// for ten minutes.
const MESSAGES_PER_MINUTE_MAX: usize = 20;
/// A minute, and a margin for the time that a request takes.
const WINDOW_MS: i64 = 62_000;
/// Maximum length of a text at WeCom, which is the lowest limit of the three.
const TEXT_BYTES_MAX: usize = 2_048;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RobotBrand {
    Dingtalk,
    Wecom,
    Slack,
}

pub struct ChatRobot {
    brand: RobotBrand,
    url: Url,
    secret: Option<String>,
    client: TargetClient,
    /// The times of the requests within the window, oldest first.
    sent_ms: Mutex<Vec<i64>>,
}

impl ChatRobot {
    pub fn read(brand: RobotBrand, reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let url = network.read_url(reader, "url");
        let secret = reader.word("secret");
        Some(Self { brand, url: url?, secret, client: network.target_client(), sent_ms: Mutex::default() })
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let text = if message.text.starts_with(&message.subject) {
            message.text.clone()
        } else {
            format!("{}\n{}", message.subject, message.text)
        };
        let body = match self.brand {
            RobotBrand::Dingtalk => json!({"msgtype": "text", "text": {"content": shortened(text)}}),
            // WeCom reads `<@name>` as a mention also in plain text, and has no escape for it.
            RobotBrand::Wecom => json!({"msgtype": "text", "text": {"content": shortened(text.replace('<', "＜"))}}),
            RobotBrand::Slack => {
                let text = shortened(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
                json!({"text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false})
            }
        };
        if self.brand != RobotBrand::Slack {
            self.count(now_ms)?;
        }
        let request = post_to(&self.client, &self.signed_url(now_ms)).await?;
        let response = send_json(request, body.to_string()).await?;
        if self.brand == RobotBrand::Slack {
            slack_receipt(&response)
        } else {
            coded_receipt(&response.json::<CodedReply>()?)
        }
    }

    fn count(&self, now_ms: i64) -> Result<(), SendFailure> {
        let mut sent_ms = self.sent_ms.lock();
        sent_ms.retain(|at_ms| (now_ms - at_ms).abs() < WINDOW_MS);
        if sent_ms.len() >= MESSAGES_PER_MINUTE_MAX {
            let text = format!("the robot accepts only {MESSAGES_PER_MINUTE_MAX} messages a minute");
            return Err(SendFailure::Outage(text.into()));
        }
        sent_ms.push(now_ms);
        Ok(())
    }

    fn signed_url(&self, now_ms: i64) -> Url {
        let mut url = self.url.clone();
        if let Some(secret) = &self.secret {
            let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
            let sign = STANDARD.encode(hmac::sign(&key, format!("{now_ms}\n{secret}").as_bytes()));
            url.query_pairs_mut().append_pair("timestamp", &now_ms.to_string()).append_pair("sign", &sign);
        }
        url
    }
}

fn shortened(mut text: String) -> String {
    if text.len() > TEXT_BYTES_MAX {
        let end = (0..=TEXT_BYTES_MAX - '…'.len_utf8()).rfind(|at| text.is_char_boundary(*at));
        text.truncate(end.unwrap_or(0));
        text.push('…');
    }
    text
}

fn coded_receipt(reply: &CodedReply) -> Result<String, SendFailure> {
    let text = format!("the robot did not accept the message: {reply}");
    match reply.errcode {
        0 => Ok("ok".to_owned()),
        // DingTalk objects to a link or to the content.
        430_101..=430_104 => Err(SendFailure::Final(text.into())),
        _ => Err(SendFailure::Outage(text.into())),
    }
}

/// Slack responds with one word. Other bodies are not from Slack, and are not quoted.
fn slack_receipt(response: &ProviderResponse) -> Result<String, SendFailure> {
    let is_word = |body: &&str| body.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    let word = std::str::from_utf8(&response.body).ok().map(str::trim).filter(is_word).unwrap_or("an unexpected body");
    let text = format!("Slack did not accept the message: HTTP {}: {word:.64}", response.status);
    match (response.status.as_u16(), word) {
        (200, "ok") => Ok("ok".to_owned()),
        (400, "invalid_payload" | "no_text") => Err(SendFailure::Final(text.into())),
        _ => Err(SendFailure::Outage(text.into())),
    }
}
