//! A mini program or an official account of WeChat: its access token, and the users behind its codes.
//!
//! The token comes from `stable_token`, which returns the same one to all callers. An ordinary token
//! would invalidate those of other nodes, and of the merchant's other programs.

use agora_domain::buyers::WechatAppKind;
use parking_lot::Mutex;
use reqwest::Client;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    message::SendFailure,
    network::{CodedReply, MessageNetwork, send_json, service_url},
};
use crate::{
    exchange::{ProviderResponse, RESPONSE_BYTES_MAX, send},
    formats::{encode_form, upper_hex},
    mini_program_code::picture_url,
};

/// The page on which a user lets an official account identify them.
const AUTHORIZE_URL: &str = "https://open.weixin.qq.com/connect/oauth2/authorize";
/// Time before its expiry from which a token is no longer used.
const TOKEN_MARGIN_MS: i64 = 60_000;
/// Maximum length of an openid or a unionid, in bytes.
const ID_BYTES_MAX: usize = 128;

pub struct WechatAppClient {
    app_id: String,
    app_secret: String,
    origin: String,
    client: Client,
    /// With the time until which it is used.
    token: Mutex<Option<(String, i64)>>,
    /// The key that signs pages, with the time until which it is used.
    ticket: Mutex<Option<(String, i64)>>,
}

#[derive(Deserialize)]
struct JsapiTicket {
    ticket: String,
    expires_in: u32,
}

#[derive(Deserialize)]
struct StableToken {
    access_token: String,
    expires_in: u32,
}

/// The response also has a `session_key` or the user's own token. Neither is read.
#[derive(Debug, Deserialize)]
pub struct WechatUser {
    pub openid: String,
    /// Present if the app belongs to an account of WeChat's open platform.
    pub unionid: Option<String>,
    #[serde(default)]
    is_snapshotuser: u8,
}

/// The reason why a code names no user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WechatCodeFailure {
    /// It is wrong, used, expired, or of another app.
    Invalid,
    /// WeChat has blocked the user as a high risk.
    Blocked,
    /// The user only previews the page, so WeChat has returned a placeholder.
    Snapshot,
    /// The user has sent too many codes in this minute.
    RateLimited,
    Unavailable(String),
    /// WeChat does not accept the app, its secret or the node's address.
    Refused(String),
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WechatJsConfig {
    /// The official account.
    app_id: String,
    /// The time of the signature, in seconds since the Unix epoch.
    #[schemars(with = "u64")]
    timestamp: i64,
    /// A random text that the signature covers.
    nonce_str: String,
    /// Valid only for this page at the shop's `public_url`.
    signature: String,
}

impl WechatAppClient {
    /// The codes for an access token that is invalid, malformed or expired.
    pub(super) const STALE_TOKEN: [i64; 3] = [40_001, 40_014, 42_001];

    pub fn new(app_id: String, app_secret: String, network: &MessageNetwork) -> Self {
        let (origin, client) = (network.wechat_url.clone(), network.client.get());
        Self { app_id, app_secret, origin, client, token: Mutex::default(), ticket: Mutex::default() }
    }

    /// Calls WeChat's server API, and once more with a new token if the known one is stale. The call has
    /// no deadline of its own.
    pub(super) async fn post(
        &self,
        path: &str,
        body: &Value,
        now_ms: i64,
    ) -> Result<(ProviderResponse, CodedReply), SendFailure> {
        let response = self.post_with_valid_token(path, body, now_ms).await?;
        let reply = response.json()?;
        Ok((response, reply))
    }

    async fn post_with_valid_token(
        &self,
        path: &str,
        body: &Value,
        now_ms: i64,
    ) -> Result<ProviderResponse, SendFailure> {
        let response = self.post_once(path, body, now_ms).await?;
        let is_stale = response.json::<CodedReply>().is_ok_and(|reply| Self::STALE_TOKEN.contains(&reply.errcode));
        if !is_stale {
            return Ok(response);
        }
        *self.token.lock() = None;
        self.post_once(path, body, now_ms).await
    }

    async fn post_once(&self, path: &str, body: &Value, now_ms: i64) -> Result<ProviderResponse, SendFailure> {
        let token = self.access_token(now_ms).await?;
        let mut url = service_url(&self.origin, path)?;
        url.query_pairs_mut().append_pair("access_token", &token);
        send_json(self.client.post(url), body.to_string()).await
    }

    /// Returns the `data:` URL of a picture that opens a page with `scene`, which has 1 to 32 characters.
    /// The call has no deadline of its own.
    ///
    /// # Errors
    /// WeChat has issued no picture.
    pub async fn mini_program_code(
        &self,
        page: &str,
        scene: &str,
        is_trial: bool,
        now_ms: i64,
    ) -> Result<String, SendFailure> {
        let version = if is_trial { "trial" } else { "release" };
        // With `check_path`, WeChat refuses every page until the mini program is released.
        let body = json!({"page": page, "scene": scene, "check_path": false, "env_version": version});
        let response = self.post_with_valid_token("/wxa/getwxacodeunlimit", &body, now_ms).await?;

        match picture_url(&response.body) {
            Some(url) => Ok(url),
            None => Err(SendFailure::Outage(response.json::<CodedReply>()?.to_string().into())),
        }
    }

    async fn access_token(&self, now_ms: i64) -> Result<String, SendFailure> {
        let known = self.token.lock().clone();
        if let Some((token, _)) = known.filter(|(_, until_ms)| now_ms < *until_ms) {
            return Ok(token);
        }
        let body = json!({"grant_type": "client_credential", "appid": self.app_id, "secret": self.app_secret});
        let url = service_url(&self.origin, "/cgi-bin/stable_token")?;
        let response = send_json(self.client.post(url), body.to_string()).await?;
        let Ok(StableToken { access_token, expires_in }) = response.json::<StableToken>() else {
            let reply: CodedReply = response.json()?;
            return Err(SendFailure::Outage(
                format!("WeChat did not accept app_id, app_secret or the node's address: {reply}").into(),
            ));
        };
        *self.token.lock() = Some((access_token.clone(), now_ms + i64::from(expires_in) * 1_000 - TOKEN_MARGIN_MS));
        Ok(access_token)
    }

    /// Returns the parameters of `wx.config` for a page of an official account. `url` has no fragment.
    /// The call has no deadline of its own.
    ///
    /// # Errors
    /// WeChat has issued no ticket.
    pub async fn page_config(&self, url: &str, nonce: &str, now_ms: i64) -> Result<WechatJsConfig, SendFailure> {
        let ticket = self.jsapi_ticket(now_ms).await?;
        let timestamp = now_ms / 1_000;
        let signed = format!("jsapi_ticket={ticket}&noncestr={nonce}&timestamp={timestamp}&url={url}");
        let signature = upper_hex(digest(&SHA1_FOR_LEGACY_USE_ONLY, signed.as_bytes()).as_ref()).to_lowercase();
        Ok(WechatJsConfig { app_id: self.app_id.clone(), timestamp, nonce_str: nonce.to_owned(), signature })
    }

    async fn jsapi_ticket(&self, now_ms: i64) -> Result<String, SendFailure> {
        let known = self.ticket.lock().clone();
        if let Some((ticket, _)) = known.filter(|(_, until_ms)| now_ms < *until_ms) {
            return Ok(ticket);
        }

        let mut response = self.request_ticket(now_ms).await?;
        let is_stale = Self::STALE_TOKEN.contains(&response.json::<CodedReply>()?.errcode);
        if is_stale {
            *self.token.lock() = None;
            response = self.request_ticket(now_ms).await?;
        }

        let Ok(JsapiTicket { ticket, expires_in }) = response.json::<JsapiTicket>() else {
            let reply: CodedReply = response.json()?;
            return Err(SendFailure::Outage(format!("WeChat has issued no ticket for pages: {reply}").into()));
        };
        *self.ticket.lock() = Some((ticket.clone(), now_ms + i64::from(expires_in) * 1_000 - TOKEN_MARGIN_MS));
        Ok(ticket)
    }

    async fn request_ticket(&self, now_ms: i64) -> Result<ProviderResponse, SendFailure> {
        let token = self.access_token(now_ms).await?;
        let mut url = service_url(&self.origin, "/cgi-bin/ticket/getticket")?;
        url.query_pairs_mut().extend_pairs([("access_token", token.as_str()), ("type", "jsapi")]);
        Ok(send(self.client.get(url), RESPONSE_BYTES_MAX).await?)
    }

    /// Returns the page that leads to `redirect_uri` with a code. WeChat needs the parameters in this
    /// order. Only with the user's consent does the code also reveal the unionid.
    pub fn authorize_url(&self, redirect_uri: &str, needs_consent: bool, state: &str) -> String {
        let query = encode_form(&[
            ("appid", self.app_id.as_str()),
            ("redirect_uri", redirect_uri),
            ("response_type", "code"),
            ("scope", if needs_consent { "snsapi_userinfo" } else { "snsapi_base" }),
            ("state", state),
        ]);
        format!("{AUTHORIZE_URL}?{query}#wechat_redirect")
    }

    /// Exchanges a code, which works once. The call has no deadline of its own.
    ///
    /// # Errors
    /// The reason. It contains neither the code nor the secret.
    pub async fn user(&self, kind: WechatAppKind, code: &str) -> Result<WechatUser, WechatCodeFailure> {
        let (path, name) = match kind {
            WechatAppKind::MiniProgram => ("/sns/jscode2session", "js_code"),
            WechatAppKind::OfficialAccount => ("/sns/oauth2/access_token", "code"),
        };
        let unavailable = |error: SendFailure| WechatCodeFailure::Unavailable(error.to_string());
        let mut url = service_url(&self.origin, path).map_err(unavailable)?;
        url.query_pairs_mut().extend_pairs([
            ("appid", self.app_id.as_str()),
            ("secret", self.app_secret.as_str()),
            (name, code),
            ("grant_type", "authorization_code"),
        ]);
        let response =
            send(self.client.get(url), RESPONSE_BYTES_MAX).await.map_err(|error| unavailable(error.into()))?;
        let is_id = |id: &String| (1..=ID_BYTES_MAX).contains(&id.len());
        let reply = response.json::<CodedReply>().ok().filter(|reply| reply.errcode != 0);
        match (reply, response.json::<WechatUser>()) {
            (Some(reply), _) => Err(match reply.errcode {
                40_029 | 40_163 | 42_003 => WechatCodeFailure::Invalid,
                40_226 => WechatCodeFailure::Blocked,
                45_011 => WechatCodeFailure::RateLimited,
                -1 => WechatCodeFailure::Unavailable(reply.to_string()),
                _ => WechatCodeFailure::Refused(reply.to_string()),
            }),
            (None, Ok(user)) if user.is_snapshotuser != 0 => Err(WechatCodeFailure::Snapshot),
            (None, Ok(user)) if is_id(&user.openid) => Ok(WechatUser { unionid: user.unionid.filter(is_id), ..user }),
            (None, _) => Err(WechatCodeFailure::Unavailable("the response has no openid".to_owned())),
        }
    }
}
