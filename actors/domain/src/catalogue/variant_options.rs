//! The values by which buyers choose among the variants of a product.
//!
//! Invariant: no change gives two variants the same values. Earlier releases have stored such
//! variants, and these do not prevent other changes of their product.

use std::collections::BTreeMap;

use serde_json::json;

use super::product::{Product, ProductVariant};
use crate::document::{CodedRefusal, RefusalCode};

impl Product {
    /// Returns the values of a variant after the options have been replaced by `names`. A value
    /// follows the name of its option. A new name in the place of a removed one renames it.
    pub(super) fn values_under(&self, names: &[String], variant: &ProductVariant) -> Vec<String> {
        let column = |(at, name): (usize, &String)| {
            let renamed = || self.options.get(at).filter(|old| !names.contains(old)).map(|_| at);
            self.options.iter().position(|old| old == name).or_else(renamed)
        };
        let value = |column: Option<usize>| variant.options.get(column?).cloned();
        names.iter().enumerate().map(column).map(|column| value(column).unwrap_or_default()).collect()
    }

    /// # Errors
    /// Two variants have the same values, and did not have them `before`.
    pub fn check_options(&self, before: Option<&Self>) -> Result<(), CodedRefusal> {
        let stored = |variant: &ProductVariant| {
            before?.variants.iter().find(|old| old.sku_id == variant.sku_id).map(|old| &old.options)
        };
        let mut firsts = BTreeMap::new();
        for (at, variant) in self.variants.iter().enumerate() {
            let first = *firsts.entry(&variant.options).or_insert(at);
            if first == at || stored(variant).is_some_and(|values| stored(&self.variants[first]) == Some(values)) {
                continue;
            }
            let advice = if self.options.is_empty() {
                "add an option in which they differ".to_owned()
            } else {
                format!("both have {}; change one of them", json!(variant.options))
            };
            let detail = format!("buyers could not choose between /variants/{first} and /variants/{at}: {advice}");
            let details = json!({"variants": [first, at], "options": variant.options});
            return Err(CodedRefusal::new(RefusalCode::DuplicateOptions, detail, &details));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{SkuId, Uid};

    fn words(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    fn product(variants: &[(u128, &str)]) -> Product {
        let variants = variants.iter().map(|(id, values)| ProductVariant {
            sku_id: SkuId(Uid(*id)),
            options: words(values),
            barcode: None,
            weight_g: None,
            picture: None,
            counts_stock: None,
            needs_shipping: None,
            can_backorder: None,
            gift_card: false,
            compare_at_minor: None,
            compare_at_kind: None,
            content: None,
            content_base: None,
            fields: [].into(),
        });
        Product { options: words("Size Colour"), variants: variants.collect(), ..Product::default() }
    }

    #[test]
    fn values_follow_the_names_of_their_options() {
        let shirt = product(&[(1, "M red")]);
        for (names, values) in [
            ("Colour Size", "red M"),
            ("Colour", "red"),
            ("Size Color", "M red"),
            ("Größe Farbe", "M red"),
            ("Fit Size Colour", " M red"),
        ] {
            assert_eq!(shirt.values_under(&words(names), &shirt.variants[0]), words(values), "{names}");
        }
    }

    #[test]
    fn stored_duplicates_stay_editable_but_get_no_further_ones() {
        let stored = product(&[(1, "S red"), (2, "M red"), (3, "M red")]);
        let clash = |variants| product(variants).check_options(Some(&stored)).err().map(|refusal| refusal.details);
        assert_eq!(clash(&[(3, "M red"), (2, "M red"), (4, "L red")]), None);
        assert_eq!(clash(&[(2, "M blue"), (3, "M blue")]), None);
        assert!(clash(&[(2, "M red"), (3, "M red"), (4, "M red")]).unwrap().contains("[0,2]"));
        assert!(clash(&[(1, "M red"), (2, "M red")]).unwrap().contains("[0,1]"));
        assert!(stored.check_options(None).is_err());
    }
}
