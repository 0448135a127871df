//! Proxies and balancers that do not behave as `[limits]` says. Only their traffic shows it.

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

use agora_api_base::{
    access::limits::{AddressRange, LimitsConfig},
    config::ApiConfig,
    parts::Part,
    state::ApiState,
};
use agora_connectors::AddressScope;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::findings::ConfigFinding;

/// Time for which a fault is reported after it has last occurred.
const REPORTED_FOR: Duration = Duration::from_mins(10);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProxyFault {
    /// An address in `limits.proxies` has passed a visitor on without `X-Forwarded-For`.
    NoClients,
    /// An address in `limits.proxy_protocol` has sent no valid header.
    MissingHeader,
    /// A header of the PROXY protocol has arrived where none is read.
    UnexpectedHeader,
}

/// The last occurrence of each fault. A corrected one has no address, and still delays the next log event.
#[derive(Default)]
struct ProxyFaults(Mutex<BTreeMap<ProxyFault, (Option<IpAddr>, Instant)>>);

impl Part for ProxyFaults {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl ProxyFault {
    pub fn notice(self, api: &ApiState, address: IpAddr) {
        // Anybody on the internet can send a header, and must not be recommended for the list.
        if self == Self::UnexpectedHeader && AddressScope::of(address) != AddressScope::Private {
            return;
        }

        let previous = api.part::<ProxyFaults>().0.lock().insert(self, (Some(address), Instant::now()));
        if previous.is_none_or(|(_, seen)| seen.elapsed() >= REPORTED_FOR) {
            tracing::warn!(event = "proxy_misconfigured", "{}", self.finding(&api.limits.config(), address).message);
        }
    }

    /// Withdraws the faults of a balancer that has named a client with the PROXY protocol.
    pub fn forget(api: &ApiState, address: IpAddr) {
        for (faulty, _) in api.part::<ProxyFaults>().0.lock().values_mut() {
            faulty.take_if(|faulty| *faulty == address);
        }
    }

    fn finding(self, limits: &LimitsConfig, address: IpAddr) -> ConfigFinding {
        let text = match self {
            Self::NoClients => {
                "names no clients, so all buyers behind it share one limit: let it set X-Forwarded-For, or, if it \
                 passes TCP through, let it send the PROXY protocol and move it from limits.proxies to \
                 limits.proxy_protocol"
            }
            Self::MissingHeader => {
                "sends no PROXY protocol, so its connections are closed: turn that on there, or remove it from \
                 limits.proxy_protocol"
            }
            Self::UnexpectedHeader if AddressRange::any_contains(&limits.proxy_protocol, address) => {
                "has sent the PROXY protocol where it was not read: if the node has http.public, use those ports"
            }
            Self::UnexpectedHeader => {
                "sends the PROXY protocol, so its connections are closed: if it is yours, add it to \
                 limits.proxy_protocol"
            }
        };
        let check = if self == Self::MissingHeader { "proxy_protocol" } else { ConfigFinding::PROXY };
        ConfigFinding::new(check, format!("the proxy {address} {text}"))
    }

    /// Whether the fault can still occur, after a reload.
    fn applies(self, limits: &LimitsConfig, address: IpAddr) -> bool {
        match self {
            Self::NoClients => AddressRange::any_contains(&limits.proxies, address),
            Self::MissingHeader => AddressRange::any_contains(&limits.proxy_protocol, address),
            Self::UnexpectedHeader => true,
        }
    }
}

pub fn findings(api: &ApiState) -> Vec<ConfigFinding> {
    let limits = api.limits.config();
    let mut found = Vec::new();
    for (fault, (address, seen)) in &*api.part::<ProxyFaults>().0.lock() {
        let current = address.filter(|address| seen.elapsed() < REPORTED_FOR && fault.applies(&limits, *address));
        found.extend(current.map(|address| fault.finding(&limits, address)));
    }
    found
}
