//! Alipay's certificate mode (公钥证书), in which each request names the application's certificate and the roots.

use md5::{Digest, Md5};
use num_bigint::BigUint;

use crate::{
    formats::upper_hex,
    keys::KeyReader,
    rsa::{RsaCertificate, RsaSigner},
};

/// Returns the parameters that name the certificates, or none if the application signs with a plain key.
pub fn read_parameters(reader: &mut KeyReader<'_>, private_key: &RsaSigner) -> Option<Vec<(&'static str, String)>> {
    let has_certificates = reader.text("alipay_public_key").and_then(first_certificate).is_some();
    for field in ["app_certificate", "alipay_root_certificate"] {
        match (has_certificates, reader.text(field)) {
            (true, None) => reader.fault(field, "is required"),
            (false, Some(_)) => reader.fault(field, "needs alipayCertPublicKey_RSA2.crt as alipay_public_key"),
            _ => {}
        }
    }
    if !has_certificates {
        return Some(Vec::new());
    }

    let own = reader.parse(
        "app_certificate",
        "expected the file appCertPublicKey.crt that belongs to app_private_key",
        |text| number(&first_certificate(text).filter(|own| private_key.belongs_to(&own.key))?),
    );
    let roots = reader.parse("alipay_root_certificate", "expected the file alipayRootCert.crt", root_numbers);
    Some(vec![("app_cert_sn", own?), ("alipay_root_cert_sn", roots?)])
}

/// Ignores the certificates of issuers, which may follow in the same file.
pub fn first_certificate(text: &str) -> Option<RsaCertificate> {
    RsaCertificate::parse_all(text)?.into_iter().next()
}

/// Returns the time at which the first of Alipay's and the application's certificate expires. Plain keys have none.
pub fn alipay_expiry_ms(files: [Option<&str>; 2]) -> Option<i64> {
    files.into_iter().flatten().filter_map(first_certificate).map(|certificate| certificate.expires_ms).min()
}

fn root_numbers(text: &str) -> Option<String> {
    let roots = RsaCertificate::parse_mixed(text);
    let numbers = roots.iter().map(number).collect::<Option<Vec<_>>>()?;
    roots.iter().any(|root| root.is_issued_by(root)).then(|| numbers.join("_"))
}

/// Returns Alipay's "SN": a hash of the issuer and the decimal serial number.
fn number(certificate: &RsaCertificate) -> Option<String> {
    let serial = BigUint::parse_bytes(certificate.serial.as_bytes(), 16)?;
    let hash = Md5::digest(format!("{}{serial}", certificate.issuer_name.as_ref()?));
    Some(upper_hex(&hash).to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Alipay's public roots, of which two are not RSA. The number is from the tests of its SDK for Node.js.
    /// yansongda/pay #454: other line breaks gave no number. alipay-easysdk #186: a serial of 160 bits failed.
    #[test]
    fn the_roots_have_the_number_that_alipay_computes() {
        let file = include_str!("../../tests/providers/alipayRootCert.crt");
        for line_break in ["\n", "\r\n", ""] {
            let saved = format!("\u{feff}{}", file.replace('\n', line_break));
            let number = root_numbers(&saved).unwrap();
            assert_eq!(number, "687b59193f3f462dd5336e5abf83c5d8_02941eef3187dddf3d3b83462e1dfcf6");
        }
        assert_eq!(root_numbers("tea"), None);
    }
}
