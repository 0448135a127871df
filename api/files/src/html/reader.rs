//! Divides HTML into tags and texts, without comments, scripts and styles.
//!
//! Unlike in a browser, a reference needs its semicolon, so that `?a=1&region=2` stays as it is.

use std::mem::take;

use html5gum::{
    Span, State, Token, Tokenizer,
    emitters::callback::{Callback, CallbackEmitter, CallbackEvent},
};

/// Maximum length of a reference such as `&ndash;`, in bytes.
const REFERENCE_BYTES_MAX: usize = 34;

/// Elements that only begin a paragraph.
pub const BOXES: [&str; 17] = [
    "p",
    "div",
    "section",
    "article",
    "center",
    "figure",
    "figcaption",
    "caption",
    "dl",
    "dt",
    "dd",
    "details",
    "summary",
    "header",
    "footer",
    "aside",
    "address",
];
pub const BLOCKS: [&str; 16] =
    ["h1", "h2", "h3", "h4", "h5", "h6", "ul", "ol", "li", "blockquote", "pre", "hr", "table", "tr", "td", "th"];
const UNSHOWN: [&str; 4] = ["script", "style", "template", "title"];

/// Names are in lower case, and references are decoded.
pub enum HtmlToken {
    Text(String),
    Start(HtmlTag),
    End(String),
}

#[derive(Default)]
pub struct HtmlTag {
    pub name: String,
    /// Names and values, without empty attributes.
    pub attributes: Vec<(String, String)>,
}

/// The tag that is being read. The library's own tokens would queue an error for each bad byte.
#[derive(Default)]
struct UnfinishedTag {
    tag: HtmlTag,
    attribute: String,
}

impl Callback<HtmlToken, ()> for UnfinishedTag {
    fn handle_event(&mut self, event: CallbackEvent<'_>, _: Span<()>) -> Option<HtmlToken> {
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        match event {
            CallbackEvent::OpenStartTag { name } => self.tag = HtmlTag { name: text(name), attributes: Vec::new() },
            CallbackEvent::AttributeName { name } => self.attribute = text(name),
            CallbackEvent::AttributeValue { value } => {
                self.tag.attributes.push((take(&mut self.attribute), decode_references(text(value).trim())));
            }
            // Such as the `<title/>` of an SVG, which no end tag follows.
            CallbackEvent::CloseStartTag { self_closing: true } if UNSHOWN.contains(&self.tag.name.as_str()) => {}
            CallbackEvent::CloseStartTag { .. } => return Some(HtmlToken::Start(take(&mut self.tag))),
            CallbackEvent::EndTag { name } => return Some(HtmlToken::End(text(name))),
            CallbackEvent::String { value } => return Some(HtmlToken::Text(decode_references(&text(value)))),
            _ => {}
        }
        None
    }
}

pub fn read(html: &str, visit: &mut dyn FnMut(HtmlToken)) {
    // Leaves the references to `decode_references`.
    let html = html.replace('&', "&amp;");
    let mut tokens = Tokenizer::new_with_emitter(&html, CallbackEmitter::new(UnfinishedTag::default()));

    while let Some(Ok(token)) = tokens.next() {
        match token {
            HtmlToken::Start(tag) if UNSHOWN.contains(&tag.name.as_str()) => {
                tokens.set_state(State::RawText);
                tokens.find(|token| matches!(token, Ok(HtmlToken::End(_))));
            }
            token => visit(token),
        }
    }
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

/// Returns the character that a reference such as `&amp;` at the beginning of `text` stands for, and
/// the length of the reference.
fn reference(text: &str) -> Option<(String, usize)> {
    let name_bytes = text
        .bytes()
        .take(REFERENCE_BYTES_MAX)
        .skip(1)
        .position(|byte| !byte.is_ascii_alphanumeric() && byte != b'#')?;
    let written = text.get(..name_bytes + "&;".len()).filter(|written| written.ends_with(';'))?;
    if matches!(written, "&nbsp;" | "&Tab;") {
        return Some((" ".to_owned(), written.len()));
    }

    // An unknown name or a forbidden character adds an error to the tokens.
    let tokens = Vec::from_iter(Tokenizer::new(written).flatten());
    let [Token::String(letter)] = &tokens[..] else { return None };
    let letter = String::from_utf8_lossy(letter).into_owned();
    let is_shown = letter == "\n" || !letter.contains(char::is_control);
    is_shown.then_some((letter, written.len()))
}
