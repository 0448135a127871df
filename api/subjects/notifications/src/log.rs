//! `/notifications`: the log of messages, and what each one says.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::{Access, Caller},
    documents::{find, sorted_page_of},
    endpoint::{Call, Endpoint},
    kinds::{Audience, Notification, NotificationChannel, NotificationStatus, Scene},
    request::headers::Reading,
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::{about, id, one_of},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{
    AccountId, Document, Uid,
    document::{DocumentId, ListKey},
    id::PrefixedId,
    messages::{ChannelService, Medium, MessageFault},
    people::{Permission, Staff},
    shop::ShopLanguage,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::{
    demands::is_needless,
    facts::facts,
    missed::is_missed,
    recipients::{address_of, language_of},
    templates::{self, RenderedMessage},
};

pub const ALL: &str = "/api/v2/notifications";
const MASK: &str = "***";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(ALL, Access::Shop, "listNotifications", list)
            .needs(Permission::NotificationsRead)
            .about("Lists the messages of the last 30 days, newest first.")
            .reads(&["status", "scene", "medium", "order_no", "customer_id", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/notifications/{notification_id}", Access::Shop, "getNotification", read)
            .needs(Permission::NotificationsRead)
            .about("Returns a message with its content, in which secret links are masked."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status" => about(one_of(&NotificationStatus::ALL.map(NotificationStatus::as_str)), "Selects by status."),
        "scene" => about(one_of(&Scene::ALL.map(Scene::as_str)), "Selects by scene."),
        "medium" => about(one_of(&Medium::ALL.map(Medium::as_str)), "Selects by medium."),
        "customer_id" => about(id(AccountId::PREFIX), "Selects the messages to a customer or a guest."),
        _ => return None,
    })
}

/// One message to one recipient. It is removed after 30 days.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Notification")]
pub struct NotificationView {
    id: DocumentId<Notification>,
    /// The occasion of the message.
    scene: Scene,
    /// The way in which it is delivered.
    medium: Medium,
    /// `FAILED` if the service has refused it, `DEAD_LETTER` if all retries have failed, `DROPPED` if the shop
    /// has decided not to send it.
    status: NotificationStatus,
    /// The channel that sends it. Null in an inbox, and for a message about an account that is not sent yet.
    channel_id: Option<String>,
    customer_id: Option<Text<AccountId>>,
    staff_id: Option<DocumentId<Staff>>,
    /// E-mail address, telephone number or openid, masked like other contact data.
    recipient: Option<String>,
    /// The language in which it was sent, or would be sent now.
    language: ShopLanguage,
    order_no: Option<Text<Uid>>,
    /// The shipment, refund, case, stock alert, dispute, agent, balance or withdrawal that it announces, or the
    /// object of an alert.
    about_id: Option<String>,
    /// The event that has caused it.
    event_id: Option<String>,
    /// The message of which it is a copy.
    resend_of: Option<DocumentId<Notification>>,
    /// The time of its first attempt.
    send_at: Timestamp,
    /// Whether it has failed or waited in vain, still applies, and has not been sent again.
    is_missed: bool,
    /// Number of attempts that have failed.
    failures: u32,
    /// The service's receipt, its last error, or the reason why it was dropped.
    result: Option<String>,
    /// For programs: the reason in `result`. Absent if the shop has no code for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    result_code: Option<MessageFault>,
    created_at: Time,
    updated_at: Time,
    /// Only when one message is read, by a client that may read what it is about. It is made from the present template.
    #[serde(skip_serializing_if = "Option::is_none")]
    content: Option<NotificationContent>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct NotificationContent {
    /// The subject of an e-mail, or the title.
    subject: String,
    text: String,
    /// Only an e-mail has it.
    html: Option<String>,
}

pub fn shown(call: &Call, view: &ReadView, document: &Document, message: &Notification) -> ApiResult<NotificationView> {
    let address = address_of(view, message)?;
    let is_to_customer = message.customer_id.is_some()
        || matches!(
            message.scene,
            Scene::SignInCode
                | Scene::GiftCardIssued
                | Scene::NewsletterConfirm
                | Scene::CartReminder
                | Scene::StockConfirm
                | Scene::StockBack
        )
        || message.scene.is_about_revocation();
    let may_know = !is_to_customer || call.may(Permission::CustomersRead);
    let recipient = address.clone().filter(|_| may_know).map(|address| match message.medium {
        Medium::Email => call.caller.shown_email(address),
        _ => call.caller.shown_phone(address),
    });
    let mut result = message.result.clone().or_else(|| message.calls.last_error.clone());
    if let Some(address) = &address {
        result = result.map(|text| text.replace(address, recipient.as_deref().unwrap_or(MASK)));
    }
    Ok(NotificationView {
        id: document.id.into(),
        scene: message.scene,
        medium: message.medium,
        status: message.status,
        channel_id: message.channel_id.clone(),
        customer_id: message.customer_id.map(Text),
        staff_id: message.staff_id,
        recipient,
        language: language_of(&call.api, view, message)?,
        order_no: message.order_id.map(|id| Text(id.0)),
        about_id: message.about_id.clone(),
        event_id: message.event_id.clone(),
        resend_of: message.resend_of,
        send_at: message.send_at,
        is_missed: is_missed(&call.api, view, document.id, message)?,
        failures: message.calls.count,
        result_code: message.fault.filter(|_| result.is_some()),
        result,
        created_at: Time(document.created_ms),
        updated_at: Time(document.updated_ms),
        content: None,
    })
}

/// Whether it is a planned reminder that will be removed instead of sent.
fn is_void_reminder(call: &Call, view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let is_planned = message.status == NotificationStatus::Pending && message.resend_of.is_none();
    Ok(message.scene == Scene::OrderReminder && is_planned && is_needless(view, message, call.api.shop.now_ms())?)
}

async fn list(call: Call) -> ApiResult<Json<PageView<NotificationView>>> {
    let query = call.query()?;
    let status = query.read_choice("status", &NotificationStatus::ALL, NotificationStatus::as_str)?;
    let scene = query.read_choice("scene", &Scene::ALL, Scene::as_str)?;
    let medium = query.read_choice("medium", &Medium::ALL, Medium::as_str)?;
    let order = call.order_in_query()?;
    let customer = query.read_given("customer_id", "an account id", |text| AccountId::parse_prefixed(text).ok())?;
    // The shortest list comes first.
    let lists = [
        order.map(Notification::of_order),
        customer.map(Notification::of_customer),
        status.filter(|status| *status != NotificationStatus::Sent).map(NotificationStatus::list),
        scene.map(Notification::of_scene),
        status.map(NotificationStatus::list),
    ];
    let key = lists.into_iter().flatten().next().unwrap_or(ListKey::ALL);
    sorted_page_of::<Notification, _>(&call, key, true, |view, document| {
        let message: Notification = document.read()?;
        let is_wanted = lists.iter().flatten().all(|key| document.keys.contains(key))
            && medium.is_none_or(|medium| medium == message.medium)
            && !is_void_reminder(&call, view, &message)?;
        is_wanted.then(|| shown(&call, view, document, &message)).transpose()
    })
    .await
}

async fn read(call: Call, id: DocumentId<Notification>) -> ApiResult<Json<NotificationView>> {
    let view = call.view(Reading::One).await?;
    let document = find(&view, id)?;
    let message: Notification = document.read()?;
    let mut body = shown(&call, &view, &document, &message)?;
    body.content = content(&call, &view, &message)?;
    Ok(Json::new(&body).read(&view))
}

/// Whether a client may read what a message is about.
fn may_see_content(caller: Caller, message: &Notification) -> bool {
    // The receipt of a withdrawal repeats the words and the address of a consumer.
    let of_order = message.order_id.filter(|_| !message.scene.is_about_revocation()).map(|_| Permission::OrdersRead);
    let of_staff = message.staff_id.map(|_| Permission::StaffRead);
    let of_agent = message.scene.is_about_agents().then_some(Permission::AgentsRead);
    let needed = of_agent.or(message.staff_permission()).or(of_order).or(of_staff);
    caller.permissions.has(needed.unwrap_or(Permission::CustomersRead))
}

/// Whether the log is the only place where the message arrives.
fn is_preview(call: &Call, view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let id = message.channel_id.as_deref().and_then(|id| DocumentId::<NotificationChannel>::parse_prefixed(id).ok());
    let channel = id.map_or(Ok(None), |id| view.content::<NotificationChannel>(id.uid()))?;
    Ok(call.api.config.notifications.preview && channel.is_some_and(|one| one.service == ChannelService::Preview))
}

fn content(call: &Call, view: &ReadView, message: &Notification) -> ApiResult<Option<NotificationContent>> {
    let language = language_of(&call.api, view, message)?;
    if !may_see_content(call.caller, message) {
        return Ok(None);
    }
    let Some(mut variables) = facts(&call.api, view, message, language)? else { return Ok(None) };
    // The fragment of a link to the console or the portal is only a page. Any other one opens an order or
    // an account.
    if message.scene.audience() != Audience::Staff
        && !message.scene.is_about_agents()
        && !is_preview(call, view, message)?
    {
        let masked = |link: String| match link.split_once('#') {
            Some((path, _)) => format!("{path}#{MASK}"),
            None => link,
        };
        variables.link = variables.link.map(masked);
        MASK.clone_into(&mut variables.code);
    }
    variables.stop_link = message.scene.is_advertising().then(|| format!("/account#{MASK}"));
    variables.email = call.caller.shown_email(variables.email);
    // A message to an agent greets the customer, whose name can differ from the agent's.
    if (variables.order.is_some() || message.customer_id.is_some()) && !call.may(Permission::CustomersRead) {
        variables.name.clear();
    }
    if let Some(order) = &mut variables.order {
        order.address = order.address.take().map(|address| call.caller.shown_order_address(address));
        for entry in order.lines.iter_mut().flat_map(|line| &mut line.fields).chain(&mut order.fields) {
            call.caller.mask_entry(entry);
        }
    }
    match templates::render(&call.api, view, message.scene, message.medium, language, &variables) {
        Ok(RenderedMessage { subject, text, html, .. }) => Ok(Some(NotificationContent { subject, text, html })),
        // The same obstacle is the message's `result`.
        Err(problem) if problem.code == Code::NotDeliverable => Ok(None),
        Err(problem) => Err(problem),
    }
}
