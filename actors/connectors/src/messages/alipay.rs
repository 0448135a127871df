//! Subscribe messages of a mini program in Alipay.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use super::{
    message::{OutgoingMessage, SendFailure},
    network::MessageNetwork,
};
use crate::{
    alipay::{AlipayApp, is_user_id},
    keys::{KeyField, KeyReader},
    provider::ProviderError,
};

pub const FIELDS: &[KeyField] = &[KeyField::public("page").optional()];
/// Alipay requires a page. This is the first one of Agora's mini program.
const HOME_PAGE: &str = "pages/home/index";

pub struct AlipayMessenger {
    app: Option<Arc<AlipayApp>>,
    /// The page of the mini program that a message opens.
    page: String,
}

impl AlipayMessenger {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Self {
        Self { app: network.alipay_app.clone(), page: reader.word("page").unwrap_or_else(|| HOME_PAGE.to_owned()) }
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let advice = "the shop has no mini program in Alipay: enter its keys in the settings of customer sign-in";
        let app = self.app.as_ref().ok_or_else(|| SendFailure::Outage(advice.into()))?;

        let data: Map<String, Value> =
            message.parameters.iter().map(|(name, value)| (name.clone(), json!({"value": value}))).collect();
        let recipient_field = if is_user_id(&message.recipient) { "to_user_id" } else { "to_open_id" };
        let content = json!({
            recipient_field: message.recipient,
            "user_template_id": message.template()?,
            "page": self.page,
            "data": Value::Object(data).to_string(),
        });

        match app.call("alipay.open.app.mini.templatemessage.send", &content, now_ms).await {
            Ok(_) => Ok("ok".to_owned()),
            Err(ProviderError::Refused(cause)) => {
                Err(SendFailure::Final(format!("Alipay refuses the message: {cause}").into()))
            }
            Err(outage) => Err(outage.into()),
        }
    }
}
