//! Request bodies: bounded in size, time and number, then deserialized directly into a type,
//! without a JSON tree in between.

use std::{fmt::Display, time::Duration};

use agora_domain::{
    ErrorText,
    json_error::{JsonError, JsonFault},
    json_reader::{JsonReader, from_json},
};
use bytes::{Bytes, BytesMut};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::response::problem::{ApiResult, Code, FieldError, Problem};

/// Maximum size of all bodies that are being received over all connections, in units of
/// [`PERMIT_BYTES`].
const PERMITS_MAX: usize = 4_096;
/// Unit of the budget, in bytes. A body of at most this size takes no permit, so that stalled uploads
/// reject no order. The number of connections limits their memory.
pub(crate) const PERMIT_BYTES: usize = 16 * 1_024;
/// Maximum number of characters of a client's text, such as an unknown key, that an error repeats.
const KEY_CHARS_SHOWN: usize = 80;
/// Maximum number of characters of a parser's message that an error repeats.
const MESSAGE_CHARS_SHOWN: usize = 300;

/// Limits the memory for all large bodies that are being received to 64 MiB.
pub struct BodyBudget(Semaphore);

impl Default for BodyBudget {
    fn default() -> Self {
        Self(Semaphore::new(PERMITS_MAX))
    }
}

impl BodyBudget {
    pub(crate) fn take(&self, bytes: usize) -> ApiResult<SemaphorePermit<'_>> {
        let permits = if bytes > PERMIT_BYTES { bytes.div_ceil(PERMIT_BYTES) } else { 0 };
        let permits = u32::try_from(permits.min(PERMITS_MAX)).unwrap_or(u32::MAX);
        self.0.try_acquire_many(permits).map_err(|_| {
            Problem::new(
                Code::Overloaded,
                "too many large bodies are being received: this request had no effect, repeat it",
            )
            .after(Duration::from_secs(1))
        })
    }
}

/// Receives a whole body.
///
/// # Errors
/// 413 for more than `bytes_max` bytes, 408 after `timeout`, 503 when too many large bodies arrive
/// at once, 400 when the connection breaks.
pub async fn receive(
    body: axum::body::Body,
    length: Option<u64>,
    bytes_max: usize,
    timeout: Duration,
    budget: &BodyBudget,
) -> ApiResult<Bytes> {
    let too_large = || Problem::new(Code::PayloadTooLarge, format!("the body must have at most {bytes_max} bytes"));
    let expected =
        usize::try_from(length.unwrap_or(0)).ok().filter(|length| *length <= bytes_max).ok_or_else(too_large)?;
    let receiving = async {
        let mut body = Limited::new(body, bytes_max);
        let mut permit = budget.take(expected)?;
        let mut whole = Bytes::new();
        while let Some(frame) = body.frame().await {
            let part = match frame {
                Ok(frame) => frame.into_data().unwrap_or_default(),
                Err(error) if error.is::<LengthLimitError>() => return Err(too_large()),
                Err(error) => {
                    return Err(malformed(ErrorText::new("the body is incomplete: {error}").with("error", error)));
                }
            };
            whole = joined(whole, part);
            // Without a declared length the body may grow up to the limit, so the whole limit is reserved.
            if whole.len() > PERMIT_BYTES && permit.num_permits() == 0 {
                permit = budget.take(bytes_max)?;
            }
        }
        Ok(whole)
    };

    match tokio::time::timeout(timeout, receiving).await {
        Err(_) => Err(Problem::new(
            Code::RequestTimeout,
            format!("the body did not arrive within {} ms: the request had no effect", timeout.as_millis()),
        )),
        Ok(received) => received,
    }
}

/// Appends in place. A body that arrives in one part is not copied.
fn joined(first: Bytes, second: Bytes) -> Bytes {
    if first.is_empty() {
        return second;
    }

    let mut both = BytesMut::from(first);
    both.extend_from_slice(&second);
    both.freeze()
}

/// The error for a compressed body.
pub fn compressed(compression: &str) -> Box<Problem> {
    let compression: String = compression.chars().take(KEY_CHARS_SHOWN).collect();
    let detail = format!("the body is compressed with {compression}: send it without compression");
    let mut problem = Problem::new(Code::UnsupportedMedia, detail);
    problem.accept_encoding = Some("identity");
    problem
}

/// Removes the byte-order mark that some editors and libraries put at the beginning of a text.
///
/// # Errors
/// 415 for a compressed body and for UTF-16, which can be recognised because JSON begins with
/// ASCII. Otherwise the client would only see a JSON syntax error at the first byte.
pub fn plain(bytes: Bytes) -> ApiResult<Bytes> {
    match *bytes {
        [0xef, 0xbb, 0xbf, ..] => Ok(bytes.slice(3..)),
        [0x1f, 0x8b, ..] => Err(compressed("gzip")),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => Err(compressed("zstd")),
        [0xfe, 0xff, ..] | [0xff, 0xfe, ..] | [0, 1..=0xff, ..] | [1..=0xff, 0, ..] => {
            Err(Problem::new(Code::UnsupportedMedia, "the body is UTF-16: send it as UTF-8"))
        }
        _ => Ok(bytes),
    }
}

/// Deserializes JSON into a type that may borrow from the bytes.
///
/// # Errors
/// 400 for malformed JSON, an unknown field or an invalid value, with a JSON pointer to it.
pub fn parse<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> ApiResult<T> {
    let mut reader = object_reader(bytes)?;
    reader.read().map_err(|error| explain(&reader, &error))
}

/// Every body is an object, also where its type would accept another value.
fn object_reader(bytes: &[u8]) -> ApiResult<JsonReader<'_>> {
    if bytes.is_empty() {
        return Err(malformed("a JSON body is required".into()));
    }

    let text = str::from_utf8(bytes).map_err(invalid_json)?;
    let mut reader = JsonReader::new(text);
    if !text.trim_ascii_start().starts_with('{') {
        reader.read::<Nothing>().map_err(|error| explain(&reader, &error))?;
    }
    Ok(reader)
}

/// Deserializes a body that may be omitted; an empty one is read as an empty object.
///
/// # Errors
/// The same as [`parse`].
pub fn parse_or_empty<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> ApiResult<T> {
    parse(if bytes.is_empty() { b"{}" } else { bytes })
}

/// Returns the fields of a body that is a JSON object and contains one of these texts. Other bodies
/// are not parsed.
pub fn fields_if_any(bytes: &[u8], quoted_names: &[&str]) -> Option<Map<String, Value>> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| quoted_names.iter().any(|name| text.contains(*name)))?;
    from_json(text).ok()
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Nothing {}

fn explain(reader: &JsonReader<'_>, error: &JsonError) -> Box<Problem> {
    let at: String = reader.error_path().map(pointer_step).collect();
    let words = ErrorText::verbatim(shown(&error.to_string()));

    Problem::invalid(match error.fault() {
        JsonFault::Syntax => return invalid_json(error),
        JsonFault::UnknownField { .. } => {
            return Problem::of_errors(Code::UnknownField, vec![FieldError::body(at, "UNKNOWN_FIELD", words)]);
        }
        JsonFault::MissingField(name) => {
            let message = ErrorText::new("missing field `{name}`").with("name", name);
            FieldError::body(format!("{at}/{name}"), "REQUIRED", message)
        }
        JsonFault::DuplicateField(name) => FieldError::body(format!("{at}/{name}"), "DUPLICATE", words),
        JsonFault::NumberOutOfRange => FieldError::body(at, "OUT_OF_RANGE", "number out of range"),
        JsonFault::WrongValue => FieldError::body(at, "WRONG_TYPE", words),
    })
}

fn invalid_json(error: impl Display) -> Box<Problem> {
    malformed(ErrorText::new("invalid JSON: {error}").with("error", error))
}

fn malformed(message: ErrorText) -> Box<Problem> {
    Problem::of_errors(Code::MalformedJson, vec![FieldError::body("", "MALFORMED_JSON", message)])
}

/// Shortens a parser's message, which may quote the client's own text at any length.
fn shown(message: &str) -> String {
    match message.char_indices().nth(MESSAGE_CHARS_SHOWN) {
        Some((end, _)) => format!("{}…", &message[..end]),
        None => message.to_owned(),
    }
}

/// Returns the part of a JSON pointer (RFC 6901) that selects a field. The name is the client's own
/// text of any length, so it is shortened.
pub fn pointer_step(name: &str) -> String {
    let shown: String = name.chars().take(KEY_CHARS_SHOWN).collect();
    format!("/{}", shown.replace('~', "~0").replace('/', "~1"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_in_another_encoding_is_recognised() {
        let utf16 = |text: &str, encode: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(encode).collect::<Vec<u8>>();
        for (bytes, cause) in [
            (utf16("{\"a\":1}", u16::to_le_bytes), "UTF-16"),
            (utf16("{\"a\":1}", u16::to_be_bytes), "UTF-16"),
            (utf16("\u{feff}{\"a\":1}", u16::to_le_bytes), "UTF-16"),
            (utf16("\u{feff}{\"a\":1}", u16::to_be_bytes), "UTF-16"),
            (vec![0x1f, 0x8b, 0x08, 0x00], "gzip"),
            (vec![0x28, 0xb5, 0x2f, 0xfd, 0x04], "zstd"),
        ] {
            let problem = plain(bytes.clone().into()).unwrap_err();
            assert_eq!(problem.code, Code::UnsupportedMedia, "{bytes:?}");
            assert!(problem.detail.contains(cause), "{bytes:?}: {}", problem.detail);
        }
        for (bytes, expected) in
            [("\u{feff}{}", "{}"), ("\u{feff}", ""), ("{}", "{}"), ("", ""), ("\0", "\0"), ("3", "3")]
        {
            let text = plain(Bytes::from_static(bytes.as_bytes())).map_err(|problem| problem.code);
            assert_eq!(text, Ok(Bytes::from_static(expected.as_bytes())), "{bytes:?}");
        }
    }
}
