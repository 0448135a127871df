//! How texts are compared in a search, and the terms by which they are found in an index.

use std::ops::Range;

use agora_domain::simplified::simplified;
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

/// Maximum length of a term, in characters. The rest of a longer word is ignored.
const TERM_CHARS_MAX: usize = 40;

/// Returns a text in the form in which texts are compared and sorted: in lower case, without accents
/// and invisible characters, in the usual width, in simplified Chinese and in hiragana.
pub fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.trim().to_ascii_lowercase();
    }
    let (mut plain, mut rest) = (String::with_capacity(text.len()), text);
    // Decomposition is slow, and neither changes ASCII nor moves anything across it.
    while let Some(first) = rest.bytes().next() {
        let end = rest.bytes().position(|byte| byte.is_ascii() != first.is_ascii());
        let (run, after) = end.and_then(|end| rest.split_at_checked(end)).unwrap_or((rest, ""));
        if first.is_ascii() {
            plain.push_str(run);
        } else {
            push_decomposed(&mut plain, run);
        }
        rest = after;
    }
    plain.make_ascii_lowercase();
    // Korean syllables and voiced kana are single characters again.
    ComposingNormalizerBorrowed::new_nfc().normalize(plain.trim()).into_owned()
}

fn push_decomposed(plain: &mut String, text: &str) {
    // Decomposition would join "tm" to a word, and make a space of the accent.
    let letters = text.chars().filter(|letter| *letter != '™').map(|letter| if letter == '´' { '\'' } else { letter });
    for letter in DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(letters).flat_map(char::to_lowercase) {
        match replacement(letter) {
            Some(other) => plain.push_str(other),
            None => plain.push(in_one_script(letter)),
        }
    }
}

/// Returns a text [`folded`], but with two letters for each German or Danish vowel, as in "Juergen".
pub fn spelled_out(text: &str) -> String {
    if text.is_ascii() {
        return folded(text);
    }
    let text: String = ComposingNormalizerBorrowed::new_nfc().normalize_iter(text.to_lowercase().chars()).collect();
    folded(&text.replace('ä', "ae").replace(['ö', 'ø'], "oe").replace('ü', "ue").replace('å', "aa"))
}

/// Returns both ways in which people and WordPress write a text without accents. They may be equal.
pub fn plain_spellings(text: &str) -> [String; 2] {
    [folded(text), spelled_out(text)]
}

/// Returns what people type for a character that has no decomposition.
fn replacement(letter: char) -> Option<&'static str> {
    Some(match letter {
        // Accents, and the optional vowels of Hebrew and Arabic.
        '\u{300}'..='\u{36f}' | '\u{591}'..='\u{5bd}' | '\u{5c1}' | '\u{5c2}' | '\u{640}' | '\u{64b}'..='\u{65f}'
        // Invisible characters.
        | '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}'
        | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' | '\u{e0100}'..='\u{e01ef}' => "",
        '‘' | '’' | 'ʼ' => "'",
        '\u{2010}'..='\u{2015}' | '\u{2212}' => "-",
        'ß' => "ss",
        'æ' => "ae",
        'œ' => "oe",
        'þ' => "th",
        'đ' | 'ð' => "d",
        'ħ' => "h",
        'ı' => "i",
        'ł' => "l",
        'ø' => "o",
        'ς' => "σ",
        _ => return None,
    })
}

fn in_one_script(letter: char) -> char {
    match letter {
        // Katakana are the hiragana, moved by a fixed distance.
        '\u{30a1}'..='\u{30f6}' => char::from_u32(u32::from(letter) - 0x60).unwrap_or(letter),
        _ => simplified(letter),
    }
}

fn letters_and_digits(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|letter| letter.is_alphanumeric())
}

/// Returns a code or a number [`folded`] and without separators.
pub(crate) fn compact(text: &str) -> String {
    letters_and_digits(&folded(text)).collect()
}

/// Whether a code, or its rest after a separator, begins with a text if separators are ignored.
pub(crate) fn has_code_part(code: &str, text: &str) -> bool {
    let begins = |rest: &str| {
        let mut rest = letters_and_digits(rest);
        letters_and_digits(text).all(|letter| rest.next() == Some(letter))
    };
    let mut rests = code.match_indices(|letter: char| !letter.is_alphanumeric()).filter_map(|(at, _)| code.get(at..));
    letters_and_digits(text).next().is_some() && (begins(code) || rests.any(begins))
}

/// Returns the part of a word that is indexed.
pub(crate) fn shortened(term: &str) -> &str {
    term.char_indices().nth(TERM_CHARS_MAX).and_then(|(end, _)| term.get(..end)).unwrap_or(term)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Script {
    Letters,
    Digits,
    /// Chinese characters, each of which has a meaning.
    Han,
    /// Other scripts without spaces between words: kana, Thai, Lao, Burmese and Khmer.
    Syllables,
}

impl Script {
    /// Returns `None` for a separator.
    pub fn of(letter: char) -> Option<Self> {
        match letter {
            '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{323af}' | '々' => Some(Self::Han),
            '・' => None,
            '\u{3041}'..='\u{30ff}' | '\u{e01}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' => {
                Some(Self::Syllables)
            }
            _ if letter.is_numeric() => Some(Self::Digits),
            _ => letter.is_alphabetic().then_some(Self::Letters),
        }
    }

    pub fn has_spaces(self) -> bool {
        matches!(self, Self::Letters | Self::Digits)
    }
}

/// The distance of a piece from the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gap {
    Touching,
    Separator,
    Space,
}

/// A run of letters, a number, or one character of a script without spaces.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TextPiece<'a> {
    pub text: &'a str,
    pub script: Script,
    pub gap: Gap,
}

impl TextPiece<'_> {
    /// Whether both are adjacent characters of a text without spaces.
    pub fn pairs_with(&self, next: &Self) -> bool {
        !self.script.has_spaces() && !next.script.has_spaces() && next.gap == Gap::Touching
    }
}

/// Whether the character at a position is the decimal mark of a number. Those of `1.2.3` and `36,38,40` are not.
fn is_decimal_mark(text: &str, at: usize) -> bool {
    let is_digit = |letter: char| letter.is_ascii_digit();
    let Some((before, rest)) = text.split_at_checked(at) else { return false };
    let Some(after) = rest.strip_prefix(['.', ',']) else { return false };
    if !before.ends_with(is_digit) || !after.starts_with(is_digit) {
        return false;
    }

    // In `1.5,2.5` the comma separates two numbers.
    let rivals: &[char] = if rest.starts_with('.') { &['.'] } else { &['.', ','] };
    let earlier = before.trim_end_matches(is_digit).strip_suffix(rivals);
    let later = after.trim_start_matches(is_digit).strip_prefix(rivals);
    !earlier.is_some_and(|text| text.ends_with(is_digit)) && !later.is_some_and(|text| text.starts_with(is_digit))
}

/// Splits a [`folded`] text.
pub(crate) fn pieces(text: &str) -> Vec<TextPiece<'_>> {
    let mut pieces: Vec<TextPiece<'_>> = Vec::new();
    let (mut start, mut gap) = (0, Gap::Space);
    for (at, letter) in text.char_indices() {
        let Some(script) = Script::of(letter) else {
            if is_decimal_mark(text, at) {
                continue;
            }

            // 1.2.3 is not 123.
            let ends_number =
                matches!(letter, '.' | ',') && pieces.last().is_some_and(|last| last.script == Script::Digits);
            gap = gap.max(if ends_number || letter.is_whitespace() { Gap::Space } else { Gap::Separator });
            continue;
        };
        let end = at + letter.len_utf8();
        match pieces.last_mut() {
            Some(last) if gap == Gap::Touching && last.script == script && script.has_spaces() => {
                last.text = text.get(start..end).unwrap_or_default();
            }
            _ => {
                start = at;
                pieces.push(TextPiece { text: text.get(at..end).unwrap_or_default(), script, gap });
            }
        }
        gap = Gap::Touching;
    }
    pieces
}

/// Returns the ranges of letters and digits with no wider gap in them than `widest`. Each other
/// character is a range of its own.
pub(crate) fn groups(pieces: &[TextPiece<'_>], widest: Gap) -> Vec<Range<usize>> {
    let groups = pieces.chunk_by(|one, next| one.script.has_spaces() && next.script.has_spaces() && next.gap <= widest);
    let mut end = 0;
    let ranges = groups.map(|group| {
        end += group.len();
        end - group.len()..end
    });
    ranges.collect()
}

/// Returns some pieces as one term, in which every decimal mark is a point.
pub(crate) fn joined(pieces: &[TextPiece<'_>], range: Range<usize>) -> String {
    let term: String = pieces.get(range).unwrap_or_default().iter().map(|piece| piece.text).collect();
    if term.contains(',') { term.replace(',', ".") } else { term }
}

/// Calls `add` with each term under which a text is found. `HP-400X` has `hp`, `400`, `x`, `400x` and
/// `hp400x`. A text without spaces has all pairs of adjacent characters and its last character, so
/// that each character begins a term.
pub(crate) fn index_terms(text: &str, mut add: impl FnMut(&str)) {
    let text = folded(text);
    let pieces = pieces(&text);
    for (at, piece) in pieces.iter().enumerate() {
        if pieces.get(at + 1).is_some_and(|next| piece.pairs_with(next)) {
            add(&joined(&pieces, at..at + 2));
        } else if piece.script == Script::Digits {
            add(shortened(&joined(&pieces, at..at + 1)));
        } else {
            add(shortened(piece.text));
        }
    }
    for widest in [Gap::Touching, Gap::Separator] {
        for group in groups(&pieces, widest).into_iter().filter(|group| group.len() > 1) {
            add(shortened(&joined(&pieces, group)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_width_accents_and_script_do_not_matter() {
        for (text, expected) in [
            (" Green Tea ", "green tea"),
            ("ＡＢ－１２", "ab-12"),
            ("烏龍　茶", "乌龙 茶"),
            ("ÄRMEL Weiß", "armel weiss"),
            ("Cre\u{300}\u{200b}me™", "creme"),
            ("İncir Łyżka đậu", "incir lyzka dau"),
            ("Καφές Ёлка", "καφεσ елка"),
            ("ﾏｸﾞ マグ 녹차", "まぐ まぐ 녹차"),
            ("\u{3000}TEA 龍井 É\u{301}B´S\u{a0}", "tea 龙井 eb's"),
            ("", ""),
        ] {
            assert_eq!(folded(text), expected);
        }
    }

    #[test]
    fn texts_are_found_by_words_joined_models_and_pairs_of_characters() {
        let terms = |text| {
            let mut terms = Vec::new();
            index_terms(text, |term| terms.push(term.to_owned()));
            terms
        };
        assert_eq!(terms("西湖龙井 1.5"), ["西湖", "湖龙", "龙井", "井", "1.5"]);
        assert_eq!(terms("0,75l 1.5,2.5"), ["0.75", "l", "1.5", "2.5", "0.75l", "0.75l"]);
        assert_eq!(terms("1.2.3 36,38,40 7."), ["1", "2", "3", "36", "38", "40", "7"]);
        assert_eq!(terms("HP-400X（新茶）"), ["hp", "400", "x", "新茶", "茶", "400x", "hp400x"]);
        assert_eq!(terms("T恤"), ["t", "恤"]);
        assert_eq!(terms("— !"), [""; 0]);
    }
}
