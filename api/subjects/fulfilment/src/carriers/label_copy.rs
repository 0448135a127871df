//! The copy of a carrier's label, by which it can be printed again after its link has expired.
//!
//! It shows the buyer's address. As a document, it is encrypted and erased like all contact data.

use agora_domain::{
    document::{DocumentBody, DocumentKind, Due, NoAction, PersonalData, TERMS_LEVEL, kind_numbers},
    id::{OrderId, Uid, as_text},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LabelCopy {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// The picture or PDF, in Base64.
    pub data: String,
    /// The document is removed at this time.
    pub expires_at: Timestamp,
}

impl LabelCopy {
    pub fn id_of(link: &str) -> Uid {
        Uid::hash_of(format!("label_copy:{link}").as_bytes())
    }
}

impl DocumentBody for LabelCopy {
    const KIND: DocumentKind = DocumentKind {
        number: kind_numbers::LABEL_COPY,
        name: "label_copy",
        id_prefix: "lbl_",
        event_prefix: "fulfilment.label_copy",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "order_id", emptied: "data", ..PersonalData::EMPTY }),
    };
    const SECRETS: &'static [&'static str] = &["data"];
    const BYTES_MAX: usize = 256 * 1_024;
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.expires_at.ms()))
    }
}
