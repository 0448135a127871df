//! The object that says which cluster writes to a store, and how far its log is archived.
//!
//! It is renewed even while nothing is sold. So a restore can distinguish an idle shop from a lost end
//! of the archive, and a restored shop a dead predecessor from a running one.

use agora_actors::ReadView;
use serde::{Deserialize, Serialize};

use crate::{
    error::{ArchiveError, Result},
    live::{LiveShop, founded_ms},
    origin::{LineageJoin, LineageOrigin},
    repository::{ListedBackup, Repository},
};

pub const HEAD: &str = "state/head";

/// The end of one lineage's archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveEnd {
    pub lineage: u128,
    pub index: u64,
    /// Everything that was applied by this time is archived.
    pub time_ms: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveHead {
    pub end: ArchiveEnd,
    /// The index after which the archive has no gap.
    pub(crate) since: u64,
    /// The lineages that wrote here before, oldest first.
    pub(crate) earlier: Vec<ArchiveEnd>,
    #[serde(default)]
    pub(crate) joins: Vec<LineageJoin>,
    pub(crate) founded_ms: Option<i64>,
    /// Time of the last archived event. It differs in a cluster that runs on old copies of its disks.
    pub(crate) event_ms: Option<i64>,
    /// Time until which the writer counts as running.
    pub alive_until_ms: i64,
    /// Pictures of archived entries that are not stored yet, as hex digits.
    pub(crate) pending: Vec<String>,
}

impl ArchiveHead {
    /// Whether the archive continues from this backup to its end.
    pub fn continues(&self, listed: &ListedBackup) -> bool {
        let header = listed.backup.header.as_ref();
        header.is_ok_and(|header| header.lineage == self.end.lineage && header.index >= self.since)
    }

    /// Whether the end of the archive can be restored, from one of these backups or a predecessor's.
    pub fn is_restorable(&self, backups: &[ListedBackup]) -> bool {
        let root = self.root_backup();
        backups.iter().any(|one| self.continues(one) || one.manifest.is_some() && root == Some(&one.backup.name))
    }

    /// Returns the writer's join, if the archive has no gap since.
    pub(crate) fn own_join(&self) -> Option<&LineageJoin> {
        self.joins.last().filter(|join| join.lineage == self.end.lineage && join.origin.at.index == self.since)
    }

    /// Returns the name of the predecessor's backup from which the joins lead to the writer.
    pub(crate) fn root_backup(&self) -> Option<&String> {
        let from = &self.own_join()?.from;
        Some(self.joins.iter().rfold(from, |from, join| if join.name() == *from { &join.from } else { from }))
    }

    /// Returns whether a lineage wrote here before the present writer.
    pub(crate) fn follows(&self, lineage: u128) -> bool {
        self.earlier.iter().any(|end| end.lineage == lineage)
    }

    pub fn ends(&self) -> Vec<ArchiveEnd> {
        self.earlier.iter().copied().chain([self.end]).collect()
    }
}

pub fn foreign() -> ArchiveError {
    let advice = "the backup store belongs to another cluster: give this one its own backup.prefix or backup.dir; to \
                  continue that shop here, stop the nodes and run `agora backup restore --to latest`";
    ArchiveError::Refused(advice.to_owned())
}

pub fn superseded() -> ArchiveError {
    let advice = "another cluster of this shop has the backup store: if that is the real shop, stop this one, or give \
                  it its own backup.prefix or backup.dir; otherwise stop the other permanently, and delete state/head \
                  in the store";
    ArchiveError::Refused(advice.to_owned())
}

impl Repository {
    pub fn head(&self) -> Result<Option<ArchiveHead>> {
        self.state(HEAD)
    }

    /// Returns the head, which may be that of another lineage. Refuses the store of another shop.
    pub(crate) fn head_of_shop(&self, shop: &dyn LiveShop) -> Result<Option<ArchiveHead>> {
        let head = self.head()?;
        let view = ReadView::of(&*shop.rows())?;
        if let Some(head) = head.as_ref().filter(|head| head.end.lineage == shop.lineage())
            && (view.archived_through()?..=view.index()).contains(&head.end.index)
            && head.event_ms != view.time_at(head.end.index)?
        {
            return Err(foreign());
        }
        let stored = match &head {
            Some(head) => head.founded_ms,
            None => match self.backups()?.last() {
                Some(newest) => self.manifest(&newest.backup.name)?.founded_ms,
                None => None,
            },
        };
        if stored.is_some() && stored != founded_ms(&*shop.rows())? { Err(foreign()) } else { Ok(head) }
    }

    /// Refuses unless this cluster may change the store.
    pub(crate) fn require_owner(&self, shop: &dyn LiveShop) -> Result<()> {
        match self.head_of_shop(shop)? {
            Some(head) if head.follows(shop.lineage()) => Err(superseded()),
            Some(head) if head.end.lineage != shop.lineage() => Err(ArchiveError::Predecessor),
            _ => Ok(()),
        }
    }

    /// Returns `None` if the store does not have the parent's history.
    pub(crate) fn join(&self, head: &ArchiveHead, lineage: u128, origin: LineageOrigin) -> Result<Option<LineageJoin>> {
        let backups = self.backups()?;
        let names = backups.iter().map(|one| one.backup.name.clone());
        let mut names = names.chain(head.joins.iter().map(LineageJoin::name));
        if let Some(from) = names.find(|name| Some(name) == origin.source.as_ref()) {
            return Ok(Some(LineageJoin { lineage, from, until: origin.committed, origin }));
        }
        let usable = backups.iter().filter(|one| head.continues(one)).filter_map(|one| one.manifest.as_ref());
        let joined = head.own_join().map(|join| (join.name(), join.origin.at.index));
        let mut bases = joined.into_iter().chain(usable.map(|one| (one.name.clone(), one.header.index)));
        let base = bases.rfind(|(_, index)| head.end.lineage == origin.parent && *index <= origin.committed);
        let archived = head.end.index.min(origin.committed);
        Ok(base.map(|(from, index)| LineageJoin { lineage, origin, from, until: index.max(archived) }))
    }
}
