//! Wakes the requests that wait for a change of one document on this node.
//!
//! Unlike a watch of the applied index, a request is not woken by the entries of other documents,
//! so its cost does not grow with the load. Callers limit how many requests wait.

use std::collections::BTreeMap;

use agora_domain::{Change, Uid};
use parking_lot::Mutex;
use tokio::sync::watch;

#[derive(Default)]
pub(crate) struct DocumentWatches {
    /// Each sender with the number of its [`DocumentWatch`]es.
    watched: Mutex<BTreeMap<Uid, (watch::Sender<()>, usize)>>,
}

/// Must be created before the document is read, so that no change is missed.
pub struct DocumentWatch<'a> {
    watches: &'a DocumentWatches,
    id: Uid,
    changes: watch::Receiver<()>,
}

impl DocumentWatches {
    pub(crate) fn watch(&self, id: Uid) -> DocumentWatch<'_> {
        let mut watched = self.watched.lock();
        let (sender, count) = watched.entry(id).or_default();
        *count += 1;
        DocumentWatch { watches: self, id, changes: sender.subscribe() }
    }

    pub(crate) fn watch_kind(&self, kind: u16) -> DocumentWatch<'_> {
        self.watch(id_of_kind(kind))
    }

    /// Must be called after the changes are visible in the rows.
    pub(crate) fn applied(&self, changes: &[Change]) {
        let watched = self.watched.lock();
        for change in changes {
            let Change::Document(id, event) = change else { continue };
            for (sender, _) in [*id, id_of_kind(event.kind())].iter().filter_map(|id| watched.get(id)) {
                sender.send_replace(());
            }
        }
    }

    /// Wakes all requests, because a snapshot has replaced the rows.
    pub(crate) fn replaced(&self) {
        self.watched.lock().values().for_each(|(sender, _)| sender.send_replace(()));
    }
}

/// Returns an id that no document has.
fn id_of_kind(kind: u16) -> Uid {
    Uid(u128::MAX - u128::from(kind))
}

impl DocumentWatch<'_> {
    /// Waits until the document may have changed since the last call.
    pub async fn changed(&mut self) {
        // The sender exists as long as this watch does.
        let _ = self.changes.changed().await;
    }
}

impl Drop for DocumentWatch<'_> {
    fn drop(&mut self) {
        let mut watched = self.watches.watched.lock();
        match watched.get_mut(&self.id) {
            Some((_, count)) if *count > 1 => *count -= 1,
            _ => drop(watched.remove(&self.id)),
        }
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::DocumentEvent;

    use super::*;

    #[test]
    fn a_change_wakes_only_the_watches_of_its_document_and_none_is_left_behind() {
        let watches = DocumentWatches::default();
        let [first, second, other] = [1, 1, 2].map(|id| watches.watch(Uid(id)));
        let kinds = [1, 2].map(|kind| watches.watch_kind(kind));
        drop(first);
        let event = DocumentEvent::Removed { kind: 1, version: 2, event_type: String::new() };
        watches.applied(&[Change::Document(Uid(1), Box::new(event))]);
        assert!(second.changes.has_changed().unwrap() && !other.changes.has_changed().unwrap());
        assert_eq!(kinds.map(|kind| kind.changes.has_changed().unwrap()), [true, false]);
        watches.replaced();
        assert!(other.changes.has_changed().unwrap());
        drop((second, other));
        assert!(watches.watched.lock().is_empty());
    }
}
