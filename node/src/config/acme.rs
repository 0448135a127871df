//! Section `[acme]`: the names for which the cluster orders a public certificate.

use agora_api::{AccountBinding, CertificateTerms};
use rustls::pki_types::DnsName;

use super::{public::EXAMPLE, reader::ConfigReader, tls::TlsSettings};

/// Maximum number of names in the certificate.
const DOMAINS_MAX: usize = 25;

/// Without domains, ACME is off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcmeSettings {
    pub terms: CertificateTerms,
    pub email: Option<String>,
    pub binding: Option<AccountBinding>,
}

pub fn acme(
    reader: &mut ConfigReader<'_>,
    tls: Option<&TlsSettings>,
    has_public: Option<bool>,
) -> Option<AcmeSettings> {
    let before = reader.problem_count();
    let binding = binding(reader);
    let [domains, email, directory] = ["domains", "email", "directory"].map(|name| reader.text("acme", name));
    let (domains, email, directory) = (domains?, email?.trim().to_owned(), directory?.trim().to_owned());
    let names = domains.split(|one: char| one == ',' || one.is_whitespace()).filter(|name| !name.is_empty());
    let mut domains: Vec<String> = names.map(|name| name.trim_end_matches('.').to_ascii_lowercase()).collect();
    domains.sort_unstable();
    domains.dedup();
    for domain in &domains {
        let advice = if domain.contains('*') {
            "a wildcard cannot be validated over HTTP; list each name"
        } else if !domain.is_ascii() {
            "give the form of the name that begins with xn--"
        } else if !domain.contains('.') || DnsName::try_from(domain.as_str()).is_err() {
            "give a public host name such as shop.example, without https:// or a port"
        } else {
            continue;
        };
        reader.problem("acme.domains", format!("acme.domains contains {domain:?}: {advice}"));
    }
    if domains.len() > DOMAINS_MAX {
        reader.problem("acme.domains", format!("acme.domains has {} names: give at most {DOMAINS_MAX}", domains.len()));
    }
    let lacks_file = tls.is_some_and(|tls| tls.http.is_none());
    if tls.is_some_and(|tls| !tls.encrypts_http()) && !domains.is_empty() && has_public == Some(false) {
        reader.problem(
            "acme.domains",
            format!(
                "acme.domains is given, but no port speaks HTTPS: set http.public = {EXAMPLE}, or give http.listen a \
             tls.http_certificate; make one with `agora certificate`"
            ),
        );
    }
    if lacks_file && domains.is_empty() && has_public == Some(true) {
        reader.problem(
            "acme.domains",
            "http.public is given, but no certificate: set acme.domains, or tls.http_certificate",
        );
    }
    if !email.is_empty()
        && (email.split('@').filter(|part| !part.is_empty()).count() != 2 || email.contains([' ', ':']))
    {
        reader.problem("acme.email", format!("acme.email is {email:?}: give one e-mail address, or none"));
    }
    if !directory.parse::<http::Uri>().is_ok_and(|url| url.scheme_str() == Some("https")) {
        reader.problem(
            "acme.directory",
            format!("acme.directory is {directory:?}: give the https:// address of the authority's directory"),
        );
    }
    let email = Some(email).filter(|email| !email.is_empty());
    (reader.problem_count() == before).then_some(AcmeSettings {
        terms: CertificateTerms { directory, domains },
        email,
        binding,
    })
}

fn binding(reader: &mut ConfigReader<'_>) -> Option<AccountBinding> {
    let [key_id, hmac_key] = ["eab_key_id", "eab_hmac_key"].map(|name| reader.text("acme", name));
    let (key_id, hmac_key) = (key_id?, hmac_key?);
    let (binding, has_key) = (AccountBinding::read(&key_id, &hmac_key), !hmac_key.trim().is_empty());
    if has_key == key_id.trim().is_empty() {
        reader
            .problem("acme.eab_key_id", "only one of acme.eab_key_id and acme.eab_hmac_key is set: give both, or none");
    } else if has_key && binding.is_none() {
        reader.problem(
            "acme.eab_hmac_key",
            "acme.eab_hmac_key is not base64: copy the whole key as the authority shows it",
        );
    }
    binding
}
