//! The parameters of the public catalogue.

use agora_api_base::{
    request::parameters::{amount, like, search, switch, with_default},
    response::schema::{about, id, one_of, whole},
};
use agora_domain::{fields::FieldOwner, id::PrefixedId};
use serde_json::Value;

use crate::{
    list_choice::ListChoice,
    rows::{CategoryId, TILES_MAX},
};

/// Maximum number of products on a page. Each variant of each is priced for the request.
pub const PAGE_PRODUCTS_MAX: usize = 50;

pub fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "slug" => like("longjing-tea", "The slug of the product, a former slug, or its id."),
        "parent" => about(id(CategoryId::PREFIX), "Selects the categories below this one."),
        "category" => {
            about(id(CategoryId::PREFIX), "Selects the products in a category and the visible ones below it.")
        }
        "on" => about(one_of(&FieldOwner::ALL.map(FieldOwner::as_str)), "Selects the fields of these objects."),
        "q" => search("Words to search for."),
        "sort" => about(
            one_of(&ListChoice::order_names()),
            "The order of the list. `-` means descending. Default: `relevance` with `q`, `featured` in a category \
             with a `product_order`, otherwise `-created_at`.",
        ),
        "available" => switch("Selects the products that can be ordered."),
        "filter" => like(
            "Colour:Red|Colour:Blue|Size:L",
            "Values of `filter` in `properties`, separated by `|`. One variant must have one value of each property. \
             An own integer field also takes a range, such as `fields.blade_cm:5..9` or `fields.blade_cm:5..`.",
        ),
        "only" => about(one_of(&["all", "pictures", "1", "2", "3", "4", "5"]), "Selects reviews by pictures or stars."),
        "price_gte" => amount("Minimum price for guests, in minor units."),
        "price_lte" => amount("Maximum price for guests, in minor units."),
        "properties" => switch("Adds the values of options and attributes, with their numbers of products."),
        "sku_ids" => like("sku_01m7vzb9ad0000000100000005", "Up to 200 ids of SKUs, separated by commas."),
        "limit" => with_default(about(whole(1, PAGE_PRODUCTS_MAX as i64), "Maximum number of products."), TILES_MAX),
        _ => return None,
    })
}
