//! The client's side of OIDC: the code flow with PKCE.
//!
//! Signing keys are not cached. Only a valid code leads to them, and a new one then works at once. All
//! errors are messages for people, and contain no token.

mod id_token;

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use agora_domain::ErrorText;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use http::header::{ACCEPT, CONTENT_TYPE};
use parking_lot::Mutex;
use reqwest::{RequestBuilder, Url};
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    exchange::receive,
    formats::{FORM_TYPE, encode_form},
    targets::TargetClient,
};

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";
const CLIENT_ADVICE: &str = "check the client id and the secret";
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// Time for which [`OidcDirectory`] keeps a discovery document.
const KEPT_FOR: Duration = Duration::from_secs(60);

/// The values of one sign-in, which the browser keeps while it visits the provider.
#[derive(Serialize, Deserialize)]
pub struct OidcVisit {
    pub redirect_uri: String,
    pub state: String,
    pub nonce: String,
    pub verifier: String,
}

pub struct OidcUser {
    pub subject: String,
    pub verified_email: Option<String>,
    pub name: Option<String>,
}

#[derive(Clone, Deserialize)]
struct OidcMetadata {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

/// Recent discovery documents by issuer, so that a rush of visitors does not get the shop throttled.
#[derive(Default)]
pub struct OidcDirectory(Mutex<BTreeMap<String, (Instant, OidcMetadata)>>);

impl OidcDirectory {
    /// # Errors
    /// Those of [`OidcClient::discover`].
    pub async fn client<'a>(
        &self,
        http: &'a TargetClient,
        issuer: &str,
        client_id: &'a str,
    ) -> Result<OidcClient<'a>, String> {
        self.0.lock().retain(|_, (fetched, _)| fetched.elapsed() < KEPT_FOR);
        let known = self.0.lock().get(issuer).cloned();
        if let Some((_, metadata)) = known {
            return Ok(OidcClient { http, client_id, metadata });
        }

        let client = OidcClient::discover(http, issuer, client_id).await?;
        self.0.lock().insert(issuer.to_owned(), (Instant::now(), client.metadata.clone()));
        Ok(client)
    }
}

pub struct OidcClient<'a> {
    http: &'a TargetClient,
    client_id: &'a str,
    metadata: OidcMetadata,
}

impl<'a> OidcClient<'a> {
    /// Returns an issuer as it is stored. People also paste the address of its discovery document.
    ///
    /// # Errors
    /// The text is no issuer that the node may reach.
    pub fn read_issuer(http: &TargetClient, text: &str) -> Result<String, ErrorText> {
        let url = secure_url(http, text.trim())?;
        if url.query().is_some() || url.fragment().is_some() {
            return Err("the address must not contain ? or #".into());
        }
        Ok(url.as_str().trim_end_matches('/').trim_end_matches(DISCOVERY_PATH).to_owned())
    }

    /// # Errors
    /// The provider cannot be reached, is another one, or names an address that is not allowed.
    pub async fn discover(http: &'a TargetClient, issuer: &str, client_id: &'a str) -> Result<Self, String> {
        let document = fetch("discovery document", http.get(&format!("{issuer}{DISCOVERY_PATH}")).await?).await?;
        let metadata: OidcMetadata =
            serde_json::from_value(document).map_err(|_| "the discovery document is incomplete: check the issuer")?;
        if Self::read_issuer(http, &metadata.issuer).ok().as_deref() != Some(issuer) {
            return Err(format!("the provider calls itself {:.200}: use that as the issuer", metadata.issuer));
        }
        for address in [&metadata.token_endpoint, &metadata.jwks_uri].into_iter().chain(&metadata.userinfo_endpoint) {
            secure_url(http, address)?;
        }
        Ok(Self { http, client_id, metadata })
    }

    /// Returns the provider's page for signing in.
    ///
    /// # Errors
    /// Its address is not allowed.
    pub fn page(&self, visit: &OidcVisit, scope: &str) -> Result<String, String> {
        let mut url = secure_url(self.http, &self.metadata.authorization_endpoint)?;
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, visit.verifier.as_bytes()));
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("scope", scope),
            ("client_id", self.client_id),
            ("redirect_uri", visit.redirect_uri.as_str()),
            ("state", visit.state.as_str()),
            ("nonce", visit.nonce.as_str()),
            ("code_challenge", challenge.as_str()),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url.into())
    }

    /// Exchanges the code with which the browser has returned.
    ///
    /// # Errors
    /// The provider refuses, or its token is not valid for this visit.
    pub async fn user(&self, secret: &str, visit: &OidcVisit, code: &str, now_s: i64) -> Result<OidcUser, String> {
        let tokens = self.redeem(secret, visit, code).await?;
        let keys = fetch("signing keys", self.http.get(&self.metadata.jwks_uri).await?).await?;
        let mut claims = id_token::signed_claims(tokens["id_token"].as_str().unwrap_or_default(), &keys)
            .ok_or("the ID token has no valid signature: the provider must sign with RS256 or ES256")?;
        let subject = id_token::subject(&claims, &self.metadata.issuer, self.client_id, &visit.nonce, now_s)?;
        let name = name_in(&claims);
        if (claims["email"].is_null() || verification(&claims).is_null())
            && let (Some(address), Some(token)) = (&self.metadata.userinfo_endpoint, tokens["access_token"].as_str())
        {
            // Only the first sign-in needs the address, so a failure must not stop the others.
            let info = fetch("user info", self.http.get(address).await?.bearer_auth(token)).await;
            claims = info.ok().filter(|info| info["sub"] == subject).unwrap_or_default();
        }
        let flag = verification(&claims);
        // Some providers send the flag as text.
        let is_verified = *flag == true || *flag == "true" || *flag == "1";
        let verified_email = claims["email"].as_str().filter(|_| is_verified).map(str::to_owned);
        Ok(OidcUser { subject, verified_email, name: name.or_else(|| name_in(&claims)) })
    }

    /// Sends a code that the provider has never issued. A provider authenticates the client before it rejects that.
    ///
    /// # Errors
    /// The provider refuses the client.
    pub async fn check_secret(&self, secret: &str, visit: &OidcVisit) -> Result<(), String> {
        match self.redeem(secret, visit, "check").await {
            Err(cause) if cause.ends_with(CLIENT_ADVICE) => Err(cause),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    async fn redeem(&self, secret: &str, visit: &OidcVisit, code: &str) -> Result<Value, String> {
        let mut request = self.http.post(&self.metadata.token_endpoint).await?.header(CONTENT_TYPE, FORM_TYPE);
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", visit.redirect_uri.as_str()),
            ("code_verifier", visit.verifier.as_str()),
        ];
        let methods = self.metadata.token_endpoint_auth_methods_supported.as_ref();
        if methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic")) {
            // RFC 6749, 2.3.1: both parts are encoded as in a form.
            let encoded = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
            request = request.basic_auth(encoded(self.client_id), Some(encoded(secret)));
        } else {
            form.extend([("client_id", self.client_id), ("client_secret", secret)]);
        }
        fetch("token", request.body(encode_form(&form))).await
    }
}

fn name_in(claims: &Value) -> Option<String> {
    claims["name"].as_str().map(str::to_owned)
}

/// Returns the claim that says whether `email` is verified. Microsoft Entra has no `email_verified`, but
/// reports whether the tenant has proven that it owns the domain.
fn verification(claims: &Value) -> &Value {
    let standard = &claims["email_verified"];
    if standard.is_null() { &claims["xms_edov"] } else { standard }
}

fn secure_url(http: &TargetClient, address: &str) -> Result<Url, ErrorText> {
    let url = http.rules().check_url(address)?;
    let is_secure = url.scheme() == "https" || matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
    is_secure.then_some(url).ok_or_else(|| "the address of a provider must begin with https://".into())
}

async fn fetch(what: &str, request: RequestBuilder) -> Result<Value, String> {
    let response = receive(request.header(ACCEPT, "application/json"), RESPONSE_BYTES_MAX).await;
    let response = response.map_err(|error| format!("cannot get the {what}: {error}"))?;
    let body: Value = response.json().unwrap_or_default();
    if response.status.is_success() {
        return Ok(body);
    }
    let advice = match body["error"].as_str() {
        Some("invalid_client" | "unauthorized_client") => CLIENT_ADVICE,
        Some("invalid_grant") => "sign in again",
        _ => "check the issuer, or try again later",
    };
    Err(format!("cannot get the {what}, HTTP {}: {advice}", response.status.as_u16()))
}
