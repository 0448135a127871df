//! The notice of `agora restore` for hosts that were taken for lost, and that start again.
//!
//! It counts only while a successor writes the archive, so a restore that has failed stops no shop. Nor
//! does it stop a node that has run all the time: that may have lost only its store, and still sell.

use crate::{error::Result, head::ArchiveHead, live::LiveShop, repository::Repository};

fn name(lineage: u128) -> String {
    format!("replaced/{lineage:032x}")
}

impl Repository {
    pub fn record_replacement(&self, lineage: u128, now_ms: i64) -> Result<()> {
        self.put_json(&name(lineage), &now_ms)
    }

    pub fn is_replaced(&self, shop: &dyn LiveShop, head: &ArchiveHead, started_ms: i64) -> Result<bool> {
        if !head.follows(shop.lineage()) || shop.now_ms() >= head.alive_until_ms {
            return Ok(false);
        }

        Ok(self.state::<i64>(&name(shop.lineage()))?.is_some_and(|replaced_ms| replaced_ms < started_ms))
    }
}
