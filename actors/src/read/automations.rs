//! The runs of an order's automations, their rewards, and the time at which its parcels count as stuck.

use std::collections::BTreeMap;

use agora_domain::{
    Order, OrderId, OrderStatus, Uid,
    automations::{Automation, AutomationRun, AutomationRunReason, WAIT_MS_MAX},
    fulfilment::{Shipment, TrackingStatus},
    id::PrefixedId,
    pricing::{Coupon, CouponStatus},
    time::DAY_MS,
};
use agora_storage::Result;

use super::ReadView;
use crate::{quote::coupons_in_batch, rules::ShopRules};

impl ReadView {
    pub(crate) fn automation_runs(&self, order: OrderId) -> Result<Vec<(Uid, AutomationRun)>> {
        let mut runs = Vec::new();
        for id in self.document_ids::<AutomationRun>(AutomationRun::of_order(order), None, false) {
            let id = id?.uid();
            runs.extend(self.content::<AutomationRun>(id)?.map(|run| (id, run)));
        }
        Ok(runs)
    }

    /// Returns the coupons that reward an order, each with whether its kept goods earn it.
    pub(crate) fn judged_rewards(&self, rules: &ShopRules, order: &Order) -> Result<BTreeMap<Uid, bool>> {
        let mut verdicts = BTreeMap::new();
        for (_, run) in self.automation_runs(order.id)? {
            let given = run.steps.iter().enumerate().filter_map(|(at, taken)| Some((at, taken.coupon_id?.uid())));
            let given = Vec::from_iter(given);
            let has_taken_over = run.reason == Some(AutomationRunReason::CouponSpent);
            if given.is_empty() && !has_taken_over {
                continue;
            }

            let id = run.automation_id.uid();
            let step = order.steps.get((run.order_version as usize).saturating_sub(1));
            let then = step.map_or(Ok(None), |step| self.known_as_of::<Automation>(id, step.index))?;
            let versions = Vec::from_iter(then.into_iter().chain(self.content::<Automation>(id)?));
            let is_earned = |position: usize| -> Result<bool> {
                let misses = |automation: &Automation| self.misses_reward(rules, automation, position, order);
                Ok(!order.is_sale_undone() && !versions.first().map_or(Ok(false), misses)?)
            };
            for (position, coupon) in given {
                verdicts.insert(coupon, is_earned(position)?);
            }

            // Such a run has stopped before its step, and does not name the spent coupon that it has taken over.
            let steps = versions.iter().filter_map(|one| one.steps.get(run.steps.len())).filter(|_| has_taken_over);
            for batch in steps.filter_map(|step| step.batch_id) {
                for coupon in coupons_in_batch(self, order.account, batch.uid())? {
                    verdicts.entry(coupon).or_insert(is_earned(run.steps.len())?);
                }
            }
        }

        let mut own = BTreeMap::new();
        for (id, is_earned) in verdicts {
            let is_its_reward = self.content::<Coupon>(id)?.is_some_and(|one| one.reward_for == Some(order.id));
            own.extend(is_its_reward.then_some((id, is_earned)));
        }
        Ok(own)
    }

    /// Whether a coupon is the reward for a sale that was undone, or no longer earns it.
    pub(crate) fn is_unearned(&self, coupon: &Coupon) -> Result<bool> {
        let Some(id) = coupon.reward_for else { return Ok(false) };
        Ok(coupon.unearned || self.order(id)?.is_some_and(|order| order.is_sale_undone()))
    }

    /// Returns a stored coupon as revoked if it is unused and unearned. The status is not stored, so a late
    /// payment or a won dispute brings the coupon back.
    ///
    /// # Errors
    /// Storage errors.
    pub fn revoked_if_unearned(&self, coupon: Coupon) -> Result<Coupon> {
        let is_revoked = coupon.status == CouponStatus::Available && self.is_unearned(&coupon)?;
        Ok(if is_revoked { Coupon { status: CouponStatus::Revoked, ..coupon } } else { coupon })
    }

    /// Returns the earliest time at which a parcel can have been without an event for `quiet_ms`, or `None` if
    /// none will. A parcel that nobody tracks is never stuck.
    pub(crate) fn stuck_from_ms(&self, order: &Order, quiet_ms: i64, now_ms: i64) -> Result<Option<i64>> {
        let has_more_parcels = order.status().holds_stock() && now_ms - order.created_ms() < WAIT_MS_MAX;
        if !has_more_parcels && order.status() != OrderStatus::Shipped {
            return Ok(None);
        }

        let mut times = Vec::from_iter(has_more_parcels.then_some(now_ms + quiet_ms.max(DAY_MS)));
        for id in order.parcels().map(|parcel| parcel.shipment).filter(|id| !order.is_parcel_delivered(*id)) {
            // Its first event may still come, and its row may not be applied yet.
            let first_ms = id.time_ms() + quiet_ms;
            if now_ms < first_ms {
                times.push(first_ms);
                continue;
            }

            let Some(Shipment { tracking, packed_with: None, .. }) = self.content(id)? else { continue };
            match tracking.events.iter().rfind(|event| event.at.ms() <= now_ms) {
                Some(last) if matches!(last.status, TrackingStatus::Delivered | TrackingStatus::Returned) => {}
                Some(last) => times.push(last.at.ms() + quiet_ms),
                None => times.extend(tracking.service.is_some().then_some(first_ms)),
            }
        }
        Ok(times.into_iter().min())
    }
}
