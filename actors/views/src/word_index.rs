//! An inverted index in memory: from the terms of texts to the rows that contain them.
//!
//! It was [compared with Tantivy](../../../cluster-tests/bench/README.md#a-large-catalogue). Both are
//! fast enough, and this one is kept for these reasons:
//!
//! - *Freshness.* A change is visible as soon as it is applied, without a commit.
//! - *Simulation.* It has no threads of its own.
//! - *Cost.* Tantivy adds a fifth to the time of a release build.
//! - *Need.* Titles, tags and codes are short. They need word beginnings and pairs of Chinese
//!   characters, but neither phrases nor rankings by the frequency of terms.
//!
//! The texts are not kept. A changed row gets a new generation, which outdates its references, and
//! these are swept out from time to time.

use std::{
    collections::{BTreeMap, HashMap},
    io,
    ops::Bound,
};

use agora_storage::Result;
use serde::{Deserialize, Serialize};

use crate::{
    phrase::{PhraseSpan, SearchPhrase, SpanKind},
    savepoint::take,
    spelling::{is_one_error_apart, other_forms},
    text::{Script, compact, index_terms, shortened},
    value_file::{ValueWriter, take_all},
};

/// Maximum number of rows, by the bits of a [`TermReference`].
const ROWS_MAX: usize = 1 << 20;
/// Minimum number of outdated rows that are swept out together.
const SWEPT_ROWS_MIN: usize = 1_000;
/// Minimum length of a word that is found as the end of a compound, or with an error, in characters.
const LOOSE_WORD_CHARS_MIN: usize = 4;
/// Minimum length of the first part of a compound, in bytes.
const HEAD_BYTES_MIN: usize = 3;

// How much a term counts, by where a row has it.
pub const IN_TITLE: u8 = 7;
pub const IN_LABEL: u8 = 4;
pub const IN_DESCRIPTION: u8 = 1;
/// Added to the weight of a term that is a whole code.
const IS_CODE: u8 = 8;

// The factors of the weight, by how a term fits.
const WHOLE: u8 = 8;
const OTHER_FORM: u8 = 6;
const BEGINNING: u8 = 4;
const COMPOUND: u8 = 3;
const CORRECTED: u8 = 2;

/// A row that contains a term: 20 bits for the row, 8 for its generation, and 4 for the weight.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct TermReference(u32);

impl TermReference {
    fn new(row: u32, generation: u8, weight: u8) -> Self {
        Self((row << 12) | (u32::from(generation) << 4) | u32::from(weight))
    }

    /// Adds it to the references of a term, or to the last one if that is of the same row.
    fn add_to(self, references: &mut Vec<Self>) {
        match references.last_mut() {
            Some(last) if last.0 >> 4 == self.0 >> 4 => {
                last.0 = ((last.0 | self.0) & !u32::from(IS_CODE - 1)) | u32::from(last.weight().max(self.weight()));
            }
            _ => {
                // With doubling, a third of the index would be unused.
                if references.len() == references.capacity() {
                    references.reserve_exact(references.len() / 4 + 1);
                }
                references.push(self);
            }
        }
    }

    fn row(self) -> usize {
        (self.0 >> 12) as usize
    }

    fn is_current(self, generations: &[u8]) -> bool {
        generations.get(self.row()) == Some(&((self.0 >> 4) as u8))
    }

    fn weight(self) -> u8 {
        self.0 as u8 & !IS_CODE & 0xf
    }

    fn is_code(self) -> bool {
        self.0 as u8 & IS_CODE != 0
    }
}

type TermMap = BTreeMap<Box<str>, Vec<TermReference>>;

/// Terms of rows that were never cleared. They are not sorted, so adding one is several times faster
/// than in a [`WordIndex`].
#[derive(Default)]
pub struct TermBatch {
    terms: HashMap<Box<str>, Vec<TermReference>>,
    /// The highest row plus one.
    rows: usize,
}

impl TermBatch {
    pub fn add_text(&mut self, row: u32, text: &str, weight: u8) {
        if row as usize >= ROWS_MAX {
            return;
        }
        self.rows = self.rows.max(row as usize + 1);
        let new = TermReference::new(row, 0, weight);
        index_terms(text, |term| match self.terms.get_mut(term) {
            Some(references) => new.add_to(references),
            None => {
                self.terms.insert(term.into(), vec![new]);
            }
        });
    }
}

/// The terms of all rows.
#[derive(Debug, Default)]
pub struct WordIndex {
    /// Terms of letters alone. Only these are scanned for compounds and typing errors.
    words: TermMap,
    others: TermMap,
    generations: Vec<u8>,
    /// Number of rows that were cleared since the last sweep.
    outdated: usize,
}

/// A Korean syllable counts twice, because it is made of at least two letters.
fn is_found_loosely(word: &str) -> bool {
    let syllables = word.chars().filter(|letter| ('가'..='힣').contains(letter)).count();
    word.chars().count() + syllables >= LOOSE_WORD_CHARS_MIN
}

fn is_word(term: &str) -> bool {
    term.chars().all(|letter| Script::of(letter) == Some(Script::Letters))
}

impl WordIndex {
    pub(crate) fn save(&self, file: &mut ValueWriter) -> io::Result<()> {
        file.put_all(self.words.iter())?;
        file.put_all(self.others.iter())?;
        file.put(&self.generations)?;
        file.put(&self.outdated)
    }

    pub(crate) fn open(bytes: &mut &[u8]) -> Result<Self> {
        Ok(Self {
            words: take_all(bytes)?,
            others: take_all(bytes)?,
            generations: take(bytes)?,
            outdated: take(bytes)?,
        })
    }

    /// Adds a text to a row. All texts of a row are added one after the other.
    pub fn add_text(&mut self, row: u32, text: &str, weight: u8) {
        index_terms(text, |term| self.add_term(row, term, weight));
    }

    /// Adds a SKU code or a barcode. The row comes first in a search for exactly this code.
    pub fn add_code(&mut self, row: u32, code: &str) {
        self.add_text(row, code, IN_LABEL);
        self.add_term(row, shortened(&compact(code)), IN_LABEL | IS_CODE);
    }

    fn add_term(&mut self, row: u32, term: &str, weight: u8) {
        if self.generations.len() <= row as usize && (row as usize) < ROWS_MAX {
            self.generations.resize(row as usize + 1, 0);
        }
        let Some(generation) = self.generations.get(row as usize) else { return };
        let new = TermReference::new(row, *generation, weight);
        let terms = if is_word(term) { &mut self.words } else { &mut self.others };
        let Some(references) = terms.get_mut(term) else {
            terms.insert(term.into(), vec![new]);
            return;
        };
        new.add_to(references);
    }

    /// Adds the terms of a batch. A row may then have two references to a term, of which the better
    /// one counts.
    pub fn add_batch(&mut self, batch: TermBatch) {
        self.generations.resize(self.generations.len().max(batch.rows), 0);
        for (term, mut added) in batch.terms {
            let terms = if is_word(&term) { &mut self.words } else { &mut self.others };
            let references = terms.entry(term).or_default();
            added.reserve_exact(references.len());
            added.append(references);
            *references = added;
        }
    }

    /// Removes all texts of a row.
    pub fn clear(&mut self, row: u32) {
        let Some(generation) = self.generations.get_mut(row as usize) else { return };
        *generation = generation.wrapping_add(1);
        // A generation must be swept out before its number is used again.
        let is_half_way = generation.is_multiple_of(128);
        self.outdated += 1;
        if is_half_way || self.outdated > SWEPT_ROWS_MIN.max(self.generations.len() / 4) {
            self.outdated = 0;
            let generations = &self.generations;
            for terms in [&mut self.words, &mut self.others] {
                terms.retain(|_, references| {
                    references.retain(|reference| reference.is_current(generations));
                    !references.is_empty()
                });
            }
        }
    }

    /// Returns, for each of `rows` rows in turn, its points for each piece of the phrase: 0 if it does
    /// not have the piece.
    pub fn points(&self, phrase: &SearchPhrase, forgives: bool, rows: usize) -> Vec<u8> {
        let mut points = vec![0_u8; rows * phrase.piece_count];
        for span in &phrase.spans {
            self.find(span, forgives, &mut |row, found| {
                let first = row * phrase.piece_count;
                let covered = points.get_mut(first + span.pieces.start..first + span.pieces.end);
                covered.into_iter().flatten().for_each(|best| *best = found.max(*best));
            });
        }
        points
    }

    fn terms_like(&self, term: &str) -> &TermMap {
        if is_word(term) { &self.words } else { &self.others }
    }

    fn references(&self, term: &str) -> &[TermReference] {
        self.terms_like(term).get(term).map(Vec::as_slice).unwrap_or_default()
    }

    fn current(&self, references: &[TermReference], weight_min: u8, mut visit: impl FnMut(TermReference)) {
        for reference in references {
            if reference.weight() >= weight_min && reference.is_current(&self.generations) {
                visit(*reference);
            }
        }
    }

    /// Calls `found` with the rows that have a span, and their points.
    fn find(&self, span: &PhraseSpan, forgives: bool, found: &mut dyn FnMut(usize, u8)) {
        let term = span.term.as_str();
        let (weight_min, whole, beginning) = match span.kind {
            SpanKind::Code => {
                return self.current(self.references(term), IN_LABEL, |reference| {
                    if reference.is_code() {
                        found(reference.row(), u8::MAX);
                    }
                });
            }
            SpanKind::LooseCharacter if !forgives => return,
            SpanKind::LooseCharacter => (IN_LABEL, CORRECTED, CORRECTED),
            SpanKind::Fragment => (IN_LABEL, WHOLE, 0),
            // Pieces that a row has together count more than scattered ones.
            SpanKind::Word | SpanKind::Joined | SpanKind::Characters => {
                (IN_DESCRIPTION, WHOLE + u8::from(span.pieces.len() > 1), BEGINNING)
            }
        };
        let mut count = |references: &[TermReference], weight_min: u8, factor: u8| {
            self.current(references, weight_min, |reference| found(reference.row(), reference.weight() * factor));
        };
        count(self.references(term), weight_min, whole);
        if beginning > 0 {
            let longer = self.terms_like(term).range::<str, _>((Bound::Excluded(term), Bound::Unbounded));
            for (_, references) in longer.take_while(|(known, _)| known.starts_with(term)) {
                count(references, weight_min, beginning);
            }
        }
        if !matches!(span.kind, SpanKind::Word | SpanKind::Joined) || !is_word(term) {
            return;
        }
        let mut forms = other_forms(term);
        forms.iter().for_each(|form| count(self.references(form), IN_DESCRIPTION, OTHER_FORM));
        if span.kind == SpanKind::Joined || !is_found_loosely(term) {
            return;
        }
        forms.retain(|form| is_found_loosely(form));
        forms.push(term.to_owned());
        for (word, references) in &self.words {
            if forms.iter().any(|form| word.len() >= form.len() + HEAD_BYTES_MIN && word.ends_with(form.as_str())) {
                count(references, IN_LABEL, COMPOUND);
            } else if forgives && is_one_error_apart(term, word) {
                count(references, IN_DESCRIPTION, CORRECTED);
            }
        }
        self.find_halves(term, found);
    }

    /// Finds the rows that have a word as two: "Air Max" for "airmax".
    fn find_halves(&self, word: &str, found: &mut dyn FnMut(usize, u8)) {
        // Single letters are sizes.
        for (head, tail) in word.char_indices().skip(2).filter_map(|(at, _)| word.split_at_checked(at)) {
            let (heads, tails) = (self.references(head), self.references(tail));
            if heads.is_empty() || tails.is_empty() || tail.chars().count() < 2 {
                continue;
            }
            let mut weights = BTreeMap::new();
            self.current(heads, IN_LABEL, |head| {
                weights.insert(head.row(), head.weight());
            });
            self.current(tails, IN_LABEL, |tail| {
                if let Some(weight) = weights.get(&tail.row()) {
                    found(tail.row(), tail.weight().min(*weight) * COMPOUND);
                }
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_only_its_last_text_however_often_it_has_changed() {
        let mut index = WordIndex::default();
        let has = |index: &WordIndex, text: &str| index.points(&SearchPhrase::parse(text).unwrap(), false, 2);
        index.add_text(0, "first", IN_TITLE);
        index.add_text(1, "first", IN_TITLE);
        for _ in 0..600 {
            index.clear(0);
            index.add_text(0, "later", IN_DESCRIPTION);
            index.add_text(0, "later", IN_LABEL);
            assert_eq!(has(&index, "first"), [0, IN_TITLE * WHOLE]);
            assert_eq!(has(&index, "later"), [IN_LABEL * WHOLE, 0]);
        }
        assert!(index.references("later").len() <= 128);
    }

    /// saleor/saleor#17393, PrestaShop/PrestaShop#1101
    #[test]
    fn korean_and_polish_words_are_found_as_buyers_type_them() {
        let mut index = WordIndex::default();
        index.add_text(0, "아토더마 수분크림 120ml", IN_TITLE);
        index.add_text(1, "Szydełko", IN_TITLE);

        for (text, expected) in [
            ("아토더마 ", [IN_TITLE * WHOLE, 0]),
            ("크림", [IN_TITLE * COMPOUND, 0]),
            ("림", [0, 0]),
            ("szydel", [0, IN_TITLE * BEGINNING]),
        ] {
            assert_eq!(index.points(&SearchPhrase::parse(text).unwrap(), false, 2), expected, "{text}");
        }
    }

    #[test]
    fn a_batch_is_found_like_single_texts_until_its_row_changes() {
        let (mut single, mut batched, mut batch) = (WordIndex::default(), WordIndex::default(), TermBatch::default());
        let rows = [("Green tea", "tea from 龙井 hills"), ("Teapot 400X", "for green tea"), ("", "hills")];
        for (row, (title, description)) in (0..).zip(rows) {
            single.add_text(row, title, IN_TITLE);
            single.add_text(row, description, IN_DESCRIPTION);
            batched.add_text(row, title, IN_TITLE);
            batch.add_text(row, description, IN_DESCRIPTION);
        }
        batched.add_batch(batch);
        let has = |index: &WordIndex, text: &str| index.points(&SearchPhrase::parse(text).unwrap(), true, 3);
        for text in ["tea", "green tea", "greentea", "龙井", "hill", "hillz", "400x"] {
            assert_eq!(has(&batched, text), has(&single, text), "{text}");
        }
        batched.clear(0);
        assert_eq!(has(&batched, "hills"), [0, 0, IN_DESCRIPTION * WHOLE]);
    }
}
