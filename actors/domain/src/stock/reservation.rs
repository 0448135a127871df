//! A reservation: units that are held for a short time, before there is an order.
//!
//! ```text
//! HELD ─▶ COMMITTED | RELEASED | EXPIRED
//! ```
//!
//! Invariant: a reservation leaves `HELD` once, in the transaction that moves its units.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, FULFILMENT_LEVEL, ListKey, RefusalCode},
    id::{OrderId, SkuId, Uid, as_text},
    json_text::optional_id,
    people::{AuditTopic, Permission},
    sku::{LocatedUnits, LocationId},
    time::Timestamp,
};

/// The realm of the claims that lead from an owner to the reservation that the next one supersedes.
pub const RESERVATION_OWNERS: &str = "reservation_owner";

const BY_STATUS: u8 = 1;
const BY_OWNER: u8 = 2;
const BY_EXPIRY: u8 = 3;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum ReservationStatus {
    Held,
    /// An order has taken over the units, or they were sold elsewhere.
    Committed,
    Released,
    Expired,
}

impl ReservationStatus {
    pub const ALL: [Self; 4] = [Self::Held, Self::Committed, Self::Released, Self::Expired];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Held => "HELD",
            Self::Committed => "COMMITTED",
            Self::Released => "RELEASED",
            Self::Expired => "EXPIRED",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Item")]
pub struct ReservationLine {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub quantity: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reservation {
    /// A customer's id, or any name. A new order of that customer takes the units over.
    pub owner: String,
    /// If false, it neither replaces the owner's previous reservation nor is replaced. Default: true.
    pub supersede_own: bool,
    pub status: ReservationStatus,
    pub lines: Vec<ReservationLine>,
    /// Where the units are held, with bundles as their components.
    pub units: Vec<LocatedUnits>,
    pub expires_at: Timestamp,
    /// The order that has taken it over, if any.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The owner's next reservation, if that has released this one.
    pub superseded_by: Option<DocumentId<Self>>,
}

/// Sent between nodes and part of idempotency fingerprints: append only. `by` identifies the member
/// of staff or the key that sends the request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ReservationRequest {
    Create(Box<NewReservation>),
    Extend { reservation: Uid, ttl_s: u32 },
    Commit { reservation: Uid, by: String },
    Release { reservation: Uid, by: String },
}

impl ReservationRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Create(_) | Self::Extend { .. } | Self::Commit { .. } | Self::Release { .. } => FULFILMENT_LEVEL,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewReservation {
    pub owner: String,
    pub supersede_own: bool,
    /// Each SKU once.
    pub lines: Vec<(SkuId, u32)>,
    /// `None` allocates the units like those of an order.
    pub location: Option<LocationId>,
    pub ttl_s: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReservationAction {
    Extend { ttl_s: u32, now_ms: i64 },
    Commit { now_ms: i64 },
    HandToOrder(#[serde(with = "as_text")] OrderId),
    Release { superseded_by: Option<DocumentId<Reservation>> },
}

impl Reservation {
    pub const HELD: ListKey = Self::with_status(ReservationStatus::Held);

    pub const fn with_status(status: ReservationStatus) -> ListKey {
        ListKey { list: BY_STATUS, value: status as u128 }
    }

    pub fn of_owner(owner: &str) -> ListKey {
        ListKey { list: BY_OWNER, value: Uid::hash_of(owner.as_bytes()).0 }
    }

    /// Returns a place in the list of held reservations that is sorted by [`Self::expires_at`].
    pub fn expiring_at(at_ms: i64) -> ListKey {
        ListKey { list: BY_EXPIRY, value: at_ms.unsigned_abs().into() }
    }

    pub fn held(request: &NewReservation, units: Vec<LocatedUnits>, now_ms: i64) -> Self {
        Self {
            owner: request.owner.clone(),
            supersede_own: request.supersede_own,
            status: ReservationStatus::Held,
            lines: request.lines.iter().map(|&(sku_id, quantity)| ReservationLine { sku_id, quantity }).collect(),
            units: LocatedUnits::merged(units),
            expires_at: expiry(now_ms, request.ttl_s),
            order_id: None,
            superseded_by: None,
        }
    }

    /// Returns the units that it holds now.
    pub fn reserved_at(&self) -> &[LocatedUnits] {
        if self.status == ReservationStatus::Held { &self.units } else { &[] }
    }

    pub fn contains(&self, sku: SkuId) -> bool {
        self.units.iter().any(|units| units.sku_id == sku) || self.lines.iter().any(|line| line.sku_id == sku)
    }

    /// Checks that the reservation is held and, given a time, has not expired by then. So the result
    /// does not depend on how soon the timer runs.
    ///
    /// # Errors
    /// `RESERVATION_EXPIRED` or `RESERVATION_NOT_HELD`.
    pub fn check_held(&self, now_ms: Option<i64>) -> Result<(), CodedRefusal> {
        match self.status {
            ReservationStatus::Held if now_ms.is_none_or(|now_ms| now_ms < self.expires_at.ms()) => Ok(()),
            ReservationStatus::Held | ReservationStatus::Expired => {
                let detail = format!("the reservation expired at {}: reserve the units again", self.expires_at);
                Err(CodedRefusal::new(RefusalCode::ReservationExpired, detail, &json!({"expires_at": self.expires_at})))
            }
            status => {
                let detail = format!("the reservation has the status {} and holds no units", status.as_str());
                let details = json!({"status": status, "superseded_by": self.superseded_by});
                Err(CodedRefusal::new(RefusalCode::ReservationNotHeld, detail, &details))
            }
        }
    }
}

fn expiry(now_ms: i64, ttl_s: u32) -> Timestamp {
    Timestamp::clamped(now_ms.saturating_add(i64::from(ttl_s) * 1_000))
}

impl DocumentBody for Reservation {
    const KIND: DocumentKind = DocumentKind {
        number: 35,
        name: "reservation",
        id_prefix: "rsv_",
        event_prefix: "inventory.reservation",
        event_verbs: &["held", "extended", "committed", "released", "expired"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = ReservationAction;

    fn creation_verb(&self) -> &'static str {
        "held"
    }

    fn perform(self, action: ReservationAction) -> Result<(Self, &'static str), CodedRefusal> {
        use ReservationAction::{Commit, Extend, HandToOrder, Release};
        use ReservationStatus::{Committed, Released};
        self.check_held(if let Extend { now_ms, .. } | Commit { now_ms } = action { Some(now_ms) } else { None })?;
        Ok(match action {
            Extend { ttl_s, now_ms } => {
                (Self { expires_at: self.expires_at.max(expiry(now_ms, ttl_s)), ..self }, "extended")
            }
            Commit { .. } => (Self { status: Committed, ..self }, "committed"),
            HandToOrder(order) => (Self { status: Committed, order_id: Some(order), ..self }, "committed"),
            Release { superseded_by } => (Self { status: Released, superseded_by, ..self }, "released"),
        })
    }

    fn due(&self) -> Option<Due> {
        (self.status == ReservationStatus::Held).then(|| Due::timer(self.expires_at.ms()))
    }

    fn process_due(self, _now_ms: i64) -> (Self, &'static str) {
        (Self { status: ReservationStatus::Expired, ..self }, "expired")
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::with_status(self.status), Self::of_owner(&self.owner)];
        keys.extend(self.due().map(|due| Self::expiring_at(due.at_ms)));
        keys
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overdue_reservation_can_be_released_but_neither_extended_nor_committed() {
        let request =
            NewReservation { owner: "till".into(), supersede_own: true, lines: Vec::new(), location: None, ttl_s: 1 };
        let perform = |action| {
            Reservation::held(&request, Vec::new(), 0)
                .perform(action)
                .map_or_else(|why| why.code, |(_, verb)| verb.into())
        };
        assert_eq!(perform(ReservationAction::Commit { now_ms: 999 }), "committed");
        assert_eq!(perform(ReservationAction::Commit { now_ms: 1_000 }), "RESERVATION_EXPIRED");
        assert_eq!(perform(ReservationAction::Extend { ttl_s: 5, now_ms: 1_000 }), "RESERVATION_EXPIRED");
        assert_eq!(perform(ReservationAction::Release { superseded_by: None }), "released");
    }
}
