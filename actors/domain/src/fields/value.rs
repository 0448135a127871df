//! The value of an own field, and its check. Errors never quote a value, because it may be personal.

use std::{borrow::Cow, collections::BTreeMap, fmt};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use serde_json::{Value, json};

use crate::{check::Check, error_text::ErrorText, json_reader::from_json, media::PictureHash, time::Timestamp};

/// Precedes the key of a field in the name of a column or a filter.
pub const FIELD_PREFIX: &str = "fields.";
/// Maximum magnitude of an integer. The product of two fits into 64 bits.
pub(super) const INTEGER_MAX: i64 = 1_000_000_000;
/// Maximum number of characters in a text whose field has no `max`.
const TEXT_CHARS_DEFAULT: i64 = 200;

// Orders store it in binary form: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum FieldType {
    Text,
    Integer,
    Boolean,
    Date,
    Choice,
    Choices,
    Picture,
}

impl FieldType {
    /// Returns the value that conditions see in an unset field.
    pub fn empty(self) -> FieldValue {
        match self {
            Self::Text | Self::Date | Self::Choice | Self::Picture => FieldValue::Text(String::new()),
            Self::Integer => FieldValue::Integer(0),
            Self::Boolean => FieldValue::Boolean(false),
            Self::Choices => FieldValue::List(Vec::new()),
        }
    }

    pub fn has_choices(self) -> bool {
        matches!(self, Self::Choice | Self::Choices)
    }
}

/// A date, a choice and the hash of a picture are texts. Binary formats contain the value as JSON.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FieldValue {
    Boolean(bool),
    Integer(i64),
    Text(String),
    List(Vec<String>),
}

/// The values of an object by their keys. None is empty, so objects that mean the same are equal.
pub type FieldValues = BTreeMap<String, FieldValue>;

impl FieldValue {
    fn from_json(given: &Value) -> Option<Self> {
        match given {
            Value::Bool(is_on) => Some(Self::Boolean(*is_on)),
            Value::Number(number) => number.as_i64().map(Self::Integer),
            Value::String(text) => Some(Self::Text(text.clone())),
            Value::Array(items) => {
                let texts: Option<Vec<String>> = items.iter().map(|item| item.as_str().map(str::to_owned)).collect();
                texts.map(Self::List)
            }
            Value::Null | Value::Object(_) => None,
        }
    }

    /// Returns the form that is stored, or `None` for an empty value. Zero is a value.
    fn stored(self) -> Option<Self> {
        match self {
            Self::Boolean(false) => None,
            Self::Boolean(true) | Self::Integer(_) => Some(self),
            Self::Text(text) => Some(text.trim().replace("\r\n", "\n")).filter(|text| !text.is_empty()).map(Self::Text),
            Self::List(mut items) => {
                items.sort_unstable();
                items.dedup();
                (!items.is_empty()).then_some(Self::List(items))
            }
        }
    }

    /// Returns the text, or the items of the list.
    pub fn texts(&self) -> &[String] {
        match self {
            Self::Text(text) => std::slice::from_ref(text),
            Self::List(items) => items,
            Self::Boolean(_) | Self::Integer(_) => &[],
        }
    }
}

impl fmt::Display for FieldValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Boolean(is_on) => write!(f, "{is_on}"),
            Self::Integer(number) => write!(f, "{number}"),
            Self::Text(text) => f.write_str(text),
            Self::List(items) => f.write_str(&items.join(", ")),
        }
    }
}

impl Serialize for FieldValue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return serializer.serialize_str(&json!(self).to_string());
        }
        match self {
            Self::Boolean(is_on) => serializer.serialize_bool(*is_on),
            Self::Integer(number) => serializer.serialize_i64(*number),
            Self::Text(text) => serializer.serialize_str(text),
            Self::List(items) => items.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for FieldValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let given: Value = if deserializer.is_human_readable() {
            Value::deserialize(deserializer)?
        } else {
            from_json(&String::deserialize(deserializer)?).map_err(D::Error::custom)?
        };
        Self::from_json(&given).ok_or_else(|| D::Error::custom("expected the value of a field"))
    }
}

impl JsonSchema for FieldValue {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "FieldValue".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"anyOf": [
            {"type": "boolean"},
            {"type": ["string", "integer", "array"], "items": {"type": "string"}}
        ]})
    }
}

/// Values of own fields, by their keys. Those that are not named stay, and null removes one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct GivenValues(#[schemars(with = "BTreeMap<String, Option<FieldValue>>")] pub BTreeMap<String, Value>);

impl GivenValues {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns checked values as a JSON Merge Patch, or `None` without any.
    pub fn patch(&self) -> Option<BTreeMap<&String, Option<FieldValue>>> {
        let stored = |given: &Value| FieldValue::from_json(given).and_then(FieldValue::stored);
        (!self.is_empty()).then(|| self.0.iter().map(|(key, given)| (key, stored(given))).collect())
    }

    /// Returns `values` with these changes, which must have been checked.
    pub fn applied_to(&self, mut values: FieldValues) -> FieldValues {
        for (key, value) in self.patch().unwrap_or_default() {
            values.remove(key);
            values.extend(value.map(|value| (key.clone(), value)));
        }
        values
    }
}

impl From<&FieldValues> for GivenValues {
    fn from(values: &FieldValues) -> Self {
        Self(values.iter().map(|(key, value)| (key.clone(), json!(value))).collect())
    }
}

/// The values that an own field or a setting of a theme accepts.
#[derive(Clone, Copy, Debug)]
pub struct ValueRule<'a> {
    pub kind: FieldType,
    pub min: Option<i64>,
    pub max: Option<i64>,
    pub multiline: bool,
    pub choices: &'a [String],
}

impl ValueRule<'_> {
    /// Returns the limits of an integer, or of the number of characters in a text.
    pub fn limits(&self) -> Option<(i64, i64)> {
        match self.kind {
            FieldType::Text => Some((self.min.unwrap_or(1), self.max.unwrap_or(TEXT_CHARS_DEFAULT))),
            FieldType::Integer => Some((self.min.unwrap_or(-INTEGER_MAX), self.max.unwrap_or(INTEGER_MAX))),
            _ => None,
        }
    }

    /// Returns the value as it is stored, or `None` if it is empty or a fault was noted.
    pub fn read(&self, check: &mut Check, at: &str, given: &Value) -> Option<FieldValue> {
        let value = match FieldValue::from_json(given) {
            Some(value) => Some(value.stored()?),
            None if given.is_null() => return None,
            None => None,
        };

        let Some((code, message)) = self.fault(value.as_ref()) else { return value };
        check.wrong(at, code, message);
        None
    }

    fn fault(&self, value: Option<&FieldValue>) -> Option<(&'static str, ErrorText)> {
        let (min, max) = self.limits().unwrap_or_default();
        let require = |is_valid: bool, message: &'static str| (!is_valid).then(|| ("INVALID", message.into()));
        let wrong_type = |message: &'static str| Some(("WRONG_TYPE", message.into()));

        match (self.kind, value) {
            (FieldType::Text, Some(FieldValue::Text(text))) => {
                let count = i64::try_from(text.chars().count()).unwrap_or(i64::MAX);
                if !(min..=max).contains(&count) {
                    return Some((
                        "WRONG_LENGTH",
                        ErrorText::new("must have {min} to {max} characters, has {count}")
                            .with("min", min)
                            .with("max", max)
                            .with("count", count),
                    ));
                }
                let is_allowed = |sign: char| !sign.is_control() || (self.multiline && matches!(sign, '\n' | '\t'));
                require(text.chars().all(is_allowed), "must have no control characters")
            }
            (FieldType::Integer, Some(FieldValue::Integer(number))) => (!(min..=max).contains(number)).then(|| {
                (
                    "OUT_OF_RANGE",
                    ErrorText::new("must be a whole number from {min} to {max}").with("min", min).with("max", max),
                )
            }),
            (FieldType::Boolean, Some(FieldValue::Boolean(_))) => None,
            (FieldType::Date, Some(FieldValue::Text(day))) => require(is_day(day), "must be a day such as 2027-01-31"),
            (FieldType::Choice, Some(chosen @ FieldValue::Text(_)))
            | (FieldType::Choices, Some(chosen @ FieldValue::List(_))) => {
                let are_offered = chosen.texts().iter().all(|choice| self.choices.contains(choice));
                require(are_offered, "must be among the choices of the field")
            }
            (FieldType::Picture, Some(FieldValue::Text(text))) => {
                let is_hash = PictureHash::parse(text).is_some_and(|hash| hash.to_string() == *text);
                require(is_hash, "must be a hash of 64 hexadecimal digits")
            }
            (FieldType::Integer, _) => wrong_type("expected a whole number"),
            (FieldType::Boolean, _) => wrong_type("expected true or false"),
            (FieldType::Choices, _) => wrong_type("expected an array of strings"),
            (FieldType::Text | FieldType::Date | FieldType::Choice | FieldType::Picture, _) => {
                wrong_type("expected a string")
            }
        }
    }
}

/// Timestamps begin in 1970, but birthdays do not. The calendar repeats every 400 years.
pub(super) fn is_day(text: &str) -> bool {
    let Some((year, rest)) = text.split_at_checked(4) else { return false };
    let year = year.parse::<u32>().ok().filter(|year| *year >= 1_000);
    year.is_some_and(|year| format!("{}{rest}T00:00:00.000Z", 2_000 + year % 400).parse::<Timestamp>().is_ok())
}
