//! Releases the messages that were created while a restore had paused their channel.
//!
//! A held message is due in no lane, so it neither fails nor becomes late. Only the notifier holds
//! and releases, so none is held after the release of its channel.

use std::time::Duration;

use agora_actors::ReadView;
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Notification, NotificationChannel, Scene},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Command, Document, Uid,
    calls::CallAttempts,
    document::{DocumentId, DocumentRequest},
    messages::MessageFault,
    time::Timestamp,
};
use tokio::time::Instant;

use super::sender::dropping;
use crate::{
    missed::{INHERITED, OUTDATED, is_outdated},
    recipients::is_robot,
};

/// Maximum number of messages that one transaction releases.
const RELEASED_MAX: usize = 50;
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// Makes the held messages due whose channel was resumed or replaced, oldest first.
pub(super) async fn release(api: &ApiState, enabled: &[(Uid, NotificationChannel)], lineage: u128) -> ApiResult<()> {
    let active: Vec<_> = enabled.iter().filter(|(_, channel)| channel.may_send(lineage)).collect();
    if active.is_empty() {
        return Ok(());
    }

    let mut after = None;
    loop {
        let view = api.shop.read_local()?;
        let page = view.documents::<Notification>(Notification::HELD, after, RELEASED_MAX)?.items;
        let Some(last) = page.last() else { return Ok(()) };
        after = Some(last.id);

        let mut requests = Vec::new();
        for document in &page {
            let message: Notification = document.read()?;
            if active.iter().any(|(id, channel)| takes_over(*id, channel, &message)) {
                requests.extend(replacement(api, &view, document, message, lineage)?);
            }
        }
        drop(view);

        if requests.is_empty() {
            tokio::task::yield_now().await;
        } else {
            let request = write_once(api, Command::Documents(requests));
            accepted(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?)?;
        }
    }
}

/// Another group chat has other readers, so it replaces none.
fn takes_over(id: Uid, channel: &NotificationChannel, message: &Notification) -> bool {
    if is_robot(message.medium) {
        message.channel_id == Some(DocumentId::<NotificationChannel>::from(id).to_string())
    } else {
        message.medium == channel.medium
    }
}

/// Returns the requests that replace a held message by a due one. The removal names its version, so
/// a message that was erased meanwhile does not return.
fn replacement(
    api: &ApiState,
    view: &ReadView,
    document: &Document,
    message: Notification,
    lineage: u128,
) -> ApiResult<Vec<DocumentRequest>> {
    let now_ms = api.shop.now_ms();
    let dropped = |fault, reason| Ok(vec![dropping(api, document.id, Some(fault), reason)]);
    if !message.is_of_lineage(lineage) {
        return dropped(MessageFault::CreatedBeforeRestore, INHERITED);
    }

    let is_old_alert = message.scene == Scene::OpsAlert && message.is_late(now_ms);
    if is_old_alert || is_outdated(view, document.id, &message)? {
        return dropped(MessageFault::Outdated, OUTDATED);
    }

    let is_postdated = view.time_returns()?.is_postdated(document);
    let send_ms = if is_postdated { now_ms } else { message.send_at.ms().max(now_ms) };
    let due = Notification { send_at: Timestamp::clamped(send_ms), calls: CallAttempts::at(send_ms), ..message };
    let removal = DocumentRequest::remove::<Notification>(document.id).if_version(document.version);
    Ok(vec![removal, due.create()])
}
