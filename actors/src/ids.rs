//! Ids of new entities and of claims.

use std::sync::atomic::{AtomicU64, Ordering};

use agora_domain::Uid;
pub use agora_domain::claim::claim_id;

/// Creates unique ids from log time, reign and a sequence number.
#[derive(Debug, Default)]
pub struct IdMaker {
    sequence: AtomicU64,
}

impl IdMaker {
    /// Returns a new id. The sequence continues across the reigns of a process, which is harmless.
    pub fn next(&self, log_time_ms: i64, reign: u64) -> Uid {
        Uid::new(log_time_ms, reign, self.sequence.fetch_add(1, Ordering::Relaxed) & 0xff_ffff_ffff)
    }
}
