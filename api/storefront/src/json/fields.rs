//! The own fields that buyers read or enter. Their expressions are not published.

use std::collections::BTreeMap;

use agora_api_base::{request::query::Query, response::problem::ApiResult};
use agora_domain::fields::{FIELD_PREFIX, FieldAccess, FieldOwner, FieldType, OwnField, OwnFields};
use agora_views::products::NumberRange;
use schemars::JsonSchema;
use serde::Serialize;

use crate::rows::StoreRows;

#[derive(Serialize, JsonSchema)]
pub struct StorefrontFields<'a> {
    data: Vec<StorefrontField<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct StorefrontField<'a> {
    /// The objects that have the field.
    on: FieldOwner,
    /// Its name in `fields`.
    key: &'a str,
    #[serde(rename = "type")]
    kind: FieldType,
    /// The name to show.
    label: &'a str,
    /// Shown below the input.
    help: Option<&'a str>,
    /// Buyers read a `PUBLIC` field, and enter a `BUYER` one.
    access: FieldAccess,
    /// Whether buyers must enter it.
    required: bool,
    /// The lowest integer, or the least number of characters in a text.
    min: Option<i64>,
    /// The highest integer, or the most characters in a text.
    max: Option<i64>,
    /// The first day that can be chosen today, such as 2027-01-31. Null for no limit.
    earliest: Option<String>,
    /// The last day that can be chosen today. Null for no limit.
    latest: Option<String>,
    /// Whether a text may have several lines.
    multiline: bool,
    /// The values of the types `choice` and `choices`, which are the same in all languages.
    choices: &'a [String],
    /// The text to show for each choice.
    choice_labels: BTreeMap<&'a str, &'a str>,
    /// Whether it is asked only for some lines or orders.
    has_condition: bool,
    /// Whether a value can raise the price.
    has_surcharge: bool,
    /// Whether a line with a value is sold without the right of withdrawal.
    personalises: bool,
}

impl<'a> StorefrontFields<'a> {
    pub fn new(rows: &'a StoreRows, only: Option<FieldOwner>) -> Self {
        let owners = FieldOwner::ALL.into_iter().filter(|on| only.is_none_or(|only| only == *on));
        let public = owners.flat_map(|on| rows.offers.rules.fields.of(on)).filter(|field| field.is_public());
        Self { data: public.map(|field| StorefrontField::new(field, rows)).collect() }
    }
}

impl<'a> StorefrontField<'a> {
    fn new(field: &'a OwnField, rows: &StoreRows) -> Self {
        let tag = rows.language.tag();
        let [earliest, latest] = rows.offers.rules.allowed_days(field, rows.api.shop.now_ms());
        let (min, max) = field.rule().limits().unzip();
        Self {
            on: field.on,
            key: &field.key,
            kind: field.kind,
            label: field.label_in(tag),
            help: field.help_in(tag),
            access: field.access,
            required: field.required,
            min,
            max,
            earliest,
            latest,
            multiline: field.multiline,
            choices: &field.choices,
            choice_labels: field.choices.iter().map(|choice| (choice.as_str(), field.choice_in(choice, tag))).collect(),
            has_condition: field.condition.is_some(),
            has_surcharge: !field.surcharge.is_empty() || field.fee_sku_id.is_some(),
            personalises: field.personalises,
        }
    }
}

/// # Errors
/// 400 if `filter` names a field that is no filter. A hidden field counts as unknown.
pub fn check_filters(query: &Query<'_>, all: &OwnFields) -> ApiResult<()> {
    let is_valid = |key: &str, value: &str| {
        let field = all.filters().find(|field| field.key == key);
        field.is_some_and(|field| field.kind.has_choices() || NumberRange::parse(value).is_some())
    };
    let must_be = "a choice, a whole number or a range such as 5..9, of a public field of that type";
    let read = query.read_given("filter", must_be, |given| {
        let mut named = given.split('|').filter_map(|filter| filter.trim().strip_prefix(FIELD_PREFIX)?.split_once(':'));
        named.all(|(key, value)| is_valid(key, value)).then_some(())
    });
    read.map(drop)
}
