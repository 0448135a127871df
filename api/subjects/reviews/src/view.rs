//! A review as staff and its author see it.

use agora_actors::{ReadView, Written};
use agora_api_base::{
    documents::DocumentView,
    endpoint::{Call, written_document},
    response::{problem::ApiResult, typed::TypedReply},
};
use agora_api_pictures::photo_links::PhotoLinks;
use agora_domain::{Document, catalogue::Product, id::PrefixedId, reviews::Review};
use schemars::JsonSchema;
use serde::Serialize;

pub const PATH: &str = "/api/v2/reviews";
pub const ONE: &str = "/api/v2/reviews/{review_id}";

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Review")]
pub struct ReviewView {
    #[serde(flatten)]
    review: DocumentView<Review>,
    /// Whether an order of this shop proves the purchase. Never true for an imported review.
    is_verified: bool,
    /// The present title of its product.
    product_title: String,
    /// A link for each of `pictures`, which also works before the review is published.
    picture_urls: Vec<String>,
}

impl ReviewView {
    pub fn new(call: &Call, rows: &ReadView, document: &Document) -> ApiResult<Self> {
        let review: Review = document.read()?;
        let product = rows.content::<Product>(review.product_id.uid())?;
        let links = PhotoLinks::of(&call.api);
        Ok(Self {
            is_verified: review.is_verified(),
            product_title: product.map(|product| product.title).unwrap_or_default(),
            picture_urls: review.pictures.iter().map(|hash| links.link(hash, review.customer_id)).collect(),
            review: DocumentView::with(review, document, document.index),
        })
    }
}

pub fn show_written<const STATUS: u16>(call: &Call, written: &Written) -> ApiResult<TypedReply<ReviewView, STATUS>> {
    let document = written_document(written)?;
    let view = ReviewView::new(call, &call.api.shop.read_local()?, document)?;
    Ok(TypedReply::new(&view).version(document.version).written(written))
}
