//! Reads the body of a request by the form of a rule: checks every field, fills in defaults and
//! converts dates to times.

use std::fmt::Display;

use agora_actors::ReadView;
use agora_domain::{
    document::DocumentBody,
    pricing::{CheckedRule, RuleFault},
    shop::{GeneralSettings, ShopLanguage},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::form::{FieldType, FormField, LIST_ITEMS_MAX, WhenMissing};
use crate::{
    request::{body::pointer_step, check::Check, fields::Whole},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        time::{ShopZone, time_span},
    },
};

/// How clients write a kind of documents.
pub struct Form<T> {
    /// Returns all fields that a document of this kind can have.
    pub fields: fn() -> Vec<FormField>,
    checked: Checked<T>,
    pub check_change: CheckChange<T>,
}

/// Reports the invalid values of a document whose fields have the right types, and returns the
/// document as it is stored. Fails with 500 when rows cannot be read.
type Checked<T> = fn(T, &mut RuleReader<'_>) -> ApiResult<T>;

/// Reports the mistakes of a patch that only a comparison shows. Receives the document after it, the
/// document before it, and the patch.
type CheckChange<T> = fn(&T, &T, &Value, &mut RuleReader<'_>);

impl<T> Form<T> {
    pub const fn new(fields: fn() -> Vec<FormField>, checked: Checked<T>) -> Self {
        Self { fields, checked, check_change: |_, _, _, _| {} }
    }

    pub const fn checking_changes(self, check_change: CheckChange<T>) -> Self {
        Self { check_change, ..self }
    }
}

/// Checks a document with the rules of the domain alone.
///
/// # Errors
/// None; the faults are reported to `reader`.
pub fn without_faults<T: CheckedRule>(rule: T, reader: &mut RuleReader<'_>) -> ApiResult<T> {
    reader.report(rule.faults());
    Ok(rule)
}

pub struct RuleReader<'a> {
    pub check: &'a mut Check,
    /// JSON pointer to the rule in the body. All other pointers are relative to it.
    pub root: &'a str,
    pub rows: &'a ReadView,
    pub settings: &'a GeneralSettings,
    pub languages: &'a [ShopLanguage],
}

impl RuleReader<'_> {
    /// Returns the rule that results from a request, or `None` if errors were reported. `stored` is
    /// null for a new rule.
    ///
    /// # Errors
    /// Those of [`Self::object`].
    pub fn rule<T: DocumentBody>(&mut self, form: &Form<T>, given: &Value, stored: &Value) -> ApiResult<Option<T>> {
        let content = self.object("", &(form.fields)(), given, stored)?;
        if self.check.has_errors() {
            return Ok(None);
        }
        let rule = T::parse(&content.to_string()).map_err(Problem::storage)?;
        let rule = (form.checked)(rule, self)?;
        Ok((!self.check.has_errors()).then_some(rule))
    }

    pub fn report(&mut self, faults: Vec<RuleFault>) {
        for fault in faults {
            self.wrong(fault.pointer, fault.code, fault.message);
        }
    }

    pub fn wrong(&mut self, at: impl Display, code: &'static str, message: impl Display) {
        self.check.wrong(format_args!("{}{at}", self.root), code, format_args!("{message}"));
    }

    /// Merges the given fields into the stored ones. Unchanged values are not checked again, so that
    /// a rule can be paused after something that it names was deleted.
    ///
    /// # Errors
    /// 400 for an unknown field, 500 when rows cannot be read. Other errors are collected.
    pub fn object(&mut self, at: &str, fields: &[FormField], given: &Value, stored: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "an object")) };
        if let Some(unknown) = given.keys().find(|name| fields.iter().all(|field| field.name != *name)) {
            let names: Vec<&str> = fields.iter().map(|field| field.name).collect();
            return Err(self.unknown_field(at, unknown, &names));
        }
        let mut content = Map::new();
        for field in fields {
            let (at, before) = (format!("{at}/{}", field.name), &stored[field.name]);
            let value = match (given.get(field.name), &field.when_missing) {
                (None, _) if stored.is_object() => stored.get(field.name).cloned(),
                (Some(Value::Null), WhenMissing::Limit(_)) => Some(Value::Null),
                (None | Some(Value::Null), _) => self.missing(&at, field, &content)?,
                (Some(value), _) if value == before => Some(value.clone()),
                (Some(value), _) => Some(self.value(&at, &field.accepts, value, before)?),
            };
            if field.is_fixed && stored.is_object() && value.as_ref() != Some(before) {
                self.wrong(&at, "INVALID", format_args!("is {before} and cannot be changed: create another rule"));
            }
            content.extend(value.map(|value| (field.name.to_owned(), value)));
        }
        Ok(content.into())
    }

    fn missing(&mut self, at: &str, field: &FormField, earlier: &Map<String, Value>) -> ApiResult<Option<Value>> {
        Ok(match &field.when_missing {
            WhenMissing::Error => {
                self.wrong(at, "REQUIRED", format_args!("missing field `{}`", field.name));
                None
            }
            WhenMissing::Nothing => None,
            WhenMissing::Value(default) => Some(self.value(at, &field.accepts, default, &Value::Null)?),
            WhenMissing::Limit(limit) => Some(json!(limit)),
            WhenMissing::ShopCurrency => self.settings.currency.map(|currency| currency.to_string().into()),
            WhenMissing::Code => earlier.get("code").cloned(),
        })
    }

    fn value(&mut self, at: &str, accepts: &FieldType, given: &Value, stored: &Value) -> ApiResult<Value> {
        let pointer = format!("{}{at}", self.root);
        let here = format_args!("{pointer}");
        Ok(match (accepts, given.as_str()) {
            (FieldType::Object(fields), _) => self.object(at, fields, given, stored)?,
            (FieldType::ByLanguage(fields), _) => self.by_language(at, fields, given, stored)?,
            (FieldType::List(item), _) => self.list(at, item, given)?,
            (FieldType::ByCode(item, _), _) => self.by_code(at, item, given)?,
            (FieldType::Flag, _) if given.is_boolean() => given.clone(),
            (FieldType::Flag, _) => self.wrong_type(at, "true or false"),
            (FieldType::Whole(range), _) => match Whole::deserialize(given) {
                Ok(number) => self.check.whole(here, number, *range.start(), *range.end()).into(),
                Err(_) => self.wrong_type(at, "a whole number"),
            },
            (_, None) => self.wrong_type(at, "a string"),
            (FieldType::Code | FieldType::Name | FieldType::Line(_) | FieldType::Text(_), Some(_)) => given.clone(),
            (FieldType::Currency, Some(text)) => self.check.currency(here, text).map(|code| code.to_string()).into(),
            (FieldType::TimeZone, Some(text)) => self.check.time_zone(here, text).into(),
            (FieldType::Language, Some(tag)) => {
                self.check.language(here, "INVALID", tag, self.languages);
                given.clone()
            }
            (FieldType::Duration, Some(text)) => {
                let span = time_span(text);
                if span.is_none() {
                    self.wrong(at, "INVALID", "must be a duration such as 7d");
                }
                json!(span)
            }
            (FieldType::Start | FieldType::End, Some(text)) => {
                let zone = ShopZone::named(self.settings.time_zone.as_deref());
                json!(self.check.window_bound(here, text, matches!(accepts, FieldType::End), &zone))
            }
            (FieldType::Choice(names), Some(text)) => {
                if !names.contains(&text) {
                    self.wrong(at, "INVALID", format_args!("must be one of {}", names.join(", ")));
                }
                given.clone()
            }
            (FieldType::Id { prefix, kind, exists }, Some(text)) => {
                match exists(self.rows, text).transpose()? {
                    None => self.wrong(at, "INVALID_ID", format_args!("must be an id that begins with {prefix}")),
                    Some(false) => self.wrong(at, "NOT_FOUND", format_args!("{kind} {text} does not exist")),
                    Some(true) => {}
                }
                given.clone()
            }
        })
    }

    fn list(&mut self, at: &str, item: &FieldType, given: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_array() else { return Ok(self.wrong_type(at, "an array")) };
        if given.len() > LIST_ITEMS_MAX {
            self.wrong(
                at,
                "TOO_MANY",
                format_args!("has {} items, and no list may have more than {LIST_ITEMS_MAX}", given.len()),
            );
            return Ok(Value::Null);
        }
        given
            .iter()
            .enumerate()
            .map(|(row, given)| self.value(&format!("{at}/{row}"), item, given, &Value::Null))
            .collect()
    }

    fn by_code(&mut self, at: &str, item: &FieldType, given: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "an object")) };
        let mut content = Map::new();
        // One more than any rule may have, so that the domain reports a longer object.
        for (code, given) in given.iter().take(LIST_ITEMS_MAX + 1) {
            content
                .insert(code.clone(), self.value(&format!("{at}{}", pointer_step(code)), item, given, &Value::Null)?);
        }
        Ok(content.into())
    }

    /// The texts of a removed language stay until a request removes them.
    fn by_language(&mut self, at: &str, fields: &[FormField], given: &Value, stored: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "an object")) };
        let tags: Vec<&str> = self.languages.iter().map(ShopLanguage::tag).collect();
        let mut given = Vec::from_iter(given);
        given.sort_by_key(|(tag, _)| ShopLanguage::parse(tag));

        let mut content = stored.as_object().cloned().unwrap_or_default();
        for (tag, texts) in given {
            if content.remove(tag).is_none() && !tags.contains(&tag.as_str()) {
                return Err(self.unknown_field(at, tag, &tags));
            }
            if !texts.is_null() {
                content.insert(tag.clone(), self.object(&format!("{at}/{tag}"), fields, texts, &stored[tag])?);
            }
        }
        Ok(content.into())
    }

    fn unknown_field(&self, at: &str, unknown: &str, names: &[&str]) -> Box<Problem> {
        let at = format!("{}{at}{}", self.root, pointer_step(unknown));
        let message = format!("unknown field, expected one of {}", names.join(", "));
        Problem::of_errors(Code::UnknownField, vec![FieldError::body(at, "UNKNOWN_FIELD", message)])
    }

    fn wrong_type(&mut self, at: &str, expected: &str) -> Value {
        self.wrong(at, "WRONG_TYPE", format_args!("expected {expected}"));
        Value::Null
    }
}
