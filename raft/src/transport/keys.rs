//! The keys that admit peers. There are two while one replaces the other.

use std::time::Duration;

use tokio::sync::watch;

use super::hello::PeerKey;

/// Time for which a connection outlives its key. Meanwhile it carries the change to the peer, which
/// then connects with the right key at once.
const GRACE: Duration = Duration::from_secs(1);

/// Clones share the same keys.
#[derive(Clone, Default)]
pub(crate) struct PeerKeys(watch::Sender<Vec<PeerKey>>);

impl PeerKeys {
    pub(crate) fn set(&self, secrets: impl Iterator<Item = [u8; 32]>) {
        self.0.send_replace(secrets.map(|secret| PeerKey::new(&secret)).collect());
    }

    /// Returns the keys in the order in which a dialler tries them.
    pub(crate) fn all(&self) -> Vec<PeerKey> {
        self.0.borrow().clone()
    }

    /// Waits until the connections that were made with a key must close.
    pub(crate) async fn removal_of(self, key: PeerKey) {
        // `self` is a sender, so the channel stays open.
        let _ = self.0.subscribe().wait_for(|keys| !keys.contains(&key)).await;
        tokio::time::sleep(GRACE).await;
    }
}
