//! Whether the shop's time is in doubt. Nothing is deleted, cancelled or paid out by such a time.

use std::time::Duration;

use agora_domain::{document::DocumentBody, time_leaps::TimeLeaps};
use agora_storage::Result;

use crate::{node::ShopNode, read::ReadView};

/// Interval between two checks whether a doubt has ended.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn leaps(node: &ShopNode) -> Result<TimeLeaps> {
    let view = ReadView::of(node.raft.rows().as_ref())?;
    Ok(view.content(TimeLeaps::KIND.only_id())?.unwrap_or_default())
}

/// See [`crate::Shop::is_time_in_doubt`].
pub(crate) fn is_time_in_doubt(node: &ShopNode) -> bool {
    let journal = node.journal();
    match journal.clock_gap() {
        Some(gap) => gap.state.is_in_doubt(),
        None => leaps(node).ok().is_none_or(|leaps| leaps.doubted_until_ms(journal.now_ms()).is_some()),
    }
}

/// Returns when a doubt ends or begins. That after a leap begins with an epoch, which callers watch themselves.
pub(crate) async fn changed(node: &ShopNode, was_in_doubt: bool) {
    let mut gaps = node.journal().gap_watch();
    while is_time_in_doubt(node) == was_in_doubt {
        if was_in_doubt {
            tokio::time::sleep(CHECK_INTERVAL).await;
        } else {
            // The node, which is borrowed, has the sender.
            let _ = gaps.changed().await;
        }
    }
}
