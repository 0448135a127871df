//! Downloads pictures from addresses that merchants give.
//!
//! A node reaches more than its users may: itself, the other nodes, and the network around them. So
//! the host name is resolved here, each of its addresses is checked, and the connection goes to one
//! of the checked addresses. A redirect is a new address with the same checks.

use std::{
    future::ready,
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use agora_connectors::http_client;
use bytes::{Bytes, BytesMut};
use http::header::{ACCEPT, LOCATION};
use reqwest::{
    Response, Url,
    dns::{Name, Resolve, Resolving},
};
use tokio::{net::lookup_host, time::timeout};

use crate::{address_scope::AddressScope, picture::PICTURE_BYTES_MAX};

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
pub async fn download(rules: &DownloadRules, address: &str) -> Result<Bytes, String> {
    if address.chars().count() > URL_CHARS_MAX {
        return Err(format!("the address must have at most {URL_CHARS_MAX} characters"));
    }
    let url = Url::parse(address).map_err(|_| "give a complete address, such as https://example.com/tea.jpg")?;
    let late = |_| format!("the picture could not be downloaded within {} seconds", TIMEOUT.as_secs());
    timeout(TIMEOUT, follow(rules, url)).await.map_err(late)?
}

async fn follow(rules: &DownloadRules, mut url: Url) -> Result<Bytes, String> {
    for _ in 0..=REDIRECTS_MAX {
        let response = request(&url, allowed(rules, &url).await?).await?;
        if !response.status().is_redirection() {
            return receive(response).await;
        }
        let next = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
        let next = next.and_then(|location| url.join(location).ok());
        url = next.ok_or("the server redirects to an invalid address")?;
    }
    Err(format!("the server redirects more than {REDIRECTS_MAX} times"))
}

/// Returns the checked addresses of the server.
async fn allowed(rules: &DownloadRules, url: &Url) -> Result<Vec<SocketAddr>, String> {
    let (Some(host), Some(port), "http" | "https") = (url.host_str(), url.port_or_known_default(), url.scheme()) else {
        return Err("the address must begin with https:// or http://".to_owned());
    };
    if !url.username().is_empty() || url.password().is_some() {
        return Err("the address must not contain a user name or a password".to_owned());
    }
    if !rules.ports.contains(&port) {
        return Err(format!(
            "port {port} is not allowed: `ports` in the section [media] of the configuration lists those that are"
        ));
    }
    let addresses: Vec<SocketAddr> = match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(address) => vec![SocketAddr::new(address, port)],
        Err(_) => lookup_host((host, port)).await.map(Iterator::collect).unwrap_or_default(),
    };
    if addresses.is_empty() {
        return Err(format!("there is no server with the name {host}"));
    }
    for address in &addresses {
        match AddressScope::of(address.ip()) {
            AddressScope::Public => {}
            AddressScope::Private if rules.private_networks => {}
            AddressScope::Private => {
                return Err(format!(
                    "{host} is in a private network: `private_networks` in the section [media] of the configuration \
                     can allow that"
                ));
            }
            AddressScope::Special => {
                return Err(format!("the address of {host} is not that of a server on the internet"));
            }
        }
    }
    Ok(addresses)
}

/// Answers every question with the checked addresses, so that no name is resolved a second time.
struct Checked(Vec<SocketAddr>);

impl Resolve for Checked {
    fn resolve(&self, _name: Name) -> Resolving {
        let addresses = self.0.clone();
        Box::pin(ready(Ok(Box::new(addresses.into_iter()) as _)))
    }
}

async fn request(url: &Url, addresses: Vec<SocketAddr>) -> Result<Response, String> {
    let client =
        http_client().dns_resolver(Checked(addresses)).referer(false).build().map_err(|error| error.to_string())?;
    let sent = client.get(url.clone()).header(ACCEPT, ACCEPTED).send().await;
    sent.map_err(|error| {
        tracing::debug!(%error, "a picture cannot be downloaded");
        format!("{} does not respond as a web server", url.host_str().unwrap_or_default())
    })
}

async fn receive(mut response: Response) -> Result<Bytes, String> {
    if !response.status().is_success() {
        return Err(format!("the server answered with status {} instead of a picture", response.status().as_u16()));
    }
    let too_large = || format!("the picture must have at most {} MiB", PICTURE_BYTES_MAX / 1_024 / 1_024);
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
