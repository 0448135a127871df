//! Limits on the work of one kind that a node does at the same time.

use std::{collections::BTreeMap, panic::Location, sync::Arc};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{config::ApiConfig, parts::Part, state::ApiState};

/// Dropping it frees the slot.
pub type SlotPermit = OwnedSemaphorePermit;

/// A number of slots, declared as a constant. Each shop of a process has its own.
#[derive(Clone, Copy)]
pub struct WorkSlots {
    /// Distinguishes these slots from all others.
    declared_at: &'static Location<'static>,
    count: usize,
}

struct SlotSemaphores(Mutex<BTreeMap<&'static Location<'static>, Arc<Semaphore>>>);

impl Part for SlotSemaphores {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

impl WorkSlots {
    #[track_caller]
    pub const fn new(count: usize) -> Self {
        Self { declared_at: Location::caller(), count }
    }

    /// Waits for a free slot, in the order of arrival.
    pub fn take(self, api: &ApiState) -> BoxFuture<'static, SlotPermit> {
        let semaphore = self.semaphore(api);
        Box::pin(async { semaphore.acquire_owned().await.expect("the semaphore is never closed") })
    }

    pub fn try_take(self, api: &ApiState) -> Option<SlotPermit> {
        self.semaphore(api).try_acquire_owned().ok()
    }

    fn semaphore(self, api: &ApiState) -> Arc<Semaphore> {
        let mut all = api.part::<SlotSemaphores>().0.lock();
        Arc::clone(all.entry(self.declared_at).or_insert_with(|| Arc::new(Semaphore::new(self.count))))
    }
}
