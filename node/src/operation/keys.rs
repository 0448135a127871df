//! `agora keys`, and the keyring with which a node starts.

use std::{fs, io, time::Duration};

use agora_api::{
    ConfiguredKeys, Keyring, guessable_hashes,
    responses::{KeyringView, variant_name},
};
use agora_client::table::{self, words};
use agora_storage::{Disk, DiskCipher, FileDisk, WrappingKey};
use anyhow::{Context, bail};
use http::Method;
use serde_json::json;

use crate::{
    cli::KeysCommand,
    config::{Config, Secret},
    operation::access::connect,
    setup::init::{random_hex, write_new},
    terminal::output::{or_dash, print, show},
};

const PATH: &str = "/api/v2/cluster/keys";
/// The file in the data directory with the keys that a restore has brought.
const INHERITANCE: &str = "keyring";
/// Longer than the members may take to read their configurations.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);

pub fn configured(config: &Config) -> ConfiguredKeys {
    let next = &config.next_keys;
    let both = |key: &Secret, next: &Option<Secret>| {
        [key].into_iter().chain(next).map(|key| key.reveal().to_owned()).collect()
    };
    let peer = [config.peer_secret].into_iter().chain(next.peer).map(|key| blake3::Hash::from(key).to_string());
    ConfiguredKeys {
        shop: both(&config.shop_key, &next.shop),
        admin: both(&config.admin_key, &next.admin),
        peer: peer.collect(),
    }
}

pub fn keyring(config: &Config) -> anyhow::Result<Keyring> {
    let path = config.data_dir.join(INHERITANCE);
    let inheritance = match fs::read_to_string(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        read => read.with_context(|| format!("cannot read {}", path.display()))?,
    };
    Ok(Keyring::new(configured(config).peer, &inheritance))
}

/// Gives a restored node the keys of its backup, a result of [`Keyring::export`].
pub fn inherit(config: &Config, exported: &[u8]) -> anyhow::Result<()> {
    let path = config.data_dir.join(INHERITANCE);
    if path.exists() {
        fs::remove_file(&path).with_context(|| format!("cannot replace {}", path.display()))?;
    }
    write_new(&[(path, Keyring::inheritance(&configured(config).peer[0], exported))])?;
    Ok(fs::File::open(&config.data_dir)?.sync_all()?)
}

fn disk_wrappers(config: &Config) -> Vec<WrappingKey> {
    Keyring::new(configured(config).peer, "").keys().disk_wrappers()
}

pub fn unlock(disk: &FileDisk, config: &Config) -> agora_storage::Result<()> {
    disk.keys().unlock(&disk_wrappers(config))
}

/// Applies `storage.encrypt` to a node that has no data yet.
pub fn encrypt_new(disk: &FileDisk, config: &Config) -> agora_storage::Result<()> {
    let keys = disk.keys();
    if config.storage.policy.encrypts && keys.current().is_none() {
        keys.encrypt_hashes(guessable_hashes());
        keys.protect(&disk_wrappers(config), DiskCipher::AesGcm)?;
        keys.settle(keys.current_id())?;
    }
    Ok(())
}

/// Lets an encrypted node start with another configuration.
pub fn rewrap(disk: &FileDisk, config: &Config) -> agora_storage::Result<()> {
    disk.keys().current().map_or(Ok(()), |key| disk.keys().protect(&disk_wrappers(config), key.cipher()))
}

pub async fn run(command: &KeysCommand) -> anyhow::Result<()> {
    let (access, step, body) = match command {
        KeysCommand::Generate => return print(&format!("{}\n", random_hex(32)?)).map(drop),
        KeysCommand::List(access) => {
            return show(access, &connect(access, STEP_TIMEOUT)?.patient().get(PATH).await?, keyring_text);
        }
        KeysCommand::Reload(access) => (access, "reload", json!({})),
        KeysCommand::Install(access) => (access, "install", json!({})),
        KeysCommand::Encrypt { yes: false, .. } => bail!(
            "encryption cannot be undone, and no node then starts without keys.peer: save the recovery file, keep \
             keys.peer and backup.key off the disk of the data (deploy/docs/encryption.md), and add --yes; \
             afterwards save a new recovery file, with which a restore writes no plain data"
        ),
        KeysCommand::Encrypt { yes: true, access } => (access, "encrypt", json!({})),
        KeysCommand::Use { key_id, access } => (access, "use", json!({"key_id": key_id})),
        KeysCommand::Retire { key_id, revoke, access } => {
            (access, "retire", json!({"key_id": key_id, "revoke": revoke}))
        }
        KeysCommand::Cipher { cipher, access } => {
            (access, "cipher", json!({"cipher": cipher.to_uppercase().replace('-', "_")}))
        }
    };
    let client = connect(access, STEP_TIMEOUT)?.patient();
    let answer = client.send(Method::POST, &format!("{PATH}/{step}"), None, Some(&body)).await?.success()?;
    show(access, &answer, keyring_text)
}

fn keyring_text(keyring: &KeyringView) -> String {
    let keys = keyring.keys.iter().map(|key| vec![key.key_id.clone(), key.status.clone(), or_dash(key.since)]);
    let nodes = keyring.nodes.iter().map(|node| {
        let [peer, shop, admin] = [&node.peer_keys, &node.shop_keys, &node.admin_keys].map(|ids| ids.join(" "));
        let files = or_dash(node.disk.as_ref().map(|disk| variant_name(disk.status)));
        vec![format!("n{}", node.node), or_dash(node.key_in_use.as_ref()), peer, shop, admin, files]
    });
    let counts = match &keyring.secrets {
        None => "being checked".to_owned(),
        Some(all) => format!("{}, {} to encrypt again, {} unreadable", all.stored, all.pending, all.unreadable),
    };

    let mut lines = vec![
        table::render(&["KEY", "STATUS", "SINCE"].map(words), &Vec::from_iter(keys)),
        table::render(&["NODE", "USES", "PEER", "SHOP", "ADMIN", "FILES"].map(words), &Vec::from_iter(nodes)),
        format!("stored secrets ({}): {counts}", keyring.cipher),
    ];
    if keyring.history_pending {
        lines.push("the secrets in the audit trail are being encrypted again".to_owned());
    }
    lines.extend(keyring.secrets.iter().flat_map(|all| &all.unreadable_in).map(|id| format!("unreadable: {id}")));
    lines.extend(keyring.nodes.iter().filter_map(|node| node.problem.clone()));
    for (node, disk) in keyring.nodes.iter().filter_map(|node| Some((node.node, node.disk.as_ref()?))) {
        lines.extend(disk.rewritten_percent.map(|percent| format!("n{node} is rewriting its files: {percent} %")));
        lines.extend(disk.rewrites_at.map(|at| format!("n{node} removes erased data from its files at {at}")));
        lines.extend(disk.problem.iter().map(|problem| format!("n{node} cannot rewrite its files: {problem}")));
        lines.extend(disk.key_warning().map(|warning| format!("n{node}: {warning}")));
        lines.extend(disk.leftovers.iter().map(|path| format!("n{node} may have plain data in {path}: delete it")));
    }
    lines.extend(keyring.next_step.as_ref().map(|step| format!("next: {step}")));
    lines.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::init::{Plan, Secrets};

    fn fresh_file() -> String {
        Plan::new(1).drafts(&Secrets::fresh().unwrap()).unwrap()[0].render()
    }

    #[test]
    fn a_restored_node_has_the_keys_of_its_backup_and_stores_them_encrypted() {
        let dir = tempfile::tempdir().unwrap();
        let [old, new] =
            [(); 2].map(|()| Config::parse(&dir.path().join("n1.toml"), &fresh_file(), &|_| None).unwrap());
        let before = keyring(&old).unwrap();
        fs::create_dir_all(&new.data_dir).unwrap();
        inherit(&new, &before.export()).unwrap();
        assert_eq!(keyring(&new).unwrap().keys().in_use().id, before.keys().in_use().id);
        assert!(!fs::read_to_string(new.data_dir.join(INHERITANCE)).unwrap().contains(&configured(&old).peer[0]));
    }

    #[test]
    fn a_next_key_must_be_strong_and_of_one_kind() {
        let (file, key) = (fresh_file(), random_hex(32).unwrap());
        for (value, expected) in
            [(key.as_str(), "keys.next_shop is also a key of another kind"), ("weak", "`agora keys generate`")]
        {
            let env = |name: &str| name.starts_with("AGORA_NEXT_").then(|| value.to_owned());
            let error = Config::parse("n1.toml".as_ref(), &file, &env).unwrap_err();
            assert!(error.problems().len() == 3 && error.to_string().contains(expected), "{error}");
        }
    }
}
