//! The socket on which the page of a guest's order listens.

use agora_client::http_port::HttpPort;
use anyhow::Context;
use futures_util::StreamExt;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use super::{
    live::{BuyerSocket, connect},
    number_after, text_after,
};

pub struct GuestSocket(BuyerSocket);

impl GuestSocket {
    pub async fn open(node: &HttpPort, path: &str, network: &str) -> anyhow::Result<GuestSocket> {
        let mut request = format!("ws://{node}{path}").into_client_request()?;
        request.headers_mut().insert("X-Forwarded-For", network.parse()?);
        Ok(GuestSocket(connect(node, request).await?))
    }

    /// Waits for a frame with this event or status, and returns its log index.
    pub async fn wait_for(&mut self, wanted: &str) -> anyhow::Result<u64> {
        loop {
            let frame = self.0.next().await.context("the node has closed the socket")??.into_data();
            let reported = text_after(&frame, b"\"status\":\"").or_else(|| text_after(&frame, b"\"event\":\""));
            if reported == Some(wanted) {
                let index = number_after(&frame, b"\"index\":").or_else(|| number_after(&frame, b"\"resume_after\":"));
                return index.context("a frame without a log index");
            }
        }
    }
}
