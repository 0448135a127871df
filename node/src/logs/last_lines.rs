//! The end of the log file, masked, for the support bundle of a node that does not run.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::Path,
};

use serde_json::{Map, Value};

use super::masks::MaskedEvent;

const BYTES_MAX: u64 = 512 * 1024;

pub fn read(path: &Path) -> io::Result<Vec<String>> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(BYTES_MAX)))?;
    file.take(BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).lines().filter_map(masked).collect())
}

fn masked(line: &str) -> Option<String> {
    let (mut event, fields) = (MaskedEvent::default(), serde_json::from_str::<Map<String, Value>>(line));
    let [time, level, target] = if let Ok(fields) = &fields {
        for (name, value) in fields {
            match value {
                Value::String(text) => event.add_text(name, text),
                Value::Number(_) | Value::Bool(_) => event.add(name, value),
                _ => {}
            }
        }
        ["timestamp", "level", "target"].map(|name| fields.get(name)?.as_str())
    } else {
        // The format for people does not show where a value ends, so its fields are omitted.
        let mut words = line.split_whitespace().take_while(|word| !word.contains('='));
        let head = [words.next(), words.next(), words.next()?.strip_suffix(':')];
        event.add_text("message", &words.collect::<Vec<_>>().join(" "));
        head
    };
    Some(event.line(time?, level.filter(|level| matches!(*level, "INFO" | "WARN" | "ERROR"))?, target?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_both_formats_lose_their_private_fields() {
        let json = r#"{"timestamp":"T","level":"WARN","target":"a","message":"no way","count":2,"address":"b"}"#;
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, format!("rest of a line\n{json}\nT  INFO a: no way name=b c\nT DEBUG a: b")).unwrap();
        assert_eq!(read(file.path()).unwrap(), ["T WARN a: no way count=2", "T INFO a: no way"]);
    }
}
