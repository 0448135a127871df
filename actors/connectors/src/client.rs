//! The HTTP client for servers outside the cluster: payment providers, picture hosts and the object
//! store.

use std::{
    sync::{Arc, LazyLock},
    time::Duration,
};

use reqwest::{Client, ClientBuilder, redirect::Policy};
use rustls::{ClientConfig, RootCertStore, crypto::ring};

/// Maximum time for connecting, with the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The certificates of public authorities are part of the program, because small containers have
/// none.
#[allow(deprecated, reason = "ring has no post-quantum key exchange; nothing here must stay secret for decades")]
static TLS: LazyLock<ClientConfig> = LazyLock::new(|| {
    let roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
    ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions of TLS")
        .with_root_certificates(roots)
        .with_no_client_auth()
});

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
