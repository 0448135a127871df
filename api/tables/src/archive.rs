//! Writes a ZIP archive without going back, so that its size is not limited by memory.

use std::{
    cell::RefCell,
    io::{self, Write},
    rc::Rc,
};

use zip::{
    CompressionMethod, ZipWriter,
    write::{SimpleFileOptions, StreamWriter},
};

/// Fast, because a spreadsheet consists of short repeated texts.
const COMPRESSION_LEVEL: i64 = 1;
/// Maximum size of one file without the format's extension for 64 bits, in bytes.
const FILE_BYTES_MAX: u64 = u32::MAX as u64 - 1;

pub struct ArchiveWriter<W> {
    zip: ZipWriter<StreamWriter<UnsentBytes>>,
    unsent: UnsentBytes,
    output: W,
    file_bytes: u64,
}

/// Keeps the [`ZipWriter`] from the output. When it is dropped it completes the archive, which would
/// make a failed export look whole, and prints the output's error.
#[derive(Clone, Default)]
struct UnsentBytes(Rc<RefCell<Vec<u8>>>);

impl Write for UnsentBytes {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<W: Write> ArchiveWriter<W> {
    pub fn new(output: W) -> Self {
        let unsent = UnsentBytes::default();
        Self { zip: ZipWriter::new_stream(unsent.clone()), unsent, output, file_bytes: 0 }
    }

    /// Begins a file, and completes the one before it. Its date is fixed, so equal archives have equal bytes.
    pub fn begin(&mut self, name: &str) -> io::Result<()> {
        let deflated = SimpleFileOptions::DEFAULT.compression_method(CompressionMethod::Deflated);
        self.zip.start_file(name, deflated.compression_level(Some(COMPRESSION_LEVEL)))?;
        self.file_bytes = 0;
        Ok(())
    }

    /// Adds to the content of the current file.
    pub fn write(&mut self, content: &[u8]) -> io::Result<()> {
        self.file_bytes += content.len() as u64;
        if self.file_bytes > FILE_BYTES_MAX {
            return Err(io::Error::other("the workbook has more than 4 GiB: export the table as CSV"));
        }

        self.zip.write_all(content)?;
        self.output.write_all(&self.unsent.0.take())
    }

    /// Writes the directory of the archive.
    pub fn finish(mut self) -> io::Result<()> {
        self.zip.finish()?;
        self.output.write_all(&self.unsent.0.take())?;
        self.output.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_is_sent_while_it_is_written_and_unreadable_unless_finished() {
        let mut bytes = Vec::new();
        let mut archive = ArchiveWriter::new(&mut bytes);
        archive.begin("numbers").unwrap();
        for number in 0..100_000_u64 {
            archive.write(&number.pow(3).to_le_bytes()).unwrap();
        }
        drop(archive);

        assert!(bytes.len() > 400_000, "{}", bytes.len());
        assert!(zip::ZipArchive::new(io::Cursor::new(bytes)).is_err());
    }
}
