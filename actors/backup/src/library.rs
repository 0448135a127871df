//! All backups that a node can reach: the files in its directory, and the cluster's store.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
    time::Instant,
};

use agora_apply::archive::SegmentStore;
use agora_storage::{
    RowView,
    backup::{BackupDirectory, BackupTarget, backup_name, list_backups, surplus},
    snapshot::read_header,
};
use parking_lot::Mutex;

use crate::{
    bundle::{self, Bundle},
    directory::{DirectoryStore, require_space},
    drill::{DRILLS, DrillRecord, DrillReport},
    error::{ArchiveError, Result},
    feed_objects::segments_in,
    feed_store::FeedStore,
    full::{NewBackup, header_of},
    live::{LiveShop, Pace},
    plan::{RestorePoint, RestoreTarget},
    replay::BackupSource,
    repository::{
        BackupCause, ListedBackup, Repository, first_key, manifest_name, new_name, place_postdated, time_in_name,
    },
    seal::BackupKey,
    store::BackupStore,
};

pub struct BackupLibrary {
    dir: PathBuf,
    keys: Vec<BackupKey>,
    store: Option<Repository>,
    reserve_bytes: u64,
    /// The drills of a node without a store.
    drills: Mutex<DrillRecord>,
}

impl BackupLibrary {
    /// The first key encrypts. Files and drills leave `reserve_bytes` of their disk free.
    pub fn new(dir: PathBuf, store: Option<Arc<dyn BackupStore>>, keys: &[[u8; 32]], reserve_bytes: u64) -> Self {
        let keys: Vec<_> = keys.iter().copied().map(BackupKey).collect();
        let mut store = store.map(|store| Repository::new(store, keys.clone()));
        if let Some(store) = &mut store {
            store.node_dir = Some(dir.clone());
        }
        Self { dir, keys, store, reserve_bytes, drills: Mutex::default() }
    }

    pub fn key_id(&self) -> Option<u64> {
        self.keys.first().map(BackupKey::id)
    }

    pub fn store(&self) -> Result<&Repository> {
        let advice = "this cluster has no schedule and no archive of its log: set backup.store to s3 or directory";
        self.store.as_ref().ok_or_else(|| ArchiveError::Refused(advice.to_owned()))
    }

    /// A node without a store has the archive of the feed in its directory, where a restore puts it.
    fn feed_repository(&self) -> Repository {
        let own = || Arc::new(DirectoryStore { dir: self.dir.clone(), reserve_bytes: self.reserve_bytes });
        self.store.clone().unwrap_or_else(|| Repository::new(own(), self.keys.clone()))
    }

    pub fn feed_store(&self) -> Arc<dyn SegmentStore> {
        Arc::new(FeedStore::new(self.feed_repository(), self.store.is_some()))
    }

    /// Copies the segments that restored rows name and this library lacks. Returns the number of those
    /// that the source lacks too.
    pub fn adopt_feed(&self, source: &BackupSource, view: &dyn RowView, pace: Pace<'_>) -> Result<u64> {
        let own = self.feed_repository();
        let absent = own.absent_feed(segments_in(view)?)?;
        let Some(point) = source.point().filter(|_| !absent.is_empty()) else { return Ok(absent.len() as u64) };
        let put = &mut |name: &str, object| pace().and_then(|()| own.store.put(name, object));
        point.repository.copy_feed(&absent, first_key(&self.keys)?, put)
    }

    /// Returns the files and then the backups in the store, each with the newest last.
    pub fn list(&self) -> Result<Vec<ListedBackup>> {
        let mut listed = Vec::new();
        for mut backup in list_backups(&BackupDirectory::new(&self.dir))? {
            let mut manifest = None;
            if backup.header.is_err() {
                let source = self.open_file(&self.dir.join(&backup.name));
                backup.header = source.as_ref().map(|source| source.header().clone()).map_err(ToString::to_string);
                manifest = source.ok().and_then(|source| Some(source.point()?.backup.clone()));
            }
            listed.push(ListedBackup { backup, manifest });
        }
        listed.sort_by_key(|one| one.backup.header.as_ref().map_or((0, 0), |one| (one.created_ms, one.index)));
        place_postdated(&mut listed);
        listed.extend(self.store.as_ref().map_or(Ok(Vec::new()), Repository::backups)?);
        Ok(listed)
    }

    pub fn open_file(&self, path: &Path) -> Result<BackupSource> {
        let Some((bundle, name)) = Bundle::open(path)? else {
            return Ok(BackupSource::Plain(path.to_owned(), Box::new(read_header(&mut File::open(path)?)?)));
        };
        let repository = Repository::new(Arc::new(bundle), self.keys.clone());
        Ok(BackupSource::Point(Box::new(repository.point_of(repository.manifest(&name)?))))
    }

    /// Returns the path of a file in the directory. No name leads out of it.
    fn file(&self, name: &str) -> Option<PathBuf> {
        Some(self.dir.join(name)).filter(|path| !name.contains('/') && path.is_file())
    }

    /// Returns the name of the newest backup for `latest`, and any other name unchanged.
    pub fn resolve(&self, name: &str) -> Result<String> {
        if name != "latest" || self.file(name).is_some() {
            return Ok(name.to_owned());
        }
        let none = || ArchiveError::Refused("there is no backup yet: `agora backup create` makes one".to_owned());
        Ok(self.list()?.pop().ok_or_else(none)?.backup.name)
    }

    pub fn open(&self, name: &str) -> Result<BackupSource> {
        let name = self.resolve(name)?;
        match (self.file(&name), &self.store) {
            (Some(path), _) => self.open_file(&path),
            (None, Some(store)) => Ok(BackupSource::Point(Box::new(store.point_of(store.manifest(&name)?)))),
            (None, None) => Err(ArchiveError::Missing(name)),
        }
    }

    /// Writes a backup to the store, or without one to a file.
    pub fn create(&self, shop: &dyn LiveShop, cause: BackupCause, pace: Pace<'_>) -> Result<ListedBackup> {
        let (key, rows, mut stored) = (first_key(&self.keys)?, shop.rows(), BTreeMap::new());
        if let Some(store) = &self.store {
            store.require_owner(shop)?;
            if cause != BackupCause::Repair {
                stored.extend(store.store.list("files")?.into_iter().map(|file| (file.name, file.bytes)));
            }
        }
        let view = rows.view()?;
        let header = header_of(shop, &*view)?;
        let (name, file_name) = (&new_name(header.created_ms)?, backup_name(&header));
        if let Some(store) = &self.store {
            let put = &mut |name: &str, object| store.store.put(name, object);
            let made =
                NewBackup { name, cause, missing_segments: 0, key, stored, put, pace }.write(shop, &*view, header);
            // If this fails too, the retention removes the parts.
            return Ok(ListedBackup::new(name.clone(), Ok(made.inspect_err(|_| drop(store.delete(name)))?)));
        }
        match self.open(&file_name) {
            Ok(other) if other.header().lineage == header.lineage => {}
            Err(ArchiveError::Missing(_) | ArchiveError::Damaged(_)) => {}
            _ => {
                return Err(ArchiveError::Refused(format!(
                    "the directory contains {file_name} of another cluster or key: use a separate directory for each"
                )));
            }
        }
        let mut out = BackupDirectory::new(&self.dir).create(&file_name)?;
        out.write_all(bundle::MAGIC)?;
        let put = &mut |name: &str, object: Vec<u8>| {
            require_space(&self.dir, self.reserve_bytes.saturating_add(object.len() as u64))?;
            Ok(bundle::append(&mut out, name, &object)?)
        };
        let missing_segments = self.feed_repository().copy_feed(&segments_in(&*view)?, key, put)?;
        let manifest =
            NewBackup { name, cause, missing_segments, key, stored, put, pace }.write(shop, &*view, header)?;
        out.finish()?;
        let mut made = ListedBackup::new(file_name, Ok(manifest));
        made.backup.bytes = self.dir.join(&made.backup.name).metadata()?.len();
        Ok(made)
    }

    /// Deletes this lineage's requested backups except the newest `keep`, and returns their names.
    pub fn keep_newest(&self, shop: &dyn LiveShop, keep: usize) -> Result<Vec<String>> {
        let mut listed = self.list()?;
        listed.retain(|one| one.manifest.as_ref().is_none_or(|manifest| manifest.cause == BackupCause::Request));
        let backups: Vec<_> = listed.into_iter().map(|one| one.backup).collect();
        let mut names = surplus(&backups, shop.lineage(), keep.max(1));
        // The next backup tries the others again.
        names.retain(|name| self.delete(shop, name).is_ok());
        Ok(names)
    }

    pub fn delete(&self, shop: &dyn LiveShop, name: &str) -> Result<()> {
        match (self.file(name), &self.store) {
            (Some(_), _) => Ok(BackupDirectory::new(&self.dir).delete(name)?),
            (None, Some(store)) if time_in_name(name).is_some() && store.store.get(&manifest_name(name))?.is_some() => {
                store.require_owner(shop)?;
                store.delete(name)
            }
            (None, _) => Err(ArchiveError::Missing(name.to_owned())),
        }
    }

    pub fn drills(&self) -> Result<DrillRecord> {
        self.store.as_ref().map_or_else(|| Ok(self.drills.lock().clone()), Repository::drills)
    }

    /// Restores the newest backup and the archive after it into `dir`, checks them, and records the
    /// result. An error means that the drill could not take place.
    pub fn drill(&self, shop: &dyn LiveShop, dir: &Path, pace: Pace<'_>) -> Result<DrillReport> {
        self.store.iter().try_for_each(|store| store.require_owner(shop))?;
        let begun = Instant::now();
        let mut report = DrillReport { backup: self.resolve("latest")?, ..DrillReport::default() };
        let source = match self.store.as_ref().filter(|_| self.file(&report.backup).is_none()) {
            Some(store) => {
                store.plan(Some(&report.backup), RestoreTarget::Latest).map(Box::new).map(BackupSource::Point)
            }
            None => self.open(&report.backup),
        };
        match source.and_then(|source| report.check(&source, dir, shop.hash_places(), self.reserve_bytes, pace)) {
            Err(ArchiveError::Damaged(problem)) => {
                report.problems.push(problem);
                report.is_damaged = true;
            }
            checked => checked?,
        }
        (report.finished_ms, report.duration_ms) = (shop.now_ms(), begun.elapsed().as_millis() as u64);
        let last = Some(report.clone());
        let last_good = if report.problems.is_empty() { last.clone() } else { self.drills()?.last_good };
        match &self.store {
            Some(store) => store.put_json(DRILLS, &DrillRecord { last, last_good })?,
            None => *self.drills.lock() = DrillRecord { last, last_good },
        }
        Ok(report)
    }
}

fn require_none_missing(segments: u64) -> Result<()> {
    if segments == 0 {
        return Ok(());
    }
    Err(ArchiveError::Damaged(format!(
        "segments of archived events are missing or altered ({segments}): put them back into feed/, or download the \
         rest with --ignore-feed-archive (in the API, ignore_feed_archive=true)"
    )))
}

impl RestorePoint {
    /// Refuses if the store lacks a segment of the backup. It downloads none.
    pub fn require_feed(&self) -> Result<()> {
        require_none_missing(self.repository.absent_feed(self.repository.feed_of(&self.backup)?)?.len() as u64)
    }

    /// Writes the backup with its pictures and archived events as one file. It stays encrypted.
    pub fn export(&self, out: &mut dyn Write, needs_feed: bool) -> io::Result<()> {
        let (name, files) = (&self.backup.name, self.repository.files_of(&self.backup).map_err(io::Error::other)?);
        let names = files.into_iter().map(|(_, name)| name).chain(self.backup.objects());
        out.write_all(bundle::MAGIC)?;
        let missing = self.export_feed(out).map_err(io::Error::other)?;
        if needs_feed {
            require_none_missing(missing).map_err(io::Error::other)?;
        }
        for name in names.chain([manifest_name(name)]) {
            match self.repository.store.get(&name).map_err(io::Error::other)? {
                Some(object) => bundle::append(out, &name, &object)?,
                // The rows are still worth having. Verifying or restoring the file reports the picture.
                None if name.starts_with("files/") => tracing::warn!(object = name, "a download lacks a picture"),
                None => return Err(io::Error::other(format!("{name} is missing"))),
            }
        }
        out.flush()
    }

    /// Uses the key of the backup, so that one key opens the whole file.
    fn export_feed(&self, out: &mut dyn Write) -> Result<u64> {
        let Self { repository, backup, .. } = self;
        let key = repository.keys.iter().find(|key| key.id() == backup.key_id).unwrap_or(first_key(&repository.keys)?);
        let put = &mut |name: &str, object: Vec<u8>| Ok(bundle::append(out, name, &object)?);
        repository.copy_feed(&repository.feed_of(backup)?, key, put)
    }
}
