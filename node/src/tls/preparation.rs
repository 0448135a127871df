//! Makes the file of a lone node fit to grow, so that inviting a host needs no restart.

use std::{fs, path::Path};

use agora_raft::is_loopback;
use anyhow::Context;

use super::authority::Authority;
use crate::{
    config::{Config, private_file, write::with_keys},
    running::{peer_mark, routes},
    terminal::stderr,
};

pub const CA_KEY_FILE: &str = "cluster-ca.key";
/// No node reads it. It is for other programs, such as Prometheus.
pub const CA_FILE: &str = "cluster-ca.crt";

/// Whether no other node can depend on how this one speaks.
pub fn can_prepare(config: &Config) -> bool {
    let is_unreachable = is_loopback(&config.peer_listen.to_string());
    peer_mark::is_alone(config) && is_unreachable && !config.tls.encrypts_peers() && !config.tls.encrypts_http()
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

fn has_lost_authority(config: &Config) -> bool {
    let own_key = config.path.with_file_name(CA_KEY_FILE);
    let uses_own_key = config.tls.issuer.as_ref().is_some_and(|issuer| issuer.ca_key == own_key);
    uses_own_key && peer_mark::is_alone(config) && own_key.try_exists().is_ok_and(|exists| !exists)
}

/// Returns what helps a node without peers that has lost its CA.
pub fn lost_authority_advice(file: &Path) -> Option<String> {
    Config::load_access(file).filter(has_lost_authority)?;
    Some(format!("{CA_KEY_FILE} is lost; a start makes a new one, and for the service `sudo agora service install`"))
}

/// Gives a node without peers a new CA if it has lost that of [`prepare`]. Returns whether it did.
pub fn replace_lost_authority(file: &Path) -> anyhow::Result<bool> {
    let Some(advice) = lost_authority_advice(file) else { return Ok(false) };
    write_authority(file, &Authority::new()?).context(advice)?;
    stderr::say(&format!(
        "warning: {CA_KEY_FILE} was lost, so this node has a new CA: programs need the new {CA_FILE}"
    ));
    Ok(true)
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

            let was_lost = fs::remove_file(dir.path().join(CA_KEY_FILE)).is_ok();
            replace_lost_authority(&file).unwrap();
            assert_eq!((was_lost, prepared().ca_key() != tls.ca_key()), (nodes == 1, nodes == 1));
        }
    }
}
