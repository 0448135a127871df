//! Limits the messages that anybody can cause by ordering with another person's address or number.
//!
//! A stranger must not use up the limit of the real buyer either. So a confirmation beyond it waits
//! while its order is open, and orders that end at once have only a small part of it. SMS cost
//! money, so those to numbers that nobody has proved also have a limit for the whole shop.
//!
//! The leader counts in memory, so an order writes nothing for it, and a new leader begins again.

use std::collections::{HashMap, HashSet};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    kinds::{Notification, Scene},
    parts::Part,
    prometheus::MetricsPage,
    response::problem::ApiResult,
    shared::wechat_apps::sign_in_settings,
    state::ApiState,
};
use agora_domain::{
    Order, OrderId, Uid,
    buyers::Customer,
    calls::CallAttempts,
    country::mobile_number,
    document::DocumentRequest,
    messages::Medium,
    time::{DAY_MS, MINUTE_MS, Timestamp},
};
use parking_lot::Mutex;

use crate::{recipients::customer_of, typed_text::is_committed};

/// Maximum number of unpaid orders about which one recipient gets messages in a period.
const ORDERS_MAX: usize = 10;
/// The limit for an order that has not been open for [`LASTING_MS`].
const FRESH_ORDERS_MAX: usize = 3;
const LASTING_MS: i64 = 10 * MINUTE_MS;
const PERIOD_MS: i64 = 60 * 60 * 1_000;
/// Number of recipients at which a period ends early.
const RECIPIENTS_MAX: usize = 100_000;
/// The scenes that need neither a payment nor a step by staff.
const LIMITED: [Scene; 6] = [
    Scene::OrderConfirmed,
    Scene::OrderBankDetails,
    Scene::OrderReminder,
    Scene::OrderCancelled,
    Scene::OrderLink,
    Scene::AutomationBuyer,
];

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
        let Some(order) = limited_order(view, message)? else { return Ok(true) };
        let id = order.id;
        let is_email = message.medium == Medium::Email;
        if is_email && customer_of(view, message)?.is_some_and(|customer| customer.email_verified) {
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
        let orders_max = if open_ms(&order, now_ms) < LASTING_MS { FRESH_ORDERS_MAX } else { ORDERS_MAX };
        if orders.len() < orders_max && !orders.contains(&id) {
            orders.push(id);
        }
        Ok(orders.contains(&id))
    }
}

/// The SMS about unpaid orders that the whole shop sends to unproven numbers.
#[derive(Default)]
pub(super) struct UnprovenSms(Mutex<SmsPeriod>);

#[derive(Default)]
struct SmsPeriod {
    since_ms: i64,
    admitted: HashSet<Uid>,
    /// Counts since the node started.
    dropped: u64,
}

impl Part for UnprovenSms {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl UnprovenSms {
    /// Whether a message may be sent. It counts once, however often it is tried.
    pub fn admit(
        api: &ApiState,
        view: &ReadView,
        id: Uid,
        message: &Notification,
        recipient: &str,
        now_ms: i64,
    ) -> ApiResult<bool> {
        if message.medium != Medium::Sms {
            return Ok(true);
        }
        let Some(order) = limited_order(view, message)? else { return Ok(true) };
        let settings = sign_in_settings(view)?;
        let number = mobile_number(recipient, &api.shop.rules()?.pricing.set().trade.country);
        let is_proven = number.is_some() && view.proven_phone(order.account)? == number;
        if is_proven || !settings.sms_abuse_limited {
            return Ok(true);
        }

        let admitted_max = settings.sms_per_day as usize;
        let mut period = api.part::<Self>().0.lock();
        if now_ms - period.since_ms >= DAY_MS {
            period.since_ms = now_ms;
            period.admitted.clear();
        }
        if period.admitted.len() < admitted_max {
            period.admitted.insert(id);
        }

        let is_admitted = period.admitted.contains(&id);
        period.dropped += u64::from(!is_admitted);
        Ok(is_admitted)
    }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let dropped = api.part::<UnprovenSms>().0.lock().dropped;
    page.counter("agora_sms_over_limit_total", "SMS about unpaid orders that this node has dropped.", dropped);
}

/// Returns the order of a message that anybody can cause without paying.
fn limited_order(view: &ReadView, message: &Notification) -> ApiResult<Option<Order>> {
    // The link to all orders of a guest has a `detail`. It always works, and has a limit of its own.
    let is_limited = LIMITED.contains(&message.scene) && message.resend_of.is_none() && message.detail.is_none();
    let Some(id) = message.order_id.filter(|_| is_limited) else { return Ok(None) };
    Ok(view.order(id)?.filter(|order| !is_committed(order)))
}

/// Returns the time from the placing of an order to its cancellation, or to now.
fn open_ms(order: &Order, now_ms: i64) -> i64 {
    let cancellation = order.steps.last().filter(|step| step.status.is_cancelled());
    cancellation.map_or(now_ms, |step| step.at_ms) - order.created_ms()
}

/// Returns the requests that replace a message beyond the limit by a later one, if its buyer needs it.
/// The pause doubles each time, until the order is a day old.
pub(super) fn postponement(
    view: &ReadView,
    id: Uid,
    message: &Notification,
    now_ms: i64,
) -> ApiResult<Option<Vec<DocumentRequest>>> {
    let Some(order) = message.order_id.map_or(Ok(None), |id| view.order(id))? else { return Ok(None) };
    let is_confirmation = matches!(message.scene, Scene::OrderConfirmed | Scene::OrderBankDetails);
    let created_ms = view.time_returns()?.id_ms(order.id.0);
    let age_ms = now_ms - created_ms;
    if !is_confirmation || order.status().is_cancelled() || age_ms > DAY_MS {
        return Ok(None);
    }

    let send_ms = now_ms.max(created_ms) + age_ms.max(LASTING_MS);
    let later =
        Notification { send_at: Timestamp::clamped(send_ms), calls: CallAttempts::at(send_ms), ..message.clone() };
    Ok(Some(vec![later.create(), DocumentRequest::remove::<Notification>(id)]))
}
