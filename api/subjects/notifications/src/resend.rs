//! Sends messages again: one, or all that their recipients have missed.
//!
//! Invariant: the first copy of a failed message claims a code, so resending all repeats none.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::auth::Access,
    documents::find,
    endpoint::{Call, Endpoint, NoBody, Valid, written_document},
    kinds::{Notification, NotificationChannel, NotificationStatus, Scene},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{GivenId, GivenTime},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Created, Json},
    },
    state::ApiState,
};
use agora_domain::{
    Command, Uid,
    calls::CallAttempts,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    demands::{NOT_DUE, can_demand, is_needless},
    gift_cards::is_withheld,
    log::{ALL, NotificationView, shown},
    missed::{READ_MAX, code_of_copy, is_missed, prohibition},
    recipients::{address_of, channel_of},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/notifications/{notification_id}/resend", "resendNotification", resend)
            .needs(Permission::NotificationsWrite)
            .about("Creates a copy of a message, which goes to the recipient's present address."),
        Endpoint::act(Method::POST, "/api/v2/notifications/resend-failed", "resendFailedNotifications", resend_failed)
            .needs(Permission::NotificationsWrite)
            .requires(Access::Shop)
            .about("Sends the messages again that have failed since a time and still apply, each only once.")
            .may_fail_with(&[Code::DuplicateExternalId]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ResentNotifications {
    /// Number of copies that this request has created.
    resent: usize,
    /// Null if all messages were examined. Otherwise repeat the request with this as `before`.
    next_before: Option<DocumentId<Notification>>,
}

#[apply(ValidFields)]
#[errors_first(before)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FailedNotifications {
    /// Selects the messages that have failed at or after this time.
    since: GivenTime,
    /// The `next_before` of the previous response.
    before: Option<GivenId<DocumentId<Notification>>>,
}

/// Returns the request that creates a copy, or `None` if no active channel carries the message.
fn copy(api: &ApiState, view: &ReadView, id: Uid, original: &Notification) -> ApiResult<Option<DocumentRequest>> {
    let (Some((channel_id, _)), Some(lineage)) = (channel_of(api, view, original)?, api.lineage()) else {
        return Ok(None);
    };

    let now_ms = api.shop.now_ms();
    let order = original.order_id.filter(|_| can_demand(original.scene)).map_or(Ok(None), |id| view.order(id))?;
    let copy = Notification {
        order_version: order.map(|order| order.steps.len() as u64).or(original.order_version),
        status: NotificationStatus::Pending,
        channel_id: Some(channel_id),
        address: original.address.clone().filter(|_| original.customer_id.is_none()),
        language: original.language.filter(|_| original.scene == Scene::StockBack),
        resend_of: Some(id.into()),
        lineage: NotificationChannel::lineage_text(lineage),
        send_at: Timestamp::clamped(now_ms),
        calls: CallAttempts::at(now_ms),
        result: None,
        fault: None,
        code: is_missed(api, view, id, original)?.then(|| code_of_copy(id)),
        ..original.clone()
    };
    Ok(Some(copy.create()))
}

/// Returns the command that stores a copy. Not every client may send the code of a gift card again, but
/// programs may repeat it to the same address.
fn command_of(call: &Call, view: &ReadView, original: &Notification, copy: DocumentRequest) -> ApiResult<Command> {
    if original.scene != Scene::GiftCardIssued {
        return Ok(copy.into());
    }

    let present = Notification { address: None, ..original.clone() };
    let has_moved = original.customer_id.is_some() && address_of(view, &present)? != address_of(view, original)?;
    if (call.caller.may_be_staff || has_moved) && !call.may(Permission::WalletsWrite) && !call.is_retry(view)? {
        let detail = "this message has the code of a gift card, so it needs the permission wallets:write: ask an owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    call.resend_code(view, original.order_id, copy)
}

async fn resend(call: Call, id: DocumentId<Notification>, _: NoBody) -> ApiResult<Created<NotificationView>> {
    let key = call.key_of_content(id.to_string().as_bytes())?;
    let view = call.view(Reading::One).await?;
    let original: Notification = find(&view, id)?.read()?;

    let refused = |detail: &'static str| Problem::new(Code::InvalidTransition, detail);
    if original.status == NotificationStatus::Pending {
        return Err(refused("the message has not been sent yet: wait for its result"));
    }
    if let Some(reason) = prohibition(original.scene) {
        return Err(refused(reason));
    }
    let Some(request) = copy(&call.api, &view, id.uid(), &original)? else {
        return Err(refused("no active channel carries this message"));
    };
    if is_needless(&view, &original, call.api.shop.now_ms())? && !call.is_retry(&view)? {
        return Err(refused(NOT_DUE).because("PAYMENT_NOT_DUE"));
    }

    let command = command_of(&call, &view, &original, request)?;
    let written = call.write_under(key, command).await?;
    let document = written_document(&written)?;
    let body = shown(&call, &view, document, &document.read()?)?;
    let location = format!("{ALL}/{}", DocumentId::<Notification>::from(document.id));
    Ok(Created::new(&body).at(location).written(&written))
}

/// Returns one page of the messages that were not sent, newest first, so that no page has the copies
/// of an earlier one.
fn unsent(view: &ReadView, before: Option<DocumentId<Notification>>) -> ApiResult<Vec<Uid>> {
    let mut ids = BTreeSet::new();
    for status in [NotificationStatus::Failed, NotificationStatus::DeadLetter, NotificationStatus::Dropped] {
        for id in view.document_ids::<Notification>(status.list(), before, true).take(READ_MAX) {
            ids.insert(id?.uid());
        }
    }
    Ok(ids.into_iter().rev().take(READ_MAX).collect())
}

async fn resend_failed(call: Call, Valid(given): Valid<FailedNotifications>) -> ApiResult<Json<ResentNotifications>> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let ids = unsent(&view, given.before)?;
    let mut copies = Vec::new();
    for &id in ids.iter().rev() {
        let Some(document) = view.document::<Notification>(id.into())? else { continue };
        let message: Notification = document.read()?;
        let is_selected = document.updated_ms >= given.since.ms() && !is_withheld(&view, &message)?;
        if is_selected && is_missed(&call.api, &view, id, &message)? {
            copies.extend(copy(&call.api, &view, id, &message)?);
        }
    }

    let next_before = ids.get(READ_MAX - 1).map(|id| DocumentId::<Notification>::from(*id));
    let reply = ResentNotifications { resent: copies.len(), next_before };
    if !copies.is_empty() {
        call.write_once(Command::Documents(copies)).await?;
    }
    Ok(Json::new(&reply))
}
