//! The names, numbers and addresses by which a person is recognised in the file of an import.

use std::collections::BTreeSet;

use agora_domain::buyers::Customer;
use serde_json::Value;

/// Maximum number of consecutive words that are compared. A longer text counts with its first ones.
const WORDS_MAX: usize = 6;
/// Number of final digits by which telephone numbers are compared, because their prefixes vary.
const PHONE_DIGITS: usize = 8;

#[derive(Default)]
pub struct PersonMarks(BTreeSet<String>);

/// Returns the words of a text, in lower case and without punctuation. An e-mail address is one word.
fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|sign: char| sign.is_whitespace() || ",;:\"<>/，；：".contains(sign))
        .map(|word| word.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), ""))
        .filter(|word| !word.is_empty())
}

/// Returns `None` for a text that is too short to mean a person.
fn mark(joined: &str) -> Option<&str> {
    if joined.bytes().all(|byte| byte.is_ascii_digit()) {
        joined.get(joined.len().checked_sub(PHONE_DIGITS)?..)
    } else {
        (joined.len() > 2).then_some(joined)
    }
}

impl PersonMarks {
    pub fn add_text(&mut self, text: &str) {
        if text != Customer::ERASED_NAME {
            let joined: String = words(text).take(WORDS_MAX).collect();
            self.0.extend(mark(&joined).map(str::to_owned));
        }
    }

    /// Adds those of a customer, an identity, a past order or an address.
    pub fn add(&mut self, content: &Value) {
        for field in ["name", "email", "phone", "subject", "line1"] {
            self.add_text(content[field].as_str().unwrap_or_default());
        }
        let saved = content["addresses"].as_array().into_iter().flatten().map(|saved| &saved["address"]);
        for address in saved.chain(content.get("shipping_address")).chain(content.get("billing_address")) {
            self.add(address);
        }
    }

    /// A name can be spread over neighbouring cells, with the family name first or last.
    pub fn are_in(&self, cells: &[String]) -> bool {
        let row: Vec<String> = cells.iter().flat_map(|cell| words(cell)).collect();
        let is_known = |joined: &str| mark(joined).is_some_and(|mark| self.0.contains(mark));
        (1..=WORDS_MAX).any(|count| row.windows(count).any(|some| is_known(&some.concat())))
            || row.windows(2).any(|pair| is_known(&format!("{}{}", pair[1], pair[0])))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_person_is_recognised_in_other_spellings_and_not_in_parts_of_words() {
        let mut marks = PersonMarks::default();
        let address = json!({"name": "李雷", "phone": "138 0013 8771", "line1": "7"});
        marks.add(&json!({"name": "Ada Byron", "email": "ada@example.com", "addresses": [{"address": address}]}));
        let is_named = |row: &str| marks.are_in(&row.split('|').map(str::to_owned).collect::<Vec<_>>());
        for row in ["1|ADA|Byron", "Byron, Ada", "A <Ada@Example.com>", "'+86 138-0013-8771|5", "雷|李", "收件人：李雷"]
        {
            assert!(is_named(row), "{row}");
        }
        for row in ["Ada|King|7", "nada@example.com", "13800138772", "李雷雷", ""] {
            assert!(!is_named(row), "{row}");
        }
    }
}
