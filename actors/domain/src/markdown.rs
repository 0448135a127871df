//! Formatted text: CommonMark with tables and strikethrough, in which every line break is shown.
//!
//! Invariant: every tag and attribute of the HTML is written here, and all else is escaped. So any
//! text is safe to show, also one that [`check`] rejects.

use pulldown_cmark::{Alignment, Event, LinkType, Options, Parser, Tag, TagEnd};

/// Maximum number of elements that contain each other. Deeper ones keep only their text.
const DEPTH_MAX: usize = 24;
/// Size of the HTML after which the rest is left out, in bytes. References and the empty cells of
/// tables can make it far larger than its source.
const HTML_BYTES_MAX: usize = 512 * 1024;
/// A noncharacter, which the parser takes for a letter. It is never written.
const FILLER: char = '\u{fdd0}';
const OPTIONS: Options = Options::ENABLE_TABLES.union(Options::ENABLE_STRIKETHROUGH);
const HEADINGS: [(&str, &str); 5] =
    [("<h2>", "</h2>"), ("<h3>", "</h3>"), ("<h4>", "</h4>"), ("<h5>", "</h5>"), ("<h6>", "</h6>")];

/// Returns HTML whose highest heading is `h2`.
pub fn to_html(text: &str) -> String {
    render(text, "").html
}

/// Returns the words without marks and pictures, one line for each block.
pub fn to_plain(text: &str) -> String {
    render(text, "").plain
}

/// # Errors
/// The text has something that is not shown as its author means it. The message says what to do.
pub fn check(text: &str) -> Result<(), &'static str> {
    render(text, "").fault.map_or(Ok(()), Err)
}

/// A text in the forms in which it is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RenderedText {
    pub html: String,
    pub plain: String,
    /// The message of [`check`].
    pub fault: Option<&'static str>,
}

impl RenderedText {
    /// Takes a text without marks.
    pub fn of_plain(text: &str) -> Self {
        let mut html = String::new();
        if !text.is_empty() {
            html = format!("<p>{}</p>", text.lines().map(escaped).collect::<Vec<_>>().join("<br>"));
        }
        Self { html, plain: text.to_owned(), fault: None }
    }
}

/// Renders a text. `origin`, such as `https://shop.example`, is put before all paths.
pub fn render(text: &str, origin: &str) -> RenderedText {
    render_by(text, MarkupWriter { origin, ..MarkupWriter::default() })
}

/// Returns HTML for a file that another shop reads, so its pictures may have any address.
pub fn to_exported_html(text: &str) -> String {
    render_by(text, MarkupWriter { is_exported: true, ..MarkupWriter::default() }).html
}

/// The parser returns `None` once at an empty paragraph in a list, and then continues.
fn events(text: &str) -> impl Iterator<Item = Event<'_>> {
    let mut parser = Parser::new_ext(text, OPTIONS);
    std::iter::from_fn(move || parser.next().or_else(|| parser.next()))
}

fn render_by(text: &str, mut writer: MarkupWriter<'_>) -> RenderedText {
    let text = with_fillers(text);
    let levels = events(&text).filter_map(|event| match event {
        Event::Start(Tag::Heading { level, .. }) => Some(level as usize),
        _ => None,
    });
    writer.top_level = levels.min().unwrap_or(1);
    for event in events(&text) {
        if writer.out.html.len() > HTML_BYTES_MAX {
            writer.out.fault = Some("is too long when it is formatted: shorten it, or make its tables smaller");
            break;
        }
        writer.write(event);
    }
    let mut out = writer.out;
    out.html.extend(writer.ends.into_iter().rev());
    out.plain.truncate(out.plain.trim_end().len());
    out
}

/// Whether a link may lead to an address. Browsers drop control characters, and read `//` and `/\`
/// as the start of another host.
pub fn is_link(address: &str) -> bool {
    let begins = |start: &str| address.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start));
    let is_path = begins("/") && !begins("//") && !begins("/\\");
    (is_path || ["https://", "http://", "mailto:", "tel:"].into_iter().any(begins))
        && !address.contains(|letter: char| letter.is_control() || letter == FILLER)
}

/// Returns the hash and the width in the path of a picture. Without a width it is the largest copy,
/// because the original may contain the place where it was taken.
pub fn picture_at(path: &str) -> Option<(&str, &str)> {
    let name = path.strip_prefix("/media/")?;
    let (hash, width) = name.split_once('/').unwrap_or((name, "1200"));
    let is_hash = hash.len() == 64 && hash.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    (is_hash && ["160", "480", "1200"].contains(&width)).then_some((hash, width))
}

/// Returns the text with the addresses that `target` returns for its pictures. A picture without one
/// becomes a link to its old address, or else its description.
pub fn move_pictures(text: &str, target: &mut dyn FnMut(&str) -> Option<String>) -> String {
    let (mut moved, mut done) = (String::new(), 0);
    // With offsets, the parser panics at an empty paragraph in a list, where it otherwise returns `None`.
    let safe_events = Parser::new_ext(text, OPTIONS).count();
    for (event, range) in Parser::new_ext(text, OPTIONS).into_offset_iter().take(safe_events) {
        let Event::Start(Tag::Image { dest_url, .. }) = event else { continue };
        // A picture in the description of another one has been passed.
        let (Some(before), Some(source)) = (text.get(done..range.start), text.get(range.clone())) else { continue };
        let alt = source.rfind("](").or_else(|| source.rfind("][")).and_then(|end| source.get(2..end));
        let alt = alt.unwrap_or_default();
        let file = dest_url.split('?').next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
        let label = if alt.is_empty() { literal(file) } else { alt.to_owned() };
        moved.push_str(before);
        moved.push_str(&match target(&dest_url) {
            Some(address) => format!("![{alt}]({})", destination(&address)),
            None if is_link(&dest_url) => format!("[{label}]({})", destination(&dest_url)),
            None => alt.to_owned(),
        });
        done = range.end;
    }
    moved + &text[done..]
}

/// Returns words as Markdown that shows them unchanged within a line.
pub fn literal(words: &str) -> String {
    let mut text = String::with_capacity(words.len());
    for (at, letter) in words.char_indices() {
        let is_reference = letter == '&' && !words[at + 1..].starts_with(' ');
        if is_reference || "\\`*_[]<|~#".contains(letter) {
            text.push('\\');
        }
        text.push(letter);
    }
    text
}

/// Returns an address as it is written between the parentheses of a link.
pub fn destination(address: &str) -> String {
    let mut text = String::with_capacity(address.len());
    for letter in address.chars().filter(|letter| !letter.is_control()) {
        match letter {
            ' ' => text.push_str("%20"),
            '|' => text.push_str("%7C"),
            '(' | ')' | '<' | '>' | '\\' => text.extend(['\\', letter]),
            _ => text.push(letter),
        }
    }
    text
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;").replace(FILLER, "")
}

/// CommonMark sees no emphasis in `**注意：**请`, because its marks stand between punctuation and a
/// letter. This puts a [`FILLER`] on the side of the punctuation. A single mark gets one only in
/// Chinese and Japanese text, because it often refers to a footnote.
fn with_fillers(text: &str) -> String {
    let is_sign = |letter: char| !letter.is_alphanumeric() && !letter.is_whitespace();
    let (mut filled, mut letters, mut before) = (String::with_capacity(text.len()), text.chars().peekable(), ' ');
    while let Some(letter) = letters.next() {
        let start = filled.len();
        filled.push(letter);
        if letter == '\\' {
            filled.extend(letters.next_if(char::is_ascii_punctuation));
        } else if matches!(letter, '*' | '~') {
            filled.extend(std::iter::from_fn(|| letters.next_if_eq(&letter)));
            let after = letters.peek().copied().unwrap_or(' ');
            let needs_filler = filled.len() - start > 1 || (letter == '*' && before.max(after) >= '\u{2e80}');
            // Marks of another kind are no punctuation of the text.
            if needs_filler && is_sign(before) && !"*~_".contains(before) && after.is_alphanumeric() {
                filled.insert(start, FILLER);
            } else if needs_filler && before.is_alphanumeric() && is_sign(after) && !"*~_".contains(after) {
                filled.push(FILLER);
            }
        }
        before = letter;
    }
    filled
}

#[derive(Default)]
struct MarkupWriter<'a> {
    origin: &'a str,
    is_exported: bool,
    /// The level of the highest heading in the source.
    top_level: usize,
    out: RenderedText,
    /// The end of each open element, the innermost last.
    ends: Vec<&'static str>,
    /// The depth of the picture whose description is being written.
    picture_depth: Option<usize>,
    columns: Vec<Alignment>,
    column: usize,
    is_in_head: bool,
}

impl MarkupWriter<'_> {
    fn write(&mut self, event: Event<'_>) {
        match event {
            Event::Start(tag) => {
                let is_too_deep = self.ends.len() >= DEPTH_MAX;
                if is_too_deep {
                    self.out.fault = Some("has too many lists or quotes within each other: use fewer levels");
                }
                let end = if is_too_deep || self.picture_depth.is_some() { "" } else { self.begin(tag) };
                self.ends.push(end);
            }
            Event::End(tag) => self.end(tag),
            Event::Text(text) | Event::InlineHtml(text) => self.words(&text),
            Event::Html(line) => {
                self.words(line.trim_end());
                self.line_break();
            }
            Event::Code(text) => {
                self.tag("<code>");
                self.words(&text);
                self.tag("</code>");
            }
            Event::SoftBreak | Event::HardBreak => self.line_break(),
            Event::Rule => self.tag("<hr>"),
            // These are not among the options.
            Event::InlineMath(_) | Event::DisplayMath(_) | Event::FootnoteReference(_) | Event::TaskListMarker(_) => {}
        }
    }

    fn tag(&mut self, tag: &str) {
        if self.picture_depth.is_none() {
            self.out.html.push_str(tag);
        }
    }

    fn words(&mut self, words: &str) {
        self.out.html.push_str(&escaped(words));
        if self.picture_depth.is_none() {
            self.out.plain.extend(words.chars().filter(|letter| *letter != FILLER));
        }
    }

    fn line_break(&mut self) {
        self.out.html.push_str(if self.picture_depth.is_none() { "<br>" } else { " " });
        self.end_line();
    }

    fn end_line(&mut self) {
        let plain = &mut self.out.plain;
        plain.truncate(plain.trim_end().len());
        if !plain.is_empty() {
            plain.push('\n');
        }
    }

    /// Writes the start of an element, and returns its end.
    fn begin(&mut self, tag: Tag<'_>) -> &'static str {
        let (start, end) = match tag {
            Tag::Paragraph | Tag::HtmlBlock => ("<p>", "</p>"),
            Tag::Heading { level, .. } => HEADINGS[(level as usize - self.top_level).min(HEADINGS.len() - 1)],
            Tag::BlockQuote(_) => ("<blockquote>", "</blockquote>"),
            Tag::CodeBlock(_) => ("<pre>", "</pre>"),
            Tag::List(first) => {
                self.end_line();
                let start = first.filter(|first| *first != 1).map(|first| format!(" start=\"{first}\""));
                let (name, end) = if first.is_some() { ("ol", "</ol>") } else { ("ul", "</ul>") };
                self.tag(&format!("<{name}{}>", start.unwrap_or_default()));
                return end;
            }
            Tag::Item => ("<li>", "</li>"),
            Tag::Table(columns) => {
                self.columns = columns;
                // A wide table scrolls, also with the keyboard.
                ("<table tabindex=\"0\">", "</tbody></table>")
            }
            Tag::TableHead | Tag::TableRow => {
                (self.is_in_head, self.column) = (matches!(tag, Tag::TableHead), 0);
                if self.is_in_head { ("<thead><tr>", "</tr></thead><tbody>") } else { ("<tr>", "</tr>") }
            }
            Tag::TableCell => {
                let align = match self.columns.get(self.column) {
                    Some(Alignment::Center) => " data-align=\"center\"",
                    Some(Alignment::Right) => " data-align=\"end\"",
                    Some(Alignment::Left | Alignment::None) | None => "",
                };
                self.column += 1;
                let (name, end) = if self.is_in_head { ("th", "</th>") } else { ("td", "</td>") };
                self.tag(&format!("<{name}{align}>"));
                return end;
            }
            Tag::Emphasis => ("<em>", "</em>"),
            Tag::Strong => ("<strong>", "</strong>"),
            Tag::Strikethrough => ("<del>", "</del>"),
            Tag::Link { link_type, dest_url, .. } => {
                let scheme = if link_type == LinkType::Email { "mailto:" } else { "" };
                return self.link(&format!("{scheme}{}", dest_url.replace(FILLER, "")));
            }
            Tag::Image { dest_url, .. } => return self.picture(&dest_url),
            // The others are not among the options.
            _ => ("", ""),
        };
        self.tag(start);
        end
    }

    fn link(&mut self, address: &str) -> &'static str {
        if !is_link(address) {
            self.out.fault =
                Some("has a link that is not allowed: begin it with https://, http://, mailto:, tel: or /");
            return "";
        }
        let origin = if address.starts_with('/') { self.origin } else { "" };
        self.tag(&format!("<a href=\"{}{}\">", escaped(origin), escaped(address)));
        "</a>"
    }

    fn picture(&mut self, path: &str) -> &'static str {
        let address = if let Some((hash, width)) = picture_at(path) {
            format!("{}/media/{hash}/{width}", self.origin)
        } else if self.is_exported && is_link(path) {
            path.to_owned()
        } else {
            self.out.fault = Some("has a picture that is not in the shop: upload it, and use its address /media/HASH");
            return "";
        };
        self.tag(&format!("<img src=\"{}\" loading=\"lazy\" alt=\"", escaped(&address)));
        self.picture_depth = Some(self.ends.len());
        "\">"
    }

    fn end(&mut self, tag: TagEnd) {
        if tag == TagEnd::HtmlBlock && self.out.html.ends_with("<br>") {
            self.out.html.truncate(self.out.html.len() - "<br>".len());
        }
        self.out.html.push_str(self.ends.pop().unwrap_or_default());
        self.picture_depth = self.picture_depth.filter(|depth| *depth < self.ends.len());
        match tag {
            TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough | TagEnd::Link | TagEnd::Image => {}
            TagEnd::TableCell => self.out.plain.push(' '),
            _ => self.end_line(),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn marks_become_elements_below_the_title_of_the_page() {
        let text =
            "### Care\nWash *cold*,\n~~hot~~.\n\n#### Sizes\n3. S\n   - `x`\n\n| a | b |\n|---|--:|\n| 1 | <a@b.de> |";
        let html = "<h2>Care</h2><p>Wash <em>cold</em>,<br><del>hot</del>.</p><h3>Sizes</h3><ol start=\"3\"><li>S<ul>\
            <li><code>x</code></li></ul></li></ol><table tabindex=\"0\"><thead><tr><th>a</th><th data-align=\"end\">b\
            </th></tr></thead><tbody><tr><td>1</td><td data-align=\"end\"><a href=\"mailto:a@b.de\">a@b.de</a></td>\
            </tr></tbody></table>";
        assert_eq!((to_html(text).as_str(), check(text)), (html, Ok(())));
        assert_eq!(to_plain(text), "Care\nWash cold,\nhot.\nSizes\nS\nx\na b\n1 a@b.de");
    }

    // magento/magento2#4031
    #[test]
    fn html_stays_text_and_only_known_addresses_are_used() {
        assert_eq!(to_html("<script>a(\"b\")</script>"), "<p>&lt;script&gt;a(&quot;b&quot;)&lt;/script&gt;</p>");
        assert_eq!(to_html("a <b onclick=c>"), "<p>a &lt;b onclick=c&gt;</p>");
        for address in
            ["javascript:a", "JaVa&#115;cript:a", "data:text/html,a", "//b.example", "/&#9;/b", "/\\\\b", "b"]
        {
            for text in [format!("[a]({address})"), format!("![a]({address})")] {
                assert_eq!((to_html(&text).as_str(), check(&text).is_err()), ("<p>a</p>", true), "{text}");
            }
        }
        assert!(check("![a](https://b.example/a.png)").unwrap_err().contains("upload it"));
        let path = format!("/media/{}", "ab".repeat(32));
        let picture = format!("<img src=\"https://s.example{path}/1200\" loading=\"lazy\" alt=\"&quot;a b\">");
        let html = render(&format!("[![\"a *b*]({path})](/p/a)"), "https://s.example").html;
        assert_eq!(html, format!("<p><a href=\"https://s.example/p/a\">{picture}</a></p>"));
    }

    // commonmark/commonmark-spec#650, markedjs/marked#3838, markdown-it/markdown-it#1080
    #[test]
    fn emphasis_works_next_to_punctuation() {
        for (text, html) in [
            ("**注意：**请冷藏", "<strong>注意：</strong>请冷藏"),
            ("含*「重点」*内容", "含<em>「重点」</em>内容"),
            ("~~旧价。~~新价", "<del>旧价。</del>新价"),
            ("（**茶**），**杯**。", "（<strong>茶</strong>），<strong>杯</strong>。"),
            ("**Note:**cold", "<strong>Note:</strong>cold"),
            ("Price*, tax*.", "Price*, tax*."),
            ("茶\\*杯\\*，`：**茶`", "茶*杯*，<code>：**茶</code>"),
        ] {
            assert_eq!(to_html(text), format!("<p>{html}</p>"));
        }
    }

    #[test]
    fn depth_and_size_are_limited() {
        let deep = format!("{}a", "> ".repeat(500));
        assert_eq!((to_html(&deep).matches("<blockquote>").count(), to_plain(&deep).as_str()), (DEPTH_MAX, "a"));
        let wide = format!("{}\n{}\n{}", "|a".repeat(300), "|-".repeat(300), "|b\n".repeat(300));
        assert!(to_html(&wide).len() < HTML_BYTES_MAX + 100 && to_html(&wide).ends_with("</table>"));
        assert!(check(&deep).is_err() && check(&wide).is_err());
    }

    #[test]
    fn a_picture_is_moved_or_becomes_a_link() {
        let text = "![a](https://b.example/1.png) ![](https://b.example/2.png?v=1) ![c](data:)";
        let moved = move_pictures(text, &mut |address| address.ends_with("1.png").then(|| "/media/1".to_owned()));
        assert_eq!(moved, "![a](/media/1) [2.png](https://b.example/2.png?v=1) c");
    }

    // pulldown-cmark/pulldown-cmark#1095 and #1129
    #[test]
    fn an_empty_paragraph_in_a_list_neither_panics_nor_hides_the_rest() {
        for text in ["- [n]:Z\r\n\t\t\n# end", "+\t[n]:d\n\u{b}\n# end"] {
            assert!(to_plain(text).ends_with("end"), "{text:?}");
            assert_eq!(move_pictures(text, &mut |_| None), text);
        }
    }

    proptest! {
        #[test]
        fn literal_words_are_shown_unchanged(words in "a[a茶，*_~`<>&;#!|()\\[\\]\\\\]{0,20}") {
            prop_assert_eq!(to_plain(&literal(&words)), words);
        }
    }
}
