//! A private CA for the nodes of one cluster.
//!
//! Its name is derived from its key. So the key alone is enough to sign further certificates.

use std::{fmt::Write, net::IpAddr};

use anyhow::{Context, ensure};
use jiff::{Span, Timestamp, ToSpan, civil::Date, tz::TimeZone};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};
use rustls::pki_types::ServerName;

/// Time for which a CA is valid.
const CA_YEARS: i64 = 20;
/// Time for which the certificate of a node is valid. Some browsers accept no longer one.
const NODE_DAYS: i64 = 825;
/// Names of the host for programs that run on it, which every certificate contains.
const LOCAL_NAMES: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

pub struct Authority {
    key: KeyPair,
    params: CertificateParams,
}

/// A new certificate and its key, in PEM.
pub struct Issued {
    pub certificate: String,
    pub key: String,
}

impl Authority {
    /// Makes a CA with a new key.
    pub fn new() -> anyhow::Result<Authority> {
        Authority::of(new_key()?)
    }

    /// Returns the CA that belongs to a key in PEM.
    pub fn from_key(pem: &str) -> anyhow::Result<Authority> {
        Authority::of(
            KeyPair::from_pem(pem).context("not the key of a CA: give the ca.key that `agora init --tls` wrote")?,
        )
    }

    fn of(key: KeyPair) -> anyhow::Result<Authority> {
        let mut params = CertificateParams::default();
        let id = params.key_identifier(&key).iter().take(4).fold(String::new(), |mut id, byte| {
            // Writing to a string cannot fail.
            let _ = write!(id, "{byte:02x}");
            id
        });
        params.distinguished_name = name(&format!("Agora CA {id}"));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        set_validity(&mut params, CA_YEARS.years())?;
        Ok(Authority { key, params })
    }

    /// Returns the private key in PEM.
    pub fn key(&self) -> String {
        self.key.serialize_pem()
    }

    /// Returns the certificate in PEM. It is valid from now on, so each call returns another one.
    pub fn certificate(&self) -> anyhow::Result<String> {
        Ok(self.params.self_signed(&self.key).context("cannot sign the certificate of the CA")?.pem())
    }

    /// Makes a certificate for a node with these host names and IP addresses.
    pub fn issue(&self, hosts: &[String]) -> anyhow::Result<Issued> {
        self.issue_for(hosts, NODE_DAYS.days())
    }

    /// Makes a certificate that outlives any process. Its key must stay in memory.
    pub fn issue_for_this_process(&self, hosts: &[String]) -> anyhow::Result<Issued> {
        self.issue_for(hosts, CA_YEARS.years())
    }

    fn issue_for(&self, hosts: &[String], lifetime: Span) -> anyhow::Result<Issued> {
        let first = hosts.first().context("no host: name the host of the node")?;
        for host in hosts {
            ensure!(ServerName::try_from(host.as_str()).is_ok(), "{host:?} is no host name and no IP address");
        }
        let mut names: Vec<String> = hosts.to_vec();
        names.extend(LOCAL_NAMES.map(str::to_owned));
        // `::1` and `0:0:0:0:0:0:0:1` are the same address.
        let known = |name: &String| name.parse::<IpAddr>().map_or_else(|_| name.to_lowercase(), |ip| ip.to_string());
        let mut seen = std::collections::BTreeSet::new();
        names.retain(|name| seen.insert(known(name)));
        let mut params = CertificateParams::new(names).context("the names cannot be in a certificate")?;
        params.distinguished_name = name(first);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        set_validity(&mut params, lifetime)?;
        let key = new_key()?;
        let issuer = Issuer::from_params(&self.params, &self.key);
        let certificate = params.signed_by(&key, &issuer).context("cannot sign the certificate")?;
        Ok(Issued { certificate: certificate.pem(), key: key.serialize_pem() })
    }
}

/// Returns a key for P-256, with which `ring` signs and verifies many times faster than with the
/// default of `rcgen`.
fn new_key() -> anyhow::Result<KeyPair> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).context("cannot make a key")
}

fn name(text: &str) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    name.push(DnType::CommonName, text);
    name
}

/// Sets the days from and until which a certificate is valid. It begins yesterday, for hosts whose
/// clock is late.
fn set_validity(params: &mut CertificateParams, span: Span) -> anyhow::Result<()> {
    let at = |day: Date| date_time_ymd(day.year().into(), day.month() as u8, day.day() as u8);
    let begin = Timestamp::now().to_zoned_datetime(TimeZone::UTC).date().yesterday()?;
    (params.not_before, params.not_after) = (at(begin), at(begin.checked_add(span)?));
    Ok(())
}
