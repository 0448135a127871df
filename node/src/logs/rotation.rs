//! The log files of a node: `agora-1.log`, and older ones such as `agora-1.2026-11-20.000017.log.gz`.
//!
//! The directory is the only state, so a crash or another program cannot confuse the rotation. Older
//! files are ordered by their number, because the clock can go back. Other names are never touched.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    thread::{self, JoinHandle},
};

use flate2::{Compression, write::GzEncoder};
use jiff::{Timestamp, civil::Date, tz::TimeZone};

use crate::{config::LogFileSettings, terminal::stderr::write_line};

const FILE_MODE: u32 = 0o640;

#[derive(Clone, PartialEq, Eq)]
pub struct LogDirectory {
    pub node: u64,
    pub settings: LogFileSettings,
}

impl LogDirectory {
    pub fn current(&self) -> PathBuf {
        self.settings.dir.join(format!("agora-{}.log", self.node))
    }

    /// Returns the number, the day and the uncompressed name of each older file, oldest first.
    fn older(&self) -> io::Result<Vec<(u32, Date, PathBuf)>> {
        let prefix = format!("agora-{}.", self.node);
        let parse = |name: &str| {
            let name = name.strip_suffix(".gz").unwrap_or(name);
            let (day, number) = name.strip_prefix(&prefix)?.strip_suffix(".log")?.split_once('.')?;
            Some((number.parse::<u32>().ok()?, day.parse::<Date>().ok()?, self.settings.dir.join(name)))
        };
        let entries = fs::read_dir(&self.settings.dir)?.flatten();
        let mut older: Vec<_> = entries.filter_map(|entry| parse(entry.file_name().to_str()?)).collect();
        older.sort();
        older.dedup();
        Ok(older)
    }

    /// Deletes and compresses older files. The oldest go first, which makes room for the others.
    fn tidy(&self, today: Date) {
        let older = self.older().unwrap_or_default();
        let surplus = older.len().saturating_sub(self.settings.files_max);
        for (at, (_, day, plain)) in older.into_iter().enumerate() {
            let packed = plain.with_extension("log.gz");
            let age_days = today.duration_since(day).as_hours() / 24;
            let done = if at < surplus || age_days > self.settings.retention_days.cast_signed() {
                [&plain, &packed].into_iter().filter(|path| path.exists()).try_for_each(fs::remove_file)
            } else if plain.exists() {
                compress(&plain, &packed)
            } else {
                Ok(())
            };
            if let Err(error) = done {
                tracing::warn!(file = %plain.display(), %error, "cannot compress or delete a log file; trying again later");
            }
        }
    }
}

/// As long as `plain` exists, `packed` counts as incomplete.
fn compress(plain: &Path, packed: &Path) -> io::Result<()> {
    let mut lines = File::open(plain)?;
    let file = File::options().write(true).create(true).truncate(true).mode(FILE_MODE).open(packed)?;
    let mut encoder = GzEncoder::new(file, Compression::fast());
    let written = io::copy(&mut lines, &mut encoder).and_then(|_| encoder.finish()?.sync_all());
    fs::remove_file(if written.is_ok() { plain } else { packed }).and(written)
}

fn day_of(second: i64) -> Date {
    TimeZone::UTC.to_datetime(Timestamp::from_second(second).unwrap_or_default()).date()
}

struct CurrentFile {
    file: File,
    bytes: u64,
    /// The day of the last line.
    day: Date,
    is_torn: bool,
    opened_s: i64,
}

impl CurrentFile {
    fn open(directory: &LogDirectory, now_s: i64) -> io::Result<Self> {
        fs::create_dir_all(&directory.settings.dir)?;
        let file = File::options().read(true).append(true).create(true).mode(FILE_MODE).open(directory.current())?;
        let (metadata, mut last) = (file.metadata()?, *b"\n");
        if let Some(end) = metadata.len().checked_sub(1) {
            file.read_at(&mut last, end)?;
        }
        let day = day_of(metadata.mtime());
        Ok(Self { file, bytes: metadata.len(), day, is_torn: last != *b"\n", opened_s: now_s })
    }
}

pub struct RotatingLog {
    pub directory: LogDirectory,
    current: Option<CurrentFile>,
    /// The thread that last tidied the directory, and its day.
    tidying: Option<(JoinHandle<()>, Date)>,
}

impl RotatingLog {
    pub fn new(directory: LogDirectory) -> Self {
        Self { directory, current: None, tidying: None }
    }

    pub fn write(&mut self, line: &[u8], now_s: i64) -> io::Result<()> {
        let today = day_of(now_s);
        if self.tidying.as_ref().is_none_or(|(_, day)| *day != today) {
            self.start_tidying(today);
        }
        let mut current = match self.current.take() {
            Some(current) if current.opened_s == now_s => current,
            // The file may have been moved, deleted or emptied.
            Some(earlier) => CurrentFile { day: earlier.day, ..CurrentFile::open(&self.directory, now_s)? },
            None => CurrentFile::open(&self.directory, now_s)?,
        };
        let is_full = current.bytes + line.len() as u64 > self.directory.settings.bytes_max;
        if current.bytes > 0 && (is_full || current.day != today) {
            self.finish_tidying();
            let number = self.directory.older()?.last().map_or(1, |(last, ..)| last.saturating_add(1));
            let path = self.directory.current();
            let renamed = fs::rename(&path, path.with_extension(format!("{}.{number:06}.log", current.day)));
            self.start_tidying(today);
            renamed?;
            current = CurrentFile::open(&self.directory, now_s)?;
        }
        write_line(&mut current.file, line, &mut current.is_torn)?;
        self.current = Some(CurrentFile { bytes: current.bytes + line.len() as u64, day: today, ..current });
        Ok(())
    }

    fn start_tidying(&mut self, today: Date) {
        self.finish_tidying();
        let directory = self.directory.clone();
        let thread = thread::Builder::new().name("agora-log-gzip".to_owned()).spawn(move || directory.tidy(today));
        self.tidying = thread.ok().map(|thread| (thread, today));
    }

    fn finish_tidying(&mut self) {
        if let Some((thread, _)) = self.tidying.take() {
            // A panic aborts the process.
            let _ = thread.join();
        }
    }
}

impl Drop for RotatingLog {
    fn drop(&mut self) {
        self.finish_tidying();
    }
}

#[cfg(test)]
mod tests {
    use flate2::read::GzDecoder;

    use super::*;

    const DAY_S: i64 = 86_400;

    fn log_in(dir: &Path) -> RotatingLog {
        let settings = LogFileSettings { dir: dir.to_owned(), bytes_max: 4, files_max: 2, retention_days: 5 };
        RotatingLog::new(LogDirectory { node: 1, settings })
    }

    /// Writes `lines` on their days of January 1970, beside the files `before`.
    #[track_caller]
    fn check(before: &[(&str, &str)], lines: &[(i64, &str)], after: &[&str]) {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in before {
            fs::write(dir.path().join(name), text).unwrap();
            File::open(dir.path().join(name)).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        }
        let mut log = log_in(dir.path());
        lines.iter().for_each(|(day, line)| log.write(line.as_bytes(), (day - 1) * DAY_S).unwrap());
        drop(log);
        let show = |entry: fs::DirEntry| {
            let (name, file) = (entry.file_name().into_string().unwrap(), File::open(entry.path()).unwrap());
            let is_packed = name.ends_with(".gz");
            let text = if is_packed { io::read_to_string(GzDecoder::new(file)) } else { io::read_to_string(file) };
            format!("{name} {}", text.unwrap())
        };
        let mut found: Vec<String> = fs::read_dir(dir.path()).unwrap().flatten().map(show).collect();
        found.sort();
        assert_eq!(found, after);
    }

    /// moby/moby #37063, evilsocket/pwnagotchi #1047: the oldest file stayed, or the uncompressed one.
    #[test]
    fn full_files_are_compressed_and_the_oldest_deleted_even_if_the_clock_goes_back() {
        let lines = [(2, "aaa\n"), (2, "b\n"), (2, "c\n"), (1, "too long\n"), (1, "e\n")];
        let older = ["agora-1.1970-01-01.000003.log.gz too long\n", "agora-1.1970-01-02.000002.log.gz b\nc\n"];
        check(&[], &lines, &[older[0], older[1], "agora-1.log e\n"]);
    }

    #[test]
    fn each_day_has_its_file_until_it_expires_also_after_a_restart() {
        let after = ["agora-1.1970-01-02.000001.log.gz b\n", "agora-1.log c\n"];
        check(&[("agora-1.log", "a\n")], &[(2, "b\n"), (7, "c\n")], &after);
    }

    #[test]
    fn lines_expire_without_a_new_one() {
        check(&[], &[(1, "a\n"), (2, ""), (7, "")], &["agora-1.log "]);
    }

    /// dragonflydb/dragonfly #1935: empty files were rotated, and a pattern matched too much.
    #[test]
    fn empty_files_and_those_of_others_are_left_alone() {
        let before = [("agora-1.log", ""), ("agora-1.log.1", "x"), ("agora-11.1970-01-01.000001.log", "y")];
        check(&before, &[(20, "a\n")], &["agora-1.log a\n", "agora-1.log.1 x", "agora-11.1970-01-01.000001.log y"]);
    }

    /// logrotate/logrotate #3 and #16: half an archive blocked all later rotations.
    #[test]
    fn a_torn_line_and_half_an_archive_are_repaired() {
        let (plain, packed) = ("agora-1.1970-01-01.000001.log", "agora-1.1970-01-01.000001.log.gz");
        let before = [(plain, "a\n"), (packed, "half"), ("agora-1.log", "b")];
        check(&before, &[(1, "c\n")], &[&format!("{packed} a\n"), "agora-1.log b\nc\n"]);
    }

    /// signalwire/freeswitch #1503: logging went wrong after files were moved away.
    #[test]
    fn a_removed_directory_is_created_again() {
        let dir = tempfile::tempdir().unwrap();
        let mut log = log_in(dir.path());
        log.write(b"a\n", 0).unwrap();
        fs::remove_dir_all(dir.path()).unwrap();
        log.write(b"b\n", 1).unwrap();
        assert_eq!(fs::read(log.directory.current()).unwrap(), b"b\n");
    }
}
