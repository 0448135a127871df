//! The request bodies of `/products`, and their conversion to commands.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::{
    request::{
        check::Check,
        fields::{Whole, nullable, present},
    },
    response::{money::Amount, problem::ApiResult, time::ShopZone},
};
use agora_domain::{
    SkuId,
    catalogue::{
        ATTRIBUTES_MAX, DESCRIPTION_CHARS_MAX, DescriptionFormat, OPTIONS_MAX, OmittedFields, PICTURES_MAX,
        PRICE_CODE_CHARS_MAX, PRODUCT_CATEGORIES_MAX, ProductFields, ProductPicture, ProductStatus, RequestedSku,
        RequestedVariant, SLUG_CHARS_MAX, TAGS_MAX, VARIANTS_MAX, VariantSale, slug_of,
    },
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;

/// Maximum number of characters in a tag, in the name or value of an option or attribute, and in
/// the description of a picture.
pub const PROPERTY_CHARS_MAX: usize = 200;
/// Maximum weight of a unit: one tonne.
pub const WEIGHT_G_MAX: i64 = 1_000_000;

/// `POST /products` and `PATCH /products/{product_id}`
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProductBody<'a> {
    #[serde(default, deserialize_with = "present")]
    title: Option<String>,
    /// `null` for a slug that is made from the title.
    #[serde(default, deserialize_with = "nullable")]
    slug: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    description: Option<String>,
    #[serde(default, deserialize_with = "present")]
    description_format: Option<DescriptionFormat>,
    #[serde(default, deserialize_with = "present")]
    status: Option<ProductStatus>,
    #[serde(default, deserialize_with = "present")]
    category_ids: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    tags: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    attributes: Option<BTreeMap<String, String>>,
    #[serde(default, deserialize_with = "present")]
    options: Option<Vec<String>>,
    #[serde(default, borrow, deserialize_with = "present")]
    variants: Option<Vec<VariantBody<'a>>>,
    #[serde(default, deserialize_with = "present")]
    media: Option<Vec<PictureBody>>,
    /// `null` removes it.
    #[serde(default, deserialize_with = "nullable")]
    external_id: Option<Option<String>>,
    /// `null` for the standard class.
    #[serde(default, deserialize_with = "nullable")]
    tax_class: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    hidden: Option<bool>,
}

/// A variant with an existing SKU, which has an id, or a new one, which has a code and a price.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct VariantBody<'a> {
    sku_id: Option<String>,
    code: Option<String>,
    #[serde(borrow)]
    price: Option<Amount<'a>>,
    on_hand: Option<Whole>,
    #[serde(default, deserialize_with = "nullable")]
    options: Option<Option<Vec<String>>>,
    #[serde(default, deserialize_with = "nullable")]
    barcode: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    weight_g: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "nullable")]
    picture: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    counts_stock: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    needs_shipping: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    can_backorder: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    sellable: Option<bool>,
    #[serde(default, borrow, deserialize_with = "nullable")]
    sale: Option<Option<VariantSaleBody<'a>>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct VariantSaleBody<'a> {
    #[serde(borrow)]
    price: Amount<'a>,
    starts_at: Option<String>,
    ends_at: Option<String>,
}

impl VariantSaleBody<'_> {
    fn read(&self, check: &mut Check, at: &str, zone: &ShopZone) -> Option<VariantSale> {
        let [starts_at, ends_at] = [("starts_at", &self.starts_at), ("ends_at", &self.ends_at)].map(|(name, text)| {
            check.window_bound(format_args!("{at}/{name}"), text.as_deref()?, name == "ends_at", zone)
        });
        if let Some((start, _)) = starts_at.zip(ends_at).filter(|(start, end)| start >= end) {
            check.wrong(format_args!("{at}/ends_at"), "OUT_OF_RANGE", format_args!("must be after starts_at, {start}"));
        }
        Some(VariantSale { price: check.money(format_args!("{at}/price"), &self.price, false)?, starts_at, ends_at })
    }
}

impl VariantBody<'_> {
    fn omitted(&self) -> OmittedFields {
        let exists = self.sku_id.is_some();
        OmittedFields {
            options: exists && self.options.is_none(),
            barcode: exists && self.barcode.is_none(),
            weight_g: exists && self.weight_g.is_none(),
            picture: exists && self.picture.is_none(),
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PictureBody {
    hash: String,
    #[serde(default)]
    alt: String,
}

impl PictureBody {
    pub(crate) fn checked(self, check: &mut Check, at: &str) -> ProductPicture {
        ProductPicture {
            hash: checked_hash(check, &format!("{at}/hash"), self.hash),
            alt: check.long_text(format_args!("{at}/alt"), self.alt, PROPERTY_CHARS_MAX).unwrap_or_default(),
        }
    }
}

impl ProductBody<'_> {
    /// Returns [`ProductFields::sales`], which the other conversions leave empty.
    ///
    /// # Errors
    /// 400 with all errors of the sales.
    pub fn sales(&self, zone: impl FnOnce() -> ApiResult<ShopZone>) -> ApiResult<Vec<(usize, Option<VariantSale>)>> {
        if self.variants.iter().flatten().all(|variant| variant.sale.is_none()) {
            return Ok(Vec::new());
        }
        let (mut check, mut sales, zone) = (Check::default(), Vec::new(), zone()?);
        for (row, variant) in self.variants.iter().flatten().take(VARIANTS_MAX).enumerate() {
            if let Some(sale) = &variant.sale {
                let at = format!("/variants/{row}/sale");
                sales.push((row, sale.as_ref().and_then(|sale| sale.read(&mut check, &at, &zone))));
            }
        }
        check.done(Some(sales))
    }

    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_new(mut self) -> ApiResult<ProductFields> {
        let mut check = Check::default();
        if self.title.is_none() {
            check.wrong(format_args!("/title"), "REQUIRED", format_args!("missing field `title`"));
        }
        // Without options, no variant can have a value for one.
        self.options.get_or_insert_default();
        let fields = self.into_fields(&mut check, &[]);
        check.done(Some(fields))
    }

    /// Also returns what each variant omits.
    ///
    /// # Errors
    /// 400 with all errors of the body, and if it changes nothing.
    pub fn into_changes(self, has_annotation: bool) -> ApiResult<(ProductFields, Vec<OmittedFields>)> {
        let mut check = Check::default();
        let omitted: Vec<_> = self.variants.iter().flatten().map(|variant| variant.omitted()).collect();
        let fields = self.into_fields(&mut check, &omitted);
        if fields == ProductFields::default() && !has_annotation {
            check.wrong(format_args!(""), "REQUIRED", format_args!("must have at least one field"));
        }
        check.done(Some((fields, omitted)))
    }

    /// Converts the fields. Those with errors have any value.
    fn into_fields(self, check: &mut Check, omitted: &[OmittedFields]) -> ProductFields {
        let label = |check: &mut Check, at: &str, text: String| {
            check.label(format_args!("{at}"), &text, NAME_CHARS_MAX).unwrap_or_default()
        };
        let options = self.options.map(|options| unique_labels(check, "/options", options, OPTIONS_MAX));
        let variants = self.variants.map(|variants| variants_of(check, variants, options.as_deref(), omitted));
        let is_markdown = self.description_format == Some(DescriptionFormat::Markdown);
        ProductFields {
            omitted: Vec::new(),
            sales: Vec::new(),
            translations: Vec::new(),
            title: self.title.map(|title| label(check, "/title", title)),
            slug: self.slug.map(|slug| slug.map_or_else(String::new, |slug| checked_slug(check, slug))),
            description: self.description.map(|text| {
                let read = if is_markdown { Check::markdown } else { Check::long_text };
                read(check, format_args!("/description"), text, DESCRIPTION_CHARS_MAX).unwrap_or_default()
            }),
            description_format: self.description_format,
            status: self.status,
            hidden: self.hidden,
            category_ids: self.category_ids.map(|given| {
                limit(check, "/category_ids", given.len(), PRODUCT_CATEGORIES_MAX);
                let mut ids = Vec::new();
                for (row, id) in given.iter().take(PRODUCT_CATEGORIES_MAX).enumerate() {
                    let id = check.id(format_args!("/category_ids/{row}"), id);
                    ids.extend(id.filter(|id| !ids.contains(id)));
                }
                ids
            }),
            tags: self.tags.map(|tags| {
                // A tag that is there twice has no other meaning than one that is there once.
                let mut seen = BTreeSet::new();
                let tags = tags.into_iter().filter(|tag| seen.insert(tag.clone())).collect();
                unique_labels(check, "/tags", tags, TAGS_MAX)
            }),
            attributes: self.attributes.inspect(|attributes| {
                limit(check, "/attributes", attributes.len(), ATTRIBUTES_MAX);
                for (name, value) in attributes.iter().take(ATTRIBUTES_MAX) {
                    // A JSON pointer writes these two characters as escapes.
                    let at = format!("/attributes/{}", name.replace('~', "~0").replace('/', "~1"));
                    check.label(format_args!("{at}"), name, PROPERTY_CHARS_MAX);
                    check.long_text(format_args!("{at}"), value.clone(), PROPERTY_CHARS_MAX);
                }
            }),
            options,
            variants,
            media: self.media.map(|media| pictures_of(check, media)),
            external_id: self.external_id.map(|id| id.map_or_else(String::new, |id| label(check, "/external_id", id))),
            tax_class: self.tax_class.map(|class| {
                class
                    .and_then(|class| check.label(format_args!("/tax_class"), &class, PRICE_CODE_CHARS_MAX))
                    .unwrap_or_default()
            }),
        }
    }
}

fn limit(check: &mut Check, at: &str, count: usize, count_max: usize) {
    if count > count_max {
        check.wrong(format_args!("{at}"), "TOO_MANY", format_args!("must have at most {count_max}, has {count}"));
    }
}

fn checked_slug(check: &mut Check, slug: String) -> String {
    let right = slug_of(&slug);
    if right.is_empty() || right != slug {
        let example = if right.is_empty() { "green-tea" } else { &right };
        let message = format_args!(
            "must have 1 to {SLUG_CHARS_MAX} letters and digits in lower case, with a hyphen between words, such as \
             {example}"
        );
        check.wrong(format_args!("/slug"), "INVALID", message);
    }
    slug
}

fn unique_labels(check: &mut Check, at: &str, labels: Vec<String>, count_max: usize) -> Vec<String> {
    limit(check, at, labels.len(), count_max);
    for (row, label) in labels.iter().take(count_max).enumerate() {
        check.label(format_args!("{at}/{row}"), label, PROPERTY_CHARS_MAX);
        if labels[..row].contains(label) {
            check.wrong(format_args!("{at}/{row}"), "DUPLICATE", format_args!("is there twice"));
        }
    }
    labels
}

fn checked_hash(check: &mut Check, at: &str, hash: String) -> String {
    if hash.len() != 64 || !hash.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')) {
        check.wrong(format_args!("{at}"), "INVALID", format_args!("must be a hash of 64 hexadecimal digits"));
    }
    hash
}

fn pictures_of(check: &mut Check, media: Vec<PictureBody>) -> Vec<ProductPicture> {
    limit(check, "/media", media.len(), PICTURES_MAX);
    let pictures = media.into_iter().take(PICTURES_MAX).enumerate();
    pictures.map(|(row, picture)| picture.checked(check, &format!("/media/{row}"))).collect()
}

/// Converts the variants. `options` are the names of the options, if the request has them, too.
fn variants_of(
    check: &mut Check,
    variants: Vec<VariantBody<'_>>,
    options: Option<&[String]>,
    omitted: &[OmittedFields],
) -> Vec<RequestedVariant> {
    limit(check, "/variants", variants.len(), VARIANTS_MAX);
    let (mut ids, mut codes) = (BTreeSet::new(), BTreeSet::new());
    let mut requested = Vec::new();
    for (row, mut variant) in variants.into_iter().take(VARIANTS_MAX).enumerate() {
        let at = format!("/variants/{row}");
        let values = variant.options.take().flatten().unwrap_or_default();
        let (count, keeps_values) = (values.len(), omitted.get(row).is_some_and(|omitted| omitted.options));
        if let Some(options) = options.filter(|options| options.len() != count && !keeps_values) {
            let message = format_args!("must have one value for each of the {} options, has {count}", options.len());
            check.wrong(format_args!("{at}/options"), "WRONG_LENGTH", message);
        }
        limit(check, &format!("{at}/options"), count, OPTIONS_MAX);
        for (column, value) in values.iter().take(OPTIONS_MAX).enumerate() {
            if !value.is_empty() {
                check.label(format_args!("{at}/options/{column}"), value, PROPERTY_CHARS_MAX);
            }
        }
        let sku = sku_of(check, &at, &variant);
        let is_new = match &sku {
            Some(RequestedSku::Existing { id, .. }) => ids.insert(*id),
            Some(RequestedSku::New { code, .. }) => codes.insert(code.clone()),
            None => true,
        };
        if !is_new {
            check.wrong(format_args!("{at}"), "DUPLICATE", format_args!("another variant has the same SKU"));
        }
        let barcode = variant.barcode.flatten();
        let barcode = barcode.and_then(|text| check.label(format_args!("{at}/barcode"), &text, CODE_CHARS_MAX));
        let weight_g = variant.weight_g.flatten();
        let weight_g = weight_g.and_then(|weight| check.whole(format_args!("{at}/weight_g"), weight, 0, WEIGHT_G_MAX));
        requested.extend(sku.map(|sku| RequestedVariant {
            sku,
            options: values,
            barcode,
            weight_g: weight_g.and_then(|weight| u32::try_from(weight).ok()),
            picture: variant.picture.flatten().map(|hash| checked_hash(check, &format!("{at}/picture"), hash)),
            counts_stock: variant.counts_stock,
            needs_shipping: variant.needs_shipping,
            can_backorder: variant.can_backorder,
            sellable: variant.sellable,
        }));
    }
    requested
}

fn sku_of(check: &mut Check, at: &str, variant: &VariantBody<'_>) -> Option<RequestedSku> {
    let price = variant.price.as_ref().map(|price| check.money(format_args!("{at}/price"), price, false));
    match (&variant.sku_id, &variant.code) {
        (Some(id), None) => {
            if variant.on_hand.is_some() {
                let message = format_args!("is only for a new SKU: change the stock with POST /api/v2/stock/adjust");
                check.wrong(format_args!("{at}/on_hand"), "INVALID", message);
            }
            let id = check.id::<SkuId>(format_args!("{at}/sku_id"), id)?;
            Some(RequestedSku::Existing { id, price: price.flatten() })
        }
        (None, Some(code)) => {
            if price.is_none() {
                check.wrong(format_args!("{at}/price"), "REQUIRED", format_args!("a new SKU needs a price"));
            }
            let units_max = i64::from(QUANTITY_UNITS_MAX);
            let on_hand = variant.on_hand.map(|units| check.whole(format_args!("{at}/on_hand"), units, 0, units_max));
            let code = check.label(format_args!("{at}/code"), code, CODE_CHARS_MAX)?;
            let on_hand_units = on_hand.flatten().and_then(|units| u32::try_from(units).ok()).unwrap_or(0);
            Some(RequestedSku::New { code, price: price??, on_hand_units })
        }
        _ => {
            let message = format_args!("must have either `sku_id`, or `code` and `price` of a new SKU");
            check.wrong(format_args!("{at}"), "REQUIRED", message);
            None
        }
    }
}
