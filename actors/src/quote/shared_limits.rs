//! The limits per customer that the guest and the registered customer with one e-mail address share. In a
//! shop that is set up, so do the accounts with one [`Customer::mailbox`].
//!
//! Each account has its own quotas, and the orders of the others are added when a purchase is priced. An
//! unpaid order counts until it ends, that of an unproven account for an hour at most. Orders of these
//! accounts take turns, so that none is priced without one that is in flight.

use std::cell::Cell;

use agora_domain::{
    AccountId, Order, OrderId, OrderStatus, Uid,
    buyers::{Customer, PastOrder, PastOrderList, Registration},
    pricing::CouponStatus,
    quota::{QuotaKey, QuotaUse},
    shop::SHORT_HOLD_MS,
};
use agora_storage::Result;

use super::{buyer::coupons_in_batch, supply::Supply};
use crate::read::{OrderFilter, OtherAccount};

/// Maximum number of orders of another account that are added up. If it has more, its whole quota counts,
/// except an unproven one's unpaid orders that are closed, or unshipped and older than [`SHORT_HOLD_MS`].
const SHARED_ORDERS_MAX: usize = 100;

impl Supply<'_> {
    /// Returns the used amount of a quota. That of a customer includes those of the other accounts.
    pub(crate) fn used_with_shared(&self, quota: QuotaKey) -> Result<u64> {
        let shared = match quota {
            // The claims of a batch are not shared, only their uses: see `coupons_shared`.
            QuotaKey::CustomerUses(rule, buyer) if !self.rules.pricing.set().batches.contains_key(&rule) => {
                self.used_by_others(buyer, |other| QuotaKey::CustomerUses(rule, other))?
            }
            QuotaKey::Purchased(sku, buyer) => self.used_by_others(buyer, |other| QuotaKey::Purchased(sku, other))?,
            _ => 0,
        };
        Ok(self.used(quota)?.saturating_add(shared))
    }

    /// See [`agora_domain::pricing::Availability::coupons_shared`].
    pub(crate) fn coupons_shared(&self, buyer: AccountId, batch: Uid) -> Result<u64> {
        let has_claimed = |other| coupons_in_batch(self.view, other, batch).map(|coupons| !coupons.is_empty());
        let others = self.sharing_accounts(buyer, has_claimed)?;
        let mut used = 0_u64;
        for other in &others {
            for id in coupons_in_batch(self.view, other.id, batch)? {
                let number = self.coupon(id)?.and_then(|coupon| coupon.order_no);
                let Some(order) = number.and_then(|number| OrderId::parse_number_or_id(&number).ok()) else { continue };
                // An earlier order of the same transaction has no row yet.
                used += u64::from(self.view.order(order)?.is_none_or(|order| self.counts_for_both(other, &order)));
            }
        }
        if used > 0 {
            for id in coupons_in_batch(self.view, buyer, batch)? {
                let status = self.coupon(id)?.map(|coupon| coupon.status);
                used += u64::from(matches!(status, Some(CouponStatus::Locked | CouponStatus::Redeemed)));
            }
        }
        Ok(used)
    }

    /// Returns the use of a counter that is refused once an account of the mailbox has placed another order
    /// with a turn. A buyer also needs one without other accounts, if one can begin with its checkout.
    pub(crate) fn shared_turn(&self, buyer: AccountId) -> Result<Option<QuotaUse>> {
        let Some((own, email)) = self.email_of(buyer)? else {
            return Ok(None);
        };
        if own == Registration::Guest && !self.view.is_set_up()? && self.view.counterpart(own, &email)?.is_none() {
            return Ok(None);
        }
        let quota = QuotaKey::SharedOrders(Customer::mailbox_id(&email));
        Ok(Some(QuotaUse { quota, amount: 1, limit: self.used(quota)? + 1 }))
    }

    /// Returns a turn for any buyer, so that only one of two simultaneous orders is the first.
    pub(super) fn first_order_turn(&self, buyer: AccountId) -> Result<QuotaUse> {
        let quota = QuotaKey::SharedOrders(self.email_of(buyer)?.map_or(buyer.0, |own| Customer::mailbox_id(&own.1)));
        Ok(QuotaUse { quota, amount: 1, limit: self.used(quota)? + 1 })
    }

    /// Whether a customer has an order that counts and is older than `placed`, or an imported one. Other accounts
    /// count only for a verified address, because the price would tell a stranger that they have ordered.
    pub(super) fn has_ordered(&self, customer: &Customer, placed: Option<OrderId>) -> Result<bool> {
        let buyer = customer.account_id;
        let has_order = |id, is_unproven| self.has_order(&OtherAccount { id, is_unproven }, placed);
        let has_own = self.own.buyers.contains(&buyer) || has_order(buyer, false)?;
        if has_own || !customer.email_verified {
            return Ok(has_own);
        }

        for other in self.sharing_accounts(buyer, |other| has_order(other, true))? {
            if self.has_order(&other, placed)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn has_order(&self, account: &OtherAccount, placed: Option<OrderId>) -> Result<bool> {
        let is_earlier = |order: &Order| placed.is_none_or(|placed| order.id < placed);
        let seen = Cell::new(0_usize);
        let decides = |order: &Order| {
            !is_earlier(order)
                || self.counts_for_both(account, order)
                || seen.replace(seen.get() + 1) == SHARED_ORDERS_MAX
        };
        let filter = OrderFilter { account: Some(account.id), status: None };
        if self.view.orders_where(filter, None, false, 1, &decides)?.0.items.iter().any(is_earlier) {
            return Ok(true);
        }

        let (from, to) = PastOrderList::of_customer(account.id).keys_after(None);
        Ok(self.view.document_ids_between::<PastOrder>(from, to).next().transpose()?.is_some())
    }

    fn email_of(&self, buyer: AccountId) -> Result<Option<(Registration, String)>> {
        if let Some(email) = &self.own.new_guest_email {
            return Ok(Some((Registration::Guest, email.clone())));
        }
        Ok(self.view.content::<Customer>(buyer.0)?.and_then(|customer| customer.registration.zip(customer.email)))
    }

    fn sharing_accounts(
        &self,
        buyer: AccountId,
        has_used: impl Fn(AccountId) -> Result<bool>,
    ) -> Result<Vec<OtherAccount>> {
        let Some((own, email)) = self.email_of(buyer)? else { return Ok(Vec::new()) };
        self.view.sharing_accounts(buyer, own, &email, has_used)
    }

    fn used_by_others(&self, buyer: AccountId, quota_of: impl Fn(AccountId) -> QuotaKey) -> Result<u64> {
        let others = self.sharing_accounts(buyer, |other| Ok(self.view.quota_used(quota_of(other))? > 0))?;
        others.iter().map(|other| self.used_by_other(other, quota_of(other.id))).sum()
    }

    fn used_by_other(&self, other: &OtherAccount, quota: QuotaKey) -> Result<u64> {
        let used = self.view.quota_used(quota)?;
        if used == 0 {
            return Ok(0);
        }
        let filter = OrderFilter { account: Some(other.id), status: None };
        let (orders, _) = self.view.orders(filter, None, true, SHARED_ORDERS_MAX)?;
        let amount_of = |order: &Order| order.use_of(quota).map_or(0, |(_, amount)| amount);
        if !orders.more {
            let sum: u64 = orders.items.iter().filter(|order| self.counts_for_both(other, order)).map(amount_of).sum();
            // Units that were refunded before the first shipment have left the purchase limit.
            return Ok(if matches!(quota, QuotaKey::Purchased(..)) { sum.min(used) } else { sum });
        }
        if !other.is_unproven {
            return Ok(used);
        }
        // An order that was cancelled unpaid has released its use already.
        let is_given_up = |order: &Order| {
            !order.status().is_cancelled() && amount_of(order) > 0 && !self.counts_for_both(other, order)
        };
        let (given_up, _) = self.view.orders_where(filter, None, true, SHARED_ORDERS_MAX, &is_given_up)?;
        Ok(used.saturating_sub(given_up.items.iter().map(amount_of).sum()))
    }

    /// Whether an order of another account counts against the buyer.
    fn counts_for_both(&self, other: &OtherAccount, order: &Order) -> bool {
        // Anybody can enter an address as a guest or with a tag, so such an unpaid order must not count for long.
        let oldest_ms = self.view.state().log_time_ms.saturating_sub_unsigned(SHORT_HOLD_MS);
        let is_given_up = other.is_unproven
            && order.received_minor().is_none()
            && (order.status() == OrderStatus::Closed || (!order.was_shipped() && order.created_ms() < oldest_ms));
        // After a chargeback, the buyer has the goods still.
        let is_undone = order.status().is_cancelled() && (!order.was_shipped() || order.reversals().is_empty());
        !(is_undone || order.is_reduced_to_nothing() || is_given_up)
    }
}
