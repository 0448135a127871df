//! The TrueType and OpenType fonts in some directories, and the choice among them.

use std::{
    collections::VecDeque,
    fs::{self, File},
    io::Read,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    sync::{
        OnceLock,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
};

use harfrust::{Font, Script, Tag, font::Blob};
use read_fonts::{FontRef, TableProvider, tables::compute_checksum, types::NameId};

/// Maximum number of directory entries that are looked at, which also ends loops of links.
const ENTRIES_MAX: usize = 20_000;
/// Maximum size of a font file, in bytes.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// Maximum size of the files that are examined, in bytes.
const EXAMINED_BYTES_MAX: u64 = 1 << 30;
/// Maximum size of the files that stay in memory, in bytes.
const LOADED_BYTES_MAX: usize = 128 << 20;
/// Maximum number of faces that are taken from a collection.
const FACES_MAX: u32 = 16;
/// The bits of `fsType` by which a licence forbids embedding, subsets, or outlines.
const NOT_EMBEDDABLE: u16 = 0x0302;
/// Scripts that are right without rules for joining, reordering or stacking letters.
const SIMPLE_SCRIPTS: [Script; 14] = [
    Script::COMMON,
    Script::INHERITED,
    Script::UNKNOWN,
    Script::LATIN,
    Script::GREEK,
    Script::CYRILLIC,
    Script::ARMENIAN,
    Script::GEORGIAN,
    Script::HEBREW,
    Script::ETHIOPIC,
    Script::HAN,
    Script::HIRAGANA,
    Script::KATAKANA,
    Script::HANGUL,
];

/// The directories are read when a text first needs more than the standard fonts, and a file is kept
/// from its first use on. Both block the thread.
#[derive(Default)]
pub struct FontFiles {
    directories: Vec<PathBuf>,
    files: OnceLock<Vec<FontFile>>,
    loaded_bytes: AtomicUsize,
}

struct FontFile {
    path: PathBuf,
    /// Position of its directory in the list.
    priority: usize,
    hash: u64,
    faces: Vec<Face>,
    bytes: OnceLock<Option<Blob>>,
}

struct Face {
    index: u32,
    name: String,
    weight: u16,
    is_italic: bool,
    characters: Vec<RangeInclusive<u32>>,
    /// The scripts for which it has rules.
    scripts: Vec<Tag>,
    font: OnceLock<Option<Font>>,
    is_intact: OnceLock<bool>,
    /// Whether embedding it has failed.
    is_damaged: AtomicBool,
}

/// A face that is in memory.
#[derive(Clone, Copy)]
pub struct LoadedFace<'a> {
    face: &'a Face,
    pub path: &'a Path,
    pub font: &'a Font,
    pub file: &'a [u8],
}

#[derive(Clone, Copy)]
pub struct Style {
    pub is_bold: bool,
    /// The forms of Chinese characters, as in the names of Noto's faces. See [`han_forms`].
    pub han_forms: &'static str,
}

/// Returns the forms in which the people of a country write Chinese characters.
pub fn han_forms(country: &str) -> &'static str {
    match country {
        "JP" => "CJKjp",
        "KR" => "CJKkr",
        "TW" => "CJKtc",
        "HK" | "MO" => "CJKhk",
        _ => "CJKsc",
    }
}

impl FontFiles {
    /// The fonts of earlier directories are preferred. Those that are missing or damaged are skipped.
    pub fn new(directories: Vec<PathBuf>) -> Self {
        Self { directories, ..Self::default() }
    }

    /// Returns the best face that has all the characters, and the rules of their script.
    pub(super) fn find(&self, characters: &[char], script: Script, style: Style) -> Option<LoadedFace<'_>> {
        let mut fitting: Vec<_> = self.faces().filter(|(_, face)| face.prints(characters, script)).collect();
        fitting.retain(|(_, face)| !face.is_damaged.load(Ordering::Relaxed));
        fitting.sort_by_cached_key(|(file, face)| (file.priority, face.distance(style), &face.name));
        fitting.into_iter().find_map(|(file, face)| {
            let bytes = file.bytes.get_or_init(|| self.load(file)).as_ref()?;
            let font = face.font.get_or_init(|| Font::new(bytes.clone(), face.index)).as_ref()?;
            Some(LoadedFace { face, path: &file.path, font, file: bytes })
        })
    }

    /// Returns the package of Debian and Ubuntu that has the fonts of a script, unless it is installed.
    pub(super) fn missing_package(&self, script: Script) -> Option<&'static str> {
        let (package, family) = match script {
            Script::COMMON | Script::INHERITED | Script::UNKNOWN => return None,
            Script::HAN | Script::HIRAGANA | Script::KATAKANA | Script::HANGUL => ("fonts-noto-cjk", "NotoSansCJK"),
            _ => ("fonts-noto-core", "NotoSans-"),
        };
        self.faces().all(|(_, face)| !face.name.starts_with(family)).then_some(package)
    }

    fn faces(&self) -> impl Iterator<Item = (&FontFile, &Face)> {
        let files = self.files.get_or_init(|| examine(&self.directories));
        files.iter().flat_map(|file| file.faces.iter().map(move |face| (file, face)))
    }

    /// A file that was replaced since it was examined may have other faces, and is not used.
    fn load(&self, file: &FontFile) -> Option<Blob> {
        let bytes = read(&file.path).filter(|bytes| xxhash_rust::xxh3::xxh3_64(bytes) == file.hash)?;
        let add = |loaded: usize| Some(loaded + bytes.len()).filter(|sum| *sum <= LOADED_BYTES_MAX);
        self.loaded_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, add).ok()?;
        Some(bytes.into())
    }
}

impl LoadedFace<'_> {
    pub fn name(&self) -> &str {
        &self.face.name
    }

    pub fn index(&self) -> u32 {
        self.face.index
    }

    pub fn prints(&self, characters: &[char], script: Script) -> bool {
        self.face.prints(characters, script)
    }

    /// Whether its tables have their checksums. Shaping and subsetting can panic on others.
    pub fn is_intact(&self) -> bool {
        *self.face.is_intact.get_or_init(|| {
            let Ok(font) = FontRef::from_index(self.file, self.face.index) else { return false };
            // This table contains the checksum of the whole file, which is added later.
            let mut records =
                font.table_directory().table_records().iter().filter(|one| one.tag() != Tag::new(b"head"));
            records.all(|one| {
                font.table_data(one.tag()).map_or(0, |data| compute_checksum(data.as_bytes())) == one.checksum()
            })
        })
    }

    /// Excludes the face from [`FontFiles::find`]. Its package still counts as installed.
    pub fn mark_damaged(&self) {
        self.face.is_damaged.store(true, Ordering::Relaxed);
    }
}

impl PartialEq for LoadedFace<'_> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.face, other.face)
    }
}

impl Face {
    /// Returns `None` unless the face has plain outlines that may be embedded.
    fn of(font: &Font, index: u32) -> Option<Self> {
        let tables = font.tables();
        let metrics = tables.os2().ok()?;
        let has_outlines = (tables.glyf().is_ok() || tables.cff().is_ok()) && tables.colr().is_err();
        if !has_outlines || metrics.fs_type() & NOT_EMBEDDABLE != 0 || font.charmap().unicode_is_symbol() {
            return None;
        }
        let mut codes: Vec<u32> =
            font.charmap().unicodes().filter(|(_, glyph)| glyph.to_u32() != 0).map(|(code, _)| code).collect();
        codes.sort_unstable();
        let rules = [tables.gsub().and_then(|all| all.script_list()), tables.gpos().and_then(|all| all.script_list())];
        let scripts = rules.iter().flatten().flat_map(|list| list.script_records());
        let name = font.names().get(NameId::POSTSCRIPT_NAME)?.english_or_first()?.name();
        Some(Self {
            index,
            name: name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(63).collect(),
            weight: metrics.us_weight_class(),
            is_italic: metrics.fs_selection().bits() & 1 != 0,
            characters: codes.chunk_by(|a, b| b - a <= 1).map(|run| run[0]..=run[run.len() - 1]).collect(),
            scripts: scripts.map(read_fonts::tables::layout::ScriptRecord::script_tag).collect(),
            font: OnceLock::new(),
            is_intact: OnceLock::new(),
            is_damaged: AtomicBool::new(false),
        })
    }

    fn prints(&self, characters: &[char], script: Script) -> bool {
        let has = |code: u32| {
            let at = self.characters.partition_point(|run| *run.end() < code);
            self.characters.get(at).is_some_and(|run| run.contains(&code))
        };
        characters.iter().all(|c| has(u32::from(*c)))
            && (SIMPLE_SCRIPTS.contains(&script) || script.tags().as_slice().iter().any(|t| self.scripts.contains(t)))
    }

    /// Smaller for faces that look more like Helvetica. The large East Asian files come late.
    fn distance(&self, style: Style) -> impl Ord + use<> {
        let has = |part| self.name.contains(part);
        let weight = self.weight.abs_diff(if style.is_bold { 700 } else { 400 });
        (self.is_italic, !has("Sans") || has("Mono"), weight, has("CJK"), !has(style.han_forms), !has("Noto"))
    }
}

fn examine(directories: &[PathBuf]) -> Vec<FontFile> {
    let (mut files, mut examined_bytes) = (Vec::new(), 0);
    for (priority, directory) in directories.iter().enumerate() {
        for path in font_paths(directory) {
            if examined_bytes > EXAMINED_BYTES_MAX {
                return files;
            }
            let Some(bytes) = read(&path).map(Blob::from) else { continue };
            examined_bytes += bytes.len() as u64;
            let count = if bytes.starts_with(b"ttcf") { FACES_MAX } else { 1 };
            let faces = (0..count).filter_map(|at| Face::of(&Font::new(bytes.clone(), at)?, at)).collect();
            let hash = xxhash_rust::xxh3::xxh3_64(&bytes);
            files.push(FontFile { path, priority, hash, faces, bytes: OnceLock::new() });
        }
    }
    files
}

fn font_paths(directory: &Path) -> Vec<PathBuf> {
    let (mut found, mut waiting, mut left) = (Vec::new(), VecDeque::from([directory.to_owned()]), ENTRIES_MAX);
    while let Some(directory) = waiting.pop_front() {
        for path in fs::read_dir(directory).into_iter().flatten().flatten().take(left).map(|entry| entry.path()) {
            left -= 1;
            let ending = path.extension().unwrap_or_default();
            if path.is_dir() {
                waiting.push_back(path);
            } else if path.is_file() && ["ttf", "otf", "ttc", "otc"].iter().any(|one| ending.eq_ignore_ascii_case(one))
            {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

fn read(path: &Path) -> Option<Vec<u8>> {
    let file = File::open(path).ok()?;
    let size = Some(file.metadata().ok()?.len()).filter(|size| *size <= FILE_BYTES_MAX)?;
    let mut bytes = Vec::with_capacity(usize::try_from(size).ok()?);
    file.take(size).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}
