//! A payment method that the shop defines.
//!
//! It is never removed and keeps its app, because orders and the ledger store only its code.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    app::App,
    check::{Check, FieldFault},
    document::{DocumentBody, DocumentId, DocumentKind, NoAction, TERMS_LEVEL},
    form,
    lengths::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPaymentMethod {
    /// Its name wherever the API has a payment method: `app_1` to `app_32` with an app, otherwise
    /// `manual_1` to `manual_32`. Default: the first that is free.
    #[serde(default)]
    #[schemars(transform = form::optional, transform = form::fixed)]
    pub code: String,
    /// The name that buyers see.
    #[schemars(transform = form::name)]
    pub label: String,
    /// Tells buyers how to pay. It is public while the checkout offers the method.
    #[schemars(length(max = TEXT_CHARS_MAX))]
    pub instructions: Option<String>,
    /// The app that collects the money. Without one, staff confirm it like a bank transfer.
    #[schemars(transform = form::fixed)]
    pub app_id: Option<DocumentId<App>>,
    /// By language. A patch changes only the given texts, and `null` removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::by_language)]
    pub translations: BTreeMap<String, MethodTranslation>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct MethodTranslation {
    /// The name that buyers see.
    #[schemars(transform = form::name)]
    pub label: Option<String>,
    /// Tells buyers how to pay.
    #[schemars(length(max = TEXT_CHARS_MAX))]
    pub instructions: Option<String>,
}

/// An own payment method in the buyer's language.
#[derive(Serialize, JsonSchema)]
pub struct ShownPaymentMethod {
    /// Such as `app_1` or `manual_1`.
    pub code: String,
    /// The name that buyers see.
    pub label: String,
    /// Tells buyers how to pay. May be empty.
    pub instructions: String,
}

impl OwnPaymentMethod {
    pub fn shown_in(mut self, tag: &str) -> ShownPaymentMethod {
        let translated = self.translations.remove(tag).map(|texts| (texts.label, texts.instructions));
        let (label, instructions) = translated.unwrap_or_default();
        ShownPaymentMethod {
            code: self.code,
            label: label.unwrap_or(self.label),
            instructions: instructions.or(self.instructions).unwrap_or_default(),
        }
    }

    pub fn text_faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        let mut check_texts = |at: &str, label: Option<&String>, instructions: Option<String>| {
            if let Some(label) = label {
                check.label(format_args!("{at}/label"), label, NAME_CHARS_MAX);
            }
            check.long_text(format_args!("{at}/instructions"), instructions.unwrap_or_default(), TEXT_CHARS_MAX);
        };

        check_texts("", Some(&self.label), self.instructions.clone());
        for (tag, texts) in &self.translations {
            check_texts(&format!("/translations/{tag}"), texts.label.as_ref(), texts.instructions.clone());
        }
        check.faults
    }
}

impl DocumentBody for OwnPaymentMethod {
    const KIND: DocumentKind = DocumentKind {
        event_verbs: &["created", "changed"],
        ..DocumentKind::settings(176, "own_payment_method", "opm_", "shop.payment_method", TERMS_LEVEL)
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
