//! The HTTP client for servers outside the cluster: payment providers, picture hosts and the object
//! store.

use std::{
    fmt,
    sync::{Arc, LazyLock},
    time::Duration,
};

use reqwest::{Client, ClientBuilder, Proxy, Url, redirect::Policy};
use rustls::{ClientConfig, RootCertStore, crypto::ring, pki_types::CertificateDer};

/// Maximum time for connecting, with the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The certificates of public authorities are part of the program, because small containers have
/// none.
static TLS: LazyLock<ClientConfig> = LazyLock::new(|| tls(RootCertStore::empty()));

#[allow(deprecated, reason = "ring has no post-quantum key exchange; nothing here must stay secret for decades")]
fn tls(mut roots: RootCertStore) -> ClientConfig {
    roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
    ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions of TLS")
        .with_root_certificates(roots)
        .with_no_client_auth()
}

/// Returns a client that follows no redirects and ignores the proxies of the environment, so that
/// it connects exactly where its user says.
pub fn http_client() -> ClientBuilder {
    Client::builder()
        .tls_backend_preconfigured(TLS.clone())
        .no_proxy()
        .redirect(Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .user_agent("agora")
}

/// The way to payment providers, carriers and message services. The default is direct, and trusts
/// public authorities.
#[derive(Clone, Default)]
pub struct OutboundClient {
    client: Option<Client>,
    proxy: Option<Proxy>,
    proxy_url: String,
    authorities: Vec<CertificateDer<'static>>,
}

impl OutboundClient {
    /// Returns a client that also trusts `authorities`, or `None` if `proxy` is neither empty nor the
    /// URL of an HTTP proxy.
    pub fn new(proxy: &str, mut authorities: Vec<CertificateDer<'static>>) -> Option<Self> {
        let mut roots = RootCertStore::empty();
        authorities.retain(|authority| roots.add(authority.clone()).is_ok());
        let mut builder = http_client().tls_backend_preconfigured(tls(roots));
        let mut parsed = None;
        if !proxy.is_empty() {
            let url = Url::parse(proxy).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
            builder = builder.proxy(parsed.insert(Proxy::all(url).ok()?).clone());
        }
        Some(Self { client: Some(builder.build().ok()?), proxy: parsed, proxy_url: proxy.to_owned(), authorities })
    }

    /// Returns those that are trusted besides the public ones.
    pub(crate) fn authorities(&self) -> &[CertificateDer<'static>] {
        &self.authorities
    }

    /// Begins a client that trusts the same authorities, and takes no proxy.
    pub fn direct(&self) -> ClientBuilder {
        http_client().tls_backend_preconfigured(self.tls())
    }

    /// Begins a client with connections of its own that takes the proxy, if there is one.
    pub fn through_proxy(&self) -> Option<ClientBuilder> {
        self.proxy.clone().map(|proxy| self.direct().proxy(proxy))
    }

    /// Returns a configuration that trusts the same authorities, for other protocols than HTTP.
    pub fn tls(&self) -> ClientConfig {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.authorities.iter().cloned());
        tls(roots)
    }

    /// Returns the client if it takes a proxy.
    pub(crate) fn proxied(&self) -> Option<Client> {
        self.client.clone().filter(|_| self.proxy.is_some())
    }

    pub fn get(&self) -> Client {
        self.client
            .clone()
            .unwrap_or_else(|| http_client().build().expect("the configuration of the client is constant"))
    }
}

impl PartialEq for OutboundClient {
    fn eq(&self, other: &Self) -> bool {
        self.proxy_url == other.proxy_url && self.authorities == other.authorities
    }
}

/// Omits the proxy, whose URL can contain a password.
impl fmt::Debug for OutboundClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OutboundClient").finish_non_exhaustive()
    }
}
