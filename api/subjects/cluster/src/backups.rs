//! `/cluster/backups`: backups of the shop, made by the node that receives the request. Needs the
//! administrator's key. `jobs` has the schedule and the archive, and `status` their endpoints.
//!
//! `/cluster/snapshots` is an older name for listing and creating backups, and keeps its shorter
//! responses.

mod audit;
mod bucket_trial;
pub(crate) mod feed_retention;
mod feed_trimmer;
mod jobs;
mod list_sweeper;
mod mover;
mod opened;
mod regions;
mod rush;
mod state;
mod status;
mod store_checks;

use std::sync::Arc;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody, SentBody},
    request::body::parse_or_empty,
    response::{
        download::download_file,
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
        schema::{about, boolean, string},
        typed::{Created, Json},
    },
};
use agora_backup::{ArchiveError, BackupCause, BackupLoss, BackupSource, ListedBackup};
use agora_domain::{ErrorText, people::Permission, time::Timestamp};
use agora_raft::BackupError;
use agora_storage::backup::{BACKUPS_MAX, Backup, BackupDirectory, BackupTarget};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::state::{BackupTask, blocking, problem};
pub use self::{
    bucket_trial::try_bucket,
    jobs::{archive_before_stop, start},
    opened::open_library,
    state::{attach_feed_archive, backups_in_force, is_backing_up, set_backups},
    status::{BackupDrill, BackupStatus, RestorePlan, write_metrics},
};
pub(crate) use self::{regions::is_cut_off, state::archived_index, store_checks::store_findings};
use crate::wire::{HexText, variant_name};

pub fn endpoints() -> Vec<Endpoint> {
    let own = vec![
        Endpoint::get("/api/v2/cluster/backups", Access::Admin, "listBackups", backups)
            .needs(Permission::ClusterRead)
            .about("Lists the backups in the directory of this node and in the store of the cluster, newest last."),
        Endpoint::act(
            Method::POST,
            "/api/v2/cluster/backups",
            "createBackup",
            |call: Call, sent: SentBody<NewBackup>| audit::to_the_end(create(call, sent)),
        )
        .needs(Permission::ClusterWrite)
        .about("Creates a backup of the whole shop, then deletes the oldest requested backups beyond `keep`.")
        .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(Method::POST, "/api/v2/cluster/backups/{name}/verify", "verifyBackup", verify)
            .needs(Permission::ClusterWrite)
            .about("Reads a whole backup and compares it with its digest.")
            .describes(parameter),
        Endpoint::get("/api/v2/cluster/backups/{name}/download", Access::Admin, "downloadBackup", download)
            .needs(Permission::ClusterWrite)
            .about("Returns a backup with its pictures as one encrypted file.")
            .reads(&["ignore_feed_archive"])
            .describes(parameter)
            .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(Method::DELETE, "/api/v2/cluster/backups/{name}", "deleteBackup", |call: Call| {
            audit::to_the_end(delete(call))
        })
        .needs(Permission::ClusterWrite)
        .about("Deletes a backup.")
        .describes(parameter),
        Endpoint::get("/api/v2/cluster/snapshots", Access::Admin, "listSnapshots", snapshots)
            .needs(Permission::ClusterRead)
            .about("Lists the backups with fewer fields than listBackups.")
            .replaced_by("GET /api/v2/cluster/backups"),
        Endpoint::act(Method::POST, "/api/v2/cluster/snapshots", "createSnapshot", create_snapshot)
            .needs(Permission::ClusterWrite)
            .about("Creates a backup of the whole shop, like createBackup.")
            .replaced_by("POST /api/v2/cluster/backups"),
    ];
    [own, status::endpoints()].concat()
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "name" => Some(about(string(), "The `name` of a backup.")),
        "ignore_feed_archive" => Some(about(boolean(), "Returns the file even if archived events are missing.")),
        _ => None,
    }
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Backups")]
pub struct BackupList {
    pub data: Vec<BackupView>,
}

/// A backup: the fields of its header, or the reason why the header cannot be read.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Backup")]
pub struct BackupView {
    pub name: String,
    pub bytes: u64,
    #[serde(flatten)]
    pub header: Option<HeaderView>,
    #[serde(flatten)]
    pub manifest: Option<ManifestView>,
    /// Why the file is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The names of the older backups that its creation has removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<Vec<String>>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct HeaderView {
    /// The index of the last log entry that it contains.
    pub index: u64,
    /// The Raft term of that entry.
    pub term: u64,
    pub created_at: Timestamp,
    pub lineage: HexText<32>,
    /// The digest of the state in it.
    pub digest: HexText<32>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct ManifestView {
    /// Identifies the key that encrypts it. Absent for a plain snapshot, which has no pictures.
    pub key_id: HexText<16>,
    /// `REPAIR` follows a drill that has found damage.
    #[schemars(with = "BackupCause")]
    pub cause: String,
    /// The number of pictures in it.
    pub pictures: u64,
    /// The number of pictures that no node could supply.
    pub missing_pictures: u64,
    /// The number of segments of archived events that a file lacks, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing_segments: Option<u64>,
}

impl From<&ListedBackup> for BackupView {
    fn from(ListedBackup { backup, manifest }: &ListedBackup) -> Self {
        let manifest = manifest.as_ref().map(|manifest| ManifestView {
            key_id: HexText::of(manifest.key_id),
            cause: variant_name(manifest.cause),
            pictures: manifest.pictures,
            missing_pictures: manifest.missing_pictures,
            missing_segments: Some(manifest.missing_segments).filter(|count| *count > 0),
        });
        let header = backup.header.as_ref().ok().map(|header| HeaderView {
            index: header.index,
            term: header.term,
            created_at: Timestamp::clamped(header.created_ms),
            lineage: HexText::of(header.lineage),
            digest: HexText::of(header.state.digest),
        });
        let problem = backup.header.as_ref().err().cloned();
        Self { name: backup.name.clone(), bytes: backup.bytes, header, manifest, problem, deleted: None }
    }
}

impl BackupList {
    pub fn of(backups: &[ListedBackup]) -> Self {
        Self { data: backups.iter().map(BackupView::from).collect() }
    }
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct BackupCheck {
    pub name: String,
    /// Whether the whole file was read and matches its digest.
    pub ok: bool,
    /// The index of the last log entry that it contains.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// The number of rows that were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rows: Option<u64>,
    /// The digest of the state in it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digest: Option<HexText<32>>,
    /// Why the file is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

impl BackupCheck {
    pub fn passed(name: String, index: u64, rows: u64, digest: u128) -> Self {
        Self { name, ok: true, index: Some(index), rows: Some(rows), digest: Some(HexText::of(digest)), problem: None }
    }
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Snapshots")]
pub struct SnapshotList {
    pub data: Vec<SnapshotView>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Snapshot")]
pub struct SnapshotView {
    pub name: String,
    /// The index of the last log entry that it contains.
    pub index: u64,
    /// The Raft term of that entry.
    pub term: u64,
    pub bytes: u64,
}

impl From<&ListedBackup> for SnapshotView {
    fn from(ListedBackup { backup, .. }: &ListedBackup) -> Self {
        let (index, term) = backup.header.as_ref().map_or((0, 0), |header| (header.index, header.term));
        Self { name: backup.name.clone(), index, term, bytes: backup.bytes }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewBackup {
    /// How many requested backups of this cluster remain. Default: all in a store, and
    /// `backup.keep` of a node's own files.
    #[schemars(range(min = 1, max = BACKUPS_MAX))]
    keep: Option<u64>,
}

/// Returns the target of a node without a key, whose backups are plain snapshots.
fn plain_target(call: &Call) -> Option<Arc<dyn BackupTarget>> {
    let store = state::opened(&call.api);
    match &store.config.dir {
        _ if store.has_key() => None,
        Some(dir) => Some(Arc::new(BackupDirectory::new(dir))),
        None => Some(call.api.shop.cluster().own_backups()),
    }
}

fn plain(backup: Backup) -> ListedBackup {
    ListedBackup { backup, manifest: None }
}

async fn listed(call: &Call) -> ApiResult<Vec<ListedBackup>> {
    let Some(target) = plain_target(call) else {
        return blocking(&call.api, BackupTask::Reading, |node| node.library().list()).await;
    };
    let backups = call.api.shop.cluster().backups(target).await.map_err(|error| refused(call, error))?;
    Ok(backups.into_iter().map(plain).collect())
}

async fn made(call: &Call, keep: Option<usize>) -> ApiResult<(ListedBackup, Vec<String>)> {
    let configured = state::opened(&call.api).config.keep;
    if let Some(target) = plain_target(call) {
        if call.api.shop.cluster().disk().keys().current().is_some() {
            let advice =
                "an encrypted node writes no plain backup: set backup.key to a result of `agora keys generate`";
            return Err(Problem::new(Code::BackupRefused, advice));
        }

        let made = call.api.shop.cluster().create_backup(target, keep.unwrap_or(configured)).await;
        return made.map(|(backup, deleted)| (plain(backup), deleted)).map_err(|error| refused(call, error));
    }
    blocking(&call.api, BackupTask::Writing, move |node| {
        let made = node.back_up(BackupCause::Request)?;
        // A store keeps backups by their age.
        let keep = keep.or(node.library().store().is_err().then_some(configured));
        Ok((made, keep.map_or(Ok(Vec::new()), |keep| node.library().keep_newest(node, keep))?))
    })
    .await
}

async fn backups(call: Call) -> ApiResult<Json<BackupList>> {
    let mut backups = listed(&call).await?;
    let inventory = state::last_inventory(&call.api).found;
    for incomplete in backups.iter_mut().filter(|one| !inventory.is_whole(one)) {
        incomplete.backup.header = Err(BackupLoss::Rows.to_string());
    }
    Ok(Json::sorted(&BackupList::of(&backups)))
}

async fn create(call: Call, sent: SentBody<NewBackup>) -> ApiResult<Created<BackupView>> {
    let NewBackup { keep } = parse_or_empty(sent.bytes())?;
    let keep = match keep.map(usize::try_from) {
        None => None,
        Some(Ok(keep)) if (1..=BACKUPS_MAX).contains(&keep) => Some(keep),
        Some(_) => {
            let message =
                ErrorText::new("must be a whole number from {min} to {max}").with("min", 1).with("max", BACKUPS_MAX);
            return Err(Problem::invalid(FieldError::body("/keep", "OUT_OF_RANGE", message)));
        }
    };
    let (backup, deleted) = made(&call, keep).await?;
    audit::record_deleted(&call, &deleted).await;
    Ok(Created::new(&BackupView { deleted: Some(deleted), ..BackupView::from(&backup) }))
}

async fn verify(call: Call, _: NoBody) -> ApiResult<Json<BackupCheck>> {
    let name = call.param("name").to_owned();
    let wanted = name.clone();
    let found = match plain_target(&call) {
        Some(target) => match call.api.shop.cluster().verify_backup(target, wanted).await {
            Ok((header, stats)) => Ok((header, stats.rows)),
            Err(BackupError::Damaged(what)) => Err(ArchiveError::Damaged(what)),
            Err(error) => return Err(refused(&call, error)),
        },
        None => {
            blocking(&call.api, BackupTask::Checking, move |node| {
                let source = node.library().open(&wanted);
                Ok(source.and_then(|source| Ok((source.header().clone(), source.verify(&|| node.pace())?))))
            })
            .await?
        }
    };
    let view = match found {
        Ok((header, rows)) => BackupCheck::passed(name, header.index, rows, header.state.digest),
        Err(ArchiveError::Damaged(what) | ArchiveError::Refused(what)) => {
            BackupCheck { name, problem: Some(what), ..BackupCheck::default() }
        }
        Err(error) => return Err(problem(error)),
    };
    Ok(Json::sorted(&view))
}

async fn download(call: Call) -> ApiResult<Reply> {
    let name = call.param("name").to_owned();
    let needs_feed =
        call.query()?.read("ignore_feed_archive", "true or false", |text| text.parse::<bool>().ok())? != Some(true);
    let source = blocking(&call.api, BackupTask::Reading, move |node| {
        let source = node.library().open(&name)?;
        if let Some(point) = source.point().filter(|_| needs_feed) {
            point.require_feed()?;
        }
        Ok(source)
    })
    .await?;
    let BackupSource::Point(point) = source else {
        let detail =
            "this backup is not encrypted, and would show all customers: copy it on the node, or make a new one";
        return Err(Problem::new(Code::BackupRefused, detail));
    };
    let (rows, file_name) = (call.api.shop.read_local()?, format!("{}.agora", point.backup.name));
    download_file(&call, rows, file_name, "application/octet-stream", move |_, mut out| {
        point.export(&mut out, needs_feed)
    })
    .await
}

async fn delete(call: Call) -> ApiResult<Json<BackupList>> {
    let name = call.param("name").to_owned();
    match plain_target(&call) {
        Some(target) => {
            call.api.shop.cluster().delete_backup(target, name).await.map_err(|error| refused(&call, error))?
        }
        None => blocking(&call.api, BackupTask::Reading, move |node| node.library().delete(node, &name)).await?,
    }
    audit::record_deleted(&call, &[call.param("name").to_owned()]).await;
    backups(call).await
}

async fn snapshots(call: Call) -> ApiResult<Json<SnapshotList>> {
    let mut found: Vec<SnapshotView> = listed(&call).await?.iter().map(SnapshotView::from).collect();
    found.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(Json::sorted(&SnapshotList { data: found }))
}

async fn create_snapshot(call: Call, _: NoBody) -> ApiResult<Created<SnapshotView>> {
    // Clients of this route expect that earlier snapshots are kept.
    let (backup, _) = made(&call, Some(usize::MAX)).await?;
    Ok(Created::new(&SnapshotView::from(&backup)))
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
