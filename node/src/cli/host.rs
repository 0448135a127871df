//! The options of `agora service`, and those that it shares with `agora run`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use reqwest::Url;

#[derive(Debug, Subcommand)]
pub enum ServiceCommand {
    /// Make a new shop, or take over that of `agora run`, and start it now and at every boot. Needs sudo
    Install(InstallArgs),
}

#[derive(Debug, Args)]
pub struct InstallArgs {
    /// Directory of the stopped shop to take over [default: this one or agora-shop, if it has a shop]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub host: HostArgs,
}

#[derive(Debug, Args)]
pub struct HostArgs {
    /// Serve buyers under these names on ports 80 and 443; links use the first. Orders a certificate
    /// from Let's Encrypt, whose terms you thereby accept. Themes and scripts need one more name, for the console
    #[arg(long = "domain", value_name = "NAME,…", value_delimiter = ',', value_parser = domain)]
    pub domains: Vec<Url>,
    /// Do not check that the names lead here, which a host behind a router or balancer may not see
    #[arg(long, requires = "domains")]
    pub skip_dns_check: bool,
    /// Change a key of the configuration permanently, such as acme.email=me@shop.example. KEY=- reads
    /// the value from standard input
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// HTTP port of a new shop, which also uses the following port. Later, change them in its file
    #[arg(long, value_name = "PORT", default_value_t = 8081)]
    pub http_port: u16,
}

impl HostArgs {
    /// Returns the address for links, if a domain is given.
    pub fn origin(&self) -> Option<String> {
        self.domains.first().map(|url| url.origin().ascii_serialization())
    }
}

/// Reads a name as people type or paste it. The configuration checks what an authority accepts.
fn domain(text: &str) -> Result<Url, &'static str> {
    let text = text.trim().to_ascii_lowercase();
    let name = text.strip_prefix("https://").or(text.strip_prefix("http://")).unwrap_or(&text);
    let url = Url::parse(&format!("https://{}", name.trim_end_matches(['/', '.'])));
    let url = url.map_err(|_| "give a name such as shop.example")?;

    if !url.domain().is_some_and(|name| name.contains('.')) {
        return Err("give a public name such as shop.example, not an IP address or a single word");
    }
    if url.as_str().trim_end_matches('/') != url.origin().ascii_serialization() {
        return Err("give only the name, such as shop.example: a shop cannot be below a path");
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// hestiacp/hestiacp#5178: an international name was refused. decentralabs/noteworthy#10: a single word was not.
    #[test]
    fn a_domain_is_read_as_people_type_it() {
        for typed in ["xn--bcher-kva.example", "BÜCHER.example.", " HTTP://bücher.example/", "bücher。example:443"]
        {
            assert_eq!(domain(typed).unwrap().as_str(), "https://xn--bcher-kva.example/", "{typed}");
        }
        for typed in ["", "shop", "192.0.2.1", "[::1]", "a.example/shop", "me@a.example", "a b.example", "ftp://a.b"] {
            assert!(domain(typed).is_err(), "{typed}");
        }
    }
}
