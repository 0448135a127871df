//! The decision of an e-mail address's owner about offers. A request that nobody has confirmed is
//! only a line in the log of messages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, ListKey, ListLimit, NoAction, PersonalData, TERMS_LEVEL},
    id::Uid,
    people::{AuditTopic, Permission, email_key},
    shop::ShopLanguage,
    time::Timestamp,
};

const BY_EMAIL: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum SubscriberStatus {
    Subscribed,
    Unsubscribed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ConsentProof {
    /// When the address was entered.
    pub requested_at: Timestamp,
    /// The network address that entered it; empty if unknown.
    pub requested_from: String,
    /// When the link in the e-mail was used.
    pub confirmed_at: Timestamp,
    /// The network address that used it; empty if unknown.
    pub confirmed_from: String,
    /// The text of that e-mail.
    pub wording: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Subscriber {
    pub email: String,
    pub status: SubscriberStatus,
    /// The language in which it has signed up.
    pub language: Option<ShopLanguage>,
    /// It outlasts an unsubscription, because it justifies the earlier e-mails.
    pub proof: Option<ConsentProof>,
}

impl Subscriber {
    pub fn with_email(email: &str) -> ListKey {
        ListKey { list: BY_EMAIL, value: Uid::hash_of(email_key(email).as_bytes()).0 }
    }
}

impl DocumentBody for Subscriber {
    const KIND: DocumentKind = DocumentKind {
        number: 170,
        name: "subscriber",
        id_prefix: "sbr_",
        event_prefix: "buyers.subscriber",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            email: Some("email"),
            is_removed: true,
            emptied: "email",
            nulls: "proof",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["email", "proof"];
    /// A code would show the address in the feed.
    const LIMIT: Option<ListLimit> =
        Some(ListLimit { list: BY_EMAIL, count_max: 1, what: "the subscribers with this address" });
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::with_email(&self.email)]
    }
}
