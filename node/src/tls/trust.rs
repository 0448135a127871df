//! Configurations of rustls: which certificates a connection presents, and which it accepts.

use std::{
    path::Path,
    sync::{Arc, LazyLock},
    time::Duration,
};

use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, ServerConfig, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor,
    },
    crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, TrustAnchor, UnixTime, pem::PemObject},
    server::{ParsedCertificate, WebPkiClientVerifier},
};

use super::files::KeyedCertificate;

/// The only implementation of cryptography for TLS.
#[expect(deprecated, reason = "the only objection is that ring has no post-quantum algorithms yet")]
static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| Arc::new(ring::default_provider()));
/// Files in which the common systems keep the CAs that they trust.
const SYSTEM_CAS: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The name of HTTP/2 in a handshake (ALPN).
pub const HTTP2: &[u8] = b"h2";
/// The name that a joining host requests (SNI), to get a certificate of the nodes' CA. It is never resolved.
pub const JOINING_NAME: &str = "join.agora.invalid";

/// Returns the configuration of a port that accepts all clients.
pub fn server(chain: Vec<CertificateDer<'static>>, key: PrivateKeyDer<'static>) -> Result<ServerConfig, Error> {
    let builder = ServerConfig::builder_with_provider(PROVIDER.clone())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth();
    let mut config = builder.with_single_cert(chain, key)?;
    // Resumed sessions save most of a handshake, and these tickets need no memory for each client.
    config.ticketer = ring::Ticketer::new()?;
    // A client that offers only other protocols is refused.
    config.alpn_protocols = vec![HTTP2.to_vec(), b"http/1.1".to_vec(), b"http/1.0".to_vec()];
    Ok(config)
}

/// Returns the configuration for clients of nodes, which accepts the given CAs and those of the
/// system. It accepts certificates of `own_ca` under any address.
pub fn client(mut roots: RootCertStore, own_ca: Option<RootCertStore>) -> Result<ClientConfig, Error> {
    let given = std::env::var_os("SSL_CERT_FILE").filter(|path| !path.is_empty());
    let mut files = given.iter().map(Path::new).chain(SYSTEM_CAS.iter().map(Path::new));
    if let Some(certificates) = files.find_map(|path| CertificateDer::pem_file_iter(path).ok()) {
        roots.add_parsable_certificates(certificates.filter_map(Result::ok));
    }
    let builder = ClientConfig::builder_with_provider(PROVIDER.clone()).with_safe_default_protocol_versions()?;
    let Some(own_ca) = own_ca else { return Ok(builder.with_root_certificates(roots).with_no_client_auth()) };

    roots.extend(own_ca.roots.clone());
    let others = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), PROVIDER.clone()).build();
    let others = others.map_err(|error| Error::General(error.to_string()))?;
    client_with(NodeVerifier::BesideOthers(Arc::new(own_ca), others))
}

/// Returns the configuration of a client that accepts only the CA with this [`pin`].
pub fn pinned_client(pin: u128) -> Result<ClientConfig, Error> {
    client_with(NodeVerifier::Pinned(pin))
}

fn client_with(verifier: NodeVerifier) -> Result<ClientConfig, Error> {
    let builder = ClientConfig::builder_with_provider(PROVIDER.clone()).with_safe_default_protocol_versions()?;
    Ok(builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth())
}

/// Returns a hash of the CA's public key.
pub fn pin(ca: &TrustAnchor<'_>) -> u128 {
    let mut pin = [0; 16];
    blake3::Hasher::new().update(&ca.subject_public_key_info).finalize_xof().fill(&mut pin);
    u128::from_be_bytes(pin)
}

/// Returns the configurations for both ends of connections between nodes. Each side requires a
/// certificate of the given CAs.
///
/// # Errors
/// When other nodes would never accept `own`. It may have expired.
pub fn peers(own: &KeyedCertificate, roots: RootCertStore) -> Result<(ServerConfig, ClientConfig), Error> {
    let roots = Arc::new(roots);
    let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), PROVIDER.clone()).build();
    let clients = clients.map_err(|error| Error::General(error.to_string()))?;
    let servers = Arc::new(NodeVerifier::Known(roots));
    let (first, intermediates) = own.chain.split_first().ok_or(Error::NoCertificatesPresented)?;
    let valid = own.validity.time;
    let nearest_s = UnixTime::now().as_secs().cast_signed().min(valid.until_s).max(valid.from_s);
    let at = UnixTime::since_unix_epoch(Duration::from_secs(nearest_s.try_into().unwrap_or(0)));
    clients.verify_client_cert(first, intermediates, at)?;
    servers.verify(first, intermediates, at)?;
    let server = ServerConfig::builder_with_provider(PROVIDER.clone())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(clients)
        .with_single_cert(own.chain.clone(), own.key.clone_key())?;
    let client = ClientConfig::builder_with_provider(PROVIDER.clone())
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(servers)
        .with_client_auth_cert(own.chain.clone(), own.key.clone_key())?;
    Ok((server, client))
}

/// Accepts every server whose certificate is signed by the CA of the nodes, under any address. The
/// CA signs nothing but nodes, and the handshake inside the stream proves which node answers.
#[derive(Debug)]
enum NodeVerifier {
    Known(Arc<RootCertStore>),
    /// The certificates of other CAs must contain the requested name.
    BesideOthers(Arc<RootCertStore>, Arc<WebPkiServerVerifier>),
    /// The server sends the CA at the end of its chain.
    Pinned(u128),
}

impl NodeVerifier {
    fn verify(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let roots = match self {
            Self::Known(roots) | Self::BesideOthers(roots, _) => roots.clone(),
            Self::Pinned(wanted) => {
                let mut sent = RootCertStore::empty();
                sent.add(intermediates.last().ok_or(CertificateError::UnknownIssuer)?.clone())?;
                sent.roots.retain(|ca| pin(ca) == *wanted);
                Arc::new(sent)
            }
        };

        let certificate = ParsedCertificate::try_from(certificate)?;
        let algorithms = PROVIDER.signature_verification_algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&certificate, &roots, intermediates, now, algorithms)
    }
}

impl ServerCertVerifier for NodeVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match (self.verify(certificate, intermediates, now), self) {
            (Err(_), Self::BesideOthers(_, others)) => {
                others.verify_server_cert(certificate, intermediates, name, ocsp_response, now)
            }
            (verified, _) => verified.map(|()| ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &PROVIDER.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &PROVIDER.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        PROVIDER.signature_verification_algorithms.supported_schemes()
    }
}
