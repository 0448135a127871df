//! The published reviews of a product: their stars, their section of its page, and their JSON-LD.

use agora_api_base::response::{problem::ApiResult, time::ShopZone};
use agora_domain::{
    document::DocumentId,
    reviews::{ProductRating, Review, ReviewFilter},
};
use maud::{Html, html};
use serde_json::{Value, json};

use crate::{
    assets,
    rows::{ProductId, StoreRows},
    stars::{average, stars, summary},
    tiles::picture_path,
    visit::Visit,
};

/// Number of reviews on one page.
pub const REVIEWS_MAX: usize = 10;
/// Number of reviews that JSON-LD repeats.
const DESCRIBED_MAX: usize = 3;

/// One page of a product's published reviews.
pub struct ShownReviews {
    pub rating: ProductRating,
    pub needs_approval: bool,
    pub reviews: Vec<(DocumentId<Review>, Review)>,
    pub has_more: bool,
    filter: ReviewFilter,
    skipped: usize,
    zone: ShopZone,
}

impl ShownReviews {
    /// Returns `None` if the shop or the product has no reviews.
    pub fn read(rows: &StoreRows, product: ProductId, filter: ReviewFilter, skipped: usize) -> ApiResult<Option<Self>> {
        let Some(rating) = rows.rating(product)? else { return Ok(None) };
        let view = rows.view();

        let (from, to) = filter.keys(product);
        let mut ids = view.document_ids_between::<Review>(from, to).skip(skipped);
        let mut reviews = Vec::new();
        for id in ids.by_ref().take(REVIEWS_MAX) {
            let id = id?;
            reviews.extend(view.content::<Review>(id)?.map(|review| (DocumentId::from(id), review)));
        }

        Ok(Some(Self {
            rating,
            needs_approval: rows.review_settings.needs_approval,
            has_more: reviews.len() == REVIEWS_MAX && ids.next().is_some(),
            reviews,
            filter,
            skipped,
            zone: ShopZone::named(rows.settings.time_zone.as_deref()),
        }))
    }

    /// Reads the page that the address names.
    pub fn of_visit(visit: &Visit, rows: &StoreRows, product: ProductId) -> ApiResult<Option<Self>> {
        let filter = visit.parameter("reviews").and_then(|text| ReviewFilter::parse(&text));
        let skipped = visit.parameter("reviews_from").and_then(|text| text.parse().ok());
        Self::read(rows, product, filter.unwrap_or(ReviewFilter::All), skipped.unwrap_or(0))
    }

    /// Returns the stars beside the title.
    pub fn link(&self, visit: &Visit) -> Html {
        html! { a.to-reviews href="#reviews" { (summary(visit, &self.rating)) } }
    }

    pub fn section(&self, visit: &Visit, path: &str) -> Html {
        let sku = visit.parameter("sku");
        let address = |filter: ReviewFilter, skipped: usize| {
            let name = filter.name();
            let from = skipped.to_string();
            let mut parameters = vec![("reviews", name.as_str()), ("reviews_from", from.as_str())];
            parameters.extend(sku.as_deref().map(|sku| ("sku", sku)));
            format!("{}#reviews", visit.link(path, &parameters))
        };
        let choice = |filter: ReviewFilter, count: u64, label: &str| {
            html! {
                li {
                    a href=[(count > 0).then(|| address(filter, 0))] rel="nofollow" aria-current=[(filter == self.filter).then_some("true")] {
                        span { (label) } " "
                        progress value=(count) max=(self.rating.count()) aria-hidden="true" {}
                        span { (count) }
                    }
                }
            }
        };

        html! {
            link rel="stylesheet" href=(assets::address("reviews.css"));
            section.reviews #reviews {
                div {
                    h2 { (visit.say("Reviews")) }
                    p.average { (summary(visit, &self.rating)) }
                    ul.spread {
                        @for (count, number) in self.rating.by_stars.into_iter().zip(1..=Review::STARS_MAX).rev() {
                            (choice(ReviewFilter::Stars(number), count, &visit.fill("{n} star|{n} stars", &[("n", &number)])))
                        }
                        @if self.rating.with_pictures > 0 {
                            (choice(ReviewFilter::Pictures, self.rating.with_pictures, visit.say("With photos")))
                        }
                    }
                    (self.verification(visit))
                }
                div {
                    @for (_, review) in &self.reviews { (self.article(visit, review)) }
                    p.turn {
                        @if self.skipped > 0 {
                            a.btn rel="nofollow" href=(address(self.filter, self.skipped.saturating_sub(REVIEWS_MAX))) { (visit.say("Newer reviews")) }
                        }
                        @if self.has_more {
                            a.btn rel="nofollow" href=(address(self.filter, self.skipped + REVIEWS_MAX)) { (visit.say("Older reviews")) }
                        }
                        @if self.filter != ReviewFilter::All {
                            a.btn rel="nofollow" href=(address(ReviewFilter::All, 0)) { (visit.say("All reviews")) }
                        }
                    }
                }
            }
        }
    }

    /// Article 7 (6) of Directive 2005/29/EC requires this wherever a trader shows reviews.
    fn verification(&self, visit: &Visit) -> Html {
        html! {
            div.checked {
                h3 { (visit.say("How we check reviews")) }
                p { (visit.say("Only buyers to whom we have shipped this product can review it here, on the page of their order. Their reviews are marked as verified.")) }
                @if self.rating.unverified > 0 {
                    p { (visit.say("Imported reviews come from another system. We have not checked whether their authors bought the product.")) }
                }
                p {
                    @if self.needs_approval { (visit.say("We read new reviews before they appear.")) " " }
                    (visit.say("We reject only spam, abuse, personal data and texts that are not about the product. The rating is the average of all published reviews."))
                }
            }
        }
    }

    fn article(&self, visit: &Visit, review: &Review) -> Html {
        let day = self.day_of(review);
        html! {
            article {
                header {
                    (stars(visit, 10 * u64::from(review.rating)))
                    @if !review.title.is_empty() { h3 dir="auto" { (review.title) } }
                }
                p.by {
                    bdi { (author(visit, review)) }
                    time datetime=(day) { (visit.texts.local_day(&day)) }
                    @if review.is_verified() {
                        b { (visit.say("Verified purchase")) }
                    } @else {
                        span { (visit.say("Imported, not verified")) }
                    }
                }
                @if !review.text.is_empty() { p.said dir="auto" { (review.text) } }
                @if !review.pictures.is_empty() {
                    p.shots {
                        @for hash in &review.pictures {
                            a href=(picture_path(hash, 1_200)) {
                                img src=(picture_path(hash, 160)) alt=(visit.say("Photo by the reviewer")) width="80" height="80" loading="lazy";
                            }
                        }
                    }
                }
                @if !review.reply.is_empty() {
                    blockquote { b { (visit.say("Reply from the shop")) } p.said dir="auto" { (review.reply) } }
                }
            }
        }
    }

    fn day_of(&self, review: &Review) -> String {
        self.zone.written(review.written_at.ms(), "%Y-%m-%d")
    }

    /// Adds the rating and some of the shown reviews to a <https://schema.org/Product>.
    pub fn describe(&self, visit: &Visit, product: &mut Value) {
        product["aggregateRating"] = json!({"@type": "AggregateRating", "ratingValue": average(&self.rating), "reviewCount": self.rating.count()});

        let described = self.reviews.iter().take(DESCRIBED_MAX).map(|(_, review)| {
            json!({
                "@type": "Review",
                "author": {"@type": "Person", "name": author(visit, review)},
                "datePublished": self.day_of(review),
                "reviewBody": review.text,
                "reviewRating": {"@type": "Rating", "ratingValue": review.rating},
            })
        });
        if !self.reviews.is_empty() {
            product["review"] = described.collect();
        }
    }
}

fn author<'a>(visit: &'a Visit, review: &'a Review) -> &'a str {
    if review.author_name.is_empty() { visit.say("Anonymous") } else { &review.author_name }
}
