//! Standard output: the result of a command.
//!
//! A reader such as `head` may close the pipe early. The remaining output is then dropped, and the
//! command completes its work and succeeds.

use std::io::{self, Write};

use agora_client::{Answer, table};
use anyhow::Context;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use crate::cli::ClusterAccess;

/// Standard output, which drops everything once its reader has closed the pipe.
#[derive(Debug, Default)]
pub struct Output {
    is_closed: bool,
}

impl Output {
    /// Returns whether a write has found the pipe closed.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    fn forgive<T>(&mut self, result: io::Result<T>, dropped: T) -> io::Result<T> {
        match result {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
                self.is_closed = true;
                Ok(dropped)
            }
            result => result,
        }
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_closed {
            return Ok(bytes.len());
        }
        let written = io::stdout().write(bytes);
        self.forgive(written, bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.is_closed {
            return Ok(());
        }
        let flushed = io::stdout().flush();
        self.forgive(flushed, ())
    }
}

/// Prints text unchanged. Returns the output, which knows whether the pipe is closed.
pub fn print(text: &str) -> anyhow::Result<Output> {
    let mut out = Output::default();
    out.write_all(text.as_bytes()).and_then(|()| out.flush()).context("cannot write to standard output")?;
    Ok(out)
}

/// Prints the response of a node: unchanged with `--json`, otherwise as formatted by `text`.
pub fn show<T: DeserializeOwned>(
    access: &ClusterAccess,
    answer: &Answer,
    text: impl FnOnce(&T) -> String,
) -> anyhow::Result<()> {
    let mut out = Output::default();
    if access.json {
        out.write_all(&answer.raw)?;
        writeln!(out)?;
    } else {
        out.write_all(text(&typed(&answer.body)?).as_bytes())?;
    }
    Ok(())
}

/// Reads the body of a response as one of [`agora_api::responses`].
pub fn typed<T: DeserializeOwned>(body: &Value) -> anyhow::Result<T> {
    T::deserialize(body).context("cannot read the response: check the address, and use the release of the nodes")
}

/// Reads a stored struct from a response that has further fields, such as a document's metadata.
pub fn stored<T: DeserializeOwned>(body: &Value) -> anyhow::Result<T> {
    // Stored structs deny unknown fields, but a flattened struct receives only its own.
    #[derive(Deserialize)]
    struct Flattened<T> {
        #[serde(flatten)]
        content: T,
    }

    Ok(typed::<Flattened<T>>(body)?.content)
}

pub fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Returns the elements of a list in a response, or nothing if it is absent.
pub fn list<'a>(answer: &'a Value, name: &str) -> &'a [Value] {
    answer.get(name).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// Returns a count with a noun whose plural ends in an added s.
pub fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", table::grouped(count), if count == 1 { "" } else { "s" })
}

/// Formats a field as a table cell: numbers with thousands separators, `-` for an absent field.
pub fn text(object: &Value, name: &str) -> String {
    match object.get(name) {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Number(number)) => number.as_u64().map_or_else(|| number.to_string(), table::grouped),
        Some(Value::Bool(yes)) => yes.to_string(),
        _ => "-".to_owned(),
    }
}
