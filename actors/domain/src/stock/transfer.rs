//! A transfer: units that go from one location to another, or are expected from a supplier.
//!
//! ```text
//! CREATED ─▶ IN_TRANSIT ─▶ PARTIALLY_RECEIVED ─▶ RECEIVED
//!    └▶ CANCELLED
//! ```
//!
//! A supplier's delivery begins in transit, and its outstanding units can be cancelled at any time.
//!
//! Invariant: each unit is outstanding until it is received, damaged, lost or cancelled, once.
//! `transfer_moves` derives all movements of stock from these figures.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::transfer_request::{NewTransfer, TransferStep, TransferredUnits};
use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, FULFILMENT_LEVEL, ListKey, RefusalCode},
    id::{SkuId, as_text},
    people::{AuditTopic, Permission},
    sku::LocationId,
    time::Timestamp,
};

/// Maximum number of entries in the history. The oldest ones are removed, so that no receipt is
/// refused because of the document's size.
const HISTORY_MAX: usize = 200;
/// Time in transit after which the shop's own units are overdue whatever `expected_at` says, in
/// milliseconds. For a supplier's delivery without that date, it runs from the first receipt.
const TRANSIT_MS_MAX: i64 = 14 * 24 * 60 * 60 * 1_000;

const STILL_OPEN: u8 = 1;
const BY_LOCATION: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum TransferStatus {
    /// The units are reserved at the source.
    Created,
    InTransit,
    PartiallyReceived,
    /// No units are outstanding. Some may be damaged, lost or cancelled.
    Received,
    Cancelled,
}

impl TransferStatus {
    pub const ALL: [Self; 5] =
        [Self::Created, Self::InTransit, Self::PartiallyReceived, Self::Received, Self::Cancelled];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "CREATED",
            Self::InTransit => "IN_TRANSIT",
            Self::PartiallyReceived => "PARTIALLY_RECEIVED",
            Self::Received => "RECEIVED",
            Self::Cancelled => "CANCELLED",
        }
    }

    pub fn is_open(self) -> bool {
        !matches!(self, Self::Received | Self::Cancelled)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferLine {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub quantity: u32,
    /// Units that have arrived intact.
    pub received: u32,
    /// Units that have become damaged stock at the target.
    pub damaged: u32,
    /// Units that are written off.
    pub lost: u32,
    /// Units that are no longer expected.
    pub cancelled: u32,
}

impl TransferLine {
    pub fn outstanding(&self) -> u32 {
        [self.received, self.damaged, self.lost, self.cancelled].into_iter().fold(self.quantity, u32::saturating_sub)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferRecord {
    /// The last part of the type of its event.
    #[schemars(extend("enum" = Transfer::KIND.event_verbs))]
    pub step: String,
    /// The units that the step has moved.
    pub units: u64,
    /// The member of staff or the key that took the step.
    pub by: String,
    pub at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Transfer {
    /// Null for a delivery from a supplier.
    pub from_location_id: Option<LocationId>,
    /// Must differ from the source.
    pub to_location_id: LocationId,
    pub status: TransferStatus,
    /// The merchant's own number, such as that of a purchase order.
    pub reference: String,
    pub note: String,
    /// When the units should arrive.
    pub expected_at: Option<Timestamp>,
    pub lines: Vec<TransferLine>,
    /// Its latest 200 steps.
    pub history: Vec<TransferRecord>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TransferAction {
    pub step: TransferStep,
    pub by: String,
    pub now_ms: i64,
}

impl Transfer {
    /// The list of transfers with outstanding units.
    pub const OPEN: ListKey = ListKey { list: STILL_OPEN, value: 0 };

    /// Returns the list of transfers from or to a location.
    pub fn of_location(location: LocationId) -> ListKey {
        ListKey { list: BY_LOCATION, value: location.0.0 }
    }

    pub fn new(request: NewTransfer, now_ms: i64) -> Self {
        let line =
            |(sku_id, quantity)| TransferLine { sku_id, quantity, received: 0, damaged: 0, lost: 0, cancelled: 0 };
        let mut transfer = Self {
            from_location_id: request.from,
            to_location_id: request.to,
            status: if request.from.is_some() { TransferStatus::Created } else { TransferStatus::InTransit },
            reference: request.reference,
            note: request.note,
            expected_at: request.expected_at,
            lines: request.lines.into_iter().map(line).collect(),
            history: Vec::new(),
        };
        transfer.record("created", transfer.outstanding(), request.by, now_ms);
        transfer
    }

    /// Returns the names of the steps that are possible now.
    pub fn allowed_actions(&self) -> &'static [&'static str] {
        match self.status {
            TransferStatus::Created => &["ship", "cancel"],
            TransferStatus::Received | TransferStatus::Cancelled => &[],
            _ if self.from_location_id.is_some() => &["receive"],
            _ => &["receive", "cancel"],
        }
    }

    /// Whether outstanding units should have arrived.
    pub fn is_overdue(&self, now_ms: i64) -> bool {
        // A history that has lost its beginning starts after the shipment.
        let first_step = self.history.iter().find(|record| record.step != "created");
        let is_limited = self.from_location_id.is_some() || self.expected_at.is_none();
        let latest_ms = first_step.filter(|_| is_limited).map(|one| one.at.ms() + TRANSIT_MS_MAX);
        matches!(self.status, TransferStatus::InTransit | TransferStatus::PartiallyReceived)
            && self.expected_at.map(Timestamp::ms).into_iter().chain(latest_ms).any(|due_ms| due_ms < now_ms)
    }

    fn check_allowed(&self, action: &str) -> Result<(), CodedRefusal> {
        if self.allowed_actions().contains(&action) {
            return Ok(());
        }
        let advice = match self.status {
            TransferStatus::Created => "ship it first",
            TransferStatus::Received | TransferStatus::Cancelled => "it has no outstanding units",
            _ => "receive its units, or report them as lost",
        };
        let detail = format!("cannot {action} a transfer with the status {}: {advice}", self.status.as_str());
        Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})))
    }

    fn outstanding(&self) -> u64 {
        self.lines.iter().map(|line| u64::from(line.outstanding())).sum()
    }

    /// Returns the lines as they are after a receipt of some units, or of all outstanding ones.
    fn lines_after(&self, given: Option<Vec<TransferredUnits>>) -> Result<Vec<TransferLine>, CodedRefusal> {
        let all = || self.lines.iter().map(|line| TransferredUnits::good((line.sku_id, line.outstanding()))).collect();
        let mut lines = self.lines.clone();
        for units in given.unwrap_or_else(all) {
            let (sku, requested) = (units.sku, units.total());
            let line = lines.iter_mut().find(|line| line.sku_id == sku);
            let available = line.as_deref().map_or(0, TransferLine::outstanding);
            let Some(line) = line.filter(|_| requested <= available.into()) else {
                let detail = format!("too many units of {sku}: requested {requested}, outstanding {available}");
                let details = json!({"sku_id": sku.to_string(), "requested": requested, "available": available});
                return Err(CodedRefusal::new(RefusalCode::QuantityExceeded, detail, &details));
            };
            line.received += units.good;
            line.damaged += units.damaged;
            line.lost += units.lost;
        }
        Ok(lines)
    }

    fn record(&mut self, step: &str, units: u64, by: String, now_ms: i64) {
        if self.history.len() == HISTORY_MAX {
            self.history.remove(0);
        }
        self.history.push(TransferRecord { step: step.to_owned(), units, by, at: Timestamp::clamped(now_ms) });
    }
}

impl DocumentBody for Transfer {
    const KIND: DocumentKind = DocumentKind {
        number: 36,
        name: "transfer",
        id_prefix: "trf_",
        event_prefix: "inventory.transfer",
        event_verbs: &["created", "shipped", "partially_received", "received", "cancelled"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = TransferAction;

    fn perform(
        mut self,
        TransferAction { step, by, now_ms }: TransferAction,
    ) -> Result<(Self, &'static str), CodedRefusal> {
        use TransferStatus::{Cancelled, InTransit, PartiallyReceived, Received};
        let before = self.outstanding();
        let (status, verb, units) = match step {
            TransferStep::Ship(given) => {
                self.check_allowed("ship")?;
                for (after, line) in self.lines_after(given)?.iter().zip(&mut self.lines) {
                    line.cancelled = after.outstanding();
                }
                (InTransit, "shipped", self.outstanding())
            }
            TransferStep::Receive(given) => {
                self.check_allowed("receive")?;
                self.lines = self.lines_after(given)?;
                match self.outstanding() {
                    0 => (Received, "received", before),
                    left => (PartiallyReceived, "partially_received", before - left),
                }
            }
            TransferStep::Cancel => {
                self.check_allowed("cancel")?;
                self.lines.iter_mut().for_each(|line| line.cancelled += line.outstanding());
                (if self.status == PartiallyReceived { Received } else { Cancelled }, "cancelled", before)
            }
        };
        self.status = status;
        self.record(verb, units, by, now_ms);
        Ok((self, verb))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let locations = self.from_location_id.into_iter().chain([self.to_location_id]).map(Self::of_location);
        locations.chain([ListKey::ALL]).chain(self.status.is_open().then_some(Self::OPEN)).collect()
    }
}
