//! `/webhooks`: creates, reads and changes webhooks.

use std::fmt;

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DeletedView, DocumentView, shown, write_expected},
    endpoint::{Call, Endpoint, NoBody, SentBody, written_document},
    kinds::{INDEX_MAX, TYPES_MAX, Webhook, WebhookAction, WebhookChange, WebhookReplay, WebhookStatus},
    outlets::OutletAccess,
    request::{
        check::Check,
        checked_body::{Checked, ValidFields, apply},
        headers::{self, Expected, Reading},
        inputs::{Label, Omittable, Ranged, Unchecked},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        text::Trace,
        typed::{Created, Json, TypedReply},
    },
};
use agora_api_feed::events::TypeFilter;
use agora_connectors::WebhookSecret;
use agora_domain::{
    Document, ErrorText,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::{Permission, Role},
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    access::{find, granted},
    board::{BoardQuery, ask_leader, wait_stored},
    jobs::stored_previous_index,
};

const PATH: &str = "/api/v2/webhooks";
const ONE: &str = "/api/v2/webhooks/{webhook_id}";
const URL_CHARS_MAX: usize = 2_048;
/// Time for which the previous secret still signs.
const ROTATION_MS: i64 = 24 * 60 * 60 * 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createWebhook", create).needs(Permission::WebhooksWrite).about(
            "Creates a webhook for the events from now on. The response contains its secret, which is never shown \
                 again. The secret depends on the Idempotency-Key, so use a new random one.",
        ),
        Endpoint::get(PATH, Access::Shop, "listWebhooks", list_all)
            .needs(Permission::WebhooksRead)
            .about("Lists the webhooks whose permissions the client has, oldest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(ONE, Access::Shop, "getWebhook", read)
            .needs(Permission::WebhooksRead)
            .about("Returns a webhook, without its secret."),
        Endpoint::write(Method::PATCH, ONE, "changeWebhook", change)
            .needs(Permission::WebhooksWrite)
            .about("Changes or pauses a webhook. The events that wait go to its new address."),
        Endpoint::write(Method::DELETE, ONE, "deleteWebhook", delete)
            .needs(Permission::WebhooksWrite)
            .about("Deletes a webhook, if `If-Match` names its version. The events that wait are not sent."),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/rotate-secret", "rotateWebhookSecret", rotate)
            .needs(Permission::WebhooksWrite)
            .about("Gives a webhook a new secret. For 24 hours, its messages are signed with the previous one too."),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/resume", "resumeWebhook", resume)
            .needs(Permission::WebhooksWrite)
            .about("Lets a paused or disabled webhook continue where it stopped. After a restore, only an owner may."),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/replay", "replayWebhook", replay)
            .needs(Permission::WebhooksWrite)
            .about("Sends the events of a range of log indexes again, beside the new ones."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewWebhook {
    #[serde(default)]
    name: Omittable<Label<NAME_CHARS_MAX>>,
    #[schemars(length(max = URL_CHARS_MAX))]
    url: String,
    types: GivenEventTypes,
    #[serde(default)]
    permissions: Omittable<Vec<Permission>>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct WebhookPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    #[schemars(length(max = URL_CHARS_MAX))]
    url: Omittable<String>,
    types: Omittable<GivenEventTypes>,
    #[schemars(with = "String", extend("enum" = [WebhookStatus::Active, WebhookStatus::Paused]))]
    status: Omittable<WebhookStatus>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewWebhookReplay {
    /// The first log index whose events are sent.
    from_index: Ranged<u64, 1, INDEX_MAX>,
    /// The last one. Default and maximum: the end of the feed.
    #[serde(default)]
    to_index: Omittable<Ranged<u64, 1, INDEX_MAX>>,
}

#[derive(Serialize, JsonSchema)]
struct WebhookWithSecret {
    #[serde(flatten)]
    webhook: DocumentView<Webhook>,
    /// The key of the signatures, for a library of Standard Webhooks.
    secret: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minItems" = 1, "maxItems" = TYPES_MAX))]
#[schemars(extend("items" = {"type": "string", "examples": ["order.*"]}))]
struct GivenEventTypes(Vec<String>);

impl Unchecked for GivenEventTypes {
    type Valid = Vec<String>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<String>> {
        if !(1..=TYPES_MAX).contains(&self.0.len()) {
            check.wrong(at, "WRONG_LENGTH", ErrorText::new("must have 1 to {max} types").with("max", TYPES_MAX));
        } else if let Err(message) = TypeFilter::parse(&self.0) {
            check.wrong(at, "INVALID", message);
        }
        Some(self.0)
    }
}

fn check_url(call: &Call, check: &mut Check, url: &str) {
    if url.chars().count() > URL_CHARS_MAX {
        check.wrong(
            "/url",
            "TOO_LONG",
            ErrorText::new("must have at most {max} characters").with("max", URL_CHARS_MAX),
        );
    } else if let Err(message) = call.api.part::<OutletAccess>().client.rules().check_url(url) {
        check.wrong("/url", "INVALID", message);
    }
}

/// Returns the rows with all that the client can know, and the lineage of the cluster.
pub async fn latest(call: &Call) -> ApiResult<(ReadView, String)> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let lineage = call.api.lineage().ok_or_else(|| Problem::new(Code::Syncing, "this node has not joined yet"))?;
    Ok((view, Trace(lineage).to_string()))
}

fn with_secret<const STATUS: u16>(call: &Call, written: &Written) -> ApiResult<TypedReply<WebhookWithSecret, STATUS>> {
    let document = written_document(written)?;
    // A retry after a change of the keyring has generated another secret than the stored one.
    let secret = call.api.part::<OutletAccess>().unseal(&document.read::<Webhook>()?.sealed_secret);
    let secret = secret.ok_or_else(|| Problem::storage("cannot read the secret of the webhook: rotate it"))?;
    let view = WebhookWithSecret { webhook: DocumentView::new(document, written.index)?, secret };
    Ok(TypedReply::new(&view).version(document.version).written(written))
}

async fn create(call: Call, sent: SentBody<NewWebhook>) -> ApiResult<Created<WebhookWithSecret>> {
    let NewWebhook { name, url, types, permissions } = sent.parse()?;
    let mut check = Check::default();
    let name = check.value("/name", name);
    check_url(&call, &mut check, &url);
    let types = check.value("/types", types);
    check.done(Some(()))?;
    let permissions = granted(&call, Webhook::KIND.name, permissions.0.as_deref())?;
    let (view, lineage) = latest(&call).await?;
    let secret = WebhookSecret::text_of(&call.secret("webhook", &url)?);
    let webhook = Webhook {
        name,
        url,
        types,
        status: WebhookStatus::Active,
        disabled_reason: None,
        failing_since: None,
        permissions,
        managed_by: call.principal().public_name(),
        lineage,
        announces_restore: false,
        start_index: view.index(),
        replay: None,
        sealed_secret: call.api.part::<OutletAccess>().seal(&secret),
        sealed_previous_secret: None,
        previous_secret_expires_at: None,
    };
    drop(view);

    let written = call.write_under(call.key_of_content(sent.bytes())?, DocumentRequest::create(&webhook)).await?;
    Ok(with_secret(&call, &written)?.at(documents::location::<Webhook>(&written, PATH)?))
}

async fn list_all(call: Call) -> ApiResult<Json<PageView<DocumentView<Webhook>>>> {
    let show = |_: &ReadView, document: &Document| {
        let webhook: Webhook = document.read()?;
        let is_shown = webhook.is_within(call.caller.permissions);
        Ok(is_shown.then(|| DocumentView::with(webhook, document, document.index)))
    };
    documents::page_of::<Webhook, _>(&call, ListKey::ALL, show).await
}

async fn read(call: Call, id: DocumentId<Webhook>) -> ApiResult<Json<DocumentView<Webhook>>> {
    let view = call.view(Reading::One).await?;
    let (document, webhook) = find(&call, &view, id)?;
    let reply = if headers::has_already(&call.headers, document.version) {
        Json::not_modified(document.version)
    } else {
        Json::new(&DocumentView::with(webhook, &document, document.index)).version(document.version)
    };
    Ok(reply.read(&view))
}

/// The webhook that a request changes.
struct WebhookWrite {
    id: DocumentId<Webhook>,
    /// `None` for a retry, which gets its stored answer even if the webhook was deleted since.
    webhook: Option<Webhook>,
    head_index: u64,
    lineage: String,
}

impl WebhookWrite {
    async fn begin(call: &Call, id: DocumentId<Webhook>) -> ApiResult<Self> {
        let (view, lineage) = latest(call).await?;
        let is_gone = view.document(id)?.is_none() && call.is_retry(&view)?;
        let webhook = if is_gone { None } else { Some(find(call, &view, id)?.1) };
        Ok(Self { id, webhook, head_index: view.index(), lineage })
    }

    /// An action depends on the time and on the log, so a retry is recognised by what was `sent`.
    async fn perform(
        &self,
        call: &Call,
        sent: &[u8],
        expected: Option<&Expected>,
        action: WebhookAction,
    ) -> ApiResult<Written> {
        let target = format!("{} {:?} ", self.id, expected.map(Expected::fingerprint));
        let key = call.key_of_content(&[target.as_bytes(), sent].concat())?;
        write_expected(call, Some(key), DocumentRequest::perform::<Webhook>(self.id.uid(), &action), expected).await
    }
}

async fn change(
    call: Call,
    id: DocumentId<Webhook>,
    expected: Expected,
    sent: SentBody<WebhookPatch>,
) -> ApiResult<Json<DocumentView<Webhook>>> {
    let WebhookPatch { name, url: Omittable(url), types, status: Omittable(status) } = sent.parse()?;
    let is_empty = name.0.is_none() && url.is_none() && types.0.is_none() && status.is_none();

    let mut check = Check::default();
    let name = check.value("/name", name);
    if let Some(url) = &url {
        check_url(&call, &mut check, url);
    }
    let types = check.value("/types", types);
    if status == Some(WebhookStatus::Disabled) {
        check.wrong("/status", "INVALID", "must be ACTIVE or PAUSED");
    }
    if is_empty {
        check.wrong("", "REQUIRED", "must have at least one field");
    }
    check.done(Some(()))?;
    let write = WebhookWrite::begin(&call, id).await?;
    let reply = ask_leader(&call.api, id, BoardQuery::Store).await?;
    // A new leader continues after `start_index`, but takes `previous_id` from the cursors.
    if !wait_stored(&call.api, |view| Ok(stored_previous_index(view, id.uid())? >= reply.previous_index)).await? {
        return Err(Problem::new(Code::Overloaded, "the position of the webhook is not stored yet: try again"));
    }
    let delivered_index = reply.progress.map_or(0, |progress| progress.delivered_index);
    let change = WebhookChange { name, url, types, status, delivered_index, by: call.principal().public_name() };
    shown(&write.perform(&call, sent.bytes(), Some(&expected), WebhookAction::Change(change)).await?)
}

async fn delete(call: Call, id: DocumentId<Webhook>, expected: Expected) -> ApiResult<Json<DeletedView>> {
    WebhookWrite::begin(&call, id).await?;
    let written = write_expected(&call, None, DocumentRequest::remove::<Webhook>(id.uid()), Some(&expected)).await?;
    let body = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&body).written(&written))
}

async fn rotate(call: Call, id: DocumentId<Webhook>, _: NoBody) -> ApiResult<Json<WebhookWithSecret>> {
    let write = WebhookWrite::begin(&call, id).await?;
    let secret = WebhookSecret::text_of(&call.secret("webhook", &id.uid().to_string())?);
    let action = WebhookAction::RotateSecret {
        sealed_secret: call.api.part::<OutletAccess>().seal(&secret),
        previous_expires_at: Timestamp::clamped(call.api.shop.now_ms() + ROTATION_MS),
    };
    with_secret(&call, &write.perform(&call, &[], None, action).await?)
}

async fn resume(call: Call, id: DocumentId<Webhook>, _: NoBody) -> ApiResult<Json<DocumentView<Webhook>>> {
    let write = WebhookWrite::begin(&call, id).await?;
    let is_restored = write.webhook.as_ref().is_some_and(|webhook| webhook.lineage != write.lineage);
    if is_restored && !call.caller.permissions.include(Role::Owner.permissions()) {
        return Err(Problem::new(Code::Forbidden, "the shop was restored, so only an owner can resume this webhook"));
    }
    let action = WebhookAction::Resume { lineage: write.lineage.clone(), by: call.principal().public_name() };
    shown(&write.perform(&call, &[], None, action).await?)
}

async fn replay(
    call: Call,
    id: DocumentId<Webhook>,
    sent: SentBody<NewWebhookReplay>,
) -> ApiResult<Json<DocumentView<Webhook>>> {
    let Checked::<NewWebhookReplay> { from_index, to_index } = sent.valid()?;
    let write = WebhookWrite::begin(&call, id).await?;
    let to_index = to_index.map_or(write.head_index, |to| to.min(write.head_index));
    let mut check = Check::default();
    if from_index > to_index {
        let message = ErrorText::new("is after the end of the range, {to_index}").with("to_index", to_index);
        check.wrong("/from_index", "INVALID", message);
    }
    // Concurrent requests, also on different nodes, have the same log index but different trace ids.
    let number = call.api.new_trace() as u64 % INDEX_MAX.unsigned_abs() + 1;
    let replay = check.done(Some(WebhookReplay { from_index, to_index, number }))?;
    shown(&write.perform(&call, sent.bytes(), None, WebhookAction::StartReplay(replay)).await?)
}
