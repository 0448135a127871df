//! The run of an automation for an abandoned cart. The cart's id is its code, so a cart has at most one.

use agora_domain::{
    AccountId,
    automations::Automation,
    buyers::{Cart, Subscriber},
    document::{DocumentBody, DocumentId, DocumentKind, Due, ListKey, NoAction, PersonalData, TERMS_LEVEL},
    json_text::optional_id,
    people::{AuditTopic, Permission},
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Time for which a reminder is kept, in milliseconds.
const KEPT_MS: i64 = 90 * DAY_MS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CartReminder {
    /// It may have been deleted since.
    pub automation_id: DocumentId<Automation>,
    /// The abandoned cart.
    #[schemars(with = "DocumentId<Cart>")]
    pub cart_id: String,
    /// Null for the cart of a guest.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    pub email: String,
    pub title: String,
    pub text: String,
    pub at: Timestamp,
    /// When its link first restored the cart.
    pub restored_at: Option<Timestamp>,
}

impl CartReminder {
    /// Time for which an address gets no further reminder, and its order counts as recovered, in
    /// milliseconds. Both are the same, so that no order counts twice.
    pub const PERIOD_MS: i64 = 7 * DAY_MS;
    /// The purpose of the token in its link, which has the id of the reminder.
    pub const LINK: &str = "cart reminder";

    pub fn to_address(email: &str) -> ListKey {
        Subscriber::with_email(email)
    }
}

impl DocumentBody for CartReminder {
    const KIND: DocumentKind = DocumentKind {
        number: 172,
        name: "cart_reminder",
        id_prefix: "crm_",
        event_prefix: "buyers.cart_reminder",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Customers,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "customer_id",
            email: Some("email"),
            is_removed: true,
            emptied: "email",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["email"];
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.at.ms() + KEPT_MS))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::to_address(&self.email)]
    }

    fn code(&self) -> Option<&str> {
        Some(&self.cart_id)
    }
}
