//! The token of an invitation: `agora1-HOST-PORT-`, then the secret, the pin and a checksum in hex.
//! A shell changes none of its characters.

use anyhow::{Context, ensure};

use crate::config::Address;

const PREFIX: &str = "agora1-";
pub const SECRET_BYTES: usize = 16;
const CHECKSUM_CHARS: usize = 8;

pub struct JoinToken {
    /// The HTTP port of the inviting node.
    pub address: Address,
    pub secret: String,
    /// The hash of the public key of the nodes' CA.
    pub pin: u128,
}

impl JoinToken {
    pub fn text(&self) -> String {
        let body = format!("{PREFIX}{}-{}-{}{:032x}", self.address.host(), self.address.port(), self.secret, self.pin);
        format!("{body}{:.CHECKSUM_CHARS$}", blake3::hash(body.as_bytes()).to_string())
    }

    /// Returns a hash that tells tokens apart, and may be stored.
    pub fn fingerprint(&self) -> String {
        blake3::hash(self.secret.as_bytes()).to_string()
    }

    /// Ignores the spaces and line breaks that copying adds. No error contains the token.
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let text: String = text.split_whitespace().collect();
        ensure!(
            text.starts_with(PREFIX),
            "a token begins with {PREFIX}: copy the line that `agora cluster invite` prints"
        );

        let token = Self::of_parts(&text[PREFIX.len()..]).filter(|token| token.text() == text);
        token.context("the token is incomplete or has a typing error: copy the whole line again")
    }

    fn of_parts(text: &str) -> Option<Self> {
        let (address, digits) = text.rsplit_once('-')?;
        let (host, port) = address.rsplit_once('-')?;
        let (secret, rest) = digits.split_at_checked(2 * SECRET_BYTES)?;

        Some(Self {
            address: Address::of_host(host, port.parse().ok()?).ok()?,
            secret: secret.to_owned(),
            pin: u128::from_str_radix(rest.get(..32)?, 16).ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// zodern/meteor-up#993: the address of a node could not be a name.
    #[test]
    fn a_token_survives_line_breaks_but_no_other_change() {
        for address in ["10.0.0.1:8081", "shop-1.example:443", "[2001:db8::1]:8081"] {
            let text =
                JoinToken { address: address.parse().unwrap(), secret: "5a".repeat(SECRET_BYTES), pin: 7 }.text();

            for at in 0..text.len() {
                let (start, end) = text.split_at(at);
                assert_eq!(JoinToken::parse(&format!("{start}\r\n {end}\n")).unwrap().address.to_string(), address);

                let other = if end.starts_with('1') { '2' } else { '1' };
                for damaged in [start.to_owned(), format!("{start}{other}{}", &end[1..]), format!("{start}é{end}")] {
                    assert!(JoinToken::parse(&damaged).is_err(), "{damaged}");
                }
            }
        }
    }
}
