//! `/config/report-export`: the bucket for the hourly files, and the state of their uploads.

use agora_api_base::{
    access::auth::Access,
    documents::{
        forms::{
            form::{FieldType, FormField, optional, preset},
            reader::{Form, without_faults},
            replace,
            write::RuleWrite,
        },
        json_text,
    },
    endpoint::{Call, Endpoint},
    request::{check::Check, headers::Reading},
    response::{
        descriptions::described,
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::{count, hex, object, of, one_of, or_null, string, time},
    },
    shared::bucket::bucket_fields,
};
use agora_connectors::OutletFault;
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentOperation},
    people::{Permission, Role},
};
use agora_media::bucket::BucketWriter;
use http::Method;
use serde_json::{Value, json};

use super::{
    board::{STATES, UploadBoard, ask_leader, clearance, lineage},
    report_export::ReportExport,
};

const PATH: &str = "/api/v2/config/report-export";
const SECRET_BYTES_MAX: usize = 1_024;
/// Fields of responses that a request may contain, so that a client can send back what it has read.
const IGNORED: [&str; 4] = ["managed_by", "lineage", "failing_since", "progress"];

static FORM: Form<ReportExport> = Form::new(fields, without_faults);

fn fields() -> Vec<FormField> {
    vec![
        optional("s3", bucket_fields()),
        preset("paused", FieldType::Flag, false),
        optional("secret", FieldType::Text("the secret key")),
    ]
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getReportExport", read)
            .needs(Permission::WebhooksRead)
            .about("Returns the bucket for the hourly Parquet files, with the state of their uploads.")
            .gives("ReportExport"),
        Endpoint::write(Method::PUT, PATH, "replaceReportExport", put)
            .versioned()
            .needs(Permission::WebhooksWrite)
            .about("Sets, pauses or removes the hourly Parquet upload. It also needs `orders:read` and `catalog:read`.")
            .takes("NewReportExport")
            .gives("ReportExport"),
    ]
}

pub fn schemas() -> Value {
    let mut all = replace::schemas::<ReportExport>("ReportExport", &fields());
    if let Some(fields) = all["ReportExport"]["properties"].as_object_mut() {
        fields.remove("secret");
        let own = [or_null(string()), or_null(hex(32)), or_null(time()), of("ReportExportProgress")];
        fields.extend(IGNORED.map(str::to_owned).into_iter().zip(own));
    }
    all["ReportExportProgress"] = object([
        ("state", one_of(&STATES)),
        ("uploaded_until", or_null(time())),
        ("uploaded_files", count()),
        ("last_upload_at", or_null(time())),
        ("last_error", or_null(string())),
        ("last_error_code", or_null(one_of(&OutletFault::NAMES))),
        ("last_error_at", or_null(time())),
    ]);
    described(all, include_str!("descriptions.txt"))
}

async fn read(call: Call) -> ApiResult<Reply> {
    let (rows, id) = (call.view(Reading::One).await?, ReportExport::KIND.only_id());
    let stopped = clearance(&call.api, &rows, rows.content(id)?.unwrap_or_default())?.err();
    let run = if stopped.is_none() { ask_leader(&call.api).await } else { None };
    let running = run.as_ref().map(|run| if run.streak.is_some() { "RETRYING" } else { "RUNNING" });
    let run = run.unwrap_or_default();
    let (error, last_error_at) = run.last_error.unzip();
    let (last_error_code, last_error) = error.map(|error| (error.code, error.message)).unzip();
    let progress = json!({
        "state": stopped.or(running).unwrap_or("UNKNOWN"),
        "uploaded_until": run.uploaded_until,
        "uploaded_files": run.uploaded_files,
        "last_upload_at": run.last_upload_at,
        "last_error": last_error,
        "last_error_code": last_error_code,
        "last_error_at": last_error_at,
    });
    replace::show_stored::<ReportExport>(&rows, id, json!({"progress": progress}))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let mut write = replace::receive(&mut call, ReportExport::KIND.only_id()).await?;
    if !call.may(Permission::OrdersRead) || !call.may(Permission::CatalogRead) {
        let detail = "the files have all orders and products, so this needs orders:read and catalog:read";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    if let Value::Object(fields) = &mut write.given {
        fields.retain(|name, _| !IGNORED.contains(&name.as_str()));
    }
    // The secret is encrypted first, so that the request's fingerprint does not depend on clear text.
    if let Some(Value::String(secret)) = write.given.get_mut("secret") {
        let mut check = Check::default();
        if secret.trim().is_empty() {
            check.wrong(format_args!("/secret"), "INVALID", format_args!("must not be blank"));
        } else if secret.len() > SECRET_BYTES_MAX {
            let at = format_args!("/secret");
            check.wrong(at, "INVALID", format_args!("must have at most {SECRET_BYTES_MAX} characters"));
        }
        *secret = check.done(Some(call.api.part::<UploadBoard>().seal(secret)))?;
    }
    let command = |write: &RuleWrite| {
        let content = json_text(&replacement(&call, write)?);
        write.request::<ReportExport>(DocumentOperation::Put(content)).map(Command::Document)
    };
    replace::show_written::<ReportExport>(&write.submit(&call, command).await?, json!({}))
}

/// Returns the document as it is stored.
fn replacement(call: &Call, write: &RuleWrite) -> ApiResult<ReportExport> {
    let ReportExport { s3, paused, secret, .. } = write.content(&FORM)?;
    let stored = serde_json::from_value::<Option<ReportExport>>(write.stored_content::<ReportExport>()?);
    let (before, mut check) = (stored.map_err(Problem::storage)?.unwrap_or_default(), Check::default());
    let (own, is_owner) = (lineage(&call.api), call.caller.permissions.include(Role::Owner.permissions()));
    let restored = before.lineage.filter(|earlier| Some(earlier) != own.as_ref());
    let Some(s3) = s3 else {
        // Otherwise anybody could resume by removing the bucket and adding it again.
        return Ok(ReportExport { lineage: restored.filter(|_| !is_owner), ..ReportExport::default() });
    };
    if let Err(message) = BucketWriter::new(&s3, "unused", &call.api.part::<UploadBoard>().client) {
        check.wrong(format_args!("/s3/endpoint"), "INVALID", format_args!("{message}"));
    }
    // Otherwise a client could have requests to its own server signed with the secret.
    let is_same_server = before.s3.is_some_and(|before| before.endpoint == s3.endpoint);
    let secret = secret.or(before.secret.filter(|_| is_same_server));
    if secret.is_none() {
        check.wrong(format_args!("/secret"), "REQUIRED", format_args!("is required"));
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
