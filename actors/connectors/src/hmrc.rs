//! HMRC's register of British VAT numbers: "Check a UK VAT number", version 2.
//!
//! Sources: the OpenAPI document in hmrc/vat-registered-companies-api, and "Application-restricted endpoints" on
//! HMRC's Developer Hub.

use std::fmt;

use http::{StatusCode, header::ACCEPT};
use reqwest::Client;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::{
    client::OutboundClient,
    exchange::{ProviderResponse, RESPONSE_BYTES_MAX, post_form, receive},
    vies::{RegisterAnswer, text},
};

pub const HMRC_URL: &str = "https://api.service.hmrc.gov.uk";

/// The shop's application on the Developer Hub. Without a `client_id`, it has none.
#[derive(Clone, Default)]
pub struct HmrcAccess {
    pub origin: String,
    pub client_id: String,
    pub client_secret: String,
    /// The digits of the seller's British VAT number, or empty.
    pub own_number: String,
}

impl fmt::Debug for HmrcAccess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HmrcAccess").field("origin", &self.origin).finish_non_exhaustive()
    }
}

impl HmrcAccess {
    /// The API takes no numbers of government departments and health authorities, which have letters.
    pub fn can_check(&self, number: &str) -> bool {
        let has_format = [9, 12].contains(&number.len()) && number.bytes().all(|sign| sign.is_ascii_digit());
        has_format && !self.client_id.is_empty()
    }
}

pub struct HmrcClient {
    client: Client,
    access: HmrcAccess,
    token: Mutex<Option<String>>,
}

impl HmrcClient {
    pub fn with(client: &OutboundClient, access: &HmrcAccess) -> Self {
        Self { client: client.get(), access: access.clone(), token: Mutex::default() }
    }

    /// The number has no prefix.
    ///
    /// # Errors
    /// The reason why there is no answer about the number.
    pub async fn check(&self, number: &str) -> Result<RegisterAnswer, String> {
        let both = format!("{number}/{}", self.access.own_number);
        let mut response = self.look_up(both.trim_end_matches('/')).await?;

        // A mistake in the shop's own number must not make all its business customers pay tax.
        let is_refused = [StatusCode::BAD_REQUEST, StatusCode::FORBIDDEN].contains(&response.status);
        if is_refused && !self.access.own_number.is_empty() {
            response = self.look_up(number).await?;
        }

        // A withdrawn version of the API has the same status, with another code.
        let body: Value = response.json().unwrap_or_default();
        if response.status == StatusCode::NOT_FOUND && body["code"] == "NOT_FOUND" {
            return Ok(RegisterAnswer::default());
        }

        // A branch shares the first nine digits with its business.
        let target = &body["target"];
        let is_about_number = target["vatNumber"].as_str().is_some_and(|listed| listed.get(..9) == number.get(..9));
        if !response.status.is_success() || !is_about_number {
            return Err(response.describe());
        }

        let parts = [&target["name"], &target["address"]["line1"], &target["address"]["postcode"]];
        Ok(RegisterAnswer {
            is_valid: true,
            consultation_number: text(&body["consultationNumber"]),
            holder: parts.into_iter().filter_map(text).reduce(|known, part| format!("{known}, {part}")),
            name: text(&target["name"]),
        })
    }

    /// A token is used until HMRC refuses it, which it does after four hours.
    async fn look_up(&self, numbers: &str) -> Result<ProviderResponse, String> {
        let url = format!("{}/organisations/vat/check-vat-number/lookup/{numbers}", self.access.origin);
        let mut expired: Option<String> = None;
        loop {
            let token = self.token(expired.as_deref()).await?;
            let request = self.client.get(&url).header(ACCEPT, "application/vnd.hmrc.2.0+json").bearer_auth(&token);
            let response = receive(request, RESPONSE_BYTES_MAX).await.map_err(|error| error.to_string())?;
            if response.status != StatusCode::UNAUTHORIZED || expired.is_some() {
                return Ok(response);
            }

            expired = Some(token);
        }
    }

    async fn token(&self, expired: Option<&str>) -> Result<String, String> {
        let mut token = self.token.lock().await;
        if let Some(valid) = token.as_deref().filter(|known| Some(*known) != expired) {
            return Ok(valid.to_owned());
        }

        let form = [
            ("grant_type", "client_credentials"),
            ("scope", "read:vat"),
            ("client_id", self.access.client_id.as_str()),
            ("client_secret", self.access.client_secret.as_str()),
        ];
        let url = format!("{}/oauth/token", self.access.origin);
        let body: Value = post_form(&self.client, url, &form).await.map_err(|error| error.to_string())?;

        let granted = body["access_token"].as_str().ok_or("HMRC refuses outbound.hmrc_client_id or its secret")?;
        Ok(token.insert(granted.to_owned()).clone())
    }
}
