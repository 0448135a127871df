//! One review of a product.
//!
//! Invariant: no action changes its stars, words or pictures. Only its buyer replaces these,
//! and only an erasure takes its name and pictures.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    buyers::Customer,
    catalogue::Product,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, PersonalData, TERMS_LEVEL},
    id::{AccountId, OrderId, PrefixedId, Uid},
    json_text::optional_id,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_STATUS: u8 = 1;
const BY_PRODUCT: u8 = 2;
const BY_ORDER: u8 = 3;
const BY_MAILBOX: u8 = 4;
const PUBLISHED_BY_TIME: u8 = 5;
const PUBLISHED_BY_PICTURE: u8 = 6;
/// The bits of a key in [`PUBLISHED_BY_TIME`] that have the time. The others name product and filter.
const TIME_MASK: u128 = (1 << 48) - 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ReviewStatus {
    Pending = 0,
    Published = 1,
    Rejected = 2,
}

impl ReviewStatus {
    pub const ALL: [Self; 3] = [Self::Pending, Self::Published, Self::Rejected];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "PENDING",
            Self::Published => "PUBLISHED",
            Self::Rejected => "REJECTED",
        }
    }
}

// A low rating is deliberately no reason: product pages promise that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ReviewRejectionReason {
    Spam,
    Abusive,
    PersonalData,
    OffTopic,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Review {
    pub product_id: DocumentId<Product>,
    /// The order that proves the purchase. Null if the review was imported.
    #[serde(default, with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The buyer of that order.
    #[serde(default, with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    /// The address of an imported review's author, by which an erasure finds it.
    pub email: Option<String>,
    /// The number of stars, from 1 to 5.
    pub rating: u8,
    pub title: String,
    pub text: String,
    /// The public name that its author has chosen. May be empty.
    pub author_name: String,
    /// The hashes of its pictures.
    pub pictures: Vec<String>,
    /// When its author last wrote it.
    pub written_at: Timestamp,
    /// Only one that is `PUBLISHED` is shown and counted.
    pub status: ReviewStatus,
    /// Why staff have rejected it. It stays while a corrected review is `PENDING`.
    pub rejection_reason: Option<ReviewRejectionReason>,
    /// The public reply of the shop. May be empty.
    pub reply: String,
    /// A hash of buyer and product, or of an imported row, so that none exists twice. Empty after an erasure.
    pub code: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewAction {
    Publish,
    Reject(ReviewRejectionReason),
    Reply(String),
}

/// Selects among the published reviews of a product.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReviewFilter {
    All,
    Stars(u8),
    Pictures,
}

impl ReviewFilter {
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "all" => Some(Self::All),
            "pictures" => Some(Self::Pictures),
            _ => text.parse().ok().filter(|stars| (1..=Review::STARS_MAX).contains(stars)).map(Self::Stars),
        }
    }

    /// Returns the name in addresses. Stored list keys depend on it.
    pub fn name(self) -> String {
        match self {
            Self::All => "all".to_owned(),
            Self::Stars(stars) => stars.to_string(),
            Self::Pictures => "pictures".to_owned(),
        }
    }

    /// Returns the range of keys with the selected reviews, the most recently written first.
    pub fn keys(self, product: DocumentId<Product>) -> (ListKey, ListKey) {
        let first = Uid::hash_of(format!("{product} {}", self.name()).as_bytes()).0 & !TIME_MASK;
        let key = |value| ListKey { list: PUBLISHED_BY_TIME, value };
        (key(first), key(first | TIME_MASK))
    }
}

impl Review {
    pub const STARS_MAX: u8 = 5;
    pub const TITLE_CHARS_MAX: usize = 200;
    /// Maximum length of the text, and of the reply.
    pub const TEXT_CHARS_MAX: usize = 5_000;
    pub const AUTHOR_CHARS_MAX: usize = 60;
    pub const PICTURES_MAX: usize = 6;

    /// Returns a pending review that has only stars.
    pub fn new(product_id: DocumentId<Product>, rating: u8, written_at: Timestamp) -> Self {
        Self {
            product_id,
            order_id: None,
            customer_id: None,
            email: None,
            rating,
            title: String::new(),
            text: String::new(),
            author_name: String::new(),
            pictures: Vec::new(),
            written_at,
            status: ReviewStatus::Pending,
            rejection_reason: None,
            reply: String::new(),
            code: String::new(),
        }
    }

    pub fn is_verified(&self) -> bool {
        self.order_id.is_some()
    }

    /// Returns the part that outlasts a guest who is erased by time. A rejected review has none.
    pub fn without_author(&self) -> Option<Self> {
        let rest = Self { author_name: String::new(), pictures: Vec::new(), code: String::new(), ..self.clone() };
        self.rejection_reason.is_none().then_some(rest)
    }

    pub fn code_of(buyer: AccountId, product: DocumentId<Product>) -> String {
        Uid::hash_of(format!("review:{buyer}:{product}").as_bytes()).to_string()
    }

    pub fn with_status(status: ReviewStatus) -> ListKey {
        ListKey { list: BY_STATUS, value: status as u128 }
    }

    pub fn of_product(product: DocumentId<Product>) -> ListKey {
        ListKey { list: BY_PRODUCT, value: product.uid().0 }
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn of_mailbox(email: &str) -> ListKey {
        ListKey { list: BY_MAILBOX, value: Customer::mailbox_id(email).0 }
    }

    /// Returns the list of the published reviews that show a picture.
    pub fn showing(hash: &str) -> ListKey {
        ListKey { list: PUBLISHED_BY_PICTURE, value: Uid::hash_of(hash.as_bytes()).0 }
    }

    fn published_key(&self, filter: ReviewFilter) -> ListKey {
        let end = filter.keys(self.product_id).1;
        ListKey { value: end.value - 1 - u128::from(self.written_at.ms().unsigned_abs()), ..end }
    }
}

impl DocumentBody for Review {
    const KIND: DocumentKind = DocumentKind {
        number: 165,
        name: "review",
        id_prefix: "rvw_",
        event_prefix: "catalog.review",
        event_verbs: &["created", "changed", "published", "rejected", "replied", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "order_id customer_id",
            email: Some("email"),
            is_removed: true,
            emptied: "title text author_name pictures reply code",
            nulls: "email",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["email", "code"];
    type Action = ReviewAction;

    fn perform(self, action: ReviewAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            ReviewAction::Publish => {
                (Self { status: ReviewStatus::Published, rejection_reason: None, ..self }, "published")
            }
            ReviewAction::Reject(reason) => {
                (Self { status: ReviewStatus::Rejected, rejection_reason: Some(reason), ..self }, "rejected")
            }
            ReviewAction::Reply(reply) => (Self { reply, ..self }, "replied"),
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::with_status(self.status), Self::of_product(self.product_id)];
        keys.extend(self.order_id.map(Self::of_order));
        keys.extend(self.email.as_deref().map(Self::of_mailbox));

        if self.status == ReviewStatus::Published {
            keys.extend([ReviewFilter::All, ReviewFilter::Stars(self.rating)].map(|filter| self.published_key(filter)));
            keys.extend((!self.pictures.is_empty()).then(|| self.published_key(ReviewFilter::Pictures)));
            keys.extend(self.pictures.iter().map(|hash| Self::showing(hash)));
        }
        keys
    }

    fn code(&self) -> Option<&str> {
        (!self.code.is_empty()).then_some(self.code.as_str())
    }
}
