//! The changes of a gift card's balance, which the audit trail has.

use agora_actors::{ReadView, read::AuditFilter};
use agora_api_base::response::{money::MoneyView, problem::ApiResult, text::Text, time::Time};
use agora_domain::{AccountEvent, Change, OrderId, Uid};
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of a card's transactions that are read.
const RECORDS_MAX: usize = 100;

#[derive(Serialize, JsonSchema)]
pub(super) struct GiftCardMovement {
    /// The time of the change.
    at: Time,
    /// Negative if the balance has fallen.
    amount: MoneyView,
    /// The order that it has paid, or that has returned money to it.
    order_id: Option<Text<OrderId>>,
    /// The reason for a correction by staff.
    reason: String,
}

/// Returns the latest ones, newest first.
pub(super) fn movements(view: &ReadView, card: Uid) -> ApiResult<Vec<GiftCardMovement>> {
    let filter = AuditFilter { object: Some(card), ..AuditFilter::default() };
    let (records, _) = view.audit_trail(&filter, (view.index(), u32::MAX), RECORDS_MAX)?;

    let mut found = Vec::new();
    for record in &records.items {
        for one in record.events.iter().rev() {
            let Change::Account(account, event) = &one.event.change else { continue };
            let Some(amount) = event.balance_change().filter(|_| account.0 == card) else { continue };
            let (order_id, reason) = match event {
                AccountEvent::Paid { order, .. } | AccountEvent::Refunded { order, .. } => (Some(Text(*order)), ""),
                AccountEvent::Adjusted { reason, .. } => (None, reason.as_str()),
                _ => continue,
            };
            found.push(GiftCardMovement {
                at: Time(record.time_ms),
                amount: amount.into(),
                order_id,
                reason: reason.to_owned(),
            });
        }
    }
    Ok(found)
}
