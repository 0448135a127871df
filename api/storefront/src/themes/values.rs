//! The values that templates receive, their filters, and how they are printed.

use agora_domain::fields::{FieldType, FieldValue};
use maud::Html;
use minijinja::{
    AutoEscape, Environment, Error, ErrorKind, Output, State, UndefinedBehavior, Value, context, filters,
    value::{StringInput, ValueKind},
};

/// Allows about eight levels of `include`.
const RECURSION_MAX: usize = 100;

type CaseFilter = fn(StringInput<'_>) -> Value;

/// Returns finished HTML, which is printed unchanged.
pub fn part(markup: Html) -> Value {
    Value::from_safe_string(markup.into_string())
}

pub fn picture(hash: &str, alt: &str) -> Value {
    context! { path => ["/media/", hash].concat(), alt }
}

pub fn link(label: &str, url: Option<String>, is_current: bool, children: Vec<Value>) -> Value {
    let is_above = children.iter().any(|child| child.get_attr("is_current").is_ok_and(|mark| mark.is_true()));
    context! { label, url, is_current, has_current => is_current || is_above, children }
}

pub fn field(kind: FieldType, value: &FieldValue) -> Value {
    match value {
        FieldValue::Text(hash) if kind == FieldType::Picture => picture(hash, ""),
        FieldValue::Text(text) => Value::from(text),
        FieldValue::Boolean(is_set) => Value::from(*is_set),
        FieldValue::Integer(number) => Value::from(*number),
        FieldValue::List(items) => items.iter().collect(),
    }
}

pub fn invalid(problem: &'static str) -> Error {
    Error::new(ErrorKind::InvalidOperation, problem)
}

/// The default theme has no attributes in single quotes, so only a shop's own one `escapes_apostrophes`.
pub fn environment(escapes_apostrophes: bool) -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_debug(false);
    environment.set_recursion_limit(RECURSION_MAX);
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    environment.set_auto_escape_callback(|_| AutoEscape::Html);
    environment.set_formatter(move |out, _, value| print(out, value, escapes_apostrophes));
    for name in ["debug", "dict", "namespace", "range"] {
        environment.remove_global(name);
    }

    environment.add_filter("plus", |left: i64, right: i64| left.saturating_add(right));
    environment.add_filter("times", |left: i64, right: i64| left.saturating_mul(right));
    environment.add_filter("take", |state: &State<'_, '_>, list: Value, count: usize| items(state, &list, 0, count));
    environment
        .add_filter("skip", |state: &State<'_, '_>, list: Value, count: usize| items(state, &list, count, usize::MAX));
    environment.add_filter("contains", contains);

    // The built-in filters would first write a whole list as text, for hardly any fuel.
    let cases: [(&str, CaseFilter); 3] =
        [("capitalize", filters::capitalize), ("lower", filters::lower), ("upper", filters::upper)];
    for (name, change) in cases {
        environment.add_filter(name, move |state: &State<'_, '_>, text: Value| -> Result<Value, Error> {
            match text.kind() {
                ValueKind::String => Ok(change(StringInput::new(state, &text)?)),
                _ => Ok(text),
            }
        });
    }
    environment
}

fn contains(state: &State<'_, '_>, whole: &Value, part: &Value) -> Result<bool, Error> {
    if let Some(text) = whole.as_str() {
        return Ok(part.as_str().is_some_and(|part| text.contains(part)));
    }

    state.consume_fuel(whole.len().unwrap_or(0) as u64)?;
    Ok(part.as_object().is_none() && whole.try_iter().is_ok_and(|mut all| all.any(|item| item == *part)))
}

fn items(state: &State<'_, '_>, list: &Value, skipped: usize, count: usize) -> Result<Value, Error> {
    if list.kind() == ValueKind::String {
        return Err(invalid("`take` and `skip` need a list"));
    }

    state.consume_fuel(list.len().unwrap_or(0).min(skipped) as u64)?;
    Ok(list.try_iter()?.skip(skipped).take(count).collect())
}

fn print(out: &mut Output<'_>, value: &Value, escapes_apostrophes: bool) -> Result<(), Error> {
    let Some(text) = value.as_str() else {
        return match value.kind() {
            ValueKind::Undefined | ValueKind::None => Ok(()),
            ValueKind::Bool => Ok(write!(out, "{}", value.is_true())?),
            ValueKind::Number => Ok(write!(out, "{value}")?),
            _ => Err(invalid("a list or an object cannot be printed: use a loop, or one of its members")),
        };
    };
    if value.is_safe() {
        return Ok(out.write_str(text)?);
    }

    let mut written = 0;
    for (at, byte) in text.bytes().enumerate() {
        let entity = match byte {
            b'&' => "&amp;",
            b'<' => "&lt;",
            b'>' => "&gt;",
            b'"' => "&quot;",
            b'\'' if escapes_apostrophes => "&#39;",
            _ => continue,
        };
        out.write_str(&text[written..at])?;
        out.write_str(entity)?;
        written = at + 1;
    }
    Ok(out.write_str(&text[written..])?)
}
