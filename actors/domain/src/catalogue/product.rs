//! A product: what customers see of one or more SKUs, its variants.
//!
//! A SKU belongs to at most one product, because each product claims its SKUs. While a product is
//! not active, none of its SKUs can be ordered. An order therefore never reads the product: it is
//! enough that the SKU is sellable.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    category::{CONDITIONAL_CATEGORIES_MAX, Category, PRODUCT_KIND, PRODUCTS_BY_CATEGORY},
    handling::Handling,
    manufacturer::{Manufacturer, PRODUCTS_BY_MANUFACTURER},
    measure::ContentMeasure,
    picture::ProductPicture,
};
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DOCUMENTS_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentReference,
        LIST_KEYS_MAX, ListKey, SELLING_LEVEL, TERMS_LEVEL,
    },
    fields::FieldValues,
    id::{PrefixedId, SkuId, as_text},
    markdown::{RenderedText, render},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// The realm of [`crate::Claim`]s that name the product of each SKU, by the id of the SKU.
pub const PRODUCT_SKUS: &str = "product_sku";

/// The realm of [`crate::Claim`]s that name the last product which a SKU has left. Used from feature level 9.
pub const PRODUCT_OLD_SKUS: &str = "product_exvariant";

/// The realm of [`crate::Claim`]s that name the product to which a former slug leads.
pub const PRODUCT_OLD_SLUGS: &str = "product_alias";

/// The realm of [`crate::Claim`]s that mark the SKUs which visitors cannot order, by the id of the
/// SKU. A SKU is marked when it leaves its product, because it then has no weight and no tax class.
pub const UNLISTED_SKUS: &str = "unlisted_sku";

/// Maximum number of variants of one product.
pub const VARIANTS_MAX: usize = 250;
/// Maximum number of options, such as size and colour.
pub const OPTIONS_MAX: usize = 5;
/// Maximum number of pictures.
pub const PICTURES_MAX: usize = 50;
/// Maximum number of categories that a product is in.
pub const PRODUCT_CATEGORIES_MAX: usize = 6;
pub const TAGS_MAX: usize = 50;
pub const ATTRIBUTES_MAX: usize = 50;
/// Maximum number of characters in the description of a product.
pub const DESCRIPTION_CHARS_MAX: usize = 10_000;
/// Maximum number of characters in the safety warnings of a product.
pub const WARNINGS_CHARS_MAX: usize = 4_000;
/// Maximum number of characters in the description for search engines.
pub const SEO_DESCRIPTION_CHARS_MAX: usize = 500;

/// Maximum size of the content as JSON, in bytes, without [`Product::paused_variants`].
pub const PRODUCT_BYTES_MAX: usize = 254 * 1024;
/// Room for [`Product::paused_variants`] in bytes, so that every product can be archived.
pub(super) const PAUSED_BYTES: usize = 2 * 1024;

/// The list of the products with a status. The value is the number of the status.
const BY_STATUS: u8 = 1;
/// Lists of the products in a category that have a status: this number and that of the status.
const BY_CATEGORY_AND_STATUS: u8 = 3;
const HIDDEN_LIST: u8 = 6;
const MATCHED_LIST: u8 = 8;

/// A draft is not published yet, and an archived product is no longer offered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ProductStatus {
    #[default]
    Draft,
    Active,
    Archived,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum DescriptionFormat {
    /// Shown as it is, with its line breaks.
    #[default]
    Plain,
    Markdown,
}

impl DescriptionFormat {
    pub fn is_plain(&self) -> bool {
        *self == Self::Plain
    }
}

/// A statutory reason for which buyers cannot withdraw. `SEALED` applies only once the seal is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum WithdrawalException {
    CustomMade,
    Perishable,
    Sealed,
    DigitalContent,
    Periodical,
    Other,
}

/// The lowest price before a reduction in a former shop, or the manufacturer's recommendation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum CompareAtKind {
    Prior,
    Recommended,
}

impl CompareAtKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Prior => "PRIOR",
            Self::Recommended => "RECOMMENDED",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        [Self::Prior, Self::Recommended].into_iter().find(|kind| kind.as_str().eq_ignore_ascii_case(name))
    }
}

/// One SKU of a product.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ProductVariant {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// One value for each of the product's `options`, such as `100 g`.
    pub options: Vec<String>,
    pub barcode: Option<String>,
    /// In grams, for shipping fees by weight.
    pub weight_g: Option<u32>,
    /// The `hash` of the product's picture that shows this variant.
    #[schemars(with = "Option<crate::media::PictureHash>")]
    pub picture: Option<String>,
    /// If false, it can always be ordered, and orders move no stock. Default: true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts_stock: Option<bool>,
    /// If false, it adds no weight or fee, and needs no address. Default: true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs_shipping: Option<bool>,
    /// Whether orders can wait for stock, up to the `backorder_cap` of its policy if there is one.
    /// Default: false.
    ///
    /// `None` if it has never been true. Otherwise orders may be waiting for a delivery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub can_backorder: Option<bool>,
    /// Whether each unit is a gift card that is worth its price. It has no stock, shipping, tax or discounts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub gift_card: bool,
    /// A higher price to show beside its own, in minor units. It never affects a bill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compare_at_minor: Option<i64>,
    /// The meaning of `compare_at_minor`. Without it, a shop with `prior_price_days` hides that price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compare_at_kind: Option<CompareAtKind>,
    /// The net quantity, such as `250 g`, from which the price per unit follows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    /// The quantity whose price is shown, such as `100 g`. A shop with the duty `unit_prices` ignores it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content_base: Option<String>,
    /// The values of own fields, by their keys.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
}

impl ProductVariant {
    /// Returns the content and its [base](ContentMeasure::base).
    pub fn measures(&self, is_required: bool) -> Option<(ContentMeasure, ContentMeasure)> {
        let content: ContentMeasure = self.content.as_ref()?.parse().ok()?;
        let base = content.base(self.content_base.as_ref().and_then(|text| text.parse().ok()), is_required);
        Some((content, base))
    }

    pub fn counts_stock(&self) -> bool {
        self.counts_stock.unwrap_or(true) && !self.gift_card
    }

    pub fn needs_shipping(&self) -> bool {
        self.needs_shipping.unwrap_or(true) && !self.gift_card
    }

    pub fn can_backorder(&self) -> bool {
        self.can_backorder.unwrap_or(false)
    }

    pub fn handling(&self) -> Handling {
        Handling {
            is_uncounted: !self.counts_stock(),
            needs_no_shipping: !self.needs_shipping(),
            can_backorder: self.can_backorder,
            is_gift_card: self.gift_card,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Product {
    pub title: String,
    /// Its unique name in addresses of the storefront.
    pub slug: String,
    /// A text in `description_format`, which may have several lines.
    pub description: String,
    /// Default: `PLAIN`, which responses omit. A patch without it keeps the format.
    #[serde(default, skip_serializing_if = "DescriptionFormat::is_plain")]
    pub description_format: DescriptionFormat,
    /// Only the SKUs of an `ACTIVE` product can be ordered.
    pub status: ProductStatus,
    pub category_ids: Vec<DocumentId<Category>>,
    /// The further categories that it is in because it matches their `condition`. The shop sets them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub matched_category_ids: Vec<DocumentId<Category>>,
    /// Set by the shop if the next start or end of a sale changes `matched_category_ids`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_matches: Option<ScheduledMatches>,
    pub tags: Vec<String>,
    /// Properties that all variants share, such as `Origin`.
    pub attributes: BTreeMap<String, String>,
    /// The names of the properties in which the variants differ, such as `Size`.
    pub options: Vec<String>,
    /// One for each SKU.
    pub variants: Vec<ProductVariant>,
    /// The first picture is shown in lists.
    pub media: Vec<ProductPicture>,
    /// The product's id in another system; null for none.
    pub external_id: Option<String>,
    /// A class of `/config/tax`. Without one, `standard` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_class: Option<String>,
    /// Positions in `variants` of the SKUs that are on sale again once the product is published.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paused_variants: Vec<u16>,
    /// Whether buyers find it only by its address, and not in lists, searches or the sitemap.
    /// Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hidden: bool,
    /// Days that it adds to the delivery time of the shipping zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extra_delivery_days: Option<u16>,
    /// The reason for which buyers cannot withdraw from buying it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawal_exception: Option<WithdrawalException>,
    /// The manufacturer that its page names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manufacturer_id: Option<DocumentId<Manufacturer>>,
    /// Warnings and safety information, as plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub safety_warnings: Option<String>,
    /// The title of its page in search results. Default: `title`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seo_title: Option<String>,
    /// The text below that title. Default: the beginning of `description`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seo_description: Option<String>,
    /// The values of own fields, by their keys.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
}

/// The categories whose conditions a product will match.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScheduledMatches {
    /// The time from which promotions use them.
    pub at: Timestamp,
    /// They replace the product's `matched_category_ids`.
    pub category_ids: Vec<DocumentId<Category>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProductAction {
    Publish,
    Archive {
        /// The new [`Product::paused_variants`]. Clients send none: the leader finds them.
        paused_variants: Vec<u16>,
    },
}

impl Product {
    /// The list of the hidden products, which are also in all their other lists.
    pub const HIDDEN: ListKey = ListKey { list: HIDDEN_LIST, value: 0 };
    /// The list of the products that have [`Self::matched_category_ids`] or [`Self::next_matches`].
    pub const MATCHED: ListKey = ListKey { list: MATCHED_LIST, value: 0 };

    /// Returns the categories that it names, and then those that it matches.
    pub fn all_categories(&self) -> Vec<DocumentId<Category>> {
        self.category_ids.iter().chain(&self.matched_category_ids).copied().collect()
    }

    /// Returns the categories that decide its price, which must not wait until it is saved again.
    pub fn categories_at(&self, time_ms: i64) -> Vec<DocumentId<Category>> {
        match self.next_matches.as_ref().filter(|next| next.at.ms() <= time_ms) {
            Some(next) => self.category_ids.iter().chain(&next.category_ids).copied().collect(),
            None => self.all_categories(),
        }
    }

    /// Returns the description as buyers see it. `origin` is put before its paths.
    pub fn rendered_description(&self, origin: &str) -> RenderedText {
        match self.description_format {
            DescriptionFormat::Plain => RenderedText::of_plain(&self.description),
            DescriptionFormat::Markdown => render(&self.description, origin),
        }
    }

    /// Returns the SKUs that [`Self::paused_variants`] names.
    pub fn paused_skus(&self) -> impl Iterator<Item = SkuId> + '_ {
        self.paused_variants.iter().filter_map(|at| self.variants.get(usize::from(*at))).map(|variant| variant.sku_id)
    }

    /// Returns the hash of the picture that stands for a variant: its own, or the first one of the
    /// product.
    pub fn picture_of<'a>(&'a self, variant: &'a ProductVariant) -> Option<&'a str> {
        variant.picture.as_deref().or_else(|| self.media.first().map(|picture| picture.hash.as_str()))
    }

    /// Returns the key of the list of all products with a status, in a category, or both.
    pub fn listed(status: Option<ProductStatus>, category: Option<DocumentId<Category>>) -> ListKey {
        match (status, category.map(|category| category.uid().0)) {
            (None, None) => ListKey::ALL,
            (Some(status), None) => ListKey { list: BY_STATUS, value: status as u128 },
            (None, Some(value)) => ListKey { list: PRODUCTS_BY_CATEGORY, value },
            (Some(status), Some(value)) => ListKey { list: BY_CATEGORY_AND_STATUS + status as u8, value },
        }
    }
}

impl DocumentBody for Product {
    const KIND: DocumentKind = DocumentKind {
        number: PRODUCT_KIND,
        name: "product",
        id_prefix: "prd_",
        event_prefix: "catalog.product",
        event_verbs: &["created", "changed", "published", "archived", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: DOCUMENTS_LEVEL,
        additions: &[
            ("tax_class", SELLING_LEVEL),
            ("hidden", AUDIT_LEVEL),
            ("description_format", AUDIT_LEVEL),
            ("variants/counts_stock", AUDIT_LEVEL),
            ("variants/needs_shipping", AUDIT_LEVEL),
            ("variants/can_backorder", AUDIT_LEVEL),
            ("variants/sellable", AUDIT_LEVEL),
            ("sales", AUDIT_LEVEL),
            ("extra_delivery_days", TERMS_LEVEL),
            ("withdrawal_exception", TERMS_LEVEL),
            ("manufacturer_id", TERMS_LEVEL),
            ("safety_warnings", TERMS_LEVEL),
            ("seo_title", TERMS_LEVEL),
            ("seo_description", TERMS_LEVEL),
            ("variants/compare_at_minor", TERMS_LEVEL),
            ("variants/compare_at_kind", TERMS_LEVEL),
            ("variants/gift_card", TERMS_LEVEL),
            ("variants/content", TERMS_LEVEL),
            ("variants/content_base", TERMS_LEVEL),
            ("matched_category_ids", TERMS_LEVEL),
            ("next_matches", TERMS_LEVEL),
            ("fields", TERMS_LEVEL),
            ("variants/fields", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    const BYTES_MAX: usize = PRODUCT_BYTES_MAX + PAUSED_BYTES;
    const LISTS_MAX: usize = LIST_KEYS_MAX + CONDITIONAL_CATEGORIES_MAX + 1;
    type Action = ProductAction;

    fn perform(self, action: ProductAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            ProductAction::Publish => {
                (Self { status: ProductStatus::Active, paused_variants: Vec::new(), ..self }, "published")
            }
            ProductAction::Archive { paused_variants } => {
                (Self { status: ProductStatus::Archived, paused_variants, ..self }, "archived")
            }
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::listed(Some(self.status), None)];
        for category in &self.category_ids {
            keys.extend([None, Some(self.status)].map(|status| Self::listed(status, Some(*category))));
        }
        // Matches are not in the list for all statuses, which prevents the removal of a category.
        keys.extend(self.matched_category_ids.iter().map(|id| Self::listed(Some(self.status), Some(*id))));
        keys.extend((!self.matched_category_ids.is_empty() || self.next_matches.is_some()).then_some(Self::MATCHED));
        keys.extend(self.hidden.then_some(Self::HIDDEN));
        keys.extend(self.manufacturer_id.map(|id| ListKey { list: PRODUCTS_BY_MANUFACTURER, value: id.uid().0 }));
        keys
    }

    fn code(&self) -> Option<&str> {
        Some(&self.slug)
    }

    fn references(&self) -> Vec<DocumentReference> {
        let reference = |id: &DocumentId<Category>| DocumentReference { kind: Category::KIND.number, id: id.uid() };
        let maker = self.manufacturer_id.map(|id| DocumentReference { kind: Manufacturer::KIND.number, id: id.uid() });
        self.category_ids.iter().map(reference).chain(maker).collect()
    }
}
