//! Reads NDJSON as a table: each line is a flat object, whose names are the columns.

use std::{
    collections::BTreeMap,
    fmt,
    io::{BufRead, Read},
};

use serde::{
    Deserializer as _,
    de::{MapAccess, Visitor},
};
use serde_json::value::RawValue;

use crate::{
    delimited::{CELLS_MAX, FILE_CELLS_MAX, LINES_MAX, ROW_BYTES_MAX, Record},
    error::FileError,
};

/// Reads the members of an object in their order. Numbers keep their digits.
struct Members;

impl<'a> Visitor<'a> for Members {
    type Value = Vec<(String, &'a RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| object.next_entry().transpose()).take(CELLS_MAX).collect()
    }
}

/// Returns the names and cells of a line, or `None` if it is no flat object.
fn members(line: &[u8]) -> Option<Vec<(String, String)>> {
    let mut json = serde_json::Deserializer::from_slice(line);
    let members = json.deserialize_map(Members).ok()?;
    json.end().ok()?;
    let cell = |value: &str| match value.as_bytes().first()? {
        b'{' | b'[' => None,
        b'"' => serde_json::from_str(value).ok(),
        b'n' => Some(String::new()),
        _ => Some(value.to_owned()),
    };
    members.into_iter().map(|(name, value)| Some((name, cell(value.get())?))).collect()
}

/// Reads records one after the other. A name gets the next column when it first appears.
pub struct JsonLines<R> {
    input: R,
    line: u64,
    cells: u64,
    columns: BTreeMap<String, usize>,
    name_bytes: usize,
}

impl<R: BufRead> JsonLines<R> {
    pub fn new(input: R) -> Self {
        Self { input, line: 0, cells: 0, columns: BTreeMap::new(), name_bytes: 0 }
    }

    /// Reads all lines, and returns the names of the columns.
    pub fn header(mut self) -> Result<Vec<String>, FileError> {
        while self.read()?.is_some() {}
        let names: BTreeMap<usize, String> = self.columns.into_iter().map(|(name, at)| (at, name)).collect();
        Ok(names.into_values().collect())
    }

    fn read(&mut self) -> Result<Option<Record>, FileError> {
        let mut text = Vec::new();
        if self.input.by_ref().take(ROW_BYTES_MAX as u64).read_until(b'\n', &mut text)? == 0 {
            return Ok(None);
        }
        self.line += 1;
        FileError::check_count(self.line, LINES_MAX, "lines")?;
        let mut record = Record { row: self.line, line: self.line, cells: Vec::new() };
        if text.trim_ascii().is_empty() {
            return Ok(Some(record));
        }
        let bad = if self.columns.is_empty() { FileError::Json } else { FileError::BadJsonLine { line: self.line } };
        for (name, cell) in members(&text).ok_or(bad)? {
            let next = self.columns.len();
            let column = *self.columns.entry(name).or_insert_with_key(|name| {
                self.name_bytes += name.len();
                next
            });
            record.cells.resize(record.cells.len().max(column + 1), String::new());
            record.cells[column] = cell;
        }
        self.cells += record.cells.len() as u64;
        FileError::check_count(self.columns.len() as u64, CELLS_MAX as u64, "columns")?;
        FileError::check_count(self.name_bytes as u64, ROW_BYTES_MAX as u64, "bytes in the names of its columns")?;
        FileError::check_count(self.cells, FILE_CELLS_MAX, "cells")?;
        Ok(Some(record))
    }
}

impl<R: BufRead> Iterator for JsonLines<R> {
    type Item = Result<Record, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}
