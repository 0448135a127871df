//! HTTPS on the port for clients.

use std::{io, sync::Arc};

use agora_api::{EncryptedStream, Https, TlsServer};
use agora_client::http_port::TlsClient;
use agora_raft::{BoxFuture, NetStream};
use rustls::ServerConfig;
use tokio::net::TcpStream;

use super::{
    client::client_of,
    files::{FileValidity, KeyedCertificate, unusable},
    peers::{PeerCertificate, PeerNet},
    public::PublicTls,
    reload::{Certified, Reloaded},
    trust,
};
use crate::config::{PortTls, TlsSettings};

/// The port for clients, with the certificate in use.
pub struct HttpTls {
    pub certificate: Arc<Reloaded<HttpsCertificate>>,
    pub public: Arc<PublicTls>,
    /// The connections between nodes, which have read the CA as well.
    peers: Option<Arc<Reloaded<PeerCertificate>>>,
    accepts_plain: bool,
}

pub struct HttpsCertificate {
    config: Arc<ServerConfig>,
    /// For the HTTP ports of the other nodes, unless `peers` has a client for them.
    client: Option<TlsClient>,
    pub validity: FileValidity,
}

impl Certified for HttpsCertificate {
    fn problem(&self) -> Option<String> {
        self.validity.problem()
    }
}

impl HttpTls {
    pub fn new(port: &PortTls, settings: &TlsSettings, peers: Option<&PeerNet>) -> Result<HttpTls, String> {
        let mut files = vec![("tls.http_certificate", &*port.certificate), ("tls.http_key", &*port.key)];
        let peers = peers.map(|peers| peers.certificate.clone());
        let needs_client = peers.is_none();
        files.extend(settings.ca.as_deref().filter(|_| needs_client).map(|path| ("tls.ca", path)));
        let settings = settings.clone();
        let certificate = Reloaded::new(&files, move |files| {
            let KeyedCertificate { chain, key, validity } = KeyedCertificate::new(&files[0], &files[1])?;
            let config = trust::server(chain, key).map_err(|error| unusable(&files[0], &files[1], &error))?;
            let client = if needs_client { Some(client_of(&settings, files.get(2))?) } else { None };
            Ok(HttpsCertificate { config: Arc::new(config), client, validity })
        })?;
        Ok(HttpTls {
            certificate: Arc::new(certificate),
            public: Arc::default(),
            peers,
            accepts_plain: port.accepts_plain,
        })
    }
}

impl TlsServer for HttpTls {
    fn accept(&self, stream: TcpStream) -> BoxFuture<'static, io::Result<EncryptedStream>> {
        self.public.handshake(stream, Some(self.certificate.get().config.clone()))
    }
}

impl Https for HttpTls {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        let client = match &self.peers {
            Some(peers) => Some(peers.get().https.clone()),
            None => self.certificate.get().client.clone(),
        };
        let address = address.to_owned();
        Box::pin(async move { client.ok_or(io::ErrorKind::Unsupported)?.connect(&address).await })
    }

    fn accepts_plain(&self) -> bool {
        self.accepts_plain
    }
}
