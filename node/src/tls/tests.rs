//! Tests of certificates in files, and of connections between nodes.

use std::{fs, path::PathBuf};

use agora_raft::Net;
use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, date_time_ymd};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::mpsc,
};

use super::*;
use crate::config::PortTls;

/// Certificates of some nodes and CAs.
struct Folder(TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).unwrap();
    }

    /// Writes `<name>.crt`, `<name>.key` and `<name>-ca.crt`.
    fn issue(&self, authority: &Authority, name: &str) {
        let issued = authority.issue(&["shop1".to_owned()]).unwrap();
        self.write(&format!("{name}.crt"), &issued.certificate);
        self.write(&format!("{name}.key"), &issued.key);
        self.write(&format!("{name}-ca.crt"), &authority.certificate().unwrap());
    }

    fn port(&self, name: &str, accepts_plain: bool) -> PortTls {
        let file = |extension: &str| self.path(&format!("{name}.{extension}"));
        PortTls { certificate: file("crt"), key: file("key"), accepts_plain }
    }

    fn net(&self, name: &str, accepts_plain: bool) -> PeerNet {
        let (port, ca) = (self.port(name, accepts_plain), self.path(&format!("{name}-ca.crt")));
        PeerNet::new(&port, &ca, &TlsSettings::default()).unwrap()
    }
}

#[track_caller]
fn refused(settings: &TlsSettings, expected: &[&str]) {
    let problems = NodeTls::load(settings).err().expect("certificates that cannot be used");
    assert_eq!(problems.len(), expected.len(), "{problems:?}");
    for (problem, expected) in problems.iter().zip(expected) {
        assert!(problem.contains(expected), "{problem}");
    }
}

#[test]
fn files_that_cannot_be_used_are_named_with_what_to_do() {
    let folder = Folder::new();
    let authority = Authority::new().unwrap();
    folder.issue(&authority, "n1");
    folder.issue(&authority, "n2");
    let settings = |certificate: &str, key: &str| TlsSettings {
        http: Some(PortTls { certificate: folder.path(certificate), key: folder.path(key), accepts_plain: false }),
        ..TlsSettings::default()
    };
    folder.write("text", "tea");
    assert!(NodeTls::load(&settings("n1.crt", "n1.key")).is_ok());
    refused(&settings("none", "n1.key"), &["none does not exist: copy the file there"]);
    refused(&settings("text", "n1.key"), &["text contains no certificate"]);
    refused(&settings("n1.crt", "n1.crt"), &["n1.crt contains no private key"]);
    refused(&settings("n1.crt", "n2.key"), &["n2.key does not belong to the certificate in"]);
    // Both ports are reported at once.
    folder.issue(&Authority::new().unwrap(), "stranger");
    let peer = Some(folder.port("stranger", false));
    let both = TlsSettings { peer, ca: Some(folder.path("n1-ca.crt")), ..settings("none", "none") };
    refused(&both, &["tls.http_certificate: ", "stranger.crt would be rejected by the other nodes"]);
}

#[test]
fn a_node_starts_with_expired_certificates_and_says_so() {
    let folder = Folder::new();
    let (ca_key, key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let mut params = CertificateParams::new(["shop1".to_owned()]).unwrap();
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2020, 1, 2));
    folder.write("old-ca.crt", &ca.self_signed(&ca_key).unwrap().pem());
    folder.write("old.crt", &params.signed_by(&key, &Issuer::from_params(&ca, &ca_key)).unwrap().pem());
    folder.write("old.key", &key.serialize_pem());
    let (port, ca) = (|| Some(folder.port("old", false)), Some(folder.path("old-ca.crt")));
    let tls = NodeTls::load(&TlsSettings { http: port(), peer: port(), ca, ..TlsSettings::default() }).unwrap();
    let problems = [
        tls.https.unwrap().certificate.get().validity.problem(),
        tls.peers.unwrap().certificate.get().validity.problem(),
    ];
    for problem in problems.map(Option::unwrap) {
        assert!(problem.contains("old.crt expired on 2020-01-02T00:00:00Z: renew the certificate"), "{problem}");
    }
}

#[test]
fn the_key_of_a_ca_is_enough_to_sign_for_a_new_node() {
    let folder = Folder::new();
    let authority = Authority::new().unwrap();
    folder.issue(&authority, "n1");
    folder.issue(&Authority::from_key(&authority.key()).unwrap(), "n4");
    let peer = Some(folder.port("n4", false));
    let settings = TlsSettings { peer, ca: Some(folder.path("n1-ca.crt")), ..TlsSettings::default() };
    let tls = NodeTls::load(&settings).unwrap();
    let names: Vec<_> = tls.expiries().into_iter().map(|(name, _)| name).collect();
    assert_eq!(names, ["peer", "ca"]);
    assert!(Authority::from_key("tea").is_err());
    assert!(authority.issue(&["a b".to_owned()]).is_err());
}

/// Lets one node connect to another. Returns the byte that it receives, and why the other node has
/// refused connections.
async fn meet(dialler: &PeerNet, listener: &PeerNet) -> (Result<u8, String>, Option<String>) {
    let mut listener = listener.bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr();
    let (refuse, mut refused) = mpsc::unbounded_channel();
    let answering = tokio::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            let answered = async {
                let byte = stream.read_u8().await?;
                stream.write_all(&[byte + 1]).await?;
                stream.flush().await
            };
            if let Err(error) = answered.await {
                refuse.send(error.to_string()).unwrap();
            }
        }
    });
    let dialled = async {
        let mut stream = dialler.connect(&address).await?;
        stream.write_all(b"A").await?;
        stream.flush().await?;
        stream.read_u8().await
    };
    let dialled = dialled.await.map_err(|error: std::io::Error| error.to_string());
    let reason = if dialled.is_err() { refused.recv().await } else { None };
    answering.abort();
    (dialled, reason)
}

#[tokio::test]
async fn nodes_accept_only_nodes_of_their_own_ca() {
    let folder = Folder::new();
    let authority = Authority::new().unwrap();
    folder.issue(&authority, "n1");
    folder.issue(&authority, "n2");
    folder.issue(&Authority::new().unwrap(), "stranger");
    let net = |name: &str| folder.net(name, false);
    assert_eq!(meet(&net("n1"), &net("n2")).await, (Ok(b'B'), None));
    let (dialled, _) = meet(&net("n1"), &net("stranger")).await;
    assert!(dialled.unwrap_err().contains("not signed by a CA that is trusted here"));
}

#[tokio::test]
async fn tls_can_be_introduced_in_a_running_cluster() {
    let folder = Folder::new();
    folder.issue(&Authority::new().unwrap(), "n");
    let (strict, lenient) = (folder.net("n", false), folder.net("n", true));
    assert_eq!(meet(&strict, &lenient).await, (Ok(b'B'), None));
    assert_eq!(meet(&lenient, &strict).await, (Ok(b'B'), None));
    // Nodes without certificates close connections that do not begin with their own protocol.
    let plain = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = plain.local_addr().unwrap().to_string();
    let accepting = tokio::spawn(async move {
        drop(plain.accept().await.unwrap());
        plain.accept().await.unwrap().0.read_u8().await.unwrap()
    });
    lenient.connect(&address).await.unwrap().write_all(b"A").await.unwrap();
    assert_eq!(accepting.await.unwrap(), b'A');
    for (net, expected) in [(lenient, Ok(b'A')), (strict, Err("it connects without TLS"))] {
        let mut listener = net.bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr()).await.unwrap();
        client.write_all(b"A").await.unwrap();
        let received = listener.accept().await.unwrap().0.read_u8().await;
        match (received, expected) {
            (received, Ok(byte)) => assert_eq!(received.unwrap(), byte),
            (received, Err(reason)) => assert!(received.unwrap_err().to_string().starts_with(reason)),
        }
    }
}
