//! Evaluates the conditions of an automation: for an order as it is, or along the history of past orders.

use std::{ops::Range, sync::Arc};

use agora_domain::{
    Order,
    automations::{Automation, AutomationAction},
};
use agora_storage::Result;

use super::{
    cart::CartQuote,
    judge::{Judge, JudgedCart},
    supply::Supply,
    trial::{TrialFindings, try_orders},
    verdicts::priced_cart,
};
use crate::{
    conditions::{ConditionPlace, VariableSource},
    read::ReadView,
    rules::ShopRules,
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConditionVerdict {
    True,
    False,
    Failed,
}

impl Supply<'_> {
    /// A missing condition is true.
    pub(crate) fn verdict_of(
        &self,
        automation: &Automation,
        source: Option<&str>,
        order: &Order,
        now_ms: i64,
    ) -> Result<ConditionVerdict> {
        let Some(source) = source else { return Ok(ConditionVerdict::True) };
        let condition = self.rules.conditions.get(source);
        let judge = Judge::of_order_at(self, order, now_ms)?;
        let cart = JudgedCart::of_order(order);

        // A guest may or may not be new. That is enough for a hold, but not for a reward. The same goes for gift cards.
        let rewards_cards = !order.gift_card_lines().is_empty()
            && automation.steps.iter().any(|step| step.action == AutomationAction::GiveCoupon);
        let needs_proof = !automation.holds_at_once() && (rewards_cards || condition.names(VariableSource::IsNew));
        let verdict = match judge.find(&condition, &cart, ConditionPlace::Automation, &|_| true) {
            Some((_, true)) => ConditionVerdict::Failed,
            Some(_) if !needs_proof || judge.selects(&condition, &cart).contains(&true) => ConditionVerdict::True,
            _ => ConditionVerdict::False,
        };
        judge.finish().map(|()| verdict)
    }

    /// Returns whether the automation would have had an effect on an order by `now_ms`.
    fn replay_automation(&self, automation: &Automation, order: &Order, now_ms: i64) -> Result<ConditionVerdict> {
        let mut before = None;
        for (step, version) in order.steps.iter().zip(1..) {
            let after = order.clone().at_version(version);
            if automation.is_triggered(before.as_ref(), &after) {
                match self.verdict_of(automation, automation.condition.as_deref(), &after, step.at_ms)? {
                    ConditionVerdict::True => return self.replay_steps(automation, order, after, step.at_ms..now_ms),
                    ConditionVerdict::Failed => return Ok(ConditionVerdict::Failed),
                    ConditionVerdict::False => {}
                }
            }
            before = Some(after);
        }
        Ok(ConditionVerdict::False)
    }

    /// `then` is the order at the start of the period.
    fn replay_steps(
        &self,
        automation: &Automation,
        order: &Order,
        mut then: Order,
        period_ms: Range<i64>,
    ) -> Result<ConditionVerdict> {
        let was_cancelled = then.status().is_cancelled();
        let mut at_ms = period_ms.start;
        let mut position = 0;
        while let Some(step) = automation.steps.get(position) {
            let until_ms = match step.action {
                AutomationAction::Wait => at_ms + step.duration_ms(),
                AutomationAction::WaitForStuckParcel => {
                    self.view.stuck_from_ms(&then, step.duration_ms(), at_ms)?.unwrap_or(i64::MAX)
                }
                AutomationAction::Check => {
                    match self.verdict_of(automation, step.condition.as_deref(), &then, at_ms)? {
                        ConditionVerdict::True => at_ms,
                        other => return Ok(other),
                    }
                }
                _ => return Ok(ConditionVerdict::True),
            };

            let waits = until_ms > at_ms;
            if waits {
                at_ms = until_ms;
                then = order.clone().at_version(order.steps.partition_point(|step| step.at_ms <= at_ms) as u64);
                if at_ms > period_ms.end || then.status().is_cancelled() != was_cancelled {
                    break;
                }
            }
            if !waits || step.action == AutomationAction::Wait {
                position += 1;
            }
        }
        Ok(ConditionVerdict::False)
    }
}

impl ReadView {
    /// Whether the condition of an automation is certainly true for a line of a cart.
    ///
    /// # Errors
    /// Storage errors.
    pub fn cart_meets(&self, rules: &ShopRules, source: &str, cart: &CartQuote, now_ms: i64) -> Result<bool> {
        let Some(quote) = &cart.quote else { return Ok(false) };
        Supply::of_view(self, rules, |supply| {
            let judge = Judge::of_purchase(supply, &cart.purchase, now_ms);
            let lines =
                judge.selects(&rules.conditions.get(source), &priced_cart(&quote.priced, quote.address.as_ref()));
            judge.finish().map(|()| lines.contains(&true))
        })
    }

    /// Finds the newest orders with these ids on which an automation would have had an effect.
    ///
    /// # Errors
    /// Storage errors.
    pub fn try_automation(
        &self,
        rules: &ShopRules,
        automation: &Automation,
        ids: Range<u128>,
        now_ms: i64,
    ) -> Result<TrialFindings> {
        let mut rules = rules.clone();
        rules.conditions = Arc::new(rules.conditions.without_expressions().with_automated(automation.conditions()));

        Supply::of_view(self, &rules, |supply| {
            try_orders(self, ids, &|order, findings| {
                let verdict = supply.replay_automation(automation, order, now_ms)?;
                findings.tried += 1;
                findings.failures += usize::from(verdict == ConditionVerdict::Failed);
                let holds_in_doubt = verdict == ConditionVerdict::Failed && automation.holds_at_once();
                Ok(verdict == ConditionVerdict::True || holds_in_doubt)
            })
        })
    }
}
