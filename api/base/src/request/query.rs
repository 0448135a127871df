//! Query strings. Each endpoint has a list of accepted parameters. An unknown one is rejected with
//! the name of the most similar valid one, because a filter that is silently ignored would return
//! the wrong data.

use std::{borrow::Cow, time::Duration};

use agora_actors::conditions::edit_distance;
use agora_domain::{ErrorText, people::Actor, sku::LocationId};

use crate::{
    request::headers::duration,
    response::problem::{ApiResult, Code, FieldError, Problem},
};

/// Default number of items on a page.
pub const LIMIT_DEFAULT: usize = 50;
/// Maximum number of items on a page.
pub const LIMIT_MAX: usize = 200;
/// Maximum length of a search text.
pub const SEARCH_CHARS_MAX: usize = 200;
/// Maximum number of values in one parameter.
pub const LIST_VALUES_MAX: usize = 200;
/// Maximum duration of a long poll.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// Maximum number of parameters in a query string.
const PARAMETERS_MAX: usize = 64;
/// Maximum length of a value in a summary. Each has its own limit, so that a long one hides no other.
const SUMMARY_VALUE_CHARS_MAX: usize = 100;

/// The parameters of a query string. Each name occurs at most once.
#[derive(Debug, Default)]
pub struct Query<'a> {
    pairs: Vec<(Cow<'a, str>, Cow<'a, str>)>,
}

impl<'a> Query<'a> {
    /// Parses a query string that may contain the `allowed` names.
    ///
    /// # Errors
    /// 400 for an unknown or repeated name, for too many parameters, and for invalid UTF-8.
    pub fn parse(text: Option<&'a str>, allowed: &[&'static str]) -> ApiResult<Self> {
        let mut query = Self::default();
        let Some(text) = text.filter(|text| !text.is_empty()) else { return Ok(query) };
        for pair in text.split('&').filter(|pair| !pair.is_empty()) {
            if query.pairs.len() >= PARAMETERS_MAX {
                let message = ErrorText::new("at most {max} query parameters are allowed").with("max", PARAMETERS_MAX);
                return Err(Problem::invalid(FieldError::parameter("", "TOO_MANY", message)));
            }
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let (Some(name), Some(value)) = (decode(name), decode(value)) else {
                let message = "the query string is not UTF-8 after percent decoding";
                return Err(Problem::invalid(FieldError::parameter("", "INVALID", message)));
            };
            if !allowed.contains(&&*name) {
                return Err(unknown(&name, allowed));
            }
            if query.get(&name).is_some() {
                let message = ErrorText::new("query parameter {name} occurs more than once").with("name", &name);
                return Err(Problem::invalid(FieldError::parameter(name.into_owned(), "DUPLICATE", message)));
            }
            query.pairs.push((name, value));
        }
        Ok(query)
    }

    /// Parses the query string of a health probe. Load balancers and monitors add parameters of
    /// their own, and a rejected probe would take a healthy node out of service, so unknown
    /// parameters are ignored.
    pub fn of_probe(text: Option<&'a str>, allowed: &[&'static str]) -> Self {
        let pairs = text.unwrap_or_default().split('&').take(PARAMETERS_MAX).filter_map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = decode(name).filter(|name| allowed.contains(&&**name))?;
            Some((name, decode(value)?))
        });
        Self { pairs: pairs.collect() }
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.pairs.iter().find(|(known, _)| known == name).map(|(_, value)| &**value)
    }

    /// Returns all values of a name, which [`Self::of_probe`] allows to be repeated.
    pub fn all(&self, name: &str) -> Vec<&str> {
        self.pairs.iter().filter(|(known, _)| known == name).map(|(_, value)| &**value).collect()
    }

    /// Returns the decoded parameters for a record, without the value of `hidden` and the ends of long ones.
    pub(crate) fn summary(&self, hidden: &str) -> String {
        let pairs = self.pairs.iter().map(|(name, value)| {
            let chars_max = if name == hidden { 0 } else { SUMMARY_VALUE_CHARS_MAX };
            let shown: String = value.chars().take(chars_max).collect();
            format!("{name}={shown}{}", if shown.len() < value.len() { "…" } else { "" })
        });
        pairs.collect::<Vec<_>>().join("&")
    }

    /// Returns the value of a parameter for which an empty value means the same as none, because
    /// forms send their empty fields.
    pub fn given(&self, name: &str) -> Option<&str> {
        self.get(name).filter(|value| !value.trim().is_empty())
    }

    /// Returns the name under which a parameter with two names was sent.
    ///
    /// # Errors
    /// 400 if the two have different values.
    pub fn name_among(&self, name: &'static str, other: &'static str) -> ApiResult<&'static str> {
        match (self.given(name), self.given(other)) {
            (Some(value), Some(other_value)) if value != other_value => {
                let message =
                    ErrorText::new("{name} differs from {other}, which means the same: send only one of them")
                        .with("name", name)
                        .with("other", other);
                Err(Problem::invalid(FieldError::parameter(name, "INVALID", message)))
            }
            (None, Some(_)) => Ok(other),
            (Some(_), _) | (None, None) => Ok(name),
        }
    }

    /// Parses the value of a parameter like [`Self::read`], except that an empty one counts as
    /// missing.
    ///
    /// # Errors
    /// 400 with the name of the parameter and a description of valid values.
    pub fn read_given<T>(
        &self,
        name: &'static str,
        must_be: impl Into<ErrorText>,
        read: impl FnOnce(&str) -> Option<T>,
    ) -> ApiResult<Option<T>> {
        if self.given(name).is_some() { self.read(name, must_be, read) } else { Ok(None) }
    }

    /// Returns the parameter `sort` as the value that belongs to its name in `sortings`. The first one
    /// is the default.
    ///
    /// # Errors
    /// 400 for another name.
    pub fn read_sorting<T: Copy, const N: usize>(&self, sortings: [(&str, T); N]) -> ApiResult<T> {
        let names = sortings.map(|(name, _)| name);
        let sorting = self.read_given("sort", one_of(&names), |text| {
            sortings.iter().find(|(name, _)| *name == text).map(|(_, sorting)| *sorting)
        })?;
        Ok(sorting.unwrap_or(sortings[0].1))
    }

    /// Returns whether a parameter restricts a list to `selected`. A missing one does not.
    ///
    /// # Errors
    /// 400 for a value other than `1`, `0`, `true` and `false`.
    pub fn read_switch(&self, name: &'static str, selected: &str) -> ApiResult<bool> {
        let is_on = self.read_given(
            name,
            ErrorText::new("1 for {selected}, or 0 for all").with("selected", selected),
            |text| match text {
                "1" | "true" => Some(true),
                "0" | "false" => Some(false),
                _ => None,
            },
        )?;
        Ok(is_on.unwrap_or(false))
    }

    /// # Errors
    /// 400 if `location_id` is not the id of a location.
    pub fn location(&self) -> ApiResult<Option<LocationId>> {
        self.read_given("location_id", "default, or a location id such as loc_01…", |text| text.parse().ok())
    }

    /// # Errors
    /// 400 if `actor` names no actor.
    pub fn actor(&self) -> ApiResult<Option<Actor>> {
        let must_be = "an id such as stf_01…, key_01… or acc_01…, or one of shop, guest, provider, timer";
        self.read_given("actor", must_be, |text| text.trim().parse().ok())
    }

    /// Parses a comma-separated list. An empty one counts as missing.
    ///
    /// # Errors
    /// 400 if one of the values cannot be parsed, or if there are more than [`LIST_VALUES_MAX`].
    pub fn read_list<T>(
        &self,
        name: &'static str,
        must_be: impl Into<ErrorText>,
        mut read: impl FnMut(&str) -> Option<T>,
    ) -> ApiResult<Vec<T>> {
        let values = self.read_given(name, must_be, |text| {
            let values: Option<Vec<T>> =
                text.split(',').map(str::trim).filter(|value| !value.is_empty()).map(&mut read).collect();
            values.filter(|values| values.len() <= LIST_VALUES_MAX)
        })?;
        Ok(values.unwrap_or_default())
    }

    /// Returns the choice whose `text` is the value of a parameter. An empty one counts as missing.
    ///
    /// # Errors
    /// 400 with all choices.
    pub fn read_choice<T: Copy>(
        &self,
        name: &'static str,
        choices: &[T],
        text: fn(T) -> &'static str,
    ) -> ApiResult<Option<T>> {
        let texts: Vec<_> = choices.iter().copied().map(text).collect();
        self.read_given(name, one_of(&texts), |given| choices.iter().copied().find(|choice| text(*choice) == given))
    }

    /// Returns the choices whose `text` is in a comma-separated list.
    ///
    /// # Errors
    /// 400 with all choices.
    pub fn read_choices<T: Copy>(
        &self,
        name: &'static str,
        choices: &[T],
        text: fn(T) -> &'static str,
    ) -> ApiResult<Vec<T>> {
        let texts: Vec<_> = choices.iter().copied().map(text).collect();
        self.read_list(name, ErrorText::new("a list of {what}").with("what", texts.join(", ")), |given| {
            choices.iter().copied().find(|choice| text(*choice) == given)
        })
    }

    /// Parses the value of a parameter. `None` if the parameter is missing.
    ///
    /// # Errors
    /// 400 with the name of the parameter and a description of valid values.
    pub fn read<T>(
        &self,
        name: &'static str,
        must_be: impl Into<ErrorText>,
        read: impl FnOnce(&str) -> Option<T>,
    ) -> ApiResult<Option<T>> {
        let Some(text) = self.get(name) else { return Ok(None) };
        read(text).map(Some).ok_or_else(|| Self::invalid(name, must_be.into()))
    }

    /// The name is part of the key, so that each parameter can have its own sentence for merchants.
    fn invalid(name: &'static str, must_be: ErrorText) -> Box<Problem> {
        let message = ErrorText::new(name).followed_by(" must be ").followed_by(must_be);
        Problem::invalid(FieldError::parameter(name, "INVALID", message))
    }

    /// Returns the parameter `q`, a search text.
    ///
    /// # Errors
    /// 400 if it is longer than [`SEARCH_CHARS_MAX`].
    pub fn search_text(&self) -> ApiResult<Option<String>> {
        self.read_given("q", ErrorText::new("at most {max} characters long").with("max", SEARCH_CHARS_MAX), |text| {
            (text.chars().count() <= SEARCH_CHARS_MAX).then(|| text.to_owned())
        })
    }

    /// Returns the parameter `wait`, the duration of a long poll.
    ///
    /// # Errors
    /// 400 if it is not a duration of at most 30 seconds.
    pub fn wait(&self) -> ApiResult<Option<Duration>> {
        self.read("wait", "a duration of at most 30s", |text| duration(text).filter(|wait| *wait <= WAIT_MAX))
    }

    /// Returns the parameter `limit`, the number of items on a page.
    ///
    /// # Errors
    /// 400 if it is not a whole number from 1 to [`LIMIT_MAX`].
    pub fn limit(&self) -> ApiResult<usize> {
        let must_be = ErrorText::new("a whole number from 1 to {max}").with("max", LIMIT_MAX);
        let limit =
            self.read("limit", must_be, |text| text.parse().ok().filter(|limit| (1..=LIMIT_MAX).contains(limit)))?;
        Ok(limit.unwrap_or(LIMIT_DEFAULT))
    }
}

fn one_of(choices: &[&str]) -> ErrorText {
    ErrorText::new("{choices}").with("choices", format_args!("one of {}", choices.join(", ")))
}

fn unknown(name: &str, allowed: &[&'static str]) -> Box<Problem> {
    let shown: String = name.chars().take(60).collect();
    let nearest = allowed.iter().min_by_key(|known| edit_distance(&shown, known));
    let message = match nearest {
        Some(nearest) => ErrorText::new("unknown query parameter {name}: the most similar valid one is {nearest}")
            .with("name", &shown)
            .with("nearest", nearest),
        None => ErrorText::new("unknown query parameter {name}: this endpoint has none").with("name", &shown),
    };
    Problem::of_errors(Code::UnknownParameter, vec![FieldError::parameter(shown, "UNKNOWN_PARAMETER", message)])
}

/// Decodes percent escapes, and `+` as a space. `None` for invalid UTF-8 or an invalid escape.
fn decode(text: &str) -> Option<Cow<'_, str>> {
    if !text.bytes().any(|byte| matches!(byte, b'%' | b'+')) {
        return Some(Cow::Borrowed(text));
    }
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        bytes.push(match byte {
            b'+' => b' ',
            b'%' => hex(rest.next()?)? << 4 | hex(rest.next()?)?,
            other => other,
        });
    }
    String::from_utf8(bytes).ok().map(Cow::Owned)
}

fn hex(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).and_then(|digit| u8::try_from(digit).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALLOWED: &[&str] = &["limit", "cursor", "status", "user_id"];

    #[test]
    fn an_unknown_parameter_is_answered_with_the_nearest_one() {
        for (text, nearest) in
            [("limt=5", "limit"), ("state=X", "status"), ("userid=1", "user_id"), ("curser", "cursor")]
        {
            let problem = Query::parse(Some(text), ALLOWED).unwrap_err();
            assert_eq!(problem.code, Code::UnknownParameter, "{text}");
            assert!(problem.errors[0].message.to_string().ends_with(nearest), "{text}: {}", problem.errors[0].message);
        }
        assert_eq!(Query::parse(Some("a=1"), &[]).unwrap_err().code, Code::UnknownParameter);
    }

    #[test]
    fn a_probe_may_send_any_parameter() {
        let query = Query::of_probe(Some("a=1&limit&%ff&limit=2&&b=%"), ALLOWED);
        assert_eq!((query.get("limit"), query.get("a")), (Some(""), None));
        assert_eq!(Query::of_probe(None, ALLOWED).get("limit"), None);
    }

    #[test]
    fn values_are_decoded() {
        let query = Query::parse(Some("status=A%20B+C&cursor=%E5%85%83&limit"), ALLOWED).unwrap();
        assert_eq!(query.get("status"), Some("A B C"));
        assert_eq!(query.get("cursor"), Some("元"));
        assert_eq!(query.get("limit"), Some(""));
        assert_eq!(query.get("user_id"), None);
        assert!(Query::parse(Some(""), ALLOWED).unwrap().pairs.is_empty());
        assert!(Query::parse(Some("&&"), ALLOWED).unwrap().pairs.is_empty());
    }

    #[test]
    fn a_summary_hides_a_value_in_any_spelling_and_cuts_long_ones() {
        let text = format!("%71=Ada&&status={}&limit=%35", "%E5%85%83".repeat(101));
        let query = Query::parse(Some(&text), &["q", "status", "limit"]).unwrap();
        assert_eq!(query.summary("q"), format!("q=…&status={}…&limit=5", "元".repeat(100)));
    }

    #[test]
    fn sortings_and_switches_have_defaults() {
        let query = |text| Query::parse(Some(text), &["sort", "low"]).unwrap();
        let sorting = |text| query(text).read_sorting([("name", 1), ("-name", 2)]).map_err(|problem| problem.code);
        assert_eq!((sorting(""), sorting("sort="), sorting("sort=-name")), (Ok(1), Ok(1), Ok(2)));
        assert_eq!(sorting("sort=Name"), Err(Code::ValidationFailed));
        let switch = |text| query(text).read_switch("low", "scarce ones").map_err(|problem| problem.code);
        assert_eq!(
            (switch(""), switch("low=0"), switch("low=1"), switch("low=true")),
            (Ok(false), Ok(false), Ok(true), Ok(true))
        );
        assert_eq!(switch("low=yes"), Err(Code::ValidationFailed));
    }

    #[test]
    fn odd_bytes_and_repeats_are_refused() {
        let many = "limit=1&".repeat(100);
        for text in ["limit=%", "limit=%f", "limit=%zz", "limit=%ff", "%ff=1", "limit=1&limit=2", many.as_str()] {
            assert_eq!(Query::parse(Some(text), ALLOWED).unwrap_err().code, Code::ValidationFailed, "{text}");
        }
    }

    #[test]
    fn a_limit_is_1_to_200() {
        let limit = |text| Query::parse(Some(text), ALLOWED).unwrap().limit().map_err(|problem| problem.code);
        assert_eq!(limit("limit=1"), Ok(1));
        assert_eq!(limit("limit=200"), Ok(200));
        assert_eq!(limit("cursor=x"), Ok(LIMIT_DEFAULT));
        for bad in ["limit=0", "limit=201", "limit=-1", "limit=", "limit=1e2", "limit=99999999999999999999"] {
            assert_eq!(limit(bad), Err(Code::ValidationFailed), "{bad}");
        }
    }
}
