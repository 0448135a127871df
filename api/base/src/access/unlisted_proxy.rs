//! Notices a proxy that is missing in `limits.proxies`. All visitors behind it count as one client,
//! so the limits of one of them stop all.

use std::{net::IpAddr, time::Duration};

use agora_connectors::AddressScope;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Interval between two warnings in the log, and time for which a proxy is reported after its last
/// request.
const REPORTED_FOR: Duration = Duration::from_secs(60 * 60);

#[derive(Clone, Copy)]
struct ProxySighting {
    address: IpAddr,
    seen: Instant,
    logged: Instant,
}

#[derive(Default)]
pub struct UnlistedProxy(Mutex<Option<ProxySighting>>);

impl UnlistedProxy {
    /// Records that an address which is not listed has sent `X-Forwarded-For`. Only private addresses
    /// count, because anybody on the internet can send that header.
    pub fn notice(&self, address: IpAddr) {
        if AddressScope::of(address) != AddressScope::Private {
            return;
        }
        let (seen, mut last) = (Instant::now(), self.0.lock());
        let logged = last.map(|last| last.logged).filter(|logged| logged.elapsed() < REPORTED_FOR);
        *last = Some(ProxySighting { address, seen, logged: logged.unwrap_or(seen) });
        drop(last);
        if logged.is_none() {
            tracing::warn!(
                event = "proxy_not_listed",
                %address,
                "a proxy is not in limits.proxies; all visitors behind it share one client's limits until it is added"
            );
        }
    }

    pub fn address(&self) -> Option<IpAddr> {
        self.0.lock().filter(|last| last.seen.elapsed() < REPORTED_FOR).map(|last| last.address)
    }
}
