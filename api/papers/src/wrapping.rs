//! Breaks text into lines.

use super::runs::is_attached;

/// Returns a generous estimate for the width of a character, as a multiple of the font size.
pub fn width_em(c: char) -> f32 {
    match c {
        ' ' | ',' | '.' | '-' | '/' | 'I' | 'f' | 'i' | 'j' | 'l' | 't' => 0.34,
        'M' | 'W' | 'm' | 'w' => 0.95,
        '0'..='9' | 'a'..='z' => 0.61,
        'A'..='Z' => 0.78,
        _ if is_attached(c) => 0.0,
        _ => 1.02,
    }
}

/// Breaks a text into lines: after a space or a Chinese character if possible, otherwise before any letter.
pub fn wrap(text: &str, line_em: f32) -> Vec<String> {
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let paragraph = paragraph.replace(|c: char| c.is_control() || c.is_whitespace(), " ");
        let mut rest = paragraph.trim();
        while !rest.is_empty() {
            let (line, next) = rest.split_at(line_end(rest, line_em));
            lines.push(line.trim_end().to_owned());
            rest = next.trim_start();
        }
    }
    lines
}

fn line_end(text: &str, line_em: f32) -> usize {
    let (mut used_em, mut preferred, mut may_break) = (0.0, None, false);
    for (at, c) in text.char_indices().filter(|(_, c)| !is_attached(*c)) {
        if may_break {
            preferred = Some(at);
        }
        used_em += width_em(c);
        if used_em > line_em && at > 0 {
            return preferred.unwrap_or(at);
        }
        may_break = c == ' ' || c >= '\u{3000}';
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words_and_lose_nothing() {
        assert_eq!(wrap("green\ttea\n\n西湖龙井茶 12345678", 4.2), ["green", "tea", "西湖龙井", "茶", "123456", "78"]);
        assert_eq!(wrap("สุขุมวิท", 2.1), ["สุขุ", "มวิ", "ท"]);
    }
}
