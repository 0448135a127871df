//! Requests to addresses that users give.
//!
//! A node reaches more than its users may: itself, the other nodes, and the network around them. So
//! the host name is resolved here for every connection, each of its addresses is checked, and the
//! connection goes to one of the checked addresses. Redirects are not followed.
//!
//! A proxy resolves the name again, and may get another address. So it carries only HTTPS, after the
//! same check: a server without a certificate for the name receives no request.

use std::{
    error::Error,
    iter::successors,
    net::{IpAddr, SocketAddr},
};

use agora_domain::ErrorText;
use reqwest::{
    Client, ClientBuilder, Method, RequestBuilder, Url,
    dns::{Addrs, Name, Resolve, Resolving},
};
use tokio::net::lookup_host;

use crate::{
    address_scope::AddressScope,
    cause::root_cause,
    client::{OutboundClient, http_client},
};

/// The servers to which requests may go. All errors are messages for the person who gave the address.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TargetRules {
    /// Whether this computer and private networks are allowed.
    pub private_networks: bool,
    /// The section of the node's configuration that has this setting, such as `media`.
    pub section: &'static str,
}

impl TargetRules {
    /// # Errors
    /// The URL is not one of HTTP, or contains credentials.
    pub fn port_of(url: &Url) -> Result<u16, ErrorText> {
        let (Some(port), "http" | "https") = (url.port_or_known_default(), url.scheme()) else {
            return Err("the address must begin with https:// or http://".into());
        };
        if !url.username().is_empty() || url.password().is_some() {
            return Err("the address must not contain a user name or a password".into());
        }
        Ok(port)
    }

    /// Checks all that is known without resolving a name.
    ///
    /// # Errors
    /// The text is no URL of HTTP, or its host is an IP address that is not allowed.
    pub fn check_url(self, address: &str) -> Result<Url, ErrorText> {
        let url = Url::parse(address).map_err(|_| "give a complete address that begins with https://")?;
        Self::port_of(&url)?;
        let host = url.host_str().unwrap_or_default();
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            self.check_address(host, address)?;
        }
        Ok(url)
    }

    /// Returns the checked addresses of a server. Connect to these, and do not resolve the name again.
    ///
    /// # Errors
    /// The name has no address, or one that is not allowed.
    pub async fn addresses_of(self, host: &str, port: u16) -> Result<Vec<SocketAddr>, ErrorText> {
        let found = lookup_host((host.trim_matches(['[', ']']), port)).await;
        let addresses: Vec<SocketAddr> = found.map(Iterator::collect).unwrap_or_default();
        if addresses.is_empty() {
            return Err(ErrorText::new("there is no server with the name {host}").with("host", host));
        }
        addresses.iter().try_for_each(|address| self.check_address(host, address.ip()))?;
        Ok(addresses)
    }

    fn check_address(self, host: &str, address: IpAddr) -> Result<(), ErrorText> {
        match AddressScope::of(address) {
            AddressScope::Public => Ok(()),
            AddressScope::Private if self.private_networks => Ok(()),
            AddressScope::Private => Err(ErrorText::new(
                "{host} is in a private network: `private_networks` in the section [{section}] of the configuration \
                 can allow that",
            )
            .with("host", host)
            .with("section", self.section)),
            AddressScope::Special => {
                Err(ErrorText::new("the address of {host} is not that of a server on the internet").with("host", host))
            }
        }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct RefusedTarget(ErrorText);

impl Resolve for TargetRules {
    fn resolve(&self, name: Name) -> Resolving {
        let rules = *self;
        Box::pin(async move {
            // The client replaces port 0 with that of the URL.
            let addresses = rules.addresses_of(name.as_str(), 0).await.map_err(RefusedTarget)?;
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

/// An HTTP client that connects only where its rules allow. Clones share their open connections.
#[derive(Clone, Debug)]
pub struct TargetClient {
    rules: TargetRules,
    client: Client,
    proxied: Option<Client>,
}

impl TargetClient {
    pub fn new(rules: TargetRules) -> Self {
        Self::build(rules, http_client(), None)
    }

    /// Returns a client with the authorities of `outbound`, whose [`Self::post`] can take its proxy.
    pub fn outbound(rules: TargetRules, outbound: &OutboundClient) -> Self {
        Self::build(rules, outbound.direct(), outbound.proxied())
    }

    pub(crate) fn build(rules: TargetRules, direct: ClientBuilder, proxied: Option<Client>) -> Self {
        let client = direct.dns_resolver(rules).referer(false).build();
        Self { rules, client: client.expect("the configuration of the client is constant"), proxied }
    }

    /// Begins a `POST`. One to a public server with HTTPS takes the proxy, if there is one.
    ///
    /// # Errors
    /// The address is not allowed.
    pub async fn post(&self, address: &str) -> Result<RequestBuilder, String> {
        let url = self.rules.check_url(address)?;
        Ok(self.proxy_for(&url).await?.unwrap_or(&self.client).post(url))
    }

    /// Begins a `GET`. One to a public server with HTTPS takes the proxy, if there is one.
    pub(crate) async fn get(&self, address: &str) -> Result<RequestBuilder, String> {
        let url = self.rules.check_url(address)?;
        Ok(self.proxy_for(&url).await?.unwrap_or(&self.client).get(url))
    }

    async fn proxy_for(&self, url: &Url) -> Result<Option<&Client>, String> {
        let Some(proxied) = self.proxied.as_ref().filter(|_| url.scheme() == "https") else { return Ok(None) };
        let addresses = self.rules.addresses_of(url.host_str().unwrap_or_default(), 0).await?;
        let is_public = addresses.iter().all(|address| matches!(AddressScope::of(address.ip()), AddressScope::Public));
        Ok(is_public.then_some(proxied))
    }

    /// Begins a request that takes no proxy.
    ///
    /// # Errors
    /// Those of [`TargetRules::check_url`]. The client does not pass IP addresses to its resolver.
    pub fn request(&self, method: Method, address: &str) -> Result<RequestBuilder, ErrorText> {
        Ok(self.client.request(method, self.rules.check_url(address)?))
    }

    pub fn rules(&self) -> TargetRules {
        self.rules
    }

    /// Returns a client for a library whose requests all go to the host of `address`. It takes no proxy.
    ///
    /// # Errors
    /// Those of [`TargetRules::check_url`].
    pub fn direct_to(&self, address: &str) -> Result<Client, ErrorText> {
        self.rules.check_url(address).map(|_| self.client.clone())
    }

    /// Returns the reason if a request has failed because of the addresses of its host.
    pub fn refusal(error: &reqwest::Error) -> Option<ErrorText> {
        let mut causes = successors(error.source(), |&cause| cause.source());
        causes.find_map(|cause| cause.downcast_ref::<RefusedTarget>()).map(|refused| refused.0.clone())
    }

    /// Returns why a request has failed, without its address, which may contain a token.
    pub fn cause(error: &reqwest::Error) -> String {
        let innermost = || error.source().map(root_cause);
        Self::refusal(error).map(String::from).or_else(innermost).unwrap_or_else(|| "the request has failed".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STRICT: TargetRules = TargetRules { private_networks: false, section: "webhooks" };

    #[test]
    fn an_ip_address_is_checked_in_every_notation() {
        let open = TargetRules { private_networks: true, ..STRICT };
        for private in ["http://127.0.0.1/", "http://2130706433/", "http://0x7f.1/", "https://[::1]:8443/"] {
            assert!(STRICT.check_url(private).unwrap_err().to_string().contains("section [webhooks]"), "{private}");
            assert!(open.check_url(private).is_ok(), "{private}");
        }
        for never in
            ["http://192.0.2.1/", "http://[::ffff:10.0.0.1]/", "ftp://a.example/", "https://a:b@a.example", "a"]
        {
            assert!(open.check_url(never).is_err(), "{never}");
        }
        assert!(STRICT.check_url("https://a.example:8443/hook?key=1").is_ok());
    }

    /// Nothing connects here.
    #[tokio::test]
    async fn only_https_to_a_checked_public_address_takes_the_proxy() {
        let outbound = OutboundClient::new("http://127.0.0.1:3128", Vec::new()).unwrap();
        let open = TargetClient::outbound(TargetRules { private_networks: true, ..STRICT }, &outbound);
        for (address, is_proxied) in
            [("https://1.2.3.4/", true), ("http://1.2.3.4/", false), ("https://localhost/", false)]
        {
            let url = Url::parse(address).unwrap();
            assert_eq!(open.proxy_for(&url).await.unwrap().is_some(), is_proxied, "{address}");
        }
        let refusal = TargetClient::outbound(STRICT, &outbound).post("https://localhost/").await.unwrap_err();
        assert!(refusal.starts_with("localhost is in a private network"));
    }

    #[tokio::test]
    async fn a_name_is_checked_when_the_connection_is_made() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://localhost:{}/", server.local_addr().unwrap().port());
        let error = TargetClient::new(STRICT).request(Method::POST, &url).unwrap().send().await.unwrap_err();
        assert!(TargetClient::refusal(&error).unwrap().to_string().starts_with("localhost is in a private network"));
    }
}
