//! The certificates that a node with `tls.ca_key` issues to itself. They are new at each start and
//! exist only in memory, so none expires or names a former address.

use std::path::Path;

use super::{authority::Authority, files::PemFile, trust};
use crate::config::{IssuerSettings, TlsSettings};

/// The contents that three files would otherwise have.
pub struct IssuedFiles {
    /// Ends with the CA, which a joining host knows only by its pin.
    pub certificate: PemFile,
    pub key: PemFile,
    /// The own CA, followed by those in `tls.ca`.
    pub ca: PemFile,
}

impl IssuedFiles {
    /// Returns the files that [`Self::new`] needs.
    pub fn sources<'a>(issuer: &'a IssuerSettings, settings: &'a TlsSettings) -> Vec<(&'static str, &'a Path)> {
        let further = settings.ca.as_deref().map(|path| ("tls.ca", path));
        [("tls.ca_key", &*issuer.ca_key)].into_iter().chain(further).collect()
    }

    pub fn new(sources: &[PemFile], settings: &TlsSettings) -> Result<Self, String> {
        Self::issue(sources, settings).map_err(|error| sources[0].problem(&format!("cannot be used: {error}")))
    }

    pub fn read(issuer: &IssuerSettings, settings: &TlsSettings) -> Result<Self, String> {
        let sources = Self::sources(issuer, settings).into_iter().map(|(name, path)| PemFile::read(name, path));
        Self::new(&sources.collect::<Result<Vec<_>, _>>()?, settings)
    }

    fn issue(sources: &[PemFile], settings: &TlsSettings) -> anyhow::Result<Self> {
        let ca_key = &sources[0];
        let authority = Authority::from_key(&ca_key.text())?;
        let ca = authority.certificate()?;

        // Only clients without the CA's key check these names.
        let names = settings.issuer.iter().map(|issuer| issuer.host.clone()).chain(settings.http_name.clone());
        let issued = authority.issue_for_this_process(&names.collect::<Vec<_>>())?;

        Ok(Self {
            certificate: ca_key.derived(issued.certificate + &ca),
            key: ca_key.derived(issued.key),
            ca: ca_key.derived(ca + &sources.get(1).map(PemFile::text).unwrap_or_default()),
        })
    }
}

/// Returns the pin of the CA in `tls.ca_key`, if the other nodes accept that CA.
pub fn pin(issuer: &IssuerSettings, settings: &TlsSettings) -> Result<u128, String> {
    let ca = IssuedFiles::read(issuer, settings)?.ca;
    let pins: Vec<u128> = ca.authorities()?.roots.roots.iter().map(trust::pin).collect();

    let is_foreign = settings.peer.is_some() && !pins[1..].contains(&pins[0]);
    if is_foreign {
        return Err(ca.problem("does not belong to tls.ca: give the ca.key that has signed this node's certificate"));
    }
    Ok(pins[0])
}
