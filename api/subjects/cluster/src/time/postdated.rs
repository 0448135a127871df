//! What a shop has done while its time was ahead, as far as staff must look at it after a return.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Change, Order, OrderId, OrderStatus, Uid, document::DocumentBody, invoices::Invoice, order::Cause, time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const EVENTS_PER_READ: usize = 2_000;
/// Maximum number of reads of the feed.
const READS_MAX: usize = 100;
/// Maximum number of numbers in a list.
const NUMBERS_MAX: usize = 200;

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct TimeReturnPlan {
    /// The shop's time before the return.
    pub from: Timestamp,
    /// The right time.
    pub to: Timestamp,
    /// Orders with a later date. They keep it, and reports count them at `to`.
    pub orders: PostdatedList,
    /// Those of them that are not paid. They expire late, and hold their stock until then.
    pub unpaid_orders: PostdatedList,
    /// Orders from before that have expired, although their buyers still had time to pay.
    pub cancelled_orders: PostdatedList,
    /// Invoices and credit notes with a later date. They keep it, and their numbers.
    pub invoices: PostdatedList,
    /// False if only the first 200,000 events were read, or if some are archived.
    pub is_complete: bool,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct PostdatedList {
    pub count: u64,
    /// The short numbers of the first 200.
    pub numbers: Vec<String>,
}

impl PostdatedList {
    fn add(&mut self, number: &str) {
        self.count += 1;
        if self.numbers.len() < NUMBERS_MAX {
            self.numbers.push(number.to_owned());
        }
    }
}

/// The objects that have events between two log indexes.
#[derive(Default)]
struct ChangedObjects {
    orders: BTreeSet<OrderId>,
    invoices: BTreeSet<Uid>,
    is_complete: bool,
}

impl ChangedObjects {
    fn read(view: &ReadView, mut after: u64, last: u64) -> ApiResult<Self> {
        let mut changed = Self::default();
        for _ in 0..READS_MAX {
            let page = view.feed_page(after, EVENTS_PER_READ)?;
            for item in page.items.iter().take_while(|item| item.index <= last) {
                after = item.index;
                match &item.fact.change {
                    Change::Order(id, _) => _ = changed.orders.insert(*id),
                    Change::Document(id, event) if event.kind() == Invoice::KIND.number && item.fact.version == 1 => {
                        changed.invoices.insert(*id);
                    }
                    _ => {}
                }
            }
            if !page.more || page.items.last().is_some_and(|item| item.index > last) {
                return Ok(Self { is_complete: true, ..changed });
            }
        }
        Ok(changed)
    }
}

fn has_expired_early(order: &Order, right_ms: i64) -> bool {
    let has_expired =
        order.steps.iter().any(|step| (step.status, step.cause) == (OrderStatus::Cancelled, Cause::Expired));
    has_expired && order.status() == OrderStatus::Cancelled && order.expire_ms > right_ms
}

impl TimeReturnPlan {
    /// `last` is the log index up to which the shop was ahead.
    pub(super) fn read(view: &ReadView, from_ms: i64, to_ms: i64, last: u64) -> ApiResult<Self> {
        let before = view.index_at(to_ms - 1)?;
        let archived = view.archived_through()?;
        let changed = ChangedObjects::read(view, before.max(archived), last)?;
        let mut plan = Self {
            from: Timestamp::clamped(from_ms),
            to: Timestamp::clamped(to_ms),
            orders: PostdatedList::default(),
            unpaid_orders: PostdatedList::default(),
            cancelled_orders: PostdatedList::default(),
            invoices: PostdatedList::default(),
            is_complete: changed.is_complete && archived <= before,
        };

        let numbering = view.order_numbering()?;
        for id in changed.orders {
            let Some(order) = view.order(id)? else { continue };
            let number = numbering.number_of(id);
            if order.created_ms() > to_ms {
                plan.orders.add(&number);
                if order.status().awaits_payment() {
                    plan.unpaid_orders.add(&number);
                }
            } else if has_expired_early(&order, to_ms) {
                plan.cancelled_orders.add(&number);
            }
        }
        for id in changed.invoices {
            if let Some(invoice) = view.content::<Invoice>(id)? {
                plan.invoices.add(&invoice.number);
            }
        }
        Ok(plan)
    }
}
