//! Encrypted connections between nodes, in which both sides present a certificate.
//!
//! The handshake of an accepted connection is performed by its first read, so that it falls into the
//! deadline of the handshake that follows it, and never delays other connections.

use std::{
    io,
    path::Path,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use agora_api::HANDSHAKE;
use agora_client::http_port::{PlainFallback, TlsClient, explained};
use agora_raft::{BoxFuture, Net, NetListener, NetStream};
use rustls::ServerConfig;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::TlsAcceptor;

use super::{
    client::client_of,
    files::{FileValidity, KeyedCertificate, PemFile, unusable},
    issuer::IssuedFiles,
    reload::{Certified, Reloaded},
    trust,
};
use crate::config::{IssuerSettings, PortTls, TlsSettings};

/// The connections between nodes, with the certificate in use.
pub struct PeerNet {
    pub certificate: Arc<Reloaded<PeerCertificate>>,
    accepts_plain: bool,
}

pub struct PeerCertificate {
    server: Arc<ServerConfig>,
    client: TlsClient,
    /// For the HTTP ports of the other nodes.
    pub https: TlsClient,
    pub validity: FileValidity,
    pub ca_expires_s: i64,
}

impl Certified for PeerCertificate {
    fn problem(&self) -> Option<String> {
        self.validity.problem()
    }
}

impl PeerNet {
    pub fn new(port: &PortTls, ca: &Path, settings: &TlsSettings) -> Result<PeerNet, String> {
        let files = [("tls.peer_certificate", &*port.certificate), ("tls.peer_key", &port.key), ("tls.ca", ca)];
        let (accepts_plain, settings) = (port.accepts_plain, settings.clone());
        let certificate = Reloaded::new(&files, move |files| PeerCertificate::new(files, accepts_plain, &settings))?;
        Ok(PeerNet { certificate: Arc::new(certificate), accepts_plain })
    }

    pub fn issued(issuer: &IssuerSettings, settings: &TlsSettings) -> Result<PeerNet, String> {
        let sources = IssuedFiles::sources(issuer, settings);
        let accepts_plain = issuer.accepts_plain_peers;
        let settings = settings.clone();

        let certificate = Reloaded::new(&sources, move |sources| {
            let IssuedFiles { certificate, key, ca } = IssuedFiles::new(sources, &settings)?;
            PeerCertificate::new(&[certificate, key, ca], accepts_plain, &settings)
        })?;
        Ok(PeerNet { certificate: Arc::new(certificate), accepts_plain })
    }
}

impl PeerCertificate {
    /// `files` are the certificate, its key and the CA.
    fn new(files: &[PemFile], accepts_plain: bool, settings: &TlsSettings) -> Result<Self, String> {
        let own = KeyedCertificate::new(&files[0], &files[1])?;
        let ca = files[2].authorities()?;
        let https = client_of(settings, Some(&files[2]))?;
        let made = trust::peers(&own, ca.roots);
        let (server, client) = made.map_err(|error| match error {
            rustls::Error::InvalidCertificate(_) => files[0].problem(&format!(
                "would be rejected by the other nodes: give a certificate for servers and clients that the CA in \
                 tls.ca has signed ({error})"
            )),
            error => unusable(&files[0], &files[1], &error),
        })?;
        let fallback = if accepts_plain { PlainFallback::IfClosed } else { PlainFallback::Never };
        let client = TlsClient::new(Arc::new(client), None, fallback);
        Ok(PeerCertificate {
            server: Arc::new(server),
            client,
            https,
            validity: own.validity,
            ca_expires_s: ca.expires_s,
        })
    }
}

impl Net for PeerNet {
    fn bind(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>> {
        let (addr, certificate, accepts_plain) = (addr.to_owned(), self.certificate.clone(), self.accepts_plain);
        Box::pin(async move {
            let listener = TcpListener::bind(&addr).await?;
            Ok(Box::new(PeerListener { listener, certificate, accepts_plain }) as Box<dyn NetListener>)
        })
    }

    fn connect(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        let (addr, certificate) = (addr.to_owned(), self.certificate.get());
        Box::pin(async move { certificate.client.connect(&addr).await })
    }
}

struct PeerListener {
    listener: TcpListener,
    certificate: Arc<Reloaded<PeerCertificate>>,
    accepts_plain: bool,
}

impl NetListener for PeerListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>> {
        Box::pin(async move {
            let (stream, from) = self.listener.accept().await?;
            stream.set_nodelay(true)?;
            let opening = open(stream, self.certificate.get(), self.accepts_plain);
            Ok((Box::new(AcceptedPeer::Opening(Box::pin(opening))) as Box<dyn NetStream>, from.ip().to_string()))
        })
    }

    fn local_addr(&self) -> String {
        self.listener.local_addr().map(|addr| addr.to_string()).unwrap_or_default()
    }
}

/// Performs the handshake, or none if the other node does not begin one and need not.
async fn open(
    stream: TcpStream,
    certificate: Arc<PeerCertificate>,
    accepts_plain: bool,
) -> io::Result<Box<dyn NetStream>> {
    let mut first = [0];
    if stream.peek(&mut first).await? == 0 {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    match first[0] {
        HANDSHAKE => {
            let stream = TlsAcceptor::from(certificate.server.clone()).accept(stream).await;
            Ok(Box::new(stream.map_err(explained)?))
        }
        _ if accepts_plain => Ok(Box::new(stream)),
        _ => Err(io::Error::new(
            io::ErrorKind::InvalidData,
            "it connects without TLS: give it a certificate in its section [tls], or set tls.peer_plain = \"accept\" here \
             until it has one",
        )),
    }
}

/// A connection that another node has opened.
enum AcceptedPeer {
    Opening(BoxFuture<'static, io::Result<Box<dyn NetStream>>>),
    Open(Box<dyn NetStream>),
    Failed,
}

impl AcceptedPeer {
    /// Returns the stream after its handshake.
    fn poll_open(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Pin<&mut Box<dyn NetStream>>>> {
        if let AcceptedPeer::Opening(opening) = self {
            match ready!(opening.as_mut().poll(cx)) {
                Ok(stream) => *self = AcceptedPeer::Open(stream),
                Err(error) => {
                    *self = AcceptedPeer::Failed;
                    return Poll::Ready(Err(error));
                }
            }
        }
        Poll::Ready(match self {
            AcceptedPeer::Open(stream) => Ok(Pin::new(stream)),
            _ => Err(io::ErrorKind::NotConnected.into()),
        })
    }
}

impl AsyncRead for AcceptedPeer {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_open(cx))?.poll_read(cx, buffer)
    }
}

impl AsyncWrite for AcceptedPeer {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_open(cx))?.poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_open(cx))?.poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        matches!(self, AcceptedPeer::Open(stream) if stream.is_write_vectored())
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_open(cx))?.poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_open(cx))?.poll_shutdown(cx)
    }
}
