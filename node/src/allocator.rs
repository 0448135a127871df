//! The allocator of the process: mimalloc, configured to keep freed memory for a while.
//!
//! Rows move from memory to the store every few seconds, and the freed memory is needed again
//! right after. By default mimalloc returns it to the kernel after 10 ms, which then clears each
//! page before it is used again: 5 % of a busy node's time. Keeping it for [`KEPT_MS`] makes an
//! order 7 to 11 % cheaper. Imports, exports and backups free far more than they need again, so
//! memory is returned at once during an import or a backup, near the node's budget, and while the
//! node is not busy. Storing or removing the file of an import does not make it busy.
//!
//! This is the only unsafe code of the crate.
#![allow(unsafe_code)]

use std::{
    alloc::{GlobalAlloc, Layout},
    ffi::{c_int, c_long},
    time::Duration,
};

use agora_actors::{JobResult, ReadView};
use agora_api::{ApiState, Import, is_backing_up};
use agora_domain::{Change, catalogue::ImportPart, document::DocumentBody};
use mimalloc::MiMalloc;

use crate::memory::MemoryBudget;

/// Orders make many small allocations that are freed on another thread. This allocator is designed
/// for that.
#[global_allocator]
static ALLOCATOR: NodeAllocator = NodeAllocator;

/// [`MiMalloc`] sends every request down its slower path for aligned blocks. Most need none.
struct NodeAllocator;

/// Like `malloc`, mimalloc aligns a block for every fundamental type that fits into it.
fn is_aligned_anyway(align: usize, bytes: usize) -> bool {
    align <= 16 && align <= bytes
}

// SAFETY: both paths return mimalloc's blocks with the requested alignment, and it frees and resizes either kind.
unsafe impl GlobalAlloc for NodeAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        #[cfg(test)]
        counting::add();
        if is_aligned_anyway(layout.align(), layout.size()) {
            unsafe { libmimalloc_sys::mi_malloc(layout.size()).cast() }
        } else {
            unsafe { MiMalloc.alloc(layout) }
        }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        #[cfg(test)]
        counting::add();
        unsafe { MiMalloc.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        #[cfg(test)]
        counting::add();
        unsafe { MiMalloc.realloc(block, layout, bytes) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe { MiMalloc.dealloc(block, layout) }
    }
}

/// `mi_option_purge_delay`. The bindings have no name for it, so a test below checks the number.
const PURGE_DELAY: c_int = 15;

/// Time for which freed memory is kept, in milliseconds: several times as long as rows stay in
/// memory. For a whole free region of 32 MiB, mimalloc waits ten times as long.
const KEPT_MS: c_long = 10_000;

/// Interval between two checks of the load.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Minimum number of log entries between two checks at which a node counts as busy.
const BUSY_ENTRIES_MIN: u64 = 10;
/// Number of events that are read to find out what has made a node busy.
const SAMPLED_EVENTS: usize = 16;

/// Starts the job that sets how long freed memory is kept, unless `MIMALLOC_PURGE_DELAY` is set.
pub fn start(api: &ApiState, budget: MemoryBudget) {
    if std::env::var_os("MIMALLOC_PURGE_DELAY").is_none() {
        let own = api.clone();
        let may_use_huge_pages = may_use_huge_pages();
        api.shop.start_node_job("allocator", move || follow_load(own.clone(), budget, may_use_huge_pages));
    }
}

async fn follow_load(api: ApiState, budget: MemoryBudget, may_use_huge_pages: bool) -> JobResult {
    let (mut index, mut is_busy) = (0, false);
    loop {
        is_busy = api.shop.read_local().is_ok_and(|view| {
            let before = std::mem::replace(&mut index, view.index());
            index.saturating_sub(before) >= BUSY_ENTRIES_MIN
                && view.document_ids::<Import>(Import::OPEN, None, false).next().is_none()
                && !is_backing_up(&api)
                && !budget.is_tight()
                && (is_busy || !writes_file(&view, before))
        });
        keep_freed_memory(if is_busy { KEPT_MS } else { 0 });
        if may_use_huge_pages {
            // A huge page takes 2 MiB also if one small block of it is used.
            #[cfg(target_os = "linux")]
            let _ = rustix::thread::disable_transparent_huge_pages(!is_busy);
        }
        api.shop.cluster().pause(CHECK_INTERVAL).await;
    }
}

/// Whether the first events after an index store or remove a part of the file of an import.
fn writes_file(view: &ReadView, after: u64) -> bool {
    let is_part =
        |change: &Change| matches!(change, Change::Document(_, event) if event.kind() == ImportPart::KIND.number);
    view.feed(after, SAMPLED_EVENTS).is_ok_and(|events| events.iter().any(|event| is_part(&event.fact.change)))
}

/// Returns false if the operator has disabled huge pages for this process.
pub fn may_use_huge_pages() -> bool {
    #[cfg(target_os = "linux")]
    return rustix::thread::transparent_huge_pages_are_disabled() == Ok(false);
    #[cfg(not(target_os = "linux"))]
    false
}

fn keep_freed_memory(delay_ms: c_long) {
    // SAFETY: stores one aligned number in a static table. Other threads work with either value.
    unsafe { libmimalloc_sys::mi_option_set(PURGE_DELAY, delay_ms) }
}

#[cfg(test)]
pub mod counting {
    use std::cell::Cell;

    thread_local! {
        static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
    }

    pub(super) fn add() {
        ALLOCATIONS.set(allocations() + 1);
    }

    /// Returns the number of blocks that this thread has allocated or resized.
    pub fn allocations() -> u64 {
        ALLOCATIONS.get()
    }

    pub fn uncounted<T>(work: impl FnOnce() -> T) -> T {
        let before = allocations();
        let result = work();
        ALLOCATIONS.set(before);
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_of_every_size_have_their_alignment() {
        for align in [1, 8, 16, 64] {
            for bytes in 1..=2_100 {
                let layout = Layout::from_size_align(bytes, align).unwrap();
                // SAFETY: the size is not zero, and each block is freed once, with its layout.
                for block in [(); 4].map(|()| unsafe { ALLOCATOR.alloc(layout) }) {
                    assert_eq!(block.addr() % align, 0, "{layout:?}");
                    unsafe { ALLOCATOR.dealloc(block, layout) };
                }
            }
        }
    }

    #[test]
    fn the_option_is_the_delay() {
        // SAFETY: reads a number from a static table, which is allowed at any time.
        let delay = || unsafe { libmimalloc_sys::mi_option_get(PURGE_DELAY) };
        assert_eq!(delay(), 10, "the default of version 2, in milliseconds: has the table of options changed?");
        keep_freed_memory(KEPT_MS);
        assert_eq!(delay(), KEPT_MS);
    }
}
