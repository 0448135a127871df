//! The schedule, the drill and the plan of a restore, and the state of all as a resource and as metrics.

use std::{collections::BTreeMap, time::Duration};

use agora_api_base::{
    access::auth::Access,
    config::BackupPlace,
    endpoint::{Call, Endpoint},
    kinds::BackupChange,
    prometheus::MetricsPage,
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        fields::Whole,
    },
    response::{
        problem::{ApiResult, Code, Success},
        reply::Reply,
        schema::{about, body, boolean, count, hex, maybe_count, object, of, one_of, or_null, string, time, whole},
        time::Time,
    },
    state::ApiState,
};
use agora_backup::{DrillReport, RestorePoint, RestoreTarget};
use agora_domain::{AUDIT_LEVEL, people::Permission};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::{
    audit,
    jobs::SERVICE,
    state::{BackupOverview, BackupTask, NodeBackups, blocking, refresh},
};

/// Maximum time that the status waits for the store, and for the leader.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);
const WORK: [&str; 5] = ["store", "archive", "backup", "retention", "drill"];
/// The fields of the schedule with their ranges.
const FIELDS: [(&str, i64, i64); 4] =
    [("every_hours", 1, 168), ("hour", 0, 23), ("keep_days", 1, 366), ("drill_every_days", 0, 366)];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/backup-status", Access::Admin, "getBackupStatus", status)
            .needs(Permission::ClusterRead)
            .about("Returns the last good backup, archive and drill, and the work that fails.")
            .gives("BackupStatus"),
        Endpoint::get("/api/v2/cluster/backup-schedule", Access::Admin, "getBackupSchedule", schedule)
            .needs(Permission::ClusterRead)
            .about("Returns when the cluster makes backups and drills, and how long it keeps them.")
            .may_fail_with(&[Code::BackupRefused])
            .gives("BackupSchedule"),
        Endpoint::act(Method::PUT, "/api/v2/cluster/backup-schedule", "setBackupSchedule", |call| {
            audit::to_the_end(set_schedule(call))
        })
        .needs(Permission::ClusterWrite)
        .about("Changes the schedule of backups. Omitted fields keep their values.")
        .may_fail_with(&[Code::BackupRefused])
        .takes("BackupScheduleChange")
        .gives("BackupSchedule"),
        Endpoint::act(Method::POST, "/api/v2/cluster/backup-drills", "runBackupDrill", drill)
            .needs(Permission::ClusterWrite)
            .about("Restores the latest backup and the archive aside, and checks digest, books and pictures.")
            .may_fail_with(&[Code::BackupRefused])
            .may_take("Nothing")
            .gives("BackupDrill"),
        Endpoint::get("/api/v2/cluster/restore-plan", Access::Admin, "planRestore", plan)
            .needs(Permission::ClusterRead)
            .about("Finds a point in the archive, and counts what a restore to it would lose. It changes nothing.")
            .reads(&["to"])
            .describes(|name| (name == "to").then(|| about(string(), &format!("One of {}.", RestoreTarget::FORMS))))
            .may_fail_with(&[Code::BackupRefused])
            .gives("RestorePlan"),
    ]
}

pub fn schemas() -> Value {
    let fields = FIELDS.map(|(name, min, max)| (name, whole(min, max)));
    let mut change = body(fields.clone());
    change["required"] = json!([]);
    let failure = object([("work", one_of(&WORK)), ("problem", string())]);
    let lost = object([
        ("writes", count()),
        ("orders", count()),
        ("payments", count()),
        ("erased_customers", json!({"type": "array", "items": string()})),
        ("is_complete", boolean()),
    ]);
    json!({
        "BackupSchedule": object(fields),
        "BackupScheduleChange": change,
        "BackupStatus": object([
            ("store", one_of(&["node", "directory", "s3"])),
            ("key_id", or_null(hex(16))),
            ("is_copy", boolean()),
            ("schedule", or_null(of("BackupSchedule"))),
            ("last_backup_at", or_null(time())),
            ("next_backup_at", or_null(time())),
            ("restorable_from", or_null(time())),
            ("archived_at", or_null(time())),
            ("archived_index", maybe_count()),
            ("last_drill", or_null(of("BackupDrill"))),
            ("last_good_drill", or_null(of("BackupDrill"))),
            ("failures", json!({"type": "array", "items": failure})),
        ]),
        "BackupDrill": object([
            ("ok", boolean()),
            ("backup", string()),
            ("finished_at", time()),
            ("duration_ms", count()),
            ("index", count()),
            ("digest", or_null(hex(32))),
            ("rows", count()),
            ("pictures", count()),
            ("problems", json!({"type": "array", "items": string()})),
        ]),
        "RestorePlan": object([
            ("backup", string()),
            ("index", count()),
            ("time", time()),
            ("digest", or_null(hex(32))),
            ("archived_at", or_null(time())),
            ("lost", lost),
        ]),
    })
}

/// Returns the index and the time up to which the shop can be restored.
fn archived(api: &ApiState, overview: &BackupOverview) -> Option<(u64, i64)> {
    let head = overview.own_head(api).filter(|head| head.is_restorable(&overview.backups))?;
    Some((head.end.index, head.end.time_ms.max(overview.last_backup_ms(api).unwrap_or(0))))
}

fn drill_view(report: &DrillReport) -> Value {
    json!({
        "ok": report.problems.is_empty(),
        "backup": report.backup,
        "finished_at": Time(report.finished_ms),
        "duration_ms": report.duration_ms,
        "index": report.index,
        "digest": (report.index > 0).then(|| format!("{:032x}", report.digest)),
        "rows": report.rows,
        "pictures": report.pictures,
        "problems": report.problems,
    })
}

/// Returns a point in the format of `GET /cluster/restore-plan`. It reads the archive, and blocks.
pub fn plan_view(point: &RestorePoint) -> agora_backup::Result<Value> {
    let lost = point.lost()?;
    Ok(json!({
        "backup": point.name(),
        "index": point.header.index,
        "time": Time(point.header.created_ms),
        "digest": point.digest.map(|digest| format!("{digest:032x}")),
        "archived_at": lost.archived_ms.map(Time),
        "lost": lost,
    }))
}

async fn status(call: Call) -> ApiResult<Reply> {
    let (api, backups) = (&call.api, call.api.part::<NodeBackups>());
    // A store that hangs leaves the last overview, and the jobs report it.
    let _ = timeout(STATUS_TIMEOUT, refresh(api)).await;
    let (has_store, mut failures) = (backups.library.store().is_ok(), BTreeMap::<String, String>::new());
    if has_store && call.require_level(AUDIT_LEVEL).is_ok() {
        let reply = api.shop.ask_leader(SERVICE, &[], Instant::now() + STATUS_TIMEOUT).await;
        failures = serde_json::from_slice(&reply.unwrap_or_default()).unwrap_or_default();
    }
    failures.extend(backups.failures.lock().clone());
    let overview = backups.overview.lock().clone();
    let oldest = overview.backups.iter().find_map(|one| one.backup.header.as_ref().ok()).filter(|_| has_store);
    let (archived_index, archived_ms) = archived(api, &overview).unzip();
    let view = json!({
        "store": match api.config.backups.place {
            BackupPlace::Node => "node",
            BackupPlace::Directory => "directory",
            BackupPlace::Bucket(_) => "s3",
        },
        "key_id": backups.library.key_id().map(|id| format!("{id:016x}")),
        "is_copy": api.config.backups.is_copy,
        "schedule": overview.schedule,
        "last_backup_at": overview.last_backup_ms(api).map(Time),
        "next_backup_at": overview.next_backup_ms(api).map(Time),
        "restorable_from": oldest.map(|header| Time(header.created_ms)),
        "archived_at": archived_ms.map(Time),
        "archived_index": archived_index,
        "last_drill": overview.drills.last.as_ref().map(drill_view),
        "last_good_drill": overview.drills.last_good.as_ref().map(drill_view),
        "failures": failures.iter().map(|(work, problem)| json!({"work": work, "problem": problem})).collect::<Vec<_>>(),
    });
    Ok(Reply::json(Success::Ok, &view))
}

async fn schedule(call: Call) -> ApiResult<Reply> {
    let schedule = blocking(&call.api, BackupTask::Reading, |node| node.library().store()?.schedule()).await?;
    Ok(Reply::json(Success::Ok, &schedule))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ScheduleChange {
    every_hours: Option<Whole>,
    hour: Option<Whole>,
    keep_days: Option<Whole>,
    drill_every_days: Option<Whole>,
}

async fn set_schedule(mut call: Call) -> ApiResult<Reply> {
    let ScheduleChange { every_hours, hour, keep_days, drill_every_days } = parse(&call.body().await?)?;
    let mut check = Check::default();
    let given = [every_hours, hour, keep_days, drill_every_days].into_iter().zip(FIELDS);
    let values: Vec<_> =
        given.map(|(given, (name, min, max))| check.whole(format_args!("/{name}"), given?, min, max)).collect();
    let values = check.done(Some(values))?;
    let (schedule, schedule_changes) = blocking(&call.api, BackupTask::Reading, move |node| {
        let store = node.library().store()?;
        let mut new = store.schedule()?;
        let fields = [&mut new.every_hours, &mut new.hour, &mut new.keep_days, &mut new.drill_every_days];
        let mut changes = Vec::new();
        for ((field, value), (name, ..)) in fields.into_iter().zip(values).zip(FIELDS) {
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
    Ok(Reply::json(Success::Ok, &schedule))
}

async fn drill(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let report = blocking(&call.api, BackupTask::Checking, |node| node.drill(&|| node.pace())).await?;
    Ok(Reply::json(Success::Ok, &drill_view(&report)))
}

async fn plan(call: Call) -> ApiResult<Reply> {
    let read = |text: &str| RestoreTarget::parse(text, call.api.shop.wall_ms());
    let target = call.query()?.read("to", RestoreTarget::FORMS, read)?.unwrap_or(RestoreTarget::Latest);
    let view =
        blocking(&call.api, BackupTask::Checking, move |node| plan_view(&node.library().store()?.plan(None, target)?));
    Ok(Reply::json(Success::Ok, &view.await?))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let backups = api.part::<NodeBackups>();
    let overview = backups.overview.lock();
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
        ("backup_archive", "rounds of the archive", api.config.backups.archive_interval_ms / 1_000),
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
        let is_failing = backups.failures.lock().contains_key(work);
        page.sample("agora_backup_failing", &format!("work=\"{work}\""), u8::from(is_failing));
    }
}
