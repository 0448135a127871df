//! One backup as a single file: its encrypted objects in a row, the manifest last.
//!
//! ```text
//! "AGORABAK" ‖ { name length u8 ‖ object length u32 LE ‖ name ‖ object } …
//! ```

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Write},
    os::unix::fs::FileExt,
    path::Path,
};

use crate::{
    error::{ArchiveError, Result},
    store::{BackupStore, OBJECT_BYTES_MAX, StoredObject},
};

pub const MAGIC: &[u8; 8] = b"AGORABAK";

pub fn append(out: &mut dyn Write, name: &str, object: &[u8]) -> io::Result<()> {
    out.write_all(&[u8::try_from(name.len()).map_err(io::Error::other)?])?;
    out.write_all(&u32::try_from(object.len()).map_err(io::Error::other)?.to_le_bytes())?;
    out.write_all(name.as_bytes())?;
    out.write_all(object)
}

pub struct Bundle {
    file: File,
    /// The offset and the length of each object.
    objects: BTreeMap<String, (u64, u64)>,
}

impl Bundle {
    /// Returns the file with the name of its backup, or `None` for a file of another format.
    pub fn open(path: &Path) -> Result<Option<(Self, String)>> {
        let file = File::open(path).map_err(|error| ArchiveError::Failed(format!("{}: {error}", path.display())))?;
        let mut magic = [0; MAGIC.len()];
        if file.read_exact_at(&mut magic, 0).is_err() || magic != *MAGIC {
            return Ok(None);
        }
        let broken = || ArchiveError::damaged(format_args!("{} is truncated or altered", path.display()));
        let (mut at, end) = (MAGIC.len() as u64, file.metadata()?.len());
        let (mut objects, mut last) = (BTreeMap::new(), String::new());
        while at < end {
            let mut lengths = [0; 5];
            file.read_exact_at(&mut lengths, at).map_err(|_| broken())?;
            let [name_bytes, object_bytes @ ..] = lengths;
            let (mut name, bytes) = (vec![0; name_bytes.into()], u64::from(u32::from_le_bytes(object_bytes)));
            file.read_exact_at(&mut name, at + lengths.len() as u64).map_err(|_| broken())?;
            at += (lengths.len() + name.len()) as u64 + bytes;
            if name.is_empty() || bytes > OBJECT_BYTES_MAX || at > end {
                return Err(broken());
            }
            last = String::from_utf8(name).map_err(|_| broken())?;
            objects.insert(last.clone(), (at - bytes, bytes));
        }
        Ok(Some((Self { file, objects }, last.strip_prefix("backups/").ok_or_else(broken)?.to_owned())))
    }
}

impl BackupStore for Bundle {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let Some(&(at, bytes)) = self.objects.get(name) else { return Ok(None) };
        let mut object = vec![0; bytes as usize];
        self.file.read_exact_at(&mut object, at)?;
        Ok(Some(object))
    }

    fn put(&self, name: &str, _bytes: Vec<u8>) -> Result<()> {
        self.delete(name)
    }

    fn list(&self, folder: &str) -> Result<Vec<StoredObject>> {
        let below = self.objects.iter().filter(|(name, _)| name.starts_with(folder));
        Ok(below.map(|(name, &(_, bytes))| StoredObject { name: name.clone(), bytes, written_ms: 0 }).collect())
    }

    fn delete(&self, name: &str) -> Result<()> {
        Err(ArchiveError::Refused(format!("{name} is part of a file, which is never changed")))
    }
}
