//! `/cart-reminders` and their sales. Those are found when they are read, so an order causes no work, and
//! a later cancellation or refund counts.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    kinds::CartReminder,
    long_work::WorkTurn,
    request::headers::Reading,
    response::{money::MoneyView, page::PageView, problem::ApiResult, typed::Json},
    shared::buyers::mail_consent::MailConsent,
};
use agora_domain::{Currency, Money, Order, document::ListKey, id::PrefixedId, people::Permission};
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of reminders in the totals.
const COUNTED_MAX: usize = 100_000;

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::get("/api/v2/cart-reminders", Access::Shop, "listCartReminders", list)
            .about("Lists the reminders of 90 days, newest first, each with the order that it recovered.")
            .reads(&["limit", "cursor"]),
        Endpoint::get("/api/v2/cart-reminders/totals", Access::Shop, "getCartReminderTotals", totals)
            .about("Returns the sales that the reminders of 90 days recovered. It counts the latest 100,000."),
        documents::read::<CartReminder>("/api/v2/cart-reminders/{cart_reminder_id}", "getCartReminder")
            .about("Returns the reminder of a cart."),
    ];
    all.map(|endpoint| endpoint.needs(Permission::OrdersRead)).into()
}

#[derive(Serialize, JsonSchema)]
struct ListedCartReminder {
    #[serde(flatten)]
    reminder: DocumentView<CartReminder>,
    /// The first order with its address after its link was used, within seven days of the reminder.
    /// Cancelled and fully refunded orders do not count.
    order_no: Option<String>,
    /// The payments of that order, less its refunds.
    recovered: Option<MoneyView>,
}

#[derive(Default, Serialize, JsonSchema)]
struct CartReminderTotals {
    /// The number of reminders.
    reminders: usize,
    /// The number of those whose link was used.
    restored: usize,
    /// The number of those that led to an order.
    orders: usize,
    /// The payments of these orders less their refunds, for each currency.
    recovered: Vec<MoneyView>,
}

fn recovered_order(view: &ReadView, reminder: &CartReminder) -> ApiResult<Option<Order>> {
    let Some(restored_at) = reminder.restored_at else { return Ok(None) };
    let end_ms = reminder.at.ms() + CartReminder::PERIOD_MS;
    let is_sale = |order: &Order| !order.is_sale_undone() && order.replaces().is_none();

    let orders = MailConsent::of(view, &reminder.email)?.orders_since(view, restored_at.ms())?;
    Ok(orders.into_iter().find(|order| order.created_ms() < end_ms && is_sale(order)))
}

fn kept_money(order: &Order) -> Money {
    Money::new(order.refundable_minor(), order.total.currency)
}

async fn list(call: Call) -> ApiResult<Json<PageView<ListedCartReminder>>> {
    documents::sorted_page_of::<CartReminder, _>(&call, ListKey::ALL, true, |view, document| {
        let reminder: CartReminder = document.read()?;
        let order = recovered_order(view, &reminder)?;
        Ok(Some(ListedCartReminder {
            reminder: DocumentView::with(reminder, document, document.index),
            order_no: order.as_ref().map(|order| order.id.number()),
            recovered: order.map(|order| kept_money(&order).into()),
        }))
    })
    .await
}

async fn totals(call: Call) -> ApiResult<Json<CartReminderTotals>> {
    let view = call.view(Reading::One).await?;
    WorkTurn::wait(&call.api, None).await?.run(move || add_up(&view)).await?
}

fn add_up(view: &ReadView) -> ApiResult<Json<CartReminderTotals>> {
    let mut totals = CartReminderTotals::default();
    let mut sums = BTreeMap::<Currency, i64>::new();
    for id in view.document_ids::<CartReminder>(ListKey::ALL, None, true).take(COUNTED_MAX) {
        let Some(reminder) = view.content::<CartReminder>(id?.uid())? else { continue };
        totals.reminders += 1;
        totals.restored += usize::from(reminder.restored_at.is_some());

        if let Some(order) = recovered_order(view, &reminder)? {
            totals.orders += 1;
            let sum = sums.entry(order.total.currency).or_default();
            *sum = sum.saturating_add(kept_money(&order).minor);
        }
    }

    totals.recovered = sums.into_iter().map(|(currency, minor)| Money::new(minor, currency).into()).collect();
    Ok(Json::new(&totals).read(view))
}
