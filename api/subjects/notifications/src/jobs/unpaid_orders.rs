//! Limits the messages that anybody can cause by ordering with another person's address or number.
//!
//! The leader counts in memory, so an order writes nothing for it, and a new leader begins again.

use std::collections::HashMap;

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    OrderId,
    buyers::Customer,
    messages::{Medium, Notification, Scene},
};
use parking_lot::Mutex;

use crate::recipients::customer_of;

/// Maximum number of unpaid orders about which one recipient gets messages in a period.
const ORDERS_MAX: usize = 10;
const PERIOD_MS: i64 = 60 * 60 * 1_000;
/// Number of recipients at which a period ends early.
const RECIPIENTS_MAX: usize = 100_000;
/// The scenes that need neither a payment nor a step by staff.
const LIMITED: [Scene; 5] =
    [Scene::OrderConfirmed, Scene::OrderBankDetails, Scene::OrderReminder, Scene::OrderCancelled, Scene::OrderLink];

#[derive(Default)]
pub(super) struct AnnouncedOrders(Mutex<AnnouncedPeriod>);

#[derive(Default)]
struct AnnouncedPeriod {
    since_ms: i64,
    orders: HashMap<String, Vec<OrderId>>,
}

impl AnnouncedOrders {
    /// Whether a message may be sent. Its order counts once, however often this is called.
    pub fn admit(&self, view: &ReadView, message: &Notification, recipient: &str, now_ms: i64) -> ApiResult<bool> {
        // The link to all orders of a guest has a `detail`. It always works, and has a limit of its own.
        let is_limited = LIMITED.contains(&message.scene) && message.resend_of.is_none() && message.detail.is_none();
        let Some(id) = message.order_id.filter(|_| is_limited) else { return Ok(true) };
        let is_email = message.medium == Medium::Email;
        if view.order(id)?.and_then(|order| order.received_minor()).is_some_and(|minor| minor > 0)
            || (is_email && customer_of(view, message)?.is_some_and(|customer| customer.email_verified))
        {
            return Ok(true);
        }
        let key = if is_email {
            Customer::mailbox(recipient)
        } else {
            recipient.chars().filter(char::is_ascii_alphanumeric).collect()
        };
        let mut period = self.0.lock();
        if now_ms - period.since_ms >= PERIOD_MS || period.orders.len() >= RECIPIENTS_MAX {
            *period = AnnouncedPeriod { since_ms: now_ms, orders: HashMap::new() };
        }
        let orders = period.orders.entry(key).or_default();
        if orders.len() < ORDERS_MAX && !orders.contains(&id) {
            orders.push(id);
        }
        Ok(orders.contains(&id))
    }
}
