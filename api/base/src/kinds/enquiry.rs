//! A visitor's message from the contact form.
//!
//! Invariant: the shop never discards an open enquiry by itself. With too many, it rejects new ones, so
//! that their senders know.

use agora_domain::{
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentKind, Due, ListKey, ListLimit, PersonalData, TERMS_LEVEL},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const BY_MAILBOX: u8 = 2;
/// Maximum number of open enquiries. It limits what strangers can store.
const OPEN_MAX: usize = 2_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Enquiry {
    /// Whether it waits for staff.
    pub is_open: bool,
    pub name: String,
    pub email: String,
    pub text: String,
    /// When it is deleted, unless it is open.
    pub expires_at: Timestamp,
    /// The same for a repetition of the message. `None` once it was closed, so that the sender can ask again.
    pub code: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EnquiryAction {
    Close,
    Reopen,
}

impl Enquiry {
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };

    pub fn of_mailbox(email: &str) -> ListKey {
        ListKey { list: BY_MAILBOX, value: Customer::mailbox_id(email).0 }
    }
}

impl DocumentBody for Enquiry {
    const KIND: DocumentKind = DocumentKind {
        number: 187,
        name: "enquiry",
        id_prefix: "enq_",
        event_prefix: "buyers.enquiry",
        event_verbs: &["created", "closed", "reopened", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            email: Some("email"),
            is_removed: true,
            emptied: "name email text",
            ..PersonalData::EMPTY
        }),
    };
    /// A visitor has typed these, so events omit them.
    const SECRETS: &'static [&'static str] = &["name", "email", "text", "code"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    const LIMIT: Option<ListLimit> =
        Some(ListLimit { list: Self::OPEN.list, count_max: OPEN_MAX, what: "the number of open enquiries" });
    type Action = EnquiryAction;

    fn perform(self, action: EnquiryAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            EnquiryAction::Close => (Self { is_open: false, code: None, ..self }, "closed"),
            EnquiryAction::Reopen => (Self { is_open: true, ..self }, "reopened"),
        })
    }

    fn due(&self) -> Option<Due> {
        (!self.is_open).then(|| Due::timer(self.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        [ListKey::ALL, Self::of_mailbox(&self.email)].into_iter().chain(self.is_open.then_some(Self::OPEN)).collect()
    }

    fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }
}
