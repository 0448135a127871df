//! Text forms for documents, of values whose own serialization is that of rows.

use std::fmt::{self, Display, Formatter};

use serde::{
    Deserializer,
    de::{Error, Visitor},
};

/// For `skip_serializing_if` of a field that was added to a released kind.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Parses a string without the copy that reading a `String` would make.
pub(crate) fn parse_text<'de, D: Deserializer<'de>, T, E: Display>(
    deserializer: D,
    parse: fn(&str) -> Result<T, E>,
) -> Result<T, D::Error> {
    deserializer.deserialize_str(TextParser(parse))?.map_err(D::Error::custom)
}

struct TextParser<T, E>(fn(&str) -> Result<T, E>);

impl<T, E> Visitor<'_> for TextParser<T, E> {
    type Value = Result<T, E>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_str<F: Error>(self, text: &str) -> Result<Self::Value, F> {
        Ok(self.0(text))
    }
}

pub mod currency_text {
    use serde::{Deserializer, Serializer};

    use super::parse_text;
    use crate::money::Currency;

    pub fn serialize<S: Serializer>(currency: &Currency, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(currency)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Currency, D::Error> {
        parse_text(deserializer, str::parse)
    }
}

pub mod id_list {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    use crate::id::PrefixedId;

    pub fn serialize<I: ToString, S: Serializer>(ids: &[I], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(ids.iter().map(I::to_string))
    }

    pub fn deserialize<'de, I: PrefixedId, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<I>, D::Error> {
        let texts: Vec<String> = Vec::deserialize(deserializer)?;
        texts.iter().map(|text| I::parse_prefixed(text).map_err(D::Error::custom)).collect()
    }
}

pub mod optional_id {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

    use crate::id::PrefixedId;

    pub fn serialize<I: ToString, S: Serializer>(id: &Option<I>, serializer: S) -> Result<S::Ok, S::Error> {
        id.as_ref().map(I::to_string).serialize(serializer)
    }

    pub fn deserialize<'de, I: PrefixedId, D: Deserializer<'de>>(deserializer: D) -> Result<Option<I>, D::Error> {
        let text: Option<String> = Option::deserialize(deserializer)?;
        text.map(|text| I::parse_prefixed(&text).map_err(D::Error::custom)).transpose()
    }
}

/// `{"amount": 12345, "currency": "CNY"}`, in minor units.
pub mod money_object {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::money::{Currency, Money};

    #[derive(Serialize, Deserialize)]
    struct MoneyObject {
        amount: i64,
        #[serde(with = "super::currency_text")]
        currency: Currency,
    }

    pub fn value(money: Money) -> serde_json::Value {
        serde_json::json!({"amount": money.minor, "currency": money.currency.as_str()})
    }

    pub fn serialize<S: Serializer>(money: &Money, serializer: S) -> Result<S::Ok, S::Error> {
        MoneyObject { amount: money.minor, currency: money.currency }.serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Money, D::Error> {
        MoneyObject::deserialize(deserializer).map(|object| Money::new(object.amount, object.currency))
    }
}

pub mod optional_money {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::money::Money;

    #[derive(Serialize, Deserialize)]
    struct PresentMoney(#[serde(with = "super::money_object")] Money);

    pub fn serialize<S: Serializer>(money: &Option<Money>, serializer: S) -> Result<S::Ok, S::Error> {
        money.map(PresentMoney).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Money>, D::Error> {
        Ok(Option::deserialize(deserializer)?.map(|PresentMoney(money)| money))
    }
}
