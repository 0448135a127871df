//! Deletes what no point within the retention needs.
//!
//! The newest complete backup before the retention stays, because its first hours are replayed from
//! that one. So the last good backup is never deleted, however old it is. Nor does a leap of
//! the time take the newest ones. Any error ends the work: an
//! object that cannot be read must not look as if it needed nothing.

use std::collections::BTreeSet;

use agora_domain::time::DAY_MS;

use crate::{
    directory::UNFINISHED,
    drill::DRILLS,
    error::Result,
    feed_objects::segments_in,
    live::{LiveShop, Pace},
    repository::{ListedBackup, Repository, time_in_name},
    schedule::SCHEDULE,
    seal::unseal,
    segment::SegmentName,
    store::StoredObject,
};

/// Allowance for a backup in progress and for the clock of the store.
const GRACE_MS: i64 = DAY_MS;
/// Number of the newest complete backups that stay whatever their age, unless the schedule keeps fewer.
const NEWEST_KEPT: i64 = 7;

fn begun_ms(listed: &ListedBackup) -> i64 {
    time_in_name(&listed.backup.name).unwrap_or(i64::MAX)
}

impl Repository {
    pub fn prune(&self, shop: &dyn LiveShop, pace: Pace<'_>) -> Result<()> {
        self.prune_keeping(shop, NEWEST_KEPT, pace)
    }

    pub(crate) fn prune_keeping(&self, shop: &dyn LiveShop, newest: i64, pace: Pace<'_>) -> Result<()> {
        self.require_owner(shop)?;
        self.reseal_state()?;
        if self.moves()?.iter().any(|one| one.delays_upkeep(shop.now_ms())) {
            return Ok(());
        }

        let (now_ms, drills, backups) = (shop.now_ms(), self.drills()?, self.backups()?);
        let schedule = self.schedule()?;
        let from_ms = now_ms - schedule.keep_days * DAY_MS;
        let parts = self.names("rows")?;
        let mut whole = backups.iter().filter(|one| one.manifest.as_ref().is_some_and(|one| one.is_whole(&parts)));
        let kept_count = newest.min(schedule.keep_days * 24 / schedule.every_hours.max(1));
        let kept_from_ms = whole.clone().rev().take(kept_count as usize).map(begun_ms).min();
        let base = whole.rfind(|one| one.backup.header.as_ref().is_ok_and(|one| one.created_ms <= from_ms));
        let mut from_ms = base.map_or(from_ms - GRACE_MS, begun_ms);
        from_ms = from_ms.min(kept_from_ms.unwrap_or(from_ms));
        // While newer backups are known to be damaged, the last proven one stays.
        let mut may_expire = &backups[..];
        if drills.last.is_some_and(|drill| drill.is_damaged) {
            let proven = drills.last_good.map(|drill| drill.backup).unwrap_or_default();
            from_ms = from_ms.min(time_in_name(&proven).unwrap_or(0));
            may_expire = &backups[..backups.iter().take_while(|one| one.backup.name != proven).count()];
        }
        let head = self.head()?;
        // A lineage without a backup depends on that of its predecessor.
        let dependent = head.as_ref().filter(|head| !backups.iter().any(|one| head.continues(one)));
        from_ms = from_ms.min(dependent.and_then(|head| time_in_name(head.root_backup()?)).unwrap_or(from_ms));
        let has_readable = backups.iter().any(|one| one.manifest.is_some());
        // A postdated backup expires with the next one.
        let last_expired = may_expire.iter().rposition(|one| has_readable && begun_ms(one) < from_ms);
        let (expired, kept) = backups.split_at(last_expired.map_or(0, |last| last + 1));
        expired.iter().try_for_each(|old| self.delete(&old.backup.name))?;
        let sweep = |folder: &str, is_unused: &dyn Fn(&StoredObject) -> bool| -> Result<()> {
            let objects = self.store.list(folder)?;
            objects
                .iter()
                .filter(|one| is_unused(one))
                .try_for_each(|one| pace().and_then(|()| self.store.delete(&one.name)))
        };
        sweep(UNFINISHED, &|file| file.name.contains("/.tmp") && file.written_ms < now_ms - GRACE_MS)?;
        sweep("rows", &|part| {
            let name = part.name.split('/').nth(1).unwrap_or_default();
            time_in_name(name).is_some_and(|time_ms| time_ms < now_ms - 2 * GRACE_MS)
                && kept.iter().all(|one| one.backup.name != name)
        })?;
        let manifests: Option<Vec<_>> = kept.iter().map(|one| one.manifest.as_ref()).collect();
        let (Some(manifests), Some(oldest_ms)) = (manifests, kept.iter().map(begun_ms).min()) else { return Ok(()) };
        // The archive's pictures are in no list. Each was written after the backup that precedes it.
        let unused_before_ms = oldest_ms - GRACE_MS;
        let mut joins = head.map(|head| head.joins).unwrap_or_default();
        joins.retain(|join| join.origin.time_ms >= oldest_ms);
        sweep("log", &|object| {
            let Some(segment) = SegmentName::parse(&object.name) else { return false };
            if joins.iter().any(|join| join.lineage == segment.lineage) {
                return false;
            }
            let own = manifests.iter().filter(|one| one.header.lineage == segment.lineage);
            own.map(|one| one.header.index).min().map_or(object.written_ms < unused_before_ms, |at| segment.last <= at)
        })?;
        // A lost list may be put back. The inventory reports it.
        if manifests.iter().flat_map(|one| one.lists()).any(|name| !parts.contains(&name)) {
            return Ok(());
        }
        let mut needed = BTreeSet::new();
        for manifest in &manifests {
            pace()?;
            needed.extend(self.files_of(manifest)?.into_iter().map(|(_, name)| name));
        }
        sweep("files", &|file| {
            is_picture(&file.name) && file.written_ms < unused_before_ms && !needed.contains(&file.name)
        })?;
        let live = segments_in(&*shop.rows().view()?)?;
        self.prune_feed(&live, &manifests, unused_before_ms, pace)
    }

    /// Encrypts the objects that never expire with the present key, so that older keys can be removed.
    fn reseal_state(&self) -> Result<()> {
        for name in [SCHEDULE, DRILLS] {
            let present = self.keys.get(..1).unwrap_or_default();
            if self.store.get(name)?.is_some_and(|object| unseal(present, name, object).is_err()) {
                self.put(name, &self.require(name)?)?;
            }
        }
        Ok(())
    }
}

/// A bucket may have a folder `files` of its owner.
fn is_picture(name: &str) -> bool {
    let parts = name.split('/').skip(1);
    parts.clone().map(str::len).eq([2, 38]) && parts.flat_map(str::bytes).all(|byte| byte.is_ascii_hexdigit())
}
