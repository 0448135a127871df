//! A buyer's consent at the checkout that some goods of an order cannot be withdrawn from.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, DocumentRequest, NoAction, TERMS_LEVEL},
    id::{OrderId, Uid, as_text},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExceptionConsent {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// The SKUs whose exception the buyer has confirmed.
    pub sku_ids: Vec<String>,
}

impl ExceptionConsent {
    pub fn id_of(order: OrderId) -> Uid {
        Uid::hash_of(format!("exception_consent:{order}").as_bytes())
    }

    pub fn put(&self) -> DocumentRequest {
        DocumentRequest::put(Self::id_of(self.order_id), self).if_version(0)
    }
}

impl DocumentBody for ExceptionConsent {
    const KIND: DocumentKind = DocumentKind {
        number: 216,
        name: "exception_consent",
        id_prefix: "xcs_",
        event_prefix: "buyers.exception_consent",
        event_verbs: &["created"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;
}
