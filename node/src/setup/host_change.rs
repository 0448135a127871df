//! What `--domain` and `--set` change in a configuration. All of it is checked before anything is written.

use std::{
    fs::{self, File},
    path::Path,
    time::Duration,
};

use agora_api::probe;
use agora_client::Client;
use anyhow::{Context, ensure};
use reqwest::Url;

use super::{dns_check, home::PUBLIC_PORTS, init::random_hex};
use crate::{
    cli::HostArgs,
    config::{
        Config,
        keys::{self, Rule},
        private_file,
        shared::{self, SharedValues},
        write::with_keys,
    },
    operation::{
        access,
        shared_settings::{read_value, split_setting},
    },
    running::ports::BoundPorts,
    terminal::{output::print, runtime::on_one_thread},
};

const DOMAINS: &str = "acme.domains";
const PUBLIC: &str = "http.public";

/// The keys whose values differ from those in force.
pub struct HostChange(SharedValues);

impl HostChange {
    /// Checks the options against the configuration `before` with its `text`, the ports and the DNS.
    pub fn check(args: &HostArgs, before: &Config, text: &str, is_running: bool) -> anyhow::Result<Self> {
        let change = Self::of(args, before)?;
        let after = Config::parse_with(&before.path, &change.edit(text)?, &shared::portable(before))?;

        // A failure of the DNS must not prevent the restart of a shop.
        let is_new = |url: &&Url| !before.acme.terms.domains.iter().any(|name| url.host_str() == Some(name));
        let new_domains = Vec::from_iter(args.domains.iter().filter(is_new).filter(|_| !args.skip_dns_check).cloned());

        on_one_thread(check_host(&after, &new_domains, is_running.then_some(before)))?;
        Ok(change)
    }

    fn of(args: &HostArgs, before: &Config) -> anyhow::Result<Self> {
        let mut values = SharedValues::new();
        if let Some(first) = args.domains.first() {
            values.insert(DOMAINS.to_owned(), Vec::from_iter(args.domains.iter().filter_map(Url::host_str)).join(", "));
            if before.http.public.is_empty() {
                values.insert(PUBLIC.to_owned(), PUBLIC_PORTS.replace("443", &first.port().unwrap_or(443).to_string()));
            }
        }

        for setting in &args.settings {
            let (key, value) = split_setting(setting)?;
            if key == "outbound.ca_file" {
                // Neither the service nor a later host could read the file.
                let content = fs::read_to_string(value).with_context(|| format!("{key}: cannot read {value}"))?;
                ensure!(!content.contains("PRIVATE KEY"), "{value} has a private key: give only certificates");
                values.insert("outbound.ca".to_owned(), content.trim().to_owned());
            } else {
                let value = read_value(key, value)?;
                typed_value(key, &value)?;
                values.insert(key.to_owned(), value);
            }
        }

        // An interrupted change has reached only the file.
        let is_unshared = |key: &str| before.values.0.iter().any(|one| one.key == key && one.overrides_shared);
        values.retain(|key, value| before.values.revealed(key) != value || is_unshared(key));
        Ok(Self(values))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn edit(&self, text: &str) -> anyhow::Result<String> {
        let typed = self.0.iter().map(|(key, value)| Ok((key.as_str(), Some(typed_value(key, value)?))));
        with_keys(text, &typed.collect::<anyhow::Result<Vec<_>>>()?)
    }

    /// Changes a file that has been in use, and says where its former text is.
    pub fn apply(&self, file: &Path) -> anyhow::Result<()> {
        let former = shared::former_file(file);
        let was_shared = former.exists();
        self.apply_to_draft(file)?;

        if former.exists() && !was_shared {
            let former = former.display();
            print(&format!("the shop now keeps its settings with its data; the old file is {former}\n"))?;
        }
        Ok(())
    }

    /// Leaves only the host's keys in the file. All keys pass through it at once, so every step is valid.
    pub fn apply_to_draft(&self, file: &Path) -> anyhow::Result<()> {
        shared::slim(file)?;
        if self.is_empty() {
            return Ok(());
        }

        private_file::replace(&fs::canonicalize(file)?, &self.edit(&fs::read_to_string(file)?)?)?;
        shared::propose(file, &self.0)?;
        shared::slim(file).map(drop)
    }
}

fn typed_value(key: &str, value: &str) -> anyhow::Result<toml::Value> {
    let known = keys::named(key);
    // The keys that protect data are changed in steps, by commands of their own.
    if known.is_some_and(|known| known.section == "acme" && known.rule == Rule::OptionalSecret) {
        return Ok(value.into());
    }
    Ok(keys::setting(&format!("{key}={value}")).map_err(anyhow::Error::msg)?.2)
}

async fn check_host(config: &Config, domains: &[Url], running: Option<&Config>) -> anyhow::Result<()> {
    let Some(running) = running else {
        let listeners = BoundPorts::try_all(config).await?;
        return dns_check::check(config, domains, listeners, &random_hex(16)?).await;
    };

    // The running node answers on the ports that it has.
    let mut added = config.http.public.clone();
    added.retain(|new| !running.http.public.iter().any(|old| old.socket.port() == new.socket.port()));
    let listeners = BoundPorts::try_public(&added)?;
    if domains.is_empty() {
        return Ok(());
    }

    let mark = own_node(running, running.admin_key.reveal())?.get(probe::PATH).await;
    let mark = mark.context("the service must run this release: `sudo systemctl restart agora`")?.raw;
    dns_check::check(config, domains, listeners, &String::from_utf8_lossy(&mark)).await
}

/// Returns a client of the node of this file, which may still be starting.
pub fn own_node(config: &Config, key: &str) -> anyhow::Result<Client> {
    let port = access::own_port(config)?;
    Ok(Client::new(vec![port], Some(key), Duration::from_secs(60))?.patient().while_starting())
}

/// Refuses a running node, and keeps it from starting while the result lives.
pub fn lock_stopped(data_dir: &Path) -> anyhow::Result<Option<File>> {
    let Ok(lock) = File::open(data_dir.join("lock")) else { return Ok(None) };
    ensure!(lock.try_lock().is_ok(), "the shop in {} is running: stop it first, with Ctrl-C", data_dir.display());
    Ok(Some(lock))
}
