//! The cases of corruption: every kind of file of a node, by field if its format is known.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use agora_scenario::cluster::Part;

use super::corrupt::{
    Change, SECTOR_BYTES, Written, change, copy_tree, files_below, files_of, generations, log_header, pages_with,
    read_used, second_slot_is_current, segment_numbers, segment_path, used_bytes, written,
};

/// A stopped node, and directories that may replace its files.
pub struct Site {
    pub data: PathBuf,
    /// An earlier copy of the directory, if the case needs one.
    pub older: PathBuf,
    /// The directory of another stopped node, if the case needs one.
    pub other: PathBuf,
}

type DamageFn = Arc<dyn Fn(&Site) -> Result<String, String> + Send + Sync>;

/// The nodes that a case damages, and what they need before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    One,
    /// One node, with an earlier copy of its directory.
    OneWithOlder,
    /// One node, with a snapshot file.
    OneWithSnapshot,
    /// One node, with a copy of another one's directory.
    OneWithOther,
    /// All nodes, which are killed at once.
    All,
    /// All nodes of a cluster whose logs were never purged, so that they contain everything.
    AllWithWholeLogs,
}

/// The position of a batch in the journals of the rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    /// One of the first, before the last synced index in the log.
    Early,
    /// The last but one. If [`Case::wants_tail`], the last ones are newer than the last sync.
    Late,
}

/// Minimum number of batches in the journals, so that there is an early and a late one.
pub const BATCHES_MIN: usize = 6;
/// Number of batches that must be newer than the last sync, if the case needs them.
pub const TAIL_BATCHES: usize = 2;

/// A way to damage a node.
#[derive(Clone)]
pub struct Case {
    pub file: &'static str,
    /// The part of the file, and the damage.
    pub name: String,
    pub scope: Scope,
    /// Damages only batches that are newer than the last sync, so that the log can restore them.
    pub late: bool,
    /// Damages the files and returns a description.
    pub damage: DamageFn,
}

impl Case {
    /// Returns the name on the command line and in reports.
    pub fn title(&self) -> String {
        format!("{}: {}", self.file, self.name)
    }

    /// Returns whether the log is damaged, which may contain the only copy of acknowledged writes.
    pub fn is_of_log(&self) -> bool {
        self.file == "log"
    }

    /// Returns whether the journals of the rows need several batches.
    pub fn wants_batches(&self) -> bool {
        self.file == "journal"
    }

    /// Returns whether the last [`TAIL_BATCHES`] of them must be newer than the last sync.
    pub fn wants_tail(&self) -> bool {
        self.late
    }

    pub fn is_of_all(&self) -> bool {
        matches!(self.scope, Scope::All | Scope::AllWithWholeLogs)
    }

    /// Returns whether nodes damaged at once may refuse to start because they need a peer. That is
    /// allowed only if no majority has a log that can restore the lost rows. `nodes` contains the
    /// index up to which each log was purged, and the index up to which the damaged rows can be
    /// read.
    pub fn may_refuse(&self, nodes: &[(u64, u64)]) -> bool {
        match self.scope {
            Scope::All => {
                // Tables are not read here.
                let reaches =
                    |(purged, rows): &&(u64, u64)| if self.file == "table" { *purged == 0 } else { purged <= rows };
                !self.late && nodes.iter().filter(reaches).count() <= nodes.len() / 2
            }
            Scope::AllWithWholeLogs => false,
            Scope::One | Scope::OneWithOlder | Scope::OneWithSnapshot | Scope::OneWithOther => true,
        }
    }

    fn late(mut self) -> Case {
        self.late = true;
        self
    }

    fn at(self, place: Place) -> Case {
        if place == Place::Late { self.late() } else { self }
    }
}

fn case(
    file: &'static str,
    name: impl Into<String>,
    scope: Scope,
    damage: impl Fn(&Site) -> Result<String, String> + Send + Sync + 'static,
) -> Case {
    Case { file, name: name.into(), scope, late: false, damage: Arc::new(damage) }
}

fn done(path: &Path, what: Change) -> Result<String, String> {
    change(path, what)?;
    Ok(format!("{}: {what:?}", path.display()))
}

pub fn cases() -> Vec<Case> {
    [log_cases(), journal_cases(), table_cases(), version_cases(), snapshot_cases(), directory_cases(), all_cases()]
        .concat()
}

fn log_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    let header = |name: &'static str, bit: u8| {
        case("log", format!("header, {name}, bit {bit}"), Scope::One, move |site| {
            let path = site.data.join("log.redb");
            let second = second_slot_is_current(&path)?;
            // `current` and `other` are slot 0 and 1 in either order.
            let name = name.replace("current", if second { "slot 1" } else { "slot 0" });
            let name = name.replace("other", if second { "slot 0" } else { "slot 1" });
            let fields = log_header();
            let field = fields.iter().find(|field| field.name == name).ok_or_else(|| format!("no field {name}"))?;
            done(&path, Change::Flip { at: field.at + u64::from(bit / 8), bit: bit % 8 })
        })
    };
    for (name, bit) in [
        ("magic", 0),
        ("flags", 0),
        ("flags", 1),
        ("flags", 2),
        ("flags", 7),
        ("page size", 12),
        ("region header pages", 0),
        ("region data pages", 9),
        ("full regions", 1),
        ("pages of the last region", 2),
        ("current version", 0),
        ("current has roots", 0),
        ("current root page", 3),
        ("current root checksum", 5),
        ("current root length", 1),
        ("current system root", 66),
        ("current transaction", 0),
        ("current transaction", 17),
        ("current checksum", 100),
        ("other version", 1),
        ("other root page", 2),
        ("other transaction", 1),
        ("other transaction", 33),
        ("other checksum", 9),
    ] {
        cases.push(header(name, bit));
    }
    for key in ["identity", "vote", "purge", "segments"] {
        cases.push(case("log", format!("value of {key}, all copies, a bit"), Scope::One, move |site| {
            let path = site.data.join("log.redb");
            let places = state_values(&path, key)?;
            for at in &places {
                change(&path, Change::Flip { at: *at, bit: 2 })?;
            }
            Ok(format!("{}: {} copies of {key}", path.display(), places.len()))
        }));
    }
    cases.extend(segment_cases());
    // Odd positions hit the largest segment, and even ones `log.redb`.
    for at in [120_001, 350_000, 550_001, 800_000, 990_001] {
        cases.push(case("log", format!("a bit, at {at} of a million"), Scope::One, move |site| {
            spoil(&site.data, Part::Log, agora_scenario::cluster::Damage::FlipBit { at, bit: 5 })
        }));
        cases.push(case("log", format!("a sector zeroed, at {at} of a million"), Scope::One, move |site| {
            spoil(&site.data, Part::Log, agora_scenario::cluster::Damage::ZeroSector { at })
        }));
    }
    let cut = |name: &str, to: fn(u64) -> u64| {
        case("log", name, Scope::One, move |site| {
            let path = site.data.join("log.redb");
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            done(&path, Change::Truncate { at: to(length) })
        })
    };
    cases.extend([
        cut("cut to nothing", |_| 0),
        cut("cut to its header", |_| 320),
        cut("cut in half", |length| length / 2),
        cut("last sector cut off", |length| length - SECTOR_BYTES),
        case("log", "removed", Scope::One, |site| removed(&site.data.join("log.redb"))),
        case("log", "an older copy under newer rows", Scope::OneWithOlder, |site| {
            swapped(&site.older.join("log.redb"), &site.data.join("log.redb"))
        }),
        case("log", "another node's", Scope::OneWithOther, |site| {
            swapped(&site.other.join("log.redb"), &site.data.join("log.redb"))
        }),
    ]);
    cases
}

fn segment_cases() -> [Case; 7] {
    let changed = |name: &str, change_of: fn(u64) -> Change| {
        case("log", format!("newest segment, {name}"), Scope::One, move |site| {
            let (path, used) = newest_segment(&site.data)?;
            done(&path, change_of(used))
        })
    };
    [
        changed("a bit of the last entry", |used| Change::Flip { at: used - 1, bit: 4 }),
        changed("a bit in the middle", |used| Change::Flip { at: used / 2, bit: 4 }),
        changed("last sector zeroed", |used| Change::Zero {
            at: (used - 1) / SECTOR_BYTES * SECTOR_BYTES,
            bytes: SECTOR_BYTES,
        }),
        changed("cut in half", |used| Change::Truncate { at: used / 2 }),
        changed("cut to nothing", |_| Change::Truncate { at: 0 }),
        case("log", "newest segment, removed", Scope::One, |site| removed(&newest_segment(&site.data)?.0)),
        case("log", "closed segment, a bit of the last entry", Scope::One, |site| {
            let closed = used_segments(&site.data).nth(1).ok_or("the log has no closed segment")?;
            done(&closed.0, Change::Flip { at: closed.1 - 1, bit: 4 })
        }),
    ]
}

/// Returns the last segment of the log that has entries, and their size.
fn newest_segment(data: &Path) -> Result<(PathBuf, u64), String> {
    used_segments(data).next().ok_or_else(|| format!("no segment of the log in {}", data.display()))
}

/// Returns the segments that have entries, newest first, each with the size of its entries.
fn used_segments(data: &Path) -> impl Iterator<Item = (PathBuf, u64)> {
    segment_numbers(data).into_iter().rev().filter_map(move |number| {
        let path = segment_path(data, number);
        used_bytes(&path).ok().filter(|used| *used > 0).map(|used| (path, used))
    })
}

fn spoil(data: &Path, part: Part, damage: agora_scenario::cluster::Damage) -> Result<String, String> {
    super::corrupt::corrupt(data, part, damage)
}

/// Returns the largest journal of the rows.
fn journal(data: &Path) -> Result<PathBuf, String> {
    let files = files_of(data, Part::RowsJournal)?;
    let used = |path: &PathBuf| used_bytes(path).unwrap_or(0);
    files.into_iter().max_by_key(used).ok_or_else(|| format!("no journal in {}", data.display()))
}

const JOURNAL_FIELDS: [&str; 15] = [
    "start tag",
    "items",
    "sequence number",
    "item tag",
    "value type",
    "compression",
    "keyspace",
    "key length",
    "value length",
    "stored length",
    "key",
    "value",
    "end tag",
    "checksum",
    "trailer",
];

/// Returns a batch in the journals of the rows. Their number varies, because a batch contains
/// everything applied between two flushes.
fn batch_at(data: &Path, place: Place) -> Result<Written, String> {
    let mut batches = written(data)?;
    let count = batches.len();
    if count < BATCHES_MIN {
        return Err(format!("{} holds {count} batches: too few", data.display()));
    }
    Ok(batches.swap_remove(if place == Place::Late { count - TAIL_BATCHES } else { count / 5 }))
}

fn journal_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for place in [Place::Early, Place::Late] {
        let word = if place == Place::Late { "late" } else { "early" };
        for name in JOURNAL_FIELDS {
            let damage = move |site: &Site| {
                let Written { path, batch } = batch_at(&site.data, place)?;
                let field = batch.fields.iter().find(|field| field.name == name && field.bytes > 0);
                let field = field.ok_or_else(|| format!("the batch at {} has no {name}", batch.at))?;
                done(&path, Change::Flip { at: field.at + (field.bytes - 1) / 2, bit: 1 })
            };
            cases.push(case("journal", format!("{name}, {word}, a bit"), Scope::One, damage).at(place));
        }
        let left_out = move |site: &Site| {
            let Written { path, batch } = batch_at(&site.data, place)?;
            let mut bytes = fs::read(&path).map_err(|error| error.to_string())?;
            bytes.drain(batch.at as usize..batch.end as usize);
            fs::write(&path, bytes).map_err(|error| error.to_string())?;
            Ok(format!("{}: batch at {} removed", path.display(), batch.at))
        };
        let zeroed = move |site: &Site| hole(&site.data, place);
        let cut = move |site: &Site| cut(&site.data, place);
        cases.push(case("journal", format!("sector zeroed, {word}"), Scope::One, zeroed).at(place));
        cases.push(case("journal", format!("cut within a batch, {word}"), Scope::One, cut).at(place));
        cases.push(case("journal", format!("a batch left out, {word}"), Scope::One, left_out).at(place));
    }
    cases.extend([
        case("journal", "garbage after its end", Scope::One, |site| {
            // The newest journal, because the others are not read beyond their end.
            let newest = written(&site.data)?.pop().ok_or_else(|| format!("no batch in {}", site.data.display()))?;
            let (path, at) = (newest.path, newest.batch.end);
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            if at + 64 > length {
                let file = fs::OpenOptions::new().write(true).open(&path).map_err(|error| error.to_string())?;
                file.set_len(at + 64).map_err(|error| error.to_string())?;
            }
            done(&path, Change::Write { at, byte: 0x5a, bytes: 64 })
        }),
        case("journal", "emptied", Scope::One, |site| done(&journal(&site.data)?, Change::Truncate { at: 0 })),
        case("journal", "removed", Scope::One, |site| removed(&journal(&site.data)?)),
    ]);
    cases
}

fn hole(data: &Path, place: Place) -> Result<String, String> {
    let Written { path, batch } = batch_at(data, place)?;
    done(&path, Change::Zero { at: batch.at, bytes: SECTOR_BYTES })
}

fn cut(data: &Path, place: Place) -> Result<String, String> {
    let Written { path, batch } = batch_at(data, place)?;
    done(&path, Change::Truncate { at: (batch.at + batch.end) / 2 })
}

fn table(data: &Path) -> Result<PathBuf, String> {
    let files = files_of(data, Part::RowsTable)?;
    let used = |path: &PathBuf| used_bytes(path).unwrap_or(0);
    files.into_iter().max_by_key(used).ok_or_else(|| format!("no table in {}", data.display()))
}

fn table_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for share in [0, 100, 250, 500, 750, 900, 970, 999] {
        cases.push(case("table", format!("a bit, at {share} of a thousand"), Scope::One, move |site| {
            let path = table(&site.data)?;
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            done(&path, Change::Flip { at: (length * share / 1_000).min(length - 1), bit: 3 })
        }));
    }
    for share in [0, 400, 990] {
        cases.push(case("table", format!("a sector zeroed, at {share} of a thousand"), Scope::One, move |site| {
            let path = table(&site.data)?;
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            let at = length * share / 1_000 / SECTOR_BYTES * SECTOR_BYTES;
            done(&path, Change::Zero { at, bytes: SECTOR_BYTES })
        }));
    }
    cases.extend([
        case("table", "cut in half", Scope::One, |site| {
            let path = table(&site.data)?;
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            done(&path, Change::Truncate { at: length / 2 })
        }),
        case("table", "emptied", Scope::One, |site| done(&table(&site.data)?, Change::Truncate { at: 0 })),
        case("table", "removed", Scope::One, |site| removed(&table(&site.data)?)),
        case("table", "a bit in each", Scope::One, |site| {
            let files = files_of(&site.data, Part::RowsTable)?;
            for path in &files {
                let length = fs::metadata(path).map_err(|error| error.to_string())?.len();
                change(path, Change::Flip { at: length / 3, bit: 6 })?;
            }
            Ok(format!("{} tables", files.len()))
        }),
    ]);
    cases
}

/// Returns the newest file of the current rows whose name matches.
fn rows_file(data: &Path, fits: fn(&str) -> bool) -> Result<PathBuf, String> {
    let mut found = Vec::new();
    for dir in generations(data)? {
        found.extend(files_below(&dir).map_err(|error| error.to_string())?);
    }
    found.retain(|path| path.file_name().is_some_and(|name| fits(&name.to_string_lossy())));
    found.pop().ok_or_else(|| format!("no such file in {}", data.display()))
}

fn is_version_file(name: &str) -> bool {
    name.strip_prefix('v').is_some_and(|number| !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()))
}

fn version_cases() -> Vec<Case> {
    type Kind = (&'static str, fn(&str) -> bool);
    let kinds: [Kind; 3] = [
        ("version", |name| name == "version"),
        ("keyspace's current version", |name| name == "current"),
        ("keyspace's version file", is_version_file),
    ];
    let mut cases = Vec::new();
    for (what, fits) in kinds {
        cases.extend([
            case("version", format!("{what}, a bit"), Scope::One, move |site| {
                let path = rows_file(&site.data, fits)?;
                let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
                done(&path, Change::Flip { at: length / 2, bit: 0 })
            }),
            case("version", format!("{what}, its first bit"), Scope::One, move |site| {
                done(&rows_file(&site.data, fits)?, Change::Flip { at: 0, bit: 0 })
            }),
            case("version", format!("{what}, emptied"), Scope::One, move |site| {
                done(&rows_file(&site.data, fits)?, Change::Truncate { at: 0 })
            }),
            case("version", format!("{what}, removed"), Scope::One, move |site| removed(&rows_file(&site.data, fits)?)),
        ]);
    }
    cases
}

fn snapshot_cases() -> Vec<Case> {
    let newest =
        |data: &Path| files_of(data, Part::Snapshot)?.pop().ok_or_else(|| format!("no snapshot in {}", data.display()));
    let mut cases = Vec::new();
    for (what, share) in [("magic", 0), ("header", 10), ("a block", 500), ("the end", 999)] {
        cases.push(case("snapshot", format!("{what}, a bit"), Scope::OneWithSnapshot, move |site| {
            let path = newest(&site.data)?;
            let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
            done(&path, Change::Flip { at: (length * share / 1_000).min(length - 1), bit: 1 })
        }));
    }
    cases.push(case("snapshot", "cut in half", Scope::OneWithSnapshot, move |site| {
        let path = newest(&site.data)?;
        let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
        done(&path, Change::Truncate { at: length / 2 })
    }));
    cases
}

fn directory_cases() -> Vec<Case> {
    vec![
        case("directory", "wiped", Scope::One, |site| {
            fs::remove_dir_all(&site.data).map_err(|error| error.to_string())?;
            Ok("all files removed".to_owned())
        }),
        case("directory", "rolled back", Scope::OneWithOlder, |site| {
            copy_tree(&site.older, &site.data)?;
            Ok("an earlier copy in its place".to_owned())
        }),
        case("directory", "another node's", Scope::OneWithOther, |site| {
            copy_tree(&site.other, &site.data)?;
            Ok("another node's in its place".to_owned())
        }),
        case("directory", "rows removed", Scope::One, |site| {
            for dir in generations(&site.data)? {
                fs::remove_dir_all(&dir).map_err(|error| error.to_string())?;
            }
            Ok("no rows".to_owned())
        }),
        case("directory", "rows rolled back", Scope::OneWithOlder, |site| {
            for dir in generations(&site.data)? {
                fs::remove_dir_all(&dir).map_err(|error| error.to_string())?;
            }
            for dir in generations(&site.older)? {
                let name = dir.file_name().ok_or("a generation without a name")?.to_owned();
                copy_tree(&dir, &site.data.join(name))?;
            }
            Ok("rows of an earlier time under a newer log".to_owned())
        }),
        case("directory", "snapshots removed", Scope::OneWithSnapshot, |site| {
            fs::remove_dir_all(site.data.join("snapshots")).map_err(|error| error.to_string())?;
            Ok("no snapshots".to_owned())
        }),
        case("directory", "leftovers of a crash", Scope::One, |site| {
            let write = |name: &str| fs::write(site.data.join(name), b"half").map_err(|error| error.to_string());
            write("log.redb.new")?;
            fs::create_dir_all(site.data.join("rows-9999/keyspaces")).map_err(|error| error.to_string())?;
            write("rows-9999/0.jnl")?;
            write("snapshots/snapshot-00000000000000000009-0000000001.new")?;
            Ok("half a log, half a generation, half a snapshot".to_owned())
        }),
        case("directory", "lock removed", Scope::One, |site| removed(&site.data.join("lock"))),
    ]
}

fn all_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for (scope, logs) in [(Scope::All, ""), (Scope::AllWithWholeLogs, ", whole logs")] {
        let all = |name: &str| format!("{name} on all nodes at once{logs}");
        cases.extend([
            case("journal", all("late: sector zeroed"), scope, |site| hole(&site.data, Place::Late)).late(),
            case("journal", all("late: cut"), scope, |site| cut(&site.data, Place::Late)).late(),
            case("journal", all("early: sector zeroed"), scope, |site| hole(&site.data, Place::Early)),
            case("table", all("a bit"), scope, |site| {
                let path = table(&site.data)?;
                let length = fs::metadata(&path).map_err(|error| error.to_string())?.len();
                done(&path, Change::Flip { at: length / 2, bit: 3 })
            }),
            case("directory", all("rows removed"), scope, |site| {
                for dir in generations(&site.data)? {
                    fs::remove_dir_all(&dir).map_err(|error| error.to_string())?;
                }
                Ok("no rows".to_owned())
            }),
        ]);
    }
    cases
}

fn removed(path: &Path) -> Result<String, String> {
    fs::remove_file(path).map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(format!("{} removed", path.display()))
}

fn swapped(from: &Path, to: &Path) -> Result<String, String> {
    fs::copy(from, to).map_err(|error| format!("{}: {error}", from.display()))?;
    Ok(format!("{} in place of {}", from.display(), to.display()))
}

/// Returns the positions of the values of a key in the log's table of states, in all copies of its
/// page. A leaf page of redb is `01 ‖ 00 ‖ entries u16 ‖ ends of keys, u32 each ‖ ends of values,
/// u32 each ‖ keys ‖ values`.
fn state_values(path: &Path, key: &str) -> Result<Vec<u64>, String> {
    let bytes = read_used(path).map_err(|error| error.to_string())?;
    let mut places = Vec::new();
    for (start, _) in pages_with(path, key.as_bytes()).map_err(|error| error.to_string())? {
        let page = &bytes[start as usize..(start as usize + SECTOR_BYTES as usize).min(bytes.len())];
        places.extend(leaf_value(page, key.as_bytes()).map(|at| start + at));
    }
    if places.is_empty() {
        return Err(format!("{} holds no {key}", path.display()));
    }
    Ok(places)
}

/// Returns the middle of the value of a key in a leaf page.
fn leaf_value(page: &[u8], key: &[u8]) -> Option<u64> {
    let number =
        |at: usize| page.get(at..at + 4).map(|slice| u32::from_le_bytes(slice.try_into().expect("four bytes")));
    if page.first() != Some(&1) {
        return None;
    }
    let count = usize::from(u16::from_le_bytes([*page.get(2)?, *page.get(3)?]));
    let mut key_from = 4 + 8 * count;
    for entry in 0..count {
        let key_to = number(4 + 4 * entry)? as usize;
        if page.get(key_from..key_to) == Some(key) {
            let ends = 4 + 4 * count;
            let from = if entry == 0 { number(4 + 4 * (count - 1))? } else { number(ends + 4 * (entry - 1))? };
            let to = number(ends + 4 * entry)?;
            return (from < to && (to as usize) <= page.len()).then(|| u64::from((from + to) / 2));
        }
        key_from = key_to;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_file_has_cases_with_unique_names() {
        let cases = cases();
        assert!(cases.len() >= 100, "{}", cases.len());
        let mut titles: Vec<String> = cases.iter().map(Case::title).collect();
        titles.sort();
        titles.dedup();
        assert_eq!(titles.len(), cases.len());
        for file in ["log", "journal", "table", "version", "snapshot", "directory"] {
            assert!(cases.iter().filter(|case| case.file == file).count() >= 5, "{file}");
        }
    }

    #[test]
    fn all_nodes_may_refuse_only_if_no_log_can_restore_the_rows() {
        let of_all: Vec<Case> = cases().into_iter().filter(Case::is_of_all).collect();
        let may = |title: &str, nodes: &[(u64, u64)]| {
            let case = of_all.iter().find(|case| case.title() == title).unwrap_or_else(|| panic!("no case {title}"));
            case.may_refuse(nodes)
        };
        let (purged, whole) = ((700, 300), (700, 1_300));
        let rows = "directory: rows removed on all nodes at once";
        assert!(may(rows, &[(700, 0); 3]));
        assert!(!may(rows, &[(0, 0); 3]), "the log contains everything");
        let early = "journal: early: sector zeroed on all nodes at once";
        assert!(may(early, &[purged; 3]) && may(early, &[purged, purged, whole]));
        assert!(
            !may(early, &[whole; 3]) && !may(early, &[whole, purged, whole]),
            "the log continues where the rows end"
        );
        assert!(may("table: a bit on all nodes at once", &[whole; 3]));
        assert!(!may("table: a bit on all nodes at once", &[(0, 0); 3]));
        assert!(!may("journal: late: sector zeroed on all nodes at once", &[purged; 3]));
        assert!(!may("journal: late: cut on all nodes at once", &[purged; 3]));
        let whole = of_all.iter().filter(|case| case.scope == Scope::AllWithWholeLogs);
        assert_eq!(whole.clone().count(), 5);
        assert!(whole.into_iter().all(|case| !case.may_refuse(&[purged; 3])));
    }

    #[test]
    fn early_and_late_batches_are_found_whatever_their_size() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join("rows-1")).unwrap();
        let path = dir.path().join("rows-1/0.jnl");
        let mut bytes = Vec::new();
        for (number, size) in [(1_u8, 9_u8), (2, 9), (3, 200), (4, 9), (5, 9)] {
            assert!(batch_at(dir.path(), Place::Late).is_err(), "{number}");
            bytes.extend(batch(number, size));
            fs::write(&path, &bytes).unwrap();
        }
        bytes.extend(batch(6, 250));
        fs::write(&path, &bytes).unwrap();
        let index = |place| batch_at(dir.path(), place).unwrap().batch.index;
        assert_eq!((index(Place::Early), index(Place::Late)), (Some(2), Some(5)));
    }

    /// Returns a journal batch up to an index, with a row of `bytes` bytes.
    fn batch(index: u8, bytes: u8) -> Vec<u8> {
        let item = |key: u8, value: &[u8]| {
            let length = value.len() as u8;
            [&[2, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, length, 0, 0, 0, length, 0, 0, 0, key][..], value].concat()
        };
        let row = vec![7; usize::from(bytes)];
        let marker = [0, 0, 0, 0, 0, 0, 0, index + 1];
        [
            &[1, 2, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0][..],
            &item(b'k', &row),
            &item(0, &marker),
            &[3, 8, 8, 8, 8, 8, 8, 8, 8, b'F', b'J', b'L', 3],
        ]
        .concat()
    }

    #[test]
    fn a_value_is_found_in_its_leaf() {
        let mut page = vec![1, 0, 2, 0];
        for end in [28_u32, 32, 37, 44] {
            page.extend(end.to_le_bytes());
        }
        page.extend(b"identityvote");
        page.extend(b"who I...");
        page.resize(4_096, 0);
        assert_eq!(leaf_value(&page, b"identity"), Some((32 + 37) / 2));
        assert_eq!(leaf_value(&page, b"vote"), Some((37 + 44) / 2));
        assert_eq!(leaf_value(&page, b"purge"), None);
        page[0] = 2;
        assert_eq!(leaf_value(&page, b"vote"), None);
    }

    #[test]
    fn journal_fields_have_the_same_names_in_both_places() {
        let mut bytes = vec![1, 1, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0];
        bytes.extend([2, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 0, 0, 0, 1, 0, 0, 0, b'k', b'v']);
        bytes.extend([3, 8, 8, 8, 8, 8, 8, 8, 8, b'F', b'J', b'L', 3]);
        let batch = super::super::corrupt::journal_batches(&bytes).remove(0);
        for name in JOURNAL_FIELDS {
            assert!(batch.fields.iter().any(|field| field.name == name), "{name}");
        }
    }
}
