//! Adds the steps of an automation to a transaction that holds its order.
//!
//! Messages and calls are only recorded in the run. The notifier and the webhooks find them in the feed.

use std::sync::Arc;

use agora_apply::schema;
use agora_domain::{
    Document, Order, OrderCommand, Rejection, Uid,
    automations::{
        Automation, AutomationAction, AutomationRun, AutomationRunReason, AutomationRunStatus, AutomationStep,
        TakenStep,
    },
    buyers::Customer,
    document::CodedRefusal,
    id::PrefixedId,
    order::{HoldReason, ORDER_TAGS_MAX, StaffNote, StaffOrderAction},
    time::Timestamp,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{coupons::add_reward, documents::all_written, holds, order_steps::add_step, rule_checks::refuse},
    quote::{ConditionVerdict, OwnChanges, Supply},
    read::ReadView,
};

pub(super) struct RunFailure {
    /// The position of the first step that is not taken.
    pub position: usize,
    pub reason: AutomationRunReason,
    pub error: Option<String>,
}

pub(super) struct AutomationRunner<'a> {
    pub checkout: &'a Checkout<'a>,
    pub automation: Arc<Automation>,
    pub run: AutomationRun,
    /// With all steps of the transaction.
    pub order: Arc<Order>,
    /// Whether the transaction is that of the event, which no step may delay or refuse.
    pub is_at_event: bool,
    /// A failure that is known in advance.
    pub failure: Option<RunFailure>,
}

enum StepProgress {
    Taken,
    Issued(Uid),
    /// The step is tried again at this time, or at once in a transaction of its own.
    Later(Option<i64>),
    Ends(AutomationRunReason),
}

pub(super) fn verdict(
    checkout: &Checkout<'_>,
    automation: &Automation,
    condition: Option<&str>,
    order: &Order,
    decided: &Decided,
) -> FlowResult<ConditionVerdict> {
    if condition.is_none() {
        return Ok(ConditionVerdict::True);
    }

    // A guest's account is created together with the first order.
    let written = all_written::<Customer>(decided)?.into_iter().find(|(id, _)| *id == order.account.0);
    let own = OwnChanges { buyer: written.map(|(_, buyer)| Box::new(buyer)), ..OwnChanges::default() };

    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    Ok(Supply::of_view_with(&view, &rules, &own, |supply| {
        supply.verdict_of(automation, condition, order, checkout.now_ms)
    })?)
}

impl AutomationRunner<'_> {
    /// Takes steps until the run waits or ends.
    pub async fn advance(&mut self, decided: &mut Decided) -> FlowResult<()> {
        let automation = Arc::clone(&self.automation);
        let now_ms = self.checkout.now_ms;
        let has_author = self.view()?.has_manager(&automation.managed_by, &automation.permissions, now_ms)?;

        while self.run.status == AutomationRunStatus::Waiting && self.run.next_at.is_none() {
            let position = self.run.steps.len();
            if let Some(failure) = self.failure.take_if(|failure| failure.position == position) {
                self.fail(failure);
            } else if let Some(step) = automation.steps.get(position) {
                if !has_author && step.action.needs_author() {
                    self.run.end(AutomationRunReason::AccessLost);
                    break;
                }

                let taken = TakenStep { step: step.clone(), at: Timestamp::clamped(now_ms), coupon_id: None };
                match self.take(step, decided).await? {
                    StepProgress::Taken => self.run.steps.push(taken),
                    StepProgress::Issued(id) => self.run.steps.push(TakenStep { coupon_id: Some(id.into()), ..taken }),
                    StepProgress::Later(Some(at_ms)) => self.run.next_at = Some(Timestamp::clamped(at_ms)),
                    StepProgress::Later(None) => break,
                    StepProgress::Ends(reason) => self.run.end(reason),
                }
            } else {
                self.run.status = AutomationRunStatus::Done;
            }
        }
        Ok(())
    }

    /// Returns the failure of the next step.
    pub fn refusal(&self, rejection: &Rejection) -> RunFailure {
        let error = Some(rejection.to_string());
        RunFailure { position: self.run.steps.len(), reason: AutomationRunReason::Refused, error }
    }

    pub fn fail(&mut self, failure: RunFailure) {
        self.run.end(failure.reason);
        self.run.error = failure.error;
    }

    async fn take(&mut self, step: &AutomationStep, decided: &mut Decided) -> FlowResult<StepProgress> {
        use AutomationAction as Action;
        let checkout = self.checkout;

        match step.action {
            Action::Release | Action::Cancel | Action::GiveCoupon if self.is_at_event => {
                return Ok(StepProgress::Later(None));
            }
            Action::Wait => self.run.next_at = Some(Timestamp::clamped(checkout.now_ms + step.duration_ms())),
            Action::WaitForStuckParcel => {
                match self.view()?.stuck_from_ms(&self.order, step.duration_ms(), checkout.now_ms)? {
                    None => return Ok(StepProgress::Ends(AutomationRunReason::NoStuckParcel)),
                    Some(at_ms) if at_ms > checkout.now_ms => return Ok(StepProgress::Later(Some(at_ms))),
                    Some(_) => {}
                }
            }
            Action::Check => {
                match verdict(checkout, &self.automation, step.condition.as_deref(), &self.order, decided)? {
                    ConditionVerdict::True => {}
                    ConditionVerdict::False => return Ok(StepProgress::Ends(AutomationRunReason::ConditionFalse)),
                    ConditionVerdict::Failed => return Ok(StepProgress::Ends(AutomationRunReason::ConditionFailed)),
                }
            }
            Action::Hold => {
                let reason = HoldReason::Automation(self.run.automation_id.uid());
                let note = StaffNote { text: self.automation.name.clone(), author: String::new() };
                self.order = holds::open(checkout, self.order.id, reason, Some(note), decided).await?.after;
                self.run.held_version = Some(self.order.version());
            }
            Action::Release => {
                let (order, has_other_hold) =
                    Box::pin(holds::end_for_run(checkout, &self.run, &self.order, decided)).await?;
                self.order = order;
                if has_other_hold {
                    return Ok(StepProgress::Ends(AutomationRunReason::OtherHold));
                }
            }
            Action::Tag | Action::Untag => {
                let tags = self.tags_after(step)?;
                self.act(StaffOrderAction::Tag(tags), decided).await?;
            }
            // The shop ends the sale, so it keeps no deposit.
            Action::Cancel => self.act(StaffOrderAction::CancelWithRefund { reason: String::new() }, decided).await?,
            Action::GiveCoupon => return self.give_coupon(step, decided).await,
            Action::MessageStaff | Action::MessageBuyer | Action::RequestReview => {}
            Action::CallWebhook => {
                let id = step.webhook().unwrap_or(Uid(0));
                if schema::load::<Document>(checkout.rows.as_ref(), id.0)?.is_none() {
                    let missing = CodedRefusal::not_found("webhook", step.webhook_id.as_deref().unwrap_or_default());
                    return Err(refuse(checkout, missing));
                }
            }
        }
        Ok(StepProgress::Taken)
    }

    async fn act(&mut self, action: StaffOrderAction, decided: &mut Decided) -> FlowResult<()> {
        let step = Box::pin(add_step(self.checkout, self.order.id, OrderCommand::Staff(action), decided)).await?;
        self.order = step.after;
        Ok(())
    }

    /// Like conditions, it ignores the case of letters.
    fn tags_after(&self, step: &AutomationStep) -> FlowResult<Vec<String>> {
        let tag = step.tag.clone().unwrap_or_default();
        let mut tags = self.order.tags().to_vec();
        if step.action == AutomationAction::Untag {
            tags.retain(|other| !other.eq_ignore_ascii_case(&tag));
        } else if !tags.iter().any(|other| other.eq_ignore_ascii_case(&tag)) {
            tags.push(tag);
        }

        if tags.len() > ORDER_TAGS_MAX {
            return Err(refuse(self.checkout, CodedRefusal::limit("the tags of the order", ORDER_TAGS_MAX)));
        }
        Ok(tags)
    }

    async fn give_coupon(&self, step: &AutomationStep, decided: &mut Decided) -> FlowResult<StepProgress> {
        let rest = &self.automation.steps[self.run.steps.len()..];
        let cancels_next =
            rest.iter().take_while(|next| !next.action.is_wait()).any(|next| next.action == AutomationAction::Cancel);
        let is_compensation = cancels_next || self.run.expects_cancellation();
        if !is_compensation && self.order.is_sale_undone() {
            return Ok(StepProgress::Ends(AutomationRunReason::OrderCancelled));
        }

        let rules = self.checkout.applied_rules()?;
        let is_judged = !is_compensation && self.view()?.holds_shortfalls()?;
        if is_judged && self.view()?.misses_reward(&rules, &self.automation, self.run.steps.len(), &self.order)? {
            return Ok(StepProgress::Ends(AutomationRunReason::ConditionFalse));
        }

        let batch = step.batch_id.map_or(Uid(0), PrefixedId::uid);
        let reward_for = (!is_compensation).then_some(self.order.id);
        let given = Vec::from_iter(self.run.steps.iter().filter_map(|taken| taken.coupon_id).map(PrefixedId::uid));
        let reward =
            Box::pin(add_reward(self.checkout, batch, self.order.account, reward_for, &given, decided)).await?;
        Ok(reward.map_or_else(StepProgress::Ends, StepProgress::Issued))
    }

    fn view(&self) -> FlowResult<ReadView> {
        Ok(self.checkout.view()?)
    }
}
