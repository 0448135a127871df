//! Section `[tls]`: the files with certificates. They are read when the node starts, not here.

use std::path::{Path, PathBuf};

use super::reader::ConfigReader;

/// A certificate with its key, and how strictly a port requires TLS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PortTls {
    pub certificate: PathBuf,
    pub key: PathBuf,
    /// Whether connections without TLS are accepted as well.
    pub accepts_plain: bool,
}

/// How a node with `tls.ca_key` encrypts the ports that have no certificate in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuerSettings {
    pub ca_key: PathBuf,
    /// The host in the node's advertised address.
    pub host: String,
    pub accepts_plain_clients: bool,
    pub accepts_plain_peers: bool,
}

/// Section `[tls]`. Without certificates, a port does not use TLS.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsSettings {
    /// The certificate for clients.
    pub http: Option<PortTls>,
    /// Name in the certificates for clients, if it is not the host of the address.
    pub http_name: Option<String>,
    /// File with the CA of the nodes. Always present with `peer`.
    pub ca: Option<PathBuf>,
    /// The certificate for other nodes.
    pub peer: Option<PortTls>,
    pub issuer: Option<IssuerSettings>,
}

impl TlsSettings {
    pub fn encrypts_http(&self) -> bool {
        self.http.is_some() || self.issuer.is_some()
    }

    pub fn encrypts_peers(&self) -> bool {
        self.peer.is_some() || self.issuer.is_some()
    }

    pub fn accepts_plain_clients(&self) -> bool {
        self.http.as_ref().is_some_and(|port| port.accepts_plain)
            || self.issuer.as_ref().is_some_and(|issuer| issuer.accepts_plain_clients)
    }
}

/// Reads the section. Paths are relative to `folder`.
pub fn tls(reader: &mut ConfigReader<'_>, folder: &Path, host: Option<&str>) -> Option<TlsSettings> {
    let before = reader.problem_count();
    let http = port(reader, folder, "http");
    let peer = port(reader, folder, "peer");
    let issuer = issuer(reader, folder, host);
    let (ca, http_name) = (reader.text("tls", "ca")?, reader.text("tls", "http_name")?);
    if peer.is_some() && ca.is_empty() {
        reader.problem(
            "tls.ca",
            "tls.ca is empty, but tls.peer_certificate is given: give the file with the CA of the nodes",
        );
    }
    if !http_name.is_empty() && rustls::pki_types::DnsName::try_from(http_name.as_str()).is_err() {
        reader
            .problem("tls.http_name", format!("tls.http_name is {http_name:?}: give a host name such as shop.example"));
    }
    (reader.problem_count() == before).then(|| TlsSettings {
        http,
        http_name: Some(http_name).filter(|name| !name.is_empty()),
        ca: Some(ca).filter(|path| !path.is_empty()).map(|path| folder.join(path)),
        peer,
        issuer,
    })
}

fn issuer(reader: &mut ConfigReader<'_>, folder: &Path, host: Option<&str>) -> Option<IssuerSettings> {
    Some(IssuerSettings {
        ca_key: folder.join(reader.text("tls", "ca_key").filter(|path| !path.is_empty())?),
        host: host?.to_owned(),
        accepts_plain_clients: reader.text("tls", "http_plain")? == "accept",
        accepts_plain_peers: reader.text("tls", "peer_plain")? == "accept",
    })
}

/// Reads the keys of one port. Returns `None` if it has no certificate, or after a problem.
fn port(reader: &mut ConfigReader<'_>, folder: &Path, port: &str) -> Option<PortTls> {
    let certificate = reader.text("tls", &format!("{port}_certificate"))?;
    let key = reader.text("tls", &format!("{port}_key"))?;
    let accepts_plain = reader.text("tls", &format!("{port}_plain"))? == "accept";
    match (certificate.is_empty(), key.is_empty()) {
        (true, true) => None,
        (false, false) => Some(PortTls { certificate: folder.join(certificate), key: folder.join(key), accepts_plain }),
        (is_without_certificate, _) => {
            let (missing, given) = if is_without_certificate { ("certificate", "key") } else { ("key", "certificate") };
            reader.problem(
                format_args!("tls.{port}_{missing}"),
                format!("tls.{port}_{missing} is empty, but tls.{port}_{given} is given: give both files, or none"),
            );
            None
        }
    }
}
