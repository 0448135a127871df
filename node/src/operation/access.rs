//! Nodes and bearer key for a command, from options, environment and configuration.

use std::{path::Path, time::Duration};

use agora_client::{
    Client,
    http_port::{HttpPort, TlsClient},
};
use anyhow::{Context, anyhow, bail};

use crate::{
    cli::ClusterAccess,
    config::{Address, Config, TlsSettings},
    running::later_voters,
    terminal::stderr,
    tls,
};

/// Deadline of a command, including retries.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// Parses an address: `host:port`, also as an `http://` or `https://` URL.
pub fn address(text: &str) -> anyhow::Result<Address> {
    parse(text).map(|(address, _)| address)
}

/// Also returns whether the URL, if it is one, requires TLS.
fn parse(text: &str) -> anyhow::Result<(Address, Option<bool>)> {
    let bare = text.trim().trim_end_matches('/');
    let (bare, is_https) = match (bare.strip_prefix("https://"), bare.strip_prefix("http://")) {
        (Some(bare), _) => (bare, Some(true)),
        (_, Some(bare)) => (bare, Some(false)),
        _ => (bare, None),
    };
    let address = bare.parse().or_else(|error| match is_https {
        // The port of HTTPS may be omitted.
        Some(true) => Address::new(bare, 443).map_err(|_| error),
        _ => Err(error),
    });
    Ok((address.with_context(|| format!("endpoint {text:?}"))?, is_https))
}

/// Makes endpoints from addresses. The certificates are read when the first one needs them.
struct Endpoints<'a> {
    settings: &'a TlsSettings,
    ca: Option<&'a Path>,
    client: Option<TlsClient>,
}

impl Endpoints<'_> {
    fn parse(&mut self, text: &str) -> anyhow::Result<HttpPort> {
        match parse(text)? {
            (address, Some(false)) => Ok(address.into()),
            (address, Some(true)) => Ok(HttpPort::new(address, Some(self.client()?.strict()))),
            (address, None) => self.of(address),
        }
    }

    /// An address without a scheme uses TLS if the configuration or the options say so.
    fn of(&mut self, address: Address) -> anyhow::Result<HttpPort> {
        match self.settings.encrypts_http() || self.ca.is_some() {
            true => Ok(HttpPort::new(address, Some(self.client()?))),
            false => Ok(address.into()),
        }
    }

    fn client(&mut self) -> anyhow::Result<TlsClient> {
        let client = match &self.client {
            Some(client) => client.clone(),
            None => tls::client(self.settings, self.ca).map_err(|problem| anyhow!(problem))?,
        };
        Ok(self.client.insert(client).clone())
    }
}

/// Returns the endpoint of another node of a configured cluster.
pub fn member(config: &Config, address: &str) -> anyhow::Result<HttpPort> {
    Endpoints { settings: &config.tls, ca: None, client: None }.parse(address)
}

/// Returns where this host reaches its own node. A router may not lead the advertised address back.
pub fn local_address(config: &Config) -> anyhow::Result<Address> {
    let listen = &config.http.listen;
    let host = match listen.host() {
        "0.0.0.0" => "127.0.0.1",
        "::" => "::1",
        host => host,
    };
    Ok(Address::of_host(host, listen.port())?)
}

/// Returns the endpoint of the node of this file.
pub fn own_port(config: &Config) -> anyhow::Result<HttpPort> {
    // A certificate in a file may have only the advertised name.
    let address = if config.tls.http.is_some() { config.http.advertise.clone() } else { local_address(config)? };
    member(config, &address.to_string())
}

/// The bearer key that a command needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyOf {
    /// Key of cluster administration.
    Admin,
    /// Key of the shop.
    Shop,
}

/// Returns nodes and bearer key. Options take precedence over the environment, and both over the
/// configuration.
pub fn resolve(
    access: &ClusterAccess,
    given: Option<&str>,
    key_of: KeyOf,
    env: &dyn Fn(&str) -> Option<String>,
) -> anyhow::Result<(Vec<HttpPort>, String)> {
    let config = access.config.as_deref().map(load).transpose()?;
    resolve_in(config.as_ref(), access, given, key_of, env)
}

fn resolve_in(
    config: Option<&Config>,
    access: &ClusterAccess,
    given: Option<&str>,
    key_of: KeyOf,
    env: &dyn Fn(&str) -> Option<String>,
) -> anyhow::Result<(Vec<HttpPort>, String)> {
    let without_config = TlsSettings::default();
    let settings = config.map_or(&without_config, |config| &config.tls);
    let mut make = Endpoints { settings, ca: access.ca.as_deref(), client: None };
    let variable = env("AGORA_ENDPOINTS").filter(|list| !list.trim().is_empty());
    let endpoints = match (config, variable) {
        _ if !access.endpoints.is_empty() => {
            access.endpoints.iter().map(|text| make.parse(text)).collect::<Result<_, _>>()?
        }
        (_, Some(list)) => list.split(',').map(|text| make.parse(text)).collect::<Result<_, _>>()?,
        (Some(config), None) => {
            from_config(config).into_iter().map(|address| make.of(address)).collect::<Result<_, _>>()?
        }
        (None, None) => {
            bail!("no node addresses: give --endpoints host:port, --config FILE or AGORA_ENDPOINTS")
        }
    };
    let (option, variable) = match key_of {
        KeyOf::Admin => ("--admin-key", "AGORA_ADMIN_KEY"),
        KeyOf::Shop => ("--shop-key", "AGORA_SHOP_KEY"),
    };
    let from_config = config.map(|config| match key_of {
        KeyOf::Admin => config.admin_key.reveal().to_owned(),
        KeyOf::Shop => config.shop_key.reveal().to_owned(),
    });
    let key = given.map(str::to_owned).or_else(|| env(variable)).or(from_config);
    let key = key.with_context(|| format!("no key: give {option}, --config n1.toml or {variable}"))?;
    Ok((endpoints, key))
}

/// Reads a configuration, if possible despite its problems: its node may still run with an earlier one.
fn load(path: &Path) -> anyhow::Result<Config> {
    let error = match Config::load(path) {
        Ok(config) => return Ok(config),
        Err(error) => error,
    };
    let config = Config::load_access(path);
    if config.is_some() {
        stderr::say(&format!("warning: no node would start with {}: see `agora config check`", path.display()));
    } else if std::fs::read(path).is_ok() {
        stderr::say("note: a running node keeps its values; reach it with --endpoints instead of --config");
    }
    Ok(config.ok_or(error)?)
}

/// Returns nodes and key for cluster administration.
pub fn resolve_admin(access: &ClusterAccess) -> anyhow::Result<(Vec<HttpPort>, String)> {
    let env = |name: &str| std::env::var(name).ok();
    resolve(access, access.admin_key.as_deref(), KeyOf::Admin, &env)
}

/// [`resolve_admin`] for a command that has read its file. Reading it again would run the commands of its secrets again.
pub fn resolve_admin_in(config: &Config, access: &ClusterAccess) -> anyhow::Result<(Vec<HttpPort>, String)> {
    resolve_in(Some(config), access, access.admin_key.as_deref(), KeyOf::Admin, &|name| std::env::var(name).ok())
}

/// Returns a client for cluster administration.
pub fn connect(access: &ClusterAccess, deadline: Duration) -> anyhow::Result<Client> {
    let (endpoints, key) = resolve_admin(access)?;
    Client::new(endpoints, Some(&key), deadline)
}

/// Returns the addresses of all members, beginning with the node to which the file belongs.
fn from_config(config: &Config) -> Vec<Address> {
    let others = config.members.iter().filter(|member| member.id != config.node_id).map(|member| member.http.clone());
    let mut addresses = vec![config.http.advertise.clone()];
    for address in later_voters::read(config).into_iter().chain(others) {
        if !addresses.contains(&address) {
            addresses.push(address);
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints_may_be_written_as_urls() {
        let parsed = |text: &str| parse(text).map(|(address, is_https)| (address.to_string(), is_https)).ok();
        for (text, address, is_https) in [
            ("127.0.0.1:8081", "127.0.0.1:8081", None),
            ("http://127.0.0.1:8081/", "127.0.0.1:8081", Some(false)),
            ("https://127.0.0.1:8081", "127.0.0.1:8081", Some(true)),
            ("https://shop.example/", "shop.example:443", Some(true)),
        ] {
            assert_eq!(parsed(text), Some((address.to_owned(), is_https)));
        }
        assert!(parsed("nonsense").is_none() && parsed("https://a:b").is_none() && parsed("http://a").is_none());
    }

    #[test]
    fn options_win_over_the_environment() {
        let env = |name: &str| match name {
            "AGORA_ENDPOINTS" => Some("a:1, b:2".to_owned()),
            "AGORA_ADMIN_KEY" => Some("from-env".to_owned()),
            _ => None,
        };
        let mut access = ClusterAccess::default();
        let (endpoints, key) = resolve(&access, None, KeyOf::Admin, &env).unwrap();
        assert_eq!((endpoints.len(), endpoints[1].to_string().as_str(), key.as_str()), (2, "b:2", "from-env"));
        access.endpoints = vec!["c:3".to_owned()];
        let (endpoints, key) = resolve(&access, Some("given"), KeyOf::Admin, &env).unwrap();
        assert_eq!((endpoints[0].to_string().as_str(), key.as_str()), ("c:3", "given"));
        let error = resolve(&access, None, KeyOf::Shop, &env).unwrap_err();
        assert_eq!(error.to_string(), "no key: give --shop-key, --config n1.toml or AGORA_SHOP_KEY");
    }
}
