//! A picture of a product or a category.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductPicture {
    /// Hash of the file, in 64 hexadecimal digits.
    pub hash: String,
    /// Describes the picture to people who cannot see it. May be empty.
    pub alt: String,
}
