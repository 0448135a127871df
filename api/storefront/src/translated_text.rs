//! A text of the look in the public catalogue, with all its translations.

use std::collections::BTreeMap;

use agora_domain::content::LookText;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(inline, with = "BTreeMap<String, String>")]
#[schemars(extend("x-rule" = "It is under `default`, and translations are under tags such as `de`."))]
pub struct TranslatedText(pub LookText);
