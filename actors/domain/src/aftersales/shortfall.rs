//! A benefit that a buyer keeps although its reason was taken back. It is a task for staff.
//!
//! Invariant: it is open exactly while its order has an open mark for it, and so holds the unshipped goods.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, Due, GUARDS_LEVEL, ListKey, PersonalData},
    id::{OrderId, as_text},
    json_text::{id_list, optional_id, optional_money},
    money::Money,
    order::ShortfallSource,
    payments::SignOff,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ShortfallCause {
    Price,
    Reward,
    GiftCard,
    NotNew,
}

impl From<ShortfallSource> for ShortfallCause {
    fn from(source: ShortfallSource) -> Self {
        match source {
            ShortfallSource::Price => Self::Price,
            ShortfallSource::Reward(_) => Self::Reward,
            ShortfallSource::GiftCard(_) => Self::GiftCard,
            ShortfallSource::NotNew => Self::NotNew,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ShortfallStatus {
    Open,
    Accepted,
    Ended,
}

impl ShortfallStatus {
    pub const ALL: [Self; 3] = [Self::Open, Self::Accepted, Self::Ended];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Open => "OPEN",
            Self::Accepted => "ACCEPTED",
            Self::Ended => "ENDED",
        }
    }
}

/// A benefit that an order keeps although its reason was taken back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Shortfall {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// `PRICE`: the kept goods would have cost more, or break a rule. `REWARD`: it has spent a reward that is no
    /// longer earned. `GIFT_CARD`: it was paid with a card whose money is disputed or lost. `NOT_NEW`: it has a
    /// discount for first orders, and was paid after another order.
    pub cause: ShortfallCause,
    /// One that has `ENDED` has lost its cause, for example by a cancellation or a won dispute.
    pub status: ShortfallStatus,
    /// The money that the shop loses, with tax. Null if the kept goods cannot be priced.
    #[serde(with = "optional_money")]
    #[schemars(with = "Option<Money>")]
    pub amount: Option<Money>,
    /// The message of a checkout rule, or the name of a shipping method, whose condition the kept goods miss.
    pub broken_rule: Option<String>,
    /// The order that was rewarded, or has bought the gift card.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub origin_order_id: Option<OrderId>,
    /// Who has accepted it.
    pub review: Option<SignOff>,
    /// Orders whose gift cards have paid more orders than one step follows. Empty a moment later.
    #[serde(default, with = "id_list", skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<OrderId>")]
    pub unfollowed: Vec<OrderId>,
}

impl Shortfall {
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: 2, value: order.0.0 }
    }

    pub fn of_origin(order: OrderId) -> ListKey {
        ListKey { list: 3, value: order.0.0 }
    }
}

impl DocumentBody for Shortfall {
    const KIND: DocumentKind = DocumentKind {
        number: 249,
        name: "shortfall",
        id_prefix: "sft_",
        event_prefix: "aftersale.shortfall",
        event_verbs: &["created", "changed", "accepted", "ended"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Money,
        level: GUARDS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "order_id", texts: "review/note", ..PersonalData::EMPTY }),
    };
    /// The next content. Only the flows of shortfalls may write it, because they also mark the order.
    type Action = Self;

    fn perform(self, next: Self) -> Result<(Self, &'static str), CodedRefusal> {
        let verb = match next.status {
            ShortfallStatus::Accepted if self.status != next.status => "accepted",
            ShortfallStatus::Ended if self.status != next.status => "ended",
            _ => "changed",
        };
        Ok((next, verb))
    }

    fn due(&self) -> Option<Due> {
        (!self.unfollowed.is_empty()).then(|| Due::timer(0))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::of_order(self.order_id)];
        keys.extend(self.origin_order_id.map(Self::of_origin));
        keys.extend((self.status == ShortfallStatus::Open).then_some(Self::OPEN));
        keys
    }
}
