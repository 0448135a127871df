//! The open requests of one HTTP/2 connection, and the parts of responses that wait for its client.
//!
//! The socket shows neither: a client can exchange pings, and still stop all responses by flow
//! control. So a request counts as open until hyper has dropped the last byte of its response.

use std::{
    collections::BTreeMap,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, OwnedSemaphorePermit, Semaphore},
    time::{Instant, sleep, sleep_until},
};

use crate::stream::Timeouts;

/// Maximum number of open requests of one connection. Browsers assume it until they have the settings.
pub const STREAMS_MAX: u16 = 100;
/// The lower maximum while the node is short of room. With HTTP/1.1, a browser has as many connections.
pub const SCARCE_STREAMS_MAX: u16 = 6;
/// Maximum number of requests of one connection that need no room. The client sees a request finish
/// a moment before the node does.
const FREE_STREAMS_MAX: usize = SCARCE_STREAMS_MAX as usize + 2;
/// Maximum number of requests that a client may cancel beyond those that it has let finish.
const CANCELLED_MAX: usize = 2 * STREAMS_MAX as usize;
/// Maximum size of the parts by which the progress of a response is measured, in bytes.
const PART_BYTES_MAX: usize = 16 * 1_024;
/// Maximum number of write timeouts for which a response waits while others use a slow line.
const WRITE_TIMEOUTS_MAX: u32 = 10;
/// Time for requests that the client sent before it received the announcement of the close.
const CROSSING_TIME: Duration = Duration::from_millis(500);
/// Time for the last response to leave the kernel's buffer before its connection is closed.
const DELIVERY_TIME: Duration = Duration::from_secs(2);

pub struct StreamTraffic {
    counts: Mutex<StreamCounts>,
    flood: Notify,
    refusal: Notify,
}

struct StreamCounts {
    open: usize,
    /// The open requests whose handlers are running.
    unanswered: usize,
    cancelled: usize,
    /// The times since which parts of responses wait, by their numbers.
    waiting: BTreeMap<u64, Instant>,
    next_part: u64,
    /// The last time at which a part was sent or a request finished.
    advanced_at: Instant,
}

impl StreamCounts {
    /// Returns `None` while the client waits for the node.
    fn deadline(&self, timeouts: Timeouts) -> Option<Instant> {
        let Some(&oldest) = self.waiting.values().next() else {
            return (self.open == 0).then(|| self.advanced_at + timeouts.idle);
        };
        let all_are_stalled = oldest.max(self.advanced_at) + timeouts.write;
        let one_is_stalled = oldest + timeouts.write * WRITE_TIMEOUTS_MAX;
        Some(all_are_stalled.min(one_is_stalled))
    }
}

impl StreamTraffic {
    pub fn new() -> Arc<Self> {
        let counts = StreamCounts {
            open: 0,
            unanswered: 0,
            cancelled: 0,
            waiting: BTreeMap::new(),
            next_part: 0,
            advanced_at: Instant::now(),
        };
        Arc::new(Self { counts: Mutex::new(counts), flood: Notify::new(), refusal: Notify::new() })
    }

    /// Counts a new request. Beside many others, it needs a place in `room`.
    pub fn open(self: &Arc<Self>, room: &Arc<Semaphore>) -> OpenStream {
        let mut counts = self.counts.lock();
        counts.open += 1;
        counts.unanswered += 1;

        let is_free = counts.open <= FREE_STREAMS_MAX;
        let place = if is_free { None } else { Arc::clone(room).try_acquire_owned().ok() };
        let is_admitted = is_free || place.is_some();
        if !is_admitted {
            self.refusal.notify_one();
        }
        OpenStream { traffic: Arc::clone(self), is_admitted, _place: place, is_answered: false }
    }

    /// Resolves when a request has found no room.
    pub async fn refused(&self) {
        self.refusal.notified().await;
    }

    /// Resolves when the client has cancelled too many requests ("rapid reset", CVE-2023-44487).
    pub async fn flooded(&self) {
        self.flood.notified().await;
    }

    /// Resolves when the connection is idle for too long, or its client does not take a response.
    pub async fn overdue(&self, timeouts: Timeouts) {
        loop {
            let now = Instant::now();
            // No deadline that arises meanwhile is earlier than this.
            let next_check = now + timeouts.idle.min(timeouts.write);
            let deadline = self.counts.lock().deadline(timeouts).unwrap_or(next_check);
            if deadline <= now {
                return;
            }
            sleep_until(deadline.min(next_check)).await;
        }
    }

    /// Resolves when no handler is running.
    pub async fn answered(&self) {
        while self.counts.lock().unanswered > 0 {
            sleep(CROSSING_TIME).await;
        }
    }

    /// Resolves when a connection whose close was announced has no more work.
    pub async fn quiet(&self) {
        loop {
            sleep(CROSSING_TIME).await;
            let counts = self.counts.lock();
            if counts.open == 0 && counts.advanced_at.elapsed() >= DELIVERY_TIME {
                return;
            }
        }
    }
}

/// A request, from its head to the last byte of its response.
pub struct OpenStream {
    traffic: Arc<StreamTraffic>,
    pub is_admitted: bool,
    _place: Option<OwnedSemaphorePermit>,
    is_answered: bool,
}

impl OpenStream {
    pub fn respond(mut self, body: axum::body::Body) -> WatchedBody {
        self.is_answered = true;
        self.traffic.counts.lock().unanswered -= 1;
        WatchedBody { body, rest: Bytes::new(), stream: Arc::new(self) }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        let mut counts = self.traffic.counts.lock();
        counts.open -= 1;
        counts.unanswered -= usize::from(!self.is_answered);
        counts.advanced_at = Instant::now();

        counts.cancelled = if self.is_answered { counts.cancelled.saturating_sub(1) } else { counts.cancelled + 1 };
        if counts.cancelled > CANCELLED_MAX {
            self.traffic.flood.notify_one();
        }
    }
}

/// The body of a response, in parts that report when they are sent.
pub struct WatchedBody {
    body: axum::body::Body,
    rest: Bytes,
    stream: Arc<OpenStream>,
}

impl Body for WatchedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        while self.rest.is_empty() {
            let Some(frame) = ready!(Pin::new(&mut self.body).poll_frame(cx)) else { return Poll::Ready(None) };
            // No response has trailers.
            self.rest = frame?.into_data().unwrap_or_default();
        }

        let length = self.rest.len().min(PART_BYTES_MAX);
        let part = WaitingPart::new(self.rest.split_to(length), &self.stream);
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(part)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let unread = self.body.size_hint().exact();
        unread.map(|bytes| SizeHint::with_exact(bytes + self.rest.len() as u64)).unwrap_or_default()
    }
}

struct WaitingPart {
    bytes: Bytes,
    number: u64,
    stream: Arc<OpenStream>,
}

impl WaitingPart {
    fn new(bytes: Bytes, stream: &Arc<OpenStream>) -> Self {
        let mut counts = stream.traffic.counts.lock();
        let number = counts.next_part;
        counts.next_part += 1;
        counts.waiting.insert(number, Instant::now());
        Self { bytes, number, stream: Arc::clone(stream) }
    }
}

impl AsRef<[u8]> for WaitingPart {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for WaitingPart {
    fn drop(&mut self) {
        let mut counts = self.stream.traffic.counts.lock();
        counts.waiting.remove(&self.number);
        counts.advanced_at = Instant::now();
    }
}

#[cfg(test)]
mod tests {
    use agora_api_base::config::ApiConfig;
    use futures_util::FutureExt;
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_line_is_kept_and_a_forgotten_response_is_not() {
        let timeouts = Timeouts::of(&ApiConfig::default());
        let room = Arc::new(Semaphore::new(1));
        let traffic = StreamTraffic::new();
        let mut slow = traffic.open(&room).respond(vec![0; 99 * PART_BYTES_MAX].into());
        let forgotten = traffic.open(&room).respond("tea".into()).frame().await;

        let begun = Instant::now();
        tokio::spawn(async move {
            while let Some(_part) = slow.frame().await {
                sleep(Duration::from_secs(20)).await;
            }
        });
        traffic.overdue(timeouts).await;
        assert_eq!(begun.elapsed().as_secs(), 300);

        drop(forgotten);
        traffic.overdue(timeouts).await;
        assert_eq!(begun.elapsed().as_secs(), 99 * 20 + 75);
    }

    #[test]
    fn a_connection_that_takes_all_room_leaves_others_their_own() {
        let room = Arc::new(Semaphore::new(3));
        let greedy = StreamTraffic::new();
        let held: Vec<_> = (0..STREAMS_MAX).map(|_| greedy.open(&room)).collect();
        assert_eq!(held.iter().filter(|stream| stream.is_admitted).count(), FREE_STREAMS_MAX + 3);
        assert!(greedy.refused().now_or_never().is_some());

        let other = StreamTraffic::new();
        let page: Vec<_> = (0..SCARCE_STREAMS_MAX).map(|_| other.open(&room)).collect();
        assert!(page.iter().all(|stream| stream.is_admitted));

        drop(held);
        assert_eq!(room.available_permits(), 3);
    }

    #[test]
    fn a_client_may_cancel_half_of_its_requests_but_not_all() {
        let room = Arc::new(Semaphore::new(0));
        let traffic = StreamTraffic::new();
        for _ in 0..=CANCELLED_MAX {
            drop(traffic.open(&room));
            drop(traffic.open(&room).respond("tea".into()));
        }
        assert!(traffic.flooded().now_or_never().is_none());

        (0..=CANCELLED_MAX).for_each(|_| drop(traffic.open(&room)));
        assert!(traffic.flooded().now_or_never().is_some());
    }
}
