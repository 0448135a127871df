//! The messages to agents, and to staff about agents. None of them names an order or its buyer.
//!
//! The events of commissions cause no work here: `credits` follows the entries of balances.

pub mod credits;
pub mod decisions;

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
};
use agora_domain::{
    DocumentEvent, Uid,
    agents::{Agent, AgentStatus, BalanceCause, BalanceEntry, Withdrawal, WithdrawalStatus},
    document::{DocumentId, state::parse_body},
    id::PrefixedId,
};

use self::credits::CreditPeriods;
use crate::templates::AgentDecision;

/// Time in which a withdrawal that staff have not decided keeps the agent's next one from being
/// announced, in milliseconds.
const REQUEST_PAUSE_MS: i64 = 60 * 60 * 1_000;

/// Returns the message that an event causes, as an inbox would have it.
pub fn message(
    view: &ReadView,
    item: &FeedItem,
    event: &DocumentEvent,
    credits: &mut CreditPeriods,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Option<Notification>> {
    let DocumentEvent::Written { id, event_type, body, .. } = event else { return Ok(None) };
    let id = *id;
    let about_agent =
        |scene| Notification { about_id: Some(DocumentId::<Agent>::from(id).to_string()), ..draft(scene) };
    let about_withdrawal =
        |scene| Notification { about_id: Some(DocumentId::<Withdrawal>::from(id).to_string()), ..draft(scene) };
    Ok(match event_type.as_str() {
        "agent.balance_entry.created" => {
            let entry: BalanceEntry = parse_body(id, body)?;
            let adds_debt = entry.cause == BalanceCause::Reversed && entry.owed.minor > 0;
            if !adds_debt && !matches!(entry.cause, BalanceCause::Adjusted | BalanceCause::SetOff) {
                return credits.message(view, &entry, draft);
            }
            view.content::<Agent>(entry.agent_id.uid())?.map(|agent| Notification {
                customer_id: Some(agent.customer_id),
                about_id: Some(DocumentId::<BalanceEntry>::from(id).to_string()),
                ..draft(Scene::BalanceCorrected)
            })
        }
        "agent.agent.applied" => Some(about_agent(Scene::AgentApplied)),
        "agent.agent.approved" | "agent.agent.rejected" => {
            let agent: Agent = parse_body(id, body)?;
            // Staff write the reason of a rejection for the applicant, but not that of an approval.
            let detail = if agent.status == AgentStatus::Rejected {
                decisions::detail(AgentDecision::NotAdmitted, &agent.reason)
            } else {
                decisions::detail(AgentDecision::Admitted, "")
            };
            Some(Notification {
                customer_id: Some(agent.customer_id),
                detail: Some(detail),
                ..about_agent(Scene::AgentReviewed)
            })
        }
        "agent.withdrawal.requested" | "agent.withdrawal.confirmed" => {
            let withdrawal: Withdrawal = parse_body(id, body)?;
            if withdrawal.awaits_agent() {
                return Ok(view.content::<Agent>(withdrawal.agent_id.uid())?.map(|agent| Notification {
                    customer_id: Some(agent.customer_id),
                    detail: Some(decisions::detail(AgentDecision::ConfirmAccount, "")),
                    ..about_withdrawal(Scene::WithdrawalReviewed)
                }));
            }
            (!follows_undecided(view, id, &withdrawal)?).then(|| about_withdrawal(Scene::WithdrawalRequested))
        }
        "agent.withdrawal.approved"
        | "agent.withdrawal.paid"
        | "agent.withdrawal.rejected"
        | "agent.withdrawal.failed"
        | "agent.withdrawal.changed" => {
            let withdrawal: Withdrawal = parse_body(id, body)?;
            let Some(decision) = decisions::of_withdrawal(&withdrawal) else { return Ok(None) };
            // Each query of the provider, and each repeated callback, writes the withdrawal again.
            if event_type == "agent.withdrawal.changed" {
                // If the archive of the feed is down, a second message is better than none.
                let before = match view.content_as_of::<Withdrawal>(id, item.index - 1) {
                    Err(error) if agora_actors::read::is_archive_unavailable(&error) => None,
                    before => before?,
                };
                if before.as_ref().and_then(decisions::of_withdrawal) == Some(decision) {
                    return Ok(None);
                }
            }
            view.content::<Agent>(withdrawal.agent_id.uid())?.map(|agent| Notification {
                customer_id: Some(agent.customer_id),
                detail: Some(decisions::detail(decision, withdrawal.reason_for_agent().unwrap_or_default())),
                ..about_withdrawal(Scene::WithdrawalReviewed)
            })
        }
        _ => None,
    })
}

/// An agent can request and cancel withdrawals as often as the limit of writes allows.
fn follows_undecided(view: &ReadView, id: Uid, withdrawal: &Withdrawal) -> ApiResult<bool> {
    let list = Withdrawal::of_agent(withdrawal.agent_id.uid());
    let previous = view.document_ids::<Withdrawal>(list, Some(id.into()), true).next().transpose()?;
    let returns = view.time_returns()?;
    let is_recent = |one: &Uid| returns.id_ms(id) - returns.id_ms(*one) < REQUEST_PAUSE_MS;
    let Some(previous) = previous.map(PrefixedId::uid).filter(is_recent) else { return Ok(false) };
    let status = view.content::<Withdrawal>(previous)?.map(|previous| previous.status);
    Ok(matches!(status, Some(WithdrawalStatus::Requested | WithdrawalStatus::Cancelled)))
}
