//! Reviews: how buyers write them, and how staff moderate them. The storefront shows the published ones.

mod moderation;
mod view;
mod writing;

use agora_api_base::subject::{Chapter, Subject};

pub const SUBJECT: Subject =
    Subject { chapter: CHAPTER, ..Subject::of(|| [writing::endpoints(), moderation::endpoints()].concat()) };

const CHAPTER: Chapter = Chapter {
    title: "Catalogue",
    tags: &[("reviews", "Reviews", "Buyers' ratings of products, their moderation and the shop's replies.")],
};
