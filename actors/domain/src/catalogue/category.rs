//! A category of products. Categories form a tree.
//!
//! A category can be shown or hidden at a scheduled time, such as the beginning and the end of a
//! campaign. Its products are those that name it, and those that match its condition.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::picture::ProductPicture;
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DOCUMENTS_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentList,
        DocumentReference, Due, ListKey, ListLimit, TERMS_LEVEL,
    },
    fields::FieldValues,
    id::{PrefixedId, Uid, as_text, id_pattern},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// Maximum number of scheduled changes of one category.
pub const SCHEDULE_MAX: usize = 10;
/// Maximum number of categories with a condition. Each change of a product evaluates all of them.
pub const CONDITIONAL_CATEGORIES_MAX: usize = 200;
/// Maximum length of [`Category::product_order`]. It fits into a document beside the longest description.
pub const ORDERED_PRODUCTS_MAX: usize = 500;

/// Number of the kind [`super::Product`], whose documents name categories.
pub(super) const PRODUCT_KIND: u16 = 4;
/// The list of the products in a category. The value is the id of the category.
pub(super) const PRODUCTS_BY_CATEGORY: u8 = 2;
/// The list of the subcategories of a category. The value is the id of the parent, or 0 for the
/// categories at the top.
const BY_PARENT: u8 = 1;
const WITH_CONDITION: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum CategoryStatus {
    Active,
    /// Not shown to customers.
    Hidden,
}

/// A change of status at a certain time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScheduledStatus {
    /// When the category gets the status by itself.
    pub at: Timestamp,
    pub status: CategoryStatus,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Category {
    pub name: String,
    /// Null for a category at the top.
    pub parent_id: Option<DocumentId<Category>>,
    /// A new category is `ACTIVE` by default.
    pub status: CategoryStatus,
    /// Future changes of the status, the next one first.
    pub schedule: Vec<ScheduledStatus>,
    /// Markdown, shown above its products.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Shown on its page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<ProductPicture>,
    /// The values of own fields, by their keys.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    /// Products with a variant that matches it are in the category, besides those that name it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<String>,
    /// The products that its page shows first, as far as they are in it. The others follow, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub product_order: Vec<SortedProductId>,
}

/// The id of a product. Products depend on categories, so this module cannot name their type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = id_pattern(Self::PREFIX)))]
pub struct SortedProductId(Uid);

impl From<Uid> for SortedProductId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl PrefixedId for SortedProductId {
    const PREFIX: &'static str = "prd_";
    const KIND: &'static str = "product";

    fn uid(self) -> Uid {
        self.0
    }
}

impl Serialize for SortedProductId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{}{}", Self::PREFIX, self.0))
    }
}

impl<'de> Deserialize<'de> for SortedProductId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        as_text::deserialize(deserializer)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CategoryAction {
    /// Moves the category with all its subcategories.
    Move { parent_id: Option<DocumentId<Category>> },
}

impl Category {
    /// The list of the categories that have a condition.
    pub const CONDITIONAL: ListKey = ListKey { list: WITH_CONDITION, value: 0 };

    /// Returns an active category without a schedule, a text or a picture.
    pub fn new(name: String, parent_id: Option<DocumentId<Self>>) -> Self {
        let (status, schedule) = (CategoryStatus::Active, Vec::new());
        Self {
            name,
            parent_id,
            status,
            schedule,
            description: String::new(),
            picture: None,
            fields: FieldValues::new(),
            condition: None,
            product_order: Vec::new(),
        }
    }

    /// Returns the key of the list of all categories directly below `parent_id`.
    pub fn below(parent_id: Option<DocumentId<Self>>) -> ListKey {
        ListKey { list: BY_PARENT, value: parent_id.map_or(0, |parent| parent.uid().0) }
    }
}

impl DocumentBody for Category {
    const KIND: DocumentKind = DocumentKind {
        number: 1,
        name: "category",
        id_prefix: "cat_",
        event_prefix: "catalog.category",
        event_verbs: &["created", "changed", "moved", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: DOCUMENTS_LEVEL,
        additions: &[
            ("description", AUDIT_LEVEL),
            ("picture", AUDIT_LEVEL),
            ("fields", TERMS_LEVEL),
            ("condition", TERMS_LEVEL),
            ("product_order", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    const LIMIT: Option<ListLimit> = Some(ListLimit {
        list: WITH_CONDITION,
        count_max: CONDITIONAL_CATEGORIES_MAX,
        what: "the number of categories with a condition",
    });
    type Action = CategoryAction;

    fn perform(self, action: CategoryAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            CategoryAction::Move { parent_id } => Ok((Self { parent_id, ..self }, "moved")),
        }
    }

    fn due(&self) -> Option<Due> {
        self.schedule.first().map(|next| Due::timer(next.at.ms()))
    }

    fn process_due(mut self, now_ms: i64) -> (Self, &'static str) {
        let passed = self.schedule.iter().take_while(|next| next.at.ms() <= now_ms).count();
        self.status = self.schedule.drain(..passed).next_back().map_or(self.status, |last| last.status);
        (self, "changed")
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::below(self.parent_id)];
        keys.extend(self.condition.is_some().then_some(Self::CONDITIONAL));
        keys
    }

    fn references(&self) -> Vec<DocumentReference> {
        self.parent_id
            .map(|parent| DocumentReference { kind: Self::KIND.number, id: parent.uid() })
            .into_iter()
            .collect()
    }

    fn referrers(id: Uid) -> Vec<DocumentList> {
        vec![
            DocumentList { kind: Self::KIND.number, key: Self::below(Some(id.into())) },
            DocumentList { kind: PRODUCT_KIND, key: ListKey { list: PRODUCTS_BY_CATEGORY, value: id.0 } },
        ]
    }
}
