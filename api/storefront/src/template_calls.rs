//! The functions that templates call. They own what they need of a visit, because values cannot borrow.

use std::{fmt::Display, sync::Arc};

use agora_language::TextArea::Storefront;
use minijinja::{Error, State, Value, value::Kwargs};

use crate::{themes::values::invalid, visit::Visit};

/// Maximum size of a text with placeholders, and of each of their values, in bytes.
const FILLED_BYTES_MAX: usize = 2_000;
/// Maximum size of the result of `t`, in bytes. Comparing texts costs the same fuel at any length.
const TRANSLATED_BYTES_MAX: usize = 20_000;

/// `t`: prefers the merchant's words to the theme's, and these to the language's.
pub fn translate(visit: &Visit) -> Value {
    let texts = Arc::clone(&visit.texts);
    let words = visit.words.get().cloned();
    let theme = visit.theme.own().cloned();
    let language = visit.language;
    Value::from_function(move |state: &State<'_, '_>, given: Value, arguments: Kwargs| -> Result<Value, Error> {
        let Some(key) = given.as_str().filter(|key| key.len() <= FILLED_BYTES_MAX) else { return Ok(given.clone()) };
        let of_theme = theme.as_ref().and_then(|theme| theme.manifest.texts.get(language.tag())?.get(key));
        let own = words.as_ref().and_then(|words| words.texts.get(key)).or(of_theme).map(String::as_str);
        if arguments.args().next().is_none() {
            return limited(own.unwrap_or_else(|| texts.text(Storefront, key)));
        }

        let mut values = Vec::new();
        for name in arguments.args() {
            state.consume_fuel(1 + own.unwrap_or(key).len() as u64 / 8)?;
            let value: Value = arguments.peek(name)?;
            let is_long = [value.as_str(), own].into_iter().flatten().any(|text| text.len() > FILLED_BYTES_MAX);
            if is_long || value.as_object().is_some() {
                return Err(invalid("`t` fills in only numbers and short texts"));
            }
            values.push((name, if value.is_none() { Value::UNDEFINED } else { value }));
        }
        let values = Vec::from_iter(values.iter().map(|(name, value)| (*name, value as &dyn Display)));
        limited(&texts.fill_replaced(Storefront, key, own, &values))
    })
}

fn limited(text: &str) -> Result<Value, Error> {
    if text.len() > TRANSLATED_BYTES_MAX {
        return Err(invalid("the result of `t` is too long: split the text"));
    }
    Ok(Value::from(text))
}

/// `url`: keeps a language that the page's address names.
pub fn url(visit: &Visit) -> Value {
    let language = visit.given_language().map(str::to_owned);
    Value::from_function(move |address: Value| {
        let local = address.as_str().filter(|path| path.starts_with('/'));
        let Some((local, language)) = local.zip(language.as_ref()) else { return address.clone() };
        let (path, fragment) = local.split_at(local.find('#').unwrap_or(local.len()));
        Value::from(format!("{path}{}lang={language}{fragment}", if path.contains('?') { '&' } else { '?' }))
    })
}

/// `asset`: returns the address of a file below `assets/`.
pub fn asset(visit: &Visit) -> Value {
    let theme = visit.theme.own().cloned();
    Value::from_function(move |name: Value| -> Result<String, Error> {
        let name = name.as_str().unwrap_or_default();
        if name.ends_with(".js") {
            return Err(invalid("a script in a template could run at the checkout: import it in assets/theme.js"));
        }

        let theme = theme.as_ref().filter(|theme| theme.assets.contains_key(name));
        Ok(format!("{}{name}", theme.ok_or_else(|| invalid("there is no such file below assets/"))?.assets_path))
    })
}
