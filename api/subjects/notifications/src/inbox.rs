//! `/me/notifications`, `/me/inbox` and `/me/wechat-subscriptions`: what customers and staff do with
//! their own messages.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::{Access, Caller, Principal},
    documents::{json_text, merged_page, write_unkeyed},
    endpoint::{Call, Endpoint, written_document},
    kinds::{MessageRecipient, Notification, NotificationChannel, RecipientAction},
    request::{body::parse, check::Check, fields::Whole, headers::Reading},
    response::{
        page,
        problem::{ApiResult, Code, Success},
        reply::Reply,
        schema::{body, boolean, count, id, label, list_of, object, or_null, order_no, string, time},
        time::Time,
    },
};
use agora_domain::{
    AccountId, Command, Document, KeyRef, OrderId,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    messages::Medium,
    people::Permission,
};
use http::{Method, header::ACCEPT_LANGUAGE};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{facts::facts, log::scenes, recipients::language_of, templates};

/// Number of unread messages at which counting stops.
const UNREAD_MAX: usize = 100;
/// Maximum number of templates in one request.
const CONSENTS_MAX: usize = 10;
/// Maximum length of an openid and of a template's id, in characters.
const WECHAT_ID_CHARS_MAX: usize = 64;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/me/notifications", Access::Customer, "listMyNotifications", list)
            .about("Lists the customer's messages of the last 30 days, newest first.")
            .reads(&["limit", "cursor"])
            .gives("InboxItemPage"),
        Endpoint::get("/api/v2/me/notifications/unread", Access::Customer, "countMyNotifications", unread)
            .about("Counts the customer's unread messages.")
            .gives("InboxCount"),
        Endpoint::write(Method::POST, "/api/v2/me/notifications/read", "readMyNotifications", mark_read)
            .requires(Access::Customer)
            .about("Marks the customer's messages as read.")
            .takes("InboxReading")
            .gives("InboxMark"),
        Endpoint::get("/api/v2/me/inbox", Access::Staff, "listMyInbox", list)
            .about("Lists the messages to staff that the member's permissions allow, newest first.")
            .reads(&["limit", "cursor"])
            .gives("InboxItemPage"),
        Endpoint::get("/api/v2/me/inbox/unread", Access::Staff, "countMyInbox", unread)
            .about("Counts the messages that the member of staff has not read.")
            .gives("InboxCount"),
        Endpoint::write(Method::POST, "/api/v2/me/inbox/read", "readMyInbox", mark_read)
            .requires(Access::Staff)
            .about("Marks messages as read, only for this member of staff.")
            .takes("InboxReading")
            .gives("InboxMark"),
        Endpoint::write(Method::POST, "/api/v2/me/wechat-subscriptions", "addMyWechatSubscriptions", subscribe)
            .requires(Access::Customer)
            .about("Records that the customer accepts one more WeChat message of each template.")
            .takes("NewWechatSubscriptions")
            .gives("WechatSubscriptions"),
    ]
}

pub fn schemas() -> Value {
    let consent = object([("template_id", string()), ("remaining", count())]);
    json!({
        "InboxItem": object([
            ("id", id(Notification::KIND.id_prefix)),
            ("scene", scenes()),
            ("title", string()),
            ("text", string()),
            ("link", or_null(string())),
            ("order_no", or_null(order_no())),
            ("is_read", boolean()),
            ("log_index", count()),
            ("created_at", time()),
        ]),
        "InboxItemPage": page::schema("InboxItem"),
        "InboxCount": object([("unread", count()), ("as_of_index", count())]),
        "InboxReading": body([("through_index", json!({"type": "integer", "minimum": 0}))]),
        "InboxMark": object([("through_index", count())]),
        "NewWechatSubscriptions": body([
            ("openid?", label(WECHAT_ID_CHARS_MAX)),
            ("template_ids", list_of(label(WECHAT_ID_CHARS_MAX), 1, CONSENTS_MAX)),
        ]),
        "WechatSubscriptions": object([("data", json!({"type": "array", "items": consent}))]),
    })
}

/// A member of staff who is restricted to one account sees nothing of the whole shop.
fn lists_of(caller: Caller) -> Vec<ListKey> {
    if let Principal::Customer(account) = caller.principal {
        return caller.guests.accounts().chain([account]).map(Notification::customer_inbox).collect();
    }
    let allowed = Permission::ALL.into_iter().filter(|one| caller.account.is_none() && caller.permissions.has(*one));
    allowed.map(Notification::staff_inbox).collect()
}

/// The inbox of a former address also has messages about the orders of its next owner.
fn is_own(call: &Call, message: &Notification) -> bool {
    let Some(account) = message.customer_id else { return true };
    call.caller.may_use(account) || message.order_id.is_some_and(|order| call.is_guest_of(order, account))
}

fn read_index(call: &Call, view: &ReadView) -> ApiResult<u64> {
    let recipient = view.content::<MessageRecipient>(MessageRecipient::id_of(call.caller.person()?))?;
    Ok(recipient.map_or(0, |recipient| recipient.read_index))
}

fn item(call: &Call, view: &ReadView, document: &Document) -> ApiResult<Option<Value>> {
    let message: Notification = document.read()?;
    if !is_own(call, &message) {
        return Ok(None);
    }
    let is_chosen = matches!(call.caller.principal, Principal::Staff(_)) && call.headers.contains_key(ACCEPT_LANGUAGE);
    let language = if is_chosen {
        call.language.id
    } else {
        let customer_id = message.customer_id.and(call.caller.account);
        language_of(&call.api, view, &Notification { customer_id, ..message.clone() })?
    };
    let Some(mut variables) = facts(&call.api, view, &message, language)? else { return Ok(None) };
    let mut link = variables.link.take();
    // The link of a guest ends in the order's token, which would outlast the session.
    if let Some(link) = link.as_mut().filter(|_| message.customer_id.is_some() && !message.scene.is_about_agents()) {
        link.truncate(link.find('#').unwrap_or(link.len()));
    }
    let rendered = templates::render(&call.api, view, message.scene, Medium::Inbox, language, &variables)?;
    Ok(Some(json!({
        "id": DocumentId::<Notification>::from(document.id),
        "scene": message.scene,
        "title": rendered.subject,
        "text": rendered.text,
        "link": link,
        "order_no": message.order_id.map(OrderId::number),
        "is_read": document.index <= read_index(call, view)?,
        "log_index": document.index,
        "created_at": Time(document.created_ms),
    })))
}

async fn list(call: Call) -> ApiResult<Reply> {
    let lists = lists_of(call.caller);
    merged_page::<Notification, Value>(&call, &lists, true, |view, document| item(&call, view, document)).await
}

async fn unread(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let (read, mut unread) = (read_index(&call, &view)?, 0);
    for list in lists_of(call.caller) {
        for id in view.document_ids::<Notification>(list, None, true).take(UNREAD_MAX - unread) {
            // Nothing changes a message in an inbox, so its index is that of its arrival.
            let Some(document) = view.document(id?)?.filter(|document| document.index > read) else { break };
            unread += usize::from(is_own(&call, &document.read()?));
        }
    }
    let body = json!({"unread": unread, "as_of_index": view.index()});
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct InboxReading {
    through_index: Whole,
}

async fn mark_read(mut call: Call) -> ApiResult<Reply> {
    let bytes = call.body().await?;
    let mut check = Check::default();
    let index = check.whole(format_args!("/through_index"), parse::<InboxReading>(&bytes)?.through_index, 0, i64::MAX);
    let index = check.done(index)?.unsigned_abs();
    let key = call.key_of_content(&index.to_be_bytes())?;
    // A later index would hide the messages that are yet to come.
    let index = index.min(call.view(Reading::One).await?.index());
    perform(&call, key, &RecipientAction::Read { index }, |own| json!({"through_index": own.read_index})).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewWechatSubscriptions {
    openid: Option<String>,
    template_ids: Vec<String>,
}

async fn subscribe(mut call: Call) -> ApiResult<Reply> {
    let given = parse::<NewWechatSubscriptions>(&call.body().await?)?;
    let mut check = Check::default();
    let openid = match &given.openid {
        Some(openid) => check.label(format_args!("/openid"), openid, WECHAT_ID_CHARS_MAX),
        None => own_openid(&call, &call.view(Reading::One).await?)?,
    };
    if given.openid.is_none() && openid.is_none() {
        check.wrong(format_args!("/openid"), "REQUIRED", format_args!("is required"));
    }
    if !(1..=CONSENTS_MAX).contains(&given.template_ids.len()) {
        check.wrong(format_args!("/template_ids"), "OUT_OF_RANGE", format_args!("must have 1 to {CONSENTS_MAX} items"));
    }
    let mut template_ids = Vec::new();
    for (at, id) in given.template_ids.iter().take(CONSENTS_MAX).enumerate() {
        template_ids.extend(check.label(format_args!("/template_ids/{at}"), id, WECHAT_ID_CHARS_MAX));
    }
    let action = RecipientAction::Consent { openid: check.done(openid)?, template_ids };
    let key = call.key_of_content(json_text(&action).as_bytes())?;
    perform(&call, key, &action, |own| {
        let data: Vec<_> =
            own.consents.iter().map(|(id, left)| json!({"template_id": id, "remaining": left})).collect();
        json!({"data": data})
    })
    .await
}

/// Returns the openid with which the customer signs in to the mini program of the active channel.
fn own_openid(call: &Call, view: &ReadView) -> ApiResult<Option<String>> {
    let Some(document) = view.document_by_code::<NotificationChannel>(Medium::Wechat.as_str())? else {
        return Ok(None);
    };
    let app_id = document.read::<NotificationChannel>()?.settings.remove("app_id").unwrap_or_default();
    Ok(view.wechat_openid(AccountId(call.caller.person()?), &app_id)?)
}

/// Performs an action on the caller's document, which its first action creates.
async fn perform(
    call: &Call,
    key: KeyRef,
    action: &RecipientAction,
    show: fn(&MessageRecipient) -> Value,
) -> ApiResult<Reply> {
    let id = MessageRecipient::id_of(call.caller.person()?);
    let exists = call.api.shop.read_local()?.document::<MessageRecipient>(id.into())?.is_some();
    if !exists {
        let empty = DocumentOperation::Put(json_text(&MessageRecipient::default()));
        match write_unkeyed::<MessageRecipient>(call, Some(id), Some(0), empty).await {
            Err(problem) if problem.code != Code::VersionMismatch => return Err(problem),
            Ok(_) | Err(_) => {}
        }
    }
    let (kind, operation) = (MessageRecipient::KIND.number, DocumentOperation::Perform(json_text(action)));
    let request = DocumentRequest { kind, id: Some(id), if_version: None, operation };
    let written = call.write_under(key, Command::Document(request)).await?;
    let body = show(&written_document(&written)?.read()?);
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}
