//! The schedule, the drill and the plan of a restore, and the state of all as a resource and as metrics.

use std::{collections::BTreeMap, time::Duration};

use agora_api_base::{
    access::auth::Access,
    config::BackupPlace,
    endpoint::{Call, Endpoint, NoBody, Valid},
    kinds::BackupChange,
    prometheus::MetricsPage,
    request::{
        checked_body::{Checked, ValidFields, apply},
        inputs::Ranged,
    },
    response::{
        problem::{ApiResult, Code},
        schema::{about, string},
        typed::Json,
    },
    shared::actor_view::ActorNames,
    state::ApiState,
};
use agora_backup::{
    BackupSchedule, BucketStore, DrillReport, LostWrites, RestorePoint, RestoreTarget, RevocationKind, S3Addressing,
    S3Settings,
};
use agora_domain::{
    AUDIT_LEVEL,
    bucket::{BucketAddressing, BucketTarget},
    people::Permission,
    time::Timestamp,
};
use futures_util::future::join;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};

use super::{
    audit,
    jobs::SERVICE,
    opened::BackupOverview,
    state::{BackupTask, NodeBackups, blocking, last_inventory, opened, refresh},
    store_checks::{has_error, store_findings},
};
use crate::{configuration::findings::ConfigFindingView, wire::HexText};

/// Maximum time that the status waits for the store, and for the leader.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of revocations that a plan lists.
const REVOCATIONS_MAX: usize = 1_000;
const WORK: [&str; 5] = ["store", "archive", "backup", "retention", "drill"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/backup-status", Access::Admin, "getBackupStatus", status)
            .needs(Permission::ClusterRead)
            .about("Returns the last good backup, archive and drill, and the work that fails."),
        Endpoint::get("/api/v2/cluster/backup-schedule", Access::Admin, "getBackupSchedule", schedule)
            .needs(Permission::ClusterRead)
            .about("Returns when the cluster makes backups and drills, and how long it keeps them.")
            .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(
            Method::PUT,
            "/api/v2/cluster/backup-schedule",
            "setBackupSchedule",
            |call: Call, Valid(given): Valid<ScheduleChange>| audit::to_the_end(set_schedule(call, given)),
        )
        .needs(Permission::ClusterWrite)
        .about("Changes the schedule of backups. Omitted fields keep their values.")
        .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(Method::POST, "/api/v2/cluster/backup-drills", "runBackupDrill", drill)
            .needs(Permission::ClusterWrite)
            .about("Restores the latest backup and the archive aside, and checks digest, books and pictures.")
            .may_fail_with(&[Code::BackupRefused]),
        Endpoint::get("/api/v2/cluster/restore-plan", Access::Admin, "planRestore", plan)
            .needs(Permission::ClusterRead)
            .about("Finds a point in the archive, and counts what a restore to it would lose. It changes nothing.")
            .reads(&["to"])
            .describes(|name| (name == "to").then(|| about(string(), &format!("One of {}.", RestoreTarget::FORMS))))
            .may_fail_with(&[Code::BackupRefused]),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct BackupStatus {
    /// `node` means files on each node, without a schedule and an archive.
    #[schemars(extend("enum" = ["node", "directory", "s3"]))]
    pub store: String,
    /// Null unless the store is `s3`.
    pub bucket: Option<BucketTarget>,
    /// Whether a former store is still being copied into the bucket.
    pub is_moving: bool,
    /// Identifies `backup.key`; null if there is none.
    pub key_id: Option<HexText<16>>,
    /// Whether this node is a copy from a backup, which is only read.
    pub is_copy: bool,
    /// Null without a store.
    pub schedule: Option<BackupSchedule>,
    /// The time of the newest readable backup.
    pub last_backup_at: Option<Timestamp>,
    /// The next scheduled one.
    pub next_backup_at: Option<Timestamp>,
    /// The time of the oldest backup of which the store has lost neither rows nor the log.
    pub restorable_from: Option<Timestamp>,
    /// Everything up to this time can be restored; null while no backup leads to the end of the
    /// archive.
    pub archived_at: Option<Timestamp>,
    /// The last log entry in the archive.
    pub archived_index: Option<u64>,
    /// The last drill, whatever its result.
    pub last_drill: Option<BackupDrill>,
    /// The last drill that has passed.
    pub last_good_drill: Option<BackupDrill>,
    /// The work whose last attempt has failed.
    pub failures: Vec<FailingWork>,
    /// When this node last compared the objects in the store with what the backups need.
    pub checked_at: Option<Timestamp>,
    /// The checks of the store that fail. `backup_stores`, `backup_lost` and `backup_move` are errors.
    pub findings: Vec<ConfigFindingView>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct FailingWork {
    /// `store` means that this node cannot read the store.
    #[schemars(extend("enum" = WORK))]
    pub work: String,
    /// The cause and the next step.
    pub problem: String,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct BackupDrill {
    /// Whether digest, audit chain, stock, ledger and pictures are all correct.
    pub ok: bool,
    /// The name of the backup from which the log is replayed.
    pub backup: String,
    /// When it ended.
    pub finished_at: Timestamp,
    /// The time for restoring and checking, with its pauses for a busy shop.
    pub duration_ms: u64,
    /// The index of the last restored log entry.
    pub index: u64,
    /// The digest of the state at this index; null if it is not known.
    pub digest: Option<HexText<32>>,
    /// The number of restored rows.
    pub rows: u64,
    /// The number of pictures whose hash is correct.
    pub pictures: u64,
    /// Why it has failed.
    pub problems: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
pub struct RestorePlan {
    /// The name to give `agora backup restore` with the index: a backup, or a lineage that had none
    /// yet. The name of the backup from which the log is replayed.
    pub backup: String,
    /// The index of the last restored log entry.
    pub index: u64,
    pub time: Timestamp,
    /// The digest of the state at this index; null if it is not known.
    pub digest: Option<HexText<32>>,
    /// The end of the archive. Later writes are lost too, and are not counted.
    pub archived_at: Option<Timestamp>,
    /// The archived writes after the point.
    pub lost: LostWrites,
    /// The configuration of the node that has responded, for `--config`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_file: Option<String>,
}

/// Returns the index and the time up to which the shop can be restored.
fn archived(api: &ApiState, overview: &BackupOverview) -> Option<(u64, i64)> {
    let inventory = last_inventory(api).found;
    let head = overview.own_head(api).filter(|head| inventory.is_restorable(head, &overview.backups))?;
    Some((head.end.index, head.end.time_ms.max(overview.last_backup_ms(api).unwrap_or(0))))
}

fn bucket_view(settings: &S3Settings) -> BucketTarget {
    let S3Settings { region, bucket, prefix, key_id, .. } = settings.clone();
    let addressing = match settings.addressing {
        S3Addressing::Auto => BucketAddressing::Auto,
        S3Addressing::Path => BucketAddressing::Path,
        S3Addressing::Host => BucketAddressing::Host,
    };
    // An address in a file can contain a password.
    let endpoint = Some(BucketStore::endpoint(settings)).filter(|url| !url.contains('@')).unwrap_or_default();
    BucketTarget { endpoint, region, bucket, prefix, addressing, key_id }
}

fn drill_view(report: &DrillReport) -> BackupDrill {
    BackupDrill {
        ok: report.problems.is_empty(),
        backup: report.backup.clone(),
        finished_at: Timestamp::clamped(report.finished_ms),
        duration_ms: report.duration_ms,
        index: report.index,
        digest: (report.index > 0).then(|| HexText::of(report.digest)),
        rows: report.rows,
        pictures: report.pictures,
        problems: report.problems.clone(),
    }
}

impl RestorePlan {
    /// Reads the archive, and blocks.
    pub fn of(point: &RestorePoint) -> agora_backup::Result<Self> {
        let lost = point.lost()?;
        Ok(Self {
            backup: point.name(),
            index: point.header.index,
            time: Timestamp::clamped(point.header.created_ms),
            digest: point.digest.map(HexText::of),
            archived_at: lost.archived_ms.map(Timestamp::clamped),
            lost,
            config_file: None,
        })
    }
}

async fn status(call: Call) -> ApiResult<Json<BackupStatus>> {
    let (api, backups) = (&call.api, call.api.part::<NodeBackups>());
    // A store that hangs leaves the last overview, and the jobs report it.
    let (_, findings) = join(timeout(STATUS_TIMEOUT, refresh(api)), store_findings(api)).await;
    let opened = opened(api);
    let has_store = opened.library.store().is_ok();
    let mut failures = BTreeMap::<String, String>::new();
    if has_store && call.require_level(AUDIT_LEVEL).is_ok() {
        let reply = api.shop.ask_leader(SERVICE, &[], Instant::now() + STATUS_TIMEOUT).await;
        failures = serde_json::from_slice(&reply.unwrap_or_default()).unwrap_or_default();
    }
    failures.extend(backups.failures.lock().clone());
    let overview = opened.overview.lock().clone();
    let inventory = last_inventory(api);
    let usable = overview.backups.iter().filter(|one| inventory.found.is_usable(overview.head.as_ref(), one));
    // The first one may be postdated.
    let oldest_ms = usable.filter_map(|one| Some(one.backup.header.as_ref().ok()?.created_ms)).min();
    let (archived_index, archived_ms) = archived(api, &overview).unzip();
    let store = match opened.config.place {
        BackupPlace::Node => "node",
        BackupPlace::Directory => "directory",
        BackupPlace::Bucket(_) => "s3",
    };

    let view = BackupStatus {
        store: store.to_owned(),
        bucket: opened.bucket().map(bucket_view),
        is_moving: !overview.moves.is_empty() || opened.left.lock().is_some(),
        key_id: opened.library.key_id().map(HexText::of),
        is_copy: api.config.backups.is_copy,
        schedule: overview.schedule,
        last_backup_at: overview.last_backup_ms(api).map(Timestamp::clamped),
        next_backup_at: overview.next_backup_ms(api).map(Timestamp::clamped),
        restorable_from: oldest_ms.filter(|_| has_store).map(Timestamp::clamped),
        archived_at: archived_ms.map(Timestamp::clamped),
        archived_index,
        last_drill: overview.drills.last.as_ref().map(drill_view),
        last_good_drill: overview.drills.last_good.as_ref().map(drill_view),
        failures: failures.into_iter().map(|(work, problem)| FailingWork { work, problem }).collect(),
        checked_at: inventory.taken_ms.map(Timestamp::clamped),
        findings: findings.iter().map(|finding| finding.view(api.config.is_production)).collect(),
    };
    Ok(Json::sorted(&view))
}

async fn schedule(call: Call) -> ApiResult<Json<BackupSchedule>> {
    let schedule = blocking(&call.api, BackupTask::Reading, |node| node.library().store()?.schedule()).await?;
    Ok(Json::new(&schedule))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "BackupScheduleChange")]
struct ScheduleChange {
    every_hours: Option<Ranged<i64, 1, { BackupSchedule::HOURS_MAX }>>,
    hour: Option<Ranged<i64, 0, 23>>,
    keep_days: Option<Ranged<i64, 1, { BackupSchedule::DAYS_MAX }>>,
    drill_every_days: Option<Ranged<i64, 0, { BackupSchedule::DAYS_MAX }>>,
}

async fn set_schedule(call: Call, given: Checked<ScheduleChange>) -> ApiResult<Json<BackupSchedule>> {
    let values = [
        ("every_hours", given.every_hours),
        ("hour", given.hour),
        ("keep_days", given.keep_days),
        ("drill_every_days", given.drill_every_days),
    ];
    let (schedule, schedule_changes) = blocking(&call.api, BackupTask::Reading, move |node| {
        let store = node.library().store()?;
        let mut new = store.schedule()?;
        let fields = [&mut new.every_hours, &mut new.hour, &mut new.keep_days, &mut new.drill_every_days];
        let mut changes = Vec::new();
        for (field, (name, value)) in fields.into_iter().zip(values) {
            if let Some(value) = value.filter(|value| *value != *field) {
                changes.push(format!("{name}: {field} → {value}"));
                *field = value;
            }
        }
        store.set_schedule(node, new).map(|()| (new, changes))
    })
    .await?;
    if !schedule_changes.is_empty() {
        audit::record(&call, BackupChange { schedule_changes, ..BackupChange::default() }).await;
    }
    Ok(Json::new(&schedule))
}

async fn drill(call: Call, _: NoBody) -> ApiResult<Json<BackupDrill>> {
    let report = blocking(&call.api, BackupTask::Checking, |node| node.drill(&|| node.pace())).await?;
    Ok(Json::sorted(&drill_view(&report)))
}

async fn plan(call: Call) -> ApiResult<Json<RestorePlan>> {
    let read = |text: &str| RestoreTarget::parse(text, call.api.shop.now_ms());
    let target = call.query()?.read("to", RestoreTarget::FORMS, read)?.unwrap_or(RestoreTarget::Latest);
    let view = blocking(&call.api, BackupTask::Checking, move |node| {
        RestorePlan::of(&node.library().store()?.plan(None, target)?)
    });
    let mut view = view.await?;

    let may_see_people = call.may(Permission::AuditRead) || call.may(Permission::ClusterWrite);
    view.lost.revocations.retain(|one| may_see_people && one.kind != RevocationKind::SignedOut);
    view.lost.revocations.truncate(REVOCATIONS_MAX);
    // A restore is also planned when the rows cannot be read.
    if let Ok(rows) = call.api.shop.read_local() {
        let mut names = ActorNames::new(&rows, call.caller);
        let mut name_of =
            |id: &str| names.view(id.parse().ok()).ok().and_then(|one| one.actor_name.or(one.actor_label));
        for one in &mut view.lost.revocations {
            one.object_name = name_of(&one.object_id);
            one.by_name = name_of(&one.by);
        }
    }

    view.config_file = call.api.config.backups.config_file.as_ref().map(|file| file.display().to_string());
    Ok(Json::new(&view))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let backups = api.part::<NodeBackups>();
    let store = opened(api);
    let overview = store.overview.lock().clone();
    let drill = overview.drills.last_good.as_ref();
    for (name, what, time_ms) in [
        ("backup", "the newest backup", overview.last_backup_ms(api)),
        ("backup_archive", "the latest state that can be restored", archived(api, &overview).map(|end| end.1)),
        ("backup_drill", "the last drill that has passed", drill.map(|drill| drill.finished_ms)),
    ] {
        let seconds = time_ms.unwrap_or(0).unsigned_abs() / 1_000;
        page.gauge(&format!("agora_{name}_success_timestamp_seconds"), &format!("Time of {what}, or 0."), seconds);
    }
    let schedule = overview.schedule.unwrap_or_default();
    for (name, what, seconds) in [
        ("backup", "backups", schedule.every_hours.unsigned_abs() * 3_600),
        ("backup_archive", "rounds of the archive", store.config.archive_interval_ms / 1_000),
        ("backup_drill", "drills, or 0", schedule.drill_every_days.unsigned_abs() * 86_400),
    ] {
        page.gauge(&format!("agora_{name}_interval_seconds"), &format!("Planned time between {what}."), seconds);
    }
    let seconds = drill.map_or(0, |drill| drill.duration_ms.div_ceil(1_000));
    page.gauge("agora_backup_drill_duration_seconds", "Duration of the last drill that has passed.", seconds);
    let problems = overview.drills.last.as_ref().map_or(0, |drill| drill.problems.len() as u64);
    page.gauge("agora_backup_drill_problems", "Problems that the last drill has found.", problems);
    let missing = overview.backups.last().and_then(|one| one.manifest.as_ref()).map_or(0, |one| one.missing_pictures);
    page.gauge("agora_backup_missing_pictures", "Pictures that no node could supply for the newest backup.", missing);
    page.head("agora_backup_failing", "gauge", "Whether this node's last attempt at some work has failed.");
    for work in WORK {
        let fails_checks = work == "store" && has_error(api, &overview);
        let is_failing = fails_checks || backups.failures.lock().contains_key(work);
        page.sample("agora_backup_failing", &format!("work=\"{work}\""), u8::from(is_failing));
    }
}
