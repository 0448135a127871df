//! What the shop sells: SKUs, products, categories and price lists.

mod bulk_changes;
mod bulk_form;
mod categories;
mod fields;
mod jobs;
mod manufacturers;
mod markdown;
mod own_fields;
mod past;
pub mod price_lists;
pub mod prices;
mod prior_prices;
pub mod product_bodies;
mod product_copies;
mod product_list;
mod product_search;
mod product_view;
mod products;
mod redirects;
mod skus;
pub mod translations;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, start: jobs::start, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Catalogue",
    tags: &[
        ("products", "Products", "What buyers see: texts, pictures and options, with one SKU for each variant."),
        ("bulk-changes", "Bulk changes", "One change of many products, which continues in the background."),
        ("skus", "SKUs", "What is priced, counted and ordered. An order names SKUs, not products."),
        ("categories", "Categories", "The tree in which products are listed."),
        ("manufacturers", "Manufacturers", "The names and addresses that the pages of products show."),
        ("fields", "Own fields", "Further values of products, variants, categories, customers, orders and lines."),
        ("translations", "Translations", "Products and categories in the other languages of the storefront."),
        ("markdown", "Formatted text", "How the storefront shows a text in Markdown."),
        ("price-lists", "Price lists", "Prices for customer levels, quantities and periods."),
        ("prices", "Prices", "Which price applies to a customer, and why."),
        ("redirects", "Redirects", "Where the storefront sends visitors of former addresses."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        skus::endpoints(),
        product_search::endpoints(),
        products::endpoints(),
        product_list::endpoints(),
        product_copies::endpoints(),
        bulk_changes::endpoints(),
        price_lists::endpoints(),
        prices::endpoints(),
        categories::endpoints(),
        manufacturers::endpoints(),
        fields::endpoints(),
        prior_prices::endpoints(),
        translations::endpoints(),
        markdown::endpoints(),
        redirects::endpoints(),
    ]
    .concat()
}
