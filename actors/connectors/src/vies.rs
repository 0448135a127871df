//! VIES, the European Commission's register of VAT ids, through its REST interface.
//!
//! Only an answer about the id makes it invalid. VIES reports outages of a member state with HTTP 200.

use http::header::CONTENT_TYPE;
use reqwest::Client;
use serde_json::{Value, json};

use crate::{client::OutboundClient, exchange::receive};

pub const VIES_URL: &str = "https://ec.europa.eu";
/// Takes the place of the address, and selects the built-in imitation.
pub const VIES_MOCK: &str = "mock";

const PATH: &str = "/taxation_customs/vies/rest-api/check-vat-number";
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// Maximum length of a text that is taken from a response.
const TEXT_CHARS_MAX: usize = 200;

#[derive(Debug, Default)]
pub struct RegisterAnswer {
    pub is_valid: bool,
    pub consultation_number: Option<String>,
    /// The registered name and address, which some states do not disclose.
    pub holder: Option<String>,
    pub name: Option<String>,
}

pub struct ViesClient {
    client: Client,
    origin: String,
}

impl ViesClient {
    pub fn at(client: &OutboundClient, origin: &str) -> Self {
        Self { client: client.get(), origin: origin.to_owned() }
    }

    /// Both ids begin with their prefixes. The requester is the seller, who gets a consultation number.
    ///
    /// # Errors
    /// The reason why there is no answer about the id.
    pub async fn check(&self, id: &str, requester: Option<&str>) -> Result<RegisterAnswer, String> {
        if self.origin == VIES_MOCK {
            return imitate(id);
        }
        match self.request(id, requester).await {
            // A mistake in the shop's own id must not make all its business customers pay tax.
            Err(code) if code == "INVALID_REQUESTER_INFO" => self.request(id, None).await,
            answer => answer,
        }
    }

    async fn request(&self, id: &str, requester: Option<&str>) -> Result<RegisterAnswer, String> {
        let (prefix, number) = id.split_at_checked(2).unwrap_or_default();
        let mut fields = json!({"countryCode": prefix, "vatNumber": number});
        if let Some((own_prefix, own_number)) = requester.and_then(|own| own.split_at_checked(2)) {
            fields["requesterMemberStateCode"] = own_prefix.into();
            fields["requesterNumber"] = own_number.into();
        }

        let request = self.client.post(format!("{}{PATH}", self.origin)).header(CONTENT_TYPE, "application/json");
        let response = receive(request.body(fields.to_string()), RESPONSE_BYTES_MAX).await;
        let response = response.map_err(|error| error.to_string())?;
        let body: Value = response.json().unwrap_or_default();

        let error = text(&body["errorWrappers"][0]["error"]).or_else(|| text(&body["userError"]));
        match error.as_deref() {
            None | Some("VALID" | "INVALID") => {}
            Some("INVALID_INPUT") => return Ok(RegisterAnswer::default()),
            Some(code) => return Err(code.to_owned()),
        }

        let is_about_id = response.status.is_success() && body["countryCode"] == prefix && body["vatNumber"] == number;
        let Some(is_valid) = body["valid"].as_bool().filter(|_| is_about_id) else {
            return Err(format!("HTTP {} with an unexpected body", response.status));
        };
        let name = text(&body["name"]);
        let parts = [name.clone(), text(&body["address"])];
        let holder = parts.into_iter().flatten().reduce(|name, address| format!("{name}, {address}"));
        Ok(RegisterAnswer { is_valid, consultation_number: text(&body["requestIdentifier"]), holder, name })
    }
}

/// Returns a field as one line. VIES writes `---` for what it does not disclose.
pub fn text(field: &Value) -> Option<String> {
    let given = field.as_str()?.trim();
    let line = given.replace(char::is_control, " ");
    (!["", "---"].contains(&given)).then(|| line.chars().take(TEXT_CHARS_MAX).collect())
}

/// Answers only for obvious samples, so that it never confirms the id of a real buyer.
fn imitate(id: &str) -> Result<RegisterAnswer, String> {
    if id.contains("12345678") {
        let name = Some("Sample company".to_owned());
        return Ok(RegisterAnswer {
            is_valid: true,
            consultation_number: Some("MOCK".to_owned()),
            holder: name.clone(),
            name,
        });
    }
    if id.contains("00000000") {
        Ok(RegisterAnswer::default())
    } else {
        Err("the imitation knows no such id".to_owned())
    }
}
