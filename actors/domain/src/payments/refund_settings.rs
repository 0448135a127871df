//! The limit above which refunds need approval. There is always exactly one such document.

use serde::{Deserialize, Serialize};

use crate::document::{CodedRefusal, DocumentBody, DocumentKind, ListKey, NoAction, PAYMENTS_LEVEL};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RefundSettings {
    /// Maximum sum of an order's refunds without approval, in minor units of the order's currency.
    /// It limits the sum, so that splitting a refund does not avoid the approval.
    pub approval_above_minor: Option<i64>,
}

impl DocumentBody for RefundSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 29,
        name: "refund_settings",
        id_prefix: "rfs_",
        event_prefix: "shop.refunds",
        event_verbs: &["changed"],
        level: PAYMENTS_LEVEL,
        additions: &[],
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(self, action: NoAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {}
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
