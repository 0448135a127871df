//! `/webhooks`: creates, reads and changes webhooks.

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    kinds::{Webhook, WebhookAction, WebhookChange, WebhookReplay, WebhookStatus},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        fields::{Whole, present},
        headers::{self, Expected, Reading},
    },
    response::{
        page,
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{
            body, boolean, count, hex, label, list, list_of, object, of, one_of, or_null, string, text, time, whole,
        },
        text::Trace,
    },
};
use agora_api_feed::events::TypeFilter;
use agora_connectors::WebhookSecret;
use agora_domain::{
    Command, Document,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    people::{Permission, Role},
    time::Timestamp,
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    access::{find, granted},
    board::{BoardQuery, WebhookBoard, ask_leader, wait_stored},
    jobs::stored_previous_index,
};

const PATH: &str = "/api/v2/webhooks";
const ONE: &str = "/api/v2/webhooks/{webhook_id}";
const URL_CHARS_MAX: usize = 2_048;
pub const TYPES_MAX: usize = 50;
/// Time for which the previous secret still signs.
const ROTATION_MS: i64 = 24 * 60 * 60 * 1_000;
/// The largest whole number that JavaScript represents exactly.
pub const INDEX_MAX: i64 = (1 << 53) - 1;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createWebhook", create)
            .needs(Permission::WebhooksWrite)
            .about(
                "Creates a webhook for the events from now on. The response contains its secret, which is never shown \
                 again. The secret depends on the Idempotency-Key, so use a new random one.",
            )
            .takes("NewWebhook")
            .makes("WebhookWithSecret"),
        Endpoint::get(PATH, Access::Shop, "listWebhooks", list_all)
            .needs(Permission::WebhooksRead)
            .about("Lists the webhooks whose permissions the client has, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("WebhookPage"),
        Endpoint::get(ONE, Access::Shop, "getWebhook", read)
            .needs(Permission::WebhooksRead)
            .about("Returns a webhook, without its secret.")
            .gives("Webhook"),
        Endpoint::write(Method::PATCH, ONE, "changeWebhook", change)
            .needs(Permission::WebhooksWrite)
            .about("Changes or pauses a webhook. The events that wait go to its new address.")
            .versioned()
            .takes("WebhookPatch")
            .gives("Webhook"),
        Endpoint::write(Method::DELETE, ONE, "deleteWebhook", delete)
            .needs(Permission::WebhooksWrite)
            .about("Deletes a webhook, if `If-Match` names its version. The events that wait are not sent.")
            .versioned()
            .gives("Deleted"),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/rotate-secret", "rotateWebhookSecret", rotate)
            .needs(Permission::WebhooksWrite)
            .about("Gives a webhook a new secret. For 24 hours, its messages are signed with the previous one too.")
            .may_take("Nothing")
            .gives("WebhookWithSecret"),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/resume", "resumeWebhook", resume)
            .needs(Permission::WebhooksWrite)
            .about("Lets a paused or disabled webhook continue where it stopped. After a restore, only an owner may.")
            .may_take("Nothing")
            .gives("Webhook"),
        Endpoint::write(Method::POST, "/api/v2/webhooks/{webhook_id}/replay", "replayWebhook", replay)
            .needs(Permission::WebhooksWrite)
            .about("Sends the events of a range of log indexes again, beside the new ones.")
            .takes("NewWebhookReplay")
            .gives("Webhook"),
    ]
}

pub fn schemas() -> Value {
    let url = || text(URL_CHARS_MAX);
    let types = || list_of(json!({"type": "string", "examples": ["order.*"]}), 1, TYPES_MAX);
    let faults = ["FAILING", "GONE", "RESTORED", "ACCESS_LOST", "SECRET_UNREADABLE"];
    let webhook = documents::schema::<Webhook>(object([
        ("name", or_null(string())),
        ("url", url()),
        ("types", types()),
        ("status", one_of(&["ACTIVE", "PAUSED", "DISABLED"])),
        ("disabled_reason", or_null(one_of(&faults))),
        ("failing_since", or_null(time())),
        ("permissions", list("Permission")),
        ("managed_by", string()),
        ("lineage", hex(32)),
        ("announces_restore", boolean()),
        ("start_index", count()),
        ("replay", or_null(of("WebhookReplay"))),
        ("previous_secret_expires_at", or_null(time())),
    ]));
    let mut with_secret = webhook.clone();
    with_secret["properties"]["secret"] = string();
    json!({
        "NewWebhook": body([
            ("name?", label(NAME_CHARS_MAX)),
            ("url", url()),
            ("types", types()),
            ("permissions?", list("Permission")),
        ]),
        "WebhookPatch": body([
            ("name?", label(NAME_CHARS_MAX)),
            ("url?", url()),
            ("types?", types()),
            ("status?", one_of(&["ACTIVE", "PAUSED"])),
        ]),
        "NewWebhookReplay": body([("from_index", whole(1, INDEX_MAX)), ("to_index?", whole(1, INDEX_MAX))]),
        "WebhookReplay": object([("from_index", count()), ("to_index", count()), ("number", count())]),
        "Webhook": webhook,
        "WebhookWithSecret": with_secret,
        "WebhookPage": page::schema("Webhook"),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewWebhook {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    url: String,
    types: Vec<String>,
    #[serde(default, deserialize_with = "present")]
    permissions: Option<Vec<Permission>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WebhookPatch {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    url: Option<String>,
    #[serde(default, deserialize_with = "present")]
    types: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    status: Option<WebhookStatus>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewWebhookReplay {
    from_index: Whole,
    #[serde(default, deserialize_with = "present")]
    to_index: Option<Whole>,
}

#[derive(Serialize)]
struct WebhookWithSecret {
    #[serde(flatten)]
    webhook: DocumentView<Webhook>,
    secret: String,
}

/// Checks the fields that a new webhook and a change have in common.
fn check_fields(call: &Call, check: &mut Check, name: Option<&str>, url: Option<&str>, types: Option<&[String]>) {
    if let Some(name) = name {
        check.label(format_args!("/name"), name, NAME_CHARS_MAX);
    }
    if url.is_some_and(|url| url.chars().count() > URL_CHARS_MAX) {
        check.wrong(format_args!("/url"), "TOO_LONG", format_args!("must have at most {URL_CHARS_MAX} characters"));
    } else if let Some(Err(message)) = url.map(|url| call.api.part::<WebhookBoard>().rules.check_url(url)) {
        check.wrong(format_args!("/url"), "INVALID", format_args!("{message}"));
    }
    if types.is_some_and(|types| !(1..=TYPES_MAX).contains(&types.len())) {
        check.wrong(format_args!("/types"), "WRONG_LENGTH", format_args!("must have 1 to {TYPES_MAX} types"));
    } else if let Some(Err(message)) = types.map(TypeFilter::parse) {
        check.wrong(format_args!("/types"), "INVALID", format_args!("{message}"));
    }
}

/// Returns the rows with all that the client can know, and the lineage of the cluster.
pub async fn latest(call: &Call) -> ApiResult<(ReadView, String)> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let lineage = call.api.lineage().ok_or_else(|| Problem::new(Code::Syncing, "this node has not joined yet"))?;
    Ok((view, Trace(lineage).to_string()))
}

fn with_secret(call: &Call, written: &Written, success: Success) -> ApiResult<Reply> {
    let document = written_document(written)?;
    // A retry after a change of the keyring has generated another secret than the stored one.
    let secret = call.api.part::<WebhookBoard>().unseal(&document.read::<Webhook>()?.sealed_secret);
    let secret = secret.ok_or_else(|| Problem::storage("cannot read the secret of the webhook: rotate it"))?;
    let view = WebhookWithSecret { webhook: DocumentView::new(document, written.index)?, secret };
    Ok(Reply::json(success, &view).version(document.version).written(written.index, written.replayed))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let sent = call.body().await?;
    let NewWebhook { name, url, types, permissions } = parse(&sent)?;
    let mut check = Check::default();
    check_fields(&call, &mut check, name.as_deref(), Some(url.as_str()), Some(types.as_slice()));
    check.done(Some(()))?;
    let permissions = granted(&call, Webhook::KIND.name, permissions.as_deref())?;
    let (view, lineage) = latest(&call).await?;
    let (board, secret) = (call.api.part::<WebhookBoard>(), WebhookSecret::text_of(&call.secret("webhook", &url)?));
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
        sealed_secret: board.seal(&secret),
        sealed_previous_secret: None,
        previous_secret_expires_at: None,
    };
    drop(view);
    let operation = DocumentOperation::Create(json_text(&webhook));
    let request = DocumentRequest { kind: Webhook::KIND.number, id: None, if_version: None, operation };
    let written = call.write_under(call.key_of_content(&sent)?, Command::Document(request)).await?;
    board.created.notify_one();
    let location = format!("{PATH}/{}", DocumentId::<Webhook>::from(written_document(&written)?.id));
    Ok(with_secret(&call, &written, Success::Created)?.at(location))
}

async fn list_all(call: Call) -> ApiResult<Reply> {
    let show = |_: &ReadView, document: &Document| {
        let webhook: Webhook = document.read()?;
        let is_shown = webhook.is_within(call.caller.permissions);
        Ok(is_shown.then(|| DocumentView::with(webhook, document, document.index)))
    };
    documents::page::<Webhook, _>(&call, ListKey::ALL, show).await
}

async fn read(call: Call) -> ApiResult<Reply> {
    let id = path_id::<Webhook>(&call)?;
    let view = call.view(Reading::One).await?;
    let (document, webhook) = find(&call, &view, id)?;
    let reply = if headers::has_already(&call.headers, document.version) {
        Reply::not_modified(document.version)
    } else {
        Reply::json(Success::Ok, &DocumentView::with(webhook, &document, document.index)).version(document.version)
    };
    Ok(reply.read(view.index(), view.staleness()))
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
        documents::change_under(call, Some(key), self.id, expected, DocumentOperation::Perform(json_text(&action)))
            .await
    }
}

fn shown(written: &Written) -> ApiResult<Reply> {
    show_written::<Webhook>(written, written_document(written)?, Success::Ok)
}

async fn change(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<Webhook>(&call)?, headers::if_match(&call.headers)?);
    let sent = call.body().await?;
    let WebhookPatch { name, url, types, status } = parse(&sent)?;
    let mut check = Check::default();
    check_fields(&call, &mut check, name.as_deref(), url.as_deref(), types.as_deref());
    if status == Some(WebhookStatus::Disabled) {
        check.wrong(format_args!("/status"), "INVALID", format_args!("must be ACTIVE or PAUSED"));
    }
    if name.is_none() && url.is_none() && types.is_none() && status.is_none() {
        check.wrong(format_args!(""), "REQUIRED", format_args!("must have at least one field"));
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
    shown(&write.perform(&call, &sent, Some(&expected), WebhookAction::Change(change)).await?)
}

async fn delete(call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<Webhook>(&call)?, headers::if_match(&call.headers)?);
    WebhookWrite::begin(&call, id).await?;
    let written = documents::change(&call, id, Some(&expected), DocumentOperation::Remove).await?;
    let body = json!({"id": id, "deleted": true, "log_index": written.index});
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}

async fn rotate(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<Webhook>(&call)?;
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let write = WebhookWrite::begin(&call, id).await?;
    let secret = WebhookSecret::text_of(&call.secret("webhook", &id.uid().to_string())?);
    let action = WebhookAction::RotateSecret {
        sealed_secret: call.api.part::<WebhookBoard>().seal(&secret),
        previous_expires_at: Timestamp::clamped(call.api.shop.wall_ms() + ROTATION_MS),
    };
    with_secret(&call, &write.perform(&call, &[], None, action).await?, Success::Ok)
}

async fn resume(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<Webhook>(&call)?;
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let write = WebhookWrite::begin(&call, id).await?;
    let is_restored = write.webhook.as_ref().is_some_and(|webhook| webhook.lineage != write.lineage);
    if is_restored && !call.caller.permissions.include(Role::Owner.permissions()) {
        return Err(Problem::new(Code::Forbidden, "the shop was restored, so only an owner can resume this webhook"));
    }
    let action = WebhookAction::Resume { lineage: write.lineage.clone(), by: call.principal().public_name() };
    shown(&write.perform(&call, &[], None, action).await?)
}

async fn replay(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<Webhook>(&call)?;
    let sent = call.body().await?;
    let given = parse::<NewWebhookReplay>(&sent)?;
    let mut check = Check::default();
    let from = check.whole(format_args!("/from_index"), given.from_index, 1, INDEX_MAX);
    let to = given.to_index.and_then(|to| check.whole(format_args!("/to_index"), to, 1, INDEX_MAX));
    let from_index = check.done(from)?.unsigned_abs();
    let write = WebhookWrite::begin(&call, id).await?;
    let to_index = to.map_or(write.head_index, |to| to.unsigned_abs().min(write.head_index));
    let mut check = Check::default();
    if from_index > to_index {
        check.wrong(format_args!("/from_index"), "INVALID", format_args!("is after the end of the range, {to_index}"));
    }
    // Concurrent requests, also on different nodes, have the same log index but different trace ids.
    let number = call.api.new_trace() as u64 % INDEX_MAX.unsigned_abs() + 1;
    let replay = check.done(Some(WebhookReplay { from_index, to_index, number }))?;
    shown(&write.perform(&call, &sent, None, WebhookAction::StartReplay(replay)).await?)
}
