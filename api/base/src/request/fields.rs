//! Deserialization of request fields for which the implementations derived by serde are too strict
//! or too lenient.

use std::{fmt, marker::PhantomData};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, de};

/// Largest float up to which every whole number can be represented exactly.
const EXACT_FLOAT_MAX: f64 = 9_007_199_254_740_992.0;

/// A whole number. Some languages only have floats and write `2.0` for 2, which is accepted. `None`
/// if the number has a fraction or is too large to be exact.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, description = "", with = "i64")]
pub struct Whole(pub Option<i128>);

impl<'de> Deserialize<'de> for Whole {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl de::Visitor<'_> for Visitor {
            type Value = Whole;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a whole number")
            }
            fn visit_u64<E: de::Error>(self, value: u64) -> Result<Whole, E> {
                Ok(Whole(Some(value.into())))
            }
            fn visit_i64<E: de::Error>(self, value: i64) -> Result<Whole, E> {
                Ok(Whole(Some(value.into())))
            }
            fn visit_f64<E: de::Error>(self, value: f64) -> Result<Whole, E> {
                let is_exact = value.fract() == 0.0 && value.abs() <= EXACT_FLOAT_MAX;
                Ok(Whole(is_exact.then_some(value as i128)))
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

/// An object that may also be `[]`, which is how PHP writes an empty one. `F` is the field's type.
pub fn object_or_empty<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default, F: From<T>>(
    deserializer: D,
) -> Result<F, D::Error> {
    struct Visitor<T>(PhantomData<T>);
    impl<'de, T: Deserialize<'de> + Default> de::Visitor<'de> for Visitor<T> {
        type Value = T;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }
        fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
            T::deserialize(de::value::MapAccessDeserializer::new(map))
        }
        fn visit_seq<A: de::SeqAccess<'de>>(self, mut items: A) -> Result<T, A::Error> {
            match items.next_element::<de::IgnoredAny>()? {
                None => Ok(T::default()),
                Some(_) => Err(de::Error::invalid_type(de::Unexpected::Seq, &self)),
            }
        }
    }
    deserializer.deserialize_any(Visitor(PhantomData)).map(F::from)
}

/// A field that may be `null` but not missing.
pub fn required<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    Option::deserialize(deserializer)
}
