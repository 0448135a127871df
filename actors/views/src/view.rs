//! The trait of all views.

use agora_actors::{FeedItem, ReadView, StoredEntity};
use agora_storage::Result;

/// Data that is derived from the change feed. The default value is that of an empty shop.
pub trait FeedView: Default + Send + Sync + 'static {
    /// Adds an entity as it is in the rows. Called once for each entity, in the order of
    /// [`ReadView::visit_entities`], before the first event.
    fn load(&mut self, entity: StoredEntity);

    /// Returns the view with the entities of [`ReadView::visit_catalogue`], as if each had been loaded.
    ///
    /// # Errors
    /// Storage errors.
    fn of_catalogue(rows: &ReadView) -> Result<Self> {
        let mut view = Self::default();
        rows.visit_catalogue(&mut |entity| view.load(entity))?;
        Ok(view)
    }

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
