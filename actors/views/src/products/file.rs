//! The copy of the table of products in a file, which spares a start from parsing and indexing all of them.
//!
//! Invariant: the file differs from the table only in the stock and in [`SavedProducts::changed`]. So
//! orders and single edits do not make a node write it again.

use std::{
    collections::BTreeSet,
    fs, io,
    path::Path,
    time::{Duration, Instant},
};

use agora_domain::Uid;
use agora_storage::{Error, Result};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::{ProductTable, properties::hashes};
use crate::{
    savepoint::take,
    skus::SkuTable,
    translations::TranslatedNames,
    value_file::{ValueWriter, read_checked, take_all},
    word_index::WordIndex,
};

const NAME: &str = "products";
/// Maximum number of documents that a start reads from the rows. With more, the file is written again.
pub(super) const CHANGED_MAX: usize = 1_000;
/// Maximum number of deleted products in a file that a start uses.
pub(super) const DELETED_MAX: usize = 10_000;
/// Time without a change after which an outdated file is written again.
pub(super) const CALM: Duration = Duration::from_secs(5);
/// Maximum time for which an outdated file waits for [`CALM`].
pub(super) const POSTPONED_MAX: Duration = Duration::from_secs(300);
/// A property whose hashes are stored, because another compiler may hash differently.
const SAMPLE_PROPERTY: &str = "size:l";

/// The file as a savepoint names it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SavedProducts {
    checksum: u32,
    /// Kind and id of the products, categories and translations that were written or deleted afterwards.
    pub changed: BTreeSet<(u16, Uid)>,
}

/// The changes for whose end an outdated file waits.
#[derive(Debug)]
pub(super) struct ChangeBurst {
    first: Instant,
    last: Instant,
}

impl ProductTable {
    pub(crate) fn note_change(&mut self, kind: u16, id: Uid, now: Instant) {
        match self.saved.get_mut() {
            Some(saved) if saved.changed.len() < CHANGED_MAX => {
                saved.changed.insert((kind, id));
            }
            outdated => {
                *outdated = None;
                self.burst.get_mut().get_or_insert(ChangeBurst { first: now, last: now }).last = now;
            }
        }
    }

    /// Returns true once when many changes have ended, as those of an import.
    pub(crate) fn take_save_request(&self, now: Instant) -> bool {
        self.burst.lock().take_if(|burst| now >= (burst.last + CALM).min(burst.first + POSTPONED_MAX)).is_some()
    }

    /// Writes the file, unless the last one still serves or the changes continue.
    pub(crate) fn save(&self, dir: &Path) {
        let mut saved = self.saved.lock();
        if saved.is_some() || self.burst.lock().is_some() {
            return;
        }

        let path = dir.join(NAME);
        match self.write_file(&path) {
            Ok(checksum) => *saved = Some(SavedProducts { checksum, changed: BTreeSet::new() }),
            Err(error) => {
                tracing::debug!(%error, "cannot write the file of the products; a start will read the rows");
                let _ = fs::remove_file(path);
            }
        }
    }

    fn write_file(&self, path: &Path) -> io::Result<u32> {
        let mut file = ValueWriter::create(path)?;
        file.put(&hashes(SAMPLE_PROPERTY))?;

        file.put_all(self.products.iter())?;
        file.put_all(self.rows.iter())?;
        file.put_all(self.rows_by_sku.iter())?;
        file.put_all(self.plain_slugs.iter())?;
        file.put_all(self.external_ids.iter())?;
        file.put_all(self.parents.iter())?;
        self.index.save(&mut file)?;
        file.put_all(self.category_rows.iter())?;
        self.category_index.save(&mut file)?;
        file.put_all(self.hidden_categories.iter())?;
        self.translations.save(&mut file)?;
        file.flush()
    }

    /// Returns the table as it was saved, with the present stock.
    pub(crate) fn open(dir: &Path, saved: &SavedProducts, skus: &SkuTable) -> Result<Self> {
        let file = read_checked(&dir.join(NAME), saved.checksum)?;
        let bytes = &mut file.as_slice();
        if hashes(SAMPLE_PROPERTY) != take::<(u64, u64)>(bytes)? {
            return Err(Error::Foreign("a program with other hashes has written it".to_owned()));
        }

        let mut table = Self {
            products: take_all(bytes)?,
            rows: take_all(bytes)?,
            rows_by_sku: take_all(bytes)?,
            plain_slugs: take_all(bytes)?,
            external_ids: take_all(bytes)?,
            parents: take_all(bytes)?,
            index: WordIndex::open(bytes)?,
            category_rows: take_all(bytes)?,
            category_index: WordIndex::open(bytes)?,
            hidden_categories: take_all(bytes)?,
            translations: TranslatedNames::open(bytes)?,
            saved: Mutex::new(Some(saved.clone())),
            ..Self::default()
        };

        // Only a table that is built from the rows frees the places of deleted products.
        let deleted = table.products.len().saturating_sub(table.rows.len());
        if deleted > DELETED_MAX {
            return Err(Error::Foreign(format!("it has {deleted} deleted products")));
        }

        for (sku, units) in skus.select(|id, sku| Some((id, sku.available_units()))) {
            table.change_stock(sku, 0, units);
        }
        Ok(table)
    }
}
