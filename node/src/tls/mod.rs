//! TLS: certificates in files, HTTPS for clients, and encrypted connections between nodes.
//!
//! This module is the only one that reads certificates. `agora-api` and `agora-raft` receive streams
//! that are already encrypted. rustls with `ring` is the only implementation, and every configuration
//! names it: there is no default for the whole process.

mod authority;
mod client;
mod files;
mod http;
mod issuer;
mod peers;
mod preparation;
mod public;
mod reload;
mod trust;

use std::sync::Arc;

use agora_api::{AcmeConfig, Expiry, TlsServer};

pub use self::{
    authority::Authority,
    client::{client, pinned_client},
    issuer::pin,
    preparation::{
        CA_FILE, CA_KEY_FILE, can_prepare, lost_authority_advice, prepare, replace_lost_authority, write_authority,
    },
};
use self::{http::HttpTls, peers::PeerNet, public::PublicTls};
use crate::config::{AcmeSettings, TlsSettings};

/// The encrypted ports of a node. `None` is a port without TLS.
pub struct NodeTls {
    pub https: Option<Arc<HttpTls>>,
    pub peers: Option<Arc<PeerNet>>,
    public: Arc<PublicTls>,
}

impl NodeTls {
    /// Reads all certificates.
    ///
    /// # Errors
    /// The problems of all files.
    pub fn load(settings: &TlsSettings) -> Result<NodeTls, Vec<String>> {
        let peers = settings.peer.as_ref().zip(settings.ca.as_deref());
        let peers = peers.map(|(port, ca)| PeerNet::new(port, ca, settings));
        let peers = peers.or_else(|| Some(PeerNet::issued(settings.issuer.as_ref()?, settings))).transpose();
        let known = peers.as_ref().ok().and_then(Option::as_ref);
        let https = HttpTls::new(settings, known);
        match (https, peers) {
            (Ok(https), Ok(peers)) => {
                let public = https.as_ref().map(|port| port.public.clone()).unwrap_or_default();
                Ok(NodeTls { https: https.map(Arc::new), peers: peers.map(Arc::new), public })
            }
            (Err(one), Err(other)) if one == other => Err(vec![one]),
            (https, peers) => Err(https.err().into_iter().chain(peers.err()).collect()),
        }
    }

    /// Returns `None` if the node orders no public certificate.
    pub fn acme(&self, settings: &AcmeSettings) -> Option<AcmeConfig> {
        (!settings.terms.domains.is_empty()).then(|| AcmeConfig {
            terms: settings.terms.clone(),
            email: settings.email.clone(),
            binding: settings.binding.clone(),
            port: self.public.clone(),
        })
    }

    /// Returns the encryption of `http.public`.
    pub fn for_public(&self) -> Arc<dyn TlsServer> {
        match &self.https {
            Some(port) if port.has_file => port.clone(),
            _ => self.public.clone(),
        }
    }

    pub fn can_serve_https(&self) -> bool {
        self.https.as_ref().is_some_and(|port| port.has_file) || self.public.get().is_some()
    }

    /// Returns the content of `tls.ca_key`.
    pub fn ca_key(&self) -> Option<String> {
        self.https.as_ref()?.issued.as_ref()?.get().ca_key.clone()
    }

    /// Keeps reading files that change. Must be called within a runtime.
    pub fn watch(&self) {
        self.https.iter().for_each(|port| port.watch());
        self.peers.iter().for_each(|net| net.certificate.watch());
    }
}

impl Expiry for NodeTls {
    fn expiries(&self) -> Vec<(&'static str, i64)> {
        let mut expiries = Vec::new();
        if let Some(port) = &self.https {
            expiries.push(("http", port.certificate.get().validity.time.until_s));
        }
        expiries.extend(self.public.get().map(|public| ("acme", public.validity.until_s)));
        if let Some(net) = &self.peers {
            let certificate = net.certificate.get();
            expiries.extend([("peer", certificate.validity.time.until_s), ("ca", certificate.ca_expires_s)]);
        }
        expiries
    }
}

#[cfg(test)]
mod tests;
