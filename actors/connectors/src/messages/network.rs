//! The ways from a node to the services, and the form of the responses that several of them share.

use std::sync::Arc;

use http::header::CONTENT_TYPE;
use reqwest::{RequestBuilder, Url};
use serde::Deserialize;

use super::message::SendFailure;
use crate::{
    alipay::AlipayApp,
    client::OutboundClient,
    exchange::{ProviderResponse, RESPONSE_BYTES_MAX, receive},
    keys::KeyReader,
    targets::{TargetClient, TargetRules},
};

/// The part of a node's configuration that concerns messages.
#[derive(Clone, Default)]
pub struct MessageNetwork {
    pub aliyun_url: String,
    pub wechat_url: String,
    /// The mini program of the shop's settings, whose keys a channel shares.
    pub alipay_app: Option<Arc<AlipayApp>>,
    pub client: OutboundClient,
    /// Whether a host or URL that a merchant enters may be in a private network.
    pub private_networks: bool,
}

impl MessageNetwork {
    pub(super) fn rules(&self) -> TargetRules {
        TargetRules { private_networks: self.private_networks, section: "notifications" }
    }

    pub(super) fn target_client(&self) -> TargetClient {
        TargetClient::outbound(self.rules(), &self.client)
    }

    /// Reads a field with a URL. Without TLS, secrets would travel as clear text.
    pub(super) fn read_url(&self, reader: &mut KeyReader<'_>, field: &str) -> Option<Url> {
        match self.rules().check_url(reader.text(field)?) {
            Ok(url) if url.scheme() == "https" || self.private_networks => return Some(url),
            Ok(_) => reader.fault(field, "must begin with https://"),
            Err(reason) => reader.fault(field, reason),
        }
        None
    }
}

/// Returns an address at a service whose origin is in the configuration.
pub fn service_url(origin: &str, path: &str) -> Result<Url, SendFailure> {
    Url::parse(&format!("{origin}{path}"))
        .map_err(|_| SendFailure::Outage("the node's configuration has no address for this service".into()))
}

/// Begins a request to an address that a merchant has entered.
pub async fn post_to(client: &TargetClient, url: &Url) -> Result<RequestBuilder, SendFailure> {
    client.post(url.as_str()).await.map_err(|reason| SendFailure::Outage(reason.into()))
}

pub async fn send_json(request: RequestBuilder, body: String) -> Result<ProviderResponse, SendFailure> {
    Ok(receive(request.header(CONTENT_TYPE, "application/json").body(body), RESPONSE_BYTES_MAX).await?)
}

/// The result as WeChat, WeCom and DingTalk report it, with status 200 also for errors.
#[derive(Deserialize, Debug, thiserror::Error)]
#[error("{errcode}: {errmsg:.200}")]
pub struct CodedReply {
    pub errcode: i64,
    #[serde(default)]
    pub errmsg: String,
}
