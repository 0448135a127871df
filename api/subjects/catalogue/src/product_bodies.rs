//! The request bodies of `/products`, and their conversion to commands.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use agora_api_base::{
    request::{
        check::{Check, check_window_bound},
        inputs::{FreeText, GivenId, GivenPictureHash, Label, List, Markdown, Omittable, Ranged, Unchecked},
    },
    response::{money::GivenMoney, problem::ApiResult, time::ShopZone},
};
use agora_domain::{
    ErrorText, SkuId,
    catalogue::{
        ATTRIBUTES_MAX, Category, CompareAtKind, ContentMeasure, DESCRIPTION_CHARS_MAX, DescriptionFormat,
        Manufacturer, OPTIONS_MAX, OmittedFields, PICTURES_MAX, PRICE_CODE_CHARS_MAX, PRODUCT_CATEGORIES_MAX,
        ProductFields, ProductPicture, ProductStatus, RequestedSku, RequestedVariant, SEO_DESCRIPTION_CHARS_MAX,
        SLUG_CHARS_MAX, TAGS_MAX, VARIANTS_MAX, VariantSale, WARNINGS_CHARS_MAX, WithdrawalException, slug_of,
    },
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    document::DocumentId,
    fields::GivenValues,
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    sku::QUANTITY_UNITS_MAX,
};
use schemars::JsonSchema;
use serde::Deserialize;

/// Maximum number of characters in a tag, in the name or value of an option or attribute, and in
/// the description of a picture.
pub const PROPERTY_CHARS_MAX: usize = 200;
/// Maximum weight of a unit: one tonne.
const WEIGHT_G_MAX: i64 = 1_000_000;
const EXTRA_DELIVERY_DAYS_MAX: i64 = 365;

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(extend("required" = ["title"]))]
pub struct NewProduct(pub(crate) ProductBody);

impl Unchecked for NewProduct {
    type Valid = ProductFields;

    fn check(mut self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<ProductFields> {
        let mut own = Check::default();
        if self.0.title.0.is_none() {
            own.wrong("/title", "REQUIRED", ErrorText::new("missing field `{name}`").with("name", "title"));
        }

        // Without options, no variant can have a value for one.
        self.0.options.0.get_or_insert_default();
        let fields = self.0.into_fields(&mut own, &[]);
        own.done(Some(fields)).map_err(|faults| check.report(at, faults)).ok()
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(extend("minProperties" = 1))]
pub(crate) struct ProductPatch(pub(crate) ProductBody);

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct ProductBody {
    title: Omittable<Label<NAME_CHARS_MAX>>,
    /// Its unique name in addresses, in lower case with hyphens. Null makes one from the title.
    #[schemars(length(min = 1, max = SLUG_CHARS_MAX), extend("examples" = ["longjing-green-tea"]))]
    slug: Omittable<Option<String>>,
    description: Omittable<FreeText<DESCRIPTION_CHARS_MAX>>,
    description_format: Omittable<DescriptionFormat>,
    status: Omittable<ProductStatus>,
    category_ids: Omittable<List<GivenId<DocumentId<Category>>, PRODUCT_CATEGORIES_MAX>>,
    tags: Omittable<List<Label<PROPERTY_CHARS_MAX>, TAGS_MAX>>,
    #[schemars(extend("maxProperties" = ATTRIBUTES_MAX))]
    attributes: Omittable<BTreeMap<String, FreeText<PROPERTY_CHARS_MAX>>>,
    options: Omittable<List<Label<PROPERTY_CHARS_MAX>, OPTIONS_MAX>>,
    /// All that the product has afterwards. One with a `sku_id` keeps the fields that it omits.
    variants: Omittable<List<VariantBody, VARIANTS_MAX>>,
    media: Omittable<List<PictureBody, PICTURES_MAX>>,
    external_id: Omittable<Option<Label<NAME_CHARS_MAX>>>,
    tax_class: Omittable<Option<Label<PRICE_CODE_CHARS_MAX>>>,
    hidden: Omittable<bool>,
    extra_delivery_days: Omittable<Option<Ranged<u16, 0, EXTRA_DELIVERY_DAYS_MAX>>>,
    withdrawal_exception: Omittable<Option<WithdrawalException>>,
    manufacturer_id: Omittable<Option<GivenId<DocumentId<Manufacturer>>>>,
    safety_warnings: Omittable<Option<FreeText<WARNINGS_CHARS_MAX>>>,
    seo_title: Omittable<Option<FreeText<NAME_CHARS_MAX>>>,
    seo_description: Omittable<Option<FreeText<SEO_DESCRIPTION_CHARS_MAX>>>,
    /// Values of own fields, by their keys. Those that are not named stay, and null removes one.
    fields: Omittable<GivenValues>,
}

/// A variant with an existing SKU, which has an id, or a new one, which has a code and a price.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "RequestedVariant")]
struct VariantBody {
    /// An existing SKU. Without it, `code` and `price` create one.
    sku_id: Option<GivenId<SkuId>>,
    /// The `sku_code` of a new SKU.
    code: Option<Label<CODE_CHARS_MAX>>,
    /// The price of one unit.
    price: Option<GivenMoney>,
    /// The first stock of a new SKU. Default: 0.
    on_hand: Option<Ranged<u32, 0, { QUANTITY_UNITS_MAX as i64 }>>,
    options: Omittable<Option<List<FreeText<PROPERTY_CHARS_MAX>, OPTIONS_MAX>>>,
    barcode: Omittable<Option<Label<CODE_CHARS_MAX>>>,
    weight_g: Omittable<Option<Ranged<u32, 0, WEIGHT_G_MAX>>>,
    picture: Omittable<Option<GivenPictureHash>>,
    counts_stock: Omittable<bool>,
    needs_shipping: Omittable<bool>,
    can_backorder: Omittable<bool>,
    gift_card: Omittable<bool>,
    sellable: Omittable<bool>,
    /// Replaces its sale; null removes it. The price must be below the variant's own.
    sale: Omittable<Option<NewVariantSale>>,
    compare_at_minor: Omittable<Option<Ranged<i64, 1, AMOUNT_MINOR_MAX>>>,
    compare_at_kind: Omittable<Option<CompareAtKind>>,
    content: Omittable<Option<GivenMeasure>>,
    content_base: Omittable<Option<GivenMeasure>>,
    /// Values of own fields, by their keys. Those that are not named stay, and null removes one.
    fields: Omittable<GivenValues>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("examples" = ["250 g"]))]
struct GivenMeasure(String);

impl Unchecked for GivenMeasure {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.parsed::<ContentMeasure>(at, &self.0).map(|measure| measure.to_string())
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewVariantSale {
    price: GivenMoney,
    /// A time, or a date in the time zone of the shop: the first day.
    starts_at: Option<String>,
    /// A time, or a date in the time zone of the shop: the last day.
    ends_at: Option<String>,
}

impl NewVariantSale {
    fn read(&self, check: &mut Check, at: &str, zone: &ShopZone) -> Option<VariantSale> {
        let [starts_at, ends_at] = [("starts_at", &self.starts_at), ("ends_at", &self.ends_at)].map(|(name, text)| {
            check_window_bound(check, format_args!("{at}/{name}"), text.as_deref()?, name == "ends_at", zone)
        });
        if let Some((start, _)) = starts_at.zip(ends_at).filter(|(start, end)| start >= end) {
            let message = ErrorText::new("must be after starts_at, {start}").with("start", start);
            check.wrong(format_args!("{at}/ends_at"), "OUT_OF_RANGE", message);
        }
        Some(VariantSale { price: check.read(format_args!("{at}/price"), self.price.clone())?, starts_at, ends_at })
    }
}

impl VariantBody {
    fn omitted(&self) -> OmittedFields {
        let exists = self.sku_id.is_some();
        OmittedFields {
            options: exists && self.options.0.is_none(),
            barcode: exists && self.barcode.0.is_none(),
            weight_g: exists && self.weight_g.0.is_none(),
            picture: exists && self.picture.0.is_none(),
        }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ProductPicture")]
pub(crate) struct PictureBody {
    hash: GivenPictureHash,
    #[serde(default)]
    alt: FreeText<PROPERTY_CHARS_MAX>,
}

impl Unchecked for PictureBody {
    type Valid = ProductPicture;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<ProductPicture> {
        Some(ProductPicture {
            hash: check.value(format_args!("{at}/hash"), self.hash),
            alt: check.value(format_args!("{at}/alt"), self.alt),
        })
    }
}

impl ProductBody {
    fn variants(&self) -> impl Iterator<Item = &VariantBody> {
        self.variants.0.iter().flat_map(|variants| &variants.0)
    }

    /// Returns [`ProductFields::sales`], which the other conversions leave empty.
    ///
    /// # Errors
    /// 400 with all errors of the sales.
    pub fn sales(&self, zone: impl FnOnce() -> ApiResult<ShopZone>) -> ApiResult<Vec<(usize, Option<VariantSale>)>> {
        if self.variants().all(|variant| variant.sale.0.is_none()) {
            return Ok(Vec::new());
        }
        let (mut check, mut sales, zone) = (Check::default(), Vec::new(), zone()?);
        for (row, variant) in self.variants().take(VARIANTS_MAX).enumerate() {
            if let Some(sale) = &variant.sale.0 {
                let at = format!("/variants/{row}/sale");
                sales.push((row, sale.as_ref().and_then(|sale| sale.read(&mut check, &at, &zone))));
            }
        }
        Ok(check.done(Some(sales))?)
    }

    /// Also returns what each variant omits.
    ///
    /// # Errors
    /// 400 with all errors of the body, and if it changes nothing.
    pub fn into_changes(self, has_annotation: bool) -> ApiResult<(ProductFields, Vec<OmittedFields>)> {
        let mut check = Check::default();
        let omitted: Vec<_> = self.variants().map(VariantBody::omitted).collect();
        let fields = self.into_fields(&mut check, &omitted);
        if fields == ProductFields::default() && !has_annotation {
            check.wrong("", "REQUIRED", "must have at least one field");
        }
        Ok(check.done(Some((fields, omitted)))?)
    }

    /// Converts the fields. Those with errors have any value.
    fn into_fields(self, check: &mut Check, omitted: &[OmittedFields]) -> ProductFields {
        let options = self.options.0.map(|options| unique_labels(check, "/options", options));
        let variants = self.variants.0.map(|variants| variants_of(check, variants, options.as_deref(), omitted));
        let is_markdown = self.description_format.0 == Some(DescriptionFormat::Markdown);

        ProductFields {
            title: self.title.0.map(|title| check.value("/title", title)),
            slug: self.slug.0.map(|slug| slug.map_or_else(String::new, |slug| checked_slug(check, slug))),
            description: self.description.0.map(|text| {
                if is_markdown {
                    check.value("/description", Markdown::<DESCRIPTION_CHARS_MAX>(text.0))
                } else {
                    check.value("/description", text)
                }
            }),
            description_format: self.description_format.0,
            status: self.status.0,
            hidden: self.hidden.0,
            fields: self.fields.0.unwrap_or_default(),
            extra_delivery_days: self
                .extra_delivery_days
                .0
                .map(|days| check.value("/extra_delivery_days", days).filter(|days| *days > 0)),
            withdrawal_exception: self.withdrawal_exception.0,
            manufacturer_id: self.manufacturer_id.0.map(|id| check.value("/manufacturer_id", id)),
            safety_warnings: optional_text(check, "/safety_warnings", self.safety_warnings),
            seo_title: optional_text(check, "/seo_title", self.seo_title),
            seo_description: optional_text(check, "/seo_description", self.seo_description),
            category_ids: check.value("/category_ids", self.category_ids).map(|ids| {
                let mut seen = BTreeSet::new();
                ids.into_iter().filter(|id| seen.insert(id.uid())).collect()
            }),
            tags: self.tags.0.map(|mut tags| {
                // A tag that is there twice has no other meaning than one that is there once.
                let mut seen = BTreeSet::new();
                tags.0.retain(|tag| seen.insert(tag.0.clone()));
                unique_labels(check, "/tags", tags)
            }),
            attributes: self.attributes.0.map(|attributes| checked_attributes(check, attributes)),
            options,
            variants,
            media: check.value("/media", self.media),
            external_id: self.external_id.0.map(|id| check.value("/external_id", id).unwrap_or_default()),
            tax_class: self.tax_class.0.map(|class| check.value("/tax_class", class).unwrap_or_default()),
            ..ProductFields::default()
        }
    }
}

/// A blank text removes the stored one, as null does.
fn optional_text<const MAX: usize>(
    check: &mut Check,
    at: &str,
    given: Omittable<Option<FreeText<MAX>>>,
) -> Option<Option<String>> {
    given.0.map(|text| check.value(at, text).filter(|text| !text.trim().is_empty()))
}

fn checked_attributes(
    check: &mut Check,
    given: BTreeMap<String, FreeText<PROPERTY_CHARS_MAX>>,
) -> BTreeMap<String, String> {
    let mut attributes = BTreeMap::new();
    for (name, value) in List::<_, ATTRIBUTES_MAX>(Vec::from_iter(given)).limited(check, "/attributes") {
        // A JSON pointer writes these two characters as escapes.
        let at = format!("/attributes/{}", name.replace('~', "~0").replace('/', "~1"));
        check.label(format_args!("{at}"), &name, PROPERTY_CHARS_MAX);
        attributes.insert(name, check.value(at, value));
    }
    attributes
}

fn checked_slug(check: &mut Check, slug: String) -> String {
    let right = slug_of(&slug);
    if right.is_empty() || right != slug {
        let example = if right.is_empty() { "green-tea" } else { &right };
        let message = ErrorText::new(
            "must have 1 to {max} letters and digits in lower case, with a hyphen between words, such as {example}",
        );
        check.wrong("/slug", "INVALID", message.with("max", SLUG_CHARS_MAX).with("example", example));
    }
    slug
}

/// Returns all labels, also invalid ones, because the values of variants are counted against them.
fn unique_labels<const MAX: usize>(
    check: &mut Check,
    at: &str,
    given: List<Label<PROPERTY_CHARS_MAX>, MAX>,
) -> Vec<String> {
    let labels: Vec<String> = given.0.iter().map(|label| label.0.clone()).collect();
    for (row, label) in given.limited(check, at).into_iter().enumerate() {
        check.read(format_args!("{at}/{row}"), label);
        if labels[..row].contains(&labels[row]) {
            check.wrong(format_args!("{at}/{row}"), "DUPLICATE", "is there twice");
        }
    }
    labels
}

/// Converts the variants. `options` are the names of the options, if the request has them, too.
fn variants_of(
    check: &mut Check,
    variants: List<VariantBody, VARIANTS_MAX>,
    options: Option<&[String]>,
    omitted: &[OmittedFields],
) -> Vec<RequestedVariant> {
    let (mut ids, mut codes) = (BTreeSet::new(), BTreeSet::new());
    let mut requested = Vec::new();
    for (row, mut variant) in variants.limited(check, "/variants").into_iter().enumerate() {
        let at = format!("/variants/{row}");
        let values = variant.options.0.take().flatten().unwrap_or_default();
        let count = values.0.len();
        let keeps_values = omitted.get(row).is_some_and(|omitted| omitted.options);
        if let Some(options) = options.filter(|options| options.len() != count && !keeps_values) {
            let message = ErrorText::new("must have one value for each of the {options} options, has {count}")
                .with("options", options.len())
                .with("count", count);
            check.wrong(format_args!("{at}/options"), "WRONG_LENGTH", message);
        }
        let values = values.limited(check, format_args!("{at}/options"));
        for (column, FreeText(value)) in values.iter().enumerate() {
            if !value.is_empty() {
                check.label(format_args!("{at}/options/{column}"), value, PROPERTY_CHARS_MAX);
            }
        }
        let sku = sku_of(check, &at, &mut variant);
        let is_new = match &sku {
            Some(RequestedSku::Existing { id, .. }) => ids.insert(*id),
            Some(RequestedSku::New { code, .. }) => codes.insert(code.clone()),
            None => true,
        };
        if !is_new {
            check.wrong(format_args!("{at}"), "DUPLICATE", "another variant has the same SKU");
        }

        let barcode = check.value(format_args!("{at}/barcode"), variant.barcode).flatten();
        let weight_g = check.value(format_args!("{at}/weight_g"), variant.weight_g).flatten();
        let compare_at_minor = check.value(format_args!("{at}/compare_at_minor"), variant.compare_at_minor);
        let content = check.value(format_args!("{at}/content"), variant.content);
        let content_base = check.value(format_args!("{at}/content_base"), variant.content_base);
        requested.extend(sku.map(|sku| RequestedVariant {
            sku,
            options: values.into_iter().map(|value| value.0).collect(),
            barcode,
            weight_g,
            picture: check.value(format_args!("{at}/picture"), variant.picture).flatten(),
            counts_stock: variant.counts_stock.0,
            needs_shipping: variant.needs_shipping.0,
            can_backorder: variant.can_backorder.0,
            gift_card: variant.gift_card.0,
            sellable: variant.sellable.0,
            compare_at_minor,
            compare_at_kind: variant.compare_at_kind.0,
            content,
            content_base,
            fields: variant.fields.0.unwrap_or_default(),
        }));
    }
    requested
}

fn sku_of(check: &mut Check, at: &str, variant: &mut VariantBody) -> Option<RequestedSku> {
    let price = variant.price.take().map(|price| check.read(format_args!("{at}/price"), price));
    match (variant.sku_id.take(), variant.code.take()) {
        (Some(id), None) => {
            if variant.on_hand.is_some() {
                let message = "is only for a new SKU: change the stock with POST /api/v2/stock/adjust";
                check.wrong(format_args!("{at}/on_hand"), "INVALID", message);
            }
            let id = check.read(format_args!("{at}/sku_id"), id)?;
            Some(RequestedSku::Existing { id, price: price.flatten() })
        }
        (None, Some(code)) => {
            if price.is_none() {
                check.wrong(format_args!("{at}/price"), "REQUIRED", "a new SKU needs a price");
            }
            let on_hand_units = check.value(format_args!("{at}/on_hand"), variant.on_hand).unwrap_or(0);
            let code = check.read(format_args!("{at}/code"), code)?;
            Some(RequestedSku::New { code, price: price??, on_hand_units })
        }
        _ => {
            let message = "must have either `sku_id`, or `code` and `price` of a new SKU";
            check.wrong(at, "REQUIRED", message);
            None
        }
    }
}
