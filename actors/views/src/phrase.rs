//! A search text for products, and how well a product matches it.
//!
//! The text is split into pieces. A *span* is a term that stands for one or more adjacent pieces, and
//! a product matches if its spans cover all pieces. So 男士衬衫 is covered by 男士 and 衬衫, although no
//! product has 士衬, and `hp 400x` by one word or by several.

use std::ops::Range;

use crate::{
    spelling::code_forms,
    text::{Gap, Script, TextPiece, compact, folded, groups, joined, pieces, shortened},
};

/// Maximum number of pieces of a search text. Further ones are ignored.
const PIECES_MAX: usize = 24;
/// Minimum length of a word by which alone a product is found in a partial match, in bytes.
const WORD_BYTES_MIN: usize = 3;
/// A word counts as much as this many characters of a text without spaces.
pub(crate) const WORD_SHARE: u32 = 2;

/// How closely the found products match. Each is only tried if the one before it finds nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Closeness {
    Exact,
    /// A word may have one typing error, and Chinese characters need not be adjacent.
    Corrected,
    /// The products have the most words, but not all.
    Partial,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SpanKind {
    /// Letters and digits that were typed together.
    Word,
    /// Two words that a product may write as one.
    Joined,
    /// The letters or the digits of a word that has both. It is too short to be found in descriptions.
    Fragment,
    /// Two characters of a text without spaces, or one that stands alone.
    Characters,
    /// A Chinese character without its neighbours.
    LooseCharacter,
    /// The whole text as a SKU code or a barcode.
    Code,
}

#[derive(Debug)]
pub(crate) struct PhraseSpan {
    pub pieces: Range<usize>,
    pub term: String,
    pub kind: SpanKind,
}

#[derive(Debug)]
pub(crate) struct SearchPhrase {
    pub piece_count: usize,
    pub spans: Vec<PhraseSpan>,
    /// The pieces of each word, and how much it counts in a partial match.
    words: Vec<(Range<usize>, u32)>,
}

impl SearchPhrase {
    /// Returns `None` for a text without letters and digits.
    pub fn parse(text: &str) -> Option<Self> {
        let text = folded(text);
        let mut pieces = pieces(&text);
        pieces.truncate(PIECES_MAX);
        let mut spans = spans(&pieces);
        for term in code_forms(shortened(&compact(&text))) {
            spans.push(PhraseSpan { pieces: 0..pieces.len(), term, kind: SpanKind::Code });
        }
        let words = groups(&pieces, Gap::Separator).into_iter().map(|word| {
            let share = if pieces.get(word.start).is_some_and(|first| first.script.has_spaces()) {
                if joined(&pieces, word.clone()).len() < WORD_BYTES_MIN { 0 } else { WORD_SHARE }
            } else {
                1
            };
            (word, share)
        });
        let words = words.collect();
        (!pieces.is_empty()).then_some(Self { piece_count: pieces.len(), spans, words })
    }

    /// Returns how much of the text a product has, given its points for each piece.
    pub fn share(&self, points: &[u8]) -> u32 {
        let is_covered = |word: &Range<usize>| points.get(word.clone()).is_some_and(|points| !points.contains(&0));
        self.words.iter().filter(|(word, _)| is_covered(word)).map(|(_, share)| share).sum()
    }
}

fn spans(pieces: &[TextPiece<'_>]) -> Vec<PhraseSpan> {
    let mut spans = Vec::new();
    let mut add = |range: Range<usize>, kind: SpanKind| {
        let term = shortened(&joined(pieces, range.clone())).to_owned();
        spans.push(PhraseSpan { pieces: range, term, kind });
    };
    let words = groups(pieces, Gap::Touching);
    let with_separators = groups(pieces, Gap::Separator).into_iter().filter(|group| !words.contains(group));
    with_separators.for_each(|group| add(group, SpanKind::Word));
    for word in words {
        if word.len() > 1 {
            word.clone().for_each(|at| add(at..at + 1, SpanKind::Fragment));
        }
        if pieces.get(word.start).is_some_and(|first| first.script.has_spaces()) {
            add(word, SpanKind::Word);
        }
    }
    let mut ends_pair = false;
    for (at, piece) in pieces.iter().enumerate() {
        let next = pieces.get(at + 1);
        let begins_pair = next.is_some_and(|next| piece.pairs_with(next));
        if begins_pair {
            add(at..at + 2, SpanKind::Characters);
        }
        match piece.script {
            Script::Letters if next.is_some_and(|next| next.script == Script::Letters) => {
                add(at..at + 2, SpanKind::Joined);
            }
            Script::Han | Script::Syllables if !begins_pair && !ends_pair => add(at..at + 1, SpanKind::Characters),
            Script::Han => add(at..at + 1, SpanKind::LooseCharacter),
            Script::Letters | Script::Digits | Script::Syllables => {}
        }
        ends_pair = begins_pair;
    }
    spans
}
