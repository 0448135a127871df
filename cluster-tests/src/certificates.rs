//! Certificates for the connections between nodes.

use std::fs;

use agora_process::NodeProgram;

use crate::{config::Overrides, environment};

/// The files of the CA, of a node's certificate and of its key.
pub const FILES: [&str; 3] = ["ca.crt", "node.crt", "node.key"];

pub fn peer_tls() -> Overrides {
    Overrides::none()
        .set("tls", "ca", FILES[0])
        .set("tls", "peer_certificate", FILES[1])
        .set("tls", "peer_key", FILES[2])
}

/// Makes a CA and a certificate. Returns the PEM of the CA, of the certificate and of its key.
///
/// # Panics
/// If the command fails.
pub fn issue(program: &NodeProgram) -> [String; 3] {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let words = ["certificate", "--new-ca", "--ca-key", "ca.key", "--hosts", "127.0.0.1", "--out", "node"];
    let ended = environment::command(&program.exe).args(&program.prefix).args(words).current_dir(dir.path()).output();
    FILES.map(|name| fs::read_to_string(dir.path().join(name)).unwrap_or_else(|_| panic!("{ended:?}")))
}
