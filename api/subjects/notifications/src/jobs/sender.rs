//! The lane of each medium: renders a notification that is due, sends it, and records the result.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

use agora_actors::{
    BoxFuture, ReadView,
    external::{CallCause, CallFailure, CallRefusal, CallResult, Connector, LaneConfig},
};
use agora_api_base::{
    kinds::{MessageRecipient, Notification, NotificationAction, NotificationChannel, RecipientAction, Scene},
    response::problem::{ApiResult, Code, Problem},
    shared::{gift_codes::UNCONFIRMED_ADDRESS, settings::settings_in},
    state::ApiState,
};
use agora_connectors::{MessageClient, OutgoingMessage, SendFailure, SendReason};
use agora_domain::{
    Command, Document, Uid,
    calls::FAILURES_MAX,
    document::{DocumentId, DocumentRequest, GUARDS_LEVEL},
    id::PrefixedId,
    messages::{Medium, MessageFault},
    shop::ShopLanguage,
};

use super::{
    occasions::OVERDUE_MS,
    unpaid_orders::{AnnouncedOrders, UnprovenSms, postponement},
};
use crate::{
    channels::{self, SEND_TIMEOUT, TURN_TIMEOUT},
    demands::{NOT_DUE, can_demand, is_needless},
    facts::facts,
    gift_cards,
    invoices::attachments,
    missed::{INHERITED, LATE, OUTDATED, OVER_SMS_LIMIT},
    newsletter,
    recipients::{address_of, channel_of, is_robot, language_of},
    restock, templates,
};

const LANES: [(Medium, &str); 7] = [
    (Medium::Email, "email"),
    (Medium::Sms, "sms"),
    (Medium::Wechat, "wechat_messages"),
    (Medium::Alipay, "alipay_messages"),
    (Medium::Dingtalk, "dingtalk"),
    (Medium::Wecom, "wecom"),
    (Medium::Slack, "slack"),
];
/// Maximum number of simultaneous calls of a lane. That of robots makes one at a time, because a call
/// also takes along the other alerts that wait.
const CALLS_MAX: usize = 8;
/// See [`Connector::uncommitted_max`]. Only the lane of ordinary e-mails has any: a repeated SMS costs
/// money, and `WeChat` and robots plan a message from the results of earlier ones.
const UNCOMMITTED_MAILS_MAX: usize = 56;
/// Maximum number of simultaneous calls of [`Notification::ACCOUNT_LANE`].
const ACCOUNT_CALLS_MAX: usize = 2;
/// Maximum number of alerts in one message of a robot.
const COMBINED_MAX: usize = 20;
/// Maximum size of combined alerts, in bytes. It fits into the shortest message of all robots.
const COMBINED_BYTES_MAX: usize = 1_800;
/// Age up to which a message with a final refusal is repeated while its service refuses all, in
/// milliseconds. Providers suspend a sender that keeps trying unknown recipients.
const FINAL_WAIT_MS: i64 = 2 * 60 * 60 * 1_000;
/// Period in which a robot accepts a limited number of messages, in milliseconds.
const ROBOT_LIMIT_MS: i64 = 60 * 1_000;
const NO_ROBOT: &str = "messages wait, because their robot accepts none: the log of messages has its error";
const NO_CHANNEL: &str = "messages wait, because their medium has no active channel";

pub(super) fn start(api: &ApiState) {
    let unpaid = Arc::new(AnnouncedOrders::default());
    let mailed_ms = Arc::new(AtomicI64::new(0));
    let start_lane = |number, name, calls_max, accepted_ms| {
        let config =
            LaneConfig { number, name, calls_max, timeout: TURN_TIMEOUT + SEND_TIMEOUT + Duration::from_secs(5) };
        let uncommitted_max = if Medium::Email.lane() == Some(number) { UNCOMMITTED_MAILS_MAX } else { 0 };
        let sender = MessageSender { api: api.clone(), unpaid: Arc::clone(&unpaid), accepted_ms, uncommitted_max };
        api.shop.start_lane(config, sender);
    };
    start_lane(Notification::ACCOUNT_LANE, "account_email", ACCOUNT_CALLS_MAX, Arc::clone(&mailed_ms));
    for (medium, name) in LANES {
        let Some(number) = medium.lane() else { continue };
        let accepted_ms = if medium == Medium::Email { Arc::clone(&mailed_ms) } else { Arc::default() };
        start_lane(number, name, if is_robot(medium) { 1 } else { CALLS_MAX }, accepted_ms);
    }
}

struct MessageSender {
    api: ApiState,
    unpaid: Arc<AnnouncedOrders>,
    /// Time of the last message that the service has accepted. Both lanes of e-mail share it.
    accepted_ms: Arc<AtomicI64>,
    uncommitted_max: usize,
}

/// A message that is ready, and the requests that record it besides its own result.
struct ReadyMessage {
    channel_id: String,
    channel: NotificationChannel,
    language: ShopLanguage,
    outgoing: OutgoingMessage,
    /// Further alerts that it contains.
    combined: Vec<Uid>,
    used_consent: Option<DocumentRequest>,
    released_card: Option<DocumentRequest>,
    /// The code for signing in that it contains, or an empty text.
    code: String,
}

enum SendPlan {
    Send(Box<ReadyMessage>),
    Skip(DocumentRequest),
    AwaitChannel,
    /// Ends the message, and provides for a later one.
    Postpone(Vec<DocumentRequest>),
}

impl MessageSender {
    fn plan(&self, view: &ReadView, id: Uid, message: &Notification, now_ms: i64) -> ApiResult<SendPlan> {
        let dropped = |fault, reason: &str| Ok(SendPlan::Skip(dropping(&self.api, id, fault, reason)));
        if is_needless(view, message, now_ms)? {
            if message.scene != Scene::OrderReminder || message.resend_of.is_some() {
                return dropped(Some(MessageFault::Outdated), NOT_DUE);
            }
            // Most orders are paid in time, and their reminders would fill the log.
            return Ok(SendPlan::Skip(DocumentRequest::remove::<Notification>(id)));
        }
        let is_inherited = self.api.lineage().is_none_or(|lineage| !message.is_of_lineage(lineage));
        // The buyer may have paid in the lost history.
        if is_inherited && (can_demand(message.scene) || !is_planned_after_restore(view, message)?) {
            return dropped(Some(MessageFault::CreatedBeforeRestore), INHERITED);
        }
        let is_restock = message.scene == Scene::StockBack;
        let dropped = |fault, reason: &str| -> ApiResult<SendPlan> {
            let Some(reopening) = (if is_restock { restock::mail::reopening(view, message)? } else { None }) else {
                return dropped(fault, reason);
            };
            Ok(SendPlan::Postpone(vec![dropping(&self.api, id, fault, reason), reopening]))
        };
        if is_restock && let Some(reason) = restock::mail::obstacle(&self.api, view, message)? {
            return dropped(None, reason);
        }
        if message.is_late(now_ms) {
            return dropped(Some(MessageFault::Late), LATE);
        }
        let Some((channel_id, channel)) = channel_of(&self.api, view, message)? else {
            let has_channel = channels::active(&self.api, view)?.iter().any(|(_, one)| one.medium == message.medium);
            if has_channel || is_robot(message.medium) {
                return dropped(Some(MessageFault::NoChannel), "no active channel carries it");
            }
            return Ok(SendPlan::AwaitChannel);
        };
        let recipient = address_of(view, message)?.unwrap_or_default();
        if recipient.is_empty() && !is_robot(message.medium) {
            return dropped(Some(MessageFault::NoAddress), "the recipient has no address");
        }
        if gift_cards::is_withheld(view, message)? {
            let ended = dropping(&self.api, id, Some(MessageFault::AddressUnconfirmed), UNCONFIRMED_ADDRESS);
            return Ok(SendPlan::Postpone([ended].into_iter().chain(gift_cards::mark(view, message, true)?).collect()));
        }
        let is_advertising = message.scene.is_advertising() && message.medium == Medium::Email;
        if is_advertising && newsletter::has_declined(view, &recipient)? {
            return dropped(None, "its recipient has declined offers");
        }
        if !self.unpaid.admit(view, message, &recipient, now_ms)? {
            if let Some(requests) = postponement(view, id, message, now_ms)? {
                return Ok(SendPlan::Postpone(requests));
            }
            return dropped(None, "its recipient has had messages about too many unpaid orders in this hour");
        }
        let language = language_of(&self.api, view, message)?;
        if !templates::can_render(&self.api, view, message.scene, message.medium, language)? {
            return dropped(Some(MessageFault::NoTemplate), "its scene has no template for this medium");
        }
        let Some(mut variables) = facts(&self.api, view, message, language)? else {
            return dropped(Some(MessageFault::Outdated), OUTDATED);
        };
        if !UnprovenSms::admit(&self.api, view, id, message, &recipient, now_ms)? {
            return dropped(None, OVER_SMS_LIMIT);
        }
        variables.stop_link = is_restock.then(|| restock::mail::stop_link(&self.api, &recipient, language));
        let mut unsubscribe_url = None;
        if is_advertising {
            let link = newsletter::unsubscribe::StopLink::new(&self.api, &recipient, message.customer_id);
            variables.stop_link = Some(link.page(language));
            unsubscribe_url = settings_in(view, &self.api.shop)?.public_url.map(|origin| link.url(&origin));
        }
        let rendered = templates::render(&self.api, view, message.scene, message.medium, language, &variables)?;
        let mut outgoing = rendered.to(recipient, DocumentId::<Notification>::from(id).to_string());
        outgoing.unsubscribe_url = unsubscribe_url;
        if is_restock {
            outgoing.unsubscribe_url = restock::unsubscribe::url(&self.api, view, &outgoing.recipient)?;
        }
        let mut used_consent = None;
        if let (Medium::Wechat | Medium::Alipay, Some(account)) = (message.medium, message.customer_id) {
            let recipient = MessageRecipient::id_of(account.0);
            let stored = view.content::<MessageRecipient>(recipient)?.unwrap_or_default();
            let consents = stored.consents_in(message.medium);
            let Some(template_id) = outgoing.template_id.clone().filter(|id| consents.contains_key(id)) else {
                return dropped(
                    Some(MessageFault::NoConsent),
                    "the customer has not agreed to a message of this template",
                );
            };

            let used = match message.medium {
                Medium::Alipay => RecipientAction::UseAlipayConsent { template_id },
                _ => RecipientAction::UseConsent { template_id },
            };
            used_consent = Some(DocumentRequest::perform::<MessageRecipient>(recipient, &used));
        }
        let released_card = gift_cards::mark(view, message, false)?;
        let (combined, code) = (Vec::new(), variables.code);
        let ready =
            ReadyMessage { channel_id, channel, language, outgoing, combined, used_consent, released_card, code };
        Ok(SendPlan::Send(Box::new(ready)))
    }

    /// Plans a message. That of a robot gets the other waiting alerts, because robots accept few messages.
    fn prepare(&self, id: Uid, message: &Notification, now_ms: i64) -> ApiResult<SendPlan> {
        let view = self.api.shop.read_local()?;
        let mut plan = self.plan(&view, id, message, now_ms)?;
        if let SendPlan::Send(ready) = &mut plan
            && is_robot(message.medium)
        {
            let waiting = view.document_ids::<Notification>(Notification::waiting_in(&ready.channel_id), None, false);
            for other in waiting.take(COMBINED_MAX) {
                let other = other?.uid();
                let Some(alert) = view.content::<Notification>(other)?.filter(|_| other != id) else { continue };
                // An alert that cannot be sent gets its result when it is due itself.
                let Ok(SendPlan::Send(next)) = self.plan(&view, other, &alert, now_ms) else { continue };
                let text = format!("\n\n{}\n{}", next.outgoing.subject, next.outgoing.text);
                if ready.outgoing.text.len() + text.len() > COMBINED_BYTES_MAX {
                    break;
                }
                ready.outgoing.text.push_str(&text);
                ready.combined.push(other);
            }
        }
        Ok(plan)
    }

    async fn send(&self, document: &Document, now_ms: i64) -> Result<CallResult, CallFailure> {
        let message: Notification = document.read().map_err(CallFailure::single)?;
        let plan = self.prepare(document.id, &message, now_ms);
        let mut ready = match plan.map_err(|problem| unprepared(&problem))? {
            SendPlan::Skip(request) => return Ok(CallResult::Skipped(Command::Document(request))),
            SendPlan::AwaitChannel => return Err(waiting(NO_CHANNEL)),
            SendPlan::Postpone(requests) => return Ok(CallResult::Skipped(Command::Documents(requests))),
            SendPlan::Send(ready) => *ready,
        };
        let refused_for_good = |reason: SendReason| {
            let fault = storable(&self.api, reason.fault);
            Command::Document(NotificationAction::Refused { reason: reason.text, fault }.on(document.id))
        };
        if let Err(failure) = MessageClient::check_message(ready.channel.service, &ready.outgoing) {
            return Ok(CallResult::Skipped(refused_for_good(failure.reason().clone())));
        }

        let files = attachments(&self.api, &message).await;
        ready.outgoing.attachments = files.map_err(|problem| CallFailure::single(problem.detail))?;

        let party =
            if is_robot(message.medium) { document.id } else { Uid::hash_of(ready.outgoing.recipient.as_bytes()) };
        let refusal = |reason: SendReason, command, can_wait| {
            let cause = reason.fault.map(CallCause::Message);
            CallResult::Refused(CallRefusal { reason: reason.text, cause, party, command, can_wait })
        };
        let result = channels::send(&self.api, &ready.channel, &ready.outgoing).await;
        match result.map_err(|failure| without_secrets(failure, &ready)) {
            Ok(receipt) => {
                self.accepted_ms.fetch_max(now_ms, Ordering::Relaxed);
                let address = Some(ready.outgoing.recipient).filter(|address| !address.is_empty());
                let sent = NotificationAction::Sent {
                    channel_id: ready.channel_id,
                    address,
                    language: ready.language,
                    receipt,
                };
                let all = [document.id].into_iter().chain(ready.combined).map(|id| sent.on(id));
                let all = all.chain(ready.used_consent).chain(ready.released_card);
                Ok(CallResult::Answered(Command::Documents(all.collect())))
            }
            // The service has accepted others while this one waited, so it has no outage.
            Err(SendFailure::Final(reason))
                if message.calls.count > 0 && self.has_accepted_since(document.updated_ms) =>
            {
                Ok(CallResult::Answered(refused_for_good(reason)))
            }
            Err(SendFailure::Final(reason)) => {
                // Anybody can cause a message about access for an invented address, and request it again.
                let can_wait =
                    !message.scene.audience().is_about_access() && now_ms - message.send_at.ms() < FINAL_WAIT_MS;
                Ok(refusal(reason.clone(), Some(refused_for_good(reason)), can_wait))
            }
            Err(SendFailure::Temporary(reason)) => {
                let counted = self.counts_failure(&message).then(|| self.failure(document.id, reason.clone(), now_ms));
                Ok(refusal(reason, counted, true))
            }
            // The robots of a medium share a breaker, but not their outages, so these never open it.
            Err(SendFailure::Outage(reason)) if is_robot(message.medium) => {
                let may_be_throttled = self.has_accepted_since(now_ms - ROBOT_LIMIT_MS);
                if may_be_throttled {
                    return Err(if is_last_attempt(&message) { waiting(NO_ROBOT) } else { single(reason) });
                }

                let counted = (!is_last_attempt(&message)).then(|| self.failure(document.id, reason.clone(), now_ms));
                Ok(refusal(reason, counted, false))
            }
            // A lane records nothing during a known outage. Once is needed, so that staff hear of it.
            Err(SendFailure::Outage(reason)) if has_become_overdue(&message, now_ms) => {
                Ok(CallResult::Skipped(self.failure(document.id, reason, now_ms)))
            }
            Err(SendFailure::Outage(reason)) => Err(CallFailure { is_outage: true, ..single(reason) }),
        }
    }

    fn failure(&self, id: Uid, reason: SendReason, now_ms: i64) -> Command {
        let fault = storable(&self.api, reason.fault);
        Command::Document(NotificationAction::Failed { id: id.into(), error: reason.text, now_ms, fault }.on(id))
    }

    fn has_accepted_since(&self, time_ms: i64) -> bool {
        self.accepted_ms.load(Ordering::Relaxed) > time_ms
    }

    /// A message becomes a dead letter only if the service accepts others. Otherwise it waits until it is late.
    fn counts_failure(&self, message: &Notification) -> bool {
        let accepts_others = message.calls.next_at.is_some_and(|at| self.has_accepted_since(at.ms()));
        !is_last_attempt(message) || accepts_others
    }
}

impl Connector for MessageSender {
    fn run<'a>(&'a self, document: &'a Document, now_ms: i64) -> BoxFuture<'a, Result<CallResult, CallFailure>> {
        Box::pin(self.send(document, now_ms))
    }

    fn uncommitted_max(&self) -> usize {
        self.uncommitted_max
    }

    fn failed(&self, document: &Document, failed: CallFailure, now_ms: i64) -> Option<Command> {
        let message: Notification = document.read().ok()?;
        let counts = if failed.is_outage {
            message.calls.counts_outage(now_ms) && self.counts_failure(&message)
        } else {
            failed.cause != Some(CallCause::Waiting)
        };
        let fault = if let Some(CallCause::Message(fault)) = failed.cause { Some(fault) } else { None };
        counts.then(|| self.failure(document.id, SendReason { text: failed.message, fault }, now_ms))
    }
}

/// Whether the lost history cannot have sent a message, because it was not due yet.
fn is_planned_after_restore(view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let inherited @ 1.. = view.inherited_index()? else { return Ok(false) };
    Ok(view.feed(inherited, 1)?.first().is_some_and(|first| first.time_ms < message.send_at.ms()))
}

/// A service's rejection is stored and logged, and may quote the message or its recipient.
fn without_secrets(mut failure: SendFailure, sent: &ReadyMessage) -> SendFailure {
    let (SendFailure::Final(reason) | SendFailure::Temporary(reason) | SendFailure::Outage(reason)) = &mut failure;
    for secret in [&sent.code, &sent.outgoing.recipient].into_iter().filter(|secret| !secret.is_empty()) {
        reason.text = reason.text.replace(secret.as_str(), "***");
    }
    failure
}

/// Nodes of release 0.9 cannot read a notification with a fault.
fn storable(api: &ApiState, fault: Option<MessageFault>) -> Option<MessageFault> {
    fault.filter(|_| api.shop.cluster().journal().feature_level() >= GUARDS_LEVEL)
}

pub(super) fn dropping(api: &ApiState, id: Uid, fault: Option<MessageFault>, reason: &str) -> DocumentRequest {
    NotificationAction::Dropped { reason: reason.into(), fault: storable(api, fault) }.on(id)
}

fn single(reason: SendReason) -> CallFailure {
    CallFailure { cause: reason.fault.map(CallCause::Message), ..CallFailure::single(reason.text) }
}

fn waiting(message: &str) -> CallFailure {
    CallFailure { cause: Some(CallCause::Waiting), ..CallFailure::single(message) }
}

/// A plan renders only messages that have a template, so one that is not deliverable lacks its link.
fn unprepared(problem: &Problem) -> CallFailure {
    let fault = (problem.code == Code::NotDeliverable).then_some(MessageFault::NoPublicUrl);
    single(SendReason { text: problem.detail.to_string(), fault })
}

fn is_last_attempt(message: &Notification) -> bool {
    message.calls.count + 1 >= FAILURES_MAX
}

fn has_become_overdue(message: &Notification, now_ms: i64) -> bool {
    let overdue_ms = message.send_at.ms() + OVERDUE_MS;
    overdue_ms <= now_ms && message.calls.next_at.is_some_and(|at| at.ms() < overdue_ms) && !is_last_attempt(message)
}
