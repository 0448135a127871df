//! When backups and drills are due. The schedule is in the store and not in the rows, so that a
//! restore cannot bring back a shorter retention.

use agora_domain::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    drill::DrillRecord,
    error::Result,
    head::ArchiveHead,
    live::LiveShop,
    repository::{BackupCause, ListedBackup, Repository},
};

pub const SCHEDULE: &str = "state/schedule";
/// Time between the first backup and the first drill.
const FIRST_DRILL_MS: i64 = 10 * MINUTE_MS;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct BackupSchedule {
    /// The interval between full backups.
    #[schemars(range(min = 1, max = BackupSchedule::HOURS_MAX))]
    pub every_hours: i64,
    /// The hour of the shop's day from which the intervals are counted.
    #[schemars(range(min = 0, max = 23))]
    pub hour: i64,
    /// The number of days in which any point can be restored.
    #[schemars(range(min = 1, max = BackupSchedule::DAYS_MAX))]
    pub keep_days: i64,
    /// The interval between drills; 0 for none.
    #[schemars(range(min = 0, max = BackupSchedule::DAYS_MAX))]
    pub drill_every_days: i64,
}

impl Default for BackupSchedule {
    fn default() -> Self {
        Self { every_hours: 24, hour: 2, keep_days: 30, drill_every_days: 30 }
    }
}

impl BackupSchedule {
    pub const HOURS_MAX: i64 = 168;
    pub const DAYS_MAX: i64 = 366;

    /// Returns the first scheduled time after `time_ms`, in a zone that is `offset_ms` ahead of UTC.
    pub fn next_ms(&self, time_ms: i64, offset_ms: i64) -> i64 {
        let interval_ms = self.every_hours.max(1) * HOUR_MS;
        time_ms + interval_ms - (time_ms + offset_ms - self.hour * HOUR_MS).rem_euclid(interval_ms)
    }

    /// A drill that has failed is repeated with the next backup, but not at once with its own repair.
    pub fn is_drill_due(&self, drills: &DrillRecord, backup_ms: i64, now_ms: i64) -> bool {
        self.drill_every_days > 0
            && drills.last_by(now_ms).map_or(now_ms >= backup_ms + FIRST_DRILL_MS, |last| {
                match last.problems.is_empty() {
                    true => now_ms >= last.finished_ms + self.drill_every_days * DAY_MS,
                    false => backup_ms > last.finished_ms && now_ms >= last.finished_ms + HOUR_MS,
                }
            })
    }
}

impl Repository {
    pub fn schedule(&self) -> Result<BackupSchedule> {
        Ok(self.state(SCHEDULE)?.unwrap_or_default())
    }

    pub fn set_schedule(&self, shop: &dyn LiveShop, schedule: BackupSchedule) -> Result<()> {
        self.require_owner(shop)?;
        self.put_json(SCHEDULE, &schedule)
    }

    /// Returns why a backup is needed whatever the schedule says: the archive continues from none, the
    /// key has changed, pictures could not be read an hour ago, or a drill has found damage.
    pub fn urgent_backup(
        &self,
        head: &ArchiveHead,
        backups: &[ListedBackup],
        drills: &DrillRecord,
    ) -> Option<BackupCause> {
        let mut usable = backups.iter().filter(|one| head.continues(one)).filter_map(|one| one.manifest.as_ref());
        if let Some(drill) = drills.last_by(head.end.time_ms).filter(|drill| drill.is_damaged)
            && !usable.clone().any(|one| one.cause == BackupCause::Repair && one.header.created_ms >= drill.finished_ms)
        {
            return Some(BackupCause::Repair);
        }
        let newest = usable.clone().next_back();
        if newest.is_some_and(|one| one.has_unread_pictures && head.end.time_ms >= one.header.created_ms + HOUR_MS) {
            return Some(BackupCause::Schedule);
        }
        let key_id = self.keys.first().map(|key| key.id());
        (!usable.any(|one| Some(one.key_id) == key_id)).then_some(BackupCause::Schedule)
    }

    /// Whether a backup that is not among `backups` has grown within `quiet_ms`.
    pub fn has_growing_backup(&self, backups: &[ListedBackup], now_ms: i64, quiet_ms: u64) -> Result<bool> {
        let parts = self.store.list("rows")?;
        let mut recent = parts.iter().filter(|part| part.written_ms.abs_diff(now_ms) < quiet_ms);
        Ok(recent.any(|part| backups.iter().all(|one| part.name.split('/').nth(1) != Some(&one.backup.name))))
    }
}
