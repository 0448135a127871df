//! `/notification-channels`: endpoints and views.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DeletedView, DocumentView},
    endpoint::{Call, Endpoint, JsonBody, NoBody, OptionalBody, written_document},
    kinds::{Audience, ChannelAction, NotificationChannel, Scene},
    request::{
        check::Check,
        headers::{Expected, Reading},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::{Created, Json, TypedReply},
    },
    shared::{settings::settings_in, wechat_apps::sign_in_settings},
    state::ApiState,
};
use agora_connectors::{OutgoingMessage, SendReason};
use agora_domain::{
    Document,
    document::{DocumentBody, DocumentId, DocumentRequest, GUARDS_LEVEL, ListKey},
    id::PrefixedId,
    messages::{Medium, MessageFault},
    people::{Permission, Role, Staff, StaffStatus},
};
use agora_language::{Language, TextArea};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::timeout;

use super::{
    bodies::{ChannelTestMessage, NewNotificationChannel, NotificationChannelPatch, recipient},
    sending::{ChannelClients, is_paused, send_test, test_problem},
};

const ALL: &str = "/api/v2/notification-channels";
const ONE: &str = "/api/v2/notification-channels/{notification_channel_id}";
const CHECK: &str = "/api/v2/notification-channels/{notification_channel_id}/check";
const RESUME: &str = "/api/v2/notification-channels/{notification_channel_id}/resume";
/// Maximum time for a test message.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum number of members of staff among whom an owner is searched.
const STAFF_READ_MAX: usize = 200;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, ALL, "createNotificationChannel", create)
            .needs(Permission::NotificationsWrite)
            .about("Adds a channel. One for e-mail also needs `staff:write`. Secrets are never returned."),
        Endpoint::get(ALL, Access::Shop, "listNotificationChannels", list)
            .needs(Permission::NotificationsRead)
            .about("Lists the channels, oldest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(ONE, Access::Shop, "getNotificationChannel", read)
            .needs(Permission::NotificationsRead)
            .about("Returns a channel."),
        Endpoint::write(Method::PATCH, ONE, "changeNotificationChannel", change)
            .needs(Permission::NotificationsWrite)
            .about("Changes or disables a channel, if `If-Match` names its version. Omitted settings are kept."),
        Endpoint::write(Method::DELETE, ONE, "deleteNotificationChannel", delete)
            .needs(Permission::NotificationsWrite)
            .about("Deletes a channel, if `If-Match` names its version."),
        Endpoint::act(Method::POST, CHECK, "checkNotificationChannel", check)
            .needs(Permission::NotificationsWrite)
            .requires(Access::Shop)
            .about("Sends a test message, also through a disabled channel. A failure contains the service's own error.")
            .may_fail_with(&[Code::ProviderError]),
        Endpoint::write(Method::POST, RESUME, "resumeNotificationChannel", resume)
            .needs(Permission::NotificationsWrite)
            .about("Lets a channel send again after a restore. This also needs `staff:write`."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct NotificationChannelCheck {
    /// Always true: a message that the service rejects gets an error.
    accepted: bool,
    /// The response of the service.
    receipt: String,
    /// Whether the carrier has confirmed the delivery within seconds. Only Aliyun reports this.
    delivered: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "NotificationChannel")]
struct NotificationChannelView {
    #[serde(flatten)]
    channel: DocumentView<NotificationChannel>,
    /// The names of the secrets that are stored. Their values are never returned.
    secret_fields: Vec<String>,
    /// `UNREADABLE` if the secret of the nodes no longer decrypts them.
    #[schemars(extend("enum" = ["OK", "UNREADABLE"]))]
    keys_status: &'static str,
    /// Whether it sends nothing because the shop was restored from a backup. An owner can resume it.
    paused: bool,
}

fn show(api: &ApiState, document: &Document, log_index: u64) -> ApiResult<NotificationChannelView> {
    let channel: NotificationChannel = document.read()?;
    let secrets = api.part::<ChannelClients>().vault.decrypt(&channel.encrypted_keys);
    Ok(NotificationChannelView {
        keys_status: if secrets.is_some() { "OK" } else { "UNREADABLE" },
        secret_fields: secrets.unwrap_or_default().0.into_keys().collect(),
        paused: is_paused(api, &channel),
        channel: DocumentView::with(channel, document, log_index),
    })
}

fn show_written<const STATUS: u16>(
    call: &Call,
    written: &Written,
) -> ApiResult<TypedReply<NotificationChannelView, STATUS>> {
    let document = written_document(written)?;
    let reply = TypedReply::new(&show(&call.api, document, written.index)?);
    Ok(reply.version(document.version).written(written))
}

/// The mail server sees the links that reset passwords, so choosing it gives access to every account.
fn check_owner(call: &Call, medium: Medium) -> ApiResult<()> {
    if medium == Medium::Email && !call.may(Permission::StaffWrite) {
        let detail = "e-mail carries password resets, so its channel needs the permission staff:write: ask an owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    Ok(())
}

/// The one who sets up a channel can read its messages. Those to buyers contain the tokens of guests.
fn check_reader(call: &Call, channel: &NotificationChannel) -> ApiResult<()> {
    let has_buyers = channel.scenes.iter().any(|scene| scene.audience() == Audience::Buyer);
    for (is_needed, permission) in [
        (has_buyers, Permission::OrdersWrite),
        (has_buyers, Permission::CustomersRead),
        (channel.carries(Scene::SignInCode), Permission::CustomersWrite),
        (channel.scenes.iter().any(|scene| scene.is_about_agents()), Permission::AgentsRead),
        (channel.carries(Scene::OrderNew) || channel.carries(Scene::AftersaleRequested), Permission::OrdersRead),
        (channel.carries(Scene::AutomationStaff), Permission::OrdersRead),
        (channel.carries(Scene::StockLow), Permission::StockRead),
        (channel.carries(Scene::DisputeOpened) || channel.carries(Scene::OpsAlert), Permission::PaymentsRead),
    ] {
        if is_needed && !call.may(permission) {
            let detail = format!("the scenes of this channel need the permission {}", permission.as_str());
            return Err(Problem::new(Code::Forbidden, detail));
        }
    }
    Ok(())
}

/// A code for signing in opens an account with its wallet and its gift cards, and leaves no trace of staff.
/// So a channel that other staff write sends none until an owner allows it.
fn guard_gateway(call: &Call, channel: &mut NotificationChannel) -> ApiResult<()> {
    if !call.is_staff_below_owner() || !channel.carries(Scene::SignInCode) {
        return Ok(());
    }

    let view = call.api.shop.read_local()?;
    if !sign_in_settings(&view)?.sms_countries.is_empty() {
        let detail = "buyers sign in by SMS, so only an owner can choose its channel: ask one";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    channel.sign_in_blocked = view.state().feature_level >= GUARDS_LEVEL;
    Ok(())
}

/// Returns the e-mail address of the oldest active owner.
fn first_owner(view: &ReadView) -> ApiResult<Option<String>> {
    for document in view.page_of_kind(&Staff::KIND, None, STAFF_READ_MAX)?.items {
        let member: Staff = document.read()?;
        if member.role == Role::Owner && member.status == StaffStatus::Active {
            return Ok(Some(member.email));
        }
    }
    Ok(None)
}

fn own_lineage(api: &ApiState) -> ApiResult<String> {
    let lineage =
        api.lineage().ok_or_else(|| Problem::new(Code::NoLeader, "this node has not joined its cluster yet"))?;
    Ok(NotificationChannel::lineage_text(lineage))
}

fn explain_second_channel(mut problem: Box<Problem>) -> Box<Problem> {
    if problem.code == Code::DuplicateExternalId {
        problem.detail = "this medium already has an active channel: change that one, or disable it first".into();
    }
    problem
}

async fn create(
    call: Call,
    JsonBody(new): JsonBody<NewNotificationChannel>,
) -> ApiResult<Created<NotificationChannelView>> {
    check_owner(&call, new.medium())?;
    let owner = first_owner(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let level = call.api.shop.cluster().journal().feature_level();
    let mut channel = new.check(call.api.part::<ChannelClients>(), own_lineage(&call.api)?, level, owner)?;
    check_reader(&call, &channel)?;
    guard_gateway(&call, &mut channel)?;
    let written = call.write(DocumentRequest::create(&channel)).await.map_err(explain_second_channel)?;
    Ok(show_written(&call, &written)?.at(documents::location::<NotificationChannel>(&written, ALL)?))
}

async fn list(call: Call) -> ApiResult<Json<PageView<NotificationChannelView>>> {
    documents::page_of::<NotificationChannel, _>(&call, ListKey::ALL, |_, document| {
        show(&call.api, document, document.index).map(Some)
    })
    .await
}

async fn read(call: Call, id: DocumentId<NotificationChannel>) -> ApiResult<Json<NotificationChannelView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let reply = Json::new(&show(&call.api, &document, document.index)?);
    Ok(reply.version(document.version).read(&view))
}

/// Settings are checked as a whole, so the patch is merged here and written for the version it was
/// merged into.
async fn change(
    call: Call,
    id: DocumentId<NotificationChannel>,
    expected: Expected,
    JsonBody(patch): JsonBody<NotificationChannelPatch>,
) -> ApiResult<Json<NotificationChannelView>> {
    let document = documents::find(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?, id)?;
    let channel: NotificationChannel = document.read()?;
    check_owner(&call, channel.medium)?;
    // The fingerprint is that of the patch, because a retry may find another content. It is stored, so
    // it covers only a keyed hash of the secrets.
    let patch_hash = call.secret("notification channel", &patch.fingerprint())?;
    let hashed = DocumentRequest::patch::<NotificationChannel>(document.id, &patch_hash);
    let key = call.key(&hashed.if_version(expected.fingerprint()).into())?;
    let mut channel = patch.apply(Check::default(), call.api.part::<ChannelClients>(), channel)?;
    check_reader(&call, &channel)?;
    guard_gateway(&call, &mut channel)?;
    let put = DocumentRequest::put(document.id, &channel).if_version(expected.choose(document.version));
    let written = call.write_under(key, put).await.map_err(explain_second_channel)?;
    show_written(&call, &written)
}

async fn delete(call: Call, id: DocumentId<NotificationChannel>, expected: Expected) -> ApiResult<Json<DeletedView>> {
    // A retry finds no channel, and gets its stored answer.
    let stored = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?.document(id)?;
    if let Some(document) = stored {
        let channel: NotificationChannel = document.read()?;
        check_owner(&call, channel.medium)?;
    }
    let removal = DocumentRequest::remove::<NotificationChannel>(id.uid());
    let written = documents::write_expected(&call, None, removal, Some(&expected)).await?;
    let deleted = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&deleted).written(&written))
}

async fn resume(
    call: Call,
    id: DocumentId<NotificationChannel>,
    _: NoBody,
) -> ApiResult<Json<NotificationChannelView>> {
    if !call.may(Permission::StaffWrite) {
        return Err(Problem::new(Code::Forbidden, "resuming a channel needs the permission staff:write: ask an owner"));
    }
    let action = ChannelAction::Resume { lineage: own_lineage(&call.api)? };
    let written = call.write(DocumentRequest::perform::<NotificationChannel>(id.uid(), &action)).await?;
    show_written(&call, &written)
}

async fn check(
    call: Call,
    id: DocumentId<NotificationChannel>,
    OptionalBody(given): OptionalBody<ChannelTestMessage>,
) -> ApiResult<Json<NotificationChannelCheck>> {
    let (channel, shop_name): (NotificationChannel, String) = {
        let view = call.view(Reading::One).await?;
        (
            documents::find(&view, id)?.read()?,
            settings_in(&view, &call.api.shop)?.name.unwrap_or_else(|| "Agora".to_owned()),
        )
    };
    let language = call.api.shop.rules()?.languages.own;
    let message = test_message(&channel, given, shop_name, call.api.languages().get(language), call.api.new_trace())?;
    match timeout(CHECK_TIMEOUT, send_test(&call.api, &channel, &message)).await {
        Ok(Ok((receipt, delivered))) => Ok(Json::new(&NotificationChannelCheck { accepted: true, receipt, delivered })),
        Ok(Err(failure)) => Err(test_problem(Code::ProviderError, failure.reason())),
        Err(_) => {
            let detail = format!("no response within {CHECK_TIMEOUT:?}: check the address, and the node's firewall");
            let reason = SendReason { text: detail, fault: Some(MessageFault::Unreachable) };
            Err(test_problem(Code::ProviderUnavailable, &reason))
        }
    }
}

fn test_message(
    channel: &NotificationChannel,
    given: ChannelTestMessage,
    shop_name: String,
    language: &Language,
    unique: u128,
) -> ApiResult<OutgoingMessage> {
    let mut check = Check::default();
    let to = given.recipient.0.or_else(|| channel.staff_recipients.first().cloned());
    if to.is_none() && matches!(channel.medium, Medium::Email | Medium::Sms | Medium::Wechat | Medium::Alipay) {
        check.wrong("/recipient", "REQUIRED", "is required");
    }
    if given.template_id.0.is_none() && channel.service.needs_template() {
        check.wrong("/template_id", "REQUIRED", "is required: this service sends no free text");
    }
    let [subject, words] = ["subject", "text"].map(|name| language.named(TextArea::Messages, "channel_test", name));
    let message = OutgoingMessage {
        recipient: to.and_then(|text| recipient(&mut check, "/recipient", channel.medium, &text)).unwrap_or_default(),
        id: format!("test_{unique:032x}"),
        subject: format!("{shop_name}: {subject}"),
        text: words.to_owned(),
        sender_name: shop_name,
        html: Some(maud::html! { p { (words) } }.into_string()),
        unsubscribe_url: None,
        template_id: given.template_id.0,
        parameters: given.parameters.0.unwrap_or_default(),
        exact_parameters: Vec::new(),
        attachments: Vec::new(),
    };
    Ok(check.done(Some(message))?)
}
