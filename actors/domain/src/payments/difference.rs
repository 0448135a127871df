//! A payment or refund about which the shop and its provider disagree.

use std::cmp::Reverse;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    reversal::{Reversal, ReversalReport, ReversalStatus},
    sign_off::SignOff,
    statement::TransferKind,
};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction, PAYMENTS_LEVEL, PersonalData},
    id::Uid,
    json_text::optional_money,
    money::Money,
    people::{AuditTopic, Permission},
};

/// Maximum number of open differences of one reconciliation. Further ones are only counted.
pub const OPEN_DIFFERENCES_MAX: usize = 200;
/// Maximum number of differences that one reconciliation stores, including resolved ones.
pub const DIFFERENCES_MAX: usize = 2 * OPEN_DIFFERENCES_MAX;

/// Changes only together with its reconciliation, which counts its differences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(description = "")]
pub struct Difference {
    #[schemars(extend("pattern" = crate::id::id_pattern("rec_")))]
    pub reconciliation_id: String,
    pub status: DifferenceStatus,
    /// Null while it is `OPEN`.
    pub resolution: Option<SignOff>,
    /// The reversal as which it was booked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_id: Option<DocumentId<Reversal>>,
    /// With `four_eyes`: the member of staff whose file is the only evidence. Another person must
    /// book or close it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uploaded_by: Option<String>,
    #[serde(flatten)]
    pub mismatch: Mismatch,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum DifferenceStatus {
    Open,
    Resolved,
}

/// A difference as a comparison finds it. Sent between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct Mismatch {
    /// `MISSING_LOCAL`: only the provider has the transfer. `MISSING_REMOTE`: only the shop has it.
    pub class: DifferenceClass,
    pub kind: TransferKind,
    /// The `pay_no` or `refund_no`. Any text, if another system has moved the money.
    pub number: String,
    /// The provider's id of the transfer.
    pub provider_ref: String,
    pub order_no: Option<String>,
    /// The shop's side.
    #[serde(with = "optional_money")]
    #[schemars(with = "Option<Money>")]
    pub local: Option<Money>,
    /// The provider's side.
    #[serde(with = "optional_money")]
    #[schemars(with = "Option<Money>")]
    pub remote: Option<Money>,
    /// The line of the file in which it was first found.
    pub line: Option<u64>,
    /// What a person should do. Those that begin with `BOOK_` mean resolving it with `book`.
    pub suggested_action: SuggestedAction,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum DifferenceClass {
    MissingLocal,
    MissingRemote,
    Amount,
    Status,
    Duplicate,
}

/// `api/docs/reconciliation.md` explains each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum SuggestedAction {
    QueryPayment,
    CheckRefund,
    FindOrigin,
    AskProvider,
    SettleAmount,
    RefundDuplicate,
    ReviewReversal,
    CompareEarlierDay,
    /// Used from feature level 8, like all following variants. The number is that of the payment.
    BookRefund,
    BookFailedRefund,
    BookDispute,
    BookChargeback,
    BookWonDispute,
}

/// The action that books a row, by the status which that row gives its reversal.
const BOOKINGS: [(ReversalStatus, SuggestedAction); 5] = [
    (ReversalStatus::Refunded, SuggestedAction::BookRefund),
    (ReversalStatus::Failed, SuggestedAction::BookFailedRefund),
    (ReversalStatus::Open, SuggestedAction::BookDispute),
    (ReversalStatus::Lost, SuggestedAction::BookChargeback),
    (ReversalStatus::Won, SuggestedAction::BookWonDispute),
];

impl SuggestedAction {
    pub(super) fn booking(status: ReversalStatus) -> Option<Self> {
        BOOKINGS.into_iter().find_map(|(booked, action)| (booked == status).then_some(action))
    }
}

impl Mismatch {
    /// Returns the payment and the report that book the difference, if that is possible.
    pub fn reversal(&self) -> Option<(Uid, ReversalReport)> {
        let (status, _) = BOOKINGS.into_iter().find(|(_, action)| *action == self.suggested_action)?;
        Some((self.number.parse().ok()?, ReversalReport::new(&self.provider_ref, status, self.remote)))
    }

    /// Sorts the largest first, and rows that the shop does not know last. An unknown amount may be large.
    pub(super) fn rank(&self) -> (bool, Reverse<i64>) {
        let is_foreign = self.suggested_action == SuggestedAction::FindOrigin && self.order_no.is_none();
        let largest = self.local.into_iter().chain(self.remote).map(|amount| amount.minor).max();
        (is_foreign, Reverse(largest.unwrap_or(i64::MAX)))
    }

    /// Whether another comparison has found the same, perhaps in a file with another order of rows.
    pub fn is_same(&self, other: &Self) -> bool {
        self.number == other.number && *self == Self { line: self.line, ..other.clone() }
    }
}

impl Difference {
    /// Returns the list of the differences of a reconciliation, whose id has its prefix.
    pub fn of(reconciliation_id: &str) -> ListKey {
        ListKey { list: 1, value: Uid::hash_of(reconciliation_id.as_bytes()).0 }
    }
}

impl DocumentBody for Difference {
    const KIND: DocumentKind = DocumentKind {
        number: 32,
        name: "difference",
        id_prefix: "dif_",
        event_prefix: "payment.difference",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Money,
        level: PAYMENTS_LEVEL,
        additions: &[("reversal_id", AUDIT_LEVEL), ("uploaded_by", AUDIT_LEVEL)],
        personal_data: Some(&PersonalData { owners: "order_no", texts: "resolution/note", ..PersonalData::EMPTY }),
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![Self::of(&self.reconciliation_id)]
    }
}
