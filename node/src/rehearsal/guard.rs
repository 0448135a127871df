//! Keeps a rehearsal from taking the processor time and the disk that real buyers need.

use std::{fs, path::Path};

use agora_api::ApiState;

/// Time above which a response to a real buyer is slow, in microseconds.
const SLOW_US: u64 = 1_000_000;
/// Number of slow responses at which a rehearsal is abandoned.
const SLOW_RESPONSES_MAX: u64 = 5;
/// Maximum size of the copy on disk, in bytes.
const DISK_BYTES_MAX: u64 = 4 << 30;
/// Free bytes that remain above the limit at which the shop refuses writes.
const DISK_MARGIN_BYTES: u64 = 512 << 20;

/// Counters that only grow.
#[derive(Clone, Copy, Default)]
pub struct BuyerTraffic {
    /// Orders in the whole cluster, and this node's responses to buyers.
    events: u64,
    slow_responses: u64,
}

impl BuyerTraffic {
    pub fn of(api: &ApiState) -> Self {
        let mut traffic = Self { events: api.shop.metrics().orders_placed, slow_responses: 0 };
        api.metrics.count_responses([SLOW_US; 2], &mut |method, route, _, all, [slow, _]| {
            traffic.add(method, route, all, slow);
        });
        traffic
    }

    fn add(&mut self, method: &str, route: &str, all: u64, slow: u64) {
        let is_of_buyers =
            ["/api/v2/carts", "/api/v2/storefront", "/p/", "/c/", "/search"].iter().any(|one| route.starts_with(one));
        if is_of_buyers || route == "/" || (method, route) == ("POST", "/api/v2/orders") {
            self.events += all;
            self.slow_responses += slow;
        }
    }

    pub fn has_buyers_since(self, before: Self) -> bool {
        self.events > before.events
    }

    pub fn is_slow_since(self, before: Self) -> bool {
        self.slow_responses >= before.slow_responses + SLOW_RESPONSES_MAX
    }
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
        now.add("POST", "/api/v2/carts", 9, SLOW_RESPONSES_MAX - 1);
        assert!(now.has_buyers_since(before) && !now.is_slow_since(before));
        now.add("POST", "/api/v2/orders", 1, 1);
        assert!(now.is_slow_since(before) && !now.is_slow_since(now));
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
