//! The types of fields in request bodies. Each states a limit once, for its check and its schema.
//!
//! Parsing accepts any value of the right JSON type. [`Unchecked::check`] then returns the valid value or
//! notes an error, so a request gets all its errors at once.

use std::{fmt, marker::PhantomData};

pub use agora_domain::check::Unchecked;
use agora_domain::{
    Currency, ErrorText, OrderId,
    command::TEXT_CHARS_MAX,
    id::{ID_PATTERN, PrefixedId},
    markdown,
    media::PictureHash,
    order::PaymentMethod,
    people::{EMAIL_CHARS_MAX, email_key},
    time::{TimeSpan, Timestamp},
    typed::{is_possible_email, with_ascii_domain},
};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

use super::{
    check::{Check, PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN, check_whole},
    fields::Whole,
};
use crate::{
    components::ReferenceTo,
    response::time::{time_span, time_zone_name, timestamp},
};

/// A field that may be missing. It may be null only if `T` is an `Option`, and then the two differ.
/// It needs `#[serde(default)]`, on itself or on its struct.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(inline, description = "", bound = "T: JsonSchema")]
pub struct Omittable<T>(#[schemars(with = "T")] pub Option<T>);

impl<T> Omittable<T> {
    pub fn is_missing(&self) -> bool {
        self.0.is_none()
    }
}

impl<T> Default for Omittable<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Omittable<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(|given| Self(Some(given)))
    }
}

impl<U: Unchecked> Unchecked for Omittable<U> {
    type Valid = Option<U::Valid>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        self.0.check(check, at)
    }
}

/// A field whose JSON type is its only rule, such as an enum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub struct Plain<T>(pub T);

impl<T> Unchecked for Plain<T> {
    type Valid = T;

    fn check(self, _: &mut Check, _: fmt::Arguments<'_>) -> Option<T> {
        Some(self.0)
    }
}

/// A list of at most `MAX` items. Further ones are not checked.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", extend("maxItems" = MAX))]
pub struct List<T, const MAX: usize>(pub Vec<T>);

impl<T, const MAX: usize> Default for List<T, MAX> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T, const MAX: usize> List<T, MAX> {
    /// Checks only the length, and returns the items within it.
    pub fn limited(mut self, check: &mut Check, at: impl fmt::Display) -> Vec<T> {
        check.list(at, &self.0, MAX);
        self.0.truncate(MAX);
        self.0
    }
}

impl<U: Unchecked, const MAX: usize> Unchecked for List<U, MAX> {
    type Valid = Vec<U::Valid>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let mut valid = Vec::new();
        for (row, item) in self.limited(check, at).into_iter().enumerate() {
            valid.extend(item.check(check, format_args!("{at}/{row}")));
        }
        Some(valid)
    }
}

/// A whole number, which becomes an `N`. The range must fit into that type.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", with = "Whole", bound = "", extend("minimum" = MIN, "maximum" = MAX))]
pub struct Ranged<N, const MIN: i64, const MAX: i64>(pub Whole, PhantomData<N>);

impl<N: TryFrom<i64>, const MIN: i64, const MAX: i64> Unchecked for Ranged<N, MIN, MAX> {
    type Valid = N;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<N> {
        N::try_from(check_whole(check, at, self.0, MIN, MAX)?).ok()
    }
}

/// The id of an `I`, which need not exist.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", with = "I", bound = "I: JsonSchema")]
pub struct GivenId<I>(pub String, PhantomData<I>);

impl<I> From<String> for GivenId<I> {
    fn from(text: String) -> Self {
        Self(text, PhantomData)
    }
}

impl<I: PrefixedId> Unchecked for GivenId<I> {
    type Valid = I;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<I> {
        check.id(at, &self.0)
    }
}

/// A name or a code: one line that is not empty.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", extend("minLength" = 1, "maxLength" = MAX))]
#[schemars(extend("x-rule" = "Without control characters, and without leading or trailing spaces."))]
pub struct Label<const MAX: usize>(pub String);

impl<const MAX: usize> Unchecked for Label<MAX> {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.label(at, &self.0, MAX)
    }
}

/// A text that may be empty or have several lines.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", extend("maxLength" = MAX))]
pub struct FreeText<const MAX: usize = TEXT_CHARS_MAX>(pub String);

impl<const MAX: usize> Unchecked for FreeText<MAX> {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.long_text(at, self.0, MAX)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("maxLength" = MAX))]
pub struct Markdown<const MAX: usize>(pub String);

impl<const MAX: usize> Unchecked for Markdown<MAX> {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let text = check.long_text(at, self.0, MAX)?;
        markdown::check(&text).map_err(|fault| check.wrong(at, "INVALID", fault)).ok()?;
        Some(text)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("pattern" = "^[A-Z0-9_-]+$", "minLength" = 1, "maxLength" = MAX))]
pub struct UpperCode<const MAX: usize>(pub String);

impl<const MAX: usize> Unchecked for UpperCode<MAX> {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.upper_code(at, &self.0, MAX)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("format" = "email", "maxLength" = EMAIL_CHARS_MAX))]
pub struct GivenEmail(pub String);

impl Unchecked for GivenEmail {
    type Valid = String;

    /// Checks an e-mail address, and returns it in lower case. Only a message can show that it
    /// exists.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let is_address = self.0.split_once('@').is_some_and(|(name, host)| {
            !name.is_empty()
                && !host.is_empty()
                && !host.contains('@')
                && !host.starts_with('.')
                && !host.ends_with('.')
        });
        let is_clean = !self.0.chars().any(|letter| letter.is_whitespace() || letter.is_control());
        if is_address && is_clean && self.0.chars().count() <= EMAIL_CHARS_MAX {
            return Some(email_key(&self.0));
        }
        check.wrong(at, "INVALID", "must be an e-mail address such as ada@example.com");
        None
    }
}

/// The e-mail address of a buyer.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub struct BuyerEmail(pub String);

impl Unchecked for BuyerEmail {
    type Valid = String;

    /// Invisible or similar characters would make one address count as many.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let text = with_ascii_domain(self.0.trim());
        if !text.is_ascii() {
            check.wrong(
                at,
                "INVALID",
                "must have only ASCII characters before the @, and a valid domain: type it again",
            );
            return None;
        }
        let email = check.read(at, GivenEmail(text))?;
        if !is_possible_email(&email) {
            let message = "cannot exist: check its dots and its ending, as in ada@example.com";
            check.wrong(at, "INVALID", message);
            return None;
        }
        Some(email)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minLength" = PASSWORD_CHARS_MIN, "maxLength" = PASSWORD_CHARS_MAX))]
pub struct GivenPassword(pub String);

impl Unchecked for GivenPassword {
    type Valid = String;

    /// Checks a new password. Only its length matters: rules about characters make people choose
    /// worse ones.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let chars = self.0.chars().count();
        if (PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX).contains(&chars) {
            return Some(self.0);
        }
        let range = ErrorText::new("must have {min} to {max} characters, has {count}")
            .with("min", PASSWORD_CHARS_MIN)
            .with("max", PASSWORD_CHARS_MAX)
            .with("count", chars);
        check.wrong(at, "WRONG_LENGTH", range);
        None
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, with = "PictureHash")]
pub struct GivenPictureHash(String);

impl Unchecked for GivenPictureHash {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        if self.0.len() != 64 || !self.0.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')) {
            check.wrong(at, "INVALID", "must be a hash of 64 hexadecimal digits");
        }
        Some(self.0)
    }
}

/// The number or the id of an order.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", extend("pattern" = format!("^(ord_)?{ID_PATTERN}$")))]
pub struct GivenOrder(pub String);

impl Unchecked for GivenOrder {
    type Valid = OrderId;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<OrderId> {
        let order = OrderId::parse_number_or_id(&self.0).ok();
        if order.is_none() {
            check.wrong(at, "INVALID", "must be the number of an order: its order_no, not its short_no");
        }
        order
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, with = "Currency")]
pub struct GivenCurrency(pub String);

impl Unchecked for GivenCurrency {
    type Valid = Currency;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Currency> {
        check.parsed(at, &self.0)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, with = "ReferenceTo<PaymentMethod>")]
pub struct GivenPaymentMethod(pub String);

impl Unchecked for GivenPaymentMethod {
    type Valid = PaymentMethod;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<PaymentMethod> {
        check.payment_method(at, &self.0)
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, with = "Timestamp")]
pub struct GivenTime(pub String);

impl Unchecked for GivenTime {
    type Valid = Timestamp;

    /// Checks a time in RFC 3339, with any offset. Fractions of a millisecond are cut off.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Timestamp> {
        let time = timestamp(&self.0);
        if time.is_none() {
            check.wrong(at, "INVALID", "must be a time from 1970 to 9999 such as 2026-11-10T16:00:00Z");
        }
        time
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("x-rule" = "IANA name, such as Asia/Shanghai."))]
pub struct GivenZone(pub String);

impl Unchecked for GivenZone {
    type Valid = String;

    /// Checks the name of a time zone. Returns it as the IANA database writes it.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let name = time_zone_name(&self.0);
        if name.is_none() {
            check.wrong(at, "INVALID", "must be an IANA time zone such as Asia/Shanghai");
        }
        name
    }
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("x-rule" = format!("A duration from {} to {}.", TimeSpan { ms: MIN_MS }, TimeSpan { ms: MAX_MS })))]
pub struct GivenSpan<const MIN_MS: u64, const MAX_MS: u64>(pub String);

impl<const MIN_MS: u64, const MAX_MS: u64> Unchecked for GivenSpan<MIN_MS, MAX_MS> {
    type Valid = TimeSpan;

    /// Checks a duration such as `15m` or `PT15M`.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<TimeSpan> {
        let min = TimeSpan { ms: MIN_MS };
        let max = TimeSpan { ms: MAX_MS };
        let span = time_span(&self.0).filter(|span| (min..=max).contains(span));
        if span.is_none() {
            check.wrong(
                at,
                "OUT_OF_RANGE",
                ErrorText::new("must be a duration from {min} to {max}, such as 15m").with("min", min).with("max", max),
            );
        }
        span
    }
}
