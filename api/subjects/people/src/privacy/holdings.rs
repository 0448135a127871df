//! The orders and documents of a customer, as far as lists lead to them.

use agora_actors::{OrderFilter, ReadView, read::PAGE_MAX};
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{
    AccountId, OrderId, Uid,
    document::{CodedRefusal, DocumentBody, ListKey},
    id::PrefixedId,
    time::Timestamp,
};

/// Maximum number of orders of an account, and of documents in a list. An account with more stands
/// for a till or a marketplace, and not for a person.
pub const ITEMS_MAX: usize = 100_000;

/// An account with the time of its last order that is the customer's; `None` if all of it is.
pub type OwnAccount = (AccountId, Option<Timestamp>);

pub fn orders_of(view: &ReadView, (account, last_order_at): OwnAccount) -> ApiResult<Vec<OrderId>> {
    let (filter, mut ids) = (OrderFilter { account: Some(account), status: None }, Vec::new());
    while ids.len() < ITEMS_MAX {
        let (page, _) = view.orders(filter, ids.last().copied(), false, PAGE_MAX)?;
        ids.extend(page.items.iter().map(|order| order.id));
        if !page.more {
            ids.retain(|id| last_order_at.is_none_or(|last| id.0.time_ms() <= last.ms()));
            return Ok(ids);
        }
    }
    Err(Box::new(Problem::from(&CodedRefusal::limit("the orders of one person", ITEMS_MAX))))
}

/// Returns the newest first.
pub fn ids_in<T: DocumentBody>(view: &ReadView, key: ListKey) -> ApiResult<Vec<Uid>> {
    view.document_ids::<T>(key, None, true).take(ITEMS_MAX).map(|id| Ok(id?.uid())).collect()
}
