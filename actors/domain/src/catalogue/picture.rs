//! A picture of a product or a category.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductPicture {
    /// From `POST /files`.
    #[schemars(with = "crate::media::PictureHash")]
    pub hash: String,
    /// Describes the picture to people who cannot see it.
    pub alt: String,
}
