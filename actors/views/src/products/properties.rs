//! Filters by options, attributes and own fields, with the number of products for each value.
//!
//! A product keeps the set of its variants for each value, so that "red, L and available" means one
//! variant with all three. Names and values are compared by their hashes, without case.

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
};

use agora_domain::{
    Uid,
    catalogue::Product,
    command::NAME_CHARS_MAX,
    fields::{FIELD_PREFIX, FieldValue},
};
use serde::{Deserialize, Serialize};

use super::ProductEntry;
use crate::{id_hash::IdMap, listings::VariantSet};

/// Maximum number of values that are chosen together.
pub const FILTERS_MAX: usize = 30;
/// Maximum number of properties that are offered, and of the values of each.
const NAMES_SHOWN_MAX: usize = 8;
const VALUES_SHOWN_MAX: usize = 30;
/// A property with more values, such as a serial number, is not offered, unless a range can select them.
const VALUES_OF_NAME_MAX: usize = 500;
/// Maximum number of values that one search counts.
const VALUES_MAX: usize = 20_000;
/// Sizes of clothes, which are listed in this order.
const SIZES: [&str; 12] = ["xxs", "xs", "s", "m", "l", "xl", "xxl", "2xl", "xxxl", "3xl", "4xl", "5xl"];

/// One value of an option or an attribute of a product.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ProductProperty {
    name: u64,
    /// Also depends on the name.
    value: u64,
    variants: VariantSet,
    /// The position among the product's options, followed by its attributes and the texts of its own fields.
    at: usize,
}

/// Returns the text that selects a value: `name:value`, without these separators in its parts.
fn filter_of(name: &str, value: &str) -> String {
    format!("{}:{}", name.replace([':', '|'], " ").trim(), value.replace('|', " ").trim())
}

/// Returns [`ProductProperty::name`] and [`ProductProperty::value`].
pub(super) fn hashes(filter: &str) -> (u64, u64) {
    let (filter, mut hasher) = (filter.to_lowercase(), DefaultHasher::new());
    let (name, value) = filter.split_once(':').unwrap_or((filter.as_str(), ""));
    name.trim().hash(&mut hasher);
    let of_name = hasher.finish();
    value.trim().hash(&mut hasher);
    (of_name, hasher.finish())
}

/// The value of a filter by an integer field: `5..9`, `5..`, `..9` or `5`. Both ends are included.
#[derive(Clone, Copy, Debug, Default)]
pub struct NumberRange {
    pub low: Option<i64>,
    pub high: Option<i64>,
}

impl NumberRange {
    pub fn parse(text: &str) -> Option<Self> {
        let (low, high) = text.split_once("..").unwrap_or((text, text));
        let end = |text: &str| if text.is_empty() { Some(None) } else { text.parse::<i64>().ok().map(Some) };
        match [end(low.trim())?, end(high.trim())?] {
            [None, None] => None,
            [Some(low), Some(high)] if low > high => Some(Self { low: Some(high), high: Some(low) }),
            [low, high] => Some(Self { low, high }),
        }
    }

    fn contains(self, number: i64) -> bool {
        (self.low.unwrap_or(i64::MIN)..=self.high.unwrap_or(i64::MAX)).contains(&number)
    }
}

/// A value of an own field, and the variants that have it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FieldText {
    name: String,
    text: String,
    number: Option<i64>,
    variants: VariantSet,
}

/// Returns all integers, and all texts that can be choices. A search says which fields are filters, so a
/// change of a definition needs no new index.
pub(super) fn field_texts(product: &Product) -> Box<[FieldText]> {
    let variants = product.variants.iter().enumerate().map(|(at, variant)| (&variant.fields, VariantSet::of(at)));
    let mut all: BTreeMap<(&String, String, Option<i64>), VariantSet> = BTreeMap::new();
    for (values, having) in variants.chain([(&product.fields, VariantSet::ALL)]) {
        for (key, value) in values {
            let number = if let FieldValue::Integer(number) = value { Some(*number) } else { None };
            let short = value.texts().iter().filter(|text| text.chars().count() <= NAME_CHARS_MAX);
            for text in short.cloned().chain(number.map(|number| number.to_string())) {
                let known = all.entry((key, text, number)).or_default();
                *known = known.or(having);
            }
        }
    }

    all.into_iter()
        .map(|((key, text, number), variants)| FieldText {
            name: format!("{FIELD_PREFIX}{key}"),
            text,
            number,
            variants,
        })
        .collect()
}

pub(super) fn properties_of(product: &Product, fields: &[FieldText]) -> Box<[ProductProperty]> {
    let mut all: Vec<ProductProperty> = Vec::new();
    let mut add = |at: usize, name: &str, value: &str, variants: VariantSet| {
        if value.trim().is_empty() {
            return;
        }
        let (name, value) = hashes(&filter_of(name, value));
        match all.iter_mut().find(|known| known.value == value) {
            Some(known) => known.variants = known.variants.or(variants),
            None => all.push(ProductProperty { name, value, variants, at }),
        }
    };
    for (position, variant) in product.variants.iter().enumerate() {
        for (at, (name, value)) in product.options.iter().zip(&variant.options).enumerate() {
            add(at, name, value, VariantSet::of(position));
        }
    }
    for (at, (name, value)) in product.attributes.iter().enumerate() {
        add(product.options.len() + at, name, value, VariantSet::ALL);
    }
    for (at, field) in fields.iter().enumerate() {
        add(product.options.len() + product.attributes.len() + at, &field.name, &field.text, field.variants);
    }
    all.into()
}

/// A value that the found products have.
#[derive(Clone, Debug)]
pub struct PropertyCount {
    pub name: String,
    pub value: String,
    /// The value of an integer field, which a [`NumberRange`] also selects.
    pub number: Option<i64>,
    /// The text that selects it.
    pub filter: String,
    /// Number of products with this value that meet the conditions of all other properties.
    pub count: usize,
    pub is_chosen: bool,
    /// A product that has it, and may have its translation.
    pub product: Uid,
}

type CountedValue<'a> = (usize, &'a ProductEntry, &'a ProductProperty);

/// The chosen values of one name. A variant needs one of them.
struct ChosenProperty {
    name: u64,
    values: Vec<u64>,
    ranges: Vec<NumberRange>,
}

impl ChosenProperty {
    fn selects(&self, product: &ProductEntry, property: &ProductProperty) -> bool {
        let is_in_range = |number: i64| self.ranges.iter().any(|range| range.contains(number));
        property.name == self.name
            && (self.values.contains(&property.value) || number_of(product, property).is_some_and(is_in_range))
    }
}

/// Selects the products of one search, and counts their values.
pub(super) struct PropertyTally<'a> {
    chosen: Vec<ChosenProperty>,
    /// The names of the own fields that are filters. All others are neither counted nor matched.
    fields: Vec<u64>,
    only_available: bool,
    is_counting: bool,
    counts: IdMap<u64, CountedValue<'a>>,
    /// The number of different values of each name.
    names: IdMap<u64, usize>,
}

impl<'a> PropertyTally<'a> {
    pub(super) fn new(filters: &[String], keys: &[String], only_available: bool, is_counting: bool) -> Self {
        let mut chosen: Vec<ChosenProperty> = Vec::new();
        for filter in filters.iter().take(FILTERS_MAX) {
            let (name, value) = hashes(filter);
            let range = filter.split_once(':').and_then(|(_, text)| NumberRange::parse(text));
            match chosen.iter_mut().find(|known| known.name == name) {
                Some(known) => {
                    known.values.push(value);
                    known.ranges.extend(range);
                }
                None => chosen.push(ChosenProperty { name, values: vec![value], ranges: Vec::from_iter(range) }),
            }
        }

        let fields = keys.iter().map(|key| hashes(&format!("{FIELD_PREFIX}{key}")).0).collect();
        Self { chosen, fields, only_available, is_counting, counts: IdMap::default(), names: IdMap::default() }
    }

    /// Counts the values of a product, and returns whether it has the chosen ones.
    pub(super) fn admit(&mut self, product: &'a ProductEntry) -> bool {
        if self.chosen.is_empty() && !self.is_counting {
            return true;
        }
        // The variants that meet all conditions, and those that fail at most one.
        let mut meeting = if self.only_available { product.listing().available } else { VariantSet::ALL };
        let mut near = meeting;
        for chosen in &self.chosen {
            let having = having(product, chosen, &self.fields);
            near = near.and(having).or(meeting);
            meeting = meeting.and(having);
        }
        if self.is_counting && !near.is_empty() {
            for property in &product.properties {
                let counted = match self.chosen.iter().find(|chosen| chosen.name == property.name) {
                    Some(chosen) => meeting.or(near.without(having(product, chosen, &self.fields))),
                    None => meeting,
                };
                if !counted.and(property.variants).is_empty() && is_public(product, property, &self.fields) {
                    self.count(product, property);
                }
            }
        }
        self.chosen.is_empty() || !meeting.is_empty()
    }

    fn count(&mut self, product: &'a ProductEntry, property: &'a ProductProperty) {
        if let Some((count, ..)) = self.counts.get_mut(&property.value) {
            *count = count.saturating_add(1);
        } else if self.counts.len() < VALUES_MAX {
            let values = self.names.entry(property.name).or_default();
            *values = values.saturating_add(1);
            if *values <= VALUES_OF_NAME_MAX {
                self.counts.insert(property.value, (1, product, property));
            }
        }
    }

    /// Returns the values of each property that is chosen or has several, the most common property first.
    pub(super) fn finish(self) -> Vec<Vec<PropertyCount>> {
        let is_chosen = |value: u64| self.chosen.iter().any(|chosen| chosen.values.contains(&value));
        let mut by_name: IdMap<u64, Vec<CountedValue<'a>>> = IdMap::default();
        for counted in self.counts.values() {
            let has_few = self.names.get(&counted.2.name).is_some_and(|values| *values <= VALUES_OF_NAME_MAX);
            if has_few || number_of(counted.1, counted.2).is_some() {
                by_name.entry(counted.2.name).or_default().push(*counted);
            }
        }
        let has_range = |product: &ProductEntry, property: &ProductProperty| {
            number_of(product, property).is_some() && self.chosen.iter().any(|chosen| chosen.name == property.name)
        };
        let has_chosen = |values: &[CountedValue<'a>]| {
            values.iter().any(|(_, product, one)| is_chosen(one.value) || has_range(product, one))
        };
        let mut groups = Vec::from_iter(by_name.into_values().filter(|values| values.len() > 1 || has_chosen(values)));
        groups.sort_by_cached_key(|values| {
            let total: usize = values.iter().map(|(count, ..)| count).sum();
            // An integer may be an article number, which must not take the place of a colour.
            let is_number = values.first().is_some_and(|(_, product, one)| number_of(product, one).is_some());
            (!has_chosen(values), is_number, Reverse(total), values.first().map(|(_, _, one)| one.name))
        });
        let mut shown = Vec::new();
        for mut values in groups.into_iter().take(NAMES_SHOWN_MAX) {
            values.sort_unstable_by_key(|(count, _, one)| (!is_chosen(one.value), Reverse(*count), one.value));
            let values = values.into_iter().take(VALUES_SHOWN_MAX).filter_map(|(count, product, property)| {
                let (name, value) = texts(product, property)?;
                let filter = filter_of(name, value);
                let is_chosen = is_chosen(property.value);
                let name = name.to_owned();
                let value = value.to_owned();
                let number = number_of(product, property);
                Some(PropertyCount { name, value, number, filter, count, is_chosen, product: product.id })
            });
            let mut values: Vec<PropertyCount> = values.collect();
            values.sort_by_cached_key(|one| (one.number, natural_key(&one.value)));
            shown.push(values);
        }
        // The form keeps its order while the buyer chooses.
        shown.sort_by_cached_key(|values| values.first().map(|one| one.name.to_lowercase()));
        shown
    }
}

fn is_public(product: &ProductEntry, property: &ProductProperty, fields: &[u64]) -> bool {
    property.at < product.options.len() + product.attributes.len() || fields.contains(&property.name)
}

/// Returns the variants that have one of some values.
fn having(product: &ProductEntry, chosen: &ChosenProperty, fields: &[u64]) -> VariantSet {
    let properties = product.properties.iter().filter(|property| chosen.selects(product, property));
    let properties = properties.filter(|property| is_public(product, property, fields));
    properties.fold(VariantSet::default(), |all, property| all.or(property.variants))
}

fn field_of<'a>(product: &'a ProductEntry, property: &ProductProperty) -> Option<&'a FieldText> {
    product.field_texts.get(property.at.checked_sub(product.options.len() + product.attributes.len())?)
}

fn number_of(product: &ProductEntry, property: &ProductProperty) -> Option<i64> {
    field_of(product, property)?.number
}

/// Returns the name and the value as the product writes them.
fn texts<'a>(product: &'a ProductEntry, property: &ProductProperty) -> Option<(&'a str, &'a str)> {
    if let Some(field) = field_of(product, property) {
        return Some((field.name.as_str(), field.text.as_str()));
    }
    let Some(name) = product.options.get(property.at) else {
        let (name, value) = product.attributes.get(property.at.checked_sub(product.options.len())?)?;
        return Some((name.as_str(), value.as_str()));
    };
    let mut variants = product.variants.iter().enumerate();
    let (_, variant) = variants.find(|(position, _)| !property.variants.and(VariantSet::of(*position)).is_empty())?;
    Some((name.as_str(), variant.options.get(property.at)?.as_str()))
}

/// Sorts sizes from small to large, then numbers by their whole part, then words.
fn natural_key(value: &str) -> (usize, u64, String) {
    let value = value.trim().to_lowercase();
    let size = SIZES.iter().position(|size| *size == value).unwrap_or(SIZES.len());
    let number = value.split(|sign: char| !sign.is_ascii_digit()).next().and_then(|digits| digits.parse().ok());
    (size, number.unwrap_or(u64::MAX), value)
}
