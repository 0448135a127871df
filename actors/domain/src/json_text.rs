//! Text forms for documents, of values whose own serialization is that of rows.

/// For `skip_serializing_if` of a field that was added to a released kind.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

pub mod currency_text {
    use serde::{Deserializer, Serializer};

    use crate::{money::Currency, text_parser::parse_text};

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
