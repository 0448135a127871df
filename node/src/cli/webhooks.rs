//! The options of `agora webhooks`.

use clap::{ArgGroup, Args, Subcommand};

use super::ClusterAccess;

/// `agora webhooks`.
#[derive(Debug, Subcommand)]
pub enum WebhooksCommand {
    /// Send new events to your server as a webhook would, until Ctrl-C. The shop need not reach it
    Listen(ListenArgs),
    /// Send one test event: a copy of the latest event of a type, or else an invented one
    Test(TestEventArgs),
}

/// `agora webhooks listen`.
#[derive(Debug, Args)]
pub struct ListenArgs {
    /// Address of your server, such as localhost:3000/webhooks
    #[arg(long, value_name = "URL")]
    pub forward: String,
    /// Event types, or prefixes such as 'order.*'
    #[arg(long, value_name = "TYPE,…", value_delimiter = ',', default_value = "*", value_parser = name)]
    pub types: Vec<String>,
    /// Shop key, or an API key with changes:read [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}

/// `agora webhooks test`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("receiver").required(true).args(["forward", "webhook"])))]
pub struct TestEventArgs {
    /// An event type or its alias, such as order.order.paid
    #[arg(value_name = "TYPE", value_parser = name)]
    pub event_type: String,
    /// Send it from this machine to an address, signed with the secret of `agora webhooks listen`
    #[arg(long, value_name = "URL")]
    pub forward: Option<String>,
    /// Let the shop send it to one of its webhooks, whk_…
    #[arg(long, value_name = "ID", value_parser = name)]
    pub webhook: Option<String>,
    /// Shop key, or an API key [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}

/// Accepts a name that needs no escaping in a URL. The node checks its meaning.
fn name(text: &str) -> Result<String, String> {
    let text = text.trim();
    let is_plain = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.*".contains(&byte));
    is_plain.then(|| text.to_owned()).ok_or_else(|| "use only letters, digits, _, . and *".to_owned())
}
