//! Plain text from descriptions that other shops keep as HTML.

/// Maximum length of a reference such as `&ndash;`, in bytes.
const REFERENCE_BYTES_MAX: usize = 34;

/// Elements that begin on a new line.
const BLOCKS: [&str; 29] = [
    "p",
    "br",
    "div",
    "li",
    "ul",
    "ol",
    "tr",
    "table",
    "h1",
    "h2",
    "h3",
    "h4",
    "h5",
    "h6",
    "section",
    "article",
    "blockquote",
    "hr",
    "dl",
    "dt",
    "pre",
    "caption",
    "figcaption",
    "details",
    "summary",
    "header",
    "footer",
    "aside",
    "address",
];

/// Returns the character that a reference such as `&amp;` at the beginning of `text` stands for, and
/// the length of the reference.
fn reference(text: &str) -> Option<(String, usize)> {
    let end = text.bytes().take(REFERENCE_BYTES_MAX).position(|byte| byte == b';')?;
    let name = &text[1..end];
    let letter = match name.strip_prefix('#') {
        Some(number) => {
            let code = match number.strip_prefix(['x', 'X']) {
                Some(hex) => u32::from_str_radix(hex, 16).ok()?,
                None => number.parse().ok()?,
            };
            char::from_u32(code).filter(|letter| !letter.is_control() || *letter == '\n')?.to_string()
        }
        None if name == "nbsp" => " ".to_owned(),
        None if name.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
            let written = &text[..=end];
            Some(html_escape::decode_html_entities(written)).filter(|letter| letter != written)?.into_owned()
        }
        None => return None,
    };
    Some((letter, end + 1))
}

/// Replaces references such as `&amp;` by their characters.
pub fn decode_references(text: &str) -> String {
    let mut decoded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('&') {
        decoded.push_str(&rest[..at]);
        rest = &rest[at..];
        let (letter, length) = reference(rest).unwrap_or_else(|| ("&".to_owned(), 1));
        decoded.push_str(&letter);
        rest = &rest[length..];
    }
    decoded.push_str(rest);
    decoded
}

/// Returns the text of an HTML fragment: without tags, scripts and styles, with one line for each
/// paragraph. A text without tags keeps its line breaks.
pub fn plain_text(html: &str) -> String {
    text_of(html, false)
}

/// Returns the text of an HTML fragment whose own line breaks are shown, as in WordPress.
pub fn plain_lines(html: &str) -> String {
    text_of(html, true)
}

fn text_of(html: &str, keeps_lines: bool) -> String {
    let has_tags = html
        .split('<')
        .skip(1)
        .any(|tag| tag.starts_with(|first: char| first.is_ascii_alphabetic() || "/!".contains(first)));
    if !has_tags {
        return decode_references(html).trim().to_owned();
    }
    let mut text = String::with_capacity(html.len());
    let mut rest = html;
    while let Some(at) = rest.find('<') {
        push_words(&mut text, &rest[..at], keeps_lines);
        rest = &rest[at..];
        let is_tag = rest[1..].starts_with(|first: char| first.is_ascii_alphabetic() || "/!".contains(first));
        if !is_tag {
            text.push('<');
            rest = &rest[1..];
            continue;
        }
        if let Some(comment) = rest.strip_prefix("<!--") {
            rest = comment.find("-->").map_or("", |end| &comment[end + 3..]);
            continue;
        }
        let (tag, after) = rest[1..].split_once('>').unwrap_or((&rest[1..], ""));
        rest = after;
        let is_end = tag.starts_with('/');
        let name = tag.trim_start_matches('/');
        let name =
            name.split(|letter: char| !letter.is_ascii_alphanumeric()).next().unwrap_or_default().to_ascii_lowercase();
        if !is_end && matches!(name.as_str(), "script" | "style") {
            let mut ends = rest.match_indices("</").map(|(at, _)| &rest[at..]);
            let is_own = |end: &&str| end.get(2..2 + name.len()).is_some_and(|own| own.eq_ignore_ascii_case(&name));
            rest = ends.find(is_own).unwrap_or_default();
        } else if matches!(name.as_str(), "td" | "th" | "dd") {
            push_words(&mut text, " ", false);
        } else if BLOCKS.contains(&name.as_str()) {
            end_line(&mut text);
            if name == "li" && !is_end {
                text.push_str("• ");
            }
        }
    }
    push_words(&mut text, rest, keeps_lines);
    text.trim().to_owned()
}

/// Returns a text as HTML, with its line breaks.
pub fn html_of(text: &str) -> String {
    let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    escaped.lines().collect::<Vec<_>>().join("<br>")
}

fn end_line(text: &mut String) {
    text.truncate(text.trim_end_matches(' ').len());
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
}

/// Appends a text. Unless `keeps_lines`, its line breaks are only blanks.
fn push_words(text: &mut String, html: &str, keeps_lines: bool) {
    for letter in decode_references(html).chars() {
        if keeps_lines && letter == '\n' && !text.ends_with("• ") {
            end_line(text);
        } else if !letter.is_whitespace() {
            text.push(letter);
        } else if !text.is_empty() && !text.ends_with([' ', '\n']) {
            text.push(' ');
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptions_become_readable_lines() {
        let html = "<p>Soft \"washed\" linen,\n made to last.</p>\n<ul>\n<li>Machine wash, 30 &deg;C</li><li>A &amp; B</li></ul>";
        assert_eq!(plain_text(html), "Soft \"washed\" linen, made to last.\n• Machine wash, 30 °C\n• A & B");
        assert_eq!(plain_text("<details><summary>Care</summary>Wash</details>Dry"), "Care\nWash\nDry");
        assert_eq!(plain_text("one<br/>two<BR>three"), "one\ntwo\nthree");
        assert_eq!(plain_text("a<script>alert('<p>')</script>b<style>p{}</style><!-- <p> -->c"), "abc");
    }

    #[test]
    fn a_tag_may_be_cut_after_any_character() {
        for html in ["茶<p title=绿", "茶<é<b é", "茶<style>a</é</Styl茶", "茶<STYLE>a</é></Style>"] {
            assert!(plain_text(html).starts_with('茶') && !plain_text(html).contains('a'), "{html}");
        }
        assert_eq!(plain_text(&"<style></STYLE>a".repeat(20_000)).len(), 20_000);
    }

    #[test]
    fn plain_texts_stay_as_they_are() {
        for text in ["first line\nsecond line", "2 < 3 & 4 > 1", "Tom & Jerry; & co", ""] {
            assert_eq!(plain_text(text), text);
        }
        assert_eq!(plain_text("5 &lt; 6 &#8364; &#x20AC; &unknown;"), "5 < 6 € € &unknown;");
        assert_eq!(plain_text("cut <p"), "cut");
        for text in ["first line\nsecond <b>line</b>", "2 < 3 &amp; 4", "tea"] {
            assert_eq!(plain_text(&html_of(text)), text);
        }
    }
}
