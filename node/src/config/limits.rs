//! The section `[limits]`.

use agora_api::{AddressRange, LimitsConfig};

use super::{
    keys::REQUESTS_MAX,
    reader::{ConfigReader, distance},
};

pub fn limits(reader: &mut ConfigReader<'_>) -> Option<LimitsConfig> {
    let shop_key_per_minute = reader.number("limits", "shop_key_per_minute");
    let key_per_minute = reader.number("limits", "key_per_minute");
    let staff_per_minute = reader.number("limits", "staff_per_minute");
    let address_per_minute = reader.number("limits", "address_per_minute");
    let buyer_writes_per_minute = reader.number("limits", "buyer_writes_per_minute");
    let coupon_guesses_per_minute = reader.number("limits", "coupon_guesses_per_minute");
    let new_accounts_per_hour = reader.number("limits", "new_accounts_per_hour");
    let cart_kib_per_day = reader.number("limits", "cart_kib_per_day");
    let sockets_max = reader.size("limits", "sockets_max");
    let sockets_per_client = reader.size("limits", "sockets_per_client");
    let sockets_per_address = reader.size("limits", "sockets_per_address");
    let clients_max = reader.size("limits", "clients_max");
    let proxy_protocol = proxies(reader, "proxy_protocol");
    let proxies = proxies(reader, "proxies");
    let (endpoints, sku_orders_per_minute) = (endpoints(reader), reader.number("limits", "sku_orders_per_minute"));
    Some(LimitsConfig {
        endpoints: endpoints?,
        sku_orders_per_minute: sku_orders_per_minute?,
        shop_key_per_minute: shop_key_per_minute?,
        key_per_minute: key_per_minute?,
        staff_per_minute: staff_per_minute?,
        address_per_minute: address_per_minute?,
        buyer_writes_per_minute: buyer_writes_per_minute?,
        coupon_guesses_per_minute: coupon_guesses_per_minute?,
        new_accounts_per_hour: new_accounts_per_hour?,
        cart_kib_per_day: cart_kib_per_day?,
        sockets_max: sockets_max?,
        sockets_per_client: sockets_per_client?,
        sockets_per_address: sockets_per_address?,
        clients_max: clients_max?,
        proxies: proxies?,
        proxy_protocol: proxy_protocol?,
    })
}

fn proxies(reader: &mut ConfigReader<'_>, name: &str) -> Option<Vec<AddressRange>> {
    let text = reader.text("limits", name)?;
    let read = |word: &str| word.parse().map_err(|error| format!("limits.{name} contains {word:?}: {error}"));
    let proxies: Result<Vec<AddressRange>, String> = text.split_whitespace().map(read).collect();
    proxies.map_err(|problem| reader.problem(format_args!("limits.{name}"), problem)).ok()
}

fn endpoints(reader: &mut ConfigReader<'_>) -> Option<Vec<(&'static str, u64)>> {
    let text = reader.text("limits", "endpoints")?;
    let known = std::cell::LazyCell::new(agora_api::limitable_endpoints);
    let mut limits: Vec<(&'static str, u64)> = Vec::new();
    for entry in text.split([',', '，', '\n']).map(str::trim).filter(|entry| !entry.is_empty()) {
        let (route, limit) = entry.split_once('=').unwrap_or((entry, ""));
        let route = route.split_whitespace().collect::<Vec<_>>().join(" ");
        let found = known.iter().find(|(name, _)| name.eq_ignore_ascii_case(route.trim_end_matches('/')));
        let advice = match (found, limit.trim().parse::<u64>()) {
            (None, _) => {
                let nearest = known.iter().map(|(name, _)| name).min_by_key(|name| distance(&route, name))?;
                format!("this is no endpoint that can be limited; did you mean {nearest}")
            }
            (Some((_, operation)), _) if limits.iter().any(|(other, _)| other == operation) => {
                "name each endpoint once".to_owned()
            }
            (Some((_, operation)), Ok(limit @ 0..=REQUESTS_MAX)) => {
                limits.push((*operation, limit));
                continue;
            }
            (Some((name, _)), _) => format!("give the requests in a minute, as in {name} = 600"),
        };
        reader.problem("limits.endpoints", format!("limits.endpoints contains {entry:?}: {advice}"));
    }
    Some(limits)
}
