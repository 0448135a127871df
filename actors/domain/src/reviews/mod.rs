//! Buyers' reviews of products, and the rating that follows from them.

mod rating;
mod review;
mod settings;

pub use self::{
    rating::ProductRating,
    review::{Review, ReviewAction, ReviewFilter, ReviewRejectionReason, ReviewStatus},
    settings::ReviewSettings,
};
