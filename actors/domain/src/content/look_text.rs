//! A text of the shop's look, such as the contact address to which buyers send goods back.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{form, shop::ShopLanguage};

/// A text under the key `default`, and its translations under the tags of their languages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, extend("maxProperties" = Self::VERSIONS_MAX), transform = form::example("Fresh from the hills"))]
pub struct LookText(pub BTreeMap<String, String>);

impl LookText {
    pub const DEFAULT: &'static str = "default";
    /// Room for the default, and for all built-in and uploaded languages.
    pub const VERSIONS_MAX: usize = 50;

    pub fn in_language(&self, language: ShopLanguage) -> &str {
        self.0.get(language.tag()).or_else(|| self.0.get(Self::DEFAULT)).map_or("", String::as_str)
    }
}
