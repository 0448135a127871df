//! The HTTP port of a node, and connections to it with or without TLS.
//!
//! The certificates that a client trusts come from the calling program, as a configuration of
//! rustls. The same code connects nodes to each other.

use std::{fmt, io, sync::Arc};

use agora_raft::NetStream;
use rustls::{AlertDescription, CertificateError, ClientConfig, Error, pki_types::ServerName};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::address::Address;

/// When to connect again without TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlainFallback {
    Never,
    /// If the other side has answered in plain text, as HTTP servers do. One that has only closed the
    /// connection may be a node with TLS that stops, and must not receive a key in plain text.
    IfAnswered,
    /// Also if the other side has closed the connection, as the peer port does.
    IfClosed,
}

/// How to connect to nodes with TLS. Cheap to clone.
#[derive(Clone)]
pub struct TlsClient {
    connector: TlsConnector,
    /// Name that certificates must contain. `None` means the host of the address.
    name: Option<ServerName<'static>>,
    fallback: PlainFallback,
}

impl TlsClient {
    pub fn new(config: Arc<ClientConfig>, name: Option<ServerName<'static>>, fallback: PlainFallback) -> TlsClient {
        TlsClient { connector: config.into(), name, fallback }
    }

    /// Returns the same client for nodes that must speak TLS.
    pub fn strict(&self) -> TlsClient {
        TlsClient { fallback: PlainFallback::Never, ..self.clone() }
    }

    /// Connects to `host:port`. The caller sets the timeout.
    ///
    /// # Errors
    /// [`io::ErrorKind::InvalidData`] if one of the two sides does not accept the other.
    pub async fn connect(&self, address: &str) -> io::Result<Box<dyn NetStream>> {
        let name = match &self.name {
            Some(name) => name.clone(),
            None => server_name(address)?,
        };
        match self.connector.connect(name, open(address).await?).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) if self.fallback.applies(&error) => Ok(Box::new(open(address).await?)),
            Err(error) => Err(explained(error)),
        }
    }
}

async fn open(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Returns the host of `host:port` as the name in a certificate.
fn server_name(address: &str) -> io::Result<ServerName<'static>> {
    let invalid = |why: String| io::Error::new(io::ErrorKind::InvalidInput, why);
    let address: Address = address.parse().map_err(|error| invalid(format!("{address}: {error}")))?;
    let name = ServerName::try_from(address.host().to_owned());
    name.map_err(|_| invalid(format!("{:?} cannot be the name in a certificate", address.host())))
}

impl PlainFallback {
    /// Whether to connect again after this error of a handshake.
    fn applies(self, error: &io::Error) -> bool {
        let is_closed = matches!(
            error.kind(),
            io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe
        );
        let is_answered = matches!(tls_error(error), Some(Error::InvalidMessage(_)));
        match self {
            PlainFallback::Never => false,
            PlainFallback::IfAnswered => is_answered,
            PlainFallback::IfClosed => is_answered || is_closed,
        }
    }
}

fn tls_error(error: &io::Error) -> Option<&Error> {
    error.get_ref()?.downcast_ref()
}

/// Says what to do about an error of TLS.
pub fn explained(error: io::Error) -> io::Error {
    let advice = match tls_error(&error) {
        Some(Error::InvalidMessage(_)) => "the other side does not speak TLS",
        Some(Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "its certificate is not signed by a CA that is trusted here: give its CA with --ca or tls.ca"
        }
        Some(Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. })) => {
            "its certificate has expired"
        }
        Some(Error::AlertReceived(
            AlertDescription::UnknownCA
            | AlertDescription::BadCertificate
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateRequired
            | AlertDescription::CertificateUnknown,
        )) => "the other side rejects the certificate of this one",
        _ => return error,
    };
    io::Error::new(error.kind(), format!("{advice} ({error})"))
}

/// The HTTP port of a node.
#[derive(Clone)]
pub struct HttpPort {
    address: Address,
    /// `None` means plain HTTP.
    tls: Option<TlsClient>,
}

impl HttpPort {
    pub fn new(address: Address, tls: Option<TlsClient>) -> HttpPort {
        HttpPort { address, tls }
    }

    /// Returns the port of another node, with the same TLS settings.
    pub fn at(&self, address: Address) -> HttpPort {
        HttpPort { address, tls: self.tls.clone() }
    }

    /// Opens a connection. The caller sets the timeout.
    pub async fn connect(&self) -> io::Result<Box<dyn NetStream>> {
        let address = self.address.to_string();
        match &self.tls {
            Some(tls) => tls.connect(&address).await,
            None => Ok(Box::new(open(&address).await?)),
        }
    }
}

/// A node that speaks plain HTTP.
impl From<Address> for HttpPort {
    fn from(address: Address) -> HttpPort {
        HttpPort::new(address, None)
    }
}

impl fmt::Display for HttpPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address.fmt(f)
    }
}

impl fmt::Debug for HttpPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address.fmt(f)
    }
}

/// Tests name nodes by their address.
impl std::str::FromStr for HttpPort {
    type Err = crate::address::BadAddress;

    fn from_str(text: &str) -> Result<HttpPort, Self::Err> {
        text.parse().map(|address: Address| address.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_with_a_key_does_not_give_up_tls_because_a_connection_is_closed() {
        let plain_text = io::Error::new(
            io::ErrorKind::InvalidData,
            Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType),
        );
        let unknown_ca = Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let unknown_ca = io::Error::new(io::ErrorKind::InvalidData, unknown_ca);
        let closed = io::ErrorKind::UnexpectedEof.into();
        for (fallback, expected) in [
            (PlainFallback::Never, [false, false, false]),
            (PlainFallback::IfAnswered, [true, false, false]),
            (PlainFallback::IfClosed, [true, true, false]),
        ] {
            assert_eq!([&plain_text, &closed, &unknown_ca].map(|error| fallback.applies(error)), expected);
        }
    }

    #[test]
    fn the_name_in_a_certificate_is_the_host() {
        let name = |address: &str| server_name(address).map(|name| name.to_str().into_owned()).map_err(|e| e.kind());
        assert_eq!(name("shop1:8081").as_deref(), Ok("shop1"));
        assert_eq!(name("10.0.0.1:8081").as_deref(), Ok("10.0.0.1"));
        assert_eq!(name("[::1]:8081").as_deref(), Ok("::1"));
        assert_eq!(name("-:8081"), Err(io::ErrorKind::InvalidInput));
    }
}
