//! Reads JSON into types, for documents and request bodies.
//!
//! The parser of `serde_json` is compiled again for every type, for objects and for arrays. Here the
//! generic methods only call those that are compiled once. Numbers, escapes and the messages of
//! syntax errors still come from `serde_json`. Two things differ: a struct must be an object, and
//! `RawValue` cannot be read.

use std::borrow::Cow;

use serde::{
    Deserialize, Deserializer,
    de::{
        DeserializeSeed, EnumAccess, Error as _, Expected, IgnoredAny, MapAccess, SeqAccess, Unexpected, VariantAccess,
        Visitor,
    },
};
use serde_json::{Number, Value};

use crate::json_error::{JsonError, JsonFault};

type Result<T> = std::result::Result<T, JsonError>;

/// Maximum nesting of arrays and objects, as in `serde_json`.
const DEPTH_MAX: u8 = 127;
/// A [`Value`] parses the text under this key as JSON, with a new limit of nesting. Repeated, that
/// overflows the stack. So a client's JSON must not reach a `Value` through `serde_json`.
const RAW_VALUE_KEY: &str = "$serde_json::private::RawValue";

/// Fails for the same syntax as a [`Value`], and has no special key.
#[derive(Deserialize)]
#[serde(untagged)]
enum AnyJson {
    Any(IgnoredAny),
}

/// # Errors
/// The text is no JSON, or no value of this type.
// Never inlined, so that the form of a document links to the parser of its kind.
#[inline(never)]
pub fn from_json<'de, T: Deserialize<'de>>(text: &'de str) -> Result<T> {
    JsonReader::new(text).read()
}

pub struct JsonReader<'de> {
    text: &'de str,
    /// Offset of the next byte.
    at: usize,
    depth: u8,
    /// Offset of the latest key of an object. A number is in quotes there.
    key_at: usize,
    /// The keys and positions that lead to an error, the innermost first.
    failed_at: Vec<String>,
}

impl<'de> JsonReader<'de> {
    pub fn new(text: &'de str) -> Self {
        Self { text, at: 0, depth: 0, key_at: usize::MAX, failed_at: Vec::new() }
    }

    /// Reads the whole text.
    ///
    /// # Errors
    /// Those of [`from_json`].
    pub fn read<T: Deserialize<'de>>(&mut self) -> Result<T> {
        let value = T::deserialize(&mut *self);
        if value.is_ok() && self.peek().is_some() { Err(self.malformed()) } else { value }
    }

    /// Returns the keys and positions that lead to the error of [`Self::read`].
    pub fn error_path(&self) -> impl Iterator<Item = &str> {
        self.failed_at.iter().rev().map(String::as_str)
    }

    /// Skips white space, and returns the next byte.
    fn peek(&mut self) -> Option<u8> {
        loop {
            match self.text.as_bytes().get(self.at) {
                Some(b' ' | b'\n' | b'\r' | b'\t') => self.at += 1,
                next => return next.copied(),
            }
        }
    }

    fn skip(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    #[inline(never)]
    fn skip_word(&mut self, word: &str) -> bool {
        let is_next = self.peek() == word.bytes().next() && self.text[self.at..].starts_with(word);
        if is_next {
            self.at += word.len();
        }
        is_next
    }

    /// Lets `serde_json` read the next value.
    fn delegate<T: Deserialize<'de>>(&mut self) -> Result<T> {
        let mut values = serde_json::Deserializer::from_str(&self.text[self.at..]).into_iter();
        let Some(Ok(value)) = values.next() else { return Err(self.unreadable_value()) };
        self.at += values.byte_offset();
        Ok(value)
    }

    #[cold]
    fn malformed(&self) -> JsonError {
        serde_json::from_str::<AnyJson>(self.text)
            .err()
            .map_or_else(|| JsonError::custom("unexpected value"), Into::into)
    }

    #[cold]
    fn unreadable_value(&self) -> JsonError {
        let rest = self.text[self.at..].trim_ascii_start();
        let parser = || serde_json::Deserializer::from_str(rest);
        let is_number =
            matches!(rest.as_bytes(), [b'-' | b'0'..=b'9', ..]) && IgnoredAny::deserialize(&mut parser()).is_ok();
        let is_out_of_range = is_number && Number::deserialize(&mut parser()).is_err();

        let error = self.malformed();
        if is_out_of_range { JsonError::new(JsonFault::NumberOutOfRange, error.into()) } else { error }
    }

    #[cold]
    fn mismatch(&mut self, expected: &dyn Expected) -> JsonError {
        let found = |found: Unexpected<'_>| JsonError::invalid_type(found, expected);
        match self.peek() {
            Some(b'[') => found(Unexpected::Seq),
            Some(b'{') => found(Unexpected::Map),
            _ => match self.delegate() {
                Ok(Value::String(text)) => found(Unexpected::Str(&text)),
                Ok(Value::Bool(flag)) => found(Unexpected::Bool(flag)),
                Ok(Value::Number(number)) => found(match (number.as_u64(), number.as_i64()) {
                    (Some(whole), _) => Unexpected::Unsigned(whole),
                    (_, Some(whole)) => Unexpected::Signed(whole),
                    _ => Unexpected::Float(number.as_f64().unwrap_or_default()),
                }),
                Ok(_) => found(Unexpected::Unit),
                Err(error) => error,
            },
        }
    }

    #[inline(never)]
    fn string(&mut self, expected: &dyn Expected) -> Result<Cow<'de, str>> {
        if self.peek() != Some(b'"') {
            return Err(self.mismatch(expected));
        }

        let rest = &self.text[self.at + 1..];
        match plain_length(rest.as_bytes()) {
            Some(length) if rest.as_bytes()[length] == b'"' => {
                self.at += length + 2;
                Ok(Cow::Borrowed(&rest[..length]))
            }
            _ => self.delegate().map(Cow::Owned),
        }
    }

    #[inline(never)]
    fn number<T: Deserialize<'de> + std::str::FromStr>(&mut self, expected: &dyn Expected) -> Result<T> {
        if self.at == self.key_at {
            let key = self.string(expected)?;
            return key.parse().map_err(|_| JsonError::invalid_type(Unexpected::Str(&key), expected));
        }
        if matches!(self.peek(), Some(b'-' | b'0'..=b'9')) { self.delegate() } else { Err(self.mismatch(expected)) }
    }

    #[inline(never)]
    fn open(&mut self, bracket: u8, expected: &dyn Expected) -> Result<Members<'_, 'de>> {
        if !self.skip(bracket) {
            return Err(self.mismatch(expected));
        }
        if self.depth == DEPTH_MAX {
            return Err(self.malformed());
        }

        self.depth += 1;
        let end = if bracket == b'{' { b'}' } else { b']' };
        Ok(Members { reader: self, count: 0, key_at: None, end, is_untyped: false })
    }
}

/// Returns the position of the first quote, backslash or control character.
fn plain_length(bytes: &[u8]) -> Option<usize> {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    // Sets the high bit of the first byte below `limit`, and of none before it (A. Mycroft).
    let below = |word: u64, limit: u8| word.wrapping_sub(ONES * u64::from(limit)) & !word & (ONES << 7);
    let equal = |word: u64, byte: u8| below(word ^ (ONES * u64::from(byte)), 1);

    let (words, tail) = bytes.as_chunks();
    for (number, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = equal(word, b'"') | equal(word, b'\\') | below(word, b' ');
        if found != 0 {
            return Some(number * 8 + found.trailing_zeros() as usize / 8);
        }
    }

    let in_tail = tail.iter().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
    Some(words.len() * 8 + in_tail)
}

/// The rest of an object or an array. A visitor must read it to its end.
struct Members<'a, 'de> {
    reader: &'a mut JsonReader<'de>,
    count: usize,
    key_at: Option<usize>,
    /// The closing bracket.
    end: u8,
    /// Whether the object may become a [`Value`].
    is_untyped: bool,
}

impl Members<'_, '_> {
    /// Moves to the next member. Returns false after the last one.
    #[inline(never)]
    fn advance(&mut self) -> Result<bool> {
        if self.reader.skip(self.end) {
            self.reader.depth -= 1;
            return Ok(false);
        }

        let is_separated = self.count == 0 || self.reader.skip(b',');
        let is_object = self.end == b'}';
        if !is_separated || is_object && self.reader.peek() != Some(b'"') {
            return Err(self.reader.malformed());
        }

        self.count += 1;
        if is_object {
            self.reader.key_at = self.reader.at;
            self.key_at = Some(self.reader.at);
        }
        if self.is_untyped && self.key().is_some_and(|key| key == RAW_VALUE_KEY) {
            return Err(JsonError::custom(format_args!("the key {RAW_VALUE_KEY} is reserved: use another one")));
        }
        Ok(true)
    }

    fn key(&self) -> Option<Cow<'_, str>> {
        JsonReader::new(&self.reader.text[self.key_at?..]).string(&"a key").ok()
    }

    #[inline(never)]
    fn colon(&mut self) -> Result<()> {
        if self.reader.skip(b':') { Ok(()) } else { Err(self.reader.malformed()) }
    }

    /// Ends a tuple or a variant, whose visitors do not read further than they need.
    fn close(&mut self) -> Result<()> {
        if self.advance()? { Err(JsonError::custom("has too many items")) } else { Ok(()) }
    }

    #[cold]
    fn note_failure(&mut self) {
        let step = self.key().map_or_else(|| (self.count - 1).to_string(), Cow::into_owned);
        self.reader.failed_at.push(step);
    }
}

impl<'de> SeqAccess<'de> for Members<'_, 'de> {
    type Error = JsonError;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        if !self.advance()? {
            return Ok(None);
        }

        match seed.deserialize(&mut *self.reader) {
            Ok(value) => Ok(Some(value)),
            Err(error) => {
                self.note_failure();
                Err(error)
            }
        }
    }
}

impl<'de> MapAccess<'de> for Members<'_, 'de> {
    type Error = JsonError;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.next_element_seed(seed)
    }

    // Compiled once for each type of field, and not for each field.
    #[inline(never)]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        self.colon()?;
        let value = seed.deserialize(&mut *self.reader);
        if value.is_err() {
            self.note_failure();
        }
        value
    }
}

/// A variant of an enum: its name, or the only member of an object.
struct VariantReader<'a, 'de> {
    reader: &'a mut JsonReader<'de>,
    has_content: bool,
}

impl<'a, 'de> VariantReader<'a, 'de> {
    fn open(reader: &'a mut JsonReader<'de>) -> Result<Self> {
        let has_content = reader.peek() == Some(b'{');
        if has_content {
            reader.open(b'{', &"a variant")?;
        }
        if reader.peek() != Some(b'"') {
            serde_json::from_str::<IgnoredAny>(reader.text)?;
            return Err(JsonError::custom("expected a string"));
        }
        Ok(Self { reader, has_content })
    }

    fn content<T>(self, read: impl FnOnce(&mut JsonReader<'de>) -> Result<T>) -> Result<T> {
        if !self.has_content {
            return Err(JsonError::invalid_type(Unexpected::UnitVariant, &"a variant with content"));
        }

        let mut members = Members { reader: self.reader, count: 1, key_at: None, end: b'}', is_untyped: false };
        members.colon()?;
        let content = read(members.reader)?;
        members.close()?;
        Ok(content)
    }
}

impl<'de> EnumAccess<'de> for VariantReader<'_, 'de> {
    type Error = JsonError;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self)> {
        Ok((seed.deserialize(&mut *self.reader)?, self))
    }
}

impl<'de> VariantAccess<'de> for VariantReader<'_, 'de> {
    type Error = JsonError;

    #[inline(never)]
    fn unit_variant(self) -> Result<()> {
        if self.has_content { self.newtype_variant() } else { Ok(()) }
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        self.content(|reader| seed.deserialize(reader))
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        self.content(|reader| reader.deserialize_tuple(length, visitor))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value> {
        self.content(|reader| reader.deserialize_map(visitor))
    }
}

impl<'de> Deserializer<'de> for &mut JsonReader<'de> {
    type Error = JsonError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.peek() {
            Some(b'"') => self.deserialize_str(visitor),
            Some(b'[') => self.deserialize_seq(visitor),
            Some(b'{') => visitor.visit_map(Members { is_untyped: true, ..self.open(b'{', &"an object")? }),
            Some(b'n') if self.skip_word("null") => visitor.visit_unit(),
            Some(b't') if self.skip_word("true") => visitor.visit_bool(true),
            Some(b'f') if self.skip_word("false") => visitor.visit_bool(false),
            _ => self.deserialize_u64(visitor),
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.string(&visitor)? {
            Cow::Borrowed(text) => visitor.visit_borrowed_str(text),
            Cow::Owned(text) => visitor.visit_string(text),
        }
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_str(&self.string(&"a name")?)
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let number: Number = self.number(&visitor)?;
        match (number.as_u64(), number.as_i64()) {
            (Some(whole), _) => visitor.visit_u64(whole),
            (_, Some(whole)) => visitor.visit_i64(whole),
            _ => visitor.visit_f64(number.as_f64().unwrap_or_default()),
        }
    }

    fn deserialize_u128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_u128(self.number(&"a whole number")?)
    }

    fn deserialize_i128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_i128(self.number(&"a whole number")?)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        if self.skip_word("null") { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let items = self.open(b'[', &visitor)?;
        visitor.visit_seq(items)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value> {
        let mut items = self.open(b'[', &visitor)?;
        let tuple = visitor.visit_seq(&mut items)?;
        items.close()?;
        Ok(tuple)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, length: usize, visitor: V) -> Result<V::Value> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_map(self.open(b'{', &"an object")?)
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value> {
        self.deserialize_map(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value> {
        visitor.visit_enum(VariantReader::open(self)?)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.delegate::<IgnoredAny>()?;
        visitor.visit_unit()
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_str(visitor)
    }

    fn deserialize_u8<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_u16<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_u32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_i8<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_i16<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_i32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    fn deserialize_i64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_u64(visitor)
    }

    serde::forward_to_deserialize_any! { bool f32 f64 char bytes byte_buf unit unit_struct }
}
