//! Rows that store each batch under a higher index than its own.
//!
//! A restored cluster begins far above the old indexes, and a store accepts only consecutive ones.
//! Replaying through this reaches that beginning without a second copy of all rows.

use std::sync::Arc;

use agora_storage::{Batch, Keyspace, Result, RowStats, RowView, Rows};

pub struct RenumberedRows {
    pub rows: Arc<dyn Rows>,
    pub offset: u64,
}

impl Rows for RenumberedRows {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.rows.get(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        self.rows.view()
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let index = batch.applied() + self.offset;
        self.rows.commit(batch.renumbered(index))
    }

    fn applied(&self) -> u64 {
        self.rows.applied().saturating_sub(self.offset)
    }

    fn sync(&self) -> Result<u64> {
        Ok(self.rows.sync()?.saturating_sub(self.offset))
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        self.rows.ingest(rows)
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        self.rows.ingest_finish(applied + self.offset)
    }

    fn stats(&self) -> RowStats {
        self.rows.stats()
    }
}
