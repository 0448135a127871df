//! A consumer's statement that they withdraw from an order. The API calls it a revocation, because
//! agents have withdrawals.
//!
//! Invariant: a statement is stored whatever becomes of it. It has its effect in the same transaction,
//! or stays open for staff or a timer. The shop never rejects one by itself.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    buyers::Customer,
    document::{
        CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, ListKey, PersonalData, RefusalCode, TERMS_LEVEL,
    },
    id::OrderId,
    json_text::optional_id,
    order::{LineUnits, Order},
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
    time::{DAY_MS, Timestamp},
};

const BY_ORDER: u8 = 2;
const BY_MAILBOX: u8 = 3;
const UNCONFIRMED_BY_ORDER: u8 = 4;
/// Time after `send_by` at which a closed statement without an order is removed, in milliseconds.
const UNMATCHED_KEPT_MS: i64 = 365 * DAY_MS;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RevocationStatus {
    Open,
    Accepted,
    Closed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RevocationDoubt {
    /// No order has both the number and the e-mail address.
    Unmatched,
    /// Several wrong numbers were tried with the address before.
    Guessed,
    Late,
    /// The buyer has given a VAT id that is not known to be invalid, or is an agent who restocks.
    Business,
    /// The buyer has named the items in words.
    ItemsInWords,
    /// Some products have a statutory exception.
    Excepted,
    /// Some goods are in another case, a replacement or an addition.
    Elsewhere,
    /// The order does not allow the steps now, as during a dispute, or would keep a deposit.
    Blocked,
    /// The public form would cancel unshipped goods, which needs the confirmation of the buyer.
    Unconfirmed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderRevocation {
    /// `OPEN` waits for staff, who accept it or close it without a further effect.
    pub status: RevocationStatus,
    /// Why staff have or had to look at it.
    pub doubt: Option<RevocationDoubt>,
    pub name: String,
    pub email: Option<String>,
    pub stated_no: String,
    pub items: String,
    /// The language of the receipt; null if none is sent.
    pub receipt_language: Option<ShopLanguage>,
    /// Null while no order is known.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The units that the consumer has chosen. Empty for the whole order.
    pub lines: Vec<LineUnits>,
    /// The end of the time to withdraw; null if it had not begun.
    pub until: Option<Timestamp>,
    /// The end of the time to send the goods back.
    pub send_by: Timestamp,
    /// The member of staff or the key that has recorded, accepted or closed it.
    pub decided_by: Option<String>,
    /// Why staff have closed it. The buyer does not see it.
    pub note: String,
    /// What staff have mailed to the consumer when they closed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply: Option<String>,
    /// Whether a stranger may have sent it, so that it must not stop the order.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_confirmation: bool,
    /// When an `UNCONFIRMED` one takes effect by itself, if nothing is left to ship by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effective_at: Option<Timestamp>,
    /// The version of the order with which it has put that on hold. Its decision releases that hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held_version: Option<u64>,
}

/// The terms of a case that belongs to a withdrawal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CaseRevocation {
    pub id: DocumentId<OrderRevocation>,
    /// The fee of standard shipping in minor units. It is refunded with the last units of the order.
    pub shipping_minor: i64,
    /// The buyer has at least until then to send the goods.
    pub send_by: Timestamp,
    /// The lines that need no shipping. The buyer can keep them, and still gets the fee.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub intangible_line_ids: Vec<u32>,
}

impl OrderRevocation {
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn of_mailbox(email: &str) -> ListKey {
        ListKey { list: BY_MAILBOX, value: Customer::mailbox_id(email).0 }
    }

    /// Returns the list of an order's statements for which [`Self::awaits_buyer`] holds.
    pub fn unconfirmed_of(order: OrderId) -> ListKey {
        ListKey { list: UNCONFIRMED_BY_ORDER, value: order.0.0 }
    }

    /// Whether an order has units that a withdrawal would keep from being shipped.
    pub fn could_stop(order: &Order) -> bool {
        !order.status().is_cancelled() && order.line_progress().iter().any(|line| line.unshipped > 0)
    }

    pub fn awaits_buyer(&self) -> bool {
        self.status == RevocationStatus::Open && self.needs_confirmation
    }

    /// Whether no parcel should leave until staff have decided it.
    pub fn stops_parcels(&self) -> bool {
        use RevocationDoubt::{Blocked, Business, ItemsInWords};
        self.status == RevocationStatus::Open
            && !self.needs_confirmation
            && matches!(self.doubt, Some(Blocked | Business | ItemsInWords))
    }

    /// Treats the statement as the buyer's own. Any other doubt stays.
    pub fn confirm(&mut self) {
        self.needs_confirmation = false;
        if matches!(self.doubt, Some(RevocationDoubt::Unconfirmed | RevocationDoubt::Guessed)) {
            self.status = RevocationStatus::Accepted;
        }
    }

    /// Leaves the statement to staff.
    pub fn refer(&mut self, doubt: RevocationDoubt) {
        self.status = RevocationStatus::Open;
        self.doubt = Some(doubt);
    }
}

impl DocumentBody for OrderRevocation {
    const KIND: DocumentKind = DocumentKind {
        number: 230,
        name: "order_revocation",
        id_prefix: "rvc_",
        event_prefix: "aftersale.revocation",
        event_verbs: &["created", "accepted", "closed", "changed", "deleted"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "order_id",
            email: Some("email"),
            texts: "name stated_no items note",
            nulls: "email reply",
            ..PersonalData::EMPTY
        }),
    };
    /// A visitor has typed these, so events omit them.
    const SECRETS: &'static [&'static str] = &["name", "email", "stated_no", "items"];
    /// The content after the decision of staff. It cannot change the consumer's words.
    type Action = Self;

    fn perform(self, next: Self) -> Result<(Self, &'static str), CodedRefusal> {
        if self.status != RevocationStatus::Open {
            let detail = "the withdrawal is already accepted or closed";
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})));
        }

        let verb = match next.status {
            RevocationStatus::Open => "changed",
            RevocationStatus::Accepted => "accepted",
            RevocationStatus::Closed => "closed",
        };
        let lines = if next.order_id == self.order_id { self.lines } else { Vec::new() };
        let next = Self { lines, ..next };
        Ok((Self { name: self.name, email: self.email, stated_no: self.stated_no, items: self.items, ..next }, verb))
    }

    fn due(&self) -> Option<Due> {
        let is_discarded = self.status == RevocationStatus::Closed && self.order_id.is_none();
        let removal_ms = is_discarded.then(|| self.send_by.ms() + UNMATCHED_KEPT_MS);
        self.effective_at.filter(|_| self.awaits_buyer()).map(Timestamp::ms).or(removal_ms).map(Due::timer)
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL];
        keys.extend((self.status == RevocationStatus::Open).then_some(Self::OPEN));
        keys.extend(self.order_id.map(Self::of_order));
        keys.extend(self.email.as_deref().map(Self::of_mailbox));
        keys.extend(self.order_id.filter(|_| self.awaits_buyer()).map(Self::unconfirmed_of));
        keys
    }
}
