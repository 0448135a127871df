//! The translated names of products and categories, by which the search finds them too.

use std::{collections::BTreeMap, io};

use agora_domain::{Uid, catalogue::Translation, document::state::parse_body};
use agora_storage::Result;

use crate::{
    phrase::SearchPhrase,
    value_file::{ValueWriter, take_all},
    word_index::{IN_LABEL, IN_TITLE, WordIndex},
};

/// An index with a row for each translation, so that the original can change without it.
#[derive(Debug, Default)]
pub(crate) struct TranslatedNames {
    /// The row stays reserved when a translation is deleted.
    rows: BTreeMap<Uid, u32>,
    /// The product or category of each row.
    objects: Vec<Uid>,
    index: WordIndex,
}

impl TranslatedNames {
    pub(crate) fn save(&self, file: &mut ValueWriter) -> io::Result<()> {
        file.put_all(self.rows.iter())?;
        file.put_all(self.objects.iter())?;
        self.index.save(file)
    }

    pub(crate) fn open(bytes: &mut &[u8]) -> Result<Self> {
        Ok(Self { rows: take_all(bytes)?, objects: take_all(bytes)?, index: WordIndex::open(bytes)? })
    }

    pub(crate) fn write(&mut self, id: Uid, body: &str) {
        let Ok(translation) = parse_body::<Translation>(id, body) else { return };
        let Some(object) = translation.object() else { return };
        self.delete(id);
        let next = u32::try_from(self.objects.len()).unwrap_or(u32::MAX);
        let row = *self.rows.entry(id).or_insert(next);
        if row == next {
            self.objects.push(object);
        }
        let weight = if translation.category().is_some() { IN_LABEL } else { IN_TITLE };
        self.index.add_text(row, translation.name.as_deref().unwrap_or_default(), weight);
        for value in translation.options.iter().filter(|one| one.value.is_some()) {
            self.index.add_text(row, &value.text, IN_LABEL);
        }
    }

    pub(crate) fn delete(&mut self, id: Uid) {
        if let Some(row) = self.rows.get(&id) {
            self.index.clear(*row);
        }
    }

    /// Calls `found` with the object and the [`WordIndex::points`] of each translation that has any.
    pub(crate) fn find(&self, phrase: &SearchPhrase, forgives: bool, mut found: impl FnMut(Uid, &[u8])) {
        let points = self.index.points(phrase, forgives, self.objects.len());
        for (object, points) in self.objects.iter().zip(points.chunks_exact(phrase.piece_count)) {
            if points.iter().any(|one| *one > 0) {
                found(*object, points);
            }
        }
    }
}
