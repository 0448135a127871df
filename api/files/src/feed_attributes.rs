//! Columns of any format that become the attributes which product feeds read.

use agora_domain::catalogue::FeedProperty;

pub const CONDITION: &str = "Condition";

/// Columns that can also have the supplier, or whether a product is published.
const AMBIGUOUS_NAMES: [&str; 3] = ["vendor", "état", "상품 상태"];
/// These are options of variants, which each format reads in its own way.
const OPTIONS: [&str; 2] = ["Color", "Size"];
/// What Shopify, BigCommerce and WooCommerce's plug-ins for Google and Facebook put before these names.
const PREFIXES: [&str; 5] = ["google shopping / ", "gps ", "meta: wc gla ", "meta: wc facebook ", "meta: fb "];

/// Returns the name of the attribute that a column fills.
pub fn feed_attribute(key: &str) -> Option<&'static str> {
    let words: Vec<&str> = key.split([' ', '_']).filter(|word| !word.is_empty()).collect();
    let words = words.join(" ");
    let bare = PREFIXES.iter().find_map(|prefix| words.strip_prefix(prefix)).unwrap_or(&words);

    let name = FeedProperty::named(bare)?.name;
    (!AMBIGUOUS_NAMES.contains(&bare) && !OPTIONS.contains(&name)).then_some(name)
}

/// Returns a value as feeds write it: `Used` is `used`.
pub fn feed_value(attribute: &str, value: String) -> String {
    if matches!(attribute, CONDITION | "Gender" | "Age group") { value.to_lowercase() } else { value }
}
