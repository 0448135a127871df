//! `/sinks`: creates, reads, changes and checks sinks.

use std::time::Duration;

use agora_actors::{ReadView, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DeletedView, DocumentView, write_expected},
    endpoint::{Call, Endpoint, NoBody, SentBody, written_document},
    forms::{NewBody, PatchBody, RuleWrite},
    kinds::{Sink, SinkAction, WebhookFault},
    outlets::{OutletAccess, seal_given_secret},
    request::{
        check::Check,
        headers::{Expected, Reading},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::{Created, Json, TypedReply},
    },
};
use agora_connectors::OutletFault;
use agora_domain::{
    Document,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    people::{Permission, Permissions, Role},
};
use agora_media::bucket::BucketWriter;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::timeout;

use super::{
    form::FORM,
    progress::{SinkProgress, SinkRuns, ask_leader},
    target::{SinkTarget, clearance},
};
use crate::{
    access::{check_within, granted},
    webhooks::latest,
};

const PATH: &str = "/api/v2/sinks";
const ONE: &str = "/api/v2/sinks/{sink_id}";
/// Maximum size of a secret. The longest are JWTs.
const SECRET_BYTES_MAX: usize = 8_192;
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createSink", create)
            .needs(Permission::WebhooksWrite)
            .about("Creates a sink, which sends events to NATS JetStream, Kafka or a bucket."),
        Endpoint::get(PATH, Access::Shop, "listSinks", list_all)
            .needs(Permission::WebhooksRead)
            .about("Lists the sinks whose permissions the client has, with their progress, oldest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(ONE, Access::Shop, "getSink", read)
            .needs(Permission::WebhooksRead)
            .about("Returns a sink with its state, its lag and its last error."),
        Endpoint::write(Method::PATCH, ONE, "changeSink", change)
            .needs(Permission::WebhooksWrite)
            .about("Changes or pauses a sink. The events that wait go to its new target."),
        Endpoint::write(Method::DELETE, ONE, "deleteSink", delete)
            .needs(Permission::WebhooksWrite)
            .about("Deletes a sink, if `If-Match` names its version. The events that wait are not sent."),
        Endpoint::write(Method::POST, "/api/v2/sinks/{sink_id}/resume", "resumeSink", resume)
            .needs(Permission::WebhooksWrite)
            .about("Lets a paused or disabled sink continue where it stopped. After a restore, only an owner may."),
        Endpoint::act(Method::POST, "/api/v2/sinks/{sink_id}/check", "checkSink", check)
            .needs(Permission::WebhooksWrite)
            .requires(Access::Shop)
            .about("Tests the connection from this node, also of a paused sink. It sends no event."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct SinkCheck {
    /// Whether the target was reached and can store events.
    works: bool,
    /// Otherwise the reason, and what to do.
    error: Option<String>,
    /// The kind of that reason.
    error_code: Option<OutletFault>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Sink")]
struct SinkView {
    #[serde(flatten)]
    sink: DocumentView<Sink>,
    /// Only in reads.
    #[serde(skip_serializing_if = "Option::is_none")]
    progress: Option<SinkProgress>,
}

fn show(call: &Call, view: &ReadView, document: &Document, sink: Sink, runs: &SinkRuns) -> ApiResult<SinkView> {
    let progress = SinkProgress::of(&call.api, view, document.id, &sink, runs.get(&document.id))?;
    Ok(SinkView { sink: DocumentView::with(sink, document, document.index), progress: Some(progress) })
}

fn shown<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<SinkView, STATUS>> {
    let document = written_document(written)?;
    let view = SinkView { sink: DocumentView::new(document, written.index)?, progress: None };
    Ok(TypedReply::new(&view).version(document.version).written(written))
}

fn find(call: &Call, view: &ReadView, id: DocumentId<Sink>) -> ApiResult<(Document, Sink)> {
    let document = documents::find(view, id)?;
    let sink: Sink = document.read()?;
    check_within(call, Sink::KIND.name, &sink.permissions)?;
    Ok((document, sink))
}

/// Returns the sink that a request changes, and the lineage of the cluster. If there is no such sink,
/// the write gets 404, or the stored answer of a retry.
async fn changed_sink(call: &Call, id: DocumentId<Sink>) -> ApiResult<(Option<Sink>, String)> {
    let (view, lineage) = latest(call).await?;
    let sink = view.document(id)?.map(|_| find(call, &view, id)).transpose()?;
    Ok((sink.map(|(_, sink)| sink), lineage))
}

/// Checks what is known about an endpoint without resolving its name.
fn check_endpoint(call: &Call, sink: &Sink) -> ApiResult<()> {
    let (mut check, client) = (Check::default(), &call.api.part::<OutletAccess>().client);
    if let Some(Err(message)) = sink.s3.as_ref().map(|s3| BucketWriter::new(s3, "unused", client)) {
        check.wrong("/s3/endpoint", "INVALID", message);
    }
    Ok(check.done(Some(()))?)
}

async fn create(call: Call, sent: SentBody<NewBody<Sink>>) -> ApiResult<Created<SinkView>> {
    let mut write = RuleWrite::new(&call, &sent).await?;
    seal_given_secret(&call.api, &mut write.given, SECRET_BYTES_MAX)?;
    let (view, lineage) = latest(&call).await?;
    let next_index = view.index() + 1;
    drop(view);
    let command = |write: &RuleWrite| {
        let mut sink = write.content(&FORM)?;
        check_endpoint(&call, &sink)?;
        let wanted = write.given["permissions"].is_array().then_some(sink.permissions.as_slice());
        sink.permissions = granted(&call, Sink::KIND.name, wanted)?;
        if sink.from_index == 0 {
            sink.from_index = next_index;
        }
        (sink.managed_by, sink.lineage) = (call.principal().public_name(), lineage);
        Ok(DocumentRequest::create(&sink).into())
    };
    let written = write.submit(&call, command).await?;
    Ok(shown(&written)?.at(documents::location::<Sink>(&written, PATH)?))
}

async fn list_all(call: Call) -> ApiResult<Json<PageView<SinkView>>> {
    let runs = ask_leader(&call.api).await;
    let item = |view: &ReadView, document: &Document| {
        let sink: Sink = document.read()?;
        let is_shown = call.caller.permissions.include(Permissions::of(&sink.permissions));
        is_shown.then(|| show(&call, view, document, sink, &runs)).transpose()
    };
    documents::page_of::<Sink, _>(&call, ListKey::ALL, item).await
}

async fn read(call: Call, id: DocumentId<Sink>) -> ApiResult<Json<SinkView>> {
    let runs = ask_leader(&call.api).await;
    let view = call.view(Reading::One).await?;
    let (document, sink) = find(&call, &view, id)?;
    let reply = Json::new(&show(&call, &view, &document, sink, &runs)?);
    Ok(reply.version(document.version).read(&view))
}

async fn change(
    call: Call,
    id: DocumentId<Sink>,
    expected: Expected,
    sent: SentBody<PatchBody<Sink>>,
) -> ApiResult<Json<SinkView>> {
    let mut write = RuleWrite::changing(&call, id.uid(), expected, &sent).await?;
    seal_given_secret(&call.api, &mut write.given, SECRET_BYTES_MAX)?;
    changed_sink(&call, id).await?;
    let command = |write: &RuleWrite| {
        let request = write.patch(&FORM)?;
        let DocumentOperation::Put(content) = &request.operation else { return Ok(request.into()) };

        let before: Sink = serde_json::from_value(write.stored_content::<Sink>()?).map_err(Problem::storage)?;
        let after = Sink::parse(content).map_err(Problem::storage)?;
        if after.s3 != before.s3 {
            check_endpoint(&call, &after)?;
        }
        write.replace_with(&after.following(before, call.principal().public_name()))
    };
    shown(&write.submit(&call, command).await?)
}

async fn delete(call: Call, id: DocumentId<Sink>, expected: Expected) -> ApiResult<Json<DeletedView>> {
    changed_sink(&call, id).await?;
    let written = write_expected(&call, None, DocumentRequest::remove::<Sink>(id.uid()), Some(&expected)).await?;
    let body = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&body).written(&written))
}

async fn resume(call: Call, id: DocumentId<Sink>, _: NoBody) -> ApiResult<Json<SinkView>> {
    let (sink, lineage) = changed_sink(&call, id).await?;
    let is_restored = sink.is_some_and(|sink| sink.lineage != lineage);
    if is_restored && !call.caller.permissions.include(Role::Owner.permissions()) {
        return Err(Problem::new(Code::Forbidden, "the shop was restored, so only an owner can resume this sink"));
    }
    let action = SinkAction::Resume { lineage, by: call.principal().public_name() };
    shown(&call.write(DocumentRequest::perform::<Sink>(id.uid(), &action)).await?)
}

async fn check(call: Call, id: DocumentId<Sink>, _: NoBody) -> ApiResult<Json<SinkCheck>> {
    let (sink, cleared) = {
        let (view, _) = latest(&call).await?;
        let (_, sink) = find(&call, &view, id)?;
        let cleared = clearance(&call.api, &view, &sink)?;
        (sink, cleared)
    };
    let test = async {
        let secret = cleared.map_err(|fault| {
            OutletFault::Stopped.error(match fault {
                WebhookFault::Restored => "the shop was restored: an owner must resume the sink first",
                WebhookFault::SecretUnreadable => "the secret cannot be decrypted: enter it again",
                WebhookFault::AccessLost | WebhookFault::Failing | WebhookFault::Gone => {
                    "its manager has lost access: resume the sink first"
                }
            })
        })?;
        SinkTarget::connect(&call.api, &sink, &secret).await?.check(id, &sink).await
    };
    let late = format!("no answer within {CHECK_TIMEOUT:?}: check the address, the firewall and the user's rights");
    let error =
        timeout(CHECK_TIMEOUT, test).await.map_or_else(|_| Some(OutletFault::Unreachable.error(late)), Result::err);
    let (error_code, error) = error.map(|error| (error.code, error.message)).unzip();
    Ok(Json::new(&SinkCheck { works: error.is_none(), error, error_code }))
}
