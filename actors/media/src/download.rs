//! Downloads pictures from addresses that merchants give.
//!
//! [`TargetClient`] checks where each connection goes. A redirect is a new address with the same checks.

use std::time::Duration;

use agora_connectors::{TargetClient, TargetRules};
use agora_domain::ErrorText;
use bytes::{Bytes, BytesMut};
use http::{
    Method,
    header::{ACCEPT, LOCATION},
};
use reqwest::{Response, Url};
use tokio::time::timeout;

use crate::picture::PICTURE_BYTES_MAX;

/// Maximum length of an address, in characters.
pub const URL_CHARS_MAX: usize = 2_048;
/// Maximum time for one picture, with all redirects.
const TIMEOUT: Duration = Duration::from_secs(30);
const REDIRECTS_MAX: usize = 5;
/// Formats to request from servers that offer several.
const ACCEPTED: &str = "image/jpeg, image/png, image/webp, image/gif";

/// The servers from which pictures may be downloaded.
#[derive(Clone, Debug)]
pub struct DownloadRules {
    pub ports: Vec<u16>,
    /// Whether this computer and private networks are allowed.
    pub private_networks: bool,
}

impl Default for DownloadRules {
    fn default() -> Self {
        Self { ports: vec![80, 443], private_networks: false }
    }
}

/// Downloads a file of at most [`PICTURE_BYTES_MAX`] bytes. The caller checks that it is a picture.
///
/// # Errors
/// A message for the person who gave the address.
pub async fn download(rules: &DownloadRules, address: &str) -> Result<Bytes, ErrorText> {
    if address.chars().count() > URL_CHARS_MAX {
        return Err(ErrorText::new("the address must have at most {max} characters").with("max", URL_CHARS_MAX));
    }
    let url = Url::parse(address).map_err(|_| "give a complete address, such as https://example.com/tea.jpg")?;
    let late = |_| {
        ErrorText::new("the picture could not be downloaded within {seconds} seconds")
            .with("seconds", TIMEOUT.as_secs())
    };
    timeout(TIMEOUT, follow(rules, url)).await.map_err(late)?
}

async fn follow(rules: &DownloadRules, mut url: Url) -> Result<Bytes, ErrorText> {
    let client = TargetClient::new(TargetRules { private_networks: rules.private_networks, section: "media" });
    for _ in 0..=REDIRECTS_MAX {
        let response = request(&client, rules, &url).await?;
        if !response.status().is_redirection() {
            return receive(response).await;
        }
        let next = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
        let next = next.and_then(|location| url.join(location).ok());
        url = next.ok_or("the server redirects to an invalid address")?;
    }
    Err(ErrorText::new("the server redirects more than {max} times").with("max", REDIRECTS_MAX))
}

async fn request(client: &TargetClient, rules: &DownloadRules, url: &Url) -> Result<Response, ErrorText> {
    let port = TargetRules::port_of(url)?;
    if !rules.ports.contains(&port) {
        return Err(ErrorText::new(
            "port {port} is not allowed: `ports` in the section [media] of the configuration lists those that are",
        )
        .with("port", port));
    }
    let sent = client.request(Method::GET, url.as_str())?.header(ACCEPT, ACCEPTED).send().await;
    sent.map_err(|error| {
        tracing::debug!(%error, "a picture cannot be downloaded");
        TargetClient::refusal(&error).unwrap_or_else(|| {
            ErrorText::new("{host} does not respond as a web server").with("host", url.host_str().unwrap_or_default())
        })
    })
}

async fn receive(mut response: Response) -> Result<Bytes, ErrorText> {
    if !response.status().is_success() {
        return Err(ErrorText::new("the server answered with status {status} instead of a picture")
            .with("status", response.status().as_u16()));
    }
    let too_large =
        || ErrorText::new("the picture must have at most {max} MiB").with("max", PICTURE_BYTES_MAX / 1_024 / 1_024);
    let length = response.content_length().unwrap_or(0);
    if length > PICTURE_BYTES_MAX as u64 {
        return Err(too_large());
    }
    let mut picture = BytesMut::with_capacity(usize::try_from(length).unwrap_or(0));
    while let Some(chunk) = response.chunk().await.map_err(|_| "the connection broke during the download")? {
        if picture.len() + chunk.len() > PICTURE_BYTES_MAX {
            return Err(too_large());
        }
        picture.extend_from_slice(&chunk);
    }
    Ok(picture.freeze())
}
