//! Finds what a buyer has missed. Orders and their documents know the log entries that changed them,
//! so the work does not depend on how much else has happened.

use std::collections::BTreeSet;

use agora_actors::{OrderFilter, ReadView, read::PAGE_MAX};
use agora_domain::{
    AccountId, Order,
    aftersales::Aftersale,
    fulfilment::Shipment,
    payments::{Payment, Refund},
};
use agora_storage::Result;

use super::{
    listeners::{LiveTopic, QUEUE_ENTRIES_MAX},
    notices::{LiveNotice, OrderNotice},
};

/// Maximum number of an account's newest orders that are searched.
const ORDERS_MAX: usize = 100;

/// Also returns whether an account has older ones.
fn newest_orders(view: &ReadView, accounts: &[AccountId]) -> Result<(Vec<Order>, bool)> {
    let (mut orders, mut has_more) = (Vec::new(), false);
    for account in accounts {
        let (page, _) = view.orders(OrderFilter { account: Some(*account), status: None }, None, true, ORDERS_MAX)?;
        has_more |= page.more;
        orders.extend(page.items);
    }
    Ok((orders, has_more))
}

/// Returns the notices after the entry `after` with their log indexes, and whether these are all.
pub async fn missed(view: &ReadView, topic: LiveTopic, after: u64) -> Result<(Vec<(u64, LiveNotice)>, bool)> {
    let (orders, mut has_more) = match topic {
        _ if after == view.index() => (Vec::new(), false),
        LiveTopic::Account(account) => newest_orders(view, &[account])?,
        LiveTopic::Accounts(own, guests) => {
            let (mut orders, has_more) = newest_orders(view, &guests.accounts().chain([own]).collect::<Vec<_>>())?;
            orders.retain(|order| order.account == own || guests.has(order.id, order.account));
            (orders, has_more)
        }
        LiveTopic::Order(order) => (view.order(order)?.into_iter().collect(), false),
        LiveTopic::Hints => (Vec::new(), false),
    };
    let mut entries = BTreeSet::new();
    for order in &orders {
        entries.extend(order.steps.iter().map(|step| step.index));
        for page in [
            view.documents::<Payment>(Payment::of_order(order.id), None, PAGE_MAX)?,
            view.documents::<Refund>(Refund::of_order(order.id), None, PAGE_MAX)?,
            view.documents::<Shipment>(Shipment::of_order(order.id), None, PAGE_MAX)?,
            view.documents::<Aftersale>(Aftersale::of_order(order.id), None, PAGE_MAX)?,
        ] {
            has_more |= page.more;
            entries.extend(page.items.iter().map(|document| document.index));
        }
    }
    entries.retain(|index| *index > after);
    if entries.len() > QUEUE_ENTRIES_MAX {
        return Ok((Vec::new(), false));
    }
    let mut notices = Vec::new();
    for index in entries {
        for item in view.feed(index - 1, 1)?.into_iter().filter(|item| item.index == index) {
            let own = OrderNotice::of(&item).filter(|notice| orders.iter().any(|order| order.id == notice.order));
            notices.extend(own.map(|notice| (item.index, LiveNotice::Order(notice))));
        }
        tokio::task::yield_now().await;
    }
    Ok((notices, !has_more))
}
