//! The buyer's address for WeChat Pay's H5, whose page refuses a payment with any other one.

use std::net::IpAddr;

use agora_connectors::AddressScope;
use http::HeaderMap;

/// Returns the buyer's address on the internet, as far as the request shows it.
///
/// A private `client` is a proxy that `limits.proxies` does not name. Its headers are believed here,
/// because the buyer could also send any address in the body.
pub fn payer_address(client: IpAddr, headers: &HeaderMap) -> IpAddr {
    let is_outside = |address: &IpAddr| AddressScope::of(address.to_canonical()) != AddressScope::Private;
    let lines = ["x-forwarded-for", "x-real-ip"].into_iter().flat_map(|name| headers.get_all(name).iter().rev());
    let hops = lines.filter_map(|line| line.to_str().ok()).flat_map(|line| line.rsplit(','));
    let found = [client].into_iter().chain(hops.filter_map(|hop| hop.trim().parse().ok())).find(is_outside);
    found.unwrap_or_else(|| {
        tracing::warn!(
            event = "payer_address_private",
            %client,
            "WeChat Pay's page will refuse this buyer's address; let the proxy set X-Forwarded-For, and name it in limits.proxies"
        );
        client
    })
}
