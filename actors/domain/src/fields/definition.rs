//! The definition of an own field.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::value::{FieldType, FieldValue, INTEGER_MAX, ValueRule};
use crate::{
    check::{Check, FieldFault},
    document::{DocumentBody, DocumentKind, GUARDS_LEVEL, ListLimit, NoAction, TERMS_LEVEL},
    error_text::ErrorText,
    form,
    id::SkuId,
    json_text::optional_id,
    lengths::NAME_CHARS_MAX,
    money::Currency,
    people::{AuditTopic, Permission},
};

/// Maximum number of fields of one [`FieldOwner`] that are not archived.
pub const FIELDS_MAX: usize = 50;
/// Maximum number of all fields, with the archived ones. Every node keeps them in memory.
pub const DEFINITIONS_MAX: usize = 600;
const KEY_CHARS_MAX: usize = 40;
const CHOICES_MAX: usize = 100;
/// Maximum distance of the limit of a date from today.
const DAYS_MAX: i64 = 50_000;
/// Maximum number of characters that a field can allow in a text that buyers enter or orders store.
pub const FIELD_CHARS_MAX: i64 = 2_000;
/// Maximum number of characters that any other field can allow in a text.
pub const LONG_FIELD_CHARS_MAX: i64 = 16_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum FieldOwner {
    Product,
    Variant,
    Category,
    Customer,
    Order,
    Line,
}

impl FieldOwner {
    pub const ALL: [Self; 6] = [Self::Product, Self::Variant, Self::Category, Self::Customer, Self::Order, Self::Line];
    pub const CATALOGUE: [Self; 3] = [Self::Product, Self::Variant, Self::Category];

    pub fn as_str(self) -> &'static str {
        ["product", "variant", "category", "customer", "order", "line"][self as usize]
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum FieldAccess {
    #[default]
    Staff,
    Public,
    Buyer,
}

/// The texts of a field in one language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct OwnFieldTexts {
    /// Null for the original.
    #[schemars(transform = form::name)]
    pub label: Option<String>,
    /// Null for the original.
    #[schemars(transform = form::name)]
    pub help: Option<String>,
    /// The text to show for each choice.
    #[serde(default)]
    #[schemars(transform = form::name)]
    pub choices: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnField {
    /// The objects that have the field. It never changes.
    #[schemars(transform = form::fixed)]
    pub on: FieldOwner,
    /// Its name in `fields`, conditions and files. It never changes, and no other field has it.
    #[schemars(transform = form::fixed, length(min = 1, max = KEY_CHARS_MAX))]
    #[schemars(transform = form::example("blade_cm"))]
    pub key: String,
    /// It never changes. A `picture` is the hash of an uploaded file, and only for the catalogue.
    #[serde(rename = "type")]
    #[schemars(transform = form::fixed)]
    pub kind: FieldType,
    /// The name that people read.
    #[schemars(transform = form::name)]
    pub label: String,
    /// Shown below the input.
    #[schemars(transform = form::name)]
    pub help: Option<String>,
    /// Buyers never see a `STAFF` field, read a `PUBLIC` one, and enter a `BUYER` one.
    #[serde(default)]
    pub access: FieldAccess,
    /// Whether buyers must enter it. Staff and programs never have to.
    #[serde(default)]
    pub required: bool,
    /// The lowest integer, or the least number of characters in a text. For a date of an order or a
    /// line: the earliest day that buyers can choose, in days after the order.
    #[schemars(transform = form::whole(-INTEGER_MAX, INTEGER_MAX))]
    pub min: Option<i64>,
    /// The highest integer, or the most characters in a text: 200 with null, and up to 16,000, or 2,000 for
    /// orders, lines and `BUYER` fields. For a date: the latest day, counted like `min`.
    #[schemars(transform = form::whole(-INTEGER_MAX, INTEGER_MAX))]
    pub max: Option<i64>,
    /// Whether a text may have several lines.
    #[serde(default)]
    pub multiline: bool,
    /// The values of the types `choice` and `choices`. Objects keep one that is removed here.
    #[serde(default)]
    #[schemars(transform = form::name, length(max = CHOICES_MAX))]
    pub choices: Vec<String>,
    /// An expression that selects the lines or orders for which the field is asked. Null for all.
    #[schemars(length(max = 1_000))]
    pub condition: Option<String>,
    /// For each currency, an expression for the minor units that a value adds to a line's unit price.
    /// On a gift card, they become a part of its value.
    #[serde(default)]
    #[schemars(extend("additionalProperties" = {"type": "string", "maxLength": 1_000}))]
    pub surcharge: BTreeMap<String, String>,
    /// A SKU that is sold with each unit that has a value, in a line of its own with its own price and
    /// tax. The field is offered only while that SKU is sellable. Absent without a fee.
    #[serde(default, with = "optional_id", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<SkuId>")]
    pub fee_sku_id: Option<SkuId>,
    /// Whether a value makes the goods for their buyer, as an engraving does. Such a line is sold without the
    /// right of withdrawal, and only staff can cancel it once it is paid or confirmed. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub personalises: bool,
    /// Fields are shown by ascending position, then by age.
    #[serde(default)]
    #[schemars(transform = form::whole(0, 1_000))]
    pub position: i32,
    /// An archived field gets no new values, and is not shown to buyers. Objects keep their values.
    #[serde(default)]
    pub archived: bool,
    /// By language. A patch changes only the given texts, and `null` removes one.
    #[serde(default)]
    #[schemars(transform = form::by_language)]
    pub translations: BTreeMap<String, OwnFieldTexts>,
}

impl OwnField {
    /// Returns an optional field without limits, whose label is its key.
    pub fn new(on: FieldOwner, key: &str, kind: FieldType, access: FieldAccess) -> Self {
        Self {
            on,
            key: key.to_owned(),
            kind,
            label: key.to_owned(),
            help: None,
            access,
            required: false,
            min: None,
            max: None,
            multiline: false,
            choices: Vec::new(),
            condition: None,
            surcharge: BTreeMap::new(),
            fee_sku_id: None,
            personalises: false,
            position: 0,
            archived: false,
            translations: BTreeMap::new(),
        }
    }

    pub fn is_public(&self) -> bool {
        self.access != FieldAccess::Staff
    }

    pub fn rule(&self) -> ValueRule<'_> {
        ValueRule { kind: self.kind, min: self.min, max: self.max, multiline: self.multiline, choices: &self.choices }
    }

    pub fn label_in(&self, tag: &str) -> &str {
        self.translations.get(tag).and_then(|texts| texts.label.as_deref()).unwrap_or(&self.label)
    }

    pub fn help_in(&self, tag: &str) -> Option<&str> {
        self.translations.get(tag).and_then(|texts| texts.help.as_deref()).or(self.help.as_deref())
    }

    pub fn choice_in<'a>(&'a self, choice: &'a str, tag: &str) -> &'a str {
        self.translations.get(tag).and_then(|texts| texts.choices.get(choice)).map_or(choice, String::as_str)
    }

    /// Returns a value as people read it in the language with this tag.
    pub fn text_in(&self, value: &FieldValue, tag: &str) -> String {
        if self.kind.has_choices() {
            Vec::from_iter(value.texts().iter().map(|choice| self.choice_in(choice, tag))).join(", ")
        } else if *value == FieldValue::Boolean(true) {
            "✓".to_owned()
        } else {
            value.to_string()
        }
    }

    /// Returns all faults but those of its expressions.
    pub fn faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        self.check_texts(&mut check);

        let is_in_catalogue = FieldOwner::CATALOGUE.contains(&self.on);
        let is_entered = self.access == FieldAccess::Buyer;
        let is_of_line = self.on == FieldOwner::Line;
        let is_text = self.kind == FieldType::Text;
        let is_ordered = is_of_line || self.on == FieldOwner::Order;
        let counts_days = self.kind == FieldType::Date && is_ordered;
        let days = counts_days.then(|| (self.min.unwrap_or(-DAYS_MAX), self.max.unwrap_or(DAYS_MAX)));
        let limits = self.rule().limits().or(days);
        for (at, is_used, is_possible, others) in [
            ("/type", self.kind == FieldType::Picture, is_in_catalogue, "of products, variants and categories"),
            ("/access", is_entered, !is_in_catalogue, "of customers, orders and lines"),
            ("/required", self.required, is_entered, "with the access BUYER"),
            ("/min", self.min.is_some(), limits.is_some(), "with a text, an integer, or a date of an order or line"),
            ("/max", self.max.is_some(), limits.is_some(), "with a text, an integer, or a date of an order or line"),
            ("/multiline", self.multiline, is_text, "of the type text"),
            ("/choices", !self.choices.is_empty(), self.kind.has_choices(), "of the types choice and choices"),
            ("/condition", self.condition.is_some(), is_ordered, "of orders and lines"),
            ("/surcharge", !self.surcharge.is_empty(), is_of_line, "of lines"),
            ("/fee_sku_id", self.fee_sku_id.is_some(), is_of_line, "of lines"),
            ("/personalises", self.personalises, is_of_line && is_entered, "of lines with the access BUYER"),
        ] {
            check.require(
                is_possible || !is_used,
                at,
                ErrorText::new("is only for fields {others}").with("others", others),
            );
        }

        if let Some((min, max)) = limits {
            let allowed = match self.kind {
                FieldType::Text if is_entered || is_ordered => 1..=FIELD_CHARS_MAX,
                FieldType::Text => 1..=LONG_FIELD_CHARS_MAX,
                FieldType::Date => -DAYS_MAX..=DAYS_MAX,
                _ => -INTEGER_MAX..=INTEGER_MAX,
            };
            let (lowest, highest) = allowed.clone().into_inner();
            check.require(
                allowed.contains(&max),
                "/max",
                ErrorText::new("must be from {min} to {max}").with("min", lowest).with("max", highest),
            );
            check.require(
                (lowest..=max).contains(&min),
                "/min",
                ErrorText::new("must be from {min} to {max}").with("min", lowest).with("max", max),
            );
        }

        let lacks_choices = self.kind.has_choices() && self.choices.is_empty();
        check.require(
            !lacks_choices,
            "/choices",
            ErrorText::new("must have 1 to {max} items").with("max", CHOICES_MAX),
        );

        let is_currency = |code: &String| code.parse::<Currency>().is_ok_and(|currency| currency.as_str() == code);
        let has_currencies = self.surcharge.keys().all(is_currency);
        check.require(has_currencies, "/surcharge", "must be a code of ISO 4217, such as CNY or EUR");
        check.faults
    }

    fn check_texts(&self, check: &mut Check) {
        if check.label(format_args!("/key"), &self.key, KEY_CHARS_MAX).is_some() {
            let is_name = self.key.starts_with(|first: char| first.is_ascii_lowercase())
                && self.key.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
            check.require(is_name, "/key", "must begin with a letter, and have only a-z 0-9 _");
        }

        let mut texts = vec![("/label".to_owned(), Some(&self.label)), ("/help".to_owned(), self.help.as_ref())];
        let mut seen = BTreeSet::new();
        for (row, choice) in check.list("/choices", &self.choices, CHOICES_MAX) {
            // Filters ignore the case.
            check.unique(format_args!("/choices/{row}"), choice.to_lowercase(), &mut seen);
            texts.push((format!("/choices/{row}"), Some(choice)));
        }
        for (tag, translated) in &self.translations {
            texts.push((format!("/translations/{tag}/label"), translated.label.as_ref()));
            texts.push((format!("/translations/{tag}/help"), translated.help.as_ref()));
            for (choice, text) in &translated.choices {
                texts.push((pointer(&format!("/translations/{tag}/choices"), choice), Some(text)));
            }
        }

        for (at, text) in texts {
            if let Some(text) = text {
                check.label(format_args!("{at}"), text, NAME_CHARS_MAX);
            }
        }
    }
}

/// Returns the JSON pointer to a member of the object at `at`. A long name is cut.
pub(super) fn pointer(at: &str, name: &str) -> String {
    let name: String = name.chars().take(NAME_CHARS_MAX).collect();
    format!("{at}/{}", name.replace('~', "~0").replace('/', "~1"))
}

impl DocumentBody for OwnField {
    const KIND: DocumentKind = DocumentKind {
        number: 240,
        name: "own_field",
        id_prefix: "fld_",
        event_prefix: "shop.field",
        event_verbs: &["created", "changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[("fee_sku_id", GUARDS_LEVEL)],
        personal_data: None,
    };
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of own fields", DEFINITIONS_MAX));
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.key)
    }
}
