//! Days as papers print them.

use agora_language::{Language, TextArea::Papers};

/// Takes a day such as `2026-11-20`. English keeps that form, because its countries differ in the order.
pub fn local_day(text: &str, language: &Language) -> String {
    let parts: Vec<&str> = text.split('-').collect();
    let [year, month, day] = parts[..] else { return text.to_owned() };
    language.fill(Papers, "{year}-{month}-{day}", &[("year", &year), ("month", &month), ("day", &day)])
}
