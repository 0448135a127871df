//! Turns the events of a log entry into rows. The manual defines the figures (`api/docs/figures.md`).
//!
//! Invariant: the rows of an entry depend only on the log up to that entry. The view can be any later
//! one, and every cache can be empty. The exception is the link between a guest and a customer with one
//! address, which a view no longer has after an erasure or after staff have parted the addresses.
//! A later return of log time changes the times of postdated rows, so the store derives them again.

mod carts;
mod documents;
mod first_sales;
mod later_changes;
mod order_keys;
mod orders;
mod past_orders;
mod past_rows;
mod recent;
mod sale_rows;

use std::collections::BTreeSet;

use agora_actors::{FeedItem, ReadView};
use agora_domain::{
    Change, DocumentEvent,
    buyers::{Cart, Customer, PastOrder},
    document::DocumentBody,
    payments::Payment,
    pricing::Coupon,
};
use agora_storage::Result;

use self::{
    carts::CartStarts,
    first_sales::FirstSales,
    order_keys::CartCheckouts,
    orders::{EntryOrders, OrderRows},
    past_orders::PastOrderRows,
};
use crate::row::FactRow;

/// Contains only caches.
#[derive(Default)]
pub struct FactDeriver {
    carts: CartStarts,
    checkouts: CartCheckouts,
    first_sales: FirstSales,
    past_orders: PastOrderRows,
}

impl FactDeriver {
    /// Appends the rows of all events of one log entry. `rows` must contain that entry.
    ///
    /// # Errors
    /// Storage errors. `out` may then have some rows of the entry.
    pub fn derive(&mut self, entry: &[FeedItem], rows: &ReadView, out: &mut Vec<FactRow>) -> Result<()> {
        let Some(first) = entry.first() else { return Ok(()) };
        self.checkouts.note(entry);
        let mut orders = OrderRows {
            rows,
            index: first.index,
            time_ms: first.time_ms,
            read: EntryOrders::new(),
            checkouts: &mut self.checkouts,
            first_sales: &mut self.first_sales,
        };
        let (mut past_orders, mut changed_guests) = (Vec::new(), BTreeSet::new());
        for item in entry {
            match &item.fact.change {
                Change::Order(id, event) => orders.add_step(*id, item.fact.version, event, out)?,
                Change::Document(id, event) if event.kind() == PastOrder::KIND.number => {
                    past_orders.push((*id, event.as_ref()));
                }
                Change::Document(id, event) => {
                    let DocumentEvent::Written { kind, event_type, body, .. } = event.as_ref() else { continue };
                    let verb = event_type.rsplit('.').next().unwrap_or_default();
                    let row = if *kind == Cart::KIND.number {
                        self.carts.row(*id, item, verb, body, rows)?
                    } else if *kind == Payment::KIND.number {
                        documents::attempt_row(verb, body, &mut orders)?
                    } else if *kind == Coupon::KIND.number {
                        documents::add_coupon_rows(*id, item, verb, body, rows, out)?;
                        None
                    } else if *kind == Customer::KIND.number {
                        let changed = (item.fact.version > 1).then(|| Customer::parse(body).ok()).flatten();
                        changed_guests.extend(changed.filter(Customer::is_guest).map(|guest| guest.account_id));
                        documents::registration_row(item, body)
                    } else {
                        None
                    };
                    out.extend(row);
                }
                Change::Sku(..) | Change::Account(..) | Change::Claim(..) | Change::Quota(..) => {}
            }
        }
        self.past_orders.add(&past_orders, changed_guests, &mut orders, out)
    }
}
