//! The key `http.public`: the addresses for buyers, beside `http.listen`.

use std::net::SocketAddr;

use agora_api::PublicAddress;
use agora_client::address::Address;

use super::reader::ConfigReader;

/// Maximum number of addresses. `*` counts as two.
const ADDRESSES_MAX: usize = 16;
pub const EXAMPLE: &str = "\"http://*:80 https://*:443\"";

/// `others` are the addresses of `http.listen` and `peer.listen`.
pub fn addresses(reader: &mut ConfigReader<'_>, others: [Option<&Address>; 2]) -> Option<Vec<PublicAddress>> {
    let text = reader.text("http", "public")?;
    let taken = others.into_iter().flatten().cloned().collect();
    parse(&text, taken).map_err(|problem| reader.problem("http.public", format!("http.public {problem}"))).ok()
}

fn parse(text: &str, mut taken: Vec<Address>) -> Result<Vec<PublicAddress>, String> {
    let mut addresses = Vec::new();
    for word in text.replace(',', " ").split_whitespace() {
        let wrong = || format!("contains {word:?}: give a scheme, an IP address or *, and a port, as in {EXAMPLE}");
        let Some((scheme @ ("http" | "https"), rest)) = word.split_once("://") else { return Err(wrong()) };
        let places = match rest.strip_prefix("*:") {
            Some(port) => vec![format!("[::]:{port}"), format!("0.0.0.0:{port}")],
            None => vec![rest.to_owned()],
        };

        for place in places {
            let socket: SocketAddr = place.parse().map_err(|_| wrong())?;
            let address: Address = place.parse().map_err(|_| wrong())?;
            if let Some(other) = taken.iter().find(|other| other.overlaps(&address)) {
                return Err(format!("contains {word:?}, but the node also listens on {other}: give each its own port"));
            }
            taken.push(address);
            addresses.push(PublicAddress { socket, is_https: scheme == "https" });
        }
    }

    if addresses.len() > ADDRESSES_MAX {
        return Err(format!("has {} addresses: give at most {ADDRESSES_MAX}", addresses.len()));
    }
    if !addresses.is_empty() && !addresses.iter().any(|address| address.is_https) {
        return Err(format!("has no address with https://: add one, as in {EXAMPLE}"));
    }
    Ok(addresses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_addresses_are_expanded_or_refused_with_advice() {
        let read = |text| parse(text, vec!["127.0.0.1:8081".parse().unwrap()]);
        let addresses = read("http://*:80, https://[::1]:443").unwrap();
        let shown: Vec<_> = addresses.iter().map(|one| format!("{} {}", one.socket, one.is_https)).collect();
        assert_eq!(shown, ["[::]:80 false", "0.0.0.0:80 false", "[::1]:443 true"]);

        for (text, advice) in [
            ("443", EXAMPLE),
            ("https://shop.example", "an IP address"),
            ("https://*:0", "a port"),
            ("http://*:80", "no address with https://"),
            ("https://*:8081", "also listens on 127.0.0.1:8081"),
            ("http://*:443 https://*:443", "its own port"),
        ] {
            assert!(read(text).unwrap_err().contains(advice), "{text}");
        }
    }
}
