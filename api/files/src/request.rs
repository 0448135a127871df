//! The requests to the API that import a product.

use std::collections::BTreeMap;

use agora_domain::{
    catalogue::slug_of,
    markdown::{move_pictures, picture_at},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_128;

use crate::{catalogue::ImportedProduct, html::plain_text};

/// A request that creates something for an import, such as a product with its SKUs: `POST
/// /api/v2/products`.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct ProductRequest {
    /// An idempotency key, which depends on the contents alone.
    pub key: String,
    /// A `NewProduct`.
    #[schemars(with = "serde_json::Map<String, Value>")]
    pub body: Value,
}

/// Returns an idempotency key for a request of an import. The same file gives the same keys, so an
/// interrupted import can be repeated from the beginning.
pub fn request_key(subject: &str, body: &Value) -> String {
    format!("import-{:032x}", xxh3_128(format!("{subject}\n{body}").as_bytes()))
}

/// Returns the hash in the address of a picture. It is the same in every shop.
pub fn picture_hash(cell: &str) -> Option<&str> {
    picture_at(&cell[cell.rfind("/media/")?..]).map(|(hash, _)| hash)
}

/// Returns the cells that are addresses of pictures in a shop.
pub fn pictures_in_cells(cells: &BTreeMap<String, String>) -> Vec<&String> {
    cells.values().filter(|cell| cell.starts_with("http") && picture_hash(cell).is_some()).collect()
}

impl ImportedProduct {
    /// Returns the addresses of the pictures in the description and in own fields that have to be downloaded.
    pub fn further_pictures(&self) -> Vec<String> {
        let mut addresses: Vec<String> = Vec::new();
        self.markdown_with(|address| {
            if !addresses.iter().any(|known| known == address) {
                addresses.push(address.to_owned());
            }
            None
        });

        let cells = self.variants.iter().map(|variant| &variant.field_cells).chain([&self.field_cells]);
        addresses.extend(cells.flat_map(pictures_in_cells).cloned());
        addresses
    }

    /// Returns the formatted description with the pictures for which `hash_of` has a hash, and links to
    /// the others.
    pub fn markdown_with(&self, mut hash_of: impl FnMut(&str) -> Option<String>) -> Option<String> {
        Some(move_pictures(self.markdown.as_ref()?, &mut |address| match picture_at(address) {
            Some(_) => Some(address.to_owned()),
            None => hash_of(address).map(|hash| format!("/media/{hash}")),
        }))
    }

    /// Returns the request that creates the product. Its categories must exist already.
    pub fn request(&self, category_ids: &[String]) -> ProductRequest {
        let body = self.request_body(category_ids);
        ProductRequest { key: request_key(&self.external_id, &body), body }
    }

    /// Returns the body of [`Self::request`].
    pub fn request_body(&self, category_ids: &[String]) -> Value {
        let variants = self.variants.iter().map(|variant| {
            let mut fields = json!({
                "code": variant.sku_code,
                "price": variant.price,
                "options": variant.options,
                "barcode": variant.barcode,
                "weight_g": variant.weight_g,
            });
            let on_hand = variant.unlocated_units();
            if on_hand > 0 && variant.is_tracked {
                fields["on_hand"] = on_hand.into();
            }
            // Defaults are left out, so that the keys of ordinary goods are the same in every release.
            for (name, value, default) in [
                ("counts_stock", variant.is_tracked, true),
                ("needs_shipping", variant.needs_shipping, true),
                ("can_backorder", variant.can_backorder && variant.is_tracked, false),
                ("sellable", variant.sellable, true),
                ("gift_card", variant.is_gift_card, false),
            ] {
                if value != default {
                    fields[name] = value.into();
                }
            }
            if let Some(other) = variant.compare_at.filter(|other| other.0.currency == variant.price.0.currency) {
                fields["compare_at_minor"] = other.0.minor.into();
            }
            for (name, text) in [
                ("compare_at_kind", &variant.compare_at_kind),
                ("content", &variant.content),
                ("content_base", &variant.content_base),
            ] {
                if let Some(text) = text {
                    fields[name] = text.as_str().into();
                }
            }
            fields
        });
        let plain = || if self.is_plain_text { self.description.clone() } else { plain_text(&self.description) };
        let description = self.markdown_with(|_| None).unwrap_or_else(plain);
        let mut body = json!({
            "title": self.title,
            // Without a slug, the shop makes a new one from the title.
            "slug": self.slug.as_deref().map(slug_of).filter(|slug| !slug.is_empty()),
            "description": description,
            "status": self.status,
            "category_ids": category_ids,
            "tags": self.tags,
            "attributes": self.attributes,
            "options": self.options,
            "variants": variants.collect::<Vec<_>>(),
            "external_id": self.external_id,
        });
        if self.markdown.is_some() {
            body["description_format"] = "MARKDOWN".into();
        }
        if self.hidden {
            body["hidden"] = true.into();
        }
        if let Some(class) = &self.tax_class {
            body["tax_class"] = class.as_str().into();
        }
        for (name, text) in self.plain_fields.iter().filter(|(name, _)| !name.starts_with('/')) {
            let days = text.parse::<u16>().ok().filter(|_| *name == "extra_delivery_days");
            body[name] = days.map_or_else(|| json!((!text.is_empty()).then_some(text)), Value::from);
        }
        body
    }
}
