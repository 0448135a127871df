//! Whether a shop has reviews, and which goods of an order their buyer can review until when.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    id::SkuId,
    order::{Order, OrderStatus},
    time::{DAY_MS, Timestamp},
};

/// There is always exactly one such document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(default, description = "")]
pub struct ReviewSettings {
    /// Whether buyers read and write reviews.
    pub enabled: bool,
    /// Whether a review is `PENDING` until staff publish it.
    pub needs_approval: bool,
    /// Days after the delivery at which the time for a review ends.
    #[schemars(range(min = 1, max = 730))]
    pub review_days: u32,
    /// Whether an automation requests a review by e-mail or SMS only from buyers who accept marketing.
    /// Some countries treat the request as advertising.
    pub requests_need_consent: bool,
}

impl Default for ReviewSettings {
    fn default() -> Self {
        Self { enabled: false, needs_approval: true, review_days: 60, requests_need_consent: true }
    }
}

impl ReviewSettings {
    /// Returns the end of the time for reviews. Until a delivery is known, it counts from the last shipment.
    pub fn deadline(&self, order: &Order) -> Timestamp {
        let parcels = order.parts_with_steps().filter(|(_, part)| part.as_parcel().is_some()).map(|(step, _)| step);
        let shipped_ms = parcels.chain(order.step_to(OrderStatus::Shipped)).map(|step| step.at_ms).max();
        let since_ms = order.delivered_ms().or(shipped_ms).unwrap_or(order.created_ms());
        Timestamp::clamped(since_ms + i64::from(self.review_days) * DAY_MS)
    }

    pub fn is_open(&self, order: &Order, now_ms: i64) -> bool {
        self.enabled && now_ms < self.deadline(order).ms()
    }
}

impl Order {
    /// Returns the shipped SKUs, also returned ones, so that a refund cannot silence a buyer. An agent who
    /// restocks sells the goods, and the buyer of a refused parcel has never seen them.
    pub fn reviewable_skus(&self) -> Vec<SkuId> {
        if self.restock_of().is_some() {
            return Vec::new();
        }

        let was_accepted = self.is_paid() || self.last_delivery_ms().is_some();
        let lines = self.lines.iter().zip(self.line_progress());
        let goods = (1..).zip(lines).filter(|(id, _)| !self.is_gift_card(*id)).map(|(_, line)| line);
        let received = goods.filter(|(_, units)| units.shipped > 0 && (units.kept > 0 || was_accepted));
        received.map(|(line, _)| line.sku).collect()
    }
}

impl DocumentBody for ReviewSettings {
    const KIND: DocumentKind =
        DocumentKind::settings(167, "review_settings", "rvs_", "shop.review_settings", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
