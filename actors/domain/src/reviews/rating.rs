//! The numbers of a product's published reviews, so that a list reads one row for its stars.
//!
//! Invariant: it changes in the transaction of each review, and so always agrees with them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::review::{Review, ReviewStatus};
use crate::{
    catalogue::Product,
    document::{DocumentBody, DocumentId, DocumentKind, NoAction, TERMS_LEVEL},
    id::Uid,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductRating {
    pub product_id: DocumentId<Product>,
    /// The numbers of published reviews with one to five stars.
    pub by_stars: [u64; 5],
    /// The number of those that were imported.
    pub unverified: u64,
    /// The number of those with pictures.
    pub with_pictures: u64,
}

impl ProductRating {
    pub fn new(product_id: DocumentId<Product>) -> Self {
        Self { product_id, by_stars: [0; 5], unverified: 0, with_pictures: 0 }
    }

    pub fn id_of(product: DocumentId<Product>) -> Uid {
        Uid::hash_of(format!("rating:{product}").as_bytes())
    }

    pub fn count(&self) -> u64 {
        self.by_stars.iter().sum()
    }

    /// Returns the arithmetic mean in tenths of a star, rounded half up; 0 without reviews.
    pub fn average_tenths(&self) -> u64 {
        let stars: u64 = self.by_stars.iter().zip(1_u64..).map(|(count, stars)| count * stars).sum();
        (20 * stars + self.count()).checked_div(2 * self.count()).unwrap_or(0)
    }

    /// Returns the rating after a review was created, changed or removed.
    pub fn after(mut self, old: Option<&Review>, new: Option<&Review>) -> Self {
        for (review, change) in [(old, -1), (new, 1)] {
            let Some(review) = review.filter(|review| review.status == ReviewStatus::Published) else { continue };
            let add = |count: &mut u64, applies: bool| {
                *count = count.saturating_add_signed(if applies { change } else { 0 });
            };

            for (count, stars) in self.by_stars.iter_mut().zip(1..=Review::STARS_MAX) {
                add(count, stars == review.rating);
            }
            add(&mut self.unverified, !review.is_verified());
            add(&mut self.with_pictures, !review.pictures.is_empty());
        }
        self
    }
}

impl DocumentBody for ProductRating {
    const KIND: DocumentKind = DocumentKind {
        number: 166,
        name: "product_rating",
        id_prefix: "prr_",
        event_prefix: "catalog.rating",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;
}
