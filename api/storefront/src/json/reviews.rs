//! The published reviews of a product, without anything that leads to their authors' orders or accounts.

use agora_api_base::response::page::PageView;
use agora_domain::{document::DocumentId, reviews::Review, time::Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    bodies::{StorefrontPicture, StorefrontRating},
    views::CatalogueJson,
};
use crate::reviews::ShownReviews;

#[derive(Serialize, JsonSchema)]
pub struct StorefrontReviewPage {
    #[serde(flatten)]
    page: PageView<StorefrontReview>,
    /// Of all published reviews. Null if there are none.
    rating: Option<StorefrontRating>,
    /// Whether staff read new reviews before they appear.
    needs_approval: bool,
}

#[derive(Serialize, JsonSchema)]
struct StorefrontReview {
    id: DocumentId<Review>,
    /// The number of stars, from 1 to 5.
    rating: u8,
    title: String,
    text: String,
    /// Empty if its author stays anonymous.
    author_name: String,
    /// Whether an order of this shop proves the purchase. False for an imported review.
    is_verified: bool,
    /// When its author last wrote it.
    written_at: Timestamp,
    /// The photos of its author.
    pictures: Vec<StorefrontPicture>,
    /// The reply of the shop. May be empty.
    reply: String,
}

impl StorefrontReviewPage {
    pub fn new(shown: &CatalogueJson<'_>, found: Option<ShownReviews>, next_cursor: Option<String>) -> Self {
        let rating = found.as_ref().map(|found| StorefrontRating::from(found.rating));
        let data = found.into_iter().flat_map(|found| found.reviews).map(|(id, review)| StorefrontReview {
            id,
            is_verified: review.is_verified(),
            pictures: review.pictures.iter().map(|hash| shown.picture_of(hash, "")).collect(),
            rating: review.rating,
            title: review.title,
            text: review.text,
            author_name: review.author_name,
            written_at: review.written_at,
            reply: review.reply,
        });

        let as_of_index = shown.rows.index();
        let page = PageView { data: data.collect(), has_more: next_cursor.is_some(), next_cursor, as_of_index };
        Self { page, rating, needs_approval: shown.rows.review_settings.needs_approval }
    }
}
