//! A client's connection as a stream, with a timeout for everything that the connection may wait
//! for.
//!
//! The timeouts are enforced here because hyper has a single one for the head of a request and the
//! idle time before it. A load balancer keeps idle connections for a minute and must not find them
//! closed; a head that takes that long is an attack.
//!
//! A connection that closes while its client may still be sending discards the incoming bytes,
//! within limits. If they were not read, the kernel would reset the connection, and the client
//! would lose the part of the response that it has not read yet.

use std::{
    io,
    mem::MaybeUninit,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use agora_api_base::config::ApiConfig;
use parking_lot::Mutex;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::oneshot,
    time::{Instant, Sleep},
};

/// Maximum number of headers of one request.
pub const HEADERS_MAX: usize = 100;
/// Maximum size of one request's head and of a connection's read buffer, in bytes.
pub const HEAD_BYTES_MAX: u32 = 64 * 1_024;
/// Maximum number of bytes that a closing connection discards.
const DISCARDED_BYTES_MAX: usize = 64 * 1_024 * 1_024;
/// Number of bytes that are discarded at a time.
const CHUNK_BYTES: usize = 16 * 1_024;

/// A connection that was closed by an error, a timeout or the end of the drain.
pub struct Broken;

impl From<io::Error> for Broken {
    fn from(_: io::Error) -> Self {
        Self
    }
}

/// The stage of a connection, which determines its timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Waits for the next request. The previous one was received and answered completely.
    Idle,
    /// Receives the rest of a request's head.
    Head,
    /// Receives the rest of a request, or sends its response. A WebSocket stays in this stage, and
    /// finds silent clients with its pings.
    Request,
}

/// The current stage of a connection and the time when it began, shared by the stream and the
/// service behind it.
#[derive(Clone)]
pub struct Progress(Arc<Mutex<(Stage, Instant)>>);

impl Progress {
    /// The progress of a new connection, which is receiving its first head.
    pub fn new() -> Self {
        Self(Arc::new(Mutex::new((Stage::Head, Instant::now()))))
    }

    pub fn enter(&self, stage: Stage) {
        *self.0.lock() = (stage, Instant::now());
    }

    /// Begins a stage if the connection is idle.
    fn leave_idle(&self, stage: Stage) {
        let mut progress = self.0.lock();
        if progress.0 == Stage::Idle {
            *progress = (stage, Instant::now());
        }
    }

    fn get(&self) -> (Stage, Instant) {
        *self.0.lock()
    }
}

/// Maximum times that a connection waits.
#[derive(Clone, Copy, Debug)]
pub struct Timeouts {
    /// Maximum time from the first byte of a request to the end of its head.
    pub head: Duration,
    /// Maximum time between two requests.
    pub idle: Duration,
    /// Maximum time for which a client may stop reading its response.
    pub write: Duration,
    /// Maximum time for the rest of a request that was answered before it was received.
    pub discard: Duration,
}

impl Timeouts {
    pub fn of(config: &ApiConfig) -> Self {
        Self {
            head: Duration::from_millis(config.header_timeout_ms),
            idle: Duration::from_millis(config.idle_timeout_ms),
            write: Duration::from_millis(config.write_timeout_ms),
            // A rejected body has as much time to arrive as an accepted one.
            discard: Duration::from_millis(config.body_timeout_ms),
        }
    }
}

/// A stream that fails or ends when its client takes too long.
pub struct ClientStream<S> {
    stream: S,
    progress: Progress,
    timeouts: Timeouts,
    /// Timer of a pending read. Kept between requests, so that each of them only resets it.
    read_clock: Option<Pin<Box<Sleep>>>,
    /// Timer of a pending write.
    write_clock: Option<Pin<Box<Sleep>>>,
    /// The time when the stream stopped writing, and the number of bytes discarded since.
    closing: Option<(Instant, usize)>,
    /// Never sends: its receiver resolves when the stream is dropped.
    alive: Option<oneshot::Sender<()>>,
}

impl<S> ClientStream<S> {
    pub fn new(stream: S, progress: Progress, timeouts: Timeouts) -> Self {
        Self { stream, progress, timeouts, read_clock: None, write_clock: None, closing: None, alive: None }
    }

    /// Returns a future that resolves when the stream is dropped, whoever owns it then.
    pub fn dropped(&mut self) -> oneshot::Receiver<()> {
        let (alive, dropped) = oneshot::channel();
        self.alive.replace(alive);
        dropped
    }

    /// Ready when the deadline has passed.
    fn poll_deadline(&mut self, deadline: Instant, cx: &mut Context<'_>) -> Poll<()> {
        let clock = self.read_clock.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(deadline)));
        if clock.deadline() != deadline {
            clock.as_mut().reset(deadline);
        }
        clock.as_mut().poll(cx)
    }

    /// Returns the result of a read for which no data has arrived.
    fn poll_silence(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // A client that is still taking its response is not idle.
        if self.write_clock.is_some() {
            return Poll::Pending;
        }
        match self.progress.get() {
            // An empty read is the end of the stream, so hyper closes the connection without an
            // error.
            (Stage::Idle, since) => self.poll_deadline(since + self.timeouts.idle, cx).map(Ok),
            (Stage::Head, since) => {
                ready!(self.poll_deadline(since + self.timeouts.head, cx));
                Poll::Ready(Err(io::Error::new(
                    io::ErrorKind::TimedOut,
                    "the head of a request did not arrive in time",
                )))
            }
            // Bodies have their own timeout, and the time for a response is not limited here.
            (Stage::Request, _) => Poll::Pending,
        }
    }

    /// Starts, checks or stops the timer of a pending write, depending on the result of the write.
    fn watch_write<T>(&mut self, result: Poll<io::Result<T>>, cx: &mut Context<'_>) -> Poll<io::Result<T>> {
        if result.is_ready() {
            self.write_clock = None;
            return result;
        }
        let deadline = Instant::now() + self.timeouts.write;
        let clock = self.write_clock.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(deadline)));
        ready!(clock.as_mut().poll(cx));
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, "the client does not read its response")))
    }
}

impl<S: AsyncRead + Unpin> ClientStream<S> {
    /// Reads until the client has closed its side too, or until a limit is reached.
    fn poll_discard(&mut self, since: Instant, mut discarded: usize, cx: &mut Context<'_>) -> Poll<()> {
        let mut chunk = [MaybeUninit::uninit(); CHUNK_BYTES];
        while discarded < DISCARDED_BYTES_MAX {
            let mut buffer = ReadBuf::uninit(&mut chunk);
            let result = Pin::new(&mut self.stream).poll_read(cx, &mut buffer);
            match result {
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() => discarded += buffer.filled().len(),
                Poll::Ready(_) => return Poll::Ready(()),
                Poll::Pending => {
                    self.closing = Some((since, discarded));
                    return self.poll_deadline(since + self.timeouts.discard, cx);
                }
            }
        }
        Poll::Ready(())
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ClientStream<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let result = Pin::new(&mut self.stream).poll_read(cx, buffer);
        if result.is_pending() {
            return self.poll_silence(cx);
        }
        // Many clients close a connection with TLS without saying so. An unfinished request is
        // recognised by its length.
        if matches!(&result, Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof) {
            return Poll::Ready(Ok(()));
        }
        if buffer.filled().len() > before {
            self.progress.leave_idle(Stage::Head);
        }
        result
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for ClientStream<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write(cx, bytes);
        if result.is_ready() {
            // The idle time begins with the last byte of a response.
            self.progress.leave_idle(Stage::Idle);
        }
        self.watch_write(result, cx)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write_vectored(cx, parts);
        if result.is_ready() {
            self.progress.leave_idle(Stage::Idle);
        }
        self.watch_write(result, cx)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_flush(cx);
        self.watch_write(result, cx)
    }

    /// Stops writing, so that the client sees the end of its response. If the client may still be
    /// sending, this waits until it stops or a limit is reached.
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let (since, discarded) = match self.closing {
            Some(closing) => closing,
            None => {
                // TLS writes a last message, for which a client that reads nothing may leave no room.
                let result = Pin::new(&mut self.stream).poll_shutdown(cx);
                ready!(self.watch_write(result, cx))?;
                *self.closing.insert((Instant::now(), 0))
            }
        };
        if self.progress.get().0 == Stage::Idle {
            return Poll::Ready(Ok(()));
        }
        self.poll_discard(since, discarded, cx).map(Ok)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};

    use super::*;

    const TIMEOUTS: Timeouts = Timeouts {
        head: Duration::from_secs(30),
        idle: Duration::from_secs(75),
        write: Duration::from_secs(20),
        discard: Duration::from_secs(10),
    };

    fn pair(stage: Stage) -> (ClientStream<DuplexStream>, DuplexStream) {
        let (ours, theirs) = duplex(16);
        let progress = Progress::new();
        progress.enter(stage);
        (ClientStream::new(ours, progress, TIMEOUTS), theirs)
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_reads_nothing_is_disconnected_and_a_slow_one_is_not() {
        let (mut stream, mut theirs) = pair(Stage::Request);
        let reader = tokio::spawn(async move {
            let mut seen = 0;
            for _ in 0..4 {
                tokio::time::sleep(Duration::from_secs(15)).await;
                seen += theirs.read(&mut [0; 16]).await.unwrap();
            }
            (seen, theirs)
        });
        // 15 seconds per 16 bytes is slow, but it is progress.
        stream.write_all(&[7; 80]).await.unwrap();
        let (seen, theirs) = reader.await.unwrap();
        assert_eq!(seen, 64);
        let begun = Instant::now();
        let error = stream.write_all(&[7; 80]).await.unwrap_err();
        assert_eq!((error.kind(), begun.elapsed().as_secs()), (io::ErrorKind::TimedOut, 20));
        drop(theirs);
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_ends_later_than_an_unfinished_head() {
        let (mut idle, _theirs) = pair(Stage::Idle);
        let begun = Instant::now();
        assert_eq!(idle.read(&mut [0; 16]).await.unwrap(), 0);
        assert_eq!(begun.elapsed().as_secs(), 75);

        // The timeout of a head starts with its first byte, and further bytes do not restart it.
        let (mut head, mut theirs) = pair(Stage::Idle);
        tokio::time::sleep(Duration::from_secs(70)).await;
        let begun = Instant::now();
        for _ in 0..2 {
            theirs.write_all(b"x").await.unwrap();
            assert_eq!(head.read(&mut [0; 16]).await.unwrap(), 1);
            tokio::time::sleep(Duration::from_secs(10)).await;
        }
        assert_eq!(head.read(&mut [0; 16]).await.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert_eq!(begun.elapsed().as_secs(), 30);
    }

    /// A stream that has to write something before it closes, as one with TLS does.
    struct LastMessage(DuplexStream);

    impl AsyncRead for LastMessage {
        fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_read(cx, buffer)
        }
    }

    impl AsyncWrite for LastMessage {
        fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
            Pin::new(&mut self.0).poll_write(cx, bytes)
        }

        fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_flush(cx)
        }

        fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            ready!(Pin::new(&mut self.0).poll_write(cx, b"!"))?;
            Pin::new(&mut self.0).poll_shutdown(cx)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_reads_nothing_cannot_keep_a_closing_connection_open() {
        let (ours, _theirs) = duplex(16);
        let mut stream = ClientStream::new(LastMessage(ours), Progress::new(), TIMEOUTS);
        stream.write_all(&[7; 16]).await.unwrap();
        let begun = Instant::now();
        let error = stream.shutdown().await.unwrap_err();
        assert_eq!((error.kind(), begun.elapsed().as_secs()), (io::ErrorKind::TimedOut, 20));
    }

    #[tokio::test(start_paused = true)]
    async fn a_closing_connection_discards_a_request_but_not_for_ever() {
        let (mut stream, mut theirs) = pair(Stage::Request);
        let client = tokio::spawn(async move {
            theirs.write_all(&[7; 100_000]).await.unwrap();
            theirs.shutdown().await.unwrap();
            theirs
        });
        stream.shutdown().await.unwrap();
        drop(client.await.unwrap());

        let (mut stream, theirs) = pair(Stage::Request);
        let begun = Instant::now();
        stream.shutdown().await.unwrap();
        assert_eq!(begun.elapsed().as_secs(), 10);
        drop(theirs);

        let (mut stream, theirs) = pair(Stage::Idle);
        let begun = Instant::now();
        stream.shutdown().await.unwrap();
        assert_eq!(begun.elapsed().as_secs(), 0);
        drop(theirs);
    }
}
