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
    sku::QUANTITY_UNITS_MAX,
};
use serde_json::{Value, json};

use crate::response::{
    problem::{ApiResult, Problem},
    schema,
};

/// Maximum of a limit on uses, coupons or units.
const COUNT_MAX: i64 = 1_000_000_000;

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
            Self::Whole(range) => json!({"type": "integer", "minimum": range.start(), "maximum": range.end()}),
            Self::Code => schema::code(PRICE_CODE_CHARS_MAX),
            Self::Name => schema::label(NAME_CHARS_MAX),
            Self::Choice(names) => schema::one_of(names),
            Self::Currency => json!({"type": "string", "pattern": "^[A-Z]{3}$"}),
            Self::TimeZone => described("IANA name, such as Asia/Shanghai."),
            Self::Text(example) => json!({"type": "string", "examples": [example]}),
            Self::Start | Self::End if purpose == SchemaPurpose::Response => schema::time(),
            Self::Start => described("A time, or a date in the time zone of the shop: the first day."),
            Self::End => described("A time, or a date in the time zone of the shop: the last day."),
            Self::Duration => described("A duration, such as 7d."),
            Self::Id { prefix, .. } => schema::id(prefix),
            Self::List(item) => {
                // A patch replaces a list as a whole.
                let items = item.schema(if purpose == SchemaPurpose::Patch { SchemaPurpose::New } else { purpose });
                json!({"type": "array", "items": items})
            }
            Self::Object(fields) => form_schema(fields, purpose),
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
}

impl FormField {
    pub fn new(name: &'static str, accepts: FieldType, when_missing: WhenMissing) -> Self {
        Self { name, accepts, when_missing, is_fixed: false }
    }

    pub fn fixed(self) -> Self {
        Self { is_fixed: true, ..self }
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
    FormField::new("name", FieldType::Name, WhenMissing::Code)
}

pub fn currency() -> FormField {
    FormField::new("currency", FieldType::Currency, WhenMissing::ShopCurrency)
}

pub fn status() -> FormField {
    preset("status", FieldType::Choice(STATUSES), "ACTIVE")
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
