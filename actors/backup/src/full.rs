//! Writes a full backup, and reads its rows again. One part or one picture is in memory at a time.

use std::{
    collections::BTreeMap,
    io::{self, Cursor, Read, Write},
};

use agora_domain::document::TERMS_LEVEL;
use agora_storage::{
    Keyspace, LogPosition, RowView, StateHeader, codec, meta,
    snapshot::{SNAPSHOT_FORMAT, SnapshotHeader, write_snapshot},
};
use serde::de::DeserializeOwned;

use crate::{
    error::{ArchiveError, Result},
    feed_objects::segments_in,
    live::{LiveShop, Pace, founded_ms, pictures},
    repository::{
        BackupCause, Manifest, Repository, feed_list_name, file_list_name, list_part_name, manifest_name, part_name,
    },
    seal::BackupKey,
};

/// Size from which a part of the rows or of a list is stored, in bytes.
const PART_BYTES: usize = if cfg!(test) { 256 } else { 4 << 20 };
/// Number of pictures in a row that cannot be read, after which a backup completes without the others.
const PICTURE_FAILURES_MAX: u32 = 20;

pub struct NewBackup<'a> {
    pub name: &'a str,
    pub cause: BackupCause,
    pub missing_segments: u64,
    pub key: &'a BackupKey,
    /// The sizes of the pictures that the store has already, by the names of their objects.
    pub stored: BTreeMap<String, u64>,
    pub put: &'a mut dyn FnMut(&str, Vec<u8>) -> Result<()>,
    pub pace: Pace<'a>,
}

fn read_meta<T: DeserializeOwned + Default>(view: &dyn RowView, key: &[u8]) -> Result<T> {
    Ok(view.get(Keyspace::Meta, key)?.map_or_else(|| Ok(T::default()), |bytes| codec::decode(&bytes))?)
}

pub fn header_of(shop: &dyn LiveShop, view: &dyn RowView) -> Result<SnapshotHeader> {
    let LogPosition { index, term } = read_meta(view, meta::APPLIED)?;
    if index == 0 {
        return Err(ArchiveError::failed("there is nothing to back up: no entry has been applied yet"));
    }
    let state: StateHeader = read_meta(view, meta::STATE)?;
    Ok(SnapshotHeader {
        format: SNAPSHOT_FORMAT,
        cluster: shop.cluster(),
        lineage: shop.lineage(),
        index,
        term,
        membership: read_meta(view, meta::MEMBERSHIP)?,
        // A restore to a time relies on this: nothing in the backup is later.
        created_ms: shop.now_ms().max(state.log_time_ms),
        state,
    })
}

impl NewBackup<'_> {
    fn store(&mut self, name: &str, content: &[u8]) -> Result<u64> {
        let object = self.key.seal(name, content)?;
        let bytes = object.len() as u64;
        (self.put)(name, object).map(|()| bytes)
    }

    /// Returns the number of parts after the first, which even an empty list has.
    fn store_list(&mut self, name: &str, list: &[u8], part_bytes: usize) -> Result<u64> {
        let mut parts = list.chunks(part_bytes);
        self.store(name, parts.next().unwrap_or_default())?;

        let further_parts = parts.len() as u64;
        for (number, part) in (1..).zip(parts) {
            (self.pace)()?;
            self.store(&list_part_name(name, number), part)?;
        }
        Ok(further_parts)
    }

    pub fn write(mut self, shop: &dyn LiveShop, view: &dyn RowView, header: SnapshotHeader) -> Result<Manifest> {
        // Pictures are first, because a view does not keep them from being deleted.
        let hashes = pictures(&*shop.rows())?;
        let (mut list, mut bytes, mut failures, mut has_unread_pictures) = (Vec::new(), 0, 0, false);
        for hash in &hashes {
            (self.pace)()?;
            let name = self.key.file_name(hash);
            bytes += match self.stored.get(&name).copied() {
                Some(bytes) => bytes,
                None if failures == PICTURE_FAILURES_MAX => continue,
                None => {
                    let picture = shop.picture(*hash);
                    failures = if picture.is_ok() { 0 } else { failures + 1 };
                    has_unread_pictures |= picture.is_err();
                    let Ok(Some(picture)) = picture else { continue };
                    self.store(&name, &picture)?
                }
            };
            list.push(*hash.as_bytes());
        }

        // Release 0.8 reads only the first object of a list.
        let part_bytes = if header.state.feature_level >= TERMS_LEVEL { PART_BYTES } else { usize::MAX };
        let further_file_lists = self.store_list(&file_list_name(self.name), list.as_flattened(), part_bytes)?;
        let segments = segments_in(view)?;
        let mut further_feed_lists = 0;
        if !segments.is_empty() {
            let list: Vec<u8> = segments.iter().flat_map(codec::encode).collect();
            further_feed_lists = self.store_list(&feed_list_name(self.name), &list, part_bytes)?;
        }

        let mut parts = PartWriter { backup: self, part: Vec::new(), count: 0 };
        let stats = write_snapshot(view, &header, &mut parts, &mut |_| Ok(()))?;
        parts.flush()?;
        let PartWriter { mut backup, count, .. } = parts;
        let manifest = Manifest {
            name: backup.name.to_owned(),
            header,
            cause: backup.cause,
            key_id: backup.key.id(),
            bytes: bytes + stats.stream_bytes,
            pictures: list.len() as u64,
            missing_pictures: (hashes.len() - list.len()) as u64,
            has_unread_pictures,
            parts: count,
            feed_segments: segments.len() as u64,
            further_file_lists,
            further_feed_lists,
            missing_segments: backup.missing_segments,
            raw_bytes: stats.raw_bytes,
            founded_ms: founded_ms(&*shop.rows())?,
            keyring: shop.keyring(),
        };
        backup.store(&manifest_name(backup.name), &serde_json::to_vec(&manifest).map_err(ArchiveError::failed)?)?;
        Ok(manifest)
    }
}

struct PartWriter<'a> {
    backup: NewBackup<'a>,
    part: Vec<u8>,
    count: u64,
}

impl Write for PartWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        (self.backup.pace)().map_err(io::Error::other)?;
        self.part.extend_from_slice(bytes);
        if self.part.len() >= PART_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if !self.part.is_empty() {
            self.backup.store(&part_name(self.backup.name, self.count), &self.part).map_err(io::Error::other)?;
            self.part.clear();
            self.count += 1;
        }
        Ok(())
    }
}

/// The snapshot stream of a backup. It returns only bytes that were authenticated.
pub struct PartReader<'a> {
    repository: &'a Repository,
    manifest: &'a Manifest,
    part: Cursor<Vec<u8>>,
    next: u64,
}

impl<'a> PartReader<'a> {
    pub fn new(repository: &'a Repository, manifest: &'a Manifest) -> Self {
        Self { repository, manifest, part: Cursor::default(), next: 0 }
    }
}

impl Read for PartReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.part.position() == self.part.get_ref().len() as u64 && self.next < self.manifest.parts {
            let part = self.repository.require(&part_name(&self.manifest.name, self.next));
            self.part = Cursor::new(part.map_err(io::Error::other)?);
            self.next += 1;
        }
        self.part.read(out)
    }
}
