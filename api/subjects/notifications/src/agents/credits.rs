//! `commission.credited`: one message for all commissions that reach a balance in a period.
//!
//! The period of a first commission ends at once, and each next one at least an hour after the last.
//! The `about_id` of a message is the balance, and its `detail` the period. Entries have running
//! totals, so the sum takes two reads, however many commissions there were.

use std::collections::HashMap;

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
};
use agora_domain::{
    Uid,
    agents::{Agent, AgentBalance, BalanceCause, BalanceEntry},
    document::DocumentId,
    id::PrefixedId,
    time::Timestamp,
};

use crate::templates::Variables;

/// Shortest time between two messages about one balance, in milliseconds.
const PAUSE_MS: i64 = 60 * 60 * 1_000;
/// Time after a period in which its last entries are committed, in milliseconds.
const COMMIT_WAIT_MS: i64 = 1_000;
/// Number of balances above which the notifier reads their periods from the rows again.
const BALANCES_MAX: usize = 100_000;

/// The end of the latest period of each balance that the notifier has met.
#[derive(Default)]
pub struct CreditPeriods(HashMap<Uid, i64>);

impl CreditPeriods {
    /// Returns the message of the period that an entry begins. Any other entry reads no row.
    pub(super) fn message(
        &mut self,
        view: &ReadView,
        entry: &BalanceEntry,
        draft: &dyn Fn(Scene) -> Notification,
    ) -> ApiResult<Option<Notification>> {
        let (agent, from_ms) = (entry.agent_id.uid(), entry.booked_at.ms());
        let balance = AgentBalance::id_of(agent, entry.amount.currency);
        let known_ms = self.0.get(&balance).copied();
        if entry.cause != BalanceCause::Released || known_ms.is_some_and(|end_ms| from_ms < end_ms) {
            return Ok(None);
        }
        let about_id = DocumentId::<AgentBalance>::from(balance).to_string();
        let latest = view.latest::<Notification>(Notification::credits_to(&about_id))?;
        let returns = view.time_returns()?;
        let latest = latest.filter(|(id, _)| returns.id_ms(*id) == id.time_ms());
        let stored_ms = latest.and_then(|(_, latest)| period(&latest)).map(|(_, end_ms)| end_ms);
        let until_ms = match known_ms.max(stored_ms) {
            Some(end_ms) if from_ms < end_ms => {
                self.0.insert(balance, end_ms);
                return Ok(None);
            }
            Some(end_ms) => (end_ms + PAUSE_MS).max(from_ms + 1),
            None => from_ms + 1,
        };
        self.0.insert(balance, until_ms);
        Ok(view.content::<Agent>(agent)?.map(|agent| Notification {
            customer_id: Some(agent.customer_id),
            about_id: Some(about_id),
            detail: Some(format!("{from_ms} {until_ms}")),
            send_at: Timestamp::clamped(until_ms + COMMIT_WAIT_MS),
            ..draft(Scene::CommissionCredited)
        }))
    }

    /// Limits the memory. All returned messages must have been stored.
    pub fn shrink(&mut self) {
        if self.0.len() > BALANCES_MAX {
            self.0.clear();
        }
    }
}

/// Returns the first millisecond of a message's period, and the first after it.
fn period(message: &Notification) -> Option<(i64, i64)> {
    let (from_ms, until_ms) = message.detail.as_deref()?.split_once(' ')?;
    from_ms.parse().ok().zip(until_ms.parse().ok())
}

/// The amount still grows while the period lasts.
pub fn facts(
    view: &ReadView,
    message: &Notification,
    balance: &AgentBalance,
    facts: Variables,
) -> ApiResult<Option<Variables>> {
    let Some((from_ms, until_ms)) = period(message) else { return Ok(None) };
    let before = |time_ms| view.balance_entry_before(balance.agent_id.uid(), balance.currency, time_ms);
    let earlier_minor = before(from_ms)?.map_or(0, |entry| entry.totals.released_minor);
    Ok(before(until_ms)?.map(|last| Variables {
        amount: Some(balance.money(last.totals.released_minor - earlier_minor)),
        balance: Some(last.available),
        ..facts
    }))
}
