//! Reads the event stream of a cluster, and resumes it on any node without a gap or a repetition.

use std::{collections::VecDeque, mem::take, time::Duration};

use agora_client::{Client, ResponseChunks};
use anyhow::{Context, anyhow, bail, ensure};
use serde_json::Value;
use tokio::time::sleep;

use crate::terminal::stderr;

const EVENT_STREAM: &str = "text/event-stream";
/// Pause before each attempt to connect again.
const PAUSE: Duration = Duration::from_millis(500);
/// Maximum size of the events of one log entry, in bytes.
const ENTRY_BYTES_MAX: usize = 256 * 1_024 * 1_024;

pub struct EventFollower<'a> {
    client: &'a Client,
    /// Query parameters that select the events.
    filter: &'a str,
    pub lineage: String,
    /// Index of the last log entry that was returned.
    after: u64,
    chunks: ResponseChunks,
    parser: StreamParser,
}

impl<'a> EventFollower<'a> {
    /// Begins after a log index, or else at the end of the feed.
    pub async fn open(client: &'a Client, filter: &'a str, after: Option<u64>) -> anyhow::Result<Self> {
        let page = client.get("/api/v2/changes?limit=1").await?.body;
        let (lineage, after) =
            page["lineage"].as_str().zip(after.or(page["head_index"].as_u64())).context("the response is no feed")?;
        let opened = client.stream(&path(filter, lineage, after), EVENT_STREAM).await?;
        let chunks = opened.map_err(|refusal| anyhow!(refusal.complaint()))?;
        Ok(Self { client, filter, lineage: lineage.to_owned(), after, chunks, parser: StreamParser::default() })
    }

    /// Waits for the next log entry with selected events, also while no node responds.
    ///
    /// # Errors
    /// A node refuses to resume: the key is no longer valid, or the cluster was restored.
    pub async fn next_entry(&mut self) -> anyhow::Result<Vec<Value>> {
        loop {
            if let Some(events) = self.parser.entries.pop_front() {
                let index = events.last().and_then(|event| event["index"].as_u64());
                self.after = index.context("the node has sent an event without an index")?;
                return Ok(events);
            }
            match self.chunks.receive().await {
                Ok(Some(chunk)) => self.parser.push(&chunk)?,
                Ok(None) | Err(_) => self.resume().await?,
            }
        }
    }

    async fn resume(&mut self) -> anyhow::Result<()> {
        stderr::say("connection lost; connecting again");
        self.parser = StreamParser::default();
        self.chunks = loop {
            sleep(PAUSE).await;
            match self.client.stream(&path(self.filter, &self.lineage, self.after), EVENT_STREAM).await {
                Ok(Ok(chunks)) => break chunks,
                Ok(Err(refusal)) if refusal.status < 500 && refusal.status != 429 => bail!(refusal.complaint()),
                Ok(Err(_)) | Err(_) => {}
            }
        };
        stderr::say(&format!("connected; continuing after log index {}", self.after));
        Ok(())
    }
}

fn path(filter: &str, lineage: &str, after: u64) -> String {
    format!("/api/v2/changes?after={after}&lineage={lineage}&{filter}")
}

/// Collects the events of whole log entries. The last event of an entry follows an `id:` line.
#[derive(Default)]
struct StreamParser {
    line: Vec<u8>,
    events: Vec<Value>,
    entry_bytes: usize,
    has_id: bool,
    entries: VecDeque<Vec<Value>>,
}

impl StreamParser {
    fn push(&mut self, chunk: &[u8]) -> anyhow::Result<()> {
        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(part);
            ensure!(self.entry_bytes + self.line.len() <= ENTRY_BYTES_MAX, "the response is no event stream");
            if !part.ends_with(b"\n") {
                continue;
            }
            let line = take(&mut self.line);
            self.has_id |= line.starts_with(b"id:");
            let Some(data) = line.strip_prefix(b"data:") else { continue };
            let event = serde_json::from_slice(data).context("the node has sent an invalid event")?;
            self.events.push(Value::Object(event));
            self.entry_bytes += line.len();
            if take(&mut self.has_id) {
                self.entries.push_back(take(&mut self.events));
                self.entry_bytes = 0;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_whole_entries_are_returned_however_the_stream_is_divided() {
        let stream =
            ":\n\ndata: {\"n\":\"茶\"}\n\nid: a:7\ndata: {\"n\":2}\n\n:\n\ndata: {\"n\":3}\n\nid: a:8\ndata: {\"n\"";
        for size in 1..=stream.len() {
            let mut parser = StreamParser::default();
            for chunk in stream.as_bytes().chunks(size) {
                parser.push(chunk).unwrap();
            }
            assert_eq!(Vec::from(parser.entries), [vec![json!({"n": "茶"}), json!({"n": 2})]], "{size}");
        }
    }
}
