//! The standard fonts of PDF, for which viewers use those of their computer.
//!
//! Every viewer has the Latin ones. The others, and letters without their accents, are the last resort
//! of a node that has no font file for a text.

use pdf_writer::{
    Name, Pdf, Rect, Ref, Str,
    types::{CidFontType, FontFlags, SystemInfo},
};

/// Runs of accented letters that the standard fonts lack: the first of each, and all without accents.
const PLAIN_LETTERS: [(char, &str); 5] = [
    (
        'Ā',
        "AaAaAaCcCcCcCcDdDdEeEeEeEeEeGgGgGgGgHhHhIiIiIiIiIiYyJjKkkLlLlLlLlLlNnNnNnnNnOoOoOoOoRrRrRrSsSsSsSsTtTtTt\
         UuUuUuUuUuUuWwYyYZzZzZzs",
    ),
    ('Ơ', "Oo"),
    ('Ư', "Uu"),
    ('Ș', "SsTt"),
    ('Ạ', "AaAaAaAaAaAaAaAaAaAaAaAaEeEeEeEeEeEeEeEeIiIiOoOoOoOoOoOoOoOoOoOoOoOoUuUuUuUuUuUuUuYyYyYyYy"),
];
/// Greek letters with accents, and the same ones without.
const GREEK_LETTERS: [&str; 2] = ["ΆΈΉΊΌΎΏάέήίόύώϊϋΐΰς", "ΑΕΗΙΟΥΩαεηιουωιυιυσ"];
/// Ukrainian letters and a Japanese dot that the fonts lack, with Latin characters of the same shape.
const LOOKALIKES: [(char, char); 5] =
    [('\u{406}', 'I'), ('\u{456}', 'i'), ('\u{407}', 'Ï'), ('\u{457}', 'ï'), ('\u{30fb}', '·')];

#[derive(Clone, Copy, PartialEq)]
pub enum Font {
    Latin,
    LatinBold,
    /// Also has Japanese kana, Russian and Greek.
    Chinese,
    Korean,
}

impl Font {
    pub const ALL: [Self; 4] = [Self::Latin, Self::LatinBold, Self::Chinese, Self::Korean];

    pub fn name(self) -> Name<'static> {
        Name(match self {
            Self::Latin => b"Helvetica",
            Self::LatinBold => b"Helvetica-Bold",
            Self::Chinese => b"STSong-Light",
            Self::Korean => b"HYSMyeongJo-Medium",
        })
    }

    /// Writes the objects that describe the font, and returns the id of the first.
    pub fn write(self, pdf: &mut Pdf, next_id: &mut Ref) -> Ref {
        let (id, name) = (next_id.bump(), self.name());
        let (encoding, ordering, supplement) = match self {
            Self::Chinese => (Name(b"UniGB-UCS2-H"), Str(b"GB1"), 4),
            Self::Korean => (Name(b"UniKS-UCS2-H"), Str(b"Korea1"), 1),
            Self::Latin | Self::LatinBold => {
                pdf.type1_font(id).base_font(name).encoding_predefined(Name(b"WinAnsiEncoding"));
                return id;
            }
        };
        let (glyphs, descriptor) = (next_id.bump(), next_id.bump());
        pdf.type0_font(id).base_font(name).encoding_predefined(encoding).descendant_font(glyphs);
        pdf.cid_font(glyphs)
            .subtype(CidFontType::Type0)
            .base_font(name)
            .system_info(SystemInfo { registry: Str(b"Adobe"), ordering, supplement })
            .font_descriptor(descriptor);
        pdf.font_descriptor(descriptor)
            .name(name)
            .flags(FontFlags::SYMBOLIC)
            .bbox(Rect::new(0.0, -200.0, 1000.0, 900.0))
            .italic_angle(0.0)
            .ascent(880.0)
            .descent(-120.0)
            .cap_height(880.0)
            .stem_v(80.0);
        id
    }
}

/// Splits a line into runs of one font, each in its encoding. A character that no font has becomes a
/// question mark, so that its absence is visible.
pub fn encoded(line: &str, latin: Font) -> Vec<(Font, Vec<u8>)> {
    let mut runs: Vec<(Font, Vec<u8>)> = Vec::new();
    for c in line.chars() {
        let (font, bytes) = glyph(c, latin).unwrap_or_else(|| (latin, vec![b'?']));
        match runs.last_mut() {
            Some((last, run)) if *last == font => run.extend(bytes),
            _ => runs.push((font, bytes)),
        }
    }
    runs
}

pub fn is_printable(c: char) -> bool {
    glyph(c, Font::Latin).is_some()
}

/// Whether the Latin fonts have exactly this character.
pub fn is_western(c: char) -> bool {
    c.is_ascii() || western_byte(c).is_some()
}

/// Returns the font of a character and its bytes there, of which accents have none.
fn glyph(c: char, latin: Font) -> Option<(Font, Vec<u8>)> {
    let c = LOOKALIKES.iter().find(|(missing, _)| *missing == c).map_or(c, |(_, alike)| *alike);
    let wide = |font, c: char| (font, (c as u16).to_be_bytes().to_vec());
    Some(match (western_byte(c), without_accent(c)) {
        (Some(byte), _) => (latin, vec![byte]),
        (_, '\u{300}'..='\u{36f}') => (latin, Vec::new()),
        (_, c @ 'A'..='z') => (latin, vec![c as u8]),
        (_, c @ '가'..='힣') => wide(Font::Korean, c),
        (_, c) if is_in_chinese_font(c) => wide(Font::Chinese, c),
        _ => return None,
    })
}

fn western_byte(c: char) -> Option<u8> {
    let mut buffer = [0; 4];
    let (bytes, _, is_missing) = encoding_rs::WINDOWS_1252.encode(c.encode_utf8(&mut buffer));
    (!is_missing).then(|| bytes[0])
}

fn is_in_chinese_font(c: char) -> bool {
    let (.., is_missing) = encoding_rs::GBK.encode(c.encode_utf8(&mut [0; 4]));
    !is_missing || ('\u{3400}'..='\u{4db5}').contains(&c)
}

fn without_accent(c: char) -> char {
    let in_run = |(first, plain): &(char, &str)| plain.chars().nth((c as usize).checked_sub(*first as usize)?);
    let [accented, plain] = GREEK_LETTERS.map(str::chars);
    let greek = || accented.zip(plain).find_map(|(accented, plain)| (accented == c).then_some(plain));
    PLAIN_LETTERS.iter().find_map(in_run).or_else(greek).unwrap_or(c)
}

#[cfg(test)]
mod tests {
    use agora_language::{Languages, TextArea};

    use super::*;

    #[test]
    fn each_character_is_printed_as_exactly_as_the_fonts_allow() {
        let printed: Vec<_> = encoded("Łódź Nguyễn Mỹ 茶🍵", Font::Latin).into_iter().map(|(_, bytes)| bytes).collect();
        assert_eq!(printed, [&b"L\xf3dz Nguyen My "[..], b"\x83\x36", b"?"]);
    }

    /// PrestaShop/PrestaShop#335 and #20342
    #[test]
    fn no_built_in_text_of_papers_becomes_a_question_mark() {
        for language in agora_texts::install().all() {
            for key in Languages::keys(TextArea::Papers) {
                let text = language.text(TextArea::Papers, key);
                assert!(text.chars().all(is_printable), "{text}");
            }
        }
    }

    #[test]
    fn characters_without_a_font_are_known() {
        assert!("Київ ジョン・スミス Łódź?\u{301}".chars().all(is_printable));
        assert!(!"กبשक𠮷".chars().any(is_printable));
    }
}
