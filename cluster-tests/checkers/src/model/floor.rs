//! Real time: the highest index that any client knew before an operation began.
//!
//! A response at index i proves that entry i is committed. So a write that is requested later comes
//! after it, a linearizable read sees it, and a refusal takes it into account. This holds for
//! responses to writes and to linearizable reads.

use agora_history::{Call, Level, Micros, Op, Reply};

/// Returns whether a response binds all later requests.
pub(crate) fn binds(call: &Call) -> bool {
    match (&call.reply, call.request.is_write()) {
        (Reply::Yes { .. } | Reply::Refused { .. }, true) => true,
        (Reply::Yes { .. }, false) => is_linearizable(call),
        _ => false,
    }
}

/// Returns whether a read must see everything that was returned before its request. Without a
/// consistency level, that holds for reads of one object, but not for lists.
pub(crate) fn is_linearizable(call: &Call) -> bool {
    let is_list = matches!(call.request, Op::ReadLedger | Op::ReadFeed { .. } | Op::ReadCategories { .. });
    call.level.map_or(!is_list && !call.request.is_write(), |level| level == Level::Linearizable)
}

/// The highest index that any client had received, by time.
#[derive(Debug)]
pub(crate) struct Floor {
    /// Time, new highest index and operation of each rise.
    rises: Vec<(Micros, u64, u64)>,
}

impl Floor {
    /// Returns the highest index that a leader is known to have applied. A follower may be ahead of it.
    pub(crate) fn of_leaders(calls: &[Call]) -> Floor {
        Floor::new(
            calls.iter().filter(|call| call.request.is_write() && !call.replayed && call.leader == Some(call.node)),
        )
    }

    pub(crate) fn new<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Floor {
        let returned = |call: &Call| Some((call.returned, call.index?, call.op));
        let mut rises: Vec<_> = calls.into_iter().filter(|call| binds(call)).filter_map(returned).collect();
        rises.sort_unstable();
        let mut highest = 0;
        rises.retain(|(_, index, _)| {
            let rises = *index > highest;
            highest = highest.max(*index);
            rises
        });
        Floor { rises }
    }

    /// Returns when a client first received this index or a higher one, and the operation. `None`
    /// if none did.
    pub(crate) fn known(&self, index: u64) -> Option<(Micros, u64)> {
        let rise = self.rises.get(self.rises.partition_point(|(_, returned, _)| *returned < index));
        rise.map(|(returned, _, op)| (*returned, *op))
    }

    pub(crate) fn highest(&self) -> u64 {
        self.rises.last().map_or(0, |(_, returned, _)| *returned)
    }

    /// Returns the highest index received before a moment, and the operation.
    pub(crate) fn before(&self, moment: Micros) -> (u64, Option<u64>) {
        let after = self.rises.partition_point(|(returned, ..)| *returned < moment);
        after.checked_sub(1).map_or((0, None), |at| (self.rises[at].1, Some(self.rises[at].2)))
    }
}
