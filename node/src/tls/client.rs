//! Clients for the HTTPS ports of a cluster: for commands, and for nodes that fetch pictures from each
//! other.

use std::{path::Path, sync::Arc};

use agora_client::http_port::{PlainFallback, TlsClient};
use rustls::{RootCertStore, pki_types::ServerName};

use super::{files::PemFile, trust};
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
    let config = trust::client(roots).map_err(|error| format!("cannot use TLS: {error}"))?;
    let name = settings.http_name.clone().map(ServerName::try_from).transpose();
    let name = name.map_err(|error| format!("tls.http_name: {error}"))?;
    let accepts_plain = settings.http.as_ref().is_some_and(|port| port.accepts_plain);
    let fallback = if accepts_plain { PlainFallback::IfAnswered } else { PlainFallback::Never };
    Ok(TlsClient::new(Arc::new(config), name, fallback))
}
