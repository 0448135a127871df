//! The notifications of one occasion: one for each channel that carries it, and each recipient there.

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    kinds::{MessageRecipient, Notification, NotificationChannel, NotificationStatus, OpsProblem, Scene},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Uid, buyers::Customer, calls::CallAttempts, document::DocumentId, messages::Medium, shop::ShopLanguage,
};

use crate::{
    automations::{is_declined_offer, is_unwanted_request},
    recipients::{address_of, is_robot},
    templates::can_render,
};

/// The table of alerts has a rule for each of these, which sends to the channels.
const ONLY_IN_INBOX: [OpsProblem; 6] = [
    OpsProblem::DeadLetter,
    OpsProblem::BooksDiffer,
    OpsProblem::CertificateFailing,
    OpsProblem::ReportExportFailing,
    OpsProblem::SalesDropped,
    OpsProblem::SinkFailing,
];

pub(super) struct Occasion {
    /// The message as an inbox would have it.
    pub message: Notification,
    /// A scene of the same event that says all that this one does.
    pub yields_to: Option<Scene>,
}

/// With `holds_mail`, a buyer's e-mail is also created without a channel, and waits for the next one.
/// The messages of a paused channel are [`Notification::HELD`].
pub(super) fn deliveries(
    api: &ApiState,
    view: &ReadView,
    active: &[(Uid, NotificationChannel)],
    holds_mail: bool,
    item: &FeedItem,
    Occasion { message, yields_to }: &Occasion,
) -> ApiResult<Vec<Notification>> {
    let mut all = Vec::new();
    let returns = view.time_returns()?;
    let existing = || active.iter().filter(|(id, _)| returns.id_ms(*id) <= item.time_ms);
    if (holds_mail || existing().next().is_some()) && yields_to.is_none() && has_inbox(view, message)? {
        all.push(message.clone());
    }
    if message.problem.is_some_and(|problem| ONLY_IN_INBOX.contains(&problem)) {
        return Ok(all);
    }
    let pending_in = |medium, channel_id| Notification {
        medium,
        status: NotificationStatus::Pending,
        channel_id,
        calls: CallAttempts::at(message.send_at.ms()),
        ..message.clone()
    };
    let is_to_staff = message.customer_id.is_none() && message.address.is_none();
    let lacks_channel = holds_mail && existing().all(|(_, channel)| channel.medium != Medium::Email);
    if lacks_channel && yields_to.is_none() && !is_to_staff {
        let held = pending_in(Medium::Email, None);
        if is_reachable(api, view, &held)? {
            all.push(held);
        }
    }
    for (id, channel) in existing() {
        if !channel.carries(message.scene) || yields_to.is_some_and(|scene| channel.carries(scene)) {
            continue;
        }
        let mut pending = pending_in(channel.medium, Some(DocumentId::<NotificationChannel>::from(*id).to_string()));
        let is_paused = channel.lineage != message.lineage;
        if is_paused {
            pending.calls = CallAttempts::default();
        }

        if is_robot(channel.medium) {
            all.push(pending);
        } else if is_to_staff {
            let to = |address: &String| Notification { address: Some(address.clone()), ..pending.clone() };
            all.extend(channel.staff_recipients.iter().map(to));
        } else if is_reachable(api, view, &pending)? {
            all.push(pending);
        }
    }
    Ok(all)
}

/// A guest's inbox is read by the customer who verifies the address, also later. A planned reminder,
/// which is about no version of its order, would be there before its time. A link to pay is only an e-mail.
fn has_inbox(view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let has_own_page = matches!(message.scene, Scene::GiftCardIssued | Scene::OpsStatus);
    if message.scene.is_about_revocation() || message.scene.is_only_mailed() || has_own_page {
        return Ok(false);
    }
    let Some(account) = message.customer_id else { return Ok(true) };
    let registration = view.content::<Customer>(account.0)?.and_then(|customer| customer.registration);
    let is_planned_reminder = message.scene == Scene::OrderReminder && message.order_version.is_none();
    Ok(registration.is_some() && !is_planned_reminder && message.scene != Scene::PaymentLink)
}

fn is_reachable(api: &ApiState, view: &ReadView, message: &Notification) -> ApiResult<bool> {
    if let (Medium::Wechat | Medium::Alipay, Some(account)) = (message.medium, message.customer_id) {
        let recipient = view.content::<MessageRecipient>(MessageRecipient::id_of(account.0))?;
        // A template of any language serves all that have none.
        return Ok(recipient.is_some_and(|recipient| !recipient.consents_in(message.medium).is_empty())
            && address_of(view, message)?.is_some()
            && can_render(api, view, message.scene, message.medium, ShopLanguage::default())?);
    }
    Ok(address_of(view, message)?.is_some()
        && !is_declined_offer(view, message)?
        && !is_unwanted_request(view, message)?)
}
