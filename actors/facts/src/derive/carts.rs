//! The rows of carts. A cart does not store when it got its first line, and it is removed later, so
//! that time comes from the feed.

use agora_actors::{FeedItem, ReadView};
use agora_domain::{Change, DocumentEvent, Uid, buyers::Cart, document::DocumentBody};
use agora_storage::Result;

use super::{recent::RecentMap, sale_rows::step_row};
use crate::row::{FactKind, FactRow, SalesChannel};

/// Time from its first line within which a cart counts as checked out, in milliseconds.
const CHECKOUT_MS_MAX: i64 = 24 * 60 * 60 * 1_000;
/// Number of log entries after its creation within which a cart must get its first line to be
/// counted. It limits the search for a cart that is not in the cache.
const EMPTY_ENTRIES_MAX: u64 = 50_000;
/// Number of events that a search reads at a time.
const PAGE_EVENTS: usize = 256;

#[derive(Clone, Copy)]
enum CartStart {
    Empty { version: u64, last_index: u64 },
    Begun { version: u64, time_ms: i64 },
    Uncounted,
}

impl CartStart {
    fn created(item: &FeedItem) -> Self {
        Self::Empty { version: 0, last_index: item.index.saturating_add(EMPTY_ENTRIES_MAX) }
    }

    fn after(self, item: &FeedItem, body: &str) -> Self {
        let (Self::Empty { last_index, .. }, version) = (self, item.fact.version) else { return self };
        if item.index > last_index {
            Self::Uncounted
        } else if Cart::parse(body).is_ok_and(|cart| !cart.lines.is_empty()) {
            Self::Begun { version, time_ms: item.time_ms }
        } else {
            Self::Empty { version, last_index }
        }
    }
}

#[derive(Default)]
pub(super) struct CartStarts(RecentMap<Uid, CartStart>);

impl CartStarts {
    pub(super) fn row(
        &mut self,
        id: Uid,
        item: &FeedItem,
        verb: &str,
        body: &str,
        rows: &ReadView,
    ) -> Result<Option<FactRow>> {
        let start = match self.0.get(&id).copied() {
            _ if item.fact.version == 1 => CartStart::created(item),
            Some(CartStart::Empty { version, .. }) if version + 1 != item.fact.version => search(id, item, rows)?,
            Some(known) => known,
            None => search(id, item, rows)?,
        };
        let start = start.after(item, body);
        self.0.insert(id, start);
        let CartStart::Begun { version, time_ms } = start else { return Ok(None) };
        let kind = match verb {
            _ if version == item.fact.version => FactKind::CartBegun,
            "checked_out" if item.time_ms - time_ms <= CHECKOUT_MS_MAX => FactKind::CartCheckedOut,
            "merged" => FactKind::CartMerged,
            _ => return Ok(None),
        };
        let account = Cart::parse(body).ok().and_then(|cart| cart.account());
        let mut row = FactRow { since_ms: Some(time_ms), account, ..step_row(kind, item.index, item.time_ms) };
        row.order_keys.channel = SalesChannel::Cart;
        Ok(Some(row))
    }
}

/// Returns the state of a cart before an event. Most carts get their first line right after their
/// creation, which the time in the id leads to.
fn search(id: Uid, event: &FeedItem, rows: &ReadView) -> Result<CartStart> {
    let mut after = rows.index_at(rows.time_returns()?.id_ms(id).min(event.time_ms) - 1)?;
    let mut start = CartStart::Empty { version: 0, last_index: after.saturating_add(EMPTY_ENTRIES_MAX) };
    while after < event.index {
        let items = rows.feed(after, PAGE_EVENTS)?;
        after = items.last().map_or(u64::MAX, |item| item.index);
        for item in &items {
            match start {
                CartStart::Empty { last_index, .. } if item.index > last_index => return Ok(CartStart::Uncounted),
                CartStart::Empty { .. } if (item.index, item.sub) < (event.index, event.sub) => {}
                _ => return Ok(start),
            }
            if let Change::Document(changed, change) = &item.fact.change
                && let DocumentEvent::Written { body, version, .. } = change.as_ref()
                && *changed == id
            {
                let before = if *version == 1 { CartStart::created(item) } else { start };
                start = before.after(item, body);
            }
        }
    }
    Ok(start)
}
