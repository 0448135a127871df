//! The currencies of Shopify's markets, which its files do not name.

use std::{collections::BTreeMap, fmt, str::FromStr};

use agora_domain::Currency;

/// Maximum length of the answer in bytes. Its import stores it.
const TEXT_BYTES_MAX: usize = 8_000;

/// Markets with their currencies, written as `sweden=SEK,south-america=USD`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MarketCurrencies(BTreeMap<String, Currency>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected MARKET=CURRENCY, separated by commas, such as sweden=SEK")]
pub struct BadMarkets;

/// Returns the name of a market as it is compared.
pub fn market_key(name: &str) -> String {
    name.trim().to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "-")
}

impl MarketCurrencies {
    pub(crate) fn of(&self, key: &str) -> Option<Currency> {
        self.0.get(key).copied()
    }
}

impl FromStr for MarketCurrencies {
    type Err = BadMarkets;

    fn from_str(text: &str) -> Result<Self, BadMarkets> {
        let pair = |text: &str| {
            let (market, code) = text.rsplit_once('=')?;
            let currency: Currency = code.trim().to_ascii_uppercase().parse().ok()?;
            currency.is_iso().then(|| (market_key(market), currency))
        };
        let pairs: Option<BTreeMap<String, Currency>> = text.split_terminator(',').map(pair).collect();
        pairs.filter(|_| text.len() <= TEXT_BYTES_MAX).map(Self).ok_or(BadMarkets)
    }
}

impl fmt::Display for MarketCurrencies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pairs: Vec<String> = self.0.iter().map(|(market, currency)| format!("{market}={currency}")).collect();
        f.write_str(&pairs.join(","))
    }
}
