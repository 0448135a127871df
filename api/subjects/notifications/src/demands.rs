//! Whether the money that a message asks for is still due.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
};
use agora_domain::{Order, OrderStatus, order::PaymentMethod};

pub const NOT_DUE: &str = "the order no longer waits for this payment";

/// Whether the messages of a scene can say what to pay.
pub fn can_demand(scene: Scene) -> bool {
    matches!(scene, Scene::OrderConfirmed | Scene::OrderBankDetails | Scene::OrderReminder)
}

/// Whether a message has no purpose but to ask for a payment that its order no longer waits for.
pub fn is_needless(view: &ReadView, message: &Notification, now_ms: i64) -> ApiResult<bool> {
    let is_reminder = message.scene == Scene::OrderReminder;
    if !is_reminder && message.scene != Scene::OrderBankDetails {
        return Ok(false);
    }
    let Some(order) = message.order_id.map_or(Ok(None), |id| view.order(id))? else { return Ok(true) };
    Ok(if is_reminder { !needs_reminder(&order, now_ms) } else { !awaits_transfer(&order) })
}

/// The balance of a presale is not due until its time begins.
pub fn awaits_transfer(order: &Order) -> bool {
    order.payment_method().is_some_and(PaymentMethod::is_like_transfer)
        && order.status() != OrderStatus::DepositPaid
        && order.amount_due().is_some_and(|due| due.minor > 0)
}

/// A payment in progress postpones the expiry, and its buyer needs no reminder.
fn needs_reminder(order: &Order, now_ms: i64) -> bool {
    let is_paying = order.expires_ms() != order.expire_ms || order.transit_until_ms().is_some();
    order.pay_until_ms().is_some_and(|until_ms| until_ms > now_ms) && !is_paying
}
