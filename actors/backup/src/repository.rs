//! A store with its keys, and the manifests of its backups. Small objects are JSON, so that a later
//! release can add fields.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

use agora_storage::{backup::Backup, snapshot::SnapshotHeader};
use blake3::Hash;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    error::{ArchiveError, Result},
    seal::{BackupKey, unseal},
    store::{BackupStore, StoredObject},
};

const NAME_PATTERN: &str = "backup-%Y%m%dT%H%M%SZ";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BackupCause {
    Request,
    Schedule,
    /// A drill has failed, so every picture is stored again.
    Repair,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Manifest {
    pub name: String,
    pub header: SnapshotHeader,
    pub cause: BackupCause,
    pub key_id: u64,
    /// Size of the rows as stored, and of all pictures.
    pub bytes: u64,
    pub pictures: u64,
    /// Pictures that the rows name and no node could supply.
    pub missing_pictures: u64,
    /// Whether a later attempt may find some of them.
    pub(crate) has_unread_pictures: bool,
    pub(crate) parts: u64,
    #[serde(default)]
    pub(crate) feed_segments: u64,
    /// The number of objects after the first one of each list.
    #[serde(default)]
    pub(crate) further_file_lists: u64,
    #[serde(default)]
    pub(crate) further_feed_lists: u64,
    /// Segments that a file names and does not contain.
    #[serde(default)]
    pub missing_segments: u64,
    pub(crate) raw_bytes: u64,
    pub(crate) founded_ms: Option<i64>,
    pub(crate) keyring: Vec<u8>,
}

impl Manifest {
    /// Returns the names of all its objects in `rows/`.
    pub(crate) fn objects(&self) -> impl Iterator<Item = String> {
        (0..self.parts).map(|part| part_name(&self.name, part)).chain(self.lists())
    }

    pub(crate) fn lists(&self) -> impl Iterator<Item = String> {
        let feed = (0..=self.further_feed_lists).map(|part| list_part_name(&feed_list_name(&self.name), part));
        let files = (0..=self.further_file_lists).map(|part| list_part_name(&file_list_name(&self.name), part));
        feed.filter(|_| self.feed_segments > 0).chain(files)
    }

    pub(crate) fn is_whole(&self, stored: &BTreeSet<String>) -> bool {
        self.objects().all(|name| stored.contains(&name))
    }
}

#[derive(Clone)]
pub struct ListedBackup {
    pub backup: Backup,
    /// `None` for a plain file, and for a backup that cannot be read.
    pub manifest: Option<Manifest>,
}

impl ListedBackup {
    pub(crate) fn new(name: String, manifest: Result<Manifest>) -> Self {
        let header = manifest.as_ref().map(|manifest| manifest.header.clone()).map_err(ToString::to_string);
        let bytes = manifest.as_ref().map_or(0, |manifest| manifest.bytes);
        Self { backup: Backup { name, bytes, header }, manifest: manifest.ok() }
    }
}

/// Takes backups in the order of their times, and moves each before those of its lineage that have a higher
/// index. Only a return of the shop's time makes the two orders differ.
pub(crate) fn place_postdated(backups: &mut Vec<ListedBackup>) {
    let index_of = |listed: &ListedBackup| listed.backup.header.as_ref().map_or(0, |header| header.index);
    let mut placed = Vec::from_iter(backups.drain(..).enumerate());
    placed.sort_by_key(|(_, listed)| index_of(listed));

    let mut earliest = BTreeMap::new();
    for (place, listed) in placed.iter_mut().rev() {
        if let Ok(header) = &listed.backup.header {
            *place =
                *earliest.entry(header.lineage).and_modify(|known| *known = (*place).min(*known)).or_insert(*place);
        }
    }
    placed.sort_by_key(|(place, _)| *place);
    backups.extend(placed.into_iter().map(|(_, listed)| listed));
}

/// Names sort by time. The random end separates backups that two nodes begin at once.
pub fn new_name(time_ms: i64) -> Result<String> {
    let time = jiff::Timestamp::from_millisecond(time_ms).map_err(ArchiveError::failed)?;
    let random = getrandom::u32().map_err(ArchiveError::failed)?;
    Ok(format!("{}-{:03}{:05x}", time.strftime(NAME_PATTERN), time_ms % 1_000, random >> 12))
}

/// Returns the second in which a backup was begun, or `None` if no backup can have this name.
pub fn time_in_name(name: &str) -> Option<i64> {
    let (time, _) = name.rsplit_once('-').filter(|(_, end)| end.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
    let time = jiff::civil::DateTime::strptime(NAME_PATTERN, time).ok()?;
    Some(jiff::tz::Offset::UTC.to_timestamp(time).ok()?.as_millisecond())
}

pub fn part_name(backup: &str, part: u64) -> String {
    format!("rows/{backup}/{part:06}")
}

pub fn file_list_name(backup: &str) -> String {
    format!("rows/{backup}/files")
}

pub fn feed_list_name(backup: &str) -> String {
    format!("rows/{backup}/feed")
}

pub fn list_part_name(list: &str, part: u64) -> String {
    if part == 0 { list.to_owned() } else { format!("{list}.{part}") }
}

pub fn manifest_name(backup: &str) -> String {
    format!("backups/{backup}")
}

pub fn first_key(keys: &[BackupKey]) -> Result<&BackupKey> {
    let advice = "backup.key is not set: give all nodes the same 64 random hex digits, and keep a copy elsewhere";
    keys.first().ok_or_else(|| ArchiveError::Refused(advice.to_owned()))
}

#[derive(Clone)]
pub struct Repository {
    pub(crate) store: Arc<dyn BackupStore>,
    pub(crate) keys: Vec<BackupKey>,
    /// The node's `backup.dir`, which may be a former store. Only the store in force has it.
    pub(crate) node_dir: Option<PathBuf>,
    /// The manifests of the last listing, which are read again only if their object has changed.
    listed: Arc<Mutex<BTreeMap<String, (StoredObject, ListedBackup)>>>,
}

impl Repository {
    pub(crate) fn new(store: Arc<dyn BackupStore>, keys: Vec<BackupKey>) -> Self {
        Self { store, keys, node_dir: None, listed: Arc::default() }
    }

    pub(crate) fn put(&self, name: &str, content: &[u8]) -> Result<()> {
        self.store.put(name, first_key(&self.keys)?.seal(name, content)?)
    }

    pub(crate) fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.store.get(name)?.map(|object| unseal(&self.keys, name, object)).transpose()
    }

    pub(crate) fn require(&self, name: &str) -> Result<Vec<u8>> {
        self.get(name)?.ok_or_else(|| ArchiveError::damaged(format_args!("{name} is missing")))
    }

    pub(crate) fn require_list(&self, name: &str, further_parts: u64) -> Result<Vec<u8>> {
        let mut list = Vec::new();
        for part in 0..=further_parts {
            list.append(&mut self.require(&list_part_name(name, part))?);
        }
        Ok(list)
    }

    pub(crate) fn put_json(&self, name: &str, value: &impl Serialize) -> Result<()> {
        self.put(name, &serde_json::to_vec(value).map_err(ArchiveError::failed)?)
    }

    fn get_json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        let value = self.get(name)?.map(|bytes| serde_json::from_slice(&bytes)).transpose();
        value.map_err(|_| ArchiveError::Refused(format!("{name} has an unknown format: use the release that wrote it")))
    }

    /// Reads an object in `state/`. No backup depends on one.
    pub(crate) fn state<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        self.get_json(name).map_err(|error| match error {
            ArchiveError::Damaged(_) => {
                ArchiveError::Damaged(format!("{name} in the backup store is damaged: delete it, no backup needs it"))
            }
            other => other,
        })
    }

    pub(crate) fn manifest(&self, name: &str) -> Result<Manifest> {
        let found = if time_in_name(name).is_some() { self.get_json(&manifest_name(name))? } else { None };
        found.ok_or_else(|| ArchiveError::Missing(name.to_owned()))
    }

    /// Returns all backups, the newest last.
    pub fn backups(&self) -> Result<Vec<ListedBackup>> {
        let mut listed = BTreeMap::new();
        for object in self.store.list("backups")? {
            let name = object.name.trim_start_matches("backups/").to_owned();
            let known = self.listed.lock().get(&name).filter(|(known, _)| *known == object).cloned();
            let backup = match known {
                Some((_, backup)) => backup,
                None => match self.manifest(&name) {
                    Err(ArchiveError::Missing(_)) => continue,
                    Err(error @ ArchiveError::Failed(_)) => return Err(error),
                    manifest => ListedBackup::new(name.clone(), manifest),
                },
            };
            listed.insert(name, (object, backup));
        }
        self.listed.lock().clone_from(&listed);
        let mut backups = Vec::from_iter(listed.into_values().map(|(_, backup)| backup));
        place_postdated(&mut backups);
        Ok(backups)
    }

    /// Returns the pictures that were stored for a backup, each with the name of its object.
    pub(crate) fn files_of(&self, manifest: &Manifest) -> Result<Vec<(Hash, String)>> {
        let key = self.keys.iter().find(|key| key.id() == manifest.key_id);
        let key = key.ok_or_else(|| ArchiveError::damaged("the manifest names another key than its own"))?;
        let list = self.require_list(&file_list_name(&manifest.name), manifest.further_file_lists)?;
        let hashes = list.as_chunks().0.iter().copied().map(Hash::from_bytes);
        Ok(hashes.map(|hash| (hash, key.file_name(&hash))).collect())
    }

    /// Returns a picture, or `None` if the store has no intact copy under any key.
    pub(crate) fn file(&self, hash: &Hash) -> Result<Option<Vec<u8>>> {
        for key in &self.keys {
            match self.get(&key.file_name(hash)) {
                Ok(Some(bytes)) if blake3::hash(&bytes) == *hash => return Ok(Some(bytes)),
                Err(error @ ArchiveError::Failed(_)) => return Err(error),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Deletes the manifest first, so that no listed backup lacks a part.
    pub(crate) fn delete(&self, name: &str) -> Result<()> {
        self.store.delete(&manifest_name(name))?;
        self.store.list(&format!("rows/{name}"))?.iter().try_for_each(|part| self.store.delete(&part.name))
    }
}
