//! Subscribe messages of a WeChat mini program.
//!
//! The token comes from `stable_token`, which returns the same one to all callers. An ordinary token
//! would invalidate those of other nodes, and of the merchant's other programs.

use parking_lot::Mutex;
use reqwest::Client;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{
    message::{OutgoingMessage, SendFailure},
    network::{CodedReply, MessageNetwork, send_json, service_url},
};
use crate::keys::{KeyField, KeyReader};

pub const WECHAT_MESSAGES_URL: &str = "https://api.weixin.qq.com";
pub const FIELDS: &[KeyField] =
    &[KeyField::public("app_id"), KeyField::secret("app_secret"), KeyField::public("page").optional()];
/// Time before its expiry from which a token is no longer used.
const TOKEN_MARGIN_MS: i64 = 60_000;
/// The codes for a token that is invalid, malformed or expired.
const STALE_TOKEN: [i64; 3] = [40_001, 40_014, 42_001];

pub struct WechatMessenger {
    app_id: String,
    app_secret: String,
    /// The page of the mini program that a message opens.
    page: Option<String>,
    origin: String,
    client: Client,
    /// With the time until which it is used.
    token: Mutex<Option<(String, i64)>>,
}

#[derive(Deserialize)]
struct StableToken {
    access_token: String,
    expires_in: u32,
}

impl WechatMessenger {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let (app_id, app_secret) = (reader.prefixed("app_id", &["wx"]), reader.word("app_secret"));
        Some(Self {
            page: reader.word("page"),
            app_id: app_id?,
            app_secret: app_secret?,
            origin: network.wechat_url.clone(),
            client: network.client.get(),
            token: Mutex::default(),
        })
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let data: Map<String, Value> =
            message.parameters.iter().map(|(name, value)| (name.clone(), json!({"value": value}))).collect();
        let mut body = json!({"touser": message.recipient, "template_id": message.template()?, "data": data});
        if let Some(page) = &self.page {
            body["page"] = json!(page);
        }
        let mut reply = self.post(&body, now_ms).await?;
        if STALE_TOKEN.contains(&reply.errcode) {
            *self.token.lock() = None;
            reply = self.post(&body, now_ms).await?;
        }
        let text = |reason: &str| format!("{reason}: {reply}");
        match reply.errcode {
            0 => Ok("ok".to_owned()),
            43_101 => {
                Err(SendFailure::Final(text("the buyer has not consented to a further message of this template")))
            }
            47_003 => Err(SendFailure::Final(text("a value does not fit its field of the template at WeChat"))),
            40_003 | 40_037 => Err(SendFailure::Final(text("WeChat does not know the openid or the template"))),
            -1 | 40_001 | 40_014 | 42_001 | 41_030 | 45_009 => {
                Err(SendFailure::Outage(text("WeChat accepts no messages")))
            }
            _ => Err(SendFailure::Temporary(text("WeChat did not accept the message"))),
        }
    }

    async fn post(&self, body: &Value, now_ms: i64) -> Result<CodedReply, SendFailure> {
        let token = self.token(now_ms).await?;
        let mut url = service_url(&self.origin, "/cgi-bin/message/subscribe/send")?;
        url.query_pairs_mut().append_pair("access_token", &token);
        Ok(send_json(self.client.post(url), body.to_string()).await?.json()?)
    }

    async fn token(&self, now_ms: i64) -> Result<String, SendFailure> {
        let known = self.token.lock().clone();
        if let Some((token, _)) = known.filter(|(_, until_ms)| now_ms < *until_ms) {
            return Ok(token);
        }
        let body = json!({"grant_type": "client_credential", "appid": self.app_id, "secret": self.app_secret});
        let url = service_url(&self.origin, "/cgi-bin/stable_token")?;
        let response = send_json(self.client.post(url), body.to_string()).await?;
        let Ok(StableToken { access_token, expires_in }) = response.json::<StableToken>() else {
            let reply: CodedReply = response.json()?;
            return Err(SendFailure::Outage(format!(
                "WeChat did not accept app_id, app_secret or the node's address: {reply}"
            )));
        };
        *self.token.lock() = Some((access_token.clone(), now_ms + i64::from(expires_in) * 1_000 - TOKEN_MARGIN_MS));
        Ok(access_token)
    }
}
