//! A rating as five stars, in lists and on the page of a product.

use agora_domain::reviews::{ProductRating, Review};
use maud::{Html, html};

use crate::visit::Visit;

pub fn average(rating: &ProductRating) -> f64 {
    rating.average_tenths() as f64 / 10.0
}

fn number(visit: &Visit, tenths: u64) -> String {
    format!("{}{}{}", tenths / 10, visit.formats.decimal, tenths % 10)
}

/// Draws a rating to the nearest half star. The pages' policy allows no `style` attribute for its width.
pub fn stars(visit: &Visit, tenths: u64) -> Html {
    let halves = (tenths + 2) / 5;
    html! {
        span.stars role="img" aria-label=(visit.fill("{rating} out of 5 stars", &[("rating", &number(visit, tenths))])) {
            @for star in 1..=u64::from(Review::STARS_MAX) {
                @if halves >= 2 * star { "★" } @else if halves + 1 == 2 * star { span.half { "★" } } @else { span { "★" } }
            }
        }
    }
}

/// Returns the stars with their average and the number of reviews.
pub fn summary(visit: &Visit, rating: &ProductRating) -> Html {
    html! {
        span.rating {
            (stars(visit, rating.average_tenths())) " "
            strong aria-hidden="true" { (number(visit, rating.average_tenths())) } " "
            span { (visit.fill("{n} review|{n} reviews", &[("n", &rating.count())])) }
        }
    }
}
