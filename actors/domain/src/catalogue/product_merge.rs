//! Makes one product from another: with the fields of a request, with a translation, or without its texts.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

use super::{
    product::{DescriptionFormat, Product},
    product_request::{ProductFields, RequestedSku, SkuOfVariant, set, sku_name},
    product_text::{MainText, PRODUCT_TEXTS},
    translation::Translation,
};
use crate::SkuId;

impl ProductFields {
    /// Returns the product with these fields, and what the request does to the SKUs of its
    /// variants. `before` is `None` for a new product. `next_id` returns the ids of new SKUs.
    pub fn apply(self, before: Option<&Product>, mut next_id: impl FnMut() -> SkuId) -> (Product, Vec<SkuOfVariant>) {
        let mut product = before.cloned().unwrap_or_default();
        for text in PRODUCT_TEXTS {
            if let Some(value) = text.requested.of(&self) {
                text.stored.set(&mut product, value.clone());
            }
        }
        set(&mut product.title, self.title);
        set(&mut product.slug, self.slug);
        set(&mut product.description, self.description);
        set(&mut product.description_format, self.description_format);
        set(&mut product.status, self.status);
        set(&mut product.category_ids, self.category_ids);
        set(&mut product.tags, self.tags);
        set(&mut product.attributes, self.attributes);
        if let Some(names) = self.options {
            let values: Vec<_> = product.variants.iter().map(|variant| product.values_under(&names, variant)).collect();
            product.variants.iter_mut().zip(values).for_each(|(variant, values)| variant.options = values);
            product.options = names;
        }
        set(&mut product.media, self.media);
        set(&mut product.hidden, self.hidden);
        set(&mut product.extra_delivery_days, self.extra_delivery_days);
        set(&mut product.withdrawal_exception, self.withdrawal_exception);
        set(&mut product.manufacturer_id, self.manufacturer_id);
        set(&mut product.safety_warnings, self.safety_warnings);
        product.fields = self.fields.applied_to(product.fields);
        if let Some(external_id) = self.external_id {
            product.external_id = Some(external_id).filter(|id| !id.is_empty());
        }
        set(&mut product.tax_class, self.tax_class.map(|class| Some(class).filter(|class| !class.is_empty())));
        let options = product.options.len();
        let requested = match self.variants {
            Some(variants) => {
                let earlier = mem::take(&mut product.variants);
                let mut requested = Vec::with_capacity(variants.len());
                for variant in variants {
                    let sku_id = match &variant.sku {
                        RequestedSku::Existing { id, .. } => *id,
                        RequestedSku::New { .. } => next_id(),
                    };
                    product.variants.push(variant.stored(sku_id, earlier.iter().find(|old| old.sku_id == sku_id)));
                    requested.push((variant.sku, variant.sellable));
                }
                requested
            }
            None => product
                .variants
                .iter()
                .map(|variant| (RequestedSku::Existing { id: variant.sku_id, price: None }, None))
                .collect(),
        };
        for variant in &mut product.variants {
            variant.options.resize(options, String::new());
        }
        let skus = product.variants.iter().zip(requested).map(|(variant, (requested, sellable))| SkuOfVariant {
            id: variant.sku_id,
            name: sku_name(&product.title, &variant.options),
            requested,
            sellable,
        });
        let skus = skus.collect();
        (product, skus)
    }
}

impl Translation {
    fn has(&self, text: MainText) -> bool {
        match text {
            MainText::Title => self.name.is_some(),
            MainText::Description => self.description.is_some(),
        }
    }

    /// Replaces the texts of a product. An option keeps its values if two of them would read the same,
    /// because buyers could not choose between them. Returns whether none had to.
    pub fn apply(&self, product: &mut Product) -> bool {
        if let Some(name) = &self.name {
            product.title.clone_from(name);
        }
        if let Some(description) = &self.description {
            product.description.clone_from(description);
            product.description_format = DescriptionFormat::Markdown;
        }
        for text in PRODUCT_TEXTS {
            let translated = text.translated.of(self);
            if translated.is_some() || text.stands_for.is_some_and(|main| self.has(main)) {
                text.stored.set(product, translated.cloned());
            }
        }
        if let (Some(own), Some(translated)) = (&mut product.safety_warnings, &self.safety_warnings) {
            let is_current = self.warnings_digest == Some(Self::digest_of(own));
            *own = if is_current { translated.clone() } else { format!("{translated}\n{own}") };
        }
        let mut are_distinct = true;
        for (at, option) in product.options.iter_mut().enumerate() {
            let own = self.options.iter().filter(|one| one.option == *option);
            let texts: BTreeMap<&String, &String> =
                own.filter_map(|one| Some((one.value.as_ref()?, &one.text))).collect();
            let values: BTreeSet<&String> = product.variants.iter().filter_map(|one| one.options.get(at)).collect();
            let shown: BTreeSet<&String> = values.iter().map(|value| *texts.get(value).unwrap_or(value)).collect();
            if shown.len() == values.len() {
                for value in product.variants.iter_mut().filter_map(|one| one.options.get_mut(at)) {
                    if let Some(text) = texts.get(&*value).map(|text| String::clone(text)) {
                        *value = text;
                    }
                }
            } else {
                are_distinct = false;
            }
            if let Some(name) = self.option_name(option) {
                option.clone_from(name);
            }
        }
        are_distinct
    }
}

impl Product {
    /// Returns the product without its texts and pictures. Any other field may change what a buyer
    /// gets for a price.
    pub fn without_presentation(mut self) -> Self {
        for text in [&mut self.title, &mut self.slug, &mut self.description] {
            text.clear();
        }
        self.description_format = DescriptionFormat::Plain;
        self.tags.clear();
        self.attributes.clear();
        self.media.clear();
        self.hidden = false;
        self.manufacturer_id = None;
        self.safety_warnings = None;
        for text in PRODUCT_TEXTS {
            text.stored.set(&mut self, None);
        }
        for variant in &mut self.variants {
            variant.picture = None;
        }
        self
    }
}
