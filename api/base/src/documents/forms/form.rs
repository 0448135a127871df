//! The form of a rule: a table of the fields that a client may set. Requests are checked against
//! it, and the schemas are made from it, so the two always agree.
//!
//! A form has types and defaults. The domain checks the values, see
//! [`agora_domain::pricing::CheckedRule`].

use std::ops::RangeInclusive;

use agora_actors::ReadView;
use agora_domain::{
    SkuId,
    catalogue::PRICE_CODE_CHARS_MAX,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    shop::ShopLanguage,
    sku::QUANTITY_UNITS_MAX,
};
use serde_json::{Value, json};

use crate::response::{
    descriptions,
    problem::{ApiResult, Problem},
    schema,
};

/// Maximum of a limit on uses, coupons or units.
const COUNT_MAX: i64 = 1_000_000_000;

/// Maximum number of items in any list. Each may cost a read.
pub(super) const LIST_ITEMS_MAX: usize = 1_000;

pub const STATUSES: &[&str] = &["ACTIVE", "PAUSED"];

/// The values that a field accepts.
#[derive(Clone)]
pub enum FieldType {
    Flag,
    Whole(RangeInclusive<i64>),
    Code,
    Name,
    Choice(&'static [&'static str]),
    Currency,
    TimeZone,
    /// The tag of one of the shop's languages.
    Language,
    /// An object with these fields under the tag of each language.
    ByLanguage(Vec<FormField>),
    /// One line of the length of a code, with an example.
    Line(&'static str),
    /// Any other text, with an example.
    Text(&'static str),
    /// The start of a window: a time, or its first day.
    Start,
    /// The end of a window: a time, or its last day.
    End,
    Duration,
    /// The id of something that exists.
    Id {
        prefix: &'static str,
        kind: &'static str,
        /// Returns `None` for text that is not such an id.
        exists: fn(&ReadView, &str) -> Option<ApiResult<bool>>,
    },
    List(Box<FieldType>),
    Object(Vec<FormField>),
    /// An object with at most this many keys. The domain checks that, and that they are codes.
    ByCode(Box<FieldType>, usize),
}

impl FieldType {
    pub const PRICE: Self = Self::Whole(0..=AMOUNT_MINOR_MAX);
    pub const POSITIVE_AMOUNT: Self = Self::Whole(1..=AMOUNT_MINOR_MAX);
    pub const QUANTITY: Self = Self::Whole(1..=QUANTITY_UNITS_MAX as i64);
    pub const COUNT: Self = Self::Whole(0..=COUNT_MAX);
    pub const POSITIVE_COUNT: Self = Self::Whole(1..=COUNT_MAX);
    pub const SKU: Self = Self::Id {
        prefix: SkuId::PREFIX,
        kind: SkuId::KIND,
        exists: |rows, text| {
            let sku = rows.sku(SkuId::parse_prefixed(text).ok()?);
            Some(sku.map(|sku| sku.is_some()).map_err(Problem::storage))
        },
    };

    pub fn document<T: DocumentBody>() -> Self {
        Self::Id {
            prefix: T::KIND.id_prefix,
            kind: T::KIND.name,
            exists: |rows, text| {
                let document = rows.document(DocumentId::<T>::parse_prefixed(text).ok()?);
                Some(document.map(|document| document.is_some()).map_err(Problem::storage))
            },
        }
    }

    pub fn list(self) -> Self {
        Self::List(Box::new(self))
    }

    fn schema(&self, purpose: SchemaPurpose) -> Value {
        let described = |description: &str| json!({"type": "string", "description": description});
        match self {
            Self::Flag => schema::boolean(),
            Self::Whole(range) => schema::whole(*range.start(), *range.end()),
            Self::Code => schema::code(PRICE_CODE_CHARS_MAX),
            Self::Name => schema::label(NAME_CHARS_MAX),
            Self::Choice(names) => schema::one_of(names),
            Self::Currency => schema::currency(),
            Self::Language => schema::language(),
            Self::ByLanguage(fields) => {
                let texts = schema::or_null(schema::about(form_schema(fields, purpose), "The texts in this language."));
                // Generated clients have a field for each language of release 0.8.
                let released: Value =
                    ShopLanguage::RELEASED.iter().map(|language| (language.tag(), texts.clone())).collect();
                json!({"type": "object", "properties": released, "required": [], "additionalProperties": texts})
            }
            Self::TimeZone => described("IANA name, such as Asia/Shanghai."),
            Self::Line(example) => {
                json!({"type": "string", "minLength": 1, "maxLength": PRICE_CODE_CHARS_MAX, "examples": [example]})
            }
            Self::Text(example) => json!({"type": "string", "examples": [example]}),
            Self::Start | Self::End if purpose == SchemaPurpose::Response => schema::time(),
            Self::Start => described("A time, or a date in the time zone of the shop: the first day."),
            Self::End => described("A time, or a date in the time zone of the shop: the last day."),
            Self::Duration => described("A duration, such as 7d."),
            Self::Id { prefix, .. } => schema::id(prefix),
            Self::List(item) => {
                // A patch replaces a list as a whole.
                let items = item.schema(if purpose == SchemaPurpose::Patch { SchemaPurpose::New } else { purpose });
                json!({"type": "array", "items": items, "maxItems": LIST_ITEMS_MAX})
            }
            Self::Object(fields) => form_schema(fields, purpose),
            Self::ByCode(item, codes_max) => {
                json!({"type": "object", "additionalProperties": item.schema(purpose), "maxProperties": codes_max})
            }
        }
    }
}

/// The meaning of a field that a request omits.
#[derive(Clone, PartialEq)]
pub enum WhenMissing {
    Error,
    /// The field has no value. Responses omit it or contain `null`.
    Nothing,
    Value(Value),
    /// A limit with this value. `null` means no limit.
    Limit(u64),
    ShopCurrency,
    /// The field has the value of `code`.
    Code,
}

#[derive(Clone)]
pub struct FormField {
    pub name: &'static str,
    pub accepts: FieldType,
    pub when_missing: WhenMissing,
    /// Whether the field keeps the value with which the rule was created.
    pub is_fixed: bool,
    /// The number of items that the domain accepts in a list.
    items: Option<RangeInclusive<usize>>,
    description: Option<&'static str>,
}

impl FormField {
    pub fn new(name: &'static str, accepts: FieldType, when_missing: WhenMissing) -> Self {
        Self { name, accepts, when_missing, is_fixed: false, items: None, description: None }
    }

    pub fn fixed(self) -> Self {
        Self { is_fixed: true, ..self }
    }

    /// States in the schemas how many items the domain accepts in this list.
    pub fn items(self, items: RangeInclusive<usize>) -> Self {
        Self { items: Some(items), ..self }
    }

    /// Describes the field in all schemas of the form.
    pub fn about(self, description: &'static str) -> Self {
        Self { description: Some(description), ..self }
    }
}

pub fn required(name: &'static str, accepts: FieldType) -> FormField {
    FormField::new(name, accepts, WhenMissing::Error)
}

pub fn optional(name: &'static str, accepts: FieldType) -> FormField {
    FormField::new(name, accepts, WhenMissing::Nothing)
}

pub fn preset(name: &'static str, accepts: FieldType, default: impl Into<Value>) -> FormField {
    FormField::new(name, accepts, WhenMissing::Value(default.into()))
}

/// A field that is false by default.
pub fn flag(name: &'static str) -> FormField {
    preset(name, FieldType::Flag, false)
}

/// A list that is empty by default.
pub fn several(name: &'static str, item: FieldType) -> FormField {
    preset(name, item.list(), json!([]))
}

pub fn name() -> FormField {
    FormField::new("name", FieldType::Name, WhenMissing::Code).about("Default: the code.")
}

pub fn currency() -> FormField {
    FormField::new("currency", FieldType::Currency, WhenMissing::ShopCurrency)
        .about("The currency of its amounts. Default: that of the shop.")
}

pub fn status() -> FormField {
    preset("status", FieldType::Choice(STATUSES), "ACTIVE").about("A paused rule applies to no new order.")
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SchemaPurpose {
    New,
    Patch,
    Response,
}

pub fn form_schema(fields: &[FormField], purpose: SchemaPurpose) -> Value {
    let mut object = if purpose == SchemaPurpose::Response { schema::object([]) } else { schema::body([]) };
    let mut required = Vec::new();
    for field in fields {
        let mut schema = field.accepts.schema(purpose);
        if let Some(items) = &field.items {
            schema["minItems"] = json!(items.start());
            schema["maxItems"] = json!(items.end());
        }
        if let Some(description) = field.description {
            descriptions::add(&mut schema, description);
        }
        if matches!(field.when_missing, WhenMissing::Nothing | WhenMissing::Limit(_)) {
            schema = schema::or_null(schema);
        }
        match (purpose, &field.when_missing) {
            (SchemaPurpose::New, WhenMissing::Value(default)) => schema["default"] = default.clone(),
            (SchemaPurpose::New, WhenMissing::Limit(default)) => schema["default"] = json!(default),
            (_, WhenMissing::Nothing) => {}
            (SchemaPurpose::New, WhenMissing::Error) | (SchemaPurpose::Response, _) => required.push(field.name),
            _ => {}
        }
        object["properties"][field.name] = schema;
    }
    object["required"] = required.into();
    object
}
