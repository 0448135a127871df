//! Finds the first sale of an account, among its oldest orders and its past orders.
//!
//! An import gives past orders to a registered account, and its customer may then order as a guest.
//! So a guest has no first sale if a past order with the same e-mail address precedes it. Only guests
//! are found by their address, because the audit trail does not list a customer's own change of it.

use std::collections::BTreeSet;

use agora_actors::{OrderFilter, ReadView};
use agora_domain::{
    AccountId, Order, OrderId, Uid,
    buyers::{Customer, PastOrder, PastOrderList, PastOrderTerm, Registration},
    document::DocumentBody,
    people::email_key,
};
use agora_storage::Result;

use super::{
    later_changes::LaterChanges,
    order_keys::{continued_order, sale_step},
    past_rows::is_sold,
    recent::RecentMap,
};

/// An account that places more orders than these before it pays one never counts as new.
const UNPAID_ORDERS_MAX: usize = 1_000;
/// Maximum number of past orders of one account that are searched.
const PAST_ORDERS_MAX: usize = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstSale {
    Own(OrderId),
    Past(Uid),
}

/// Sorted by the log index of the payment, then by the order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct OwnSale {
    index: u64,
    order: Uid,
    time_ms: i64,
}

#[derive(Default)]
pub(super) struct FirstSales {
    /// Has only results that no later entry can change.
    own: RecentMap<AccountId, Option<OwnSale>>,
    buyers: RecentMap<AccountId, AccountId>,
    changed_past_orders: LaterChanges<AccountId>,
    changed_by_email: LaterChanges<String>,
    changed_guests: LaterChanges<String>,
}

impl FirstSales {
    /// Whether a paid order is its buyer's first sale after the entry `index`, which has this time.
    pub(super) fn is_first(&mut self, order: &Order, index: u64, time_ms: i64, rows: &ReadView) -> Result<bool> {
        Ok(self.own(order.account, rows)?.is_some_and(|sale| sale.order == order.id.0)
            && self.at(order.account, index, time_ms, rows)? == Some(FirstSale::Own(order.id)))
    }

    /// Returns the first sale after the entry `index`, which is not later than `time_ms`.
    pub(super) fn at(
        &mut self,
        account: AccountId,
        index: u64,
        time_ms: i64,
        rows: &ReadView,
    ) -> Result<Option<FirstSale>> {
        let own = self.own(account, rows)?.filter(|sale| sale.index <= index);
        let changed = self.changed_past_orders.with_key(&account, |order: PastOrder| order.customer_id, index, rows)?;
        let belongs = |order: &PastOrder| order.customer_id == Some(account);
        let past = oldest_sold(PastOrderList::of_customer(account), &changed, belongs, index, time_ms, rows)?;
        if let Some((id, _)) = past.filter(|past| own.is_none_or(|own| precedes(past, own))) {
            return Ok(Some(FirstSale::Past(id)));
        }
        let Some(own) = own else { return Ok(None) };
        let is_known =
            self.buyer(account, index, rows)? != account || self.is_known_guest(account, own, index, time_ms, rows)?;
        Ok((!is_known).then_some(FirstSale::Own(OrderId(own.order))))
    }

    /// Returns the account for which the sales of another count after the entry `index`: the guest or the
    /// verified customer who had its address at its first sale and has bought earlier, or else itself.
    pub(super) fn buyer(&mut self, account: AccountId, index: u64, rows: &ReadView) -> Result<AccountId> {
        let Some(own) = self.own(account, rows)?.filter(|sale| sale.index <= index) else { return Ok(account) };
        if let Some(known) = self.buyers.get(&account) {
            return Ok(*known);
        }

        let customer_then = |id: AccountId| -> Result<Option<Customer>> {
            if rows.has_lost(0..=own.index)? { rows.content(id.0) } else { rows.content_as_of(id.0, own.index) }
        };
        let mut first = (own, account);
        for other in rows.related_accounts(account)? {
            let Some(sale) = self.own(other, rows)? else { continue };
            let Some((earlier, later)) = customer_then(other)?.zip(customer_then(account)?) else { continue };
            // Anybody can register an address, and must not get the sales of its guest.
            let stands_for_address = earlier.is_guest() || earlier.email_verified;
            if stands_for_address && earlier.email == later.email {
                first = first.min((sale, other));
            }
        }
        self.buyers.insert(account, first.1);
        Ok(first.1)
    }

    fn own(&mut self, account: AccountId, rows: &ReadView) -> Result<Option<OwnSale>> {
        if let Some(known) = self.own.get(&account) {
            return Ok(*known);
        }
        let filter = OrderFilter { account: Some(account), status: None };
        let (mut first, mut after, mut seen) = (None::<OwnSale>, None, 0);
        'pages: loop {
            let (page, last) = rows.orders(filter, after, false, 2 + 4 * seen)?;
            for order in &page.items {
                if first.is_some_and(|first| order.id.0.time_ms() > first.time_ms) {
                    break 'pages;
                }
                seen += 1;
                if seen > UNPAID_ORDERS_MAX {
                    first = first.filter(|first| order.steps.first().is_some_and(|step| first.index <= step.index));
                    break 'pages;
                }
                let step = sale_step(order).filter(|_| continued_order(order).is_none());
                let sale = step.map(|step| OwnSale { index: step.index, order: order.id.0, time_ms: step.at_ms });
                first = first.into_iter().chain(sale).min();
            }
            if !page.more {
                break;
            }
            after = last;
        }
        if first.is_some() || seen > UNPAID_ORDERS_MAX {
            self.own.insert(account, first);
        }
        Ok(first)
    }

    /// Whether a guest's address is that of a paid past order before `own`, after the entry `index`.
    fn is_known_guest(
        &mut self,
        account: AccountId,
        own: OwnSale,
        index: u64,
        time_ms: i64,
        rows: &ReadView,
    ) -> Result<bool> {
        let Some(email) = rows.content_as_of::<Customer>(account.0, index)?.and_then(guest_email) else {
            return Ok(false);
        };
        let Some(term) = PastOrderTerm::email(&email) else { return Ok(false) };
        let list = PastOrderList::with_term(&term);
        let changed = self.changed_by_email.with_key(&email, |order: PastOrder| past_email(&order), index, rows)?;
        let belongs =
            |order: &PastOrder| past_email(order).as_ref() == Some(&email) && list.contains(&order.list_keys());
        Ok(oldest_sold(list, &changed, belongs, index, time_ms, rows)?.is_some_and(|past| precedes(&past, own)))
    }

    /// Returns at least the guest who had the address of a past order after the entry `index`.
    pub(super) fn guests_of(&mut self, order: &PastOrder, index: u64, rows: &ReadView) -> Result<Vec<AccountId>> {
        let Some(email) = past_email(order) else { return Ok(Vec::new()) };
        let mut ids = self.changed_guests.with_key(&email, guest_email, index, rows)?;
        ids.extend(rows.document_by_code::<Customer>(&Registration::Guest.code(&email))?.map(|document| document.id));
        Ok(ids.into_iter().map(AccountId).collect())
    }
}

fn guest_email(customer: Customer) -> Option<String> {
    if customer.is_guest() && !customer.is_adopted() { customer.email } else { None }
}

fn past_email(order: &PastOrder) -> Option<String> {
    (!order.email.is_empty()).then(|| email_key(&order.email))
}

/// A date in the future counts as that of the import, so no later sale can precede it.
fn precedes((id, order): &(Uid, PastOrder), own: OwnSale) -> bool {
    order.placed_at.ms().min(id.time_ms()) <= own.time_ms
}

/// Returns the oldest paid one of the past orders that belonged in a list after the entry `index`.
/// `changed` has those that have left it or changed since.
fn oldest_sold(
    list: PastOrderList,
    changed: &BTreeSet<Uid>,
    belongs: impl Fn(&PastOrder) -> bool,
    index: u64,
    time_ms: i64,
    rows: &ReadView,
) -> Result<Option<(Uid, PastOrder)>> {
    let sold = |id: Uid| -> Result<Option<(Uid, PastOrder)>> {
        let order = if id.time_ms() > time_ms { None } else { rows.content_as_of::<PastOrder>(id, index)? };
        Ok(order.filter(|order| belongs(order) && is_sold(order)).map(|order| (id, order)))
    };
    let (from, to) = list.keys_after(None);
    let listed: Vec<Uid> =
        rows.document_ids_between::<PastOrder>(from, to).take(PAST_ORDERS_MAX).collect::<Result<_>>()?;
    // The list begins with the newest order.
    let mut unchanged = listed.into_iter().rev().filter(|id| !changed.contains(id));
    let mut found: Vec<_> = unchanged.find_map(|id| sold(id).transpose()).transpose()?.into_iter().collect();
    for id in changed {
        found.extend(sold(*id)?);
    }
    Ok(found.into_iter().max_by_key(|(id, order)| (PastOrderList::position(&order.list_keys()), *id)))
}
