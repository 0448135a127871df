//! `/cluster/backups`: backups of the shop, made by the node that receives the request. Needs the
//! administrator's key.
//!
//! `/cluster/snapshots` is an older name for listing and creating backups, and keeps its shorter
//! responses.

use std::sync::Arc;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::body::{Nothing, parse_or_empty},
    response::{
        problem::{ApiResult, Code, FieldError, Problem, Success},
        reply::Reply,
        schema::{about, boolean, count, hex, list, object, string, time},
        time::Time,
    },
};
use agora_domain::people::Permission;
use agora_raft::BackupError;
use agora_storage::backup::{BACKUPS_MAX, Backup, BackupTarget};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/backups", Access::Admin, "listBackups", backups)
            .needs(Permission::ClusterRead)
            .about("Lists the backups in the backup directory of this node, newest last.")
            .gives("Backups"),
        Endpoint::act(Method::POST, "/api/v2/cluster/backups", "createBackup", create)
            .needs(Permission::ClusterWrite)
            .about("Creates a backup of the whole shop, then deletes the oldest backups of this cluster beyond `keep`.")
            .takes("NewBackup")
            .makes("Backup"),
        Endpoint::act(Method::POST, "/api/v2/cluster/backups/{name}/verify", "verifyBackup", verify)
            .needs(Permission::ClusterWrite)
            .about("Reads a whole backup and compares it with its digest.")
            .describes(parameter)
            .may_take("Nothing")
            .gives("BackupCheck"),
        Endpoint::act(Method::DELETE, "/api/v2/cluster/backups/{name}", "deleteBackup", delete)
            .needs(Permission::ClusterWrite)
            .about("Deletes a backup.")
            .describes(parameter)
            .gives("Backups"),
        Endpoint::get("/api/v2/cluster/snapshots", Access::Admin, "listSnapshots", snapshots)
            .needs(Permission::ClusterRead)
            .about("Lists the backups with fewer fields than listBackups.")
            .replaced_by("GET /api/v2/cluster/backups")
            .gives("Snapshots"),
        Endpoint::act(Method::POST, "/api/v2/cluster/snapshots", "createSnapshot", create_snapshot)
            .needs(Permission::ClusterWrite)
            .about("Creates a backup of the whole shop, like createBackup.")
            .replaced_by("POST /api/v2/cluster/backups")
            .may_take("Nothing")
            .makes("Snapshot"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "name").then(|| about(string(), "The `name` of a backup on this node."))
}

pub fn schemas() -> Value {
    let names = json!({"type": "array", "items": string()});
    let keep = json!({"type": "integer", "minimum": 1, "maximum": BACKUPS_MAX});
    json!({
        "NewBackup": object([("keep?", keep)]),
        "Backup": object([
            ("name", string()),
            ("bytes", count()),
            ("index?", count()),
            ("term?", count()),
            ("created_at?", time()),
            ("lineage?", hex(32)),
            ("digest?", hex(32)),
            ("problem?", string()),
            ("deleted?", names),
        ]),
        "Backups": object([("data", list("Backup"))]),
        "BackupCheck": object([
            ("name", string()),
            ("ok", boolean()),
            ("index?", count()),
            ("rows?", count()),
            ("digest?", hex(32)),
            ("problem?", string()),
        ]),
        "Snapshot": object([("name", string()), ("index", count()), ("term", count()), ("bytes", count())]),
        "Snapshots": object([("data", list("Snapshot"))]),
    })
}

/// A backup: the fields of its header, or the reason why the header cannot be read.
#[derive(Serialize)]
struct BackupView<'a> {
    name: &'a str,
    bytes: u64,
    #[serde(flatten)]
    header: Option<HeaderView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted: Option<Vec<String>>,
}

#[derive(Serialize)]
struct HeaderView {
    index: u64,
    term: u64,
    created_at: Time,
    lineage: String,
    digest: String,
}

impl<'a> From<&'a Backup> for BackupView<'a> {
    fn from(backup: &'a Backup) -> Self {
        let header = backup.header.as_ref().ok().map(|header| HeaderView {
            index: header.index,
            term: header.term,
            created_at: Time(header.created_ms),
            lineage: format!("{:032x}", header.lineage),
            digest: format!("{:032x}", header.state.digest),
        });
        let problem = backup.header.as_ref().err().map(String::as_str);
        Self { name: &backup.name, bytes: backup.bytes, header, problem, deleted: None }
    }
}

/// Returns backups in the format of `GET /cluster/backups`, for a command that reads a backup
/// directory itself.
pub fn backups_view(backups: &[Backup]) -> Value {
    json!({"data": backups.iter().map(BackupView::from).collect::<Vec<_>>()})
}

#[derive(Serialize)]
struct SnapshotView {
    name: String,
    index: u64,
    term: u64,
    bytes: u64,
}

impl From<&Backup> for SnapshotView {
    fn from(backup: &Backup) -> Self {
        let (index, term) = backup.header.as_ref().map_or((0, 0), |header| (header.index, header.term));
        Self { name: backup.name.clone(), index, term, bytes: backup.bytes }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewBackup {
    keep: Option<u64>,
}

fn target(call: &Call) -> Arc<dyn BackupTarget> {
    call.api.config.backups.target.clone().unwrap_or_else(|| call.api.shop.cluster().own_backups())
}

async fn listed(call: &Call) -> ApiResult<Vec<Backup>> {
    call.api.shop.cluster().backups(target(call)).await.map_err(|error| refused(call, error))
}

async fn made(call: &Call, keep: usize) -> ApiResult<(Backup, Vec<String>)> {
    call.api.shop.cluster().create_backup(target(call), keep).await.map_err(|error| refused(call, error))
}

async fn backups(call: Call) -> ApiResult<Reply> {
    Ok(Reply::json(Success::Ok, &backups_view(&listed(&call).await?)))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let NewBackup { keep } = parse_or_empty(&call.body().await?)?;
    let keep = match keep.map(usize::try_from) {
        None => call.api.config.backups.keep,
        Some(Ok(keep)) if (1..=BACKUPS_MAX).contains(&keep) => keep,
        Some(_) => {
            let message = format!("must be a whole number from 1 to {BACKUPS_MAX}");
            return Err(Problem::invalid(FieldError::body("/keep", "OUT_OF_RANGE", message)));
        }
    };
    let (backup, deleted) = made(&call, keep).await?;
    Ok(Reply::json(Success::Created, &BackupView { deleted: Some(deleted), ..BackupView::from(&backup) }))
}

async fn verify(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let name = call.param("name").to_owned();
    let view = match call.api.shop.cluster().verify_backup(target(&call), name.clone()).await {
        Ok((header, stats)) => json!({
            "name": name, "ok": true, "index": header.index, "rows": stats.rows,
            "digest": format!("{:032x}", header.state.digest),
        }),
        Err(BackupError::Damaged(problem)) => json!({"name": name, "ok": false, "problem": problem}),
        Err(error) => return Err(refused(&call, error)),
    };
    Ok(Reply::json(Success::Ok, &view))
}

async fn delete(call: Call) -> ApiResult<Reply> {
    let name = call.param("name").to_owned();
    let deleted = call.api.shop.cluster().delete_backup(target(&call), name).await;
    deleted.map_err(|error| refused(&call, error))?;
    backups(call).await
}

async fn snapshots(call: Call) -> ApiResult<Reply> {
    let mut found: Vec<SnapshotView> = listed(&call).await?.iter().map(SnapshotView::from).collect();
    found.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(Reply::json(Success::Ok, &json!({"data": found})))
}

async fn create_snapshot(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    // Clients of this route expect that earlier snapshots are kept.
    let (backup, _) = made(&call, BACKUPS_MAX).await?;
    Ok(Reply::json(Success::Created, &SnapshotView::from(&backup)))
}

fn refused(call: &Call, error: BackupError) -> Box<Problem> {
    match error {
        BackupError::Missing(_) => {
            Problem::not_found("backup", call.param("name").chars().take(80).collect::<String>())
        }
        // Not 503, because a client would then retry on the next node, which would start another
        // backup.
        BackupError::Busy(_) => Problem::new(Code::LimitExceeded, error.to_string()),
        BackupError::Damaged(what) | BackupError::Failed(what) => Problem::storage(what),
    }
}
