//! The certificate that the cluster has ordered by ACME. If the node also has one in a file, only
//! clients that request one of its names get it.

use std::{
    io,
    ops::Range,
    sync::{Arc, PoisonError, RwLock},
};

use agora_api::{EncryptedStream, PublicPort, TlsServer};
use agora_connectors::Validity;
use agora_raft::BoxFuture;
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    server::Acceptor,
};
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;

use super::trust;

#[derive(Default)]
pub struct PublicTls(RwLock<Option<Arc<PresentedCertificate>>>);

pub struct PresentedCertificate {
    domains: Vec<String>,
    chain: String,
    config: Arc<ServerConfig>,
    pub validity: Validity,
}

impl PresentedCertificate {
    fn has_name(&self, name: &str) -> bool {
        self.domains.iter().any(|domain| domain.eq_ignore_ascii_case(name.trim_end_matches('.')))
    }
}

impl PublicTls {
    pub fn get(&self) -> Option<Arc<PresentedCertificate>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Performs a handshake. `own` has the certificate in the node's files.
    pub fn handshake(
        &self,
        stream: TcpStream,
        own: Option<Arc<ServerConfig>>,
        for_joining: Option<Arc<ServerConfig>>,
    ) -> BoxFuture<'static, io::Result<EncryptedStream>> {
        let public = self.get();
        Box::pin(async move {
            let handshake = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
            let is_joining = handshake.client_hello().server_name() == Some(trust::JOINING_NAME);
            let own = for_joining.filter(|_| is_joining).or(own);
            let public = public.filter(|public| {
                own.is_none() || handshake.client_hello().server_name().is_some_and(|name| public.has_name(name))
            });
            let config = public.map(|public| public.config.clone()).or(own).ok_or(io::ErrorKind::NotFound)?;

            let stream = handshake.into_stream(config).await?;
            let is_http2 = stream.get_ref().1.alpn_protocol() == Some(trust::HTTP2);
            Ok(EncryptedStream { stream: Box::new(stream), is_http2 })
        })
    }
}

impl TlsServer for PublicTls {
    fn accept(&self, stream: TcpStream) -> BoxFuture<'static, io::Result<EncryptedStream>> {
        self.handshake(stream, None, None)
    }
}

impl PublicPort for PublicTls {
    fn validity(&self, chain: &str, key: &str) -> Option<Range<i64>> {
        parse(chain, key).map(|(_, validity)| validity.from_s..validity.until_s)
    }

    fn present(&self, domains: &[String], chain: &str, key: &str) -> Result<(), String> {
        if self.get().is_some_and(|present| present.chain == chain) {
            return Ok(());
        }
        let (config, validity) = parse(chain, key).ok_or("the stored certificate cannot be used with its key")?;
        let next = PresentedCertificate {
            domains: domains.to_vec(),
            chain: chain.to_owned(),
            config: Arc::new(config),
            validity,
        };
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(next));
        tracing::info!(event = "public_certificate", ?domains, "a public certificate is in use");
        Ok(())
    }
}

fn parse(chain: &str, key: &str) -> Option<(ServerConfig, Validity)> {
    let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<Vec<_>, _>>().ok()?;
    let validity = Validity::of(chain.first()?)?;
    Some((trust::server(chain, PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()?).ok()?, validity))
}
