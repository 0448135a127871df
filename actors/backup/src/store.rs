//! A place for named objects: a directory, a bucket, or the single file of one backup.

use agora_media::s3::S3Settings;

use crate::error::Result;

/// Maximum size of an object that is read, in bytes. The largest ones hold one picture, one entry,
/// or a whole list of a backup below feature level 9.
pub const OBJECT_BYTES_MAX: u64 = 256 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredObject {
    pub name: String,
    pub bytes: u64,
    /// By the clock of the store.
    pub written_ms: i64,
}

pub trait BackupStore: Send + Sync {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>>;

    /// Stores an object durably, whole or not at all. It replaces one of the same name.
    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()>;

    /// Returns all objects below a folder, in any order.
    fn list(&self, folder: &str) -> Result<Vec<StoredObject>>;

    /// Deletes an object, if it exists.
    fn delete(&self, name: &str) -> Result<()>;

    fn bucket(&self) -> Option<&S3Settings> {
        None
    }
}
