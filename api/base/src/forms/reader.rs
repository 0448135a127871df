//! Reads the body of a request by the form of a rule: checks every field, fills in defaults and
//! converts dates to times.

use std::fmt::Display;

use agora_actors::ReadView;
use agora_domain::{
    AccountId, Currency, ErrorText, SkuId, Uid,
    check::FieldFault,
    document::all_kinds,
    form::FormMark,
    id::{ID_PATTERN, PrefixedId},
    shop::{GeneralSettings, ShopLanguage},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{
    Form,
    schema::{LIST_ITEMS_MAX, ORDER_KEYWORD, not_null, texts},
};
use crate::{
    request::{
        body::pointer_step,
        check::{Check, check_whole, check_window_bound},
        fields::Whole,
        inputs::GivenZone,
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        time::{ShopZone, time_span},
    },
};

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
    /// Those of [`Self::content`].
    pub fn rule<T>(&mut self, form: &Form<T>, given: &Value, stored: &Value) -> ApiResult<Option<T>> {
        let content = self.content(form, given, stored)?;
        if self.check.has_errors() {
            return Ok(None);
        }
        let rule = (form.parse)(&content.to_string()).map_err(Problem::storage)?;
        let rule = (form.checked)(rule, self)?;
        Ok((!self.check.has_errors()).then_some(rule))
    }

    pub fn report(&mut self, faults: Vec<FieldFault>) {
        self.check.report(self.root, faults);
    }

    pub fn wrong(&mut self, at: impl Display, code: &'static str, message: impl Into<ErrorText>) {
        self.check.wrong(format_args!("{}{at}", self.root), code, message);
    }

    /// Merges the given fields into the stored ones. Unchanged values are not checked again, so that
    /// a rule can be paused after something that it names was deleted.
    ///
    /// # Errors
    /// 400 for an unknown field, 500 when rows cannot be read. Other errors are collected.
    pub fn content<T>(&mut self, form: &Form<T>, given: &Value, stored: &Value) -> ApiResult<Value> {
        self.object("", form.schema(), given, stored)
    }

    fn object(&mut self, at: &str, schema: &Value, given: &Value, stored: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "expected an object")) };
        let names = texts(&schema[ORDER_KEYWORD]);
        if let Some(unknown) = given.keys().find(|name| !names.contains(&name.as_str())) {
            return Err(self.unknown_field(at, unknown, &names));
        }

        let required = texts(&schema["required"]);
        let mut content = Map::new();
        for name in names {
            let at = format!("{at}/{name}");
            let field = &schema["properties"][name];
            let before = &stored[name];
            // Such a field is a limit, and null means that there is none.
            let keeps_null = field.get("oneOf").is_some() && field.get("default").is_some();

            let value = match given.get(name) {
                None if stored.is_object() => stored.get(name).cloned(),
                Some(Value::Null) if keeps_null => Some(Value::Null),
                None | Some(Value::Null) if required.contains(&name) => {
                    self.wrong(&at, "REQUIRED", ErrorText::new("missing field `{name}`").with("name", name));
                    None
                }
                None | Some(Value::Null) => self.default(&at, field, &content)?,
                Some(value) if value == before => Some(value.clone()),
                Some(value) => Some(self.value(&at, field, value, before)?),
            };
            if FormMark::Fixed.is_on(not_null(field)) && stored.is_object() && value.as_ref() != Some(before) {
                self.wrong(
                    &at,
                    "INVALID",
                    ErrorText::new("is {before} and cannot be changed: create another rule").with("before", before),
                );
            }
            content.extend(value.map(|value| (name.to_owned(), value)));
        }
        Ok(content.into())
    }

    fn default(&mut self, at: &str, field: &Value, earlier: &Map<String, Value>) -> ApiResult<Option<Value>> {
        if FormMark::ShopCurrencyByDefault.is_on(not_null(field)) {
            Ok(self.settings.currency.map(|currency| currency.to_string().into()))
        } else if FormMark::CodeByDefault.is_on(not_null(field)) {
            Ok(earlier.get("code").cloned())
        } else {
            field.get("default").map(|default| self.value(at, field, default, &Value::Null)).transpose()
        }
    }

    fn value(&mut self, at: &str, schema: &Value, given: &Value, stored: &Value) -> ApiResult<Value> {
        let schema = not_null(schema);
        let entry = &schema["additionalProperties"];
        match (schema["type"].as_str().unwrap_or_default(), given) {
            ("object", _) if FormMark::ByLanguage.is_on(schema) => self.by_language(at, entry, given, stored),
            ("object", _) if entry.is_object() => self.by_code(at, entry, given),
            ("object", _) => self.object(at, schema, given, stored),
            ("array", _) => self.list(at, &schema["items"], given),
            ("boolean", Value::Bool(_)) => Ok(given.clone()),
            ("boolean", _) => Ok(self.wrong_type(at, "expected true or false")),
            ("integer", _) => Ok(self.whole(at, schema, given)),
            (_, Value::String(text)) => self.text(at, schema, text),
            _ => Ok(self.wrong_type(at, "expected a string")),
        }
    }

    fn whole(&mut self, at: &str, schema: &Value, given: &Value) -> Value {
        let Ok(number) = Whole::deserialize(given) else { return self.wrong_type(at, "expected a whole number") };

        // Narrower types state their range, so the number fits into its field.
        let min = schema["minimum"].as_i64().unwrap_or(i32::MIN.into());
        let max = schema["maximum"].as_i64().unwrap_or(i32::MAX.into());
        check_whole(self.check, format_args!("{}{at}", self.root), number, min, max).into()
    }

    fn text(&mut self, at: &str, schema: &Value, text: &str) -> ApiResult<Value> {
        let pointer = format!("{}{at}", self.root);
        let here = format_args!("{pointer}");
        if schema["pattern"] == Currency::PATTERN {
            return Ok(self.check.parsed::<Currency>(here, text).map(|code| code.to_string()).into());
        }
        if FormMark::TimeZone.is_on(schema) {
            return Ok(self.check.read(here, GivenZone(text.to_owned())).into());
        }
        if FormMark::TimeOrDate.is_on(schema) {
            let zone = ShopZone::named(self.settings.time_zone.as_deref());
            return Ok(json!(check_window_bound(self.check, here, text, FormMark::End.is_on(schema), &zone)));
        }
        if FormMark::Duration.is_on(schema) {
            let span = time_span(text);
            if span.is_none() {
                self.wrong(at, "INVALID", "must be a duration such as 7d");
            }
            return Ok(json!(span));
        }

        let choices = texts(&schema["enum"]);
        if FormMark::Language.is_on(schema) {
            self.check.language(here, "INVALID", text, self.languages);
        } else if !choices.is_empty() && !choices.contains(&text) {
            self.wrong(at, "INVALID", ErrorText::new("must be one of {values}").with("values", choices.join(", ")));
        } else if let Some(prefix) = id_prefix(schema) {
            match text.strip_prefix(prefix).and_then(|bare| bare.parse().ok()) {
                None => self.wrong(
                    at,
                    "INVALID_ID",
                    ErrorText::new("must be an id that begins with {prefix}").with("prefix", prefix),
                ),
                Some(_) if FormMark::AnyId.is_on(schema) => {}
                Some(id) => {
                    if let Some(kind) = self.missing_kind(prefix, id)? {
                        self.wrong(
                            at,
                            "NOT_FOUND",
                            ErrorText::new("{what} does not exist").with("what", format_args!("{kind} {text}")),
                        );
                    }
                }
            }
        }
        Ok(text.into())
    }

    /// Returns the name of the kind of an id, if nothing has this id.
    fn missing_kind(&self, prefix: &str, id: Uid) -> ApiResult<Option<&'static str>> {
        Ok(match prefix {
            SkuId::PREFIX => self.rows.sku(id.into())?.is_none().then_some(SkuId::KIND),
            AccountId::PREFIX => self.rows.account(id.into())?.is_none().then_some(AccountId::KIND),
            _ => {
                let Some(rules) = all_kinds().find(|rules| rules.kind.id_prefix == prefix) else { return Ok(None) };
                self.rows.document_of_kind(rules.kind.number, id)?.is_none().then_some(rules.kind.name)
            }
        })
    }

    fn list(&mut self, at: &str, item: &Value, given: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_array() else { return Ok(self.wrong_type(at, "expected an array")) };
        if given.len() > LIST_ITEMS_MAX {
            self.wrong(
                at,
                "TOO_MANY",
                ErrorText::new("has {count} items, and no list may have more than {max}")
                    .with("count", given.len())
                    .with("max", LIST_ITEMS_MAX),
            );
            return Ok(Value::Null);
        }
        given
            .iter()
            .enumerate()
            .map(|(row, given)| self.value(&format!("{at}/{row}"), item, given, &Value::Null))
            .collect()
    }

    fn by_code(&mut self, at: &str, item: &Value, given: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "expected an object")) };
        let mut content = Map::new();
        // One more than any rule may have, so that the domain reports a longer object.
        for (code, given) in given.iter().take(LIST_ITEMS_MAX + 1) {
            content
                .insert(code.clone(), self.value(&format!("{at}{}", pointer_step(code)), item, given, &Value::Null)?);
        }
        Ok(content.into())
    }

    /// The texts of a removed language stay until a request removes them.
    fn by_language(&mut self, at: &str, item: &Value, given: &Value, stored: &Value) -> ApiResult<Value> {
        let Some(given) = given.as_object() else { return Ok(self.wrong_type(at, "expected an object")) };
        let tags: Vec<&str> = self.languages.iter().map(ShopLanguage::tag).collect();
        let mut given = Vec::from_iter(given);
        given.sort_by_key(|(tag, _)| ShopLanguage::parse(tag));

        let mut content = stored.as_object().cloned().unwrap_or_default();
        for (tag, texts) in given {
            if content.remove(tag).is_none() && !tags.contains(&tag.as_str()) {
                return Err(self.unknown_field(at, tag, &tags));
            }
            if !texts.is_null() {
                content.insert(tag.clone(), self.value(&format!("{at}/{tag}"), item, texts, &stored[tag])?);
            }
        }
        Ok(content.into())
    }

    fn unknown_field(&self, at: &str, unknown: &str, names: &[&str]) -> Box<Problem> {
        let at = format!("{}{at}{}", self.root, pointer_step(unknown));
        let message = ErrorText::new("unknown field, expected one of {values}").with("values", names.join(", "));
        Problem::of_errors(Code::UnknownField, vec![FieldError::body(at, "UNKNOWN_FIELD", message)])
    }

    fn wrong_type(&mut self, at: &str, message: &'static str) -> Value {
        self.wrong(at, "WRONG_TYPE", message);
        Value::Null
    }
}

fn id_prefix(schema: &Value) -> Option<&str> {
    schema["pattern"].as_str()?.strip_prefix('^')?.strip_suffix('$')?.strip_suffix(ID_PATTERN)
}
