//! `/me/notifications`, `/me/inbox` and the subscriptions of mini programs: what customers and staff do with
//! their own messages.

use std::fmt;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::{Access, Caller, Principal},
    documents::{json_text, merged_page_of},
    endpoint::{Call, Endpoint, JsonBody, Valid, written_document},
    kinds::{MessageRecipient, Notification, NotificationChannel, RecipientAction, Scene},
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{Label, Ranged, Unchecked},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{
    AccountId, Document, ErrorText, KeyRef, Uid,
    document::{DocumentId, DocumentRequest, ListKey},
    messages::Medium,
    people::Permission,
};
use http::{Method, header::ACCEPT_LANGUAGE};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{channels, facts::facts, recipients::language_of, templates};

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
            .reads(&["limit", "cursor"]),
        Endpoint::get("/api/v2/me/notifications/unread", Access::Customer, "countMyNotifications", unread)
            .about("Counts the customer's unread messages."),
        Endpoint::write(Method::POST, "/api/v2/me/notifications/read", "readMyNotifications", mark_read)
            .requires(Access::Customer)
            .about("Marks the customer's messages as read."),
        Endpoint::get("/api/v2/me/inbox", Access::Staff, "listMyInbox", list)
            .about("Lists the messages to staff that the member's permissions allow, newest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get("/api/v2/me/inbox/unread", Access::Staff, "countMyInbox", unread)
            .about("Counts the messages that the member of staff has not read."),
        Endpoint::write(Method::POST, "/api/v2/me/inbox/read", "readMyInbox", mark_read)
            .requires(Access::Staff)
            .about("Marks messages as read, only for this member of staff."),
        Endpoint::write(Method::POST, "/api/v2/me/wechat-subscriptions", "addMyWechatSubscriptions", subscribe)
            .requires(Access::Customer)
            .about("Records that the customer accepts one more WeChat message of each template."),
        Endpoint::write(
            Method::POST,
            "/api/v2/me/alipay-subscriptions",
            "addMyAlipaySubscriptions",
            subscribe_in_alipay,
        )
        .requires(Access::Customer)
        .about("Records that a customer who signs in through Alipay accepts one more message of each template."),
        Endpoint::get("/api/v2/me/subscription-templates", Access::Customer, "listMySubscriptionTemplates", offered)
            .about("Lists the templates of WeChat and Alipay for which a mini program can ask the customer's consent."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct InboxItem {
    id: DocumentId<Notification>,
    /// The occasion of the message.
    scene: Scene,
    title: String,
    text: String,
    /// A path of the storefront or the console.
    link: Option<String>,
    order_no: Option<Text<Uid>>,
    /// Whether the reader has marked it as read.
    is_read: bool,
    log_index: u64,
    created_at: Time,
}

#[derive(Serialize, JsonSchema)]
struct InboxCount {
    /// Counting stops at 100.
    unread: usize,
    as_of_index: u64,
}

#[derive(Serialize, JsonSchema)]
struct InboxMark {
    /// All messages up to this log index count as read. Send the `as_of_index` of the page that was shown.
    through_index: u64,
}

#[derive(Serialize, JsonSchema)]
struct WechatSubscriptions {
    data: Vec<WechatConsent>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct WechatConsent {
    /// The platform's id of the template.
    template_id: String,
    /// Number of messages that the customer still accepts.
    remaining: u32,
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

fn item(call: &Call, view: &ReadView, document: &Document) -> ApiResult<Option<InboxItem>> {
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
    Ok(Some(InboxItem {
        id: document.id.into(),
        scene: message.scene,
        title: rendered.subject,
        text: rendered.text,
        link,
        order_no: message.order_id.map(|id| Text(id.0)),
        is_read: document.index <= read_index(call, view)?,
        log_index: document.index,
        created_at: Time(document.created_ms),
    }))
}

async fn list(call: Call) -> ApiResult<Json<PageView<InboxItem>>> {
    let lists = lists_of(call.caller);
    merged_page_of::<Notification, _>(&call, &lists, true, |view, document| item(&call, view, document)).await
}

async fn unread(call: Call) -> ApiResult<Json<InboxCount>> {
    let view = call.view(Reading::One).await?;
    let (read, mut unread) = (read_index(&call, &view)?, 0);
    for list in lists_of(call.caller) {
        for id in view.document_ids::<Notification>(list, None, true).take(UNREAD_MAX - unread) {
            // Nothing changes a message in an inbox, so its index is that of its arrival.
            let Some(document) = view.document(id?)?.filter(|document| document.index > read) else { break };
            unread += usize::from(is_own(&call, &document.read()?));
        }
    }
    let body = InboxCount { unread, as_of_index: view.index() };
    Ok(Json::new(&body).read(&view))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InboxReading {
    through_index: Ranged<u64, 0, { i64::MAX }>,
}

async fn mark_read(call: Call, Valid(given): Valid<InboxReading>) -> ApiResult<Json<InboxMark>> {
    let key = call.key_of_content(&given.through_index.to_be_bytes())?;
    // A later index would hide the messages that are yet to come.
    let index = given.through_index.min(call.view(Reading::One).await?.index());
    perform(&call, key, &RecipientAction::Read { index }, |own| InboxMark { through_index: own.read_index }).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewWechatSubscriptions {
    /// The customer's id in the mini program. Default: the one with which the customer signs in there. Another
    /// one than before removes the earlier consents.
    openid: Option<Label<WECHAT_ID_CHARS_MAX>>,
    /// The templates that the customer has accepted in `wx.requestSubscribeMessage`.
    template_ids: AcceptedTemplates,
}

async fn subscribe(
    call: Call,
    JsonBody(given): JsonBody<NewWechatSubscriptions>,
) -> ApiResult<Json<WechatSubscriptions>> {
    let mut check = Check::default();
    let openid = match given.openid {
        Some(openid) => check.read("/openid", openid),
        None => own_openid(&call, &call.view(Reading::One).await?)?,
    };
    if openid.is_none() && !check.has_errors() {
        check.wrong("/openid", "REQUIRED", "is required");
    }
    let template_ids = check.value("/template_ids", given.template_ids);
    let action = RecipientAction::Consent { openid: check.done(openid)?, template_ids };
    record_consent(&call, Medium::Wechat, &action).await
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewAlipaySubscriptions {
    /// The templates that the customer has accepted in `my.requestSubscribeMessage`.
    template_ids: AcceptedTemplates,
}

async fn subscribe_in_alipay(
    call: Call,
    Valid(given): Valid<NewAlipaySubscriptions>,
) -> ApiResult<Json<WechatSubscriptions>> {
    let action = RecipientAction::AlipayConsent { template_ids: given.template_ids };
    record_consent(&call, Medium::Alipay, &action).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minItems" = 1, "maxItems" = CONSENTS_MAX))]
struct AcceptedTemplates(Vec<Label<WECHAT_ID_CHARS_MAX>>);

impl Unchecked for AcceptedTemplates {
    type Valid = Vec<String>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<String>> {
        if !(1..=CONSENTS_MAX).contains(&self.0.len()) {
            check.wrong(at, "OUT_OF_RANGE", ErrorText::new("must have 1 to {max} items").with("max", CONSENTS_MAX));
        }
        let ids = self.0.into_iter().take(CONSENTS_MAX).enumerate();
        Some(ids.filter_map(|(row, id)| check.read(format_args!("{at}/{row}"), id)).collect())
    }
}

async fn record_consent(call: &Call, medium: Medium, action: &RecipientAction) -> ApiResult<Json<WechatSubscriptions>> {
    let key = call.key_of_content(json_text(action).as_bytes())?;
    perform(call, key, action, |own| {
        let consents = own
            .consents_in(medium)
            .clone()
            .into_iter()
            .map(|(template_id, remaining)| WechatConsent { template_id, remaining });
        WechatSubscriptions { data: consents.collect() }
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

#[derive(Serialize, JsonSchema)]
struct SubscriptionTemplates {
    data: Vec<SubscriptionTemplate>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct SubscriptionTemplate {
    /// `WECHAT` or `ALIPAY`.
    medium: Medium,
    /// The occasion of the message.
    scene: Scene,
    /// The platform's id of the template in the customer's language.
    template_id: String,
}

async fn offered(call: Call) -> ApiResult<Json<SubscriptionTemplates>> {
    let view = call.view(Reading::One).await?;
    let active = channels::active(&call.api, &view)?;

    let mut data = Vec::new();
    for (_, channel) in active.into_iter().filter(|(_, channel)| channel.medium.is_mini_program()) {
        let medium = channel.medium;
        for scene in channel.scenes {
            let message = Notification { customer_id: call.caller.account, ..Notification::new(scene, medium, 0, 0) };
            let language = language_of(&call.api, &view, &message)?;
            let template = templates::template_in_use(&call.api, &view, scene, medium, language)?;
            let template_id = template.and_then(|template| template.provider_template_id);
            data.extend(template_id.map(|template_id| SubscriptionTemplate { medium, scene, template_id }));
        }
    }
    Ok(Json::new(&SubscriptionTemplates { data }).read(&view))
}

/// Performs an action on the caller's document, which its first action creates.
async fn perform<V: Serialize>(
    call: &Call,
    key: KeyRef,
    action: &RecipientAction,
    show: impl FnOnce(MessageRecipient) -> V,
) -> ApiResult<Json<V>> {
    let id = MessageRecipient::id_of(call.caller.person()?);
    let exists = call.api.shop.read_local()?.document::<MessageRecipient>(id.into())?.is_some();
    if !exists {
        let empty = DocumentRequest::put(id, &MessageRecipient::default()).if_version(0);
        match call.write_once(empty).await {
            Err(problem) if problem.code != Code::VersionMismatch => return Err(problem),
            Ok(_) | Err(_) => {}
        }
    }
    let written = call.write_under(key, DocumentRequest::perform::<MessageRecipient>(id, action)).await?;
    let body = show(written_document(&written)?.read()?);
    Ok(Json::new(&body).written(&written))
}
