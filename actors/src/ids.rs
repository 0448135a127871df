//! Ids of new entities and of claims. The id of a claim is the hash of the claimed name, so that
//! each name belongs to exactly one entity.

use std::sync::atomic::{AtomicU64, Ordering};

use agora_domain::{ClaimId, Uid};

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

/// Returns the id of a name in a realm: the hash of `realm:name`.
pub fn claim_id(realm: &str, name: &str) -> ClaimId {
    ClaimId(Uid::hash_of(format!("{realm}:{name}").as_bytes()))
}
