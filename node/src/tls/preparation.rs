//! Makes the file of a lone node fit to grow, so that inviting a host needs no restart.

use std::{fs, path::Path};

use agora_raft::is_loopback;

use super::authority::Authority;
use crate::{
    config::{Config, private_file, write::with_keys},
    running::{later_voters, peer_mark, routes},
};

pub const CA_KEY_FILE: &str = "cluster-ca.key";
/// No node reads it. It is for other programs, such as Prometheus.
pub const CA_FILE: &str = "cluster-ca.crt";

/// Whether no other node can depend on how this one speaks.
pub fn can_prepare(config: &Config) -> bool {
    let is_only_founder = config.members.len() == 1 && config.own_member().is_some();
    let may_have_peers = !is_loopback(&config.peer_listen.to_string())
        || peer_mark::is_set(config)
        || !later_voters::read(config).is_empty();
    is_only_founder && !may_have_peers && !config.tls.encrypts_peers() && !config.tls.encrypts_http()
}

/// Gives a stopped node a CA, and opens its inner ports with TLS. Does nothing unless [`can_prepare`].
pub fn prepare(file: &Path) -> anyhow::Result<()> {
    let config = Config::load(file)?;
    if !can_prepare(&config) {
        return Ok(());
    }

    let everywhere = |port: u16| format!("{}:{port}", routes::wildcard());
    let for_clients = if is_loopback(&config.http.listen.to_string()) {
        ("http.listen", everywhere(config.http.listen.port()))
    } else {
        // Programs on other hosts may use it already.
        ("tls.http_plain", "accept".to_owned())
    };
    let keys =
        [for_clients, ("peer.listen", everywhere(config.peer_listen.port())), ("tls.ca_key", CA_KEY_FILE.into())];
    let text = with_keys(&fs::read_to_string(file)?, &keys.map(|(key, value)| (key, Some(value.into()))))?;

    write_authority(file, &Authority::new()?)?;
    private_file::replace(file, &text)
}

/// Writes the CA beside a configuration.
pub fn write_authority(file: &Path, authority: &Authority) -> anyhow::Result<()> {
    private_file::replace(&file.with_file_name(CA_FILE), &authority.certificate()?)?;
    private_file::replace(&file.with_file_name(CA_KEY_FILE), &authority.key())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        setup::init::{Plan, Secrets},
        tls::NodeTls,
    };

    #[test]
    fn only_a_lone_node_is_prepared_and_only_once() {
        for nodes in [1, 3] {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join("n1.toml");
            fs::write(&file, Plan::new(nodes).drafts(&Secrets::fresh().unwrap()).unwrap()[0].render()).unwrap();
            let prepared = || {
                prepare(&file).unwrap();
                NodeTls::load(&Config::load(&file).unwrap().tls).unwrap()
            };

            let tls = prepared();
            assert_eq!(tls.peers.is_some(), nodes == 1);
            assert_eq!(Config::load(&file).unwrap().peer_listen.is_wildcard(), nodes == 1);
            assert!(!tls.can_serve_https(), "buyers never get the private certificate");
            assert_eq!(prepared().ca_key(), tls.ca_key());
        }
    }
}
