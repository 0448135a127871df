//! The type of a file: finds the table in an archive, and calls what is no table by its name.

use std::io::{self, Read};

use crate::{
    OpenFile,
    encoding::TEXT_BYTES_MAX,
    error::FileError,
    escape::shorten,
    workbook::Workbook,
    zip::{Archive, gunzip},
};

/// Number of bytes by which a type is recognised.
pub const START_BYTES: u64 = 1_024;
/// Maximum number of files that a message names, and of the characters of each name.
const NAMES_SHOWN: usize = 5;
const NAME_CHARS_SHOWN: usize = 60;
/// Endings of the files of an archive that are taken for tables.
const TABLE_ENDINGS: [&str; 9] = ["csv", "tsv", "xlsx", "xlsm", "xls", "ods", "xml", "ndjson", "jsonl"];

const EXPORT: &str = "export the products as CSV or XLSX";
const SAVE: &str = "open it in a spreadsheet and save it as XLSX or CSV";
const COPY: &str = "copy its table into a spreadsheet and save it as XLSX or CSV";
const UNPACK: &str = "unpack it first";

/// Where the bytes of the table are.
enum Packing {
    Plain,
    Gzip,
    Zip { archive: Archive, part: usize },
    Pair { archive: Archive, parts: [usize; 2] },
}

/// A file that may contain a table.
pub struct Container<'a> {
    file: &'a OpenFile<'a>,
    packing: Packing,
    pub workbook: Option<Workbook>,
    /// Names of the other files of an archive.
    pub other_files: Option<String>,
}

impl<'a> Container<'a> {
    pub fn new(file: &'a OpenFile<'a>) -> Result<Self, FileError> {
        let mut container = Self { file, packing: Packing::Plain, workbook: None, other_files: None };
        // The file itself, then the one that it contains.
        for _ in 0..2 {
            let mut start = Vec::new();
            container.open()?.take(START_BYTES).read_to_end(&mut start)?;
            let is_packed = !matches!(container.packing, Packing::Plain);
            match start.as_slice() {
                [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => {
                    let archive = Archive::read(container.open()?)?;
                    if archive.find("xl/workbook.xml").is_some() {
                        container.packing = Packing::Plain;
                        container.workbook = Some(Workbook::read(&archive)?);
                        return Ok(container);
                    }
                    refuse(document_type(&archive))?;
                    if is_packed {
                        break;
                    }
                    (container.packing, container.other_files) = find_tables(archive)?;
                    if container.pair().is_some() {
                        return Ok(container);
                    }
                }
                [0x1f, 0x8b, ..] if is_packed => break,
                [0x1f, 0x8b, ..] => {
                    // Nothing says how large it is, and unpacking alone is far quicker than reading rows.
                    io::copy(&mut gunzip(file()?), &mut io::sink())?;
                    container.packing = Packing::Gzip;
                }
                start => return refuse(binary_type(start)).map(|()| container),
            }
        }
        Err(FileError::OtherType { found: "an archive in an archive", hint: UNPACK })
    }

    /// Opens the text of a file that is no workbook. Two texts follow each other.
    pub fn open(&self) -> io::Result<Box<dyn Read + '_>> {
        Ok(match &self.packing {
            Packing::Plain => (self.file)()?,
            Packing::Gzip => Box::new(gunzip((self.file)()?)),
            Packing::Zip { archive, part } => Box::new(archive.parts[*part].content(&archive.bytes)),
            Packing::Pair { .. } => Box::new(self.open_text(0)?.chain(self.open_text(1)?)),
        })
    }

    /// Opens text 0 or 1 of a pair, or else the only one.
    pub fn open_text(&self, number: usize) -> io::Result<Box<dyn Read + '_>> {
        let Packing::Pair { archive, parts } = &self.packing else { return self.open() };
        Ok(Box::new(archive.parts[parts[number]].content(&archive.bytes)))
    }

    /// Returns the names of the texts of an archive that has two. They may belong together.
    pub fn pair(&self) -> Option<[String; 2]> {
        let Packing::Pair { archive, parts } = &self.packing else { return None };
        Some(parts.map(|at| shorten(&archive.parts[at].name, NAME_CHARS_SHOWN)))
    }
}

/// What a file is, and what the user can do.
type OtherType = Option<(&'static str, &'static str)>;

fn refuse(other: OtherType) -> Result<(), FileError> {
    other.map_or(Ok(()), |(found, hint)| Err(FileError::OtherType { found, hint }))
}

/// Returns where the table or the two texts of an archive are, and the names of the other files.
fn find_tables(archive: Archive) -> Result<(Packing, Option<String>), FileError> {
    let name = |at: usize| archive.parts[at].name.as_str();
    let names = |files: &[usize]| {
        let shown: Vec<_> = files.iter().take(NAMES_SHOWN).map(|at| shorten(name(*at), NAME_CHARS_SHOWN)).collect();
        shown.join(", ") + if files.len() > NAMES_SHOWN { ", …" } else { "" }
    };
    // Macs add hidden files.
    let mut files: Vec<usize> = (0..archive.parts.len()).collect();
    files.retain(|at| !name(*at).rsplit('/').next().is_some_and(|name| name.starts_with('.')));
    let has_ending =
        |at: usize, ending: &str| name(at).rsplit('.').next().is_some_and(|end| end.eq_ignore_ascii_case(ending));
    let mut tables = files.clone();
    tables.retain(|at| files.len() == 1 || TABLE_ENDINGS.iter().any(|ending| has_ending(*at, ending)));
    let is_text = |at: usize| has_ending(at, "csv") || has_ending(at, "tsv");
    let (part, second) = match tables[..] {
        [table] => (table, None),
        [table, second] if is_text(table) && is_text(second) => (table, Some(second)),
        [] => return Err(FileError::OtherType { found: "a ZIP archive without a CSV or XLSX file", hint: UNPACK }),
        _ => return Err(FileError::SeveralTables { names: names(&tables) }),
    };
    if tables.iter().map(|at| archive.parts[*at].size).fold(0, u64::saturating_add) > TEXT_BYTES_MAX {
        return Err(FileError::TooLarge { max_mib: TEXT_BYTES_MAX >> 20 });
    }
    files.retain(|at| !tables.contains(at));
    let other_files = (!files.is_empty()).then(|| names(&files));
    let packing = match second {
        Some(second) => Packing::Pair { archive, parts: [part, second] },
        None => Packing::Zip { archive, part },
    };
    Ok((packing, other_files))
}

/// Recognises documents that are ZIP archives.
fn document_type(archive: &Archive) -> OtherType {
    let has = |name: &str| archive.find(name).is_some();
    let mut media_type = String::new();
    if let Some(part) = archive.find("mimetype") {
        part.content(&archive.bytes).take(START_BYTES).read_to_string(&mut media_type).ok()?;
    }
    let is_apple = has("Index/Document.iwa") || archive.parts.iter().any(|part| part.name.contains(".numbers/"));
    first([
        (media_type.contains("opendocument.spreadsheet"), "an OpenDocument spreadsheet (ODS)", SAVE),
        (media_type.contains("opendocument"), "an OpenDocument text or presentation", COPY),
        (has("xl/workbook.bin"), "a binary Excel workbook (XLSB)", SAVE),
        (has("word/document.xml"), "a Word document", COPY),
        (has("ppt/presentation.xml"), "a PowerPoint presentation", COPY),
        (is_apple, "a document of Apple Numbers or Pages", "export it there as Excel or CSV"),
        (has("[Content_Types].xml"), "an Office document without sheets", SAVE),
    ])
}

fn first<const N: usize>(types: [(bool, &'static str, &'static str); N]) -> OtherType {
    types.into_iter().find(|(is_found, ..)| *is_found).map(|(_, found, hint)| (found, hint))
}

/// Recognises files by their first bytes.
fn binary_type(start: &[u8]) -> OtherType {
    let has = |at: usize, mark: &[u8]| start.get(at..).is_some_and(|rest| rest.starts_with(mark));
    let picture = ("a picture", "import a table, and add pictures on the pages of the products");
    let types: [(usize, &[u8], (&str, &str)); 20] = [
        (
            0,
            b"\xd0\xcf\x11\xe0",
            (
                "an old Excel file (XLS), another old Office file, or a workbook with a password",
                "open it and save it as XLSX or CSV, without a password",
            ),
        ),
        (0, b"\xff\xfe\0\0", ("a text in UTF-32", "save it as UTF-8")),
        (0, b"\0\0\xfe\xff", ("a text in UTF-32", "save it as UTF-8")),
        (0, b"%PDF", ("a PDF", EXPORT)),
        (0, b"{\\rtf", ("an RTF document", COPY)),
        (0, b"7z\xbc\xaf\x27\x1c", ("a 7z archive", UNPACK)),
        (0, b"Rar!\x1a\x07", ("a RAR archive", UNPACK)),
        (4, b"1AY&SY", ("compressed with bzip2", UNPACK)),
        (0, b"\xfd7zXZ\0", ("compressed with xz", UNPACK)),
        (0, b"\x28\xb5\x2f\xfd", ("compressed with Zstandard", UNPACK)),
        (257, b"ustar\0", ("a tar archive", UNPACK)),
        (257, b"ustar  \0", ("a tar archive", UNPACK)),
        (0, b"SQLite format 3\0", ("an SQLite database", EXPORT)),
        (0, b"\x89PNG", picture),
        (0, b"\xff\xd8\xff", picture),
        (0, b"GIF8", picture),
        (8, b"WEBPVP8", picture),
        (0, b"II*\0", picture),
        (0, b"MM\0*", picture),
        (4, b"ftyp", ("a picture or a video", picture.1)),
    ];
    types.into_iter().find(|(at, mark, _)| has(*at, mark)).map(|(.., other)| other)
}

/// Recognises texts that are no tables by their beginning.
pub fn refuse_other_texts(start: &str) -> Result<(), FileError> {
    let text = start.trim_start().to_lowercase();
    let has = |marks: &[&str]| marks.iter().any(|mark| text.contains(mark));
    let is_markup = text.starts_with('<') && !has(&["<rss", "<feed", "<item", "<entry"]);
    // The title of a table, and the names of its columns, can be in brackets too.
    let first_item = text.strip_prefix('[').map(str::trim_start);
    if first_item.is_some_and(|item| item.is_empty() || item.starts_with(['{', '[', '"', ']'])) {
        return Err(FileError::Json);
    }
    let is_page = is_markup && has(&["<!doctype html", "<html", "<table", "<meta "]);
    refuse(first([
        (
            text.starts_with('<') && has(&["wordpress.org/export/", "wordpress extended rss"]),
            "WordPress's export of a site",
            "export the products as CSV on WooCommerce's page Products",
        ),
        (is_markup && has(&["<workbook", "progid=\"excel.sheet\""]), "an Excel 2003 XML workbook", SAVE),
        (is_markup && has(&["<office:document"]), "an OpenDocument file", SAVE),
        (is_page || text.starts_with("mime-version:"), "a web page, even if its name ends in .xls", SAVE),
        (has(&["\0\0\0"]) && !has(&["\n"]), "neither a text nor a workbook", EXPORT),
    ]))
}
