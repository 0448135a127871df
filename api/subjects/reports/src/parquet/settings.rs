//! `/config/report-export`: the bucket for the hourly files, and the state of their uploads.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, NewBody, RuleWrite,
        replace::{self, ReplacedView},
        without_faults,
    },
    outlets::{self, LastOutletError, OutletAccess, seal_given_secret},
    paused::PausedWork,
    request::{
        check::Check,
        headers::{Expected, Reading},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        text::Trace,
        typed::Json,
    },
};
use agora_domain::{
    document::{DocumentBody, DocumentRequest},
    people::{Permission, Role},
    time::Timestamp,
};
use agora_media::bucket::BucketWriter;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    board::{MANAGER_NEEDS, SERVICE, STATES, UploadRun, clearance},
    report_export::ReportExport,
};

const PATH: &str = "/api/v2/config/report-export";
const SECRET_BYTES_MAX: usize = 1_024;
/// Fields of responses that a request may contain, so that a client can send back what it has read.
const IGNORED: [&str; 4] = ["managed_by", "lineage", "failing_since", "progress"];

static FORM: Form<ReportExport> = Form::new(without_faults);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getReportExport", read)
            .needs(Permission::WebhooksRead)
            .about("Returns the bucket for the hourly Parquet files, with the state of their uploads."),
        Endpoint::write(Method::PUT, PATH, "replaceReportExport", put).needs(Permission::WebhooksWrite).about(
            "Sets, pauses or removes the hourly Parquet upload. It also needs `orders:read` and `catalog:read`.",
        ),
    ]
}

pub fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let id = ReportExport::KIND.only_id();
    let export: ReportExport = view.content(id)?.unwrap_or_default();
    let lineage = Some(Trace(lineage).to_string());
    let Some(target) = export.s3.filter(|_| !export.paused && export.lineage != lineage) else { return Ok(Vec::new()) };

    let patch = DocumentRequest::patch::<ReportExport>(id, &json!({"lineage": lineage}));
    let work = PausedWork::resumed_by::<ReportExport>(id, target.bucket, patch);
    Ok(vec![work.managed_by(view, &export.managed_by.unwrap_or_default(), &MANAGER_NEEDS)?])
}

type ReportExportView = ReplacedView<ReportExport, Option<ReportExportReading>>;

#[derive(Serialize, JsonSchema)]
struct ReportExportReading {
    /// Only in reads.
    progress: ReportExportProgress,
}

/// All but `state` is in the leader's memory, so it begins again with each leader and each change.
#[derive(Serialize, JsonSchema)]
struct ReportExportProgress {
    /// `OFF` without a bucket. `RETRYING` after a failure, and `UNKNOWN` while the leader does not
    /// reply. `RESTORED`, `ACCESS_LOST` and `SECRET_UNREADABLE` end when it is saved again: by an
    /// owner, by another client, or with the secret.
    #[schemars(extend("enum" = STATES))]
    state: &'static str,
    /// The bucket has all facts that the shop has recorded before this time.
    uploaded_until: Option<Timestamp>,
    /// The number of uploaded files.
    uploaded_files: u64,
    /// The time of the last of them.
    last_upload_at: Option<Timestamp>,
    #[serde(flatten)]
    error: LastOutletError,
}

async fn read(call: Call) -> ApiResult<Json<ReportExportView>> {
    let (rows, id) = (call.view(Reading::One).await?, ReportExport::KIND.only_id());
    let stopped = clearance(&call.api, &rows, rows.content(id)?.unwrap_or_default())?.err();
    let run = if stopped.is_none() { outlets::progress::<UploadRun>(&call.api, SERVICE).await } else { None };
    let running = run.as_ref().map(|run| if run.health.is_retrying() { "RETRYING" } else { "RUNNING" });
    let run = run.unwrap_or_default();
    let progress = ReportExportProgress {
        state: stopped.or(running).unwrap_or("UNKNOWN"),
        uploaded_until: run.uploaded_until,
        uploaded_files: run.uploaded_files,
        last_upload_at: run.last_upload_at,
        error: run.health.into_last_error(),
    };
    replace::stored(&rows, id, Some(ReportExportReading { progress }))
}

async fn put(
    call: Call,
    expected: Expected,
    sent: SentBody<NewBody<ReportExport>>,
) -> ApiResult<Json<ReportExportView>> {
    let mut write = replace::begin(&call, ReportExport::KIND.only_id(), expected, &sent).await?;
    if !call.may(Permission::OrdersRead) || !call.may(Permission::CatalogRead) {
        let detail = "the files have all orders and products, so this needs orders:read and catalog:read";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    if let Value::Object(fields) = &mut write.given {
        fields.retain(|name, _| !IGNORED.contains(&name.as_str()));
    }
    seal_given_secret(&call.api, &mut write.given, SECRET_BYTES_MAX)?;

    let command = |write: &RuleWrite| write.replace_with(&replacement(&call, write)?);
    replace::written(&write.submit(&call, command).await?, None)
}

/// Returns the document as it is stored.
fn replacement(call: &Call, write: &RuleWrite) -> ApiResult<ReportExport> {
    let ReportExport { s3, paused, secret, .. } = write.content(&FORM)?;
    let stored = serde_json::from_value::<Option<ReportExport>>(write.stored_content::<ReportExport>()?);
    let (before, mut check) = (stored.map_err(Problem::storage)?.unwrap_or_default(), Check::default());
    let own = call.api.lineage().map(|lineage| Trace(lineage).to_string());
    let is_owner = call.caller.permissions.include(Role::Owner.permissions());
    let restored = before.lineage.filter(|earlier| Some(earlier) != own.as_ref());
    let Some(s3) = s3 else {
        // Otherwise anybody could resume by removing the bucket and adding it again.
        return Ok(ReportExport { lineage: restored.filter(|_| !is_owner), ..ReportExport::default() });
    };
    if let Err(message) = BucketWriter::new(&s3, "unused", &call.api.part::<OutletAccess>().client) {
        check.wrong("/s3/endpoint", "INVALID", message);
    }
    // Otherwise a client could have requests to its own server signed with the secret.
    let is_same_server = before.s3.is_some_and(|before| before.endpoint == s3.endpoint);
    let secret = secret.or(before.secret.filter(|_| is_same_server));
    if secret.is_none() {
        check.wrong("/secret", "REQUIRED", "is required");
    }
    check.done(Some(()))?;
    let lineage = match restored {
        Some(earlier) if paused => Some(earlier),
        Some(_) if !is_owner => {
            return Err(Problem::new(Code::Forbidden, "the shop was restored, so only an owner can resume the export"));
        }
        _ => own,
    };
    let (managed_by, failing_since) = (Some(call.principal().public_name()), before.failing_since.filter(|_| !paused));
    Ok(ReportExport { s3: Some(s3), paused, secret, managed_by, lineage, failing_since })
}
