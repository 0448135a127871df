//! The optional texts of a product that are translated, shown to buyers, imported and exported.
//!
//! Each is a field of [`Product`], [`ProductFields`] and [`Translation`]. Code that treats them alike
//! walks [`PRODUCT_TEXTS`]. Safety warnings are not among them, because their translations expire.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};

use super::{product::Product, product_request::ProductFields, translation::Translation};
use crate::document::DocumentBody;

/// Append only: the digest of a product's texts depends on their order.
pub const PRODUCT_TEXTS: &[ProductText] = &[
    ProductText {
        name: "seo_title",
        stored: TextField(|product| &product.seo_title, |product| &mut product.seo_title),
        requested: TextField(|fields| &fields.seo_title, |fields| &mut fields.seo_title),
        translated: TextField(|texts| &texts.seo_title, |texts| &mut texts.seo_title),
        is_one_line: true,
        stands_for: Some(MainText::Title),
        about_shown: "Replaces `title` in search results.",
        about_original: "The title in search results, if the product has its own.",
    },
    ProductText {
        name: "seo_description",
        stored: TextField(|product| &product.seo_description, |product| &mut product.seo_description),
        requested: TextField(|fields| &fields.seo_description, |fields| &mut fields.seo_description),
        translated: TextField(|texts| &texts.seo_description, |texts| &mut texts.seo_description),
        is_one_line: false,
        stands_for: Some(MainText::Description),
        about_shown: "Replaces `description` in search results.",
        about_original: "The text in search results, if the product has its own.",
    },
];

pub struct ProductText {
    /// The name of its field in all JSON.
    pub name: &'static str,
    pub stored: TextField<Product, String>,
    pub requested: TextField<ProductFields, Option<String>>,
    pub translated: TextField<Translation, String>,
    /// Whether a translation of it is checked like a name, and not like a description.
    pub is_one_line: bool,
    /// The text that it replaces in some places. Buyers then see a translation of that text rather
    /// than the original of this one, and a copy of the product does not inherit its translations.
    pub stands_for: Option<MainText>,
    /// Its description in the API of the storefront.
    about_shown: &'static str,
    /// Its description in the API of translations, as a text of the original.
    about_original: &'static str,
}

#[derive(Clone, Copy, Debug)]
pub enum MainText {
    Title,
    Description,
}

/// An optional field of the struct `S`.
pub struct TextField<S, T>(fn(&S) -> &Option<T>, fn(&mut S) -> &mut Option<T>);

impl<S, T> TextField<S, T> {
    pub fn of<'a>(&self, owner: &'a S) -> Option<&'a T> {
        self.0(owner).as_ref()
    }

    pub fn set(&self, owner: &mut S, value: Option<T>) {
        *self.1(owner) = value;
    }
}

impl ProductText {
    /// Returns the feature level from which a product can have this text.
    pub fn level(&self) -> u32 {
        let addition = Product::KIND.additions.iter().find(|(name, _)| *name == self.name);
        addition.map_or(Product::KIND.level, |(_, level)| *level)
    }
}

/// The [`PRODUCT_TEXTS`] that a product has, by their names. A response flattens them into its fields.
#[derive(Debug, Default)]
pub struct ProductTexts(Vec<(&'static str, String)>);

impl ProductTexts {
    pub fn of(product: &Product) -> Self {
        let named = |text: &ProductText| Some((text.name, text.stored.of(product)?.clone()));
        Self(PRODUCT_TEXTS.iter().filter_map(named).collect())
    }

    pub fn values(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(_, value)| value.as_str())
    }

    /// Describes them as buyers see them.
    pub fn shown_schema(_: &mut SchemaGenerator) -> Schema {
        schema(|text| text.about_shown)
    }

    /// Describes them as the original of a translation.
    pub fn original_schema(_: &mut SchemaGenerator) -> Schema {
        schema(|text| text.about_original)
    }
}

fn schema(about: fn(&ProductText) -> &'static str) -> Schema {
    let property = |text: &ProductText| (text.name.to_owned(), json!({"type": "string", "description": about(text)}));
    let properties: Map<String, Value> = PRODUCT_TEXTS.iter().map(property).collect();
    json_schema!({"type": "object", "properties": properties})
}

impl Serialize for ProductTexts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check_field<S: Default + Serialize, T: Serialize>(field: &TextField<S, T>, name: &str, value: T) {
        let mut owner = S::default();
        field.set(&mut owner, Some(value));
        assert_eq!(json!(owner)[name], "Tea", "{name}");
        assert_eq!(json!(field.of(&owner)), "Tea", "{name}");
    }

    #[test]
    fn each_text_reads_and_writes_the_fields_with_its_name() {
        for text in PRODUCT_TEXTS {
            check_field(&text.stored, text.name, "Tea".to_owned());
            check_field(&text.requested, text.name, Some("Tea".to_owned()));
            check_field(&text.translated, text.name, "Tea".to_owned());
        }
    }

    #[test]
    fn products_and_translations_get_each_text_at_the_same_feature_level() {
        for text in PRODUCT_TEXTS {
            assert!(Translation::KIND.additions.contains(&(text.name, text.level())), "{}", text.name);
        }
    }
}
