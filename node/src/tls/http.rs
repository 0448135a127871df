//! HTTPS on the port for clients.

use std::{io, sync::Arc};

use agora_api::{EncryptedStream, Https, TlsServer};
use agora_client::http_port::TlsClient;
use agora_raft::{BoxFuture, NetStream};
use rustls::ServerConfig;
use tokio::net::TcpStream;

use super::{
    client::client_of,
    files::{FileValidity, KeyedCertificate, PemFile, unusable},
    issuer::IssuedFiles,
    peers::{PeerCertificate, PeerNet},
    public::PublicTls,
    reload::{Certified, Reloaded},
    trust,
};
use crate::config::{IssuerSettings, PortTls, TlsSettings};

/// The port for clients, with the certificate in use.
pub struct HttpTls {
    pub certificate: Arc<Reloaded<HttpsCertificate>>,
    /// The certificate from `tls.ca_key`. Beside one in a file, only joining hosts get it.
    pub issued: Option<Arc<Reloaded<HttpsCertificate>>>,
    pub has_file: bool,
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
    /// The key that has signed it, if this node has issued it.
    pub ca_key: Option<String>,
}

impl Certified for HttpsCertificate {
    fn problem(&self) -> Option<String> {
        self.validity.problem()
    }
}

impl HttpsCertificate {
    fn new(certificate: &PemFile, key_file: &PemFile) -> Result<Self, String> {
        let KeyedCertificate { chain, key, validity } = KeyedCertificate::new(certificate, key_file)?;
        let config = trust::server(chain, key).map_err(|error| unusable(certificate, key_file, &error))?;
        Ok(Self { config: Arc::new(config), client: None, validity, ca_key: None })
    }

    fn of_files(port: &PortTls, settings: &TlsSettings, needs_client: bool) -> Result<Reloaded<Self>, String> {
        let mut files = vec![("tls.http_certificate", &*port.certificate), ("tls.http_key", &*port.key)];
        files.extend(settings.ca.as_deref().filter(|_| needs_client).map(|path| ("tls.ca", path)));
        let settings = settings.clone();

        Reloaded::new(&files, move |files| {
            let own = Self::new(&files[0], &files[1])?;
            let client = if needs_client { Some(client_of(&settings, files.get(2))?) } else { None };
            Ok(Self { client, ..own })
        })
    }

    fn issued(issuer: &IssuerSettings, settings: &TlsSettings) -> Result<Reloaded<Self>, String> {
        let sources = IssuedFiles::sources(issuer, settings);
        let settings = settings.clone();

        Reloaded::new(&sources, move |sources| {
            let files = IssuedFiles::new(sources, &settings)?;
            Ok(Self { ca_key: Some(sources[0].text()), ..Self::new(&files.certificate, &files.key)? })
        })
    }
}

impl HttpTls {
    /// Returns `None` for a port without TLS.
    pub fn new(settings: &TlsSettings, peers: Option<&PeerNet>) -> Result<Option<HttpTls>, String> {
        let of_files = settings.http.as_ref().map(|port| HttpsCertificate::of_files(port, settings, peers.is_none()));
        let of_files = of_files.transpose()?.map(Arc::new);
        let issued = settings.issuer.as_ref().map(|issuer| HttpsCertificate::issued(issuer, settings));
        let issued = issued.transpose()?.map(Arc::new);

        Ok(of_files.or_else(|| issued.clone()).map(|certificate| HttpTls {
            certificate,
            issued,
            has_file: settings.http.is_some(),
            public: Arc::default(),
            peers: peers.map(|peers| peers.certificate.clone()),
            accepts_plain: settings.accepts_plain_clients(),
        }))
    }

    pub fn watch(&self) {
        self.certificate.watch();
        self.issued.iter().filter(|_| self.has_file).for_each(Reloaded::watch);
    }
}

impl TlsServer for HttpTls {
    fn accept(&self, stream: TcpStream) -> BoxFuture<'static, io::Result<EncryptedStream>> {
        let issued = self.issued.as_ref().map(|issued| issued.get().config.clone());
        self.public.handshake(stream, Some(self.certificate.get().config.clone()), issued)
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

    fn accepts_local_plain(&self) -> bool {
        !self.has_file
    }
}
