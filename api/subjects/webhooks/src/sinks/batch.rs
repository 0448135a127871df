//! Reads the next events of a sink from the feed.

use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_brokers::BrokerMessage;
use tokio::task::yield_now;

use crate::{schedule::READ_EVENTS_MAX, subscription::WebhookSubscription};

/// Maximum number of pages that are read for one batch.
const PAGES_MAX: usize = 400;

/// The selected events of whole log entries, so that a cursor never lies within an entry.
pub struct SinkBatch {
    pub messages: Vec<BrokerMessage>,
    /// Log index and log time of the first message.
    pub first: (u64, i64),
    /// Log index of the last message.
    pub last_index: u64,
    /// Log index up to which the feed was read.
    pub read_to: u64,
    /// Whether a limit has ended it before the end of the feed.
    pub is_full: bool,
}

impl SinkBatch {
    fn empty(after: u64) -> Self {
        Self { messages: Vec::new(), first: (after, 0), last_index: after, read_to: after, is_full: false }
    }

    /// Returns the message that the history has changed.
    pub fn announcement(wanted: &WebhookSubscription, after: u64, now_ms: i64) -> Self {
        let messages = vec![BrokerMessage::new(&wanted.history_message())];
        Self { messages, first: (after, now_ms), ..Self::empty(after) }
    }

    /// The last entry can exceed `bytes_max`.
    pub async fn read(api: &ApiState, wanted: &WebhookSubscription, after: u64, bytes_max: usize) -> ApiResult<Self> {
        let (mut batch, mut bytes) = (Self::empty(after), 0);
        for _ in 0..PAGES_MAX {
            if !batch.add_page(api, wanted, &mut bytes, bytes_max)? {
                return Ok(batch);
            }
            if bytes >= bytes_max {
                break;
            }
            yield_now().await;
        }
        Ok(Self { is_full: true, ..batch })
    }

    /// Returns whether the feed may have more events.
    fn add_page(
        &mut self,
        api: &ApiState,
        wanted: &WebhookSubscription,
        bytes: &mut usize,
        bytes_max: usize,
    ) -> ApiResult<bool> {
        let view = api.shop.read_local()?;
        let page = view.feed_page(self.read_to, READ_EVENTS_MAX)?;
        for item in &page.items {
            if item.index > self.read_to && *bytes >= bytes_max {
                return Ok(true);
            }
            self.read_to = item.index;
            if wanted.selects(item) {
                let message = BrokerMessage::new(&wanted.event(&view, item)?);
                if self.messages.is_empty() {
                    self.first = (item.index, item.time_ms);
                }
                (self.last_index, *bytes) = (item.index, *bytes + message.body.len());
                self.messages.push(message);
            }
        }
        if !page.more {
            self.read_to = self.read_to.max(view.index());
        }
        Ok(page.more)
    }
}
