//! Finds the backup and the segments that lead to a point in time, and counts what comes after it.

use std::time::{Duration, Instant};

use agora_domain::{
    Change,
    document::{DocumentBody, DocumentEvent},
    privacy::Erasure,
};
use agora_raft::AppliedEntry;
use agora_storage::snapshot::SnapshotHeader;
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    error::{ArchiveError, Result},
    head::ArchiveEnd,
    origin::LineageJoin,
    repository::{Manifest, Repository},
    revocations::{Revocation, Revocations},
    segment::{ArchivedWrite, SegmentName, time_of, transactions},
};

/// Maximum time for counting lost writes. A month of the log can be many gigabytes.
const COUNT_TIME_MAX: Duration = Duration::from_secs(8);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreTarget {
    Latest,
    Index(u64),
    /// Includes the entries of this millisecond.
    Time(i64),
}

impl RestoreTarget {
    pub const FORMS: &str = "`latest`, a log index, `10m ago`, or a time with its zone such as 2026-03-01T14:05+08:00";

    /// A time without a zone is not accepted: hosts, shops and people are often in different ones.
    pub fn parse(text: &str, now_ms: i64) -> Option<Self> {
        let text = text.trim();
        if text.eq_ignore_ascii_case("latest") {
            return Some(Self::Latest);
        }
        if let Some(age) = text.parse::<SignedDuration>().ok().filter(SignedDuration::is_negative) {
            return Some(Self::Time(now_ms.checked_add(age.as_millis().try_into().ok()?)?));
        }
        // Indexes are displayed in groups of digits.
        let index = text.replace([' ', ',', '#'], "").parse().ok().map(Self::Index);
        index.or_else(|| Some(Self::Time(text.parse::<Timestamp>().ok()?.as_millisecond())))
    }

    fn includes(self, index: u64, time_ms: i64) -> bool {
        match self {
            Self::Latest => true,
            Self::Index(wanted) => index <= wanted,
            Self::Time(wanted_ms) => time_ms <= wanted_ms,
        }
    }
}

/// The segments that lead to the beginning of a lineage: the parent's, then the inherited tail.
pub struct JoinedSegments {
    pub join: LineageJoin,
    pub parent: Vec<SegmentName>,
    pub tail: Vec<SegmentName>,
}

/// A state that can be restored.
pub struct RestorePoint {
    pub(crate) repository: Repository,
    pub backup: Manifest,
    /// The way from the backup to the lineage of this point, if that is a later one.
    pub(crate) joined: Vec<JoinedSegments>,
    pub(crate) segments: Vec<SegmentName>,
    /// The header of the backup, with the position and the time of the last entry that is replayed.
    pub header: SnapshotHeader,
    /// The digest that the shop had at this point, if it was recorded.
    pub digest: Option<u128>,
    pub(crate) keyring: Vec<u8>,
}

/// The archived writes after a point.
#[derive(Clone, Default, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct LostWrites {
    /// All of them.
    pub writes: u64,
    /// The orders that they place.
    pub orders: u64,
    /// The payments of orders that they record.
    pub payments: u64,
    /// The ids of the customers whom they erase.
    pub erased_customers: Vec<String>,
    /// The number of revocations and erasures that a restore repeats.
    pub revocation_count: usize,
    /// The oldest 1,000 of them, without sign-outs. Empty without `audit:read` or `cluster:write`.
    pub revocations: Vec<Revocation>,
    /// False if there may be more, because the archive has a gap or is too long to be read.
    pub is_complete: bool,
    #[serde(skip)]
    pub archived_ms: Option<i64>,
}

fn time_text(ms: i64) -> String {
    Timestamp::from_millisecond(ms).map_or_else(|_| format!("{ms} ms"), |time| time.to_string())
}

/// Returns the place of a lineage among the writers of the store. Forgotten ones sort first.
fn rank(ends: &[ArchiveEnd], lineage: u128) -> Option<usize> {
    ends.iter().position(|end| end.lineage == lineage)
}

fn refused<T>(message: String) -> Result<T> {
    Err(ArchiveError::Refused(message))
}

impl Repository {
    pub(crate) fn point_of(&self, backup: Manifest) -> RestorePoint {
        let (header, keyring) = (backup.header.clone(), backup.keyring.clone());
        let digest = Some(header.state.digest);
        RestorePoint {
            repository: self.clone(),
            backup,
            joined: Vec::new(),
            segments: Vec::new(),
            header,
            digest,
            keyring,
        }
    }

    /// Plans the way to `target` from the backup or join `from`, or from the newest one before it.
    pub fn plan(&self, from: Option<&str>, target: RestoreTarget) -> Result<RestorePoint> {
        let (ends, joins) = self.head()?.map(|head| (head.ends(), head.joins)).unwrap_or_default();
        self.plan_within(from, target, &ends, &joins)
    }

    fn plan_within(
        &self,
        from: Option<&str>,
        target: RestoreTarget,
        ends: &[ArchiveEnd],
        joins: &[LineageJoin],
    ) -> Result<RestorePoint> {
        let mut point = self.start(from, target, ends, joins)?;
        let SnapshotHeader { lineage, index: mut reached, created_ms: mut reached_ms, .. } = point.header;
        let segments = self.segments(lineage, reached)?;
        let returned = self.return_before(target, reached_ms, &segments)?;
        let is_reached = |index: u64, time_ms: i64| match target {
            RestoreTarget::Latest => false,
            RestoreTarget::Index(wanted) => index >= wanted,
            RestoreTarget::Time(wanted_ms) => index >= returned && time_ms > wanted_ms,
        };
        for segment in &segments {
            if is_reached(reached, reached_ms) || segment.first > reached + 1 {
                break;
            }
            if segment.last > reached {
                (reached, reached_ms) = (segment.last, segment.time_ms().unwrap_or(reached_ms));
                point.segments.push(*segment);
            }
        }
        if !is_reached(reached, reached_ms) && target != RestoreTarget::Time(point.header.created_ms) {
            let end = ends.iter().find(|end| end.lineage == lineage);
            if end.is_some_and(|end| end.index > reached) || segments.iter().any(|segment| segment.last > reached) {
                return Err(ArchiveError::Damaged(format!(
                    "the archive has a gap after index {reached}, of {}: restore with --to {reached}, or choose a \
                     point from the next backup on",
                    time_text(reached_ms)
                )));
            }
            let end_ms = end.map_or(reached_ms, |end| end.time_ms.max(reached_ms));
            if target != RestoreTarget::Latest && !is_reached(reached, end_ms + 1) {
                let time = time_text(end_ms);
                if ends.last().is_some_and(|last| last.lineage != lineage) {
                    return refused(format!(
                        "that point is between two histories: the one that a restore has replaced ends at {time}; choose \
                         an earlier point, or one from the next backup on, see `agora backup list --offline`"
                    ));
                }
                return refused(format!("the archive ends at index {reached}, at {time}: restore with --to {reached}"));
            }
        }
        point.stop_at(target)?;
        Ok(point)
    }

    /// Returns the end of the last segment in which the time goes back to that of `target` or before it, or 0.
    fn return_before(&self, target: RestoreTarget, begun_ms: i64, segments: &[SegmentName]) -> Result<u64> {
        let RestoreTarget::Time(wanted_ms) = target else { return Ok(0) };
        let mut before_ms = begun_ms;
        let mut end = 0;
        for name in segments.iter().filter(|name| name.time_ms().is_some()) {
            if name.last_ms < before_ms
                && self.segment(name)?.entries.iter().filter_map(time_of).any(|ms| ms <= wanted_ms)
            {
                end = name.last;
            }
            before_ms = name.last_ms;
        }
        Ok(end)
    }

    /// Returns the backup or the beginning of a lineage from which one lineage's segments lead to `target`.
    fn start(
        &self,
        from: Option<&str>,
        target: RestoreTarget,
        ends: &[ArchiveEnd],
        joins: &[LineageJoin],
    ) -> Result<RestorePoint> {
        let is_included = |join: &LineageJoin| target.includes(join.origin.at.index, join.origin.time_ms);
        if let Some(at) = joins.iter().position(|join| from == Some(join.name().as_str())) {
            if !is_included(&joins[at]) {
                return refused("that point is before this lineage: omit its name".to_owned());
            }
            return self.beginning(&joins[at], ends, &joins[..at]);
        }
        let base = self.base(from, target, ends)?;
        if from.is_some() {
            return Ok(self.point_of(base));
        }
        let is_later = |join: &LineageJoin| rank(ends, join.lineage) > rank(ends, base.header.lineage);
        let point = match joins.iter().rposition(|join| is_included(join) && is_later(join)) {
            Some(at) => self.beginning(&joins[at], ends, &joins[..at])?,
            None => self.point_of(base),
        };
        // The last lineage must not be skipped silently because its backup is lost.
        if target == RestoreTarget::Latest && ends.last().is_some_and(|last| last.lineage != point.header.lineage) {
            return refused(format!(
                "the shop has no readable backup since it was last restored: return to the state before with `agora \
                 backup restore {} --to latest`",
                point.name()
            ));
        }
        Ok(point)
    }

    fn beginning(&self, join: &LineageJoin, ends: &[ArchiveEnd], earlier: &[LineageJoin]) -> Result<RestorePoint> {
        let mut point = self.plan_within(Some(&join.from), RestoreTarget::Index(join.until), ends, earlier)?;
        let (origin, mut tail) = (&join.origin, self.segments(join.lineage, join.until)?);
        tail.retain(|segment| segment.last <= origin.last);
        point.joined.push(JoinedSegments { join: join.clone(), parent: std::mem::take(&mut point.segments), tail });
        (point.header.lineage, point.header.created_ms) = (join.lineage, origin.time_ms);
        (point.header.index, point.header.term, point.digest) = (origin.at.index, origin.at.term, Some(origin.digest));
        Ok(point)
    }

    fn base(&self, from: Option<&str>, target: RestoreTarget, ends: &[ArchiveEnd]) -> Result<Manifest> {
        let mut backups: Vec<Manifest> = match from {
            Some(name) => vec![self.manifest(name)?],
            None => self.backups()?.into_iter().filter_map(|listed| listed.manifest).collect(),
        };
        let Some(oldest) = backups.first().map(|oldest| oldest.header.clone()) else {
            let problem = self.backups()?.pop().and_then(|newest| newest.backup.header.err());
            let empty = "the store has no backup: check backup.store, and its bucket and prefix or its dir";
            return refused(problem.unwrap_or_else(|| empty.to_owned()));
        };
        backups.retain(|backup| target.includes(backup.header.index, backup.header.created_ms));
        // The archive also leads there from the backup before an incomplete one.
        let parts = self.names("rows")?;
        // A region that is cut off can begin a backup after its successor has begun.
        backups.sort_by_cached_key(|backup| (backup.is_whole(&parts), rank(ends, backup.header.lineage)));
        backups.pop().ok_or_else(|| {
            let (index, time) = (oldest.index, time_text(oldest.created_ms));
            let which = if from.is_some() { "this" } else { "the oldest" };
            ArchiveError::Refused(format!(
                "that point is before {which} backup, of {time} at index {index}: choose this point or a later one"
            ))
        })
    }
}

impl RestorePoint {
    /// Returns the name that identifies this state together with its index.
    pub fn name(&self) -> String {
        self.joined.last().map_or_else(|| self.backup.name.clone(), |joined| joined.join.name())
    }

    /// Finds the last entry up to the target, and drops the segments after it.
    fn stop_at(&mut self, target: RestoreTarget) -> Result<()> {
        while let Some(name) = self.segments.last() {
            let segment = self.repository.segment(name)?;
            // Postdated entries come before some with an earlier time.
            let is_included = |entry: &&AppliedEntry| time_of(entry).is_some_and(|ms| target.includes(entry.index, ms));
            let included = segment.entries.iter().rfind(is_included).map_or(0, |entry| entry.index);
            let wanted = segment.entries.iter().take_while(|entry| match target {
                RestoreTarget::Latest => true,
                RestoreTarget::Index(index) => entry.index <= index,
                RestoreTarget::Time(_) => entry.index <= included || time_of(entry).is_none(),
            });
            let wanted: Vec<_> = wanted.filter(|entry| entry.index > self.header.index).collect();
            if let Some(last) = wanted.last() {
                let before = self.segments.iter().rev().skip(1).filter_map(SegmentName::time_ms);
                let mut times = wanted.iter().rev().filter_map(|entry| time_of(entry)).chain(before);
                self.header.created_ms = times.next().unwrap_or(self.header.created_ms);
                (self.header.index, self.header.term, self.digest) = (last.index, last.term, last.digest);
                self.keyring = segment.keyring;
                break;
            }
            self.segments.pop();
        }
        Ok(())
    }

    /// Counts the writes after this point, also those of later lineages.
    pub fn lost(&self) -> Result<LostWrites> {
        // A backup can be newer than the last round of the archive.
        let archived_ms = self.repository.head()?.map(|head| head.end.time_ms.max(self.header.created_ms));
        let mut lost = LostWrites { archived_ms, ..LostWrites::default() };
        let mut revocations = Revocations::default();

        let is_read = self.repository.visit_after(&self.header, COUNT_TIME_MAX, &mut |write| {
            lost.count(&write.changes);
            revocations.add(write);
        });
        let is_complete = is_read == Ok(true) && !revocations.is_partial;
        Ok(LostWrites { is_complete, revocation_count: revocations.list.len(), revocations: revocations.list, ..lost })
    }
}

impl Repository {
    /// Visits the writes after a point, also those of later lineages. Returns whether these were all.
    pub(crate) fn visit_after(
        &self,
        point: &SnapshotHeader,
        time_max: Duration,
        visit: &mut dyn FnMut(&ArchivedWrite),
    ) -> Result<bool> {
        let (ends, joins) = self.head()?.map(|head| (head.ends(), head.joins)).unwrap_or_default();
        let join_of = |lineage: u128| joins.iter().find(|join| join.lineage == lineage);
        // The tail of a restore only repeats earlier writes.
        let first_index = |join: &LineageJoin| if join.origin.source.is_some() { join.origin.last } else { join.until };
        let later = ends.iter().skip_while(|end| end.lineage != point.lineage).skip(1);
        let later = later.map(|end| (end.lineage, join_of(end.lineage).map_or(0, first_index)));

        let begun = Instant::now();
        let mut is_complete = true;
        for (lineage, after) in [(point.lineage, point.index)].into_iter().chain(later) {
            let origin = join_of(lineage).map(|join| &join.origin);
            let leap =
                |index: u64| origin.filter(|origin| origin.last == index).map_or(index, |origin| origin.at.index);
            let mut counted = leap(after);
            for name in self.segments(lineage, counted)? {
                let segment = match (begun.elapsed() < time_max).then(|| self.segment(&name)) {
                    Some(Err(error @ ArchiveError::Failed(_))) => return Err(error),
                    // Damage after the point is a reason to restore, and must not prevent it.
                    read => read.and_then(Result::ok),
                };
                is_complete &= segment.is_some() && name.first <= counted + 1;
                for entry in segment.iter().flat_map(|segment| &segment.entries).filter(|entry| entry.index > counted) {
                    let found = transactions(entry);
                    is_complete &= found.is_ok();
                    found.iter().flatten().for_each(&mut *visit);
                }
                counted = leap(counted.max(name.last));
            }
            is_complete &= ends.iter().any(|end| end.lineage == lineage && end.index <= counted);
        }
        Ok(is_complete)
    }
}

impl LostWrites {
    fn count(&mut self, changes: &[Change]) {
        self.writes += u64::from(!changes.is_empty());
        for change in changes {
            if let Change::Document(_, event) = change
                && let DocumentEvent::Written { kind, version: 1, body, .. } = &**event
                && *kind == Erasure::KIND.number
                && let Ok(erasure) = serde_json::from_str::<Erasure>(body)
            {
                self.erased_customers.push(erasure.customer_id.to_string());
            }
            if let Change::Order(_, event) = change {
                self.orders += u64::from(event.is_placement());
                self.payments += u64::from(event.is_payment());
            }
        }
    }
}
