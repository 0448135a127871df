//! A file with a sequence of encoded values, which is written and read as a whole. Its owner keeps the checksum.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::Path,
};

use agora_storage::{Error, Result, codec};
use serde::{Serialize, de::DeserializeOwned};

use crate::savepoint::take;

/// Size from which encoded values are written, in bytes.
const BUFFER_BYTES_MAX: usize = 256 << 10;

pub(crate) struct ValueWriter {
    file: File,
    buffer: Vec<u8>,
    checksum: u32,
}

impl ValueWriter {
    pub fn create(path: &Path) -> io::Result<Self> {
        Ok(Self { file: File::create(path)?, buffer: Vec::new(), checksum: 0 })
    }

    pub fn put(&mut self, value: &impl Serialize) -> io::Result<()> {
        codec::encode_into(value, &mut self.buffer);
        if self.buffer.len() >= BUFFER_BYTES_MAX {
            self.flush()?;
        }
        Ok(())
    }

    /// Writes a collection for [`take_all`]. As one value, it could exceed the limit of the codec.
    pub fn put_all(&mut self, mut values: impl ExactSizeIterator<Item: Serialize>) -> io::Result<()> {
        self.put(&values.len())?;
        values.try_for_each(|value| self.put(&value))
    }

    /// Returns the checksum of the file.
    pub fn flush(&mut self) -> io::Result<u32> {
        self.file.write_all(&self.buffer)?;
        self.checksum = crc32c::crc32c_append(self.checksum, &self.buffer);
        self.buffer.clear();
        Ok(self.checksum)
    }
}

pub(crate) fn read_checked(path: &Path, checksum: u32) -> Result<Vec<u8>> {
    let bytes = fs::read(path).map_err(Error::io("read a file of the lists"))?;
    if crc32c::crc32c(&bytes) != checksum {
        return Err(Error::corrupt(format!("{}: wrong checksum", path.display())));
    }
    Ok(bytes)
}

pub(crate) fn take_all<C>(bytes: &mut &[u8]) -> Result<C>
where
    C: IntoIterator<Item: DeserializeOwned> + FromIterator<C::Item>,
{
    let count: usize = take(bytes)?;
    let mut values = Vec::<C::Item>::with_capacity(count.min(bytes.len()));
    for _ in 0..count {
        values.push(take(bytes)?);
    }
    Ok(values.into_iter().collect())
}
