//! The schedule, the status, a drill and the plan of a restore, as the commands print them.

use agora_api::{
    BackupConfig, BackupPlace,
    responses::{BackupDrill, BackupStatus, RestorePlan},
};
use agora_backup::BackupSchedule;
use agora_client::table::grouped;

use crate::terminal::output::{counted, or_dash};

pub fn schedule_text(schedule: &BackupSchedule) -> String {
    let BackupSchedule { every_hours: hours, hour, keep_days: keep, drill_every_days: drill } = *schedule;
    let drill = if drill == 0 { "drills only on request".to_owned() } else { format!("a drill every {drill} days") };
    format!("a backup every {hours} hours from {hour}:00 in the shop's time zone, kept for {keep} days; {drill}")
}

pub fn drill_text(drill: &BackupDrill) -> String {
    let backup = &drill.backup;
    let index = grouped(drill.index);
    let rows = counted(drill.rows, "row");
    let pictures = counted(drill.pictures, "picture");
    let seconds = drill.duration_ms as f64 / 1_000.0;
    if drill.ok {
        return format!(
            "{backup} was restored to index {index} and checked in {seconds:.1} s: {rows}, {pictures}\n\
             digest, audit chain, stock, ledger and pictures are correct\n"
        );
    }
    format!("{backup} has failed its drill after {seconds:.1} s:\n  {}\n", drill.problems.join("\n  "))
}

pub fn status_text(status: &BackupStatus) -> String {
    let store = &status.store;
    let key = or_dash(status.key_id.as_ref().map(|id| &id.0));
    let [last, next, from, until] =
        [status.last_backup_at, status.next_backup_at, status.restorable_from, status.archived_at].map(or_dash);
    let schedule = match &status.schedule {
        None if store == "node" => "none: set backup.store".to_owned(),
        None => "-".to_owned(),
        Some(schedule) => schedule_text(schedule),
    };
    let mut out = format!(
        "store         {store}\nkey           {key}\nschedule      {schedule}\nlast backup   {last}\n\
         next backup   {next}\nrestorable    {from} to {until}\nchecked       {}\ngood drill    {}\n",
        or_dash(status.checked_at),
        or_dash(status.last_good_drill.as_ref().map(|drill| drill.finished_at))
    );
    if let Some(drill) = status.last_drill.as_ref().filter(|drill| !drill.ok) {
        out += &drill_text(drill);
    }
    if status.is_moving {
        out += "the former store is not copied completely yet: keep it\n";
    }
    for failure in &status.failures {
        out += &format!("{} fails: {}\n", failure.work, failure.problem);
    }
    out.extend(status.findings.iter().map(|finding| format!("{}: {}\n", finding.level, finding.message)));
    out
}

/// Returns the lines with which `agora run` says where its backups are.
pub fn place_text(config: &BackupConfig) -> String {
    let dir = config.dir.clone().unwrap_or_default();
    let place = match &config.place {
        BackupPlace::Node => return "  backups   none: connect a bucket under Backups in the console\n".to_owned(),
        BackupPlace::Bucket(settings) => format!("in the bucket {}", settings.bucket),
        BackupPlace::Directory => dir.display().to_string(),
    };
    let advice = if config.place == BackupPlace::Directory { "connect a bucket and save" } else { "save" };
    format!("  backups   {place}\n            {advice} the recovery file under Backups in the console\n")
}

pub fn plan_text(plan: &RestorePlan) -> String {
    let RestorePlan { backup, time, lost, .. } = plan;
    let later_end = plan.archived_at.filter(|end| end > time);
    let archived = later_end.map(|end| format!("; the archive continues until {end}")).unwrap_or_default();
    let writes = counted(lost.writes, "write");
    let orders = counted(lost.orders, "order");
    let payments = counted(lost.payments, "payment");

    let bound = if lost.is_complete { "" } else { "at least " };
    format!(
        "restores   the shop as of {time}: index {}, from {backup}\n\
         loses      {bound}{writes} of the archive, with {orders} and {payments},\n           \
         and anything that was not archived{archived}\n",
        plan.index
    )
}
