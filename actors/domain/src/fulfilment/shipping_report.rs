//! The duty to report an order's shipment to WeChat, which withholds the money of a mini program's
//! payment until then.
//!
//! A report stores no parcels: each call reads them from the rows. Invariant: the result of a call
//! counts only for the revision that it has read, so a later parcel always causes another call.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::carrier::{CarrierCode, TrackingNo};
use crate::{
    calls::{CallAttempts, DEAD_LETTERS},
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, DocumentRequest, Due, ListKey, PersonalData,
    },
    id::{OrderId, PrefixedId, as_text},
    payments::Payment,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_ORDER: u8 = 1;

/// There is one for each payment of the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShippingReport {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    pub payment_id: DocumentId<Payment>,
    /// The mini program in which the order was paid.
    pub app_id: String,
    /// Counts the changes of the order's parcels.
    pub revision: u32,
    /// When the parcels last changed.
    pub revised_at: Timestamp,
    pub calls: CallAttempts,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ShippingReportAction {
    Revise { now_ms: i64 },
    Redeliver,
    Record { id: DocumentId<ShippingReport>, revision: u32, result: ShippingResult, now_ms: i64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ShippingResult {
    /// WeChat has all that can be reported by now.
    Current,
    /// A repetition would not help.
    Refused(String),
    CallFailed(String),
}

/// The goods of an order that have left the shop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShippingManifest {
    /// The parcels that carriers have taken, oldest first.
    pub parcels: Vec<ManifestParcel>,
    /// The way of the goods if there are no such parcels.
    pub handover: Handover,
    /// Names and quantities of all shipped goods.
    pub goods: Vec<(String, u32)>,
    /// Whether no further parcel or waybill will follow.
    pub is_complete: bool,
    /// The recipient's number; may be empty.
    pub phone: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManifestParcel {
    /// `None` if staff have not entered it, like `tracking_no`.
    pub carrier: Option<CarrierCode>,
    pub tracking_no: Option<TrackingNo>,
    pub goods: Vec<(String, u32)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handover {
    OwnDelivery,
    Virtual,
    PickUp,
}

impl ShippingReportAction {
    pub fn request(&self, id: DocumentId<ShippingReport>) -> DocumentRequest {
        DocumentRequest::perform::<ShippingReport>(id.uid(), self)
    }
}

impl ManifestParcel {
    /// Whether a carrier has it. Staff also name the shop's own van as a carrier.
    pub fn has_carrier(&self) -> bool {
        match &self.carrier {
            Some(carrier) if carrier.as_str() == "manual" => false,
            Some(carrier) if carrier.known().is_some() => true,
            _ => self.tracking_no.is_some(),
        }
    }
}

impl ShippingReport {
    /// Stored in rows: never change the number.
    pub const LANE: u16 = 32;
    pub const LANE_NAME: &'static str = "wechat_shipping";

    pub fn new(order_id: OrderId, payment_id: DocumentId<Payment>, app_id: String, now_ms: i64) -> Self {
        let (revised_at, calls) = (Timestamp::clamped(now_ms), CallAttempts::at(now_ms));
        Self { order_id, payment_id, app_id, revision: 1, revised_at, calls }
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }
}

impl DocumentBody for ShippingReport {
    const KIND: DocumentKind = DocumentKind {
        number: 72,
        name: "shipping_report",
        id_prefix: "srp_",
        event_prefix: "fulfilment.shipping_report",
        event_verbs: &["created", "changed"],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "order_id", texts: "calls/last_error", ..PersonalData::EMPTY }),
    };
    type Action = ShippingReportAction;

    fn perform(mut self, action: ShippingReportAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            ShippingReportAction::Revise { now_ms } => {
                self.revision += 1;
                (self.revised_at, self.calls) = (Timestamp::clamped(now_ms), CallAttempts::at(now_ms));
            }
            ShippingReportAction::Redeliver => self.calls = CallAttempts::at(self.revised_at.ms()),
            ShippingReportAction::Record { revision, .. } if revision != self.revision => {}
            ShippingReportAction::Record { id, result, now_ms, .. } => {
                self.calls = match result {
                    ShippingResult::Current => CallAttempts::default(),
                    ShippingResult::Refused(reason) => CallAttempts::dead(&reason),
                    ShippingResult::CallFailed(error) => self.calls.failed(&error, now_ms, id.uid()),
                };
            }
        }
        Ok((self, "changed"))
    }

    fn due(&self) -> Option<Due> {
        self.calls.due(Self::LANE)
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::of_order(self.order_id)];
        keys.extend(self.calls.is_dead().then_some(DEAD_LETTERS));
        keys
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::Uid;

    #[test]
    fn a_parcel_that_leaves_during_a_call_causes_another_call() {
        let after = |report: ShippingReport, action| report.perform(action).unwrap().0;
        let id = Uid(3).into();
        let done = |revision| ShippingReportAction::Record { id, revision, result: ShippingResult::Current, now_ms: 9 };
        let report = ShippingReport::new(OrderId(Uid(1)), Uid(2).into(), "wx1".into(), 0);
        let report = after(after(report, ShippingReportAction::Revise { now_ms: 5 }), done(1));
        assert_eq!(report.due().map(|due| due.at_ms), Some(5));
        assert_eq!(after(report, done(2)).due(), None);
    }
}
