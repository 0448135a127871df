//! The request to erase a customer's personal data, and its progress. It has only ids.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, Due, ListKey, NoAction},
    id::{AccountId, as_text},
    people::{Actor, AuditTopic, Permission},
    time::Timestamp,
};

const BY_CUSTOMER: u8 = 1;
const BY_NEXT_WORK: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ErasureStatus {
    Running,
    /// Runs again at [`Erasure::resumes_at`].
    Waiting,
    Completed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Erasure {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    /// Orders and the history can have data until it is completed.
    pub status: ErasureStatus,
    /// The id of the customer, a member of staff or a key; `shop`; or `timer` after `guest_days`.
    pub requested_by: String,
    /// If set, only the guest's orders up to this time are erased.
    ///
    /// Others have used the guest's account since.
    pub last_order_at: Option<Timestamp>,
    /// From then on, new backups are without the data.
    pub completed_at: Option<Timestamp>,
    /// The year of the oldest invoice that still names the buyer.
    pub invoice_year: Option<u32>,
    /// `DISPUTE_PERIOD`, or the reason of open business, such as `OPEN_ORDER`.
    pub waits_for: Option<String>,
    /// When a waiting erasure runs again.
    pub resumes_at: Option<Timestamp>,
}

impl Erasure {
    pub fn new(customer_id: AccountId, last_order_at: Option<Timestamp>, requested_by: String) -> Self {
        Self {
            customer_id,
            status: ErasureStatus::Running,
            requested_by,
            last_order_at,
            completed_at: None,
            invoice_year: None,
            waits_for: None,
            resumes_at: None,
        }
    }

    /// Whether only a guest's time has passed. Nobody has then asked to forget the person.
    pub fn is_automatic(&self) -> bool {
        matches!(self.requested_by.parse::<Actor>(), Ok(Actor::Timer))
    }

    #[must_use]
    pub fn waiting(self, reason: &str, until_ms: i64) -> Self {
        let (waits_for, resumes_at) = (Some(reason.to_owned()), Some(Timestamp::clamped(until_ms)));
        Self { status: ErasureStatus::Waiting, waits_for, resumes_at, ..self }
    }

    pub fn of_customer(account: AccountId) -> ListKey {
        ListKey { list: BY_CUSTOMER, value: account.0.0 }
    }

    /// Returns the key of the erasures whose oldest invoice is of a year. Running ones have year 0.
    pub fn waiting_for(year: u32) -> ListKey {
        ListKey { list: BY_NEXT_WORK, value: year.into() }
    }
}

impl DocumentBody for Erasure {
    const KIND: DocumentKind = DocumentKind {
        number: 110,
        name: "erasure",
        id_prefix: "era_",
        event_prefix: "buyers.erasure",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        self.resumes_at.map(|at| Due::timer(at.ms()))
    }

    fn process_due(self, _now_ms: i64) -> (Self, &'static str) {
        (Self { status: ErasureStatus::Running, waits_for: None, resumes_at: None, ..self }, "changed")
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let year = match self.status {
            ErasureStatus::Running => Some(0),
            ErasureStatus::Waiting => None,
            ErasureStatus::Completed => self.invoice_year,
        };
        [ListKey::ALL, Self::of_customer(self.customer_id)].into_iter().chain(year.map(Self::waiting_for)).collect()
    }
}
