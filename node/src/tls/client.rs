//! Clients for the HTTPS ports of a cluster: for commands, and for nodes that fetch pictures from each
//! other.

use std::{path::Path, sync::Arc};

use agora_client::http_port::{PlainFallback, TlsClient};
use rustls::{RootCertStore, pki_types::ServerName};

use super::{files::PemFile, issuer::IssuedFiles, trust};
use crate::config::TlsSettings;

/// Returns a client for the HTTPS ports of a cluster. `ca` is a file that is given on the command
/// line.
pub fn client(settings: &TlsSettings, ca: Option<&Path>) -> Result<TlsClient, String> {
    let file = ca.map(|path| ("--ca", path)).or(settings.ca.as_deref().map(|path| ("tls.ca", path)));
    let file = file.map(|(name, path)| PemFile::read(name, path)).transpose()?;
    client_of(settings, file.as_ref())
}

/// Returns a client that accepts the CAs in a file and those of the system.
pub fn client_of(settings: &TlsSettings, ca: Option<&PemFile>) -> Result<TlsClient, String> {
    let roots = ca.map_or_else(|| Ok(RootCertStore::empty()), |ca| ca.authorities().map(|found| found.roots))?;
    let own_ca = settings.issuer.as_ref().map(|issuer| IssuedFiles::read(issuer, settings)?.ca.authorities());
    let own_ca = own_ca.transpose()?.map(|found| found.roots.roots.into_iter().take(1).collect());
    let config = trust::client(roots, own_ca).map_err(|error| format!("cannot use TLS: {error}"))?;
    let name = settings.http_name.clone().map(ServerName::try_from).transpose();
    let name = name.map_err(|error| format!("tls.http_name: {error}"))?;
    let fallback = if settings.accepts_plain_clients() { PlainFallback::IfAnswered } else { PlainFallback::Never };
    Ok(TlsClient::new(Arc::new(config), name, fallback))
}

/// Returns the client of a joining host, which knows only the pin of the nodes' CA.
pub fn pinned_client(pin: u128) -> anyhow::Result<TlsClient> {
    let name = ServerName::try_from(trust::JOINING_NAME)?;
    Ok(TlsClient::new(Arc::new(trust::pinned_client(pin)?), Some(name), PlainFallback::Never))
}
