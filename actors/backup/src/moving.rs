//! Moves a shop's backups to a bucket while the shop runs.
//!
//! The nodes switch first, and copy afterwards. A note in `moves/` of the bucket names each former store
//! until all of it is copied. So the work survives any restart, and archived events stay readable.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use agora_domain::time::DAY_MS;
use agora_media::s3::S3Settings;
use serde::{Deserialize, Serialize};

use crate::{
    bucket::{BucketStore, FormerBucket},
    directory::DirectoryStore,
    error::{ArchiveError, Result},
    head::HEAD,
    live::{LiveShop, Pace},
    repository::Repository,
    schedule::SCHEDULE,
    seal::unseal,
};

/// The folders of the backups, in the order of copying: no object precedes one that it names.
const FOLDERS: [&str; 5] = ["feed", "files", "log", "rows", "backups"];
/// The time at which a former directory was copied completely.
const COPIED: &str = "state/copied";
/// Maximum time for which a move delays the retention and the drills.
const DELAY_MS_MAX: i64 = 7 * DAY_MS;

#[derive(Clone, Serialize, Deserialize)]
enum FormerStore {
    Directory { node: u64, dir: PathBuf },
    Bucket(FormerBucket),
}

#[derive(Clone, Serialize, Deserialize)]
pub struct StoreMove {
    from: FormerStore,
    begun_ms: i64,
}

impl StoreMove {
    /// Describes a move from a bucket, or without one from the directory of a node.
    pub fn new(bucket: Option<&S3Settings>, node: u64, dir: PathBuf, begun_ms: i64) -> Self {
        let from = bucket.map_or(FormerStore::Directory { node, dir }, |bucket| FormerStore::Bucket(bucket.into()));
        Self { from, begun_ms }
    }

    /// Returns the name of its note.
    pub fn name(&self) -> String {
        match &self.from {
            FormerStore::Directory { node, .. } => format!("moves/node-{node}"),
            FormerStore::Bucket(bucket) => {
                format!("moves/bucket-{:.16}", blake3::hash(bucket.address.as_bytes()).to_hex())
            }
        }
    }

    /// Returns the only node that can do it, or `None` if any can.
    pub fn node(&self) -> Option<u64> {
        match self.from {
            FormerStore::Directory { node, .. } => Some(node),
            FormerStore::Bucket(_) => None,
        }
    }

    /// The retention would delete copied parts whose manifest is still to come, and a drill would miss
    /// archived events.
    pub fn delays_upkeep(&self, now_ms: i64) -> bool {
        now_ms < self.begun_ms + DELAY_MS_MAX
    }
}

impl Repository {
    /// Returns the unfinished moves. A note that cannot be read hides no other.
    pub fn moves(&self) -> Result<Vec<StoreMove>> {
        let mut moves = Vec::new();
        for name in self.names("moves")? {
            match self.state::<StoreMove>(&name) {
                Err(error @ ArchiveError::Failed(_)) => return Err(error),
                note => moves.extend(note.unwrap_or_default()),
            }
        }
        Ok(moves)
    }

    /// Notes a move, and adopts the schedule and the unfinished moves of the former store if that responds.
    pub fn begin_move(&self, former: Option<&Self>, begun: &StoreMove) -> Result<()> {
        self.put_json(&begun.name(), begun)?;

        let read = former.map(|former| Result::Ok((former.get(SCHEDULE)?, former.moves()?)));
        let (schedule, earlier) = read.and_then(Result::ok).unwrap_or_default();
        if let Some(schedule) = schedule
            && (self.head()?.is_none() || self.get(SCHEDULE)?.is_none())
        {
            self.put(SCHEDULE, &schedule)?;
        }
        earlier.iter().try_for_each(|one| self.put_json(&one.name(), one))
    }

    /// Notes the directory of a node that was stopped or killed at the switch. One that was left long ago
    /// is the operator's.
    pub fn note_uncopied_directory(&self, node: u64, shop: &dyn LiveShop) -> Result<()> {
        let Some(dir) = &self.node_dir else { return Ok(()) };
        let former = self.in_directory(dir);
        let Some(end) = former.head()?.map(|head| head.end) else { return Ok(()) };

        let is_recent = end.lineage == shop.lineage() && shop.now_ms() < end.time_ms + DELAY_MS_MAX;
        let is_copied = former.state::<i64>(COPIED)? >= Some(end.time_ms);
        if !is_recent || is_copied {
            return Ok(());
        }

        former.require_owner(shop)?;
        self.require_owner(shop)?;
        self.begin_move(Some(&former), &StoreMove::new(None, node, dir.clone(), shop.now_ms()))
    }

    /// Lets the archive of a new store begin where that of the former one ends. Only the leader may call it.
    pub fn continue_archive(&self, former: &Self, shop: &dyn LiveShop) -> Result<()> {
        if self.head()?.is_some() {
            return Ok(());
        }

        let head = former.head_of_shop(shop).unwrap_or_default();
        let own = head.filter(|head| head.end.lineage == shop.lineage() && head.end.index <= shop.rows().applied());
        own.map_or(Ok(()), |head| self.put_json(HEAD, &head))
    }

    fn in_directory(&self, dir: &Path) -> Self {
        Self::new(Arc::new(DirectoryStore { dir: dir.to_owned(), reserve_bytes: 0 }), self.keys.clone())
    }

    fn source_of(&self, pending: &StoreMove) -> Option<Self> {
        match &pending.from {
            FormerStore::Directory { dir, .. } if dir.is_dir() => Some(self.in_directory(dir)),
            // The shop may have moved to another folder with its backups.
            FormerStore::Directory { .. } => Some(self.in_directory(self.node_dir.as_ref()?)),
            FormerStore::Bucket(bucket) => {
                let settings = bucket.settings(self.store.bucket()?);
                Some(Self::new(Arc::new(BucketStore::new(&settings)), self.keys.clone()))
            }
        }
    }

    /// Returns the stores that may have objects which are not copied yet.
    pub(crate) fn former_stores(&self) -> Result<Vec<Self>> {
        let moves = if self.node_dir.is_some() { self.moves()? } else { Vec::new() };
        Ok(moves.iter().filter_map(|one| self.source_of(one)).collect())
    }

    /// Copies the archived events at once, and the rest after the first backup in this store.
    pub fn advance_move(&self, pending: &StoreMove, shop: &dyn LiveShop, pace: Pace<'_>) -> Result<()> {
        let Some(former) = self.source_of(pending) else { return self.end_move(pending, shop) };
        self.require_owner(shop)?;

        // Only the leader renews the head, so it no longer writes to the former store.
        let backups = self.backups()?;
        let head = self.head()?.filter(|head| head.end.time_ms > pending.begun_ms && head.is_restorable(&backups));
        self.copy_folder(&former, "feed", pace)?;
        let Some(head) = head else { return Ok(()) };

        let writer = match former.head_of_shop(shop) {
            Err(ArchiveError::Refused(_)) => None,
            former_head => former_head?.map(|head| head.end.lineage),
        };
        let is_own_history = head.ends().iter().any(|end| Some(end.lineage) == writer);
        if is_own_history {
            FOLDERS.iter().try_for_each(|folder| self.copy_folder(&former, folder, pace))?;
        }
        if is_own_history && pending.node().is_some() {
            former.put_json(COPIED, &shop.now_ms())?;
        }
        self.end_move(pending, shop)
    }

    /// Refuses to end the last move while archived events are missing: an unmounted disk looks empty.
    pub fn end_move(&self, ended: &StoreMove, shop: &dyn LiveShop) -> Result<()> {
        if self.moves()?.len() == 1 {
            self.check_feed(&*shop.rows().view()?)?;
        }
        self.store.delete(&ended.name())
    }

    /// Returns an object as it is stored, unless it is damaged or somebody else's file.
    fn own_object(&self, name: &str) -> Result<Option<Vec<u8>>> {
        match self.store.get(name) {
            Err(ArchiveError::Damaged(_)) => Ok(None),
            object => Ok(object?.filter(|object| unseal(&self.keys, name, object.clone()).is_ok())),
        }
    }

    fn copy_folder(&self, former: &Self, folder: &str, pace: Pace<'_>) -> Result<()> {
        for name in former.names(folder)?.difference(&self.names(folder)?) {
            pace()?;
            if let Some(object) = former.own_object(name)? {
                self.store.put(name, object)?;
            }
        }
        Ok(())
    }

    /// Empties the node's former directory once all its backups have expired, because they have erased data.
    pub fn expire_former_directory(&self, shop: &dyn LiveShop, pace: Pace<'_>) -> Result<()> {
        let Some(former) = self.node_dir.as_ref().map(|dir| self.in_directory(dir)) else { return Ok(()) };
        let Some(copied_ms) = former.state::<i64>(COPIED)? else { return Ok(()) };

        let is_expired = shop.now_ms() > copied_ms + self.schedule()?.keep_days * DAY_MS;
        let is_used_again = former.head()?.is_some_and(|head| head.end.time_ms > copied_ms);
        if !is_expired || is_used_again {
            return Ok(());
        }

        let inventory = self.inventory()?;
        let backups = self.backups()?;
        if !self.head()?.is_some_and(|head| inventory.is_restorable(&head, &backups)) {
            return Ok(());
        }
        self.check_feed(&*shop.rows().view()?)?;

        for folder in FOLDERS.iter().rev() {
            for name in former.names(folder)? {
                pace()?;
                if former.own_object(&name)?.is_some() {
                    former.store.delete(&name)?;
                }
            }
        }
        former.store.delete(HEAD)?;
        former.store.delete(COPIED)
    }
}
