//! The trait of all views.

use std::path::Path;

use agora_actors::{FeedItem, ReadView, StoredEntity};
use agora_storage::Result;

use crate::paged::SharedPages;

/// Data that is derived from the change feed. The default value is that of an empty shop.
pub trait FeedView: Default + Send + Sync + 'static {
    /// Adds an entity as it is in the rows. Called once for each entity, in the order of
    /// [`ReadView::visit_entities`], before the first event.
    fn load(&mut self, entity: StoredEntity);

    /// Loads the entities of [`ReadView::visit_catalogue`].
    ///
    /// # Errors
    /// Storage errors.
    fn load_catalogue(&mut self, rows: &ReadView) -> Result<()> {
        rows.visit_catalogue(&mut |entity| self.load(entity))
    }

    /// Returns the tables that a savepoint contains, always in the same order.
    fn paged_tables(&self) -> Vec<SharedPages>;

    /// Writes files that speed up [`Self::load_unsaved`]. Called before each savepoint.
    fn save_copies(&self, _dir: &Path) {}

    /// Returns true once if the next savepoint should not wait for its interval.
    fn take_save_request(&self) -> bool {
        false
    }

    /// Returns the values that a savepoint contains beside the tables.
    fn summary(&self) -> Vec<u8>;

    /// Takes the values of [`Self::summary`].
    ///
    /// # Errors
    /// They cannot be decoded.
    fn load_summary(&mut self, summary: &[u8]) -> Result<()>;

    /// Replaces the parts that no savepoint contains. The other parts are at the index of the rows.
    ///
    /// # Errors
    /// Storage errors.
    fn load_unsaved(&mut self, dir: &Path, rows: &ReadView) -> Result<()>;

    /// Applies the next event of the feed. `rows` are at the index of the event or later, so only
    /// data that never changes may be read from them.
    ///
    /// # Errors
    /// Storage errors. The view is then dropped and built again.
    fn fold(&mut self, event: &FeedItem, rows: &ReadView) -> Result<()>;

    /// Whether the view is in memory although nobody uses it.
    fn is_kept(_rows: &ReadView) -> bool {
        false
    }
}
