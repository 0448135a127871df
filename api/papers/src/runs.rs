//! Splits a line into runs of one font, script and direction, in their order on the paper.

use std::ops::Range;

use harfrust::Script;
use unicode_bidi::{BidiClass, Level, ParagraphBidiInfo, bidi_class};

use super::{
    font_files::{FontFiles, LoadedFace, Style},
    standard_fonts::is_western,
};

pub struct Run<'a> {
    pub text: String,
    /// `None` for the standard fonts, whose text is already in its order on the paper.
    pub face: Option<LoadedFace<'a>>,
    pub script: Script,
    pub is_right_to_left: bool,
}

/// `level` is the direction of the paragraph that the line belongs to.
pub fn runs<'a>(line: &str, level: Level, fonts: &'a FontFiles, style: Style) -> Vec<Run<'a>> {
    let bidi = ParagraphBidiInfo::new(line, Some(level));
    let (levels, ranges) = bidi.visual_runs(0..line.len());
    let mut all = Vec::new();
    for range in ranges {
        let (is_right_to_left, first) = (levels[range.start].is_rtl(), all.len());
        for (text, script) in by_script(&line[range]) {
            for (part, face) in by_face(text, script, fonts, style) {
                let is_turned = is_right_to_left && face.is_none();
                let text = if is_turned { text[part].chars().rev().map(mirrored).collect() } else { text[part].into() };
                all.push(Run { text, face, script, is_right_to_left });
            }
        }
        if is_right_to_left {
            all[first..].reverse();
        }
    }
    all
}

/// Whether a character only steers the joining, direction or form of others.
pub fn is_invisible(c: char) -> bool {
    bidi_class(c) == BidiClass::BN
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        || matches!(c, '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}

/// Whether a character belongs to the one before it.
pub fn is_attached(c: char) -> bool {
    bidi_class(c) == BidiClass::NSM || is_invisible(c)
}

/// Digits, spaces and signs have the script of the letters before them, or else after them.
fn by_script(text: &str) -> Vec<(&str, Script)> {
    let (mut parts, mut start, mut current) = (Vec::new(), 0, Script::COMMON);
    for (at, c) in text.char_indices() {
        let script = harfrust::unicode::script(c.into());
        if [Script::COMMON, Script::INHERITED, current].contains(&script) {
            continue;
        }
        if current != Script::COMMON {
            parts.push((&text[start..at], current));
            start = at;
        }
        current = script;
    }
    parts.push((&text[start..], current));
    parts
}

/// Takes one face for all letters if possible, and otherwise changes it as rarely as possible.
fn by_face<'a>(
    text: &str,
    script: Script,
    fonts: &'a FontFiles,
    style: Style,
) -> Vec<(Range<usize>, Option<LoadedFace<'a>>)> {
    let visible = |text: &str| -> Vec<char> { text.chars().filter(|c| !is_invisible(*c)).collect() };
    let is_standard = |characters: &[char]| characters.iter().copied().all(is_western);
    let all = visible(text);
    if is_standard(&all) {
        return vec![(0..text.len(), None)];
    }
    // Many faces lack brackets, which is no reason to take one of another style.
    let letters: Vec<char> = all.into_iter().filter(|c| c.is_alphabetic() || !is_western(*c)).collect();
    let main = fonts.find(&letters, script, style);
    let mut parts: Vec<(Range<usize>, Option<LoadedFace>)> = Vec::new();
    let ends = text.char_indices().filter(|(at, c)| *at > 0 && !is_attached(*c)).map(|(at, _)| at);
    for end in ends.chain([text.len()]) {
        let (start, previous) = parts.last().map_or((0, None), |(part, face)| (part.end, *face));
        let characters = visible(&text[start..end]);
        let own = harfrust::unicode::script(characters.first().map_or(0, |c| u32::from(*c)));
        let other = || if is_standard(&characters) { None } else { fonts.find(&characters, own, style) };
        let face = main.or(previous).filter(|face| face.prints(&characters, own)).or_else(other);
        match parts.last_mut() {
            Some((part, last)) if *last == face => part.end = end,
            _ => parts.push((start..end, face)),
        }
    }
    parts
}

fn mirrored(c: char) -> char {
    const PAIRS: [char; 12] = ['(', ')', '[', ']', '{', '}', '<', '>', '«', '»', '‹', '›'];
    PAIRS.iter().position(|one| *one == c).map_or(c, |at| PAIRS[at ^ 1])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the texts of a line from left to right, each with the name of its face.
    fn printed(line: &str, level: Level) -> Vec<String> {
        let fonts = FontFiles::new(vec![concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fonts").into()]);
        let runs = runs(line, level, &fonts, Style { is_bold: false, han_forms: "CJKsc" });
        runs.iter().map(|run| format!("{}|{}", run.text, run.face.as_ref().map_or("", LoadedFace::name))).collect()
    }

    /// grokability/snipe-it#16067
    #[test]
    fn words_run_from_right_to_left_and_their_numbers_do_not() {
        let street = ["(|", "12|", ")|", "הרצל |NotoSansHebrew-Regular"];
        assert_eq!(printed("הרצל (12)", Level::rtl()), street);
    }

    /// Automattic/woocommerce-services#1625, shopware/shopware#9629
    #[test]
    fn each_script_of_a_line_gets_its_font() {
        let line = ["Test |", "서울 |NotoSansCJKsc-Regular", "Łódź |NotoSans-Regular", "🍵|"];
        assert_eq!(printed("Test 서울 Łódź 🍵", Level::ltr()), line);
    }
}
