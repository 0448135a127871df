//! What one agent earns with one order.
//!
//! ```text
//! PENDING ─▶ FROZEN ─▶ AVAILABLE        each of them ◀─▶ REVERSED
//! ```
//!
//! Invariant: `amount` is the formula on what is left of the order less `forfeited`, or 0 if the
//! commission is void.
//! It is in the ledger account of [`Commission::holding_account`], or has reached the agent's balance.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{agent::Agent, self_referral::CommissionFlag};
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, ListKey, PersonalData, RefusalCode,
        TERMS_LEVEL,
    },
    id::{OrderId, PrefixedId, as_text},
    json_text::{is_default, money_object},
    ledger::LedgerAccount,
    money::Money,
    order::{LevelCommission, LineCommission, Order, OrderStatus},
    payments::SignOff,
    people::{AuditTopic, Permission},
    time::{DAY_MS, Timestamp},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum CommissionStatus {
    /// The order is paid in full.
    Pending = 0,
    /// The order is also completed.
    Frozen = 1,
    Available = 2,
    /// Nothing is left. A dispute that is won after all can restore it.
    Reversed = 3,
}

impl CommissionStatus {
    pub const ALL: [Self; 4] = [Self::Pending, Self::Frozen, Self::Available, Self::Reversed];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "PENDING",
            Self::Frozen => "FROZEN",
            Self::Available => "AVAILABLE",
            Self::Reversed => "REVERSED",
        }
    }

    pub fn list(self) -> ListKey {
        ListKey { list: 2, value: self as u128 }
    }

    fn verb(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Frozen => "frozen",
            Self::Available => "available",
            Self::Reversed => "reversed",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CommissionLine {
    pub line_id: u32,
    /// The part of the amount that this line has earned or, in `forfeited`, the credit that it has lost.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
}

/// A decision of staff. It is the only action that a request can contain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CommissionVerdict {
    Accept(SignOff),
    Void(SignOff),
}

/// What one agent earns with one order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Commission {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// The agent who earns it.
    pub agent_id: DocumentId<Agent>,
    /// 1 for the buyer's own agent, 2 and 3 for those above; 0 for the credit of an agent's own purchase.
    pub level: u32,
    /// The rate when the order was placed, in basis points: 1000 is 10 %. 0 at level 0.
    pub rate_bps: u32,
    pub status: CommissionStatus,
    pub lines: Vec<CommissionLine>,
    /// The amount before any refund.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub earned: Money,
    /// The amount on what is left of the order.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    /// The part of the reversed money that the agent's balance did not cover. It stays when the debt is paid.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub clawback: Money,
    /// When it becomes available; null until the order is completed. An open case, refund or dispute postpones
    /// it.
    pub release_at: Option<Timestamp>,
    /// When it has reached the agent's balance.
    pub released_at: Option<Timestamp>,
    /// Whether it stays at 0, because staff have voided it or its order was paid with test money.
    pub voided: bool,
    /// The reasons for a review, such as contact data that the buyer shares with the agent. Agents do not see it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub flags: Vec<CommissionFlag>,
    /// Who has accepted or voided it. Agents do not see it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub review: Option<SignOff>,
    /// At level 0: the lines with units that were exchanged for SKUs with a higher agent's price.
    #[serde(default, skip_serializing_if = "is_default")]
    pub forfeited: Vec<CommissionLine>,
}

impl Commission {
    pub const TO_REVIEW: ListKey = ListKey { list: 3, value: 0 };

    pub fn of_agent(agent: DocumentId<Agent>) -> ListKey {
        ListKey { list: 1, value: agent.uid().0 }
    }

    /// Returns a commission of which nothing is booked yet. It must then [`Self::follow`] its order.
    pub fn empty(order_id: OrderId, level: &LevelCommission) -> Self {
        let nothing = Money::new(0, level.earned.currency);
        Self {
            order_id,
            agent_id: level.agent.into(),
            level: level.level,
            rate_bps: level.rate_bps,
            status: CommissionStatus::Pending,
            lines: Vec::new(),
            earned: level.earned,
            amount: nothing,
            clawback: nothing,
            release_at: None,
            released_at: None,
            voided: false,
            flags: Vec::new(),
            review: None,
            forfeited: Vec::new(),
        }
    }

    /// Takes the lines of its level, and begins the freeze if the paid order is completed.
    pub fn follow(mut self, order: &Order, level: &LevelCommission, now_ms: i64) -> Self {
        self.lines = level.lines.iter().map(|line| self.kept_of(line)).collect();
        // An order with cash on delivery can be closed without a completion.
        let is_completed = matches!(order.status(), OrderStatus::Completed | OrderStatus::Closed);
        if let Some(agents) = order.agents().filter(|_| is_completed && self.release_at.is_none()) {
            self.release_at = Some(Timestamp::clamped(now_ms + i64::from(agents.freeze_days) * DAY_MS));
        }
        self.settled()
    }

    /// Returns the amount of a level without the forfeited credit.
    pub fn amount_of(&self, level: &LevelCommission) -> Money {
        Money::new(level.lines.iter().map(|line| self.kept_of(line).amount.minor).sum(), level.amount.currency)
    }

    fn kept_of(&self, &LineCommission { line_id, amount }: &LineCommission) -> CommissionLine {
        let lost = self.forfeited.iter().filter(|lost| lost.line_id == line_id);
        let lost_minor: i64 = lost.map(|lost| lost.amount.minor).sum();
        CommissionLine { line_id, amount: Money::new((amount.minor - lost_minor).max(0), amount.currency) }
    }

    /// Whether it is not released until staff have accepted it.
    pub fn awaits_review(&self) -> bool {
        !self.flags.is_empty() && self.review.is_none() && self.status != CommissionStatus::Reversed
    }

    /// Returns the ledger account that has the amount; `None` after the release.
    pub fn holding_account(&self) -> Option<LedgerAccount> {
        match (self.release_at, self.released_at) {
            (_, Some(_)) => None,
            (Some(_), None) => Some(LedgerAccount::CommissionFrozen(self.agent_id.uid())),
            (None, None) => Some(LedgerAccount::CommissionPending(self.agent_id.uid())),
        }
    }

    /// Adds flags. A new one needs a new review, unless the agent has the money already.
    pub fn flag(&mut self, flags: Vec<CommissionFlag>) {
        for flag in flags {
            if self.released_at.is_none() && !self.voided && !self.flags.contains(&flag) {
                self.flags.push(flag);
                self.review = None;
            }
        }
    }

    /// Derives the amount from the lines, and the status from the amount and the times.
    pub fn settled(mut self) -> Self {
        if self.voided {
            self.lines.iter_mut().for_each(|line| line.amount.minor = 0);
        }
        self.amount.minor = self.lines.iter().map(|line| line.amount.minor).sum();
        self.status = match (self.release_at, self.released_at) {
            _ if self.amount.minor == 0 => CommissionStatus::Reversed,
            (_, Some(_)) => CommissionStatus::Available,
            (Some(_), None) => CommissionStatus::Frozen,
            (None, None) => CommissionStatus::Pending,
        };
        self
    }

    /// # Errors
    /// It is void already, or is accepted although it waits for no review.
    pub fn reviewed(self, verdict: CommissionVerdict) -> Result<Self, CodedRefusal> {
        let detail = match verdict {
            _ if self.voided => "the commission is void already",
            CommissionVerdict::Void(review) => return Ok(Self { voided: true, review: Some(review), ..self }),
            CommissionVerdict::Accept(review) if self.awaits_review() => {
                return Ok(Self { review: Some(review), ..self });
            }
            CommissionVerdict::Accept(_) => "the commission waits for no review",
        };
        Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})))
    }
}

impl DocumentBody for Commission {
    const KIND: DocumentKind = DocumentKind {
        number: 63,
        name: "commission",
        id_prefix: "com_",
        event_prefix: "agent.commission",
        event_verbs: &["pending", "frozen", "available", "reversed", "clawback", "restored", "changed"],
        read_permission: Permission::AgentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[("forfeited", TERMS_LEVEL)],
        personal_data: Some(&PersonalData { owners: "order_id agent_id", texts: "review/note", ..PersonalData::EMPTY }),
    };
    /// The next content. Only the flow of commissions may write it, because it also moves the money.
    type Action = Self;

    fn creation_verb(&self) -> &'static str {
        self.status.verb()
    }

    fn perform(self, next: Self) -> Result<(Self, &'static str), CodedRefusal> {
        let verb = match next.amount.minor - self.amount.minor {
            ..0 if next.clawback.minor > self.clawback.minor => "clawback",
            ..0 => "reversed",
            0 if next.status == self.status => "changed",
            0 => next.status.verb(),
            1.. => "restored",
        };
        Ok((next, verb))
    }

    fn due(&self) -> Option<Due> {
        let is_releasable = self.status == CommissionStatus::Frozen && !self.awaits_review();
        self.release_at.filter(|_| is_releasable).map(|at| Due { lane: Due::RELEASES, at_ms: at.ms() })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::of_agent(self.agent_id), self.status.list()];
        keys.extend(self.awaits_review().then_some(Self::TO_REVIEW));
        keys
    }
}
