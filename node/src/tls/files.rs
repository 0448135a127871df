//! Certificates and keys in PEM files. Every error names the file and says what to do.

use std::{
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

use agora_connectors::Validity;
use jiff::Timestamp;
use rustls::{
    RootCertStore,
    pki_types::{
        CertificateDer, PrivateKeyDer,
        pem::{self, PemObject},
    },
};

/// Maximum size of a file. A list of all public CAs has a quarter of it.
const PEM_BYTES_MAX: u64 = 1024 * 1024;

/// A file and its content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PemFile {
    /// What names the file: a key of the configuration, or an option.
    named_by: &'static str,
    path: PathBuf,
    bytes: Vec<u8>,
}

/// A certificate with its chain and key, as a node presents it.
pub struct KeyedCertificate {
    pub chain: Vec<CertificateDer<'static>>,
    pub key: PrivateKeyDer<'static>,
    pub validity: FileValidity,
}

/// The time for which the certificate in a file is valid.
pub struct FileValidity {
    file: PemFile,
    pub time: Validity,
}

/// The CAs in a file.
pub struct Authorities {
    pub roots: RootCertStore,
    /// The time when the first of them expires, in seconds since the Unix epoch.
    pub expires_s: i64,
}

impl PemFile {
    pub fn read(named_by: &'static str, path: &Path) -> Result<PemFile, String> {
        let mut file = PemFile { named_by, path: path.to_owned(), bytes: Vec::new() };
        let read = File::open(path).and_then(|open| open.take(PEM_BYTES_MAX + 1).read_to_end(&mut file.bytes));
        read.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => file.problem("does not exist: copy the file there, or correct the path"),
            io::ErrorKind::PermissionDenied => {
                file.problem("cannot be read: permission denied; the user that runs agora must own the file")
            }
            _ => file.problem(&format!("cannot be read: {error}")),
        })?;
        if file.bytes.len() as u64 > PEM_BYTES_MAX {
            return Err(file.problem("is larger than 1 MiB: give a PEM file with nothing but certificates or a key"));
        }
        Ok(file)
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }

    /// Returns content that was made from this file, and whose problems name it.
    pub fn derived(&self, text: String) -> PemFile {
        PemFile { bytes: text.into_bytes(), ..self.clone() }
    }

    /// Describes what is wrong with this file.
    pub fn problem(&self, what: &str) -> String {
        format!("{}: {} {what}", self.named_by, self.path.display())
    }

    fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        let all = CertificateDer::pem_slice_iter(&self.bytes).collect::<Result<Vec<_>, _>>();
        let all = all.map_err(|error| self.problem(&format!("is not a PEM file: {error}")))?;
        if all.is_empty() {
            return Err(self.problem("contains no certificate: give a PEM file with -----BEGIN CERTIFICATE-----"));
        }
        Ok(all)
    }

    fn key(&self) -> Result<PrivateKeyDer<'static>, String> {
        PrivateKeyDer::from_pem_slice(&self.bytes).map_err(|error| match error {
            pem::Error::NoItemsFound => {
                self.problem("contains no private key without a password: give one with -----BEGIN PRIVATE KEY-----")
            }
            error => self.problem(&format!("is not a PEM file: {error}")),
        })
    }

    /// Returns the CAs in this file.
    pub fn authorities(&self) -> Result<Authorities, String> {
        let mut authorities = Authorities { roots: RootCertStore::empty(), expires_s: i64::MAX };
        for certificate in self.certificates()? {
            let validity = self.validity(&certificate)?;
            authorities.expires_s = authorities.expires_s.min(validity.until_s);
            let added = authorities.roots.add(certificate);
            added.map_err(|error| self.problem(&format!("contains a certificate that cannot be a CA: {error}")))?;
        }
        Ok(authorities)
    }

    fn validity(&self, certificate: &CertificateDer<'_>) -> Result<Validity, String> {
        Validity::of(certificate).ok_or_else(|| self.problem("contains something else than an X.509 certificate"))
    }
}

impl KeyedCertificate {
    /// Combines a certificate and its key. Whether they belong together is checked when they are
    /// used.
    pub fn new(certificate: &PemFile, key: &PemFile) -> Result<KeyedCertificate, String> {
        let chain = certificate.certificates()?;
        let time = certificate.validity(&chain[0])?;
        Ok(KeyedCertificate { chain, key: key.key()?, validity: FileValidity { file: certificate.clone(), time } })
    }
}

impl FileValidity {
    /// Returns what is wrong with the certificate if it is not valid now.
    pub fn problem(&self) -> Option<String> {
        let (now_s, Validity { from_s, until_s }) = (Timestamp::now().as_second(), self.time);
        let problem = if now_s >= until_s {
            format!("expired on {}: renew the certificate", date(until_s))
        } else if now_s < from_s {
            format!("is not valid before {}: check the clock of this machine", date(from_s))
        } else {
            return None;
        };
        Some(self.file.problem(&problem))
    }
}

/// Explains why rustls does not use a certificate with its key.
pub fn unusable(certificate: &PemFile, key: &PemFile, error: &rustls::Error) -> String {
    match error {
        rustls::Error::InconsistentKeys(_) => key.problem(&format!(
            "does not belong to the certificate in {}: give the key with which it was made",
            certificate.path.display()
        )),
        error => certificate.problem(&format!("cannot be used with {}: {error}", key.path.display())),
    }
}

fn date(at_s: i64) -> String {
    Timestamp::from_second(at_s).map_or_else(|_| "an unknown day".to_owned(), |at| at.to_string())
}
