//! Reads XML as a stream, for product feeds and for the parts of a workbook.

use std::{
    io::{self, BufRead, Read},
    sync::Arc,
};

use quick_xml::{Reader, XmlVersion, events::Event};

use crate::{
    delimited::{ROW_BYTES_MAX, Record},
    error::FileError,
    formats::FEED_FIELDS,
};

/// Size of the buffer, in bytes.
const CHUNK_BYTES: usize = 32 * 1024;
/// Maximum size of one text, tag or comment, in bytes.
const TEXT_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum size of the tags that are open, in bytes. Feeds leave tags such as `<br>` open, so their
/// number can be large.
const OPEN_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of attributes that are read of a tag.
const ATTRIBUTES_MAX: usize = 64;

/// A buffered reader that fails if a text has no end.
pub struct Bounded<R> {
    source: R,
    buffer: Vec<u8>,
    ready: std::ops::Range<usize>,
    /// Bytes since the last complete part.
    text_bytes: usize,
}

impl<R: Read> Bounded<R> {
    pub fn new(source: R) -> Self {
        Self { source, buffer: vec![0; CHUNK_BYTES], ready: 0..0, text_bytes: 0 }
    }
}

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let ready = self.fill_buf()?;
        let length = ready.len().min(buffer.len());
        buffer[..length].copy_from_slice(&ready[..length]);
        self.consume(length);
        Ok(length)
    }
}

impl<R: Read> BufRead for Bounded<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.ready.is_empty() {
            let length = self.source.read(&mut self.buffer)?;
            self.ready = 0..length;
            self.text_bytes += length;
            if self.text_bytes > TEXT_BYTES_MAX {
                return Err(io::Error::other("a text is too long, or its tag has no end"));
            }
        }
        Ok(&self.buffer[self.ready.clone()])
    }

    fn consume(&mut self, amount: usize) {
        self.ready.start = (self.ready.start + amount).min(self.ready.end);
    }
}

/// A part of an XML document.
#[derive(Debug, PartialEq, Eq)]
pub enum XmlPart {
    /// A start tag: the name without its prefix, and the attributes.
    Start(String, Vec<(String, String)>),
    /// Text, with its references replaced.
    Text(String),
    End(String),
}

/// Reads the parts of an XML document one after the other. It accepts documents with small mistakes,
/// such as a single `&`.
pub struct XmlReader<R> {
    reader: Reader<Bounded<R>>,
    buffer: Vec<u8>,
    /// An end tag that belongs to an empty element.
    pending_end: Option<String>,
    /// Sizes of the open tags, whose names the parser keeps, and their sum.
    open: Vec<usize>,
    open_bytes: usize,
    /// Line on which the next part begins, from 1.
    line: u64,
    /// Line on which the last part began.
    pub part_line: u64,
}

impl<R: Read> XmlReader<R> {
    pub fn new(source: R) -> Self {
        let mut reader = Reader::from_reader(Bounded::new(source));
        let config = reader.config_mut();
        config.check_end_names = false;
        config.allow_unmatched_ends = true;
        config.allow_dangling_amp = true;
        Self { reader, buffer: Vec::new(), pending_end: None, open: Vec::new(), open_bytes: 0, line: 1, part_line: 1 }
    }

    /// Returns the next part, or `None` at the end.
    ///
    /// # Errors
    /// When the document is damaged or cannot be read.
    pub fn next_part(&mut self) -> Result<Option<XmlPart>, FileError> {
        if let Some(name) = self.pending_end.take() {
            return Ok(Some(XmlPart::End(name)));
        }
        loop {
            self.buffer.clear();
            self.reader.get_mut().text_bytes = 0;
            self.part_line = self.line;
            let event = match self.reader.read_event_into(&mut self.buffer) {
                Ok(event) => event,
                Err(quick_xml::Error::Io(error)) => {
                    let error = Arc::try_unwrap(error).unwrap_or_else(|error| io::Error::other(error.to_string()));
                    return Err(error.into());
                }
                Err(error) => return Err(FileError::BadXml { line: self.line, cause: error.to_string() }),
            };
            self.line += event.bytes().filter(|byte| *byte == b'\n').count() as u64;
            let tag = |tag: &quick_xml::events::BytesStart<'_>| {
                let mut attributes = tag.attributes();
                let attributes = attributes.with_checks(false).take(ATTRIBUTES_MAX).filter_map(Result::ok);
                let attributes = attributes.map(|attribute| {
                    let value = attribute.normalized_value(XmlVersion::Implicit1_0).unwrap_or_default().into_owned();
                    (attribute.key.as_ref().to_owned(), value)
                });
                (tag.local_name().as_ref().to_owned(), attributes.collect())
            };
            return Ok(Some(match event {
                Event::Start(start) => {
                    let size = start.name().as_ref().len() + "<>".len();
                    self.open.push(size);
                    self.open_bytes += size;
                    if self.open_bytes > OPEN_BYTES_MAX {
                        return Err(FileError::BadXml { line: self.line, cause: "it is nested too deeply".to_owned() });
                    }
                    let (name, attributes) = tag(&start);
                    XmlPart::Start(name, attributes)
                }
                Event::Empty(start) => {
                    let (name, attributes) = tag(&start);
                    self.pending_end = Some(name.clone());
                    XmlPart::Start(name, attributes)
                }
                Event::End(end) => {
                    self.open_bytes -= self.open.pop().unwrap_or(0);
                    XmlPart::End(end.local_name().as_ref().to_owned())
                }
                Event::Text(text) => XmlPart::Text(text.xml10_content().into_owned()),
                Event::CData(text) => XmlPart::Text(text.xml10_content().into_owned()),
                Event::GeneralRef(reference) => {
                    let known = quick_xml::escape::resolve_predefined_entity(&reference).map(str::to_owned);
                    let letter = reference.resolve_char_ref().ok().flatten().map(String::from);
                    XmlPart::Text(letter.or(known).unwrap_or_else(|| format!("&{};", &*reference)))
                }
                Event::Eof => return Ok(None),
                Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => continue,
            }));
        }
    }
}

/// Reads the entries of a product feed, in RSS or Atom, as records with the columns [`FEED_FIELDS`].
pub struct FeedEntries<R> {
    reader: XmlReader<R>,
    row: u64,
    is_over: bool,
}

impl<R: Read> FeedEntries<R> {
    pub fn new(source: R) -> Self {
        Self { reader: XmlReader::new(source), row: 0, is_over: false }
    }

    /// Returns the names of the columns, as they are written in most feeds.
    pub fn header() -> Vec<String> {
        let is_plain = |name: &&str| matches!(*name, "title" | "description" | "link");
        FEED_FIELDS.iter().map(|name| if is_plain(name) { (*name).to_owned() } else { format!("g:{name}") }).collect()
    }

    fn read(&mut self) -> Result<Option<Record>, FileError> {
        loop {
            match self.reader.next_part()? {
                None => return Ok(None),
                Some(XmlPart::Start(name, _)) if name == "item" || name == "entry" => break,
                Some(_) => {}
            }
        }
        self.row += 1;
        let mut record =
            Record { row: self.row, line: self.reader.part_line, cells: vec![String::new(); FEED_FIELDS.len()] };
        let mut depth = 0;
        let mut field = None;
        let (mut text, mut row_bytes) = (String::new(), 0);
        loop {
            let cause = "the file ends inside this entry: download it again";
            let is_cut = || FileError::BadXml { line: record.line, cause: cause.to_owned() };
            match self.reader.next_part()?.ok_or_else(is_cut)? {
                XmlPart::Start(name, _) => {
                    depth += 1;
                    // A price inside `shipping` is not the price of the product.
                    if depth == 1 {
                        field = FEED_FIELDS.iter().position(|known| *known == name);
                        text.clear();
                    }
                }
                XmlPart::Text(more) if depth == 1 => {
                    row_bytes += more.len();
                    if row_bytes > ROW_BYTES_MAX {
                        return Err(FileError::LongRow { row: self.row, max_mib: ROW_BYTES_MAX >> 20 });
                    }
                    text.push_str(&more);
                }
                XmlPart::Text(_) => {}
                XmlPart::End(name) if depth == 0 || name == "item" || name == "entry" => break,
                XmlPart::End(_) => {
                    depth -= 1;
                    if let Some(at) = field.take_if(|_| depth == 0) {
                        put(&mut record.cells[at], FEED_FIELDS[at], text.trim());
                    }
                }
            }
        }
        Ok(Some(record))
    }
}

/// Puts a value into its cell. Only pictures can be repeated.
fn put(cell: &mut String, field: &str, value: &str) {
    if field == "additional_image_link" {
        if !cell.is_empty() {
            cell.push(',');
        }
        cell.push_str(&value.replace(',', "\\,"));
    } else if cell.is_empty() {
        value.clone_into(cell);
    }
}

impl<R: Read> Iterator for FeedEntries<R> {
    type Item = Result<Record, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_over {
            return None;
        }
        let entry = self.read().transpose();
        self.is_over = !matches!(entry, Some(Ok(_)));
        entry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_have_their_own_fields_only() {
        let feed = "<feed xmlns:g='x'>\n<title>Shop</title>\n<entry>\n<g:id>A-1</g:id><title>Tom &amp; Co & <![CDATA[<b>]]></title>\
                    <g:shipping><g:price>5 EUR</g:price></g:shipping><g:price>9 EUR</g:price><link href='x'/>\
                    <g:additional_image_link>a,1</g:additional_image_link><g:additional_image_link>b</g:additional_image_link>\
                    </entry><entry><g:id>&#65;-2</g:id></entry></feed>";
        let entries: Vec<Record> = FeedEntries::new(feed.as_bytes()).map(Result::unwrap).collect();
        let cell = |entry: usize, name: &str| {
            entries[entry].cells[FEED_FIELDS.iter().position(|field| *field == name).unwrap()].as_str()
        };
        assert_eq!((entries.len(), entries[0].row, entries[0].line, entries[1].row), (2, 1, 3, 2));
        assert_eq!((cell(0, "id"), cell(0, "title"), cell(0, "price")), ("A-1", "Tom & Co & <b>", "9 EUR"));
        assert_eq!((cell(0, "additional_image_link"), cell(1, "id")), (r"a\,1,b", "A-2"));
    }

    #[test]
    fn a_text_without_end_is_an_error() {
        let endless = std::io::Read::chain(&b"<rss><item><title>"[..], std::io::repeat(b'x'));
        let error = FeedEntries::new(endless).next().unwrap().unwrap_err();
        assert!(error.to_string().contains("too long"), "{error}");
    }
}
