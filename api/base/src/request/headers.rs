//! Request headers. Each is parsed once into a type that only has valid values, or rejected with an
//! error that names the header.

use std::time::Duration;

use agora_actors::Consistency;
use agora_domain::ErrorText;
use http::{
    HeaderMap, HeaderName, HeaderValue, Method,
    header::{CONTENT_ENCODING, CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH},
};

use crate::response::problem::{ApiResult, Code, FieldError, Problem};

/// Maximum length of an idempotency key, in characters.
pub const KEY_CHARS_MAX: usize = 255;
/// Maximum staleness that a bounded read may request, in milliseconds. Reads that accept older rows
/// can use `local`.
pub const STALENESS_MS_MAX: u64 = 3_600_000;

/// Returns the idempotency key of a write, from `Idempotency-Key` or `X-Idempotency-Key`.
///
/// # Errors
/// 400 when the key is missing or invalid, or when there are two different ones.
pub fn idempotency_key(headers: &HeaderMap) -> ApiResult<&str> {
    const NAMES: [&str; 2] = ["idempotency-key", "x-idempotency-key"];
    let invalid = |message: &'static str| {
        let error = FieldError::header("Idempotency-Key", "INVALID", message);
        Problem::of_errors(Code::IdempotencyKeyInvalid, vec![error])
    };
    let mut values = NAMES.iter().flat_map(|name| headers.get_all(*name));
    let Some(key) = values.next() else {
        let error = FieldError::header(
            "Idempotency-Key",
            "REQUIRED",
            "every write requires an Idempotency-Key header of 1 to 255 printable ASCII characters, such as a UUID",
        );
        return Err(Problem::of_errors(Code::IdempotencyKeyMissing, vec![error]));
    };
    if values.any(|other| other != key) {
        return Err(invalid("several idempotency keys were sent, and they differ: send only one"));
    }
    let is_printable = key.as_bytes().iter().all(|byte| (0x20..0x7f).contains(byte));
    let is_short = (1..=KEY_CHARS_MAX).contains(&key.len());
    match key.to_str() {
        Ok(text) if is_printable && is_short && !text.trim().is_empty() => Ok(text),
        _ => Err(invalid("an idempotency key must have 1 to 255 printable ASCII characters")),
    }
}

/// The versions for which `If-Match` allows a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expected {
    /// One version, or [`NO_VERSION`].
    Version(u64),
    /// Any of several versions, in ascending order.
    OneOf(Vec<u64>),
    /// Any version: `*`.
    Any,
}

/// A version that no resource has, because versions start at 1.
pub const NO_VERSION: u64 = 0;

impl Expected {
    /// Represents the header in the fingerprint of a request. It must not depend on the current
    /// version, because a retry may find a newer one. A single version represents itself.
    pub fn fingerprint(&self) -> u64 {
        match self {
            Self::Version(version) => *version,
            Self::OneOf(versions) => {
                let mut hasher = blake3::Hasher::new();
                for version in versions {
                    hasher.update(&version.to_be_bytes());
                }
                let hash = hasher.finalize();
                // The highest bit is set, so that a list never has the fingerprint of a version.
                hash.as_bytes()[..8].iter().fold(0_u64, |sum, byte| sum << 8 | u64::from(*byte)) | 1 << 63
            }
            Self::Any => u64::MAX,
        }
    }

    /// Returns the version that the shop must compare with: `current` if the header allows it,
    /// otherwise a version that does not match.
    pub fn choose(&self, current: u64) -> u64 {
        match self {
            Self::Version(version) => *version,
            Self::OneOf(versions) if versions.contains(&current) => current,
            Self::OneOf(versions) => versions.last().copied().unwrap_or(NO_VERSION),
            Self::Any => current,
        }
    }
}

/// Parses `If-Match`.
///
/// Weak tags and tags with the name of a compression are accepted, although RFC 9110 requires a
/// strong comparison: proxies that compress a response change its tag, but not the version that it
/// names.
///
/// # Errors
/// 428 when it is missing, 400 when it is not a list of entity tags.
pub fn if_match(headers: &HeaderMap) -> ApiResult<Expected> {
    if !headers.contains_key(IF_MATCH) {
        return Err(Problem::new(
            Code::PreconditionRequired,
            "read the resource and send its ETag in If-Match, such as If-Match: \"v42\"",
        ));
    }
    let tags = entity_tags(headers, IF_MATCH).ok_or_else(|| {
        let message = "If-Match must be * or a list of ETags in quotes, such as \"v42\"";
        Problem::invalid(FieldError::header("If-Match", "INVALID", message))
    })?;
    let EntityTags::List(tags) = tags else { return Ok(Expected::Any) };
    let mut versions: Vec<u64> = tags.into_iter().filter_map(version_of).collect();
    versions.sort_unstable();
    versions.dedup();
    Ok(match versions.as_slice() {
        [] => Expected::Version(NO_VERSION),
        [only] => Expected::Version(*only),
        _ => Expected::OneOf(versions),
    })
}

/// The value of `If-Match` or `If-None-Match`.
enum EntityTags<'a> {
    /// `*`.
    Any,
    /// At least one tag, without its quotes. Their number is limited by the maximum size of a
    /// request's head.
    List(Vec<&'a [u8]>),
}

/// Parses entity tags (RFC 9110, section 8.8.3). `None` if the header contains anything else.
fn entity_tags(headers: &HeaderMap, name: HeaderName) -> Option<EntityTags<'_>> {
    let mut tags = Vec::new();
    for value in headers.get_all(name) {
        let mut rest = value.as_bytes().trim_ascii();
        if rest == b"*" && tags.is_empty() {
            return Some(EntityTags::Any);
        }
        while !rest.is_empty() {
            let (tag, next) = entity_tag(rest)?;
            tags.push(tag);
            rest = next;
        }
    }
    (!tags.is_empty()).then_some(EntityTags::List(tags))
}

/// Returns the first tag of a list, and the rest of the list after the comma.
fn entity_tag(list: &[u8]) -> Option<(&[u8], &[u8])> {
    let quoted = list.strip_prefix(b"W/").unwrap_or(list).strip_prefix(b"\"")?;
    let (tag, rest) = quoted.split_at(quoted.iter().position(|byte| *byte == b'"')?);
    let is_plain = tag.iter().all(|byte| *byte > 0x20 && *byte != 0x7f);
    let rest = rest[1..].trim_ascii_start();
    let next = if rest.is_empty() { rest } else { rest.strip_prefix(b",")?.trim_ascii_start() };
    is_plain.then_some((tag, next))
}

/// Returns the version that a tag names, and that of its annotation or 0: `v42` or `v42+3`, followed
/// by `-gzip` if a proxy has compressed the response.
fn versions_of(tag: &[u8]) -> Option<(u64, u64)> {
    const COMPRESSIONS: [&str; 4] = ["gzip", "br", "zstd", "deflate"];
    let (version, rest) = leading_number(std::str::from_utf8(tag).ok()?.strip_prefix('v')?)?;
    let (annotation, suffix) = rest.strip_prefix('+').map_or(Some((0, rest)), leading_number)?;
    let compression = suffix.trim_start_matches(['-', ';']);
    let is_compressed = compression.len() < suffix.len() && COMPRESSIONS.contains(&compression);
    (suffix.is_empty() || is_compressed).then_some((version, annotation))
}

fn version_of(tag: &[u8]) -> Option<u64> {
    versions_of(tag).map(|(version, _)| version)
}

fn leading_number(text: &str) -> Option<(u64, &str)> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    Some((digits.parse().ok()?, rest))
}

/// Whether `If-None-Match` names the version that would be sent.
pub fn has_already(headers: &HeaderMap, version: u64) -> bool {
    has_tag(headers, |tag| version_of(tag) == Some(version))
}

/// Whether `If-None-Match` names both the version and that of the annotation.
pub(crate) fn has_annotated(headers: &HeaderMap, version: u64, annotation: u64) -> bool {
    has_tag(headers, |tag| versions_of(tag) == Some((version, annotation)))
}

fn has_tag(headers: &HeaderMap, is_current: impl Fn(&[u8]) -> bool) -> bool {
    match entity_tags(headers, IF_NONE_MATCH) {
        Some(EntityTags::Any) => true,
        Some(EntityTags::List(tags)) => tags.into_iter().any(is_current),
        None => false,
    }
}

/// The entity tag of a version, such as `"v42"`, or `"v42+3"` with the version of an annotation.
pub fn etag(version: u64, annotation: u64) -> HeaderValue {
    let tag = if annotation == 0 { format!("\"v{version}\"") } else { format!("\"v{version}+{annotation}\"") };
    HeaderValue::try_from(tag).unwrap_or(HeaderValue::from_static("\"v0\""))
}

/// The kind of a read, which determines its default freshness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reading {
    /// One resource by id: linearizable.
    One,
    /// A list or a report: at most two seconds old.
    Many,
}

const LIST_STALENESS: Duration = Duration::from_secs(2);

/// The freshness that a read requires.
#[derive(Clone, Copy, Debug)]
pub struct Freshness {
    /// From the headers `Consistency` and `Max-Staleness`.
    pub consistency: Consistency,
    /// From the header `Min-Index`.
    pub min_index: Option<u64>,
}

/// Parses `Consistency`, `Max-Staleness` and `Min-Index`.
///
/// # Errors
/// 400 for an invalid value, and for `Max-Staleness` together with a consistency other than
/// `bounded`.
pub fn freshness(headers: &HeaderMap, reading: Reading) -> ApiResult<Freshness> {
    let mut errors = Vec::new();
    let max_staleness = text(headers, "max-staleness").map(|given| {
        given.and_then(duration).filter(|bound| bound.as_millis() <= u128::from(STALENESS_MS_MAX)).unwrap_or_else(
            || {
                errors.push(FieldError::header(
                    "Max-Staleness",
                    "INVALID",
                    "Max-Staleness must be a duration of at most 1h, such as 500ms or 2s",
                ));
                LIST_STALENESS
            },
        )
    });
    let bounded = Consistency::Bounded { max_staleness: max_staleness.unwrap_or(LIST_STALENESS) };
    let consistency = match (text(headers, "consistency"), reading) {
        (None, Reading::One) if max_staleness.is_none() => Consistency::Linearizable,
        (None, _) => bounded,
        (Some(Some(given)), _) => match given.to_ascii_lowercase().as_str() {
            "bounded" => bounded,
            exact @ ("linearizable" | "leader" | "local") => {
                if max_staleness.is_some() {
                    errors.push(FieldError::header(
                        "Max-Staleness",
                        "INVALID",
                        ErrorText::new("Max-Staleness requires Consistency: bounded, not {exact}").with("exact", exact),
                    ));
                }
                match exact {
                    "linearizable" => Consistency::Linearizable,
                    "leader" => Consistency::Leader,
                    _ => Consistency::Local,
                }
            }
            _ => {
                errors.push(no_consistency());
                bounded
            }
        },
        (Some(None), _) => {
            errors.push(no_consistency());
            bounded
        }
    };
    let min_index = text(headers, "min-index").and_then(|given| {
        let index = given.and_then(|text| text.parse().ok());
        if index.is_none() {
            errors.push(FieldError::header("Min-Index", "INVALID", "Min-Index must be a log index, such as 120331"));
        }
        index
    });
    if errors.is_empty() { Ok(Freshness { consistency, min_index }) } else { Err(Problem::invalid_all(errors)) }
}

fn no_consistency() -> FieldError {
    FieldError::header("Consistency", "INVALID", "Consistency must be linearizable, leader, bounded or local")
}

/// Returns `None` if the header is missing, and `Some(None)` if it is repeated or not text.
fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<Option<&'a str>> {
    let mut values = headers.get_all(name).iter();
    let value = values.next()?;
    Some(if values.next().is_some() { None } else { value.to_str().ok().map(str::trim) })
}

/// Parses a duration such as `500ms`, `30s`, `15m` or `1h`. A number without a unit is in seconds.
pub fn duration(text: &str) -> Option<Duration> {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let (number, unit) = text.split_at(digits);
    let number: u64 = number.parse().ok()?;
    let unit_ms = match unit {
        "ms" => 1,
        "" | "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        _ => return None,
    };
    number.checked_mul(unit_ms).map(Duration::from_millis)
}

/// Returns the trace id of a valid W3C `traceparent`.
pub fn trace_parent(headers: &HeaderMap) -> Option<u128> {
    let text = headers.get("traceparent")?.to_str().ok()?;
    let mut parts = text.split('-');
    let (version, trace, span) = (parts.next()?, parts.next()?, parts.next()?);
    let is_hex = |text: &str, chars: usize| {
        text.len() == chars && text.bytes().all(|byte| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte))
    };
    if !is_hex(version, 2) || version == "ff" || !is_hex(trace, 32) || !is_hex(span, 16) {
        return None;
    }
    u128::from_str_radix(trace, 16).ok().filter(|trace| *trace != 0)
}

/// Returns the caller's span id if a valid `traceparent` has the flag *sampled*.
pub fn sampled_parent(headers: &HeaderMap) -> Option<u64> {
    trace_parent(headers)?;
    let mut parts = headers.get("traceparent")?.to_str().ok()?.split('-').skip(2);
    let (span, flags) = (u64::from_str_radix(parts.next()?, 16).ok()?, u8::from_str_radix(parts.next()?, 16).ok()?);
    (flags & 1 == 1).then_some(span)
}

/// Whether the body is declared as JSON. For `PATCH` it may also be a JSON merge patch (RFC 7396),
/// because that is how patches are applied.
pub fn is_json(headers: &HeaderMap, method: &Method) -> bool {
    let Some(text) = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()) else { return false };
    let essence = text.split(';').next().unwrap_or_default().trim();
    essence.eq_ignore_ascii_case("application/json")
        || method == Method::PATCH && essence.eq_ignore_ascii_case("application/merge-patch+json")
}

/// Returns the declared compression of the body, such as `gzip`.
pub fn compression(headers: &HeaderMap) -> Option<&str> {
    let values = headers.get_all(CONTENT_ENCODING).iter();
    let mut codings = values.flat_map(|value| value.to_str().unwrap_or("unknown").split(',')).map(str::trim);
    // Some clients send the character set in this header.
    let is_plain = |coding: &str| ["", "identity", "utf-8"].iter().any(|plain| coding.eq_ignore_ascii_case(plain));
    codings.find(|coding| !is_plain(coding))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.append(*name, HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        headers
    }

    #[test]
    fn a_write_has_one_printable_key() {
        let long = "k".repeat(256);
        let most = "k".repeat(255);
        for (pairs, expected) in [
            (&[("idempotency-key", "a b")][..], Ok("a b")),
            (&[("x-idempotency-key", most.as_str())], Ok(most.as_str())),
            (&[("idempotency-key", "a"), ("x-idempotency-key", "a")], Ok("a")),
            (&[], Err(Code::IdempotencyKeyMissing)),
            (&[("idempotency-key", "a"), ("x-idempotency-key", "b")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", "a"), ("idempotency-key", "b")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", "")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", " ")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", "a\tb")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", "键")], Err(Code::IdempotencyKeyInvalid)),
            (&[("idempotency-key", long.as_str())], Err(Code::IdempotencyKeyInvalid)),
        ] {
            let headers = headers(pairs);
            assert_eq!(idempotency_key(&headers).map_err(|problem| problem.code), expected, "{pairs:?}");
        }
    }

    #[test]
    fn if_match_takes_what_proxies_make_of_a_tag() {
        for (value, expected) in [
            (Some("\"v42\""), Ok(Expected::Version(42))),
            (Some("W/\"v42\""), Ok(Expected::Version(42))),
            (Some("\"v42-gzip\""), Ok(Expected::Version(42))),
            (Some("W/\"v42--br\""), Ok(Expected::Version(42))),
            (Some("\"v42\", W/\"v42\" , \"v42;zstd\""), Ok(Expected::Version(42))),
            (Some("\"v7\",\"a,b\", \"v2\""), Ok(Expected::OneOf(vec![2, 7]))),
            (Some("*"), Ok(Expected::Any)),
            (Some("W/\"v42+3-gzip\""), Ok(Expected::Version(42))),
            // Valid tags that name no version.
            (Some("\"v0\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"42\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"v+1\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"v1-\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"v1gzip\""), Ok(Expected::Version(NO_VERSION))),
            (Some("\"v99999999999999999999\""), Ok(Expected::Version(NO_VERSION))),
            // Invalid or missing tags.
            (None, Err(Code::PreconditionRequired)),
            (Some(""), Err(Code::ValidationFailed)),
            (Some("v42"), Err(Code::ValidationFailed)),
            (Some("\"v42"), Err(Code::ValidationFailed)),
            (Some("\"v 42\""), Err(Code::ValidationFailed)),
            (Some("\"v42\" \"v43\""), Err(Code::ValidationFailed)),
            (Some("\"v42\", *"), Err(Code::ValidationFailed)),
        ] {
            let headers = value.map_or_else(HeaderMap::new, |value| headers(&[("if-match", value)]));
            assert_eq!(if_match(&headers).map_err(|problem| problem.code), expected, "{value:?}");
        }
        let two = headers(&[("if-match", "\"v1\""), ("if-match", "\"v2\"")]);
        assert_eq!(if_match(&two).map_err(|problem| problem.code), Ok(Expected::OneOf(vec![1, 2])));
    }

    #[test]
    fn the_current_version_is_chosen_where_it_is_allowed() {
        let several = Expected::OneOf(vec![2, 7]);
        assert_eq!([several.choose(2), several.choose(7), several.choose(3)], [2, 7, 7]);
        assert_eq!((Expected::Any.choose(3), Expected::Version(2).choose(3)), (3, 2));
        // A retry with the same header has the same fingerprint, and no other header has it.
        let fingerprints =
            [Expected::Version(2), Expected::OneOf(vec![2, 3]), several, Expected::Any].map(|expected| {
                assert_eq!(expected.fingerprint(), expected.clone().fingerprint());
                expected.fingerprint()
            });
        assert_eq!(fingerprints[0], 2);
        assert_eq!(std::collections::BTreeSet::from(fingerprints).len(), 4);
    }

    #[test]
    fn if_none_match_takes_lists_weak_tags_and_the_star() {
        for (value, expected) in
            [("\"v3\"", true), ("W/\"v3-gzip\"", true), ("\"v2\", \"v3\"", true), ("*", true), ("\"v4\"", false)]
        {
            assert_eq!(has_already(&headers(&[("if-none-match", value)]), 3), expected, "{value}");
        }
    }

    #[test]
    fn one_thing_is_read_linearizable_and_a_list_at_most_two_seconds_old() {
        let read = |pairs: &[(&'static str, &str)], reading| {
            freshness(&headers(pairs), reading)
                .map(|fresh| (format!("{:?}", fresh.consistency), fresh.min_index))
                .map_err(|problem| problem.code)
        };
        let ok = |text: &str, min| Ok((text.to_owned(), min));
        assert_eq!(read(&[], Reading::One), ok("Linearizable", None));
        assert_eq!(read(&[], Reading::Many), ok("Bounded { max_staleness: 2s }", None));
        assert_eq!(read(&[("max-staleness", "500ms")], Reading::One), ok("Bounded { max_staleness: 500ms }", None));
        assert_eq!(read(&[("consistency", "Leader"), ("min-index", "7")], Reading::Many), ok("Leader", Some(7)));
        assert_eq!(read(&[("consistency", "local")], Reading::One), ok("Local", None));
        for bad in [
            &[("consistency", "eventual")][..],
            &[("consistency", "local"), ("consistency", "local")],
            &[("consistency", "local"), ("max-staleness", "1s")],
            &[("max-staleness", "-1s")],
            &[("max-staleness", "2h")],
            &[("max-staleness", "99999999999999999999s")],
            &[("min-index", "-1")],
            &[("min-index", "many")],
        ] {
            assert_eq!(read(bad, Reading::One), Err(Code::ValidationFailed), "{bad:?}");
        }
    }

    #[test]
    fn a_broken_traceparent_is_no_traceparent() {
        let good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        assert_eq!(trace_parent(&headers(&[("traceparent", good)])), Some(0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736));
        for bad in [
            "",
            "00",
            "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
            "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
            "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
            "00-4bf9-00f067aa0ba902b7-01",
            "00-4bf92f3577b34da6a3ce929d0e0e47元-00f067aa0ba902b7-01",
        ] {
            assert_eq!(trace_parent(&headers(&[("traceparent", bad)])), None, "{bad}");
        }
    }

    #[test]
    fn only_the_lowest_flag_of_a_traceparent_means_sampled() {
        for (flags, span) in [("-01", Some(7)), ("-03", Some(7)), ("-00", None), ("-02", None), ("", None)] {
            let text = format!("00-{:032x}-{:016x}{flags}", 1, 7);
            assert_eq!(sampled_parent(&headers(&[("traceparent", &text)])), span, "{text}");
        }
    }

    #[test]
    fn only_json_is_json() {
        for (value, is_body, is_patch) in [
            ("application/json", true, true),
            ("Application/JSON; charset=utf-8", true, true),
            ("application/merge-patch+json", false, true),
            ("application/json-patch+json", false, false),
            ("application/jsonp", false, false),
            ("text/plain", false, false),
            ("", false, false),
        ] {
            let headers = headers(&[("content-type", value)]);
            assert_eq!([is_json(&headers, &Method::POST), is_json(&headers, &Method::PATCH)], [is_body, is_patch]);
        }
    }

    #[test]
    fn a_compressed_body_is_recognised_by_its_header() {
        for (value, expected) in [
            ("", None),
            ("identity", None),
            ("gzip", Some("gzip")),
            ("Identity, br", Some("br")),
            ("元", Some("unknown")),
        ] {
            assert_eq!(compression(&headers(&[("content-encoding", value)])), expected, "{value}");
        }
    }
}
