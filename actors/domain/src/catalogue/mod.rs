//! The product catalogue.

mod bulk_change;
mod category;
mod feed_property;
mod handling;
mod import_part;
mod import_report;
mod job_undo;
mod manufacturer;
mod measure;
mod picture;
mod price_list;
mod product;
mod product_edit;
mod product_gap;
mod product_merge;
mod product_request;
mod product_text;
mod slug;
mod translation;
mod variant_options;
mod variant_sale;

pub use bulk_change::{BULK_PRODUCTS_MAX, BulkAction, BulkChange, BulkFailure, BulkResults, BulkStatus};
pub use category::{
    CONDITIONAL_CATEGORIES_MAX, Category, CategoryAction, CategoryStatus, ORDERED_PRODUCTS_MAX, SCHEDULE_MAX,
    ScheduledStatus, SortedProductId,
};
pub use feed_property::FeedProperty;
pub use handling::{Handling, UNLIMITED_UNITS};
pub use import_part::{IMPORTS_LEVEL, ImportPart};
pub use import_report::{ImportCounts, ImportReading};
pub use job_undo::{JobUndo, UndoStatus};
pub use manufacturer::{Manufacturer, ResponsiblePerson};
pub use measure::ContentMeasure;
pub use picture::ProductPicture;
pub(crate) use price_list::is_for_customer;
pub use price_list::{
    LIST_CUSTOMERS_MAX, LIST_PRICES_MAX, ListPrice, PRICE_CODE_CHARS_MAX, PriceCandidate, PriceList, PriceListStatus,
    PriceQuery, PriceReason, price_candidates,
};
pub use product::{
    ATTRIBUTES_MAX, CompareAtKind, DESCRIPTION_CHARS_MAX, DescriptionFormat, OPTIONS_MAX, PICTURES_MAX,
    PRODUCT_BYTES_MAX, PRODUCT_CATEGORIES_MAX, PRODUCT_OLD_SKUS, PRODUCT_OLD_SLUGS, PRODUCT_SKUS, Product,
    ProductAction, ProductStatus, ProductVariant, SEO_DESCRIPTION_CHARS_MAX, ScheduledMatches, TAGS_MAX, UNLISTED_SKUS,
    VARIANTS_MAX, WARNINGS_CHARS_MAX, WithdrawalException,
};
pub use product_edit::{EDITED_TAGS_MAX, PriceFormula, ProductEdit, SaleFormula};
pub use product_gap::ProductGap;
pub use product_request::{OmittedFields, ProductFields, RequestedSku, RequestedVariant, SkuOfVariant, sku_name};
pub use product_text::{MainText, PRODUCT_TEXTS, ProductText, ProductTexts, TextField};
pub use slug::{SLUG_CHARS_MAX, numbered_slug, slug_of};
pub use translation::{TranslatedOption, Translation};
pub use variant_sale::{VariantSale, lists_with_sales};
