//! The hosts of a shop, and what its pages load.
//!
//! Invariant: a merchant's script runs only while staff sign in on another host. On theirs, it could
//! renew an owner's session.

use std::{collections::BTreeMap, sync::Arc};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    front_end::FrontEnd,
    script::{ShopCss, ShopScript},
};
use crate::{
    document::{Document, DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    form,
    id::Uid,
    time_returns::TimeReturns,
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ConsoleSettings {
    /// The only origin at which staff sign in. Its host name differs from that of `public_url`.
    #[schemars(transform = form::example("https://admin.shop.example"))]
    pub console_url: Option<String>,
}

impl ConsoleSettings {
    /// Whether the console has moved since a member of staff signed in, which ends the session.
    pub fn has_moved(stored: Option<&Document>, session: &Document, returns: &TimeReturns) -> bool {
        stored.is_some_and(|settings| session.created_ms < returns.updated_ms(settings))
    }

    /// Takes an origin or the header `Host`. Ports do not count, because they do not separate cookies.
    pub fn is_at(&self, address: &str) -> bool {
        self.console_url.as_deref().is_some_and(|own| host_name(own).eq_ignore_ascii_case(host_name(address)))
    }
}

fn host_name(address: &str) -> &str {
    let host = address.rsplit('/').next().unwrap_or_default();
    host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(host, |(name, _)| name)
}

impl DocumentBody for ConsoleSettings {
    const KIND: DocumentKind = DocumentKind::settings(214, "console_settings", "cso_", "shop.console", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

#[derive(Debug, Default)]
pub struct WebRules {
    pub public_url: Option<String>,
    /// Without an address while the shop has the same host.
    pub console: ConsoleSettings,
    pub front_end: FrontEnd,
    pub css: ShopCss,
    pub scripts: BTreeMap<Uid, Arc<ShopScript>>,
}

impl WebRules {
    /// Completes the path of a built-in page, for a link that is sent to somebody.
    pub fn address(&self, public_url: &str, link: &str) -> String {
        let console_url = self.console.console_url.as_deref().filter(|_| link.starts_with("/console/"));
        self.front_end.address_of(link).unwrap_or_else(|| format!("{}{link}", console_url.unwrap_or(public_url)))
    }
}
