//! The settings of one product feed.

use agora_domain::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, ListLimit, NoAction, TERMS_LEVEL},
    form,
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(super) const BRAND_CHARS_MAX: usize = 70;
const FEEDS_MAX: usize = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum FeedService {
    Google,
    Meta,
}

/// Anybody can fetch it at `/product-feeds/{id}.xml` of the storefront.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductFeed {
    /// The service that fetches it.
    pub service: FeedService,
    /// The language of its texts and links, if the shop offers it. Default: the shop's own.
    #[schemars(transform = form::language)]
    pub language: Option<ShopLanguage>,
    /// The shop's own brand, for products that name none. Its products need no barcode.
    #[schemars(length(min = 1, max = BRAND_CHARS_MAX))]
    pub own_brand: Option<String>,
}

impl CheckedRule for ProductFeed {
    fn check_rules(&self, check: &mut Check) {
        if let Some(brand) = &self.own_brand {
            check.label(format_args!("/own_brand"), brand, BRAND_CHARS_MAX);
        }
    }
}

impl DocumentBody for ProductFeed {
    const KIND: DocumentKind = DocumentKind {
        number: 173,
        name: "product_feed",
        id_prefix: "pfd_",
        event_prefix: "catalog.product_feed",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of product feeds", FEEDS_MAX));
    type Action = NoAction;
}
