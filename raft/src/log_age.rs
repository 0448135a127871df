//! Finds the entries that are too old to keep. In a quiet cluster, the log would otherwise hold data
//! for years after it was removed from the rows.

use agora_storage::entry::EntryReader;
use openraft::EntryPayload;

use crate::core::Core;
use crate::record;

/// Maximum number of entries that are read to find one with a time. Blanks and memberships have none.
const UNTIMED_MAX: u64 = 64;

/// Returns the last index up to `synced` whose entry is too old, or `purged` if there is none. A wrong
/// time can only make a peer need a snapshot.
pub(crate) fn expired_upto(core: &Core, purged: u64, synced: u64) -> u64 {
    let oldest_ms = core.journal.now_ms().saturating_sub_unsigned(core.config.log_age_ms_max);
    let (mut expired, mut last) = (purged, synced);
    // In a busy cluster, the first entry already ends the search.
    let mut next = purged + 1;
    while expired < last {
        if time_ms_from(core, next).is_some_and(|time_ms| time_ms < oldest_ms) {
            expired = next;
        } else {
            last = next - 1;
        }
        next = (expired + last).div_ceil(2);
    }
    expired
}

fn time_ms_from(core: &Core, index: u64) -> Option<i64> {
    core.log.stored(index..index + UNTIMED_MAX).ok()?.into_iter().find_map(|(index, bytes)| {
        let EntryPayload::Normal(sealed) = record::decode(index - 1, bytes).ok()?.payload else { return None };
        let payload = record::payload(&sealed);
        EntryReader::parse(&payload).ok().map(|entry| entry.header().log_time_ms)
    })
}
