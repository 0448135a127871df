//! Queries for the settings that protect a shop.

use std::sync::Arc;

use agora_domain::{
    Document, Kind, Order, Uid,
    aftersales::{Aftersale, AftersaleSettings},
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    order::OrderRefund,
    payments::{ApprovalRules, Refund, RefundCause, RefundDestination, RefundSettings},
    people::{Actor, Permission, Requester, Staff, StaffStatus},
    shop::{GeneralSettings, ProtectedSettings},
};
use agora_storage::{Error, Result};
use serde_json::Value;

use super::ReadView;
use crate::rules::ShopRules;

/// Maximum number of members of staff among whom a second reviewer is searched.
const STAFF_READS_MAX: usize = 1_000;

impl ReadView {
    /// Whether the shop is set up, so that limits apply which release 0.7 did not have.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_set_up(&self) -> Result<bool> {
        let settings = self.content::<GeneralSettings>(GeneralSettings::KIND.only_id())?;
        Ok(settings.is_some_and(|settings| settings.set_up_at.is_some()))
    }

    pub(crate) fn holds_shortfalls(&self) -> Result<bool> {
        let settings = self.content::<AftersaleSettings>(AftersaleSettings::KIND.only_id())?;
        Ok(settings.is_some_and(|settings| settings.shortfalls_held))
    }

    /// # Errors
    /// Storage errors.
    pub fn approval_rules(&self, rules: &ShopRules, requester: Requester) -> Result<ApprovalRules> {
        let settings = self.content(RefundSettings::KIND.only_id())?.unwrap_or_default();
        let works_alone = requester.is_owner() && !self.has_other_reviewer(requester.actor)?;
        Ok(ApprovalRules { settings, shop_currency: rules.pricing.set().currency, requester, works_alone })
    }

    /// The roles that approve refunds also approve credits and withdrawals.
    fn has_other_reviewer(&self, actor: Actor) -> Result<bool> {
        let can_approve = |staff: Staff| {
            staff.status == StaffStatus::Active
                && !staff.is_invited()
                && staff.granted().has(Permission::RefundsApprove)
        };
        for id in self.document_ids::<Staff>(ListKey::ALL, None, false).take(STAFF_READS_MAX) {
            let id = id?.uid();
            if actor != Actor::Staff(id) && self.content::<Staff>(id)?.is_some_and(can_approve) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the sum of an order's refunds above which they need approval.
    ///
    /// Staff can record money that never came, so they do not refund their own receipts alone. An order
    /// that is not paid counts too, because such a receipt may be in flight.
    ///
    /// # Errors
    /// Storage errors.
    pub fn refund_limit(&self, rules: &ApprovalRules, order: &Order, to: RefundDestination) -> Result<Option<i64>> {
        if rules.needs_second_person()
            && (!order.is_paid() || self.has_recorded_receipt(rules.requester.actor, order)?)
        {
            return Ok(Some(0));
        }
        Ok(rules.refund_limit(order.total.currency, to))
    }

    /// Returns the [`Self::refund_limit`] less the discount of the coupons that a refund gives back.
    ///
    /// # Errors
    /// Storage errors.
    pub fn limit_after_coupons(
        &self,
        rules: &ApprovalRules,
        order: &Order,
        refund: &OrderRefund,
        to: RefundDestination,
    ) -> Result<Option<i64>> {
        let coupons_minor = self.coupons_of_refund_minor(rules, order, refund)?;
        Ok(self.refund_limit(rules, order, to)?.map(|limit| limit - coupons_minor))
    }

    /// Returns the discount of the coupons that a refund gives back, as far as it counts towards limits.
    ///
    /// # Errors
    /// Storage errors.
    pub fn coupons_of_refund_minor(&self, rules: &ApprovalRules, order: &Order, refund: &OrderRefund) -> Result<i64> {
        if !limits_coupons(rules, order) {
            return Ok(0);
        }
        Ok(order.coupon_discount(&self.coupons_returned_by(order, refund)?).minor)
    }

    /// Returns the same for the case `id`.
    ///
    /// # Errors
    /// Storage errors.
    pub fn coupons_of_case_minor(
        &self,
        rules: &ApprovalRules,
        id: Uid,
        case: &Aftersale,
        orders: &[Arc<Order>],
    ) -> Result<i64> {
        let Some(first) = orders.last().filter(|first| limits_coupons(rules, first)) else { return Ok(0) };
        case.first_refund(id, orders).map_or(Ok(0), |refund| self.coupons_of_refund_minor(rules, first, &refund))
    }

    /// Whether the requester has recorded the money that the refund `id` returns, so that another
    /// person must confirm its payouts of cash and transfers.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_own_receipt(&self, rules: &ApprovalRules, id: Uid, refund: &Refund) -> Result<bool> {
        if !rules.needs_second_person() {
            return Ok(false);
        }
        let actor = rules.requester.actor;
        // A surplus is no receipt of the order. Who records it creates its refund.
        if refund.cause == RefundCause::Surplus {
            return Ok(self.creator_of(id)?.is_some_and(|origin| origin.actor == actor));
        }
        self.order(refund.order_id)?.map_or(Ok(false), |order| self.has_recorded_receipt(actor, &order))
    }

    /// Whether an actor has recorded cash or a transfer for an order.
    pub(crate) fn has_recorded_receipt(&self, actor: Actor, order: &Order) -> Result<bool> {
        let by_hand: Vec<u64> =
            order.receipts().filter(|(_, paid)| paid.method.is_manual()).map(|(step, _)| step.index).collect();
        let actors = if by_hand.is_empty() { Vec::new() } else { self.actors_of(order)? };
        Ok(order.steps.iter().zip(actors).any(|(step, by)| by == Some(actor) && by_hand.contains(&step.index)))
    }

    /// Returns the content of a document of settings, with its defaults if it was never changed.
    ///
    /// # Errors
    /// Storage errors, and a content that cannot be parsed.
    pub fn protected_content(&self, settings: &ProtectedSettings) -> Result<Value> {
        let stored: Option<Document> = self.entity(Kind::Document, settings.kind.only_id().0)?;
        let content = stored.map_or_else(|| Ok((settings.initial)()), |stored| serde_json::from_str(&stored.body));
        content.map_err(|error| Error::corrupt(error.to_string()))
    }
}

/// After a shipment, the buyer may keep the goods, so a coupon that comes back counts like money.
fn limits_coupons(rules: &ApprovalRules, order: &Order) -> bool {
    rules.settings.four_eyes && order.was_shipped() && !order.holdings().coupons.is_empty()
}
