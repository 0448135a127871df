//! Gives several readers the same state of the rows.

use std::{ops::Bound, sync::Arc};

use agora_apply::archive::TieredView;
use agora_storage::{
    Keyspace, Result,
    rows::{Row, RowView},
};

use super::ReadView;

struct SharedRowView(Arc<ReadView>);

impl ReadView {
    /// Returns another view of the same rows.
    pub fn share(self: &Arc<Self>) -> Self {
        let view = TieredView::new(Box::new(SharedRowView(Arc::clone(self))), self.view.store.clone());
        Self { view, state: self.state.clone(), kept: Default::default(), returns: self.returns.clone(), ..**self }
    }
}

impl RowView for SharedRowView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.0.view.local().get(keyspace, key)
    }

    fn scan<'a>(
        &'a self,
        keyspace: Keyspace,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        reverse: bool,
    ) -> Box<dyn Iterator<Item = Result<Row>> + 'a> {
        self.0.view.local().scan(keyspace, from, to, reverse)
    }

    fn applied(&self) -> u64 {
        self.0.view.local().applied()
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        self.0.view.local().keyspaces()
    }
}
