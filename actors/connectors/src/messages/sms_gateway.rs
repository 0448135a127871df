//! SMS through the merchant's own gateway, which receives requests signed as Standard Webhooks.

use reqwest::Url;
use serde_json::json;

use super::{
    message::{OutgoingMessage, SendFailure},
    network::{MessageNetwork, post_to, send_json},
};
use crate::{
    keys::{KeyField, KeyReader},
    standard_webhooks::WebhookSecret,
    targets::TargetClient,
};

pub const FIELDS: &[KeyField] = &[KeyField::secret("url"), KeyField::secret("secret")];

pub struct SmsGateway {
    url: Url,
    secret: WebhookSecret,
    client: TargetClient,
}

impl SmsGateway {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let url = network.read_url(reader, "url");
        let secret =
            reader.parse("secret", "expected whsec_ and the base64 of 24 to 64 random bytes", WebhookSecret::parse);
        Some(Self { url: url?, secret: secret?, client: network.target_client() })
    }

    /// The result omits the body of the response, which may quote the message.
    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let body = json!({
            "id": message.id, "to": message.phone()?, "text": message.text,
            "template_id": message.template_id, "parameters": message.parameters,
        })
        .to_string();
        let headers =
            WebhookSecret::headers(std::slice::from_ref(&self.secret), &message.id, now_ms / 1_000, body.as_bytes());
        let request = post_to(&self.client, &self.url).await?;
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let status = send_json(request, body).await?.status;
        let text = format!("the gateway responded with HTTP {status}");
        match status.as_u16() {
            200..=299 => Ok(format!("HTTP {status}")),
            400 | 422 => Err(SendFailure::Final(text.into())),
            409 => Err(SendFailure::Temporary(text.into())),
            _ => Err(SendFailure::Outage(text.into())),
        }
    }
}
