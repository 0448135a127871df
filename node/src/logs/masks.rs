//! Log events as they may leave the shop, for an error tracker or for support.
//!
//! Only numbers and the listed fields are kept, so a new field is private by default.

use std::{collections::BTreeMap, fmt};

use tracing::field::{Field, Visit};

/// Fields whose text the program itself makes.
const OWN_FIELDS: &str = "event trace_id span_id method route code status lane provider output version location \
                          backup state thread keyspace work id rule receiver";
/// Fields that explain a failure, and may quote its input.
const FREE_FIELDS: &str = "error reason detail why cause problem problems fatal";
/// Maximum number of characters that are kept of one text.
const CHARS_MAX: usize = 1_000;
const MASK: &str = "***";

#[derive(Default)]
pub struct MaskedEvent {
    pub message: String,
    pub fields: BTreeMap<String, String>,
}

impl MaskedEvent {
    pub fn add_text(&mut self, name: &str, text: &str) {
        let is_in = |names: &str| names.split(' ').any(|known| known == name);
        if name == "message" {
            self.message = mask(text);
        } else if is_in(OWN_FIELDS) {
            self.add(name, &text);
        } else if is_in(FREE_FIELDS) {
            self.add(name, &mask(text));
        }
    }

    pub fn add(&mut self, name: &str, value: &dyn fmt::Display) {
        self.fields.insert(name.to_owned(), value.to_string());
    }

    pub fn line(&self, time: &str, level: &str, target: &str) -> String {
        let head = format!("{time} {level} {target}: {}", self.message);
        self.fields.iter().fold(head, |line, (name, value)| line + " " + name + "=" + value)
    }
}

impl Visit for MaskedEvent {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add_text(field.name(), &format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.add_text(field.name(), value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field.name(), &value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field.name(), &value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.add(field.name(), &value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field.name(), &value);
    }
}

/// Masks everything from the first quote or bracket to the last, and words that may identify
/// somebody or be a secret. Quotes are not paired, because quoted text may contain some itself.
fn mask(text: &str) -> String {
    // An apostrophe within a word opens nothing.
    let opening = text.find(['"', '`', '[', '{']).into_iter().chain(text.find(" '").map(|at| at + 1)).min();
    let text = opening.map_or_else(
        || text.to_owned(),
        |at| {
            let after = text[at + 1..].rsplit_once(['"', '`', '\'', ']', '}']).map_or("", |(_, after)| after);
            format!("{}{MASK}{after}", &text[..at])
        },
    );
    let words: Vec<&str> = text.split_whitespace().take(CHARS_MAX).collect();
    // The groups of a telephone or card number count as one word.
    let is_group = |word: &str| !word.contains(char::is_alphabetic);
    let words = words.chunk_by(|first, second| is_group(first) && is_group(second)).map(|groups| groups.join(" "));
    let words = words.map(|word| if is_private(&word) { MASK.to_owned() } else { word });
    words.collect::<Vec<_>>().join(" ").chars().take(CHARS_MAX).collect()
}

fn is_private(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    let is_ip_address = digits > 0 && word.trim_end_matches(['.', ':']).matches(['.', ':']).count() >= 3;
    let is_token = word.split(['/', ':', '.']).any(|part| part.len() >= 24);
    !word.is_ascii() || word.contains('@') || word.contains("://") || digits >= 7 || is_ip_address || is_token
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_input_addresses_and_keys_are_masked() {
        for (text, masked) in [
            ("No space left on device (os error 28)", "No space left on device (os error 28)"),
            (r#"invalid string "a \"b\" c" at line 1"#, "invalid string *** at line 1"),
            ("index 9 is outside `1 Main\nStreet", "index 9 is outside ***"),
            ("550 <buyer@example.com>, +86-138-0000-0000, 买家", "550 *** *** ***"),
            ("from 192.0.2.1 or 2001:db8::1 to (https://example.com/a?key=b)", "from *** or *** to ***"),
            ("the node's call to +1 202 555 0100 as 'a b' failed", "the node's call to *** as *** failed"),
            ("wrong key abcdefghijklmnopqrstuvwxyz", "wrong key ***"),
        ] {
            assert_eq!(mask(text), masked);
        }
    }
}
