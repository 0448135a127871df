//! Subscribe messages of a WeChat mini program.

use agora_domain::messages::MessageFault;
use serde_json::{Map, Value, json};

use super::{
    message::{OutgoingMessage, SendFailure},
    network::MessageNetwork,
    wechat_app::WechatAppClient,
};
use crate::keys::{KeyField, KeyReader};

pub const WECHAT_MESSAGES_URL: &str = "https://api.weixin.qq.com";
pub const FIELDS: &[KeyField] =
    &[KeyField::public("app_id"), KeyField::secret("app_secret"), KeyField::public("page").optional()];

pub struct WechatMessenger {
    app: WechatAppClient,
    /// The page of the mini program that a message opens.
    page: Option<String>,
}

impl WechatMessenger {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let (app_id, app_secret) = (reader.prefixed("app_id", &["wx"]), reader.word("app_secret"));
        Some(Self { page: reader.word("page"), app: WechatAppClient::new(app_id?, app_secret?, network) })
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let data: Map<String, Value> =
            message.parameters.iter().map(|(name, value)| (name.clone(), json!({"value": value}))).collect();
        let mut body = json!({"touser": message.recipient, "template_id": message.template()?, "data": data});
        if let Some(page) = &self.page {
            body["page"] = json!(page);
        }
        let (_, reply) = self.app.post("/cgi-bin/message/subscribe/send", &body, now_ms).await?;
        let text = |reason: &str| format!("{reason}: {reply}");
        match reply.errcode {
            0 => Ok("ok".to_owned()),
            43_101 => Err(SendFailure::Final(
                text("the buyer has not consented to a further message of this template").into(),
            )
            .because(MessageFault::NoConsent)),
            47_003 => Err(SendFailure::Final(text("a value does not fit its field of the template at WeChat").into())
                .because(MessageFault::ValueRefused)),
            40_003 | 40_037 => Err(SendFailure::Final(text("WeChat does not know the openid or the template").into())),
            -1 | 40_001 | 40_014 | 42_001 | 41_030 | 45_009 => {
                Err(SendFailure::Outage(text("WeChat accepts no messages").into()))
            }
            _ => Err(SendFailure::Temporary(text("WeChat did not accept the message").into())),
        }
    }
}
