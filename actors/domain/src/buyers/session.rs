//! A session of a customer. It follows the same rules as one of staff, but is of another kind, so
//! that neither can be taken for the other.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, Due, ListKey, PersonalData, SELLING_LEVEL},
    id::{AccountId, Uid, as_text},
    people::{AuditTopic, Permission, Session, SessionAction, SessionDocument, SessionState},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerSession {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    account_id: AccountId,
    state: SessionState,
}

impl SessionDocument for CustomerSession {
    fn new(person: Uid, state: SessionState) -> Self {
        Self { account_id: AccountId(person), state }
    }

    fn into_parts(self) -> (Uid, SessionState) {
        (self.account_id.0, self.state)
    }
}

impl DocumentBody for CustomerSession {
    const KIND: DocumentKind = DocumentKind {
        number: 25,
        name: "customer_session",
        id_prefix: "cse_",
        event_prefix: "buyers.session",
        event_verbs: Session::KIND.event_verbs,
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: SELLING_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "account_id",
            is_removed: true,
            emptied: "state/client",
            ..PersonalData::EMPTY
        }),
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["state"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = SessionAction;

    fn perform(self, action: SessionAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(self.refresh(action))
    }

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.state.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![Self::of(self.account_id.0)]
    }
}
