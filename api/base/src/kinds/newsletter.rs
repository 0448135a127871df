//! Whether visitors can sign up for the newsletter.

use agora_domain::document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewsletterSettings {
    /// Whether visitors can sign up. The shop must also send e-mail.
    pub enabled: bool,
}

impl DocumentBody for NewsletterSettings {
    const KIND: DocumentKind =
        DocumentKind::settings(171, "newsletter_settings", "nws_", "shop.newsletter_settings", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
