//! Tables that are sent while they are being written, so that their size is not limited by memory.
//!
//! A table is read from one view of the rows, on a thread of its own. If it cannot be completed, the
//! connection is closed before the end of the response, so that no client takes a part for the whole.
//! Each table is recorded in the audit trail before it is sent.

use std::{
    io::{self, Write},
    time::{Duration, Instant},
};

use agora_actors::ReadView;
use agora_domain::{AUDIT_LEVEL, document::DocumentRequest, people::Credential};
use agora_tables::TableFormat;
use axum::body::Body;
use bytes::Bytes;
use futures_util::{future::BoxFuture, stream::unfold};
use tokio::{
    runtime::Handle,
    sync::mpsc::{self, error::TrySendError},
};

use crate::{
    access::revocation,
    endpoint::Call,
    kinds::Export,
    request::query::Query,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
    },
    shared::approvals::approval_rules,
    slots::{SlotPermit, WorkSlots},
    state::ApiState,
};

/// Size of the parts in which a table is sent, in bytes.
const CHUNK_BYTES: usize = 64 * 1_024;
/// Number of parts that wait for a slow client.
const CHUNKS_MAX: usize = 4;
/// Maximum time for one table. Its view of the rows keeps old data on the disk.
const TIME_MAX: Duration = Duration::from_secs(1_800);
/// Maximum time that a table waits for its record in the audit trail.
const RECORD_TIME_MAX: Duration = Duration::from_secs(3);

/// Tables that are sent at the same time. Most of them wait for their clients.
const DOWNLOADS: WorkSlots = WorkSlots::new(16);
/// Tables that are made at the same time. Each needs a processor, which orders need too.
const TURNS: WorkSlots = WorkSlots::new(2);

/// Returns the format that the parameters `format` and `bom` ask for. Without them, it is CSV with a
/// byte-order mark, as Excel needs it.
///
/// # Errors
/// 400 for another value.
pub fn table_format(query: &Query<'_>) -> ApiResult<TableFormat> {
    let has_mark = query.read_given("bom", "1 for a file with a byte-order mark, or 0", |text| match text {
        "1" | "true" => Some(true),
        "0" | "false" => Some(false),
        _ => None,
    })?;
    let csv = TableFormat::Csv { has_mark: has_mark.unwrap_or(true) };
    let format = query.read_given("format", "csv, xlsx or ndjson", |text| match text {
        "csv" => Some(csv),
        "xlsx" => Some(TableFormat::Xlsx),
        "ndjson" => Some(TableFormat::Ndjson),
        _ => None,
    })?;
    Ok(format.unwrap_or(csv))
}

/// Receives a table and sends it to the client in parts.
pub struct TableOutput {
    /// One of [`TURNS`], except while the client is slower than this node.
    turn: Option<SlotPermit>,
    parts: mpsc::Sender<io::Result<Bytes>>,
    part: Vec<u8>,
    until: Instant,
    api: ApiState,
    credential: Credential,
}

impl Write for TableOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.part.extend_from_slice(bytes);
        if self.part.len() >= CHUNK_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.part.is_empty() {
            return Ok(());
        }
        if Instant::now() > self.until {
            return Err(io::Error::new(io::ErrorKind::TimedOut, "the client has received the table too slowly"));
        }
        if *self.api.stop.borrow() {
            return Err(io::Error::other("the node is stopping"));
        }
        let rows = self.api.shop.read_local().map_err(io::Error::other)?;
        revocation::check(&rows, self.credential)?;
        drop(rows);
        let part = std::mem::replace(&mut self.part, Vec::with_capacity(CHUNK_BYTES + CHUNK_BYTES / 8));
        match self.parts.try_send(Ok(part.into())) {
            Ok(()) => Ok(()),
            Err(TrySendError::Full(part)) => {
                self.turn = None;
                // A client that stops reading is disconnected after a while.
                let sent = self.parts.blocking_send(part);
                self.take_turn();
                sent.map_err(|_| io::ErrorKind::BrokenPipe.into())
            }
            Err(TrySendError::Closed(_)) => Err(io::ErrorKind::BrokenPipe.into()),
        }
    }
}

impl TableOutput {
    fn take_turn(&mut self) {
        self.turn = Some(Handle::current().block_on(TURNS.take(&self.api)));
    }
}

/// Records an export. A node exports also while the cluster accepts no writes, so a missing record
/// stops only staff who need a second person.
fn record<'a>(call: &'a Call, rows: &'a ReadView, file_name: String) -> BoxFuture<'a, ApiResult<()>> {
    Box::pin(async move {
        if call.require_level(AUDIT_LEVEL).is_err() {
            return Ok(());
        }
        // A search text can be a buyer's name or address, which auditors may not read.
        let export = Export { file_name, filters: call.query()?.summary("q") };
        let write = call.write_once(DocumentRequest::create(&export));
        if matches!(tokio::time::timeout(RECORD_TIME_MAX, write).await, Ok(Ok(_))) {
            return Ok(());
        }
        if approval_rules(call, rows)?.needs_second_person() {
            let detail = "the export could not be recorded in the audit trail: repeat the request";
            return Err(Problem::new(Code::Overloaded, detail).after(Duration::from_secs(5)));
        }
        let (file, actor) = (export.file_name, call.requester().actor);
        tracing::warn!(event = "export_not_recorded", file, %actor, "an export may have no audit record; sending it anyway");
        Ok(())
    })
}

/// Sends what `write` writes as a file with this name and an ending for its format.
///
/// # Errors
/// 503 when too many tables are being written, or a required record cannot be.
pub async fn download(
    call: &Call,
    rows: ReadView,
    name: &str,
    format: TableFormat,
    write: impl FnOnce(&ReadView, TableOutput) -> io::Result<()> + Send + 'static,
) -> ApiResult<Reply> {
    download_file(call, rows, format!("{name}.{}", format.ending()), format.content_type(), write).await
}

/// Sends what `write` writes as a file that is no table.
///
/// # Errors
/// 503 if too many files are being exported, or the export cannot be recorded.
pub async fn download_file(
    call: &Call,
    rows: ReadView,
    file_name: String,
    content_type: &'static str,
    write: impl FnOnce(&ReadView, TableOutput) -> io::Result<()> + Send + 'static,
) -> ApiResult<Reply> {
    send_file(call, rows, file_name, content_type, Box::new(write)).await
}

type WriteDownload = Box<dyn FnOnce(&ReadView, TableOutput) -> io::Result<()> + Send>;

fn send_file<'a>(
    call: &'a Call,
    rows: ReadView,
    file_name: String,
    content_type: &'static str,
    write: WriteDownload,
) -> BoxFuture<'a, ApiResult<Reply>> {
    Box::pin(async move {
        let permit = DOWNLOADS.try_take(&call.api).ok_or_else(|| {
            let detail = "too many tables are being exported: repeat the request";
            Problem::new(Code::Overloaded, detail).after(Duration::from_secs(5))
        })?;
        record(call, &rows, file_name.clone()).await?;
        let (parts, received) = mpsc::channel(CHUNKS_MAX);
        let mut output = TableOutput {
            turn: None,
            parts: parts.clone(),
            part: Vec::new(),
            until: Instant::now() + TIME_MAX,
            api: call.api.clone(),
            credential: call.caller.credential,
        };
        let index = rows.index();
        let staleness = rows.staleness();
        let of_thread = file_name.clone();
        tokio::task::spawn_blocking(move || {
            let _permit = permit;
            output.take_turn();
            if let Err(error) = write(&rows, output) {
                if error.kind() != io::ErrorKind::BrokenPipe {
                    tracing::warn!(event = "export_failed", file = of_thread, %error, "an export is incomplete; closing its connection");
                }
                // The client may be gone.
                let _ = parts.blocking_send(Err(error));
            }
        });
        let parts = unfold(received, async |mut received| received.recv().await.map(|part| (part, received)));
        Ok(Reply::stream(Body::from_stream(parts), content_type).saved_as(file_name).read(index, staleness))
    })
}
