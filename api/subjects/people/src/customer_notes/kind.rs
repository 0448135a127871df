//! A remark of staff about a customer, who never sees it.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, PersonalData},
    id::{AccountId, as_text},
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const BY_CUSTOMER: u8 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerNote {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    pub text: String,
    /// Name of the member of staff; empty for a program.
    pub author: String,
}

impl CustomerNote {
    pub fn of_customer(account: AccountId) -> ListKey {
        ListKey { list: BY_CUSTOMER, value: account.0.0 }
    }
}

impl DocumentBody for CustomerNote {
    const KIND: DocumentKind = DocumentKind {
        number: 89,
        name: "customer_note",
        id_prefix: "cnt_",
        event_prefix: "buyers.customer_note",
        event_verbs: &["created", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "customer_id",
            is_removed: true,
            texts: "text",
            ..PersonalData::EMPTY
        }),
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::of_customer(self.customer_id)]
    }
}
