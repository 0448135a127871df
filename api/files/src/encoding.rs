//! The encoding of a text file: detected from its bytes, or chosen by the user.
//!
//! A byte-order mark decides. Without one, a file that is valid UTF-8 as a whole is UTF-8. Any other
//! file could be Chinese or Western text, and short Western texts are often valid GB18030 by
//! accident, so the user is asked.

use std::{
    fmt,
    io::{self, BufRead, Read},
    str::FromStr,
};

use encoding_rs::{
    BIG5, CoderResult, DecoderResult, EUC_KR, Encoding, GB18030, SHIFT_JIS, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250,
    WINDOWS_1251, WINDOWS_1252,
};

use crate::{OpenFile, error::FileError};

/// Maximum size of a text file, in bytes.
pub const TEXT_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// Size of the buffers, in bytes. Decoding can triple the length of a text.
const CHUNK_BYTES: usize = 32 * 1024;
/// Maximum number of bytes from the first letter that is not ASCII, which are used to compare
/// encodings.
const SAMPLE_BYTES: usize = 4 * 1024;
/// Maximum number of characters of a preview.
const PREVIEW_CHARS: usize = 48;

/// An encoding of the WHATWG Encoding Standard.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TextEncoding(&'static Encoding);

/// The text is not the name of an encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an encoding: expected a name such as utf-8, gb18030, windows-1252 or shift_jis")]
pub struct BadEncoding;

impl TextEncoding {
    pub const UTF_8: Self = Self(UTF_8);
    pub const GB18030: Self = Self(GB18030);
    pub const WINDOWS_1252: Self = Self(WINDOWS_1252);

    /// Returns the name in lower case, as in `--encoding`.
    pub fn name(self) -> String {
        self.0.name().to_ascii_lowercase()
    }

    /// Returns the name with the languages for which it is used.
    pub fn label(self) -> String {
        let name = self.0.name();
        let languages = match name {
            "UTF-8" => "all languages",
            "gb18030" | "GBK" => "Chinese, simplified",
            "Big5" => "Chinese, traditional",
            "windows-1252" => "Western European",
            "windows-1250" => "Central European",
            "windows-1251" => "Cyrillic",
            "EUC-KR" => "Korean",
            "Shift_JIS" => "Japanese",
            _ => return name.to_owned(),
        };
        format!("{languages} ({name})")
    }
}

impl FromStr for TextEncoding {
    type Err = BadEncoding;

    fn from_str(text: &str) -> Result<Self, BadEncoding> {
        Encoding::for_label(text.trim().as_bytes()).map(Self).ok_or(BadEncoding)
    }
}

impl fmt::Debug for TextEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}

/// How the bytes of a file were understood.
#[derive(Debug)]
pub struct Detected {
    pub encoding: TextEncoding,
    /// The same part of the text in every encoding that it could have. Empty if the encoding is
    /// certain.
    pub choices: Vec<(TextEncoding, String)>,
    /// Whether the user must confirm the encoding.
    pub is_open: bool,
}

impl Detected {
    fn certain(encoding: &'static Encoding) -> Self {
        Self { encoding: TextEncoding(encoding), choices: Vec::new(), is_open: false }
    }
}

/// Reads the file once to find its encoding. `given` is the user's choice, which only a byte-order
/// mark overrules.
///
/// # Errors
/// When the file cannot be read, or is too large or empty.
pub fn detect(open: &OpenFile<'_>, given: Option<TextEncoding>) -> Result<Detected, FileError> {
    let mut source = open()?;
    let mut buffer = vec![0; CHUNK_BYTES];
    let mut length = fill(&mut source, &mut buffer)?;
    if length == 0 {
        return Err(FileError::Empty);
    }
    if let Some((encoding, _)) = Encoding::for_bom(&buffer[..length]) {
        return Ok(Detected::certain(encoding));
    }
    if let Some(encoding) = given {
        return Ok(Detected { encoding, choices: Vec::new(), is_open: false });
    }
    if let Some(encoding) = utf16_without_mark(&buffer[..length]).or_else(|| declared(&buffer[..length])) {
        return Ok(Detected::certain(encoding));
    }
    let mut utf8 = Strict::new(UTF_8);
    let mut sample: Vec<u8> = Vec::new();
    while length > 0 {
        utf8.check(&buffer[..length]);
        if sample.is_empty() {
            // The sample begins at the beginning of a line, so that no character is cut in half.
            if let Some(first) = buffer[..length].iter().position(|byte| !byte.is_ascii()) {
                let start = buffer[..first].iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
                sample.extend(&buffer[start.max(first.saturating_sub(SAMPLE_BYTES / 4))..length]);
            }
        } else if sample.len() < SAMPLE_BYTES {
            sample.extend(&buffer[..length]);
        }
        if utf8.is_broken && sample.len() >= SAMPLE_BYTES {
            break;
        }
        length = fill(&mut source, &mut buffer)?;
    }
    if !utf8.is_broken {
        return Ok(Detected::certain(UTF_8));
    }
    sample.truncate(SAMPLE_BYTES);
    Ok(compare(&sample))
}

/// Compares the encodings that a text could have if it is not valid UTF-8.
fn compare(sample: &[u8]) -> Detected {
    let letters = Letters::count(sample);
    let likely = letters.encoding();
    let mut choices = vec![likely];
    choices.extend(
        [GB18030, WINDOWS_1252, WINDOWS_1251, BIG5, EUC_KR, SHIFT_JIS, WINDOWS_1250]
            .iter()
            .filter(|one| **one != likely),
    );
    // UTF-8 with a few damaged characters, for example because a program cut a text at a fixed length.
    let lossy = String::from_utf8_lossy(sample);
    let damaged = lossy.matches('\u{fffd}').count();
    let sound = lossy.chars().filter(|letter| !letter.is_ascii() && *letter != '\u{fffd}').count();
    if sound > 4 * damaged {
        choices.insert(0, UTF_8);
    }
    let is_open = choices[0] != GB18030 || letters.pairs < 8 || letters.pairs < 20 * letters.singles;
    let choices: Vec<_> =
        choices.into_iter().map(|encoding| (TextEncoding(encoding), preview(encoding, sample))).collect();
    Detected { encoding: choices[0].0, choices, is_open }
}

/// Numbers of letters beyond ASCII in a text that is not UTF-8.
#[derive(Default)]
struct Letters {
    /// Two bytes, as in GB2312 and its relatives.
    pairs: usize,
    /// Pairs that are common Chinese characters or punctuation in GB2312.
    common: usize,
    /// Common Chinese characters whose first byte no Korean syllable has.
    late: usize,
    singles: usize,
}

impl Letters {
    fn count(sample: &[u8]) -> Self {
        let mut letters = Self::default();
        let mut at = 0;
        while at < sample.len() {
            match sample[at..] {
                [first @ 0xa1..=0xfe, 0xa1..=0xfe, ..] => {
                    letters.pairs += 1;
                    letters.common += usize::from(matches!(first, 0xa1..=0xa3 | 0xb0..=0xd7));
                    letters.late += usize::from(matches!(first, 0xc9..=0xd7));
                    at += 2;
                }
                [0x80..=0xff, ..] => {
                    letters.singles += 1;
                    at += 1;
                }
                _ => at += 1,
            }
        }
        letters
    }

    /// Returns the most likely encoding. In Western text, most letters beyond ASCII are surrounded by
    /// ASCII letters. Cyrillic words consist of them, and few look like common Chinese characters.
    fn encoding(&self) -> &'static Encoding {
        if self.pairs <= 2 * self.singles {
            WINDOWS_1252
        } else if self.common * 10 < self.pairs * 8 {
            WINDOWS_1251
        } else if self.late * 12 < self.pairs {
            EUC_KR
        } else {
            GB18030
        }
    }
}

fn preview(encoding: &'static Encoding, sample: &[u8]) -> String {
    let (text, _) = encoding.decode_without_bom_handling(sample);
    let first = text.char_indices().position(|(_, letter)| !letter.is_ascii()).unwrap_or(0);
    let line = text.chars().skip(first.saturating_sub(PREVIEW_CHARS / 3)).take(PREVIEW_CHARS);
    line.map(|letter| if letter.is_control() { ' ' } else { letter }).collect::<String>().trim().to_owned()
}

/// Recognises UTF-16 without a byte-order mark by the zero bytes of its ASCII letters.
pub fn utf16_without_mark(start: &[u8]) -> Option<&'static Encoding> {
    match start {
        [1..=0x7f, 0, 1..=0x7f, 0, ..] => Some(UTF_16LE),
        [0, 1..=0x7f, 0, 1..=0x7f, ..] => Some(UTF_16BE),
        _ => None,
    }
}

/// Returns the encoding that an XML declaration names.
fn declared(start: &[u8]) -> Option<&'static Encoding> {
    let head = String::from_utf8_lossy(&start[..start.len().min(200)]);
    let declaration = head.trim_start().strip_prefix("<?xml")?.split("?>").next()?;
    let quoted = declaration.split("encoding").nth(1)?.trim_start().strip_prefix('=')?.trim_start();
    let quote = quoted.chars().next().filter(|quote| matches!(quote, '"' | '\''))?;
    Encoding::for_label(quoted[1..].split(quote).next()?.as_bytes())
}

/// Checks that a whole text is valid, without keeping it.
struct Strict {
    decoder: encoding_rs::Decoder,
    scratch: Vec<u8>,
    is_broken: bool,
}

impl Strict {
    fn new(encoding: &'static Encoding) -> Self {
        Self {
            decoder: encoding.new_decoder_without_bom_handling(),
            scratch: vec![0; 4 * CHUNK_BYTES],
            is_broken: false,
        }
    }

    fn check(&mut self, mut bytes: &[u8]) {
        while !self.is_broken && !bytes.is_empty() {
            let (result, read, _) = self.decoder.decode_to_utf8_without_replacement(bytes, &mut self.scratch, false);
            self.is_broken = matches!(result, DecoderResult::Malformed(..));
            bytes = &bytes[read..];
        }
    }
}

fn fill(source: &mut dyn Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut length = 0;
    while length < buffer.len() {
        match source.read(&mut buffer[length..]) {
            Ok(0) => break,
            Ok(read) => length += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(length)
}

/// A text that is decoded to UTF-8 while it is read, without its byte-order mark. Invalid bytes
/// become U+FFFD.
pub struct Decoded<'a> {
    source: Box<dyn Read + 'a>,
    decoder: encoding_rs::Decoder,
    bytes: Vec<u8>,
    /// Range of `bytes` that is not decoded yet.
    pending: std::ops::Range<usize>,
    text: Vec<u8>,
    /// Range of `text` that is not read yet.
    ready: std::ops::Range<usize>,
    read_bytes: u64,
    is_over: bool,
}

impl<'a> Decoded<'a> {
    pub fn new(source: Box<dyn Read + 'a>, encoding: TextEncoding) -> Self {
        Self {
            source,
            decoder: encoding.0.new_decoder_with_bom_removal(),
            bytes: vec![0; CHUNK_BYTES],
            pending: 0..0,
            text: vec![0; 3 * CHUNK_BYTES + 16],
            ready: 0..0,
            read_bytes: 0,
            is_over: false,
        }
    }

    fn decode(&mut self) -> io::Result<()> {
        while self.ready.is_empty() && !self.is_over {
            if self.pending.is_empty() {
                let length = fill(&mut self.source, &mut self.bytes)?;
                self.pending = 0..length;
                self.read_bytes += length as u64;
                if self.read_bytes > TEXT_BYTES_MAX {
                    return Err(io::Error::other(FileError::TooLarge { max_mib: TEXT_BYTES_MAX >> 20 }));
                }
            }
            let is_last = self.pending.is_empty();
            let input = &self.bytes[self.pending.clone()];
            let (result, read, written, _) = self.decoder.decode_to_utf8(input, &mut self.text, is_last);
            self.pending.start += read;
            self.ready = 0..written;
            self.is_over = is_last && result == CoderResult::InputEmpty;
        }
        Ok(())
    }
}

impl Read for Decoded<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let ready = self.fill_buf()?;
        let length = ready.len().min(buffer.len());
        buffer[..length].copy_from_slice(&ready[..length]);
        self.consume(length);
        Ok(length)
    }
}

impl BufRead for Decoded<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.decode()?;
        Ok(&self.text[self.ready.clone()])
    }

    fn consume(&mut self, amount: usize) {
        self.ready.start = (self.ready.start + amount).min(self.ready.end);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(bytes: &[u8]) -> Detected {
        detect(&|| Ok(Box::new(bytes)), None).unwrap()
    }

    #[track_caller]
    fn check(bytes: &[u8], encoding: &str, text: &str) {
        let detected = found(bytes);
        assert_eq!((detected.encoding.name().as_str(), detected.choices.len()), (encoding, 0));
        let mut decoded = String::new();
        Decoded::new(Box::new(bytes), detected.encoding).read_to_string(&mut decoded).unwrap();
        assert_eq!(decoded, text);
    }

    #[test]
    fn marks_and_valid_texts_decide_the_encoding() {
        check("\u{feff}sku,价格".as_bytes(), "utf-8", "sku,价格");
        check("sku,Größe".as_bytes(), "utf-8", "sku,Größe");
        let utf16: Vec<u8> = "\u{feff}sku,价格".encode_utf16().flat_map(u16::to_le_bytes).collect();
        check(&utf16, "utf-16le", "sku,价格");
        check(&utf16[2..], "utf-16le", "sku,价格");
        check(
            b"<?xml version='1.0' encoding='GBK'?><a>\xc2\xcc</a>",
            "gbk",
            "<?xml version='1.0' encoding='GBK'?><a>绿</a>",
        );
        let long = "Größe;".repeat(CHUNK_BYTES);
        check(long.as_bytes(), "utf-8", &long);
    }

    #[test]
    fn other_texts_are_a_question_with_a_preview() {
        let western = found(b"Name;Preis\nM\xfctze;9,90\n");
        assert_eq!(western.encoding, TextEncoding::WINDOWS_1252);
        assert!(western.choices[0].1.contains("Mütze") && western.choices[1].1.contains('黷'), "{western:?}");
        let chinese = found(&GB18030.encode("商品名称,价格\n龙井绿茶,19.90\n").0);
        assert_eq!(chinese.encoding, TextEncoding::GB18030);
        assert!(chinese.choices[0].1.contains("商品名称") && !chinese.is_open && western.is_open, "{chinese:?}");
        for (encoding, text) in [(WINDOWS_1251, "Зелёный чай, Белый чай, Чайник"), (EUC_KR, "녹차, 백차, 찻주전자")]
        {
            let found = found(&encoding.encode(text).0);
            assert!(found.is_open && found.encoding == TextEncoding(encoding), "{found:?}");
            assert!(found.choices[0].1.contains(text.split(',').next().unwrap()), "{found:?}");
        }
        let cut = ["价格,龙井绿茶,绿茶,白茶".as_bytes(), b"\xe9,1\n"].concat();
        assert_eq!(found(&cut).encoding, TextEncoding::UTF_8);
    }

    #[test]
    fn a_given_encoding_is_used() {
        let detected = detect(&|| Ok(Box::new(&b"M\xfctze"[..])), Some("latin1".parse().unwrap())).unwrap();
        assert_eq!((detected.encoding, detected.choices.len()), (TextEncoding::WINDOWS_1252, 0));
        assert!("klingon".parse::<TextEncoding>().is_err());
        assert!(matches!(detect(&|| Ok(Box::new(&b""[..])), None), Err(FileError::Empty)));
    }
}
