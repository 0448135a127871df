//! Keeps a rehearsal from taking the processor time, the memory and the disk that real buyers need.

use std::{fs, path::Path};

use agora_api::{ApiState, free_memory_bytes};
use agora_raft::HISTOGRAM_BOUNDS_US;

/// Time above which a response to a real buyer is slow, in microseconds.
const SLOW_US: u64 = 1_000_000;
/// Time above which a write of the log is slow, in microseconds.
const SLOW_LOG_US: u64 = 250_000;
/// Number of delays at which a rehearsal is abandoned.
const DELAYS_MAX: u64 = 5;
/// Maximum size of the copy on disk, in bytes.
const DISK_BYTES_MAX: u64 = 4 << 30;
/// Free bytes that remain above the limit at which the shop refuses writes.
const DISK_MARGIN_BYTES: u64 = 512 << 20;
/// Memory that remains free, in bytes.
const MEMORY_MARGIN_BYTES: u64 = 256 << 20;
const BUYER_ROUTES: [&str; 8] =
    ["/api/v2/carts", "/api/v2/storefront", "/api/v2/callbacks", "/p/", "/c/", "/search", "/cart", "/checkout"];

/// Counters that only grow.
#[derive(Clone, Copy, Default)]
pub struct BuyerTraffic {
    /// Orders in the whole cluster, and this node's responses to buyers.
    events: u64,
    /// Slow and failed responses to buyers, and slow writes of the log, which delay those of other nodes.
    delays: u64,
    term: u64,
}

impl BuyerTraffic {
    pub fn of(api: &ApiState) -> Self {
        let (writes, _) = api.shop.cluster().counters().log_commit_us.read();
        let delays = writes[HISTOGRAM_BOUNDS_US.partition_point(|bound| *bound <= SLOW_LOG_US)..].iter().sum();
        let mut traffic = Self { events: api.shop.metrics().orders_placed, delays, term: api.status().term };
        api.metrics.count_responses([SLOW_US; 2], &mut |method, route, status, all, [slow, _]| {
            traffic.add(method, route, all, if status >= 500 { all } else { slow });
        });
        traffic
    }

    fn add(&mut self, method: &str, route: &str, all: u64, delayed: u64) {
        let is_purchase = method == "POST" && ["/api/v2/orders", "/api/v2/payments"].contains(&route);
        if is_purchase || route == "/" || BUYER_ROUTES.iter().any(|beginning| route.starts_with(beginning)) {
            self.events += all;
            self.delays += delayed;
        }
    }

    pub fn has_buyers_since(self, before: Self) -> bool {
        self.events > before.events
    }

    pub fn is_slow_since(self, before: Self) -> bool {
        self.has_buyers_since(before) && (self.delays >= before.delays + DELAYS_MAX || self.term > before.term)
    }
}

/// `root` is that of the file system.
pub fn has_memory(root: &Path) -> bool {
    free_memory_bytes(root).is_none_or(|bytes| bytes > MEMORY_MARGIN_BYTES as f64)
}

/// Whether the copy in `dir`, which need not exist yet, may grow.
pub fn has_room(dir: &Path, free_bytes_min: u64) -> bool {
    let disk = dir.parent().and_then(|home| rustix::fs::statvfs(home).ok());
    let free_bytes = disk.map_or(0, |disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    free_bytes > free_bytes_min.saturating_add(DISK_MARGIN_BYTES) && bytes_in(dir) < DISK_BYTES_MAX
}

fn bytes_in(dir: &Path) -> u64 {
    let bytes = |entry: fs::DirEntry| {
        entry.metadata().map_or(0, |file| if file.is_dir() { bytes_in(&entry.path()) } else { file.len() })
    };
    fs::read_dir(dir).into_iter().flatten().flatten().map(bytes).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_requests_of_buyers_disturb_a_rehearsal() {
        let (before, mut now) = (BuyerTraffic::default(), BuyerTraffic::default());
        for route in ["/readyz", "/api/v2/orders", "/api/v2/changes", "/api/v2/flash-sales/{flash_sale_id}/rehearsals"]
        {
            now.add("GET", route, 9, 9);
        }
        assert!(!now.has_buyers_since(before));
        now.add("POST", "/api/v2/carts", 9, DELAYS_MAX - 1);
        assert!(now.has_buyers_since(before) && !now.is_slow_since(before));
        now.add("POST", "/api/v2/orders", 1, 1);
        assert!(now.is_slow_since(before) && !now.is_slow_since(now));
    }

    #[test]
    fn the_host_and_the_container_must_both_have_memory() {
        let root = tempfile::tempdir().unwrap();
        for (file, text, expected) in [
            ("proc/self/cgroup", "0::/", true),
            ("proc/meminfo", "MemAvailable: 100000 kB", false),
            ("proc/meminfo", "MemAvailable: 9000000 kB", true),
            ("sys/fs/cgroup/memory.stat", "anon 900000000", true),
            ("sys/fs/cgroup/memory.max", "1000000000", false),
        ] {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
            assert_eq!(has_memory(root.path()), expected, "{text}");
        }
    }

    #[test]
    fn a_copy_has_no_room_on_a_full_disk_or_beyond_its_size() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("copy");
        assert!(has_room(&dir, 0) && !has_room(&dir, u64::MAX));
        fs::create_dir_all(dir.join("n1")).unwrap();
        fs::File::create(dir.join("n1/sparse")).unwrap().set_len(DISK_BYTES_MAX).unwrap();
        assert!(!has_room(&dir, 0));
    }
}
