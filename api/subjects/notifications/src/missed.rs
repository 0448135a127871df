//! Decides which messages their recipients have missed, and can still use.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Audience, Notification, NotificationStatus, Scene},
    response::problem::ApiResult,
    shared::gift_codes::UNCONFIRMED_ADDRESS,
    state::ApiState,
};
use agora_domain::{Uid, id::PrefixedId};

use crate::demands::is_needless;

/// The result of a message that has waited in vain.
pub const LATE: &str = "it could not be sent within 24 hours";
pub const OUTDATED: &str = "what it is about no longer applies";
pub const INHERITED: &str = "it was created before the shop was restored from a backup";
pub const OVER_SMS_LIMIT: &str = "the shop has sent as many SMS about unpaid orders in a day as sms_per_day allows";
/// Maximum number of messages that are read of one list.
pub const READ_MAX: usize = 200;

pub fn code_of_copy(original: Uid) -> String {
    format!("resend:{original}")
}

/// Returns the reason why the messages of a scene are never sent again.
pub fn prohibition(scene: Scene) -> Option<&'static str> {
    match scene.audience() {
        Audience::Mailbox
            if !scene.is_about_revocation()
                && !matches!(scene, Scene::OrderLink | Scene::PaymentLink | Scene::GiftCardIssued) =>
        {
            Some("the link of this message opens an account: request a new one")
        }
        Audience::Phone => Some("the code of this message opens an account: request a new one"),
        Audience::Mailbox | Audience::Buyer | Audience::Staff => None,
    }
}

/// Whether a message has failed, still applies, and has no copy.
pub fn is_missed(api: &ApiState, view: &ReadView, id: Uid, message: &Notification) -> ApiResult<bool> {
    let has_failed = match message.status {
        NotificationStatus::Failed | NotificationStatus::DeadLetter => true,
        // The request of a dropped `stock.back` waits again by itself.
        NotificationStatus::Dropped => {
            matches!(message.result.as_deref(), Some(LATE | OVER_SMS_LIMIT | UNCONFIRMED_ADDRESS))
                && message.scene != Scene::StockBack
        }
        NotificationStatus::Pending | NotificationStatus::Sent => false,
    };
    if !has_failed || message.scene == Scene::OpsAlert || prohibition(message.scene).is_some() {
        return Ok(false);
    }

    Ok(view.document_by_code::<Notification>(&code_of_copy(id))?.is_none()
        && !is_needless(view, message, api.shop.now_ms())?
        && !is_outdated(view, id, message)?)
}

/// Whether it confirms an order that is cancelled, or a later message replaces it.
pub fn is_outdated(view: &ReadView, id: Uid, message: &Notification) -> ApiResult<bool> {
    let Some(order) = message.order_id else { return Ok(false) };
    let is_confirmation = matches!(message.scene, Scene::OrderConfirmed | Scene::OrderPaid | Scene::OrderNew);
    if is_confirmation && view.order(order)?.is_none_or(|order| order.status().is_cancelled()) {
        return Ok(true);
    }

    for later in view.document_ids::<Notification>(Notification::of_order(order), Some(id.into()), false).take(READ_MAX)
    {
        let Some(later) = view.content::<Notification>(later?.uid())? else { continue };
        // The copies of release 0.8 have no code.
        let is_copy = later.resend_of.is_some_and(|original| original.uid() == id);
        let is_newer = matches!(message.scene, Scene::AftersaleUpdated | Scene::GiftCardIssued)
            && (later.scene, later.medium, &later.about_id) == (message.scene, message.medium, &message.about_id);
        if is_copy || is_newer {
            return Ok(true);
        }
    }
    Ok(false)
}
