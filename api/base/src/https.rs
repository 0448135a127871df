//! What the program provides for HTTPS: TLS itself, and its certificates.

use std::{io, net::SocketAddr, ops::Range};

use agora_raft::{BoxFuture, NetStream};
use tokio::net::TcpStream;

/// First byte of every connection with TLS: the type of a handshake record.
pub const HANDSHAKE: u8 = 0x16;

/// A connection of a client after the handshake.
pub struct EncryptedStream {
    pub stream: Box<dyn NetStream>,
    pub is_http2: bool,
}

/// Encrypts the connections of clients.
pub trait TlsServer: Send + Sync + 'static {
    /// Performs the handshake on an accepted connection. The caller sets the timeout.
    fn accept(&self, stream: TcpStream) -> BoxFuture<'static, io::Result<EncryptedStream>>;
}

/// An entry of `http.public`. Each speaks both protocols: the scheme only guides the redirections.
#[derive(Clone, Copy, Debug)]
pub struct PublicAddress {
    pub socket: SocketAddr,
    pub is_https: bool,
}

/// Encrypts the connections of the HTTP port, and those to the HTTP ports of other nodes.
pub trait Https: TlsServer {
    /// Connects to the HTTP port of another node, `host:port`. The caller sets the timeout.
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>>;
    /// Whether clients may also speak plain HTTP.
    fn accepts_plain(&self) -> bool;
    /// Whether clients on a loopback address may do so in any case.
    fn accepts_local_plain(&self) -> bool {
        false
    }
}

/// Uses the certificates that the cluster orders by ACME. Chains and keys are in PEM.
pub trait PublicPort: Send + Sync + 'static {
    /// Returns the lifetime in seconds since the Unix epoch, or `None` if the two cannot be used.
    fn validity(&self, chain: &str, key: &str) -> Option<Range<i64>>;
    /// Presents a certificate to new connections for these names.
    ///
    /// # Errors
    /// It cannot be used. The previous one stays.
    fn present(&self, domains: &[String], chain: &str, key: &str) -> Result<(), String>;
}

/// The expiry of a certificate in use. The program may replace certificates at any time.
pub trait Expiry: Send + Sync + 'static {
    /// Returns names and expiry times, in seconds since the Unix epoch.
    fn expiries(&self) -> Vec<(&'static str, i64)>;
}
