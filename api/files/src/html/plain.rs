//! Plain text from descriptions that other shops keep as HTML.

use super::reader::{BLOCKS, BOXES, HtmlToken, decode_references, read};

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
    read(html, &mut |token| match token {
        HtmlToken::Text(words) => push_words(&mut text, &words, keeps_lines),
        HtmlToken::End(name) => separate(&mut text, &name),
        HtmlToken::Start(tag) => {
            separate(&mut text, &tag.name);
            if tag.name == "li" {
                text.push_str("• ");
            }
        }
    });
    text.trim().to_owned()
}

/// Returns a text as HTML, with its line breaks.
pub fn html_of(text: &str) -> String {
    let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    escaped.lines().collect::<Vec<_>>().join("<br>")
}

/// Appends the blank or the line break at either end of an element.
fn separate(text: &mut String, element: &str) {
    if matches!(element, "td" | "th" | "dd") {
        push_words(text, " ", false);
    } else if element == "br" || BOXES.contains(&element) || BLOCKS.contains(&element) {
        end_line(text);
    }
}

fn end_line(text: &mut String) {
    text.truncate(text.trim_end_matches(' ').len());
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
}

/// Appends a text. Unless `keeps_lines`, its line breaks are only blanks.
fn push_words(text: &mut String, words: &str, keeps_lines: bool) {
    for letter in words.chars() {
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
        assert_eq!(plain_text("<svg><title/></svg>Linen"), "Linen");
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
    fn attributes_and_titles_are_no_text() {
        assert_eq!(plain_text("<title>Shop</title><a title='1 > 0'>tea</a>"), "tea");
        for attribute in ["a ", "a=b ", "a=\"b\" ", "a='&amp;'", "/"] {
            assert_eq!(plain_text(&format!("<p {}>tea", attribute.repeat(100_000))), "tea");
        }
    }

    #[test]
    fn only_whole_references_to_visible_characters_are_decoded() {
        let text = "?a=1&region=2 &notable; &#1; &#0; &#99999999999;";
        assert_eq!(plain_text(&format!("<p>{text} &amp;lt;")), format!("{text} &lt;"));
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
