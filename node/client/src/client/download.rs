//! Responses of any size, which are used while they are received.

use std::{io::Write, time::Duration};

use anyhow::{Context, anyhow};
use bytes::Bytes;
use http::{Method, Request, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{body::Incoming, client::conn::http1::SendRequest};
use tokio::time::{Instant, timeout, timeout_at};

use super::{ANSWER_BYTES_MAX, Answer, CONNECT_TIMEOUT_MAX, Client, Failure, connect, is_temporary, none_answered};

/// Maximum time without any new data.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// The body of a response that is still being received.
pub struct ResponseChunks {
    node: String,
    body: Incoming,
    _connection: SendRequest<Full<Bytes>>,
}

impl ResponseChunks {
    /// Returns the next part of the body, or `None` at its end.
    pub async fn receive(&mut self) -> anyhow::Result<Option<Bytes>> {
        let frame = timeout(SILENCE_MAX, self.body.frame()).await.context("the node sends no more data")?;
        let frame = frame.transpose().with_context(|| format!("{}: the response is incomplete", self.node))?;
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}

impl Client {
    /// Sends a `GET` request and writes the response to `output`. Calls `progress` with the number of
    /// bytes so far, and returns it at the end. Other nodes are tried until one has begun to respond.
    ///
    /// # Errors
    /// When no node responds, the status is not 2xx, the response is incomplete, or the output cannot
    /// be written.
    pub async fn download(
        &self,
        path: &str,
        output: &mut impl Write,
        mut progress: impl FnMut(u64),
    ) -> anyhow::Result<u64> {
        let mut chunks = self.stream(path, "*/*").await?.map_err(|refusal| anyhow!(refusal.complaint()))?;
        let mut received = 0;
        while let Some(data) = chunks.receive().await? {
            output.write_all(&data).context("cannot write the file")?;
            received += data.len() as u64;
            progress(received);
        }
        Ok(received)
    }

    /// Sends a `GET` request for a media type to the first node that responds. Returns the body, or the
    /// whole response if its status is not 2xx.
    ///
    /// # Errors
    /// When no node responds, or all have a temporary failure.
    pub async fn stream(&self, path: &str, accept: &str) -> anyhow::Result<Result<ResponseChunks, Answer>> {
        let (mut last, mut failures) = (None, Vec::new());
        for endpoint in &self.endpoints {
            let limit = Instant::now() + CONNECT_TIMEOUT_MAX;
            let mut connection = match connect(endpoint, limit).await {
                Ok(connection) => connection,
                Err(Failure::Refused(error) | Failure::Silent(error) | Failure::Lost(error)) => {
                    failures.push(format!("{error:#}"));
                    continue;
                }
            };
            let mut request =
                Request::builder().method(Method::GET).uri(path).header(header::HOST, endpoint.to_string());
            if let Some(authorization) = &self.authorization {
                request = request.header(header::AUTHORIZATION, authorization);
            }
            let request = request.header(header::ACCEPT, accept).body(Full::new(Bytes::new())).context("request")?;
            let response = match timeout_at(Instant::now() + self.deadline, connection.send_request(request)).await {
                Ok(Ok(response)) => response,
                Ok(Err(error)) => {
                    failures.push(format!("{endpoint}: connection lost: {error}"));
                    continue;
                }
                Err(_) => {
                    failures.push(format!("{endpoint}: no response in time"));
                    continue;
                }
            };
            let (head, body) = response.into_parts();
            if !head.status.is_success() {
                let body = timeout(SILENCE_MAX, Limited::new(body, ANSWER_BYTES_MAX).collect());
                let body = body.await.context("the node sends no more data")?.map_err(|error| anyhow!(error))?;
                let raw = body.to_bytes();
                let answer = Answer {
                    status: head.status.as_u16(),
                    body: serde_json::from_slice(&raw).unwrap_or_default(),
                    raw,
                };
                if is_temporary(&answer, false) {
                    last = Some(answer);
                    continue;
                }
                return Ok(Err(answer));
            }
            return Ok(Ok(ResponseChunks { node: endpoint.to_string(), body, _connection: connection }));
        }
        Err(anyhow!(last.map_or_else(|| none_answered(self.endpoints.len(), &failures), |answer| answer.complaint())))
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    use super::*;
    use crate::address::Address;

    /// Downloads from a node that responds with `answer` and closes the connection.
    async fn download(answer: &'static str) -> (anyhow::Result<u64>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint: Address = listener.local_addr().unwrap().to_string().parse().unwrap();
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.read(&mut [0_u8; 4096]).await.unwrap();
            stream.write_all(answer.as_bytes()).await.unwrap();
        });
        let mut output = Vec::new();
        let client = Client::new(vec![endpoint], Some("key"), Duration::from_secs(5)).unwrap();
        let result = client.download("/x", &mut output, |_| ()).await;
        (result, String::from_utf8(output).unwrap())
    }

    #[tokio::test]
    async fn a_response_that_ends_early_is_an_error() {
        const HEAD: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\ntea\r\n";
        let whole = concat!("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\ntea\r\n", "0\r\n\r\n");
        let (result, text) = download(whole).await;
        assert_eq!((result.unwrap(), text.as_str()), (3, "tea"));
        let (result, _) = download(HEAD).await;
        assert!(result.unwrap_err().to_string().contains("the response is incomplete"));
        let refusal = "HTTP/1.1 403 Forbidden\r\ncontent-length: 20\r\n\r\n{\"code\":\"FORBIDDEN\"}";
        let (result, text) = download(refusal).await;
        assert!(result.unwrap_err().to_string().starts_with("403 FORBIDDEN") && text.is_empty());
    }
}
