//! A connection to a node, which sends one request at a time and reads the response.

use std::time::Duration;

use agora_client::http_port::HttpPort;
use agora_raft::NetStream;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    time::timeout,
};

use crate::response::{self, ANSWER_BYTES_MAX, Head};

/// Maximum time to wait for a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Opens connections to nodes: over TCP, or in memory for tests.
pub trait Dial: 'static {
    type Stream: AsyncRead + AsyncWrite + Unpin + 'static;
    /// Returns the number of nodes.
    fn nodes(&self) -> usize;
    /// Returns the name of a node, for messages.
    fn name(&self, node: usize) -> String;
    /// Opens a connection to a node.
    fn dial(&self, node: usize) -> impl Future<Output = Result<Self::Stream, String>>;
}

/// Opens TCP connections to the nodes of a cluster, with TLS where an endpoint requires it.
pub struct Tcp(pub Vec<HttpPort>);

impl Dial for Tcp {
    type Stream = Box<dyn NetStream>;

    fn nodes(&self) -> usize {
        self.0.len()
    }

    fn name(&self, node: usize) -> String {
        self.0[node].to_string()
    }

    async fn dial(&self, node: usize) -> Result<Box<dyn NetStream>, String> {
        timeout(CONNECT_TIMEOUT, self.0[node].connect())
            .await
            .map_err(|_| "no connection in time".to_owned())?
            .map_err(|error| format!("cannot connect: {error}"))
    }
}

pub struct Connection<S> {
    stream: S,
    /// Bytes that were received and not yet used.
    buffer: Vec<u8>,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    pub fn new(stream: S) -> Connection<S> {
        Connection { stream, buffer: Vec::with_capacity(4096) }
    }

    /// Sends a request and reads until the whole response is at the start of the buffer.
    pub async fn exchange(&mut self, request: &[u8]) -> Result<Head, String> {
        let sent = async {
            self.stream.write_all(request).await?;
            // TLS may hold the end of the request back until then.
            self.stream.flush().await
        };
        sent.await.map_err(|error| format!("cannot send: {error}"))?;
        let mut head = None;
        loop {
            if head.is_none() {
                head =
                    response::head(&self.buffer).map_err(|malformed| format!("malformed response: {}", malformed.0))?;
            }
            if let Some(head) = head.filter(|head| self.buffer.len() >= head.end()) {
                return Ok(head);
            }
            if self.buffer.len() > ANSWER_BYTES_MAX + response::HEAD_BYTES_MAX {
                return Err("response too long".to_owned());
            }
            let read = self.stream.read_buf(&mut self.buffer).await.map_err(|error| format!("cannot read: {error}"))?;
            if read == 0 {
                return Err("connection closed before the response".to_owned());
            }
        }
    }

    /// Returns the body of the current response.
    pub fn body(&self, head: &Head) -> &[u8] {
        &self.buffer[head.body_at..head.end()]
    }

    /// Removes the current response from the buffer.
    pub fn done(&mut self, head: &Head) {
        self.buffer.drain(..head.end());
    }
}
