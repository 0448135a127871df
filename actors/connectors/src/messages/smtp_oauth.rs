//! The token with which an application signs in to Microsoft 365: OAuth's grant of client credentials.
//!
//! Each new connection gets a new token, so none is used after it has expired or was revoked.

use agora_domain::messages::MessageFault;
use http::header::CONTENT_TYPE;
use reqwest::Url;
use serde_json::Value;

use super::{
    message::SendFailure,
    network::{MessageNetwork, post_to},
};
use crate::{
    exchange::{RESPONSE_BYTES_MAX, receive},
    formats::{FORM_TYPE, encode_form},
    keys::KeyReader,
    targets::TargetClient,
};

const FIELDS: [&str; 3] = ["token_url", "client_id", "client_secret"];
const SCOPE: &str = "https://outlook.office365.com/.default";

pub struct MailApplication {
    token_url: Url,
    id: String,
    secret: String,
    client: TargetClient,
}

impl MailApplication {
    pub fn is_given(reader: &KeyReader<'_>) -> bool {
        FIELDS.iter().any(|field| reader.text(field).is_some())
    }

    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        for field in FIELDS.into_iter().chain(["username"]) {
            if reader.text(field).is_none() {
                reader.fault(field, "is required for OAuth");
            }
        }

        let token_url = network.read_url(reader, "token_url");
        let id = reader.word("client_id");
        let secret = reader.word("client_secret");
        Some(Self { token_url: token_url?, id: id?, secret: secret?, client: network.target_client() })
    }

    pub async fn token(&self) -> Result<String, SendFailure> {
        let form = encode_form(&[
            ("grant_type", "client_credentials"),
            ("client_id", self.id.as_str()),
            ("client_secret", self.secret.as_str()),
            ("scope", SCOPE),
        ]);
        let request = post_to(&self.client, &self.token_url).await?.header(CONTENT_TYPE, FORM_TYPE).body(form);
        let reply: Value = receive(request, RESPONSE_BYTES_MAX).await?.json()?;
        if let Some(token) = reply["access_token"].as_str() {
            return Ok(token.to_owned());
        }

        let reason = reply["error_description"].as_str().or(reply["error"].as_str()).unwrap_or_default();
        Err(SendFailure::Outage(
            format!("the application got no token: {:.200}", reason.replace(&self.secret, "***")).into(),
        )
        .because(MessageFault::AppRefused))
    }
}
