//! Follows the feed of this node, for consumers inside the process.

use tokio::sync::watch;

use crate::{
    read::{FeedItem, ReadView},
    shop::Shop,
};

/// A position in the feed. A consumer that must survive its node stores it as an
/// [`agora_domain::feed_cursor::FeedCursor`].
pub struct FeedReader {
    after: u64,
    more: bool,
    applied: watch::Receiver<u64>,
}

impl FeedReader {
    pub fn new(shop: &Shop, after: u64) -> Self {
        Self { after, more: false, applied: shop.feed_wake() }
    }

    /// Returns the log index of the last entry that was read.
    pub fn after(&self) -> u64 {
        self.after
    }

    /// Whether the last page was full, so that more events may be waiting.
    pub fn has_more(&self) -> bool {
        self.more
    }

    /// Waits for the next events, and returns them with the rows in which they were found. Entries are
    /// whole, so there may be more than `limit`. Dropping the future loses nothing.
    ///
    /// # Errors
    /// The rows cannot be read, or the node has stopped.
    pub async fn next(&mut self, shop: &Shop, limit: usize) -> Result<(ReadView, Vec<FeedItem>), String> {
        // A consumer that is far behind would otherwise never let other tasks of its thread run.
        tokio::task::yield_now().await;
        loop {
            self.applied.mark_unchanged();
            let view = shop.read_local().map_err(|error| error.to_string())?;
            self.more = false;
            if view.index() > self.after {
                let page = view.feed_page(self.after, limit).map_err(|error| error.to_string())?;
                self.more = page.more;
                if let Some(last) = page.items.last() {
                    self.after = last.index;
                    return Ok((view, page.items));
                }
                self.after = view.index();
            }
            drop(view);
            self.applied.changed().await.map_err(|_| "the node has stopped")?;
        }
    }
}
